/* Implements guard.h. TiCDC forgets a drain request that it cannot begin at once, so each request
 * is guarded, not only the first. */
#include "core/guard.h"

#include "core/facts.h"
#include "core/missing_metrics.h"
#include "core/polling.h"
#include "core/timing.h"

bool td_core_can_lose_rows(const struct td_core *core)
{
	return core->family != TD_FAMILY_CLASSIC && !core->health.is_classic;
}

/* ---- rule 1: no drain begins beside a risk ---- */

bool td_core_has_begun_drain(const struct td_core *core)
{
	bool has_begun = td_core_is_marked(core) || core->has_slot;
	bool is_handing_off = core->state == TD_STATE_HANDING_OFF && core->hand_off.begun;

	return has_begun || is_handing_off;
}

static bool applies(const struct td_core *core)
{
	return td_core_can_lose_rows(core) && !td_core_has_begun_drain(core);
}

/* True if another terminating pod may still have a capture. A pod on a dead node stays terminating
 * long after TiCDC has dropped its capture. */
static bool may_have_terminating_peer(const struct td_core *core)
{
	const struct td_peers *peers = &core->peers;

	if (!core->desired.peers_terminating)
		return false;
	return peers->has_terminating || peers->has_unresponsive || !peers->coordinator[0];
}

/* True if a still changefeed is no reason to wait. The pod stops in any case, and only a drain
 * pauses the balancer that would begin moves which cannot end. But of several terminating pods, the
 * sick pod must stop first. And a still checkpoint beside unfinished moves shows that those are
 * stuck. */
static bool drains_beside_still_checkpoint(const struct td_core *core)
{
	bool stops_alone = core->desired.pod_terminating && !may_have_terminating_peer(core);

	return stops_alone && !core->health.moving[0];
}

const struct td_worst_checkpoint *td_core_guarding_checkpoint(const struct td_core *core)
{
	const struct td_worst_checkpoint *own = &core->health.own;
	const struct td_worst_checkpoint *listed = &core->health.listed;

	if (!applies(core) || drains_beside_still_checkpoint(core))
		return NULL;
	if (listed->is_stalled && !own->is_stalled)
		return listed;
	if (own->changefeed[0])
		return own;
	return listed->changefeed[0] ? listed : NULL;
}

/* True if a lag can withhold the drain. A terminating pod cannot wait, and pauses instead. */
static bool heeds_lag(const struct td_core *core)
{
	return core->desired.lag_limit_ms && !core->desired.pod_terminating && applies(core);
}

bool td_core_waits_for_lag(const struct td_core *core)
{
	return heeds_lag(core) &&
	       td_lag_exceeds(&core->health.worst_lag, core->desired.lag_limit_ms);
}

bool td_core_is_guarded(const struct td_core *core)
{
	bool is_busy = core->health.moving[0] || core->health.in_ddl[0];

	if (td_core_waits_for_lag(core))
		return true;
	return td_core_guarding_checkpoint(core) || (applies(core) && is_busy);
}

/* True if the read has had its time. TiCDC can drain a capture whose HTTP server hangs, so the
 * guard then decides from what it has read before. */
static bool is_unreadable(const struct td_core *core, enum td_request_kind kind)
{
	const struct td_poll *poll = &core->polls[kind];

	if (td_core_is_failing(core, kind))
		return td_elapsed(core, td_max_ms(poll->received_ms, core->desired.since_ms),
				  OPTIONAL_RESPONSE_MS);
	return td_core_is_hanging(core, kind);
}

/* Returns for how long a read of the metrics is good enough for a drain to begin. A request can
 * wait beside a stall or a lag for hours, and metrics are costly for TiCDC. */
static int64_t metrics_valid_ms(const struct td_core *core)
{
	const struct td_worst_checkpoint *still = td_core_guarding_checkpoint(core);
	bool is_long_wait = still && still->is_stalled && !core->desired.pod_terminating;

	return is_long_wait || td_core_waits_for_lag(core) ? STATUS_POLL_MS : POLL_SLOW_MS;
}

static bool needs_metrics(const struct td_core *core)
{
	if (td_missing_metrics_cast_doubt(core))
		return true;
	return td_elapsed(core, core->polls[TD_REQUEST_COUNTS].received_ms, metrics_valid_ms(core));
}

