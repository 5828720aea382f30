/* Which replays of the Lease's notes are recorded in a report. This file takes the place of the command's invocation. */
#include "incident/repairs.h"

#include "api/lagging_field.h"
#include "api/repair_field.h"
#include "base/json.h"
#include "incident/console.h"
#include "incident/reports.h"

#include "json_text.h"

#include <inttypes.h>

#define ORDERS "default/orders"
#define TSO(seconds) ((uint64_t)(seconds) * 1000 << TD_TSO_LOGICAL_BITS)
/* The pod's stop has kept the checkpoint of second 100, and has ended in second 200. */
#define CHECKPOINT_S 100
#define STOP_S 200

static struct {
	json_t *report;
	int requests, patches, remarks;
	/* The HTTP status with which this many patches fail. */
	int refusal, refusals;
	bool drops_field;
} api;

int64_t td_invocation_wall_ms(const struct td_invocation *run)
{
	(void)run;
	return 3600000;
}

bool td_invocation_is_late(const struct td_invocation *run)
{
	(void)run;
	return api.requests >= 20;
}

json_t *td_invocation_call_kube(struct td_invocation *run, const struct td_kube_request *request, struct td_error *err)
{
	(void)run;
	api.requests++;
	td_error_clear(err);
	if (request->verb == TD_KUBE_MERGE_PATCH && api.refusals-- > 0) {
		*err = (struct td_error){.code = TD_ERR_INVALID, .http_status = api.refusal};
	} else if (request->verb == TD_KUBE_MERGE_PATCH && !api.drops_field) {
		assert_string_equal(request->subresource, "status");
		assert_int_equal(json_object_update_recursive(api.report, request->body), 0);
		api.patches++;
	}
	json_decref(request->body);
	return err->code == TD_OK ? json_deep_copy(api.report) : NULL;
}

static struct td_strv the_report_if(bool is_selected)
{
	const char *name = "report";
	struct td_strv names = {0};

	if (is_selected)
		td_strv_add(&names, &name, 1);
	return names;
}

struct td_strv td_reports_with_open_risks(const struct td_invocation *run)
{
	(void)run;
	return the_report_if(!td_lagging_field_summarize(api.report).is_settled);
}

struct td_strv td_reports_with_risks(const struct td_invocation *run)
{
	(void)run;
	return the_report_if(true);
}

void td_say(const char *format, ...)
{
	(void)format;
	api.remarks++;
}

static int set_up(void **state)
{
	(void)state;
	json_decref(api.report);
	api = (typeof(api)){.report =
				    json_pack("{s:{s:s, s:[{s:s, s:o, s:b}]}}", "status", "completionTime",
					      "1970-01-01T00:03:20Z", "laggingChangefeeds", "changefeed", ORDERS,
					      "checkpointTs", json_sprintf("%" PRIu64, TSO(CHECKPOINT_S)), "atRisk", true)};
	return 0;
}

/* A replay's note. All its times are in seconds. */
struct replay {
	const char *changefeed;
	int at_s, from_s, checkpoint_s;
	bool has_begun;
};

static const struct replay repair = {ORDERS, 300, CHECKPOINT_S, 290, true};

/* Records this note. Returns true if the report then has a replay. */
static bool is_replayed_after(struct replay replay)
{
	json_t *note = json_sprintf("{\"changefeed\":\"%s\",\"unixMs\":%d,\"from\":%" PRIu64 ",\"checkpoint\":%" PRIu64
				    ",\"begun\":%s}",
				    replay.changefeed, replay.at_s * 1000, TSO(replay.from_s), TSO(replay.checkpoint_s),
				    replay.has_begun ? "true" : "false");
	struct td_notes notes = {
		.lease = json_pack("{s:{s:{s:o}}}", "metadata", "annotations", "drain.ticdc.dev/note-replay-1", note)};

	td_repairs_record(&notes);
	td_notes_done(&notes);
	return td_repair_has_replay(api.report, ORDERS);
}

