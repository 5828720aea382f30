/* When the captures that could take the work count as gone, and when they do not. */
#include "base_test.h"
#include "core_script.h"

#include "core/shared_timing.h"

#define BOUND_MS 25000

/* Requests that TiCDC forwards hang on the dead coordinator. */
static void lose_peers(struct script *s)
{
	s->peers = (struct td_peer_probe){0};
	s->takes_ms[TD_REQUEST_PEERS] = TD_PROBE_MS;
	for (int kind = TD_REQUEST_CAPTURES; kind <= TD_REQUEST_MOVE; kind++)
		s->silent[kind] = true;
}

/* The lease of the dead coordinator has ended. */
static void lose_leader(struct script *s)
{
	for (int kind = TD_REQUEST_CAPTURES; kind <= TD_REQUEST_MOVE; kind++) {
		s->silent[kind] = false;
		s->fails[kind] = kind == TD_REQUEST_CAPTURES ? NULL : "election: no leader";
	}
	s->no_leader = true;
	s->others = (struct td_peers){.registered = true};
}

static void begin_drain(struct script *s, enum td_family family)
{
	script_begin(s, family);
	script_drain(s);
}

/* The local capture coordinates TiCDC. The other pod has no capture. */
static void begin_as_last_capture(struct script *s, struct td_peer_probe peers)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->status.is_coordinator = true;
	s->others = (struct td_peers){.registered = true, .coordinator = "mine", .starting = 1};
	s->peers = peers;
	script_delete(s);
}

static void the_drain_ends_in_every_state_and_family(void **state)
{
	static const struct {
		enum td_family family;
		enum td_core_state state;
		bool is_coordinator;
		int64_t left;
	} cases[] = {
		{TD_FAMILY_NATIVE, TD_STATE_IDENTIFYING, false, 10},
		{TD_FAMILY_NATIVE, TD_STATE_MOVING_OWNERSHIP, true, 10},
		{TD_FAMILY_NATIVE, TD_STATE_ASKING, false, 1},
		{TD_FAMILY_NATIVE, TD_STATE_MOVING, false, 10},
		{TD_FAMILY_CLASSIC, TD_STATE_MOVING, false, 10},
		{TD_FAMILY_MANAGED, TD_STATE_ASKING, false, 10},
		{TD_FAMILY_UNDRAINABLE, TD_STATE_HANDING_OFF, false, 0},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct script s;

		script_begin(&s, cases[i].family);
		s.status.is_coordinator = cases[i].is_coordinator;
		s.left = cases[i].left;
		script_delete(&s);
		script_until(&s, cases[i].state, 1000);
		lose_peers(&s);
		s.silent[TD_REQUEST_DRAIN] = cases[i].family != TD_FAMILY_MANAGED;
		assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, BOUND_MS), 12000, BOUND_MS);
	}
}

static void it_ends_sooner_when_ticdc_has_no_leader(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	lose_peers(&s);
	script_pass(&s, 4000);
	lose_leader(&s);
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, BOUND_MS), 4000, 14000);
	assert_false(s.last[TD_REQUEST_DRAIN].via_peer);
}

static void no_leader_is_no_reason_for_a_detour(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	lose_leader(&s);
	for (int i = 0; i < 100; i++) {
		script_pass(&s, 100);
		assert_false(s.last[TD_REQUEST_DRAIN].via_peer);
	}
}

