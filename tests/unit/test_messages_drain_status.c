/* What people read in a status, an event and the log: always something, always whole, and what to do where there is something to do. */
#include "core/states.h"
#include "messages/drain_status.h"
#include "messages/dry_run_result.h"

#include "base_test.h"
#include "core_state.h"

#include <jansson.h>

#define POD "ticdc-1"
#define LONG_POD                                                                                                            \
	"a-stateful-set-whose-name-is-as-long-as-its-pods-labels-allow-1" /* 63: no pod of a StatefulSet has a longer one */

static const char *const nobody[] = {NULL};

static struct td_core core_in(enum td_core_state state)
{
	struct td_core core = {.state = state,
			       .ending = usual_ending(state),
			       .initial_known = true,
			       .initial = {.maintainers = 1, .dispatchers = 40},
			       .counts = {.maintainers = 0, .dispatchers = 3},
			       .last_error = "no answer in 3 s"};

	return core;
}

static struct td_drain_status words_for(const struct td_core *core, const char *pod)
{
	struct td_drain_status summary;

	td_drain_status_compute(core, pod, nobody, 90000, &summary);
	return summary;
}

static void assert_says(const struct td_core *core, const char *message)
{
	assert_string_equal(words_for(core, POD).message, message);
}

static void every_state_has_words_and_all_that_concern_the_pod_name_it(void **state)
{
	static const char *const phases[] = {"Pending", "Draining", "Drained", "Undrained", "DryRun"};

	(void)state;
	for (int i = 0; i < TD_STATE_COUNT; i++) {
		const struct td_core core = core_in((enum td_core_state)i);
		struct td_drain_status summary = words_for(&core, POD);
		bool known = false;

		assert_non_null(td_phase_name(summary.phase));
		assert_non_null(summary.reason);
		for (size_t p = 0; p < COUNT(phases); p++)
			known = known || strcmp(td_phase_name(summary.phase), phases[p]) == 0;
		assert_true(known && summary.reason[0] && summary.message[0]);
		if (!strstr(summary.message, POD))
			fail_msg("%s: \"%s\" does not name the pod", td_state_name(core.state), summary.message);
	}
}

static void messages_fit_with_the_longest_names(void **state)
{
	(void)state;
	for (int i = 0; i < TD_STATE_COUNT; i++) {
		struct td_core core = core_in((enum td_core_state)i);

		core.desired.requested = true;
		core.since.no_destination_ms = 1;
		core.counts = core.initial = (struct td_work_counts){UINT32_MAX, UINT32_MAX, 0, 0, 0, false};
		(void)strcpy(core.peers.slot_pod, LONG_POD);
		core.peers.slot_pod_stays = true;
		for (int family = 0; family < TD_FAMILY_COUNT; family++) {
			core.family = (enum td_family)family;
			assert_in_range(strlen(words_for(&core, LONG_POD).message), 1, TD_MESSAGE_MAX / 2);
		}
	}
}

static void an_error_that_is_cut_is_still_text(void **state)
{
	struct td_core core = core_in(TD_STATE_UNRESPONSIVE);

	(void)state;
	for (size_t shift = 0; shift < 2; shift++) {
		json_t *text;

		memset(core.last_error, 0, sizeof(core.last_error));
		memset(core.last_error, 'x', shift);
		for (size_t i = shift; i + 2 < sizeof(core.last_error); i += 2)
			memcpy(core.last_error + i, "\xc3\xa9", 2);
		text = json_string(words_for(&core, POD).message); /* NULL: half a character; no status could be written */
		assert_non_null(text);
		json_decref(text);
	}
}

static void progress_is_what_is_left_of_what_there_was(void **state)
{
	struct td_core core = core_in(TD_STATE_MOVING);

	(void)state;
	assert_says(&core, "draining ticdc-1: 3 tables left to move (it began with 1 changefeed and 40 tables)");
	core.family = TD_FAMILY_CLASSIC; /* there a changefeed is at no capture */
	assert_says(&core, "draining ticdc-1: 3 tables left to move (it began with 40 tables)");
	core.initial_known = false;
	assert_says(&core, "draining ticdc-1: its work is moving to other captures, and the amount is not known yet");
}

