/* See ticdc.h. */
#include "model.h"

#define BATCH 10
#define LEASE_MS 10000
#define DELIST_MS 5000 /* after its key is gone, a capture stays in the list for this long */
#define LATER_DELIST_MS 10000
#define GAUGE_MS 5000	/* the event broker counts its entries */
#define BALANCE_MS 5000 /* tables of the old new architecture even out */
#define ORDER_MS 500	/* from the beginning of a table's move to the order for its destination */
#define RESEND_MS 10000 /* minSendMessageInterval */

#ifdef LARGE_BUILD
int chosen_feeds = 4, chosen_tables = TABLES_MAX;
#endif

static bool is_maintainer(int piece)
{
	return piece % (1 + TABLES) == 0;
}

static struct feed *feed_of(struct ticdc *t, int piece)
{
	return &t->feeds[piece / (1 + TABLES)];
}

/* Somebody schedules the tables of this piece's changefeed. */
static bool is_led(const struct ticdc *t, int piece)
{
	const struct feed *feed = &t->feeds[piece / (1 + TABLES)];

	if (t->arch == CLASSIC)
		return classic_is_scheduled(t, feed);
	if (feed->cannot_start || feed->is_paused)
		return false;
	return feed->retry_ms <= t->now_ms && is_up(t, t->pieces[piece - piece % (1 + TABLES)].at);
}

/* A control queue is served in order, and a sink gives up opening in the end. Beside a MySQL sink that accepted connections
 * and never responded, v8.5.8 started the three healthy changefeeds of that queue after 361 s. */
static bool waits_in_queue(const struct ticdc *t, const struct feed *feed)
{
	return feed->is_queue_blocked && t->now_ms - feed->queued_ms < 365000;
}

/* ---- what runs where ---- */

static int lingering(const struct ticdc *t, int capture)
{
	int count = 0;

	for (int i = 0; i < ENTRIES_MAX; i++)
		count += t->entries[i].capture == capture && t->entries[i].end_ms > t->now_ms;
	return count;
}

/* Counts the capture's stuck maintainers whose table 0 has stopped. */
static int stopped_triggers(const struct ticdc *t, int capture)
{
	int count = 0;

	if (!t->hangs_stop_table_0)
		return 0;
	for (int i = 0; i < FEEDS; i++) {
		bool has_stopped = t->feeds[i].is_stuck && t->feeds[i].ddl_end_ms <= t->now_ms;

		count += has_stopped && t->pieces[i * (1 + TABLES)].at == capture;
	}
	return count;
}

static bool runs_on(const struct piece *piece, int capture)
{
	return (piece->at == capture) & !piece->has_closed; /* a branch would cost more than the test */
}

struct holding ticdc_holding(const struct ticdc *t, int capture)
{
	struct holding holding = {0};
	int pieces = 0;

	if (!t->captures[capture].runs)
		return holding;
	for (int i = 0; i < PIECES; i += 1 + TABLES)
		holding.maintainers += runs_on(&t->pieces[i], capture);
	for (int i = 0; i < PIECES; i++)
		pieces += runs_on(&t->pieces[i], capture);
	holding.tables = pieces - holding.maintainers;
	for (int i = 0; i < PIECES && t->arch == CLASSIC; i++)
		holding.preparing += t->pieces[i].to == capture;
	holding.triggers = holding.maintainers - stopped_triggers(t, capture);
	if (t->arch == CLASSIC)
		holding.tables += lingering(t, capture);
	return holding;
}

int ticdc_entries(const struct ticdc *t, int capture)
{
	struct holding holding = ticdc_holding(t, capture);

	return t->arch == CLASSIC ? 0 : holding.tables + holding.triggers + lingering(t, capture);
}

bool ticdc_is_stranded(const struct ticdc *t, int capture)
{
	int tables = 0, led = 0;

	for (int i = 0; i < PIECES; i++) {
		if (is_maintainer(i) || t->pieces[i].at != capture)
			continue;
		tables++;
		led += is_led(t, i);
	}
	return tables && !led;
}

