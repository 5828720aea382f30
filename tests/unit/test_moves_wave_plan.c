/* Which changefeeds get a wave, when it ends, and how the waves share their limit. */
#include "moves/wave_plan.h"

#include "base_test.h"

#include <stdio.h>

#define LIMIT TD_WAVE_MOVES_MAX
#define FEEDS 4

enum { A, B, C, D };
static const char *const names[FEEDS] = {"default/a", "default/b", "default/c", "other/d"};

struct pod {
	struct td_wave_plan plan;
	struct td_config config;
	struct td_dispatcher_counts dispatchers[FEEDS];
	bool has_maintainer_of_a;
	struct td_operator_counts operators_of_a;
	int64_t now_ms;
};

static struct pod pod_with(uint32_t a, uint32_t b, uint32_t d)
{
	return (struct pod){.config.all_at_once = TD_CHOICE_TRUE, .dispatchers = {[A].all = a, [B].all = b, [D].all = d}};
}

/* Reads the metrics and begins a pass, a second after the last. */
static void pass(struct pod *pod)
{
	const struct td_capture_load load = {.changefeeds = {names, names},
					     .changefeed_counts = {pod->has_maintainer_of_a, FEEDS},
					     .dispatchers = pod->dispatchers,
					     .operators = &pod->operators_of_a,
					     .operator_count = 1};
	struct td_strv listed = {0};

	pod->now_ms += 1000;
	td_wave_plan_observe(&pod->plan, &pod->config, &load);
	td_wave_plan_begin_pass(&pod->plan, pod->now_ms, &listed);
	td_strv_done(&listed);
}

/* TiCDC accepts the changefeed's whole quota, which this returns. */
static size_t move(struct pod *pod, int feed)
{
	size_t quota = td_wave_plan_quota(&pod->plan, names[feed]);

	for (size_t i = 0; i < quota; i++)
		td_wave_plan_add_move(&pod->plan, names[feed]);
	pod->dispatchers[feed].all -= (uint32_t)quota;
	return quota;
}

/* A capture with all maintainers shows these moves, half of them for the redo log. */
static void report(struct pod *pod, int feed, uint32_t unfinished)
{
	const char letter = (char)('a' + feed);
	const struct td_operator_counts moves[] = {{{letter}, .unfinished = unfinished / 2},
						   {{letter}, .unfinished = unfinished - unfinished / 2}};
	const struct td_capture_load peer = {
		.changefeeds = {names}, .changefeed_counts = {FEEDS}, .operators = moves, .operator_count = COUNT(moves)};

	td_wave_plan_count(&pod->plan, &peer);
}

static void count(struct pod *pod, int feed, uint32_t unfinished)
{
	td_wave_plan_begin_count(&pod->plan);
	report(pod, feed, unfinished);
}

static int seconds_until_the_end(struct pod *pod)
{
	int seconds = 0;

	for (; td_wave_plan_has_tables(&pod->plan) && seconds < 100; seconds++)
		pass(pod);
	return seconds;
}

