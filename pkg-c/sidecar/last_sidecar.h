/* Keeps the sidecar of a terminating pod alive while it has to end the open pauses itself.
 *
 * A pause stays open while pod follows pod. If the new pods have no sidecar, or none that works,
 * no sidecar would be left to resume the changefeeds. So one stops beside an open pause only if
 * it has an "heir": a working sidecar in a pod that stays, or the controller. An heir can wait for
 * the replacement, whose arrival sets TiCDC's balancers off. Without one it is the "last sidecar".
 * It holds its own preStop hook, and resumes through another pod's TiCDC when its own has stopped.
 * Several terminating pods can be the last together, and their claims decide between them.
 *
 * The rule has three blind spots. The heir may itself be removed before it resumes. A peer whose
 * metrics cannot be read counts as an heir. And the only pod of a cluster has no TiCDC through
 * which it could resume. */
#ifndef TD_SIDECAR_LAST_SIDECAR_H
#define TD_SIDECAR_LAST_SIDECAR_H

#include "autopause/resumer.h"
#include "net/http_client.h"

/* To initialize the struct, set the first five members, and zero the rest. */
struct td_last_sidecar {
	const struct td_context *context;
	struct td_resumer *resumer;
	/* The name of the Helm release, which is "" for the sidecar alone. */
	const char *release;
	/* Runs from the event loop when a search for an heir has ended. */
	void (*changed)(void *userdata);
	void *userdata;

	/* When the drain was first seen to be over, or 0. */
	int64_t began_ms;
	bool has_warned;
	/* The result of the last search, and when that began. */
	enum { TD_HEIR_UNKNOWN, TD_HEIR_PEER, TD_HEIR_CONTROLLER, TD_HEIR_NONE } heir;
	int64_t searched_ms;
	/* The request to the peer that the search has reached, or NULL. */
	struct td_http_call *call;
	char peer[TD_NAME_MAX];
	/* The list of the controllers, which follows the last peer, or NULL. */
	struct td_kube_call *list;
};

/* Call this function once the drain is over. Returns when to call it again, or 0 if the sidecar's
 * hook may return. grace_end_ms is on the loop's clock. */
int64_t td_last_sidecar_hold(struct td_last_sidecar *last, int64_t grace_end_ms);

/* Ends the hold, as when TiCDC's hook has come again. */
void td_last_sidecar_reset(struct td_last_sidecar *last);

#endif
