/* What a report says beside a stall, in its message and in the condition ChangefeedStalled. */
#include "core_script.h"

#include "api/drainrequest.h"
#include "api/drainrequest_status.h"
#include "core/shared_timing.h"
#include "base_test.h"
#include "messages/drain_phrases.h"
#include "messages/drain_status.h"

#define ORDERS "default/orders"
/* TiCDC allows 128 bytes for a changefeed's name, and a StatefulSet 63 for a pod's. */
#define LONG_POD "a-stateful-set-whose-name-is-as-long-as-its-pods-labels-allow-1"
/* NOLINTBEGIN(bugprone-suspicious-missing-comma): LONG_NAME joins its parts on purpose. */
#define LONG_NAME "default/" LONG_POD "-a" LONG_POD

static struct td_drain_status status;

static void compute_status(const struct script *s)
{
	static const char *const no_changefeeds[] = {NULL};

	td_drain_status_compute(&s->core, LONG_POD, no_changefeeds, s->now_ms, &status);
}

static void delete_pod(struct script *s, int64_t span_ms)
{
	script_delete(s);
	script_pass(s, span_ms);
	compute_status(s);
}

static void begin_dry_run(struct script *s, enum td_family family, struct found found)
{
	script_begin(s, family);
	s->found = found;
	s->goal = (struct td_desired){.dry_run = true, .since_ms = s->now_ms};
	script_want(s);
}

/* Returns where the message has these words, which it must have. */
static const char *expect(const char *words)
{
	const char *place = strstr(status.message, words);

	if (!place)
		fail_msg("\"%s\" lacks \"%s\"", status.message, words);
	return place;
}

/* Writes the report, and reads it as another daemon does. */
static struct td_drainrequest read_report(const struct script *s)
{
	const struct td_drainrequest_status_input input = {.pod = LONG_POD,
							   .pod_uid = "u",
							   .namespace_ = "ns",
							   .selector = "app=ticdc",
							   .core = &s->core,
							   .status = &status};
	json_t *patch = td_drainrequest_status_patch(&input);
	struct td_drainrequest report = {0};

	(void)json_object_set_new(patch, "spec", json_pack("{s:s}", "podName", LONG_POD));
	td_drainrequest_from_json(patch, &report);
	json_decref(patch);
	return report;
}

static bool reports_stall(const struct script *s)
{
	return read_report(s).has_stall;
}

static void a_guarded_drain_names_the_changefeed_and_advises_no_deletion(void **state)
{
	static const struct {
		struct found found;
		const char *says;
	} cases[] = {
		{{.by[TD_RULE_MOVES] = ORDERS, .by[TD_RULE_LAG] = ORDERS}, ORDERS " has unfinished moves"},
		{{OWN_STILL(ORDERS)}, ORDERS " stands still in this pod"},
		{{STILL(ORDERS)}, ORDERS " stands still, so"},
		{{OWN_STILL("default/search"), STALL(ORDERS)}, ORDERS " stands still, so"},
	};
	struct script s;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		s.found = cases[i].found;
		s.goal.waits_for_hopeless = true;
		s.goal.peers_terminating = 1;
		s.others.has_terminating = true;
		delete_pod(&s, 5000);
		expect(cases[i].says);
		expect(TD_PAUSE_ADVICE);
		assert_null(strstr(status.message, "delete"));
		assert_string_equal(read_report(&s).awaited_changefeed, ORDERS);
		assert_int_equal(reports_stall(&s), s.found.by[TD_RULE_STALL] != NULL);
	}
}

static void a_short_wait_for_moves_that_keep_up_is_no_alarm(void **)
{
	struct script s;

	script_begin(&s, TD_FAMILY_NATIVE);
	s.found = (struct found){.by[TD_RULE_MOVES] = ORDERS};
	delete_pod(&s, 5000);
	expect("waits for TiCDC to finish moving tables of changefeed " ORDERS);
	assert_null(strstr(status.message, "lose rows"));
	assert_string_equal(read_report(&s).awaited_changefeed, ORDERS);
	script_pass(&s, 26000);
	compute_status(&s);
	expect(ORDERS " has unfinished moves");
}

static void a_release_names_the_changefeed_and_the_safe_order_before_the_abort(void **state)
{
	static const struct {
		struct found found;
		struct td_capture_health health;
		const char *says;
	} cases[] = {
		{.found = {OWN_STALL(LONG_NAME)}, .says = LONG_NAME " has stalled in this pod"},
		{.found = {.by[TD_RULE_MOVES] = LONG_NAME, STALL(LONG_NAME)}, .says = LONG_NAME " has stalled, so a drain"},
		{.health = {.slowest = LONG_NAME, .added_lag_ms = TD_STALL_MS, .has_added_lag_here = true},
		 .says = LONG_NAME " grew by 70 s"},
	};
	struct script s;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		s.found = cases[i].found;
		s.health = cases[i].health;
		delete_pod(&s, 5000);
		expect(cases[i].says);
		expect(TD_PAUSE_ADVICE);
		assert_true(expect(TD_SAFE_ORDER) < expect(TD_ABORT_TICDC));
		assert_true(reports_stall(&s));
	}
}