static bool needs_checkpoints(const struct td_core *core)
{
	int64_t listed_ms = core->polls[TD_REQUEST_CHECKPOINTS].received_ms;
	/* Even an empty pod's restart would pause a changefeed that lags. */
	bool is_concerned = !td_core_looks_empty(core) || heeds_lag(core);

	return is_concerned && td_elapsed(core, listed_ms, CHECKPOINTS_POLL_MS);
}

/* True if a changefeed may merely lag. It may be still until a second list shows it advance. */
static bool is_in_doubt(const struct td_core *core)
{
	const struct td_worst_checkpoint *listed = &core->health.listed;

	return listed->changefeed[0] && !listed->is_stalled && !td_core_looks_empty(core);
}

/* True while a terminating pod waits for such an advance. Once its moves hold the checkpoint back,
 * its report could not tell a steady lag from a hang. The wait takes at most a tenth of the drain's
 * time. */
static bool awaits_advance(const struct td_core *core)
{
	const struct td_desired *desired = &core->desired;
	int64_t wait_ms = ADVANCE_WAIT_MS;

	if (!desired->pod_terminating || !is_in_doubt(core))
		return false;
	if (desired->deadline_ms)
		wait_ms = td_min_ms(wait_ms, (desired->deadline_ms - desired->since_ms) / 10);
	return !td_elapsed(core, desired->since_ms, wait_ms);
}

/* Schedules the reads that a drain's beginning rests on. */
static void request_reads(struct td_core *core)
{
	if (needs_metrics(core))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
	if (needs_checkpoints(core))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_MEDIUM_MS);
	if (is_in_doubt(core))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_SLOW_MS);
}

static bool awaits_reads(const struct td_core *core)
{
	if (needs_metrics(core) && !is_unreadable(core, TD_REQUEST_COUNTS))
		return true;
	return needs_checkpoints(core) && !is_unreadable(core, TD_REQUEST_CHECKPOINTS);
}

/* True if rule 4 keeps the drain from beginning. */
static bool awaits_pauses(const struct td_core *core)
{
	enum td_pause_hold hold = td_core_pause_hold(core);

	return hold != TD_PAUSE_HOLD_NONE && hold != TD_PAUSE_HOLD_ELECTION;
}

static void wake_when_hanging(struct td_core *core, enum td_request_kind kind)
{
	if (core->polls[kind].in_flight)
		td_core_wake_at(core, core->polls[kind].sent_ms + OPTIONAL_RESPONSE_MS);
}

static void guard_request(struct td_core *core, enum td_request_kind kind)
{
	struct td_poll *poll = &core->polls[kind];

	if (!poll->wanted || !applies(core))
		return;
	/* The guard also runs in the state Drained, which does not tick. */
	wake_when_hanging(core, TD_REQUEST_COUNTS);
	wake_when_hanging(core, TD_REQUEST_CHECKPOINTS);
	request_reads(core);
	poll->wanted = !awaits_reads(core) && !td_core_is_guarded(core);
	if (awaits_advance(core))
		poll->wanted = false;
	if (awaits_pauses(core) || td_core_waits_for_tikv(core))
		poll->wanted = false;
	/* No request will follow to show whether earlier failures last. */
	if (td_core_is_guarded(core))
		poll->failing_ms = 0;
}

/* True while a dry run has time to learn whether its drain would begin. */
static bool may_delay_dry_run(const struct td_core *core)
{
	int64_t deadline_ms = core->desired.deadline_ms;

	if (!applies(core) || td_elapsed(core, core->entered_ms, DRY_RUN_WATCH_MS))
		return false;
	return !deadline_ms || !td_elapsed(core, deadline_ms - POLL_MEDIUM_MS, 0);
}

void td_guard_watch_dry_run(struct td_core *core)
{
	if (may_delay_dry_run(core))
		request_reads(core);
}

bool td_guard_delays_dry_run(const struct td_core *core)
{
	return may_delay_dry_run(core) && (awaits_reads(core) || td_core_is_guarded(core));
}

/* ---- rule 2: the sick pod stops first ---- */

