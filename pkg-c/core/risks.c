/* Whose rows are at risk. The table is at the end, after the tests of its rows. A test may rely on
 * the rows above it.
 *
 * A lag alone is no risk, because it often has a known, harmless cause:
 *  - It began in this pod's drain, whose moves and leaving maintainers stop checkpoints.
 *  - It began in another pod's drain, is no stall, and that pod has not failed amid its moves.
 *  - It had ended before the drain began, as after a hold of TiKV. */
#include "core/risks.h"

#include "core/needs.h"

/* The metrics without which no lag can be called harmless. */
#define VERDICT_METRICS (TD_METRIC_TABLES | TD_METRIC_CHECKPOINTS | TD_METRIC_MOVES)

struct risk_facts {
	const struct td_known_changefeed *changefeed;
	const struct td_changefeed_history *history;
	const struct td_known_drain *drain;
	struct td_risk_stage stage;
};

/* ---- the history ---- */

bool td_changefeed_seems_hung(const struct td_changefeed_history *history)
{
	return history->hung_ms > history->waited_ms;
}

bool td_changefeed_has_lagged(const struct td_changefeed_history *history)
{
	return history->lagged_ms && history->lagged_ms >= history->recovered_ms;
}

/* Returns the oldest checkpoint of this drain, from TiCDC's lists or from the tables here. */
static uint64_t oldest_tso(const struct td_changefeed_history *history)
{
	uint64_t own_wall_ms = (uint64_t)history->own_wall_ms;
	uint64_t first_wall_ms = history->first_tso >> TD_TSO_LOGICAL_BITS;
	bool is_own_older = own_wall_ms && (own_wall_ms < first_wall_ms || !history->first_tso);

	return is_own_older ? td_tso_before(history->own_wall_ms) : history->first_tso;
}

/* True if the changefeed has lagged before the drain began, and no harmless cause is known. A hold
 * from which it has recovered has left no prior lag. Another pod's drain explains a lag that began
 * in it, but not a stall, and only if that pod has not failed amid its moves. */
static bool has_unexplained_lag(const struct td_changefeed_history *history,
				const struct td_drain_history *drain)
{
	const struct td_prior_lag *prior = &history->prior;
	int64_t other_wall_ms = drain->has_broken_drain ? 0 : drain->other_drain_wall_ms;
	bool began_in_other_drain =
		other_wall_ms && other_wall_ms - prior->checkpoint_wall_ms <= TD_LAG_MS;
	bool may_be_stall = td_changefeed_seems_hung(history) || prior->lag_ms >= TD_STALL_MS;
	/* A checkpoint in the future shows a wrong clock, which can hide any lag. */
	bool has_wrong_clock = prior->lag_ms < 0;

	return prior->exists && (!began_in_other_drain || may_be_stall || has_wrong_clock);
}

/* True if this drain has seen the changefeed run. The tables here also show a changefeed of a
 * keyspace that the lists lack. */
static bool has_run(const struct td_known_changefeed *changefeed)
{
	return changefeed->history.first_tso ||
	       (changefeed->history.own_wall_ms && !changefeed->is_stopped);
}

bool td_changefeed_shows_hang(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	const struct td_changefeed_history *history = &changefeed->history;

	if (!has_run(changefeed))
		return false;
	if (changefeed->has_own_checkpoint && td_checkpoint_is_stalled(&changefeed->own))
		return true;
	if (!changefeed->is_listed)
		return false;
	if (td_checkpoint_is_stalled(&changefeed->listed))
		return true;
	return has_unexplained_lag(history, &facts.drain->history) &&
	       !history->prior.has_advanced &&
	       td_checkpoint_is_still_for(&changefeed->listed, TD_STILL_MS);
}

/* ---- what the rows share ---- */

/* True if the last read of the capture's metrics in this drain was missing any of these. */
static bool lacks_metric(struct risk_facts facts, unsigned metrics)
{
	return facts.drain->history.has_load && (facts.drain->missing_metrics & metrics);
}

static bool has_work_here(struct risk_facts facts)
{
	return facts.drain->history.has_load &&
	       (facts.changefeed->has_maintainer_here || facts.changefeed->has_tables_here);
}

/* At its first read, any checkpoint that lags may be still. That must do for work which the pod
 * still has, but a pod that was emptied in time deserves no Warning for a steady lag. */
static bool stands_still(struct risk_facts facts, const struct td_checkpoint *checkpoint)
{
	return td_checkpoint_may_be_still(checkpoint) &&
	       (has_work_here(facts) || td_checkpoint_still_ms(checkpoint) > 0);
}

static bool is_listed_as_still(struct risk_facts facts)
{
	return facts.changefeed->is_listed && stands_still(facts, &facts.changefeed->listed);
}

