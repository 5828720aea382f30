/* The snapshot is the whole input of the rollout's decision (rules.h and plan.h). observe.c builds
 * it for each reconcile. It has no history and no timers, so a test can describe any situation as
 * plain data. */
#ifndef TD_CONTROLLER_SNAPSHOT_H
#define TD_CONTROLLER_SNAPSHOT_H

#include "controller/sidecartemplate.h"

/* What the pod's DrainRequest says. */
enum td_drain_phase {
	TD_DRAIN_NONE,
	TD_DRAIN_RUNNING,
	TD_DRAIN_DONE,
	TD_DRAIN_FAILED,
};

/* What TiCDC's process in a pod said when the controller last asked it. */
enum td_process_state {
	TD_PROCESS_NOT_ASKED,
	/* TiCDC's port refuses connections, or the pod has no address. */
	TD_PROCESS_ABSENT,
	TD_PROCESS_UNREACHABLE,
	TD_PROCESS_ALIVE,
	/* The capture is being drained, or was. It gets no work and does not become coordinator. */
	TD_PROCESS_DRAINED,
};

/* What the drained process holds, by a read of its metrics after the drain was done. */
enum td_load_state {
	TD_LOAD_NOT_READ,
	TD_LOAD_UNREADABLE,
	TD_LOAD_EMPTY,
	TD_LOAD_HAS_WORK,
};

/* How the pod's last dry-run DrainRequest has ended. */
enum td_dry_drain {
	TD_DRY_DRAIN_NOT_NEEDED,
	TD_DRY_DRAIN_PENDING,
	TD_DRY_DRAIN_ENDED,
	TD_DRY_DRAIN_UNRESPONSIVE,
};

struct td_drain_snapshot {
	enum td_drain_phase phase;
	/* The request's name. With TD_DRAIN_NONE: the name that the controller would give it. */
	char name[TD_NAME_MAX];
	const char *uid;
	int64_t created_wall_ms;
	/* The capture that the request's status is about. "": none. */
	const char *capture;
	/* True if a user has created the request, and not the controller. */
	bool is_external;
	/* True if a sidecar still serves the request. */
	bool is_open;
	/* True if the request is served by the pod's own sidecar, and not by a remote drain. */
	bool is_served_locally;
	/* True if another TiCDC process has run in the pod since the drain was done. */
	bool process_changed;
	/* True if the drain has failed, and the backoff is over. */
	bool retry_due;
	/* True if the drain is done, and TiCDC has not confirmed that for too long. */
	bool confirmation_overdue;
	enum td_load_state load;
	int64_t load_age_ms;
};

struct td_pod_snapshot {
	const char *name;
	const char *uid;
	/* By the API server's clock. */
	int64_t created_wall_ms;
	/* Flags of enum td_drift. */
	unsigned drift;
	/* True if spec.rolloutOnly names another owner. */
	bool excluded;
	bool opted_out;
	enum td_sidecar_state sidecar;
	/* True if the sidecar is a part of the owner's pod template. */
	bool is_merged;

	bool terminating;
	bool ready;
	/* True if ready has not changed for 10 s. */
	bool stable;
	/* True if the pod has been Ready for its owner's minReadySeconds. */
	bool min_ready;
	bool node_lost;
	/* Why the pod does not become Ready, or does not stop. "": no cause is known. */
	const char *stuck_reason;
	/* True if Kubernetes says that no TiCDC runs in the pod. */
	bool ticdc_down;
	enum td_process_state process;

	/* True if the sidecar has got a new image and is expected to restart. */
	bool image_update_pending;
	/* Why the image cannot be changed in place. "": it can, as far as is known. */
	const char *image_refusal;
	/* True if the pod got the template's sidecar, and another client has since changed that
	 * sidecar's image. */
	bool image_was_changed;

