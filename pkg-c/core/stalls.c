/* Implements stalls.h. health/ says what has stalled, and this file what follows from that. */
#include "core/stalls.h"

#include "core/facts.h"
#include "core/guard.h"
#include "core/pace.h"
#include "core/polling.h"
#include "core/timing.h"
#include "core/turn.h"

/* Returns the time on the clock. While the lists fail, all checkpoints count as standing still.
 * But a sidecar that cannot reach its TiCDC at all may itself be at fault. */
static int64_t added_lag_ms(const struct td_core *core)
{
	const struct td_poll *lists = &core->polls[TD_REQUEST_CHECKPOINTS];
	int64_t since_ms = td_max_ms(lists->failing_ms, core->polls[TD_REQUEST_STATUS].failed_ms);

	if (!td_core_is_failing(core, TD_REQUEST_CHECKPOINTS))
		return core->health.added_lag_ms;
	return core->health.added_lag_ms + td_max_ms(lists->failed_ms - since_ms, 0);
}

/* True if a sick changefeed or a DDL withholds the drain of a terminating pod, perhaps without
 * end. Moves alone do not count: they finish or else stop their changefeed, and a stop beside them
 * is the very risk. */
static bool is_withheld(const struct td_core *core)
{
	if (!core->desired.pod_terminating)
		return false;
	return td_core_needs(core, TD_NEEDS_WAIT_FOR_HEALTH) || td_core_subject(core, TD_RULE_DDL);
}

/* True if the read is the first since the pod's deletion, and may still come for the report. */
static bool is_awaited_for_report(const struct td_core *core, enum td_request_kind kind)
{
	const struct td_poll *poll = &core->polls[kind];
	bool is_first = td_max_ms(poll->received_ms, poll->failed_ms) < core->desired.since_ms;

	return is_first && poll->in_flight && !poll->via_peer &&
	       core->clock.now_ms - poll->sent_ms < REPORT_READ_MS;
}

bool td_core_awaits_checkpoints(const struct td_core *core)
{
	if (!core->desired.pod_terminating || !td_core_can_lose_rows(core))
		return false;
	return is_awaited_for_report(core, TD_REQUEST_COUNTS) ||
	       is_awaited_for_report(core, TD_REQUEST_CHECKPOINTS);
}

/* Schedules a read unless it has been sent since the pod's deletion, and a wake-up for when the
 * report stops waiting for it. */
static void read_once(struct td_core *core, enum td_request_kind kind)
{
	const struct td_poll *poll = &core->polls[kind];

	if (poll->sent_ms < core->desired.since_ms)
		td_poll_every(core, kind, 0);
	else if (is_awaited_for_report(core, kind))
		td_core_wake_at(core, poll->sent_ms + REPORT_READ_MS);
}

/* Reads the checkpoints early, because the report of a terminating pod keeps the first. A pod
 * without any time for a drain cannot wait to learn its architecture. */
static void read_for_report(struct td_core *core)
{
	bool is_due = td_core_has_counts(core) || core->state == TD_STATE_TIMED_OUT;

	if (!is_due || !td_core_can_lose_rows(core))
		return;
	read_once(core, TD_REQUEST_COUNTS);
	read_once(core, TD_REQUEST_CHECKPOINTS);
}

static bool allows_release(const struct td_core *core)
{
	return core->desired.pod_terminating && !core->desired.waits_for_hopeless;
}

bool td_core_leaves_still_work(const struct td_core *core)
{
	return allows_release(core) && !td_core_can_lose_rows(core);
}

bool td_core_delays_resignation(const struct td_core *core)
{
	if (!td_core_leaves_still_work(core) || !core->health.has_still_tables)
		return false;
	return core->state == TD_STATE_MOVING_OWNERSHIP &&
	       !td_elapsed(core, core->entered_ms, TD_SECOND_LIST_MS);
}

/* Schedules the first list at once, and quick reads while a checkpoint may come to stand still. */
static void watch_still_checkpoints(struct td_core *core)
{
	bool is_undecided = !td_elapsed(core, core->desired.since_ms, STILL_WATCH_MS);

	if (core->polls[TD_REQUEST_CHECKPOINTS].sent_ms < core->desired.since_ms)
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, 0);
	if (td_core_delays_resignation(core))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_FAST_MS);
	if (core->hopeless_changefeeds[0])
		td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	if (!core->health.has_still_tables || !is_undecided)
		return;
	td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_MEDIUM_MS);
	if (core->health.may_any_be_still)
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
}

