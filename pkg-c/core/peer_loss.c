/* Makes the drain give up when all other captures (the "peers") are unreachable, because none is
 * left to take the work. The drain gives up within 25 s of losing them. */
#include "core/peer_loss.h"

#include "core/facts.h"
#include "core/polling.h"
#include "core/timing.h"

#include <string.h>

/* These times apply in each state of a drain before Empty. */

/* After this long without a sign that another capture is alive, the sidecar probes the other
 * captures directly. In a healthy drain such signs come more often. */
#define QUIET_MS 6000
/* The drain gives up when all other captures have been unreachable for this long. That is enough
 * time for the kubelet to restart a container, or for a deleted pod's replacement to appear. */
#define LOST_MS 12000
/* Replaces LOST_MS if TiCDC also has no coordinator. A draining capture cannot be elected, so
 * replication is down until its pod restarts, and waiting would prolong the outage. */
#define LEADERLESS_MS 4000
/* Replaces both in the state Proving, so that a capture that looks empty can be verified. */
#define PROVING_MS 14000
/* For this long after work has moved off the local capture, assume that another capture is alive,
 * even if none responds. Some capture must have taken that work. */
#define WORK_MOVED_MS 5000
/* A probe's result counts until the next probe has had time to end. */
#define PROBE_VALID_MS (POLL_SLOW_MS + TD_PROBE_MS)

static_assert(LEADERLESS_MS < LOST_MS && LOST_MS < PROVING_MS, "an outage shortens the wait");
static_assert(POD_CREATION_MS < LOST_MS, "a deleted pod's replacement is awaited");
static_assert(CAPTURES_POLL_MS < QUIET_MS, "a drain that lists the captures needs no probe");
static_assert(QUIET_MS + TD_PROBE_MS + PROVING_MS + PROBE_VALID_MS <= 25 * SECOND, "as promised");

/* Forgets that the other captures were unreachable, and treats them as alive now. */
static void forget_loss(struct td_core *core)
{
	core->peer_loss.seen_ms = core->clock.now_ms;
	core->peer_loss.since_ms = 0;
}

/* True if the local capture must restart before it can become TiCDC's coordinator. TiCDC never
 * elects a Draining or Stopping capture. With TD_FAMILY_MANAGED only the sidecars know of the
 * drain, so the capture can still be elected. */
static bool needs_restart(const struct td_core *core)
{
	return core->status.liveness > TD_ALIVE && core->family != TD_FAMILY_MANAGED;
}

static void observe_probe(struct td_core *core, const struct td_peer_probe *probe)
{
	struct td_peer_loss *loss = &core->peer_loss;
	bool expects_newcomer = probe->starting || td_core_awaits_new_pod(core) ||
				(core->since.no_destination_ms && td_core_expects_new_pod(core));
	/* Wait for a starting TiCDC pod only if the local capture can be the coordinator meanwhile.
	 * A draining capture cannot, so replication would be down during the wait. */
	bool waits_for_newcomer = expects_newcomer && !needs_restart(core);
	/* If even the capture being drained is unreachable, the fault may be in this sidecar's
	 * network, and the other captures may be alive. */
	bool is_cut_off = core->polls[TD_REQUEST_STATUS].failing_ms;
	bool has_gap = core->clock.now_ms - loss->probed_ms >= TD_STALE_MS;

	loss->alive_ms = probe->alive ? core->clock.now_ms : 0;
	if (probe->alive || waits_for_newcomer || is_cut_off) {
		forget_loss(core);
		return;
	}
	if (!loss->since_ms || has_gap)
		*loss = (struct td_peer_loss){.since_ms = core->clock.now_ms,
					      .least_work = td_work_total(&core->counts)};
	loss->probed_ms = core->clock.now_ms;
	loss->newcomer = probe->starting;
	/* No other capture is reachable, so send all requests to the local capture. */
	core->via_peer = false;
}

/* Records the time at which work last left the local capture. Some other capture took that work,
 * and so is alive, even if this sidecar cannot reach it. */
static void observe_counts(struct td_core *core, const struct td_work_counts *counts)
{
	/* Only a count below the lowest so far shows that work has left. A count that goes up and
	 * down may just be a table being dropped and recreated. */
	if (td_work_total(counts) >= core->peer_loss.least_work)
		return;
	core->peer_loss.least_work = td_work_total(counts);
	core->peer_loss.work_moved_ms = core->clock.now_ms;
}

