/* The DrainRequest object (drain.ticdc.dev/v1alpha1), as C values and as JSON. People apply it, the
 * drain API makes one, and a pod that leaves has one as its report. The field names stand in this
 * file's .c alone; a test holds them against manifests/crd.yaml. */
#ifndef TD_API_DRAINREQUEST_H
#define TD_API_DRAINREQUEST_H

#include "coordinator/core.h"
#include "kube/informer.h"
#include "api/drain_status.h"
#include "api/pod.h"

#include <jansson.h>

#define TD_DRAINREQUEST_TTL_S                                                                      \
	604800 /* a report, or a request that a sidecar has created, stays for a week */

extern const struct td_kube_resource td_drainrequests;

#define TD_UID_MAX 64

/* The condition Helped: a sidecar that runs may lack what it needs to drain its pod, and another
 * one have it. */
enum td_remote_drain_state { TD_HELP_NONE, TD_HELP_WANTED, TD_HELP_GIVEN };

/* What is kept of one. */
struct td_drainrequest {
	/* spec: one of podName and captureID is set, unless invalid says what is wrong; or whose
	 * pod has taken it up */
	char pod[TD_NAME_MAX];
	/* The one process that it is about: the one asked for, or that it has drained. "":
	 * whichever runs in the pod. */
	char capture[TD_ID_MAX];
	char report_of[TD_UID_MAX]; /* uid of the pod whose report this is: such an object never
				       starts a drain. "": somebody's request */
	bool dry_run;
	int64_t timeout_s; /* 0: none */
	int64_t ttl_s;	   /* after its end; -1: it stays */
	char invalid[192]; /* names the field and the value; "": fine */

	/* status */
	bool has_status;      /* somebody has written a status */
	bool is_drained;      /* by its status */
	bool is_dry_run;      /* by its status: it says what a drain would move */
	bool is_unresponsive; /* by its status: no TiCDC has answered */
	bool is_finished;
	bool has_finished_annotation; /* see td_drainrequest_finished_patch() */
	enum td_remote_drain_state help;
	uint64_t helper;	       /* td_hash_string() of the name of the pod that gives it */
	char process[TD_ID_MAX];       /* the capture that its status speaks of; "": none yet */
	struct td_work_counts initial; /* what that one held at first, as far as it is said */
	char taken_by[TD_UID_MAX];     /* uid of the pod that took it up; "": none yet */
	uint64_t selector; /* td_hash_string() of the selector of the pods among which that one is;
			      0: none yet */
	int64_t created_wall_ms, began_wall_ms, finished_wall_ms;
	char phase[16],
		reason[32]; /* of a report that is over: how its pod stopped. "": nobody's words */
};

/* A text that is only compared, as a number: thousands of objects may be kept. */
uint64_t td_hash_string(const char *text);

/* For an informer: value is a struct td_drainrequest of zeros. What makes no sense in a status
 * counts as not there: it is ours to write. */
void td_drainrequest_from_json(const json_t *object, void *value);

/* The DrainRequest in an informer's object. */
const struct td_drainrequest *td_drainrequest_of(const struct td_kube_object *object);

/* Of the open requests that are about this pod or its capture ("": not known yet) the one to serve:
 * the oldest, and drains before dry runs. NULL: none. A request belongs to the pod that took it up,
 * so one that a former pod of this name had is not mine. ret_other: one more. */
const struct td_kube_object *
td_drainrequest_active_for_pod(const struct td_informer *drains, const char *pod,
			       const char *pod_uid, const char *capture,
			       const struct td_kube_object **ret_other);

/* The name of a pod's report, and that report in the cache, or NULL. */
void td_drainrequest_report_name(const char *pod, const char *pod_uid, char into[TD_NAME_MAX]);
const struct td_kube_object *td_drainrequest_report_for_pod(const struct td_informer *drains,
							    const char *pod, const char *pod_uid);

/* True if this is a report about an earlier TiCDC process than the process that runs in the pod.
 * That happens when the kubelet stops all containers and starts them again, as for a new
 * sandbox. */
bool td_drainrequest_is_outdated(const struct td_drainrequest *drain, const struct td_pod *pod);

/* True if a helper has closed this report, and has not confirmed that at the pod's end. */
bool td_drain_is_provisional(const struct td_drainrequest *drain);

/* True if the daemon in this pod writes the object in a remote drain. */
bool td_drainrequest_is_helped_by(const struct td_drainrequest *drain, const char *pod);

/* Returns the pod whose daemon writes the object in a remote drain, or "". object may be NULL. */
const char *td_drainrequest_helper_name(const json_t *object);

/* True if two copies of an object agree in their writer, their process and their result. */
bool td_drainrequest_has_same_status(const struct td_drainrequest *a,
				     const struct td_drainrequest *b);

/* True if an open request has drained this pod, and so keeps it empty. */
bool td_drainrequest_has_drained(const struct td_informer *drains, const char *pod);

/* When the last pod that had my pod's name before it began to leave, by its report. 0: there is
 * none. */
int64_t td_drainrequest_previous_pod_deleted_wall_ms(const struct td_informer *drains,
						     const char *pod, const char *pod_uid);

/* A new object: the report of a pod that leaves. */
json_t *td_drainrequest_new_report(const char *name, const char *pod, const char *pod_uid);

/* The same: a request to drain a capture. */
json_t *td_drainrequest_new(const char *name, const char *capture);

/* The same: a question about a pod. ttl_s: how long the answer stays. */
json_t *td_drainrequest_new_dry_run(const char *name, const char *pod, int ttl_s);

/* The same: a request to empty a pod before it is replaced. */
json_t *td_drainrequest_new_for_rollout(const char *name, const char *pod, int64_t timeout_s,
					int ttl_s);

struct td_drainrequest_status_input {
	const char *namespace_, *pod, *pod_uid;
	const char *selector;	    /* --pod-selector */
	const struct td_core *core; /* NULL: what is said of the capture stays */
	const struct td_drain_status *status;
	bool is_finished;
	bool is_new_process;	 /* erase what the status says about another process */
	const char *helper;	 /* the other pod whose sidecar writes it; NULL: its own does */
	int64_t now_ms, wall_ms; /* to turn the core's times into dates */
};

/* A new merge patch for the status. */
json_t *td_drainrequest_status_patch(const struct td_drainrequest_status_input *facts);

/* The same for an annotation that outlives the status in a backup: the request has ended and does
 * not run again. A phase of NULL removes it from a report that is reopened. */
json_t *td_drainrequest_finished_patch(const char *phase);

/* Makes the API server reject this patch unless the object has this resourceVersion. */
void td_drainrequest_require_version(json_t *patch, const char *version);

#endif
