/* When the restart that a DrainRequest asks for is due. */
#include "base_test.h"

#include "base/text.h"
#include "controller/plan/plan.h"
#include "controller/plan/restart.h"
#include "controller/plan/rules.h"
#include "controller/plan/stops.h"

#define HOLD_S 100
#define WALL_MS 1000000 /* at the monotonic time 0 */

/* Three available pods. A request has just drained the capture c-1 of the first. */
struct test {
	struct td_pod_snapshot pods[3];
	struct td_snapshot snapshot;
	struct td_drainrequest request;
	struct td_restart_input input;
	struct td_drained_process drained;
	int64_t response_age_ms;
};

static void start(struct test *test)
{
	static const char *const names[] = {"ticdc-0", "ticdc-1", "ticdc-2"};

	*test = (struct test){
		.snapshot = {.mode = TD_ROLLOUT_ALL_PODS, .is_current = true, .count = 3, .expected = 3, .replaced_pod = ""},
		.request = {.restarts_pod = true, .restart_s = HOLD_S, .process = "c-1", .kept_since_wall_ms = WALL_MS},
		.input = {.request = &test->request, .capture = "c-1"},
	};
	test->snapshot.pods = test->pods;
	for (size_t i = 0; i < 3; i++)
		test->pods[i] = (struct td_pod_snapshot){
			.name = names[i], .ready = true, .stable = true, .process = TD_PROCESS_ALIVE, .image_refusal = ""};
	test->pods[0].process = TD_PROCESS_DRAINED;
}

enum verdict { NOT_DUE, AWAITS_REPLACEMENT, DUE, BLOCKED };

/* Reconciles at this time. TiCDC's response is fresh, unless the test has set its age. */
static enum verdict decide_at(struct test *test, int64_t seconds)
{
	struct td_clock clock = {.now_ms = seconds * 1000, .wall_ms = WALL_MS + seconds * 1000, .wake_ms = INT64_MAX};
	struct td_pod_snapshot *pod = &test->pods[0];

	pod->restart = (struct td_restart_snapshot){0};
	pod->stop_cause = NULL;
	test->input.asked_ms = clock.now_ms - test->response_age_ms;
	td_restart_follow(&test->drained, &test->input, pod, &clock);
	td_restart_report(&test->drained, &test->snapshot, pod);
	pod->stop_cause = td_stop_find_cause(&test->snapshot, pod);
	if (!pod->stop_cause)
		return pod->restart.is_keeping_over ? AWAITS_REPLACEMENT : NOT_DUE;
	return td_stop_is_for_blocked_drain(pod) ? BLOCKED : DUE;
}

static void make_due(struct test *test, struct td_pod_snapshot *pod)
{
	pod->restart = (struct td_restart_snapshot){.is_kept = true, .is_closed = true};
	pod->stop_cause = td_stop_find_cause(&test->snapshot, pod);
}

static int set_up(void **state)
{
	static struct test test;

	start(&test);
	*state = &test;
	return 0;
}

static void the_hold_lasts_as_the_request_says_now(void **state)
{
	struct test *test = *state;

	assert_int_equal(decide_at(test, 0), NOT_DUE);
	assert_int_equal(decide_at(test, HOLD_S - 1), NOT_DUE);
	assert_int_equal(decide_at(test, HOLD_S), DUE);
	test->request.restart_s = 2 * HOLD_S;
	assert_int_equal(decide_at(test, HOLD_S + 1), NOT_DUE);
	test->request.restarts_pod = false;
	assert_int_equal(decide_at(test, 3 * HOLD_S), NOT_DUE);
	test->input.request = NULL;
	assert_int_equal(decide_at(test, 3 * HOLD_S), NOT_DUE);
}