static void a_live_peer_keeps_the_gate_shut(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	lose_peers(&s);
	s.peers.alive = true;
	script_pass(&s, 100000);
	lose_leader(&s);
	script_pass(&s, 18000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

static void a_peer_that_comes_back_in_time_keeps_the_gate_shut(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	for (int i = 0; i < 5; i++) {
		lose_peers(&s);
		script_pass(&s, 11000);
		s.peers.alive = true;
		script_pass(&s, 7000);
		assert_int_equal(s.core.state, TD_STATE_MOVING);
	}
}

static void a_coordinator_that_responds_is_a_live_peer(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	s.peers.alive = false;
	s.silent[TD_REQUEST_CAPTURES] = true;
	script_pass(&s, 50000);
	s.silent[TD_REQUEST_CAPTURES] = false;
	s.fails[TD_REQUEST_DRAIN] = "401";
	s.others.has_unresponsive = true;
	script_pass(&s, 50000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	assert_in_range(s.asked[TD_REQUEST_PEERS], 0, 3);
}

static void peers_that_are_only_listed_are_lost(void **state)
{
	struct script s;

	(void)state;
	begin_as_last_capture(&s, (struct td_peer_probe){0});
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 2};
	script_pass(&s, 40000);
	assert_int_equal(s.asked[TD_REQUEST_PEERS], 0);
	s.others.has_unresponsive = true;
	script_until(&s, TD_STATE_NOWHERE_TO_GO, BOUND_MS);
}

static void a_coordinator_resigns_only_for_a_peer_that_responds(void **state)
{
	static const enum td_family families[] = {TD_FAMILY_NATIVE, TD_FAMILY_CLASSIC, TD_FAMILY_UNDRAINABLE};

	(void)state;
	for (size_t i = 0; i < COUNT(families); i++) {
		struct script s;

		script_begin(&s, families[i]);
		s.status.is_coordinator = true;
		s.others = (struct td_peers){
			.registered = true, .coordinator = "mine", .available = 1, .has_unresponsive = true};
		s.peers = (struct td_peer_probe){.starting = true};
		script_delete(&s);
		script_pass(&s, 10000);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
		s.peers.alive = true; /* at its pod's IP: the name that it advertises may not resolve */
		script_pass(&s, 1500);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
	}
}

/* If the pod's own sidecar and a helper both asked, the second request would depose the new coordinator. */
static void the_writer_of_the_status_asks_for_the_resignation(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.status.is_coordinator = true;
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 1};
	s.goal.has_other_writer = true;
	script_delete(&s);
	script_pass(&s, 9000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	script_pass(&s, 1500); /* that writer may have died */
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

/* The local capture may have won an election that its last status does not show yet. */
static void the_drain_slot_is_not_freed_while_no_peer_responds(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	s.others.slot_pod_stays = s.others.has_unresponsive = true;
	s.peers = (struct td_peer_probe){.starting = true};
	script_delete(&s);
	script_pass(&s, 10000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	s.peers.alive = true;
	script_pass(&s, 2000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

/* A resignation is forwarded to the current coordinator, which may be the successor of a dead capture. */
static void no_resignation_is_requested_while_the_coordinator_is_unknown(void **state)
{
	struct script s;
	unsigned resignations;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.status.is_coordinator = true;
	(void)strcpy(s.others.coordinator, "mine");
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING_OWNERSHIP, 1000);
	s.silent[TD_REQUEST_STATUS] = s.silent[TD_REQUEST_COUNTS] = s.silent[TD_REQUEST_CAPTURES] = true;
	script_pass(&s, 6000);
	resignations = s.asked[TD_REQUEST_RESIGN];
	script_pass(&s, 20000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], resignations);
	s.silent[TD_REQUEST_CAPTURES] = false;
	script_pass(&s, 12000);
	assert_true(s.asked[TD_REQUEST_RESIGN] > resignations);
}

/* TiCDC lists a stopped capture for seconds. It counts as available once its address is silent. */
static void an_earlier_probe_does_not_vouch_for_a_capture_that_appears(void **state)
{
	struct script s;

	(void)state;
	begin_as_last_capture(&s, (struct td_peer_probe){.alive = true});
	for (int i = 0; i < 1000 && !s.asked[TD_REQUEST_PEERS]; i++)
		script_pass(&s, 10);
	assert_int_equal(s.asked[TD_REQUEST_PEERS], 1);
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 1, .has_unresponsive = true};
	s.peers.alive = false;
	s.takes_ms[TD_REQUEST_PEERS] = TD_PROBE_MS;
	script_until(&s, TD_STATE_NOWHERE_TO_GO, BOUND_MS);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

static void a_capture_that_replicates_waits_for_a_pod_that_is_starting(void **state)
{
	struct script s;

	(void)state;
	begin_as_last_capture(&s, (struct td_peer_probe){.starting = true});
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, 70000), 60000, 63000);
	begin_as_last_capture(&s, (struct td_peer_probe){0});
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, 70000), 12000, 15000);
}

static void a_successor_gets_its_time_after_a_long_drain_of_its_predecessor(void **state)
{
	struct script s;

	(void)state;
	begin_as_last_capture(&s, (struct td_peer_probe){.starting = true});
	s.goal.peers_terminating = 1;
	s.others.has_earlier_deadline = s.others.has_draining = true;
	script_want(&s);
	script_pass(&s, 100000);
	s.others.has_earlier_deadline = s.others.has_draining = false; /* its TiCDC has ended */
	script_pass(&s, 10000);
	s.goal.peers_terminating = 0;
	script_want(&s);
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, 70000), 60000, 63000);
}

static void a_draining_capture_waits_for_a_starting_pod_only_within_the_bound(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	lose_peers(&s);
	lose_leader(&s);
	s.peers.starting = true;
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, BOUND_MS), 12000, 19000);
}

/* A managed TiCDC does not know of the drain, so the capture can still coordinate. */
static void a_managed_capture_waits_for_a_pod_that_is_starting(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_MANAGED);
	s.others = (struct td_peers){.registered = true, .coordinator = "mine", .starting = 1};
	s.peers = (struct td_peer_probe){.starting = true};
	assert_in_range(script_until(&s, TD_STATE_NOWHERE_TO_GO, 80000), 60000, 80000);
}

