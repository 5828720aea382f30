/* Implements replays.h. The names in parentheses are those of TiCDC. */
#include "replays.h"
#include "changefeeds.h"

/* The state is `normal`, and the checkpoint stays where it is, for this long after a start. */
#define USUAL_SCAN_MS SECONDS(2)
#define CATCH_UP_STEP_MS (3 * (int64_t)SLOW_TICK_MS)

struct start starts[FEEDS_MAX];
struct replay_faults replay_faults;

static void note_start(int feed, const char *result)
{
	sim_count(result);
	sim_trace("TiCDC", "* %s: %s", changefeed_names[feed], result);
}

/* ---- requests and elections ---- */

void replays_note_resume(int feed)
{
	if (!world.traits.models_replays)
		return;
	starts[feed].is_due = true;
	starts[feed].clears_record = false;
	starts[feed].has_warning = false;
	world.ticdc.feeds[feed].retry_ms = 0;
}

void replays_rewind(int feed, int64_t to_ms)
{
	struct start *start = &starts[feed];
	void (*on_replay)(void) = replay_faults.on_replay;

	start->written_ms = later(start->written_ms, world.checkpoint_ms[feed]);
	if (!writes_to_kafka(feed))
		start->recorded_ms = later(start->recorded_ms, world.checkpoint_ms[feed]);
	if (start->true_start_ms == to_ms)
		start->true_start_ms = 0;
	start->is_replay_due = true;
	start->clears_record = true;
	start->catches_up = true;
	replication_rewind(feed, to_ms);
	sim_trace("TiCDC", "* %s is set back to %.1f", changefeed_names[feed], (double)to_ms / SECOND);
	replay_faults.on_replay = NULL;
	if (on_replay)
		on_replay();
}

/* The flag lives only in the coordinator's memory (isNew). */
void replays_note_election(void)
{
	for (int feed = 0; feed < FEEDS; feed++)
		starts[feed].clears_record = false;
}

/* ---- starts ---- */

static bool is_sink_read_only(int feed)
{
	return has_sick_downstream(feed) && !writes_to_kafka(feed) && sim_now_ms() < replay_faults.read_only_until_ms;
}

/* The maintainer leaves before any table runs, and the coordinator places another after its backoff. */
static void fail_to_start(int feed)
{
	starts[feed].has_warning = true;
	world.ticdc.feeds[feed].retry_ms = sim_now_ms() + sim_range(SECONDS(9), SECONDS(11));
	for (int number = 0; number <= TABLES; number++)
		piece_of(feed, number)->at = piece_of(feed, number)->to = NOBODY;
	note_start(feed, FAILED_START);
}

static void start_tables(int feed)
{
	struct start *start = &starts[feed];
	bool is_late;

	if (start->clears_record)
		start->recorded_ms = 0;
	is_late = start->recorded_ms > world.checkpoint_ms[feed];
	if (start->is_replay_due)
		note_start(feed, is_late ? LATE_START : TRUE_START);
	if (start->is_replay_due && !is_late)
		start->true_start_ms = world.checkpoint_ms[feed];
	start->is_due = start->is_replay_due = false;
	start->scanned_ms = sim_now_ms() + later(USUAL_SCAN_MS, replay_faults.scan_ms);
}

static void try_to_start(int feed)
{
	if (is_sink_read_only(feed))
		fail_to_start(feed);
	else
		start_tables(feed);
	starts[feed].clears_record = false;
}

void replays_tick(void)
{
	for (int feed = 0; feed < FEEDS && world.traits.models_replays; feed++) {
		if (sim_now_ms() >= world.ticdc.feeds[feed].retry_ms)
			starts[feed].has_warning = false;
		if (starts[feed].is_due && !is_paused(feed) && has_running_maintainer(feed))
			try_to_start(feed);
		if (awaits_first_rows(feed) || starts[feed].catches_up) {
			note_mishap(MISHAP_CHANGEFEED, 0);
			starts[feed].catches_up &= world.checkpoint_ms[feed] < sim_now_ms() - SECONDS(3);
		}
	}
}

/* ---- checkpoints ---- */

bool awaits_first_rows(int feed)
{
	return starts[feed].is_due || sim_now_ms() < starts[feed].scanned_ms;
}

int64_t replay_reach_ms(int feed, int64_t reached_ms)
{
	return starts[feed].catches_up ? td_min_ms(reached_ms, world.checkpoint_ms[feed] + CATCH_UP_STEP_MS) : reached_ms;
}
