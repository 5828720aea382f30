/* What the controller keeps of each TiCDC pod, in addition to the struct td_pod that a sidecar
 * keeps. Texts that are only compared are kept as hashes, so every pod takes the same few KiB. */
#ifndef TD_CONTROLLER_POD_INFO_H
#define TD_CONTROLLER_POD_INFO_H

#include "api/pod.h"

/* This annotation has the SidecarTemplate's spec.madeWith, which identifies the version of the
 * sidecar that the pod got. */
#define TD_MADE_WITH "drain.ticdc.dev/made-with"
/* This annotation has the sidecar's restart count at the time when the controller changed its
 * image. A higher count shows that the sidecar has restarted since. */
#define TD_RENEWED "drain.ticdc.dev/renewed-after-restarts"
/* A pod opts out of the sidecar by setting this annotation to "false". */
#define TD_INJECT "drain.ticdc.dev/inject"
/* This annotation marks a pod that was created without a sidecar because the API server rejects the
 * sidecar. */
#define TD_LEFT_OUT "drain.ticdc.dev/left-out"

#define TD_MADE_WITH_MAX 304

/* The most labels, containers and pull Secrets that are cached for a pod. Any further ones are
 * ignored. */
#define TD_LABELS_MAX 64
#define TD_CONTAINERS_MAX 16
#define TD_PULL_SECRETS_MAX 32

struct td_container_info {
	uint64_t name;
	/* The restart count, or -1 if the kubelet has not reported on the container. */
	int64_t restarts;
	/* True if the kubelet reports the container as waiting or terminated. */
	bool is_down;
};

/* The cached view of a pod. Strings are stored as td_hash_string() hashes (uint64_t). Each array of
 * hashes ends at its first 0. */
struct td_pod_info {
	/* The first member, so that td_pod_of() works on this struct, too. */
	struct td_pod pod;

	/* The annotation TD_MADE_WITH, or "" if the pod has none. */
	char made_with[TD_MADE_WITH_MAX];
	/* Why the pod is not Ready, such as "container ticdc: ErrImagePull". It is "" if the pod is
	 * Ready, or if no cause is known. */
	char not_ready_reason[TD_TEXT_MAX];
	/* The name of the pod's owner; for a ReplicaSet, the name of its Deployment. */
	uint64_t owner;
	uint64_t labels[TD_LABELS_MAX];
	uint64_t pull_secrets[TD_PULL_SECRETS_MAX];
	struct td_container_info containers[TD_CONTAINERS_MAX];
	/* When the pod was created, by the API server's clock. */
	int64_t created_wall_ms;
	/* The lastTransitionTime of the condition Ready. It comes from the node's clock, so it is
	 * used only to detect a change, and never compared with another clock. */
	int64_t ready_changed_wall_ms;

	bool opted_out;

	int64_t sidecar_restarts;
	/* True if the sidecar is a restartable init container. */
	bool is_init;
	/* True if the sidecar has got a new image and has not restarted since. */
	bool image_update_pending;
	/* The hash of the sidecar's image, if a client other than the controller has set that
	 * image. Otherwise 0. */
	uint64_t foreign_image;
};

/* An informer's transform: value is a zeroed struct td_pod_info. */
void td_pod_info_from_json(const json_t *object, void *value);
const struct td_pod_info *td_pod_info_of(const struct td_kube_object *object);

/* Returns the pod's container of this name, or NULL. */
const struct td_container_info *td_pod_info_container(const struct td_pod_info *pod,
						      const char *name);

/* True if the StatefulSet, Deployment, TidbCluster or TiCDCGroup of this name owns the pod. */
bool td_pod_info_has_owner(const struct td_pod_info *pod, const char *name);

/* True if the pod has all of these labels, or pull Secrets. td_hash_labels() and
 * td_hash_pull_secrets() build the arrays. */
bool td_pod_info_has_labels(const struct td_pod_info *pod, const uint64_t labels[TD_LABELS_MAX]);
bool td_pod_info_has_pull_secrets(const struct td_pod_info *pod,
				  const uint64_t secrets[TD_PULL_SECRETS_MAX]);

void td_hash_labels(json_t *labels, uint64_t into[TD_LABELS_MAX]);
void td_hash_pull_secrets(const json_t *secrets, uint64_t into[TD_PULL_SECRETS_MAX]);

/* These predicates take the JSON of a pod or of a pod template. */
bool td_pod_opts_out(const json_t *object);
bool td_pod_is_meant_to_end(const json_t *object);

/* The ownerReference of the pod's controller, else its first ownerReference. NULL: it has none. */
const json_t *td_pod_owner_reference(const json_t *object);

/* Writes the name of the owning workload: a ReplicaSet stands for its Deployment. "": no owner. */
void td_pod_workload_name(const json_t *object, char into[TD_NAME_MAX]);

#endif
