/* What the core does in each state: whom it waits for, when it helps, and when it gives up. */
#include "core_script.h"

#include "core/facts.h"
#include "core/polling.h"
#include "core/timing.h"

/* ---- Identifying ---- */

static void nothing_is_asked_about_a_capture_before_its_name_is_known(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.takes_ms[TD_REQUEST_STATUS] = 1000;
	script_delete(&s);
	script_pass(&s, 500);
	assert_int_equal(s.asked[TD_REQUEST_CAPTURES], 0);
	script_until(&s, TD_STATE_ASKING, 2000);
	assert_string_equal(s.last[TD_REQUEST_CAPTURES].capture, "mine");
	script_begin(&s, TD_FAMILY_NATIVE);
	s.fails[TD_REQUEST_STATUS] = "connection refused";
	script_delete(&s);
	script_pass(&s, 5000);
	assert_int_equal(s.asked[TD_REQUEST_CAPTURES], 0);
}

static void a_process_that_is_not_registered_and_holds_nothing_may_go_at_once(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others.registered = false;
	s.counts = (struct td_work_counts){0};
	script_delete(&s);
	script_until(&s, TD_STATE_GONE, 500);
}

static void a_process_that_is_not_registered_and_holds_work_is_looked_at_for_15_seconds(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others.registered = false;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_GONE, 20000), 14000, 18000);
}

static void an_unknown_family_does_not_stop_a_drain(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.fails[TD_REQUEST_FAMILY] = "an odd answer";
	script_delete(&s);
	script_until(&s, TD_STATE_ASKING, 15000);
}

static void an_odd_list_of_captures_does_not_stop_a_drain(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.fails[TD_REQUEST_CAPTURES] = "an odd answer";
	script_delete(&s);
	script_until(&s, TD_STATE_ASKING, 15000);
	s.status.liveness = TD_DRAINING;
	script_until(&s, TD_STATE_MOVING, 2000);
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 10000);
}

static void a_dry_run_changes_nothing(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others.coordinator[0] = '\0';
	s.status.is_coordinator = true;
	s.goal.dry_run = true;
	script_want(&s);
	script_until(&s, TD_STATE_DRY_RUN, 1000);
	script_pass(&s, 20000);
	assert_int_equal(s.core.counts.dispatchers, 10);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN] + s.asked[TD_REQUEST_DRAIN] + s.asked[TD_REQUEST_MOVE], 0);
	s.goal.dry_run = false;
	script_want(&s);
	assert_int_equal(s.core.state, TD_STATE_IDLE);
}

static void request_before_registration(struct script *s, bool is_dry_run)
{
	script_begin(s, TD_FAMILY_CLASSIC);
	s->others.registered = false;
	s->counts = (struct td_work_counts){0};
	s->goal.dry_run = is_dry_run;
	s->goal.requested = !is_dry_run;
	script_want(s);
}

static void a_request_waits_for_a_starting_capture_to_register(void **state)
{
	struct script s;

	(void)state;
	for (int is_dry_run = 0; is_dry_run <= 1; is_dry_run++) {
		request_before_registration(&s, is_dry_run);
		script_pass(&s, 10000);
		assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);
		s.others.registered = true;
		script_until(&s, is_dry_run ? TD_STATE_DRY_RUN : TD_STATE_ASKING, 3000);
	}
}

static void a_request_gives_up_on_a_capture_that_does_not_register(void **state)
{
	struct script s;

	(void)state;
	for (int is_dry_run = 0; is_dry_run <= 1; is_dry_run++) {
		request_before_registration(&s, is_dry_run);
		assert_in_range(script_until(&s, TD_STATE_GONE, 20000), 14000, 18000);
	}
}

static void a_request_does_not_delay_the_stop_of_an_unregistered_capture(void **state)
{
	struct script s;

	(void)state;
	request_before_registration(&s, false);
	script_pass(&s, 1000);
	script_delete(&s);
	script_until(&s, TD_STATE_GONE, 500);
}

static void a_stop_does_not_rely_on_a_list_of_captures_from_before_it(void **state)
{
	struct script s;

	(void)state;
	request_before_registration(&s, false);
	script_pass(&s, 1000);
	s.others.registered = true;
	s.counts.dispatchers = 10;
	script_delete(&s);
	script_until(&s, TD_STATE_ASKING, 500);
}

static void a_stop_does_not_restart_the_wait_for_a_dropped_capture_with_work(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others.registered = false;
	s.goal.requested = true;
	script_want(&s);
	script_pass(&s, 13000);
	script_delete(&s);
	script_until(&s, TD_STATE_GONE, 5000);
}

static void a_request_that_is_withdrawn_moves_nothing(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.status.is_coordinator = true;
	(void)strcpy(s.others.coordinator, "mine");
	s.goal.requested = true;
	s.goal.peers_terminating = s.others.has_terminating = 1;
	script_want(&s);
	script_until(&s, TD_STATE_MOVING_OWNERSHIP, 1000);
	s.goal.requested = false;
	script_want(&s);
	assert_int_equal(s.core.state, TD_STATE_IDLE);
	script_pass(&s, 20000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN] + s.asked[TD_REQUEST_DRAIN], 0);
}

/* ---- somewhere to go ---- */

static int64_t time_until_nowhere(struct td_peers others, unsigned others_leave, bool everything_goes)
{
	struct script s;

	script_begin(&s, TD_FAMILY_NATIVE);
	s.others = others;
	s.goal.peers_terminating = others_leave;
	s.goal.namespace_terminating = everything_goes;
	script_delete(&s);
	return script_until(&s, TD_STATE_NOWHERE_TO_GO, 85000);
}

static void somewhere_to_go_is_waited_for_as_long_as_it_may_come(void **state)
{
	(void)state;
	/* Alone: a second look, in case that the first one fell into a change. */
	assert_in_range(time_until_nowhere((struct td_peers){.registered = true, .coordinator = "mine"}, 0, false), 1000,
			3000);
	/* Another one is starting, or all leave: what replaces them may take the work. */
	assert_in_range(
		time_until_nowhere((struct td_peers){.registered = true, .coordinator = "mine", .starting = 1}, 0, false),
		60000, 63000);
	assert_in_range(time_until_nowhere((struct td_peers){.registered = true, .coordinator = "other"}, 1, false), 75000,
			78000);
	/* TiCDC has no coordinator: that may be a change, and they take up to 15 s. */
	assert_in_range(time_until_nowhere((struct td_peers){.registered = true}, 0, false), 20000, 23000);
	/* Everything is being deleted. */
	assert_in_range(
		time_until_nowhere((struct td_peers){.registered = true, .coordinator = "other", .available = 2}, 2, true),
		0, 500);
}

/* Somebody is waited for, and in the middle of it TiCDC's coordinator changes. */
static void a_change_of_coordinators_does_not_end_the_wait(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others = (struct td_peers){.registered = true, .coordinator = "other", .starting = 1};
	script_delete(&s);
	script_pass(&s, 40000);
	s.others.coordinator[0] = '\0';
	script_pass(&s, 10000);
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);
}

static int64_t time_without_a_coordinator(struct script *s, enum td_family family, int64_t answer_ms)
{
	script_begin(s, family);
	script_drain(s);
	s->others = (struct td_peers){.registered = true};
	s->takes_ms[TD_REQUEST_CAPTURES] = 1000;
	s->fails[TD_REQUEST_DRAIN] = "500";
	script_pass(s, answer_ms);
	s->fails[TD_REQUEST_DRAIN] = NULL;
	script_pass(s, 510);
	s->fails[TD_REQUEST_DRAIN] = "500";
	return script_until(s, TD_STATE_NOWHERE_TO_GO, 60000) + answer_ms;
}

