/* The core marks one classic capture at a time, and copes if two are marked anyway. */
#include "core_script.h"

#include "core/polling.h"

static void begin_beside_a_mark(struct script *s, enum td_family family)
{
	script_begin(s, family);
	s->others.has_marked = true;
	s->others.available = 1;
	s->moved = true;
}

static void request_drain(struct script *s)
{
	s->goal.requested = true;
	s->goal.since_ms = s->now_ms;
	script_want(s);
}

static void begin_between_two_marks(struct script *s, unsigned ahead)
{
	begin_beside_a_mark(s, TD_FAMILY_CLASSIC);
	s->status.liveness = TD_DRAINING;
	s->others.ahead = ahead;
}

static void request_between_two_marks(struct script *s, unsigned ahead)
{
	begin_between_two_marks(s, ahead);
	request_drain(s);
}

static void delete_between_two_marks(struct script *s, unsigned ahead)
{
	begin_between_two_marks(s, ahead);
	script_delete(s);
	script_until(s, TD_STATE_MOVING, 500);
}

static int64_t time_until_drain_request(struct script *s)
{
	int64_t begin_ms = s->now_ms;

	while (!s->asked[TD_REQUEST_DRAIN] && s->now_ms - begin_ms < 60000)
		script_pass(s, 10);
	return s->now_ms - begin_ms;
}

static void a_single_pod_requests_its_drain_at_once(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	script_delete(&s);
	assert_in_range(time_until_drain_request(&s), 0, 100);
	s.status.liveness = TD_DRAINING;
	script_pass(&s, 8000);
	/* The captures are listed twice a second, until the metrics show the mark after 2 s. */
	assert_in_range(s.asked[TD_REQUEST_CAPTURES], 1, 5);
}

static void pods_request_their_drains_one_after_the_other(void **state)
{
	struct script s;

	(void)state;
	for (unsigned ahead = 0; ahead < 3; ahead++) {
		script_begin(&s, TD_FAMILY_CLASSIC);
		s.others.has_contender = true;
		s.others.ahead = ahead;
		script_delete(&s);
		assert_in_range(time_until_drain_request(&s), 1000 + 2000 * ahead, 1700 + 2000 * ahead);
	}
}

static void a_terminating_pod_beside_a_mark_moves_its_tables_itself(void **state)
{
	struct script s;

	(void)state;
	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	script_delete(&s);
	script_pass(&s, 10000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	assert_in_range(s.asked[TD_REQUEST_MOVE], 9, 11);
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 5000);
}

