/* A request with restartAfterSeconds waits for its turn, and leaves TiCDC alone meanwhile. */
#include "core_script.h"

#include "core/wait_reason.h"
#include "core/turn.h"

#define HOUR_MS INT64_C(3600000)

static void request_restart(struct script *s, struct td_restart_turn turn)
{
	turn.is_needed = true;
	s->goal.requested = true;
	s->goal.turn = turn;
	if (!s->goal.since_ms)
		s->goal.since_ms = s->now_ms;
	script_want(s);
}

static void assert_waits(const struct script *s)
{
	assert_int_equal(td_core_wait_reason(&s->core), TD_WAIT_REASON_SLOT);
	assert_string_equal(td_core_awaited_pod(&s->core), "ticdc-1");
	assert_int_equal(s->asked[TD_REQUEST_DRAIN] + s->asked[TD_REQUEST_RESIGN] + s->asked[TD_REQUEST_MOVE], 0);
}

static void the_last_working_pod_waits_for_each_step_of_the_other_pods_restart(void **state)
{
	static const struct {
		struct td_restart_turn turn;
		struct td_peers peers;
	} steps[] = {
		{.turn.pod_ahead = "ticdc-1", .peers.available = 1},
		{.peers = {.has_marked = true, .slot_pod = "ticdc-1"}},
		{.turn.pod_away = "ticdc-1"},
		{.peers.new_pod = "ticdc-1"},
		{.peers.absent_pod = "ticdc-1"},
	};
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.status.is_coordinator = true;
	s.peers.alive = false;
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		s.others = steps[i].peers;
		s.others.registered = true;
		memcpy(s.others.coordinator, "mine", sizeof("mine"));
		request_restart(&s, steps[i].turn);
		script_pass(&s, 200000);
		assert_waits(&s);
	}
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 1};
	s.peers.alive = true;
	script_until(&s, TD_STATE_MOVING_OWNERSHIP, 5000);
}

static void a_request_that_arrives_a_second_later_can_still_go_first(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	request_restart(&s, (struct td_restart_turn){0});
	script_pass(&s, 1000);
	request_restart(&s, (struct td_restart_turn){.pod_ahead = "ticdc-1"});
	script_pass(&s, 10000);
	assert_waits(&s);
}

static void a_wait_ends_at_the_timeout_and_seldom_reads_the_metrics(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.goal.deadline_ms = s.now_ms + HOUR_MS;
	request_restart(&s, (struct td_restart_turn){.pod_away = "ticdc-1"});
	assert_in_range(script_until(&s, TD_STATE_TIMED_OUT, 2 * HOUR_MS), HOUR_MS, HOUR_MS + 100);
	assert_in_range(s.asked[TD_REQUEST_COUNTS], 300, 400);
}

static void a_drain_that_has_not_begun_steps_back_and_a_begun_drain_goes_on(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	request_restart(&s, (struct td_restart_turn){0});
	script_until(&s, TD_STATE_ASKING, 2500);
	request_restart(&s, (struct td_restart_turn){.pod_away = "ticdc-1"});
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);
	s.status.liveness = TD_DRAINING;
	script_until(&s, TD_STATE_MOVING, 2000);
}

static void a_pod_that_is_evicted_in_its_wait_gives_the_kept_pod_time_to_restart(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .starting = 1, .slot_pod = "ticdc-1"};
	request_restart(&s, (struct td_restart_turn){0});
	script_pass(&s, 200000);
	s.goal = (struct td_desired){0};
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, 70000), 60000, 65000);
}

static void the_only_pod_gives_up_within_seconds(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others = (struct td_peers){.registered = true, .coordinator = "mine"};
	request_restart(&s, (struct td_restart_turn){0});
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 5000);
}

/* The next list of the captures can be seconds away, and the report would name that pod until then. */
static void a_pod_that_has_gone_no_longer_has_the_slot(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others.has_terminating = s.others.has_marked = s.others.has_draining = true;
	(void)strcpy(s.others.slot_pod, "ticdc-1");
	s.left = 1;
	s.goal.peers_terminating = 2;
	script_delete(&s);
	script_pass(&s, 5000);
	assert_string_equal(s.core.peers.slot_pod, "ticdc-1");
	s.goal.peers_terminating = 1;
	script_want(&s);
	assert_string_equal(s.core.peers.slot_pod, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_last_working_pod_waits_for_each_step_of_the_other_pods_restart),
		cmocka_unit_test(a_request_that_arrives_a_second_later_can_still_go_first),
		cmocka_unit_test(a_wait_ends_at_the_timeout_and_seldom_reads_the_metrics),
		cmocka_unit_test(a_drain_that_has_not_begun_steps_back_and_a_begun_drain_goes_on),
		cmocka_unit_test(a_pod_that_is_evicted_in_its_wait_gives_the_kept_pod_time_to_restart),
		cmocka_unit_test(the_only_pod_gives_up_within_seconds),
		cmocka_unit_test(a_pod_that_has_gone_no_longer_has_the_slot),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
