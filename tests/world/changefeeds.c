/* Implements changefeeds.h. The names in parentheses are functions of TiCDC. */
#include "changefeeds.h"
#include "judges/pauses.h"
#include "replays.h"
#include "ticdc_call.h"

#include <string.h>

#define HUNG_COMMIT_MS SECONDS(120)
#define CLIENT_PATIENCE_MS SECONDS(3)
#define RESIGNATION_MS SECONDS(2)
/* The maintainer that a repeated stop message creates can outlast the pause by this much (NewMaintainerForRemove). */
#define REMOVER_MS 2500
#define GC_TICK_MS SECONDS(60)

struct changefeed changefeeds[FEEDS_MAX];
struct pause_faults pause_faults;

static int64_t resigned_ms = LONG_AGO;

static void note_fault(int feed, const char *fault)
{
	sim_count(fault);
	sim_trace("TiCDC", "* %s: %s", changefeed_names[feed], fault);
}

/* ---- what TiCDC shows ---- */

/* The old coordinator still serves requests while its successor reads etcd. */
bool is_coordinator_resigning(void)
{
	bool has_successor = cluster_has_coordinator() && sim_now_ms() >= world.ticdc.ready_ms;

	return !has_successor && sim_now_ms() < resigned_ms + RESIGNATION_MS;
}

/* Each handler of api/v2/changefeed.go begins with this check (isInitialized). */
bool is_coordinator_starting(void)
{
	if (world.ticdc.arch == CLASSIC)
		return false;
	return sim_now_ms() < world.ticdc.ready_ms && !is_coordinator_resigning();
}

bool is_listed_as_running(int feed)
{
	return !changefeeds[feed].is_removed && !changefeeds[feed].is_shown_stopped;
}

uint64_t shown_checkpoint_tso(int feed)
{
	return changefeeds[feed].has_lost_checkpoint ? 1 : to_tso(reported_checkpoint_ms(feed));
}

bool has_running_maintainer(int feed)
{
	return capture_runs(piece_of(feed, 0)->at);
}

/* The coordinator that takes a pause forgets the maintainer's place (StopByChangefeedID). Its successor finds a
 * maintainer that has missed the pause (finishBootstrap). */
bool is_shown_assigned(int feed)
{
	if (is_coordinator_resigning() && changefeeds[feed].paused_ms >= resigned_ms)
		return false;
	return piece_of(feed, 0)->at != NOBODY && !is_paused(feed);
}

/* A maintainer gives each capture a dispatcher manager, also if that has no table. */
bool has_manager_on(int feed, int capture)
{
	if (world.ticdc.arch == CLASSIC)
		return false;
	for (int number = 0; number <= TABLES; number++)
		if (piece_of(feed, number)->at == capture)
			return true;
	if (ticdc_is_opening(&world.ticdc, capture, feed))
		return false;
	return changefeeds[feed].has_stray_manager[capture] || (has_running_maintainer(feed) && !is_paused(feed));
}

bool is_sink_unreachable(int feed)
{
	return has_sick_downstream(feed) && sim_now_ms() < pause_faults.sink_unreachable_until_ms;
}

/* ---- jumps ---- */

void changefeed_jump_to(int feed, int capture, int64_t to_ms)
{
	changefeeds[feed].has_had_jump = true;
	changefeeds[feed].jump_capture = capture;
	world.checkpoint_ms[feed] = to_ms;
}

/* The maintainer takes a stale copy of the capture's watermark, which lacks its hung tables, and then ignores the
 * lower, true values (collectComponentStatusWhenChanged, onHeartbeatRequest). */
void changefeed_jump(int feed, int capture)
{
	changefeed_jump_to(feed, capture, sim_now_ms() - SECONDS(2));
	note_fault(feed, "ticdc: a checkpoint jumped past a hung table");
}

bool has_jumped(int feed)
{
	int capture = changefeeds[feed].jump_capture;

	return changefeeds[feed].has_had_jump && capture_runs(capture) &&
	       own_checkpoint_ms(capture, feed) < world.checkpoint_ms[feed];
}

/* ---- requests ---- */

static bool has_hung_table(int feed)
{
	for (int number = 1; number <= TABLES; number++)
		if (piece_of(feed, number)->cannot_close)
			return true;
	return false;
}

static int64_t end_of_hangs_ms(int feed)
{
	int64_t end_ms = world.sink_blocked_until_ms;

	for (int number = 1; number <= TABLES; number++) {
		const struct piece *table = piece_of(feed, number);

		if (!table->cannot_close || table->at == NOBODY)
			continue;
		end_ms = later(end_ms, world.capture_pods[table->at]->trouble_until_ms[TROUBLE_SINK_HUNG]);
		end_ms = later(end_ms, world.capture_pods[table->at]->trouble_until_ms[TROUBLE_BACKLOG]);
	}
	return end_ms;
}

