/* Which changefeeds the report of a stopping pod names, and with which checkpoint. */
#include "core/core.h"
#include "health/history.h"
#include "health/verdicts.h"

#include "base_test.h"

#define ORDERS "default/orders"
#define START_MS 1000000
#define TSO(wall_ms) ((uint64_t)(wall_ms) << TD_TSO_LOGICAL_BITS)
/* The logical part of each listed checkpoint. */
#define LOGICAL 7

static struct {
	struct td_known_changefeeds known;
	struct td_core core;
	struct td_lagging_list lagging;
	int64_t now_ms;

	/* What is true. */
	const char *name;
	int64_t listed_ms, own_ms;
	bool has_maintainer, has_tables, has_moves, is_paused, metrics_fail;
	enum td_liveness liveness;
	unsigned missing;
} test;

static void begin(int64_t lag_ms)
{
	td_known_done(&test.known);
	td_lagging_list_done(&test.lagging);
	memset(&test, 0, sizeof(test));
	test.now_ms = START_MS;
	test.name = ORDERS;
	test.listed_ms = START_MS - lag_ms;
	test.own_ms = test.listed_ms;
	test.has_tables = true;
	test.core.state = TD_STATE_ASKING;
	test.core.family = TD_FAMILY_NATIVE;
	test.core.desired.pod_terminating = true;
	td_known_begin(&test.known, START_MS, false, START_MS, START_MS);
	td_history_add_captures(&test.known.drain.history, 0, false);
}

static void read_metrics(void)
{
	const struct td_dispatcher_counts dispatchers = {.all = 1, .checkpoint_wall_ms = test.own_ms};
	const struct td_operator_counts moves = {.changefeed = "orders", .unfinished = test.has_moves};
	const struct td_capture_load load = {
		.status.liveness = (int)test.liveness,
		.gaps.missing = test.missing,
		.changefeeds = {&test.name, &test.name},
		.changefeed_counts = {[TD_WORK_MAINTAINERS] = test.has_maintainer, [TD_WORK_DISPATCHERS] = test.has_tables},
		.dispatchers = &dispatchers,
		.operators = &moves,
		.operator_count = 1};

	td_known_add_load(&test.known, &load, test.now_ms, test.now_ms);
}

static void list(void)
{
	const struct td_changefeed changefeeds[] = {
		{.name = "default/healthy", .checkpoint_wall_ms = test.now_ms, .checkpoint_tso = TSO(test.now_ms)},
		{.name = ORDERS, .checkpoint_wall_ms = test.listed_ms, .checkpoint_tso = TSO(test.listed_ms) + LOGICAL}};
	size_t count = test.is_paused ? 1 : 2;

	assert_true(td_known_add_list(&test.known, "", changefeeds, count, &(struct td_error){0}, test.now_ms, test.now_ms));
}

static void judge(void)
{
	td_core_observe_changefeeds(&test.core, &test.known, test.now_ms);
	td_known_note_progress(&test.known, &test.core, test.now_ms);
	test.core.polls[TD_REQUEST_COUNTS].failing_ms = test.metrics_fail ? test.now_ms : 0;
	td_verdicts_list_risks(&test.known, &test.core, &test.lagging);
}

/* Observes once, and then lets a second pass, in which both checkpoints advance by step_ms. */
static void observe(int64_t step_ms)
{
	if (!test.metrics_fail)
		read_metrics();
	list();
	judge();
	test.now_ms += 1000;
	test.listed_ms += step_ms;
	test.own_ms += step_ms;
}

static void stand_still(int seconds)
{
	for (int i = 0; i < seconds; i++)
		observe(0);
}

static void begin_drain(void)
{
	test.liveness = TD_DRAINING;
	test.core.has_slot = true;
	td_known_note_progress(&test.known, &test.core, test.now_ms);
}

static void finish_drain(void)
{
	test.has_tables = false;
	observe(0);
}

static void expect(uint64_t tso, bool is_at_risk)
{
	assert_int_equal(test.lagging.count, 1);
	assert_string_equal(test.lagging.at[0].name, test.name);
	assert_int_equal(test.lagging.at[0].checkpoint_tso, tso);
	assert_int_equal(test.lagging.at[0].is_at_risk, is_at_risk);
}

static void a_lag_of_over_10_s_is_recorded_with_the_checkpoint_as_first_read(void **state)
{
	(void)state;
	begin(9000);
	observe(0);
	observe(1);
	observe(0);
	expect(TSO(START_MS - 9000) + LOGICAL, false);

	begin(10000);
	observe(1000);
	observe(1000);
	assert_int_equal(test.lagging.count, 0);
}