static void only_an_emergency_restarts_the_pod_of_a_plain_or_forgotten_request(void **state)
{
	enum { STUCK, LEADERLESS, IN_OFFICE, HOLDS_A_POD, EMERGENCIES, STALLED = EMERGENCIES, AWAITED, HINDERS, CASES };
	struct test *test = *state;
	struct td_pod_snapshot *pod = &test->pods[0];

	for (int i = 0; i < 2 * CASES; i++) {
		int kind = i % CASES;

		start(test);
		test->request = (struct td_drainrequest){.process = "c-1"};
		test->input.request = i < CASES ? &test->request : NULL;
		pod->sidecar = TD_SIDECAR_RUNS;
		assert_int_equal(decide_at(test, 0), NOT_DUE);
		pod->maintainers = kind == STUCK ? TD_MAINTAINER_STUCK : TD_MAINTAINER_NOT_STUCK;
		test->snapshot.ticdc.is_leaderless = kind == LEADERLESS;
		pod->stays_in_office = kind == IN_OFFICE;
		pod->has_stalled_tables = kind == HOLDS_A_POD || kind == STALLED;
		pod->is_awaited = kind == HOLDS_A_POD || kind == AWAITED;
		test->pods[1].waits_for_slot = kind == HINDERS;
		assert_int_equal(decide_at(test, 1000), kind < EMERGENCIES ? DUE : NOT_DUE);
	}
}

static void a_hung_resignation_is_ours_only_if_a_request_names_that_process(void **state)
{
	struct test *test = *state;

	test->request = (struct td_drainrequest){.process = "c-0", .is_finished = true};
	test->pods[0].process = TD_PROCESS_ALIVE;
	test->pods[0].stays_in_office = true;
	assert_int_equal(decide_at(test, 0), NOT_DUE);
	test->request = (struct td_drainrequest){.process = "c-1", .is_finished = true};
	assert_int_equal(decide_at(test, 1), DUE);
}

static void start_standstill(struct test *test, int64_t restart_s)
{
	start(test);
	test->request.kept_since_wall_ms = 0;
	test->request.restart_s = restart_s;
	test->pods[0].process = TD_PROCESS_ALIVE;
	test->pods[0].sidecar = TD_SIDECAR_RUNS;
	test->pods[0].drain = (struct td_drain_snapshot){.work_key = 1, .may_go_to_hook = true};
	assert_int_equal(decide_at(test, 0), NOT_DUE);
}

static void a_restart_goes_to_the_hook_after_its_time_and_at_least_a_minute(void **state)
{
	start_standstill(*state, 0);
	assert_int_equal(decide_at(*state, 59), NOT_DUE);
	assert_int_equal(decide_at(*state, 60), BLOCKED);
	start_standstill(*state, HOLD_S);
	assert_int_equal(decide_at(*state, HOLD_S - 1), NOT_DUE);
	assert_int_equal(decide_at(*state, HOLD_S), BLOCKED);
}

static void a_blocked_pod_that_was_never_ready_does_not_wait_for_itself(void **state)
{
	struct test *test = *state;

	start_standstill(test, 0);
	test->pods[0].is_new = true;
	assert_int_equal(decide_at(test, 60), BLOCKED);
}

static void other_waits_do_not_go_to_the_hook(void **state)
{
	enum { PROGRESS, TURN, HEALTHY_POD, NO_SIDECAR, NO_HOOK, PLAIN, POD_AWAY, CASES };
	struct test *test = *state;
	struct td_pod_snapshot *pod = &test->pods[0];

	for (int i = 0; i < CASES; i++) {
		start_standstill(test, 0);
		pod->drain.work_key += i == PROGRESS;
		pod->drain.awaits_turn = i == TURN;
		pod->drain.may_go_to_hook = i != HEALTHY_POD;
		pod->sidecar = i == NO_SIDECAR ? TD_SIDECAR_NONE : TD_SIDECAR_RUNS;
		pod->stops_at_once = i == NO_HOOK;
		test->request.restarts_pod = i != PLAIN;
		test->pods[1].terminating = i == POD_AWAY;
		assert_int_equal(decide_at(test, 1000), NOT_DUE);
	}
}

static void a_new_controller_does_not_begin_the_hold_again(void **state)
{
	assert_int_equal(decide_at(*state, HOLD_S - 5), NOT_DUE);
	assert_int_equal(decide_at(*state, HOLD_S + 1), DUE);
}

static void a_clock_that_is_ahead_does_not_prolong_the_hold(void **state)
{
	struct test *test = *state;

	test->request.kept_since_wall_ms += 3600000;
	assert_int_equal(decide_at(test, 0), NOT_DUE);
	assert_int_equal(decide_at(test, HOLD_S), DUE);
}

