/* Each row of the table of endings is reached, for its own cause. */
#include "core/endings.h"
#include "core/facts.h"
#include "core/resignation.h"
#include "core/shared_timing.h"
#include "core_script.h"

#define END_LIMIT_MS 100000

static const struct td_peers conflicting = {
	.registered = true, .coordinator = "other", .available = 2, .conflicting_versions = "v6.5.12, v8.1.2"};

static const struct td_peers alone_with_successor = {
	.registered = true, .coordinator = "mine", .starting = 1, .new_pod = "ticdc-0"};

/* Makes a cause true. */
static void arrange(struct script *s, enum td_ending ending)
{
	switch (ending) {
	case TD_ENDING_PROCESS_EXITED:
		s->refuses = s->goal.is_down = s->goal.has_ended = true;
		break;
	case TD_ENDING_PROCESS_NOT_RUNNING:
		s->refuses = s->goal.is_down = true;
		break;
	case TD_ENDING_MAINTAINER_STUCK:
		s->status.liveness = TD_DRAINING;
		s->stuck_changefeed = "default/orders";
		break;
	case TD_ENDING_PLAIN_STOP:
		s->found.by[TD_RULE_STORAGE_SINK] = "default/orders";
		break;
	case TD_ENDING_WORK_STALLED:
		s->hopeless_changefeeds = "default/orders";
		break;
	case TD_ENDING_COORDINATOR_STAYS:
		s->status.is_coordinator = true;
		s->others = (struct td_peers){.registered = true};
		break;
	case TD_ENDING_NEW_POD_LATE:
		s->others = alone_with_successor;
		s->goal.deadline_ms = s->now_ms + 90000;
		break;
	case TD_ENDING_COORDINATOR_STUCK:
		s->status.is_coordinator = s->silent[TD_REQUEST_CAPTURES] = true;
		s->cause = TD_ERROR_CAUSE_SILENCE;
		break;
	case TD_ENDING_DEADLINE:
		s->goal.deadline_ms = s->now_ms + 30000;
		break;
	case TD_ENDING_PORT_UNDECLARED:
		s->goal.lacks_port = true;
		break;
	case TD_ENDING_PROCESS_SILENT:
		s->silent[TD_REQUEST_STATUS] = s->silent[TD_REQUEST_COUNTS] = true;
		break;
	case TD_ENDING_PEERS_LOST:
		s->silent[TD_REQUEST_DRAIN] = s->silent[TD_REQUEST_CAPTURES] = true;
		s->peers.alive = false;
		break;
	case TD_ENDING_ALL_PODS_STOP:
		s->goal.replacement_is_due = s->is_full_stop = s->others.has_only_terminating = true;
		break;
	case TD_ENDING_TIKV_VERSION:
		s->fails[TD_REQUEST_DRAIN] = "503";
		s->cause = TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS;
		break;
	case TD_ENDING_VERSION_CONFLICT:
		s->family = TD_FAMILY_CLASSIC;
		s->others = conflicting;
		break;
	case TD_ENDING_UNLISTED_AND_CLOSED:
		s->others.registered = false;
		script_delete(s);
		s->refuses = true;
		break;
	case TD_ENDING_UNLISTED:
		s->others.registered = false;
		break;
	case TD_ENDING_NAMESPACE_DELETED:
		s->goal.namespace_terminating = true;
		break;
	case TD_ENDING_NO_COORDINATOR:
		s->others = (struct td_peers){.registered = true};
		break;
	case TD_ENDING_NO_DESTINATION:
		s->others.available = 0;
		break;
	case TD_ENDING_TWO_DRAINING:
		s->family = TD_FAMILY_CLASSIC;
		s->status.liveness = TD_DRAINING;
		s->others.has_marked = true;
		break;
	case TD_ENDING_NO_MAINTAINER:
		s->status.liveness = TD_DRAINING;
		s->left = 0;
		s->unmovable = true;
		break;
	case TD_ENDING_MAINTAINERS_STAY:
		script_leave_nothing(s);
		s->counts.maintainers = 1;
		break;
	case TD_ENDING_HAND_OFF_ALONE:
		s->family = TD_FAMILY_UNDRAINABLE;
		script_delete(s);
		s->silent[TD_REQUEST_CAPTURES] = true;
		s->peers.alive = false;
		break;
	case TD_ENDING_HAND_OFF_OVER:
		s->family = TD_FAMILY_UNDRAINABLE;
		break;
	case TD_ENDING_WINNER_UNREGISTERED:
		s->others = (struct td_peers){.registered = true};
		s->health.is_classic = true;
		s->winner = "ticdc-2";
		break;
	case TD_ENDING_TABLES_STALLED:
		s->found = (struct found){OWN_STALL("default/orders")};
		break;
	case TD_ENDING_LAG_GROWS:
		s->health.added_lag_ms = TD_STALL_MS;
		break;
	case TD_ENDING_SIDECAR_FAULT:
		s->goal.has_fault = true;
		s->fails[TD_REQUEST_DRAIN] = "401";
		s->cause = TD_ERROR_CAUSE_LOGIN_REFUSED;
		break;
	case TD_ENDING_NONE:
	case TD_ENDING_COUNT:
		break;
	}
}