/* Kubernetes may not show the end of the process until the whole pod has stopped. */
static void a_lag_that_begins_when_the_process_stops_listening_is_no_risk(void **state)
{
	(void)state;
	begin(2000);
	observe(0);
	test.core.last.responded_ms = test.now_ms;
	test.core.last.refused_ms = test.now_ms + 1;
	stand_still(25);
	expect(TSO(START_MS - 2000) + LOGICAL, false);
}

static void a_changefeed_stays_when_it_has_left_or_its_checkpoint_has_jumped(void **state)
{
	(void)state;
	begin(90000);
	observe(0);
	test.has_tables = false;
	observe(92000);
	expect(TSO(START_MS - 90000) + LOGICAL, true);
	observe(1000);
	expect(TSO(START_MS - 90000) + LOGICAL, false);
}

static void only_a_changefeed_that_may_have_been_here_counts(void **state)
{
	(void)state;
	begin(90000);
	test.has_tables = false;
	observe(0);
	test.metrics_fail = true;
	observe(0);
	assert_int_equal(test.lagging.count, 0);
	test.metrics_fail = false;
	test.has_maintainer = true;
	observe(0);
	expect(TSO(START_MS - 90000) + LOGICAL, true);

	begin(90000);
	test.metrics_fail = true;
	observe(0);
	observe(0);
	expect(TSO(START_MS - 90000) + LOGICAL, true);
}

static void a_changefeed_that_advances_is_at_risk_only_beside_unfinished_moves(void **state)
{
	enum { NO_MOVES, MOVES_OF_MAINTAINER, MOVES_OF_DRAIN, CASES };

	(void)state;
	for (int i = 0; i < CASES; i++) {
		begin(30000);
		test.has_maintainer = true;
		test.has_moves = i == MOVES_OF_MAINTAINER;
		test.liveness = i == MOVES_OF_DRAIN ? TD_DRAINING : TD_ALIVE;
		observe(1000);
		observe(1000);
		expect(TSO(START_MS - 30000) + LOGICAL, i != NO_MOVES);
		test.has_maintainer = false;
		test.has_tables = false;
		observe(1000);
		expect(TSO(START_MS - 30000) + LOGICAL, false);
	}
}

static void the_own_tables_count_if_the_list_has_passed_them_or_cannot_show_them(void **state)
{
	(void)state;
	begin(1000);
	test.own_ms = START_MS - 90000;
	observe(0);
	expect(TSO(START_MS - 90000) - 1, true);

	begin(90000);
	test.name = "tenant/orders";
	observe(0);
	expect(TSO(START_MS - 90000) - 1, true);
}

static void only_a_pause_before_the_drain_clears_a_changefeed(void **state)
{
	(void)state;
	begin(90000);
	test.is_paused = true;
	observe(0);
	assert_int_equal(test.lagging.count, 0);

	begin(90000);
	observe(0);
	begin_drain();
	test.is_paused = true;
	observe(0);
	expect(TSO(START_MS - 90000) + LOGICAL, true);
	finish_drain();
	expect(TSO(START_MS - 90000) + LOGICAL, true);

	/* The automatic pause follows the first list, and the hung tables stay in the metrics. */
	begin(90000);
	observe(0);
	test.is_paused = true;
	observe(0);
	begin_drain();
	stand_still(20);
	expect(TSO(START_MS - 90000) + LOGICAL, false);
	test.is_paused = false;
	observe(0);
	expect(TSO(START_MS - 90000) + LOGICAL, true);
}

static void a_slow_clock_hides_no_standstill_and_invents_no_lag(void **state)
{
	(void)state;
	begin(-180000);
	observe(0);
	observe(1000);
	expect(TSO(START_MS + 180000) + LOGICAL, true);
	observe(1000);
	assert_int_equal(test.lagging.count, 0);
}

static void a_deletion_keeps_only_what_has_lagged_in_a_drain_that_has_begun(void **state)
{
	(void)state;
	for (int is_draining = 0; is_draining <= 1; is_draining++) {
		begin(90000);
		observe(89000);
		test.has_tables = false;
		td_known_begin(&test.known, test.now_ms, is_draining, test.now_ms, test.now_ms);
		observe(0);
		if (is_draining)
			expect(TSO(START_MS - 90000) + LOGICAL, false);
		else
			assert_int_equal(test.lagging.count, 0);
	}
}

