/* What a dry run, a waiting drain and a report say of the way, and what the controller and the metrics read there. */
#include "api/drainrequest.h"
#include "api/drainrequest_status.h"
#include "core/way.h"
#include "messages/drain_status.h"
#include "messages/way_text.h"

#include "base_test.h"
#include "core_state.h"

#define NOW_MS 90000
/* NOLINTBEGIN(bugprone-macro-parentheses): `cause` is the name in a declaration. */
#define FOR_EACH_PLAIN_CAUSE(cause)                                                                                         \
	for (enum td_way_cause cause = 0; cause < TD_WAY_CAUSE_COUNT; cause++)                                              \
		if (td_way_of(cause) == TD_WAY_PLAIN_STOP)
/* NOLINTEND(bugprone-macro-parentheses) */

static struct td_core core_in(enum td_core_state state, enum td_way_cause cause)
{
	return (struct td_core){.state = state,
				.ending = state == TD_STATE_UNDRAINABLE ? TD_ENDING_PLAIN_STOP : TD_ENDING_NONE,
				.way_cause = cause,
				.family = TD_FAMILY_NATIVE,
				.clock.now_ms = NOW_MS,
				.desired = {.pod_terminating = state != TD_STATE_DRY_RUN,
					    .dry_run = state == TD_STATE_DRY_RUN,
					    .since_ms = 30000},
				.peers.available = 1,
				.polls[TD_REQUEST_COUNTS].fresh_ms = 1,
				.initial_known = true,
				.counts.dispatchers = 3};
}

static struct td_drain_status status_of(const struct td_core *core)
{
	static const char *const no_changefeeds[] = {NULL};
	struct td_drain_status status;

	td_drain_status_compute(core, "ticdc-1", no_changefeeds, NOW_MS, &status);
	return status;
}

static void assert_mentions(const struct td_core *core, const char *words)
{
	const struct td_drain_status status = status_of(core);

	if (!strstr(status.message, words))
		fail_msg("\"%s\" lacks \"%s\"", status.message, words);
}

/* Writes the status to a finished report, and returns what a cache keeps of that. */
static struct td_drainrequest write_and_read(const struct td_core *core, const struct td_drain_status *status)
{
	const struct td_drainrequest_status_input input = {.core = core,
							   .status = status,
							   .pod = "ticdc-1",
							   .pod_uid = "u",
							   .selector = "app=ticdc",
							   .namespace_ = "ns",
							   .is_finished = true,
							   .now_ms = NOW_MS,
							   .wall_ms = 1800000000000};
	json_t *object = td_drainrequest_new_report("report", "ticdc-1", "u");
	struct td_drainrequest report = {0};

	assert_int_equal(json_object_update_new(object, td_drainrequest_status_patch(&input)), 0);
	td_drainrequest_from_json(object, &report);
	json_decref(object);
	return report;
}

static void a_dry_run_and_a_report_name_each_cause_in_the_same_words(void **)
{
	FOR_EACH_PLAIN_CAUSE(cause)
	{
		const struct td_core dry_run = core_in(TD_STATE_DRY_RUN, cause);
		const struct td_core stop = core_in(TD_STATE_UNDRAINABLE, cause);
		char words[TD_WAY_TEXT_MAX];

		assert_true(td_way_format_cause(&stop, words)[0]);
		assert_mentions(&dry_run, "get a plain stop");
		assert_mentions(&dry_run, words);
		assert_mentions(&stop, words);
		assert_mentions(&stop, td_way_advice(&stop));
		assert_int_equal(td_way_cause_of_reason(status_of(&dry_run).plain_stop), cause);
		assert_int_equal(td_way_cause_of_reason(status_of(&stop).plain_stop), cause);
	}
}

static void only_a_passing_cause_raises_an_alarm(void **)
{
	FOR_EACH_PLAIN_CAUSE(cause)
	{
		const struct td_core core = core_in(TD_STATE_UNDRAINABLE, cause);
		const struct td_drain_status status = status_of(&core);
		const struct td_drainrequest report = write_and_read(&core, &status);
		bool is_passing = !td_way_cause_is_lasting(cause);

		assert_true(report.is_undrained);
		assert_string_equal(report.reason, "Undrainable");
		assert_int_equal(status.is_fault, is_passing);
		assert_int_equal(strstr(status.message, "UNDRAINED") != NULL, is_passing);
		assert_string_equal(report.phase, is_passing ? "Undrained" : "PlainStop");
	}
}