static void the_pod_that_is_in_the_way_is_named(void **state)
{
	struct td_core core = core_in(TD_STATE_ASKING);

	(void)state;
	assert_says(&core, "waiting for TiCDC to begin the drain of ticdc-1");
	assert_string_equal(words_for(&core, POD).reason, "WaitingForTiCDC");
	core.since.blocked_ms = 1; /* by one that is not there any more */
	core.polls[TD_REQUEST_STATUS].fresh_ms = 1001;
	assert_says(&core, "ticdc-1 waits for its turn: TiCDC drains one capture at a time");
	assert_string_equal(words_for(&core, POD).reason, "WaitingForSlot");
	(void)strcpy(core.peers.slot_pod, "ticdc-0");
	assert_says(&core,
		    "the drain of ticdc-1 waits for ticdc-0 to finish its own drain: TiCDC drains one capture at a time");
	assert_string_equal(words_for(&core, POD).reason, "WaitingForSlot");
	core.peers.slot_pod_stays = true;
	assert_says(&core,
		    "the drain of ticdc-1 waits for ticdc-0, which was drained but has not restarted. TiCDC drains one "
		    "capture at a time, and counts that pod as draining until it restarts");
	core.polls[TD_REQUEST_DRAIN].failing_ms = 1000;
	core.polls[TD_REQUEST_DRAIN].failed_ms = 5999; /* as while its coordinator changes */
	assert_says(&core,
		    "the drain of ticdc-1 waits for ticdc-0, which was drained but has not restarted. TiCDC drains one "
		    "capture at a time, and counts that pod as draining until it restarts");
	core.polls[TD_REQUEST_DRAIN].failed_ms = 6000;
	assert_says(&core, "TiCDC has not begun the drain of ticdc-1, because the sidecar's calls to TiCDC fail. The "
			   "sidecar keeps trying. See TiCDC's log, and check the Helm values ticdc.port and ticdc.tls. The "
			   "last error: no answer in 3 s");

	core = core_in(TD_STATE_IDENTIFYING);
	assert_says(&core, "preparing the drain of ticdc-1: reading the state of its TiCDC");
	core.since.no_destination_ms = 1;
	assert_says(&core, "the drain of ticdc-1 waits for another TiCDC capture that can take its work. If this lasts, "
			   "check that the other TiCDC pods are Ready");
	(void)strcpy(core.peers.slot_pod, "ticdc-0");
	assert_says(&core, "the drain of ticdc-1 waits for another TiCDC capture that can take its work. If this lasts, "
			   "check that the other TiCDC pods are Ready"); /* ticdc-0 is being drained */
	core.peers.slot_pod_stays = true;
	assert_says(&core,
		    "the drain of ticdc-1 waits for ticdc-0, which was drained and can take work only after it restarts");
	core.peers.has_draining = true; /* it leaves by itself */
	assert_says(&core, "the drain of ticdc-1 waits for another TiCDC capture that can take its work. If this lasts, "
			   "check that the other TiCDC pods are Ready");
}

static void a_drained_pod_that_stays_is_to_be_deleted(void **state)
{
	struct td_core core = core_in(TD_STATE_DRAINED);

	(void)state;
	core.desired.requested = true;
	assert_says(&core,
		    "ticdc-1 is empty, and gets no work until it restarts. To restart it: kubectl delete pod ticdc-1");
	core.desired.pod_terminating = true;
	assert_says(&core, "ticdc-1 is empty: 1 changefeed and 40 tables were moved to other captures");
	core.initial = (struct td_work_counts){0}; /* another sidecar had moved it all */
	assert_says(&core, "ticdc-1 is empty: it has no changefeeds or tables, and may stop");
}

static void drained_is_said_only_of_what_is_empty(void **state)
{
	struct td_core core = core_in(TD_STATE_GONE);

	(void)state;
	assert_string_equal(td_phase_name(words_for(&core, POD).phase), "Drained"); /* nothing runs there */
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	assert_string_equal(td_phase_name(words_for(&core, POD).phase), "Undrained");
	assert_says(&core, "ticdc-1 was NOT drained: the TiCDC cluster treats its capture as lost. 3 tables were not moved. "
			   "See TiCDC's log for the cause");
	core = core_in(TD_STATE_DIED);
	core.desired.pod_terminating = true;
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	assert_says(&core, "ticdc-1 stops UNDRAINED: its TiCDC has ended in the middle of the drain. When it was last "
			   "asked, it had 3 tables. See TiCDC's log for the cause");
	assert_true(words_for(&core, POD).is_fault);
}

static void a_pod_that_has_gone_is_drained_or_it_is_not(void **state)
{
	static const struct {
		enum td_core_state state;
		const char *phase, *reason;
	} cases[] = {{TD_STATE_DRAINED, "Drained", "ProvenEmpty"},
		     {TD_STATE_MOVING, "Undrained", "SidecarLost"},
		     {TD_STATE_PROVING, "Undrained", "SidecarLost"},
		     {TD_STATE_DIED, "Undrained", "CaptureGone"}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_core core = core_in(cases[i].state);
		struct td_drain_status summary = words_for(&core, POD);

		td_drain_status_for_deleted_pod(&core, POD, &summary);
		assert_string_equal(td_phase_name(summary.phase), cases[i].phase);
		assert_string_equal(summary.reason, cases[i].reason);
	}
}