static void failing_lists_are_named_and_classic_needs_no_safe_order(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.fails[TD_REQUEST_CHECKPOINTS] = "500";
	delete_pod(&s, 80000);
	expect("TiCDC does not list its changefeeds");
	assert_null(strstr(status.message, TD_SAFE_ORDER));
	assert_true(reports_stall(&s));
}

static void a_waiting_pod_names_the_pod_that_must_stop_first(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.found = (struct found){.by[TD_RULE_MOVES] = LONG_NAME, STALL(LONG_NAME)};
	s.others.first_to_stop = (struct td_first_to_stop){TD_PRECEDENCE_STILL, "ticdc-2"};
	s.goal.peers_terminating = 1;
	s.others.has_terminating = true;
	delete_pod(&s, 5000);
	expect("ticdc-2 must stop before this pod");
}

static void a_timeout_beside_a_stall_does_not_blame_the_time(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.found = (struct found){OWN_STILL(ORDERS)};
	s.goal.peers_terminating = 1;
	s.others.has_terminating = true;
	s.goal.deadline_ms = s.now_ms + 4000;
	delete_pod(&s, 5000);
	assert_int_equal(s.core.ending, TD_ENDING_DEADLINE);
	expect(ORDERS " stands still");
	assert_int_equal(status.obstacle, TD_OBSTACLE_NONE);
	assert_string_equal(read_report(&s).awaited_changefeed, "");
}

static void a_drain_beside_a_ddl_names_it_although_the_changefeed_stands_still(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.found = (struct found){.by[TD_RULE_DDL] = ORDERS, STILL(ORDERS)};
	s.goal.peers_terminating = 1;
	s.others.has_terminating = true;
	delete_pod(&s, 5000);
	expect(ORDERS " is replicating a DDL");
	expect("waits for a gap between its DDLs");
}

static void a_release_without_a_stall_names_what_has_withheld_the_drain(void **state)
{
	static const struct {
		enum td_rule rule;
		const char *says;
	} cases[] = {
		{TD_RULE_DDL, LONG_NAME " is replicating a DDL"},
		{TD_RULE_OWN_STILL, LONG_NAME " stands still"},
		{TD_RULE_STILL, LONG_NAME " stands still"},
	};
	struct script s;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		s.found.by[cases[i].rule] = LONG_NAME;
		s.goal.peers_terminating = 1;
		s.others.has_terminating = true;
		delete_pod(&s, 75000);
		expect("stops UNDRAINED");
		expect(cases[i].says);
		expect(TD_ABORT_TICDC);
		assert_false(reports_stall(&s));
	}
}

static void a_dry_run_names_the_changefeed_that_would_hold_a_request(void **state)
{
	static const struct found risks[] = {
		{.by[TD_RULE_MOVES] = ORDERS}, {.by[TD_RULE_DDL] = ORDERS}, {OWN_STILL(ORDERS)}, {STALL(ORDERS)}};
	struct script s;

	(void)state;
	for (size_t i = 0; i < COUNT(risks); i++) {
		begin_dry_run(&s, TD_FAMILY_NATIVE, risks[i]);
		assert_in_range(script_until(&s, TD_STATE_DRY_RUN, 11000), 10000, 10100);
		compute_status(&s);
		expect("a drain would move");
		expect("A request or a rollout would have to wait. Changefeed " ORDERS);
		assert_false(status.is_fault);
		assert_string_equal(read_report(&s).awaited_changefeed, ORDERS);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	}
}

static void a_dry_run_names_no_risk_that_passes(void **state)
{
	struct script s;

	(void)state;
	begin_dry_run(&s, TD_FAMILY_NATIVE, (struct found){STILL(ORDERS)});
	script_pass(&s, 3000);
	s.found = (struct found){0};
	script_until(&s, TD_STATE_DRY_RUN, 1100);
	compute_status(&s);
	assert_null(strstr(status.message, ORDERS));
}

static void a_classic_dry_run_names_only_a_stall(void **state)
{
	struct script s;

	(void)state;
	begin_dry_run(&s, TD_FAMILY_CLASSIC, (struct found){STILL(ORDERS)});
	script_pass(&s, 11000);
	s.found = (struct found){STALL(ORDERS)};
	script_until(&s, TD_STATE_DRY_RUN, 1100);
	compute_status(&s);
	expect("Changefeed " ORDERS " is stalled");
	assert_string_equal(read_report(&s).awaited_changefeed, ORDERS);

	begin_dry_run(&s, TD_FAMILY_CLASSIC, (struct found){STILL(ORDERS)});
	script_until(&s, TD_STATE_DRY_RUN, 15100);
	compute_status(&s);
	assert_null(strstr(status.message, ORDERS));

	begin_dry_run(&s, TD_FAMILY_CLASSIC, (struct found){0});
	script_until(&s, TD_STATE_DRY_RUN, 100);
	assert_int_equal(s.asked[TD_REQUEST_CHECKPOINTS], 1);
}

