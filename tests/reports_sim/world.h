/* A namespace of TiCDC pods in virtual time. Each sidecar is the real daemon (daemon/daemon.c), with
 * fakes in the place of its sockets. The judge sees what a user could see, and what was true.
 *
 *	main.c		draws a life from the seed, and runs it
 *	incidents.c	what users do, and what goes wrong
 *	kubelet.c	containers, preStop hooks and pod status
 *	pod_object.c	a pod as the API server stores it
 *	sidecar.c	the sidecar's processes, and what a daemon finds in its container
 *	http_server.c	net/http_server.h, for the hooks and the readiness probe
 *	ticdc_client.c	ticdc/client.h, on the model of tests/simulation/ticdc.h
 *	truth.c		what was true of each pod
 *	judge_steps.c	what must hold at every step
 *	judge_end.c	what must hold at the end
 *
 * Not simulated: the managed family, native sidecars, settings files, TLS, rollouts, and clocks
 * that differ between nodes. */
#ifndef TD_REPORTS_SIM_WORLD_H
#define TD_REPORTS_SIM_WORLD_H

#include "../simulation/ticdc.h"
#include "../virtual/apiserver.h"
#include "../virtual/sim.h"
#include "controller/role.h"
#include "sidecar/role.h"
#include "net/http_server.h"

#define SECOND INT64_C(1000)
#define LONG_AGO (-3600 * SECOND)
#define PODS_MAX 32 /* of a whole life, with those that are gone */
#define TICDC_PORT 8300
#define GATE_PORT 8321
#define NODE_MONITOR_MS (40 * SECOND) /* the node controller marks a silent node's pods then */

/* A preStop hook: curl with the options of manifests/statefulset.yaml. */
struct hook {
	struct td_http_exchange *exchange; /* NULL between two tries */
	int tries;
	int64_t retry_ms;
};

enum container_state {
	CONTAINER_WAITING,
	CONTAINER_RUNNING,
	CONTAINER_IN_HOOK,
	CONTAINER_STOPPING, /* has been sent SIGTERM */
	CONTAINER_TERMINATED,
};

struct container {
	const char *name; /* NULL if the pod has no such container */
	enum container_state state;
	int starts;
	int64_t due_ms;	     /* WAITING: it starts then. STOPPING: it exits then */
	int64_t deadline_ms; /* IN_HOOK: the hook is abandoned then */
	int64_t started_wall_ms;
	int64_t last_started_wall_ms, last_finished_wall_ms; /* of the last process that has ended */
	struct hook hook;
};

/* The sidecar's second process. It is never freed: requests outlive it. */
struct daemon {
	struct pod *pod;
	struct td_loop *loop;
	struct td_config options;
	struct td_http_server *servers[2];
	bool is_dead;
	int64_t frozen_until_ms;
};

/* What is wrong with a sidecar's options for the whole life of its pod. */
enum flaw { FLAW_NONE, FLAW_TICDC_PORT, FLAW_PASSWORD, FLAW_METRICS_PORT };

/* Faults that last for a while. Each pod has the time at which each of them ends. */
enum trouble {
	TROUBLE_CRASH_LOOP,   /* the sidecar's container does not start */
	TROUBLE_SIDECAR_HUNG, /* both of its processes stand still */
	TROUBLE_API_REFUSED,
	TROUBLE_API_SILENT,
	TROUBLE_API_LOSSY,
	TROUBLE_STALE_PODS,
	TROUBLE_STALE_REQUESTS,
	TROUBLE_KUBELET_LOST, /* the pod runs on, and the node controller has marked it */
	TROUBLE_TICDC_HUNG,
	TROUBLE_TICDC_LOSSY, /* this sidecar's requests to TiCDC are lost or late */
	TROUBLE_COUNT
};

struct pod {
	char name[16], uid[40], ip[16];
	int ordinal; /* in its StatefulSet; -1 for the controller's pod */
	enum flaw flaw;
	int64_t trouble_until_ms[TROUBLE_COUNT];

	struct container ticdc, sidecar;
	int capture;	       /* of the TiCDC process that runs or ran last; NOBODY before the first */
	struct daemon *daemon; /* NULL while none runs */
	struct td_shared_state *kept;
	const struct td_loop *first_loop; /* all of its daemons have this clock */
	int64_t daemon_due_ms;		  /* the supervisor starts or kills a daemon then */
	struct api_link link;
	struct td_http_exchange *probe; /* the last request for /readyz */
	int probe_failures;
	bool is_ready;

