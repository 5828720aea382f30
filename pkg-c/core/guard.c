/* Implements guard.h. TiCDC forgets a drain request that it cannot begin at once, so each request
 * is guarded, not only the first. */
#include "core/guard.h"

#include "core/facts.h"
#include "core/missing_metrics.h"
#include "core/move_race.h"
#include "core/needs.h"
#include "core/polling.h"
#include "core/tables_first.h"
#include "core/timing.h"

/* The core's input follows a response within this time. */
#define DESIRED_DELAY_MS 50

/* ---- rule 1: no drain begins beside a risk ---- */

bool td_core_is_guarded(const struct td_core *core)
{
	return td_core_needs(core, TD_NEEDS_WAIT_FOR_SAFETY);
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
	bool may_last = td_core_guarding_checkpoint(core).is_stalled ||
			td_core_subject(core, TD_RULE_NEW_TABLES);
	bool is_long_wait = may_last && !core->desired.pod_terminating;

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
	bool is_concerned = !td_core_looks_empty(core) || td_core_heeds_lag(core);

	return is_concerned && td_elapsed(core, listed_ms, CHECKPOINTS_POLL_MS);
}

/* Returns the interval of the lists while the checkpoints must pass a moment. The quick lists are
 * kept for the time in which healthy changefeeds do so. */
static int64_t checkpoint_poll_ms(const struct td_core *core, int64_t moment_ms)
{
	bool is_due = td_elapsed(core, moment_ms, TD_SECOND_LIST_MS) &&
		      !td_elapsed(core, moment_ms, PASSING_MS);

	return is_due ? POLL_FAST_MS : POLL_MEDIUM_MS;
}

/* Schedules the reads that end a wait for the sinks. A healthy changefeed needs a second or two.
 * Only the resolved times show whether a lag is the sink's, and they are costly for TiCDC. */
static void watch_sinks(struct td_core *core)
{
	int64_t since_ms = core->desired.since_ms;
	bool is_long_wait = td_elapsed(core, since_ms, SINKS_WAIT_MS);
	bool has_lag = td_health_shows(&core->health, TD_RULE_LAG) ||
		       core->health.worst_lag.lag_ms > TD_LAG_MS;

	if (!td_core_needs(core, TD_NEEDS_WAIT_FOR_SINK))
		return;
	if (!has_lag) {
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, checkpoint_poll_ms(core, since_ms));
		return;
	}
	td_poll_every(core, TD_REQUEST_CHECKPOINTS,
		      is_long_wait ? CHECKPOINTS_POLL_MS : POLL_SLOW_MS);
	/* The pauser takes its own inventories, which give a silent capture more time. */
	if (td_core_pause_wait(core) != TD_PAUSE_WAIT_FOR_PAUSES)
		td_poll_every(core, TD_REQUEST_INVENTORY, is_long_wait ? SINKS_WAIT_MS : RETRY_MS);
}

/* Schedules the reads that a drain's beginning rests on. */
static void request_reads(struct td_core *core)
{
	if (needs_metrics(core))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
	if (needs_checkpoints(core))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_MEDIUM_MS);
	if (!core->desired.pod_terminating)
		watch_sinks(core);
}

static void watch_keyspaces(struct td_core *core)
{
	bool is_under_way = core->state != TD_STATE_IDLE && !td_state_is_terminal(core->state);

	if (is_under_way && td_core_subject(core, TD_RULE_NEW_KEYSPACE))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_MEDIUM_MS);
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
	enum td_pause_wait wait = td_core_pause_wait(core);

	return wait != TD_PAUSE_WAIT_NONE && wait != TD_PAUSE_WAIT_BEFORE_ELECTION;
}

static void wake_when_hanging(struct td_core *core, enum td_request_kind kind)
{
	if (core->polls[kind].in_flight)
		td_core_wake_at(core, core->polls[kind].sent_ms + OPTIONAL_RESPONSE_MS);
}

/* True if a drain would have to wait even without its maintainers' moves and DDLs. */
static bool waits_for_changefeeds(const struct td_core *core)
{
	if (awaits_reads(core) || awaits_pauses(core) || td_core_waits_for_tikv(core))
		return true;
	if (td_core_awaits_keyspace(core) || td_core_uncovered_changefeed(core))
		return true;
	return td_core_needs(core, TD_NEEDS_WAIT_FOR_SINK) || td_core_waits_for_lag(core) ||
	       td_core_guarding_checkpoint(core).changefeed;
}

