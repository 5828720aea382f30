/* What a drain puts off for the automatic pause, and when it chooses the changefeeds to pause. */
#include "core/pauses.h"
#include "core/wait_reason.h"
#include "core_script.h"

#define ORDERS "default/orders"

static void begin(struct script *s, enum td_family family)
{
	script_begin(s, family);
	s->goal.lag_limit_ms = 30000;
	s->goal.deadline_ms = s->now_ms + 570000;
}

static void begin_with_batch(struct script *s, enum td_family family)
{
	begin(s, family);
	s->goal.pauses.is_pauser_busy = true;
}

static void end_batch(struct script *s)
{
	s->goal.pauses.is_pauser_busy = false;
	script_want(s);
}

static void a_drain_waits_for_the_list_that_shows_the_lags(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE);
	s.fails[TD_REQUEST_CHECKPOINTS] = "500";
	script_delete(&s);
	script_pass(&s, 5000);
	assert_true(td_steps_keep_pod(&s.core));
	s.fails[TD_REQUEST_CHECKPOINTS] = NULL;
	script_pass(&s, 1000);
	assert_false(td_steps_keep_pod(&s.core));
}

static void a_drain_waits_only_10_s_for_that_list(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE);
	s.fails[TD_REQUEST_CHECKPOINTS] = "500";
	script_delete(&s);
	script_pass(&s, 9000);
	assert_true(td_steps_keep_pod(&s.core));
	script_pass(&s, 1200);
	assert_false(td_steps_keep_pod(&s.core));
}

static void a_suspension_does_not_use_up_the_wait_for_that_list(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE);
	s.fails[TD_REQUEST_CHECKPOINTS] = "500";
	script_delete(&s);
	script_pass(&s, 1000);
	s.now_ms += 60000;
	script_pass(&s, 9000);
	assert_true(td_steps_keep_pod(&s.core));
}

/* A changefeed need not lag just after its jump. */
static void a_healthy_drain_looks_for_jumps_once_and_does_not_wait_for_that(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE);
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 1000);
	assert_true(td_pauses_need_inventory(&s.core));
	s.records.known.inventoried_ms = s.now_ms;
	assert_false(td_pauses_need_inventory(&s.core));
}

static void a_later_lag_is_awaited_only_after_a_new_keyspace(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	script_delete(&s);
	script_pass(&s, 1000);
	s.found.by[TD_RULE_BEHIND] = ORDERS;
	script_pass(&s, 5000);
	assert_false(td_steps_keep_pod(&s.core));
	s.records.known.drain.new_keyspaces++;
	script_pass(&s, 200);
	assert_true(td_steps_keep_pod(&s.core));
}

/* The pauser learns of the choice only after the core's run. */
static void no_drain_begins_between_the_choice_and_the_pausers_start(void **state)
{
	struct td_known_changefeed hung = {.name = (char[]){ORDERS}, .is_listed = true};
	struct td_known_changefeeds known = {.at = &hung, .count = 1, .drain.lag_limit_ms = 30000};
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE);
	s.takes_ms[TD_REQUEST_CHECKPOINTS] = 1000;
	script_delete(&s);
	script_until(&s, TD_STATE_ASKING, 500);
	hung.listed = (struct td_checkpoint){
		.value_wall_ms = s.now_ms - 60000, .listed_ms = s.now_ms, .listed_wall_ms = s.now_ms, .seen_ms = s.now_ms};
	known.listed_ms = s.now_ms;
	td_core_observe_changefeeds(&s.core, &known, s.now_ms);
	script_turn(&s);
	assert_true(hung.is_due_for_pause);
	assert_int_equal(td_core_awaited_step(&s.core), TD_STEP_PAUSES);
}

static void no_drain_begins_before_the_pauses(void **state)
{
	struct script s;

	(void)state;
	begin_with_batch(&s, TD_FAMILY_NATIVE);
	script_delete(&s);
	script_pass(&s, 29000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	assert_int_equal(td_core_wait_reason(&s.core), TD_WAIT_REASON_PAUSE);
	end_batch(&s);
	script_until(&s, TD_STATE_MOVING, 1000);
}

static void a_classic_drain_waits_for_no_pause(void **state)
{
	struct script s;

	(void)state;
	begin_with_batch(&s, TD_FAMILY_CLASSIC);
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 1000);
}