static void a_deletion_reads_a_changefeed_again_that_has_left_without_a_lag(void **state)
{
	(void)state;
	begin(1000);
	observe(5000);
	begin_drain();
	test.has_tables = false;
	test.now_ms += 60000;
	td_known_begin(&test.known, test.now_ms, true, test.now_ms, test.now_ms);
	observe(0);
	expect(TSO(START_MS + 4000) + LOGICAL, false);
}

static void a_single_list_shows_no_standstill_of_a_changefeed_that_has_left(void **state)
{
	(void)state;
	begin(30000);
	read_metrics();
	test.has_tables = false;
	observe(0);
	expect(TSO(START_MS - 30000) + LOGICAL, false);
	observe(0);
	expect(TSO(START_MS - 30000) + LOGICAL, true);
}

static void a_stalled_changefeed_stays_at_risk_when_its_checkpoint_jumps(void **state)
{
	(void)state;
	begin(90000);
	for (int i = 0; i < 10; i++)
		observe(0);
	observe(101000);
	observe(1000);
	expect(TSO(START_MS - 90000) + LOGICAL, true);
}

static void a_standstill_that_begins_in_the_drain_counts_only_until_the_tables_have_left(void **state)
{
	static const int64_t steady_lags_ms[] = {2000, 9000, 20000, 3600000};

	(void)state;
	for (size_t i = 0; i < sizeof(steady_lags_ms) / sizeof(steady_lags_ms[0]); i++) {
		begin(steady_lags_ms[i]);
		observe(1000);
		begin_drain();
		stand_still(15);
		expect(TSO(START_MS - steady_lags_ms[i]) + LOGICAL, true);
		assert_true(test.lagging.at[0].is_undecided);
		finish_drain();
		expect(TSO(START_MS - steady_lags_ms[i]) + LOGICAL, false);
	}
}

static void a_young_hang_that_lags_while_the_pod_waits_outlasts_the_drain(void **state)
{
	(void)state;
	begin(2000);
	stand_still(10);
	begin_drain();
	finish_drain();
	expect(TSO(START_MS - 2000) + LOGICAL, true);
	/* A hold may still explain the lag, until the pod has no time left for TiKV. */
	assert_true(test.lagging.at[0].is_undecided);
	test.core.desired.deadline_ms = test.now_ms;
	judge();
	expect(TSO(START_MS - 2000) + LOGICAL, true);
	assert_false(test.lagging.at[0].is_undecided);
}

static void a_backlog_is_at_risk_if_a_late_list_has_cost_it_the_pause(void **state)
{
	static const struct {
		int64_t lag_ms, pause_limit_ms;
		bool is_list_late, is_at_risk;
	} cases[] = {{40000, 30000, true, true},
		     {40000, 30000, false, false},
		     {20000, 30000, true, false},
		     {40000, 0, true, false}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		begin(cases[i].lag_ms);
		test.known.drain.lag_limit_ms = cases[i].pause_limit_ms;
		if (!cases[i].is_list_late)
			list();
		begin_drain();
		for (int second = 0; second < 3; second++)
			observe(1000);
		finish_drain();
		expect(TSO(START_MS - cases[i].lag_ms) + LOGICAL, cases[i].is_at_risk);
	}
}

static void one_jump_does_not_clear_a_hang_but_further_progress_does(void **state)
{
	(void)state;
	for (int advances = 0; advances <= 1; advances++) {
		begin(40000);
		observe(39000);
		begin_drain();
		observe(advances ? 1000 : 0);
		stand_still(15);
		finish_drain();
		expect(TSO(START_MS - 40000) + LOGICAL, !advances);
	}
}

static void no_progress_clears_a_hang_that_was_watched_for_10_s(void **state)
{
	(void)state;
	begin(20000);
	observe(0);
	begin_drain();
	stand_still(11);
	test.listed_ms = test.now_ms;
	test.own_ms = test.now_ms;
	for (int i = 0; i < 10; i++)
		observe(1000);
	finish_drain();
	observe(1000);
	expect(TSO(START_MS - 20000) + LOGICAL, true);
}

static void a_process_that_joins_a_drain_counts_a_lag_from_its_request(void **state)
{
	(void)state;
	for (int64_t lag_ms = 2000; lag_ms <= 12000; lag_ms += 10000) {
		begin(lag_ms);
		test.now_ms += 30000;
		begin_drain();
		observe(0);
		finish_drain();
		expect(TSO(START_MS - lag_ms) + LOGICAL, lag_ms > 10000);
	}
}