/* The list of captures may be older than its answer to the drain call. */
static void who_answers_coordinates(void **state)
{
	struct script s;
	int64_t ends_ms = time_without_a_coordinator(&s, TD_FAMILY_NATIVE, 0);

	(void)state;
	assert_in_range(ends_ms, 20000, 30000);
	assert_in_range(time_without_a_coordinator(&s, TD_FAMILY_NATIVE, ends_ms - 600), ends_ms + 19000, ends_ms + 30000);
	/* But for the managed family, whose answers are our own. */
	assert_in_range(time_without_a_coordinator(&s, TD_FAMILY_MANAGED, ends_ms - 5000), 0, ends_ms + 1000);
}

/* The other pod is gone, and nobody has seen yet what replaces it. */
static void a_successor_takes_a_moment(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others = (struct td_peers){.registered = true, .coordinator = "mine"};
	s.goal.peers_terminating = 1;
	script_delete(&s);
	script_pass(&s, 20000);
	s.goal.peers_terminating = 0;
	script_want(&s);
	script_pass(&s, 8000);
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);
	s.silent[TD_REQUEST_CAPTURES] = true; /* nor does anybody say so */
	script_pass(&s, 3000);
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);
	s.silent[TD_REQUEST_CAPTURES] = false;
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 10000);
}

/* The hook of the other pod retries for a minute, and no list need have shown the short drain by its helper. */
static void the_wait_for_a_destination_outlasts_a_hook_whose_sidecar_is_down(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .has_earlier_deadline = true, .starting = 1};
	s.goal.peers_terminating = 1;
	script_delete(&s);
	script_pass(&s, 70000);
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);
	s.goal.peers_terminating = 0;
	script_want(&s);
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, 70000), 57000, 66000);
}

static void waiting_for_ones_place_is_not_waiting_for_somewhere_to_go(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others = (struct td_peers){
		.registered = true, .coordinator = "other", .has_earlier_deadline = true, .has_draining = true};
	s.goal.peers_terminating = 1;
	script_delete(&s);
	script_pass(&s, 100000);
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);
	s.others.has_draining = false;
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, 85000), 72000, 78000);
}

/* Else two that are both being drained would wait for each other. */
static void who_leaves_first_waits_for_nobody(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others = (struct td_peers){.registered = true, .coordinator = "other", .has_draining = true};
	s.goal.peers_terminating = 1;
	script_delete(&s);
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 78000);
}

/* Its place has come, and the one before it may need the slot that TiCDC has given it. */
static void a_marked_capture_waits_for_no_place(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.goal.peers_terminating = s.others.has_terminating = s.others.has_earlier_deadline = 1;
	script_drain(&s);
	s.others = (struct td_peers){
		.registered = true, .coordinator = "other", .has_earlier_deadline = true, .has_draining = true};
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 90000);
}

static void a_drained_capture_needs_nowhere_to_go(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_leave_nothing(&s);
	s.others = (struct td_peers){.registered = true, .coordinator = "other", .has_draining = true};
	s.goal.peers_terminating = 2;
	script_delete(&s);
	script_until(&s, TD_STATE_EMPTY, 8000);
}

/* My capture is Draining, so it may not coordinate, and nobody else is there to. */
static void a_drained_capture_that_keeps_ticdc_without_a_coordinator_is_let_go(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.others = (struct td_peers){.registered = true, .starting = 1};
	s.fails[TD_REQUEST_DRAIN] = "election: no leader";
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, 50000), 20000, 35000);
}

/* ---- MovingOwnership ---- */

static void begin_as_coordinator(struct script *s, unsigned others_leave)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->status.is_coordinator = true;
	(void)strcpy(s->others.coordinator, "mine");
	s->goal.peers_terminating = others_leave;
	s->others.has_terminating = others_leave;
	script_delete(s);
	script_until(s, TD_STATE_MOVING_OWNERSHIP, 1000);
}

