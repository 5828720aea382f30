/* Asks the other TiCDC processes for their status, directly. It needs neither TiCDC's coordinator
 * nor its list of captures, so it works when those hang, and after a restart of the sidecar.
 *
 * A peer counts as lost only if its port refuses, its host is unreachable, or it is silent. After
 * any other error something may be listening there, so it counts as alive. */
#ifndef TD_DRAIN_PEER_PROBE_H
#define TD_DRAIN_PEER_PROBE_H

#include "api/context.h"
#include "base/text.h"
#include "coordinator/core.h"
#include "moves/planner.h"

struct td_prober;

/* Only context is used after td_prober_start has returned. */
struct td_prober_options {
	const struct td_context *context;
	/* The local capture's ID. */
	const char *capture;
	/* TiCDC's last list. It can have captures of other namespaces. */
	const struct td_nodes *nodes;
	/* The sorted uids of the pods whose capture has responded before. */
	const struct td_strv *started;
};

/* done is called once, later, within TD_PROBE_MS. The prober is freed after it. */
struct td_prober *td_prober_start(const struct td_prober_options *options,
				  void (*done)(const struct td_peer_probe *probe, void *userdata),
				  void *userdata);

/* No callback follows. Accepts NULL, and returns NULL. */
struct td_prober *td_prober_cancel(struct td_prober *prober);

#endif
