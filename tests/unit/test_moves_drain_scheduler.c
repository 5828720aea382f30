/* The scheduler against a small TiCDC that moves what it is told to, or refuses, or forgets it. */
#include "base_test.h"

#include "moves/drain_scheduler.h"

#include "../simulation/random.h"

#define NODES 5
#define CHANGEFEEDS 12
#define TABLES 25 /* of each */
#define TICK_MS 50
#define READ_MS 250

struct world {
	struct rng random;
	struct td_node nodes[NODES];
	struct item {
		int at, to; /* nodes */
		int64_t leaves_ms;
		struct td_move *request;			     /* of a table: it waits for the move */
	} maintainers[CHANGEFEEDS], tables[CHANGEFEEDS][TABLES + 1]; /* a table's id is its index; 0: the trigger */
	unsigned refuse, hang;					     /* percent */
	int64_t now_ms;
	uint32_t loads[TD_WORK_COUNT][NODES]; /* as the dumb twin of the choice counts them */
	unsigned moves;
	size_t most[TD_WORK_COUNT]; /* at the same time */
	struct td_drain_scheduler scheduler;
};

static int number_at(const char *text)
{
	return (int)strtol(text, NULL, 10);
}

static void name_of(int changefeed, char into[16])
{
	(void)snprintf(into, 16, "default/%02d", changefeed % 100);
}

static void begin(struct world *world, uint64_t seed, const uint32_t *keep)
{
	*world = (struct world){.now_ms = 1000};
	world->random = (struct rng){.state = seed};
	for (int i = 0; i < NODES; i++)
		(void)snprintf(world->nodes[i].id, sizeof(world->nodes[i].id), "node-%d", i);
	for (int c = 0; c < CHANGEFEEDS; c++) {
		world->maintainers[c].at = world->tables[c][0].at = (int)rng_below(&world->random, NODES);
		for (int t = 1; t <= TABLES; t++)
			world->tables[c][t].at = (int)rng_below(&world->random, NODES);
	}
	td_drain_scheduler_init(&world->scheduler, TD_FAMILY_MANAGED, keep, TD_MOVES_MAX);
}

static uint32_t count(const struct world *world, enum td_work_kind work, int node)
{
	uint32_t sum = 0;

	for (int c = 0; c < CHANGEFEEDS; c++) {
		sum += work == TD_WORK_MAINTAINERS && world->maintainers[c].at == node;
		for (int t = 1; work == TD_WORK_DISPATCHERS && t <= TABLES; t++)
			sum += world->tables[c][t].at == node;
	}
	return sum;
}

static size_t place(struct world *world, int source)
{
	for (int i = 0; i < NODES; i++)
		for (int work = 0; work < TD_WORK_COUNT; work++)
			world->nodes[i].load[work] = world->loads[work][i] = count(world, (enum td_work_kind)work, i);
	return td_drain_scheduler_set_destinations(&world->scheduler, world->nodes, NODES,
						   source < 0 ? "" : world->nodes[source].id);
}

static void see(struct world *world, int source)
{
	char names[TD_WORK_COUNT][CHANGEFEEDS][16];
	const char *lists[TD_WORK_COUNT][CHANGEFEEDS];
	struct td_capture_load load = {.changefeeds = {lists[0], lists[1]}};

	for (int c = 0; c < CHANGEFEEDS; c++) {
		bool has[TD_WORK_COUNT] = {world->maintainers[c].at == source};

		for (int t = 1; t <= TABLES; t++)
			has[TD_WORK_DISPATCHERS] |= world->tables[c][t].at == source;
		for (int work = 0; work < TD_WORK_COUNT; work++) {
			if (!has[work])
				continue;
			name_of(c, names[work][c]);
			lists[work][load.changefeed_counts[work]++] = names[work][c];
		}
	}
	load.counts.maintainers = count(world, TD_WORK_MAINTAINERS, source);
	load.counts.dispatchers = count(world, TD_WORK_DISPATCHERS, source);
	td_drain_scheduler_observe(&world->scheduler, &load, world->now_ms);
	if (td_drain_scheduler_is_pass_due(&world->scheduler, world->now_ms))
		td_drain_scheduler_begin_pass(&world->scheduler, TD_MOVES_STEADY, world->now_ms);
}