static bool is_still(struct risk_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;

	if (td_changefeed_seems_hung(facts.history) || is_listed_as_still(facts))
		return true;
	return changefeed->has_own_checkpoint && stands_still(facts, &changefeed->own);
}

/* If this node's clock is behind PD's, only the still checkpoint shows the lag. */
static bool shows_lag(struct risk_facts facts)
{
	return td_changefeed_has_lagged(facts.history) || is_still(facts);
}

/* ---- the tests of the rows ---- */

static bool has_open_jump(struct risk_facts facts)
{
	return facts.changefeed->jump.true_tso && !facts.changefeed->jump.is_reported;
}

static bool had_jump(struct risk_facts facts)
{
	return facts.changefeed->jump.seen_tso;
}

/* True if only another report's jump has prevented the changefeed's pause. */
static bool was_spared_by_report(struct risk_facts facts)
{
	return facts.changefeed->jump.true_tso && facts.changefeed->is_chosen_for_pause;
}

static bool was_paused_unchecked(struct risk_facts facts)
{
	return facts.changefeed->unchecked_pause_tso;
}

/* If all reads of the metrics have failed, any changefeed may have had work here. */
static bool was_never_here(struct risk_facts facts)
{
	bool is_unreadable = facts.stage.metrics_fail && !facts.drain->history.has_load;

	return !facts.history->had_work_here && !is_unreadable &&
	       !lacks_metric(facts, TD_METRIC_TABLES);
}

static bool was_never_seen_running(struct risk_facts facts)
{
	return !has_run(facts.changefeed);
}

static bool has_recovered(struct risk_facts facts)
{
	return (facts.history->waited_ms || facts.history->recovered_ms) && !shows_lag(facts);
}

static bool has_kept_up(struct risk_facts facts)
{
	return !shows_lag(facts);
}

static bool was_paused_first(struct risk_facts facts)
{
	return facts.history->was_paused_first;
}

/* True if the changefeed lagged before the drain began, and seems to hang. A steady lag does not
 * count. A pause during the drain hides a standstill, but comes too late to rule out a loss. */
static bool hangs_since_before_drain(struct risk_facts facts)
{
	const struct td_changefeed_history *history = facts.history;

	if (!has_unexplained_lag(history, &facts.drain->history))
		return false;
	if (td_changefeed_seems_hung(history))
		return true;
	/* A hold has outlasted the wait, or a hung sink has outlasted the hold. */
	if (history->waited_ms && !history->prior.has_advanced)
		return true;
	if (history->prior.has_replicated)
		return false;
	return is_listed_as_still(facts) || facts.changefeed->is_stopped;
}

/* True if the changefeed was due for the automatic pause, but the drain began before any list. */
static bool has_missed_pause(struct risk_facts facts)
{
	const struct td_known_drain *drain = facts.drain;
	int64_t oldest_wall_ms = (int64_t)(oldest_tso(facts.history) >> TD_TSO_LOGICAL_BITS);
	bool has_begun_blindly = drain->history.has_begun && !drain->history.has_early_list;

	if (!drain->lag_limit_ms || drain->is_remote || !has_begun_blindly)
		return false;
	return drain->history.since_wall_ms - oldest_wall_ms > drain->lag_limit_ms;
}

static bool lacks_metrics(struct risk_facts facts)
{
	return lacks_metric(facts, VERDICT_METRICS);
}

/* True if the pod's stop would restart a maintainer or a table of the changefeed that may be amid a
 * move. A maintainer that the drain has asked to leave stops the checkpoint by itself, and its own
 * metric shows any moves, as long as that can be read. */
static bool stops_amid_work(struct risk_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	const struct td_drain_history *drain = &facts.drain->history;
	bool is_draining = drain->has_load && facts.drain->is_draining;
	bool may_have_work_here = has_work_here(facts) || !drain->has_load;
	bool is_maintainer_leaving = is_draining && changefeed->has_maintainer_here;
	bool shows_moves = is_maintainer_leaving && !facts.stage.metrics_fail;
	bool are_tables_leaving = is_draining && changefeed->has_tables_here;

	if (changefeed->has_moves)
		return true;
	/* An exit before the drain stops the checkpoint by itself. */
	if (facts.stage.has_exited && !is_draining && !facts.history->prior.exists)
		return false;
	if (shows_moves && !has_unexplained_lag(facts.history, drain))
		return td_changefeed_seems_hung(facts.history);
	return are_tables_leaving || (may_have_work_here && is_still(facts));
}

/* True if a hand-off has moved the changefeed's tables away, and it keeps up again. Its maintainer
 * usually has moves left, but only a table that cannot close makes those a risk. So any tables that
 * TiCDC's balancer has returned must have replicated past the last move. */
