/* How a drain goes if TiCDC has renamed a metric, and that a metric which is merely unused changes nothing. */
#include "core_script.h"

#include "messages/drain_status.h"

static const enum td_family families[] = {TD_FAMILY_CLASSIC, TD_FAMILY_NATIVE};
#define FAMILIES_END (families + sizeof(families) / sizeof(families[0]))

/* The metric of tables is absent, and no other metric contradicts that. */
static void begin_without_tables(struct script *s, enum td_family family)
{
	script_begin(s, family);
	s->counts = (struct td_work_counts){0};
	s->gaps.absent = TD_METRIC_TABLES;
	s->health.is_classic = family == TD_FAMILY_CLASSIC;
	s->states.has_any = true;
	s->shares_data = false;
}

static void begin_drain(struct script *s, int64_t left)
{
	s->left = left;
	script_delete(s);
	script_pass(s, 300);
	s->status.liveness = TD_DRAINING;
	script_pass(s, 2000);
}

static void expect_message(const struct script *s, const char *part)
{
	struct td_drain_status status;

	td_drain_status_compute(&s->core, "pod", (const char *const[]){NULL}, s->now_ms, &status);
	if (!strstr(status.message, part))
		fail_msg("\"%s\" lacks \"%s\"", status.message, part);
}

static void a_drain_waits_while_the_count_falls(void **state)
{
	struct script s;

	(void)state;
	for (const enum td_family *family = families; family < FAMILIES_END; family++) {
		begin_without_tables(&s, *family);
		begin_drain(&s, 200);
		for (; s.left > 0; s.left -= 50) {
			script_pass(&s, 50000);
			assert_int_equal(s.core.state, TD_STATE_MOVING);
			assert_int_equal(s.core.counts.dispatchers, s.left);
		}
		script_leave_nothing(&s);
		script_until(&s, TD_STATE_EMPTY, 4000);
		expect_message(&s, "pod is empty: it has no changefeeds or tables");
		expect_message(&s, *family == TD_FAMILY_CLASSIC ? "(ticdc_processor_num_of_tables)"
								: "(ticdc_dispatchermanager_table_dispatcher_count)");
	}
}

static void a_count_that_rests_for_a_minute_ends_the_drain(void **state)
{
	struct script s;

	(void)state;
	for (const enum td_family *family = families; family < FAMILIES_END; family++) {
		for (int64_t left = 1; left <= 2; left++) {
			begin_without_tables(&s, *family);
			begin_drain(&s, left);
			assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 80000), 57000, 72000);
			assert_int_equal(s.core.proof.proven_ms, 0);
			expect_message(&s, "has not fallen for a minute. Metrics are missing in pod");
		}
	}
}

static void a_metric_that_was_seen_is_not_missing(void **state)
{
	struct script s;

	(void)state;
	for (const enum td_family *family = families; family < FAMILIES_END; family++) {
		begin_without_tables(&s, *family);
		s.gaps.absent = 0;
		s.states.has_normal = true;
		begin_drain(&s, 5);
		s.gaps.absent = TD_METRIC_TABLES;
		assert_in_range(script_until(&s, TD_STATE_EMPTY, 20000), 12000, 16000);
		assert_int_equal(s.core.metrics.missing, 0);
	}
}

static int64_t time_empty_drain(enum td_family family, unsigned absent)
{
	struct script s;
	int64_t took_ms;

	begin_without_tables(&s, family);
	s.gaps.absent = absent;
	if (family == TD_FAMILY_NATIVE)
		begin_drain(&s, 1);
	else
		script_delete(&s);
	script_leave_nothing(&s);
	took_ms = script_until(&s, TD_STATE_EMPTY, 5000);
	assert_int_equal(s.core.metrics.missing, 0);
	return took_ms;
}

static void a_pod_that_never_had_work_is_drained_as_quickly(void **state)
{
	(void)state;
	for (const enum td_family *family = families; family < FAMILIES_END; family++)
		assert_in_range(time_empty_drain(*family, ~0U), 0, time_empty_drain(*family, 0) + 20);
}

static void a_queued_count_is_no_work(void **state)
{
	struct script s;

	(void)state;
	begin_without_tables(&s, TD_FAMILY_NATIVE);
	s.left = 1;
	script_delete(&s);
	script_until(&s, TD_STATE_EMPTY, 25000);
}

