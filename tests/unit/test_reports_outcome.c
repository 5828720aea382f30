/* What a report says where others have seen more of a drain than this daemon's core. */
#include "reports/outcome.h"

#include "base_test.h"
#include "core_state.h"

struct test {
	struct td_core core;
	struct td_termination ending;
	struct td_pod pod;
	struct td_drainrequest previous;
	struct td_outcome_input input;
	struct td_outcome outcome;
};

/* The process c-1 of a terminating pod, 60 s into a drain. */
static void start(struct test *test, enum td_core_state state)
{
	static const char *const no_changefeeds[] = {NULL};

	*test = (struct test){.core = {.state = state,
				       .ending = usual_ending(state),
				       .status.id = "c-1",
				       .desired = {.pod_terminating = true, .since_ms = 30000},
				       .entered_ms = 80000},
			      .ending = {.is_terminating = true, .grace_ms = 600000},
			      .pod.grace_ms = 600000};
	test->input = (struct td_outcome_input){.core = &test->core,
						.termination = &test->ending,
						.pod_name = "ticdc-1",
						.pod = &test->pod,
						.previous = &test->previous,
						.changefeeds = no_changefeeds,
						.now_ms = 90000,
						.wall_ms = 1090000};
}

static void read_tables(struct test *test, uint32_t left, uint32_t initial)
{
	test->core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	test->core.counts.dispatchers = left;
	test->core.initial.dispatchers = initial;
	test->core.initial_known = true;
}

static void read_empty_at(struct test *test, int64_t at_ms)
{
	read_tables(test, 0, 0);
	test->core.polls[TD_REQUEST_COUNTS].fresh_ms = at_ms;
}

static const struct td_drain_status *summary(struct test *test)
{
	td_outcome_compute(&test->input, &test->outcome);
	return &test->outcome.status;
}

static void assert_ends_with(struct test *test, const char *end)
{
	const char *message = summary(test)->message;

	assert_true(strlen(message) >= strlen(end));
	assert_string_equal(message + strlen(message) - strlen(end), end);
}

static void totals_are_kept_only_for_the_same_process(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_DRAINED);
	read_tables(&test, 0, 50);
	test.previous = (struct td_drainrequest){.process = "c-1", .initial.dispatchers = 200, .is_drained = true};
	assert_ends_with(&test, "200 tables were moved to other captures");
	(void)strcpy(test.previous.process, "c-0");
	assert_ends_with(&test, " 50 tables were moved to other captures");
}

static void remembered_totals_do_not_count_as_moved(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_MOVING);
	test.core.initial_known = true;
	test.core.initial.dispatchers = 200;
	assert_ends_with(&test, "the amount is not known yet");
	assert_false(test.outcome.core.initial_known);
}

static void an_empty_successor_does_not_make_up_for_a_process_that_died_in_its_drain(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_DRAINED);
	read_empty_at(&test, 89000);
	test.previous = (struct td_drainrequest){.process = "c-0", .initial.dispatchers = 200};
	assert_string_equal(td_phase_name(summary(&test)->phase), "Undrained");
	assert_string_equal(summary(&test)->reason, "CaptureGone");
	assert_string_equal(test.outcome.core.status.id, "c-0");
	assert_false(test.outcome.core.initial_known);
	test.core.state = TD_STATE_PROVING; /* the pod still waits for the successor */
	assert_string_equal(td_phase_name(summary(&test)->phase), "Draining");
	test.core.state = TD_STATE_DRAINED;
	test.previous.initial.dispatchers = 0; /* it had restarted before the drain began */
	assert_string_equal(td_phase_name(summary(&test)->phase), "Drained");
	assert_string_equal(test.outcome.core.status.id, "c-1");
}

static void a_successor_that_loses_work_is_reported_with_its_own_numbers(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	read_tables(&test, 7, 94);
	test.previous = (struct td_drainrequest){.process = "c-0", .initial.dispatchers = 200};
	assert_string_equal(summary(&test)->reason, "TimedOut");
	assert_string_equal(test.outcome.core.status.id, "c-1");
	assert_int_equal(test.outcome.core.initial.dispatchers, 94);
}

