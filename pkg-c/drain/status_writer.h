/* Keeps a copy of one DrainRequest, and writes its status.
 *
 * Every write is conditional on the copy's resourceVersion. After a conflict the writer reads the
 * object, and its owner decides again. The writer repeats nothing by itself, so no old decision is
 * ever sent. A status that cannot be written changes nothing about the drain. */
#ifndef TD_DRAIN_STATUS_WRITER_H
#define TD_DRAIN_STATUS_WRITER_H

#include "api/context.h"
#include "drain/write_policy.h"

struct td_status_writer;

struct td_status_update {
	/* If core is NULL, the object keeps what it says about the capture. */
	const struct td_core *core;
	const struct td_drain_status *status;
	enum td_finality finality;
	/* The update erases what the object says about an earlier process. */
	bool is_new_process;
};

/* Ordered from worst to best. */
enum td_flush {
	TD_FLUSH_PENDING,
	/* The write has failed so often that a stopping pod should not wait for it. */
	TD_FLUSH_FAILING,
	TD_FLUSH_DONE,
};

/* changed is called from the loop when a response has come or a write is due. The owner then calls
 * td_status_writer_sync() again. */
struct td_status_writer *td_status_writer_new(const struct td_context *context,
					      void (*changed)(void *userdata), void *userdata);

/* Cancels its request; returns NULL. */
struct td_status_writer *td_status_writer_free(struct td_status_writer *writer);

/* Selects the object to write, and takes its cached copy if that is newer. A name of "" selects no
 * object. A uid of NULL selects the report of the context's pod, which is created if it is missing.
 * Returns false, and keeps the selection, while the previous object still needs the annotation that
 * marks it as finished. */
bool td_status_writer_select(struct td_status_writer *writer, const char *name, const char *uid);

/* Offers a copy of the selected object that was read elsewhere. It is taken if it is newer. */
void td_status_writer_observe(struct td_status_writer *writer, const struct td_kube_object *object);

/* The newest known copy. The object is NULL if there is none. */
const struct td_drainrequest *td_status_writer_object(const struct td_status_writer *writer);
const char *td_status_writer_version(const struct td_status_writer *writer);

/* Sends the next request that brings the object to this update. A new phase is written immediately,
 * progress once a second. If update is NULL, it only completes the write of a final status. */
void td_status_writer_sync(struct td_status_writer *writer, const struct td_status_update *update);

/* Returns whether writes are still pending, as of the last td_status_writer_sync(). */
enum td_flush td_status_writer_flush(const struct td_status_writer *writer);

/* True if this writer has written a status into the selected object. */
bool td_status_writer_has_written(const struct td_status_writer *writer);

/* True if the API server has rejected the report because the namespace is being deleted. */
bool td_status_writer_namespace_terminating(const struct td_status_writer *writer);

#endif
