/* Which changefeeds get a wave, and when it ends. */
#include "moves/wave_plan.h"

#include "base_test.h"

static struct {
	struct td_known_changefeed orders;
	struct td_known_changefeeds known;
	struct td_config config;
	int64_t now_ms;
} test;

static void begin(uint32_t tables, bool has_redo)
{
	memset(&test, 0, sizeof(test));
	test.orders = (struct td_known_changefeed){.name = (char *)"default/orders", .tables = tables, .has_redo = has_redo};
	test.known = (struct td_known_changefeeds){.at = &test.orders, .count = 1};
}

/* Begins a pass, a second after the last. Returns true if it takes the changefeed. */
static bool pass(void)
{
	struct td_strv names = {0};
	bool is_taken;

	test.now_ms += 1000;
	td_wave_plan_begin_pass(&test.known, &test.config, test.now_ms, &names);
	is_taken = names.count > 0;
	td_strv_done(&names);
	assert_int_equal(td_wave_plan_has_tables(&test.known, &test.config), is_taken);
	return is_taken;
}

/* Returns for how many seconds a wave lasts whose moves TiCDC accepts for so many seconds. */
static int measure_wave(int moving_s)
{
	int seconds = 0;

	for (; pass() && seconds < 100; seconds++)
		if (seconds < moving_s)
			test.orders.wave.moved_ms = test.now_ms;
	return seconds;
}

static void a_wave_needs_a_redo_log_more_than_ten_dispatchers_and_the_full_batch_size(void **)
{
	static const struct {
		uint32_t tables;
		bool has_redo;
		struct td_limit max_batch_size;
		bool gets_wave;
	} cases[] = {
		{11, true, {0}, true},	       {10, true, {0}, false},	      {1000, false, {0}, false},
		{11, true, {true, 100}, true}, {11, true, {true, 99}, false},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		begin(cases[i].tables, cases[i].has_redo);
		test.config.max_batch_size = cases[i].max_batch_size;
		assert_int_equal(pass(), cases[i].gets_wave);
	}
}

static void a_changefeed_stays_in_its_only_wave_until_it_has_left(void **)
{
	begin(50, true);
	assert_true(pass());
	test.orders.tables = 1;
	assert_true(pass());
	test.orders.tables = 0;
	assert_false(pass());
	test.orders.tables = 50;
	assert_false(pass());
	td_wave_plan_forget(&test.known);
	assert_true(pass());
}

static void a_wave_waits_for_its_maintainer_to_leave(void **)
{
	begin(50, true);
	test.orders.has_maintainer_here = true;
	for (int second = 0; second < 100; second++)
		assert_false(pass());
	test.orders.has_maintainer_here = false;
	assert_true(pass());
}

static void a_wave_lasts_while_it_moves_and_from_ten_seconds_to_a_minute(void **)
{
	begin(50, true);
	assert_int_equal(measure_wave(0), 10);
	begin(50, true);
	assert_int_equal(measure_wave(20), 21);
	begin(50, true);
	assert_int_equal(measure_wave(100), 60);
}

static void no_wave_begins_without_the_numbers_of_tables(void **)
{
	begin(50, true);
	test.known.drain.missing_metrics = TD_METRIC_TABLES;
	assert_false(td_wave_plan_has_tables(&test.known, &test.config));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_wave_needs_a_redo_log_more_than_ten_dispatchers_and_the_full_batch_size),
		cmocka_unit_test(a_changefeed_stays_in_its_only_wave_until_it_has_left),
		cmocka_unit_test(a_wave_waits_for_its_maintainer_to_leave),
		cmocka_unit_test(a_wave_lasts_while_it_moves_and_from_ten_seconds_to_a_minute),
		cmocka_unit_test(no_wave_begins_without_the_numbers_of_tables),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