static void a_deleted_request_counts_if_its_mark_follows_soon(void **state)
{
	struct test *test = *state;

	for (int64_t mark_s = 5; mark_s <= 25; mark_s += 20) {
		start(test);
		test->request.kept_since_wall_ms = 0;
		test->pods[0].process = TD_PROCESS_ALIVE;
		assert_int_equal(decide_at(test, 0), NOT_DUE);
		test->input.request = NULL;
		assert_int_equal(decide_at(test, 1), NOT_DUE);
		assert_int_equal(decide_at(test, mark_s - 1), NOT_DUE);
		test->pods[0].process = TD_PROCESS_DRAINED;
		assert_int_equal(decide_at(test, mark_s), mark_s == 5 ? DUE : NOT_DUE);
	}
}

static void a_request_can_go_before_its_capture_is_known(void **state)
{
	struct test *test = *state;

	test->request = (struct td_drainrequest){.restarts_pod = true};
	test->input.capture = "";
	assert_int_equal(decide_at(test, 0), NOT_DUE);
	test->input = (struct td_restart_input){.capture = "c-1"};
	assert_int_equal(decide_at(test, 1), DUE);
}

/* The request's last status names c-1, but the sidecar has just begun to drain c-2. */
static void a_request_can_go_before_its_status_names_the_next_process(void **state)
{
	enum { RESTARTED_BEFORE, RESTARTED_AFTER, TAKES_WORK, CASES };
	struct test *test = *state;

	for (int i = 0; i < CASES; i++) {
		start_standstill(test, HOLD_S);
		test->input.restarts += i != RESTARTED_AFTER;
		assert_int_equal(decide_at(test, 1), NOT_DUE);
		test->input = (struct td_restart_input){.capture = "c-2", .restarts = 1};
		assert_int_equal(decide_at(test, 2), NOT_DUE);
		if (i == TAKES_WORK)
			assert_int_equal(decide_at(test, 20), NOT_DUE);
		test->pods[0].process = TD_PROCESS_DRAINED;
		assert_int_equal(decide_at(test, 21), i == RESTARTED_BEFORE ? DUE : NOT_DUE);
	}
}

/* The request has passed to c-2, but TiCDC's last response is still that of the drained c-1. */
static void a_response_from_before_the_deletion_decides_nothing(void **state)
{
	struct test *test = *state;

	test->request = (struct td_drainrequest){.restarts_pod = true, .restart_s = HOLD_S, .process = "c-2"};
	assert_int_equal(decide_at(test, 10), NOT_DUE);
	test->input.request = NULL;
	test->response_age_ms = 2000;
	assert_int_equal(decide_at(test, 11), NOT_DUE);
	test->input.capture = "c-2";
	test->response_age_ms = 0;
	assert_int_equal(decide_at(test, 12), DUE);
}

/* The request was about c-1, so the hung resignation of c-2 is not ours to end. */
static void a_deleted_plain_request_does_not_pass_to_the_next_process(void **state)
{
	struct test *test = *state;

	test->request = (struct td_drainrequest){.process = "c-1"};
	test->pods[0].process = TD_PROCESS_ALIVE;
	assert_int_equal(decide_at(test, 0), NOT_DUE);
	test->input = (struct td_restart_input){.capture = "c-2"};
	test->pods[0].stays_in_office = true;
	assert_int_equal(decide_at(test, 1), NOT_DUE);
}

static void a_later_process_inherits_nothing(void **state)
{
	struct test *test = *state;

	assert_int_equal(decide_at(test, 0), NOT_DUE);
	test->input.capture = "c-2";
	assert_int_equal(decide_at(test, HOLD_S), NOT_DUE);
	test->input.request = NULL;
	assert_int_equal(decide_at(test, HOLD_S + 1), NOT_DUE);
}

static void a_request_that_gave_up_unseen_counts_if_ticdc_had_begun(void **state)
{
	struct test *test = *state;

	test->request = (struct td_drainrequest){
		.restarts_pod = true, .restart_s = HOLD_S, .process = "c-1", .is_finished = true, .is_undrained = true};
	assert_int_equal(decide_at(test, 0), NOT_DUE);
	test->request.kept_since_wall_ms = WALL_MS;
	assert_int_equal(decide_at(test, 1), DUE);
}

static void a_ticdc_out_of_reach_is_known_by_its_restart_count(void **state)
{
	struct test *test = *state;

	test->pods[0].process = TD_PROCESS_UNREACHABLE;
	test->input.capture = "";
	assert_int_equal(decide_at(test, HOLD_S + 1), DUE);
	test->input.restarts++;
	assert_int_equal(decide_at(test, HOLD_S + 2), NOT_DUE);
}

