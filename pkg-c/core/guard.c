/* Implements guard.h. */
#include "core/guard.h"

#include "core/facts.h"
#include "core/needs.h"
#include "core/pauses.h"
#include "core/polling.h"
#include "core/timing.h"

/* ---- the sick pod stops first ---- */

static unsigned local_precedence(const struct td_core *core)
{
	unsigned precedence = 0;

	if (core->status.liveness == TD_DRAINING)
		precedence |= TD_PRECEDENCE_DRAINING;
	if (td_core_shows(core, TD_RULE_OWN_STILL))
		precedence |= TD_PRECEDENCE_STILL;
	return precedence;
}

/* True if another pod has precedence. While TiCDC lists no captures, that pod may go unseen, so the
 * finding expires. It lasts longer while Kubernetes shows that no terminating pod has gone. */
static bool has_pod_ahead(const struct td_core *core)
{
	bool is_still_there = core->desired.peers_terminating &&
			      core->last.peer_gone_ms < core->guard.first_to_stop_ms;
	int64_t valid_ms = is_still_there ? TD_SICK_POD_STOPS_MS : TD_ELECTION_MS;

	return core->peers.first_to_stop.precedence > local_precedence(core) &&
	       core->clock.now_ms - core->guard.first_to_stop_ms < valid_ms;
}

static bool stop_risks_rows(const struct td_core *core)
{
	return core->desired.pod_terminating && td_core_shows(core, TD_RULE_MOVES);
}

static bool is_first_to_stop(const struct td_core *core)
{
	return td_core_has_looked_at_peers(core) && !has_pod_ahead(core);
}

const char *td_core_pod_to_outlast(const struct td_core *core)
{
	return stop_risks_rows(core) && has_pod_ahead(core) ? core->peers.first_to_stop.pod : NULL;
}

void td_guard_carry_over(const struct td_core *core, struct td_peers *peers)
{
	if (!peers->coordinator[0])
		peers->first_to_stop = core->peers.first_to_stop;
}

void td_guard_observe_peers(struct td_core *core)
{
	if (core->peers.coordinator[0])
		core->guard.first_to_stop_ms = core->clock.now_ms;
	if (td_core_pod_to_outlast(core))
		core->guard.pod_ahead_ms = core->clock.now_ms;
}

bool td_guard_forbids_stop(const struct td_core *core)
{
	return stop_risks_rows(core) && !is_first_to_stop(core);
}

bool td_guard_may_block_peer(const struct td_core *core)
{
	return core->peers.has_terminating && is_first_to_stop(core);
}

/* True if the order of the pods can decide when the local pod stops. */
static bool depends_on_order(const struct td_core *core)
{
	bool is_involved =
		td_core_shows(core, TD_RULE_MOVES) || td_core_shows(core, TD_RULE_OWN_STILL);

	return is_involved && core->desired.pod_terminating && !td_state_is_terminal(core->state);
}

/* Schedules the reads for the order. Only the watch of the pods shows that a sick pod terminates,
 * so a list must confirm that watch while moves may be stuck. */
static void watch_order(struct td_core *core)
{
	if (!depends_on_order(core))
		return;
	td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
	if (stop_risks_rows(core) && core->health.may_any_be_still)
		td_poll_every(core, TD_REQUEST_PODS, PODS_POLL_MS);
}

/* ---- the waits that a pause would end ---- */

/* True if a changefeed lags although TiCDC lists it as stopped. No automatic pause follows then. */
static bool has_missed_pause(const struct td_core *core)
{
	for (size_t i = 0; i < core->known->count; i++) {
		const struct td_known_changefeed *changefeed = &core->known->at[i];

		if (changefeed->is_stopped &&
		    td_changefeed_needs(changefeed, core, TD_NEEDS_WAIT_FOR_HEALTH))
			return true;
	}
	return false;
}

/* True if a stop could harm a changefeed that the pause does not protect. */
static bool has_unpausable_changefeed(const struct td_core *core)
{
	if (td_core_shows(core, TD_RULE_JUMP) || has_missed_pause(core))
		return true;
	return td_core_shows(core, TD_RULE_DDL) || td_core_shows(core, TD_RULE_NEW_TABLES) ||
	       td_core_needs(core, TD_NEEDS_WAIT_FOR_COVERAGE);
}

bool td_core_pause_would_end_wait(const struct td_core *core)
{
	const struct td_desired *desired = &core->desired;

	/* Only after this time does a sink that hangs stand still. Its pause might not close. */
	if (!td_elapsed(core, desired->since_ms, TD_STILL_MS))
		return false;
	if (desired->dry_run || desired->stops_at_once)
		return false;
	return td_core_finding(core, TD_NEEDS_WAIT_FOR_HEALTH).rule == TD_RULE_LAG &&
	       !has_unpausable_changefeed(core);
}

/* ---- the reads that end the waits for changefeeds ---- */

/* True if the cluster is small, and the last inventory was over before the next would begin. */
static bool are_inventories_cheap(const struct td_core *core)
{
	const struct td_last_inventory *last = &core->known->inventory;
	size_t captures = core->peers.available + 1;

	if (core->peers.has_unresponsive || td_pauses_have_batch(core))
		return false;
	return core->known->count * captures <= QUICK_INVENTORY_SIZE_MAX &&
	       last->ended_ms - last->began_ms < POLL_FAST_MS;
}

