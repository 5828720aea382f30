/* What each changefeed needs. The table is at the end, after the tests of its rows.
 *
 * TiCDC's new architecture can lose rows if a maintainer restarts while it moves a table that
 * cannot close, or while CREATE TABLEs wait (docs/internals/upstream.md). A drain begins such
 * moves, and both a drain and a stop restart the pod's maintainers. But TiCDC's balancers do the
 * same after any restart, and only a drain pauses one of them. */
#include "core/needs.h"

#include "core/facts.h"
#include "core/polling.h"
#include "core/sinks.h"
#include "core/timing.h"

/* ---- tests of a changefeed ---- */

static bool is_running(struct td_changefeed_facts facts)
{
	return facts.changefeed->is_listed && !facts.changefeed->is_stopped;
}

static bool awaits_coverage(struct td_changefeed_facts facts)
{
	return facts.changefeed->coverage == TD_COVERAGE_AWAITED;
}

static bool runs_uncovered(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	bool is_here = changefeed->has_maintainer_here || changefeed->has_tables_here;

	return changefeed->coverage == TD_COVERAGE_LACKING &&
	       (is_here || changefeed->has_any_maintainer);
}

/* Without the capture's metric of tables, any changefeed may have tables there. */
bool td_changefeed_may_run_here(struct td_changefeed_facts facts)
{
	const struct td_known_drain *drain = facts.drain;
	bool knows_tables = drain->has_load && !(drain->missing_metrics & TD_METRIC_TABLES);

	return is_running(facts) && (facts.changefeed->has_tables_here || !knows_tables);
}

bool td_changefeed_has_first_moves(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	uint32_t begun = changefeed->operators.begun - changefeed->first.begun_at_rest;

	return changefeed->operators.unfinished && begun && begun <= changefeed->first.accepted;
}

/* True if the sidecar's moves have closed all tables that must leave before the maintainer. While
 * those start elsewhere, they stop the checkpoint, but no restart can lose their rows. */
static bool has_gone_first(struct td_changefeed_facts facts)
{
	return td_changefeed_has_first_moves(facts) && !facts.changefeed->tables;
}

/* An old hold may be a hung puller, which the pod's restart cures. But while a jump is open, both a
 * pause and a stop would discard rows, which outweighs that cure. */
bool td_hold_is_awaited(const struct td_tikv_hold *hold)
{
	if (hold->stage == TD_HOLD_NO_LAG || hold->stage == TD_HOLD_NONE)
		return false;
	return hold->age_ms < HOLD_AGE_MAX_MS || hold->has_jumped;
}

static bool seems_held(struct td_changefeed_facts facts)
{
	const struct td_tikv_hold *hold = &facts.changefeed->hold;

	return td_hold_is_awaited(hold) && hold->stage != TD_HOLD_UNKNOWN && !has_gone_first(facts);
}

/* True if TiKV holds the changefeed back, or has done so until a moment ago. */
static bool is_held(struct td_changefeed_facts facts)
{
	return seems_held(facts) && !facts.changefeed->hold.is_presumed;
}

/* True if the checkpoint stands still, and TiCDC has no usable resolved time to tell why. */
static bool is_presumed_held(struct td_changefeed_facts facts)
{
	return seems_held(facts) && facts.changefeed->hold.is_presumed;
}

static bool lags_for_unknown_cause(struct td_changefeed_facts facts)
{
	return facts.changefeed->hold.stage == TD_HOLD_UNKNOWN && !has_gone_first(facts);
}

static bool has_slow_sink(struct td_changefeed_facts facts)
{
	return td_sink_is_slow(facts) && !has_gone_first(facts);
}

/* True if the changefeed has yet to pass the test of sinks.h. */
static bool is_behind(struct td_changefeed_facts facts)
{
	if (td_sink_judge(facts.changefeed) < TD_SINK_KEEPS_UP ||
	    facts.changefeed->is_chosen_for_pause)
		return false;
	return has_slow_sink(facts) || !td_sink_has_passed_moment(facts);
}

/* A changefeed that has missed a user's pause gets none of ours, whose resume would undo that. */
static bool sink_lags_beyond_limit(struct td_changefeed_facts facts)
{
	return is_running(facts) && is_behind(facts) &&
	       td_sink_lag_ms(facts) > facts.drain->lag_limit_ms;
}

/* True if the changefeed has yet to pass the moment, but neither lags nor stands still. A short
 * grace period can end the sinks' time before even a healthy changefeed has passed. */
static bool is_undecided(struct td_changefeed_facts facts)
{
	bool is_still = td_checkpoint_is_still_for(&facts.changefeed->listed, TD_STILL_MS);

	return is_behind(facts) && !has_slow_sink(facts) && !is_still;
}

static bool is_clearly_behind(struct td_changefeed_facts facts)
{
	return is_running(facts) && is_behind(facts) && !is_undecided(facts);
}

static bool is_still_beyond_limit(struct td_changefeed_facts facts)
{
	return is_running(facts) &&
	       td_checkpoint_is_still_for(&facts.changefeed->listed, PAUSE_STILL_MIN_MS);
}