static void an_earlier_proof_stands_until_something_newer_is_read(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_UNRESPONSIVE);
	assert_string_equal(td_phase_name(summary(&test)->phase), "Undrained");
	test.previous = (struct td_drainrequest){.process = "c-1", .is_drained = true};
	assert_string_equal(td_phase_name(summary(&test)->phase), "Drained");
	read_tables(&test, 3, 3);
	assert_string_equal(td_phase_name(summary(&test)->phase), "Undrained");
}

static void work_that_was_read_before_a_helpers_proof_is_gone(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_MOVING);
	read_tables(&test, 13, 13);
	test.previous = (struct td_drainrequest){.process = "c-1", .is_drained = true};
	test.input.helper_proof_ms = 85000;
	assert_string_equal(td_phase_name(summary(&test)->phase), "Drained");
	assert_int_equal(test.outcome.core.counts.dispatchers, 0);
	test.core.polls[TD_REQUEST_COUNTS].fresh_ms = 86000;
	assert_string_equal(td_phase_name(summary(&test)->phase), "Draining");
	assert_int_equal(test.outcome.core.counts.dispatchers, 13);
}

static void a_second_proof_that_runs_out_of_time_leaves_the_first(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	read_empty_at(&test, 83000);
	test.previous = (struct td_drainrequest){.process = "c-1", .is_drained = true};
	assert_string_equal(td_phase_name(summary(&test)->phase), "Drained");
	assert_ends_with(&test, "ticdc-1 was drained earlier, and the last check found no work in it. No action is needed");
	test.core.desired.pod_terminating = false;
	assert_string_equal(td_phase_name(summary(&test)->phase), "Undrained");
}

static void an_old_proof_does_not_turn_a_timeout_into_drained(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	read_empty_at(&test, 82999);
	test.previous = (struct td_drainrequest){.process = "c-1", .is_drained = true};
	assert_int_equal(summary(&test)->phase, TD_PHASE_UNDRAINED);
	assert_string_equal(summary(&test)->reason, "TimedOut");
	assert_ends_with(&test, "no check shows that it stayed empty until it stopped. Check the changefeeds' lag");
}

static void a_request_that_fails_after_a_helpers_proof_keeps_its_counts(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	test.core.desired.pod_terminating = false;
	read_tables(&test, 13, 13);
	test.previous = (struct td_drainrequest){.process = "c-1", .is_drained = true};
	test.input.helper_proof_ms = 85000;
	assert_string_equal(td_phase_name(summary(&test)->phase), "Undrained");
	assert_int_equal(test.outcome.core.counts.dispatchers, 13);
}

static void a_capture_that_vanished_with_work_is_not_called_drained(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_GONE);
	assert_string_equal(td_phase_name(summary(&test)->phase), "Drained");
	test.pod.is_node_lost = true;
	assert_string_equal(td_phase_name(summary(&test)->phase), "Undrained");
	test.pod.is_node_lost = false;
	test.previous = (struct td_drainrequest){.process = "c-1", .initial.dispatchers = 40};
	assert_string_equal(td_phase_name(summary(&test)->phase), "Undrained");
}

static void a_pod_that_is_held_says_that_its_time_is_over(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_MOVING);
	test.ending.blocks_after_deadline = true;
	test.ending.deadline_ms = 90001;
	assert_string_equal(summary(&test)->reason, "MovingTables");
	test.ending.deadline_ms = 90000;
	assert_string_equal(summary(&test)->reason, "TimedOut");
}

