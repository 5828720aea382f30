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

/* Whether a TiCDC process still has work after its drain, according to its metrics. */
enum td_load_state {
	TD_LOAD_NOT_READ,
	TD_LOAD_UNREADABLE,
	TD_LOAD_EMPTY,
	TD_LOAD_HAS_WORK,
};

/* The state of the pod's dry-run DrainRequest, which tests a drain without moving any work. Only a
 * Ready pod without a sidecar needs one. */
enum td_dry_drain {
	TD_DRY_DRAIN_NOT_NEEDED,
	TD_DRY_DRAIN_PENDING,
	TD_DRY_DRAIN_ENDED,
	TD_DRY_DRAIN_UNRESPONSIVE,
};

struct td_drain_snapshot {
	enum td_drain_phase phase;
	/* The DrainRequest's name. If the pod has none (TD_DRAIN_NONE), this is the name under
	 * which the controller would create it. */
	char name[TD_NAME_MAX];
	const char *uid;
	int64_t created_wall_ms;
	/* The ID of the capture that the DrainRequest has drained, or "" if the request has not
	 * succeeded. */
	const char *capture;
	/* True if a user has created the request, and not the controller. */
	bool is_external;
	/* True if the DrainRequest has not finished. A request that says Drained stays open while a
	 * sidecar keeps the pod empty. */
	bool is_open;
	/* True if the pod's own sidecar serves the DrainRequest. False if the pod is drained on its
	 * behalf from another pod. */
	bool is_served_locally;
	/* True if TiCDC has restarted in the pod since the drain succeeded. The new process may
	 * have work. */
	bool process_changed;
	/* True if the drain has failed, and the wait before the next attempt is over. */
	bool retry_due;
	/* True if the DrainRequest says Drained, but the controller has waited too long for TiCDC
	 * to confirm that the pod is empty. */
	bool confirmation_overdue;
	enum td_load_state load;
	int64_t load_age_ms;
};

struct td_pod_snapshot {
	const char *name;
	const char *uid;
	/* When the pod was created, by the API server's clock. */
	int64_t created_wall_ms;
	/* How the pod differs from the SidecarTemplate, as flags of enum td_drift. */
	unsigned drift;
	/* True if spec.rolloutOnly limits the rollout to a workload that does not own this pod. */
	bool excluded;
	bool opted_out;
	enum td_sidecar_state sidecar;
	/* True if the sidecar was not injected, but is written into the pod template of the pod's
	 * owner. */
	bool is_merged;

	bool terminating;
	bool ready;
	/* True if the pod's readiness has not changed for 10 s. It is also true for a pod whose
	 * readiness keeps flapping: such a pod is treated as steadily not Ready. */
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
	/* Why the sidecar's image cannot be changed in the running pod, or "" if no obstacle is
	 * known. */
	const char *image_refusal;
	/* True if the pod got the template's sidecar, and another client has since changed that
	 * sidecar's image. */
	bool image_was_changed;

	struct td_drain_snapshot drain;
	enum td_dry_drain dry_drain;
	/* True if the controller is replacing this pod. Also true for a new pod that still does not
	 * match the SidecarTemplate, and so must be replaced again. */
	bool is_target;
	/* True if the controller has asked to drain the TiCDC process that runs in the pod now. */
	bool drain_asked;
	/* The error of the controller's last request to update, drain or evict this pod. It is ""
	 * until several attempts in a row have failed. */
	const char *action_error;
};

/* The results of the checks that run before a pod is changed (prechecks.h). A result is left out if
 * the SidecarTemplate's spec or the pods that it depends on have changed since. */
struct td_check_snapshot {
	/* The conditions that the checks have computed, by type. An entry is NULL while its checks
	 * have no valid result. */
	const struct td_condition *conditions[TD_CONDITION_COUNT];
	/* True if every check has a valid result. */
	bool complete;
	/* The age of the oldest result among the checks that must be recent before a pod is
	 * changed. It is huge if such a check has not run since the controller last changed a
	 * pod. */
	int64_t age_ms;
	/* True if the last LIST of the pods has returned the same pods as the watch has. */
	bool watch_matches;
	/* True if the LISTs of the pods have disagreed with the watch for 10 s or more. */
	bool watch_lags;
	/* The age of the last LIST of the pods. */
	int64_t watch_age_ms;
	/* The number of pods that have this Helm release's sidecar but do not match its pod
	 * selector. If the selector matches no pod at all, every pod with TiCDC's container is
	 * counted, too, because the selector is then probably wrong. */
	int64_t stray_pods;
	bool strays_are_known;
	/* The error of a check whose request is failing and being retried, or "". error_lasts is
	 * true once the error has persisted for long enough to stall the rollout. */
	const char *error;
	bool error_lasts;
};

/* What TiCDC has reported about its cluster in response to the controller's own requests
 * (ticdc_probe.h). */
struct td_ticdc_snapshot {
	/* True if the controller has queried TiCDC since the pods last changed. age_ms is the age
	 * of TiCDC's last responses. */
	bool surveyed;
	int64_t age_ms;
	/* For how long TiCDC has had no coordinator and no capture that could be elected. -1 if it
	 * has either. */
	int64_t leaderless_ms;
	/* The names of the changefeeds that were replicating before the last pod was replaced, and
	 * whose checkpoints have not advanced since. "" if there are none. */
	const char *stuck_changefeeds;
	bool progress_overdue;
	/* The error of a failed request to TiCDC, or "" if none has failed. If requests to several
	 * pods have failed, the error of the pod that is updated next is preferred. */
	const char *error;
};

struct td_snapshot {
	enum td_rollout_mode mode;
	/* spec.rolloutOnly: the workload whose pods are updated, or "" for all pods. */
	const char *only;
	const char *selector;
	/* True if the SidecarTemplate describes the version of the sidecar that this controller was
	 * installed with. During an upgrade, one of the two can be newer. */
	bool is_current;
	bool is_from_release;
	/* The name of a second SidecarTemplate that injects a sidecar into some of the same pods,
	 * or "" if there is none. */
	const char *conflicting_template;
	/* True if a watch may be out of date: a LIST has shown that it lags, or it has received
	 * nothing for too long. */
	bool watch_is_stale;
	/* True if the SidecarTemplate's status already has Ready=True for the current
	 * generation. */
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
	/* True if the controller may send a request that changes a pod: the previous request has
	 * ended, its backoff is over, and writing the status is not failing. */
	bool may_act;

	struct td_check_snapshot checks;
	struct td_ticdc_snapshot ticdc;
};

/* The "pace" is how often the controller polls the API server and TiCDC. The values are ordered
 * from slowest to fastest. */
enum td_pace {
	/* The rollout has nothing to do. */
	TD_PACE_IDLE,
	TD_PACE_WAITING,
	/* The controller is draining a pod. It polls often to finish soon, because TiCDC drains
	 * only one capture at a time, and other drains have to wait. */
	TD_PACE_DRAINING,
	/* The controller is about to update, drain or evict a pod, and waits only for recent
	 * results of the prechecks. */
	TD_PACE_ACTING,
};

/* The controller changes a pod only on the basis of recent data. A precheck's result may be at most
 * TD_FRESH_CHECK_MS old. For an eviction, the metrics that show the pod to be empty may be at most
 * TD_FRESH_LOAD_MS old. */
#define TD_FRESH_CHECK_MS 5000
#define TD_FRESH_LOAD_MS 2000

#endif