static void follow_withheld_drain(struct td_core *core)
{
	const struct td_finding sick = td_core_finding(core, TD_NEEDS_WAIT_FOR_HEALTH);

	if (sick.changefeed)
		core->stalls.sick_rule = sick.rule;
	if (!is_withheld(core) || td_core_waits_for_tikv(core))
		core->stalls.withheld_ms = 0;
	else if (!core->stalls.withheld_ms)
		core->stalls.withheld_ms = core->clock.now_ms;
}

struct td_finding td_stalls_withholding_finding(const struct td_core *core)
{
	bool is_in_ddl = td_core_shows(core, TD_RULE_DDL);

	return td_core_finding_of(core, is_in_ddl ? TD_RULE_DDL : core->stalls.sick_rule);
}

void td_stalls_watch(struct td_core *core)
{
	bool is_over = core->state == TD_STATE_EMPTY || core->state == TD_STATE_DRAINED ||
		       td_state_is_terminal(core->state);
	bool may_release_soon = td_core_stall(core) || is_withheld(core) ||
				added_lag_ms(core) >= TD_STALL_MS - RECOVERY_MS;

	follow_withheld_drain(core);
	/* The message about a drain without progress names the changefeeds that do not advance. */
	if (td_core_no_progress_ms(core) >= SLOW_MS)
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, CHECKPOINTS_POLL_MS);
	if (!core->desired.pod_terminating || !core->status.id[0])
		return;
	read_for_report(core);
	if (is_over)
		return;
	/* A short drain needs no clock. But only a second list shows whether a lag stands still. */
	if (td_elapsed(core, core->desired.since_ms, CHECKPOINTS_POLL_MS))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, CHECKPOINTS_POLL_MS);
	else if (core->health.may_any_be_still && td_core_can_lose_rows(core))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_SLOW_MS);
	if (td_core_leaves_still_work(core))
		watch_still_checkpoints(core);
	if (may_release_soon)
		td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
}

bool td_core_has_listed_changefeeds(const struct td_core *core)
{
	return core->polls[TD_REQUEST_CHECKPOINTS].received_ms >= core->desired.since_ms;
}

bool td_stalls_delay_dry_run(const struct td_core *core)
{
	int64_t deadline_ms = core->desired.deadline_ms;
	bool is_undecided =
		td_core_shows(core, TD_RULE_STILL) && !td_core_shows(core, TD_RULE_STALL);

	if (td_core_can_lose_rows(core) || td_core_looks_empty(core))
		return false;
	if (td_elapsed(core, core->entered_ms, DRY_RUN_STALL_WATCH_MS))
		return false;
	if (deadline_ms && td_elapsed(core, deadline_ms - POLL_MEDIUM_MS, 0))
		return false;
	return !td_core_has_listed_changefeeds(core) || is_undecided;
}

void td_stalls_watch_dry_run(struct td_core *core)
{
	if (td_stalls_delay_dry_run(core))
		td_poll_now_and_every(core, TD_REQUEST_CHECKPOINTS, POLL_SLOW_MS);
}

void td_stalls_observe_peers(struct td_core *core)
{
	if (!core->peers.available && core->peers.coordinator[0])
		core->stalls.alone_ms = core->clock.now_ms;
	if (core->peers.has_unresponsive || core->peers.has_earlier_deadline)
		core->stalls.peer_leaving_ms = core->clock.now_ms;
}

/* True if the pod may have no destination, or has only just got it. The last pod runs all that
 * still replicates, so a stall does not release it. */
static bool is_last_pod(const struct td_core *core)
{
	if (!td_core_has_looked_at_peers(core))
		return true;
	return !td_elapsed(core, core->stalls.alone_ms, RECOVERY_MS);
}

/* True if the last request of this kind has succeeded, and not before a gap. */
static bool is_current(const struct td_core *core, enum td_request_kind kind)
{
	return !td_core_is_failing(core, kind) &&
	       core->clock.now_ms - core->polls[kind].received_ms < TD_STALE_MS;
}

/* True if no work has left for long enough. A single table can stop a checkpoint while the
 * others move, so a classic pod waits for TiCDC's next batch. But after another capture has failed
 * or gone ahead, it waits like any pod: that may have stopped the checkpoint, or cured it. */
