/* The core's contract: questions, answers, time, and whose process it is about. */
#include "base_test.h"
#include "core/facts.h"
#include "core/invariants.h"
#include "core_script.h"
#include "core_state.h"

#include "core/polling.h"
#include "core/states.h"
#include "core/turn.h"

/* ---- questions ---- */

static void a_question_that_hangs_is_asked_through_another_capture(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	for (int kind = TD_REQUEST_CAPTURES; kind < TD_REQUEST_COUNT; kind++)
		s.silent[kind] = true;
	s.detour_helps = true;
	script_delete(&s);
	script_until(&s, TD_STATE_ASKING, 4000);
	script_pass(&s, 1000);
	assert_true(s.last[TD_REQUEST_DRAIN].via_peer);
	assert_in_range(s.core.remaining, 10, 10);
}

static void errors_that_last_are_taken_to_another_capture(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.fails[TD_REQUEST_DRAIN] = "500";
	script_pass(&s, 900);
	assert_false(s.last[TD_REQUEST_DRAIN].via_peer);
	script_pass(&s, 1000);
	assert_true(s.last[TD_REQUEST_DRAIN].via_peer);
	script_pass(&s, 1500); /* which does not help: so not for ever */
	assert_false(s.last[TD_REQUEST_DRAIN].via_peer);
}

/* Returns true if a list of the checkpoints goes through another capture while no list of the captures succeeds. */
static bool lists_checkpoints_by_detour(bool is_status_silent)
{
	struct script s;
	bool has_taken_detour = false;

	script_begin(&s, TD_FAMILY_NATIVE);
	s.fails[TD_REQUEST_CAPTURES] = "500";
	script_delete(&s);
	script_pass(&s, 500);
	s.silent[TD_REQUEST_STATUS] = is_status_silent;
	for (int step = 0; step < 200; step++) {
		script_pass(&s, 100);
		has_taken_detour |= s.last[TD_REQUEST_CHECKPOINTS].via_peer;
	}
	assert_true(s.asked[TD_REQUEST_CHECKPOINTS] > 3);
	return has_taken_detour;
}

static void checkpoints_take_no_untried_detour_around_a_responding_ticdc(void **state)
{
	(void)state;
	assert_false(lists_checkpoints_by_detour(false));
	assert_true(lists_checkpoints_by_detour(true));
}

/* TiCDC may need longer than 3 s, and a call that is cut off each time never gets anywhere. */
static void through_another_capture_ticdc_has_time(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.left = 5;
	s.takes_ms[TD_REQUEST_DRAIN] = 6000;
	script_pass(&s, 12000);
	assert_int_equal(s.core.remaining, 5);
}

static void nothing_is_asked_when_nothing_is_wanted(void **state)
{
	struct script s;
	unsigned asked = 0;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_pass(&s, 15000); /* so long a drain call of a sidecar that died may still have an effect */
	for (int i = 0; i < TD_REQUEST_COUNT; i++)
		asked += s.asked[i];
	assert_in_range(asked, 1, 7);
	script_pass(&s, 100000);
	for (int i = 0; i < TD_REQUEST_COUNT; i++)
		asked -= s.asked[i];
	assert_int_equal(asked, 0);
	assert_true(td_core_wake_ms(&s.core) == INT64_MAX);
}

/* A status, a scrape between two of them, a list with the status of each of four others, three probes; the rest one. */
static unsigned requests(const struct script *s)
{
	static const unsigned cost[TD_REQUEST_COUNT] = {[TD_REQUEST_STATUS] = 1,   [TD_REQUEST_COUNTS] = 3,
							[TD_REQUEST_CAPTURES] = 5, [TD_REQUEST_FAMILY] = 3,
							[TD_REQUEST_RESIGN] = 1,   [TD_REQUEST_DRAIN] = 1};
	unsigned sum = 0;

	for (int i = 0; i < TD_REQUEST_COUNT; i++)
		sum += cost[i] * s->asked[i];
	return sum;
}