static void an_end_without_a_proof_says_why_and_what_was_left(void **state)
{
	struct td_core core = core_in(TD_STATE_TIMED_OUT);

	(void)state;
	core.desired.pod_terminating = true;
	core.desired.since_ms = 30000;
	core.counts.maintainers = 2;
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	assert_says(&core,
		    "ticdc-1 stops UNDRAINED: the drain timed out after 60 s. 2 changefeeds and 3 tables were not moved");
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 0;
	assert_says(&core, "ticdc-1 stops UNDRAINED: the drain timed out after 60 s. How much work it has is not known");
	end_for(&core, TD_ENDING_PROCESS_SILENT);
	assert_says(&core, "ticdc-1 stops UNDRAINED: its TiCDC does not respond. See TiCDC's log, and check the Helm values "
			   "ticdc.port and ticdc.tls. The last error: no answer in 3 s");
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	assert_says(&core, "ticdc-1 stops UNDRAINED: its TiCDC does not respond any more. When it was last asked, it had 2 "
			   "changefeeds and 3 tables. See TiCDC's log, and check the Helm values ticdc.port and ticdc.tls. "
			   "The last error: no answer in 3 s");
	end_for(&core, TD_ENDING_MAINTAINERS_STAY);
	assert_says(&core, "ticdc-1 stops UNDRAINED: TiCDC cannot move the remaining work. 2 changefeeds and 3 tables were "
			   "not moved. See TiCDC's log for the cause");
	end_for(&core, TD_ENDING_HAND_OFF_OVER);
	assert_says(&core, "ticdc-1 stops UNDRAINED: TiCDC did not begin the drain. 2 changefeeds and 3 tables were not "
			   "moved. Check that all TiCDC pods run a version that can be drained");
	core.family = TD_FAMILY_UNDRAINABLE;
	core.way_cause = TD_WAY_CAUSE_OLD_VERSION;
	assert_says(&core, "ticdc-1 gets a plain stop: the cluster has a version of TiCDC that cannot be drained. 2 "
			   "changefeeds and 3 tables were not moved. This is expected, and other pods resume its work. "
			   "See docs/evaluate.md#versions");
	core.desired.pod_terminating = false;
	end_for(&core, TD_ENDING_DEADLINE);
	assert_says(&core,
		    "ticdc-1 was NOT drained: the drain timed out after 60 s. 2 changefeeds and 3 tables were not moved");
	core.counts = (struct td_work_counts){0};
	assert_says(&core, "ticdc-1 may still have work: it looked empty, but the drain timed out after 60 s, before the "
			   "sidecar could confirm that. The pod keeps running. To try again, create a new DrainRequest");
}