static void only_a_replay_that_covers_the_stop_is_recorded(void **state)
{
	static const struct {
		const char *claim;
		struct replay replay;
		bool is_recorded;
	} cases[] = {
		{"from the checkpoint", {ORDERS, 300, CHECKPOINT_S, 290, true}, true},
		{"from an earlier one", {ORDERS, 300, CHECKPOINT_S - 1, 290, true}, true},
		{"from a later one", {ORDERS, 300, CHECKPOINT_S + 1, 290, true}, false},
		{"before the stop has ended", {ORDERS, STOP_S, CHECKPOINT_S, 190, true}, false},
		{"without a proof of its start", {ORDERS, 300, CHECKPOINT_S, 290, false}, false},
		{"of another changefeed", {"default/users", 300, CHECKPOINT_S, 290, true}, false},
		{"that skips rows", {ORDERS, 300, CHECKPOINT_S, 50, true}, false},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		(void)set_up(state);
		if (is_replayed_after(cases[i].replay) != cases[i].is_recorded || api.patches != cases[i].is_recorded)
			fail_msg("a replay %s", cases[i].claim);
	}
}

static void no_replay_covers_a_stop_that_is_under_way(void **state)
{
	(void)state;
	assert_int_equal(json_object_del(json_object_get(api.report, "status"), "completionTime"), 0);
	assert_false(is_replayed_after(repair));
}

static void a_record_outlasts_its_note_and_is_written_once(void **state)
{
	(void)state;
	assert_true(is_replayed_after(repair));
	assert_true(is_replayed_after(repair));
	assert_true(is_replayed_after((struct replay){ORDERS, 900, 800, 890, true}));
	assert_int_equal(api.patches, 1);
}

static void a_replay_that_is_given_up_loses_its_record(void **state)
{
	for (int has_begun = 0; has_begun <= 1; has_begun++) {
		(void)set_up(state);
		assert_true(is_replayed_after(repair));
		assert_false(is_replayed_after((struct replay){ORDERS, 400, 290, 150, has_begun}));
	}
}

static void to_give_another_replay_up_keeps_the_record(void **state)
{
	(void)state;
	assert_true(is_replayed_after(repair));
	assert_true(is_replayed_after((struct replay){ORDERS, 1000, 890, 850, true}));
	assert_true(is_replayed_after((struct replay){"default/users", 400, 290, 150, true}));
	assert_int_equal(api.patches, 1);
}

static void without_a_replay_no_report_is_read(void **state)
{
	(void)state;
	td_repairs_record(&(struct td_notes){0});
	assert_int_equal(api.requests, 0);
}

static void a_conflict_is_retried(void **state)
{
	(void)state;
	api.refusal = 409;
	api.refusals = 2;
	assert_true(is_replayed_after(repair));
	assert_int_equal(api.remarks, 0);
}

static void a_failure_is_mentioned_once_unless_the_report_is_gone(void **state)
{
	static const struct {
		int status, remarks;
	} cases[] = {{409, 1}, {403, 1}, {404, 0}};

	for (size_t i = 0; i < COUNT(cases); i++) {
		(void)set_up(state);
		api.refusal = cases[i].status;
		api.refusals = 1000;
		assert_false(is_replayed_after(repair));
		assert_int_equal(api.remarks, cases[i].remarks);
	}
}

static void a_crd_without_the_field_is_mentioned(void **state)
{
	(void)state;
	api.drops_field = true;
	assert_false(is_replayed_after(repair));
	assert_int_equal(api.remarks, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(only_a_replay_that_covers_the_stop_is_recorded, set_up),
		cmocka_unit_test_setup(no_replay_covers_a_stop_that_is_under_way, set_up),
		cmocka_unit_test_setup(a_record_outlasts_its_note_and_is_written_once, set_up),
		cmocka_unit_test_setup(a_replay_that_is_given_up_loses_its_record, set_up),
		cmocka_unit_test_setup(to_give_another_replay_up_keeps_the_record, set_up),
		cmocka_unit_test_setup(without_a_replay_no_report_is_read, set_up),
		cmocka_unit_test_setup(a_conflict_is_retried, set_up),
		cmocka_unit_test_setup(a_failure_is_mentioned_once_unless_the_report_is_gone, set_up),
		cmocka_unit_test_setup(a_crd_without_the_field_is_mentioned, set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
