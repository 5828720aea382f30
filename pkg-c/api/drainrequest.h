/* The DrainRequest (drain.ticdc.dev/v1alpha1), as C values and as JSON. A DrainRequest is either a
 * request, which a user, the drain API or the controller creates, or the report of a terminating
 * pod. A unit test checks the field names against manifests/crd.yaml. */
#ifndef TD_API_DRAINREQUEST_H
#define TD_API_DRAINREQUEST_H

#include "coordinator/core.h"
#include "kube/informer.h"
#include "api/drain_status.h"
#include "api/pod.h"

#include <jansson.h>

/* How long a report, or a request of the drain API, is kept: a week. */
#define TD_DRAINREQUEST_TTL_S 604800

extern const struct td_kube_resource td_drainrequests;

#define TD_UID_MAX 64

/* Whether a remote drain (by another pod's daemon) is not needed, wanted, or under way. In the
 * status, the condition Helped is then absent, False, or True. See drain/write_policy.h. */
enum td_remote_drain_state { TD_HELP_NONE, TD_HELP_WANTED, TD_HELP_GIVEN };

/* What the cache keeps of a DrainRequest. Strings are "" and times are 0 if the field is not
 * set. */
struct td_drainrequest {
	/* spec.podName, or the pod that has taken up a request for a capture. */
	char pod[TD_NAME_MAX];
	/* The process that the request is bound to: spec.captureID, or the capture that it has
	 * drained. If it is "", the request is for any process in the pod. */
	char capture[TD_ID_MAX];
	/* spec.podUID. If it is set, the DrainRequest is a "report": it only shows the drain of
	 * that terminating pod, and never starts a drain. */
	char report_of[TD_UID_MAX];
	bool dry_run;
	/* spec.timeoutSeconds, or 0 for no limit. */
	int64_t timeout_s;
	/* spec.ttlSecondsAfterFinished, or -1 if the object is kept. */
	int64_t ttl_s;
	/* Why the spec is invalid, with the field and its value. */
	char invalid[192];

	/* True if the status has a phase. */
	bool has_status;
	/* True if the phase is Drained. */
	bool is_drained;
	/* True if the phase is DryRun. */
	bool is_dry_run;
	/* True if the reason is NoAnswer. */
	bool is_unresponsive;
	bool is_finished;
	/* True if the annotation drain.ticdc.dev/ended marks the object as finished. */
	bool has_finished_annotation;
	enum td_remote_drain_state help;
	/* The hash of the name of the pod whose daemon drains this pod remotely (the "helper"). */
	uint64_t helper;
	/* status.captureID: the process that the status is about. */
	char process[TD_ID_MAX];
	/* The work at the start of the drain: the totals in status.changefeeds and status.tables,
	 * which have the form "moved/total". */
	struct td_work_counts initial;
	/* status.podUID: the pod that serves the request. */
	char taken_by[TD_UID_MAX];
	/* The hash of status.selector, or 0. It tells TiCDC clusters in one namespace apart. */
	uint64_t selector;
	int64_t created_wall_ms, began_wall_ms, finished_wall_ms;
	/* The phase and reason of a finished report, for use as metric labels. Each is "" for any
	 * other DrainRequest, and if the value has characters other than letters. */
	char phase[16], reason[32];
};

/* Hashes a string that is only ever compared for equality. Storing the hash saves memory, because
 * the caches may hold thousands of objects. */
uint64_t td_hash_string(const char *text);

/* Fills value, a zeroed struct td_drainrequest, from a DrainRequest's JSON. The informer calls it
 * for each object. Invalid fields of the status count as missing. */
void td_drainrequest_from_json(const json_t *object, void *value);

/* Returns the DrainRequest in a cached object. */
const struct td_drainrequest *td_drainrequest_of(const struct td_kube_object *object);

