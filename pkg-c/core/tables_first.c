/* Implements tables_first.h. An "attempt" lasts from the first due drain request until TiCDC begins
 * the drain, or puts it off for another pod's. That drain brings new maintainers, and with them the
 * next attempt. */
#include "core/tables_first.h"

#include "core/facts.h"
#include "core/needs.h"
#include "core/polling.h"
#include "core/timing.h"
#include "core/turn.h"

/* How long the moves are repeated if the tables keep coming back. The balancers need 5 s to return
 * them all, so this is enough for about eight tries. */
#define RETRIES_MS (60 * SECOND)
/* A maintainer adds the tables of a capture that has gone all at once. Beside any DDL they look
 * like new tables, but for less than this time. */
#define FAILOVER_MS (TD_TABLES_FIRST_MS + 5 * SECOND)

static bool has_followers(const struct td_core *core)
{
	return td_core_needs(core, TD_NEEDS_TABLES_FIRST);
}

bool td_tables_first_is_under_way(const struct td_core *core)
{
	const struct td_tables_first *first = &core->tables_first;

	return first->since_ms && !first->has_given_up && has_followers(core);
}

/* True if the last read of the metrics shows all moves that the sidecar has requested. A read amid
 * a pass can show a move before its response does, and so takes it for another party's. */
static bool has_read_after_pass(const struct td_core *core)
{
	const struct td_poll *pass = &core->polls[TD_REQUEST_MOVE];
	int64_t ended_ms = td_max_ms(pass->received_ms, pass->failed_ms);

	return !pass->in_flight && core->polls[TD_REQUEST_COUNTS].fresh_ms >= ended_ms;
}

/* True if a changefeed has fallen sick since the attempt began. While the sidecar's own moves are
 * unfinished, a checkpoint that stands still is no sign of that. */
static bool waits_for_sick_changefeed(const struct td_core *core)
{
	if (core->health.has_first_moves)
		return false;
	return td_core_waits_for_tikv(core) || td_core_needs(core, TD_NEEDS_WAIT_FOR_HEALTH);
}

/* True if the moves wait for a DDL, for the end of a migration, for a sick changefeed, for another
 * protection, for a moved maintainer, or for moves that another party had begun before them. */
static bool is_held_up(const struct td_core *core)
{
	bool has_begun = core->last.moved_ms >= core->tables_first.since_ms;

	if (td_core_subject(core, TD_RULE_DDL) || td_core_subject(core, TD_RULE_NEW_TABLES))
		return true;
	if (waits_for_sick_changefeed(core) || core->way_cause != TD_WAY_CAUSE_NONE)
		return true;
	if (td_core_needs(core, TD_NEEDS_WAIT_FOR_MAINTAINER))
		return true;
	return !has_begun && has_read_after_pass(core) && td_core_subject(core, TD_RULE_MOVES);
}

bool td_tables_first_wants_moves(const struct td_core *core)
{
	/* Each changefeed's balancer has its own timer. If its tables left again as soon as they
	 * were back, those of all changefeeds would never be away together. */
	if (core->health.has_foreign_moves && has_read_after_pass(core))
		return false;
	return core->state == TD_STATE_ASKING && td_tables_first_is_under_way(core) &&
	       td_core_has_destination(core) && !is_held_up(core);
}

bool td_tables_first_goes_well(const struct td_core *core)
{
	bool has_young_moves = core->health.has_first_moves &&
			       !td_elapsed(core, core->last.moved_ms, TD_TABLES_FIRST_MS);

	if (td_tables_first_wants_moves(core))
		return true;
	return core->state == TD_STATE_ASKING && has_young_moves &&
	       !core->health.has_foreign_moves && !is_held_up(core);
}

/* True if the tables that seem new may be those of another pod that has stopped. */
static bool may_be_failover(const struct td_core *core)
{
	int64_t creating_ms = core->tables_first.creating_ms;
	bool has_peer_gone =
		core->last.peer_gone_ms && core->last.peer_gone_ms >= creating_ms - LIST_DELAY_MS;

	if (!core->desired.peers_terminating && !has_peer_gone)
		return false;
	return !td_has_lasted(creating_ms, core->clock.now_ms, FAILOVER_MS);
}

bool td_tables_first_meet_new_tables(const struct td_core *core)
{
	if (!core->desired.pod_terminating || !td_core_subject(core, TD_RULE_NEW_TABLES))
		return false;
	return !may_be_failover(core);
}

bool td_tables_first_have_failed(const struct td_core *core)
{
	return core->tables_first.has_given_up && has_followers(core);
}

