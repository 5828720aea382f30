/* Which drains get help, and what their reports say about the pace. */
#include "core/pace.h"
#include "core/single_moves.h"
#include "core_script.h"

#include "messages/drain_status.h"

/* A limit of 0 means no deadline. */
static void begin(struct script *s, enum td_family family, uint32_t tables, int64_t limit_s)
{
	script_begin(s, family);
	s->counts = (struct td_work_counts){.dispatchers = tables};
	s->left = tables;
	s->goal.allows_batches = true;
	s->goal.deadline_ms = limit_s ? s->now_ms + limit_s * 1000 : 0;
	script_drain(s);
}

/* Tables leave in steps of 6 s. */
static void move(struct script *s, int steps, uint32_t tables_per_step)
{
	for (int i = 0; i < steps; i++) {
		s->counts.dispatchers -= tables_per_step;
		s->left -= tables_per_step;
		script_pass(s, 6000);
	}
}

static bool says(const struct script *s, const char *words)
{
	struct td_drain_status status;

	td_drain_status_compute(&s->core, "ticdc-1", (const char *const[]){NULL}, s->now_ms, &status);
	return strstr(status.message, words) != NULL;
}

static void a_drain_that_misses_its_deadline_gets_help_until_it_is_empty(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 1000, 570);
	move(&s, 2, 10);
	assert_false(td_pace_wants_batches(&s.core));
	assert_false(says(&s, "pace"));
	move(&s, 4, 10);
	assert_true(td_pace_wants_batches(&s.core));
	assert_true(says(&s, "needs about 572 s more, which does NOT fit into the 53"));
	move(&s, 9, 100);
	assert_true(td_pace_wants_batches(&s.core));
	assert_true(says(&s, "which fits"));
	move(&s, 1, 40);
	assert_false(td_pace_wants_batches(&s.core));
}

static void a_drain_that_fits_or_has_no_deadline_gets_no_help(void **state)
{
	struct script s;

	(void)state;
	for (int64_t limit_s = 0; limit_s <= 570; limit_s += 570) {
		begin(&s, TD_FAMILY_NATIVE, 920, limit_s);
		for (int step = 0; step < 91; step++) {
			move(&s, 1, 10);
			assert_false(td_pace_wants_batches(&s.core));
		}
		assert_in_range(td_core_expected_end_ms(&s.core) - s.goal.since_ms, 552000, 558000);
		assert_true(says(&s, "At its present pace the drain needs about"));
		assert_true(says(&s, "about 13 s more") || says(&s, "about 14 s more"));
		assert_int_equal(says(&s, "deadline"), limit_s != 0);
	}
}

/* The last table leaves after 594 s. Its move and the proof take 8 s more. */
static void a_drain_that_leaves_no_time_for_its_proof_gets_help(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 1000, 597);
	move(&s, 90, 10);
	assert_true(td_pace_wants_batches(&s.core));
}

static void a_read_in_the_middle_of_a_step_brings_no_help(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 800, 570);
	move(&s, 3, 10);
	s.counts.dispatchers--;
	script_pass(&s, 1000);
	assert_true(says(&s, "does NOT fit"));
	move(&s, 1, 9);
	assert_false(td_pace_wants_batches(&s.core));
}

/* An election or a large table delays a step. The drain still ends after about 450 s. */
static void a_single_pause_brings_no_help(void **state)
{
	struct script s;

	(void)state;
	for (int before = 1; before < 5; before++) {
		begin(&s, TD_FAMILY_NATIVE, 700, 570);
		move(&s, before, 10);
		script_pass(&s, 25000);
		for (int step = 0; step < 60; step++) {
			move(&s, 1, 10);
			assert_false(td_pace_wants_batches(&s.core));
		}
	}
}