static void guard_request(struct td_core *core, enum td_request_kind kind)
{
	struct td_poll *poll = &core->polls[kind];

	if (!poll->wanted || !td_core_may_withhold_drain(core))
		return;
	/* The guard also runs in the state Drained, which does not tick. */
	wake_when_hanging(core, TD_REQUEST_COUNTS);
	wake_when_hanging(core, TD_REQUEST_CHECKPOINTS);
	request_reads(core);
	poll->wanted = !waits_for_changefeeds(core) && !td_core_is_guarded(core);
	/* No request will follow to show whether earlier failures last. */
	if (td_core_is_guarded(core))
		poll->failing_ms = 0;
}

/* True while a dry run has time to learn whether its drain would begin. */
static bool may_delay_dry_run(const struct td_core *core)
{
	int64_t deadline_ms = core->desired.deadline_ms;

	if (!td_core_may_withhold_drain(core) ||
	    td_elapsed(core, core->entered_ms, DRY_RUN_WATCH_MS))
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
	if (td_health_shows(&core->health, TD_RULE_OWN_STILL))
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
	return core->desired.pod_terminating && td_health_shows(&core->health, TD_RULE_MOVES);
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
	bool is_involved = td_health_shows(&core->health, TD_RULE_MOVES) ||
			   td_health_shows(&core->health, TD_RULE_OWN_STILL);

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

/* ---- rule 3: no election beside an unfinished drain ---- */

/* True if a read has just shown a changefeed that closes. desired.pause_wait follows a read only
 * after the core's next run. */
static bool may_miss_closing(const struct td_core *core)
{
	int64_t read_ms = td_max_ms(core->polls[TD_REQUEST_CHECKPOINTS].received_ms,
				    core->polls[TD_REQUEST_COUNTS].received_ms);

	return core->health.has_closing_work && td_core_can_lose_rows(core) &&
	       core->clock.now_ms - read_ms < DESIRED_DELAY_MS;
}

bool td_guard_forbids_resignation(const struct td_core *core)
{
	if (td_core_pause_wait(core) != TD_PAUSE_WAIT_NONE || td_core_waits_for_tikv(core))
		return true;
	if (td_core_awaits_keyspace(core) || may_miss_closing(core))
		return true;
	return td_core_can_lose_rows(core) && core->peers.has_unfinished_drain &&
	       !td_core_is_marked(core);
}

/* ---- rule 4: the automatic pause comes first ---- */

enum td_pause_wait td_core_pause_wait(const struct td_core *core)
{
	bool is_concerned = core->desired.pod_terminating ? td_core_can_lose_rows(core)
							  : td_core_may_withhold_drain(core);

	return is_concerned ? core->desired.pause_wait : TD_PAUSE_WAIT_NONE;
}

static bool keeps_pod_for_pauses(const struct td_core *core)
{
	if (td_core_pause_wait(core) == TD_PAUSE_WAIT_BEFORE_ELECTION)
		return td_core_is_coordinator(core) && !core->since.no_coordinator_ms;
	return core->desired.pod_terminating && awaits_pauses(core);
}

/* ---- rule 5: the wait for TiKV ---- */

bool td_guard_keeps_pod(const struct td_core *core)
{
	if (core->desired.pod_terminating && td_core_awaits_keyspace(core))
		return true;
	return keeps_pod_for_pauses(core) || td_core_waits_for_tikv(core);
}

void td_guard_observe_holds(struct td_core *core, bool shows_hold)
{
	if (shows_hold)
		core->guard.resolved_ms = core->clock.now_ms;
}

/* True if an emptied pod's look before its stop is due to read all captures. A changefeed has
 * executed the DDLs that a follower may have met when its checkpoint has passed the last move. */
static bool needs_last_inventory(const struct td_core *core)
{
	int64_t emptied_ms = core->health.emptied_ms;

	if (td_core_subject(core, TD_RULE_FOLLOWED))
		return !td_health_shows(&core->health, TD_RULE_YOUNG_HOLD) ||
		       td_elapsed(core, emptied_ms, TD_YOUNG_HOLD_MS);
	if (td_core_subject(core, TD_RULE_OLD_HOLD))
		return td_elapsed(core, emptied_ms, LAST_JUMP_MS);
	return td_core_subject(core, TD_RULE_YOUNG_HOLD) &&
	       td_elapsed(core, emptied_ms, TD_YOUNG_HOLD_MS);
}

/* Schedules the reads of the resolved times, which only a lag or a still checkpoint calls for. */
static void watch_holds(struct td_core *core)
{
	bool has_time = td_core_has_time_for_tikv(core);
	bool needs_signal = td_health_shows_hold(&core->health) ||
			    td_health_shows(&core->health, TD_RULE_UNKNOWN_LAG);
	bool may_have_passed_last_move = td_elapsed(core, core->health.emptied_ms, POLL_MEDIUM_MS);

	if (!has_time || !needs_signal)
		core->guard.resolved_ms = 0;
	else if (!core->guard.resolved_ms)
		core->guard.resolved_ms = core->clock.now_ms;
	if (td_core_needs(core, TD_NEEDS_LOOK_BEFORE_STOP) && may_have_passed_last_move)
		td_poll_every(core, TD_REQUEST_CHECKPOINTS,
			      checkpoint_poll_ms(core, core->health.emptied_ms));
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

/* ---- rules 6 and 7: tables leave first, and the versions allow the drain ---- */

/* True while a drain waits to begin for a capture that has never told its version. That capture may
 * hang for good, so the wait is short. */
static bool awaits_version(const struct td_core *core)
{
	return !td_core_has_begun_drain(core) &&
	       !td_elapsed(core, core->since.unknown_version_ms, OPTIONAL_RESPONSE_MS);
}

/* True if a capture of another version may have joined unseen. While work moves, the list of the
 * captures has a timer of its own, and the polls must not wait for it. */
static bool may_miss_version(const struct td_core *core)
{
	int64_t valid_ms = td_core_has_begun_drain(core) ? REMIND_MS / 2 : RETRY_MS;

	if (core->family != TD_FAMILY_NATIVE || core->state == TD_STATE_MOVING)
		return false;
	if (awaits_version(core))
		return true;
	return td_elapsed(core, core->polls[TD_REQUEST_CAPTURES].received_ms, valid_ms);
}

static void guard_versions(struct td_core *core)
{
	struct td_poll *poll = &core->polls[TD_REQUEST_DRAIN];

	if (!poll->wanted || !may_miss_version(core))
		return;
	td_poll_every(core, TD_REQUEST_CAPTURES, POLL_MEDIUM_MS);
	poll->wanted = is_unreadable(core, TD_REQUEST_CAPTURES);
}

static void guard_drain(struct td_core *core)
{
	struct td_poll *poll = &core->polls[TD_REQUEST_DRAIN];
	bool is_due;

	if (td_move_race_forbids_drain(core)) {
		poll->wanted = false;
		poll->failing_ms = 0;
	}
	is_due = poll->wanted && !waits_for_changefeeds(core);
	guard_request(core, TD_REQUEST_DRAIN);
	td_tables_first_run(core, is_due);
	guard_versions(core);
}

/* Looks for the new tables that followers may meet. A pod that stops undrained gets no last look.
 */
static void watch_followers(struct td_core *core)
{
	bool has_moved = core->state == TD_STATE_MOVING &&
			 td_elapsed(core, core->entered_ms, STATUS_POLL_MS);
	bool waits_to_stop = core->state == TD_STATE_ASKING && core->desired.pod_terminating;

	if ((has_moved || waits_to_stop) && td_health_shows(&core->health, TD_RULE_FOLLOWED))
		td_poll_every(core, TD_REQUEST_INVENTORY, STATUS_POLL_MS);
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
	guard_drain(core);
	if (core->state == TD_STATE_HANDING_OFF)
		guard_request(core, TD_REQUEST_MOVE);
	else
		guard_request(core, TD_REQUEST_RESIGN);
	watch_keyspaces(core);
	watch_order(core);
	if (core->desired.pod_terminating && !td_state_is_terminal(core->state))
		watch_sinks(core);
	watch_holds(core);
	watch_followers(core);
}