static void begin_with(struct script *s, enum td_ending ending)
{
	script_begin(s, TD_FAMILY_NATIVE);
	script_pass(s, 1000);
	arrange(s, ending);
	script_delete(s);
}

static void the_core_stores_the_cause_of_each_ending(void **state)
{
	struct script s;

	(void)state;
	for (enum td_ending ending = 0; ending < TD_ENDING_COUNT; ending++) {
		begin_with(&s, ending);
		script_pass(&s, END_LIMIT_MS);
		assert_string_equal(td_ending_name(s.core.ending), td_ending_name(ending));
	}
}

static void an_unregistered_winner_ends_no_request_of_a_pod_that_stays(void **state)
{
	struct script s;

	(void)state;
	script_request(&s);
	arrange(&s, TD_ENDING_WINNER_UNREGISTERED);
	script_pass(&s, END_LIMIT_MS);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
}

static void a_new_drain_forgets_the_last_cause_and_error(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_TIKV_VERSION);
	script_pass(&s, END_LIMIT_MS);
	s.goal.hook_waits = false;
	script_want(&s);
	script_delete(&s);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
	assert_string_equal(s.core.last_error, "");
}

static void a_list_of_the_pods_confirms_that_there_is_no_destination(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_NO_DESTINATION);
	s.is_watch_behind = true;
	script_pass(&s, END_LIMIT_MS);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
	s.is_watch_behind = false;
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 6000);
}

static void the_pods_are_listed_before_the_peers_count_as_lost(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_PEERS_LOST);
	script_until(&s, TD_STATE_NOWHERE_TO_GO, END_LIMIT_MS);
	assert_in_range(s.asked[TD_REQUEST_PODS], 1, 5);
}

static void work_shows_that_a_capture_has_joined_while_the_list_fails(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_UNLISTED);
	s.counts = (struct td_work_counts){0};
	script_until(&s, TD_STATE_GONE, END_LIMIT_MS);
	s.silent[TD_REQUEST_CAPTURES] = true;
	script_pass(&s, 30000);
	assert_int_equal(s.core.state, TD_STATE_GONE);
	s.counts.dispatchers = 3;
	script_until(&s, TD_STATE_MOVING, 4000);
}

static void conflicting_versions_end_a_drain_a_minute_after_work_last_left(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_VERSION_CONFLICT);
	script_pass(&s, 50000);
	s.counts.dispatchers--;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, END_LIMIT_MS), 60000, 66000);
}

/* An owner that is elected during the conflict loads no changefeed, so it counts no work and lists no table. */
static void conflicting_versions_are_not_taken_for_a_changefeed_that_does_not_run(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_VERSION_CONFLICT);
	s.left = 0;
	s.unmovable = true;
	script_pass(&s, END_LIMIT_MS);
	assert_int_equal(s.core.ending, TD_ENDING_VERSION_CONFLICT);
}

static void versions_do_not_conflict_in_the_new_architecture(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_NONE);
	s.others = conflicting;
	script_pass(&s, END_LIMIT_MS);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

static void an_owner_does_not_resign_while_the_versions_conflict(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.others = conflicting;
	s.status.is_coordinator = true;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, END_LIMIT_MS), 60000, 66000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