static struct item *item_of(struct world *world, const struct td_move *move)
{
	int changefeed = number_at(strchr(move->changefeed, '/') + 1);

	if (move->work == TD_WORK_MAINTAINERS)
		return &world->maintainers[changefeed];
	assert_in_range(move->table.id, 1, TABLES); /* a trigger goes with its maintainer, never alone */
	return &world->tables[changefeed][move->table.id];
}

static void list(struct world *world, int source, const struct td_drain_action *order)
{
	const char *changefeed = order->list->changefeed;
	struct td_table tables[TABLES];
	size_t found = 0;

	for (int t = 1; t <= TABLES; t++)
		if (world->tables[number_at(strchr(changefeed, '/') + 1)][t].at == source)
			tables[found++] = (struct td_table){.id = t};
	td_drain_scheduler_listed(&world->scheduler, order->list, &(struct td_table_list){.tables = tables, .count = found},
				  world->now_ms);
}

/* The dumb twin: nobody that may get work has less. */
static void check_least_loaded(struct world *world, enum td_work_kind work, int source, int to)
{
	for (int i = 0; i < NODES; i++)
		if (i != source && world->nodes[i].liveness == TD_ALIVE && !world->nodes[i].terminating)
			assert_true(world->loads[work][to] <= world->loads[work][i]);
	world->loads[work][to]++;
}

static void respond(struct world *world, struct td_move *move, enum td_move_state state)
{
	td_drain_scheduler_responded(&world->scheduler, move, state, world->now_ms);
}

static void obey(struct world *world, int source, struct td_move *move)
{
	struct item *item = item_of(world, move);
	int to = number_at(move->to + 5);

	assert_int_not_equal(to, source);
	assert_int_equal(world->nodes[to].liveness, TD_ALIVE);
	assert_false(world->nodes[to].terminating);
	assert_int_equal(item->at, source);
	if (!world->refuse && !world->hang)
		check_least_loaded(world, move->work, source, to);
	if (rng_below(&world->random, 100) < world->refuse) {
		respond(world, move, TD_MOVE_REFUSED);
		return;
	}
	if (rng_below(&world->random, 100) < world->hang) {
		respond(world, move, move->work == TD_WORK_MAINTAINERS ? TD_MOVE_ACCEPTED : TD_MOVE_OVERDUE);
		return;
	}
	if (move->work == TD_WORK_MAINTAINERS)
		respond(world, move, TD_MOVE_ACCEPTED);
	else
		item->request = move;
	world->moves++;
	item->to = to;
	item->leaves_ms = world->now_ms + 100 + (int64_t)rng_below(&world->random, 800);
}

static void arrive(struct world *world, struct item *item)
{
	if (!item->leaves_ms || world->now_ms < item->leaves_ms)
		return;
	item->at = item->to;
	item->leaves_ms = 0;
	if (item->request)
		respond(world, item->request, TD_MOVE_FINISHED);
}

/* At the same time: 10 maintainers, or 10 tables of each changefeed; 100 in all. */
static void check_batch(struct world *world)
{
	size_t moving[TD_WORK_COUNT] = {0};

	for (int c = 0; c < CHANGEFEEDS; c++) {
		size_t tables = 0;

		for (int t = 1; t <= TABLES; t++)
			tables += world->tables[c][t].leaves_ms != 0;
		assert_true(tables <= 10);
		moving[TD_WORK_DISPATCHERS] += tables;
		moving[TD_WORK_MAINTAINERS] += world->maintainers[c].leaves_ms != 0;
	}
	assert_false(moving[TD_WORK_MAINTAINERS] && moving[TD_WORK_DISPATCHERS]);
	for (int work = 0; work < TD_WORK_COUNT; work++)
		if (moving[work] > world->most[work])
			world->most[work] = moving[work];
}

