/* Publishes the status of a target in its DrainRequests. write_policy.c decides whether it may be
 * written, and status_writer.c sends it.
 *
 * Normally the pod's own sidecar writes the status. Another sidecar or the controller can take
 * over. The first to write its own name into the report's status wins. For a pod that is not
 * terminating, the user's DrainRequest is used in place of the report. */
#ifndef TD_REPORTS_PUBLISHER_H
#define TD_REPORTS_PUBLISHER_H

#include "reports/outcome.h"
#include "reports/risk_warning.h"
#include "reports/status_writer.h"
#include "kube/reflector.h"

struct td_publisher {
	const struct td_context *context;
	/* The writers of the report and of the user's DrainRequest. The target points them at their
	 * objects, and the publisher gives them the status. */
	struct td_status_writer *report, *request;
	/* Rejects a second DrainRequest for the pod. */
	struct td_status_writer *duplicate;
	struct td_risk_warning risk_warning;

	/* The status to write to the DrainRequests. It is a copy of the last outcome, but is no
	 * longer updated once the drain's result is final. */
	struct td_outcome shown;
	/* Whether the status in `shown` is in progress, provisional or final. */
	enum td_finality finality;
	/* The phase (such as Drained) that was last recorded as an Event, or TD_PHASE_PENDING if
	 * none was. It prevents duplicate Events. */
	enum td_phase recorded_phase;

	/* The resourceVersion that the DrainRequest had when its status was taken over. */
	char takeover_version[TD_REFLECTOR_VERSION_MAX];
	/* True if the status was taken over, and is no longer this process's to write. */
	bool must_step_back;
};

/* The user's DrainRequest that the target carries out. */
struct td_followed_request {
	/* The DrainRequest, or NULL if there is none or it is finished. */
	const struct td_drainrequest *open;
	const char *name;
	/* True if the DrainRequest has shown Drained. */
	bool was_drained;
	/* True if `open` refers to a capture from before a restart of TiCDC. */
	bool is_capture_gone;
	/* A second, redundant DrainRequest for the pod, or NULL. */
	const struct td_kube_object *duplicate;
};

/* What the last reconcile has found. */
struct td_publisher_input {
	const struct td_outcome *outcome;
	enum td_finality finality;
	/* See td_outcome_input. */
	bool is_refilled;
	/* The changefeeds that have lagged while the pod was terminating. */
	const struct td_lagging_list *lagging;
	/* The drain's state now. The state that is shown can be older. */
	const struct td_core *core;
	const struct td_pod *pod;
	const struct td_termination *termination;
	struct td_followed_request request;
	/* True if the report's status dates from before a restart of TiCDC. */
	bool is_report_outdated;
	/* The DrainRequest with the last written status of this drain, or NULL. */
	const struct td_drainrequest *previous;
};

/* `context` must outlive the publisher. `changed` runs when td_publisher_sync() is due again. */
void td_publisher_init(struct td_publisher *publisher, const struct td_context *context,
		       void (*changed)(void *userdata), void *userdata);
void td_publisher_done(struct td_publisher *publisher);

/* Continues from the status that another pod has written to `object`. */
void td_publisher_take_over(struct td_publisher *publisher, const struct td_kube_object *object);

/* Writes the status to the report and to the users' DrainRequests, and records the result's
 * Events. */
void td_publisher_sync(struct td_publisher *publisher, const struct td_publisher_input *news);

/* Gives the writers no further status. A write that is under way goes on. */
void td_publisher_stop(struct td_publisher *publisher);

/* Returns the worst state of all writes. The first reads of the checkpoints by `core` count as
 * pending. */
enum td_flush td_publisher_flush_state(const struct td_publisher *publisher,
				       const struct td_core *core);

#endif