static void an_unlisted_capture_that_drops_its_work_was_not_drained(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_UNLISTED);
	script_until(&s, TD_STATE_GONE, END_LIMIT_MS);
	s.counts = (struct td_work_counts){0};
	script_pass(&s, 10000);
	assert_false(td_core_looks_empty(&s.core));
}

static void a_deleted_namespace_needs_no_list_of_the_captures(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_NONE);
	script_until(&s, TD_STATE_MOVING, 1000);
	s.fails[TD_REQUEST_CAPTURES] = "500";
	s.goal.namespace_terminating = true;
	script_want(&s);
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 30000);
}

static void a_passing_conflict_does_not_end_a_drain_that_stood_still_before(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	script_delete(&s);
	script_pass(&s, END_LIMIT_MS);
	s.others = conflicting;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, END_LIMIT_MS), 15000, 26000);
}

static void conflicting_versions_need_no_metrics(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_VERSION_CONFLICT);
	s.fails[TD_REQUEST_COUNTS] = "500";
	script_until(&s, TD_STATE_UNDRAINABLE, END_LIMIT_MS);
}

static void a_fault_of_the_sidecar_holds_a_stop_for_45_s(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_SIDECAR_FAULT);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, END_LIMIT_MS), 44000, 46000);
}

static void a_fault_of_the_sidecar_ends_a_begun_drain_only_when_no_work_leaves(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_SIDECAR_FAULT);
	s.status.liveness = TD_DRAINING;
	script_pass(&s, 40000);
	s.counts.dispatchers--;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, END_LIMIT_MS), 44000, 50000);
}

static void a_refused_resignation_does_not_end_a_drain(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.goal.all_terminating = s.is_full_stop = true;
	s.cause = TD_ERROR_CAUSE_LOGIN_UNCHECKED;
	s.fails[TD_REQUEST_RESIGN] = "401";
	s.status.is_coordinator = true;
	script_delete(&s);
	script_pass(&s, END_LIMIT_MS);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
}

static void the_process_is_read_at_once_when_its_hook_leaves(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.goal.hook_waits = false;
	s.goal.hook_left_ms = s.now_ms;
	script_want(&s);
	assert_int_equal(s.asked_ms[TD_REQUEST_STATUS], s.goal.hook_left_ms);
	script_pass(&s, 2000);
	assert_int_equal(s.asked_ms[TD_REQUEST_STATUS], s.goal.hook_left_ms);
}

static void after_the_end_a_process_without_a_hook_is_read_until_its_port_closes(void **state)
{
	struct script s;
	unsigned reads;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others.registered = false;
	s.goal.pod_terminating = s.goal.is_down = true;
	s.goal.since_ms = s.now_ms;
	script_want(&s);
	script_until(&s, TD_STATE_GONE, END_LIMIT_MS);
	script_pass(&s, 60000);
	assert_true(s.now_ms - s.core.last.responded_ms <= 600);
	s.refuses = true;
	script_pass(&s, 600);
	assert_true(td_core_has_stopped_listening(&s.core));
	reads = s.asked[TD_REQUEST_STATUS];
	script_pass(&s, 10000);
	assert_int_equal(s.asked[TD_REQUEST_STATUS], reads);
}

/* ---- a successor ---- */

static void begin_with_successor(struct script *s)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->others = alone_with_successor;
	s->status.is_coordinator = true;
	s->peers.alive = false;
	s->goal.deadline_ms = s->now_ms + 570000;
	script_delete(s);
}

static void the_last_pod_drains_once_its_successor_joins(void **state)
{
	struct script s;

	(void)state;
	begin_with_successor(&s);
	script_pass(&s, 500000);
	assert_int_equal(s.core.state, TD_STATE_IDENTIFYING);
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 1};
	script_until(&s, TD_STATE_MOVING_OWNERSHIP, 1100);
}

static void hold_does_not_extend_the_wait_for_a_successor(void **state)
{
	struct script s;

	(void)state;
	begin_with_successor(&s);
	s.goal.extension_ms = 27000;
	s.goal.deadline_ms += s.goal.extension_ms;
	script_want(&s);
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, 600000), 570000, 570100);
}

static void a_successor_that_crashes_gets_the_minute_of_a_starting_pod(void **state)
{
	struct script s;

	(void)state;
	begin_with_successor(&s);
	script_pass(&s, 70000);
	s.others.new_pod[0] = '\0';
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, END_LIMIT_MS), 59000, 62000);
}