/* Until it is done; how long that took. */
static int64_t run(struct world *world, int source, int64_t at_most_ms)
{
	int64_t start_ms = world->now_ms;
	struct td_drain_action order;

	for (; world->now_ms < start_ms + at_most_ms; world->now_ms += TICK_MS) {
		for (int c = 0; c < CHANGEFEEDS; c++) {
			arrive(world, &world->maintainers[c]);
			world->tables[c][0].at = world->maintainers[c].at;
			for (int t = 1; t <= TABLES; t++)
				arrive(world, &world->tables[c][t]);
		}
		if ((world->now_ms - start_ms) % READ_MS == 0) {
			see(world, source);
			if (td_drain_scheduler_is_done(&world->scheduler))
				return world->now_ms - start_ms;
		}
		while (td_drain_scheduler_next(&world->scheduler, world->now_ms, &order)) {
			if (!order.move)
				list(world, source, &order);
			else
				obey(world, source, order.move);
			check_batch(world);
		}
	}
	fail_msg("not done in %lld ms", (long long)at_most_ms);
	return 0;
}

/* ---- what must hold ---- */

static void random_drains_end_and_keep_every_rule(void **state)
{
	struct world world;

	(void)state;
	for (uint64_t seed = 1; seed <= 300; seed++) {
		int source = (int)(seed % NODES), other = (source + 1) % NODES, third = (source + 2) % NODES;

		begin(&world, seed, NULL);
		world.nodes[source].liveness = TD_DRAINING;
		world.nodes[other].liveness = seed % 3 ? TD_ALIVE : TD_STOPPING;
		world.nodes[third].terminating = seed % 4 == 0;
		world.refuse = seed % 2 ? 0 : 20;
		world.hang = seed % 5 ? 0 : 20;
		assert_true(place(&world, source) >= 1);
		(void)run(&world, source, 600000);
		assert_int_equal(count(&world, TD_WORK_MAINTAINERS, source) + count(&world, TD_WORK_DISPATCHERS, source), 0);
		td_drain_scheduler_done(&world.scheduler);
	}
}

static void as_much_moves_as_in_ticdcs_own_drain(void **state)
{
	struct world world;

	(void)state;
	begin(&world, 9, NULL);
	for (int c = 0; c < CHANGEFEEDS; c++)
		for (int t = 0; t <= TABLES; t++)
			world.maintainers[c].at = world.tables[c][t].at = 0;
	(void)place(&world, 0);
	assert_true(run(&world, 0, 10000) < 7000);
	assert_int_equal(world.most[TD_WORK_MAINTAINERS], 10);
	assert_int_equal(world.most[TD_WORK_DISPATCHERS], 100);
	td_drain_scheduler_done(&world.scheduler);
}

/* Moves that hang for ever are given up, and the others do not wait for them. */
static void what_hangs_does_not_keep_the_others(void **state)
{
	struct world world;
	struct td_drain_action order;

	(void)state;
	begin(&world, 7, NULL);
	for (int c = 0; c < CHANGEFEEDS; c++)
		world.maintainers[c].at = 0;
	assert_int_equal(place(&world, 0), NODES - 1);
	see(&world, 0);
	for (int i = 0; i < 10; i++) {
		assert_true(td_drain_scheduler_next(&world.scheduler, world.now_ms, &order)); /* nobody carries these out */
		respond(&world, order.move, TD_MOVE_ACCEPTED);
	}
	assert_false(td_drain_scheduler_next(&world.scheduler, world.now_ms + 4999, &order));
	world.now_ms += 5000;
	assert_true(td_drain_scheduler_next(&world.scheduler, world.now_ms, &order));
	assert_string_equal(order.move->changefeed, "default/10");
	obey(&world, 0, order.move);
	(void)run(&world, 0, 200000); /* and the first ones in the next pass */
	assert_int_equal(count(&world, TD_WORK_MAINTAINERS, 0), 0);
	td_drain_scheduler_done(&world.scheduler);
}

