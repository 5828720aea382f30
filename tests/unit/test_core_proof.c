/* When a capture is proven empty: by a fresh empty read of its own process, and then a 0 from TiCDC that was asked for after it. */
#include "core_script.h"

#include "core/proof.h"
#include "core/timing.h"

/* Work is gone; TiCDC says 0; the event broker's gauge is as given, and has not moved. */
static void begin_empty(struct script *s, enum td_family family, uint32_t brokers)
{
	script_begin(s, family);
	s->counts.brokers = brokers;
	script_drain(s);
	script_leave_nothing(s);
	s->counts.brokers = brokers;
}

static void a_read_and_then_a_zero_prove(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 11);
	script_pass(&s, 3000);
	assert_false(script_is_empty(&s));
	s.counts.brokers = 0;
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 1000), 10, 600);
	assert_true(script_is_empty(&s));
}

static void a_zero_that_was_asked_for_before_the_read_proves_nothing(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.left = 0; /* TiCDC does not count what is here */
	s.status.liveness = TD_STOPPING;
	script_pass(&s, 1100);
	s.silent[TD_REQUEST_DRAIN] = true;
	script_leave_nothing(&s);
	script_pass(&s, 10000);
	assert_false(script_is_empty(&s));
}

static void a_zero_without_stopping_proves_nothing(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 11);
	s.counts.brokers = 0;
	s.status.liveness = TD_DRAINING; /* nothing was done */
	script_pass(&s, 10000);
	assert_false(script_is_empty(&s));
}

static void an_error_is_no_zero(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 11);
	s.counts.brokers = 0;
	s.fails[TD_REQUEST_COUNTS] = "500";
	script_pass(&s, 60000);
	assert_false(script_is_empty(&s));
	s.fails[TD_REQUEST_COUNTS] = NULL;
	s.fails[TD_REQUEST_DRAIN] = "500";
	script_pass(&s, 10000);
	assert_false(script_is_empty(&s));
}

static void a_trigger_is_work(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 11);
	s.counts = (struct td_work_counts){.triggers = 1};
	script_pass(&s, 10000);
	assert_false(script_is_empty(&s));
}

static void a_zero_that_was_long_on_its_way_proves_nothing(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 11);
	s.counts.brokers = 0;
	s.takes_ms[TD_REQUEST_DRAIN] = 2500;
	script_pass(&s, 10000);
	assert_false(script_is_empty(&s));
}

/* ---- the event broker: its gauge is as old as 5 s ---- */

static void a_zero_of_the_broker_may_be_old(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 0);
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 10000), 5000, 7000);
}

/* The last read before the drain was empty. What came and went in between nobody has seen. */
static void a_new_drain_waits_for_the_broker_anew(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.counts = (struct td_work_counts){0};
	s.left = 1;
	script_delete(&s);
	script_pass(&s, 5000);
	s.status.liveness = TD_STOPPING;
	s.left = 0;
	script_until(&s, TD_STATE_MOVING, 2000);
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 10000), 5000, 7000);
}

/* Its entries are waited for unless it is known that nobody reads them. */
static void a_broker_that_nobody_else_reads_through_is_not_waited_for(void **state)
{
	static const struct {
		bool shares_data;
		const char *fails;
		int64_t least_ms, most_ms;
	} cases[] = {{false, NULL, 10, 1600}, {true, NULL, 14500, 16500}, {false, "404", 14500, 16500}};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct script s;

		script_begin(&s, TD_FAMILY_NATIVE);
		s.shares_data = cases[i].shares_data;
		s.fails[TD_REQUEST_SHARING] = cases[i].fails;
		script_drain(&s);
		script_leave_nothing(&s);
		s.counts.brokers = 11;
		assert_in_range(script_until(&s, TD_STATE_EMPTY, 20000), cases[i].least_ms, cases[i].most_ms);
	}
}

/* It may be set up otherwise. */
static void another_process_may_share_its_data(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.shares_data = false;
	script_drain(&s);
	(void)strcpy(s.status.id, "another");
	s.silent[TD_REQUEST_SHARING] = true;
	script_pass(&s, 2000);
	script_delete(&s);
	script_leave_nothing(&s);
	s.counts.brokers = 11;
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 20000), 10000, 20000);
}

