/* Waits that can gain nothing end, and the waits that look like them go on. */
#include "core_script.h"

/* A classic pod is deleted, and TiCDC refuses its drain for incompatible versions. */
static void refuse_drain(struct script *s)
{
	script_begin(s, TD_FAMILY_CLASSIC);
	s->fails[TD_REQUEST_DRAIN] = "503";
	s->cause = TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS;
	script_delete(s);
}

static void a_minute_of_incompatible_versions_ends_the_drain(void **state)
{
	struct script s;

	(void)state;
	refuse_drain(&s);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 90000), 60000, 65000);
}

static void a_short_other_error_does_not_restart_that_minute(void **state)
{
	struct script s;

	(void)state;
	refuse_drain(&s);
	script_pass(&s, 40000);
	s.cause = TD_ERROR_CAUSE_UNKNOWN;
	script_pass(&s, 5000);
	s.cause = TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS;
	script_until(&s, TD_STATE_UNDRAINABLE, 25000);
}

static void other_refusals_keep_waiting(void **state)
{
	struct script s;

	(void)state;
	refuse_drain(&s);
	script_pass(&s, 50000);
	s.cause = TD_ERROR_CAUSE_UNKNOWN;
	script_pass(&s, 300000);
	s.cause = TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS;
	script_pass(&s, 50000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
}

static void incompatible_versions_end_no_drain_whose_work_leaves(void **state)
{
	struct script s;

	(void)state;
	refuse_drain(&s);
	s.status.liveness = TD_DRAINING;
	for (; s.counts.dispatchers > 5; s.counts.dispatchers--)
		script_pass(&s, 40000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	script_until(&s, TD_STATE_UNDRAINABLE, 90000);
}

/* The empty coordinator is the only capture, and another pod's TiCDC does not join. */
static void begin_empty_and_alone(struct script *s, enum td_family family)
{
	script_begin(s, family);
	s->counts = (struct td_work_counts){0};
	s->status.is_coordinator = true;
	s->others = (struct td_peers){.registered = true, .coordinator = "mine", .starting = 1};
	s->peers = (struct td_peer_probe){.starting = true};
}

static void an_empty_pod_needs_no_destination(void **state)
{
	struct script s;

	(void)state;
	for (enum td_family family = TD_FAMILY_NATIVE; family < TD_FAMILY_COUNT; family++) {
		begin_empty_and_alone(&s, family);
		script_delete(&s);
		assert_in_range(script_until(&s, TD_STATE_EMPTY, 30000), 15000, 18000);
		assert_true(script_is_empty(&s));
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	}
}

static void paused_changefeeds_prove_the_only_pod_empty_at_once(void **state)
{
	struct script s;

	(void)state;
	begin_empty_and_alone(&s, TD_FAMILY_CLASSIC);
	s.others.starting = 0;
	s.all_paused = true;
	script_delete(&s);
	script_until(&s, TD_STATE_EMPTY, 1000);
}

static void a_list_that_starts_to_fail_is_no_pause(void **state)
{
	struct script s;

	(void)state;
	begin_empty_and_alone(&s, TD_FAMILY_CLASSIC);
	script_delete(&s);
	script_pass(&s, 500);
	assert_int_equal(s.asked[TD_REQUEST_CHANGEFEEDS], 1);
	s.fails[TD_REQUEST_CHANGEFEEDS] = "500";
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 30000), 14500, 18000);
}

static void an_empty_pod_stays_while_it_may_be_needed_or_cannot_be_read(void **state)
{
	enum { OTHER_POD_STOPS, NO_COORDINATOR, METRICS_FAIL, WORK_ARRIVES, ONLY_REQUESTED, CASES };

	(void)state;
	for (int i = 0; i < CASES; i++) {
		struct script s;

		begin_empty_and_alone(&s, TD_FAMILY_CLASSIC);
		s.others.has_terminating = i == OTHER_POD_STOPS;
		if (i == NO_COORDINATOR) {
			s.others.coordinator[0] = '\0';
			s.status.is_coordinator = false;
		}
		s.goal = (struct td_desired){.requested = true, .since_ms = s.now_ms};
		s.goal.pod_terminating = s.goal.hook_waits = i != ONLY_REQUESTED;
		script_want(&s);
		script_pass(&s, 10000);
		s.fails[TD_REQUEST_COUNTS] = i == METRICS_FAIL ? "500" : NULL;
		s.counts.dispatchers = i == WORK_ARRIVES;
		script_until(&s, TD_STATE_NOWHERE_TO_GO, 60000);
		assert_true(!s.core.proof.proven_ms);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_minute_of_incompatible_versions_ends_the_drain),
		cmocka_unit_test(a_short_other_error_does_not_restart_that_minute),
		cmocka_unit_test(other_refusals_keep_waiting),
		cmocka_unit_test(incompatible_versions_end_no_drain_whose_work_leaves),
		cmocka_unit_test(an_empty_pod_needs_no_destination),
		cmocka_unit_test(paused_changefeeds_prove_the_only_pod_empty_at_once),
		cmocka_unit_test(a_list_that_starts_to_fail_is_no_pause),
		cmocka_unit_test(an_empty_pod_stays_while_it_may_be_needed_or_cannot_be_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
