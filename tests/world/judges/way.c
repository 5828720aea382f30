/* A drain of the new architecture begins only with all of its protections, and a pod stops plainly only if one is lacking.
 *
 * No drain begins beside a running storage sink, or beside a changefeed that lags and is not paused. followers.c has the
 * same rule for the tables that must leave first. A plain stop needs one of these causes:
 *  - A running changefeed lags or has jumped, and the pod's sidecar could not pause it.
 *  - A running changefeed has a storage sink.
 *  - The pod has the maintainer and tables of a changefeed with split tables.
 *  - The lists, the details or the pod's metrics have been unreadable for a minute.
 *  - Tables have not left before their maintainer, although they have had their time.
 *  - With TLS, the moves of a rolling restart could leave too many connections. */
#include "../changefeeds.h"
#include "pauses.h"
#include "truth.h"

#define LIST_AGE_MS SECONDS(4) /* a drain begins with a list that is at most 3 s old */
#define UNREAD_MS SECONDS(58)  /* of the documented minute */
#define CONNECTIONS_OF_MOVE 2
#define MANY_CONNECTIONS 400 /* half of what connections.h allows, because pods stop and start together */

/* Each time is the last moment at which it was so. */
static int64_t running_ms[FEEDS_MAX], stopped_ms[FEEDS_MAX];
static int64_t jumped_ms[FEEDS_MAX]; /* or 0 */
static struct way_history {
	int64_t readable_ms; /* a sidecar could read all that the pod's drain needs */
	int64_t split_ms;    /* it had the maintainer and tables of a changefeed with split tables, or 0 */
} histories[PODS_MAX];

static struct way_history *history_of(const struct pod *pod)
{
	return &histories[pod - world.pods];
}

/* ---- observing ---- */

static bool is_stopped(int feed)
{
	return is_paused(feed) || !is_listed_as_running(feed);
}

static bool can_read_changefeeds(void)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (pause_faults.hangs_reads_of[feed] && is_listed_as_running(feed))
			return false;
	return can_list_checkpoints();
}

bool may_await_reads(const struct pod *pod)
{
	return is_recent(truth_of(pod)->faulty_ms, METRICS_MS) || pod->flaw != FLAW_NONE || !can_read_changefeeds();
}

static bool maintains_split_tables(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		bool is_maintained = piece_of(feed, 0)->at == pod->capture && !is_paused(feed);

		if (world.ticdc.feeds[feed].split_tables && is_maintained && holds_table_of(pod, feed))
			return true;
	}
	return false;
}

void way_observe(void)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		/* A reported jump counts until a read of all captures shows that it has ended. */
		bool may_have_jump = has_jumped(feed) || (changefeeds[feed].has_had_jump && has_unreadable_capture());

		note_if(!is_paused(feed) || is_listed_as_running(feed), &running_ms[feed]);
		note_if(is_stopped(feed), &stopped_ms[feed]);
		note_if(may_have_jump, &jumped_ms[feed]);
	}
	FOR_EACH_POD (pod) {
		if (!capture_runs(pod->capture))
			continue;
		note_if(!may_await_reads(pod), &history_of(pod)->readable_ms);
		note_if(maintains_split_tables(pod), &history_of(pod)->split_ms);
	}
}

/* ---- plain stops ---- */

static bool has_running_storage_sink(void)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (writes_to_storage(feed) && is_recent(running_ms[feed], READ_MS))
			return true;
	return false;
}

static bool has_unpaused_lag(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		if (!is_recent(running_ms[feed], READ_MS))
			continue;
		if (jumped_ms[feed] && is_recent(jumped_ms[feed], READ_MS))
			return true;
		if (may_have_lagged(feed, READ_MS) && may_leave_unpaused(pod, feed))
			return true;
	}
	return false;
}

static bool have_reads_failed(const struct pod *pod)
{
	return !is_recent(later(history_of(pod)->readable_ms, truth_of(pod)->wanted_ms), UNREAD_MS);
}

static bool may_lack_connections(void)
{
	return world.traits.has_tls && FEEDS * TABLES * CONNECTIONS_OF_MOVE >= MANY_CONNECTIONS;
}

const char *find_cause_of_plain_stop(const struct pod *pod)
{
	int64_t split_ms = history_of(pod)->split_ms;

	if (world.ticdc.arch != NATIVE || !capture_runs(pod->capture) || is_draining(pod))
		return NULL;
	if (has_running_storage_sink())
		return PLAIN_FOR_STORAGE;
	if (split_ms && is_recent(split_ms, READ_MS))
		return PLAIN_FOR_SPLIT_TABLE;
	if (have_reads_failed(pod))
		return PLAIN_FOR_READS;
	if (has_unpaused_lag(pod))
		return PLAIN_FOR_LAG;
	if (is_listed("a-table-is-created-during-a-restart", may_stop_for_new_tables(pod)))
		return PLAIN_FOR_NEW_TABLES;
	if (may_stop_for_followers(pod))
		return PLAIN_FOR_FOLLOWERS;
	return may_lack_connections() ? PLAIN_FOR_CONNECTIONS : NULL;
}

/* ---- drains ---- */

/* True if the scans of the tables that have left first can explain the changefeed's lag. */
static bool may_lag_for_first_moves(const struct pod *pod, int feed)
{
	int64_t sent_ms = first_move_ms(pod, feed);

	return sent_ms && sent_ms <= clear_lag_began_ms(feed) + LIST_AGE_MS;
}

void judge_way_of_drain(const struct pod *caller, const struct pod *pod, int64_t read_ms)
{
	int64_t listed_ms = read_ms - LIST_AGE_MS;

	for (int feed = 0; feed < FEEDS; feed++) {
		if (is_stopped(feed) || stopped_ms[feed] >= listed_ms)
			continue;
		if (writes_to_storage(feed))
			sim_fail("way: %s drains %s beside the storage sink of %s", caller->name, pod->name,
				 changefeed_names[feed]);
		else if (clear_lag_began_ms(feed) < listed_ms && !may_lag_for_first_moves(pod, feed))
			sim_fail("way: %s drains %s, although %s lags and is not paused", caller->name, pod->name,
				 changefeed_names[feed]);
	}
	sim_count(DRAIN_BEGUN);
}
