/* Whom a new pod waits for. My pod started at second 0, its predecessor began to leave 20 s before. */
#include "health/replication_lag.h"

#include "base/hash.h"
#include "base_test.h"

#define WALL_S 1700000000 /* at second 0 */

static const struct td_error fine = {.code = TD_OK};

static struct test {
	struct td_replication_lag catch_up;
	struct td_known_changefeeds known;
	char text[TD_TEXT_MAX];
} test;

static void begin(void)
{
	td_known_done(&test.known);
	test = (struct test){
		.catch_up = {.predecessor_wall_ms = (WALL_S - 20) * 1000LL, .until_ms = 300000, .last_lap_ms = INT64_MAX},
		.known.drain.moment_wall_ms = WALL_S * 1000LL};
}

/* The checkpoints are seconds, too. */
static bool is_over(int64_t now_s, int64_t orders_s, int64_t search_s)
{
	const struct td_changefeed changefeeds[] = {
		{.name = "default/orders", .checkpoint_wall_ms = (WALL_S + orders_s) * 1000},
		{.name = "default/search", .checkpoint_wall_ms = (WALL_S + search_s) * 1000}};

	td_known_follow_list(&test.known, changefeeds, COUNT(changefeeds), now_s * 1000, (WALL_S + now_s) * 1000);
	return td_replication_lag_wait_is_over(&test.catch_up, &test.known, &fine, now_s * 1000, test.text);
}

static void nobody_waits_while_all_replicate(void **state)
{
	(void)state;
	begin();
	assert_true(is_over(5, 4, 3));
	assert_string_equal(test.text, "");
	begin();
	assert_true(td_replication_lag_wait_is_over(&test.catch_up, &test.known, &fine, 5000, test.text));
	assert_string_equal(test.text, "");
}

static void who_was_behind_before_delays_nobody(void **state)
{
	(void)state;
	begin();
	assert_true(is_over(5, 4, -31));
	begin();
	assert_false(is_over(5, 4, -30));
}

static void who_stands_still_is_waited_for_however_little_it_is_behind(void **state)
{
	(void)state;
	begin();
	assert_false(is_over(5, 4, -1)); /* 6 s: TiCDC has not noticed yet that a capture is gone */
	assert_string_equal(test.text, "1 changefeed has not caught up. The slowest is default/search, with a lag of 6 s");
	assert_false(is_over(20, 19, -1));
	assert_true(is_over(25, 24, 20));
}

static void who_catches_up_is_waited_for_until_it_is_near(void **state)
{
	(void)state;
	begin();
	assert_false(is_over(5, -20, -15));
	assert_string_equal(test.text,
			    "2 changefeeds have not caught up. The slowest is default/orders, with a lag of 25 s");
	assert_false(is_over(40, -20, 39));
	for (int64_t now_s = 42; now_s < 90; now_s += 2) /* twice as fast as time */
		assert_false(is_over(now_s, -20 + 2 * (now_s - 40), now_s - 1));
	assert_true(is_over(91, -20 + 2 * 51, 90));
	assert_string_equal(test.text, "");
}

/* A slow sink; or TiDB's clock is behind mine. */
static void who_follows_at_a_distance_is_waited_for_twice_that_long(void **state)
{
	int64_t now_s = 5;

	(void)state;
	begin();
	while (!is_over(now_s, now_s - 25, now_s - 24))
		now_s += 2;
	assert_in_range(now_s, 50, 54);
	assert_string_equal(test.text,
			    "2 changefeeds have not caught up. The slowest is default/orders, with a lag of 25 s");
}

static void behind_a_slow_clock_only_an_advance_counts(void **state)
{
	(void)state;
	begin();
	assert_false(is_over(5, 65, 64));
	assert_false(is_over(8, 68, 64));
	assert_true(is_over(9, 69, 68));
}

static void when_the_time_is_over_it_is_said_who_is_behind(void **state)
{
	(void)state;
	begin();
	assert_false(is_over(299, 298, -15));
	assert_true(is_over(300, 299, -15));
	assert_string_equal(test.text, "1 changefeed has not caught up. The slowest is default/search, with a lag of 315 s");
}