static void leave(struct ticdc *t, struct piece *piece)
{
	int i = 0;

	if (piece->at != NOBODY && rng_chance(t->rng, t->linger_permille)) {
		while (i < ENTRIES_MAX - 1 && t->entries[i].end_ms > t->now_ms)
			i++;
		t->entries[i].capture = piece->at;
		t->entries[i].end_ms = soon(t, 100, t->arch == CLASSIC ? 1000 : 4000);
	}
	piece->at = piece->to = NOBODY;
	piece->awaits_start = piece->has_closed = false;
}

static bool is_at_or_bound_for(const struct piece *piece, int capture)
{
	return piece->at == capture || piece->to == capture;
}

/* Counts the capture's pieces that decide where this piece goes. */
static int count_load(const struct ticdc *t, int capture, int piece)
{
	bool counts_own_feed = t->has_real_schedulers && !is_maintainer(piece);
	int first = counts_own_feed ? piece - piece % (1 + TABLES) : 0;
	int end = counts_own_feed ? first + 1 + TABLES : PIECES;
	int maintainers = 0, pieces = 0;

	for (int i = first; i < end; i += 1 + TABLES)
		maintainers += is_at_or_bound_for(&t->pieces[i], capture);
	if (is_maintainer(piece))
		return maintainers;
	for (int i = first; i < end; i++)
		pieces += is_at_or_bound_for(&t->pieces[i], capture);
	return pieces - maintainers;
}

/* The least loaded other one. A table may land on a capture that was drained and stays. */
static int destination(const struct ticdc *t, int piece)
{
	int best = NOBODY, least = 0;

	for (int c = 0; c < t->capture_count; c++) {
		int load;

		if (!is_up(t, c) || c == t->pieces[piece].at || c == t->target ||
		    (t->captures[c].liveness && is_maintainer(piece)))
			continue;
		load = count_load(t, c, piece);
		if (best == NOBODY || load < least) {
			best = c;
			least = load;
		}
	}
	return best;
}

bool ticdc_is_move_stuck(const struct ticdc *t, const struct piece *table)
{
	const struct feed *feed = &t->feeds[(table - t->pieces) / (1 + TABLES)];

	if (feed->is_paused)
		return false; /* no maintainer restarts beside it */
	return table->to != NOBODY && table->cannot_close && !table->is_removal && is_up(t, table->at);
}

/* A table that was told to close keeps closing when its maintainer goes. The next maintainer restores only that half of
 * the move (handleCurrentWorkingRemove), and a removal does not hold the checkpoint back.
 * tests/fakes/ticdc_sim/removals.py says how that loses rows. */
static void start_maintainer(struct ticdc *t, struct piece *maintainer, struct feed *feed)
{
	feed->cannot_start = feed->is_queue_blocked;
	feed->queued_ms = t->now_ms;
	feed->restored_move_ms = NEVER;
	feed->begun_moves = feed->added_tables = 0;
	for (struct piece *table = maintainer + 1; table <= maintainer + TABLES; table++) {
		table->awaits_start = false; /* the move ends with the maintainer that began it */
		if (!ticdc_is_move_stuck(t, table))
			continue;
		table->is_removal = true;
		table->to = table->at;
		feed->restored_ms = t->now_ms;
		if (table->sent_ms < feed->restored_move_ms)
			feed->restored_move_ms = table->sent_ms;
	}
}

/* ---- a new capture opens its sinks ---- */

/* Counts the changefeeds before this index that are in the shard. */
static int count_in_shard(const struct ticdc *t, int shard, int end)
{
	int count = 0;

	for (int feed = 0; feed < end; feed++)
		count += t->feeds[feed].shard == shard;
	return count;
}