static void a_rise_of_the_broker_starts_anew(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 0);
	script_pass(&s, 4000);
	s.counts.brokers = 1; /* somebody reads through it */
	script_pass(&s, 600);
	s.counts.brokers = 0;
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 2000), 10, 600); /* and has gone: that was seen */
}

static void new_entries_of_the_broker_are_waited_for_anew(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 1);
	script_pass(&s, 10000);
	s.counts.brokers = 2;
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 20000), 14500, 16500);
}

static void broker_entries_that_stay_are_waited_for_15_seconds(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 1);
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 20000), 14500, 16500);
}

/* Wherever TiCDC's 5 s begin: the budget is 3.0 s on average, 5.5 s at worst. */
static void proof_comes_within_a_refresh_and_half_a_second(void **state)
{
	int64_t sum_ms = 0;

	(void)state;
	for (int refresh_ms = 50; refresh_ms <= 5000; refresh_ms += 50) {
		struct script s;
		int64_t took_ms;

		begin_empty(&s, TD_FAMILY_NATIVE, 11);
		s.now_ms += refresh_ms * 7 % 1000; /* reads are at any distance from the end of the work, too */
		script_begin(&s, TD_FAMILY_NATIVE);
		script_drain(&s);
		script_pass(&s, refresh_ms * 7 % 1000);
		script_leave_nothing(&s);
		s.counts.brokers = 11;
		script_pass(&s, refresh_ms);
		s.counts.brokers = 0;
		took_ms = refresh_ms + script_until(&s, TD_STATE_EMPTY, 1000);
		assert_true(took_ms <= 5550);
		sum_ms += took_ms;
	}
	assert_true(sum_ms / 100 <= 3000);
}

/* ---- TiCDC's 0 that never comes ---- */

static void fifteen_seconds_of_empty_reads_prove(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 0);
	s.left = 1; /* a changefeed that waits for a retry, counted for ever */
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 20000), 14500, 16500);
	assert_true(script_is_empty(&s));
}

/* The last of them lay about while the machine stood still. */
static void a_read_of_before_a_pause_proves_nothing(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 0);
	s.left = 1;
	script_pass(&s, 14600);
	s.takes_ms[TD_REQUEST_COUNTS] = 1000;
	script_pass(&s, 600);
	s.counts.dispatchers = 1;
	s.now_ms += 60000;
	for (int i = 0; i < 100; i++) {
		script_pass(&s, 100);
		assert_false(script_is_empty(&s));
	}
}

static void work_in_between_begins_the_fifteen_seconds_anew(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 0);
	s.left = 1;
	script_pass(&s, 10000);
	s.counts.dispatchers = 1;
	script_until(&s, TD_STATE_MOVING, 1000);
	s.counts.dispatchers = 0;
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 20000), 14500, 18000);
}

static void fifteen_seconds_without_reads_do_not(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 11);
	s.counts.brokers = 0;
	s.left = 1;
	script_pass(&s, 2000);
	s.fails[TD_REQUEST_COUNTS] = "500";
	for (int i = 0; i < 60; i++) {
		script_pass(&s, 1000);
		assert_false(script_is_empty(&s));
	}
}

/* ---- the classic family ---- */

static void classic_process_is_read_twice(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	script_leave_nothing(&s); /* it never held anything, so TiCDC does not mark it */
	script_delete(&s);
	script_until(&s, TD_STATE_EMPTY, 2000);
	assert_true(s.asked[TD_REQUEST_COUNTS] >= 3); /* the first read tells what there is to move */
	assert_true(s.asked_ms[TD_REQUEST_DRAIN] >= s.asked_ms[TD_REQUEST_COUNTS]);
}

/* A new owner counts changefeeds until it is initialized. Then it says 0, and places all tables. */
static void tables_that_follow_the_first_zero_are_seen(void **state)
{
	(void)state;
	for (int64_t wait_ms = 1000; wait_ms < 14900; wait_ms += 330) {
		struct script s;

		script_begin(&s, TD_FAMILY_CLASSIC);
		s.counts.dispatchers = 0;
		script_delete(&s);
		script_pass(&s, wait_ms);
		s.left = 0;
		for (int i = 0; i < 300; i++) {
			s.counts.dispatchers = i < 90 ? 0 : 600;
			script_pass(&s, 10);
			assert_false(s.core.remaining == 0 && script_is_empty(&s));
		}
	}
}

