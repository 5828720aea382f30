/* Builds the status of a DrainRequest from the state of its drain. drainrequest.h reads it. */
#ifndef TD_API_DRAINREQUEST_STATUS_H
#define TD_API_DRAINREQUEST_STATUS_H

#include "messages/drain_status.h"
#include "messages/lagging.h"

#include <jansson.h>

struct td_drainrequest_status_input {
	const char *namespace_, *pod, *pod_uid;
	/* The label selector of the TiCDC pods, from the option --pod-selector. */
	const char *selector;
	/* The state of the drain. If it is NULL, the patch does not change the status fields about
	 * the capture, such as captureID and tables. */
	const struct td_core *core;
	const struct td_drain_status *status;
	/* The lagging changefeeds. If it is NULL or empty, the patch leaves the stored list. */
	const struct td_lagging_list *lagging;
	/* True if the message is to say that rows may be lost. */
	bool warns_of_rows;
	bool is_finished;
	/* True if TiCDC has restarted. The patch then erases the old capture's ID and progress from
	 * the status. */
	bool is_new_process;
	/* The name of the pod that has taken over the drain, or NULL if the drained pod's own
	 * sidecar is in charge. */
	const char *helper;
	/* When the DrainRequest finished, or 0 if it finishes now. */
	int64_t finished_wall_ms;
	/* The current time on the monotonic clock and on the wall clock. Together they convert the
	 * drain's monotonic times into timestamps. */
	int64_t now_ms, wall_ms;
};

/* Returns a new merge patch for the status. */
json_t *td_drainrequest_status_patch(const struct td_drainrequest_status_input *input);

#endif
