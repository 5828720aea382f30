/* The ledger of one generation: which pod is being replaced, whether its replacement matches,
 * and how many pods there should be. It is written into the status before each action, and a new
 * controller reads it from there, so a restart resets no limit. Pure. */
#ifndef TD_CONTROLLER_LEDGER_H
#define TD_CONTROLLER_LEDGER_H

#include "controller/clock.h"
#include "controller/plan.h"

/* The pod that is being replaced. */
struct td_ledger_target {
	/* Both "": there is none. */
	char name[TD_NAME_MAX];
	char uid[TD_UID_MAX];
	/* The target's replacement is created after this time, by the API server's clock. */
	int64_t after_wall_ms;
	/* When the target's DrainRequest was created. 0: it has none. */
	int64_t drain_wall_ms;
	/* The ledger's counts before this target. With them, two controllers count the target only
	 * once. */
	int64_t replaced_before;
	unsigned futile_before;
	/* True if the controller has requested the target's drain, and its eviction. */
	bool drain_asked;
	bool evicted;
	bool has_left;
	struct td_streak gone;
};

/* Starts zeroed. */
struct td_ledger {
	struct td_ledger_target target;
	int64_t replaced;
	/* Replacements in a row that did not match either, and when the last of them came. */
	unsigned futile;
	int64_t futile_ms;
	/* When the drain of the last replaced pod began. 0: no pod was drained and replaced. */
	int64_t drain_wall_ms;
	/* How many pods there should be, if no owner says it. */
	int64_t most_pods;
	struct td_streak missing;
};

/* What the objects say about the work of an earlier controller on this generation. */
struct td_ledger_record {
	int64_t pods;
	int64_t replaced;
	unsigned futile;
	/* Both "": no pod was being replaced. */
	const char *target_name;
	const char *target_uid;
	bool target_drain_asked;
	int64_t target_drain_wall_ms;
	int64_t drain_wall_ms;
};

/* Starts the ledger of a generation. A target pod that still runs stays the target. */
void td_ledger_open(struct td_ledger *ledger, const struct td_ledger_record *record,
		    int64_t now_ms);

/* Makes the pod the target of an action that is being sent, or of a drain that was seen. */
void td_ledger_commit(struct td_ledger *ledger, const struct td_snapshot *snapshot,
		      const struct td_pod_snapshot *pod, enum td_action action);

/* Follows the pods, sets their is_target, and completes the snapshot. pods: those of the snapshot.
 * replicas: what the owners want, or -1. replicas_are_current: they were read since the pods
 * changed. */
void td_ledger_update(struct td_ledger *ledger, struct td_snapshot *snapshot,
		      struct td_pod_snapshot *pods, int64_t replicas, bool replicas_are_current,
		      struct td_clock *clock);

#endif