static void an_unmarked_pod_beside_a_mark_keeps_trying(void **state)
{
	struct script s;

	(void)state;
	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	script_delete(&s);
	script_pass(&s, 200000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

/* Returns the time from the end of another capture's mark, which has lasted for mark_ms, to the drain request. */
static int64_t time_after_a_mark(unsigned ahead, int64_t mark_ms)
{
	struct script s;

	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	s.others.has_contender = true;
	s.others.ahead = ahead;
	script_delete(&s);
	script_pass(&s, mark_ms);
	s.others.has_marked = false;
	return time_until_drain_request(&s);
}

/* The sidecars list the captures at different moments, so they notice the end of a mark at different times. */
static void the_order_holds_again_when_a_mark_has_gone(void **state)
{
	(void)state;
	for (unsigned ahead = 0; ahead < 3; ahead++) {
		for (int64_t first_ms = 20000; first_ms < 22000; first_ms += 250) {
			int64_t turn_ms = time_after_a_mark(ahead, first_ms);

			for (int64_t next_ms = 20000; next_ms < 22000; next_ms += 250)
				assert_in_range(time_after_a_mark(ahead + 1, next_ms), turn_ms + 1000, turn_ms + 6000);
		}
	}
}

static void an_election_does_not_let_a_second_mark_through(void **state)
{
	struct script s;

	(void)state;
	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	s.status.is_coordinator = true;
	(void)strcpy(s.others.coordinator, "mine");
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING_OWNERSHIP, 500);
	s.status.is_coordinator = false;
	(void)strcpy(s.others.coordinator, "third");
	s.fails[TD_REQUEST_FAMILY] = "timeout";
	script_pass(&s, 30000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	assert_true(s.asked[TD_REQUEST_MOVE] > 0);
}

static void a_drain_is_requested_if_the_captures_cannot_be_listed(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.others.has_contender = true;
	script_delete(&s);
	script_pass(&s, 200);
	s.fails[TD_REQUEST_CAPTURES] = "an odd answer";
	assert_in_range(time_until_drain_request(&s), 10000, 12000);
}

static void a_known_mark_holds_while_the_captures_cannot_be_listed(void **state)
{
	struct script s;

	(void)state;
	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 500);
	s.fails[TD_REQUEST_CAPTURES] = "an odd answer";
	script_pass(&s, 30000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
}

static void a_mark_ends_with_its_pod_while_the_captures_cannot_be_listed(void **state)
{
	struct script s;

	(void)state;
	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	s.others.has_draining = s.others.has_terminating = true;
	s.goal.peers_terminating = 1;
	script_delete(&s);
	script_until(&s, TD_STATE_ASKING, 500);
	s.fails[TD_REQUEST_CAPTURES] = "an odd answer";
	script_pass(&s, 30000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	s.goal.peers_terminating = 0;
	script_want(&s);
	assert_in_range(time_until_drain_request(&s), 0, 1000);
}

/* The other terminating pod has no destination until the owner's pod has been replaced. */
static void a_mark_that_stays_does_not_keep_the_owner_from_resigning(void **state)
{
	struct script s;

	(void)state;
	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	s.status.is_coordinator = s.others.has_terminating = true;
	(void)strcpy(s.others.coordinator, "mine");
	s.goal.peers_terminating = 1;
	script_delete(&s);
	script_pass(&s, 13000);
	assert_true(s.asked[TD_REQUEST_RESIGN] > 0);
}

static void a_known_mark_holds_while_ticdc_has_no_owner(void **state)
{
	struct script s;

	(void)state;
	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 500);
	s.others = (struct td_peers){.registered = true, .starting = 2};
	script_pass(&s, 5000);
	s.fails[TD_REQUEST_CAPTURES] = "timeout";
	script_pass(&s, 12000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
}

static void no_drain_is_requested_while_ticdc_has_no_owner(void **state)
{
	struct script s;
	struct td_peers listed;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.others.has_contender = true;
	listed = s.others;
	script_delete(&s);
	script_until(&s, TD_STATE_ASKING, 500);
	s.others = (struct td_peers){.registered = true, .starting = 2};
	script_pass(&s, 5000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	s.others = listed;
	assert_in_range(time_until_drain_request(&s), 0, 2500);
}

static void a_request_that_waits_forgets_its_failed_drain_requests(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.fails[TD_REQUEST_DRAIN] = "connection reset";
	request_drain(&s);
	script_pass(&s, 8000);
	assert_true(td_core_failing_for(&s.core, TD_REQUEST_DRAIN, 5000));
	s.others.has_marked = true;
	script_pass(&s, 5000);
	assert_false(td_core_failing_for(&s.core, TD_REQUEST_DRAIN, 5000));
}

static void a_request_beside_a_classic_mark_waits(void **state)
{
	struct script s;

	(void)state;
	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	request_drain(&s);
	script_pass(&s, 120000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN] + s.asked[TD_REQUEST_MOVE], 0);
	s.others.has_marked = false;
	assert_in_range(time_until_drain_request(&s), 0, 2500);
}

static void a_request_beside_a_mark_does_not_change_the_coordinator(void **state)
{
	static const enum td_family families[] = {TD_FAMILY_CLASSIC, TD_FAMILY_NATIVE};
	struct script s;

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		begin_beside_a_mark(&s, families[i]);
		s.status.is_coordinator = true;
		(void)strcpy(s.others.coordinator, "mine");
		request_drain(&s);
		script_pass(&s, 120000);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
		s.others.has_marked = false;
		script_pass(&s, 3000);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
	}
}

static void an_empty_pod_that_gets_tables_beside_a_mark_waits_again(void **state)
{
	struct script s;
	unsigned asked;

	(void)state;
	begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
	script_leave_nothing(&s);
	request_drain(&s);
	script_until(&s, TD_STATE_DRAINED, 5000);
	script_pass(&s, 1000);
	s.left = s.counts.dispatchers = 10;
	asked = s.asked[TD_REQUEST_DRAIN];
	script_until(&s, TD_STATE_ASKING, 15000);
	script_pass(&s, 30000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], asked);
}

static void a_second_mark_is_noticed_during_a_drain(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	script_delete(&s);
	(void)time_until_drain_request(&s);
	s.status.liveness = TD_DRAINING;
	script_pass(&s, 3000);
	s.others.has_marked = true;
	script_pass(&s, 12000);
	assert_in_range(s.asked[TD_REQUEST_MOVE], 8, 48);
}

static void the_most_urgent_of_two_marked_pods_gives_up_first(void **state)
{
	struct script s;

	(void)state;
	for (unsigned ahead = 0; ahead < 2; ahead++) {
		delete_between_two_marks(&s, ahead);
		assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 90000), 60000 + 15000 * ahead, 62000 + 15000 * ahead);
	}
}

static void only_a_new_low_restarts_the_minute(void **state)
{
	struct script s;

	(void)state;
	delete_between_two_marks(&s, 0);
	script_pass(&s, 50000);
	s.counts.dispatchers = 5;
	script_pass(&s, 20000);
	s.counts.dispatchers = 30;
	script_pass(&s, 20000);
	s.counts.dispatchers = 5;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 30000), 20000, 23000);
}

