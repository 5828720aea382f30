/* A terminating pod of the new architecture waits while TiKV holds a table. The table's move can make the checkpoint jump
 * past it, and the next move, stop or pause then loses rows. Waiting for the end of the hold loses none.
 *
 * So a sidecar that can read the hold neither pauses that changefeed, nor begins its pod's drain, nor releases its pod.
 * That duty has these bounds:
 *  - A hold shows only when it is 10 s old.
 *  - A hold of 120 s may be a hung puller, which the restart cures. A jump lifts that bound.
 *  - A pod waits for at most half of the time to its deadline.
 *
 * If TiCDC has lost or frozen its metric, no sidecar can tell a hold from a hung sink. The duty to wait is the same, unless
 * the automatic pause takes the changefeed. The price is that the pod may wait as long for any still checkpoint.
 *
 * A younger hold meets the drain, whose last table can make the checkpoint jump when the pod is already empty. The
 * replacement then sets off TiCDC's balancers, so a pod that stops during that hold must mark the changefeed.
 *
 * The other judges ask may_wait_for_tikv before they demand that a pod gets on. */
#include "../holds.h"
#include "../changefeeds.h"
#include "../replays.h"
#include "pauses.h"
#include "truth.h"

#define OLD_HOLD_MS SECONDS(120)
#define CATCH_UP_MS SECONDS(10)
#define VACANCY_MS SECONDS(12)	/* of the 15 s for which a pod waits for an absent metric */
#define RESERVE_MS SECONDS(30)	/* of the grace period, for TiCDC's own shutdown. At most a quarter */
#define SLACK_MS SECONDS(3)	/* the age of a sidecar's last list, and of the metric */
#define LATE_JUMP_MS SECONDS(3) /* a jump can follow the release of an empty pod by less than this */

/* Each time is the last moment at which it was so. */
static struct hold_history {
	int64_t unclear_ms;  /* no sidecar could be sure of a hold that it must wait for */
	int64_t possible_ms; /* a sidecar could take the changefeed for held, and wait */
} histories[FEEDS_MAX];

static int64_t exported_ms;   /* a process that responds had the metric */
static int64_t unreadable_ms; /* TiCDC could not list its checkpoints, or a capture was silent */

/* When each pod was released empty, although it had the time and the means to wait. 0 for any other pod. */
static int64_t free_release_ms[PODS_MAX];

/* ---- what a sidecar can read ---- */

static bool is_metric_exported(void)
{
	const struct pod *pod = log_coordinator_pod();

	return pod && !hides_metrics(pod) && !is_resolved_metric_broken();
}

static bool does_exporter_fail(void)
{
	return log_coordinator_pod() && has_trouble(log_coordinator_pod(), TROUBLE_METRICS_FAIL);
}

/* The metric also stands still beside such a process, so it proves no hold then. */
bool has_unreadable_capture(void)
{
	FOR_EACH_POD (pod) {
		bool is_listed_capture = pod->capture != NOBODY && world.ticdc.captures[pod->capture].listed;

		if (is_listed_capture && (hides_metrics(pod) || pod->node_lost_ms != NEVER))
			return true;
	}
	return false;
}

static bool runs(int feed)
{
	return world.ticdc.arch != CLASSIC && is_listed_as_running(feed) && !is_paused(feed);
}

static bool may_be_taken_by_pause(int feed)
{
	int64_t limit_ms = SECONDS(PAUSE_VALUE_S) - SLOW_TICK_MS;

	return !world.traits.has_pause_off && !has_jumped(feed) && !is_recent(world.checkpoint_ms[feed], limit_ms);
}

static bool has_reason_to_suspect_hold(int feed)
{
	if (is_resolved_metric_broken())
		return !may_be_taken_by_pause(feed);
	return is_recent(exported_ms, VACANCY_MS);
}

/* A checkpoint that is older than the hold shows a sick sink, which gets no wait. */
static bool is_clear_hold(int feed)
{
	int64_t held_ms = oldest_hold_ms(feed);
	int64_t checkpoint_ms = world.checkpoint_ms[feed];

	if (!runs(feed) || checkpoint_ms < held_ms || is_recent(checkpoint_ms, STILL_MS + SLACK_MS))
		return false;
	if (!can_list_checkpoints() || !has_reason_to_suspect_hold(feed) || has_unreadable_capture())
		return false;
	return is_recent(held_ms, OLD_HOLD_MS - SLACK_MS) || has_jumped(feed);
}

/* TiKV also delivers no rows until a resumed changefeed has scanned its tables, and no metric tells that from a hold. */
static bool may_seem_held(int feed)
{
	bool hides_cause = awaits_first_rows(feed) || is_resolved_metric_broken() || does_exporter_fail();
	int64_t held_ms = hides_cause ? world.checkpoint_ms[feed] : oldest_hold_ms(feed);

	if (!runs(feed) || is_recent(held_ms, STILL_MS - SLACK_MS))
		return false;
	return is_recent(held_ms, OLD_HOLD_MS + SLACK_MS) || has_jumped(feed);
}

