/* The Lease with which pods take turns to move their work, if TiCDC has no working drain API. It is
 * best effort: a pod that has waited too long goes ahead without it.
 *
 * The Lease is also the drain notification: an annotation tells the other sidecars which captures
 * are draining or drained (managed/drain_state.h). Each sidecar keeps a copy of that record, in
 * case the Lease is deleted.
 *
 * The holder, "<pod>_<uid>", renews the Lease while it moves work. Each other sidecar uses its own
 * clock to decide when the Lease has expired, so clock skew does not matter. While no work moves,
 * the Lease is neither read nor written. */
#ifndef TD_MANAGED_LEASE_H
#define TD_MANAGED_LEASE_H

#include "managed/drain_state.h"
#include "api/context.h"

#define TD_HOLDER_MAX (TD_NAME_MAX + 64)

/* A holder that has not renewed the Lease for this long is ignored. */
#define TD_LEASE_DURATION_MS 30000

struct td_lease;

struct td_lease_view {
	bool exists;
	/* The holder, or "" if the Lease is free. */
	char holder[TD_HOLDER_MAX];
	bool is_owned_locally;
	struct td_drain_state state;
	/* When this version of the Lease was first seen. */
	int64_t changed_ms;
	/* When the API server last returned the Lease or a 404, or INT64_MIN for never. */
	int64_t read_ms;
	/* Since when reads or writes of the Lease fail, or INT64_MAX while they succeed. */
	int64_t failing_ms;
};

/* The callback `changed` runs from the event loop after each request, also if it failed. */
struct td_lease *td_lease_new(const struct td_context *context, void (*changed)(void *userdata),
			      void *userdata);
/* Frees the object and cancels its request. The Lease in Kubernetes stays. Always returns NULL. */
struct td_lease *td_lease_free(struct td_lease *lease);

const struct td_lease_view *td_lease_view(const struct td_lease *lease);

/* True while a request is in flight. Meanwhile td_lease_read and td_lease_write do nothing. */
bool td_lease_is_busy(const struct td_lease *lease);
void td_lease_read(struct td_lease *lease);
/* Acquires the Lease if `acquires` is true, or else releases it, and stores `state` in it. The
 * write succeeds only if the Lease is unchanged since the last read. td_lease_view() shows the
 * result later. */
void td_lease_write(struct td_lease *lease, bool acquires, const struct td_drain_state *state);

/* Renews the Lease if the local pod owns it and a renewal is due. */
void td_lease_renew(struct td_lease *lease);

/* Parses the Lease's annotation with the drain state. Invalid text gives an empty state. The
 * function is public only for the tests. */
void td_lease_decode(const char *text, struct td_drain_state *ret);

#endif
