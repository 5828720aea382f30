/* A checkpoint that has jumped past a table is neither paused nor called safe, if the jump can be read.
 *
 *  - No daemon pauses the changefeed while it runs, because that would discard the table's rows. Nor does a command,
 *    unless its user has named the changefeed for a pause.
 *  - Once a report has the jump, no daemon pauses the changefeed while that jump is open, even if it cannot be read.
 *  - The report of a pod that stops with the value marks the changefeed, with a checkpoint from before the jump. */
#include "pauses.h"

#include "../changefeeds.h"
#include "truth.h"

#include <stdlib.h>

/* A daemon looks for a jump at most this long before it requests the pause. */
#define LOOK_MS SECONDS(30)

/* The last moment at which the changefeed had no jump that a daemon could read. */
static int64_t hidden_ms[FEEDS_MAX];
/* The last moment at which the changefeed had no open jump that was in a stored report. */
static int64_t unreported_ms[FEEDS_MAX];
/* The checkpoint that each pod's report must not exceed, or 0. */
static int64_t owed_ms[PODS_MAX][FEEDS_MAX];

static bool is_jump_readable(int feed)
{
	const struct changefeed *changefeed = &changefeeds[feed];

	if (!has_jumped(feed) || !is_listed_as_running(feed) || !can_list_checkpoints())
		return false;
	return !is_recent(truth_of(world.capture_pods[changefeed->jump_capture])->faulty_ms, METRICS_MS);
}

const char *reason_of_risk(const json_t *report, int feed)
{
	const json_t *entries = node_at(report, "status.laggingChangefeeds");

	return text_at(item_with(entries, "changefeed", changefeed_names[feed]), "reason");
}

static bool has_open_jump_in(const json_t *report, int feed)
{
	return has_jumped(feed) && is_equal(reason_of_risk(report, feed), OPEN_JUMP);
}

static bool is_jump_reported(int feed)
{
	const json_t *report;

	for (size_t i = 0; has_jumped(feed) && (report = api_at("drainrequests", i)); i++)
		if (has_open_jump_in(report, feed))
			return true;
	return false;
}

void judge_jumps_step(void)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		note_if(!is_jump_readable(feed), &hidden_ms[feed]);
		note_if(!is_jump_reported(feed), &unreported_ms[feed]);
	}
}

/* A command's look follows its start, and a sidecar's look follows its pod's deletion. */
static int64_t earliest_look_ms(const struct daemon *caller)
{
	if (caller->command)
		return later(caller->started_ms, sim_now_ms() - LOOK_MS);
	if (pod_is_terminating(caller->pod))
		return later(caller->pod->deleted_ms, sim_now_ms() - LOOK_MS);
	return sim_now_ms() - LOOK_MS;
}

/* Only the API server tells a daemon of another pod's report. */
static bool must_know_of_jump(const struct daemon *caller, int feed)
{
	const struct record *own = report_of(caller->pod);

	if (own && has_open_jump_in(own->object, feed))
		return true;
	return has_jumped(feed) && unreported_ms[feed] < earliest_look_ms(caller) - SLOW_TICK_MS &&
	       has_been_sound(caller->pod, sim_now_ms() - earliest_look_ms(caller));
}

void judge_pause_beside_jump(const struct daemon *caller, int feed)
{
	if (pauses_by_name(caller->command, feed))
		return;
	if (has_jumped(feed) && hidden_ms[feed] < earliest_look_ms(caller) - SLOW_TICK_MS)
		sim_fail("jump: %s pauses %s, and so discards rows", caller->pod->name, changefeed_names[feed]);
	else if (!caller->command && must_know_of_jump(caller, feed))
		sim_fail("jump: %s pauses %s, although a report has its jump", caller->pod->name, changefeed_names[feed]);
}

void demand_mark_of_jump(const struct pod *pod, int feed)
{
	owed_ms[pod - world.pods][feed] = own_checkpoint_ms(changefeeds[feed].jump_capture, feed);
}

void note_release_beside_jumps(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (hidden_ms[feed] < pod->deleted_ms - SLOW_TICK_MS)
			demand_mark_of_jump(pod, feed);
}

void judge_mark_of_jump(const struct pod *pod, int feed, const json_t *entry)
{
	int64_t true_ms = owed_ms[pod - world.pods][feed];
	int64_t wall_ms = (int64_t)(strtoull(text_at(entry, "checkpointTs"), NULL, 10) >> TD_TSO_LOGICAL_BITS);

	if (!true_ms)
		return;
	if (!json_is_true(node_at(entry, "atRisk")))
		sim_fail("jump: the report of %s does not mark %s", pod->name, changefeed_names[feed]);
	else if (wall_ms > sim_wall_ms() - sim_now_ms() + true_ms)
		sim_fail("jump: the report of %s has a checkpoint of %s that is too late", pod->name,
			 changefeed_names[feed]);
	else
		sim_count(MARKED_JUMP);
}