/* Returns when the capture has opened so many sinks of one shard. The fullest shard takes all of opening_ms. */
static int64_t shard_reaches_ms(const struct ticdc *t, int capture, int count)
{
	int fullest = 1;

	for (int shard = 0; shard < SHARDS; shard++)
		if (count_in_shard(t, shard, FEEDS) > fullest)
			fullest = count_in_shard(t, shard, FEEDS);
	return t->captures[capture].list_ms + t->captures[capture].opening_ms * count / fullest;
}

struct opening {
	int64_t begin_ms, end_ms; /* of one changefeed's sink */
	int64_t shard_end_ms;
};

static struct opening opening_of(const struct ticdc *t, int capture, int feed)
{
	int shard = t->feeds[feed].shard;
	int place = count_in_shard(t, shard, feed);

	return (struct opening){.begin_ms = shard_reaches_ms(t, capture, place),
				.end_ms = shard_reaches_ms(t, capture, place + 1),
				.shard_end_ms = shard_reaches_ms(t, capture, count_in_shard(t, shard, FEEDS))};
}

bool ticdc_is_opening(const struct ticdc *t, int capture, int feed)
{
	const struct capture *own = &t->captures[capture];

	if (t->arch == CLASSIC || !own->opening_ms || t->now_ms >= own->list_ms + own->opening_ms)
		return false;
	return t->now_ms < opening_of(t, capture, feed).end_ms;
}

/* A maintainer that comes meanwhile has closed elsewhere, and waits for its bootstrap. That request replaces one that is
 * still queued, and otherwise joins the end of the shard's queue (pendingMessageQueue in helper.go). */
static void await_bootstrap(const struct ticdc *t, struct piece *maintainer, struct opening opening)
{
	int64_t request_ms = maintainer->sent_ms + ORDER_MS;
	int64_t served_ms = request_ms < opening.begin_ms ? opening.end_ms : opening.shard_end_ms;

	maintainer->precedes_heartbeats = request_ms < opening.end_ms && served_ms == opening.end_ms;
	if (served_ms <= t->now_ms)
		return;
	maintainer->move_ms = served_ms;
	maintainer->has_closed = maintainer->at != NOBODY;
}

/* Until a sink has opened, the capture drops the orders for its tables (RecvMessages in heartbeat_collector.go). */
static void await_order(struct ticdc *t, struct piece *table, struct opening opening)
{
	int64_t order_ms = table->sent_ms + (table->at == NOBODY ? 0 : ORDER_MS);

	if (order_ms >= opening.end_ms)
		return;
	while (order_ms < opening.end_ms)
		order_ms += RESEND_MS;
	if (order_ms <= t->now_ms)
		return;
	table->move_ms = order_ms;
	table->has_closed = table->at != NOBODY;
	t->dropped_orders++;
	t->dropped_single_orders += table->is_single;
}

static void await_open_sink(struct ticdc *t, int index)
{
	struct piece *piece = &t->pieces[index];
	struct opening opening;

	piece->precedes_heartbeats = false;
	if (t->arch == CLASSIC || !t->captures[piece->to].opening_ms || !is_up(t, piece->to))
		return;
	opening = opening_of(t, piece->to, index / (1 + TABLES));
	if (is_maintainer(index))
		await_bootstrap(t, piece, opening);
	else
		await_order(t, piece, opening);
}

static void end_moves(struct ticdc *t)
{
	for (int i = 0; i < PIECES; i++) {
		struct piece *piece = &t->pieces[i];
		int to = piece->to;

		if (to == NOBODY)
			continue;
		if (piece->goes_first && !piece->is_held && t->now_ms - piece->sent_ms >= t->closing_ms)
			piece->has_closed = true;
		if (piece->is_held && piece->move_ms <= t->now_ms)
			piece->move_ms = t->now_ms + TICK_MS;
		if (piece->move_ms <= t->now_ms)
			await_open_sink(t, i);
		if (piece->move_ms > t->now_ms)
			continue;
		if (t->arch == CLASSIC && t->captures[to].listed && !t->captures[to].runs)
			continue; /* the owner waits for a dead capture until it leaves the list */
		piece->to = NOBODY;
		piece->has_closed = false;
		feed_of(t, i)->is_closing &= !is_maintainer(i);
		if (!is_up(t, to))
			continue; /* it stays, and is tried again */
		piece->from = piece->at;
		leave(t, piece);
		piece->at = piece->is_removal ? NOBODY : to;
		if (is_maintainer(i))
			start_maintainer(t, piece, feed_of(t, i));
	}
}

