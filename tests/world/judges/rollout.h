/* The rules of the rollout, checked against the truth of the world.
 *
 *  1. It evicts only a pod that is empty now, unless its version forbids that. rollout_actions.c
 *  2. A drain that it has begun is finished first.                             rollout_actions.c,
 *                                                                              needed_restarts.c
 *  3. The status is true now.                                                  rollout_status.c
 *  4. Protection is never lost in silence.                                     rollout_status.c
 *  5. It goes on by itself, and replaces no pod more than three times.         rollout.c
 *  6. It respects the other pods, its scope, and changefeeds that stand still. rollout_actions.c,
 *                                                                              rollout_progress.c
 *  7. Its load on the API server has a bound.                                  rollout.c
 *
 * No controller knows the present, so the rules make two allowances:
 *  - An action may rest on facts that were true FRESH_MS before it was sent. It may rest on nothing
 *    older, whatever has happened to the controller.
 *  - A time limit runs only while the controller is undisturbed: it is the only controller, has the
 *    release's version, its watches are open, and its network has been healthy for as long as a
 *    lost request takes to time out. */
#ifndef TD_WORLD_JUDGES_ROLLOUT_H
#define TD_WORLD_JUDGES_ROLLOUT_H

#include "truth.h"

#define FRESH_MS SECONDS(6)
#define POLL_MS SECONDS(120) /* to notice what no watch shows */
#define STALL_MS SECONDS(15)
#define REPLACEMENTS_MAX 3

/* How long something has been true while the controller was undisturbed. */
struct span {
	int64_t ms;
};

struct pod_record {
	bool is_known;
	/* The last time at which each of these was true. */
	int64_t empty_ms, last_hope_ms, admissible_ms, evictable_ms, ready_ms, available_ms, matching_ms;
	int64_t emergency_ms, blocked_ms, hooked_ms, ruled_out_ms;
	int64_t lag_wait_ms;   /* when a request first said that it waits for a sink that lags, or 0 */
	bool is_requested;     /* the controller has asked for its drain */
	int64_t requested_ms;  /* when it last did */
	int requested_capture; /* the pod's last TiCDC process at that time */
	bool has_been_ready;
	bool was_outdated; /* at any time */
	bool has_met_obstacle;
	bool was_evicted_empty;
	bool was_deleted; /* past a budget */
	struct span unreported, unfinished, headless, drifted;
};

/* The pods that follow each other in one of an owner's places. */
struct replica_record {
	int evictions; /* in a row: a pod that another client removes begins a new count */
	bool is_last_pod_evicted;
};

struct process_record {
	int64_t current_ms; /* the last time at which it had the release's version */
	int64_t minute_ms;
	int requests, events; /* since minute_ms */
};

/* The status of the SidecarTemplate, if it is about the current spec. */
struct claim {
	const char *reason;
	bool is_ready, is_stalled, is_unprotected, is_marked, has_given_up;
};

struct judge {
	struct pod_record pods[PODS_MAX];
	struct process_record processes[PODS_MAX]; /* of the controllers */
	int64_t undisturbed_from_ms;
	int drifted_new_pods;
	bool was_complete; /* when the quiet period began */
	int quiet_requests;
	size_t bystander_references; /* the fewest, at any request of the quiet period */

	/* The last time at which each of these was true. */
	int64_t replacing_mode_ms, unpaused_ms, no_pod_missing_ms, injected_ms, coordinator_silent_ms;
	int64_t keeping_up_ms, resumed_ms;

	/* For the current spec. */
	struct replica_record replicas[OWNERS_MAX][ORDINALS_MAX];
	int64_t evicted_ms;
	struct span stalled_changefeed;

	struct claim claim;
	enum mode template_mode; /* also after the SidecarTemplate was deleted */
	json_t *warned_ms;	 /* for each reason, the time of its last Warning */
	int64_t stalled_since_ms, loss_unreported_ms;
	bool sidecar_may_have_been_refused, sidecar_may_have_been_lost;
	struct span missing, unreported_block, lost, protected, refused, wrong_mark;
};

extern struct judge judge;

