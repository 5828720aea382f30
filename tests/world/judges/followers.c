/* A drain costs a new table no rows (new_tables.h has that loss).
 *
 *  - No drain begins while a maintainer in the pod has a table there that the last read could show.
 *  - The pod may stop with its work once the sidecar has tried to move such tables for 10 s, or for half of its time.
 *  - Beside new tables, it may do so when they have had 10 s. */
#include "../new_tables.h"
#include "../ticdc_call.h"
#include "truth.h"

#define TRY_MS SECONDS(10)
#define SLACK_MS SECOND

static struct tries {
	int64_t first_ms[FEEDS_MAX]; /* when a sidecar first sent a table of the changefeed ahead, or 0 */
	int64_t requested_ms;	     /* since when a request has been open without a break, until the pod's deletion, or 0 */
	int64_t follower_ms;	     /* when the capture last had a table beside its maintainer, or 0 */
} tries[CAPTURES_MAX];

void followers_note_move(const struct pod *pod, int feed)
{
	if (!tries[pod->capture].first_ms[feed])
		tries[pod->capture].first_ms[feed] = sim_now_ms();
	sim_count(MOVE_BEFORE_MAINTAINER);
}

int64_t first_move_ms(const struct pod *pod, int feed)
{
	return tries[pod->capture].first_ms[feed];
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

/* A move ends with the first tick from its time on, so no earlier read can show that. */
static int64_t landed_ms(const struct piece *table)
{
	return table->move_ms == NEVER ? NEVER : (table->move_ms + TICK_MS - 1) / TICK_MS * TICK_MS;
}

/* True if a table has been in the pod, with its maintainer, since before this time. */
static bool has_follower(const struct pod *pod, int feed, int64_t since_ms)
{
	const struct piece *maintainer = piece_of(feed, 0);

	if (maintainer->at != pod->capture || maintainer->move_ms >= since_ms || is_paused(feed))
		return false;
	for (int number = 1; number <= TABLES; number++) {
		const struct piece *table = piece_of(feed, number);
		int64_t arrived_ms = later(landed_ms(table), new_tables[feed].placed_ms[number]);

		if (table->at == pod->capture && table->to == NOBODY && arrived_ms < since_ms)
			return true;
	}
	return false;
}

void followers_observe(const struct pod *pod)
{
	struct tries *own = &tries[pod->capture];

	if (!pod_is_terminating(pod))
		observe_request(pod, own);
	for (int feed = 0; feed < FEEDS; feed++)
		note_if(has_follower(pod, feed, NEVER), &own->follower_ms);
}

void judge_drain_beside_followers(const struct pod *caller, const struct pod *pod, int64_t read_ms)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (has_follower(pod, feed, read_ms))
			sim_fail("rows: %s drains %s, whose tables of %s will follow their maintainer", caller->name,
				 pod->name, changefeed_names[feed]);
}

/* ---- plain stops ---- */

static bool is_creating_tables(const struct pod *pod, int64_t span_ms)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (new_tables[feed].executed_ddls[pod->capture] && is_recent(new_tables[feed].created_ms, span_ms))
			return true;
	return false;
}

static bool has_tried_for(const struct pod *pod, int64_t span_ms)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (first_move_ms(pod, feed) && !is_recent(first_move_ms(pod, feed), span_ms))
			return true;
	return false;
}

/* The sidecar's first request can precede the first move that the judge sees, for example if TiCDC refuses its list. */
bool may_stop_for_followers(const struct pod *pod)
{
	const struct truth *truth = truth_of(pod);
	int64_t follower_ms = tries[pod->capture].follower_ms;
	bool has_little_time = pod_is_terminating(pod) && truth->grace_end_ms - sim_now_ms() < SECONDS(60);
	bool was_hindered = is_recent(later(truth->stranded_ms, truth->blind_ms), TRY_MS + READ_MS);

	if (!follower_ms || !is_recent(follower_ms, READ_MS))
		return false;
	if (has_little_time || world.traits.has_drain_limit)
		return true;
	if (is_recent(truth->wanted_ms, TRY_MS - SLACK_MS))
		return false;
	return was_hindered || has_tried_for(pod, TRY_MS - SLACK_MS);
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
	return have_tables_had_time(pod) && is_creating_tables(pod, TRY_MS + READ_MS);
}