static void a_restart_waits_for_a_new_pod_but_not_for_a_lost_pod(void **state)
{
	struct test *test = *state;

	test->pods[1].ready = false;
	assert_int_equal(decide_at(test, HOLD_S + 1), DUE);
	test->snapshot.replaced_pod = "ticdc-9";
	assert_int_equal(decide_at(test, HOLD_S + 2), AWAITS_REPLACEMENT);
	test->snapshot.replaced_pod = "";
	test->pods[1].is_new = true;
	assert_int_equal(decide_at(test, HOLD_S + 3), AWAITS_REPLACEMENT);
	test->input.request = NULL;
	assert_int_equal(decide_at(test, HOLD_S + 4), DUE);
}

static void a_broken_successor_does_not_block_its_own_repair(void **state)
{
	struct test *test = *state;

	test->pods[1].ready = false;
	test->pods[1].is_new = true;
	test->pods[1].drift = TD_DRIFT_SPEC;
	assert_int_equal(decide_at(test, HOLD_S + 1), AWAITS_REPLACEMENT);
	test->pods[1].drain.phase = TD_DRAIN_RUNNING;
	assert_int_equal(decide_at(test, HOLD_S + 2), DUE);
}

static void a_terminating_pod_ends_the_hold_only_if_it_needs_that(void **state)
{
	struct test *test = *state;

	test->pods[1].terminating = test->pods[1].needs_destination = true;
	assert_int_equal(decide_at(test, 0), NOT_DUE);
	test->pods[2].process = TD_PROCESS_ABSENT;
	assert_int_equal(decide_at(test, 1), DUE);
	start(test);
	test->pods[1].waits_for_slot = true;
	assert_int_equal(decide_at(test, 0), DUE);
	test->pods[1].waits_for_slot = false;
	test->pods[2].process = TD_PROCESS_ALIVE;
	assert_int_equal(decide_at(test, 1), NOT_DUE);
}

static void a_silent_pod_is_no_destination_unless_the_drained_pod_is_silent_too(void **state)
{
	struct test *test = *state;

	test->pods[1].terminating = true;
	test->pods[1].needs_destination = true;
	test->pods[2].process = TD_PROCESS_UNREACHABLE;
	test->pods[2].ready = true;
	test->pods[0].process = TD_PROCESS_DRAINED;
	assert_true(td_hinders_terminating_pod(&test->snapshot, &test->pods[0]));
	test->pods[0].process = TD_PROCESS_UNREACHABLE;
	assert_false(td_hinders_terminating_pod(&test->snapshot, &test->pods[0]));
}

/* After an election two drains can be in effect, and the drain with a request may wait for the other. */
static void a_drain_without_a_request_gets_one_first(void **state)
{
	struct test *test = *state;

	make_due(test, &test->pods[0]);
	make_due(test, &test->pods[1]);
	test->pods[1].process = TD_PROCESS_DRAINED;
	test->pods[1].drain.phase = TD_DRAIN_RUNNING;
	assert_ptr_equal(td_plan_next_pod(&test->snapshot), &test->pods[0]);
	test->pods[0].drain.phase = TD_DRAIN_FAILED;
	assert_ptr_equal(td_plan_next_pod(&test->snapshot), &test->pods[0]);
	test->pods[1].drain.phase = TD_DRAIN_DONE;
	assert_ptr_equal(td_plan_next_pod(&test->snapshot), &test->pods[1]);
}

static void a_rollout_of_other_pods_ends_the_hold(void **state)
{
	struct test *test = *state;

	test->pods[0].drift = TD_DRIFT_SPEC; /* the rollout's own rules decide about the kept pod */
	assert_int_equal(decide_at(test, 0), NOT_DUE);
	test->pods[0].drift = TD_DRIFT_NONE;
	test->pods[1].drift = TD_DRIFT_IMAGE;
	assert_int_equal(decide_at(test, 0), NOT_DUE);
	test->pods[1].drift = TD_DRIFT_SPEC;
	assert_int_equal(decide_at(test, 1), DUE);
	test->snapshot.mode = TD_ROLLOUT_LOOK;
	assert_int_equal(decide_at(test, 2), NOT_DUE);
}

