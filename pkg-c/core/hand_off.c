/* Decides when the sidecar requests another round of table moves for a capture that TiCDC cannot
 * drain, and when it stops.
 *
 * TiCDC's balancer refills an emptied capture within 5 s. So the capture has the fewest tables
 * when the moves of a round have just taken effect, and the pod should stop then. */
#include "core/hand_off.h"

#include "core/facts.h"
#include "core/move_race.h"
#include "core/needs.h"
#include "core/polling.h"
#include "core/resignation.h"
#include "core/stalls.h"
#include "core/steps.h"
#include "core/timing.h"
#include "core/way.h"

/* These times apply in the state HandingOff. */

/* How long the moves wait for TiCDC's preStop hook. */
#define HOOK_WAIT_MS (10 * SECOND)
/* The time that an accepted move needs to show in the metrics. */
#define MOVE_EFFECT_MS (2 * SECOND)
/* The next round begins when no table has left for this long. */
#define ROUND_PAUSE_MS (5 * SECOND)
/* Each changefeed's balancer has its own timer. This long after the last table has left, all have
 * returned their tables, so that a round can take them away together. */
#define REFILL_MS (7 * SECOND)
/* The hand-off ends when no table has left for this long. */
#define STUCK_MS (15 * SECOND)

static_assert(MOVE_EFFECT_MS < ROUND_PAUSE_MS, "a table that is leaving is not moved again");
static_assert(HAND_OFF_RESIGN_MS + ROUND_PAUSE_MS < STUCK_MS, "a stuck hand-off gets both rounds");
static_assert(REFILL_MS + MOVE_EFFECT_MS < STUCK_MS, "a refilled capture gets its next round");
static_assert(HOOK_WAIT_MS + STUCK_MS < HAND_OFF_MS, "a late hook leaves time for the moves");

/* Each table is moved at most this many times. */
#define HAND_OFF_ROUNDS 2
/* The same for a small capture that can end as HandedOff. A round empties it unless a balancer
 * happens to look in the second that the slowest table takes, so it is worth repeating. */
#define SMALL_CAPTURE_ROUNDS 5
/* A round takes about a second, in which the balancer returns about a fifth of the tables. So with
 * less than one in this many tables left, a further round would end with more. */
#define FEW_TABLES_DIVISOR 4
/* A capture with at most this many tables usually becomes empty before the balancer refills it. */
#define SMALL_CAPTURE_TABLES 100

void td_hand_off_begin_round(struct td_core *core)
{
	core->hand_off.begun = core->hand_off.rounds + 1;
}

void td_hand_off_observe_pass(struct td_core *core, const struct td_response *response)
{
	struct td_hand_off *hand_off = &core->hand_off;
	bool ends_round = hand_off->begun > hand_off->rounds && response->covers_all;

	if (response->obstacle != TD_HAND_OFF_UNHINDERED)
		hand_off->obstacle = response->obstacle;
	if (core->state != TD_STATE_HANDING_OFF || !ends_round)
		return;
	hand_off->rounds++;
	hand_off->last_request_ms = core->polls[TD_REQUEST_MOVE].sent_ms;
	hand_off->ended_ms = core->clock.now_ms;
}

void td_hand_off_observe_tables(struct td_core *core, uint32_t tables)
{
	bool has_moved = core->state == TD_STATE_HANDING_OFF && core->last.moved_ms;

	if (!has_moved || tables <= core->counts.dispatchers)
		return;
	core->hand_off.returned += tables - core->counts.dispatchers;
	core->hand_off.returned_ms = core->clock.now_ms;
}

static bool is_in_round(const struct td_hand_off *hand_off)
{
	return !hand_off->rounds || hand_off->begun > hand_off->rounds;
}

/* True if the hand-off may end before the capture is empty or refilled. */
static bool is_large(const struct td_core *core)
{
	return core->initial.dispatchers > SMALL_CAPTURE_TABLES;
}