static bool may_send_maintainer(const struct ticdc *t)
{
	int moving = 0;

	for (int i = 0; i < PIECES; i += 1 + TABLES)
		moving += t->pieces[i].to != NOBODY;
	return moving < MAINTAINER_MOVES_MAX;
}

static void close_paused_piece(struct ticdc *t, struct piece *piece, bool is_its_maintainer)
{
	bool stays = piece->cannot_close;

	for (int number = 1; is_its_maintainer && number <= TABLES; number++)
		stays |= piece[number].at != NOBODY;
	if (!stays)
		leave(t, piece);
	else if (is_its_maintainer)
		piece->to = NOBODY;
}

/* What is nowhere is placed; what waits for a retry is closed. */
static void place_pieces_of(struct ticdc *t, const struct feed *feed, bool places_maintainer)
{
	int first = (int)(feed - t->feeds) * (1 + TABLES);
	int last = first + TABLES;

	for (int i = first; i <= last; i++) {
		struct piece *piece = &t->pieces[i];

		if (feed->is_paused) {
			close_paused_piece(t, piece, i == first);
		} else if (feed->retry_ms > t->now_ms) {
			if (piece->at != NOBODY && (i == first || (!feed->keeps && rng_chance(t->rng, 100))))
				leave(t, piece);
		} else if (piece->at == NOBODY && piece->to == NOBODY) {
			if (t->arch != CLASSIC && (i == first ? places_maintainer : is_led(t, i)))
				send(t, piece, destination(t, i));
		} else if (t->churn_permille && i != first && rng_chance(t->rng, t->churn_permille) && is_led(t, i)) {
			leave(t, piece);
		}
	}
}

static void place(struct ticdc *t)
{
	bool frozen = !is_coordinated(t);

	for (int c = 0; c < t->capture_count && t->arch == NATIVE; c++) /* until the drain is asked for anew */
		frozen = frozen || (t->captures[c].listed && t->captures[c].liveness && t->target == NOBODY);
	for (int feed = 0; feed < FEEDS; feed++) {
		const struct piece *maintainer = &t->pieces[feed * (1 + TABLES)];

		if (maintainer->at == NOBODY && maintainer->to == NOBODY)
			frozen = frozen || !may_send_maintainer(t);
		place_pieces_of(t, &t->feeds[feed], !frozen);
	}
}

/* ---- captures ---- */

/* HTTP answers before it is registered. */
int ticdc_start(struct ticdc *t, bool is_old)
{
	t->captures[t->capture_count] = (struct capture){.runs = true,
							 .is_old = is_old,
							 .list_ms = soon(t, 0, rng_chance(t->rng, 50) ? 60000 : 1000),
							 .delist_ms = NEVER,
							 .advance_ms = NEVER,
							 .place = t->place_next++};
	return t->capture_count++;
}

/* Returns for how long the capture stays listed after its key has gone. A later version marks its key when it exits cleanly.
 * Its own kind then drops it at once, and waits longer than v8.5.8 for any other capture (pkg/orchestrator/reactor_state.go).
 * Each process has a list of its own, and the model's single list is the slowest of them. */