static void a_successor_may_be_replaced_but_not_lost(void **state)
{
	struct script s;

	(void)state;
	begin_with_successor(&s);
	s.peers.starting = true;
	script_pass(&s, 200000);
	s.others.new_pod[0] = '\0';
	script_pass(&s, 8000);
	s.others = alone_with_successor;
	script_pass(&s, 200000);
	s.others.new_pod[0] = '\0';
	s.others.starting = 0;
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, END_LIMIT_MS), 9000, 12000);
}

static void a_successor_that_is_lost_just_before_the_deadline_is_no_timeout(void **state)
{
	struct script s;

	(void)state;
	begin_with_successor(&s);
	script_pass(&s, 565000);
	s.others.new_pod[0] = '\0';
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 6000);
}

static void only_a_terminating_pod_that_replicates_waits_for_a_successor(void **state)
{
	enum { MARKED, HEADLESS, NAMESPACE_DELETED, REQUESTED, CASE_COUNT };
	struct script s;

	(void)state;
	for (int which = 0; which < CASE_COUNT; which++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		s.others = alone_with_successor;
		s.peers.starting = true;
		s.status.liveness = which == MARKED ? TD_DRAINING : TD_ALIVE;
		if (which == HEADLESS)
			s.others.coordinator[0] = '\0';
		s.goal = (struct td_desired){.since_ms = s.now_ms,
					     .namespace_terminating = which == NAMESPACE_DELETED,
					     .requested = which == REQUESTED,
					     .pod_terminating = which != REQUESTED};
		script_want(&s);
		script_until(&s, TD_STATE_NOWHERE_TO_GO, 70000);
	}
}

/* ---- a stuck coordinator ---- */

static void a_stuck_coordinator_is_let_go_after_a_minute(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_COORDINATOR_STUCK);
	assert_in_range(script_until(&s, TD_STATE_UNRESPONSIVE, END_LIMIT_MS), 60000, 75000);
}

static void any_response_or_work_that_leaves_restarts_that_minute(void **state)
{
	enum { LIST, UNAUTHORIZED, SERVER_ERROR, WORK_LEAVES, CASE_COUNT };
	struct script s;

	(void)state;
	for (int which = 0; which < CASE_COUNT; which++) {
		begin_with(&s, TD_ENDING_COORDINATOR_STUCK);
		script_pass(&s, 40000);
		s.counts.dispatchers -= which == WORK_LEAVES;
		s.silent[TD_REQUEST_CAPTURES] = which == WORK_LEAVES;
		s.fails[TD_REQUEST_CAPTURES] = which == LIST ? NULL : "an error";
		if (which != WORK_LEAVES)
			s.cause = which == UNAUTHORIZED ? TD_ERROR_CAUSE_LOGIN_REFUSED : TD_ERROR_CAUSE_UNKNOWN;
		script_pass(&s, SCRIPT_TIMEOUT_MS);
		arrange(&s, TD_ENDING_COORDINATOR_STUCK);
		assert_in_range(script_until(&s, TD_STATE_UNRESPONSIVE, END_LIMIT_MS), 50000, 80000);
	}
}

static void an_unreachable_peer_does_not_restart_that_minute(void **state)
{
	const struct td_response unreachable = {
		.kind = TD_REQUEST_CAPTURES, .error = "no route to host", .is_unreachable = true};
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_COORDINATOR_STUCK);
	for (int64_t end_ms = s.now_ms + END_LIMIT_MS; s.now_ms < end_ms; script_pass(&s, 10))
		if (s.last[TD_REQUEST_CAPTURES].via_peer)
			s.answers[TD_REQUEST_CAPTURES] = unreachable;
	assert_int_equal(s.core.ending, TD_ENDING_COORDINATOR_STUCK);
}

static void the_successor_of_a_stuck_coordinator_gets_its_own_minute(void **state)
{
	struct script s;

	(void)state;
	begin_with(&s, TD_ENDING_COORDINATOR_STUCK);
	s.status.is_coordinator = false;
	script_pass(&s, 200000);
	s.status.is_coordinator = true;
	assert_in_range(script_until(&s, TD_STATE_UNRESPONSIVE, END_LIMIT_MS), 60000, 85000);
}