static void the_settings_choose_among_the_changefeeds_with_more_than_ten_dispatchers(void **state)
{
	static const struct {
		struct td_config config;
		const char *chosen;
	} cases[] = {
		{{.all_at_once = TD_CHOICE_UNSET}, "d"},
		{{.all_at_once = TD_CHOICE_UNSET, .max_batch_size = {true, 100}, .quick_drain = true}, "d"},
		{{.all_at_once = TD_CHOICE_TRUE}, "cd"},
		{{.all_at_once = TD_CHOICE_FALSE}, ""},
		{{.all_at_once = TD_CHOICE_TRUE, .max_batch_size = {true, 99}}, ""},
		{{.all_at_once = TD_CHOICE_UNSET, .max_batch_size = {true, 0}}, ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct pod pod = {.config = cases[i].config,
				  .dispatchers = {{.all = 10, .redo = 0},
						  {.all = 10, .redo = 5},
						  {.all = 11, .redo = 0},
						  {.all = 11, .redo = 1}}};

		pass(&pod);
		assert_false(td_wave_plan_needs_count(&pod.plan));
		for (int feed = 0; feed < FEEDS; feed++)
			assert_int_equal(move(&pod, feed), strchr(cases[i].chosen, 'a' + feed) ? 11 : 0);
		td_wave_plan_done(&pod.plan);
	}
}

static void a_changefeed_stays_in_its_only_wave_until_it_has_left(void **state)
{
	struct pod pod = {.dispatchers = {{.all = 50, .redo = 25}}};

	(void)state;
	pass(&pod);
	pod.dispatchers[A] = (struct td_dispatcher_counts){.all = 1, .redo = 0};
	pass(&pod);
	assert_int_equal(move(&pod, A), 1);
	assert_int_equal(seconds_until_the_end(&pod), 1);
	pod.dispatchers[A] = (struct td_dispatcher_counts){.all = 50, .redo = 25};
	pass(&pod);
	assert_int_equal(move(&pod, A), 0);
	td_wave_plan_done(&pod.plan);
}

static void a_wave_waits_for_its_own_maintainer_and_keeps_its_share(void **state)
{
	struct pod pod = pod_with(LIMIT, LIMIT, 0);

	(void)state;
	pod.has_maintainer_of_a = true;
	pass(&pod);
	assert_int_equal(move(&pod, A), 0);
	assert_int_equal(move(&pod, B), LIMIT / 2);
	assert_int_equal(seconds_until_the_end(&pod), 60);
	pod.has_maintainer_of_a = false;
	pass(&pod);
	assert_int_equal(move(&pod, A), LIMIT / 2);
	td_wave_plan_done(&pod.plan);
}

static void a_changefeed_keeps_its_wave_if_its_redo_dispatchers_have_left_first(void **state)
{
	struct pod pod = {.dispatchers = {{.all = 60, .redo = 30}}, .has_maintainer_of_a = true};

	(void)state;
	pass(&pod);
	pod.has_maintainer_of_a = false;
	pod.dispatchers[A] = (struct td_dispatcher_counts){.all = 30, .redo = 0};
	pass(&pod);
	assert_int_equal(move(&pod, A), 30);
	td_wave_plan_done(&pod.plan);
}

static void a_wave_that_moves_nothing_ends_after_ten_seconds(void **state)
{
	struct pod pod = pod_with(50, 0, 0);

	(void)state;
	pass(&pod);
	assert_int_equal(seconds_until_the_end(&pod), 10);
	td_wave_plan_done(&pod.plan);
}

static void moves_follow_as_earlier_moves_end(void **state)
{
	struct pod pod = pod_with(0, 0, 10 * LIMIT);

	(void)state;
	pass(&pod);
	assert_int_equal(move(&pod, D), LIMIT);
	for (int second = 1; second <= 40; second++) {
		uint32_t finished = second % 20 ? 0 : 7;

		assert_true(td_wave_plan_needs_count(&pod.plan));
		count(&pod, D, LIMIT - finished);
		pass(&pod);
		assert_int_equal(move(&pod, D), finished);
	}
	count(&pod, D, 0);
	pass(&pod); /* from now on, TiCDC accepts no move */
	assert_int_equal(seconds_until_the_end(&pod), 2);
	td_wave_plan_done(&pod.plan);
}

static void an_old_or_missing_count_frees_no_move(void **state)
{
	struct pod pod = pod_with(10 * LIMIT, 0, 0);

	(void)state;
	pass(&pod);
	td_wave_plan_begin_count(&pod.plan);
	assert_int_equal(move(&pod, A), LIMIT);
	report(&pod, A, 0);
	count(&pod, B, 0);
	pass(&pod);
	assert_int_equal(move(&pod, A), 0);
	td_wave_plan_done(&pod.plan);
}

static void a_stalled_changefeed_keeps_only_its_share(void **state)
{
	struct pod pod = pod_with(10 * LIMIT, 100 * LIMIT, 20);

	(void)state;
	pass(&pod);
	assert_int_equal(move(&pod, D), 20);
	assert_int_equal(move(&pod, A), (LIMIT - 20) / 2);
	for (int second = 0; second < 50; second++) {
		assert_int_equal(move(&pod, B), (LIMIT - 20) / 2);
		count(&pod, A, 2 * LIMIT); /* with the moves of an earlier pod */
		count(&pod, B, 0);
		pass(&pod);
		assert_int_equal(move(&pod, A), 0);
	}
	td_wave_plan_done(&pod.plan);
}

static void a_wave_with_a_redo_log_stays_whole_and_takes_no_share(void **state)
{
	struct pod pod = pod_with(2 * LIMIT, 2 * LIMIT, 0);

	(void)state;
	pod.dispatchers[A].redo = LIMIT;
	pass(&pod);
	assert_int_equal(move(&pod, A), 2 * LIMIT);
	assert_int_equal(move(&pod, B), LIMIT);
	td_wave_plan_done(&pod.plan);
}

static void a_wave_that_trickles_ends_after_a_minute(void **state)
{
	struct pod pod = pod_with(10 * LIMIT, 0, 0);

	(void)state;
	pass(&pod);
	assert_int_equal(move(&pod, A), LIMIT);
	for (int second = 1; second <= 60; second++) {
		count(&pod, A, LIMIT - 1);
		pass(&pod);
		assert_int_equal(move(&pod, A), second < 60);
	}
	assert_false(td_wave_plan_has_tables(&pod.plan));
	td_wave_plan_done(&pod.plan);
}

static void no_wave_is_due_while_its_share_would_be_ten_or_less(void **state)
{
	enum { MANY = LIMIT + 1 };
	static char texts[MANY][32];
	static const char *feeds[MANY];
	static struct td_dispatcher_counts dispatchers[MANY];
	struct td_capture_load load = {.changefeeds = {feeds, feeds}, .dispatchers = dispatchers};
	struct pod pod = pod_with(0, 0, 0);

	(void)state;
	for (int i = 0; i < MANY; i++) {
		(void)snprintf(texts[i], sizeof(texts[i]), "default/%04d", i);
		feeds[i] = texts[i];
		dispatchers[i].all = 100;
	}
	for (size_t left = MANY; left; left--) {
		load.changefeed_counts[TD_WORK_DISPATCHERS] = left;
		td_wave_plan_observe(&pod.plan, &pod.config, &load);
		assert_int_equal(td_wave_plan_has_tables(&pod.plan), LIMIT / left > 10);
	}
	td_wave_plan_done(&pod.plan);
}

static void a_count_waits_only_for_the_maintainers_of_unfinished_moves(void **state)
{
	const struct td_capture_load without_maintainers = {.changefeeds = {names}};
	const struct td_capture_load with_that_of_a = {.changefeeds = {names}, .changefeed_counts = {1}};
	struct pod pod = pod_with(LIMIT, LIMIT, 0);

	(void)state;
	pass(&pod);
	assert_int_equal(move(&pod, A), LIMIT / 2);
	td_wave_plan_begin_count(&pod.plan);
	td_wave_plan_count(&pod.plan, &without_maintainers);
	assert_true(td_wave_plan_awaits_count(&pod.plan));
	td_wave_plan_count(&pod.plan, &with_that_of_a);
	assert_false(td_wave_plan_awaits_count(&pod.plan));
	td_wave_plan_done(&pod.plan);
}

static void tables_that_have_left_before_their_maintainer_use_the_limit(void **state)
{
	struct pod pod = pod_with(400, 1000, 0);

	(void)state;
	pod.has_maintainer_of_a = true;
	pass(&pod);
	pod.dispatchers[A].all = 0;
	pod.operators_of_a = (struct td_operator_counts){"a", .unfinished = 400};
	pass(&pod);
	assert_int_equal(move(&pod, B), LIMIT - 400);
	pod.has_maintainer_of_a = false;
	td_wave_plan_begin_count(&pod.plan);
	report(&pod, A, 0);
	report(&pod, B, 0);
	pass(&pod);
	assert_int_equal(move(&pod, B), LIMIT - 400);
	td_wave_plan_done(&pod.plan);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_settings_choose_among_the_changefeeds_with_more_than_ten_dispatchers),
		cmocka_unit_test(a_changefeed_stays_in_its_only_wave_until_it_has_left),
		cmocka_unit_test(a_wave_waits_for_its_own_maintainer_and_keeps_its_share),
		cmocka_unit_test(a_changefeed_keeps_its_wave_if_its_redo_dispatchers_have_left_first),
		cmocka_unit_test(a_wave_that_moves_nothing_ends_after_ten_seconds),
		cmocka_unit_test(moves_follow_as_earlier_moves_end),
		cmocka_unit_test(an_old_or_missing_count_frees_no_move),
		cmocka_unit_test(a_stalled_changefeed_keeps_only_its_share),
		cmocka_unit_test(a_wave_with_a_redo_log_stays_whole_and_takes_no_share),
		cmocka_unit_test(tables_that_have_left_before_their_maintainer_use_the_limit),
		cmocka_unit_test(a_wave_that_trickles_ends_after_a_minute),
		cmocka_unit_test(no_wave_is_due_while_its_share_would_be_ten_or_less),
		cmocka_unit_test(a_count_waits_only_for_the_maintainers_of_unfinished_moves),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