static void a_queued_drain_beside_a_running_changefeed_keeps_waiting(void **state)
{
	struct script s;

	(void)state;
	begin_without_tables(&s, TD_FAMILY_NATIVE);
	s.states.has_normal = true;
	s.left = 1;
	script_delete(&s);
	script_pass(&s, 200000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
}

static void a_zero_that_is_known_to_come_early_proves_nothing(void **state)
{
	struct script s;

	(void)state;
	for (const enum td_family *family = families; family < FAMILIES_END; family++) {
		/* An older build makes the new architecture respond 0, and a classic TiCDC leaves a warning out. */
		begin_without_tables(&s, *family);
		s.gaps.missing = TD_METRIC_TABLES;
		s.states.has_warning = *family == TD_FAMILY_CLASSIC;
		s.left = 0;
		script_delete(&s);
		script_until(&s, TD_STATE_UNDRAINABLE, 70000);
		assert_int_equal(s.core.proof.proven_ms, 0);
	}
}

static void a_classic_zero_proves_nothing_without_a_list_of_changefeeds(void **state)
{
	struct script s;

	(void)state;
	for (int list_fails = 0; list_fails <= 1; list_fails++) {
		begin_without_tables(&s, TD_FAMILY_CLASSIC);
		s.gaps.missing = TD_METRIC_TABLES;
		s.states.has_any = list_fails;
		s.fails[TD_REQUEST_CHECKPOINTS] = list_fails ? "500" : NULL;
		s.left = 0;
		script_delete(&s);
		script_until(&s, TD_STATE_UNDRAINABLE, 75000);
		assert_int_equal(s.core.proof.proven_ms, 0);
	}
}

static void a_classic_pod_beside_a_mark_that_stays_waits_only_a_minute(void **state)
{
	struct script s;

	(void)state;
	begin_without_tables(&s, TD_FAMILY_CLASSIC);
	s.gaps.missing = TD_METRIC_TABLES;
	s.others.has_marked = true;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 80000), 60000, 65000);
	expect_message(&s, "cannot count its work while another pod is drained");
}

static void a_pod_without_a_destination_is_not_proven_empty(void **state)
{
	struct script s;

	(void)state;
	for (const enum td_family *family = families; family < FAMILIES_END; family++) {
		begin_without_tables(&s, *family);
		s.states.has_normal = true;
		s.others.available = 0;
		s.others.starting = true;
		script_delete(&s);
		script_until(&s, TD_STATE_NOWHERE_TO_GO, 70000);
		assert_int_equal(s.core.proof.proven_ms, 0);
		expect_message(&s, "Metrics are missing");
	}
}

static void an_owner_that_does_not_resign_is_not_proven_empty(void **state)
{
	struct script s;

	(void)state;
	begin_without_tables(&s, TD_FAMILY_CLASSIC);
	s.states.has_normal = true;
	s.status.is_coordinator = true;
	strcpy(s.others.coordinator, "mine");
	s.blocked_changefeed = "default/kafka";
	script_delete(&s);
	script_pass(&s, 30000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	assert_int_equal(s.core.proof.proven_ms, 0);
}

static void a_maintainer_may_outlast_its_witness(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.gaps = (struct td_metric_gaps){TD_METRIC_MAINTAINERS, TD_METRIC_MAINTAINERS};
	begin_drain(&s, 1);
	s.counts = (struct td_work_counts){0};
	s.gaps.missing = 0;
	script_until(&s, TD_STATE_UNDRAINABLE, 65000);
	expect_message(&s, "(ticdc_changefeed_maintainer_counter)");
}

static void a_proof_outlasts_failing_requests(void **state)
{
	struct script s;

	(void)state;
	begin_without_tables(&s, TD_FAMILY_NATIVE);
	begin_drain(&s, 20);
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 4000);
	s.goal.hook_waits = false;
	script_want(&s);
	s.fails[TD_REQUEST_DRAIN] = "500";
	script_pass(&s, 30000);
	assert_int_equal(s.core.state, TD_STATE_DRAINED);
}

static void a_dry_run_warns_without_a_drain_request(void **state)
{
	struct script s;

	(void)state;
	for (const enum td_family *family = families; family < FAMILIES_END; family++) {
		for (int runs = 0; runs <= 1; runs++) {
			begin_without_tables(&s, *family);
			s.states.has_normal = runs;
			s.takes_ms[TD_REQUEST_CHECKPOINTS] = 200;
			s.goal.dry_run = true;
			s.goal.since_ms = s.now_ms;
			script_want(&s);
			script_until(&s, TD_STATE_DRY_RUN, 5000);
			assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
			expect_message(&s, runs ? "an unknown amount of work" : "has no work");
			assert_int_equal(s.core.metrics.missing, runs ? TD_METRIC_TABLES : 0);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_drain_waits_while_the_count_falls),
		cmocka_unit_test(a_count_that_rests_for_a_minute_ends_the_drain),
		cmocka_unit_test(a_metric_that_was_seen_is_not_missing),
		cmocka_unit_test(a_pod_that_never_had_work_is_drained_as_quickly),
		cmocka_unit_test(a_queued_count_is_no_work),
		cmocka_unit_test(a_queued_drain_beside_a_running_changefeed_keeps_waiting),
		cmocka_unit_test(a_zero_that_is_known_to_come_early_proves_nothing),
		cmocka_unit_test(a_classic_zero_proves_nothing_without_a_list_of_changefeeds),
		cmocka_unit_test(a_classic_pod_beside_a_mark_that_stays_waits_only_a_minute),
		cmocka_unit_test(a_pod_without_a_destination_is_not_proven_empty),
		cmocka_unit_test(an_owner_that_does_not_resign_is_not_proven_empty),
		cmocka_unit_test(a_maintainer_may_outlast_its_witness),
		cmocka_unit_test(a_proof_outlasts_failing_requests),
		cmocka_unit_test(a_dry_run_warns_without_a_drain_request),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
