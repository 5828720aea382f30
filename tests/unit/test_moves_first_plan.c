/* How many tables of which changefeed each pass sends ahead, and whose moves the guard then ignores. */
#include "core/core.h"
#include "health/verdicts.h"
#include "moves/first_plan.h"
#include "settings/config.h"

#include "base_test.h"

#define FEEDS 2

static const char *const names[FEEDS] = {"default/large", "default/small"};

static struct {
	struct td_known_changefeeds known;
	struct td_config config;
	struct td_first_plan plan;
	struct td_move_limit limit;
	struct td_dispatcher_counts tables[FEEDS];
	struct td_operator_counts operators[FEEDS];
	struct td_core core;
	struct td_capture_health health;
	size_t maintainers; /* this capture runs those of the first changefeeds */
	int64_t now_ms;
	int64_t lag_ms;
} test;

static void observe(void)
{
	static const struct td_error no_error;
	const struct td_changefeed listed[FEEDS] = {
		{.name = "default/large", .checkpoint_wall_ms = test.now_ms - test.lag_ms},
		{.name = "default/small", .checkpoint_wall_ms = test.now_ms}};
	const struct td_capture_load load = {.changefeeds = {names, names},
					     .changefeed_counts = {test.maintainers, FEEDS},
					     .dispatchers = test.tables,
					     .operators = test.operators,
					     .operator_count = FEEDS};

	(void)td_known_add_list(&test.known, "", listed, FEEDS, &no_error, test.now_ms, test.now_ms);
	td_known_add_load(&test.known, &load, test.now_ms, test.now_ms);
	td_core_observe_changefeeds(&test.core, &test.known, test.now_ms);
	td_verdicts_summarize(&test.known, &test.health);
}

static void begin(uint32_t large, uint32_t small)
{
	td_known_done(&test.known);
	memset(&test, 0, sizeof(test));
	test.now_ms = 1000000;
	test.maintainers = FEEDS;
	test.limit.max = TD_MOVES_MAX;
	test.plan = (struct td_first_plan){.known = &test.known, .config = &test.config};
	test.tables[0].all = large;
	test.tables[1].all = small;
	test.operators[0] = (struct td_operator_counts){.changefeed = "large"};
	test.operators[1] = (struct td_operator_counts){.changefeed = "small"};
	td_known_begin(&test.known, test.now_ms, false, test.now_ms, test.now_ms);
}

/* Plays a pass whose tables close at once, and checks its moves. */
static void expect_pass(uint32_t large, uint32_t small)
{
	uint32_t moved[FEEDS] = {0};
	struct td_strv chosen = {0};

	observe();
	td_first_plan_begin_pass(&test.plan, &test.limit, test.now_ms, &chosen);
	for (size_t i = 0; i < chosen.count; i++) {
		int feed = strcmp(chosen.at[i], names[0]) != 0;

		moved[feed] = (uint32_t)td_first_plan_take(&test.plan, names[feed], test.tables[feed].all, 0);
		for (uint32_t move = 0; move < moved[feed]; move++)
			td_first_plan_add_move(&test.plan, names[feed], false);
		test.tables[feed].all -= moved[feed];
		test.operators[feed].unfinished += moved[feed];
		test.operators[feed].begun += moved[feed];
	}
	td_strv_done(&chosen);
	assert_int_equal(moved[0], large);
	assert_int_equal(moved[1], small);
}

static void finish_moves_after(int64_t span_ms)
{
	test.now_ms += span_ms;
	test.operators[0].unfinished = test.operators[1].unfinished = 0;
}

static void quick_moves_earn_more_and_all_changefeeds_end_together(void **state)
{
	(void)state;
	begin(150, 4);
	expect_pass(14, 0);
	expect_pass(0, 0);
	assert_false(test.plan.outruns_ticdc);
	finish_moves_after(1000);
	expect_pass(56, 0);
	assert_true(test.plan.outruns_ticdc);
	finish_moves_after(1000);
	expect_pass(80, 4);
}

static void a_changefeed_whose_maintainer_is_elsewhere_lends_its_part_of_the_pace(void **state)
{
	(void)state;
	begin(18, 30);
	test.maintainers = 1;
	expect_pass(18, 0);
}

static void slow_moves_keep_the_pace_of_ticdc(void **state)
{
	(void)state;
	begin(100, 100);
	for (int i = 0; i < 3; i++) {
		expect_pass(10, 10);
		assert_false(test.plan.outruns_ticdc);
		finish_moves_after(5000);
	}
}

static void the_batch_size_limits_quick_moves(void **state)
{
	(void)state;
	begin(100, 100);
	test.limit.max = 0;
	expect_pass(10, 10);
	finish_moves_after(100);
	expect_pass(10, 10);
}