static void a_drain_of_five_seconds_takes_less_than_fifty_requests(void **state)
{
	struct script s;
	int64_t begin_ms;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	begin_ms = s.now_ms;
	script_drain(&s);
	script_leave_nothing(&s);
	s.counts.brokers = 11;
	script_pass(&s, 2500);
	s.counts.brokers = 0;
	script_until(&s, TD_STATE_EMPTY, 1000);
	assert_in_range(s.now_ms - begin_ms, 3500, 6000);
	assert_true(requests(&s) < 50);
}

static void there_are_eight_requests_a_second_at_most(void **state)
{
	struct script s;
	unsigned before;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	script_delete(&s);
	script_pass(&s, 10000);
	before = requests(&s);
	script_pass(&s, 20000);
	assert_true(requests(&s) - before <= 8 * 20); /* while it waits for its turn */
	s.status.liveness = TD_DRAINING;
	script_pass(&s, 2000);
	before = requests(&s);
	script_pass(&s, 20000);
	assert_true(requests(&s) - before <= 8 * 20); /* while work leaves */
	s.counts = (struct td_work_counts){0};
	script_pass(&s, 2000);
	before = requests(&s);
	script_pass(&s, 10000);
	assert_true(requests(&s) - before <= 8 * 10 + 8); /* while it is proven */
}

/* ---- whose process ---- */

static void answers_about_another_process_count_for_nothing(void **state)
{
	struct td_response status = {.kind = TD_REQUEST_STATUS, .status = {.id = "new"}},
			   drain = {.kind = TD_REQUEST_DRAIN, .remaining = 0};
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	td_core_handle_response(&s.core, &status, s.now_ms);
	assert_int_equal(s.core.remaining, -1);
	td_core_handle_response(&s.core, &drain, s.now_ms); /* it was asked about the one before */
	assert_int_equal(s.core.remaining, -1);
	s.status = status.status;
	script_turn(&s);
	script_until(&s, TD_STATE_ASKING, 1000);
	script_pass(&s, 100);
	assert_string_equal(s.last[TD_REQUEST_DRAIN].capture, "new");
}

static void what_it_held_at_first_is_remembered(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.counts.dispatchers = 3;
	script_pass(&s, 2000);
	assert_int_equal(s.core.counts.dispatchers, 3);
	assert_int_equal(s.core.initial.dispatchers, 10);
	s.status.id[0] = 'M'; /* another process */
	script_pass(&s, 2000);
	assert_int_equal(s.core.initial.dispatchers, 3);
}

static void a_container_that_restarts_is_asked_anew(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	td_core_capture_restarted(&s.core, s.now_ms);
	assert_string_equal(s.core.status.id, "");
	assert_int_equal(s.core.remaining, -1);
	script_turn(&s);
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING); /* the hook still waits */
}

