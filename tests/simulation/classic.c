/* The scheduler of TiCDC's classic architecture. Each changefeed has its own, and they share only the captures' marks.
 * A tick tries to place, to drain, to move and to balance, and ends with the first of these that starts a move.
 *
 * The claims are tests in tests/contract. */
#include "model.h"

#define HEARTBEAT_MS (2 * TICK_MS)
#define BALANCE_MS 60000
#define TASKS_MAX 10 /* debug.scheduler.max-task-concurrency */

static struct piece *tables_of(struct ticdc *t, const struct feed *feed)
{
	return &t->pieces[(feed - t->feeds) * (1 + TABLES) + 1];
}

static bool replicates(const struct piece *table)
{
	return table->at != NOBODY && table->to == NOBODY;
}

static bool has_free_task(const struct piece *tables)
{
	int tasks = 0;

	for (int i = 0; i < TABLES; i++)
		tasks += tables[i].to != NOBODY;
	return tasks < TASKS_MAX;
}

static bool is_marked(const struct ticdc *t, int capture)
{
	return t->captures[capture].listed && t->captures[capture].liveness;
}

static bool is_unmarked(const struct ticdc *t, int capture)
{
	return t->captures[capture].listed && !t->captures[capture].liveness;
}

/* Returns any marked capture, or NOBODY. */
static int pick_marked(struct ticdc *t)
{
	int picked = NOBODY, count = 0;

	for (int c = 0; c < t->capture_count; c++)
		if (is_marked(t, c) && rng_below(t->rng, (uint64_t)++count) == 0)
			picked = c;
	return picked;
}

/* Counts the changefeed's tables that run on the capture and stay there, or that are on their way to it. */
static int load_of(const struct piece *tables, int capture)
{
	int load = 0;

	for (int i = 0; i < TABLES; i++)
		load += (tables[i].to == NOBODY ? tables[i].at : tables[i].to) == capture;
	return load;
}

/* Returns the listed capture with the fewest of these tables, marked or not, or NOBODY. Ties are random. */
static int least_loaded(struct ticdc *t, const struct piece *tables, int except)
{
	int least = NOBODY, ties = 0;

	for (int c = 0; c < t->capture_count; c++) {
		if (c == except || !t->captures[c].listed)
			continue;
		if (least == NOBODY || load_of(tables, c) < load_of(tables, least))
			ties = 0;
		else if (load_of(tables, c) > load_of(tables, least))
			continue;
		if (rng_below(t->rng, (uint64_t)++ties) == 0)
			least = c;
	}
	return least;
}

/* ---- the four schedulers: each returns true if it has started a move ---- */

/* Round robin, whatever the load: claim_classic_places_no_new_table_on_a_marked_capture */
static bool place(struct ticdc *t, struct piece *tables)
{
	int unmarked[CAPTURES_MAX], count = 0, placed = 0, first = 0;

	for (int c = 0; c < t->capture_count; c++)
		if (is_unmarked(t, c))
			unmarked[count++] = c;
	for (int i = 0; i < TABLES && count; i++) {
		if (tables[i].at != NOBODY || tables[i].to != NOBODY)
			continue;
		if (!placed)
			first = (int)rng_below(t->rng, (uint64_t)count);
		send(t, &tables[i], unmarked[(first + placed++) % count]);
	}
	return placed;
}

/* Empties the target, or else any marked capture. Only the target is spared as a destination. The tick that clears the
 * target starts no move, so only then can a single move catch a table between two marks.
 *
 * claim_a_classic_drain_moves_tables_to_the_emptiest_capture
 * claim_a_classic_drain_fills_another_marked_capture
 * claim_two_marked_classic_captures_pass_tables_back_and_forth */
static bool drain(struct ticdc *t, struct feed *feed, struct piece *tables)
{
	bool has_started = false;

	if (feed->target == NOBODY)
		feed->target = pick_marked(t);
	if (feed->target == NOBODY)
		return false;
	for (int i = 0; i < TABLES; i++)
		if (!replicates(&tables[i]))
			return false;
	for (int i = 0; i < TABLES; i++) {
		if (tables[i].at != feed->target || !has_free_task(tables))
			continue;
		send(t, &tables[i], least_loaded(t, tables, feed->target));
		has_started |= tables[i].to != NOBODY;
	}
	if (!has_started)
		feed->target = NOBODY;
	return has_started;
}

/* claim_classic_drops_a_move_to_a_marked_capture
 * claim_classic_drops_a_move_of_a_table_that_is_under_way */
