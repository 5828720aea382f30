/* Where the scheduler puts the tables of a wave. TiCDC's own drain is the measure: it gives each
 * dispatcher to the capture that has the fewest of its changefeed and mode. */
#include "base_test.h"

#include "moves/drain_scheduler.h"

#define PODS_MAX 5
#define CHANGEFEEDS_MAX 3
#define MODES 2
#define TABLES_MAX 600

static const char *const names[CHANGEFEEDS_MAX] = {"default/a", "default/b", "default/c"};

struct cluster {
	size_t pods;
	size_t changefeeds;
	uint32_t held[CHANGEFEEDS_MAX][MODES][PODS_MAX];
	/* TiCDC lists these on the source until the wave is over, as if its sink were slow. */
	uint32_t arriving[CHANGEFEEDS_MAX][MODES][PODS_MAX];
	struct td_node nodes[PODS_MAX];
	struct td_drain_scheduler scheduler;
};

static size_t index_of(const char *changefeed)
{
	return (size_t)(changefeed[strlen("default/")] - 'a');
}

static void respond_to_listing(struct cluster *cluster, size_t source, struct td_list *list)
{
	struct td_table tables[MODES * TABLES_MAX];
	struct td_table_share shares[MODES * PODS_MAX];
	struct td_table_list result = {.tables = tables, .shares = shares};

	for (int mode = 0; mode < MODES; mode++) {
		const uint32_t *held = cluster->held[index_of(list->changefeed)][mode];

		for (uint32_t id = 1; id <= held[source]; id++)
			tables[result.count++] = (struct td_table){.id = id, .mode = mode};
		for (size_t pod = 0; pod < cluster->pods; pod++)
			if (pod != source && held[pod])
				shares[result.share_count++] =
					(struct td_table_share){{cluster->nodes[pod].id[0]}, mode, held[pod]};
	}
	td_drain_scheduler_listed(&cluster->scheduler, list, &result, 0);
}

/* Returns the number of moves. The destinations are set again and again, as the driver does. */
static int run_pass(struct cluster *cluster, size_t source, int moves_max)
{
	struct td_drain_scheduler *scheduler = &cluster->scheduler;
	struct td_drain_action action;
	int moves = 0;

	td_drain_scheduler_begin_pass(scheduler, TD_MOVES_WAVE, 0);
	while (moves < moves_max) {
		struct td_move *move;

		(void)td_drain_scheduler_set_destinations(scheduler, cluster->nodes, cluster->pods,
							  cluster->nodes[source].id);
		if (!td_drain_scheduler_next(scheduler, 0, &action))
			break;
		move = action.move;
		if (!move) {
			respond_to_listing(cluster, source, action.list);
			continue;
		}
		cluster->arriving[index_of(move->changefeed)][move->table.mode][move->to[0] - '0']++;
		td_drain_scheduler_responded(scheduler, move, TD_MOVE_ACCEPTED, 0);
		moves++;
	}
	return moves;
}

static void run_wave(struct cluster *cluster, size_t source, int moves_per_pass)
{
	const struct td_capture_load load = {.changefeeds[TD_WORK_DISPATCHERS] = names,
					     .changefeed_counts[TD_WORK_DISPATCHERS] = cluster->changefeeds};

	for (size_t pod = 0; pod < cluster->pods; pod++)
		cluster->nodes[pod].id[0] = (char)('0' + pod);
	memset(cluster->arriving, 0, sizeof(cluster->arriving));
	td_drain_scheduler_init(&cluster->scheduler, TD_FAMILY_NATIVE, NULL, TD_MOVES_MAX);
	td_drain_scheduler_observe(&cluster->scheduler, &load, 0);
	while (run_pass(cluster, source, moves_per_pass))
		continue;
	td_drain_scheduler_done(&cluster->scheduler);
}

static void drain_like_ticdc(uint32_t held[PODS_MAX], size_t pods, size_t source)
{
	for (; held[source]; held[source]--) {
		size_t emptiest = (source + 1) % pods;

		for (size_t pod = 0; pod < pods; pod++)
			if (pod != source && held[pod] < held[emptiest])
				emptiest = pod;
		held[emptiest]++;
	}
}

/* Ends the moves of one changefeed and mode. A tie can make a difference of one table. */
static void finish_and_compare(uint32_t held[PODS_MAX], const uint32_t arriving[PODS_MAX], size_t pods, size_t source)
{
	uint32_t expected[PODS_MAX];

	memcpy(expected, held, sizeof(expected));
	drain_like_ticdc(expected, pods, source);
	for (size_t pod = 0; pod < pods; pod++) {
		held[pod] += arriving[pod];
		held[source] -= arriving[pod];
	}
	assert_int_equal(held[source], 0);
	for (size_t pod = 0; pod < pods; pod++)
		assert_in_range(held[pod], 0, expected[pod] + 1);
}

static void restart_all_pods(struct cluster *cluster, int moves_per_pass)
{
	for (size_t source = 0; source < cluster->pods; source++) {
		run_wave(cluster, source, moves_per_pass);
		for (size_t feed = 0; feed < cluster->changefeeds; feed++)
			for (int mode = 0; mode < MODES; mode++)
				finish_and_compare(cluster->held[feed][mode], cluster->arriving[feed][mode], cluster->pods,
						   source);
	}
}

static void a_rolling_restart_spreads_tables_like_ticdcs_own_drain(void **state)
{
	static const struct {
		size_t pods;
		size_t changefeeds;
		uint32_t held[CHANGEFEEDS_MAX][MODES][PODS_MAX];
	} cases[] = {
		{2, 1, {{{50, 50}, {50, 50}}}},
		{3, 1, {{{100, 100, 100}, {100, 100, 100}}}},
		{5, 1, {{{60, 60, 60, 60, 60}}}},
		{3, 2, {{{100, 100, 50}, {100, 20, 130}}, {{40, 0, 300}}}},
		{5, 3, {{{12, 12, 12, 12, 0}}, {{90, 0, 30, 60, 90}, {54, 54, 54, 54, 54}}, {{200}}}},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cluster cluster = {.pods = cases[i].pods, .changefeeds = cases[i].changefeeds};

		memcpy(cluster.held, cases[i].held, sizeof(cluster.held));
		restart_all_pods(&cluster, INT32_MAX);
	}
}

static void a_later_pass_counts_the_tables_that_are_on_their_way(void **state)
{
	struct cluster cluster = {.pods = 3, .changefeeds = 1, .held = {{{100, 100, 50}}}};

	(void)state;
	restart_all_pods(&cluster, 50);
}

static void an_empty_pod_gets_nothing_if_it_is_silent_or_terminating(void **state)
{
	struct cluster cluster = {.pods = 5, .changefeeds = 1, .held = {{{40, 0, 40, 0, 0}}}};

	(void)state;
	cluster.nodes[1].load[TD_WORK_DISPATCHERS] = TD_UNKNOWN_LOAD;
	cluster.nodes[3].load[TD_WORK_DISPATCHERS] = TD_UNKNOWN_LOAD;
	cluster.nodes[4].terminating = true;
	run_wave(&cluster, 0, INT32_MAX);
	assert_int_equal(cluster.arriving[0][0][2], 40);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_rolling_restart_spreads_tables_like_ticdcs_own_drain),
		cmocka_unit_test(a_later_pass_counts_the_tables_that_are_on_their_way),
		cmocka_unit_test(an_empty_pod_gets_nothing_if_it_is_silent_or_terminating),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