bool td_tables_first_await_read(const struct td_core *core)
{
	return core->tables_first.since_ms && !has_read_after_pass(core);
}

bool td_tables_first_have_left(const struct td_core *core)
{
	return core->tables_first.since_ms && !has_followers(core);
}

bool td_tables_first_lack_login(const struct td_core *core)
{
	bool was_last_pass_refused =
		td_core_is_failing(core, TD_REQUEST_MOVE) &&
		core->refusal.last_ms >= core->polls[TD_REQUEST_MOVE].failed_ms;

	return td_tables_first_is_under_way(core) && was_last_pass_refused &&
	       td_is_unauthorized(core->refusal.cause);
}

void td_tables_first_observe(struct td_core *core)
{
	struct td_tables_first *first = &core->tables_first;
	uint32_t tables = core->health.followers;
	bool awaits_scans;

	if (!first->since_ms)
		return;
	first->have_returned |= tables > first->fewest_tables;
	awaits_scans = core->health.has_first_moves && !first->have_returned;
	if (tables < first->fewest_tables || awaits_scans)
		first->progress_ms = core->clock.now_ms;
	if (tables < first->fewest_tables)
		first->fewest_tables = tables;
}

/* Measures the progress from now on. While the moves wait, the balancer may return all tables. */
static void restart_progress(struct td_core *core)
{
	core->tables_first.progress_ms = core->clock.now_ms;
	core->tables_first.fewest_tables = core->health.followers;
	core->tables_first.have_returned = false;
}

static void begin_attempt(struct td_core *core)
{
	core->tables_first = (struct td_tables_first){.since_ms = core->clock.now_ms};
	restart_progress(core);
}

static bool is_attempt_over(const struct td_core *core)
{
	bool is_queued = td_core_waits_for_slot(core) &&
			 core->polls[TD_REQUEST_DRAIN].fresh_ms >= core->tables_first.since_ms;

	return core->state != TD_STATE_ASKING || is_queued;
}

/* True if the moves get nowhere, or have used half of the time that a terminating pod had left. */
static bool is_futile(const struct td_core *core)
{
	const struct td_tables_first *first = &core->tables_first;
	int64_t deadline_ms = core->desired.pod_terminating ? core->desired.deadline_ms : 0;

	if (deadline_ms && td_elapsed(core, first->since_ms, (deadline_ms - first->since_ms) / 2))
		return true;
	return td_elapsed(core, first->progress_ms,
			  first->have_returned ? RETRIES_MS : TD_TABLES_FIRST_MS);
}

/* True if the attempt has met a fault that is not the tables', and for whose end a drain waits. */
static bool is_obstructed(const struct td_core *core)
{
	return core->polls[TD_REQUEST_DRAIN].failed_ms > core->tables_first.since_ms ||
	       td_tables_first_lack_login(core);
}

bool td_tables_first_is_unfinished(const struct td_core *core)
{
	return has_followers(core) || td_tables_first_await_read(core);
}

/* Lets passes and reads take turns, because each pass goes by the moves that are unfinished. */
static void schedule_moves(struct td_core *core)
{
	const struct td_poll *pass = &core->polls[TD_REQUEST_MOVE];
	const struct td_poll *read = &core->polls[TD_REQUEST_COUNTS];
	bool has_new_read = has_read_after_pass(core) && read->fresh_event > pass->sent_event;

	/* The drain request needs a fresh list, and must not wait for one at the end. */
	td_poll_every(core, TD_REQUEST_CAPTURES, POLL_SLOW_MS);
	if (core->health.has_unproven_followers)
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_FAST_MS);
	if (has_new_read && !read->in_flight)
		td_poll_every(core, TD_REQUEST_MOVE, 0);
	else if (!pass->in_flight)
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_FAST_MS);
}

void td_tables_first_run(struct td_core *core, bool is_due)
{
	struct td_tables_first *first = &core->tables_first;

	if (is_attempt_over(core))
		*first = (struct td_tables_first){0};
	if (!first->since_ms && is_due && core->state == TD_STATE_ASKING && has_followers(core))
		begin_attempt(core);
	if (!first->since_ms)
		return;
	if (is_obstructed(core))
		begin_attempt(core);
	if (!td_core_shows(core, TD_RULE_NEW_TABLES))
		first->creating_ms = 0;
	else if (!first->creating_ms)
		first->creating_ms = core->clock.now_ms;
	if (is_held_up(core))
		restart_progress(core);
	first->has_given_up |= has_followers(core) && is_futile(core);
	if (td_tables_first_wants_moves(core))
		schedule_moves(core);
	else if (!has_read_after_pass(core))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_FAST_MS);
}
