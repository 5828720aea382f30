/* A TiCDC pod: what the sidecars need to know of it, read off the object. */
#ifndef TD_API_POD_H
#define TD_API_POD_H

#include "coordinator/types.h"
#include "kube/informer.h"
#include "settings/config.h"

#include <jansson.h>

extern const struct td_kube_resource td_pods;

#define TD_SIDECAR_NAME "ticdc-drain" /* the container's, always */

enum td_sidecar_state {
	TD_SIDECAR_NONE, /* the pod has none */
	TD_SIDECAR_DOWN, /* its container does not run, or not yet */
	TD_SIDECAR_RUNS,
};

/* What the informer keeps of one. Its name and uid are the object's. */
struct td_pod {
	int64_t deletion_deadline_wall_ms; /* the deletionTimestamp, as the API server wrote it: for
					    * the order among pods, never compared with a clock of
					    * ours. 0: it stays */
	int64_t grace_ms;		   /* granted with the deletion; else what its spec says */
	int64_t restarts; /* of TiCDC's container; -1: the kubelet does not say, or it is not known
			     which one that is */
	bool ready;	  /* its condition Ready is True */
	bool is_down;	  /* the kubelet says that TiCDC's container does not run */
	int64_t ended_wall_ms; /* when that container ended, by its node's clock, or 0 */
	bool on_host_network;
	enum td_sidecar_state sidecar;
	char ip[46]; /* "" while it has none, and when it has ended */

	/* The phase is Succeeded or Failed: all containers have ended permanently. */
	bool is_terminal;
	/* The restartPolicy is not Always, as in a Job. Such a pod is not a TiCDC server. */
	bool is_meant_to_end;
	/* The pod has containers besides TiCDC's and the sidecar. */
	bool has_other_containers;
	/* The deletion granted less time than spec.terminationGracePeriodSeconds. */
	bool is_grace_cut;
	/* Kubernetes has lost contact with the pod's node, so the container statuses are stale. */
	bool is_node_lost;
	/* The name of that lost node. It is "" otherwise, and if the name does not fit. */
	char lost_node[96];
	/* The sidecar's container port for probes and metrics, or 0 if the spec does not name
	 * it. */
	uint16_t sidecar_port;
	/* When TiCDC's current container started, by its node's clock, or 0. */
	int64_t started_wall_ms;
	/* The grace period that the pod had before it got the sidecar. */
	int64_t former_grace_ms;
	/* The shortest grace period after a failed probe of TiCDC's container, or 0 if none is
	 * set. */
	int64_t probe_grace_ms;
};

/* For an informer: value is a struct td_pod of zeros. */
void td_pod_from_json(const json_t *object, void *value);

/* The pod in an informer's object. */
const struct td_pod *td_pod_of(const struct td_kube_object *object);
bool td_pod_is_terminating(const struct td_kube_object *object);

/* When a terminating pod was deleted, by the API server's clock. */
int64_t td_pod_deleted_wall_ms(const struct td_pod *pod);

/* A container waits for this reason while the kubelet starts it, and nothing is wrong. */
bool td_waiting_reason_is_startup(const char *waiting_reason);

bool td_pod_is_terminal(const json_t *object); /* its containers have ended for good */
const json_t *
td_pod_find_sidecar(const json_t *object); /* the container in its spec; NULL: it has none */

/* What the kubelet says of TiCDC's container: others may run beside it. NULL: nothing, or it is not
 * clear which one it is. */
const json_t *td_pod_find_ticdc(const json_t *object);

/* One of these containers ("spec.containers", "spec.initContainers") has a preStop hook whose
 * command contains this. */
bool td_pod_has_hook(const json_t *object, const char *containers, const char *wanted);

/* "IP:port" of a pod, with the port of another address ("host:port"). */
void td_pod_address(const char *ip, const char *port_of, char into[TD_ADDRESS_MAX]);

/* Finds the TiCDC of another pod. It listens on the same port as the configured TiCDC, and its
 * certificate has the same form. ret_name is the name to verify, ret_address the "IP:port" to
 * dial. */
void td_pod_endpoint(const struct td_config *config, const struct td_kube_object *pod,
		     char ret_name[TD_ADDRESS_MAX], char ret_address[TD_ADDRESS_MAX]);

/* A capture that advertises this "host:port" runs in this pod: host is the pod's IP, its name, or a
 * DNS name that begins with it
 * ("ticdc-0.ticdc-peer.ns.svc:8300"). Pods of other namespaces and clusters may have the same name,
 * and other captures of this TiCDC run in them: what is behind the Service's name must be as in
 * own, which my capture advertises ("": not known). Good for counting others; my own capture is
 * never told by its address. */
bool td_pod_has_address(const struct td_kube_object *pod, const char *address, const char *own);

/* The pod in which that capture runs, by these rules; NULL: none that is known. */
const struct td_kube_object *td_pod_for_address(const struct td_informer *pods, const char *address,
						const char *own);

bool td_pod_exists(const struct td_informer *pods, const char *uid);

/* Counts the terminating TiCDC pods, except the pod with this uid. */
unsigned td_pod_count_terminating(const struct td_informer *pods, const char *uid);

/* The order among pods that leave: by the end of their grace period, then by name. */
bool td_pod_deadline_before(const struct td_kube_object *a, const struct td_kube_object *b);

/* How often its sidecar's container has started again. */
int64_t td_pod_sidecar_restarts(const json_t *object);

/* The pod of this name; NULL while there is none, or another one (uid). uid NULL: any. */
const struct td_kube_object *td_pod_find(const struct td_informer *pods, const char *name,
					 const char *uid);

/* Where one sidecar shall do something, the others' turn comes before mine: so many run in pods
 * that are Ready and stay, and whose name comes first. Mine comes after them all when it is not one
 * of these itself. */
unsigned td_pod_rank(const struct td_informer *pods, const char *pod_name);

#endif