static bool has_had_time_to_leave(const struct td_core *core)
{
	bool may_recover = !td_elapsed(core, core->stalls.peer_leaving_ms, RECOVERY_MS);
	bool awaits_only_next_batch = td_core_leaves_still_work(core) && !may_recover;

	return td_observed_for(core, TD_REQUEST_COUNTS, core->pace.work_left_ms,
			       awaits_only_next_batch ? NEXT_BATCH_MS : TD_LEAVE_MS);
}

bool td_stalls_block_all_work(const struct td_core *core)
{
	if (!allows_release(core) || !core->hopeless_changefeeds[0])
		return false;
	if (!is_current(core, TD_REQUEST_COUNTS) || !is_current(core, TD_REQUEST_CHECKPOINTS))
		return false;
	/* A conflict of versions has an ending of its own, which names the cause. */
	if (td_core_has_version_conflict(core))
		return false;
	return has_had_time_to_leave(core) && !is_last_pod(core);
}

/* True if a pod that may be waiting for this half-drained pod would reach its deadline first, and
 * so lose rows. That outweighs --on-timeout=Hold. */
static bool must_stop_first(const struct td_core *core)
{
	return td_core_is_marked(core) && core->peers.has_earlier_deadline &&
	       td_guard_may_block_peer(core);
}

/* True if the drain is withheld beside a stall, or has been withheld for as long as a stall takes.
 * The moves and still checkpoints that another pod's drain has caused get time to pass. */
static bool is_withheld_for_good(const struct td_core *core)
{
	bool has_stall =
		td_core_subject(core, TD_RULE_STALL) && is_current(core, TD_REQUEST_CHECKPOINTS);

	if (!core->stalls.withheld_ms || !is_withheld(core))
		return false;
	if (!td_elapsed(core, core->turn.peer_marked_ms, RECOVERY_MS))
		return false;
	return has_stall || td_elapsed(core, core->stalls.withheld_ms, TD_STALL_MS);
}

bool td_stalls_block_tables(const struct td_core *core)
{
	bool is_sick =
		td_core_shows(core, TD_RULE_OWN_STALL) && is_current(core, TD_REQUEST_COUNTS);

	if (!allows_release(core))
		return is_sick && must_stop_first(core);
	/* A sick pod does not wait for the replacement of a pod that may be waiting for it. */
	if (is_sick)
		return !is_last_pod(core) || td_guard_may_block_peer(core);
	return is_withheld_for_good(core) && !is_last_pod(core);
}

/* True if work keeps leaving, and the lag of the pod's own changefeeds has not grown too much. */
static bool is_lag_elsewhere(const struct td_core *core)
{
	if (core->health.has_added_lag_here || !is_current(core, TD_REQUEST_CHECKPOINTS))
		return false;
	if (core->state == TD_STATE_PROVING)
		return !td_elapsed(core, core->entered_ms, TD_LEAVE_MS);
	return core->state == TD_STATE_MOVING && !td_core_waits_for_slot(core) &&
	       !td_elapsed(core, core->pace.work_left_ms, TD_LEAVE_MS);
}

bool td_stalls_cost_too_much(const struct td_core *core)
{
	const struct td_poll *lists = &core->polls[TD_REQUEST_CHECKPOINTS];
	int64_t tried_ms = td_max_ms(lists->received_ms, lists->failed_ms);
	/* Any pod that has gone may have been the sick pod. But in the new architecture, a slow pod
	 * must not outlive its tables' maintainer, so only a pod that had to stop first counts. */
	int64_t cure_ms =
		core->health.is_classic ? core->last.peer_gone_ms : core->guard.pod_ahead_ms;

	if (!allows_release(core) || core->clock.now_ms - tried_ms >= TD_STALE_MS)
		return false;
	if (is_lag_elsewhere(core))
		return false;
	return added_lag_ms(core) >= TD_STALL_MS && !is_last_pod(core) &&
	       td_elapsed(core, cure_ms, RECOVERY_MS);
}

const char *td_core_stall(const struct td_core *core)
{
	const struct td_capture_health *health = &core->health;

	if (core->ending == TD_ENDING_WORK_STALLED)
		return core->hopeless_changefeeds;
	if (core->ending == TD_ENDING_LAG_GROWS)
		return health->added_lag_ms >= SLOW_MS ? health->slowest : "";
	if (td_core_shows(core, TD_RULE_OWN_STALL))
		return td_core_shown(core, TD_RULE_OWN_STALL);
	if (core->ending == TD_ENDING_TABLES_STALLED)
		return td_core_finding_of(core, TD_RULE_STALL).changefeed;
	return td_core_subject(core, TD_RULE_STALL);
}
