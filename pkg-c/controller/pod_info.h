/* A TiCDC pod with what only a rollout needs to know: the release's own pod keeps this of each, where a sidecar keeps a struct td_pod. */
#ifndef TD_CONTROLLER_POD_INFO_H
#define TD_CONTROLLER_POD_INFO_H

#include "api/pod.h"

/* Annotations. The text that the pod's sidecar came with, and how often that had restarted before it got another image. */
#define TD_MADE_WITH "drain.ticdc.dev/made-with"
#define TD_RENEWED "drain.ticdc.dev/renewed-after-restarts"

#define TD_MARK_MAX 304
#define TD_LABELS_MAX 64
#define TD_CONTAINERS_MAX 16

struct td_rollout_pod {
	struct td_pod pod;	     /* first, so that td_pod_of() reads this, too */
	char made_with[TD_MARK_MAX]; /* "": it has no such annotation */
	char trouble[TD_TEXT_MAX];   /* why it does not get Ready: "container ticdc: ErrImagePull"; "": nothing is known */
	uint64_t owner;		     /* td_drain_hash() of the name of the object that makes it */
	uint64_t labels[TD_LABELS_MAX];		/* td_label_hash() of each; 0: no more */
	uint64_t containers[TD_CONTAINERS_MAX]; /* td_drain_hash() of the name of each; 0: no more */
	int64_t created_wall_ms;		/* by the API server's clock */
	bool is_over;				/* its containers have ended for good: it is no pod to count */
	int64_t sidecar_restarts;
	bool is_init; /* its sidecar is an init container that goes on running */
	bool renews;  /* its sidecar got another image, and has not restarted since */
};

/* For an informer: value is a struct td_rollout_pod of zeros. */
void td_rollout_pod_project(const json_t *object, void *value);
const struct td_rollout_pod *td_rollout_pod_of(const struct td_kube_object *object);

/* Labels are only compared, so each is kept as a number. Returns how many were read. */
uint64_t td_label_hash(const char *name, const char *value);
size_t td_labels_read(json_t *labels, uint64_t *into, size_t max);
bool td_rollout_pod_has_label(const struct td_rollout_pod *pod, uint64_t label);

bool td_rollout_pod_has_container(const struct td_rollout_pod *pod, const char *name);

/* It belongs to the StatefulSet, Deployment, TidbCluster or TiCDCGroup of this name. */
bool td_rollout_pod_is_of(const struct td_rollout_pod *pod, const char *name);

#endif