static void unfinished_pauses_hold_only_the_coordinator(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE);
	s.goal.pauses.open.has_any = true;
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 1000);

	begin(&s, TD_FAMILY_NATIVE);
	s.goal.pauses.open.has_any = true;
	s.status.is_coordinator = true;
	script_delete(&s);
	script_pass(&s, 29000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	s.goal.pauses.open.has_any = false;
	script_want(&s);
	script_pass(&s, 1000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

/* Deletes the coordinator's pod beside a changefeed that has yet to pass the deletion. */
static void delete_coordinator(struct script *s, int64_t lag_ms)
{
	s->status.is_coordinator = true;
	s->found.by[TD_RULE_BEHIND] = ORDERS;
	s->health.worst_lag.lag_ms = lag_ms;
	script_delete(s);
	script_pass(s, 500);
}

static bool resigns_after_inventory(struct script *s, bool has_all_captures)
{
	s->records.known.inventory = (struct td_last_inventory){.began_ms = s->now_ms, .has_all_captures = has_all_captures};
	script_pass(s, 500);
	return s->asked[TD_REQUEST_RESIGN];
}

static bool resigns_during_the_wait(struct script *s, int64_t lag_ms)
{
	delete_coordinator(s, lag_ms);
	return resigns_after_inventory(s, true);
}

/* Another capture may have the maintainer of a user's pause that is still closing. */
static void an_early_election_needs_an_inventory_of_all_captures(void **)
{
	struct script s;

	begin(&s, TD_FAMILY_NATIVE);
	delete_coordinator(&s, 2000);
	assert_false(s.asked[TD_REQUEST_RESIGN]);
	assert_false(resigns_after_inventory(&s, false));
	assert_true(resigns_after_inventory(&s, true));
}

static void the_election_overlaps_only_a_routine_wait_for_the_sinks(void **)
{
	struct script s;

	begin(&s, TD_FAMILY_NATIVE);
	assert_true(resigns_during_the_wait(&s, 2000));
	s.status.is_coordinator = false;
	script_pass(&s, 2000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	assert_false(s.asked[TD_REQUEST_DRAIN]);

	/* A resignation can end TiCDC, and so restart a maintainer amid its moves. */
	begin(&s, TD_FAMILY_NATIVE);
	s.found.by[TD_RULE_MOVES] = ORDERS;
	assert_false(resigns_during_the_wait(&s, 2000));

	begin(&s, TD_FAMILY_NATIVE);
	assert_false(resigns_during_the_wait(&s, 4000));

	begin(&s, TD_FAMILY_NATIVE);
	s.goal.peers_terminating = 1;
	assert_false(resigns_during_the_wait(&s, 2000));

	begin(&s, TD_FAMILY_NATIVE);
	s.goal.pauses.open.has_any = true;
	assert_false(resigns_during_the_wait(&s, 2000));
}

static void an_empty_pod_waits_for_its_pauses(void **state)
{
	struct script s;

	(void)state;
	begin_with_batch(&s, TD_FAMILY_NATIVE);
	script_leave_nothing(&s);
	s.status.liveness = TD_DRAINING;
	script_delete(&s);
	script_until(&s, TD_STATE_EMPTY, 20000);
	assert_false(td_core_has_valid_proof(&s.core, s.now_ms));
	end_batch(&s);
	assert_true(td_core_has_valid_proof(&s.core, s.now_ms));
}

static void an_ending_waits_for_the_pauses(void **state)
{
	struct script s;

	(void)state;
	begin_with_batch(&s, TD_FAMILY_NATIVE);
	s.others.available = 0;
	script_delete(&s);
	script_pass(&s, 29000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
	end_batch(&s);
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_drain_waits_for_the_list_that_shows_the_lags),
		cmocka_unit_test(a_drain_waits_only_10_s_for_that_list),
		cmocka_unit_test(a_suspension_does_not_use_up_the_wait_for_that_list),
		cmocka_unit_test(a_healthy_drain_looks_for_jumps_once_and_does_not_wait_for_that),
		cmocka_unit_test(a_later_lag_is_awaited_only_after_a_new_keyspace),
		cmocka_unit_test(no_drain_begins_between_the_choice_and_the_pausers_start),
		cmocka_unit_test(no_drain_begins_before_the_pauses),
		cmocka_unit_test(a_classic_drain_waits_for_no_pause),
		cmocka_unit_test(unfinished_pauses_hold_only_the_coordinator),
		cmocka_unit_test(an_early_election_needs_an_inventory_of_all_captures),
		cmocka_unit_test(the_election_overlaps_only_a_routine_wait_for_the_sinks),
		cmocka_unit_test(an_empty_pod_waits_for_its_pauses),
		cmocka_unit_test(an_ending_waits_for_the_pauses),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