bool is_undisturbed(void);
/* Advances the span by a tick, or resets it. True if it is now longer than bound_ms. */
bool outlasts(struct span *span, bool is_true, int64_t bound_ms);

/* Brings all "last time" fields up to date. */
void note_truth(void);
struct pod_record *record_of(const struct pod *pod);
struct process_record *process_of(const struct pod *controller);
struct replica_record *replica_of(const struct pod *pod);

bool is_in_scope(const struct pod *pod);
/* True if the pod is not what the mode asks for, and the rollout may change that. */
bool has_drifted(const struct pod *pod);
/* The same, also for a pod that rolloutOnly does not name. */
bool prevents_completion(const struct pod *pod);
bool is_available(const struct pod *pod);
bool is_pod_missing(void);
/* True if the controller's drain has taken the pod's process out of service. */
bool is_taken_out(const struct pod *pod);
/* True if the pod stays, and a request has drained it, or its sidecar keeps it drained. */
bool is_left_drained(const struct pod *pod);
/* True if the pod's drain has stopped replication, or holds a terminating pod. */
bool is_emergency(const struct pod *pod);
/* True if only the restart of this pod gives TiCDC a coordinator again. */
bool is_last_hope(const struct pod *pod);
/* True if a capture runs a version of the new architecture other than v8.5.8. */
bool is_cluster_undrainable(void);
/* Returns the reason of a DrainRequest's condition PlainStop, or "". */
const char *plain_stop_cause(const json_t *object);
/* True if no running changefeed lags by more than the manual allows beside a stop without a pause. */
bool do_changefeeds_keep_up(void);
/* True if a report has a pause that has not ended. */
bool has_unended_pause(void);
/* True if the pod's hook would pause the changefeeds that lag. */
bool has_pausing_hook(const struct pod *pod);
/* True if the API server or the owner would not let this pod be replaced. */
bool is_blocked(const struct pod *pod);
/* True if a check may refuse: the replacement is forbidden or useless, or nothing says what it is. */
bool may_be_blocked(const struct pod *pod);
bool may_lose_sidecar(void); /* true if a new pod might get none */
bool has_had_mishap(void);
/* True if a dry run is refused for another reason, so that it does not show what it would have
 * got. */
bool is_injection_hidden(void);

/* True if the controller's requests to TiCDC may be lost. */
bool is_cut_from_ticdc(void);

void progress_step(void);
void progress_reset(void); /* the rollout is over, or belongs to a former spec */
void progress_note_action(const struct api_request *request, bool is_eviction);
void judge_progress(const char *what, const struct api_request *request);

void judge_new_drain(const struct pod *target, const struct api_request *request);
void judge_begun_drains(void);
void judge_needed_restarts(void);
void judge_deletion(const struct pod *pod, const struct api_request *request);
void judge_status_write(const json_t *before, const json_t *after, const struct api_request *request);
void judge_event(const json_t *event);
void judge_rollout_status(void);
struct claim read_claim(const json_t *template);

/* ---- restarts.c ---- */

/* True if a user wants the pod restarted, and TiCDC has drained its present process for that, or has begun to. */
bool is_restart_wanted(const struct pod *pod);
/* True if a user wants the pod restarted, and TiCDC's version has ruled out the drain for that. */
bool is_undrained_restart_wanted(const struct pod *pod);
/* True if a requested restart has stood still for so long that the pod's hook may decide. */
bool is_restart_blocked(const struct pod *pod);
/* True if the pod's request is open, and its hold is not over. */
bool is_kept_as_asked(const struct pod *pod);
/* True if the pod's sidecar may take it for kept. It counts the hold from its own proof. */
bool may_seem_kept(const struct pod *pod);
/* True if the controller may not know of the drain, because its request has gone. */
bool is_in_listed_gap(const struct pod *pod);
int count_restarts(void);

void restarts_note_request(const json_t *before, const json_t *after, const struct api_request *cause);
void restarts_note_truth(void);
void judge_restarts_step(void);
void judge_restart(const struct pod *pod); /* the eviction of a pod whose restart is wanted */
void judge_undrained_restart(const struct pod *pod, const struct api_request *request);
void judge_restarts_end(void);

#endif
