/* Port 8320: /healthz, /readyz and /metrics. */
#ifndef TD_DAEMON_ENDPOINTS_H
#define TD_DAEMON_ENDPOINTS_H

#include "coordinator/core.h"
#include "kube/informer.h"
#include "net/http_server.h"

/* What they tell, as things stand. Strings are borrowed for the time of the answer. */
struct td_endpoints_state {
	const char *version;
	const char *not_ready;	   /* why; NULL: ready */
	const char *not_drainable; /* what a drain would lack now; NULL: nothing */
	const struct td_core *core;
	const struct td_informer *drains;
	int64_t wall_ms;
	uint64_t kube_failures;
	bool hook_waits, settings_are_valid;
	/* Only the controller reports protection_lost. */
	bool is_controller;
	bool protection_lost;
};

struct td_endpoints {
	void (*get_state)(struct td_endpoints_state *ret, void *userdata);
	void *userdata;
};

/* endpoints is borrowed and outlives the server. */
void td_endpoints_register(struct td_endpoints *endpoints, struct td_http_server *server);

#endif