/* Returns how many moves are planned in `seconds`, while none of them takes effect. */
static int count_futile_moves(struct world *world, int seconds, bool are_refused)
{
	struct td_drain_action order;
	int moves = 0;

	for (int64_t end_ms = world->now_ms + seconds * 1000L; world->now_ms < end_ms; world->now_ms += READ_MS) {
		see(world, 0);
		for (; td_drain_scheduler_next(&world->scheduler, world->now_ms, &order); moves++)
			respond(world, order.move, are_refused ? TD_MOVE_REFUSED : TD_MOVE_ACCEPTED);
	}
	return moves;
}

static void moves_without_effect_are_repeated_with_backoff(void **state)
{
	struct world world;

	(void)state;
	for (int are_refused = 0; are_refused < 2; are_refused++) {
		begin(&world, 7, NULL);
		for (int c = 0; c < CHANGEFEEDS; c++)
			for (int t = 0; t <= TABLES; t++)
				world.maintainers[c].at = world.tables[c][t].at = 1;
		(void)place(&world, 0);
		assert_int_equal(count_futile_moves(&world, 60, are_refused), 0); /* an empty source adds no backoff */
		world.maintainers[0].at = world.maintainers[1].at = 0;
		assert_int_equal(count_futile_moves(&world, 1, are_refused), 2);
		assert_in_range(count_futile_moves(&world, 80, are_refused), 2 * 6, 2 * 8);
		world.maintainers[1].at = 1; /* progress ends the backoff */
		assert_in_range(count_futile_moves(&world, 11, are_refused), 2, 4);
		td_drain_scheduler_done(&world.scheduler);
	}
}

static void maintainers_go_first(void **state)
{
	struct world world;
	struct td_drain_action order;

	(void)state;
	begin(&world, 3, NULL);
	(void)place(&world, 1);
	see(&world, 1);
	while (td_drain_scheduler_next(&world.scheduler, world.now_ms, &order)) {
		assert_non_null(order.move);
		assert_int_equal(order.move->work, TD_WORK_MAINTAINERS);
	}
	assert_int_equal(td_limiter_count(&world.scheduler.limiter), count(&world, TD_WORK_MAINTAINERS, 1));
	td_drain_scheduler_done(&world.scheduler);
}

static void nothing_moves_without_a_place(void **state)
{
	struct world world;
	struct td_drain_action order;

	(void)state;
	begin(&world, 4, NULL);
	world.maintainers[0].at = 0;
	for (int i = 0; i < NODES; i++)
		world.nodes[i].liveness = i ? TD_STOPPING : TD_DRAINING;
	assert_int_equal(place(&world, 0), 0);
	see(&world, 0);
	assert_false(td_drain_scheduler_next(&world.scheduler, world.now_ms, &order));
	world.nodes[3] = (struct td_node){.id = "node-3", .terminating = true}; /* better than nobody */
	assert_int_equal(place(&world, 0), 1);
	assert_true(td_drain_scheduler_next(&world.scheduler, world.now_ms, &order));
	assert_string_equal(order.move->to, "node-3");
	td_drain_scheduler_done(&world.scheduler);
}

/* The destination fails: the work is where it was, and is tried again with another one; or it has left, and is absent: then the basic
 * scheduler places it, whose source is nowhere. */
static void work_survives_a_destination_that_fails(void **state)
{
	struct world world;
	struct td_drain_action order;

	(void)state;
	begin(&world, 5, NULL);
	for (int c = 0; c < CHANGEFEEDS; c++)
		world.maintainers[c].at = c ? 1 : 0;
	(void)place(&world, 0);
	see(&world, 0);
	assert_true(td_drain_scheduler_next(&world.scheduler, world.now_ms, &order));
	world.nodes[number_at(order.move->to + 5)].liveness = TD_STOPPING;
	respond(&world, order.move, TD_MOVE_REFUSED);
	(void)place(&world, 0);
	(void)run(&world, 0, 200000);
	td_drain_scheduler_done(&world.scheduler);

	begin(&world, 6, NULL);
	world.maintainers[2].at = world.maintainers[9].at = -1;
	assert_int_equal(place(&world, -1), NODES);
	(void)run(&world, -1, 10000);
	assert_int_equal(world.moves, 2);
	assert_int_equal(count(&world, TD_WORK_MAINTAINERS, -1), 0);
	td_drain_scheduler_done(&world.scheduler);
}

