/* What "still" and "stalled" mean for a drain, and how far a changefeed has fallen behind. */
#include "health/verdicts.h"

#include "base_test.h"
#include "core/core.h"

#define ORDERS "default/orders"

static const struct td_error no_error;

static struct {
	struct td_known_changefeeds known;
	struct td_core core;
	struct td_capture_health health;
	struct td_changefeed orders;
	/* By how much the capture's own tables are ahead of the listed checkpoint. */
	int64_t own_lead_ms;
	bool runs_ddl;
	int64_t now_ms, since_ms;
} test;

static void begin(int64_t age_ms)
{
	td_known_done(&test.known);
	test.now_ms = 1000000;
	test.own_lead_ms = 0;
	test.runs_ddl = false;
	test.orders = (struct td_changefeed){.name = ORDERS, .checkpoint_wall_ms = test.now_ms - age_ms};
}

static bool list(size_t count, const struct td_error *err)
{
	bool is_usable;

	td_known_begin(&test.known, test.since_ms, false, test.now_ms, test.now_ms);
	is_usable = td_known_add_list(&test.known, "", &test.orders, count, err, test.now_ms, test.now_ms);
	td_core_observe_changefeeds(&test.core, &test.known, test.now_ms);
	td_verdicts_summarize(&test.known, &test.health);
	return is_usable;
}

/* The capture has the maintainer and a table of `name`, and its metrics count a move of orders. */
static void read_metrics(const char *name)
{
	const struct td_dispatcher_counts dispatchers = {
		.all = 1, .checkpoint_wall_ms = test.orders.checkpoint_wall_ms + test.own_lead_ms};
	static const char *const in_ddl = ORDERS;
	const struct td_operator_counts moves[] = {{"orders", .unfinished = 1}, {"search", .unfinished = 0}};
	const struct td_capture_load load = {.changefeeds = {&name, &name},
					     .changefeed_counts = {1, 1},
					     .dispatchers = &dispatchers,
					     .ddl_changefeeds = &in_ddl,
					     .ddl_count = test.runs_ddl,
					     .operators = moves,
					     .operator_count = 2};

	td_known_begin(&test.known, test.since_ms, false, test.now_ms, test.now_ms);
	td_known_add_load(&test.known, &load, test.now_ms, test.now_ms);
	td_core_observe_changefeeds(&test.core, &test.known, test.now_ms);
	td_verdicts_summarize(&test.known, &test.health);
}

/* Observes once a second, while the checkpoint advances by step_ms each time. */
static void observe(int times, int64_t step_ms)
{
	for (int i = 0; i < times; i++) {
		test.orders.checkpoint_wall_ms += step_ms;
		read_metrics(ORDERS);
		assert_true(list(1, &no_error));
		test.now_ms += 1000;
	}
}

static bool shows(enum td_rule rule)
{
	return td_core_shows(&test.core, rule);
}

static void expect(const char *still, bool is_stalled)
{
	assert_string_equal(td_core_shown(&test.core, TD_RULE_OWN_STILL), still);
	assert_string_equal(td_core_shown(&test.core, TD_RULE_STILL), still);
	assert_int_equal(shows(TD_RULE_OWN_STALL), is_stalled);
	assert_int_equal(shows(TD_RULE_STALL), is_stalled);
}

static void a_checkpoint_is_still_at_10_s_and_stalled_at_70_s_even_if_pd_is_ahead(void **state)
{
	(void)state;
	for (int64_t skew_ms = 0; skew_ms <= 5000; skew_ms += 5000) {
		begin(-skew_ms);
		observe(10, 0);
		expect("", false);
		observe(1, 0);
		expect(ORDERS, false);
		observe(59, 0);
		expect(ORDERS, false);
		observe(1, 0);
		expect(ORDERS, true);
	}
}

static void a_fall_by_over_10_s_begins_a_new_history(void **state)
{
	(void)state;
	begin(0);
	observe(3, 1000);
	observe(1, -10001);
	assert_int_equal(test.known.at[0].listed.value_wall_ms, test.orders.checkpoint_wall_ms);
	observe(80, 100);
	assert_string_equal(td_core_shown(&test.core, TD_RULE_STILL), "");
}