	int64_t deleted_ms; /* NEVER while it stays */
	int64_t noticed_ms; /* when its kubelet learns of that */
	int64_t grace_ms;
	int64_t ended_ms;	  /* when its last container ended; NEVER before */
	int64_t removal_ms;	  /* its object is removed then */
	int64_t removed_ms;	  /* earlier than that after a forced deletion */
	int64_t node_lost_ms;	  /* NEVER while its node runs */
	bool is_stopping;	  /* its kubelet has begun to stop it */
	bool is_sidecar_released; /* the sidecar has released its own hook while the pod stops */
	bool is_removed;
	bool has_successor;
};

struct world {
	struct ticdc ticdc;
	struct pod pods[PODS_MAX];
	int pod_count;
	struct pod *capture_pods[CAPTURES_MAX];
	int64_t grace_s;
	int64_t latency_ms; /* of a request to TiCDC, each way, at most */
	/* A restarted API server refuses each resource until its own time. */
	int64_t api_started_ms, pods_served_ms, requests_served_ms;
};

extern struct world world;

#define FOR_EACH_POD(each) for (struct pod *each = world.pods; each < world.pods + world.pod_count; each++)

static inline int64_t later(int64_t a_ms, int64_t b_ms)
{
	return a_ms > b_ms ? a_ms : b_ms;
}

static inline bool has_trouble(const struct pod *pod, enum trouble trouble)
{
	return sim_now_ms() < pod->trouble_until_ms[trouble];
}

/* True if the container's process serves requests. */
static inline bool is_serving(const struct container *container)
{
	return container->state == CONTAINER_RUNNING || container->state == CONTAINER_IN_HOOK;
}

static inline int metrics_port(const struct pod *pod)
{
	return pod->flaw == FLAW_METRICS_PORT ? 9320 : 8320;
}

static inline bool is_frozen(const struct daemon *daemon)
{
	return sim_now_ms() < daemon->frozen_until_ms;
}

/* ---- incidents.c ---- */

/* Schedules all incidents of a life. Returns the time by which all of their faults have ended. */
int64_t incidents_draw(int64_t from_ms);
void incidents_tick(void);
bool incidents_are_pending(void);			     /* true while a user waits for a DrainRequest */
json_t *incidents_refuse(const struct api_request *request); /* a Status, or NULL to have it served */

/* ---- kubelet.c ---- */

struct pod *pod_create(int ordinal, bool has_sidecar, enum flaw flaw);
void pod_delete(struct pod *pod, int64_t grace_s); /* a second call may shorten the grace period */
void pod_lose_node(struct pod *pod);
void container_kill(struct pod *pod, struct container *container);
void container_restart(struct pod *pod, struct container *container); /* with its hook, as for a new image */
void kubelet_tick(void);

/* ---- pod_object.c: each returns a new tree ---- */

json_t *pod_object_new(const struct pod *pod);
json_t *pod_status_patch(const struct pod *pod);
json_t *pod_deletion_patch(const struct pod *pod);
json_t *pod_not_ready_patch(const struct pod *pod);

/* ---- sidecar.c ---- */

void sidecar_start(struct pod *pod);
void sidecar_stop(struct pod *pod);
void sidecar_kill_daemon(struct pod *pod);
void sidecar_freeze(struct pod *pod, int64_t until_ms); /* the daemon alone */
void sidecar_tick(struct pod *pod);
struct daemon *daemon_of_loop(const struct td_loop *loop);
struct daemon *daemon_of_http_client(struct td_http_client *http);

/* ---- http_server.c ---- */

enum exchange_state { EXCHANGE_OPEN, EXCHANGE_SUCCEEDED, EXCHANGE_FAILED };

bool daemon_listens(const struct daemon *daemon, int port); /* NULL is fine */

/* Sends a GET. NULL if the connection is refused. on_end, which may be NULL, is called with the
 * last line at the moment at which a stream ends regularly. */
struct td_http_exchange *exchange_open(struct daemon *daemon, int port, const char *path,
				       void (*on_end)(struct pod *pod, const char *line));
enum exchange_state exchange_state(const struct td_http_exchange *exchange);
int64_t exchange_silence_ms(const struct td_http_exchange *exchange);
struct td_http_exchange *exchange_close(struct td_http_exchange *exchange); /* NULL is fine; returns NULL */

/* ---- judge_steps.c and judge_end.c ---- */

void judge_tick(void);
void judge_write(const char *plural, const json_t *before, const json_t *after, const struct api_request *cause);
void judge_gate_opened(struct pod *pod, const char *line);
void judge_drain_call(const struct daemon *caller, int capture);
void judge_resignation(const struct daemon *caller);
void judge_end(void);

#endif