static bool has_few_tables(const struct td_core *core)
{
	return (uint64_t)core->counts.dispatchers * FEW_TABLES_DIVISOR < core->initial.dispatchers;
}

/* Returns the time by which the requested moves should show in the metrics. If TiCDC has accepted
 * moves and the metrics have shown no progress since, it allows MOVE_EFFECT_MS more. */
static int64_t effect_ms(const struct td_core *core)
{
	int64_t request_ms = core->hand_off.last_request_ms;
	bool awaits_moves =
		core->last.moved_ms >= request_ms && core->last.progress_ms <= request_ms;

	return core->hand_off.ended_ms + (awaits_moves ? MOVE_EFFECT_MS : 0);
}

/* True if TiCDC is moving tables back to the capture after the sidecar has moved them away. */
static bool is_refilling(const struct td_core *core)
{
	return core->hand_off.returned_ms > td_max_ms(effect_ms(core), core->last.progress_ms);
}

/* True if the table count has stopped falling after a round. A pause in slow moves looks the same,
 * so a pause counts only if waiting has little to gain, or if the balancer is already at work. */
static bool has_bottomed_out(const struct td_core *core)
{
	int64_t quiet_ms = td_max_ms(effect_ms(core), core->last.progress_ms);

	if (is_in_round(&core->hand_off))
		return false;
	if (is_refilling(core))
		return true;
	if (!is_large(core))
		return false;
	return (has_few_tables(core) || core->hand_off.returned) &&
	       td_observed_for(core, TD_REQUEST_COUNTS, quiet_ms, POLL_SLOW_MS);
}

/* True if further rounds may leave the capture without a table. Each can meet a sink that has only
 * just hung, so there must be time left to pause its changefeed. */
static bool is_worth_more_rounds(const struct td_core *core)
{
	bool keeps_tables = core->health.has_unfit_tables || core->skipped.cause != TD_SKIPPED_NONE;

	if (is_large(core) || keeps_tables || !td_core_gets_hand_off(core))
		return false;
	return td_desired_allows_pause(&core->desired, core->clock.now_ms + HAND_OFF_MS);
}

static bool is_last_round(const struct td_core *core)
{
	if (is_worth_more_rounds(core))
		return core->hand_off.rounds >= SMALL_CAPTURE_ROUNDS;
	return core->hand_off.rounds >= HAND_OFF_ROUNDS ||
	       (is_large(core) && core->hand_off.returned && has_few_tables(core));
}

static bool is_round_due(const struct td_core *core, int64_t quiet_ms)
{
	if (is_last_round(core))
		return false;
	if (core->hand_off.rounds >= HAND_OFF_ROUNDS)
		return td_observed_for(core, TD_REQUEST_COUNTS, quiet_ms, REFILL_MS);
	return has_bottomed_out(core) ||
	       td_observed_for(core, TD_REQUEST_COUNTS, quiet_ms, ROUND_PAUSE_MS);
}

/* The hand-off's times begin when the waits that come before any move are over. */
static bool has_had(const struct td_core *core, int64_t span_ms)
{
	return td_elapsed(core, td_max_ms(core->entered_ms, core->hand_off.waited_ms), span_ms);
}

/* True if the first round waits for a sink. Only with the pause off has the guard not done that. */
static bool awaits_sinks(const struct td_core *core)
{
	return !core->hand_off.begun && core->health.has_unproven_tables;
}

/* Reads the versions, and notes whether they rule the moves out. A list without a coordinator is
 * empty, and shows nothing. */
static void watch_versions(struct td_core *core)
{
	td_move_race_watch(core);
	if (td_move_race_allows(core))
		core->hand_off.is_withheld = false;
	else if (!core->peers.have_move_fix && core->peers.coordinator[0])
		core->hand_off.is_withheld = true;
}