static unsigned local_precedence(const struct td_core *core)
{
	unsigned precedence = 0;

	if (core->status.liveness == TD_DRAINING)
		precedence |= TD_PRECEDENCE_DRAINING;
	if (core->health.own.changefeed[0])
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
	return core->desired.pod_terminating && core->health.moving[0];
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

bool td_guard_may_hold_peer(const struct td_core *core)
{
	return core->peers.has_terminating && is_first_to_stop(core);
}

/* True if the order of the pods can decide when the local pod stops. */
static bool depends_on_order(const struct td_core *core)
{
	bool is_involved = core->health.moving[0] || core->health.own.changefeed[0];

	return is_involved && core->desired.pod_terminating && !td_state_is_terminal(core->state);
}

/* ---- rule 3: no election beside an unfinished drain ---- */

bool td_guard_forbids_resignation(const struct td_core *core)
{
	if (td_core_pause_hold(core) != TD_PAUSE_HOLD_NONE || td_core_waits_for_tikv(core))
		return true;
	return td_core_can_lose_rows(core) && core->peers.has_unfinished_drain &&
	       !td_core_is_marked(core);
}

/* ---- rule 4: the automatic pause comes first ---- */

enum td_pause_hold td_core_pause_hold(const struct td_core *core)
{
	bool is_concerned =
		core->desired.pod_terminating ? td_core_can_lose_rows(core) : applies(core);

	return is_concerned ? core->desired.pause_hold : TD_PAUSE_HOLD_NONE;
}

static bool holds_pod_for_pauses(const struct td_core *core)
{
	if (td_core_pause_hold(core) == TD_PAUSE_HOLD_ELECTION)
		return td_core_is_coordinator(core) && !core->since.no_coordinator_ms;
	return core->desired.pod_terminating && awaits_pauses(core);
}

/* ---- rule 5: the wait for TiKV ---- */

static bool has_time_for_tikv(const struct td_core *core)
{
	const struct td_desired *desired = &core->desired;
	int64_t half_ms = (desired->deadline_ms - desired->since_ms) / 2;
	bool is_under_way = core->state >= TD_STATE_IDENTIFYING &&
			    core->state != TD_STATE_DRAINED && !td_state_is_terminal(core->state);

	if (!desired->pod_terminating || !td_core_can_lose_rows(core) || !is_under_way)
		return false;
	/* TiKV may be deleted with the namespace, and its hold would then never end. */
	if (desired->namespace_terminating)
		return false;
	return !desired->deadline_ms || !td_elapsed(core, desired->since_ms, half_ms);
}

bool td_core_may_wait_for_tikv(const struct td_core *core)
{
	bool lacks_signal =
		td_has_lasted(core->guard.resolved_ms, core->clock.now_ms, RESOLVED_TIMES_MS);

	return has_time_for_tikv(core) && !lacks_signal;
}

bool td_core_waits_for_tikv(const struct td_core *core)
{
	return core->health.hold.changefeed[0] && td_core_may_wait_for_tikv(core);
}

bool td_guard_looks_for_young_hold(const struct td_core *core)
{
	if (!core->health.may_hide_hold || !has_time_for_tikv(core))
		return false;
	return !td_elapsed(core, core->last.tables_changed_ms, YOUNG_HOLD_MS);
}

bool td_guard_keeps_pod(const struct td_core *core)
{
	return holds_pod_for_pauses(core) || td_core_waits_for_tikv(core);
}

void td_guard_observe_holds(struct td_core *core, bool shows_hold)
{
	if (shows_hold)
		core->guard.resolved_ms = core->clock.now_ms;
}

/* Schedules the reads of the resolved times, which only a lag or a still checkpoint calls for. */
static void watch_holds(struct td_core *core)
{
	bool has_time = has_time_for_tikv(core);

	if (!has_time || !core->health.hold.changefeed[0])
		core->guard.resolved_ms = 0;
	else if (!core->guard.resolved_ms)
		core->guard.resolved_ms = core->clock.now_ms;
	if (td_guard_looks_for_young_hold(core))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_FAST_MS);
	if (td_core_waits_for_tikv(core)) {
		td_poll_every(core, TD_REQUEST_HOLDS, RETRY_MS);
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_SLOW_MS);
		td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	} else if (has_time && core->health.may_any_be_still) {
		td_poll_every(core, TD_REQUEST_HOLDS, REMIND_MS);
	}
}

/* ---- the reads ---- */

bool td_core_may_need_election(const struct td_core *core)
{
	return td_core_is_coordinator(core) || core->peers.slot_pod_stays;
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
	guard_request(core, TD_REQUEST_DRAIN);
	if (core->state == TD_STATE_HANDING_OFF)
		guard_request(core, TD_REQUEST_MOVE);
	else
		guard_request(core, TD_REQUEST_RESIGN);
	if (depends_on_order(core))
		td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
	watch_holds(core);
}