static void a_deletion_does_not_count_the_lag_that_a_requested_drain_has_caused(void **state)
{
	(void)state;
	begin(1000);
	observe(0);
	begin_drain();
	stand_still(15);
	td_known_begin(&test.known, test.now_ms, true, test.now_ms, test.now_ms);
	observe(0);
	finish_drain();
	expect(TSO(START_MS - 1000) + LOGICAL, false);
}

static void a_steady_lag_may_rest_for_a_few_seconds_before_the_drain(void **state)
{
	(void)state;
	for (int seconds = 3; seconds <= 8; seconds += 5) {
		begin(20000);
		observe(1000);
		stand_still(seconds);
		begin_drain();
		stand_still(15);
		finish_drain();
		expect(TSO(START_MS - 20000) + LOGICAL, seconds > 5);
	}
}

static void a_missing_metric_calls_no_lag_harmless(void **state)
{
	static const unsigned missing[] = {0, TD_METRIC_TABLES, TD_METRIC_CHECKPOINTS, TD_METRIC_MOVES};

	(void)state;
	for (size_t i = 0; i < COUNT(missing); i++) {
		begin(30000);
		test.missing = missing[i];
		test.has_tables = missing[i] != TD_METRIC_TABLES;
		for (int second = 0; second < 5; second++)
			observe(1000);
		expect(TSO(START_MS - 30000) + LOGICAL, missing[i] != 0);
	}
}

/* TiKV holds the changefeed back for so long, and the pod waits for it. */
static void wait_for_tikv(int seconds)
{
	list();
	td_known_find(&test.known, ORDERS)->hold.stage = TD_HOLD_LASTS;
	stand_still(seconds);
	td_known_find(&test.known, ORDERS)->hold.stage = TD_HOLD_NONE;
}

static void a_held_changefeed_that_has_caught_up_is_not_at_risk(void **state)
{
	(void)state;
	begin(20000);
	/* The resolved times can be absent for this long. */
	stand_still(14);
	wait_for_tikv(70);
	expect(TSO(START_MS - 20000) + LOGICAL, true);
	observe(104000);
	observe(1000);
	begin_drain();
	observe(1000);
	expect(TSO(START_MS - 20000) + LOGICAL, false);
}

static void a_hung_sink_behind_a_hold_stays_at_risk(void **state)
{
	(void)state;
	begin(20000);
	wait_for_tikv(30);
	stand_still(11);
	observe(62000);
	observe(1000);
	expect(TSO(START_MS - 20000) + LOGICAL, true);
}

static void a_hold_that_outlasts_the_wait_stays_at_risk(void **state)
{
	(void)state;
	begin(20000);
	wait_for_tikv(100);
	begin_drain();
	/* The drain ends before the next list. */
	test.has_tables = false;
	read_metrics();
	judge();
	expect(TSO(START_MS - 20000) + LOGICAL, true);
}