static void demand_marks_of_provoked_jumps(const struct pod *pod)
{
	int64_t released_ms = free_release_ms[pod - world.pods];

	if (!released_ms || !is_recent(released_ms, LATE_JUMP_MS))
		return;
	for (int feed = 0; feed < FEEDS; feed++)
		if (runs(feed) && has_provoked_jump(pod->capture, feed))
			demand_mark_of_jump(pod, feed);
}

void judge_holds_step(void)
{
	FOR_EACH_POD (pod)
		demand_marks_of_provoked_jumps(pod);
	note_if(!can_list_checkpoints() || has_unreadable_capture(), &unreadable_ms);
	note_if(is_metric_exported(), &exported_ms);
	for (int feed = 0; feed < FEEDS; feed++) {
		note_if(!is_clear_hold(feed), &histories[feed].unclear_ms);
		note_if(may_seem_held(feed), &histories[feed].possible_ms);
	}
}

/* ---- the pod's time ---- */

static int64_t half_time_ms(const struct pod *pod)
{
	int64_t deadline_ms = truth_of(pod)->grace_end_ms - td_min_ms(RESERVE_MS, pod->grace_ms / 4);
	int64_t limit_ms = SECONDS(world.traits.drain_limit_s);

	if (world.traits.has_drain_limit)
		deadline_ms = td_min_ms(deadline_ms, truth_of(pod)->wanted_ms + limit_ms);
	return pod->deleted_ms + (deadline_ms - pod->deleted_ms) / 2;
}

static bool has_known_deadline(const struct pod *pod)
{
	return pod_is_terminating(pod) && truth_of(pod)->grace_end_ms != NEVER;
}

bool may_wait_for_tikv(const struct pod *pod)
{
	if (!has_known_deadline(pod) || sim_now_ms() > half_time_ms(pod) + SLACK_MS)
		return false;
	for (int feed = 0; feed < FEEDS; feed++)
		if (histories[feed].possible_ms && is_recent(histories[feed].possible_ms, CATCH_UP_MS + SLACK_MS))
			return true;
	return false;
}

/* ---- the rules ---- */

/* A sidecar looks when its pod is deleted, and then again and again. A drain for a request has begun without that look. */
static int64_t last_look_ms(const struct pod *pod)
{
	int64_t read_ms = sim_now_ms() - READ_MS;

	return truth_of(pod)->is_requested ? read_ms : later(pod->deleted_ms, read_ms);
}

static bool must_wait(const struct pod *pod, int feed)
{
	bool is_hindered = !has_watched(pod, READ_MS) || is_recent(truth_of(pod)->faulty_ms, METRICS_MS);

	if (!has_known_deadline(pod) || is_hindered || pod->deleted_ms > last_look_ms(pod))
		return false;
	if (sim_now_ms() >= half_time_ms(pod) - SLACK_MS || !is_clear_hold(feed))
		return false;
	return !is_listed("a-checkpoint-jumps-before-a-pause", histories[feed].unclear_ms >= last_look_ms(pod));
}

static void judge_pods_work(const struct pod *pod, const char *action)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (holds_work_of(pod, feed) && must_wait(pod, feed))
			sim_fail("hold: %s %s while TiKV holds a table of %s", pod->name, action, changefeed_names[feed]);
}

void judge_drain_beside_holds(const struct pod *caller, const struct pod *pod)
{
	if (caller == pod)
		judge_pods_work(pod, "begins its drain");
}

/* A classic pod does not wait. Scripts demand that it has moved its healthy tables, which other faults can prevent. */
static void count_classic_stop(const struct pod *pod)
{
	bool is_beside_hold = false;
	bool has_healthy_table = false;

	for (int feed = 0; feed < FEEDS; feed++) {
		is_beside_hold |= has_held_table(feed);
		for (int number = 1; number <= TABLES; number++)
			has_healthy_table |= piece_of(feed, number)->at == pod->capture && !is_table_held(feed, number);
	}
	if (is_beside_hold && holds_work(pod))
		sim_count(has_healthy_table ? HEALTHY_TABLES_STAYED : ONLY_HELD_TABLES_STAYED);
}

static bool could_have_waited(const struct pod *pod)
{
	if (!has_known_deadline(pod) || sim_now_ms() >= half_time_ms(pod) - SLACK_MS)
		return false;
	return has_watched(pod, READ_MS) && !is_recent(truth_of(pod)->faulty_ms, METRICS_MS) &&
	       !is_recent(unreadable_ms, READ_MS);
}

void judge_release_beside_holds(const struct pod *pod)
{
	if (capture_runs(pod->capture) && !holds_work(pod) && could_have_waited(pod))
		free_release_ms[pod - world.pods] = sim_now_ms();
	demand_marks_of_provoked_jumps(pod);
	if (world.ticdc.arch == CLASSIC)
		count_classic_stop(pod);
	judge_pods_work(pod, "stops");
}

void judge_pause_beside_hold(const struct pod *pod, int feed)
{
	if (must_wait(pod, feed))
		sim_fail("hold: %s pauses %s while TiKV holds a table of it", pod->name, changefeed_names[feed]);
}