static void an_error_is_no_news_unless_it_is_for_ever(void **state)
{
	const struct td_error later = {.code = TD_ERR_HTTP, .http_status = 500, .text = "wait a moment"};
	const struct td_error never = {.code = TD_ERR_HTTP, .http_status = 404, .text = "no such route"};

	(void)state;
	begin();
	assert_false(td_replication_lag_wait_is_over(&test.catch_up, &test.known, &later, 299000, test.text));
	assert_true(td_replication_lag_wait_is_over(&test.catch_up, &test.known, &later, 300000, test.text));
	assert_non_null(strstr(test.text, "wait a moment"));
	assert_true(td_replication_lag_wait_is_over(&test.catch_up, &test.known, &never, 5000, test.text));
	assert_non_null(strstr(test.text, "no such route"));
	assert_true(td_replication_lag_wait_is_over(&test.catch_up, &test.known,
						    &(struct td_error){.code = TD_ERR_TOO_LARGE}, 5000, test.text));
}

static void the_changefeed_of_a_stuck_maintainer_is_awaited_although_it_was_behind(void **state)
{
	(void)state;
	begin();
	test.catch_up.stuck_changefeed = td_hash_string("default/orders");
	assert_false(is_over(5, -90, 3));
	assert_true(is_over(9, 8, -90));
}

static void that_changefeed_is_not_awaited_while_the_stuck_pod_stays(void **state)
{
	(void)state;
	begin();
	test.catch_up.stuck_changefeed = td_hash_string("default/orders");
	test.catch_up.stuck_pod_stays = true;
	assert_false(is_over(5, -1, -1));
	assert_true(is_over(9, -1, 8));
}

static void beside_a_stall_only_changefeeds_that_advance_are_waited_for(void **state)
{
	(void)state;
	begin();
	assert_false(is_over(5, -100, -20));
	assert_false(is_over(15, -100, -5));
	assert_false(is_over(24, -100, -5));
	assert_true(is_over(25, -100, -5));
}

static void without_a_stall_a_changefeed_that_rests_is_waited_for(void **state)
{
	(void)state;
	begin();
	for (int64_t now_s = 5; now_s < 65; now_s += 5)
		assert_false(is_over(now_s, now_s, -5));
	assert_true(is_over(65, 65, -5));
}

static void lists_that_fail_are_awaited_as_long_as_a_stall_takes(void **state)
{
	static const struct td_error failure = {.code = TD_ERR_HTTP, .http_status = 500};

	(void)state;
	begin();
	for (int64_t at_ms = 20000; at_ms <= 90000; at_ms += 5000)
		assert_int_equal(td_replication_lag_wait_is_over(&test.catch_up, &test.known, &failure, at_ms, test.text),
				 at_ms == 90000);
}

static void a_changefeed_that_has_rested_since_before_the_restart_counts_as_a_stall(void **state)
{
	(void)state;
	for (int64_t orders_s = -31; orders_s <= -30; orders_s++) {
		begin();
		assert_false(is_over(5, orders_s, -5));
		assert_false(is_over(14, orders_s, -5));
		assert_int_equal(is_over(15, orders_s, -5), orders_s == -31);
	}
}

static void only_a_classic_pod_does_not_wait_for_a_changefeed_that_stands_still(void **state)
{
	(void)state;
	for (int is_classic = 0; is_classic <= 1; is_classic++) {
		begin();
		test.catch_up.is_classic = is_classic;
		assert_false(is_over(5, 4, -15));
		assert_false(is_over(6, 5, -15));
		assert_int_equal(is_over(7, 6, -15), is_classic);
	}
}

