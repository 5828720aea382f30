/* When a lag from before the drain counts as over. */
#include "health/history.h"

#include "base_test.h"

#define START_MS 1000000

static struct {
	struct td_drain_history drain;
	struct td_changefeed_history history;
} test;

static void list(int64_t after_ms, int64_t lag_ms)
{
	int64_t now_ms = START_MS + after_ms;
	const struct td_sample sample = {.checkpoint_wall_ms = now_ms - lag_ms, .now_ms = now_ms, .wall_ms = now_ms};

	td_history_add_listed(&test.history, &test.drain, sample, 7);
}

static void begin_with_hang(void)
{
	memset(&test, 0, sizeof(test));
	test.drain.since_wall_ms = START_MS;
	list(0, 20000);
	test.history.hung_ms = START_MS;
	assert_true(test.history.prior.exists);
}

static bool is_over_by_read_at(int64_t after_ms)
{
	td_history_add_comparison(&test.history, START_MS + after_ms);
	return !test.history.prior.exists;
}

/* A jump past a table looks the same in the lists. */
static void a_lag_is_over_when_a_read_of_all_tables_has_begun_after_its_end(void **state)
{
	(void)state;
	begin_with_hang();
	assert_false(is_over_by_read_at(1000));
	list(5000, 1000);
	list(6000, 1000);
	assert_false(is_over_by_read_at(4999));
	assert_true(is_over_by_read_at(5000));
	assert_int_equal(test.history.recovered_ms, START_MS + 5000);
	assert_int_equal(test.history.hung_ms, 0);
	assert_int_equal(test.history.caught_up_ms, 0);
}

static void a_lag_that_has_returned_is_not_over(void **state)
{
	(void)state;
	begin_with_hang();
	list(5000, 1000);
	list(16000, 12000);
	assert_false(is_over_by_read_at(17000));
}

static void a_later_hang_is_not_forgotten(void **state)
{
	(void)state;
	begin_with_hang();
	list(5000, 1000);
	test.history.hung_ms = START_MS + 5001;
	assert_false(is_over_by_read_at(6000));
	assert_int_equal(test.history.hung_ms, START_MS + 5001);
}

static void a_lag_that_has_met_the_drain_is_not_forgotten(void **state)
{
	(void)state;
	begin_with_hang();
	test.drain.has_begun = true;
	list(5000, 1000);
	assert_false(is_over_by_read_at(6000));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lag_is_over_when_a_read_of_all_tables_has_begun_after_its_end),
		cmocka_unit_test(a_lag_that_has_returned_is_not_over),
		cmocka_unit_test(a_later_hang_is_not_forgotten),
		cmocka_unit_test(a_lag_that_has_met_the_drain_is_not_forgotten),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