static void a_later_deadline_ends_the_help(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 1000, 100);
	move(&s, 6, 10);
	assert_true(td_pace_wants_batches(&s.core));
	s.goal.deadline_ms += 900000;
	script_want(&s);
	move(&s, 1, 10);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	assert_false(td_pace_wants_batches(&s.core));
}

static void a_quick_start_does_not_hide_a_slow_rest(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 10000, 570);
	move(&s, 3, 3000);
	move(&s, 12, 10);
	assert_true(td_pace_wants_batches(&s.core));
}

static void a_standstill_gets_no_help(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 2000, 570);
	script_pass(&s, 30000);
	assert_false(td_pace_wants_batches(&s.core));
	move(&s, 6, 10);
	assert_true(td_pace_wants_batches(&s.core));
	script_pass(&s, 60000);
	assert_false(td_pace_wants_batches(&s.core));
	assert_false(says(&s, "pace"));
}

static void help_can_be_switched_off(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 2000, 570);
	s.goal.allows_batches = false;
	script_want(&s);
	move(&s, 4, 10);
	assert_false(td_pace_wants_batches(&s.core));
	assert_true(says(&s, "does NOT fit"));
	assert_false(says(&s, "batches"));
}

static void a_classic_drain_that_does_not_fit_names_the_setting(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_CLASSIC, 100, 570);
	move(&s, 4, 10);
	assert_true(says(&s, "which fits"));
	assert_false(says(&s, "max-task-concurrency"));
	begin(&s, TD_FAMILY_CLASSIC, 1000, 45);
	move(&s, 4, 10);
	assert_false(td_pace_wants_batches(&s.core));
	assert_true(says(&s, "max-task-concurrency"));
	move(&s, 4, 10);
	assert_int_equal(s.core.state, TD_STATE_TIMED_OUT);
	assert_true(says(&s, "max-task-concurrency"));
}

static void help_is_claimed_only_while_ticdc_accepts_moves(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 1000, 570);
	s.moved = true;
	move(&s, 6, 10);
	assert_true(says(&s, "The sidecar helps"));
	s.moved = false;
	s.skipped = (struct td_skipped_tables){TD_SKIPPED_SPLIT, "default/orders"};
	move(&s, 1, 10);
	assert_false(says(&s, "helps"));
	assert_true(says(&s, "cannot move the split tables of default/orders"));
}

static void quick_moves_bring_batches_unless_the_drain_is_nearly_over_or_they_are_off(void **state)
{
	static const struct {
		uint32_t tables;
		bool allows_batches, gets_batches;
	} cases[] = {{500, true, true}, {80, true, false}, {500, false, false}};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		begin(&s, TD_FAMILY_NATIVE, cases[i].tables, 0);
		s.goal.allows_batches = cases[i].allows_batches;
		script_want(&s);
		for (int step = 0; step < 4; step++) {
			assert_int_equal(s.asked[TD_REQUEST_MOVE] && step < 3, false);
			s.counts.dispatchers -= 10;
			script_pass(&s, 1600);
		}
		assert_int_equal(s.asked[TD_REQUEST_MOVE] > 0, cases[i].gets_batches);
	}
}

static void those_batches_last_until_the_end_or_until_the_moves_slow_down(void **)
{
	struct script s;

	for (int slows_down = 0; slows_down <= 1; slows_down++) {
		begin(&s, TD_FAMILY_NATIVE, 200, 0);
		for (int step = 0; step < 15; step++) {
			s.counts.dispatchers -= 10;
			script_pass(&s, slows_down && step > 5 ? 6000 : 1600);
		}
		assert_int_equal(td_core_wanted_moves(&s.core), slows_down ? 0 : TD_MOVES_BATCH);
	}
}

static void a_standstill_causes_no_moves(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 500, 570);
	for (int second = 0; second < 300; second++) {
		script_pass(&s, 1000);
		assert_int_equal(td_core_wanted_moves(&s.core), 0);
	}
	s.left = 1; /* TiCDC does not count these tables */
	script_pass(&s, 62000);
	assert_int_equal(td_core_wanted_moves(&s.core), TD_MOVES_STEADY);
}