static void a_changefeed_with_a_redo_log_leaves_whole_in_the_last_pass(void **state)
{
	(void)state;
	begin(400, 15);
	test.tables[0].redo = 200;
	expect_pass(400, 15);
}

/* A further pass would list the tables again, and the drain request would wait for it. */
static void a_read_between_a_list_and_its_moves_brings_no_further_pass(void **state)
{
	struct td_strv chosen = {0};

	(void)state;
	begin(2, 0);
	observe();
	td_first_plan_begin_pass(&test.plan, &test.limit, test.now_ms, &chosen);
	td_strv_done(&chosen);
	assert_int_equal(td_first_plan_take(&test.plan, names[0], 2, 0), 2);
	observe();
	td_first_plan_add_move(&test.plan, names[0], false);
	td_first_plan_add_move(&test.plan, names[0], false);
	test.operators[0].unfinished = test.operators[0].begun = 2;
	expect_pass(0, 0);
}

static void a_read_that_lacks_an_accepted_move_does_not_make_it_foreign(void **)
{
	begin(1, 0);
	observe();
	td_first_plan_add_move(&test.plan, names[0], true);
	observe();
	test.operators[0].unfinished = test.operators[0].begun = 1;
	observe();
	assert_true(test.health.has_first_moves);
	assert_false(test.health.has_foreign_moves);

	finish_moves_after(1000);
	observe();
	assert_int_equal(td_known_find(&test.known, names[0])->first.accepted, 0);
}

static void a_lagging_changefeed_keeps_its_tables(void **state)
{
	(void)state;
	begin(5, 5);
	test.lag_ms = TD_LAG_MS;
	expect_pass(0, 5);
}

static void only_the_sidecars_closed_moves_are_harmless(void **state)
{
	(void)state;
	begin(5, 5);
	expect_pass(5, 5);
	observe();
	assert_false(td_core_shows(&test.core, TD_RULE_MOVES));
	test.tables[0].all = 1;
	observe();
	assert_string_equal(td_core_shown(&test.core, TD_RULE_MOVES), names[0]);
	test.tables[0].all = 0;
	test.operators[1].begun += 5; /* between two reads, the moves have ended, and the balancer has begun as many */
	observe();
	assert_string_equal(td_core_shown(&test.core, TD_RULE_MOVES), names[1]);
}

static void an_added_table_is_new_only_beside_a_new_ddl(void **state)
{
	(void)state;
	begin(5, 5);
	test.operators[0].ddls = 7;
	observe();
	test.operators[0].added++;
	observe();
	assert_false(td_core_shows(&test.core, TD_RULE_NEW_TABLES));
	test.operators[0].ddls++;
	observe();
	test.operators[0].added++;
	observe();
	assert_true(td_core_shows(&test.core, TD_RULE_NEW_TABLES));
	test.now_ms += 10000;
	observe();
	assert_false(td_core_shows(&test.core, TD_RULE_NEW_TABLES));
}

static void a_maintainer_that_has_left_counts_for_six_seconds(void **state)
{
	(void)state;
	begin(5, 5);
	observe();
	assert_false(td_core_shows(&test.core, TD_RULE_MOVED_MAINTAINER));
	test.maintainers = 1;
	observe();
	test.now_ms += 5900;
	observe();
	assert_string_equal(td_core_shown(&test.core, TD_RULE_MOVED_MAINTAINER), names[1]);
	test.now_ms += 100;
	observe();
	assert_false(td_core_shows(&test.core, TD_RULE_MOVED_MAINTAINER));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(quick_moves_earn_more_and_all_changefeeds_end_together),
		cmocka_unit_test(a_changefeed_whose_maintainer_is_elsewhere_lends_its_part_of_the_pace),
		cmocka_unit_test(slow_moves_keep_the_pace_of_ticdc),
		cmocka_unit_test(the_batch_size_limits_quick_moves),
		cmocka_unit_test(a_changefeed_with_a_redo_log_leaves_whole_in_the_last_pass),
		cmocka_unit_test(a_read_between_a_list_and_its_moves_brings_no_further_pass),
		cmocka_unit_test(a_read_that_lacks_an_accepted_move_does_not_make_it_foreign),
		cmocka_unit_test(a_lagging_changefeed_keeps_its_tables),
		cmocka_unit_test(only_the_sidecars_closed_moves_are_harmless),
		cmocka_unit_test(an_added_table_is_new_only_beside_a_new_ddl),
		cmocka_unit_test(a_maintainer_that_has_left_counts_for_six_seconds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
