/* What the caches of pods and reports say about pauses and restarts. This module does no I/O. */
#ifndef TD_AUTOPAUSE_OVERVIEW_H
#define TD_AUTOPAUSE_OVERVIEW_H

#include "api/context.h"
#include "api/drainrequest.h"
#include "core/desired.h"

/* A resume is due at the latest this long after the last pod has gone. If the replacement comes
 * later, TiCDC moves tables and maintainers while the resumed changefeed may still lag. That can
 * lose rows without the event RowsAtRisk. */
#define TD_RESUME_LIMIT_MS 120000
/* A resume that is overdue by this much fires the alert, and may take days. */
#define TD_RESUME_STUCK_MS 300000

bool td_resume_is_stuck(const struct td_pause_summary *pause, int64_t wall_ms);

/* Returns the open pauses of the context's TiCDC cluster. */
struct td_open_pauses td_open_pauses_find(const struct td_context *context);

/* True if the sidecar that writes this report may request its pauses: no other pod has begun its
 * pauses earlier. A second request for one changefeed would make TiCDC lose track of its closing
 * maintainer. */
bool td_open_pauses_is_turn_of(const struct td_context *context, const char *report);

/* True if no other DrainRequest is unfinished, or has an open pause. */
bool td_open_pauses_is_alone(const struct td_context *context, const char *report);

/* Returns the name of any other report for which a daemon may be requesting a resume, or NULL.
 * With the name "", all reports count. */
const char *td_open_pauses_find_other_claim(const struct td_context *context, const char *report);

/* Returns the cluster's next report with an open pause after this name, in a circle, or NULL. */
const struct td_kube_object *td_open_pauses_next_report(const struct td_context *context,
							const char *after);

/* The pods of the context's TiCDC cluster, without those that have ended or lost their node. */
struct td_pod_overview {
	unsigned count;
	/* The number of pods whose TiCDC has started. */
	unsigned running;
	/* The number of further pods whose node is lost. It may only be cut off from the API
	 * server, so their TiCDC can still win an election. */
	unsigned lost;
	bool has_terminating;
	/* When the last drain of a terminating pod ended, or 0. */
	int64_t stopped_wall_ms;
	/* When the newest pod started, or 0. */
	int64_t started_wall_ms;
	/* The same among the pods that are not Ready. */
	int64_t unready_wall_ms;
	/* The pods are of several revisions, as during a StatefulSet's rolling update. */
	bool has_mixed_revisions;
};

struct td_pod_overview td_pod_overview_take(const struct td_context *context);

/* True if the pod terminates, also without a deletion, and has not outlasted its grace period. */
bool td_pod_is_stopping(const struct td_context *context, const struct td_kube_object *pod);

/* Adds up the pauses for the metrics, which cover the whole namespace. So they also show a pause
 * that no daemon serves, as when no selector matches its pods. The struct starts zeroed. */
struct td_pause_tally {
	uint64_t open;
	/* The earliest recorded time at which a resume became due, or 0. */
	int64_t due_wall_ms;
	/* When the last pod has stopped, or is expected to. */
	int64_t stop_wall_ms;
};

void td_pause_tally_add(struct td_pause_tally *tally, const struct td_drainrequest *drain);

/* Returns for how long the oldest resume has been due, or 0. */
int64_t td_pause_tally_overdue_ms(const struct td_pause_tally *tally, int64_t wall_ms);

#endif