/* True if this response shows that another capture is alive. */
static bool is_sign_of_life(const struct td_core *core, const struct td_response *response)
{
	const struct td_peers *peers = &response->peers;

	/* A drain response comes from TiCDC's coordinator. It shows that another capture is alive,
	 * with two exceptions: the local capture is the coordinator, or the sidecar emulates the
	 * drain API (TD_FAMILY_MANAGED). */
	if (response->kind == TD_REQUEST_DRAIN)
		return core->family != TD_FAMILY_MANAGED && !core->status.is_coordinator;
	if (response->kind != TD_REQUEST_CAPTURES)
		return false;
	if (peers->coordinator[0] && strcmp(peers->coordinator, core->status.id) != 0)
		return true;
	return peers->available && !peers->has_unresponsive;
}

void td_peer_loss_observe(struct td_core *core, const struct td_response *response)
{
	/* A capture that has stopped looks available again once its pod is gone and its address
	 * is silent. An earlier probe, which had no capture to ask, says nothing about it. */
	if (response->kind == TD_REQUEST_CAPTURES &&
	    response->peers.available > core->peers.available)
		core->peer_loss.alive_ms = 0;
	if (response->kind == TD_REQUEST_PEERS)
		observe_probe(core, &response->probe);
	else if (response->kind == TD_REQUEST_COUNTS)
		observe_counts(core, &response->counts);
	else if (is_sign_of_life(core, response))
		forget_loss(core);
}

/* True if the list of captures shows that all of them respond. It tries each capture at the name
 * that it advertises, which may not resolve here. */
static bool are_all_listed_alive(const struct td_core *core)
{
	return !core->peers.has_unresponsive && !td_core_is_failing(core, TD_REQUEST_CAPTURES);
}

void td_peer_loss_probe_in_doubt(struct td_core *core)
{
	if (!are_all_listed_alive(core))
		td_poll_every(core, TD_REQUEST_PEERS, POLL_SLOW_MS);
}

bool td_peer_loss_has_live_peer(const struct td_core *core)
{
	return are_all_listed_alive(core) ||
	       core->clock.now_ms - core->peer_loss.alive_ms <= PROBE_VALID_MS;
}

/* True if a condition that began at since_ms had lasted span_ms when the other captures were last
 * probed. */
static bool has_lasted(const struct td_core *core, int64_t since_ms, int64_t span_ms)
{
	return td_has_lasted(since_ms, core->polls[TD_REQUEST_PEERS].fresh_ms, span_ms);
}

static bool has_lasted_long_enough(const struct td_core *core)
{
	const struct td_peer_loss *loss = &core->peer_loss;

	if (core->state == TD_STATE_EMPTY)
		return false;
	if (core->state == TD_STATE_PROVING)
		return has_lasted(core, loss->since_ms, PROVING_MS);
	if (has_lasted(core, loss->since_ms, LOST_MS))
		return true;
	if (!needs_restart(core) || loss->newcomer)
		return false;
	return has_lasted(core, loss->since_ms, LEADERLESS_MS) &&
	       has_lasted(core, core->since.no_coordinator_ms, LEADERLESS_MS);
}

void td_peer_loss_watch(struct td_core *core)
{
	const struct td_peer_loss *loss = &core->peer_loss;
	bool ticdc_has_no_peer = core->since.no_destination_ms || core->since.no_coordinator_ms;

	if (loss->since_ms) {
		td_poll_every(core, TD_REQUEST_PEERS, POLL_SLOW_MS);
		/* The probes find the pods in the cache, where a stale watch would hide a new pod.
		 */
		td_poll_every(core, TD_REQUEST_PODS, PODS_POLL_MS);
	} else if (ticdc_has_no_peer || td_elapsed(core, loss->seen_ms, QUIET_MS)) {
		td_poll_every(core, TD_REQUEST_PEERS, QUIET_MS);
	}
}

bool td_peer_loss_is_confirmed(const struct td_core *core)
{
	const struct td_peer_loss *loss = &core->peer_loss;

	/* End the drain only if the other captures were probed just now. The last probe can be old
	 * if the machine was suspended. */
	if (!loss->since_ms || core->clock.now_ms - loss->probed_ms > PROBE_VALID_MS)
		return false;
	return has_lasted_long_enough(core) && td_elapsed(core, loss->work_moved_ms, WORK_MOVED_MS);
}