static void a_classic_dry_run_without_a_list_rules_out_no_stall(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_CLASSIC);
	s.fails[TD_REQUEST_CHECKPOINTS] = "500";
	s.goal = (struct td_desired){.dry_run = true, .since_ms = s.now_ms};
	script_want(&s);
	script_until(&s, TD_STATE_DRY_RUN, 15100);
	compute_status(&s);
	expect("a stall would go unseen");
}

static void a_dry_run_names_only_a_lag_that_the_drain_would_heed(void **)
{
	static const struct {
		int64_t limit_ms;
		bool is_slow, is_behind, is_awaited, is_uncertain;
	} cases[] = {
		{0, .is_slow = true},
		{30000, .is_slow = true, .is_awaited = true, .is_uncertain = true},
		{30000, .is_slow = true, .is_behind = true, .is_awaited = true},
		{30000, .is_slow = false},
	};
	struct script s;

	for (size_t i = 0; i < COUNT(cases); i++) {
		begin_dry_run(&s, TD_FAMILY_NATIVE, (struct found){0});
		s.health.worst_lag = (struct td_worst_lag){ORDERS, 3600000, cases[i].is_behind};
		s.found.by[TD_RULE_LAG] = cases[i].is_slow ? ORDERS : "";
		s.goal.lag_limit_ms = cases[i].limit_ms;
		script_want(&s);
		script_until(&s, TD_STATE_DRY_RUN, 11000);
		compute_status(&s);
		assert_int_equal(strstr(status.message, "Changefeed " ORDERS " lags by 3600 s") != NULL, cases[i].is_slow);
		assert_false(status.is_fault);
		assert_int_equal(status.is_wait_uncertain, cases[i].is_uncertain);
		assert_string_equal(read_report(&s).awaited_changefeed, cases[i].is_awaited ? ORDERS : "");
	}
}

static void begin_request(struct script *s, struct found found)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->found = found;
	s->goal = (struct td_desired){.requested = true, .since_ms = s->now_ms, .lag_limit_ms = 30000};
	script_want(s);
}

static void a_request_warns_of_no_lag_before_its_cause_is_checked(void **)
{
	static const struct found doubts[] = {{STILL(ORDERS)}, {OWN_STILL(ORDERS)}, {.by[TD_RULE_LAG] = ORDERS}};
	struct script s;

	for (size_t i = 0; i < COUNT(doubts); i++) {
		begin_request(&s, doubts[i]);
		script_pass(&s, 4000);
		compute_status(&s);
		expect("is checking whether changefeed " ORDERS " keeps up");
		assert_null(strstr(status.message, "lose rows"));
		script_pass(&s, 7000);
		compute_status(&s);
		expect("lose rows. If that lasts");
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	}
}

static void list_as_stopped(struct script *s)
{
	for (size_t i = 0; i < s->core.known->count; i++)
		s->core.known->at[i].is_stopped = true;
}

static void no_automatic_pause_is_promised_after_a_missed_pause(void **)
{
	struct script s;

	begin_request(&s, (struct found){.by[TD_RULE_LAG] = ORDERS, .by[TD_RULE_BEHIND] = ORDERS});
	script_pass(&s, 11000);
	list_as_stopped(&s);
	compute_status(&s);
	expect("no automatic pause follows. Pause it again");
	assert_null(strstr(status.message, "delete the pod"));

	s.goal.since_ms = s.now_ms;
	s.goal.deadline_ms = s.now_ms + 600000;
	delete_pod(&s, 6000);
	expect("The automatic pause may follow");
	list_as_stopped(&s);
	compute_status(&s);
	expect("no automatic pause follows. Pause it again");
}

/* NOLINTEND(bugprone-suspicious-missing-comma) */

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_guarded_drain_names_the_changefeed_and_advises_no_deletion),
		cmocka_unit_test(a_short_wait_for_moves_that_keep_up_is_no_alarm),
		cmocka_unit_test(a_release_names_the_changefeed_and_the_safe_order_before_the_abort),
		cmocka_unit_test(failing_lists_are_named_and_classic_needs_no_safe_order),
		cmocka_unit_test(a_waiting_pod_names_the_pod_that_must_stop_first),
		cmocka_unit_test(a_timeout_beside_a_stall_does_not_blame_the_time),
		cmocka_unit_test(a_drain_beside_a_ddl_names_it_although_the_changefeed_stands_still),
		cmocka_unit_test(a_release_without_a_stall_names_what_has_withheld_the_drain),
		cmocka_unit_test(a_dry_run_names_the_changefeed_that_would_hold_a_request),
		cmocka_unit_test(a_dry_run_names_no_risk_that_passes),
		cmocka_unit_test(a_classic_dry_run_names_only_a_stall),
		cmocka_unit_test(a_classic_dry_run_without_a_list_rules_out_no_stall),
		cmocka_unit_test(a_dry_run_names_only_a_lag_that_the_drain_would_heed),
		cmocka_unit_test(a_request_warns_of_no_lag_before_its_cause_is_checked),
		cmocka_unit_test(no_automatic_pause_is_promised_after_a_missed_pause),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