/* A table may have been on its way to the capture when its drain began. */
static void a_marked_classic_process_is_read_twice_beside_another_drain(void **state)
{
	struct script s;
	bool *const signs[] = {&s.core.peers.has_marked, &s.core.peers.has_contender, &s.core.peers.has_terminating};

	(void)state;
	for (size_t sign = 0; sign < sizeof(signs) / sizeof(signs[0]); sign++) {
		begin_empty(&s, TD_FAMILY_CLASSIC, 0);
		*signs[sign] = true;
		s.others = s.core.peers;
		script_until(&s, TD_STATE_PROVING, 2000);
		s.counts.dispatchers = 1;
		for (int i = 0; i < 200; i++) {
			script_pass(&s, 10);
			assert_false(script_is_empty(&s));
		}
	}
}

static void the_only_marked_classic_process_needs_one_read_and_a_zero(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_CLASSIC, 0);
	script_until(&s, TD_STATE_PROVING, 2000);
	script_until(&s, TD_STATE_EMPTY, 50);
	assert_true(s.asked_ms[TD_REQUEST_DRAIN] > s.asked_ms[TD_REQUEST_COUNTS]);
}

/* Four changefeeds each move their last five tables. */
static void the_end_of_a_classic_last_batch_is_seen_at_once(void **state)
{
	struct script s;

	(void)state;
	for (int64_t batch_ms = 0; batch_ms < 500; batch_ms += 100) {
		script_begin(&s, TD_FAMILY_CLASSIC);
		s.left = s.counts.dispatchers = 60;
		script_drain(&s);
		script_pass(&s, 2000);
		s.left = s.counts.dispatchers = 20;
		script_pass(&s, 1000 + batch_ms);
		script_leave_nothing(&s);
		script_until(&s, TD_STATE_EMPTY, POLL_FAST_MS + 50);
	}
}

static void classic_zero_without_an_empty_read_proves_nothing(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.left = 0;
	script_delete(&s);
	script_pass(&s, 60000);
	assert_false(script_is_empty(&s));
}

/* ---- how long it counts ---- */

static void a_proof_lasts_two_seconds_and_is_made_anew(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 11);
	s.counts.brokers = 0;
	script_until(&s, TD_STATE_EMPTY, 1000);
	assert_false(td_core_has_valid_proof(&s.core, s.now_ms + TD_PROOF_VALID_MS));
	s.goal.hook_waits = false;
	td_core_set_desired(&s.core, &s.goal, s.now_ms);
	assert_false(script_is_empty(&s));
	s.goal.hook_waits = true;
	td_core_set_desired(&s.core, &s.goal, s.now_ms);
	s.silent[TD_REQUEST_COUNTS] = true;
	script_pass(&s, TD_PROOF_VALID_MS);
	assert_false(script_is_empty(&s));
	script_pass(&s, 5000);
	assert_false(script_is_empty(&s));
}

static void work_that_comes_back_after_the_proof_is_seen(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 11);
	s.counts.brokers = 0;
	script_until(&s, TD_STATE_EMPTY, 1000);
	s.counts.dispatchers = 1;
	s.left = 1;
	script_until(&s, TD_STATE_MOVING, 3000);
	script_pass(&s, 5000);
	assert_false(script_is_empty(&s));
}

static void an_old_proof_opens_nothing_for_a_hook_that_comes_later(void **state)
{
	struct script s;

	(void)state;
	begin_empty(&s, TD_FAMILY_NATIVE, 11);
	s.goal.hook_waits = false; /* the kubelet is away */
	script_want(&s);
	s.counts.brokers = 0;
	script_until(&s, TD_STATE_DRAINED, 1000);
	s.goal.hook_waits = true;
	s.silent[TD_REQUEST_COUNTS] = true;
	script_want(&s);
	script_pass(&s, 5000);
	assert_false(script_is_empty(&s));
	s.silent[TD_REQUEST_COUNTS] = false;
}