static void a_classic_pod_waits_for_a_young_rest_and_for_a_backlog_that_advances(void **state)
{
	(void)state;
	begin();
	test.catch_up.is_classic = true;
	assert_false(is_over(5, 4, -1));
	assert_false(is_over(8, 7, -1));
	assert_true(is_over(9, 8, -1));
	begin();
	test.catch_up.is_classic = true;
	for (int64_t now_s = 5; now_s < 30; now_s += 2)
		assert_false(is_over(now_s, now_s - 1, now_s / 2 - 20));
}

/* Records that the resolved time of "orders" advances, with this lag. */
static void explain_lag_of_orders(int64_t now_s, int64_t resolved_lag_s)
{
	struct td_known_changefeed *orders = td_known_find(&test.known, "default/orders");

	orders->hold = (struct td_tikv_hold){.stage = TD_HOLD_NONE, .motion = TD_RESOLVED_ADVANCES};
	orders->resolved_read_ms = now_s * 1000;
	orders->resolved_lag_ms = resolved_lag_s * 1000;
}

static void a_lag_of_tikv_is_not_waited_for_once_the_checkpoint_has_advanced(void **)
{
	begin();
	assert_false(is_over(5, -9, 4));
	explain_lag_of_orders(5, 13);
	assert_false(is_over(7, -7, 6));
	assert_true(is_over(8, -6, 7));
	assert_string_equal(test.text, "");
}

static void a_backlog_is_waited_for(void **)
{
	begin();
	assert_false(is_over(5, -9, 4));
	explain_lag_of_orders(5, 1);
	assert_false(is_over(9, -5, 8));
}

static void a_slow_clock_ends_no_lap(void **)
{
	begin();
	for (int64_t now_s = 1; now_s < 4; now_s++)
		assert_false(is_over(now_s, now_s + 59, now_s + 59));
	assert_true(is_over(4, 63, 63));
	assert_string_equal(test.text, "");
}

static void a_slow_clock_hides_no_sink_that_is_behind_the_others(void **)
{
	int64_t now_s = 100;

	begin();
	test.catch_up.lap_ms = now_s * 1000;
	while (!is_over(now_s, now_s + 60, now_s + 20))
		now_s += 2;
	assert_int_equal(now_s, 180);
	assert_string_equal(test.text, "1 changefeed has not caught up. The slowest is default/search, with a lag of 40 s");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nobody_waits_while_all_replicate),
		cmocka_unit_test(who_was_behind_before_delays_nobody),
		cmocka_unit_test(who_stands_still_is_waited_for_however_little_it_is_behind),
		cmocka_unit_test(who_catches_up_is_waited_for_until_it_is_near),
		cmocka_unit_test(who_follows_at_a_distance_is_waited_for_twice_that_long),
		cmocka_unit_test(behind_a_slow_clock_only_an_advance_counts),
		cmocka_unit_test(a_lag_of_tikv_is_not_waited_for_once_the_checkpoint_has_advanced),
		cmocka_unit_test(a_backlog_is_waited_for),
		cmocka_unit_test(when_the_time_is_over_it_is_said_who_is_behind),
		cmocka_unit_test(an_error_is_no_news_unless_it_is_for_ever),
		cmocka_unit_test(the_changefeed_of_a_stuck_maintainer_is_awaited_although_it_was_behind),
		cmocka_unit_test(that_changefeed_is_not_awaited_while_the_stuck_pod_stays),
		cmocka_unit_test(beside_a_stall_only_changefeeds_that_advance_are_waited_for),
		cmocka_unit_test(without_a_stall_a_changefeed_that_rests_is_waited_for),
		cmocka_unit_test(lists_that_fail_are_awaited_as_long_as_a_stall_takes),
		cmocka_unit_test(a_changefeed_that_has_rested_since_before_the_restart_counts_as_a_stall),
		cmocka_unit_test(only_a_classic_pod_does_not_wait_for_a_changefeed_that_stands_still),
		cmocka_unit_test(a_classic_pod_waits_for_a_young_rest_and_for_a_backlog_that_advances),
		cmocka_unit_test(a_slow_clock_ends_no_lap),
		cmocka_unit_test(a_slow_clock_hides_no_sink_that_is_behind_the_others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
