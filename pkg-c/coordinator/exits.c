/* Decides when a drain gives up. A TiCDC process that merely does not respond gets a long timeout,
 * because it may still be running work. */
#include "coordinator/exits.h"

#include "coordinator/peer_loss.h"
#include "coordinator/polling.h"
#include "coordinator/timing.h"

bool td_state_is_terminal(enum td_core_state state)
{
	return state >= TD_STATE_DRY_RUN;
}

bool td_core_wants_drain(const struct td_core *core)
{
	return core->desired.pod_terminating || core->desired.requested;
}

bool td_core_has_stopped_listening(const struct td_core *core)
{
	return core->responded_ms && core->refused_ms > core->responded_ms &&
	       core->responded_ms >= core->desired.since_ms;
}

/* True if TiCDC's drain API has been reporting "0 remaining" for at least GIVE_UP_MS, and the
 * sidecar's own table moves have had time to finish. */
static bool has_nothing_left_to_move(struct td_core *core)
{
	/* Return false while tables remain that cannot be moved. move_leftovers() in states.c
	 * handles that case. */
	return td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, GIVE_UP_MS) &&
	       !core->unmovable_ms && td_elapsed(core, core->moved_ms, OWN_MOVE_MS);
}

/* True if TiCDC has never responded, and the sidecar only guesses its port or TLS name. TiCDC may
 * be running and holding work, so failed requests must not end the drain. */
static bool may_be_misaddressed(const struct td_core *core)
{
	return core->desired.endpoint_is_guess && !core->status.id[0];
}

/* True if the drain should give up because the TiCDC process does not respond. */
static bool is_unresponsive(struct td_core *core)
{
	/* If this sidecar drains another pod and gets no response, its own network may be at fault.
	 * So check whether the API server is reachable. */
	if (core->desired.is_remote && td_core_is_failing(core, TD_REQUEST_STATUS))
		td_poll_every(core, TD_REQUEST_NETWORK, STATUS_POLL_MS);
	if (core->desired.drained_remotely || may_be_misaddressed(core))
		return false;
	/* Without the capture ID this sidecar cannot request a drain. Wait twice as long before
	 * giving up, so that another pod's sidecar can take over the drain. */
	if (!core->status.id[0])
		return td_core_failing_for(core, TD_REQUEST_STATUS, 2 * GIVE_UP_MS);
	if (!td_core_failing_for(core, TD_REQUEST_STATUS, GIVE_UP_MS))
		return false;
	if (has_nothing_left_to_move(core))
		return true;
	/* TiCDC's coordinator can move work off a hung capture, so give up only if the drain has
	 * stalled, too. */
	return td_core_failing_for(core, TD_REQUEST_STATUS, STANDSTILL_MS) &&
	       td_elapsed(core, core->progress_ms, STANDSTILL_MS);
}

/* True if the TiCDC process is certainly down. Two signs must agree: the process is reported as not
 * running (desired.is_down), and its port refuses connections.
 *
 * The refusal must be from this drain, with no response since. */
static bool is_process_down(const struct td_core *core)
{
	if (may_be_misaddressed(core))
		return false;
	return core->desired.is_down && core->refused_ms >= core->desired.since_ms &&
	       core->refused_ms > core->responded_ms;
}

bool td_core_successor_is_overdue(const struct td_core *core)
{
	return td_has_lasted(core->no_successor_ms, core->polls[TD_REQUEST_PODS].fresh_ms,
			     OVERDUE_MS);
}

/* True if all pods stop for good, so that a drain would only move the work to a pod that stops,
 * too. The API server must confirm that for all of OVERDUE_MS: while it is down, no pod can be
 * created. */
static bool is_stop_for_good(struct td_core *core)
{
	int64_t pods_ms = core->polls[TD_REQUEST_PODS].fresh_ms;
	int64_t captures_ms = core->polls[TD_REQUEST_CAPTURES].fresh_ms;
	bool is_almost_drained = core->state == TD_STATE_PROVING || core->state == TD_STATE_EMPTY;

	if (!core->desired.successor_is_due || is_almost_drained)
		return false;
	td_poll_every(core, TD_REQUEST_PODS, PODS_POLL_MS);
	td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	if (!td_core_successor_is_overdue(core) || core->clock.now_ms - pods_ms > PODS_POLL_MS)
		return false;
	/* A capture in another namespace or Kubernetes cluster could still take the work. */
	return core->peers.has_only_terminating && core->clock.now_ms - captures_ms < TD_STALE_MS;
}

/* True if no capture that could keep the work is left or expected. */
static bool has_nowhere_to_go(struct td_core *core)
{
	if (!td_core_wants_drain(core) || !core->status.id[0])
		return false;
	return td_peer_loss_is_confirmed(core) || is_stop_for_good(core);
}

bool td_core_has_incompatible_versions(const struct td_core *core)
{
	return td_has_lasted(core->incompatible_ms, core->last_incompatible_ms, INCOMPATIBLE_MS);
}

bool td_exits_check(struct td_core *core)
{
	bool is_terminal = td_state_is_terminal(core->state);
	bool is_dry_run =
		core->desired.dry_run && (is_terminal || core->state == TD_STATE_IDENTIFYING);
	bool was_running = core->desired.has_ended || td_core_has_stopped_listening(core);

	if (!td_core_wants_drain(core) && !is_dry_run)
		td_core_become(core, TD_STATE_IDLE);
	else if (is_terminal)
		return false;
	else if (is_process_down(core))
		td_core_become(core, was_running ? TD_STATE_DIED : TD_STATE_GONE);
	else if (core->desired.deadline_ms && td_elapsed(core, core->desired.deadline_ms, 0))
		td_core_become(core, TD_STATE_TIMED_OUT);
	else if (is_unresponsive(core))
		td_core_become(core, TD_STATE_UNRESPONSIVE);
	else if (has_nowhere_to_go(core))
		td_core_become(core, TD_STATE_NOWHERE_TO_GO);
	else if (td_core_has_incompatible_versions(core))
		td_core_become(core, TD_STATE_UNDRAINABLE);
	else
		return true;
	return false;
}

/* True if this sidecar has given up draining another pod, and that pod has not stopped yet. The
 * sidecar then keeps reading the pod's metrics, to report how much work was left when it
 * stopped. */
static bool outlives_remote_drain(const struct td_core *core)
{
	bool has_given_up = core->state == TD_STATE_UNDRAINABLE ||
			    core->state == TD_STATE_TIMED_OUT ||
			    core->state == TD_STATE_NOWHERE_TO_GO;

	return has_given_up && core->desired.is_remote && core->desired.pod_terminating &&
	       core->status.id[0];
}

/* The drain has ended because the capture was not in the TiCDC cluster. This restarts the drain if
 * the capture joins, as it can in a terminating pod that its hook or a lost kubelet keeps running.
 */
static void watch_for_registration(struct td_core *core)
{
	if (!core->desired.pod_terminating || is_process_down(core))
		return;
	td_poll_every(core, TD_REQUEST_CAPTURES, TERMINATING_POLL_MS);
	if (td_core_is_fresh(core, TD_REQUEST_CAPTURES) && core->peers.registered &&
	    core->peers.coordinator[0])
		td_core_become(core, TD_STATE_IDENTIFYING);
}

void td_exits_watch_pod(struct td_core *core)
{
	if (core->state == TD_STATE_GONE)
		watch_for_registration(core);
	if (outlives_remote_drain(core))
		td_poll_every(core, TD_REQUEST_COUNTS, TERMINATING_POLL_MS);
}