/* "0 tables were not moved" reads like a mistake, and hides that this is only how it looked. */
static void what_looked_empty_is_never_counted_as_left_behind(void **state)
{
	static const struct {
		enum td_core_state state;
		enum td_family family;
		const char *message;
	} cases[] = {
		{TD_STATE_TIMED_OUT, TD_FAMILY_NATIVE,
		 "ticdc-1 stops, possibly undrained: it looked empty, but the drain timed out after 60 s, before the "
		 "sidecar could confirm that. " TD_UNDRAINED_EFFECT},
		{TD_STATE_UNRESPONSIVE, TD_FAMILY_NATIVE,
		 "ticdc-1 stops, possibly undrained: it looked empty, but its TiCDC stopped responding before the sidecar "
		 "could confirm that. "
		 "See TiCDC's log, and check the Helm values ticdc.port and ticdc.tls. The last error: no answer in 3 s"},
		{TD_STATE_UNDRAINABLE, TD_FAMILY_NATIVE,
		 "ticdc-1 stops, possibly undrained: it looked empty, but TiCDC could not confirm "
		 "that. " TD_UNDRAINED_EFFECT},
		{TD_STATE_UNDRAINABLE, TD_FAMILY_UNDRAINABLE,
		 "ticdc-1 stops, possibly undrained: it looked empty, but this version of TiCDC cannot confirm that. "
		 "See docs/evaluate.md#versions"},
		{TD_STATE_DIED, TD_FAMILY_NATIVE,
		 "ticdc-1 stops UNDRAINED: its TiCDC has ended in the middle of the drain. All its work seemed to have "
		 "moved, but that was not confirmed. See TiCDC's log for the cause"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_core core = core_in(cases[i].state);

		core.family = cases[i].family;
		core.desired.pod_terminating = true;
		core.desired.since_ms = 30000;
		core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
		core.counts = (struct td_work_counts){0};
		assert_says(&core, cases[i].message);
		assert_string_equal(td_phase_name(words_for(&core, POD).phase), "Undrained"); /* it is still no proof */
	}
}

/* A helper may read the process while that closes its tables, because it was told to stop. */
static void a_helper_that_saw_nothing_left_says_that_it_is_not_proven(void **state)
{
	struct td_core core = core_in(TD_STATE_PROVING);
	struct td_drain_status summary = words_for(&core, POD);

	(void)state;
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	core.counts = (struct td_work_counts){0};
	td_drain_status_for_deleted_pod(&core, POD, &summary);
	assert_string_equal(td_phase_name(summary.phase), "Undrained");
	assert_string_equal(summary.message, "ticdc-1 has stopped, possibly undrained: it looked empty, but its sidecar did "
					     "not report a result. " TD_UNDRAINED_EFFECT);
	core.counts.dispatchers = 3;
	summary = words_for(&core, POD);
	td_drain_status_for_deleted_pod(&core, POD, &summary);
	assert_string_equal(summary.message,
			    "ticdc-1 has stopped before its drain was finished, so it is probably UNDRAINED. When it was "
			    "last asked, it had 3 tables. " TD_UNDRAINED_EFFECT);
}

/* The rest of a changefeed's work: it moves with its maintainer, and is neither. */
static void work_that_is_neither_a_changefeed_nor_a_table_is_named(void **state)
{
	struct td_core core = core_in(TD_STATE_TIMED_OUT);

	(void)state;
	core.desired.pod_terminating = true;
	core.desired.since_ms = 30000;
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	core.counts = (struct td_work_counts){.triggers = 2};
	assert_says(
		&core,
		"ticdc-1 stops UNDRAINED: the drain timed out after 60 s. The schema change (DDL) tasks of 2 changefeeds "
		"were not moved");
	core.state = TD_STATE_MOVING;
	assert_says(
		&core,
		"draining ticdc-1: the schema change (DDL) tasks of 2 changefeeds left to move (it began with 1 changefeed "
		"and 40 tables)");
}

static void an_end_without_a_proof_says_that_ticdc_has_refused(void **state)
{
	static const enum td_request_kind kinds[] = {TD_REQUEST_DRAIN, TD_REQUEST_MOVE};

	(void)state;
	for (size_t i = 0; i < COUNT(kinds); i++) {
		struct td_core core = core_in(TD_STATE_TIMED_OUT);

		core.desired.pod_terminating = true;
		core.desired.since_ms = 30000;
		core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
		core.polls[kinds[i]].failing_ms = 40000;
		core.polls[kinds[i]].failed_ms = 80000;
		(void)strcpy(core.last_error, "401 the credentials are wrong");
		assert_says(&core, "ticdc-1 stops UNDRAINED: requests to TiCDC failed, and the drain timed out after 60 s. "
				   "3 tables were not moved. See TiCDC's log, and check the Helm values ticdc.port and "
				   "ticdc.tls. The last error: "
				   "401 the credentials are wrong");
	}
}

static void a_running_drain_says_why_its_single_moves_fail(void **state)
{
	struct td_core core = core_in(TD_STATE_MOVING);

	(void)state;
	core.last_cause = TD_ERROR_CAUSE_LOGIN_REFUSED;
	core.polls[TD_REQUEST_MOVE].failing_ms = 40000;
	core.polls[TD_REQUEST_MOVE].failed_ms = 44999;
	assert_null(strstr(words_for(&core, POD).message, "Secret"));
	core.polls[TD_REQUEST_MOVE].failed_ms = 45000;
	assert_non_null(strstr(words_for(&core, POD).message, "Correct the Secret"));
}

static void the_advice_fits_the_last_error(void **state)
{
	static const struct {
		enum td_error_cause cause;
		const char *advice;
	} cases[] = {
		{TD_ERROR_CAUSE_LOGIN_REFUSED,
		 "Correct the Secret named in the Helm value ticdc.basicAuth.secretName. To try again, create a new "
		 "DrainRequest. The last error: 500"},
		{TD_ERROR_CAUSE_NO_CREDENTIALS, "Set the Helm value ticdc.basicAuth.secretName, and roll out new pods"},
		{TD_ERROR_CAUSE_WRONG_NAME, "ticdc.tls.serverName"},
		{TD_ERROR_CAUSE_NOT_LISTED, "check that the Helm value podSelector"},
		{TD_ERROR_CAUSE_CHANGEFEED_NOT_RUNNING, "cdc cli changefeed query"},
		{TD_ERROR_CAUSE_NO_CAPTURE_ID, "TiCDC may still be starting"},
		{TD_ERROR_CAUSE_INVALID_REQUEST, "report a bug with the sidecar's log. To try again"},
		{TD_ERROR_CAUSE_ID_CHANGED, "TiCDC has probably restarted"},
		{TD_ERROR_CAUSE_UNEXPECTED_RESPONSE, "Check that TiCDC's version is supported"},
		{TD_ERROR_CAUSE_UNKNOWN, "See TiCDC's log for the cause"},
	};
	struct td_core core = core_in(TD_STATE_TIMED_OUT);

	(void)state;
	(void)strcpy(core.status.id, "mine");
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	core.polls[TD_REQUEST_MOVE].failing_ms = 40000;
	core.polls[TD_REQUEST_MOVE].failed_ms = 80000;
	for (size_t i = 0; i < COUNT(cases); i++) {
		/* TiCDC passes on the words of its sinks, so the text must not choose the advice. */
		(void)strcpy(core.last_error, "500: kafka: the credentials are missing or wrong");
		core.last_cause = cases[i].cause;
		assert_non_null(strstr(words_for(&core, POD).message, cases[i].advice));
	}
}

/* A newer version would refuse the same password. */
static void refused_moves_are_not_blamed_on_the_version_of_ticdc(void **state)
{
	static const enum td_family families[] = {TD_FAMILY_UNKNOWN, TD_FAMILY_UNDRAINABLE};

	(void)state;
	for (size_t i = 0; i < COUNT(families); i++) {
		struct td_core core = core_in(TD_STATE_UNDRAINABLE);

		core.family = families[i];
		core.desired.pod_terminating = true;
		core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
		core.polls[TD_REQUEST_MOVE].failing_ms = 40000;
		core.polls[TD_REQUEST_MOVE].failed_ms = 44999; /* once, as while its coordinator changes */
		assert_string_equal(words_for(&core, POD).reason, "Undrainable");
		core.polls[TD_REQUEST_MOVE].failed_ms = 45000;
		(void)strcpy(core.last_error, "401 the credentials are wrong");
		assert_string_equal(words_for(&core, POD).reason, "Undrainable");
		assert_says(&core, "ticdc-1 stops UNDRAINED: the sidecar could not make TiCDC move the work. 3 tables were "
				   "not moved. See TiCDC's log, and check the Helm values ticdc.port and ticdc.tls. The "
				   "last error: 401 the credentials are wrong");
	}
}

/* Which another sidecar may be able to: it has another port, password or certificate. */
static void who_cannot_ask_ticdc_for_5_s_wants_help(void **state)
{
	static const struct {
		enum td_request_kind kind;
		bool is_known;
		int64_t failed_ms;
		bool wants_help;
	} cases[] = {
		{TD_REQUEST_STATUS, false, 14999, false}, {TD_REQUEST_STATUS, false, 15000, true},
		{TD_REQUEST_STATUS, true, 90000, false}, /* others can be asked for it */
		{TD_REQUEST_DRAIN, true, 15000, true},	  {TD_REQUEST_FAMILY, true, 15000, true},
		{TD_REQUEST_COUNTS, true, 15000, false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_core core = core_in(TD_STATE_IDENTIFYING);

		(void)strcpy(core.status.id, cases[i].is_known ? "mine" : "");
		core.polls[cases[i].kind].failing_ms = 10000;
		core.polls[cases[i].kind].failed_ms = cases[i].failed_ms;
		(void)strcpy(core.peers.coordinator, "other");
		assert_int_equal(words_for(&core, POD).wants_help, cases[i].wants_help);
		core.peers.coordinator[0] = '\0'; /* no other sidecar gets more out of TiCDC then */
		assert_int_equal(words_for(&core, POD).wants_help,
				 cases[i].wants_help && cases[i].kind == TD_REQUEST_STATUS);
		end_for(&core, TD_ENDING_DEADLINE); /* there is nothing left to help with */
		assert_false(words_for(&core, POD).wants_help);
	}
}

/* Its replication does not stop, so it need not go on from anywhere. */
static void a_pod_that_stays_keeps_the_work_that_nobody_can_take(void **state)
{
	struct td_core core = core_in(TD_STATE_NOWHERE_TO_GO);

	(void)state;
	core.desired.requested = true;
	assert_says(&core, "no other TiCDC capture can take the work of ticdc-1, so the pod was not drained. A drain needs "
			   "a second TiCDC pod that is Ready");
	core.desired.pod_terminating = true;
	assert_says(&core, "no other TiCDC capture can take the work of ticdc-1, so the pod stops undrained. Replication "
			   "continues from its checkpoint when a TiCDC pod is back");
}

static void a_dry_run_promises_only_what_a_drain_can_do(void **state)
{
	struct td_core core = core_in(TD_STATE_DRY_RUN);

	(void)state;
	assert_says(&core, "a drain of ticdc-1 would fail: no other TiCDC capture could take its work (3 tables). A drain "
			   "needs a second TiCDC pod that is Ready");
	core.peers.available = 1;
	assert_says(&core, "a drain would move 3 tables off ticdc-1. This dry run moved nothing");
	core.counts.dispatchers = 0;
	assert_says(&core, "ticdc-1 has no work: a drain would move nothing");
	core.peers.available = 0; /* nor does it need anybody */
	assert_says(&core, "ticdc-1 has no work: a drain would move nothing");
	core.counts.dispatchers = 3;
	core.family = TD_FAMILY_UNDRAINABLE;
	core.way_cause = TD_WAY_CAUSE_OLD_VERSION;
	assert_says(&core, "ticdc-1 has 3 tables, and would get a plain stop: the cluster has a version of TiCDC that "
			   "cannot be drained. See docs/evaluate.md#versions");
}

/* Nobody has asked for a drain, so it is neither done nor left undone. */
static void a_dry_run_without_an_answer_has_failed(void **state)
{
	static const struct {
		enum td_core_state state;
		const char *reason, *message;
	} cases[] = {
		{TD_STATE_UNRESPONSIVE, "NoAnswer",
		 "the dry run for ticdc-1 failed: its TiCDC does not respond. See TiCDC's log, and check the Helm values "
		 "ticdc.port and ticdc.tls. The last error: no answer in 3 s"},
		{TD_STATE_TIMED_OUT, "TimedOut",
		 "the dry run for ticdc-1 timed out after 60 s without a usable response from TiCDC. See TiCDC's log, and "
		 "check the Helm "
		 "values ticdc.port and ticdc.tls. The last error: no answer in 3 s"},
		{TD_STATE_GONE, "NotRegistered",
		 "the dry run for ticdc-1 failed: TiCDC has no capture in this pod. Check that its TiCDC runs and has "
		 "joined its cluster"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_core core = core_in(cases[i].state);

		core.desired.dry_run = true;
		core.desired.since_ms = 30000;
		assert_string_equal(td_phase_name(words_for(&core, POD).phase), "Failed");
		assert_string_equal(words_for(&core, POD).reason, cases[i].reason);
		assert_says(&core, cases[i].message);
	}
}

static void changefeeds_that_nobody_can_move_are_named_whole(void **state)
{
	static const char *const two[] = {"orders", "bills", NULL};
	static char names[20][32];
	const char *many[COUNT(names) + 1] = {NULL};
	struct td_core core = core_in(TD_STATE_UNDRAINABLE);
	struct td_drain_status summary;
	const char *last;

	(void)state;
	td_drain_status_compute(&core, POD, two, 0, &summary);
	assert_null(strstr(summary.message, "orders")); /* they can be moved */
	end_for(&core, TD_ENDING_NO_MAINTAINER);
	td_drain_status_compute(&core, POD, two, 0, &summary);
	assert_non_null(strstr(summary.message, "cannot move (check them with cdc cli changefeed query): orders, bills"));

	for (size_t i = 0; i < COUNT(names); i++) {
		(void)snprintf(names[i], sizeof(names[i]), "changefeed-of-team-%zu-end", i + 10);
		many[i] = names[i];
	}
	td_drain_status_compute(&core, POD, many, 0, &summary);
	last = summary.message + strlen(summary.message) - strlen("-end");
	assert_string_equal(last, "-end"); /* "changefeed-of-team-1" would be another one */
}

static void a_hand_off_says_what_came_back(void **state)
{
	struct td_core core = core_in(TD_STATE_UNDRAINABLE);

	(void)state;
	core.hand_off.returned = 12;
	assert_non_null(strstr(words_for(&core, POD).message, "but TiCDC has returned at least 12 tables"));
}

static void a_hand_off_counts_only_tables(void **)
{
	struct td_core core = core_in(TD_STATE_HANDING_OFF);

	core.counts.maintainers = 1;
	assert_says(&core, "handing off ticdc-1: 3 tables left to move (it began with 40 tables)");
}

static void no_hand_off_is_promised_with_a_password(void **)
{
	struct td_core core = core_in(TD_STATE_IDLE);
	struct td_drain_status status = {0};

	core.family = TD_FAMILY_UNDRAINABLE;
	core.is_drain_forgone = core.peers.have_move_fix = true;
	core.way_cause = TD_WAY_CAUSE_LATER_VERSION;
	td_drain_describe_dry_run(&core, POD, &status);
	assert_non_null(strstr(status.message, "if it has no sidecar, or if TiCDC requires a password"));
	core.way_cause = TD_WAY_CAUSE_PASSWORD;
	core.polls[TD_REQUEST_FAMILY].failing_ms = 1;
	core.last_cause = TD_ERROR_CAUSE_LOGIN_REFUSED;
	td_drain_describe_dry_run(&core, POD, &status);
	assert_non_null(strstr(status.message, "would get a plain stop"));
	assert_non_null(strstr(status.message, "refuses the sidecar's user or password"));
}

static void a_stop_with_tables_is_expected_with_a_password(void **)
{
	struct td_core core = core_in(TD_STATE_UNDRAINABLE);

	core.desired.pod_terminating = true;
	core.way_cause = TD_WAY_CAUSE_PASSWORD;
	assert_non_null(strstr(words_for(&core, POD).message, "This is expected"));
}

static void lost_or_stopping_peers_are_named_as_the_cause(void **state)
{
	struct td_core core = core_in(TD_STATE_NOWHERE_TO_GO);

	(void)state;
	core.peer_loss.since_ms = 1; /* a single failed probe is not why the drain has ended */
	assert_null(strstr(words_for(&core, POD).message, "do not respond"));
	end_for(&core, TD_ENDING_PEERS_LOST);
	assert_non_null(strstr(words_for(&core, POD).message, "(the other captures do not respond)"));
	end_for(&core, TD_ENDING_NO_COORDINATOR);
	assert_non_null(strstr(words_for(&core, POD).message, "(TiCDC has no coordinator)"));
	end_for(&core, TD_ENDING_NAMESPACE_DELETED);
	assert_non_null(strstr(words_for(&core, POD).message, "(its namespace is being deleted)"));
	end_for(&core, TD_ENDING_ALL_PODS_STOP);
	assert_non_null(strstr(words_for(&core, POD).message, "(all TiCDC pods are terminating, and no new pod has come)"));
}

static struct td_core classic_core_beside_a_mark(enum td_core_state state)
{
	struct td_core core = core_in(state);

	core.family = TD_FAMILY_CLASSIC;
	core.peers = (struct td_peers){.has_marked = true, .slot_pod = "ticdc-0"};
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	return core;
}

static void a_request_beside_a_mark_that_stays_names_the_restart(void **state)
{
	static const enum td_core_state states[] = {TD_STATE_ASKING, TD_STATE_MOVING_OWNERSHIP};

	(void)state;
	for (size_t i = 0; i < COUNT(states); i++) {
		struct td_core core = classic_core_beside_a_mark(states[i]);

		core.desired.requested = true;
		assert_string_equal(words_for(&core, POD).reason, "WaitingForSlot");
		assert_non_null(strstr(words_for(&core, POD).message, "waits for ticdc-0 to restart"));
		core.peers.has_draining = true;
		assert_non_null(strstr(words_for(&core, POD).message, "waits for ticdc-0 to finish its own drain"));
	}
}

static void a_restart_is_named_only_if_the_drain_waits_for_it(void **state)
{
	struct td_core core = classic_core_beside_a_mark(TD_STATE_ASKING);

	(void)state;
	core.family = TD_FAMILY_NATIVE;
	core.desired.pod_terminating = true;
	assert_non_null(strstr(words_for(&core, POD).message, "waits for ticdc-0 to finish its own drain"));
	/* Without a destination the sidecar does not detect the family. */
	core.family = TD_FAMILY_UNKNOWN;
	core.state = TD_STATE_IDENTIFYING;
	core.since.no_destination_ms = 1;
	assert_non_null(strstr(words_for(&core, POD).message, "waits for ticdc-0 to restart"));
	/* The marked pod has gone, and TiCDC's next list has yet to show that. */
	core.desired.pod_terminating = false;
	core.peers.slot_pod[0] = '\0';
	assert_null(strstr(words_for(&core, POD).message, "to restart"));
}

static void giving_up_between_two_marks_names_the_other_pod(void **state)
{
	struct td_core core = classic_core_beside_a_mark(TD_STATE_UNDRAINABLE);

	(void)state;
	core.desired.pod_terminating = true;
	core.status.liveness = TD_DRAINING;
	end_for(&core, TD_ENDING_TWO_DRAINING);
	assert_non_null(strstr(words_for(&core, POD).message, "draining it and ticdc-0 at the same time"));
	assert_null(strstr(words_for(&core, POD).message, "TiCDC's log"));
}

static void only_a_marked_pod_is_promised_to_stay_empty(void **state)
{
	struct td_core core = core_in(TD_STATE_DRAINED);

	(void)state;
	core.family = TD_FAMILY_CLASSIC;
	core.desired.requested = true;
	assert_non_null(strstr(words_for(&core, POD).message, "may still give it work"));
	core.status.liveness = TD_DRAINING;
	assert_non_null(strstr(words_for(&core, POD).message, "gets no work until it restarts"));
}

static void incompatible_versions_are_named_with_their_cure(void **state)
{
	struct td_core core = core_in(TD_STATE_UNDRAINABLE);

	(void)state;
	core.family = TD_FAMILY_CLASSIC;
	core.desired.pod_terminating = true;
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	core.refusal.cause = TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS;
	end_for(&core, TD_ENDING_TIKV_VERSION);
	assert_says(&core, "ticdc-1 stops UNDRAINED: TiCDC refuses drains, because it does not support TiKV's version. 3 "
			   "tables were not moved. Give TiCDC and TiKV the same version");
}

static void every_ending_has_a_message(void **state)
{
	struct td_core core = core_in(TD_STATE_MOVING);

	(void)state;
	for (enum td_ending ending = TD_ENDING_NONE + 1; ending < TD_ENDING_COUNT; ending++) {
		end_for(&core, ending);
		assert_non_null(strstr(words_for(&core, POD).message, POD));
	}
}

static void conflicting_versions_are_named(void **state)
{
	struct td_core core = core_in(TD_STATE_UNDRAINABLE);

	(void)state;
	end_for(&core, TD_ENDING_VERSION_CONFLICT);
	core.family = TD_FAMILY_CLASSIC;
	core.counts.dispatchers = 1;
	core.polls[TD_REQUEST_COUNTS].fresh_ms = 1;
	core.peers = (struct td_peers){.conflicting_versions = "v6.5.12, v8.1.2"};
	assert_says(&core, "ticdc-1 was NOT drained: TiCDC stops all changefeeds while these versions run together: "
			   "v6.5.12, v8.1.2. Replace pods until all run the same version. 1 table was not moved");
	core.since.conflict_ms = 1;
	end_for(&core, TD_ENDING_DEADLINE);
	assert_non_null(strstr(words_for(&core, POD).message, "v6.5.12, v8.1.2"));
	core.state = TD_STATE_MOVING_OWNERSHIP;
	assert_non_null(strstr(words_for(&core, POD).message, "v6.5.12, v8.1.2"));
}

static void a_stuck_coordinator_is_not_explained_by_another_requests_error(void **state)
{
	struct td_core core = core_in(TD_STATE_IDENTIFYING);

	(void)state;
	core.desired.pod_terminating = core.status.is_coordinator = true;
	core.since.stuck_ms = core.polls[TD_REQUEST_CAPTURES].failing_ms = 1000;
	core.polls[TD_REQUEST_CAPTURES].failed_ms = 9000;
	core.last_cause = TD_ERROR_CAUSE_UNEXPECTED_RESPONSE;
	assert_says(&core, "the drain of ticdc-1 is delayed: it is TiCDC's coordinator, and the request for its captures "
			   "fails: GET /api/v1/captures times out. See TiCDC's log for the cause. After a minute "
			   "without a response, the pod stops undrained");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_state_has_words_and_all_that_concern_the_pod_name_it),
		cmocka_unit_test(messages_fit_with_the_longest_names),
		cmocka_unit_test(an_error_that_is_cut_is_still_text),
		cmocka_unit_test(progress_is_what_is_left_of_what_there_was),
		cmocka_unit_test(the_pod_that_is_in_the_way_is_named),
		cmocka_unit_test(a_drained_pod_that_stays_is_to_be_deleted),
		cmocka_unit_test(drained_is_said_only_of_what_is_empty),
		cmocka_unit_test(a_pod_that_has_gone_is_drained_or_it_is_not),
		cmocka_unit_test(an_end_without_a_proof_says_why_and_what_was_left),
		cmocka_unit_test(what_looked_empty_is_never_counted_as_left_behind),
		cmocka_unit_test(a_helper_that_saw_nothing_left_says_that_it_is_not_proven),
		cmocka_unit_test(work_that_is_neither_a_changefeed_nor_a_table_is_named),
		cmocka_unit_test(an_end_without_a_proof_says_that_ticdc_has_refused),
		cmocka_unit_test(a_running_drain_says_why_its_single_moves_fail),
		cmocka_unit_test(the_advice_fits_the_last_error),
		cmocka_unit_test(refused_moves_are_not_blamed_on_the_version_of_ticdc),
		cmocka_unit_test(who_cannot_ask_ticdc_for_5_s_wants_help),
		cmocka_unit_test(a_pod_that_stays_keeps_the_work_that_nobody_can_take),
		cmocka_unit_test(a_dry_run_promises_only_what_a_drain_can_do),
		cmocka_unit_test(a_dry_run_without_an_answer_has_failed),
		cmocka_unit_test(changefeeds_that_nobody_can_move_are_named_whole),
		cmocka_unit_test(a_hand_off_says_what_came_back),
		cmocka_unit_test(a_hand_off_counts_only_tables),
		cmocka_unit_test(no_hand_off_is_promised_with_a_password),
		cmocka_unit_test(a_stop_with_tables_is_expected_with_a_password),
		cmocka_unit_test(lost_or_stopping_peers_are_named_as_the_cause),
		cmocka_unit_test(a_request_beside_a_mark_that_stays_names_the_restart),
		cmocka_unit_test(a_restart_is_named_only_if_the_drain_waits_for_it),
		cmocka_unit_test(giving_up_between_two_marks_names_the_other_pod),
		cmocka_unit_test(only_a_marked_pod_is_promised_to_stay_empty),
		cmocka_unit_test(incompatible_versions_are_named_with_their_cure),
		cmocka_unit_test(every_ending_has_a_message),
		cmocka_unit_test(conflicting_versions_are_named),
		cmocka_unit_test(a_stuck_coordinator_is_not_explained_by_another_requests_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