/* A storage sink writes only every few seconds, and gets none of the sidecar's moves. */
static bool closes_tables_at_once(struct td_changefeed_facts facts)
{
	return is_running(facts) && !facts.changefeed->details.has_storage_sink;
}

/* True if a move waits for the sink, and the lists show the time that the changefeed has lost. A
 * pause would make a long DDL begin again. With a redo log, each table waits for the logs of all
 * others, also of those that are between two pods. */
static bool has_unclosed_move(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	int64_t shown_ms = changefeed->unclosed.shown_ms;
	bool is_shown = shown_ms && changefeed->listed.listed_ms - shown_ms < RETRY_MS;
	int64_t limit_ms = changefeed->has_redo ? TD_STILL_MS : UNCLOSED_MS;

	if (!closes_tables_at_once(facts) || !is_shown)
		return false;
	if (changefeed->runs_any_ddl && !changefeed->has_ended_ddl)
		return false;
	return changefeed->listed.added_lag_ms >= limit_ms;
}

static bool has_young_lag(const struct td_checkpoint *checkpoint, int64_t limit_ms)
{
	return checkpoint->added_lag_ms >= limit_ms && checkpoint->added_lag_ms <= TD_LAG_MS;
}

/* True if the tables here have begun to lose time, or if the changefeed has while the pod waits for
 * it. An older lag has reads of its own. */
static bool may_have_unclosed_move(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	bool is_awaited = changefeed->has_moves || is_behind(facts);

	if (!closes_tables_at_once(facts) || changefeed->is_chosen_for_pause)
		return false;
	if (changefeed->has_own_checkpoint && has_young_lag(&changefeed->own, OWN_LAG_MS))
		return true;
	return is_awaited && has_young_lag(&changefeed->listed, UNCLOSED_MS);
}

/* True if the drain would restart the maintainer of a changefeed that an open pause may have
 * missed. The list then shows it as stopped, and only the pauser's own reads show that it runs. */
static bool may_have_missed_pause(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;

	return changefeed->is_stopped && changefeed->has_maintainer_here &&
	       !changefeed->has_users_pause;
}

/* True if another capture executes a DDL of the changefeed, and this one is known to have neither
 * that DDL nor the maintainer. A checkpoint that advances shows that the DDL is no long one. So do
 * DDLs that end, which can go on beside a hung sink. */
static bool runs_ddl_elsewhere(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	bool knows_own_part = facts.drain->has_load && !facts.drain->missing_metrics;

	if (!is_running(facts) || !changefeed->runs_any_ddl || !knows_own_part)
		return false;
	if (changefeed->has_maintainer_here || changefeed->executes_ddl_here)
		return false;
	return td_checkpoint_may_be_still(&changefeed->listed) && !changefeed->has_ended_ddl;
}

static bool has_jumped(struct td_changefeed_facts facts)
{
	return facts.changefeed->jump.true_tso;
}

/* True if the tables here have passed another capture's, which a sync point would forbid. That
 * capture cannot see this, and may wait for any pod that lags. So only a pod that has caught up
 * draws this conclusion, or the two could wait for each other. */
static bool has_overtaken(struct td_changefeed_facts facts, const struct td_checkpoint *tables)
{
	if (!facts.changefeed->has_own_checkpoint || !facts.drain->is_caught_up)
		return false;
	return facts.changefeed->own.value_wall_ms - tables->value_wall_ms >= TD_LAG_MS;
}

/* True if a list since these tables have stopped shows their changefeed further back. They then
 * only wait for another pod's tables, at a sync point or a DDL. */
static bool waits_for_others(struct td_changefeed_facts facts, const struct td_checkpoint *tables)
{
	const struct td_checkpoint *listed = &facts.changefeed->listed;
	int64_t stopped_ms = tables->listed_ms - td_checkpoint_still_ms(tables);

	if (!facts.changefeed->is_listed || listed->listed_ms < stopped_ms)
		return false;
	if (has_overtaken(facts, tables))
		return false;
	return tables->value_wall_ms - listed->value_wall_ms >= TD_LAG_MS;
}

bool td_tables_may_be_still(struct td_changefeed_facts facts, const struct td_checkpoint *tables)
{
	if (td_sink_is_stopped(facts.changefeed) || waits_for_others(facts, tables))
		return false;
	return td_checkpoint_may_be_still(tables);
}

static bool own_tables_are_still(struct td_changefeed_facts facts)
{
	return facts.changefeed->has_own_checkpoint &&
	       td_tables_may_be_still(facts, &facts.changefeed->own);
}

static bool own_tables_are_stalled(struct td_changefeed_facts facts)
{
	return own_tables_are_still(facts) && td_checkpoint_is_stalled(&facts.changefeed->own);
}

/* The listed checkpoint also shows a standstill in another pod, which can block the tables that a
 * drain moves there. */
static bool is_still(struct td_changefeed_facts facts)
{
	return td_changefeed_may_run_here(facts) &&
	       td_checkpoint_may_be_still(&facts.changefeed->listed);
}

static bool is_stalled(struct td_changefeed_facts facts)
{
	return is_still(facts) && td_checkpoint_is_stalled(&facts.changefeed->listed);
}

