/* Each move stops a table or costs a scan. So the sidecar moves only tables that TiCDC will not
 * move, or that a still table may block, unless the drain gets a wave or batches. A lack of
 * progress alone is no reason: slow scans and a blocked sink only get worse with more moves. */
#include "core/single_moves.h"

#include "core/facts.h"
#include "core/marks.h"
#include "core/move_race.h"
#include "core/needs.h"
#include "core/pace.h"
#include "core/polling.h"
#include "core/tables_first.h"
#include "core/timing.h"
#include "core/turn.h"
#include "core/wave.h"

static bool has_count_stayed_too_low(const struct td_core *core)
{
	return td_observed_for(core, TD_REQUEST_DRAIN, core->since.uncounted_ms, UNCOUNTED_MS);
}

bool td_single_moves_is_count_too_low(const struct td_core *core)
{
	if (core->family != TD_FAMILY_NATIVE)
		return false;
	/* The sidecar's moves lower the capture's tables below that count, but not the count. */
	if (has_count_stayed_too_low(core))
		return true;
	return td_core_is_read_with_work(core) && core->remaining < core->counts.dispatchers;
}

/* True if TiCDC's drain does not count the tables that the capture still has. It responds 0 then,
 * or the number of changefeeds that it awaits although they run nowhere. */
static bool has_forgotten_tables(const struct td_core *core)
{
	if (core->family == TD_FAMILY_MANAGED)
		return false;
	return td_observed_for(core, TD_REQUEST_DRAIN, core->since.zero_ms, BATCH_PAUSE_MS) ||
	       has_count_stayed_too_low(core);
}

/* True if a still checkpoint may block a classic drain. A table that TiKV holds back cannot finish
 * its move, and TiCDC begins no batch meanwhile. But it carries out single moves of other tables.
 */
static bool may_be_blocked(const struct td_core *core)
{
	bool may_be_still = td_core_shows(core, TD_RULE_STILL);
	bool has_not_advanced = core->health.has_still_tables &&
				td_elapsed(core, core->desired.since_ms, TD_SECOND_LIST_MS);

	return core->family == TD_FAMILY_CLASSIC && (may_be_still || has_not_advanced);
}

unsigned td_core_wanted_moves(const struct td_core *core)
{
	unsigned kinds = 0;

	if (core->state == TD_STATE_HANDING_OFF)
		return td_move_race_allows(core) ? TD_MOVES_HAND_OFF : 0;
	if (td_tables_first_wants_moves(core))
		return TD_MOVES_FIRST;
	if (core->state != TD_STATE_MOVING || !td_core_has_destination(core))
		return 0;
	if (td_core_yields_slot(core) || td_core_has_version_conflict(core))
		return 0;
	if (td_core_stops_as_owner(core))
		return TD_MOVES_STEADY | TD_MOVES_QUEUED;
	if (td_wave_is_wanted(core))
		return TD_MOVES_WAVE;
	if (td_core_moves_by_table(core) || has_forgotten_tables(core) || may_be_blocked(core))
		kinds |= TD_MOVES_STEADY;
	if (td_marks_are_two(core))
		kinds |= TD_MOVES_REPEATED;
	if (td_pace_wants_batches(core) && td_move_race_allows(core))
		kinds |= TD_MOVES_BATCH | (td_core_is_too_slow(core) ? TD_MOVES_URGENT : 0);
	return kinds;
}

bool td_core_has_accepted_pass(const struct td_core *core)
{
	if (td_core_is_failing(core, TD_REQUEST_MOVE))
		return false;
	return core->last.moved_ms &&
	       core->last.moved_ms == core->polls[TD_REQUEST_MOVE].received_ms;
}

/* Schedules an owner's first pass, and a further pass when its tables have come to rest. No mark
 * switches TiCDC's balancer off. Once that has begun to return tables, it undoes every move until
 * it finds the cluster balanced. Then it rests until a minute has passed since it began. */
static void schedule_owner_pass(struct td_core *core)
{
	if (!core->last.moved_ms && !td_core_is_failing(core, TD_REQUEST_MOVE))
		td_poll_every(core, TD_REQUEST_MOVE, POLL_SLOW_MS);
	else if (td_elapsed(core, core->last.tables_changed_ms, BATCH_PAUSE_MS))
		td_poll_every(core, TD_REQUEST_MOVE, PASS_MS);
	else
		/* Each changefeed has a balancer of its own, so many of them may never all rest. */
		td_poll_every(core, TD_REQUEST_MOVE, BALANCE_MS);
}

static void schedule_pass(struct td_core *core)
{
	if (td_core_stops_as_owner(core))
		schedule_owner_pass(core);
	else if (core->family == TD_FAMILY_CLASSIC)
		td_poll_every(core, TD_REQUEST_MOVE, td_marks_move_interval_ms(core));
	else
		td_poll_now_and_every(core, TD_REQUEST_MOVE, PASS_MS);
}

void td_single_moves_schedule(struct td_core *core)
{
	if (td_wave_is_due(core) || td_pace_wants_batches(core))
		td_move_race_watch(core);
	if (td_core_wanted_moves(core) & TD_MOVES_WAVE)
		td_wave_schedule(core);
	if (td_core_wanted_moves(core)) {
		td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
		schedule_pass(core);
		return;
	}
	core->skipped.cause = TD_SKIPPED_NONE;
	/* A pass without moves only lists the tables, which shows whether their changefeeds run. */
	if (td_observed_for(core, TD_REQUEST_COUNTS, core->last.progress_ms, TD_NO_PROGRESS_MS))
		td_poll_every(core, TD_REQUEST_MOVE, REMIND_MS);
}