static bool keeps_up_after_hand_off(struct risk_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	int64_t moved_wall_ms = facts.history->handed_off_wall_ms;
	bool has_passed_move =
		changefeed->has_own_checkpoint && changefeed->own.value_wall_ms >= moved_wall_ms;

	if (!moved_wall_ms || (changefeed->has_tables_here && !has_passed_move))
		return false;
	if (!changefeed->is_listed || is_still(facts))
		return false;
	return td_checkpoint_lag_ms(&changefeed->listed) <= TD_LAG_MS;
}

static bool always(struct risk_facts facts)
{
	(void)facts;
	return true;
}

static bool never(struct risk_facts facts)
{
	(void)facts;
	return false;
}

/* True if the pause, the wait for TiKV, a further list of the changefeeds, or the first list of the
 * captures may yet clear the changefeed. The latter can show another pod's drain. */
static bool may_be_cleared(struct risk_facts facts)
{
	if (facts.stage.awaits_pause)
		return true;
	if (facts.stage.may_wait_for_tikv && td_hold_is_awaited(&facts.changefeed->hold))
		return true;
	if (td_changefeed_seems_hung(facts.history))
		return false;
	return !td_changefeed_has_lagged(facts.history) || !facts.drain->history.has_captures;
}

/* ---- the table ---- */

struct risk_rule {
	bool (*test)(struct risk_facts facts);
	enum { UNREPORTED, REPORTED } entry;
	enum td_risk risk;
	/* True if the risk counts only if it lasts until the pod stops. */
	bool (*is_undecided)(struct risk_facts facts);
};

/* The first row that applies is taken. */
/* clang-format off */
static const struct risk_rule rules[] = {
	/* The next restart of that table discards its rows, in whichever pod it runs. */
	{has_open_jump,            REPORTED,   TD_RISK_JUMP,            never},
	/* The jump has ended, because the table has either caught up or restarted. */
	{had_jump,                 REPORTED,   TD_RISK_EARLIER_JUMP,    never},
	/* The pod stops beside a lag that it could not pause. */
	{was_spared_by_report,     REPORTED,   TD_RISK_REPORTED_JUMP,   never},
	/* The pause has discarded rows if the unread metrics hid a jump. */
	{was_paused_unchecked,     REPORTED,   TD_RISK_UNCHECKED_PAUSE, never},

	{was_never_here,           UNREPORTED, TD_RISK_NONE,            never},
	/* A changefeed that was paused before the drain loses no rows, whatever its metrics say. */
	{was_never_seen_running,   UNREPORTED, TD_RISK_NONE,            never},
	/* It has caught up in a wait before the drain, during which the report has listed it. */
	{has_recovered,            REPORTED,   TD_RISK_NONE,            never},
	{has_kept_up,              UNREPORTED, TD_RISK_NONE,            never},
	/* It was paused before the drain began. */
	{was_paused_first,         REPORTED,   TD_RISK_NONE,            never},

	/* This includes a sink that still hangs when its hold has ended. */
	{hangs_since_before_drain, REPORTED,   TD_RISK_HANG,            may_be_cleared},
	{has_missed_pause,         REPORTED,   TD_RISK_MISSED_PAUSE,    may_be_cleared},
	/* A missing metric could hide a hang, or unfinished work. */
	{lacks_metrics,            REPORTED,   TD_RISK_MISSING_METRICS, always},
	/* The hand-off's own scans can have caused the lag. */
	{keeps_up_after_hand_off,  REPORTED,   TD_RISK_NONE,            never},
	{stops_amid_work,          REPORTED,   TD_RISK_STOP_AMID_WORK,  always},

	/* The lag is steady, or has a harmless cause. */
	{always,                   REPORTED,   TD_RISK_NONE,            never},
};
/* clang-format on */

static uint64_t replay_tso(const struct td_known_changefeed *changefeed)
{
	uint64_t jump_tso = td_tso_earlier(changefeed->jump.seen_tso, changefeed->jump.true_tso);
	uint64_t at_risk_tso = td_tso_earlier(jump_tso, changefeed->unchecked_pause_tso);

	return td_tso_earlier(oldest_tso(&changefeed->history), at_risk_tso);
}

struct td_risk_verdict td_changefeed_risk(struct td_changefeed_facts known,
					  struct td_risk_stage stage)
{
	const struct risk_facts facts = {.changefeed = known.changefeed,
					 .history = &known.changefeed->history,
					 .drain = known.drain,
					 .stage = stage};
	const struct risk_rule *row = rules;

	while (!row->test(facts))
		row++;
	if (row->entry == UNREPORTED)
		return (struct td_risk_verdict){0};
	return (struct td_risk_verdict){.is_reported = true,
					.risk = row->risk,
					.is_undecided = row->is_undecided(facts),
					.checkpoint_tso = replay_tso(facts.changefeed)};
}