/* True if the maintainer here has unfinished moves. If the metric of moves or that of DDLs is
 * missing, a still checkpoint counts, because either would stop it. */
static bool may_have_moves(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	bool is_blind = facts.drain->missing_metrics & TD_METRICS_OF_RISKS;

	if (!facts.drain->has_load || !changefeed->has_maintainer_here ||
	    td_sink_is_stopped(changefeed))
		return false;
	if (changefeed->has_moves)
		return !has_gone_first(facts);
	return is_blind && changefeed->is_listed && td_checkpoint_may_be_still(&changefeed->listed);
}

/* TiCDC's counters would also show quick DDLs, but waiting for those lost more new tables' rows
 * than draining amid them, and left most pods undrained. */
static bool runs_ddl(struct td_changefeed_facts facts)
{
	return facts.changefeed->ddl_ms && !td_sink_is_stopped(facts.changefeed);
}

/* The lists may be refused. */
bool td_changefeed_may_be_sick(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;

	if (has_jumped(facts))
		return true;
	if (td_sink_judge(changefeed) == TD_SINK_UNKNOWN)
		return !changefeed->has_own_checkpoint || own_tables_are_still(facts);
	return td_sink_is_slow(facts);
}

uint32_t td_changefeed_count_followers(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;

	if (!facts.drain->has_load || !changefeed->has_maintainer_here)
		return 0;
	return td_sink_is_stopped(changefeed) ? 0 : changefeed->tables;
}

static bool has_followers(struct td_changefeed_facts facts)
{
	return td_changefeed_count_followers(facts) > 0;
}

/* Once the moves have begun, a lag may be their own. With the pause off, no other rule has waited
 * for the sink to pass the drain's moment. */
bool td_changefeed_may_send_tables(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;

	if (!has_followers(facts))
		return false;
	if (changefeed->first.has_begun)
		return true;
	return !td_changefeed_may_be_sick(facts) && td_sink_has_passed_moment(facts);
}

static bool has_moved_maintainer(struct td_changefeed_facts facts)
{
	return is_running(facts) && facts.changefeed->maintainer_left_ms;
}

static bool creates_tables(struct td_changefeed_facts facts)
{
	return facts.changefeed->created_ms && !td_sink_is_stopped(facts.changefeed);
}

bool td_changefeed_is_fit_for_hand_off(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	bool lags = td_checkpoint_lag_ms(&changefeed->listed) > TD_LAG_MS;

	if (!is_running(facts) || changefeed->is_chosen_for_pause || has_jumped(facts))
		return false;
	return !lags && !seems_held(facts) && !own_tables_are_still(facts);
}

bool td_changefeed_may_be_handed_off(struct td_changefeed_facts facts)
{
	return td_changefeed_is_fit_for_hand_off(facts) && td_sink_has_passed_moment(facts);
}

/* True if a table may be unable to close for its move. A table here that has been asked to leave
 * must replicate past that request, and go on. The maintainer here also shows the moves by which
 * TiCDC's balancer answers a hand-off. A changefeed was handed off only while it kept up, so a lag
 * beside those moves is new, and only their end shows whether a scan or the sink causes it. */
static bool may_have_unclosed_table(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	int64_t asked_wall_ms = changefeed->history.handed_off_wall_ms;
	bool has_new_lag = asked_wall_ms && td_checkpoint_lag_ms(&changefeed->listed) > TD_LAG_MS;

	if (!is_running(facts))
		return false;
	if (changefeed->has_moves && has_new_lag)
		return true;
	if (changefeed->has_moves && td_checkpoint_may_be_still(&changefeed->listed))
		return true;
	if (!asked_wall_ms || !changefeed->has_own_checkpoint)
		return false;
	return changefeed->own.value_wall_ms < asked_wall_ms || own_tables_are_still(facts);
}

bool td_changefeed_lacks_details(struct td_changefeed_facts facts)
{
	return is_running(facts) && !facts.changefeed->details.are_read;
}

static bool has_storage_sink(struct td_changefeed_facts facts)
{
	return is_running(facts) && facts.changefeed->details.has_storage_sink;
}

static bool has_split_follower(struct td_changefeed_facts facts)
{
	return has_followers(facts) && facts.changefeed->details.has_split_table;
}

/* True if a missing metric could hide followers, or a refused list could hide a lag. */
static bool is_partly_hidden(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	bool lacks_metrics = facts.drain->missing_metrics & (TD_METRIC_TABLES | TD_METRIC_MOVES);
	bool is_here = changefeed->has_maintainer_here || changefeed->has_tables_here;

	if (!facts.drain->has_load || td_sink_is_stopped(changefeed))
		return false;
	if (changefeed->has_maintainer_here && lacks_metrics)
		return true;
	return is_here && !changefeed->is_listed && !changefeed->is_stopped &&
	       changefeed->coverage == TD_COVERED;
}

/* Once the sidecar has moved tables of the changefeed, a lag may be that of their scans. */
static bool has_foreign_lag(struct td_changefeed_facts facts)
{
	return !facts.changefeed->first.has_begun && td_sink_is_slow(facts);
}

