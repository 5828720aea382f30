/* Which part of a lag is the sink's, and whether a changefeed has replicated past the drain's moment. */
#include "core/sinks.h"

#include "base_test.h"

#define NOW_MS INT64_C(1800000000000)
#define MOMENT_MS (NOW_MS - 5000)

static struct td_checkpoint checkpoint(int64_t lag_ms)
{
	return (struct td_checkpoint){.value_wall_ms = NOW_MS - lag_ms, .listed_wall_ms = NOW_MS};
}

static void only_a_resolved_time_that_advances_explains_a_lag(void **state)
{
	static const struct {
		const char *claim;
		enum td_hold_stage stage;
		int64_t lag_ms, resolved_lag_ms, sink_lag_ms;
	} cases[] = {
		{"a backlog", TD_HOLD_NONE, 21000, 1000, 20000},
		{"TiKV lags, or this clock is ahead", TD_HOLD_NONE, 3601000, 3600000, 1000},
		{"no resolved time is usable", TD_HOLD_NONE, 45000, 0, 45000},
		{"the read is older than the lag", TD_HOLD_UNKNOWN, 45000, 44000, 45000},
		{"a hold", TD_HOLD_LASTS, 45000, 44000, 45000},
		{"a hold has just ended", TD_HOLD_ENDED, 45000, 44000, 45000},
		{"the lag is over", TD_HOLD_NO_LAG, 2000, 44000, 2000},
		{"this clock is behind", TD_HOLD_NO_LAG, -299000, -300000, 1000},
		{"a backlog behind such a clock", TD_HOLD_NO_LAG, -280000, -300000, 20000},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_known_changefeed changefeed = {.listed = checkpoint(cases[i].lag_ms),
							       .hold.stage = cases[i].stage,
							       .resolved_lag_ms = cases[i].resolved_lag_ms};
		const struct td_changefeed_facts facts = {&changefeed, &(struct td_known_drain){0}};

		if (td_sink_lag_ms(facts) != cases[i].sink_lag_ms)
			fail_msg("%s: %lld ms", cases[i].claim, (long long)td_sink_lag_ms(facts));
	}
}