/* TiCDC counts each changefeed that waits for a retry, and none of the capture's tables. */
static void uncounted_tables_get_moves_until_the_last_has_left(void **state)
{
	struct script s;

	(void)state;
	for (uint32_t waiting = 1; waiting <= 3; waiting++) {
		begin(&s, TD_FAMILY_NATIVE, 21, 570);
		s.left = waiting;
		script_pass(&s, 55000);
		assert_int_equal(td_core_wanted_moves(&s.core), 0);
		for (int step = 0; step < 3; step++) {
			script_pass(&s, 7000);
			assert_int_equal(td_core_wanted_moves(&s.core), TD_MOVES_STEADY);
			s.counts.dispatchers -= step < 2 ? 10 : 0;
		}
		s.left = 50; /* TiCDC has taken up the work */
		script_pass(&s, 1000);
		assert_int_equal(td_core_wanted_moves(&s.core), 0);
	}
}

/* For a moment, the last read of the metrics shows more tables than TiCDC counts. */
static void a_standstill_after_quick_moves_causes_no_moves(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, 500, 570);
	s.left = 8;
	script_pass(&s, 3000);
	s.counts.dispatchers = 8;
	script_pass(&s, 100000);
	assert_int_equal(td_core_wanted_moves(&s.core), 0);
}

static void a_single_table_is_named_in_the_singular(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_CLASSIC, 1, 570);
	move(&s, 1, 1);
	assert_true(says(&s, "1 table was moved"));
}

static void tables_that_cannot_move_beside_a_drained_pod_name_that_pod(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.others = (struct td_peers){
		.registered = true, .coordinator = "other", .available = 1, .has_marked = true, .slot_pod = "ticdc-0"};
	s.skipped = (struct td_skipped_tables){TD_SKIPPED_NAMESPACE, "shop/orders"};
	s.goal.deadline_ms = s.now_ms + 30000;
	script_delete(&s);
	for (int i = 0; i < 2; i++) {
		script_pass(&s, 20000);
		assert_true(says(&s, "cannot move the tables of shop/orders"));
		assert_true(says(&s, "only after the drained pod ticdc-0 has restarted"));
	}
	assert_int_equal(s.core.state, TD_STATE_TIMED_OUT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_drain_that_misses_its_deadline_gets_help_until_it_is_empty),
		cmocka_unit_test(a_drain_that_fits_or_has_no_deadline_gets_no_help),
		cmocka_unit_test(a_drain_that_leaves_no_time_for_its_proof_gets_help),
		cmocka_unit_test(a_read_in_the_middle_of_a_step_brings_no_help),
		cmocka_unit_test(a_single_pause_brings_no_help),
		cmocka_unit_test(a_later_deadline_ends_the_help),
		cmocka_unit_test(a_quick_start_does_not_hide_a_slow_rest),
		cmocka_unit_test(a_standstill_gets_no_help),
		cmocka_unit_test(help_can_be_switched_off),
		cmocka_unit_test(a_classic_drain_that_does_not_fit_names_the_setting),
		cmocka_unit_test(help_is_claimed_only_while_ticdc_accepts_moves),
		cmocka_unit_test(quick_moves_bring_batches_unless_the_drain_is_nearly_over_or_they_are_off),
		cmocka_unit_test(those_batches_last_until_the_end_or_until_the_moves_slow_down),
		cmocka_unit_test(a_standstill_causes_no_moves),
		cmocka_unit_test(uncounted_tables_get_moves_until_the_last_has_left),
		cmocka_unit_test(a_standstill_after_quick_moves_causes_no_moves),
		cmocka_unit_test(a_single_table_is_named_in_the_singular),
		cmocka_unit_test(tables_that_cannot_move_beside_a_drained_pod_name_that_pod),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