static void work_that_leaves_shows_a_live_peer(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	s.counts.dispatchers = 100;
	lose_peers(&s);
	for (; s.counts.dispatchers > 80; s.counts.dispatchers--)
		script_pass(&s, 3000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	for (int i = 0; i < 8; i++, s.counts.dispatchers ^= 1) /* a table comes and goes */
		script_pass(&s, 1000);
	assert_int_equal(s.core.state, TD_STATE_NOWHERE_TO_GO);
}

static void an_empty_capture_is_proven_first(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	s.counts = (struct td_work_counts){0};
	lose_peers(&s);
	lose_leader(&s);
	script_until(&s, TD_STATE_EMPTY, 18000);
}

static void the_loss_is_remembered_when_the_sidecar_restarts(void **state)
{
	struct td_core_snapshot memory;
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	lose_peers(&s);
	script_pass(&s, 18000);
	td_core_snapshot(&s.core, &memory);
	td_core_init(&s.core, &memory, s.now_ms);
	for (int i = 0; i < TD_REQUEST_COUNT; i++)
		s.due_ms[i] = INT64_MAX;
	script_want(&s);
	script_until(&s, TD_STATE_NOWHERE_TO_GO, BOUND_MS - 18000);
}

static void a_pause_of_the_machine_is_no_time_without_peers(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	lose_peers(&s);
	for (; s.counts.dispatchers > 2; s.counts.dispatchers--) /* only this keeps the gate shut */
		script_pass(&s, 3000);
	s.now_ms += 60000;
	script_pass(&s, 10000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

/* ---- the sidecar itself is cut off ---- */

static void cut_off(struct script *s, bool is_cut_off)
{
	s->is_cut_off = is_cut_off;
	s->peers.alive = !is_cut_off;
	for (int kind = TD_REQUEST_STATUS; kind <= TD_REQUEST_MOVE; kind++)
		s->silent[kind] = is_cut_off;
}

static void a_remote_drain_concludes_nothing_while_it_is_cut_off(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	s.goal.is_remote = true;
	script_want(&s);
	cut_off(&s, true);
	script_pass(&s, 200000);
	cut_off(&s, false);
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 30000);
}

static void a_remote_drain_with_a_network_gives_up_on_a_silent_process(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	s.goal.is_remote = true;
	script_want(&s);
	cut_off(&s, true);
	s.is_cut_off = false;
	assert_in_range(script_until(&s, TD_STATE_UNRESPONSIVE, 80000), 60000, 80000);
}

static void the_gate_needs_no_api_server(void **state)
{
	struct script s;

	(void)state;
	begin_drain(&s, TD_FAMILY_NATIVE);
	cut_off(&s, true);
	script_until(&s, TD_STATE_UNRESPONSIVE, 80000);
	assert_int_equal(s.asked[TD_REQUEST_NETWORK], 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_drain_ends_in_every_state_and_family),
		cmocka_unit_test(it_ends_sooner_when_ticdc_has_no_leader),
		cmocka_unit_test(no_leader_is_no_reason_for_a_detour),
		cmocka_unit_test(a_live_peer_keeps_the_gate_shut),
		cmocka_unit_test(a_peer_that_comes_back_in_time_keeps_the_gate_shut),
		cmocka_unit_test(a_coordinator_that_responds_is_a_live_peer),
		cmocka_unit_test(peers_that_are_only_listed_are_lost),
		cmocka_unit_test(a_coordinator_resigns_only_for_a_peer_that_responds),
		cmocka_unit_test(the_writer_of_the_status_asks_for_the_resignation),
		cmocka_unit_test(the_drain_slot_is_not_freed_while_no_peer_responds),
		cmocka_unit_test(no_resignation_is_requested_while_the_coordinator_is_unknown),
		cmocka_unit_test(an_earlier_probe_does_not_vouch_for_a_capture_that_appears),
		cmocka_unit_test(a_capture_that_replicates_waits_for_a_pod_that_is_starting),
		cmocka_unit_test(a_draining_capture_waits_for_a_starting_pod_only_within_the_bound),
		cmocka_unit_test(a_successor_gets_its_time_after_a_long_drain_of_its_predecessor),
		cmocka_unit_test(work_that_leaves_shows_a_live_peer),
		cmocka_unit_test(an_empty_capture_is_proven_first),
		cmocka_unit_test(the_loss_is_remembered_when_the_sidecar_restarts),
		cmocka_unit_test(a_pause_of_the_machine_is_no_time_without_peers),
		cmocka_unit_test(a_remote_drain_concludes_nothing_while_it_is_cut_off),
		cmocka_unit_test(a_remote_drain_with_a_network_gives_up_on_a_silent_process),
		cmocka_unit_test(the_gate_needs_no_api_server),
		cmocka_unit_test(a_managed_capture_waits_for_a_pod_that_is_starting),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
