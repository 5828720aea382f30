/* All pods are terminating: which of them goes first, and when the others stop draining into each other. */
#include "base_test.h"
#include "core_script.h"

#include "core/shared_timing.h"

#define OVERDUE_MS 30000

static void begin_full_stop(struct script *s)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->goal.all_terminating = s->is_full_stop = true;
	s->goal.peers_terminating = 2;
	s->others.has_terminating = s->others.has_only_terminating = true;
}

/* The local capture is being drained, and the first pod has just gone. */
static void await_replacement(struct script *s)
{
	begin_full_stop(s);
	script_drain(s);
	s->goal.replacement_is_due = true;
	script_want(s);
}

static void assert_drains_for(struct script *s, int64_t span_ms)
{
	script_pass(s, span_ms);
	assert_int_equal(s->core.state, TD_STATE_MOVING);
}

static void assert_gives_up_when_overdue(struct script *s)
{
	assert_in_range(script_until(s, TD_STATE_NOWHERE_TO_GO, 2 * OVERDUE_MS), OVERDUE_MS, OVERDUE_MS + 6100);
}

static void the_drain_ends_when_the_successor_is_overdue(void **state)
{
	struct script s;

	(void)state;
	await_replacement(&s);
	assert_gives_up_when_overdue(&s);
	assert_int_equal(s.asked[TD_REQUEST_PODS], 9);
}

static void it_goes_on_while_no_successor_is_due(void **state)
{
	struct script s;

	(void)state;
	begin_full_stop(&s);
	script_drain(&s);
	assert_drains_for(&s, 100000);
	assert_int_equal(s.asked[TD_REQUEST_PODS], 0);
}

static void each_successor_gets_its_whole_time(void **state)
{
	struct script s;

	(void)state;
	await_replacement(&s);
	assert_drains_for(&s, 26000);
	s.goal.replacement_is_due = false;
	script_want(&s);
	assert_drains_for(&s, 2000);
	s.goal.replacement_is_due = true;
	script_want(&s);
	assert_gives_up_when_overdue(&s);
}

/* While the API server is down, no owner can create a pod. */
static void the_time_begins_again_after_a_list_that_does_not_confirm(void **state)
{
	struct script s;

	(void)state;
	await_replacement(&s);
	assert_drains_for(&s, 26000);
	s.is_full_stop = false;
	assert_drains_for(&s, 60000);
	s.is_full_stop = true;
	assert_gives_up_when_overdue(&s);
}

static void a_capture_in_another_cluster_takes_the_work(void **state)
{
	struct script s;

	(void)state;
	await_replacement(&s);
	s.others.has_only_terminating = false;
	assert_drains_for(&s, 100000);
}

static void an_old_list_of_captures_is_no_evidence(void **state)
{
	struct script s;

	(void)state;
	await_replacement(&s);
	s.fails[TD_REQUEST_CAPTURES] = "500";
	assert_drains_for(&s, 100000);
}

/* Without a coordinator TiCDC lists no captures, and a capture in another cluster may be elected. */
static void without_a_coordinator_the_last_pod_waits_for_one_election(void **state)
{
	struct script s;

	(void)state;
	await_replacement(&s);
	assert_drains_for(&s, 25000);
	s.others = (struct td_peers){.registered = true};
	s.fails[TD_REQUEST_DRAIN] = "election: no leader";
	s.no_leader = true;
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, OVERDUE_MS), TD_ELECTION_MS, TD_ELECTION_MS + 6100);
}

static void an_old_list_of_pods_is_no_evidence(void **state)
{
	struct script s;

	(void)state;
	await_replacement(&s);
	s.others.has_only_terminating = false;
	assert_drains_for(&s, 40000);
	s.takes_ms[TD_REQUEST_PODS] = 60000;
	assert_drains_for(&s, 10000);
	s.others.has_only_terminating = true;
	assert_drains_for(&s, 20000);
}

static void an_empty_capture_is_proven_first(void **state)
{
	struct script s;

	(void)state;
	await_replacement(&s);
	assert_drains_for(&s, 25000);
	s.counts = (struct td_work_counts){0};
	script_until(&s, TD_STATE_EMPTY, 20000);
}

static void a_coordinator_with_the_earliest_deadline_resigns_at_once(void **state)
{
	static const struct {
		bool all_terminating, has_earlier_deadline, has_draining, has_drained;
		int64_t list_ms;
		bool resigns;
	} cases[] = {
		{true, false, false, false, 10, true}, {false, false, false, false, 10, false},
		{true, true, false, false, 10, false}, {true, false, true, false, 10, false},
		{true, false, false, true, 10, false}, {true, false, false, false, 2500, false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct script s;

		begin_full_stop(&s);
		s.status.is_coordinator = true;
		s.goal.all_terminating = cases[i].all_terminating;
		s.others.has_earlier_deadline = cases[i].has_earlier_deadline;
		s.others.has_draining = cases[i].has_draining;
		s.others.has_drained = cases[i].has_drained;
		s.takes_ms[TD_REQUEST_CAPTURES] = cases[i].list_ms;
		script_delete(&s);
		script_pass(&s, 5000);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN] > 0, cases[i].resigns);
	}
}

static void the_other_pods_leave_it_time_for_an_election(void **state)
{
	struct script s;

	(void)state;
	begin_full_stop(&s);
	s.others.has_earlier_deadline = true;
	script_delete(&s);
	script_pass(&s, 5900);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	script_pass(&s, 200);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 1);
}

static void the_head_start_ends_when_the_first_pod_needs_it_no_more(void **state)
{
	(void)state;
	for (int is_gone = 0; is_gone <= 1; is_gone++) {
		struct script s;

		begin_full_stop(&s);
		s.others.has_earlier_deadline = true;
		script_delete(&s);
		script_pass(&s, 1000);
		s.others.has_earlier_deadline = !is_gone;
		s.others.has_draining = !is_gone;
		script_pass(&s, 1200);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 1);
	}
}

static void without_pd_the_pod_waits_only_until_its_ticdc_exits(void **state)
{
	struct script s;

	(void)state;
	await_replacement(&s);
	s.fails[TD_REQUEST_CAPTURES] = s.fails[TD_REQUEST_DRAIN] = "500";
	assert_drains_for(&s, 2 * OVERDUE_MS);
	s.refuses = s.goal.is_down = true;
	script_want(&s);
	script_until(&s, TD_STATE_DIED, 5100);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_drain_ends_when_the_successor_is_overdue),
		cmocka_unit_test(it_goes_on_while_no_successor_is_due),
		cmocka_unit_test(each_successor_gets_its_whole_time),
		cmocka_unit_test(the_time_begins_again_after_a_list_that_does_not_confirm),
		cmocka_unit_test(a_capture_in_another_cluster_takes_the_work),
		cmocka_unit_test(an_old_list_of_captures_is_no_evidence),
		cmocka_unit_test(without_a_coordinator_the_last_pod_waits_for_one_election),
		cmocka_unit_test(an_old_list_of_pods_is_no_evidence),
		cmocka_unit_test(an_empty_capture_is_proven_first),
		cmocka_unit_test(a_coordinator_with_the_earliest_deadline_resigns_at_once),
		cmocka_unit_test(the_other_pods_leave_it_time_for_an_election),
		cmocka_unit_test(the_head_start_ends_when_the_first_pod_needs_it_no_more),
		cmocka_unit_test(without_pd_the_pod_waits_only_until_its_ticdc_exits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