/* A COMMIT ignores its cancellation (execDMLWithMaxRetries), and a second pause does not hasten it. */
static void begin_closing(int feed)
{
	struct changefeed *changefeed = &changefeeds[feed];

	changefeed->healthy_close_ms = sim_now_ms() + sim_range(200, SECONDS(2));
	if (!is_paused(feed))
		changefeed->hung_close_ms = sim_now_ms() + sim_range(SECOND, sim_chance(600) ? SECONDS(10) : HUNG_COMMIT_MS);
	changefeed->finished_ms = NEVER;
	world.ticdc.feeds[feed].is_paused = true;
}

static void record_intervention(int feed, int64_t end_ms)
{
	if (world.ticdc.arch != CLASSIC && world.ticdc.coordinator != NOBODY)
		changefeeds[feed].intervention_ms[world.ticdc.coordinator] = end_ms;
}

/* PauseChangefeed accepts any state, and writes to etcd without checking that it still leads. */
static int64_t store_pause(int feed)
{
	struct changefeed *changefeed = &changefeeds[feed];

	if (pause_faults.resigns_at_next_pause)
		cluster_change_coordinator();
	pause_faults.resigns_at_next_pause = false;
	changefeed->is_stored_stopped = changefeed->is_shown_stopped = true;
	changefeed->paused_ms = sim_now_ms();
	if (is_coordinator_resigning()) {
		note_fault(feed, MISSED_PAUSE);
		return HUNG_COMMIT_MS;
	}
	begin_closing(feed);
	if (has_hung_table(feed) && pause_faults.hangs_outlast_pauses)
		return later(changefeed->healthy_close_ms, end_of_hangs_ms(feed)) - sim_now_ms();
	return later(changefeed->healthy_close_ms, has_hung_table(feed) ? changefeed->hung_close_ms : 0) - sim_now_ms();
}

int64_t changefeed_pause(int feed)
{
	bool is_second_pause = changefeeds[feed].is_shown_stopped;
	int64_t wait_ms = store_pause(feed);

	/* A request whose client has left is recorded as failed. This model takes that for any slow pause. */
	if (is_second_pause && wait_ms < CLIENT_PATIENCE_MS)
		record_intervention(feed, sim_now_ms() + wait_ms);
	return wait_ms;
}

void changefeed_resume(int feed)
{
	struct changefeed *changefeed = &changefeeds[feed];

	changefeed->has_second_maintainer |= has_running_maintainer(feed) && !is_paused(feed);
	changefeed->is_stored_stopped = changefeed->is_shown_stopped = false;
	changefeed->is_paused_by_user = false;
	/* The API refuses the resume of a lost checkpoint, so a simulated user has cured that first. */
	changefeed->has_lost_checkpoint = changefeed->has_failed = false;
	record_intervention(feed, sim_now_ms());
	replays_note_resume(feed);
	sim_trace("TiCDC", "* %s is resumed", changefeed_names[feed]);
}

/* ResumeChangefeed returns between its write to etcd and the update of its memory. */
void changefeed_cut_resume_off(int feed)
{
	changefeeds[feed].is_stored_stopped = false;
	note_fault(feed, CUT_OFF_RESUME);
}

void changefeed_remove(int feed)
{
	begin_closing(feed);
	changefeeds[feed].is_removed = true;
}

void changefeed_create(int feed)
{
	changefeeds[feed] = (struct changefeed){.generation = changefeeds[feed].generation + 1, .finished_ms = NEVER};
}

/* ---- elections ---- */

void changefeeds_note_resignation(void)
{
	resigned_ms = sim_now_ms();
}

/* A stopped changefeed gets no new maintainer (AddStoppedChangefeed), so nothing removes its dispatcher managers. */
static void stop_without_maintainer(int feed)
{
	begin_closing(feed);
	for (int capture = 0; capture < world.ticdc.capture_count; capture++)
		changefeeds[feed].has_stray_manager[capture] = true;
}

