/* Which moves a TiCDC with the race between moves gets, and what a report says of unfinished moves. */
#include "core_script.h"

#include "base/text.h"
#include "core/single_moves.h"
#include "messages/drain_status.h"

static void set_racy_version(struct script *s, const char *version)
{
	s->others.have_move_fix = false;
	(void)td_strlcpy_utf8(s->others.racy_version, TD_VERSION_MAX, version);
}

static void prepare(struct script *s, enum td_family family)
{
	script_begin(s, family);
	s->counts = (struct td_work_counts){.dispatchers = 1000};
	s->left = 1000;
	s->goal.allows_batches = true;
}

static bool says(const struct script *s, const char *words)
{
	struct td_drain_status status;

	td_drain_status_compute(&s->core, "ticdc-1", (const char *const[]){NULL}, s->now_ms, &status);
	return strstr(status.message, words) != NULL;
}

/* Plays a drain that such moves would help. */
static void need_moves(struct script *s, enum td_move_kind kind)
{
	if (kind == TD_MOVES_HAND_OFF) {
		s->family = TD_FAMILY_UNDRAINABLE;
		script_delete(s);
		script_pass(s, 500);
		return;
	}
	s->has_wave_tables = kind == TD_MOVES_WAVE;
	s->goal.deadline_ms = kind == TD_MOVES_BATCH ? s->now_ms + 40000 : 0;
	script_drain(s);
	for (int step = 0; step < 15; step++) {
		s->counts.dispatchers -= 10;
		s->left -= 10;
		script_pass(s, 2000);
	}
}

static void each_kind_needs_the_fix(void **state)
{
	static const enum td_move_kind kinds[] = {TD_MOVES_WAVE, TD_MOVES_BATCH, TD_MOVES_HAND_OFF};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		for (int has_fix = 0; has_fix <= 1; has_fix++) {
			prepare(&s, TD_FAMILY_NATIVE);
			if (!has_fix)
				set_racy_version(&s, "v8.5.7");
			need_moves(&s, kinds[i]);
			assert_int_equal(s.asked[TD_REQUEST_MOVE] > 0, has_fix);
		}
	}
}

static void a_pod_does_not_wait_for_a_withheld_hand_off(void **state)
{
	struct script s;

	(void)state;
	for (int is_readable = 0; is_readable <= 1; is_readable++) {
		prepare(&s, TD_FAMILY_UNDRAINABLE);
		set_racy_version(&s, is_readable ? "v8.5.6" : "");
		s.others.has_unresponsive = !is_readable;
		need_moves(&s, TD_MOVES_HAND_OFF);
		assert_int_equal(s.core.ending, TD_ENDING_HAND_OFF_OVER);
		assert_int_equal(says(&s, "version could not be read"), !is_readable);
	}
}

static void a_wave_follows_the_versions_as_they_change(void **state)
{
	struct script s;

	(void)state;
	prepare(&s, TD_FAMILY_NATIVE);
	set_racy_version(&s, "");
	need_moves(&s, TD_MOVES_WAVE);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
	s.others.have_move_fix = true;
	script_pass(&s, 2100);
	assert_int_equal(td_core_wanted_moves(&s.core), TD_MOVES_WAVE);
	set_racy_version(&s, "v8.5.7");
	script_pass(&s, 5100);
	assert_int_equal(td_core_wanted_moves(&s.core), 0);
}

static void an_older_capture_that_joins_just_before_the_drain_counts(void **state)
{
	struct script s;

	(void)state;
	prepare(&s, TD_FAMILY_NATIVE);
	s.has_wave_tables = true;
	script_delete(&s);
	script_until(&s, TD_STATE_ASKING, 1000);
	set_racy_version(&s, "v8.5.7");
	script_pass(&s, 3000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
}

static void overlooked_tables_move_in_any_version(void **state)
{
	struct script s;

	(void)state;
	prepare(&s, TD_FAMILY_NATIVE);
	set_racy_version(&s, "v8.5.7");
	need_moves(&s, TD_MOVES_WAVE);
	s.left = 0;
	script_pass(&s, 7000);
	assert_int_equal(td_core_wanted_moves(&s.core), TD_MOVES_STEADY);
}

static void an_empty_pod_names_the_moves_that_ticdc_still_counts(void **state)
{
	static const struct {
		int64_t left;
		enum td_liveness liveness;
		bool is_named;
	} cases[] = {{200, TD_DRAINING, true}, {1, TD_DRAINING, true}, {1, TD_STOPPING, false}, {0, TD_STOPPING, false}};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		prepare(&s, TD_FAMILY_NATIVE);
		script_drain(&s);
		script_leave_nothing(&s);
		s.left = cases[i].left;
		s.status.liveness = (int)cases[i].liveness;
		script_until(&s, TD_STATE_EMPTY, 20000);
		assert_int_equal(says(&s, "may not run yet"), cases[i].is_named);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_kind_needs_the_fix),
		cmocka_unit_test(a_pod_does_not_wait_for_a_withheld_hand_off),
		cmocka_unit_test(a_wave_follows_the_versions_as_they_change),
		cmocka_unit_test(an_older_capture_that_joins_just_before_the_drain_counts),
		cmocka_unit_test(overlooked_tables_move_in_any_version),
		cmocka_unit_test(an_empty_pod_names_the_moves_that_ticdc_still_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