static void a_missing_hook_raises_the_alert_whatever_the_way(void **)
{
	const struct td_core core = core_in(TD_STATE_UNDRAINABLE, TD_WAY_CAUSE_STORAGE_SINK);
	struct td_drain_status status = status_of(&core);

	status.hook_fault = TD_HOOK_FAULT_NEVER_CAME;
	assert_string_equal(write_and_read(&core, &status).phase, "Undrained");
}

static void a_silent_capture_is_no_old_version(void **)
{
	struct td_core core = core_in(TD_STATE_UNDRAINABLE, TD_WAY_CAUSE_OLD_VERSION);

	core.peers.has_unresponsive = true;
	assert_true(status_of(&core).is_fault);
	assert_mentions(&core, "version could not be read");
	(void)strcpy(core.peers.racy_version, "v8.5.7");
	assert_false(status_of(&core).is_fault);
}

static void a_lag_without_a_pause_says_if_the_pause_is_off(void **)
{
	struct td_core core = core_in(TD_STATE_UNDRAINABLE, TD_WAY_CAUSE_UNPAUSED);

	assert_mentions(&core, "the automatic pause is switched off");
	core.desired.lag_limit_ms = 30000;
	assert_mentions(&core, "is not paused");
}

static void a_refused_login_is_not_expected(void **)
{
	struct td_core core = core_in(TD_STATE_UNDRAINABLE, TD_WAY_CAUSE_PASSWORD);

	core.polls[TD_REQUEST_FAMILY].failing_ms = NOW_MS;
	core.last_cause = TD_ERROR_CAUSE_LOGIN_REFUSED;
	assert_true(status_of(&core).is_fault);
	assert_mentions(&core, "refuses the sidecar's user or password");
}

static void failing_reads_justify_no_eviction(void **)
{
	static const struct {
		enum td_way_cause cause;
		enum td_drain_refusal refusal;
	} cases[] = {{TD_WAY_CAUSE_STORAGE_SINK, TD_REFUSAL_LASTING},
		     {TD_WAY_CAUSE_FOLLOWERS, TD_REFUSAL_PASSING},
		     {TD_WAY_CAUSE_FAILING_READS, TD_REFUSAL_NONE}};

	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_core core = core_in(TD_STATE_UNDRAINABLE, cases[i].cause);
		const struct td_drain_status status = status_of(&core);

		assert_int_equal(write_and_read(&core, &status).refusal, cases[i].refusal);
	}
}

static void a_dry_run_without_all_reads_promises_no_drain(void **)
{
	struct td_core core = core_in(TD_STATE_DRY_RUN, TD_WAY_CAUSE_NONE);

	assert_mentions(&core, "Whether it would be drained is not known");
	core.polls[TD_REQUEST_CHECKPOINTS].received_ms = NOW_MS;
	assert_mentions(&core, "a drain would move");
}

static void a_drain_that_waits_for_failing_reads_says_so(void **)
{
	struct td_core core = core_in(TD_STATE_ASKING, TD_WAY_CAUSE_NONE);

	core.polls[TD_REQUEST_CHECKPOINTS].failing_ms = NOW_MS - 1000;
	core.polls[TD_REQUEST_CHECKPOINTS].failed_ms = NOW_MS;
	assert_mentions(&core, "waiting for TiCDC to begin");
	core.polls[TD_REQUEST_CHECKPOINTS].failing_ms = NOW_MS - 6000;
	assert_mentions(&core, "changefeeds fail, so nothing is moved. If that lasts for a minute, a plain stop follows");
}

static void the_wait_before_a_plain_stop_promises_no_drain(void **)
{
	static const enum td_core_state states[] = {TD_STATE_MOVING_OWNERSHIP, TD_STATE_ASKING, TD_STATE_HANDING_OFF};

	for (size_t i = 0; i < COUNT(states); i++) {
		const struct td_core core = core_in(states[i], TD_WAY_CAUSE_CONNECTIONS);

		assert_mentions(&core, "ticdc-1 is about to get a plain stop: with TLS");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_dry_run_and_a_report_name_each_cause_in_the_same_words),
		cmocka_unit_test(only_a_passing_cause_raises_an_alarm),
		cmocka_unit_test(a_missing_hook_raises_the_alert_whatever_the_way),
		cmocka_unit_test(a_silent_capture_is_no_old_version),
		cmocka_unit_test(a_lag_without_a_pause_says_if_the_pause_is_off),
		cmocka_unit_test(a_refused_login_is_not_expected),
		cmocka_unit_test(failing_reads_justify_no_eviction),
		cmocka_unit_test(a_dry_run_without_all_reads_promises_no_drain),
		cmocka_unit_test(a_drain_that_waits_for_failing_reads_says_so),
		cmocka_unit_test(the_wait_before_a_plain_stop_promises_no_drain),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