	struct td_drain_snapshot drain;
	enum td_dry_drain dry_drain;
	/* True if the pod is the ledger's target: the controller is replacing it, or must do so
	 * again. */
	bool is_target;
	/* True if the controller has asked to drain the TiCDC process that runs in the pod now. */
	bool drain_asked;
	/* Why the last actions on this pod have failed, if that has lasted. Otherwise "". */
	const char *action_error;
};

/* What the API server has said about the subject pod, for this generation and this set of pods. */
struct td_check_snapshot {
	/* Each condition, or NULL if the checks behind it have no valid result. */
	const struct td_condition *conditions[TD_CONDITION_COUNT];
	/* True if every check has a valid result. */
	bool complete;
	/* The age of the oldest result that guards an action. A result from before the controller's
	 * last action counts as very old. */
	int64_t age_ms;
	/* True if a LIST has shown the same pods as the watch. watch_age_ms is that LIST's age. */
	bool watch_matches;
	/* True if the LISTs have differed from the watch for a while. */
	bool watch_lags;
	int64_t watch_age_ms;
	/* Pods outside the selector that have this release's sidecar. If no pod is selected, those
	 * with TiCDC's container count, too. */
	int64_t stray_pods;
	bool strays_are_known;
	/* The error of a check that has no result. "": none. */
	const char *error;
	bool error_lasts;
};

/* What TiCDC has said about its cluster, through the subject pod. */
struct td_ticdc_snapshot {
	/* True if TiCDC was asked since the pods last changed. */
	bool surveyed;
	int64_t age_ms;
	/* How long TiCDC has had neither a coordinator nor a candidate for it, or -1. */
	int64_t leaderless_ms;
	/* Changefeeds that replicated before the last replacement and have not moved since. "":
	 * none. */
	const char *stuck_changefeeds;
	bool progress_overdue;
	/* Why the subject's TiCDC could not be asked. "": no error. */
	const char *error;
};

struct td_snapshot {
	enum td_rollout_mode mode;
	/* spec.rolloutOnly: the workload whose pods are updated, or "" for all pods. */
	const char *only;
	const char *selector;
	/* True if the SidecarTemplate is of this controller's version. */
	bool is_current;
	bool is_from_release;
	/* Another SidecarTemplate that gives one of the pods a sidecar. "": none. */
	const char *conflicting_template;
	/* True if a watch is known to lag, or has been silent for so long that it may. */
	bool watch_is_stale;
	/* True if the stored status says Ready for this generation. */
	bool was_ready;
	/* True if the stored status says that the API server rejects the sidecar. New pods are then
	 * created without it. */
	bool sidecar_is_left_out;

	const struct td_pod_snapshot *pods;
	size_t count;
	/* How many pods there should be. */
	int64_t expected;
	/* True if there have been too few pods for a minute. */
	bool missing_overdue;
	/* True if a dry-run DrainRequest has been open for too long. */
	bool dry_drain_overdue;

	/* The name and uid of the pod that is terminating or gone, and whose replacement does not
	 * exist yet. Both are "" if there is none. */
	const char *replaced_pod;
	const char *replaced_uid;
	/* The number of replacements in a row whose new pod still did not match the template. */
	unsigned futile_replacements;
	bool futile_backoff_over;
	/* True if no action is in flight, and the backoff after the last action is over. */
	bool may_act;

	struct td_check_snapshot checks;
	struct td_ticdc_snapshot ticdc;
};

/* How closely the controller follows the cluster. It decides how old a result may become. */
enum td_pace {
	/* Nothing is to be done. */
	TD_PACE_IDLE,
	TD_PACE_WAITING,
	/* A pod holds TiCDC's drain slot. */
	TD_PACE_DRAINING,
	/* An action waits only for fresh results. */
	TD_PACE_ACTING,
};

/* The greatest age of a check's result, and of a read of TiCDC's load, at the time of an action. */
#define TD_FRESH_CHECK_MS 5000
#define TD_FRESH_LOAD_MS 2000

#endif
