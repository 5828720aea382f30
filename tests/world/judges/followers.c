/* A drain costs a new table no rows (new_tables.h has that loss).
 *
 *  - No drain begins while a maintainer in the pod has a table there that could have left before it, unless the sidecar
 *    has tried for 10 s, or for half of its time.
 *  - Beside new tables, no try excuses such a drain, and a terminating pod may then stop with its work.
 *  - The report marks each changefeed that has lost rows so, and none that has created no table. */
#include "../changefeeds.h"
#include "../new_tables.h"
#include "../ticdc_call.h"
#include "truth.h"

#include <stdlib.h>

#define TRY_MS SECONDS(10)
#define SLACK_MS SECOND
#define HEALTHY_MS SECONDS(7) /* a list that is 3 s old can show such a lag as 10 s */

static struct tries {
	int64_t first_ms;	    /* when a sidecar first sent a table of the capture ahead, or 0 */
	int64_t requested_ms;	    /* since when a request has been open without a break, until the pod's deletion, or 0 */
	int64_t sick_ms[FEEDS_MAX]; /* when the changefeed last lagged, or had a jump */
} tries[CAPTURES_MAX];

void followers_note_move(const struct pod *pod)
{
	if (!tries[pod->capture].first_ms)
		tries[pod->capture].first_ms = sim_now_ms();
	sim_count(MOVE_BEFORE_MAINTAINER);
}

static bool has_open_request(const struct pod *pod)
{
	const struct record *record;

	for (int i = 0; (record = record_at(i)); i++) {
		if (record->subject != pod || record->is_report || is_closed(record->object))
			continue;
		if (!json_is_true(node_at(record->object, "spec.dryRun")))
			return true;
	}
	return false;
}

static void observe_request(const struct pod *pod, struct tries *own)
{
	if (!has_open_request(pod))
		own->requested_ms = 0;
	else if (!own->requested_ms)
		own->requested_ms = sim_now_ms();
}

void followers_observe(const struct pod *pod)
{
	if (capture_runs(pod->capture) && !pod_is_terminating(pod))
		observe_request(pod, &tries[pod->capture]);
	for (int feed = 0; feed < FEEDS && capture_runs(pod->capture); feed++) {
		/* A reported jump counts until a read of all captures shows that it has ended. */
		bool may_have_jump = has_jumped(feed) || (changefeeds[feed].has_had_jump && has_unreadable_capture());
		bool is_sick = !is_recent(world.checkpoint_ms[feed], HEALTHY_MS) || may_have_jump;

		note_if(is_sick, &tries[pod->capture].sick_ms[feed]);
	}
}

/* True if a table that can move has been in the pod, with its maintainer, since before this time. */
static bool has_follower(const struct pod *pod, int feed, int64_t since_ms)
{
	const struct piece *maintainer = piece_of(feed, 0);

	if (maintainer->at != pod->capture || maintainer->move_ms >= since_ms || is_paused(feed))
		return false;
	for (int number = 1; number <= TABLES; number++) {
		const struct piece *table = piece_of(feed, number);
		bool rests = table->at == pod->capture && table->to == NOBODY && table->move_ms < since_ms;

		if (rests && !is_split_piece(&world.ticdc.feeds[feed], number))
			return new_tables[feed].created_ms < since_ms;
	}
	return false;
}

static bool is_creating_tables(const struct pod *pod, int64_t span_ms)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (new_tables[feed].executed_ddls[pod->capture] && is_recent(new_tables[feed].created_ms, span_ms))
			return true;
	return false;
}

/* The sidecar's first request can precede the first move that the judge sees, for example if TiCDC refuses its list. */
static bool has_tried_enough(const struct pod *pod)
{
	const struct truth *truth = truth_of(pod);
	int64_t first_ms = tries[pod->capture].first_ms;
	bool has_little_time = pod_is_terminating(pod) && truth->grace_end_ms - sim_now_ms() < SECONDS(60);
	bool was_hindered = is_recent(later(truth->stranded_ms, truth->blind_ms), TRY_MS + READ_MS);

	if (has_little_time || world.traits.has_drain_limit)
		return true;
	if (is_creating_tables(pod, SECONDS(3)))
		return false;
	return was_hindered || (first_ms && !is_recent(first_ms, TRY_MS - SLACK_MS));
}

void judge_drain_beside_followers(const struct pod *caller, const struct pod *pod, int64_t read_ms)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		bool was_sick = is_recent(tries[pod->capture].sick_ms[feed], READ_MS);

		if (!has_follower(pod, feed, read_ms))
			continue;
		if (was_sick || has_tried_enough(pod))
			sim_count("rows: a drain began with tables that follow their maintainer");
		else
			sim_fail("rows: %s drains %s, whose tables of %s will follow their maintainer", caller->name,
				 pod->name, changefeed_names[feed]);
	}
}

/* True if the terminating pod's tables have had their 10 s. The time of a request that the deletion has found open counts,
 * even if a lag has kept its tables from leaving. */
static bool have_tables_had_time(const struct pod *pod)
{
	int64_t requested_ms = tries[pod->capture].requested_ms;

	if (!is_recent(pod->deleted_ms, TRY_MS))
		return true;
	return pod_is_terminating(pod) && requested_ms && !is_recent(requested_ms, TRY_MS - SLOW_TICK_MS);
}

bool may_stop_for_new_tables(const struct pod *pod)
{
	if (world.ticdc.arch != NATIVE || is_draining(pod) || !have_tables_had_time(pod))
		return false;
	return is_creating_tables(pod, TRY_MS + READ_MS);
}

void judge_mark_of_new_table(const struct pod *pod, int feed, const json_t *entry)
{
	int64_t lost_after_ms = new_tables[feed].lost_after_ms[pod->capture];
	int64_t marked_wall_ms = (int64_t)(strtoull(text_at(entry, "checkpointTs"), NULL, 10) >> TD_TSO_LOGICAL_BITS);
	bool is_marked = json_is_true(node_at(entry, "atRisk"));
	bool had_ddl = new_tables[feed].created_ms || world.traits.ddls || world.has_had_ddls;

	if (is_equal(text_at(entry, "reason"), "NewTable") && !had_ddl)
		sim_fail("rows: the report of %s marks %s for a new table, and it had no DDL", pod->name,
			 changefeed_names[feed]);
	if (!lost_after_ms || !truth_of(pod)->ending.was_proven || has_unreadable_capture())
		return;
	if (!is_marked)
		sim_fail("rows: a table followed its maintainer off %s beside a CREATE TABLE, and %s is not marked",
			 pod->name, changefeed_names[feed]);
	else if (marked_wall_ms > to_wall_ms(lost_after_ms))
		sim_fail("rows: the report of %s marks %s with a checkpoint from after the drain", pod->name,
			 changefeed_names[feed]);
	else
		sim_count("report: it marked a changefeed whose follower met a new table");
}
