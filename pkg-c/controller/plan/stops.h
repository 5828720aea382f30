/* Why the controller stops a pod, and on which terms. stops.c has the table of causes, and this
 * file explains its columns. This module does no I/O. */
#ifndef TD_CONTROLLER_STOPS_H
#define TD_CONTROLLER_STOPS_H

#include "controller/plan/situation.h"
#include "controller/plan/snapshot.h"

/* Decides which pod goes first. Any stop but an ordinary stop also gets an Event. */
enum td_stop_urgency {
	TD_URGENCY_ORDINARY,
	/* The pod's drain makes no progress, and its restart may cure that. */
	TD_URGENCY_BLOCKED,
	/* Replication goes on only when the pod has restarted. The pod is replaced even if the new
	 * pod gets no working sidecar. */
	TD_URGENCY_EMERGENCY,
};

/* What must be known just before the pod is stopped. A pod that turns out to be empty is stopped
 * on that proof, whatever its row says. */
enum td_stop_evidence {
	/* The pod is drained first, and must be proven empty (rule 1). */
	TD_EVIDENCE_EMPTY_POD,
	/* The pod stops with its work. TiCDC's responses show the cause, and must be fresh. */
	TD_EVIDENCE_FRESH_SURVEY,
	/* The pod stops with its work. A DrainRequest shows the cause, so the watches must be up to
	 * date. */
	TD_EVIDENCE_FRESH_WATCH,
	/* The same, but the stop is not urgent, so it must not put rows at risk. Either the pod's
	 * hook pauses the changefeeds that are behind, or a fresh survey shows none. */
	TD_EVIDENCE_ROWS_ARE_SAFE,
};

/* What happens if a PodDisruptionBudget refuses the eviction. To bypass a budget, the controller
 * deletes the pod. */
enum td_stop_budget {
	TD_BUDGET_RESPECTED,
	/* The budget is bypassed only while a terminating pod waits in its hook for the restart.
	 * The budget counts the drained pod as healthy, although it takes no work. */
	TD_BUDGET_BYPASSED_FOR_TERMINATING_POD,
	TD_BUDGET_BYPASSED,
};

/* Whether the grace period is cut to TD_SHORT_GRACE_S. Unlike the other columns, this column counts
 * in every row that applies to the pod. */
enum td_stop_grace {
	TD_GRACE_FULL,
	TD_GRACE_SHORT,
	/* The same, but only while no pod is terminating. A pod that is not draining may have to
	 * outlast any terminating pod, so as not to lose rows. */
	TD_GRACE_SHORT_IF_ALONE,
	/* The pod keeps its grace period, even if another row would cut it. */
	TD_GRACE_NEVER_SHORT,
};

/* The grace period of a pod whose TiCDC is stuck. It bounds the wait of any hook, and of a TiCDC
 * that ignores SIGTERM in a pod without an exit timer. */
#define TD_SHORT_GRACE_S 15

struct td_stop_cause {
	bool (*test)(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);
	enum td_stop_urgency urgency;
	enum td_stop_evidence evidence;
	enum td_stop_budget budget;
	enum td_stop_grace grace;
	/* What the status reports while the pod is stopped with its work. */
	enum td_situation situation;
	/* The cause, as the Event gives it after the pod's name. It may have the placeholders of
	 * plan_text.c. An ordinary stop has an Event only if it bypasses a budget. */
	const char *sentence;
};

/* Returns the value for pod->stop_cause: the first row whose test is true, or NULL. */
const struct td_stop_cause *td_stop_find_cause(const struct td_snapshot *snapshot,
					       const struct td_pod_snapshot *pod);

/* Returns the row on whose terms the pod is stopped. That is a rollout's row if the pod has no
 * other cause, or if its cause needs a drain that is ruled out. */
const struct td_stop_cause *td_stop_terms(const struct td_pod_snapshot *pod);

/* True if the test of an emergency is true for the pod. */
bool td_stop_is_emergency(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if the pod is stopped because the drain for its restart makes no progress. */
bool td_stop_is_for_blocked_drain(const struct td_pod_snapshot *pod);

/* True if the pod has a cause that does not rest on the controller's own drain alone. */
bool td_stop_is_for_external_drain(const struct td_pod_snapshot *pod);

/* True if the pod is stopped with its work, because its drain is ruled out. */
bool td_stop_is_undrained(const struct td_pod_snapshot *pod);

/* True if the pod is stopped because TiCDC gets no coordinator until then. */
bool td_stop_is_for_coordinator(const struct td_pod_snapshot *pod);

/* True if a budget has refused the pod's eviction, and the pod's row allows its deletion. */
bool td_stop_bypasses_budget(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if a row cuts the pod's grace period, and the pod need not outlast another pod so as not to
 * lose rows. */
bool td_stop_cuts_grace_period(const struct td_snapshot *snapshot,
			       const struct td_pod_snapshot *pod);

#endif