static void the_return_from_a_smaller_fall_is_no_advance(void **state)
{
	(void)state;
	begin(0);
	observe(71, 0);
	observe(1, -10000);
	observe(1, 10000);
	assert_true(shows(TD_RULE_STALL));
}

static void a_failed_changefeed_without_a_checkpoint_has_not_fallen(void **state)
{
	(void)state;
	begin(0);
	observe(1, 0);
	test.orders = (struct td_changefeed){.name = ORDERS, .lacks_sink = true};
	assert_true(list(1, &no_error));
	assert_int_equal(test.known.at[0].listed.value_wall_ms, 1000000);
}

static void a_checkpoint_in_the_future_is_still_until_it_advances(void **state)
{
	(void)state;
	begin(-180000);
	observe(1, 0);
	expect(ORDERS, false);
	observe(1, 1000);
	expect("", false);
}

static void an_old_checkpoint_is_watched_for_10_s_and_a_long_step_counts_for_70_s(void **state)
{
	(void)state;
	begin(600000);
	observe(10, 0);
	expect(ORDERS, false);
	observe(1, 0);
	expect(ORDERS, true);
	observe(1, 60000);
	observe(69, 0);
	expect("", false);
	observe(1, 0);
	expect(ORDERS, true);
}

static void a_hang_that_begins_during_the_watch_is_still_after_10_s(void **state)
{
	(void)state;
	begin(1000);
	observe(5, 1000);
	observe(10, 0);
	expect(ORDERS, false);
}

static void a_lagging_table_that_arrives_and_catches_up_is_no_stall(void **state)
{
	(void)state;
	begin(1000);
	observe(1, 0);
	observe(1, -600000);
	observe(80, 3000);
	assert_string_equal(td_core_shown(&test.core, TD_RULE_OWN_STILL), "");
}

/* This fall is too small to begin a new history, and the table stays below the earlier value. */
static void a_table_that_arrives_slightly_behind_and_advances_is_not_still(void **state)
{
	(void)state;
	begin(0);
	observe(1, 0);
	observe(1, -5000);
	observe(20, 100);
	assert_string_equal(td_core_shown(&test.core, TD_RULE_OWN_STILL), "");
}

static void a_gap_in_the_observation_is_no_stall(void **state)
{
	(void)state;
	begin(600000);
	observe(3, 0);
	test.now_ms += 25000;
	observe(10, 0);
	expect(ORDERS, false);
	assert_int_equal(test.health.added_lag_ms, 9000);
}

static void the_clock_counts_from_the_lowest_lag_of_this_drain(void **state)
{
	(void)state;
	begin(600000);
	observe(20, 5000);
	observe(100, 300);
	assert_int_equal(test.health.added_lag_ms, 70000);
	assert_string_equal(test.health.slowest, ORDERS);
	observe(10, 2000);
	assert_int_equal(test.health.added_lag_ms, 60000);
	test.since_ms++;
	observe(2, 0);
	assert_int_equal(test.health.added_lag_ms, 1000);
}

static void a_paused_or_failed_changefeed_holds_nothing_up(void **state)
{
	(void)state;
	for (size_t count = 0; count <= 1; count++) {
		begin(600000);
		test.runs_ddl = true;
		observe(80, 0);
		test.orders.lacks_sink = true;
		assert_true(list(count, &no_error));
		expect("", false);
		assert_string_equal(td_core_shown(&test.core, TD_RULE_MOVES), "");
		test.now_ms += 1000;
		read_metrics(ORDERS);
		assert_string_equal(td_core_shown(&test.core, TD_RULE_DDL), "");
		assert_int_equal(test.health.added_lag_ms, 0);
	}
}

