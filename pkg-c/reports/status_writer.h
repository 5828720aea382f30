/* Keeps a copy of one DrainRequest, and writes its status.
 *
 * Every write is conditional on the copy's resourceVersion. After a conflict the writer reads the
 * object, and the caller decides again what to write. The writer never retries a write by itself,
 * so it never sends an outdated status. A failed status write does not affect the drain. */
#ifndef TD_REPORTS_STATUS_WRITER_H
#define TD_REPORTS_STATUS_WRITER_H

#include "api/context.h"
#include "reports/write_policy.h"

struct td_status_writer;

struct td_status_update {
	/* The drain's state machine. If NULL, the status fields about the capture are not
	 * changed. */
	const struct td_core *core;
	const struct td_drain_status *status;
	/* The lagging changefeeds, sorted, or NULL. They are merged with those that the
	 * DrainRequest has, as after a restart of the sidecar. */
	const struct td_lagging_list *lagging;
	enum td_finality finality;
	/* True if the stored status describes an earlier TiCDC process. The write then clears the
	 * fields about that process. */
	bool is_new_process;
};

/* The progress of a status write, ordered from least to most finished. Callers rely on the
 * order. */
enum td_flush {
	TD_FLUSH_PENDING,
	/* The write has failed so often that a stopping pod should not wait for it. */
	TD_FLUSH_FAILING,
	TD_FLUSH_DONE,
};

/* Creates a writer. The callback `changed` runs from the event loop when a response has arrived or
 * a write is due. The caller must then call td_status_writer_sync() again. */
struct td_status_writer *td_status_writer_new(const struct td_context *context,
					      void (*changed)(void *userdata), void *userdata);

/* Cancels the API request in flight, frees the writer, and returns NULL. */
struct td_status_writer *td_status_writer_free(struct td_status_writer *writer);

/* Sets the DrainRequest to write to, and refreshes the writer's copy from the informer's cache.
 * Pass "" as `name` for none.
 *
 * `uid` is the DrainRequest's uid. Pass NULL for a terminating pod's DrainRequest: it may not exist
 * yet, and the writer then creates it.
 *
 * Returns false, and changes nothing, while the writer is still trying to add the annotation that
 * marks the previous DrainRequest as finished. */
bool td_status_writer_select(struct td_status_writer *writer, const char *name, const char *uid);

/* Updates the writer's copy of its DrainRequest, if `object` is a newer version of it. */
void td_status_writer_observe(struct td_status_writer *writer, const struct td_kube_object *object);

/* These two functions return the newest known copy of the selected DrainRequest, and its
 * resourceVersion. The copy is NULL if the DrainRequest is not known to exist. */
const struct td_drainrequest *td_status_writer_object(const struct td_status_writer *writer);
const char *td_status_writer_version(const struct td_status_writer *writer);

/* Makes the list's risks final. Call it once the pod may stop, before td_status_writer_sync(). */
void td_status_writer_keep_risks(struct td_status_writer *writer,
				 const struct td_lagging_list *lagging);

/* Returns those changefeeds, and the changefeeds that an earlier writer has marked as at risk. */
const struct td_lagging_list *td_status_writer_risks(const struct td_status_writer *writer);

/* Sends the next API request that is needed to store `update` in the DrainRequest's status. A new
 * phase is written immediately. Other changes are written at most once a second.
 *
 * After a final status, a separate write annotates the DrainRequest as finished. If `update` is
 * NULL, no status is sent, but that annotation still is. */
void td_status_writer_sync(struct td_status_writer *writer, const struct td_status_update *update);

/* Returns how far the writes have got, as of the last td_status_writer_sync(). It sends nothing. */
enum td_flush td_status_writer_flush_state(const struct td_status_writer *writer);

/* True if this writer has written a status to its current DrainRequest. */
bool td_status_writer_has_written(const struct td_status_writer *writer);

/* True if the API server has refused to create the DrainRequest because the namespace is being
 * deleted. */
bool td_status_writer_namespace_terminating(const struct td_status_writer *writer);

/* True if the API server refuses the writes, as without a token or beside a full quota. */
bool td_status_writer_is_refused(const struct td_status_writer *writer);

#endif