static int64_t delist_delay_ms(const struct ticdc *t, int capture, bool crash)
{
	bool is_marked = t->captures[capture].is_later && !crash;
	int64_t longest_ms = 0;
	bool has_observer = false;

	for (int c = 0; c < t->capture_count; c++) {
		int64_t later_ms = is_marked ? 0 : LATER_DELIST_MS;
		int64_t delay_ms = t->captures[c].is_later ? later_ms : DELIST_MS;

		has_observer |= is_up(t, c);
		if (is_up(t, c) && delay_ms > longest_ms)
			longest_ms = delay_ms;
	}
	return has_observer || is_marked ? longest_ms : DELIST_MS;
}

void ticdc_stop(struct ticdc *t, int capture, bool crash)
{
	t->captures[capture].runs = false;
	t->captures[capture].resign_ms = t->now_ms + (crash ? LEASE_MS : 0);
	t->captures[capture].delist_ms = t->captures[capture].resign_ms + delist_delay_ms(t, capture, crash);
}

void ticdc_exit_late(struct ticdc *t, int capture, int64_t exit_ms, bool is_killed)
{
	t->captures[capture].delist_ms = exit_ms + delist_delay_ms(t, capture, is_killed) + (is_killed ? LEASE_MS : 0);
}

static void delist(struct ticdc *t, int capture)
{
	t->captures[capture].listed = false;
	for (int i = 0; i < PIECES; i++) {
		if (t->pieces[i].at != capture)
			continue;
		t->pieces[i].at = t->pieces[i].to = NOBODY;
		t->pieces[i].awaits_start = t->pieces[i].has_closed = false;
		if (is_maintainer(i))
			feed_of(t, i)->is_closing = feed_of(t, i)->is_stuck = false;
	}
	if (t->target != capture)
		return;
	t->target = NOBODY;
	t->clear_ms = soon(t, 200, 1500);
}

static void lose_coordinator(struct ticdc *t)
{
	t->coordinator = t->target = NOBODY; /* a drain lives in its memory alone */
	t->clear_ms = 0;
}

/* Only who is not being drained runs. A dead capture that is still listed holds up the bootstrap. */
static void elect(struct ticdc *t)
{
	int c = t->coordinator, next = NOBODY;

	if (c != NOBODY && !t->captures[c].runs && t->now_ms >= t->captures[c].resign_ms)
		lose_coordinator(t);
	if (t->lacks_etcd)
		lose_coordinator(t);
	if (t->coordinator != NOBODY || t->lacks_etcd)
		return;
	t->ready_ms = soon(t, 300, 2000);
	for (c = 0; c < t->capture_count; c++) {
		if (is_up(t, c) && !t->captures[c].liveness &&
		    (next == NOBODY || t->captures[c].place < t->captures[next].place))
			next = c;
		if (t->captures[c].listed && !t->captures[c].runs && t->arch != UNDRAINABLE &&
		    t->captures[c].delist_ms > t->ready_ms)
			t->ready_ms = t->captures[c].delist_ms;
	}
	t->coordinator = next;
	if (next != NOBODY && t->arch == UNDRAINABLE)
		t->calls = 0;
}

void ticdc_resign(struct ticdc *t)
{
	t->captures[t->coordinator].place = t->place_next++;
	lose_coordinator(t);
}

/* ---- drains ---- */

/* By the coordinator's books: what nobody leads is not in them. */
static int count_left(const struct ticdc *t, int capture)
{
	int count = 0;

	for (int i = 0; i < PIECES; i++) {
		const struct piece *piece = &t->pieces[i];
		bool is_in_flight = piece->awaits_start && piece->from == capture; /* CountInflightDrainMovesFromNode */

		if (is_at_or_bound_for(piece, capture) || is_in_flight)
			count += is_maintainer(i) || (is_led(t, i) && t->feeds[i / (1 + TABLES)].tracked);
	}
	/* The move of a maintainer ends only when that has started. */
	for (int feed = 0; feed < FEEDS; feed++)
		count += t->feeds[feed].cannot_start && t->feeds[feed].tracked;
	return count;
}