static void move_tables(struct td_core *core)
{
	const struct td_hand_off *hand_off = &core->hand_off;
	int64_t quiet_ms = td_max_ms(core->last.progress_ms, hand_off->ended_ms);

	if (core->desired.hook_waits && core->counts.dispatchers)
		watch_versions(core);
	if (td_way_is_plain(core) || !td_move_race_allows(core)) {
		/* An empty pod waits only for this read. */
		td_poll_once_after(core, TD_REQUEST_COUNTS, core->entered_event);
		return;
	}
	/* While tables leave, read the metrics often, so that the pod stops at the lowest point. */
	if (hand_off->begun && !td_elapsed(core, quiet_ms, MOVE_EFFECT_MS))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_FAST_MS);
	if (awaits_sinks(core) || core->health.has_only_unfit_tables)
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, POLL_MEDIUM_MS);
	else if (is_in_round(hand_off))
		td_poll_every(core, TD_REQUEST_MOVE, BURST_MS);
	else if (is_round_due(core, quiet_ms))
		td_poll_every(core, TD_REQUEST_MOVE, 0);
}

bool td_hand_off_awaits_hook(const struct td_core *core)
{
	return core->desired.pod_terminating && !core->desired.hook_waits &&
	       !td_elapsed(core, core->desired.since_ms, HOOK_WAIT_MS);
}

/* True if the local capture must resign as TiCDC's coordinator before its tables move. */
static bool resigns_first(const struct td_core *core)
{
	return core->desired.hook_waits && td_core_is_coordinator(core) && core->peers.available;
}

void td_hand_off_run(struct td_core *core)
{
	if (td_steps_keep_pod(core))
		core->hand_off.waited_ms = core->clock.now_ms;
	if (resigns_first(core)) {
		td_resignation_request(core, RESIGN_MS);
		/* The moves begin as soon as the status shows that the capture has resigned. */
		td_poll_every(core, TD_REQUEST_STATUS,
			      td_resignation_poll_ms(core, STATUS_POLL_MS));
	}
	/* The guard withholds only the first round, and a pause may also begin after it. */
	if (td_steps_keep_pod(core))
		return;
	if (!resigns_first(core) || has_had(core, HAND_OFF_RESIGN_MS))
		move_tables(core);
}

bool td_hand_off_is_out_of_time(const struct td_core *core)
{
	return has_had(core, HAND_OFF_MS);
}

static bool is_left_out(const struct td_core *core)
{
	bool has_list = td_core_has_listed_changefeeds(core) &&
			!td_core_is_failing(core, TD_REQUEST_CHECKPOINTS);
	/* An election hides the versions for a moment, so watch_versions() decides for them. */
	bool is_plain_for_other_cause =
		td_way_is_plain(core) && core->way_cause != TD_WAY_CAUSE_OLD_VERSION;

	if (is_plain_for_other_cause || core->hand_off.is_withheld)
		return true;
	return has_list && core->health.has_only_unfit_tables && !core->health.has_paused_tables;
}

bool td_hand_off_is_over(const struct td_core *core)
{
	bool has_no_tables = td_core_is_fresh(core, TD_REQUEST_COUNTS) && !core->counts.dispatchers;
	bool is_spent = is_last_round(core) && has_bottomed_out(core);
	int64_t progress_ms = td_max_ms(core->last.progress_ms, core->hand_off.waited_ms);
	bool may_pause = td_desired_allows_pause(&core->desired, core->clock.now_ms);

	if (!core->desired.hook_waits)
		return !td_hand_off_awaits_hook(core);
	/* The pause of a stuck move can be due after the hand-off's time. */
	if (td_core_needs(core, TD_NEEDS_TABLES_TO_CLOSE))
		return td_hand_off_is_out_of_time(core) && !may_pause;
	if (td_hand_off_is_out_of_time(core))
		return true;
	if (!resigns_first(core) && (has_no_tables || is_spent || is_left_out(core)))
		return true;
	return td_observed_for(core, TD_REQUEST_COUNTS, progress_ms, STUCK_MS);
}