/* Schedules the reads while the checkpoints must pass a moment. The quick reads are kept for the
 * time in which healthy changefeeds do so. Their maintainers show that sooner than the list. */
static void watch_passing(struct td_core *core, int64_t moment_ms)
{
	bool is_due = td_elapsed(core, moment_ms, TD_SECOND_LIST_MS) &&
		      !td_elapsed(core, moment_ms, PASSING_MS);

	td_poll_every(core, TD_REQUEST_CHECKPOINTS, is_due ? POLL_FAST_MS : POLL_MEDIUM_MS);
	if (is_due && core->desired.pod_terminating && are_inventories_cheap(core))
		td_poll_every(core, TD_REQUEST_INVENTORY, POLL_FAST_MS);
}

/* A healthy changefeed needs a second or two. Only the resolved times show whether a lag is the
 * sink's, and they are costly for TiCDC. */
void td_guard_watch_sinks(struct td_core *core)
{
	int64_t since_ms = core->desired.since_ms;
	bool is_long_wait = td_elapsed(core, since_ms, SINKS_WAIT_MS);
	bool has_lag =
		td_core_shows(core, TD_RULE_LAG) || core->health.worst_lag.lag_ms > TD_LAG_MS;

	if (!td_core_needs(core, TD_NEEDS_WAIT_FOR_SINK))
		return;
	if (!has_lag) {
		watch_passing(core, since_ms);
		return;
	}
	td_poll_every(core, TD_REQUEST_CHECKPOINTS,
		      is_long_wait ? CHECKPOINTS_POLL_MS : POLL_SLOW_MS);
	/* The pauser takes its own inventories, which give a silent capture more time. */
	if (!td_pauses_have_batch(core))
		td_poll_every(core, TD_REQUEST_INVENTORY, is_long_wait ? SINKS_WAIT_MS : RETRY_MS);
}

static void watch_keyspaces(struct td_core *core)
{
	bool is_under_way = core->state != TD_STATE_IDLE && !td_state_is_terminal(core->state);

	if (is_under_way && td_core_subject(core, TD_RULE_NEW_KEYSPACE))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_MEDIUM_MS);
}

void td_guard_observe_holds(struct td_core *core, bool shows_hold)
{
	if (shows_hold)
		core->guard.resolved_ms = core->clock.now_ms;
}

/* True if an emptied pod's look before its stop is due to read all captures. */
static bool needs_last_inventory(const struct td_core *core)
{
	int64_t emptied_ms = core->health.emptied_ms;

	if (td_core_subject(core, TD_RULE_OLD_HOLD))
		return td_elapsed(core, emptied_ms, LAST_JUMP_MS);
	return td_core_subject(core, TD_RULE_YOUNG_HOLD) &&
	       td_elapsed(core, emptied_ms, TD_YOUNG_HOLD_MS);
}

/* Schedules the reads of the resolved times, which only a lag or a still checkpoint calls for. */
static void watch_holds(struct td_core *core)
{
	bool has_time = td_core_has_time_for_tikv(core);
	bool needs_signal = td_core_shows_hold(core) || td_core_shows(core, TD_RULE_UNKNOWN_LAG);
	bool may_have_passed_last_move = td_elapsed(core, core->health.emptied_ms, POLL_MEDIUM_MS);

	if (!has_time || !needs_signal)
		core->guard.resolved_ms = 0;
	else if (!core->guard.resolved_ms)
		core->guard.resolved_ms = core->clock.now_ms;
	if (td_core_needs(core, TD_NEEDS_LOOK_BEFORE_STOP) && may_have_passed_last_move)
		watch_passing(core, core->health.emptied_ms);
	if (needs_last_inventory(core))
		td_poll_every(core, TD_REQUEST_INVENTORY, POLL_SLOW_MS);
	if (td_core_waits_for_tikv(core)) {
		td_poll_every(core, TD_REQUEST_INVENTORY, RETRY_MS);
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_SLOW_MS);
		td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	} else if (has_time && core->health.may_any_be_still) {
		td_poll_every(core, TD_REQUEST_INVENTORY, REMIND_MS);
	}
}

static void watch_all_captures(struct td_core *core)
{
	if (td_state_is_terminal(core->state) || !td_core_needs(core, TD_NEEDS_INVENTORIES))
		return;
	td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_SLOW_MS);
	if (!td_pauses_have_batch(core))
		td_poll_every(core, TD_REQUEST_INVENTORY, POLL_SLOW_MS);
}

bool td_core_needs_peer_health(const struct td_core *core)
{
	if (!td_core_can_lose_rows(core) || !core->desired.pod_terminating)
		return false;
	return depends_on_order(core) ||
	       (td_core_may_need_election(core) && core->peers.has_marked);
}

void td_guard_run(struct td_core *core)
{
	watch_keyspaces(core);
	watch_order(core);
	if (core->desired.pod_terminating && !td_state_is_terminal(core->state))
		td_guard_watch_sinks(core);
	watch_holds(core);
	watch_all_captures(core);
}