/* All go at the same moment: TiCDC may give them back. */
static void what_is_entrusted_to_ticdc_is_not_waited_for(void **state)
{
	struct world world;
	struct td_drain_action order;
	uint32_t moved = 0;

	(void)state;
	begin(&world, 7, NULL);
	for (int c = 0; c < CHANGEFEEDS; c++)
		world.maintainers[c].at = 1;
	(void)place(&world, 0);
	see(&world, 0);
	td_drain_scheduler_begin_pass(&world.scheduler, TD_MOVES_HAND_OFF, world.now_ms);
	while (td_drain_scheduler_next(&world.scheduler, world.now_ms, &order)) {
		if (!order.move) {
			list(&world, 0, &order);
			continue;
		}
		check_least_loaded(&world, order.move->work, 0, number_at(order.move->to + 5));
		respond(&world, order.move, TD_MOVE_ACCEPTED);
		moved++;
	}
	assert_int_equal(moved, count(&world, TD_WORK_DISPATCHERS, 0));
	td_drain_scheduler_done(&world.scheduler);
}

/* The balance scheduler's source keeps its share. */
static void what_shall_stay_stays(void **state)
{
	const uint32_t keep[TD_WORK_COUNT] = {3, 100};
	struct world world;

	(void)state;
	begin(&world, 8, keep);
	for (int c = 0; c < CHANGEFEEDS; c++)
		for (int t = 0; t <= TABLES; t++)
			world.maintainers[c].at = world.tables[c][t].at = 0;
	(void)place(&world, 0);
	(void)run(&world, 0, 100000);
	assert_int_equal(count(&world, TD_WORK_MAINTAINERS, 0), 3);
	assert_int_equal(count(&world, TD_WORK_DISPATCHERS, 0), 100);
	td_drain_scheduler_done(&world.scheduler);
}

static void changefeeds_are_listed_side_by_side(void **state)
{
	struct td_drain_action listings[TD_PACED_LISTS], order;
	struct world world;

	(void)state;
	begin(&world, 1, NULL);
	for (int c = 0; c < CHANGEFEEDS; c++) {
		world.maintainers[c].at = 1;
		world.tables[c][1].at = 0;
	}
	(void)place(&world, 0);
	see(&world, 0);
	for (size_t i = 0; i < TD_PACED_LISTS; i++)
		assert_true(td_drain_scheduler_next(&world.scheduler, world.now_ms, &listings[i]) && !listings[i].move);
	assert_false(td_drain_scheduler_next(&world.scheduler, world.now_ms, &order));
	assert_true(world.scheduler.pass.is_open);
	list(&world, 0, &listings[3]);
	assert_true(td_drain_scheduler_next(&world.scheduler, world.now_ms, &order));
	assert_non_null(order.move);
	assert_string_equal(order.move->changefeed, listings[3].list->changefeed);
	obey(&world, 0, order.move);
	for (size_t i = 0; i < TD_PACED_LISTS; i++)
		if (i != 3)
			list(&world, 0, &listings[i]);
	(void)run(&world, 0, 100000);
	assert_int_equal(count(&world, TD_WORK_DISPATCHERS, 0), 0);
	td_drain_scheduler_done(&world.scheduler);
}

