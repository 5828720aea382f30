/* What status.repair says of a report, and when that settles its risk. */
#include "api/repair_field.h"

#include "api/lagging_field.h"
#include "base/json.h"

#include "json_text.h"

#define RISK(name) "{'changefeed': '" name "', 'checkpointTs': '5', 'atRisk': true}"
#define SAFE(name) "{'changefeed': '" name "', 'checkpointTs': '5', 'atRisk': false}"
#define UNKNOWN(name) "{'changefeed': '" name "', 'checkpointTs': '5'}"
#define REPORT(entries, more) "{'status': {'laggingChangefeeds': [" entries "]" more "}}"
#define REPLAYED(name) ", 'repair': {'replays': [{'changefeed': '" name "'}]}"
#define CLOSED ", 'repair': {'closeTime': '2030-01-01T00:00:00Z'}"
#define CUT ", 'laggingChangefeedsOmitted': 3"

static void a_report_is_settled_when_no_risk_is_left(void **state)
{
	static const struct {
		const char *report;
		bool is_settled;
	} cases[] = {
		{REPORT(RISK("a"), ""), false},
		{REPORT(RISK("a"), REPLAYED("a")), true},
		{REPORT(RISK("a"), REPLAYED("b")), false},
		{REPORT(RISK("a"), CLOSED), true},
		{REPORT(RISK("a"), ", 'repair': {'note': 'x'}"), false},
		{REPORT(RISK("a"), ", 'repair': {'replays': 'a', 'closeTime': 1}"), false},
		{REPORT(RISK("a") "," RISK("b"), REPLAYED("a")), false},
		{REPORT(RISK("a") "," SAFE("b"), REPLAYED("a")), true},
		{REPORT(RISK("a") "," UNKNOWN("b"), REPLAYED("a")), false},
		{REPORT("{'atRisk': true}", ", 'repair': {'replays': [{}]}"), false},
		{REPORT(RISK("a"), REPLAYED("a") CUT), false},
		{REPORT(RISK("a") "," SAFE("b"), REPLAYED("a") CUT), true},
		{REPORT(RISK("a"), CLOSED CUT), true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *report = parse(cases[i].report);

		if (td_lagging_field_summarize(report).is_settled != cases[i].is_settled)
			fail_msg("%s", cases[i].report);
		json_decref(report);
	}
}

static void a_patch_has_all_replays_and_leaves_the_note_alone(void **state)
{
	json_t *report = parse("{'metadata': {'resourceVersion': '7'}, 'status': {'repair': {'note': 'x'}}}");
	json_t *expected = parse("{'metadata': {'resourceVersion': '7'}, 'status': {'repair': {'replays': ["
				 "{'changefeed': 'a', 'fromTs': '498073600000000001', 'time': '1970-01-01T00:00:01Z'},"
				 "{'changefeed': 'b', 'fromTs': '2', 'time': '1970-01-01T00:01:00Z'}]}}}");
	json_t *patch;

	(void)state;
	td_repair_add_replay(report, "a", 498073600000000001, 1000);
	td_repair_add_replay(report, "b", 2, 60000);
	patch = td_repair_new_patch(report);
	assert_true(json_equal(patch, expected));
	assert_string_equal(td_json_get_string(report, "status.repair.note"), "x");
	json_decref(patch);
	json_decref(expected);
	json_decref(report);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_report_is_settled_when_no_risk_is_left),
		cmocka_unit_test(a_patch_has_all_replays_and_leaves_the_note_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