static void ownership_moves_before_the_drain(void **state)
{
	struct script s;

	(void)state;
	begin_as_coordinator(&s, 0);
	script_pass(&s, 1000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	s.status.is_coordinator = false;
	(void)strcpy(s.others.coordinator, "other");
	script_until(&s, TD_STATE_ASKING, 1500);
	assert_int_equal(s.asked[TD_REQUEST_FAMILY], 2); /* another coordinator may be another build */
}

/* It gives its office back when it is empty, and until then no other pod's drain is lost by it. */
static void a_managed_coordinator_that_waits_for_the_lease_stays_one(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_MANAGED);
	s.status.is_coordinator = true;
	(void)strcpy(s.others.coordinator, "mine");
	script_delete(&s);
	script_pass(&s, 50000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

static int64_t time_to_empty_a_managed_coordinator(struct script *s, unsigned able, const char *refusal)
{
	script_begin(s, TD_FAMILY_MANAGED);
	s->status.is_coordinator = true;
	(void)strcpy(s->others.coordinator, "mine");
	script_drain(s);
	s->others.available = able;
	s->others.starting = !able;
	s->fails[TD_REQUEST_RESIGN] = refusal;
	s->silent[TD_REQUEST_DRAIN] = true;
	script_pass(s, 20000); /* nobody can take the work: that is seen */
	s->silent[TD_REQUEST_DRAIN] = false;
	assert_int_equal(s->asked[TD_REQUEST_RESIGN], 0);
	script_leave_nothing(s);
	while (s->core.state != TD_STATE_EMPTY && !s->asked[TD_REQUEST_RESIGN])
		script_pass(s, 10);
	s->status.is_coordinator = refusal != NULL;
	return script_until(s, TD_STATE_EMPTY, 20000);
}

static void a_managed_coordinator_resigns_when_it_is_empty(void **state)
{
	struct script s;

	(void)state;
	assert_in_range(time_to_empty_a_managed_coordinator(&s, 2, NULL), 0, 3000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
	assert_in_range(time_to_empty_a_managed_coordinator(&s, 2, "500"), 14000, 17000);
	(void)time_to_empty_a_managed_coordinator(&s, 0, NULL); /* there is no other */
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

static void an_office_that_comes_back_is_handed_over_less_and_less_often(void **state)
{
	struct script s;

	(void)state;
	begin_as_coordinator(&s, 0);
	script_pass(&s, 300000);
	assert_in_range(s.asked[TD_REQUEST_RESIGN], 6, 8);
}

static void who_coordinates_ticdc_leaves_last(void **state)
{
	struct script s;

	(void)state;
	begin_as_coordinator(&s, 2);
	s.others.has_draining = true;
	script_pass(&s, 100000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	s.others.has_draining = false;
	script_pass(&s, 15000);
	assert_int_not_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

/* A pod that hangs in its end has no capture any more. */
static void who_coordinates_ticdc_waits_for_captures_alone(void **state)
{
	struct script s;

	(void)state;
	begin_as_coordinator(&s, 2);
	s.others.has_terminating = false;
	script_pass(&s, 2100);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

static void who_coordinates_ticdc_leaves_when_half_of_its_time_is_over(void **state)
{
	struct script s;

	(void)state;
	begin_as_coordinator(&s, 2);
	s.others.has_draining = true;
	s.goal.deadline_ms = s.goal.since_ms + 60000;
	script_want(&s);
	script_pass(&s, 29000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	script_pass(&s, 2000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

static void the_coordinator_waits_for_a_drained_terminating_pod_as_its_deadline_allows(void **state)
{
	static const int64_t deadline_and_wait_s[][2] = {{100, 50}, {115, 75}, {140, 75}, {600, 300}};

	(void)state;
	for (size_t i = 0; i < sizeof(deadline_and_wait_s) / sizeof(deadline_and_wait_s[0]); i++) {
		struct script s;

		begin_as_coordinator(&s, 1);
		s.others.has_drained = true;
		s.goal.deadline_ms = s.goal.since_ms + deadline_and_wait_s[i][0] * 1000;
		script_want(&s);
		script_pass(&s, deadline_and_wait_s[i][1] * 1000 - 1000);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
		script_pass(&s, 2000);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
	}
}

/* After a failover TiCDC would begin that drain, and move tables to the drained pod. */
static void no_drain_is_requested_beside_a_drained_terminating_pod(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.goal.peers_terminating = s.others.has_terminating = s.others.has_drained = 1;
	script_delete(&s);
	script_pass(&s, 50000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	s.goal.peers_terminating = 0;
	script_want(&s);
	script_pass(&s, 20); /* the guard's reads */
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 1);
}

static void the_slot_is_not_freed_beside_a_drained_terminating_pod(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	s.others.slot_pod_stays = s.others.has_drained = true;
	s.goal.peers_terminating = s.others.has_terminating = s.others.has_earlier_deadline = 1;
	s.goal.deadline_ms = s.now_ms + 200000;
	script_delete(&s);
	script_pass(&s, 99000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	script_pass(&s, 2000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

static void a_pod_that_waits_for_others_has_current_counts(void **state)
{
	struct script s;

	(void)state;
	begin_as_coordinator(&s, 1);
	s.others.has_draining = true;
	script_pass(&s, 3000);
	s.counts.dispatchers = 300;
	script_pass(&s, 1100);
	assert_int_equal(s.core.state, TD_STATE_MOVING_OWNERSHIP);
	assert_int_equal(s.core.counts.dispatchers, 300);
	assert_int_equal(s.core.initial.dispatchers, 300);

	s.status.is_coordinator = false;
	s.left = 1;
	script_until(&s, TD_STATE_ASKING, 2000);
	s.counts.dispatchers = 400;
	script_pass(&s, 2100);
	assert_int_equal(s.core.counts.dispatchers, 400);
}

/* ---- Asking ---- */

static int64_t time_until_asked(unsigned others_leave, bool have_captures)
{
	struct script s;

	script_begin(&s, TD_FAMILY_NATIVE);
	s.goal.peers_terminating = others_leave;
	s.others.has_terminating = s.others.has_earlier_deadline = have_captures;
	script_delete(&s);
	while (!s.asked[TD_REQUEST_DRAIN])
		script_pass(&s, 10);
	return s.now_ms - s.goal.since_ms;
}

static void others_that_leave_delay_the_first_drain_call_by_two_seconds_at_most(void **state)
{
	(void)state;
	assert_in_range(time_until_asked(1, true), 1990, 2100);
	assert_in_range(time_until_asked(500, true), 1990, 2100);
	assert_in_range(time_until_asked(500, false), 0, 100);
}

static void a_drained_capture_that_stays_gives_way(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	s.others.slot_pod_stays = true;
	(void)strcpy(s.others.slot_pod, "ticdc-3");
	s.silent[TD_REQUEST_RESIGN] = true;
	script_delete(&s);
	script_pass(&s, 5000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
	script_pass(&s, 60000);
	assert_in_range(s.asked[TD_REQUEST_RESIGN], 2, 3);
}

static void it_does_not_give_way_to_a_request(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	s.others.slot_pod_stays = s.goal.requested = true;
	script_want(&s);
	script_pass(&s, 60000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

static void a_running_drain_is_not_broken_off_for_a_capture_that_stays(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	s.others.slot_pod_stays = s.others.has_draining = true;
	s.goal.peers_terminating = s.others.has_terminating = s.others.has_earlier_deadline = 1;
	script_delete(&s);
	script_pass(&s, 100000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	s.others.has_earlier_deadline = false; /* both may be in the way of the one that stays */
	script_want(&s);
	script_pass(&s, 5000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

/* TiCDC's answer comes before its process knows. 1 is what it says to whom it has no time for. */
static void a_drain_has_begun_when_the_answer_says_so(void **state)
{
	struct script s;

	(void)state;
	script_request(&s);
	assert_in_range(script_until(&s, TD_STATE_MOVING, 1000), 0, 100);
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	script_delete(&s);
	script_pass(&s, 5000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
}

/* A single changefeed's drain begins with 1, too. */
static void a_small_drain_is_not_taken_for_one_that_waits(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.counts = (struct td_work_counts){.maintainers = 1, .dispatchers = 1};
	s.left = 1;
	s.goal.peers_terminating = 1;
	script_want(&s);
	s.goal.peers_terminating = 0;
	script_delete(&s);
	script_pass(&s, 1500);
	s.status.liveness = TD_DRAINING;
	assert_in_range(script_until(&s, TD_STATE_MOVING, 6000), 0, 1000);
}

static void ticdcs_slot_is_asked_for_often_when_it_gets_free(void **state)
{
	struct script s;
	unsigned asked;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	s.goal.peers_terminating = 2;
	script_want(&s);
	s.goal.peers_terminating = 1; /* one has gone, and another one leaves */
	script_delete(&s);
	script_pass(&s, 4000);
	asked = s.asked[TD_REQUEST_DRAIN];
	assert_in_range(asked, 1, 4);
	script_pass(&s, 5000);
	assert_in_range(s.asked[TD_REQUEST_DRAIN], asked + 15, asked + 20);
	asked = s.asked[TD_REQUEST_DRAIN];
	script_pass(&s, 10000);
	assert_in_range(s.asked[TD_REQUEST_DRAIN], asked + 9, asked + 11);
}

/* TiCDC places the work of a pod that has stopped undrained, and holds its slot until it is delisted. */
static void a_queued_capture_notices_work_from_a_pod_that_has_gone(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	s.goal.peers_terminating = 1;
	script_want(&s);
	s.goal.peers_terminating = 0;
	script_delete(&s);
	script_pass(&s, 1000);
	s.counts.dispatchers = 20;
	script_pass(&s, 5000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	assert_int_equal(s.core.counts.dispatchers, 20);
}

static void a_capture_that_holds_nothing_does_not_queue_for_ever(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1; /* TiCDC drains another one */
	s.counts = (struct td_work_counts){0};
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 30000), 14000, 22000);
}

static void an_old_build_among_them_is_told_by_a_zero_that_changes_nothing(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 0;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_HANDING_OFF, 20000), 11000, 12500);
	script_pass(&s, 5000);
	assert_int_not_equal(s.asked[TD_REQUEST_MOVE], 0);
	s.counts.dispatchers = 0;		      /* these could move, maintainers cannot */
	script_until(&s, TD_STATE_UNDRAINABLE, 1500); /* or TiCDC's balance would bring them back */
}

/* Another sidecar may have drained it meanwhile. */
static void an_empty_capture_is_proven_while_ticdc_says_0(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 0;
	s.counts = (struct td_work_counts){0};
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 30000), 14000, 22000);
}

/* It has ended, and stays in TiCDC's list for some seconds: after that there is a drain. */
static void an_old_build_that_has_ended_is_no_reason_to_give_up(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 0;
	s.others.has_unresponsive = true;
	script_delete(&s);
	script_pass(&s, 13000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
	s.left = 1;
	s.status.liveness = TD_DRAINING;
	script_until(&s, TD_STATE_MOVING, 1500);
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 8000);
}

static void an_old_build_is_waited_for_while_no_hook_waits(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 0;
	s.goal.requested = true;
	script_want(&s);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 20000), 14000, 18000);
}

/* Whether it stays Alive is not known then. */
static void a_silent_process_tells_no_old_build(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 0;
	script_delete(&s);
	script_pass(&s, 2000);
	s.silent[TD_REQUEST_STATUS] = s.silent[TD_REQUEST_COUNTS] = true;
	script_pass(&s, 14000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
}

static void a_guessed_port_that_refuses_ends_no_drain(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.refuses = s.goal.endpoint_is_guess = s.goal.is_down = true;
	s.answers[TD_REQUEST_STATUS].error = "connection refused"; /* script_begin() has already asked */
	script_delete(&s);
	script_pass(&s, 120000);
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);

	/* The pod is read, and TiCDC responds at its port. The earlier refusals no longer count. */
	s.refuses = s.goal.endpoint_is_guess = false;
	script_want(&s);
	script_until(&s, TD_STATE_MOVING, 10000);
}

static void what_was_said_long_ago_does_not_last(void **state)
{
	struct td_core core = {.clock.now_ms = 20000};

	(void)state;
	core.polls[TD_REQUEST_DRAIN] = (struct td_poll){.fresh_ms = 20000, .received_ms = 20000};
	assert_true(td_observed_for(&core, TD_REQUEST_DRAIN, 1, 15000));
	assert_false(td_observed_for(&core, TD_REQUEST_DRAIN, 0, 15000)); /* it was never said */
	core.clock.now_ms += TD_STALE_MS;
	assert_false(td_observed_for(&core, TD_REQUEST_DRAIN, 1, 15000));
}

/* ---- Moving ---- */

static void a_draining_capture_does_not_hand_over_an_office_that_it_gives_back_by_itself(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.status.is_coordinator = true; /* it was queued in the election */
	script_pass(&s, 3000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

/* TiCDC's new coordinator knows nothing of the drain of mine, and has taken up another one's. */
static void drain_that_is_forgotten(struct script *s)
{
	script_begin(s, TD_FAMILY_NATIVE);
	script_drain(s);
	s->status.liveness = TD_STOPPING;
	s->left = 1;
	s->others.slot_pod_stays = true;
	(void)strcpy(s->others.coordinator, "newer");
}

/* It was drained before, TiCDC has put work onto it, and now its pod is deleted, too. */
static void a_capture_that_stays_gives_way_to_a_marked_one(void **state)
{
	struct script s;

	(void)state;
	drain_that_is_forgotten(&s);
	for (int i = 0; i < 20; i++, s.counts.dispatchers ^= 1) /* tables come and go */
		script_pass(&s, 1000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

/* The last table may take its time. */
static void a_drain_of_my_own_is_not_broken_off(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.status.liveness = TD_STOPPING; /* it was drained before, and stayed */
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 2000);
	script_pass(&s, 2000);
	s.left = 1;
	s.counts = (struct td_work_counts){.maintainers = 1, .dispatchers = 1};
	s.others.slot_pod_stays = true;
	script_pass(&s, 40000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

/* What it still counts is a single maintainer, which may not be there: so 1 could mean that one. */
static void a_capture_that_stays_gives_way_to_one_that_has_stopped_moving(void **state)
{
	struct script s;

	(void)state;
	drain_that_is_forgotten(&s);
	s.counts = (struct td_work_counts){.maintainers = 1};
	script_pass(&s, 30000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
	s.left = 0;
	script_until(&s, TD_STATE_UNDRAINABLE, 40000);
}

static void what_ticdc_forgets_is_moved_by_us(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.left = 0;
	script_pass(&s, 4000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
	script_pass(&s, 4000);
	assert_int_not_equal(s.asked[TD_REQUEST_MOVE], 0);
	script_pass(&s, 100000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

static void what_nobody_can_move_is_let_go_after_30_seconds(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.left = 0;
	s.unmovable = true;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 50000), 34000, 42000);
}

static void what_is_not_so_all_the_time_is_not_so(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.left = 0;
	s.unmovable = true;
	script_pass(&s, 20000);
	s.counts.dispatchers--; /* somebody has moved a table */
	script_pass(&s, 29000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	s.fails[TD_REQUEST_MOVE] = "500"; /* nor is it known in between */
	script_pass(&s, 20000);
	s.fails[TD_REQUEST_MOVE] = NULL;
	script_pass(&s, 20000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

static void silence_about_what_can_be_moved_is_no_answer(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.left = 0;
	s.unmovable = true;
	script_pass(&s, 10000);
	s.fails[TD_REQUEST_MOVE] = "500";
	script_pass(&s, 100000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

/* v8.5.7: ticdc_changefeed_maintainer_counter can stay one too high until the process restarts. */
static void a_maintainer_that_is_only_counted_is_let_go(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	script_leave_nothing(&s);
	s.counts.maintainers = 1;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 50000), 29000, 35000);
}

static void what_was_not_read_is_not_gone(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.status.liveness = TD_STOPPING;
	s.left = 0;
	s.fails[TD_REQUEST_COUNTS] = "500";
	script_delete(&s);
	script_pass(&s, 100000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

static void a_drain_that_stands_still_is_helped_after_a_minute(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	script_pass(&s, 50000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0); /* moves may take 40 s each */
	script_pass(&s, 15000);
	assert_int_not_equal(s.asked[TD_REQUEST_MOVE], 0);
}

static void ticdc_that_has_lost_the_capture_is_asked_who_is_there(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	script_leave_nothing(&s);
	s.counts.brokers = 11;
	script_until(&s, TD_STATE_PROVING, 2000);
	s.fails[TD_REQUEST_DRAIN] = "CDC:ErrCaptureNotExist";
	s.unknown_capture = true;
	s.others.registered = false;
	s.counts.brokers = 0;
	script_until(&s, TD_STATE_GONE, 3000);
}

/* The classic family marks only a capture that held something: this one may still be elected. */
static void an_office_that_comes_while_it_is_proven_is_handed_over(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.counts.dispatchers = 0;
	s.left = 1;
	script_delete(&s);
	script_until(&s, TD_STATE_PROVING, 3000);
	s.status.is_coordinator = true;
	script_until(&s, TD_STATE_MOVING_OWNERSHIP, 1000);
}

/* ---- Drained ---- */

static void drain_for_a_request(struct script *s)
{
	script_request(s);
	s->status.liveness = TD_DRAINING;
	script_until(s, TD_STATE_MOVING, 2000);
	script_pass(s, 1000);
	script_leave_nothing(s);
	script_until(s, TD_STATE_DRAINED, 10000);
}

static void ticdc_is_reminded_of_a_drained_capture_that_stays(void **state)
{
	struct script s;
	unsigned asked;

	(void)state;
	drain_for_a_request(&s);
	asked = s.asked[TD_REQUEST_DRAIN];
	script_pass(&s, 100000);
	assert_in_range(s.asked[TD_REQUEST_DRAIN] - asked, 9, 11);
	s.goal.requested = false; /* it cannot be taken back */
	script_want(&s);
	script_pass(&s, 100000);
	assert_in_range(s.asked[TD_REQUEST_DRAIN] - asked, 18, 22);
}

/* A classic TiCDC takes another id when it has lost its session. */
static void a_drained_capture_may_be_another_one_by_now(void **state)
{
	struct script s;

	(void)state;
	drain_for_a_request(&s);
	assert_int_equal(s.core.state, TD_STATE_DRAINED);
	s.status = (struct td_capture_status){.id = "another"};
	script_until(&s, TD_STATE_IDLE, 15000);
}

static void a_drained_capture_that_stays_is_silent_while_a_pod_leaves(void **state)
{
	struct script s;
	unsigned asked;

	(void)state;
	drain_for_a_request(&s);
	asked = s.asked[TD_REQUEST_DRAIN];
	s.goal.peers_terminating = s.others.has_terminating = 1;
	script_want(&s);
	script_pass(&s, 30000);
	s.counts.dispatchers = 3; /* TiCDC's new coordinator puts work onto it */
	script_until(&s, TD_STATE_MOVING, 15000);
	script_pass(&s, 30000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], asked);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
	s.goal.peers_terminating = 0;
	script_want(&s);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], asked + 1);
	s.goal.peers_terminating = 1;
	s.others.has_terminating = false; /* its capture has ended, and the pod hangs */
	script_want(&s);
	script_pass(&s, 20000);
	assert_in_range(s.asked[TD_REQUEST_DRAIN], asked + 10, asked + 30);
}

/* An older build answers the drain call from a counter, and puts tables back as we move them. */
static void drain_by_an_older_build(struct script *s, int limit_s)
{
	s->family = TD_FAMILY_UNDRAINABLE;
	for (int i = 0; s->core.state == TD_STATE_MOVING; i++) {
		assert_true(i < limit_s);
		s->counts.dispatchers = 5 + i % 2;
		s->left = i % 10 ? 0 : 10;
		script_pass(s, 1000);
	}
	assert_int_equal(s->core.state, TD_STATE_UNDRAINABLE);
}

static void an_older_build_that_takes_over_ends_a_drain_by_request(void **state)
{
	struct script s;

	(void)state;
	script_request(&s);
	s.status.liveness = TD_STOPPING;
	script_until(&s, TD_STATE_MOVING, 2000);
	(void)strcpy(s.others.coordinator, "older");
	drain_by_an_older_build(&s, 30);
}

/* Another capture coordinated TiCDC for the moment in which it was asked what it can do. */
static void an_older_build_that_was_taken_for_a_newer_one_is_found_out(void **state)
{
	struct script s;

	(void)state;
	script_request(&s);
	s.status.liveness = TD_STOPPING;
	script_until(&s, TD_STATE_MOVING, 2000);
	drain_by_an_older_build(&s, 90);
}

/* TiCDC refuses the question for its family. Of ten answers to the drain call, the last ones are 10 instead of 0. Returns the state after a minute,
 * or the end that came before. */
static enum td_core_state drain_an_unknown_family(unsigned tens)
{
	struct script s;

	script_begin(&s, TD_FAMILY_MANAGED);
	script_pass(&s, 100);
	s.fails[TD_REQUEST_FAMILY] = "500";
	script_delete(&s);
	for (int i = 0; i < 600 && !td_state_is_terminal(s.core.state); i++) {
		s.left = s.asked[TD_REQUEST_DRAIN] % 10 < 10 - tens ? 0 : 10;
		script_pass(&s, 100);
	}
	return s.core.state;
}

static void a_drain_call_that_counts_calls_delays_no_pod_where_the_family_is_unknown(void **state)
{
	(void)state;
	assert_int_equal(drain_an_unknown_family(1), TD_STATE_UNDRAINABLE);
	/* Two in a row are a count of tables. */
	assert_int_equal(drain_an_unknown_family(2), TD_STATE_ASKING);
}

/* The helper's password is right, so it knows the family, and its drain may take longer than a hand-off. */
static void nothing_is_handed_off_for_an_unknown_family_while_a_helper_drains(void **state)
{
	(void)state;
	for (int64_t helper_comes_ms = 5000; helper_comes_ms <= 30000; helper_comes_ms += 25000) {
		struct script s;

		script_begin(&s, TD_FAMILY_MANAGED);
		s.fails[TD_REQUEST_FAMILY] = "401";
		s.left = 0;
		script_delete(&s);
		script_pass(&s, helper_comes_ms);
		s.goal.has_other_writer = true;
		script_want(&s);
		for (; s.counts.dispatchers > 4; s.counts.dispatchers--)
			script_pass(&s, 20000);
		assert_int_equal(s.core.state, TD_STATE_ASKING);
		assert_in_range(script_until(&s, TD_STATE_HANDING_OFF, 80000), 60000, 70000); /* it has died */
	}
}

/* A managed TiCDC wants no user for its drain call, which only counts calls. So the login fails in the detection. */
static void nothing_is_handed_off_while_the_login_fails_unless_all_pods_terminate(void **state)
{
	static const enum td_error_cause causes[] = {TD_ERROR_CAUSE_LOGIN_REFUSED, TD_ERROR_CAUSE_LOGIN_UNCHECKED,
						     TD_ERROR_CAUSE_LOGIN_SILENCE};

	(void)state;
	for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++) {
		struct script s;

		script_begin(&s, TD_FAMILY_MANAGED);
		s.fails[TD_REQUEST_FAMILY] = "no login";
		s.cause = causes[i];
		s.left = 0;
		script_delete(&s);
		script_pass(&s, 200000);
		assert_int_equal(s.core.state, TD_STATE_ASKING);
		s.goal.all_terminating = true;
		script_want(&s);
		script_until(&s, TD_STATE_UNDRAINABLE, 60000);
	}
}

static void a_managed_drain_begins_when_the_login_works_again(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_MANAGED);
	s.fails[TD_REQUEST_FAMILY] = "no login";
	s.cause = TD_ERROR_CAUSE_LOGIN_UNCHECKED;
	s.left = 0;
	script_delete(&s);
	script_pass(&s, 90000);
	s.fails[TD_REQUEST_FAMILY] = NULL;
	while (s.core.family == TD_FAMILY_UNKNOWN)
		script_pass(&s, 10);
	s.left = 11;
	script_pass(&s, 1000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	s.status.liveness = TD_DRAINING;
	script_until(&s, TD_STATE_MOVING, 6000);
}

/* A pod is not Ready before, and a rollout waits for it. */
static void who_my_process_is_is_known_half_a_second_after_it_says_so(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.silent[TD_REQUEST_STATUS] = true;
	td_core_capture_restarted(&s.core, s.now_ms);
	script_turn(&s);
	s.due_ms[TD_REQUEST_STATUS] = INT64_MAX;
	s.silent[TD_REQUEST_STATUS] = false;
	s.fails[TD_REQUEST_STATUS] = "connection refused";
	script_pass(&s, 5000);
	s.fails[TD_REQUEST_STATUS] = NULL;
	script_pass(&s, 600);
	assert_string_equal(s.core.status.id, "mine");
}

static void a_drain_call_that_was_withdrawn_may_still_have_an_effect(void **state)
{
	struct script s;

	(void)state;
	script_request(&s);
	script_pass(&s, 100);
	s.goal.requested = false;
	script_want(&s);
	script_pass(&s, 5000);
	s.status.liveness = TD_DRAINING;
	script_until(&s, TD_STATE_DRAINED, 5000);
}

static void a_classic_pod_whose_hook_does_not_come_is_not_asked_without_end(void **state)
{
	struct script s;
	unsigned asked;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	script_leave_nothing(&s);
	s.goal.pod_terminating = true;
	script_want(&s);
	script_until(&s, TD_STATE_DRAINED, 5000);
	asked = s.asked[TD_REQUEST_COUNTS];
	script_pass(&s, 60000);
	assert_in_range(s.asked[TD_REQUEST_COUNTS] - asked, 18, 21);
}

/* ---- a process that ends by itself ---- */

/* The pod leaves, and TiCDC moves its work. */
static void script_move(struct script *s)
{
	script_begin(s, TD_FAMILY_NATIVE);
	script_drain(s);
	assert_int_equal(s->core.state, TD_STATE_MOVING);
}

static void a_process_that_dies_in_its_drain_ends_the_wait(void **state)
{
	struct script s;

	(void)state;
	script_move(&s);
	s.refuses = true;
	s.goal.is_down = s.goal.has_ended = true;
	s.goal.hook_waits = false; /* it went with its container */
	script_want(&s);
	script_until(&s, TD_STATE_DIED, 6000);
	assert_int_equal(s.core.counts.dispatchers, 10); /* what was known last */
}

static void one_witness_of_its_end_is_not_enough(void **state)
{
	struct script s;

	(void)state;
	script_move(&s);
	s.refuses = true;
	script_pass(&s, 14000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);

	script_move(&s);
	s.goal.is_down = s.goal.has_ended = true; /* of the process before it */
	script_want(&s);
	script_pass(&s, 14000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);

	script_move(&s);
	s.refuses = true;
	script_pass(&s, 6000);
	s.refuses = false; /* it answers again */
	script_pass(&s, 6000);
	s.goal.is_down = s.goal.has_ended = true;
	script_want(&s);
	script_pass(&s, 3000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

/* A sidecar that was started again in the middle has never heard it. */
static void what_is_remembered_of_a_process_tells_that_it_has_died(void **state)
{
	struct td_core_snapshot memory;
	struct script s;

	(void)state;
	script_move(&s);
	td_core_snapshot(&s.core, &memory);
	td_core_init(&s.core, &memory, s.now_ms);
	for (int i = 0; i < TD_REQUEST_COUNT; i++)
		s.due_ms[i] = INT64_MAX;
	s.refuses = true;
	s.goal.is_down = true;
	script_want(&s);
	script_until(&s, TD_STATE_DIED, 2000);
}

static void a_process_that_never_ran_has_nothing_to_move(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_pass(&s, 1000);
	s.refuses = true;
	s.goal.is_down = true;
	script_delete(&s);
	script_until(&s, TD_STATE_GONE, 1000);
}

/* Nobody tells of its container: TiCDC's list does, when its lease is over. */
static void a_process_that_ticdc_has_given_up_and_that_refuses_has_died(void **state)
{
	struct script s;

	(void)state;
	script_move(&s);
	s.refuses = true;
	s.others.registered = false;
	s.unknown_capture = true;
	s.fails[TD_REQUEST_DRAIN] = "400";
	assert_in_range(script_until(&s, TD_STATE_DIED, 30000), 14000, 22000);
}

/* ---- HandingOff ---- */

static void what_can_move_does_so_when_the_hook_waits(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_UNDRAINABLE);
	s.goal.pod_terminating = true;
	script_want(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 1000);
	script_pass(&s, 100000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0); /* tables come back within seconds */
	s.goal.hook_waits = true;
	script_want(&s);
	script_until(&s, TD_STATE_HANDING_OFF, 1000);
	script_pass(&s, 5000);
	assert_int_equal(s.core.state, TD_STATE_HANDING_OFF);
	assert_int_not_equal(s.asked[TD_REQUEST_MOVE], 0);
	s.counts.dispatchers = 0;
	script_until(&s, TD_STATE_UNDRAINABLE, 2000);
}

static void handing_off_ends_when_nothing_moves(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_UNDRAINABLE);
	script_delete(&s);
	script_until(&s, TD_STATE_HANDING_OFF, 1000);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 20000), 14000, 18000);
}

static void handing_off_takes_a_minute_at_most(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_UNDRAINABLE);
	s.counts.dispatchers = 1000;
	script_delete(&s);
	script_until(&s, TD_STATE_HANDING_OFF, 1000);
	for (int i = 0; i < 59; i++, s.counts.dispatchers--)
		script_pass(&s, 1000);
	assert_int_equal(s.core.state, TD_STATE_HANDING_OFF);
	script_until(&s, TD_STATE_UNDRAINABLE, 2000);
}

static void begin_hand_off(struct script *s)
{
	script_begin(s, TD_FAMILY_UNDRAINABLE);
	s->counts.dispatchers = 100;
	s->moved = true;
	script_delete(s);
	script_until(s, TD_STATE_HANDING_OFF, 1000);
	/* The first round waits for a new list of the captures. */
	for (int ms = 0; ms < 1000 && !s->core.hand_off.begun; ms++)
		script_pass(s, 1);
}

static void hold_tables(struct script *s, uint32_t count, int64_t span_ms)
{
	s->counts.dispatchers = count;
	script_pass(s, span_ms);
}

static void a_hand_off_ends_after_two_rounds_and_counts_what_came_back(void **state)
{
	struct script s;

	(void)state;
	begin_hand_off(&s);
	hold_tables(&s, 100, 500);
	hold_tables(&s, 5, 500);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 1);
	hold_tables(&s, 25, 500);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 2);
	assert_int_equal(s.last[TD_REQUEST_MOVE].round, 2);
	hold_tables(&s, 30, 500); /* the second round has had no effect yet */
	hold_tables(&s, 8, 500);
	assert_int_equal(s.core.state, TD_STATE_HANDING_OFF);
	hold_tables(&s, 10, 500);
	assert_int_equal(s.core.state, TD_STATE_UNDRAINABLE);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 2);
	assert_int_equal(s.core.hand_off.returned, 27);
}

static void slow_moves_of_a_hand_off_are_waited_for_without_a_third_request(void **state)
{
	struct script s;

	(void)state;
	begin_hand_off(&s);
	for (uint32_t count = 100; count > 0; count -= 25)
		hold_tables(&s, count, 10000);
	assert_int_equal(s.core.state, TD_STATE_HANDING_OFF);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 2);
}

static void a_round_of_a_hand_off_can_take_several_passes(void **state)
{
	struct script s;

	(void)state;
	begin_hand_off(&s);
	s.answers[TD_REQUEST_MOVE].covers_all = false;
	s.has_more_tables = true;
	script_pass(&s, 9000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 5);
	assert_int_equal(s.last[TD_REQUEST_MOVE].round, 1);
}

static void a_restart_of_the_sidecar_adds_no_round(void **state)
{
	struct td_core_snapshot memory;
	struct script s;

	(void)state;
	begin_hand_off(&s);
	assert_int_equal(s.core.hand_off.begun, s.core.hand_off.rounds + 1);
	td_core_snapshot(&s.core, &memory);
	td_core_init(&s.core, &memory, s.now_ms);
	script_want(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 20000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 2);

	s.goal = (struct td_desired){0}; /* the pod was only assumed to stop */
	script_want(&s);
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 20000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 4);
}

static void another_coordinator_may_be_able_to_drain(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_UNDRAINABLE);
	script_delete(&s);
	script_until(&s, TD_STATE_HANDING_OFF, 1000);
	script_pass(&s, 3000);
	(void)strcpy(s.others.coordinator, "newer");
	s.family = TD_FAMILY_NATIVE;
	script_until(&s, TD_STATE_MOVING, 10000);
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 10000);
}

/* ---- ends ---- */

static void a_silent_process_is_waited_for_while_ticdc_moves_its_work(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.silent[TD_REQUEST_STATUS] = s.silent[TD_REQUEST_COUNTS] = true;
	for (s.left = 30; s.left; s.left--)
		script_pass(&s, 10000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	assert_in_range(script_until(&s, TD_STATE_UNRESPONSIVE, 30000), 14000, 20000);
}

static void a_drain_that_ticdc_has_put_off_is_not_requested_again_for_a_silent_process(void **state)
{
	struct script s;
	unsigned requests;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	script_delete(&s);
	script_until(&s, TD_STATE_ASKING, 1000);
	script_pass(&s, 1000);
	s.silent[TD_REQUEST_STATUS] = s.silent[TD_REQUEST_COUNTS] = true;
	script_pass(&s, 2000);
	requests = s.asked[TD_REQUEST_DRAIN];
	s.left = 10;
	script_pass(&s, 70000);
	assert_true(td_state_is_terminal(s.core.state));
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], requests);
}

/* What we move leaves, whatever TiCDC counts. */
static void a_silent_process_is_waited_for_while_its_tables_are_moved_by_us(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.silent[TD_REQUEST_STATUS] = s.silent[TD_REQUEST_COUNTS] = true;
	s.left = 0;
	s.moved = true;
	script_pass(&s, 30000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	s.moved = false;
	script_until(&s, TD_STATE_UNRESPONSIVE, 40000);
	assert_in_range(s.now_ms - s.core.last.moved_ms, 20000, 21000);
}

/* That is known, and a better reason. */
static void a_silent_process_whose_tables_nobody_can_move_is_undrainable(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.silent[TD_REQUEST_STATUS] = s.silent[TD_REQUEST_COUNTS] = true;
	s.left = 0;
	s.unmovable = true;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 50000), 30000, 45000);
}

static void a_silent_process_whose_work_does_not_move_is_let_go_after_a_minute(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.silent[TD_REQUEST_STATUS] = s.silent[TD_REQUEST_COUNTS] = true;
	assert_in_range(script_until(&s, TD_STATE_UNRESPONSIVE, 80000), 60000, 75000);
}

static void a_process_that_never_said_who_it_is_is_let_go_after_30_seconds(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.status.id[0] = '\0';
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_UNRESPONSIVE, 40000), 29000, 33000);
}

static void a_drain_that_gave_up_keeps_the_counts_current(void **state)
{
	(void)state;
	for (int is_remote = 0; is_remote < 2; is_remote++) {
		struct script s;

		script_begin(&s, TD_FAMILY_NATIVE);
		s.goal.is_remote = is_remote;
		s.goal.deadline_ms = s.now_ms + 10000;
		script_drain(&s);
		script_until(&s, TD_STATE_TIMED_OUT, 10000);
		s.counts.dispatchers = 30;
		script_pass(&s, 3100);
		assert_int_equal(s.core.counts.dispatchers, 30);
	}
}

static void a_drain_begins_again_when_the_process_registers_late(void **state)
{
	(void)state;
	for (int is_remote = 0; is_remote < 2; is_remote++) {
		struct script s;

		script_begin(&s, TD_FAMILY_NATIVE);
		s.goal.is_remote = is_remote;
		s.others.registered = false;
		s.counts = (struct td_work_counts){0};
		script_delete(&s);
		script_pass(&s, 10000);
		assert_int_equal(s.core.state, TD_STATE_GONE);
		s.others.registered = true;
		s.counts.dispatchers = 10;
		script_pass(&s, 4000);
		assert_int_equal(s.core.state, TD_STATE_MOVING);
	}
}

/* The controller evicts the pod after this proof, and only then can the other pod be drained. */
static void the_first_proof_is_not_delayed_by_a_terminating_peer(void **state)
{
	(void)state;
	for (int peer_drains = 0; peer_drains < 2; peer_drains++) {
		struct script s;
		unsigned asked;

		script_request(&s);
		s.status.liveness = TD_DRAINING;
		s.goal.peers_terminating = s.others.has_terminating = 1;
		s.others.has_draining = peer_drains;
		script_want(&s);
		script_pass(&s, 16000);
		script_leave_nothing(&s);
		script_until(&s, TD_STATE_PROVING, 2000);
		asked = s.asked[TD_REQUEST_DRAIN];
		script_until(&s, TD_STATE_DRAINED, peer_drains ? 17000 : 1000);
		assert_true(!peer_drains || s.asked[TD_REQUEST_DRAIN] == asked);
	}
}

/* Its own hook gives up after a minute, whatever its grace period is. */
static void a_remote_coordinator_does_not_wait_long_for_a_drained_pod(void **state)
{
	struct script s;

	(void)state;
	begin_as_coordinator(&s, 1);
	s.others.has_drained = true;
	s.goal.is_remote = true;
	s.goal.deadline_ms = s.goal.since_ms + 600000;
	script_want(&s);
	script_pass(&s, 23000);
	assert_int_not_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

static void the_end_of_a_third_pod_does_not_expose_a_drained_pod(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others.has_terminating = s.others.has_drained = true;
	s.goal.peers_terminating = 3;
	script_delete(&s);
	script_pass(&s, 5000);
	s.goal.peers_terminating = 2;
	script_want(&s);
	script_pass(&s, 5000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	s.goal.peers_terminating = 1;
	s.others.has_drained = false;
	script_want(&s);
	script_pass(&s, 2100);
	assert_int_not_equal(s.asked[TD_REQUEST_DRAIN], 0);
}

static void the_deadline_ends_it(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.goal.deadline_ms = s.now_ms + 30000;
	script_drain(&s);
	script_pass(&s, 20000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	script_until(&s, TD_STATE_TIMED_OUT, 10000);
	assert_false(script_is_empty(&s));
}

static void a_failed_reminder_is_soon_repeated_but_only_for_the_time_of_an_election(void **state)
{
	struct script s;
	unsigned asked;

	(void)state;
	drain_for_a_request(&s);
	s.fails[TD_REQUEST_DRAIN] = "the coordinator is starting";
	asked = s.asked[TD_REQUEST_DRAIN];
	script_pass(&s, 20000);
	assert_in_range(s.asked[TD_REQUEST_DRAIN] - asked, 5, 7);
	script_pass(&s, 20000);
	asked = s.asked[TD_REQUEST_DRAIN];
	script_pass(&s, 100000);
	assert_in_range(s.asked[TD_REQUEST_DRAIN] - asked, 9, 11);
}

static void a_capture_that_empties_while_ticdc_says_0_is_not_handed_off(void **state)
{
	struct script s;

	(void)state;
	script_request(&s);
	s.left = 0;
	script_pass(&s, 5000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	s.counts = (struct td_work_counts){0};
	script_until(&s, TD_STATE_DRAINED, 40000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_is_asked_about_a_capture_before_its_name_is_known),
		cmocka_unit_test(a_process_that_is_not_registered_and_holds_nothing_may_go_at_once),
		cmocka_unit_test(a_process_that_is_not_registered_and_holds_work_is_looked_at_for_15_seconds),
		cmocka_unit_test(an_unknown_family_does_not_stop_a_drain),
		cmocka_unit_test(an_odd_list_of_captures_does_not_stop_a_drain),
		cmocka_unit_test(a_dry_run_changes_nothing),
		cmocka_unit_test(a_request_waits_for_a_starting_capture_to_register),
		cmocka_unit_test(a_request_gives_up_on_a_capture_that_does_not_register),
		cmocka_unit_test(a_request_does_not_delay_the_stop_of_an_unregistered_capture),
		cmocka_unit_test(a_stop_does_not_rely_on_a_list_of_captures_from_before_it),
		cmocka_unit_test(a_stop_does_not_restart_the_wait_for_a_dropped_capture_with_work),
		cmocka_unit_test(a_request_that_is_withdrawn_moves_nothing),
		cmocka_unit_test(somewhere_to_go_is_waited_for_as_long_as_it_may_come),
		cmocka_unit_test(a_change_of_coordinators_does_not_end_the_wait),
		cmocka_unit_test(who_answers_coordinates),
		cmocka_unit_test(a_successor_takes_a_moment),
		cmocka_unit_test(the_wait_for_a_destination_outlasts_a_hook_whose_sidecar_is_down),
		cmocka_unit_test(waiting_for_ones_place_is_not_waiting_for_somewhere_to_go),
		cmocka_unit_test(who_leaves_first_waits_for_nobody),
		cmocka_unit_test(a_marked_capture_waits_for_no_place),
		cmocka_unit_test(a_drained_capture_needs_nowhere_to_go),
		cmocka_unit_test(a_drained_capture_that_keeps_ticdc_without_a_coordinator_is_let_go),
		cmocka_unit_test(ownership_moves_before_the_drain),
		cmocka_unit_test(a_managed_coordinator_that_waits_for_the_lease_stays_one),
		cmocka_unit_test(a_managed_coordinator_resigns_when_it_is_empty),
		cmocka_unit_test(an_office_that_comes_back_is_handed_over_less_and_less_often),
		cmocka_unit_test(who_coordinates_ticdc_leaves_last),
		cmocka_unit_test(who_coordinates_ticdc_waits_for_captures_alone),
		cmocka_unit_test(who_coordinates_ticdc_leaves_when_half_of_its_time_is_over),
		cmocka_unit_test(others_that_leave_delay_the_first_drain_call_by_two_seconds_at_most),
		cmocka_unit_test(a_drained_capture_that_stays_gives_way),
		cmocka_unit_test(it_does_not_give_way_to_a_request),
		cmocka_unit_test(a_running_drain_is_not_broken_off_for_a_capture_that_stays),
		cmocka_unit_test(a_drain_has_begun_when_the_answer_says_so),
		cmocka_unit_test(a_small_drain_is_not_taken_for_one_that_waits),
		cmocka_unit_test(ticdcs_slot_is_asked_for_often_when_it_gets_free),
		cmocka_unit_test(a_queued_capture_notices_work_from_a_pod_that_has_gone),
		cmocka_unit_test(a_capture_that_holds_nothing_does_not_queue_for_ever),
		cmocka_unit_test(an_old_build_among_them_is_told_by_a_zero_that_changes_nothing),
		cmocka_unit_test(an_empty_capture_is_proven_while_ticdc_says_0),
		cmocka_unit_test(an_old_build_that_has_ended_is_no_reason_to_give_up),
		cmocka_unit_test(an_old_build_is_waited_for_while_no_hook_waits),
		cmocka_unit_test(a_silent_process_tells_no_old_build),
		cmocka_unit_test(a_guessed_port_that_refuses_ends_no_drain),
		cmocka_unit_test(what_was_said_long_ago_does_not_last),
		cmocka_unit_test(a_draining_capture_does_not_hand_over_an_office_that_it_gives_back_by_itself),
		cmocka_unit_test(a_capture_that_stays_gives_way_to_a_marked_one),
		cmocka_unit_test(a_drain_of_my_own_is_not_broken_off),
		cmocka_unit_test(a_capture_that_stays_gives_way_to_one_that_has_stopped_moving),
		cmocka_unit_test(what_ticdc_forgets_is_moved_by_us),
		cmocka_unit_test(what_nobody_can_move_is_let_go_after_30_seconds),
		cmocka_unit_test(what_is_not_so_all_the_time_is_not_so),
		cmocka_unit_test(silence_about_what_can_be_moved_is_no_answer),
		cmocka_unit_test(a_maintainer_that_is_only_counted_is_let_go),
		cmocka_unit_test(what_was_not_read_is_not_gone),
		cmocka_unit_test(a_drain_that_stands_still_is_helped_after_a_minute),
		cmocka_unit_test(ticdc_that_has_lost_the_capture_is_asked_who_is_there),
		cmocka_unit_test(an_office_that_comes_while_it_is_proven_is_handed_over),
		cmocka_unit_test(ticdc_is_reminded_of_a_drained_capture_that_stays),
		cmocka_unit_test(a_drained_capture_may_be_another_one_by_now),
		cmocka_unit_test(a_drained_capture_that_stays_is_silent_while_a_pod_leaves),
		cmocka_unit_test(an_older_build_that_takes_over_ends_a_drain_by_request),
		cmocka_unit_test(an_older_build_that_was_taken_for_a_newer_one_is_found_out),
		cmocka_unit_test(a_drain_call_that_counts_calls_delays_no_pod_where_the_family_is_unknown),
		cmocka_unit_test(nothing_is_handed_off_for_an_unknown_family_while_a_helper_drains),
		cmocka_unit_test(nothing_is_handed_off_while_the_login_fails_unless_all_pods_terminate),
		cmocka_unit_test(a_managed_drain_begins_when_the_login_works_again),
		cmocka_unit_test(who_my_process_is_is_known_half_a_second_after_it_says_so),
		cmocka_unit_test(a_drain_call_that_was_withdrawn_may_still_have_an_effect),
		cmocka_unit_test(a_classic_pod_whose_hook_does_not_come_is_not_asked_without_end),
		cmocka_unit_test(a_process_that_dies_in_its_drain_ends_the_wait),
		cmocka_unit_test(one_witness_of_its_end_is_not_enough),
		cmocka_unit_test(what_is_remembered_of_a_process_tells_that_it_has_died),
		cmocka_unit_test(a_process_that_never_ran_has_nothing_to_move),
		cmocka_unit_test(a_process_that_ticdc_has_given_up_and_that_refuses_has_died),
		cmocka_unit_test(what_can_move_does_so_when_the_hook_waits),
		cmocka_unit_test(handing_off_ends_when_nothing_moves),
		cmocka_unit_test(handing_off_takes_a_minute_at_most),
		cmocka_unit_test(another_coordinator_may_be_able_to_drain),
		cmocka_unit_test(a_silent_process_is_waited_for_while_ticdc_moves_its_work),
		cmocka_unit_test(a_drain_that_ticdc_has_put_off_is_not_requested_again_for_a_silent_process),
		cmocka_unit_test(a_silent_process_is_waited_for_while_its_tables_are_moved_by_us),
		cmocka_unit_test(a_silent_process_whose_tables_nobody_can_move_is_undrainable),
		cmocka_unit_test(a_silent_process_whose_work_does_not_move_is_let_go_after_a_minute),
		cmocka_unit_test(a_process_that_never_said_who_it_is_is_let_go_after_30_seconds),
		cmocka_unit_test(the_deadline_ends_it),
		cmocka_unit_test(the_coordinator_waits_for_a_drained_terminating_pod_as_its_deadline_allows),
		cmocka_unit_test(no_drain_is_requested_beside_a_drained_terminating_pod),
		cmocka_unit_test(the_slot_is_not_freed_beside_a_drained_terminating_pod),
		cmocka_unit_test(a_pod_that_waits_for_others_has_current_counts),
		cmocka_unit_test(a_hand_off_ends_after_two_rounds_and_counts_what_came_back),
		cmocka_unit_test(slow_moves_of_a_hand_off_are_waited_for_without_a_third_request),
		cmocka_unit_test(a_round_of_a_hand_off_can_take_several_passes),
		cmocka_unit_test(a_restart_of_the_sidecar_adds_no_round),
		cmocka_unit_test(a_drain_that_gave_up_keeps_the_counts_current),
		cmocka_unit_test(a_drain_begins_again_when_the_process_registers_late),
		cmocka_unit_test(the_first_proof_is_not_delayed_by_a_terminating_peer),
		cmocka_unit_test(a_remote_coordinator_does_not_wait_long_for_a_drained_pod),
		cmocka_unit_test(the_end_of_a_third_pod_does_not_expose_a_drained_pod),
		cmocka_unit_test(a_failed_reminder_is_soon_repeated_but_only_for_the_time_of_an_election),
		cmocka_unit_test(a_capture_that_empties_while_ticdc_says_0_is_not_handed_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
