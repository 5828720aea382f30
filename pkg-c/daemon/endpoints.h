/* The HTTP endpoints of the sidecar and the controller, on port 8320: /healthz, /readyz and
 * /metrics. */
#ifndef TD_DAEMON_ENDPOINTS_H
#define TD_DAEMON_ENDPOINTS_H

#include "kube/informer.h"
#include "net/http_server.h"

struct td_core;

/* The most series of the metric ticdc_drain_sidecar_lost. */
#define TD_LOST_SERIES_MAX 64

/* With a fault, /readyz responds with 200, and with this text before the fault. */
#define TD_READY_WITH_FAULT "ready, but cannot drain: "

/* The state that the endpoints report. Strings are borrowed until the response is sent. */
struct td_endpoints_state {
	const char *version;
	/* Why the pod is not ready, or NULL. */
	const char *not_ready;
	/* Why a drain of this pod would fail now, or NULL if no reason is known. */
	const char *not_drainable;
	/* The sidecar's fault (fault.h), or NULL. */
	const char *fault;
	const struct td_core *core;
	const struct td_informer *drains;
	int64_t wall_ms;
	uint64_t kube_failures;
	bool hook_waits, is_kept, settings_are_valid, is_switched_off;
	/* The members below are exported only if knows_protection is true. */
	bool knows_protection;
	bool protection_lost;
	/* The names of the pods that have lost their sidecar, up to the first NULL. */
	const char *lost_sidecars[TD_LOST_SERIES_MAX];
};

struct td_endpoints {
	void (*get_state)(struct td_endpoints_state *ret, void *userdata);
	void *userdata;
	/* The remaining members are zero unless td_endpoints_defer_probes() was called. */
	struct td_loop *loop;
	struct td_timer *deferral_timer;
	int64_t deferral_until_ms;
	/* The request for /readyz that waits for its response, or NULL. */
	struct td_http_exchange *deferred_probe;
};

/* Adds the routes to the server. endpoints is borrowed, and must outlive the server. */
void td_endpoints_register(struct td_endpoints *endpoints, struct td_http_server *server);

/* For the next deferral_ms, /readyz waits for the pod to become ready instead of responding with
 * 503. The kubelet records a Warning for each failed probe, even while the pod starts normally. */
void td_endpoints_defer_probes(struct td_endpoints *endpoints, struct td_loop *loop,
			       int64_t deferral_ms);

#endif