static void meet_ddl(struct ticdc *t, struct piece *maintainer, struct feed *feed)
{
	t->ddls_to_come--;
	feed->is_closing = true;
	feed->ddl_end_ms = t->now_ms + t->ddl_ms;
	feed->is_stuck = t->hangs_to_come > 0;
	t->hangs_to_come -= feed->is_stuck;
	maintainer->move_ms = feed->is_stuck ? NEVER : maintainer->move_ms + t->ddl_ms;
}

/* Keeps a batch of the pieces from `first` up to `end` on their way off the capture. */
static void move_batch_off(struct ticdc *t, int capture, int first, int end)
{
	int busy = 0;

	for (int i = first; i < end; i++)
		busy += t->pieces[i].at == capture && t->pieces[i].to != NOBODY && !t->pieces[i].is_held;
	for (int i = first; i < end && busy < BATCH; i++) {
		struct piece *piece = &t->pieces[i];
		const struct piece *maintainer;

		if (piece->at != capture || has_operator(piece) || feed_of(t, i)->is_paused)
			continue;
		/* Tables follow when their maintainer has gone. */
		maintainer = &t->pieces[i - i % (1 + TABLES)];
		if (!is_maintainer(i) && (!is_led(t, i) || maintainer->at == capture || !feed_of(t, i)->tracked))
			continue;
		/* TiCDC's drain scheduler takes maintainers only from a capture that it has seen draining
		 * (GetDrainingOrStoppingNodes), so none hangs in an unmarked capture. */
		if (is_maintainer(i) && t->ddls_to_come && !t->captures[capture].liveness)
			continue;
		if (is_maintainer(i) && (t->now_ms < t->maintainers_ms || !may_send_maintainer(t)))
			continue;
		send(t, piece, destination(t, i));
		if (is_maintainer(i) && piece->to != NOBODY && t->ddls_to_come)
			meet_ddl(t, piece, feed_of(t, i));
		busy++;
	}
}

static void move_off(struct ticdc *t, int capture)
{
	int span = t->has_batch_for_each_feed ? 1 + TABLES : PIECES;

	for (int first = 0; first < PIECES; first += span)
		move_batch_off(t, capture, first, first + span);
}

/* Only the native family has a target here: classic.c schedules the classic one, and the fake drain begins nothing. */
static void go_on_draining(struct ticdc *t)
{
	struct capture *capture;
	bool done;

	if (!is_coordinated(t) || !is_up(t, t->target))
		return;
	capture = &t->captures[t->target];
	done = count_left(t, t->target) == 0;
	move_off(t, t->target);
	if (capture->liveness < (done ? 2 : 1)) {
		if (capture->advance_ms == NEVER)
			capture->advance_ms = soon(t, 50, capture->liveness ? 500 : 1500);
		if (t->now_ms < capture->advance_ms)
			return;
		capture->liveness++;
	}
	capture->advance_ms = NEVER;
}

/* Responds to a drain call as the new architecture does, and begins the drain if it can. */
static enum drain_verdict drain_native(struct ticdc *t, int capture, int *ret_left)
{
	bool old = false;

	if (capture == t->coordinator)
		return REFUSED;
	if (!t->captures[capture].listed)
		return UNKNOWN_CAPTURE;
	*ret_left = 1;
	if ((t->target != NOBODY && t->target != capture) || t->now_ms < t->clear_ms || !is_coordinated(t))
		return ACCEPTED;
	if (t->target == NOBODY) {
		for (int c = 0; c < t->capture_count; c++)
			old = old || (t->captures[c].listed && t->captures[c].is_old);
		if (old) {
			*ret_left = 0;
			return ACCEPTED;
		}
		begin_drain(t, capture);
		if (t->has_real_schedulers)
			t->maintainers_ms = soon(t, 100, 1200); /* an idle drain scheduler looks once a second */
		for (int i = 0; i < PIECES; i += 1 + TABLES)
			feed_of(t, i)->tracked = is_led(t, i) && t->pieces[i].to == NOBODY && !feed_of(t, i)->is_forgotten;
	}
	*ret_left = count_left(t, capture);
	if (*ret_left == 0 && t->captures[capture].liveness < 2)
		*ret_left = 1;
	return ACCEPTED;
}

