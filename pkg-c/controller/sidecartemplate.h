/* The SidecarTemplate object (drain.ticdc.dev/v1alpha1) as C values and as JSON: which TiCDC pods shall have the sidecar, and how far that is. The field
 * names of the object stand in this file's .c, pod_requests.c and legacy_compare.c alone. */
#ifndef TD_CONTROLLER_SIDECARTEMPLATE_H
#define TD_CONTROLLER_SIDECARTEMPLATE_H

#include "api/drainrequest.h"
#include "controller/pod_info.h"

extern const struct td_kube_resource td_sidecartemplates;

/* spec.rollout */
enum td_rollout_goal {
	TD_ROLLOUT_NEW_PODS, /* also when it is missing */
	TD_ROLLOUT_LOOK,
	TD_ROLLOUT_ALL_PODS,
	TD_ROLLOUT_REMOVE,
	TD_ROLLOUT_GOAL_COUNT
};
const char *td_rollout_goal_name(enum td_rollout_goal goal);

enum td_truth { TD_TRUTH_OPEN /* not asked yet, or not known any more */, TD_TRUTH_TRUE, TD_TRUTH_FALSE, TD_TRUTH_UNKNOWN };

enum td_condition_type {
	TD_CONDITION_READY,
	TD_CONDITION_STALLED,
	TD_CONDITION_PODS_FOUND,
	TD_CONDITION_POD_ADMITTED,
	TD_CONDITION_EVICTION_ALLOWED,
	TD_CONDITION_POD_RECREATED,
	TD_CONDITION_SIDECARS_AUTHORIZED,
	TD_CONDITION_PEERS_FOUND,
	TD_CONDITION_COUNT
};

/* One entry of status.conditions. An open one is not written. */
struct td_condition {
	enum td_truth truth;
	const char *reason; /* one word */
	char message[640];
	char set[320]; /* the value of the release that fixes it, "VALUE=..."; "": there is none */
};

/* Since when one is as it is. */
struct td_since {
	enum td_truth truth;
	int64_t wall_ms;
};

/* What is kept of a SidecarTemplate. */
struct td_template {
	enum td_rollout_goal goal;
	char only[TD_NAME_MAX]; /* spec.rolloutOnly; "": all pods */
	char made_with[TD_MARK_MAX], image[512], container[64];
	char token[TD_NAME_MAX];	/* the Secret with the sidecars' token; "": none is mounted */
	uint64_t labels[TD_LABELS_MAX]; /* td_label_hash() of each of podLabels */
	int64_t generation, grace_s;
	bool is_from_release; /* the release brings it, and not the kubectl plugin */

	/* The status, as far as it is about this generation: else zeros. */
	int64_t pods, replaced;
	char reason[24], pod[TD_NAME_MAX], pod_uid[TD_UID_MAX];
	struct td_since since[TD_CONDITION_COUNT]; /* of any generation */
};

/* For an informer: value is a struct td_template of zeros. */
void td_template_project(const json_t *object, void *value);
const struct td_template *td_template_of(const struct td_kube_object *object);

/* New pods get its sidecar. */
bool td_template_adds(const struct td_template *template);

/* The pod has all of its podLabels. */
bool td_template_selects(const struct td_template *template, const struct td_rollout_pod *pod);

/* Its podLabels are those of "a=b,c=d". */
bool td_template_has_selector(const struct td_template *template, const char *selector);

/* What a pod lacks to be as the template says. A sidecar without a mark came with the text that the pod is made from, and would come back: such a
 * pod lacks nothing. */
enum td_lack {
	TD_LACKS_NOTHING,
	TD_LACKS_IMAGE = 1,	 /* a running sidecar can get it */
	TD_LACKS_TEXT = 2,	 /* only a new pod can get it, or can be without it */
	TD_LACKS_COMPARISON = 4, /* its mark is of 0.2.0, and does not tell: td_template_is_alike() does */
};
unsigned td_template_lacks(const struct td_template *template, const struct td_rollout_pod *pod);

struct td_template_status {
	int64_t generation, pods, updated, replaced;
	const char *namespace_; /* of the object: each kubectl command in a message gets it */
	const char *pod, *pod_uid, *reason, *message;
	struct td_condition conditions[TD_CONDITION_COUNT]; /* Ready and Stalled are said in the status' own words */
};

/* A new merge patch for the status. since: of the conditions so far; those that change get the new time. */
json_t *td_template_new_status(const struct td_template_status *status, struct td_since since[TD_CONDITION_COUNT],
			       int64_t wall_ms);

#endif
