/* Tracks for how long all other captures have been lost. The drain then ends after at most the sum
 * of QUIET_MS, TD_PROBE_MS, LOST_MS and the time for two more probes. */
#include "coordinator/peer_loss.h"

#include "coordinator/polling.h"

#include <string.h>

/* The core begins to probe the peers after this time without a sign of life from any of them. It is
 * longer than the poll intervals of the drain request and of the list of captures. */
#define QUIET_MS 6000
/* The drain ends when all peers have been unreachable for this long. In this time the kubelet can
 * restart a container, and a deleted pod's replacement can appear. */
#define LOST_MS 12000
/* This shorter time replaces LOST_MS if TiCDC also reports that it has no coordinator. */
#define LEADERLESS_MS 4000
/* This longer time replaces LOST_MS if the capture looks empty, so that td_proof_by_duration() can
 * prove it empty before the drain gives up. */
#define PROVING_MS 14000
/* The drain does not give up on the peers for this long after work has left the capture. A peer has
 * taken that work, and may be alive although its HTTP server hangs. */
#define WORK_LEFT_MS 5000

void td_peer_loss_reset(struct td_core *core)
{
	core->peer_loss.seen_ms = core->now_ms;
	core->peer_loss.since_ms = INT64_MAX;
}

/* True if the local capture cannot be elected TiCDC's coordinator until it restarts, because it is
 * draining or drained. In the managed family it still can: there TiCDC does not know that a capture
 * is draining. */
static bool needs_restart(const struct td_core *core)
{
	return core->status.liveness > TD_ALIVE && core->family != TD_FAMILY_MANAGED;
}

static uint32_t total(const struct td_work_counts *counts)
{
	return counts->maintainers + counts->dispatchers;
}

static void observe_probe(struct td_core *core, const struct td_peer_probe *probe)
{
	struct td_peer_loss *loss = &core->peer_loss;
	/* A capture that can still become coordinator keeps replicating, so it can wait for a pod
	 * that is starting. */
	bool waits_for_newcomer = probe->starting && !needs_restart(core);
	/* If the local process is unreachable too, this sidecar's network may be at fault. */
	bool is_cut_off = core->polls[TD_REQUEST_STATUS].failing_ms != INT64_MAX;
	bool has_gap = core->now_ms - loss->probed_ms >= TD_STALE_MS;

	if (probe->alive || waits_for_newcomer || is_cut_off) {
		td_peer_loss_reset(core);
		return;
	}
	if (loss->since_ms == INT64_MAX || has_gap)
		*loss = (struct td_peer_loss){.since_ms = core->now_ms,
					      .least_work = total(&core->counts)};
	loss->probed_ms = core->now_ms;
	loss->newcomer = probe->starting;
	/* All peers are unreachable, so stop sending requests through them. */
	core->via_peer = false;
}

/* Records when work has left. Tables that are dropped and created again are no progress, so only a
 * new minimum counts. */
static void observe_counts(struct td_core *core, const struct td_work_counts *counts)
{
	if (total(counts) >= core->peer_loss.least_work)
		return;
	core->peer_loss.least_work = total(counts);
	core->peer_loss.work_left_ms = core->now_ms;
}

/* True if this response shows that another capture is alive. In the managed family a drain response
 * does not show that, because the sidecar computes it itself. */
static bool is_sign_of_life(const struct td_core *core, const struct td_response *response)
{
	const struct td_peers *peers = &response->peers;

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
	if (response->kind == TD_REQUEST_PEERS)
		observe_probe(core, &response->probe);
	else if (response->kind == TD_REQUEST_COUNTS)
		observe_counts(core, &response->counts);
	else if (is_sign_of_life(core, response))
		td_peer_loss_reset(core);
}

/* True if a probe that was sent span_ms after since_ms has still found no peer. */
static bool has_lasted(const struct td_core *core, int64_t since_ms, int64_t span_ms)
{
	return core->polls[TD_REQUEST_PEERS].fresh_ms - since_ms >= span_ms;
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
	       has_lasted(core, core->no_coordinator_ms, LEADERLESS_MS);
}

bool td_peer_loss_is_confirmed(struct td_core *core)
{
	const struct td_peer_loss *loss = &core->peer_loss;
	bool ticdc_has_no_peer =
		core->no_destination_ms != INT64_MAX || core->no_coordinator_ms != INT64_MAX;

	if (loss->since_ms == INT64_MAX) {
		if (ticdc_has_no_peer || td_elapsed(core, loss->seen_ms, QUIET_MS))
			td_poll_every(core, TD_REQUEST_PEERS, QUIET_MS);
		return false;
	}
	td_poll_every(core, TD_REQUEST_PEERS, POLL_SLOW_MS);
	/* The last probe is too old to decide on, as after a suspension of the machine. */
	if (core->now_ms - loss->probed_ms > POLL_SLOW_MS + TD_PROBE_MS)
		return false;
	return has_lasted_long_enough(core) && td_elapsed(core, loss->work_left_ms, WORK_LEFT_MS);
}