static void a_list_that_cannot_show_a_changefeed_does_not_pass_it_for_paused(void **state)
{
	static const int statuses[] = {400, 401, 403, 404, 500};

	(void)state;
	for (size_t i = 0; i < COUNT(statuses); i++) {
		const struct td_error err = {.code = TD_ERR_HTTP, .http_status = statuses[i]};

		begin(600000);
		observe(11, 0);
		assert_int_equal(list(0, &err), statuses[i] != 500);
		assert_int_equal(shows(TD_RULE_STALL), statuses[i] == 500);
		assert_true(shows(TD_RULE_OWN_STALL));
	}
	read_metrics("tenant/orders");
	assert_string_equal(td_core_shown(&test.core, TD_RULE_OWN_STILL), "tenant/orders");
}

static void only_work_that_may_be_on_the_capture_counts(void **state)
{
	(void)state;
	begin(600000);
	assert_true(list(1, &no_error));
	assert_string_equal(td_core_shown(&test.core, TD_RULE_STILL), ORDERS);
	read_metrics("default/search");
	assert_string_equal(td_core_shown(&test.core, TD_RULE_STILL), "");
	assert_string_equal(td_core_shown(&test.core, TD_RULE_MOVES), "");
	read_metrics(ORDERS);
	assert_string_equal(td_core_shown(&test.core, TD_RULE_MOVES), ORDERS);
}

static void the_moves_of_a_paused_changefeed_hide_no_other_moves(void **state)
{
	static const char *const maintainers[] = {"default/items", ORDERS};
	static const struct td_operator_counts moves[] = {{"items", .unfinished = 1}, {"orders", .unfinished = 1}};
	struct td_capture_load load = {.operators = moves, .operator_count = COUNT(moves)};

	(void)state;
	load.changefeeds[TD_WORK_MAINTAINERS] = maintainers;
	load.changefeed_counts[TD_WORK_MAINTAINERS] = COUNT(maintainers);
	begin(0);
	assert_true(list(1, &no_error)); /* it lacks items */
	td_known_add_load(&test.known, &load, test.now_ms, test.now_ms);
	td_core_observe_changefeeds(&test.core, &test.known, test.now_ms);
	td_verdicts_summarize(&test.known, &test.health);
	assert_string_equal(td_core_shown(&test.core, TD_RULE_MOVES), ORDERS);
}

static void a_ddl_of_a_maintainer_here_counts_for_two_seconds(void **state)
{
	(void)state;
	begin(0);
	test.runs_ddl = true;
	read_metrics("default/search");
	assert_string_equal(td_core_shown(&test.core, TD_RULE_DDL), "");
	read_metrics(ORDERS);
	test.runs_ddl = false;
	test.now_ms += 1999;
	read_metrics(ORDERS);
	assert_string_equal(td_core_shown(&test.core, TD_RULE_DDL), ORDERS);
	test.now_ms++;
	read_metrics(ORDERS);
	assert_string_equal(td_core_shown(&test.core, TD_RULE_DDL), "");
}

static void tables_that_wait_at_a_barrier_do_not_make_their_pod_sick(void **state)
{
	(void)state;
	for (int64_t lead_ms = 9999; lead_ms <= 10000; lead_ms++) {
		begin(600000);
		test.own_lead_ms = lead_ms;
		observe(11, 0);
		assert_true(shows(TD_RULE_STALL));
		assert_int_equal(shows(TD_RULE_OWN_STALL), lead_ms < 10000);
	}
}

static void only_a_changefeed_with_tables_on_the_capture_is_behind_here(void **state)
{
	(void)state;
	begin(0);
	observe(70, 0);
	assert_false(test.health.has_added_lag_here);
	observe(1, 0);
	assert_true(test.health.has_added_lag_here);
	read_metrics("default/search");
	assert_int_equal(test.health.added_lag_ms, 70000);
	assert_false(test.health.has_added_lag_here);
}

static void tables_at_a_barrier_are_not_sick_beside_a_backlog_unless_the_list_is_older(void **state)
{
	(void)state;
	for (int has_lists = 0; has_lists <= 1; has_lists++) {
		begin(600000);
		test.own_lead_ms = 300000;
		assert_true(list(1, &no_error));
		for (int i = 0; i < 12; i++) {
			test.now_ms += 1000;
			test.orders.checkpoint_wall_ms += 100;
			test.own_lead_ms -= 100;
			read_metrics(ORDERS);
			assert_int_equal(list(1, has_lists ? &no_error : &(struct td_error){.code = TD_ERR_HTTP}),
					 has_lists);
		}
		assert_int_equal(shows(TD_RULE_OWN_STALL), !has_lists);
	}
}