static void the_advice_names_the_limit_that_ended_the_drain(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	read_tables(&test, 3, 40);
	assert_non_null(strstr(summary(&test)->message, "timed out after 50 s"));
	assert_ends_with(&test, "were not moved. To give later drains more time, raise the Helm value "
				"terminationGracePeriodSeconds above 600");
	test.ending.grace_ms = 30000;
	assert_ends_with(&test, "were not moved. The sidecar assumed a node shutdown, which leaves the pod only 30 s in "
				"all. Check the changefeeds' lag now. To give later drains more time, raise the kubelet's "
				"shutdownGracePeriod and the Helm value nodeShutdownSeconds");
	test.pod.is_grace_cut = true;
	assert_ends_with(&test, "were not moved. The pod was deleted with a grace period of 30 s, less than in its spec. "
				"To give later drains more time, delete pods without that limit");
	test.core.desired.pod_terminating = false;
	assert_ends_with(&test, "were not moved. Create a new DrainRequest with a longer timeoutSeconds");
}

static void stand_still(struct test *test, int64_t span_ms)
{
	read_tables(test, 30, 40);
	test->core.pace.work_left_ms = 10000;
	test->core.polls[TD_REQUEST_COUNTS].received_ms = 10000 + span_ms;
	test->input.remaining = (struct td_remaining_work){.since_wall_ms = 5000, .left = {.count = 2, .text = "a, b"}};
}

static void a_standstill_is_reported_after_a_minute(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_MOVING);
	test.core.family = TD_FAMILY_CLASSIC;
	stand_still(&test, 59999);
	assert_ends_with(&test, "40 tables)");
	stand_still(&test, 60000);
	test.input.remaining.still = (struct td_name_list){.count = 1, .text = "b"};
	assert_ends_with(
		&test, "the drain of ticdc-1 makes no progress. No work has left the pod since 1970-01-01T00:00:05Z. It "
		       "has work of 2 changefeeds: a, b. The checkpoint stands still for b: check TiKV and its sink. If you "
		       "cannot wait, let the pod stop undrained: kubectl delete pod ticdc-1 "
		       "--grace-period=5. " TD_SLOW_EXIT_ADVICE);
	test.core.desired.exit_timer_ms = 30000;
	assert_ends_with(&test, "--grace-period=5");
	assert_string_equal(summary(&test)->reason, "MovingTables");
}

static void no_short_grace_period_is_offered_where_rows_can_be_lost(void **)
{
	struct test test;

	start(&test, TD_STATE_MOVING);
	test.core.family = TD_FAMILY_NATIVE;
	stand_still(&test, 60000);
	test.input.remaining.still = (struct td_name_list){.count = 1, .text = "b"};
	assert_ends_with(&test, "before you repair anything or stop another pod. Do not shorten the stop, which can "
				"lose rows. The pod stops by itself");
	test.core.desired.pod_terminating = false;
	test.ending.is_terminating = false;
	assert_null(strstr(summary(&test)->message, "--grace-period"));
}

static void a_ddl_that_holds_a_drain_is_named_after_20_s(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_MOVING);
	test.core.family = TD_FAMILY_CLASSIC;
	stand_still(&test, 20000);
	test.input.remaining.still = (struct td_name_list){.count = 1, .text = "b"};
	assert_ends_with(&test, "40 tables)");
	test.input.remaining.in_ddl = test.input.remaining.still;
	assert_ends_with(&test,
			 "It is executing a DDL of b, which a restart interrupts. If you cannot wait, let the pod stop "
			 "undrained: kubectl delete pod ticdc-1 --grace-period=5. " TD_SLOW_EXIT_ADVICE);
}

static void more_time_is_advised_only_if_it_could_have_helped(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	stand_still(&test, 60000);
	assert_ends_with(&test, "2 changefeeds: a, b. See TiCDC's log for why the work stays");
	stand_still(&test, 30000);
	assert_ends_with(&test,
			 "To give later drains more time, raise the Helm value terminationGracePeriodSeconds above 600");
	test.input.remaining.has_old_checkpoint = true;
	assert_ends_with(&test, "2 changefeeds: a, b. See TiCDC's log for why the work stays");
}