static void a_request_keeps_waiting_for_a_stuck_coordinator(void **state)
{
	struct script s;

	(void)state;
	script_request(&s);
	arrange(&s, TD_ENDING_COORDINATOR_STUCK);
	script_pass(&s, 200000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
}

static void the_hook_does_not_wait_again_for_a_maintainer_that_a_request_found_stuck(void **state)
{
	struct script s;

	(void)state;
	script_request(&s);
	arrange(&s, TD_ENDING_MAINTAINER_STUCK);
	script_until(&s, TD_STATE_UNDRAINABLE, 5000);
	s.goal.requested = false;
	script_want(&s);
	script_until(&s, TD_STATE_DRAINED, 1000);
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 100);
	s.stuck_changefeed = NULL; /* TiCDC shuts down */
	script_pass(&s, 10000);
	assert_string_equal(s.core.stuck_changefeed, "default/orders");
}

static void begin_as_owner(struct script *s, enum td_family family, const char *blocked_changefeed)
{
	script_begin(s, family);
	s->status.is_coordinator = true;
	s->others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 2};
	s->blocked_changefeed = blocked_changefeed;
	s->goal.deadline_ms = s->now_ms + 570000;
	script_delete(s);
}

static void a_classic_owner_is_not_asked_to_resign_beside_a_blocked_sink(void **state)
{
	struct script s;

	(void)state;
	begin_as_owner(&s, TD_FAMILY_CLASSIC, "default/orders");
	script_pass(&s, 120000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	assert_true(td_core_spares_blocked_owner(&s.core));
	s.blocked_changefeed = NULL;
	script_pass(&s, 2100);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);

	begin_as_owner(&s, TD_FAMILY_CLASSIC, "default/orders");
	assert_in_range(script_until(&s, TD_STATE_TIMED_OUT, 600000), 570000, 570100);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

static void the_look_at_the_sinks_delays_no_other_resignation(void **state)
{
	struct script s;

	(void)state;
	begin_as_owner(&s, TD_FAMILY_CLASSIC, NULL);
	script_until(&s, TD_STATE_MOVING_OWNERSHIP, 1000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);

	begin_as_owner(&s, TD_FAMILY_NATIVE, "default/orders");
	script_until(&s, TD_STATE_MOVING_OWNERSHIP, 1000);
	script_pass(&s, 10); /* the guard's reads */
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

static void a_capture_that_has_just_won_an_election_does_not_stay_in_office(void **state)
{
	struct script s;

	(void)state;
	begin_as_owner(&s, TD_FAMILY_CLASSIC, NULL);
	s.status.is_coordinator = false;
	s.others = (struct td_peers){.registered = true};
	script_pass(&s, TD_ELECTION_MS - 3000);
	s.status.is_coordinator = true;
	script_pass(&s, 8000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
}

static void the_look_at_the_sinks_and_the_clock_share_their_lists(void **state)
{
	struct script s;

	(void)state;
	begin_as_owner(&s, TD_FAMILY_CLASSIC, "default/orders");
	script_pass(&s, 30000);
	assert_true(s.asked[TD_REQUEST_SINKS] >= 10);
	assert_int_equal(s.asked[TD_REQUEST_CHECKPOINTS], s.asked[TD_REQUEST_SINKS]);
}

/* An owner resigns if its list fails, so that list must not depend on a peer. */
static void even_the_first_look_at_the_sinks_uses_no_peer(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.status.is_coordinator = true;
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 2};
	s.silent[TD_REQUEST_CAPTURES] = s.detour_helps = true;
	s.takes_ms[TD_REQUEST_COUNTS] = 9000;
	s.goal.requested = true;
	s.goal.since_ms = s.now_ms;
	script_want(&s);
	script_pass(&s, 3100);
	assert_true(s.last[TD_REQUEST_CAPTURES].via_peer);
	assert_int_not_equal(s.asked[TD_REQUEST_SINKS], 0);
	assert_int_equal(s.asked[TD_REQUEST_CHECKPOINTS], s.asked[TD_REQUEST_SINKS]);
	assert_false(s.last[TD_REQUEST_CHECKPOINTS].via_peer);
}

static void a_new_owner_does_not_await_a_list_that_hangs_at_the_former_owner(void **state)
{
	struct script s;
	unsigned lists;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.silent[TD_REQUEST_CHECKPOINTS] = true;
	s.fails[TD_REQUEST_DRAIN] = "the owner is gone";
	script_delete(&s);
	script_pass(&s, 4000);
	lists = s.asked[TD_REQUEST_CHECKPOINTS];
	assert_true(s.core.polls[TD_REQUEST_CHECKPOINTS].in_flight);

	s.status.is_coordinator = true;
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 2};
	script_until(&s, TD_STATE_MOVING_OWNERSHIP, 1100);
	assert_int_equal(s.asked[TD_REQUEST_SINKS], 1);
	assert_int_equal(s.asked[TD_REQUEST_CHECKPOINTS], lists + 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_core_stores_the_cause_of_each_ending),
		cmocka_unit_test(an_unregistered_winner_ends_no_request_of_a_pod_that_stays),
		cmocka_unit_test(a_new_drain_forgets_the_last_cause_and_error),
		cmocka_unit_test(a_list_of_the_pods_confirms_that_there_is_no_destination),
		cmocka_unit_test(the_pods_are_listed_before_the_peers_count_as_lost),
		cmocka_unit_test(work_shows_that_a_capture_has_joined_while_the_list_fails),
		cmocka_unit_test(conflicting_versions_end_a_drain_a_minute_after_work_last_left),
		cmocka_unit_test(conflicting_versions_are_not_taken_for_a_changefeed_that_does_not_run),
		cmocka_unit_test(versions_do_not_conflict_in_the_new_architecture),
		cmocka_unit_test(an_owner_does_not_resign_while_the_versions_conflict),
		cmocka_unit_test(an_unlisted_capture_that_drops_its_work_was_not_drained),
		cmocka_unit_test(a_deleted_namespace_needs_no_list_of_the_captures),
		cmocka_unit_test(a_passing_conflict_does_not_end_a_drain_that_stood_still_before),
		cmocka_unit_test(conflicting_versions_need_no_metrics),
		cmocka_unit_test(a_fault_of_the_sidecar_holds_a_stop_for_45_s),
		cmocka_unit_test(a_fault_of_the_sidecar_ends_a_begun_drain_only_when_no_work_leaves),
		cmocka_unit_test(a_refused_resignation_does_not_end_a_drain),
		cmocka_unit_test(the_process_is_read_at_once_when_its_hook_leaves),
		cmocka_unit_test(after_the_end_a_process_without_a_hook_is_read_until_its_port_closes),
		cmocka_unit_test(the_last_pod_drains_once_its_successor_joins),
		cmocka_unit_test(hold_does_not_extend_the_wait_for_a_successor),
		cmocka_unit_test(a_successor_that_crashes_gets_the_minute_of_a_starting_pod),
		cmocka_unit_test(a_successor_may_be_replaced_but_not_lost),
		cmocka_unit_test(a_successor_that_is_lost_just_before_the_deadline_is_no_timeout),
		cmocka_unit_test(only_a_terminating_pod_that_replicates_waits_for_a_successor),
		cmocka_unit_test(a_stuck_coordinator_is_let_go_after_a_minute),
		cmocka_unit_test(any_response_or_work_that_leaves_restarts_that_minute),
		cmocka_unit_test(an_unreachable_peer_does_not_restart_that_minute),
		cmocka_unit_test(the_successor_of_a_stuck_coordinator_gets_its_own_minute),
		cmocka_unit_test(a_request_keeps_waiting_for_a_stuck_coordinator),
		cmocka_unit_test(the_hook_does_not_wait_again_for_a_maintainer_that_a_request_found_stuck),
		cmocka_unit_test(a_classic_owner_is_not_asked_to_resign_beside_a_blocked_sink),
		cmocka_unit_test(the_look_at_the_sinks_delays_no_other_resignation),
		cmocka_unit_test(a_capture_that_has_just_won_an_election_does_not_stay_in_office),
		cmocka_unit_test(the_look_at_the_sinks_and_the_clock_share_their_lists),
		cmocka_unit_test(even_the_first_look_at_the_sinks_uses_no_peer),
		cmocka_unit_test(a_new_owner_does_not_await_a_list_that_hangs_at_the_former_owner),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