static void a_capture_that_is_empty_only_for_moments_gives_up_too(void **state)
{
	struct script s;
	int rounds = 0;

	(void)state;
	delete_between_two_marks(&s, 0);
	for (; s.core.state == TD_STATE_MOVING && rounds < 10; rounds++) {
		s.counts = (struct td_work_counts){0};
		script_until(&s, TD_STATE_PROVING, 10000);
		s.counts.dispatchers = 5;
		script_pass(&s, 20000);
	}
	assert_int_equal(s.core.state, TD_STATE_UNDRAINABLE);
	assert_int_equal(rounds, 3);
}

static void work_that_returns_to_a_drained_capture_gets_a_new_minute(void **state)
{
	struct script s;

	(void)state;
	request_between_two_marks(&s, 0);
	script_until(&s, TD_STATE_MOVING, 500);
	s.counts = (struct td_work_counts){0};
	script_until(&s, TD_STATE_DRAINED, 30000);
	script_pass(&s, 100000);
	s.counts.dispatchers = 5;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 90000), 60000, 65000);
}

static void work_that_returns_to_a_terminating_pod_gets_a_new_minute(void **state)
{
	struct script s;

	(void)state;
	delete_between_two_marks(&s, 0);
	s.counts = (struct td_work_counts){0};
	script_until(&s, TD_STATE_EMPTY, 30000);
	script_pass(&s, 100000);
	s.counts.dispatchers = 5;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 120000), 60000, 65000);
}

static void the_minute_begins_with_the_deletion(void **state)
{
	struct script s;

	(void)state;
	for (unsigned ahead = 0; ahead < 2; ahead++) {
		request_between_two_marks(&s, ahead);
		script_pass(&s, 100000);
		script_delete(&s);
		assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 90000), 60000 + 15000 * ahead, 64000 + 15000 * ahead);
	}
}

static void a_marked_pod_that_is_not_terminating_slows_down_but_goes_on(void **state)
{
	struct script s;

	(void)state;
	request_between_two_marks(&s, 0);
	script_pass(&s, 62000);
	assert_true(s.asked[TD_REQUEST_MOVE] > 100);
	s.asked[TD_REQUEST_MOVE] = 0;
	script_pass(&s, 200000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	assert_in_range(s.asked[TD_REQUEST_MOVE], 90, 101);
}

static void a_pod_waits_beside_a_terminating_mark_until_it_is_short_of_time(void **state)
{
	struct script s;

	(void)state;
	for (int is_remote = 0; is_remote < 2; is_remote++) {
		int64_t patience_ms = is_remote ? 10000 : 150000;

		begin_beside_a_mark(&s, TD_FAMILY_CLASSIC);
		s.others.has_draining = s.others.has_terminating = true;
		s.goal.is_remote = is_remote;
		s.goal.deadline_ms = s.now_ms + 300000;
		script_delete(&s);
		script_pass(&s, patience_ms - 100);
		assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
		script_pass(&s, 1000);
		assert_int_equal(s.asked[TD_REQUEST_MOVE], 1);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_single_pod_requests_its_drain_at_once),
		cmocka_unit_test(pods_request_their_drains_one_after_the_other),
		cmocka_unit_test(a_terminating_pod_beside_a_mark_moves_its_tables_itself),
		cmocka_unit_test(an_unmarked_pod_beside_a_mark_keeps_trying),
		cmocka_unit_test(the_order_holds_again_when_a_mark_has_gone),
		cmocka_unit_test(an_election_does_not_let_a_second_mark_through),
		cmocka_unit_test(a_drain_is_requested_if_the_captures_cannot_be_listed),
		cmocka_unit_test(a_known_mark_holds_while_the_captures_cannot_be_listed),
		cmocka_unit_test(a_mark_ends_with_its_pod_while_the_captures_cannot_be_listed),
		cmocka_unit_test(a_mark_that_stays_does_not_keep_the_owner_from_resigning),
		cmocka_unit_test(a_known_mark_holds_while_ticdc_has_no_owner),
		cmocka_unit_test(no_drain_is_requested_while_ticdc_has_no_owner),
		cmocka_unit_test(a_request_that_waits_forgets_its_failed_drain_requests),
		cmocka_unit_test(a_request_beside_a_classic_mark_waits),
		cmocka_unit_test(a_request_beside_a_mark_does_not_change_the_coordinator),
		cmocka_unit_test(an_empty_pod_that_gets_tables_beside_a_mark_waits_again),
		cmocka_unit_test(a_second_mark_is_noticed_during_a_drain),
		cmocka_unit_test(the_most_urgent_of_two_marked_pods_gives_up_first),
		cmocka_unit_test(only_a_new_low_restarts_the_minute),
		cmocka_unit_test(the_minute_begins_with_the_deletion),
		cmocka_unit_test(a_capture_that_is_empty_only_for_moments_gives_up_too),
		cmocka_unit_test(work_that_returns_to_a_drained_capture_gets_a_new_minute),
		cmocka_unit_test(work_that_returns_to_a_terminating_pod_gets_a_new_minute),
		cmocka_unit_test(a_marked_pod_that_is_not_terminating_slows_down_but_goes_on),
		cmocka_unit_test(a_pod_waits_beside_a_terminating_mark_until_it_is_short_of_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
