/* Which hazards of a pause the result of an inventory shows. */
#include "base_test.h"

#include "health/inventory.h"

#define ORDERS "default/orders"
#define NOW_MS INT64_C(1800000000000)
#define NO_TABLES NOW_MS

static struct td_inventory_capture captures[] = {{.pod = "ticdc-0"}, {.pod = "ticdc-1"}};

/* A lag of NO_TABLES stands for a checkpoint of 0, or for none. */
static struct td_pause_hazards find_hazards(struct td_inventory inventory, int64_t listed_lag_ms,
					    const int64_t own_lags_ms[2])
{
	struct td_pause_hazards hazards;

	inventory.began_wall_ms = NOW_MS;
	inventory.listed = json_pack("{s:I}", ORDERS, (json_int_t)(NOW_MS - listed_lag_ms));
	inventory.captures = captures;
	inventory.count = COUNT(captures);
	for (size_t i = 0; i < inventory.count; i++)
		captures[i].checkpoints = json_pack("{s:I}", ORDERS, (json_int_t)(NOW_MS - own_lags_ms[i]));
	hazards = td_inventory_find_hazards(&inventory, ORDERS);
	for (size_t i = 0; i < inventory.count; i++)
		json_decref(captures[i].checkpoints);
	json_decref(inventory.listed);
	return hazards;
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
		captures[1].lags = json_pack("{s:I}", ORDERS, (json_int_t)cases[i].exported_lag_ms);
		assert_int_equal(find_hazards((struct td_inventory){0}, 40000, own_lags_ms).jump_pod != NULL,
				 cases[i].is_jump);
		json_decref(captures[1].lags);
		captures[1].lags = NULL;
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
		struct td_inventory_capture capture = {.is_marked = cases[i].is_marked};
		const struct td_inventory inventory = {.has_list = cases[i].has_list,
						       .listed = json_pack("{s:i}", ORDERS, 1),
						       .captures = &capture,
						       .count = 1};

		td_strv_add(&capture.maintainers, &cases[i].maintainer, 1);
		assert_int_equal(td_inventory_allows_election(&inventory), cases[i].is_allowed);
		td_strv_done(&capture.maintainers);
		json_decref(inventory.listed);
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