static void an_advance_stands_in_for_the_moment_only_beside_a_lag_or_a_wrong_clock(void **state)
{
	static const struct {
		const char *claim;
		int64_t lag_ms, advance_ms;
		bool is_clock_behind, has_passed;
	} cases[] = {
		{"at the moment", NOW_MS - MOMENT_MS, 0, false, true},
		{"just before it", NOW_MS - MOMENT_MS + 1, 0, false, false},
		{"a small lag must reach it", 10000, 5000, false, false},
		{"a larger lag need only advance", 10001, 3000, false, true},
		{"a hung sink can still advance so far", 10001, 2999, false, false},
		{"a checkpoint in the future proves nothing", -300000, 2999, true, false},
		{"its advance does", -300000, 3000, true, true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_known_drain drain = {.moment_wall_ms = MOMENT_MS,
						     .is_clock_behind = cases[i].is_clock_behind};
		struct td_known_changefeed changefeed = {.listed = checkpoint(cases[i].lag_ms),
							 .hold.motion = TD_RESOLVED_ADVANCES};

		changefeed.at_moment_wall_ms = changefeed.listed.value_wall_ms - cases[i].advance_ms;
		if (td_sink_has_passed_moment((struct td_changefeed_facts){&changefeed, &drain}) != cases[i].has_passed)
			fail_msg("%s", cases[i].claim);
	}
}

static void an_advance_towards_a_held_resolved_time_does_not_pass_the_moment(void **state)
{
	const struct td_known_drain drain = {.moment_wall_ms = MOMENT_MS};
	struct td_known_changefeed changefeed = {.listed = checkpoint(45000), .hold.motion = TD_RESOLVED_STANDS_STILL};

	(void)state;
	changefeed.at_moment_wall_ms = changefeed.listed.value_wall_ms - 5000;
	assert_false(td_sink_has_passed_moment((struct td_changefeed_facts){&changefeed, &drain}));
}

static void a_list_from_before_the_moment_shows_no_advance(void **state)
{
	const struct td_known_drain drain = {.moment_wall_ms = MOMENT_MS};
	const struct td_known_changefeed changefeed = {.listed = checkpoint(45000)};

	(void)state;
	assert_false(td_sink_has_passed_moment((struct td_changefeed_facts){&changefeed, &drain}));
}

static void the_verdict_needs_evidence_before_it_blames_a_sink(void **)
{
	static const struct {
		const char *claim;
		enum td_sink_verdict verdict;
		int64_t lag_s;
		/* The last list with an older checkpoint, and the last resolved time, were so long ago. */
		int64_t advance_age_s, read_age_s;
		int64_t resolved_lag_s;
		struct td_tikv_hold hold;
	} cases[] = {
		{"a small lag", TD_SINK_KEEPS_UP, 9, 1, 900, 0, {0}},
		{"a steady lag of TiKV", TD_SINK_KEEPS_UP, 14, 1, 1, 13, {.stage = TD_HOLD_NONE}},
		{"a slow sink", TD_SINK_BEHIND, 14, 1, 1, 1, {.stage = TD_HOLD_NONE}},
		{"a slow sink behind TiKV", TD_SINK_BEHIND, 30, 1, 1, 13, {.stage = TD_HOLD_NONE}},
		{"no read since the lag began", TD_SINK_MAY_BE_BEHIND, 14, 1, 1, 1, {.stage = TD_HOLD_UNKNOWN}},
		{"a single read", TD_SINK_MAY_BE_BEHIND, 14, 1, 1, 13, {.stage = TD_HOLD_LASTS}},
		{"an explanation that has expired", TD_SINK_MAY_BE_BEHIND, 14, 1, 35, 13, {.stage = TD_HOLD_NONE}},
		{"TiCDC has no resolved times", TD_SINK_BEHIND, 14, 1, 900, 0, {.stage = TD_HOLD_NONE, .is_presumed = true}},
		{"the lists leave room for a rare flush", TD_SINK_MAY_BE_BEHIND, 70, 900, 1, 1, {.stage = TD_HOLD_NONE}},
		{"no flush is so rare", TD_SINK_BEHIND, 71, 900, 1, 1, {.stage = TD_HOLD_NONE}},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_known_changefeed changefeed = {.is_listed = true,
							 .listed = checkpoint(cases[i].lag_s * 1000),
							 .hold = cases[i].hold,
							 .resolved_lag_ms = cases[i].resolved_lag_s * 1000,
							 .resolved_read_ms = -cases[i].read_age_s * 1000};

		changefeed.listed.advanced_after_ms = -cases[i].advance_age_s * 1000;
		if (td_sink_judge(&changefeed) != cases[i].verdict)
			fail_msg("%s", cases[i].claim);
	}
	assert_int_equal(td_sink_judge(&(struct td_known_changefeed){0}), TD_SINK_UNKNOWN);
}

static void a_stopped_changefeed_runs_while_its_maintainer_is_there_and_its_tables_advance(void **)
{
	const struct td_known_changefeed missed = {
		.is_stopped = true, .has_maintainer_here = true, .has_own_checkpoint = true, .own = checkpoint(1000)};
	struct td_known_changefeed other = missed;

	assert_int_equal(td_sink_judge(&missed), TD_SINK_KEEPS_UP);
	other.own = checkpoint(45000);
	assert_true(td_sink_is_slow((struct td_changefeed_facts){.changefeed = &other}));
	other.own.advanced_after_ms = -900000;
	assert_true(td_sink_is_stopped(&other));
	other = missed;
	other.own.listed_ms = 3000;
	assert_true(td_sink_is_stopped(&other));
	other.first.has_begun = true;
	assert_int_equal(td_sink_judge(&other), TD_SINK_UNKNOWN);
	other.own.listed_ms = 10000; /* a table cannot close */
	assert_true(td_sink_is_stopped(&other));
	other = missed;
	other.has_maintainer_here = false;
	assert_true(td_sink_is_stopped(&other));
	other = missed;
	other.is_chosen_for_pause = true;
	assert_true(td_sink_is_stopped(&other));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_verdict_needs_evidence_before_it_blames_a_sink),
		cmocka_unit_test(a_stopped_changefeed_runs_while_its_maintainer_is_there_and_its_tables_advance),
		cmocka_unit_test(only_a_resolved_time_that_advances_explains_a_lag),
		cmocka_unit_test(an_advance_stands_in_for_the_moment_only_beside_a_lag_or_a_wrong_clock),
		cmocka_unit_test(an_advance_towards_a_held_resolved_time_does_not_pass_the_moment),
		cmocka_unit_test(a_list_from_before_the_moment_shows_no_advance),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