static void a_lagging_table_that_arrives_at_a_barrier_is_watched_before_it_has_stalled(void **state)
{
	(void)state;
	begin(600000);
	test.own_lead_ms = 300000;
	observe(20, 0);
	test.own_lead_ms = 0;
	observe(10, 0);
	assert_false(shows(TD_RULE_OWN_STALL));
	observe(1, 0);
	assert_true(shows(TD_RULE_OWN_STALL));
}

static void the_time_between_the_last_list_and_a_deletion_is_not_on_the_clock(void **state)
{
	(void)state;
	begin(600000);
	observe(5, 0);
	test.now_ms += 9000;
	test.since_ms++;
	observe(3, 0);
	assert_int_equal(test.health.added_lag_ms, 2000);
}

static void the_clock_begins_again_when_a_changefeed_resumes(void **state)
{
	(void)state;
	begin(1000);
	observe(30, 0);
	test.orders.lacks_sink = true;
	observe(60, 0);
	test.orders.lacks_sink = false;
	observe(2, 0);
	assert_int_equal(test.health.added_lag_ms, 2000);
}

static void a_pod_that_has_caught_up_takes_a_later_hang_for_no_barrier(void **state)
{
	(void)state;
	for (int64_t local_lag_ms = 0; local_lag_ms <= 120000; local_lag_ms += 60000) {
		struct td_dispatcher_counts later_hang = {0};
		const struct td_capture_load load = {.changefeeds[TD_WORK_DISPATCHERS] = (const char *const[]){ORDERS},
						     .changefeed_counts[TD_WORK_DISPATCHERS] = 1,
						     .dispatchers = &later_hang};
		struct td_checkpoints peer = {0};

		begin(180000);
		test.own_lead_ms = 180000 - local_lag_ms;
		later_hang.checkpoint_wall_ms = test.now_ms - 120000;
		td_checkpoints_add_load(&peer, &load, test.now_ms, test.now_ms);
		observe(1, 0);
		assert_int_equal(td_verdicts_find_still_tables(&test.known, &peer), local_lag_ms == 0);
		td_checkpoints_done(&peer);
	}
}

static void the_lag_of_any_running_changefeed_counts(void **state)
{
	(void)state;
	begin(600000);
	read_metrics("default/search");
	assert_true(list(1, &no_error));
	assert_string_equal(test.health.worst_lag.changefeed, ORDERS);
	assert_int_equal(test.health.worst_lag.lag_ms, 600000);
	test.orders.lacks_sink = true;
	assert_true(list(1, &no_error));
	assert_int_equal(test.health.worst_lag.lag_ms, 0);
}

static void a_standstill_counts_as_unfinished_moves_while_their_metric_is_missing(void **state)
{
	static const struct {
		unsigned missing;
		int64_t age_ms;
		const char *moving;
	} cases[] = {
		{0, 20000, ""}, {TD_METRIC_MOVES, 0, ""}, {TD_METRIC_MOVES, 20000, ORDERS}, {TD_METRIC_DDLS, 20000, ORDERS}};
	static const char *const name = ORDERS;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_capture_load load = {.gaps.missing = cases[i].missing,
						     .changefeeds[TD_WORK_MAINTAINERS] = &name,
						     .changefeed_counts[TD_WORK_MAINTAINERS] = 1};

		begin(cases[i].age_ms);
		td_known_begin(&test.known, test.since_ms, false, test.now_ms, test.now_ms);
		td_known_add_load(&test.known, &load, test.now_ms, test.now_ms);
		assert_true(list(1, &no_error));
		assert_string_equal(td_core_shown(&test.core, TD_RULE_MOVES), cases[i].moving);
	}
}