static void a_blocking_pod_is_to_be_deleted_only_if_that_stops_no_work(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_ASKING);
	test.core.peers = (struct td_peers){.slot_pod = "ticdc-0", .slot_pod_stays = true};
	assert_ends_with(&test, "waits for its turn: ticdc-0 is already drained, but TiCDC still counts it as draining. The "
				"sidecar resets that, so no action is needed");
	test.core.desired.pod_terminating = false;
	assert_ends_with(&test, "TiCDC drains one capture at a time, and counts that pod as draining until it restarts");
	test.input.slot_pod_advice = TD_RESTART_ONCE_EMPTY;
	assert_ends_with(&test, "Once a new DrainRequest shows that pod as Drained: kubectl delete pod ticdc-0");
	test.input.slot_pod_advice = TD_RESTART_IS_EMPTY;
	assert_ends_with(&test, "To restart that pod: kubectl delete pod ticdc-0 (it is empty)");
	(void)strcpy(test.core.peers.slot_pod, "a; reboot");
	assert_ends_with(&test, "To restart that pod: kubectl delete pod POD (it is empty)");
}

static void a_lost_node_is_named_with_the_taint(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	test.pod = (struct td_pod){.is_node_lost = true, .lost_node = "node-1"};
	assert_ends_with(&test, "the taint node.kubernetes.io/out-of-service=nodeshutdown:NoExecute");
	assert_non_null(strstr(summary(&test)->message, "Its node node-1 is lost"));
	(void)strcpy(test.pod.lost_node, "$(id)");
	assert_non_null(strstr(summary(&test)->message, "Its node NODE is lost"));
}

static void ticdcs_error_brings_no_control_characters(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_UNRESPONSIVE);
	(void)strcpy(test.core.last_error, "500\n\x1b[2Jrow");
	assert_ends_with(&test, "500  [2Jrow");
}

static void a_proof_ages_until_ticdc_closes_its_port(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_DRAINED);
	read_empty_at(&test, 40000);
	assert_int_equal(summary(&test)->seen_empty_wall_ms, 1040000);
	test.input.is_gone = true;
	assert_string_equal(summary(&test)->reason, "SidecarLost");
	test.input.port_closed_ms = 47001;
	assert_int_equal(summary(&test)->phase, TD_PHASE_UNDRAINED);
	test.input.port_closed_ms = 47000;
	assert_int_equal(summary(&test)->phase, TD_PHASE_DRAINED);
}

static void an_old_proof_does_not_cover_a_capture_that_has_left_unread(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_GONE);
	test.previous = (struct td_drainrequest){.process = "c-1", .is_drained = true, .seen_empty_wall_ms = 1040000};
	assert_string_equal(summary(&test)->reason, "SidecarLost");
	test.previous.seen_empty_wall_ms = 1085000;
	assert_int_equal(summary(&test)->phase, TD_PHASE_DRAINED);
}

static void a_read_ages_until_ticdc_drops_the_capture(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_GONE);
	read_empty_at(&test, 40000);
	test.core.since.unregistered_ms = 47000;
	assert_string_equal(summary(&test)->reason, "NotRegistered");
	assert_int_equal(test.outcome.status.seen_empty_wall_ms, 1040000);
	test.core.since.unregistered_ms = 47001;
	assert_string_equal(summary(&test)->reason, "SidecarLost");
}

static void a_sidecar_that_cannot_read_leaves_an_old_proof_to_its_helper(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	test.previous = (struct td_drainrequest){.process = "c-1", .is_drained = true, .seen_empty_wall_ms = 1040000};
	assert_int_equal(summary(&test)->phase, TD_PHASE_UNDRAINED);
	test.previous.help = TD_HELP_GIVEN;
	assert_false(summary(&test)->is_fault);
	assert_true(test.outcome.is_left_to_helper);
	test.core.desired.is_remote = true;
	assert_int_equal(summary(&test)->phase, TD_PHASE_UNDRAINED);
}