enum drain_verdict ticdc_drain(struct ticdc *t, int capture, int *ret_left)
{
	if (t->arch == CLASSIC)
		return classic_drain(t, capture, ret_left);
	if (t->arch == NATIVE && !t->captures[t->coordinator].is_old)
		return drain_native(t, capture, ret_left);
	*ret_left = ++t->calls % 10 ? 0 : 10;
	return ACCEPTED;
}

void ticdc_move_table(struct ticdc *t, struct piece *table, int to)
{
	t->single_moves++;
	if (t->arch != CLASSIC && !has_operator(table)) {
		send(t, table, to);
		table->is_single = true;
		table->goes_first = t->arch == NATIVE && table[-((table - t->pieces) % (1 + TABLES))].at == table->at;
	} else if (t->arch == CLASSIC && table->wish == NOBODY) {
		table->wish = to;
	}
}

bool ticdc_move(struct ticdc *t, int capture, int classic_to)
{
	bool any = false;

	for (int i = 0; i < PIECES; i++) {
		if (is_maintainer(i) || t->pieces[i].at != capture || t->pieces[i].to != NOBODY || !is_led(t, i))
			continue;
		ticdc_move_table(t, &t->pieces[i], t->arch == CLASSIC ? classic_to : destination(t, i));
		any = true;
	}
	return any;
}

/* ---- time ---- */

/* The old new architecture fills every capture evenly, whatever was moved. */
static void balance(struct ticdc *t)
{
	for (int i = 0; i < PIECES; i++) {
		int to = destination(t, i);

		if (is_maintainer(i) || t->pieces[i].to != NOBODY || to == NOBODY || !is_led(t, i))
			continue;
		if (ticdc_holding(t, to).tables + 1 <
		    ticdc_holding(t, t->pieces[i].at == NOBODY ? to : t->pieces[i].at).tables) {
			send(t, &t->pieces[i], to);
			return;
		}
	}
}

void ticdc_tick(struct ticdc *t, int64_t now_ms)
{
	t->now_ms = now_ms;
	for (int c = 0; c < t->capture_count; c++) {
		if (t->captures[c].runs && t->captures[c].list_ms <= now_ms)
			t->captures[c].listed = true;
		if (t->captures[c].listed && t->captures[c].delist_ms <= now_ms)
			delist(t, c);
		if ((now_ms + c * 1100) % GAUGE_MS < TICK_MS)
			t->captures[c].gauge = ticdc_entries(t, c);
	}
	for (int feed = 0; feed < FEEDS; feed++)
		t->feeds[feed].cannot_start &= waits_in_queue(t, &t->feeds[feed]);
	elect(t);
	end_moves(t);
	place(t);
	if (t->arch == CLASSIC)
		classic_tick(t);
	else
		go_on_draining(t);
	if (t->arch == UNDRAINABLE && !t->leaves_balance_to_caller && now_ms % BALANCE_MS < TICK_MS)
		balance(t);
}

void ticdc_init(struct ticdc *t, enum arch arch, struct rng *rng)
{
	*t = (struct ticdc){.arch = arch,
			    .rng = rng,
			    .coordinator = NOBODY,
			    .target = NOBODY,
			    .closing_ms = 300,
			    .fastest_move_ms = TICK_MS,
			    .slowest_move_ms = 1000};
	for (int i = 0; i < PIECES; i++)
		t->pieces[i].at = t->pieces[i].to = t->pieces[i].from = t->pieces[i].wish = NOBODY;
	for (int i = 0; i < FEEDS; i++)
		t->feeds[i].target = t->feeds[i].told_to_stop = NOBODY;
}