/* Returns the open DrainRequest that this pod is to serve, or NULL. Drains come before dry runs,
 * and older requests first. A request that is bound to an earlier pod of the same name is skipped.
 *
 * capture is the pod's capture ID, or "" if it is not known. *ret_other is set to another open
 * request for the pod, or to NULL. */
const struct td_kube_object *
td_drainrequest_active_for_pod(const struct td_informer *drains, const char *pod,
			       const char *pod_uid, const char *capture,
			       const struct td_kube_object **ret_other);

/* The first function writes the name of a pod's report. The second returns that report from the
 * cache, or NULL. */
void td_drainrequest_report_name(const char *pod, const char *pod_uid, char into[TD_NAME_MAX]);
const struct td_kube_object *td_drainrequest_report_for_pod(const struct td_informer *drains,
							    const char *pod, const char *pod_uid);

/* True if this is a report about an earlier TiCDC process than the process that runs in the pod.
 * That happens when the kubelet stops all containers and starts them again, as for a new
 * sandbox. */
bool td_drainrequest_is_outdated(const struct td_drainrequest *drain, const struct td_pod *pod);

/* True if a remote drain has written a result into this report, but has not yet confirmed it after
 * the pod stopped. */
bool td_drainrequest_is_provisional(const struct td_drainrequest *drain);

/* True if the condition Helped names this pod as the writer of the status, in a remote drain. */
bool td_drainrequest_is_helped_by(const struct td_drainrequest *drain, const char *pod);

/* Returns the pod whose daemon writes the object in a remote drain, or "". object may be NULL. */
const char *td_drainrequest_helper_name(const json_t *object);

/* True if two copies of an object agree in their writer, their process and their result. */
bool td_drainrequest_has_same_status(const struct td_drainrequest *a,
				     const struct td_drainrequest *b);

/* True if an open request has drained this pod, and so keeps it empty. */
bool td_drainrequest_has_drained(const struct td_informer *drains, const char *pod);

/* Returns when the last earlier pod of this name began to terminate, or 0 if it has no report. */
int64_t td_drainrequest_previous_pod_deleted_wall_ms(const struct td_informer *drains,
						     const char *pod, const char *pod_uid);

/* Returns a new report for a terminating pod. */
json_t *td_drainrequest_new_report(const char *name, const char *pod, const char *pod_uid);

/* Returns a new request to drain a capture. */
json_t *td_drainrequest_new(const char *name, const char *capture);

/* Returns a new dry run for a pod. It is deleted ttl_s after it has ended. */
json_t *td_drainrequest_new_dry_run(const char *name, const char *pod, int ttl_s);

/* Returns a new request to drain a pod before the controller replaces it. */
json_t *td_drainrequest_new_for_rollout(const char *name, const char *pod, int64_t timeout_s,
					int ttl_s);

struct td_drainrequest_status_input {
	const char *namespace_, *pod, *pod_uid;
	/* The value of --pod-selector. */
	const char *selector;
	/* If core is NULL, the patch leaves the status fields that describe the capture
	 * unchanged. */
	const struct td_core *core;
	const struct td_drain_status *status;
	bool is_finished;
	/* The patch erases what the status says about an earlier process. */
	bool is_new_process;
	/* In a remote drain, the name of the pod whose daemon writes the status. NULL if the pod's
	 * own sidecar writes it. */
	const char *helper;
	/* The current time on the monotonic clock and on the wall clock. The pair converts the
	 * core's monotonic times into timestamps. */
	int64_t now_ms, wall_ms;
};

/* Returns a new merge patch for the status. */
json_t *td_drainrequest_status_patch(const struct td_drainrequest_status_input *input);

/* Returns a new merge patch that sets the annotation drain.ticdc.dev/ended to phase, or removes it
 * if phase is NULL. A backup keeps annotations even if it drops the status, so a restored request
 * does not run again. */
json_t *td_drainrequest_finished_patch(const char *phase);

/* Makes the API server reject this patch unless the object has this resourceVersion. */
void td_drainrequest_require_version(json_t *patch, const char *version);

#endif