static bool runs_with_foreign_lag(struct td_changefeed_facts facts)
{
	return is_running(facts) && has_foreign_lag(facts);
}

/* True if a steady lag of TiKV seems to explain the lag, but the checkpoint has yet to follow. */
static bool awaits_first_advance(struct td_changefeed_facts facts)
{
	if (!is_running(facts) || facts.changefeed->first.has_begun || td_sink_is_slow(facts))
		return false;
	return td_checkpoint_may_be_still(&facts.changefeed->listed);
}

/* True if the changefeed runs, although a move could lose its rows. A pause that was chosen can
 * have failed, or have been dropped because the changefeed has caught up. */
static bool runs_unprotected(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	bool has_failed_pause = changefeed->is_chosen_for_pause && is_running(facts) &&
				(td_sink_is_slow(facts) || !td_sink_has_passed_moment(facts));

	if (td_sink_is_stopped(changefeed))
		return false;
	return has_jumped(facts) || has_foreign_lag(facts) || has_failed_pause;
}

/* A moved table's start can make the checkpoint jump, but only to the time at which that table has
 * left. */
bool td_changefeed_has_passed_last_move(struct td_changefeed_facts facts)
{
	const struct td_checkpoint *listed = &facts.changefeed->listed;
	const struct td_known_drain *drain = facts.drain;

	if (!drain->emptied_ms || !facts.changefeed->is_listed)
		return false;
	/* Without a common clock, only an advance after the last possible jump is evidence. */
	if (drain->is_clock_behind)
		return listed->advanced_after_ms >= drain->emptied_ms + LAST_JUMP_MS;
	return td_sink_reached_wall_ms(facts.changefeed) > drain->emptied_wall_ms;
}

/* True if a hold that is too young to lag may have met the drain. */
bool td_changefeed_may_hide_hold(struct td_changefeed_facts facts)
{
	bool lags = td_checkpoint_lag_ms(&facts.changefeed->listed) > TD_LAG_MS;

	if (!facts.drain->emptied_ms || !is_running(facts) || lags)
		return false;
	return !td_changefeed_has_passed_last_move(facts);
}

static bool has_old_hold(struct td_changefeed_facts facts)
{
	const struct td_tikv_hold *hold = &facts.changefeed->hold;

	return hold->stage == TD_HOLD_LASTS && !td_hold_is_awaited(hold);
}

/* True if the drain has gone ahead beside a hold that was too old to wait for, and no read has
 * looked for a jump since the last move could cause one. */
static bool may_hide_jump(struct td_changefeed_facts facts)
{
	enum td_hold_stage stage = facts.changefeed->hold.stage;
	int64_t emptied_ms = facts.drain->emptied_ms;
	/* A hold seems to end while its table is between two pods. */
	bool may_be_held = stage == TD_HOLD_LASTS || stage == TD_HOLD_ENDED;

	return emptied_ms && may_be_held &&
	       facts.changefeed->compared_ms < emptied_ms + LAST_JUMP_MS;
}

/* ---- tests of the drain ---- */

bool td_core_has_time_for_tikv(const struct td_core *core)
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

/* A wait for TiKV also ends when the reads have shown no reason for it for RESOLVED_TIMES_MS, as
 * beside a capture that has hung since before the hold was seen. */
bool td_core_may_wait_for_tikv(const struct td_core *core)
{
	bool lacks_signal =
		td_has_lasted(core->guard.resolved_ms, core->clock.now_ms, RESOLVED_TIMES_MS);

	return td_core_has_time_for_tikv(core) && !lacks_signal;
}

bool td_desired_allows_pause(const struct td_desired *desired, int64_t now_ms)
{
	if (!desired->lag_limit_ms || !desired->pod_terminating || desired->is_remote)
		return false;
	return !desired->stops_at_once && now_ms < desired->deadline_ms;
}

bool td_core_may_pause(const struct td_core *core)
{
	return td_core_can_lose_rows(core) &&
	       td_desired_allows_pause(&core->desired, core->clock.now_ms);
}

/* Once the choice is made, a lag may be the drain's own. */
static bool may_pause_for_lag(const struct td_core *core)
{
	return td_core_may_pause(core) && !core->pauses.termination.is_choice_made;
}

static bool may_pause_again(const struct td_core *core)
{
	return td_core_may_pause(core) && core->desired.pauses.open.has_any;
}

bool td_core_may_withhold_drain(const struct td_core *core)
{
	return td_core_can_lose_rows(core) && !td_core_has_begun_drain(core);
}

bool td_core_may_withhold_way(const struct td_core *core)
{
	return td_core_may_withhold_drain(core) && core->family != TD_FAMILY_MANAGED;
}

/* A lag that begins after the choice, but before the drain, is not the drain's own. It may be that
 * of another pod's drain, which is left to end first. Beside a storage sink no drain follows, and
 * each move by TiCDC's balancer makes that sink lag until its next flush. */