/* Changefeed number c has 2 * c + 1 tables on the source. */
static void the_tables_that_leave_first_are_all_listed_and_then_end_together(void **state)
{
	struct td_drain_action listings[CHANGEFEEDS], order;
	int left[CHANGEFEEDS], moves = CHANGEFEEDS * CHANGEFEEDS;
	struct world world;

	(void)state;
	begin(&world, 1, NULL);
	world.scheduler.family = TD_FAMILY_NATIVE;
	for (int c = 0; c < CHANGEFEEDS; c++) {
		left[c] = 2 * c + 1;
		for (int t = 1; t <= TABLES; t++)
			world.tables[c][t].at = t <= left[c] ? 0 : 1;
	}
	(void)place(&world, 0);
	see(&world, 0);
	td_drain_scheduler_begin_pass(&world.scheduler, TD_MOVES_FIRST, world.now_ms);
	for (int c = 0; c < CHANGEFEEDS; c++)
		assert_true(td_drain_scheduler_next(&world.scheduler, world.now_ms, &listings[c]) && !listings[c].move);
	for (int c = 0; c < CHANGEFEEDS; c++) {
		assert_false(td_drain_scheduler_next(&world.scheduler, world.now_ms, &order));
		list(&world, 0, &listings[c]);
	}
	for (; td_drain_scheduler_next(&world.scheduler, world.now_ms, &order); moves--) {
		bool is_last = --left[number_at(strchr(order.move->changefeed, '/') + 1)] == 0;

		assert_int_equal(is_last, moves <= CHANGEFEEDS);
		respond(&world, order.move, TD_MOVE_ACCEPTED);
	}
	assert_int_equal(moves, 0);
	assert_false(world.scheduler.pass.is_open);
	td_drain_scheduler_done(&world.scheduler);
}

static void without_batches_ten_tables_move_in_all(void **state)
{
	struct world world;

	(void)state;
	begin(&world, 9, NULL);
	world.scheduler.limiter.limit.max = 0;
	(void)place(&world, 0);
	(void)run(&world, 0, 100000);
	assert_int_equal(world.most[TD_WORK_DISPATCHERS], 10);
	td_drain_scheduler_done(&world.scheduler);
}

/* Returns for how many seconds a classic move that never ends keeps its place, up to 300. */
static int seconds_in_limiter(bool may_split)
{
	const char *changefeed = "default/orders";
	struct td_table table = {.id = 1};
	const struct td_table_list result = {.tables = &table, .count = 1, .may_split = may_split};
	struct td_capture_load load = {.counts.dispatchers = 1};
	struct td_drain_action order;
	struct world world;
	int seconds = 0;

	load.changefeeds[TD_WORK_DISPATCHERS] = &changefeed;
	load.changefeed_counts[TD_WORK_DISPATCHERS] = 1;
	begin(&world, 1, NULL);
	world.scheduler.family = TD_FAMILY_CLASSIC;
	(void)place(&world, 0);
	do {
		world.now_ms += 1000;
		td_drain_scheduler_observe(&world.scheduler, &load, world.now_ms);
		td_drain_scheduler_begin_pass(&world.scheduler, TD_MOVES_STEADY, world.now_ms);
		while (td_drain_scheduler_next(&world.scheduler, world.now_ms, &order))
			if (order.move)
				td_drain_scheduler_responded(&world.scheduler, order.move, TD_MOVE_ACCEPTED, world.now_ms);
			else
				td_drain_scheduler_listed(&world.scheduler, order.list, &result, world.now_ms);
		table.is_shared = true;
	} while (td_limiter_count(&world.scheduler.limiter) && ++seconds < 300);
	td_drain_scheduler_done(&world.scheduler);
	return seconds;
}

static void a_slow_classic_move_counts_until_it_looks_like_a_split_table(void **state)
{
	(void)state;
	assert_in_range(seconds_in_limiter(true), 120, 122);
	assert_int_equal(seconds_in_limiter(false), 300);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(random_drains_end_and_keep_every_rule),
		cmocka_unit_test(as_much_moves_as_in_ticdcs_own_drain),
		cmocka_unit_test(what_hangs_does_not_keep_the_others),
		cmocka_unit_test(moves_without_effect_are_repeated_with_backoff),
		cmocka_unit_test(maintainers_go_first),
		cmocka_unit_test(nothing_moves_without_a_place),
		cmocka_unit_test(work_survives_a_destination_that_fails),
		cmocka_unit_test(what_is_entrusted_to_ticdc_is_not_waited_for),
		cmocka_unit_test(what_shall_stay_stays),
		cmocka_unit_test(changefeeds_are_listed_side_by_side),
		cmocka_unit_test(the_tables_that_leave_first_are_all_listed_and_then_end_together),
		cmocka_unit_test(without_batches_ten_tables_move_in_all),
		cmocka_unit_test(a_slow_classic_move_counts_until_it_looks_like_a_split_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