static void read_no_tables(void)
{
	td_known_begin(&test.known, test.since_ms, false, test.now_ms, test.now_ms);
	td_known_add_load(&test.known, &(struct td_capture_load){0}, test.now_ms, test.now_ms);
	td_core_observe_changefeeds(&test.core, &test.known, test.now_ms);
	td_verdicts_summarize(&test.known, &test.health);
}

static void list_after(int64_t span_ms, int64_t step_ms)
{
	test.now_ms += span_ms;
	test.orders.checkpoint_wall_ms += step_ms;
	assert_true(list(1, &no_error));
}

static void a_hold_may_hide_until_the_checkpoint_passes_the_last_move_or_lags(void **state)
{
	int64_t emptied_wall_ms;

	(void)state;
	for (int64_t step_ms = 0; step_ms <= 1000; step_ms += 1000) {
		begin(2000);
		observe(2, 1000);
		assert_false(shows(TD_RULE_YOUNG_HOLD));
		read_no_tables();
		emptied_wall_ms = test.now_ms;
		list_after(100, 0);
		/* The start of the last table can make the checkpoint jump this far. */
		list_after(1400, emptied_wall_ms - test.orders.checkpoint_wall_ms);
		assert_true(shows(TD_RULE_YOUNG_HOLD));
		list_after(1000, step_ms);
		assert_int_equal(shows(TD_RULE_YOUNG_HOLD), step_ms == 0);
		list_after(7600, 0);
		assert_false(shows(TD_RULE_YOUNG_HOLD));
	}

	begin(2000);
	read_no_tables();
	list_after(100, 0);
	assert_false(shows(TD_RULE_YOUNG_HOLD));
}

/* This node's clock is behind, so even a jump passes the time of the last move. */
static void a_checkpoint_in_the_future_must_advance_after_the_last_table_has_started(void **state)
{
	(void)state;
	begin(-3000);
	observe(2, 1000);
	read_no_tables();
	list_after(1500, 1000);
	list_after(1000, 1000);
	list_after(2000, 0);
	assert_true(shows(TD_RULE_YOUNG_HOLD));
	list_after(1000, 1000);
	assert_false(shows(TD_RULE_YOUNG_HOLD));
}

/* The deletion of a rollout follows its request's drain at once. */
static void the_last_move_of_a_request_counts_for_the_deletion(void **state)
{
	(void)state;
	begin(2000);
	observe(2, 1000);
	read_no_tables();
	test.since_ms = test.now_ms;
	td_known_begin(&test.known, test.since_ms, true, test.now_ms, test.now_ms);
	list_after(100, 0);
	assert_true(shows(TD_RULE_YOUNG_HOLD));
}

static void a_sidecar_that_finds_its_capture_drained_has_just_missed_the_last_move(void **state)
{
	const struct td_capture_load drained = {.status.liveness = TD_STOPPING};

	(void)state;
	begin(2000);
	td_known_begin(&test.known, test.since_ms, false, test.now_ms, test.now_ms);
	td_known_add_load(&test.known, &drained, test.now_ms, test.now_ms);
	list_after(100, 0);
	assert_true(shows(TD_RULE_YOUNG_HOLD));
}

/* A new coordinator can show an older checkpoint for a moment. */
static void a_fall_of_the_checkpoint_is_no_advance_since_the_moment(void **state)
{
	const struct td_known_changefeed *orders;

	(void)state;
	begin(45000);
	observe(2, 0);
	test.since_ms = test.now_ms;
	observe(1, -4000);
	orders = td_known_find(&test.known, ORDERS);
	assert_int_equal(orders->at_moment_wall_ms, orders->listed.value_wall_ms);
}