static void drained_for_lack_of_a_capture_does_not_cover_a_ticdc_that_starts_later(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	test.core.status.id[0] = '\0';
	test.previous = (struct td_drainrequest){.is_drained = true, .began_wall_ms = 30000};
	test.pod.started_wall_ms = 1000;
	assert_int_equal(summary(&test)->phase, TD_PHASE_DRAINED);
	test.pod.started_wall_ms = 30000;
	assert_int_equal(summary(&test)->phase, TD_PHASE_UNDRAINED);
}

static void a_request_that_gives_up_a_running_drain_names_the_pod_to_delete(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_TIMED_OUT);
	read_tables(&test, 30, 40);
	test.core.desired = (struct td_desired){.requested = true, .since_ms = 75000};
	test.core.last.responded_ms = 79000;
	assert_ends_with(&test, "30 tables were not moved. Create a new DrainRequest with a longer timeoutSeconds");
	test.core.status.liveness = TD_DRAINING;
	test.core.last.responded_ms = 0; /* so the mark is only remembered */
	assert_ends_with(&test, "with a longer timeoutSeconds");
	test.core.last.responded_ms = 79000;
	assert_ends_with(&test, "30 tables were not moved. TiCDC cannot cancel the drain, and gives the pod no work until "
				"it restarts. To restart it: kubectl delete pod ticdc-1");
	end_for(&test.core, TD_ENDING_NO_DESTINATION);
	assert_ends_with(&test, "To restart it: kubectl delete pod ticdc-1");
	test.core.desired.is_remote = true; /* no hook would wait for the 30 tables */
	assert_ends_with(&test, "Once a new DrainRequest shows it as Drained: kubectl delete pod ticdc-1");
}

static void a_drain_that_has_waited_for_a_marked_pod_names_it_in_its_result(void **state)
{
	static const enum td_core_state ends[] = {TD_STATE_NOWHERE_TO_GO, TD_STATE_TIMED_OUT, TD_STATE_DRY_RUN};
	struct test test;

	(void)state;
	for (size_t i = 0; i < COUNT(ends); i++) {
		start(&test, ends[i]);
		read_tables(&test, 40, 40);
		test.core.since.no_destination_ms = 30000;
		test.core.peers = (struct td_peers){.slot_pod = "ticdc-0", .has_marked = true};
		test.input.slot_pod_advice = TD_RESTART_HAS_HOOK;
		assert_ends_with(&test, "TiCDC counts ticdc-0 as draining, and gives it no work until it restarts. To "
					"restart that pod: kubectl delete pod ticdc-0");
		assert_int_equal(summary(&test)->is_fault, ends[i] != TD_STATE_DRY_RUN);
		test.core.peers.has_draining = true; /* that pod is being deleted */
		assert_null(strstr(summary(&test)->message, "ticdc-0"));
	}
}

static void hold_calls_only_an_overdue_termination_timed_out(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_MOVING);
	test.core.desired = (struct td_desired){.requested = true};
	test.ending = (struct td_termination){.blocks_after_deadline = true};
	assert_string_equal(summary(&test)->reason, "MovingTables");
	test.ending = (struct td_termination){.blocks_after_deadline = true, .is_terminating = true, .deadline_ms = 90000};
	assert_string_equal(summary(&test)->reason, "TimedOut");
}

static void a_drained_pod_is_deleted_with_its_request_or_kept_as_asked(void **state)
{
	struct test test;

	(void)state;
	start(&test, TD_STATE_DRAINED);
	test.core.desired = (struct td_desired){.requested = true};
	test.ending.is_terminating = false;
	test.input.request = "maintenance";
	read_empty_at(&test, 89000);
	assert_ends_with(&test, "kubectl delete pod ticdc-1; kubectl delete drain maintenance");
	assert_false(summary(&test)->is_kept);

	test.previous = (struct td_drainrequest){.restarts_pod = true, .restart_s = 50};
	assert_non_null(strstr(summary(&test)->message, "kept until 1970-01-01T00:19:00Z"));
	assert_non_null(strstr(summary(&test)->message, "Without a controller, delete the pod"));
	assert_true(summary(&test)->is_kept);
	test.previous.kept_since_wall_ms = summary(&test)->kept_since_wall_ms;
	test.input.wall_ms += 50000;
	assert_ends_with(&test, "kubectl get sidecartemplates");
	assert_false(summary(&test)->is_kept);
}

