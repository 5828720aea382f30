/* When a wave begins and ends. */
#include "core_script.h"

#include "core/pace.h"
#include "core/single_moves.h"

static void prepare(struct script *s, enum td_family family)
{
	script_begin(s, family);
	s->counts = (struct td_work_counts){.dispatchers = 500};
	s->left = 500;
	s->has_wave_tables = true;
	s->moved = true;
}

static bool is_in_wave(const struct script *s)
{
	return td_core_wanted_moves(&s->core) == TD_MOVES_WAVE;
}

/* Returns for how much longer the wave lasts. */
static int64_t wait_for_end(struct script *s)
{
	int64_t begin_ms = s->now_ms;

	while (is_in_wave(s) && s->now_ms - begin_ms < 100000)
		script_pass(s, 10);
	return s->now_ms - begin_ms;
}

static void a_queued_drain_has_no_wave_yet(void **state)
{
	struct script s;

	(void)state;
	prepare(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	script_delete(&s);
	script_pass(&s, 70000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
	s.left = 500;
	script_until(&s, TD_STATE_MOVING, 6000);
	script_pass(&s, 100);
	assert_true(is_in_wave(&s));
}

static void only_a_native_drain_has_a_wave(void **state)
{
	struct script s;

	(void)state;
	prepare(&s, TD_FAMILY_CLASSIC);
	script_drain(&s);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
	prepare(&s, TD_FAMILY_MANAGED);
	script_drain(&s);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
}

static void a_restarted_daemon_makes_a_wave_only_if_none_has_begun(void **state)
{
	struct td_core_snapshot snapshot;
	struct script s;

	(void)state;
	for (int has_begun = 0; has_begun <= 1; has_begun++) {
		prepare(&s, TD_FAMILY_NATIVE);
		s.has_wave_tables = has_begun;
		script_drain(&s);
		s.has_wave_tables = true;
		for (int restart = 0; restart < 2; restart++) {
			td_core_snapshot(&s.core, &snapshot);
			td_core_init(&s.core, &snapshot, s.now_ms);
			script_want(&s);
			script_until(&s, TD_STATE_MOVING, 2000);
			script_pass(&s, 100);
			assert_int_equal(is_in_wave(&s), !has_begun && !restart);
		}
	}
}

/* A new container has no snapshot. A helper has what the report shows, which a queued drain has too. */
static void a_new_container_or_a_helper_makes_a_wave_only_if_the_drain_has_not_begun(void **state)
{
	static const struct td_core_snapshot report = {.capture = "mine", .is_marked = true, .initial.dispatchers = 500};
	struct script s;

	(void)state;
	for (int is_helper = 0; is_helper <= 1; is_helper++) {
		for (int has_begun = 0; has_begun <= 1; has_begun++) {
			prepare(&s, TD_FAMILY_NATIVE);
			td_core_init(&s.core, is_helper ? &report : NULL, s.now_ms);
			s.status.liveness = has_begun ? TD_DRAINING : TD_ALIVE;
			script_delete(&s);
			script_pass(&s, 1000);
			s.status.liveness = TD_DRAINING;
			script_until(&s, TD_STATE_MOVING, 2000);
			script_pass(&s, 100);
			assert_int_equal(is_in_wave(&s), !has_begun);
		}
	}
}

static void a_wave_is_no_part_of_the_pace(void **state)
{
	struct script s;

	(void)state;
	prepare(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	for (int step = 0; step < 15; step++) {
		s.counts.dispatchers -= 20;
		script_pass(&s, 1000);
	}
	assert_true(is_in_wave(&s));
	assert_int_equal(td_core_expected_end_ms(&s.core), 0);
}

static void another_changefeeds_maintainer_holds_no_wave_back(void **state)
{
	struct script s;

	(void)state;
	prepare(&s, TD_FAMILY_NATIVE);
	s.counts.maintainers = 1;
	script_drain(&s);
	assert_true(s.asked[TD_REQUEST_DRAIN]);
	assert_in_range(s.asked[TD_REQUEST_MOVE], 2, 3);
}

static void a_later_wave_follows_a_wave_that_has_ended(void **state)
{
	struct script s;

	(void)state;
	prepare(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.has_wave_tables = false;
	assert_in_range(wait_for_end(&s), 1, 2000);
	script_pass(&s, 70000);
	s.has_wave_tables = true;
	script_pass(&s, 2000);
	assert_true(is_in_wave(&s));
}

static void a_wave_also_ends_while_the_metrics_fail(void **state)
{
	struct script s;

	(void)state;
	prepare(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.fails[TD_REQUEST_COUNTS] = "500";
	s.has_wave_tables = false;
	assert_in_range(wait_for_end(&s), 1, 2000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_queued_drain_has_no_wave_yet),
		cmocka_unit_test(only_a_native_drain_has_a_wave),
		cmocka_unit_test(a_restarted_daemon_makes_a_wave_only_if_none_has_begun),
		cmocka_unit_test(a_new_container_or_a_helper_makes_a_wave_only_if_the_drain_has_not_begun),
		cmocka_unit_test(a_wave_is_no_part_of_the_pace),
		cmocka_unit_test(another_changefeeds_maintainer_holds_no_wave_back),
		cmocka_unit_test(a_later_wave_follows_a_wave_that_has_ended),
		cmocka_unit_test(a_wave_also_ends_while_the_metrics_fail),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