static void a_pod_without_a_sidecar_needs_the_slot_only_for_a_hook(void **state)
{
	struct td_pod_snapshot pod = {.terminating = true, .needs_destination = true, .sidecar = TD_SIDECAR_NONE};

	(void)state;
	assert_false(td_restart_waits_for_slot(&pod, NULL));
	pod.has_hook = true;
	assert_true(td_restart_waits_for_slot(&pod, NULL));
	pod.sidecar = TD_SIDECAR_RUNS;
	assert_false(td_restart_waits_for_slot(&pod, NULL));
	assert_true(td_restart_waits_for_slot(&pod, &(struct td_drainrequest){.waits_for_slot = true}));
}

static void another_restart_ends_the_hold_only_if_its_drain_is_not_done(void **state)
{
	struct test *test = *state;

	make_due(test, &test->pods[1]);
	test->pods[1].drain.phase = TD_DRAIN_DONE;
	assert_int_equal(decide_at(test, 0), NOT_DUE);
	test->pods[1].drain.phase = TD_DRAIN_RUNNING;
	assert_int_equal(decide_at(test, 1), DUE);
}

/* Lets the hold of the first pod run out. The pod is empty, and all checks have just passed. */
static void make_evictable(struct test *test)
{
	assert_int_equal(decide_at(test, HOLD_S + 1), DUE);
	test->pods[0].action_error = "";
	test->pods[0].drain = (struct td_drain_snapshot){
		.phase = TD_DRAIN_DONE, .is_external = true, .restarts_pod = true, .is_open = true, .load = TD_LOAD_EMPTY};
	test->snapshot.may_act = true;
	test->snapshot.ticdc.surveyed = true;
	test->snapshot.checks = (struct td_check_snapshot){.complete = true, .watch_matches = true};
	assert_int_equal(td_plan_next_action(&test->snapshot).action, TD_ACTION_EVICT);
}

static void a_restart_needs_watches_that_are_up_to_date(void **state)
{
	struct test *test = *state;

	make_evictable(test);
	test->snapshot.checks.watch_matches = false;
	assert_int_equal(td_plan_next_action(&test->snapshot).action, TD_ACTION_NONE);
	test->snapshot.checks.watch_matches = true;
	test->snapshot.watch_is_stale = true;
	assert_int_equal(td_plan_next_action(&test->snapshot).action, TD_ACTION_NONE);
}

static void an_urgent_restart_does_not_wait_for_the_watches(void **state)
{
	struct test *test = *state;

	make_evictable(test);
	test->snapshot.checks.watch_matches = false;
	test->snapshot.ticdc.is_leaderless = true;
	assert_int_equal(td_plan_next_action(&test->snapshot).action, TD_ACTION_EVICT);
	test->snapshot.ticdc.is_leaderless = false;
	test->pods[1].terminating = test->pods[1].needs_destination = test->pods[1].waits_for_slot = true;
	assert_int_equal(td_plan_next_action(&test->snapshot).action, TD_ACTION_EVICT);
}

static void a_stuck_maintainer_ends_the_wait_for_the_drain(void **state)
{
	struct test *test = *state;

	test->request.kept_since_wall_ms = 0;
	assert_int_equal(decide_at(test, 1), NOT_DUE);
	test->pods[0].maintainers = TD_MAINTAINER_STUCK;
	assert_int_equal(decide_at(test, 30), DUE);
}

static void a_request_that_met_silence_goes_to_the_hook_only_while_a_classic_ticdc_stays_silent(void **state)
{
	enum { SILENT, NEW_ARCHITECTURE, OTHER_ENDING, RECOVERED, RESTARTED, CASES };
	struct test *test = *state;
	struct td_pod_snapshot *pod = &test->pods[0];

	for (int i = 0; i < CASES; i++) {
		start_standstill(test, 0);
		test->request.is_finished = true;
		test->request.finished_wall_ms = WALL_MS;
		test->input.started_wall_ms = 1;
		test->request.is_unresponsive = i != OTHER_ENDING;
		test->request.is_classic = i != NEW_ARCHITECTURE;
		test->input.capture = "";
		pod->process = TD_PROCESS_UNREACHABLE;
		pod->drain = (struct td_drain_snapshot){0};
		assert_int_equal(decide_at(test, 59), NOT_DUE);
		pod->process = i == RECOVERED ? TD_PROCESS_ALIVE : TD_PROCESS_UNREACHABLE;
		test->input.restarts += i == RESTARTED;
		assert_int_equal(decide_at(test, 60), i == SILENT ? BLOCKED : NOT_DUE);
	}
}

