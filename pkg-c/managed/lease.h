/* The Lease of a managed cluster: who moves work now, and the drain state (managed/drain_state.h),
 * as an annotation of the same object, so that one write changes both. It orders; it protects
 * nothing.
 *
 * The holder is a pod, not a process: "<pod>_<uid>". It writes now and then while it moves work,
 * and one that does not is not waited for: each sidecar tells that by its own clock. While nobody
 * moves work it is neither read nor written. What was read last is remembered if it is deleted. */
#ifndef TD_MANAGED_LEASE_H
#define TD_MANAGED_LEASE_H

#include "managed/drain_state.h"
#include "api/context.h"

#define TD_HOLDER_MAX (TD_NAME_MAX + 64)

#define TD_LEASE_DURATION_MS 30000 /* without a sign of life */

struct td_lease;

struct td_lease_view {
	bool exists;
	char holder[TD_HOLDER_MAX]; /* "": nobody */
	bool is_held_locally;
	struct td_drain_state state;
	int64_t changed_ms; /* when it was first seen as it is */
	int64_t read_ms;    /* when this was answered; INT64_MIN: never */
	int64_t failing_ms; /* since when the API server cannot be asked, gives no answer, or
			       refuses to write it; INT64_MAX: none of it */
};

/* changed: an answer came, or none. Called from the loop. */
struct td_lease *td_lease_new(const struct td_context *context, void (*changed)(void *userdata),
			      void *userdata);
struct td_lease *td_lease_free(struct td_lease *lease); /* returns NULL */

const struct td_lease_view *td_lease_view(const struct td_lease *lease);

/* One request at a time: while one is under way these do nothing. A write succeeds only if nobody
 * has written since the last read, and the view says afterwards what holds. */
bool td_lease_is_busy(const struct td_lease *lease);
void td_lease_read(struct td_lease *lease);
void td_lease_write(struct td_lease *lease, bool hold, const struct td_drain_state *state);

/* A sign of life, if it is mine and one is due. */
void td_lease_renew(struct td_lease *lease);

/* The text of the annotation, for tests. What cannot be read is an empty record. */
void td_lease_decode(const char *text, struct td_drain_state *ret);

#endif
