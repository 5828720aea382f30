/* The controller's cached view of a TiCDC pod. It extends struct td_pod, the smaller view that the
 * sidecars use. Strings that are only compared are stored as hashes, so every pod takes the same
 * few KiB. */
#ifndef TD_CONTROLLER_POD_INFO_H
#define TD_CONTROLLER_POD_INFO_H

#include "api/pod.h"

/* When the controller changes a sidecar's image, it writes the sidecar's restart count into this
 * pod annotation. Once the count is higher, the sidecar has restarted with the new image. */
#define TD_RENEWED "drain.ticdc.dev/renewed-after-restarts"
/* A pod opts out of the sidecar by setting this annotation to "false". */
#define TD_INJECT "drain.ticdc.dev/inject"
/* This annotation marks a pod that was created without a sidecar, because the API server rejects
 * the sidecar or a required Helm value, such as the TLS Secret's name, is not set. */
#define TD_LEFT_OUT "drain.ticdc.dev/left-out"

#define TD_MADE_WITH_MAX 304

/* The most labels, containers and pull Secrets that are cached for a pod. Any further ones are
 * ignored. */
#define TD_LABELS_MAX 64
#define TD_CONTAINERS_MAX 16
#define TD_PULL_SECRETS_MAX 32

/* The size of a label's value or a DNS label, with its NUL. */
#define TD_LABEL_MAX 64

/* The TiDB cluster that a pod belongs to, and the Secrets that its TiCDC uses for TLS. */
struct td_pod_origin {
	bool is_from_operator;
	/* The key of the label that names the TiDB cluster, as a string constant. */
	const char *cluster_label;
	/* The name of the pod's TiDB cluster, or "" if the pod's labels name none. */
	char cluster[TD_LABEL_MAX];
	/* True if TiCDC's container has a volume at TD_TLS_MOUNT_PATH, of any kind. */
	bool has_tls_mount;
	/* The Secret with TiCDC's certificate and key, or "" if the pod mounts none. */
	char tls_secret[TD_NAME_MAX];
	/* The Secret with the CA, or "" if the CA is in tls_secret. */
	char ca_secret[TD_NAME_MAX];
};

struct td_container_info {
	uint64_t name;
	/* The restart count, or -1 if the kubelet has not reported on the container. */
	int64_t restarts;
	/* True if the kubelet reports the container as waiting or terminated. */
	bool is_down;
	/* True if the container has a preStop hook of any kind. */
	bool has_hook;
};

/* The cached view of a pod. Each uint64_t is the td_hash_string() of a string. Each array of hashes
 * ends at its first 0. */
struct td_pod_info {
	/* This must stay the first member, because td_pod_of() casts this struct to a struct
	 * td_pod. */
	struct td_pod pod;

	/* The pod's annotation drain.ticdc.dev/made-with, which identifies the version of its
	 * sidecar. "" if the pod has none. */
	char made_with[TD_MADE_WITH_MAX];
	/* Why the pod is not Ready, such as "container ticdc: ErrImagePull". It is "" if the pod is
	 * Ready, or if no cause is known. */
	char not_ready_reason[TD_TEXT_MAX];
	/* A hash of the name of the pod's owner. If that is a ReplicaSet, the name of its
	 * Deployment is used. */
	uint64_t owner;
	uint64_t labels[TD_LABELS_MAX];
	uint64_t pull_secrets[TD_PULL_SECRETS_MAX];
	struct td_container_info containers[TD_CONTAINERS_MAX];
	/* The lastTransitionTime of the condition Ready. It comes from the node's clock, so it is
	 * used only to detect a change, and never compared with another clock. */
	int64_t ready_changed_wall_ms;

	bool opted_out;
	struct td_pod_origin origin;

	int64_t sidecar_restarts;
	/* True if the sidecar is a restartable init container. */
	bool is_init;
	/* True if the pod spec names a new sidecar image, but the container has not restarted
	 * yet. */
	bool image_update_pending;
	/* The hash of the sidecar's image, if a client other than the controller has set that
	 * image. Otherwise 0. */
	uint64_t foreign_image;
};

/* Fills in an informer's cache entry from a pod's JSON. value points to a zeroed struct
 * td_pod_info. */
void td_pod_info_from_json(const json_t *object, void *value);
const struct td_pod_info *td_pod_info_of(const struct td_kube_object *object);

/* Returns the pod's container of this name, or NULL. */
const struct td_container_info *td_pod_info_container(const struct td_pod_info *pod,
						      const char *name);

/* True if the StatefulSet, Deployment, TidbCluster or TiCDCGroup of this name owns the pod. */
bool td_pod_info_has_owner(const struct td_pod_info *pod, const char *name);

/* True if the pod should get an injected sidecar, but admission leaves it out for its TLS. This is
 * td_pod_tls_differs() for a cached pod. */
bool td_pod_info_tls_differs(const struct td_pod_info *pod, bool sidecar_uses_tls);

/* True if the pod has all of the given labels, or all of the given image pull Secrets. The arrays
 * contain hashes, as built by td_hash_labels() and td_hash_pull_secrets(). */
bool td_pod_info_has_labels(const struct td_pod_info *pod, const uint64_t labels[TD_LABELS_MAX]);
bool td_pod_info_has_pull_secrets(const struct td_pod_info *pod,
				  const uint64_t secrets[TD_PULL_SECRETS_MAX]);

void td_hash_labels(json_t *labels, uint64_t into[TD_LABELS_MAX]);
void td_hash_pull_secrets(const json_t *secrets, uint64_t into[TD_PULL_SECRETS_MAX]);

/* These predicates take the JSON of a pod or of a pod template. */
bool td_pod_opts_out(const json_t *object);
bool td_pod_is_meant_to_end(const json_t *object);

/* True if injection would replace a preStop hook that the user has given to this container, in a
 * pod or a pod template. */
bool td_pod_would_lose_hook(const json_t *object, const char *container);

/* Returns the pod's ownerReference with `controller: true`, or else its first ownerReference.
 * Returns NULL if the pod has no owner. */
const json_t *td_pod_owner_reference(const json_t *object);

/* Writes the name of the workload that owns the pod, or "" if the pod has no owner. For a pod of a
 * ReplicaSet, writes the name of the Deployment. */
void td_pod_workload_name(const json_t *object, char into[TD_NAME_MAX]);

#endif