static void a_new_controller_takes_up_a_request_that_met_the_silence_of_this_process(void **state)
{
	enum { SAME_PROCESS, LATER_PROCESS, UNKNOWN_START, PLAIN, LONG_AGO, CASES };
	struct test *test = *state;

	for (int i = 0; i < CASES; i++) {
		start(test);
		test->request = (struct td_drainrequest){.restarts_pod = i != PLAIN,
							 .process = "c-1",
							 .is_classic = true,
							 .is_unresponsive = true,
							 .is_finished = true,
							 .finished_wall_ms = i == LONG_AGO ? WALL_MS - 300000 : WALL_MS};
		test->input.capture = "";
		if (i != UNKNOWN_START)
			test->input.started_wall_ms = WALL_MS + (i == LATER_PROCESS ? 1000 : -900000);
		test->pods[0].process = TD_PROCESS_UNREACHABLE;
		test->pods[0].sidecar = TD_SIDECAR_RUNS;
		assert_int_equal(decide_at(test, 10), NOT_DUE);
		assert_int_equal(decide_at(test, 70), i == SAME_PROCESS ? BLOCKED : NOT_DUE);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(the_hold_lasts_as_the_request_says_now, set_up),
		cmocka_unit_test_setup(only_an_emergency_restarts_the_pod_of_a_plain_or_forgotten_request, set_up),
		cmocka_unit_test_setup(a_restart_goes_to_the_hook_after_its_time_and_at_least_a_minute, set_up),
		cmocka_unit_test_setup(a_blocked_pod_that_was_never_ready_does_not_wait_for_itself, set_up),
		cmocka_unit_test_setup(other_waits_do_not_go_to_the_hook, set_up),
		cmocka_unit_test_setup(a_hung_resignation_is_ours_only_if_a_request_names_that_process, set_up),
		cmocka_unit_test_setup(a_new_controller_does_not_begin_the_hold_again, set_up),
		cmocka_unit_test_setup(a_clock_that_is_ahead_does_not_prolong_the_hold, set_up),
		cmocka_unit_test_setup(a_deleted_request_counts_if_its_mark_follows_soon, set_up),
		cmocka_unit_test_setup(a_request_can_go_before_its_capture_is_known, set_up),
		cmocka_unit_test_setup(a_request_can_go_before_its_status_names_the_next_process, set_up),
		cmocka_unit_test_setup(a_response_from_before_the_deletion_decides_nothing, set_up),
		cmocka_unit_test_setup(a_deleted_plain_request_does_not_pass_to_the_next_process, set_up),
		cmocka_unit_test_setup(a_later_process_inherits_nothing, set_up),
		cmocka_unit_test_setup(a_request_that_gave_up_unseen_counts_if_ticdc_had_begun, set_up),
		cmocka_unit_test_setup(a_ticdc_out_of_reach_is_known_by_its_restart_count, set_up),
		cmocka_unit_test_setup(a_restart_waits_for_a_new_pod_but_not_for_a_lost_pod, set_up),
		cmocka_unit_test_setup(a_broken_successor_does_not_block_its_own_repair, set_up),
		cmocka_unit_test_setup(a_terminating_pod_ends_the_hold_only_if_it_needs_that, set_up),
		cmocka_unit_test_setup(a_silent_pod_is_no_destination_unless_the_drained_pod_is_silent_too, set_up),
		cmocka_unit_test_setup(a_drain_without_a_request_gets_one_first, set_up),
		cmocka_unit_test_setup(a_rollout_of_other_pods_ends_the_hold, set_up),
		cmocka_unit_test(a_pod_without_a_sidecar_needs_the_slot_only_for_a_hook),
		cmocka_unit_test_setup(another_restart_ends_the_hold_only_if_its_drain_is_not_done, set_up),
		cmocka_unit_test_setup(a_restart_needs_watches_that_are_up_to_date, set_up),
		cmocka_unit_test_setup(an_urgent_restart_does_not_wait_for_the_watches, set_up),
		cmocka_unit_test_setup(a_stuck_maintainer_ends_the_wait_for_the_drain, set_up),
		cmocka_unit_test_setup(a_request_that_met_silence_goes_to_the_hook_only_while_a_classic_ticdc_stays_silent,
				       set_up),
		cmocka_unit_test_setup(a_new_controller_takes_up_a_request_that_met_the_silence_of_this_process, set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