static bool move(struct ticdc *t, struct piece *tables)
{
	bool has_started = false;

	for (struct piece *table = tables; table < tables + TABLES; table++) {
		if (table->wish != NOBODY && replicates(table) && is_unmarked(t, table->wish)) {
			if (!has_free_task(tables))
				continue; /* the wish stays queued */
			send(t, table, table->wish);
			table->is_single = true;
			has_started |= table->to != NOBODY;
		}
		table->wish = NOBODY;
	}
	return has_started;
}

/* Looks on a timer, and after a look that has started moves at each turn. A look beside a mark is lost.
 *
 * claim_classic_balance_refills_an_empty_capture
 * claim_a_classic_mark_stops_the_balance */
static void balance(struct ticdc *t, struct feed *feed, struct piece *tables)
{
	int captures = 0;

	if (!feed->keeps_balancing && t->now_ms < feed->balance_ms)
		return;
	if (!feed->keeps_balancing)
		feed->balance_ms = t->now_ms + BALANCE_MS;
	if (pick_marked(t) != NOBODY)
		return;
	for (int c = 0; c < t->capture_count; c++)
		captures += t->captures[c].listed;
	feed->keeps_balancing = false;
	for (struct piece *table = tables; table < tables + TABLES; table++) {
		bool is_surplus = replicates(table) && (load_of(tables, table->at) - 1) * captures >= TABLES;

		if (!is_surplus || !has_free_task(tables))
			continue;
		send(t, table, least_loaded(t, tables, table->at));
		feed->keeps_balancing = true;
	}
}

/* ---- the owner ---- */

/* A changefeed whose sink fails keeps its tables and its scheduler. */
bool classic_is_scheduled(const struct ticdc *t, const struct feed *feed)
{
	return is_coordinated(t) && !t->asleep && (feed->retry_ms <= t->now_ms || feed->keeps);
}

/* Targets and queued moves end with the scheduler, but marks do not.
 *
 * claim_a_classic_mark_outlasts_the_owner
 * claim_a_new_classic_owner_balances_at_once */
static void end_scheduler(struct feed *feed, struct piece *tables)
{
	feed->target = feed->told_to_stop = NOBODY;
	feed->balance_ms = 0;
	feed->keeps_balancing = false;
	for (int i = 0; i < TABLES; i++)
		tables[i].wish = NOBODY;
}

/* A heartbeat marks the target by the time of the next one: claim_a_classic_drain_marks_and_empties_its_capture */
static void send_heartbeat(struct ticdc *t, struct feed *feed)
{
	if (is_up(t, feed->told_to_stop))
		t->captures[feed->told_to_stop].liveness = 1;
	feed->told_to_stop = feed->target;
}

void classic_tick(struct ticdc *t)
{
	for (struct feed *feed = t->feeds; feed < t->feeds + FEEDS; feed++) {
		struct piece *tables = tables_of(t, feed);

		if (!classic_is_scheduled(t, feed)) {
			end_scheduler(feed, tables);
			continue;
		}
		if (!place(t, tables) && !drain(t, feed, tables) && !move(t, tables))
			balance(t, feed, tables);
		if (t->now_ms % HEARTBEAT_MS == 0)
			send_heartbeat(t, feed);
	}
	if (t->target != NOBODY && !ticdc_holding(t, t->target).tables)
		t->target = NOBODY;
}

/* Counts the tables that run on the capture, in the changefeeds that are in order.
 *
 * claim_a_classic_drain_does_not_mark_an_empty_capture
 * claim_a_second_classic_drain_is_not_queued */
enum drain_verdict classic_drain(struct ticdc *t, int capture, int *ret_left)
{
	int others = 0;

	for (int c = 0; c < t->capture_count; c++)
		others += c != capture && t->captures[c].listed;
	if (!others || capture == t->coordinator)
		return REFUSED;
	if (!t->captures[capture].listed)
		return UNKNOWN_CAPTURE;
	*ret_left = is_coordinated(t) || t->asleep ? 0 : FEEDS;
	for (struct feed *feed = t->feeds; feed < t->feeds + FEEDS; feed++) {
		const struct piece *tables = tables_of(t, feed);
		int count = 0;

		if (!classic_is_scheduled(t, feed) || feed->retry_ms > t->now_ms)
			continue;
		for (int i = 0; i < TABLES; i++)
			count += tables[i].at == capture;
		if (count && feed->target == NOBODY)
			feed->target = capture;
		*ret_left += count;
	}
	if (*ret_left && t->target == NOBODY && is_coordinated(t))
		begin_drain(t, capture);
	return ACCEPTED;
}