/* A new coordinator takes the state from etcd, and the checkpoint from any maintainer (finishBootstrap). */
void changefeeds_note_election(void)
{
	if (pause_faults.next_bootstrap_ms)
		world.ticdc.ready_ms = sim_now_ms() + pause_faults.next_bootstrap_ms;
	pause_faults.next_bootstrap_ms = 0;
	replays_note_election();
	for (int feed = 0; feed < FEEDS; feed++) {
		struct changefeed *changefeed = &changefeeds[feed];
		bool is_finishing = !has_hung_table(feed) && sim_now_ms() - REMOVER_MS < changefeed->finished_ms;
		bool meets_remover = changefeed->has_remover && has_running_maintainer(feed);

		if (changefeed->has_failed)
			continue;
		changefeed->is_shown_stopped = changefeed->is_stored_stopped;
		changefeed->is_paused_by_user &= changefeed->is_stored_stopped;
		changefeed->has_lost_checkpoint = false;
		if (changefeed->is_stored_stopped)
			changefeed->has_lost_checkpoint = meets_remover || (is_finishing && sim_chance(500));
		if (changefeed->has_lost_checkpoint)
			note_fault(feed, LOST_CHECKPOINT);
		if (changefeed->is_stored_stopped && !is_paused(feed) && !has_running_maintainer(feed))
			stop_without_maintainer(feed);
	}
}

/* ---- time ---- */

static void give_managers_to_new_captures(int feed)
{
	for (int capture = 0; capture < world.ticdc.capture_count; capture++) {
		const struct capture *model = &world.ticdc.captures[capture];
		bool joins_now = model->runs && !model->listed && model->list_ms <= sim_now_ms();

		if (!joins_now || !sim_chance(500))
			continue;
		changefeeds[feed].has_stray_manager[capture] = true;
		world.stray_managers++;
		note_fault(feed, STRAY_MANAGER);
	}
}

/* A pause that has no maintainer gets one in the coordinator's process (stopChangefeed, OnNodeRemove). */
static void place_remover(int feed)
{
	struct piece *maintainer = piece_of(feed, 0);

	if (maintainer->at != NOBODY || !cluster_has_coordinator())
		return;
	maintainer->at = world.ticdc.coordinator;
	changefeeds[feed].has_remover = true;
	sim_trace("TiCDC", "* capture-%d goes on closing %s", maintainer->at, changefeed_names[feed]);
}

static bool is_coordinator_terminating(void)
{
	int coordinator = world.ticdc.coordinator;

	return coordinator != NOBODY && pod_is_terminating(world.capture_pods[coordinator]);
}

static void go_on_closing(int feed)
{
	struct changefeed *changefeed = &changefeeds[feed];
	bool have_hangs_ended = sim_now_ms() >= changefeed->hung_close_ms && !pause_faults.hangs_outlast_pauses;
	bool is_unfinished = sim_now_ms() < changefeed->healthy_close_ms;

	if (has_hung_table(feed) && is_coordinator_terminating())
		world.hung_close_ms = later(world.hung_close_ms, changefeed->hung_close_ms - sim_now_ms());
	piece_of(feed, 0)->cannot_close = is_unfinished;
	for (int number = 1; number <= TABLES && have_hangs_ended; number++)
		piece_of(feed, number)->cannot_close = false;
	for (int number = 0; number <= TABLES; number++)
		is_unfinished |= piece_of(feed, number)->at != NOBODY;
	if (is_unfinished) {
		place_remover(feed);
		give_managers_to_new_captures(feed);
		return;
	}
	changefeed->has_remover = false;
	changefeed->finished_ms = sim_now_ms();
	sim_trace("TiCDC", "* %s has closed", changefeed_names[feed]);
	if (changefeed->is_shown_stopped && sim_now_ms() - changefeed->paused_ms > SECONDS(30))
		sim_count(SLOW_PAUSE);
}

/* Each coordinator has its own ticker (coordinator.run). */
static void check_against_garbage_collection(int feed)
{
	struct changefeed *changefeed = &changefeeds[feed];

	if (!changefeed->has_lost_checkpoint || changefeed->has_failed || !cluster_has_coordinator())
		return;
	if (release_of(world.capture_pods[world.ticdc.coordinator]) <= 8 || sim_now_ms() < world.elected_ms + GC_TICK_MS)
		return;
	changefeed->has_failed = true;
	note_fault(feed, STORED_LOSS);
	judge_stored_loss(feed);
}

/* A resume starts nothing before the pause has finished (AddOperator). */
void changefeeds_tick(void)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		struct changefeed *changefeed = &changefeeds[feed];

		check_against_garbage_collection(feed);
		if (changefeed->finished_ms == NEVER) {
			go_on_closing(feed);
		} else if (is_paused(feed) && is_listed_as_running(feed)) {
			world.ticdc.feeds[feed].is_paused = false;
			memset(changefeed->has_stray_manager, 0, sizeof(changefeed->has_stray_manager));
		}
	}
	replays_tick();
}