static void metrics_that_take_eleven_seconds_are_read_all_the_same(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.takes_ms[TD_REQUEST_COUNTS] = 11000;
	script_drain(&s);
	script_pass(&s, 20000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 50000);
}

static void any_kind_of_work_keeps_a_capture_from_being_empty(void **state)
{
	static const struct td_work_counts none, brokers = {.brokers = 1},
						 works[] = {{.maintainers = 1}, {.dispatchers = 1}, {.triggers = 1}};

	(void)state;
	assert_false(td_work_counts_nonzero(&none) || td_work_counts_nonzero(&brokers));
	for (size_t i = 0; i < sizeof(works) / sizeof(works[0]); i++)
		assert_true(td_work_counts_nonzero(&works[i]));
}

/* TiCDC has responded 0 for long, but after an error the next 0 may be a new owner's, which has yet to place tables. */
static void a_zero_after_an_error_waits_for_tables_that_are_being_placed(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.left = 0;
	script_delete(&s);
	script_pass(&s, 3000);
	s.fails[TD_REQUEST_DRAIN] = "election: no leader";
	script_pass(&s, 1000);
	s.counts.dispatchers = 0;
	script_pass(&s, 3000);
	s.fails[TD_REQUEST_DRAIN] = NULL;
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 3000), 1000, 3000);
}

static void a_late_read_with_work_voids_the_proof(void **state)
{
	struct td_response read;
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	read = s.answers[TD_REQUEST_COUNTS];
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 10000);
	td_core_handle_response(&s.core, &read, s.now_ms);
	assert_false(script_is_empty(&s));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_kind_of_work_keeps_a_capture_from_being_empty),
		cmocka_unit_test(a_read_and_then_a_zero_prove),
		cmocka_unit_test(a_zero_that_was_asked_for_before_the_read_proves_nothing),
		cmocka_unit_test(a_zero_without_stopping_proves_nothing),
		cmocka_unit_test(an_error_is_no_zero),
		cmocka_unit_test(a_trigger_is_work),
		cmocka_unit_test(a_zero_that_was_long_on_its_way_proves_nothing),
		cmocka_unit_test(a_zero_of_the_broker_may_be_old),
		cmocka_unit_test(a_new_drain_waits_for_the_broker_anew),
		cmocka_unit_test(a_broker_that_nobody_else_reads_through_is_not_waited_for),
		cmocka_unit_test(another_process_may_share_its_data),
		cmocka_unit_test(a_rise_of_the_broker_starts_anew),
		cmocka_unit_test(new_entries_of_the_broker_are_waited_for_anew),
		cmocka_unit_test(broker_entries_that_stay_are_waited_for_15_seconds),
		cmocka_unit_test(proof_comes_within_a_refresh_and_half_a_second),
		cmocka_unit_test(fifteen_seconds_of_empty_reads_prove),
		cmocka_unit_test(a_read_of_before_a_pause_proves_nothing),
		cmocka_unit_test(work_in_between_begins_the_fifteen_seconds_anew),
		cmocka_unit_test(fifteen_seconds_without_reads_do_not),
		cmocka_unit_test(classic_process_is_read_twice),
		cmocka_unit_test(classic_zero_without_an_empty_read_proves_nothing),
		cmocka_unit_test(a_proof_lasts_two_seconds_and_is_made_anew),
		cmocka_unit_test(work_that_comes_back_after_the_proof_is_seen),
		cmocka_unit_test(an_old_proof_opens_nothing_for_a_hook_that_comes_later),
		cmocka_unit_test(metrics_that_take_eleven_seconds_are_read_all_the_same),
		cmocka_unit_test(tables_that_follow_the_first_zero_are_seen),
		cmocka_unit_test(a_marked_classic_process_is_read_twice_beside_another_drain),
		cmocka_unit_test(the_only_marked_classic_process_needs_one_read_and_a_zero),
		cmocka_unit_test(the_end_of_a_classic_last_batch_is_seen_at_once),
		cmocka_unit_test(a_zero_after_an_error_waits_for_tables_that_are_being_placed),
		cmocka_unit_test(a_late_read_with_work_voids_the_proof),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