static void the_abort_is_advised_only_without_an_exit_timer(void **state)
{
	static const struct {
		enum td_core_state state;
		enum td_ending ending;
	} cases[] = {
		{TD_STATE_TIMED_OUT, TD_ENDING_DEADLINE},
		{TD_STATE_UNRESPONSIVE, TD_ENDING_COORDINATOR_STUCK},
		{TD_STATE_UNRESPONSIVE, TD_ENDING_COORDINATOR_STAYS},
		{TD_STATE_UNDRAINABLE, TD_ENDING_WORK_STALLED},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test;

		start(&test, cases[i].state);
		read_tables(&test, 30, 40);
		test.core.ending = cases[i].ending;
		test.ending.is_limited = cases[i].ending == TD_ENDING_DEADLINE;
		assert_ends_with(&test, TD_ABORT_TICDC);
		test.core.desired.exit_timer_ms = 45000;
		assert_ends_with(&test, ". The exit timer will abort TiCDC unless it has exited 45 s after SIGTERM");
		assert_null(strstr(summary(&test)->message, TD_ABORT_TICDC));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(totals_are_kept_only_for_the_same_process),
		cmocka_unit_test(remembered_totals_do_not_count_as_moved),
		cmocka_unit_test(an_empty_successor_does_not_make_up_for_a_process_that_died_in_its_drain),
		cmocka_unit_test(a_successor_that_loses_work_is_reported_with_its_own_numbers),
		cmocka_unit_test(an_earlier_proof_stands_until_something_newer_is_read),
		cmocka_unit_test(work_that_was_read_before_a_helpers_proof_is_gone),
		cmocka_unit_test(a_second_proof_that_runs_out_of_time_leaves_the_first),
		cmocka_unit_test(an_old_proof_does_not_turn_a_timeout_into_drained),
		cmocka_unit_test(a_request_that_fails_after_a_helpers_proof_keeps_its_counts),
		cmocka_unit_test(a_capture_that_vanished_with_work_is_not_called_drained),
		cmocka_unit_test(a_pod_that_is_held_says_that_its_time_is_over),
		cmocka_unit_test(the_advice_names_the_limit_that_ended_the_drain),
		cmocka_unit_test(a_standstill_is_reported_after_a_minute),
		cmocka_unit_test(no_short_grace_period_is_offered_where_rows_can_be_lost),
		cmocka_unit_test(a_ddl_that_holds_a_drain_is_named_after_20_s),
		cmocka_unit_test(more_time_is_advised_only_if_it_could_have_helped),
		cmocka_unit_test(a_blocking_pod_is_to_be_deleted_only_if_that_stops_no_work),
		cmocka_unit_test(a_lost_node_is_named_with_the_taint),
		cmocka_unit_test(ticdcs_error_brings_no_control_characters),
		cmocka_unit_test(a_proof_ages_until_ticdc_closes_its_port),
		cmocka_unit_test(an_old_proof_does_not_cover_a_capture_that_has_left_unread),
		cmocka_unit_test(a_read_ages_until_ticdc_drops_the_capture),
		cmocka_unit_test(a_sidecar_that_cannot_read_leaves_an_old_proof_to_its_helper),
		cmocka_unit_test(drained_for_lack_of_a_capture_does_not_cover_a_ticdc_that_starts_later),
		cmocka_unit_test(a_request_that_gives_up_a_running_drain_names_the_pod_to_delete),
		cmocka_unit_test(a_drain_that_has_waited_for_a_marked_pod_names_it_in_its_result),
		cmocka_unit_test(hold_calls_only_an_overdue_termination_timed_out),
		cmocka_unit_test(a_drained_pod_is_deleted_with_its_request_or_kept_as_asked),
		cmocka_unit_test(the_abort_is_advised_only_without_an_exit_timer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