static void a_new_keyspace_awaits_a_list_and_has_its_lags_judged(void **state)
{
	const struct td_error tidb_is_down = {
		.code = TD_ERR_HTTP, .cause = TD_ERROR_CAUSE_LOGIN_UNCHECKED, .http_status = 401};
	struct td_keyspaces keyspaces = {0};

	(void)state;
	begin(0);
	assert_true(list(0, &no_error));
	read_metrics("shop/orders");
	assert_true(shows(TD_RULE_NEW_KEYSPACE) && !shows(TD_RULE_NO_KEYSPACE));
	assert_int_equal(test.known.drain.new_keyspaces, 1);
	assert_true(list(0, &no_error));
	assert_true(shows(TD_RULE_NO_KEYSPACE) && !shows(TD_RULE_NEW_KEYSPACE));
	assert_false(td_known_is_stopped(&test.known, "shop/orders"));

	td_keyspaces_add(&keyspaces, "shop");
	td_known_add_keyspaces(&test.known, &keyspaces);
	assert_true(list(0, &no_error));
	assert_int_equal(test.known.drain.new_keyspaces, 2);
	assert_false(shows(TD_RULE_NO_KEYSPACE));
	assert_true(td_known_is_stopped(&test.known, "shop/orders"));

	assert_false(list(0, &tidb_is_down));
	assert_false(shows(TD_RULE_NO_KEYSPACE));
	assert_true(list(0, &(struct td_error){.code = TD_ERR_HTTP, .http_status = 401}));
	assert_true(shows(TD_RULE_NO_KEYSPACE));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_keyspace_awaits_a_list_and_has_its_lags_judged),
		cmocka_unit_test(a_hold_may_hide_until_the_checkpoint_passes_the_last_move_or_lags),
		cmocka_unit_test(a_checkpoint_in_the_future_must_advance_after_the_last_table_has_started),
		cmocka_unit_test(the_last_move_of_a_request_counts_for_the_deletion),
		cmocka_unit_test(a_sidecar_that_finds_its_capture_drained_has_just_missed_the_last_move),
		cmocka_unit_test(a_checkpoint_is_still_at_10_s_and_stalled_at_70_s_even_if_pd_is_ahead),
		cmocka_unit_test(a_checkpoint_in_the_future_is_still_until_it_advances),
		cmocka_unit_test(an_old_checkpoint_is_watched_for_10_s_and_a_long_step_counts_for_70_s),
		cmocka_unit_test(a_hang_that_begins_during_the_watch_is_still_after_10_s),
		cmocka_unit_test(a_lagging_table_that_arrives_and_catches_up_is_no_stall),
		cmocka_unit_test(a_fall_by_over_10_s_begins_a_new_history),
		cmocka_unit_test(the_return_from_a_smaller_fall_is_no_advance),
		cmocka_unit_test(a_failed_changefeed_without_a_checkpoint_has_not_fallen),
		cmocka_unit_test(a_table_that_arrives_slightly_behind_and_advances_is_not_still),
		cmocka_unit_test(a_gap_in_the_observation_is_no_stall),
		cmocka_unit_test(the_clock_counts_from_the_lowest_lag_of_this_drain),
		cmocka_unit_test(a_paused_or_failed_changefeed_holds_nothing_up),
		cmocka_unit_test(a_list_that_cannot_show_a_changefeed_does_not_pass_it_for_paused),
		cmocka_unit_test(only_work_that_may_be_on_the_capture_counts),
		cmocka_unit_test(the_moves_of_a_paused_changefeed_hide_no_other_moves),
		cmocka_unit_test(a_ddl_of_a_maintainer_here_counts_for_two_seconds),
		cmocka_unit_test(tables_that_wait_at_a_barrier_do_not_make_their_pod_sick),
		cmocka_unit_test(only_a_changefeed_with_tables_on_the_capture_is_behind_here),
		cmocka_unit_test(tables_at_a_barrier_are_not_sick_beside_a_backlog_unless_the_list_is_older),
		cmocka_unit_test(a_lagging_table_that_arrives_at_a_barrier_is_watched_before_it_has_stalled),
		cmocka_unit_test(the_time_between_the_last_list_and_a_deletion_is_not_on_the_clock),
		cmocka_unit_test(the_clock_begins_again_when_a_changefeed_resumes),
		cmocka_unit_test(a_pod_that_has_caught_up_takes_a_later_hang_for_no_barrier),
		cmocka_unit_test(a_fall_of_the_checkpoint_is_no_advance_since_the_moment),
		cmocka_unit_test(the_lag_of_any_running_changefeed_counts),
		cmocka_unit_test(a_standstill_counts_as_unfinished_moves_while_their_metric_is_missing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
