/* Tracks the rollout of one generation of the SidecarTemplate: which pod is being replaced (the
 * "target"), whether its replacement matches the template, and how many pods there should be. This
 * ledger is written into the status before each action. A new controller reads it from there, so a
 * restart resets no limit. It does no I/O. */
#ifndef TD_CONTROLLER_LEDGER_H
#define TD_CONTROLLER_LEDGER_H

#include "controller/clock.h"
#include "controller/plan.h"

/* The pod that is being replaced. */
struct td_ledger_target {
	/* The pod's name and uid. Both are "" if no pod is being replaced. */
	char name[TD_NAME_MAX];
	char uid[TD_UID_MAX];
	/* A pod can be the target's replacement only if it was created after this time, by the API
	 * server's clock. */
	int64_t after_wall_ms;
	/* When the target's DrainRequest was created. 0: it has none. */
	int64_t drain_wall_ms;
	/* The ledger's counters before this pod became the target. They keep two overlapping
	 * controllers from counting the same replacement twice. */
	int64_t replaced_before;
	unsigned futile_before;
	/* drain_asked is true if the controller has requested the target's drain. evicted is true
	 * if it has requested the eviction. */
	bool drain_asked;
	bool evicted;
	bool has_left;
	struct td_streak gone;
};

/* The record of the pod replacements for one generation of the SidecarTemplate. The struct starts
 * zeroed. */
struct td_ledger {
	struct td_ledger_target target;
	int64_t replaced;
	/* The number of replacements in a row whose new pod still did not match the
	 * SidecarTemplate, and the time of the last of them. */
	unsigned futile;
	int64_t futile_ms;
	/* When the drain of the last replaced pod began. 0: no pod was drained and replaced. */
	int64_t drain_wall_ms;
	/* The expected number of pods. It is used when no owner's replica count is known. */
	int64_t most_pods;
	struct td_streak missing;
};

/* The progress of an earlier controller on this generation, as read from the SidecarTemplate's
 * status and from the DrainRequests. */
struct td_ledger_record {
	int64_t pods;
	int64_t replaced;
	unsigned futile;
	/* The name and uid of the pod that was being replaced, or "". */
	const char *target_name;
	const char *target_uid;
	bool target_drain_asked;
	int64_t target_drain_wall_ms;
	int64_t drain_wall_ms;
};

/* Starts the ledger of a generation from the stored record. If the pod that was being replaced (the
 * target) still runs, it stays the target. */
void td_ledger_open(struct td_ledger *ledger, const struct td_ledger_record *record,
		    int64_t now_ms);

/* Records that this pod is being replaced. It is called when the controller sends an action for the
 * pod, or finds that the pod's drain has already begun. */
void td_ledger_commit(struct td_ledger *ledger, const struct td_snapshot *snapshot,
		      const struct td_pod_snapshot *pod, enum td_action action);

/* Updates the ledger from the snapshot's pods, sets their is_target, and fills in the snapshot's
 * fields about missing and replaced pods. replicas is the owners' replica count, or -1.
 * replicas_are_current is true if that count was read after the pods last changed. */
void td_ledger_update(struct td_ledger *ledger, struct td_snapshot *snapshot,
		      struct td_pod_snapshot *pods, int64_t replicas, bool replicas_are_current,
		      struct td_clock *clock);

#endif
