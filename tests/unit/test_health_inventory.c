/* Which hazards of a pause the result of an inventory shows. */
#include "base_test.h"

#include "health/inventory.h"

#define ORDERS "default/orders"
#define NOW_MS INT64_C(1800000000000)
#define NO_TABLES NOW_MS

static const char *const orders[] = {ORDERS};
static struct td_dispatcher_counts tables[2];
static const struct td_capture_load loads[] = {
	{.changefeeds[TD_WORK_DISPATCHERS] = orders, .changefeed_counts[TD_WORK_DISPATCHERS] = 1, .dispatchers = &tables[0]},
	{.changefeeds[TD_WORK_DISPATCHERS] = orders,
	 .changefeed_counts[TD_WORK_DISPATCHERS] = 1,
	 .dispatchers = &tables[1]}};
static struct td_inventory_capture captures[] = {{.pod = "ticdc-0", .load = &loads[0]},
						 {.pod = "ticdc-1", .load = &loads[1]}};

/* A lag of NO_TABLES stands for a checkpoint of 0, or for none. */
static struct td_pause_hazards find_hazards(struct td_inventory inventory, int64_t listed_lag_ms,
					    const int64_t own_lags_ms[2])
{
	const struct td_changefeed listed = {.name = ORDERS, .checkpoint_wall_ms = NOW_MS - listed_lag_ms};
	const struct td_reading list = {.changefeeds = &listed, .changefeed_count = 1};

	inventory.began_wall_ms = NOW_MS;
	inventory.list.last = &list;
	inventory.captures = captures;
	inventory.count = COUNT(captures);
	for (size_t i = 0; i < inventory.count; i++)
		tables[i].checkpoint_wall_ms = NOW_MS - own_lags_ms[i];
	return td_inventory_find_hazards(&inventory, ORDERS);
}

static void a_jump_is_an_old_checkpoint_below_the_listed_checkpoint(void **state)
{
	static const struct {
		int64_t listed_lag_ms, own_lags_ms[2];
		/* The position of the capture with the jump, or -1. */
		int jumped;
	} cases[] = {
		{40000, {1000, 40000}, -1},
		{40000, {1000, 40001}, 1},
		{40000, {90000, 60000}, 0},
		{40000, {60000, 90000}, 1},
		{2000, {1000, 10000}, -1},
		{2000, {1000, 10001}, 1},
		{40000, {40000, NO_TABLES}, -1},
		/* This node's clock is five minutes behind. */
		{-300000, {-300000, -280000}, 1},
		{-300000, {-300000, -295000}, -1},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_pause_hazards hazards = find_hazards((struct td_inventory){.has_all_checkpoints = true},
								     cases[i].listed_lag_ms, cases[i].own_lags_ms);
		int jumped = cases[i].jumped;

		assert_false(hazards.may_hide_jump);
		assert_ptr_equal(hazards.jump_pod, jumped < 0 ? NULL : captures[jumped].pod);
		if (jumped >= 0)
			assert_int_equal(hazards.true_tso + 1, (uint64_t)(NOW_MS - cases[i].own_lags_ms[jumped])
								       << TD_TSO_LOGICAL_BITS);
	}
}

static void an_incomplete_inventory_shows_the_jumps_that_it_has_read_and_rules_none_out(void **state)
{
	static const int64_t own_lags_ms[] = {1000, 90000};
	const struct td_inventory incomplete = {0};
	const struct td_inventory complete = {.has_all_checkpoints = true};

	(void)state;
	assert_non_null(find_hazards(incomplete, 40000, own_lags_ms).jump_pod);
	assert_true(find_hazards(incomplete, 90000, own_lags_ms).may_hide_jump);
	/* The list has failed. */
	assert_true(td_inventory_find_hazards(&complete, ORDERS).may_hide_jump);
	assert_false(td_inventory_find_hazards(&(struct td_inventory){.is_classic = true}, ORDERS).may_hide_jump);
}

static void a_checkpoint_that_is_no_longer_updated_is_no_jump(void **state)
{
	static const int64_t own_lags_ms[] = {1000, 300000};
	static const struct {
		int64_t exported_lag_ms;
		bool is_jump;
	} cases[] = {{299000, true}, {250000, true}, {249000, false}, {0, true}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		tables[1].lag_ms = cases[i].exported_lag_ms;
		assert_int_equal(find_hazards((struct td_inventory){0}, 40000, own_lags_ms).jump_pod != NULL,
				 cases[i].is_jump);
		tables[1].lag_ms = 0;
	}
}

static void an_election_is_allowed_only_without_a_drain_or_a_closing_maintainer(void **state)
{
	static const struct {
		const char *maintainer;
		bool has_list, is_marked, is_allowed;
	} cases[] = {
		{ORDERS, true, false, true},	       {ORDERS, true, true, false},
		{ORDERS, false, false, false},	       {"default/paused", true, false, false},
		{"other/unlisted", true, false, true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_capture_load load = {.status.liveness = cases[i].is_marked ? TD_DRAINING : TD_ALIVE,
						     .changefeeds[TD_WORK_MAINTAINERS] = &cases[i].maintainer,
						     .changefeed_counts[TD_WORK_MAINTAINERS] = 1};
		const struct td_reading list = {.changefeeds = &(struct td_changefeed){.name = ORDERS},
						.changefeed_count = 1};
		const struct td_inventory inventory = {.has_list = cases[i].has_list,
						       .list.last = &list,
						       .captures = &(struct td_inventory_capture){.load = &load},
						       .count = 1};

		assert_int_equal(td_inventory_allows_election(&inventory), cases[i].is_allowed);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_jump_is_an_old_checkpoint_below_the_listed_checkpoint),
		cmocka_unit_test(a_checkpoint_that_is_no_longer_updated_is_no_jump),
		cmocka_unit_test(an_incomplete_inventory_shows_the_jumps_that_it_has_read_and_rules_none_out),
		cmocka_unit_test(an_election_is_allowed_only_without_a_drain_or_a_closing_maintainer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