static bool may_pause_for_new_lag(const struct td_core *core)
{
	if (!td_core_may_pause(core) || !core->pauses.termination.is_choice_made)
		return false;
	if (td_core_subject(core, TD_RULE_STORAGE_SINK))
		return false;
	return td_core_may_withhold_way(core) && !core->peers.has_unfinished_drain;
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

/* The only terminating pod stops in any case, so it drains beside a still changefeed: only a drain
 * pauses the balancer that would begin moves which cannot end. But of several terminating pods, the
 * sick pod must stop first. And a still checkpoint beside unfinished moves shows that those are
 * stuck. */
static bool heeds_standstill(const struct td_core *core)
{
	bool stops_alone = core->desired.pod_terminating && !may_have_terminating_peer(core);

	if (!td_core_may_withhold_drain(core))
		return false;
	return !stops_alone || td_core_shows(core, TD_RULE_MOVES);
}

bool td_core_heeds_lag(const struct td_core *core)
{
	return core->desired.lag_limit_ms && !core->desired.pod_terminating &&
	       td_core_may_withhold_drain(core);
}

/* A request waits for a lag instead, and a dry run foresees the pause. */
static bool may_forgo_drain_for_lag(const struct td_core *core)
{
	return td_core_may_withhold_way(core) && !td_core_heeds_lag(core);
}

/* With --on-timeout=Hold, the user has chosen to wait for a sick changefeed. */
static bool holds_pod_for_lag(const struct td_core *core)
{
	return core->desired.pod_terminating && core->desired.waits_for_hopeless &&
	       td_core_may_withhold_way(core);
}

/* The wait for the sinks takes at most a quarter of a terminating pod's time. If no pause can
 * follow it, it only gives TiCDC's balancers the time to move tables that cannot close. */
static bool have_sinks_had_time(const struct td_core *core)
{
	const struct td_desired *desired = &core->desired;
	int64_t quarter_ms = (desired->deadline_ms - desired->since_ms) / 4;

	if (desired->pauses.is_report_refused)
		return true;
	return td_elapsed(core, desired->since_ms, td_min_ms(SINKS_WAIT_MS, quarter_ms));
}

/* The controller evicts the pod of a stuck maintainer with a short grace period. The restart cures
 * that lag, and a pause would only prolong it. */
static bool may_await_sinks(const struct td_core *core)
{
	int64_t span_ms = core->desired.deadline_ms - core->desired.since_ms;
	bool is_quick_cure = core->stuck_changefeed[0] && span_ms < SINKS_WAIT_MS;

	return may_pause_for_lag(core) && !is_quick_cure;
}

static bool may_pause_after_wait(const struct td_core *core)
{
	return may_await_sinks(core) && have_sinks_had_time(core);
}

/* Beside a storage sink nothing moves, and the wait for its next flush would only let TiCDC's
 * balancers act. So such a pod waits only if a changefeed lags already. */
static bool is_wait_for_sinks_useful(const struct td_core *core)
{
	return !td_core_subject(core, TD_RULE_STORAGE_SINK) || td_core_shows(core, TD_RULE_LAG);
}

/* A request needs no bound, but it does not wait for a list that keeps failing. */
static bool may_wait_for_sinks(const struct td_core *core)
{
	if (core->desired.pod_terminating)
		return may_await_sinks(core) && is_wait_for_sinks_useful(core) &&
		       !have_sinks_had_time(core);
	return td_core_heeds_lag(core) &&
	       !td_core_failing_for(core, TD_REQUEST_CHECKPOINTS, OPTIONAL_RESPONSE_MS);
}

/* Within TD_LAG_MS, the lists show that a changefeed has passed, or that it needs a pause. */
static bool may_await_decision(const struct td_core *core)
{
	if (!may_await_sinks(core) || !is_wait_for_sinks_useful(core))
		return false;
	return !td_core_failing_for(core, TD_REQUEST_CHECKPOINTS, OPTIONAL_RESPONSE_MS) &&
	       !td_core_is_hanging(core, TD_REQUEST_CHECKPOINTS);
}

/* The family is unknown for a moment after an election. */
static bool may_send_tables_first(const struct td_core *core)
{
	bool may_be_native = core->family == TD_FAMILY_NATIVE || core->family == TD_FAMILY_UNKNOWN;

	return may_be_native && td_core_may_withhold_drain(core);
}

static bool have_followers_had_time(const struct td_core *core)
{
	if (!may_send_tables_first(core) || !td_core_shows(core, TD_RULE_FOLLOWERS))
		return false;
	return td_has_lasted(core->tables_first.since_ms, core->clock.now_ms, TD_TABLES_FIRST_MS);
}

/* If the lists have not decided in their time, one more inventory ends the look. An earlier one
 * that has waited so long for a silent capture does not. */
static bool is_just_emptied(const struct td_core *core)
{
	int64_t emptied_ms = core->health.emptied_ms;
	int64_t inventory_ms = core->polls[TD_REQUEST_INVENTORY].fresh_ms;

	if (td_elapsed(core, emptied_ms, LAST_LOOK_MS) || td_state_is_terminal(core->state))
		return false;
	return inventory_ms < emptied_ms + TD_YOUNG_HOLD_MS;
}

static bool may_look_for_holds(const struct td_core *core)
{
	return td_core_has_time_for_tikv(core) && is_just_emptied(core);
}

static bool has_begun_hand_off(const struct td_core *core)
{
	return core->hand_off.begun;
}

static bool always(const struct td_core *)
{
	return true;
}

/* ---- the table ---- */

struct need_rule {
	bool (*changefeed_test)(struct td_changefeed_facts facts);
	bool (*drain_test)(const struct td_core *core);
	enum td_changefeed_need need;
	/* For a wait that keeps a drain from beginning: what the message says of the changefeed. */
	const char *text;
};

/* A row applies if both of its tests are true, and a changefeed without such a row needs nothing.
 * Each row that applies counts, with two exceptions: a pause is put off while a row above it
 * applies, and a changefeed that needs to keep running gets no pause. A new wait goes at the end.
 */
/* clang-format off */
static const struct need_rule rules[] = {
	/* The move of a held table can make the checkpoint jump past it, and the next stop then
	 * loses its rows. A hold hides whether the sink works, so the pause is judged after it.
	 * Only a terminating pod waits, until the changefeed has had 10 s to catch up. It gives up
	 * after half of its time, after 15 s without evidence, or when a hold without an open jump
	 * is 120 s old. */
	[TD_RULE_HOLD]        = {is_held, td_core_may_wait_for_tikv, TD_NEEDS_WAIT_FOR_TIKV, NULL},
	[TD_RULE_UNKNOWN_LAG] = {lags_for_unknown_cause, td_core_may_wait_for_tikv,
				 TD_NEEDS_WAIT_FOR_TIKV, NULL},
	/* A pause would make a long DDL begin again, which the stop of this pod alone does not. */
	[TD_RULE_OTHERS_DDL]  = {runs_ddl_elsewhere, always, TD_NEEDS_TO_BE_LEFT_ALONE, NULL},
	/* The lag of tables that the sidecar has sent away is that of their scans. */
	[TD_RULE_GONE_FIRST]  = {has_gone_first, always, TD_NEEDS_TO_BE_LEFT_ALONE, NULL},

	/* A restart can lose rows of a changefeed that lags, and loses none of a paused one. So a
	 * terminating pod pauses it, after any wait for TiKV: at once if its sink lags by more than
	 * the limit, and otherwise if it is still behind (see TD_RULE_BEHIND) 30 s after the
	 * deletion. */
	[TD_RULE_PAUSE_LAG]   = {sink_lags_beyond_limit, may_pause_for_lag, TD_NEEDS_PAUSE, NULL},
	[TD_RULE_PAUSE_LATE]  = {is_clearly_behind, may_pause_after_wait, TD_NEEDS_PAUSE, NULL},
	[TD_RULE_PAUSE_NEW_LAG] = {runs_with_foreign_lag, may_pause_for_new_lag, TD_NEEDS_PAUSE,
				   NULL},
	/* These three also apply once the drain has begun. TiCDC's balancer may move a maintainer
	 * at any moment, so a move that cannot close gets its pause within seconds. */
	[TD_RULE_PAUSE_STILL] = {is_still_beyond_limit, td_core_may_pause, TD_NEEDS_PAUSE, NULL},
	[TD_RULE_PAUSE_UNCLOSED] = {has_unclosed_move, td_core_may_pause, TD_NEEDS_PAUSE, NULL},
	[TD_RULE_PAUSE_AGAIN] = {may_have_missed_pause, may_pause_again, TD_NEEDS_PAUSE, NULL},
	/* But after a jump, a pause would restart the table beyond its rows. That also goes for a
	 * jump from an earlier read or from a report, until a read of all tables shows none. */
	[TD_RULE_JUMP]        = {has_jumped, always, TD_NEEDS_TO_KEEP_RUNNING, NULL},
	/* A hold that is only presumed may be a hung sink, so it does not put off the pause. */
	[TD_RULE_PRESUMED_HOLD] = {is_presumed_held, td_core_may_wait_for_tikv,
				   TD_NEEDS_WAIT_FOR_TIKV, NULL},

	/* A table that stands still may not close. Messages name the first of these four. The only
	 * terminating pod does not heed them, unless it has unfinished moves. */
	[TD_RULE_OWN_STALL]   = {own_tables_are_stalled, heeds_standstill, TD_NEEDS_WAIT_FOR_HEALTH,
				 "stands still in this pod"},
	[TD_RULE_STALL]       = {is_stalled, heeds_standstill, TD_NEEDS_WAIT_FOR_HEALTH,
				 "stands still"},
	[TD_RULE_OWN_STILL]   = {own_tables_are_still, heeds_standstill, TD_NEEDS_WAIT_FOR_HEALTH,
				 "stands still in this pod"},
	[TD_RULE_STILL]       = {is_still, heeds_standstill, TD_NEEDS_WAIT_FOR_HEALTH,
				 "stands still"},
	/* Each new table may land here, and follow its maintainer. If the followers have not left
	 * after 10 s, a terminating pod stops undrained, and a request waits for a gap. */
	[TD_RULE_NEW_TABLES]  = {creates_tables, have_followers_had_time, TD_NEEDS_WAIT_FOR_GAP,
				 "is creating tables"},
	/* The drain would restart the maintainer amid this work. */
	[TD_RULE_DDL]         = {runs_ddl, td_core_may_withhold_drain, TD_NEEDS_WAIT_FOR_GAP,
				 "is replicating a DDL"},
	[TD_RULE_MOVES]       = {may_have_moves, td_core_may_withhold_drain, TD_NEEDS_WAIT_FOR_GAP,
				 "has unfinished moves of tables"},
	/* The restart that follows a request would have to pause the changefeed. The request waits,
	 * until the controller leaves its pod to the hook (guard.h). */
	[TD_RULE_LAG]         = {has_slow_sink, td_core_heeds_lag, TD_NEEDS_WAIT_FOR_HEALTH,
				 "lags by 10 s or more"},
	/* No wait and no pause protects a changefeed that the lists lack, so nothing moves. If the
	 * next list does not cover its keyspace, the drain ends, and the pod stops plainly. */
	[TD_RULE_NO_KEYSPACE] = {runs_uncovered, td_core_may_withhold_drain,
				 TD_NEEDS_WAIT_FOR_COVERAGE,
				 "is in a keyspace that cannot be listed"},
	[TD_RULE_NEW_KEYSPACE] = {awaits_coverage, td_core_may_withhold_drain,
				  TD_NEEDS_WAIT_FOR_COVERAGE,
				  "is in a keyspace that TiCDC has yet to list"},
	/* Unless the pause is off, a drain or a stop begins only when each changefeed has
	 * replicated past its moment, with a sink that is under 10 s behind. A lag that TiKV or a
	 * clock explains does not count (sinks.h). */
	[TD_RULE_BEHIND]      = {is_behind, may_wait_for_sinks, TD_NEEDS_WAIT_FOR_SINK, NULL},
	/* A table that follows its maintainer can make a new table lose its first rows. */
	[TD_RULE_FOLLOWERS]   = {has_followers, may_send_tables_first, TD_NEEDS_TABLES_FIRST, NULL},
	/* So can the drain's moves just after TiCDC's balancer has moved a maintainer. It takes
	 * them from all full captures at once, so this capture's stand for those of the others. */
	[TD_RULE_MOVED_MAINTAINER] = {has_moved_maintainer, may_send_tables_first,
				      TD_NEEDS_WAIT_FOR_MAINTAINER, NULL},
	/* A sink can hang just as a hand-off begins. The stop would then restart a maintainer amid
	 * a stuck move, so the pod waits for that table, or else for the pause. */
	[TD_RULE_UNCLOSED]    = {may_have_unclosed_table, has_begun_hand_off,
				 TD_NEEDS_TABLES_TO_CLOSE, NULL},

	/* The pod's replacement would set off TiCDC's balancers, which may move the held table. */
	[TD_RULE_YOUNG_HOLD]  = {td_changefeed_may_hide_hold, may_look_for_holds,
				 TD_NEEDS_LOOK_BEFORE_STOP, NULL},
	[TD_RULE_OLD_HOLD]    = {may_hide_jump, may_look_for_holds, TD_NEEDS_LOOK_BEFORE_STOP,
				 NULL},

	/* way.c says why each of the four after this one rules out a drain. */
	[TD_RULE_DETAILS]     = {td_changefeed_lacks_details, td_core_may_withhold_way,
				 TD_NEEDS_DETAILS, NULL},
	[TD_RULE_STORAGE_SINK] = {has_storage_sink, td_core_may_withhold_way, TD_NEEDS_PLAIN_STOP,
				  NULL},
	[TD_RULE_SPLIT_TABLE] = {has_split_follower, td_core_may_withhold_way, TD_NEEDS_PLAIN_STOP,
				 NULL},
	[TD_RULE_HIDDEN]      = {is_partly_hidden, td_core_may_withhold_way, TD_NEEDS_PLAIN_STOP,
				 NULL},
	[TD_RULE_UNPAUSED]    = {runs_unprotected, may_forgo_drain_for_lag, TD_NEEDS_PLAIN_STOP,
				 NULL},

	/* The end of the sinks' time lets no changefeed through that may yet need a pause. */
	{is_undecided, may_await_decision, TD_NEEDS_WAIT_FOR_SINK, NULL},
	{may_have_unclosed_move, td_core_may_pause, TD_NEEDS_INVENTORIES, NULL},
	/* A jump can follow the wait for a hold at any moment, and would begin that wait again. */
	{has_old_hold, td_core_has_time_for_tikv, TD_NEEDS_INVENTORIES, NULL},
	/* The lag may end within the grace period, and then allows a drain. */
	{runs_unprotected, holds_pod_for_lag, TD_NEEDS_WAIT_FOR_HEALTH,
	 "does not keep up, and is not paused"},
	/* One step of the resolved time can hide a hung sink. Without the pause, no other row waits
	 * for the checkpoint. */
	{awaits_first_advance, may_forgo_drain_for_lag, TD_NEEDS_WAIT_FOR_HEALTH, "stands still"},
};
/* clang-format on */
static constexpr unsigned RULE_COUNT = sizeof(rules) / sizeof(rules[0]);
static_assert(RULE_COUNT >= TD_RULE_FIRST_UNNAMED, "each name has a row");
static_assert(RULE_COUNT <= UINT64_WIDTH, "each row has a bit in a record's findings");

static uint64_t bit_of(unsigned rule)
{
	return UINT64_C(1) << rule;
}

bool td_changefeed_needs(const struct td_known_changefeed *changefeed, const struct td_core *core,
			 enum td_changefeed_need need)
{
	for (unsigned rule = 0; rule < RULE_COUNT; rule++) {
		if (!(changefeed->findings & bit_of(rule)) || !rules[rule].drain_test(core))
			continue;
		if (rules[rule].need == need)
			return true;
		if (need == TD_NEEDS_PAUSE)
			return false;
	}
	return false;
}

static void test_changefeed(const struct td_core *core, struct td_known_changefeed *changefeed)
{
	changefeed->findings = 0;
	for (unsigned rule = 0; rule < RULE_COUNT; rule++)
		if (rules[rule].changefeed_test(td_known_facts(core->known, changefeed)))
			changefeed->findings |= bit_of(rule);
}

static void excuse_standstill(struct td_checkpoint *checkpoint)
{
	checkpoint->waited_ms = checkpoint->listed_ms;
	checkpoint->added_lag_ms = 0;
}

/* Until the drain has begun, a hold for which the pod waits is no sign of a hang. */
static void note_wait_for_hold(const struct td_core *core, struct td_known_changefeed *changefeed)
{
	if (td_core_has_begun_drain(core) || changefeed->hold.stage != TD_HOLD_LASTS)
		return;
	if (!td_changefeed_needs(changefeed, core, TD_NEEDS_WAIT_FOR_TIKV))
		return;
	changefeed->history.waited_ms = core->clock.now_ms;
	excuse_standstill(&changefeed->listed);
	excuse_standstill(&changefeed->own);
	test_changefeed(core, changefeed);
}

void td_needs_judge(struct td_core *core)
{
	uint64_t findings = 0;

	for (size_t i = 0; i < core->known->count; i++) {
		test_changefeed(core, &core->known->at[i]);
		note_wait_for_hold(core, &core->known->at[i]);
		findings |= core->known->at[i].findings;
	}
	core->findings = (struct td_findings){.any = findings,
					      .are_of_termination = core->desired.pod_terminating};
}

/* ---- questions ---- */

struct td_finding td_core_finding_of(const struct td_core *core, unsigned rule)
{
	if (!(core->findings.any & bit_of(rule)))
		return (struct td_finding){0};
	for (size_t i = 0; i < core->known->count; i++)
		if (core->known->at[i].findings & bit_of(rule))
			return (struct td_finding){core->known->at[i].name, rule, rules[rule].text,
						   core->known->at[i].is_stopped};
	return (struct td_finding){0};
}

bool td_core_shows(const struct td_core *core, enum td_rule rule)
{
	return td_core_finding_of(core, rule).changefeed != NULL;
}

const char *td_core_shown(const struct td_core *core, enum td_rule rule)
{
	const char *changefeed = td_core_finding_of(core, rule).changefeed;

	return changefeed ? changefeed : "";
}

bool td_core_shows_hold(const struct td_core *core)
{
	return td_core_shows(core, TD_RULE_HOLD) || td_core_shows(core, TD_RULE_PRESUMED_HOLD);
}

const char *td_core_subject(const struct td_core *core, enum td_rule rule)
{
	const char *changefeed = td_core_finding_of(core, rule).changefeed;

	return changefeed && rules[rule].drain_test(core) ? changefeed : NULL;
}

struct td_finding td_core_finding(const struct td_core *core, enum td_changefeed_need need)
{
	for (unsigned rule = 0; rule < RULE_COUNT; rule++)
		if (rules[rule].need == need && td_core_subject(core, (enum td_rule)rule))
			return td_core_finding_of(core, rule);
	return (struct td_finding){0};
}

bool td_core_needs(const struct td_core *core, enum td_changefeed_need need)
{
	return td_core_finding(core, need).changefeed != NULL;
}

bool td_core_waits_for_lag(const struct td_core *core)
{
	return td_core_subject(core, TD_RULE_LAG) != NULL;
}

/* A request can wait until the lists work again. */
bool td_core_awaits_keyspace(const struct td_core *core)
{
	bool is_in_vain = core->desired.pod_terminating &&
			  td_core_failing_for(core, TD_REQUEST_CHECKPOINTS, TD_ELECTION_MS);

	return td_core_subject(core, TD_RULE_NEW_KEYSPACE) && !is_in_vain;
}

const char *td_core_uncovered_changefeed(const struct td_core *core)
{
	const char *changefeed = td_core_subject(core, TD_RULE_NO_KEYSPACE);

	if (changefeed || td_core_awaits_keyspace(core))
		return changefeed;
	return td_core_subject(core, TD_RULE_NEW_KEYSPACE);
}

bool td_core_waits_for_tikv(const struct td_core *core)
{
	return td_core_needs(core, TD_NEEDS_WAIT_FOR_TIKV);
}