/* A late watch reports the restart only after the new process has responded. */
static void a_refusal_from_before_a_restart_ends_no_drain(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.refuses = true;
	script_pass(&s, 6000);
	s.refuses = false;
	(void)strcpy(s.status.id, "next");
	script_pass(&s, 6000);
	s.goal.is_down = true;
	script_want(&s);
	td_core_capture_restarted(&s.core, s.now_ms);
	script_turn(&s);
	script_pass(&s, 6000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

static void a_sidecar_that_starts_in_the_middle_goes_on(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.status.liveness = TD_DRAINING;
	script_until(&s, TD_STATE_DRAINED, 12000);
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 500);
}

/* ---- what was found out for another goal ---- */

static enum td_core_state next_state(enum td_core_state from, const struct td_desired *goal)
{
	struct td_request question;
	struct td_core core;

	td_core_init(&core, &(struct td_core_snapshot){.capture = "mine"}, 1000);
	td_core_become(&core, from);
	core.ending = usual_ending(from);
	core.proof.proven_ms = 1000;
	td_core_set_desired(&core, goal, 1000);
	(void)td_core_next_request(&core, 1000, &question);
	return core.state;
}

static void a_new_goal_begins_anew(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 0;
	s.goal.requested = true;
	script_want(&s);
	script_pass(&s, 14000); /* a second more, and an old build would be suspected */
	s.goal.requested = false;
	script_want(&s);
	script_pass(&s, 20000);
	script_delete(&s);
	script_pass(&s, 3000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
}

/* What the core does at once, when it has nothing but this goal and is in that state. */
static void each_goal_begins_anew_but_for_a_drain_that_goes_on(void **state)
{
	static const struct td_desired nothing,
		dry_run = {.dry_run = true},
		drains[] = {{.requested = true}, {.pod_terminating = true}, {.pod_terminating = true, .hook_waits = true}};
	static const bool goes_on[TD_STATE_COUNT] = {[TD_STATE_ASKING] = true,
						     [TD_STATE_MOVING] = true,
						     [TD_STATE_PROVING] = true,
						     [TD_STATE_EMPTY] = true,
						     [TD_STATE_HANDING_OFF] = true};

	(void)state;
	for (int from = 0; from < TD_STATE_COUNT; from++) {
		assert_int_equal(next_state((enum td_core_state)from, &nothing), TD_STATE_IDLE);
		assert_int_equal(next_state((enum td_core_state)from, &dry_run), TD_STATE_IDENTIFYING);
		for (size_t i = 0; i < COUNT(drains); i++)
			assert_int_equal(next_state((enum td_core_state)from, &drains[i]) == TD_STATE_IDENTIFYING,
					 !goes_on[from]);
	}
}

/* TiCDC answers 1 to a capture that must wait, and also when a drain begins: then its process says so soon. */
static void the_first_one_is_not_yet_a_wait(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	script_delete(&s);
	while (s.core.remaining != 1)
		script_pass(&s, 10);
	assert_false(td_core_waits_for_slot(&s.core));
	script_pass(&s, 3000);
	assert_true(td_core_waits_for_slot(&s.core));
}

/* TiCDC brings back within seconds what is moved off a capture that it cannot drain. */
static void nothing_is_handed_off_before_the_hook_waits(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_UNDRAINABLE);
	s.goal.pod_terminating = true;
	s.goal.since_ms = s.now_ms;
	script_want(&s);
	script_pass(&s, 5000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
	assert_int_equal(s.core.state, TD_STATE_HANDING_OFF);
	s.goal.hook_waits = true;
	script_want(&s);
	script_pass(&s, 1000);
	assert_int_not_equal(s.asked[TD_REQUEST_MOVE], 0);
}

/* ---- time ---- */

/* A machine that stood still has heard nobody for a while: that says nothing about them. */
static void time_that_nobody_lived_through_ends_nothing(void **state)
{
	(void)state;
	for (int fails = 0; fails < 2; fails++) {
		struct script s;

		script_begin(&s, TD_FAMILY_NATIVE);
		script_drain(&s);
		for (int i = 0; i < TD_REQUEST_COUNT && fails; i++)
			s.fails[i] = "connection reset"; /* all connections of before are dead */
		s.now_ms += 600000;
		script_pass(&s, 2000);
		assert_int_equal(s.core.state, TD_STATE_MOVING);
		for (int i = 0; i < TD_REQUEST_COUNT; i++)
			s.fails[i] = NULL;
		script_pass(&s, 2000);
		assert_int_equal(s.core.state, TD_STATE_MOVING);
	}
}

/* TiCDC has said 0 for more than 4 s, but my process was silent. Now it answers; what was heard before the pause is old. */
static void what_was_heard_before_a_pause_ends_nothing(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 0;
	script_delete(&s);
	script_pass(&s, 2000);
	s.fails[TD_REQUEST_STATUS] = s.fails[TD_REQUEST_COUNTS] = "refused";
	script_pass(&s, 6000);
	s.now_ms += 60000;
	s.fails[TD_REQUEST_STATUS] = NULL;
	s.silent[TD_REQUEST_DRAIN] = true;
	script_pass(&s, 1000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
}

/* TiCDC did not know my capture, which held nothing; that was before the pause. The answer may have come then, or lie about until now. */
static void old_answers_after_a_pause_end_nothing(void **state)
{
	(void)state;
	for (int late = 0; late < 2; late++) {
		struct script s;

		script_begin(&s, TD_FAMILY_NATIVE);
		s.others.registered = false;
		s.counts = (struct td_work_counts){0};
		s.takes_ms[TD_REQUEST_CAPTURES] = late ? 1000 : 10;
		s.takes_ms[TD_REQUEST_COUNTS] = 1000;
		script_delete(&s);
		script_pass(&s, 500);
		s.others.registered = true;
		s.takes_ms[TD_REQUEST_CAPTURES] = 1000;
		s.takes_ms[TD_REQUEST_COUNTS] = 10;
		s.now_ms += 20000;
		script_pass(&s, 1500);
		assert_false(td_state_is_terminal(s.core.state));
	}
}

static void time_that_stands_still_makes_no_busy_loop(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	for (int i = 0; i < TD_REQUEST_COUNT; i++)
		s.takes_ms[i] = 0;
	script_delete(&s);
	while (script_deliver(&s))
		script_turn(&s);
	assert_true(requests(&s) < 30);
}

/* ---- names ---- */

static void every_state_has_a_name(void **state)
{
	(void)state;
	for (int i = 0; i < TD_STATE_COUNT; i++)
		for (int j = 0; j < i; j++)
			assert_string_not_equal(td_state_name((enum td_core_state)i), td_state_name((enum td_core_state)j));
	for (int i = 0; i < TD_FAMILY_COUNT; i++)
		for (int j = 0; j < i; j++)
			assert_string_not_equal(td_family_name((enum td_family)i), td_family_name((enum td_family)j));
}

/* TiCDC restarts in its container, or a classic capture has lost its session. */
static void what_one_process_said_does_not_count_for_the_next(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	assert_true(s.core.initial_known);
	(void)strcpy(s.status.id, "next");
	s.status.liveness = TD_ALIVE;
	s.counts.dispatchers = 3;
	script_pass(&s, 6500);
	assert_string_equal(s.core.status.id, "next");
	assert_int_equal(s.core.initial.dispatchers, 3);
}

static void a_second_request_does_not_get_the_end_of_the_first(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	td_core_set_desired(&s.core, &(struct td_desired){.requested = true, .since_ms = 1, .deadline_ms = 2}, s.now_ms);
	script_pass(&s, 100);
	assert_int_equal(s.core.state, TD_STATE_TIMED_OUT);
	td_core_set_desired(&s.core, &(struct td_desired){.requested = true, .since_ms = 3}, s.now_ms);
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);
}

/* It was wanted of the one before. */
static void another_process_is_not_drained_for_an_old_request(void **state)
{
	struct script s;

	(void)state;
	script_request(&s);
	memcpy(s.status.id, "anew", 5);
	script_pass(&s, 20000);
	assert_int_equal(s.core.state, TD_STATE_IDLE);
	assert_string_equal(s.last[TD_REQUEST_DRAIN].capture, "mine");
	script_want(&s); /* now it is */
	script_until(&s, TD_STATE_ASKING, 1000);
}

/* As one that this sidecar knew before it was started again. */
static void a_silent_process_that_was_known_is_drained_through_another_capture(void **state)
{
	const struct td_core_snapshot memory = {.capture = "mine"};
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	td_core_init(&s.core, &memory, s.now_ms);
	s.silent[TD_REQUEST_STATUS] = s.silent[TD_REQUEST_COUNTS] = true;
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 20000);
	script_pass(&s, 20000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	assert_string_equal(s.last[TD_REQUEST_DRAIN].capture, "mine");
}

/* "200 tables were moved", and not only those that were left when the sidecar was started again. */
static void it_is_remembered_when_the_sidecar_is_started_again(void **state)
{
	struct td_core_snapshot memory;
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.counts = (struct td_work_counts){3, 200, 3, 200, 0, false};
	script_drain(&s);
	script_pass(&s, 1000);
	td_core_snapshot(&s.core, &memory);
	td_core_init(&s.core, &memory, s.now_ms);
	s.counts = (struct td_work_counts){0, 7, 0, 7, 0, false};
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 20000);
	script_pass(&s, 2000);
	assert_int_equal(s.core.counts.dispatchers, 7);
	assert_int_equal(s.core.initial.dispatchers, 200);
}

static void the_first_broken_invariant_is_named(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	assert_null(td_core_broken_invariant(&s.core));
	s.core.proof.empty_ms = s.now_ms;
	assert_non_null(strstr(td_core_broken_invariant(&s.core), "empty_ms"));
	s.core.ending = TD_ENDING_DEADLINE;
	assert_non_null(strstr(td_core_broken_invariant(&s.core), "ending"));
}

/* Counts the turns in which no request is sent, and no response arrives. */
static unsigned count_ticks(struct script *s, int64_t span_ms)
{
	unsigned ticks = 0;

	for (int64_t end_ms = s->now_ms + span_ms; s->now_ms < end_ms; s->now_ms += 10) {
		uint64_t events = s->core.events;

		if (!script_deliver(s) && td_core_wake_ms(&s->core) > s->now_ms)
			continue;
		script_turn(s);
		ticks += s->core.events == events;
	}
	return ticks;
}

static void only_a_drain_that_is_under_way_ticks(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	assert_int_equal(count_ticks(&s, 60000), 0);

	script_request(&s);
	s.status.liveness = TD_DRAINING;
	script_until(&s, TD_STATE_MOVING, 2000);
	assert_in_range(count_ticks(&s, 10000), 50, 100);

	script_leave_nothing(&s);
	script_until(&s, TD_STATE_DRAINED, 20000);
	script_pass(&s, 1000);
	assert_int_equal(count_ticks(&s, 60000), 0);
}

static void a_drain_that_has_ended_does_not_tick(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.goal.deadline_ms = s.now_ms + 5000;
	script_drain(&s);
	script_until(&s, TD_STATE_TIMED_OUT, 5000);
	script_pass(&s, 1000);
	assert_int_equal(count_ticks(&s, 60000), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(another_process_is_not_drained_for_an_old_request),
		cmocka_unit_test(a_silent_process_that_was_known_is_drained_through_another_capture),
		cmocka_unit_test(it_is_remembered_when_the_sidecar_is_started_again),
		cmocka_unit_test(a_second_request_does_not_get_the_end_of_the_first),
		cmocka_unit_test(what_one_process_said_does_not_count_for_the_next),
		cmocka_unit_test(a_question_that_hangs_is_asked_through_another_capture),
		cmocka_unit_test(errors_that_last_are_taken_to_another_capture),
		cmocka_unit_test(checkpoints_take_no_untried_detour_around_a_responding_ticdc),
		cmocka_unit_test(through_another_capture_ticdc_has_time),
		cmocka_unit_test(nothing_is_asked_when_nothing_is_wanted),
		cmocka_unit_test(a_drain_of_five_seconds_takes_less_than_fifty_requests),
		cmocka_unit_test(there_are_eight_requests_a_second_at_most),
		cmocka_unit_test(answers_about_another_process_count_for_nothing),
		cmocka_unit_test(what_it_held_at_first_is_remembered),
		cmocka_unit_test(a_container_that_restarts_is_asked_anew),
		cmocka_unit_test(a_refusal_from_before_a_restart_ends_no_drain),
		cmocka_unit_test(a_sidecar_that_starts_in_the_middle_goes_on),
		cmocka_unit_test(a_new_goal_begins_anew),
		cmocka_unit_test(each_goal_begins_anew_but_for_a_drain_that_goes_on),
		cmocka_unit_test(the_first_one_is_not_yet_a_wait),
		cmocka_unit_test(nothing_is_handed_off_before_the_hook_waits),
		cmocka_unit_test(time_that_nobody_lived_through_ends_nothing),
		cmocka_unit_test(what_was_heard_before_a_pause_ends_nothing),
		cmocka_unit_test(old_answers_after_a_pause_end_nothing),
		cmocka_unit_test(time_that_stands_still_makes_no_busy_loop),
		cmocka_unit_test(every_state_has_a_name),
		cmocka_unit_test(the_first_broken_invariant_is_named),
		cmocka_unit_test(only_a_drain_that_is_under_way_ticks),
		cmocka_unit_test(a_drain_that_has_ended_does_not_tick),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