static void a_stuck_maintainer_is_no_risk_by_itself(void **state)
{
	static const struct {
		int64_t lag_ms;
		int stuck_s;
		bool has_moves, has_maintainer, is_at_risk;
	} cases[] = {
		{1000, 15, false, true, false},
		{1000, 15, true, true, true},
		{1000, 75, false, true, true},
		{20000, 5, false, true, true},
		/* The maintainer has left, so the capture's metrics show no moves of its tables. */
		{1000, 15, false, false, true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		begin(cases[i].lag_ms);
		test.has_maintainer = cases[i].has_maintainer;
		observe(0);
		begin_drain();
		test.has_moves = cases[i].has_moves;
		stand_still(cases[i].stuck_s);
		expect(TSO(START_MS - cases[i].lag_ms) + LOGICAL, cases[i].is_at_risk);
	}
}

static void a_lag_that_began_in_another_drain_is_no_hang(void **state)
{
	static const struct {
		int64_t lag_ms, other_drain_age_ms;
		int still_s;
		bool is_at_risk;
	} cases[] = {
		{1000, 0, 25, false},
		{30000, 29000, 15, false},
		/* The lag is older than that drain. */
		{30000, 19000, 15, true},
		/* It has become a stall, or is as old. */
		{30000, 29000, 45, true},
		{80000, 90000, 2, true},
		/* This node's clock is behind. */
		{-300000, 1000, 15, true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		begin(cases[i].lag_ms);
		/* The checkpoints can arrive before the captures. */
		test.known.drain.history.has_captures = false;
		observe(0);
		assert_true(cases[i].lag_ms < TD_LAG_MS || test.lagging.at[0].is_undecided || cases[i].is_at_risk);
		td_history_add_captures(&test.known.drain.history, START_MS - cases[i].other_drain_age_ms, false);
		stand_still(cases[i].still_s);
		begin_drain();
		finish_drain();
		expect(TSO(START_MS - cases[i].lag_ms) + LOGICAL, cases[i].is_at_risk);
	}
}

static void a_stuck_maintainer_is_a_risk_if_its_metrics_fail(void **state)
{
	(void)state;
	begin(1000);
	test.has_maintainer = true;
	observe(0);
	begin_drain();
	observe(0);
	test.metrics_fail = true;
	stand_still(15);
	expect(TSO(START_MS - 1000) + LOGICAL, true);
}

static void a_drain_whose_pod_has_failed_explains_no_lag(void **state)
{
	(void)state;
	begin(5000);
	td_history_add_captures(&test.known.drain.history, START_MS, false);
	stand_still(3);
	td_history_add_captures(&test.known.drain.history, 0, true);
	td_history_add_captures(&test.known.drain.history, 0, false);
	stand_still(20);
	begin_drain();
	finish_drain();
	expect(TSO(START_MS - 5000) + LOGICAL, true);
}

static void a_drain_that_is_requested_later_explains_a_later_lag(void **state)
{
	(void)state;
	begin(1000);
	for (int i = 0; i < 15; i++)
		observe(1000);
	td_history_add_captures(&test.known.drain.history, test.now_ms, false);
	stand_still(25);
	/* A third pod's drain does not replace the second's. */
	td_history_add_captures(&test.known.drain.history, test.now_ms, false);
	begin_drain();
	finish_drain();
	expect(TSO(START_MS - 1000) + LOGICAL, false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lag_of_over_10_s_is_recorded_with_the_checkpoint_as_first_read),
		cmocka_unit_test(a_lag_that_begins_when_the_process_stops_listening_is_no_risk),
		cmocka_unit_test(a_changefeed_stays_when_it_has_left_or_its_checkpoint_has_jumped),
		cmocka_unit_test(only_a_changefeed_that_may_have_been_here_counts),
		cmocka_unit_test(a_changefeed_that_advances_is_at_risk_only_beside_unfinished_moves),
		cmocka_unit_test(the_own_tables_count_if_the_list_has_passed_them_or_cannot_show_them),
		cmocka_unit_test(only_a_pause_before_the_drain_clears_a_changefeed),
		cmocka_unit_test(a_slow_clock_hides_no_standstill_and_invents_no_lag),
		cmocka_unit_test(a_deletion_keeps_only_what_has_lagged_in_a_drain_that_has_begun),
		cmocka_unit_test(a_deletion_reads_a_changefeed_again_that_has_left_without_a_lag),
		cmocka_unit_test(a_single_list_shows_no_standstill_of_a_changefeed_that_has_left),
		cmocka_unit_test(a_stalled_changefeed_stays_at_risk_when_its_checkpoint_jumps),
		cmocka_unit_test(a_standstill_that_begins_in_the_drain_counts_only_until_the_tables_have_left),
		cmocka_unit_test(a_young_hang_that_lags_while_the_pod_waits_outlasts_the_drain),
		cmocka_unit_test(a_backlog_is_at_risk_if_a_late_list_has_cost_it_the_pause),
		cmocka_unit_test(one_jump_does_not_clear_a_hang_but_further_progress_does),
		cmocka_unit_test(no_progress_clears_a_hang_that_was_watched_for_10_s),
		cmocka_unit_test(a_process_that_joins_a_drain_counts_a_lag_from_its_request),
		cmocka_unit_test(a_deletion_does_not_count_the_lag_that_a_requested_drain_has_caused),
		cmocka_unit_test(a_steady_lag_may_rest_for_a_few_seconds_before_the_drain),
		cmocka_unit_test(a_missing_metric_calls_no_lag_harmless),
		cmocka_unit_test(a_held_changefeed_that_has_caught_up_is_not_at_risk),
		cmocka_unit_test(a_hung_sink_behind_a_hold_stays_at_risk),
		cmocka_unit_test(a_hold_that_outlasts_the_wait_stays_at_risk),
		cmocka_unit_test(a_stuck_maintainer_is_no_risk_by_itself),
		cmocka_unit_test(a_lag_that_began_in_another_drain_is_no_hang),
		cmocka_unit_test(a_stuck_maintainer_is_a_risk_if_its_metrics_fail),
		cmocka_unit_test(a_drain_whose_pod_has_failed_explains_no_lag),
		cmocka_unit_test(a_drain_that_is_requested_later_explains_a_later_lag),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
