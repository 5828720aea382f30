/* A DrainRequest as people write it, as a backup brings it back, and as it is written. */
#include "api/drainrequest.h"
#include "api/drainrequest_status.h"

#include "base/hash.h"
#include "base/json.h"
#include "core/core_state.h"

#include "base_test.h"

static struct td_drainrequest read_drain(const char *json)
{
	json_t *object = json_loads(json, 0, NULL);
	struct td_drainrequest drain = {0};

	if (!object)
		fail_msg("no JSON: %s", json);
	td_drainrequest_from_json(object, &drain);
	json_decref(object);
	return drain;
}

static void what_is_left_out_has_a_default(void **state)
{
	struct td_drainrequest drain = read_drain("{\"spec\": {\"podName\": \"ticdc-1\", \"reason\": \"new disks\"}}");

	(void)state;
	assert_string_equal(drain.invalid, "");
	assert_string_equal(drain.pod, "ticdc-1");
	assert_string_equal(drain.capture, "");
	assert_string_equal(drain.report_of, "");
	assert_int_equal(drain.timeout_s, 0);
	assert_int_equal(drain.ttl_s, -1);
	assert_false(drain.dry_run || drain.has_status || drain.is_finished);
}

static void every_field_is_read(void **state)
{
	struct td_drainrequest drain =
		read_drain("{\"metadata\": {\"creationTimestamp\": \"1970-01-01T00:00:01Z\"},"
			   " \"spec\": {\"captureID\": \"c-1\", \"podUID\": \"u-1\", \"timeoutSeconds\": 60,"
			   " \"ttlSecondsAfterFinished\": 0, \"dryRun\": true},"
			   " \"status\": {\"phase\": \"Undrained\", \"podUID\": \"u-2\", \"captureID\": \"c-1\","
			   " \"startTime\": \"1970-01-01T00:00:01Z\", \"completionTime\": \"1970-01-01T00:00:02Z\"}}");

	(void)state;
	assert_string_equal(drain.invalid, "");
	assert_string_equal(drain.capture, "c-1");
	assert_string_equal(drain.report_of, "u-1");
	assert_int_equal(drain.timeout_s, 60);
	assert_int_equal(drain.ttl_s, 0);
	assert_true(drain.dry_run && drain.has_status && drain.is_finished);
	assert_string_equal(drain.taken_by, "u-2");
	assert_int_equal(drain.created_wall_ms, 1000);
	assert_int_equal(drain.began_wall_ms, 1000);
	assert_int_equal(drain.finished_wall_ms, 2000);
}

static void a_bad_field_is_named_with_its_value(void **state)
{
	static const struct {
		const char *spec, *names[2];
	} cases[] = {
		{"{\"podName\": 12}", {"spec.podName", "12"}},
		{"{\"podName\": \"\"}", {"spec.podName", "\"\""}},
		{"{\"captureID\": [\"c\"]}", {"spec.captureID", "[\"c\"]"}},
		{"{\"podName\": \"p\", \"podUID\": true}", {"spec.podUID", "true"}},
		{"{\"podName\": \"p\", \"timeoutSeconds\": 0}", {"spec.timeoutSeconds", "0 "}},
		{"{\"podName\": \"p\", \"timeoutSeconds\": \"5m\"}", {"spec.timeoutSeconds", "\"5m\""}},
		{"{\"podName\": \"p\", \"timeoutSeconds\": 604801}", {"spec.timeoutSeconds", "604801"}},
		{"{\"podName\": \"p\", \"ttlSecondsAfterFinished\": -7}", {"spec.ttlSecondsAfterFinished", "-7"}},
		{"{\"podName\": \"p\", \"ttlSecondsAfterFinished\": 1.5}", {"spec.ttlSecondsAfterFinished", "1.5"}},
		{"{\"podName\": \"p\", \"dryRun\": \"yes\"}", {"spec.dryRun", "\"yes\""}},
		{"{\"podName\": \"ticdc-1\", \"captureID\": \"c-1\"}", {"\"ticdc-1\"", "\"c-1\""}},
		{"{\"podName\": \"p\", \"restartAfterSeconds\": 0, \"ttlSecondsAfterFinished\": 0}",
		 {"spec.restartAfterSeconds", "loop"}},
		{"{}", {"spec.podName", "spec.captureID"}},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char json[256];
		struct td_drainrequest drain;

		(void)snprintf(json, sizeof(json), "{\"spec\": %s}", cases[i].spec);
		drain = read_drain(json);
		for (size_t n = 0; n < COUNT(cases[i].names); n++)
			if (!strstr(drain.invalid, cases[i].names[n]))
				fail_msg("%s: \"%s\" does not name %s", cases[i].spec, drain.invalid, cases[i].names[n]);
	}
	assert_true(read_drain("{}").invalid[0]);
	assert_true(read_drain("[]").invalid[0]);
}

/* A name in any language passes the schema, which counts characters. Half a character could not be written back. */
static void a_complaint_about_a_long_text_is_still_text(void **state)
{
	static const char *const fields[] = {"podName", "captureID", "podUID"};

	(void)state;
	for (size_t i = 0; i < COUNT(fields) * 2; i++) {
		char value[600] = "", json[800];
		json_t *message;

		memset(value, 'x', i % 2);
		for (size_t used = i % 2; used + 2 < sizeof(value); used += 2)
			memcpy(value + used, "\xc3\xa9", 2);
		(void)snprintf(json, sizeof(json), "{\"spec\": {\"%s\": \"%s\"}}", fields[i / 2], value);
		message = json_string(read_drain(json).invalid);
		assert_non_null(message);
		assert_non_null(strstr(json_string_value(message), fields[i / 2]));
		json_decref(message);
	}
}

static void a_status_that_makes_no_sense_is_none(void **state)
{
	struct td_drainrequest drain =
		read_drain("{\"spec\": {\"podName\": \"p\"}, \"status\": {\"phase\": 1, \"podUID\": [],"
			   " \"completionTime\": \"yesterday\"}}");

	(void)state;
	assert_string_equal(drain.invalid, "");
	assert_string_equal(drain.taken_by, "");
	assert_false(drain.has_status || drain.is_finished);
}

/* Backups keep annotations, and drop the status. */
static void an_ended_request_from_a_backup_does_not_run_again(void **state)
{
	json_t *object = td_drainrequest_new("r", "c-1"), *mark = td_drainrequest_finished_patch("Drained");
	struct td_drainrequest drain = {0};

	(void)state;
	td_drainrequest_from_json(object, &drain);
	assert_false(drain.is_finished);
	assert_int_equal(json_object_update_recursive(object, mark), 0);
	td_drainrequest_from_json(object, &drain);
	assert_true(drain.is_finished);
	json_decref(object);
	json_decref(mark);
}

static void what_we_make_we_can_read(void **state)
{
	json_t *request = td_drainrequest_new("r", "c-1"), *report = td_drainrequest_new_report("r", "ticdc-1", "u-1"),
	       *question = td_drainrequest_new_dry_run("r", "ticdc-1", 600);
	struct td_drainrequest drain = {0};

	(void)state;
	td_drainrequest_from_json(request, &drain);
	assert_string_equal(drain.invalid, "");
	assert_string_equal(drain.capture, "c-1");
	assert_string_equal(drain.report_of, "");
	assert_int_equal(drain.ttl_s, 604800); /* each restart has a new id, and may have one more */
	drain = (struct td_drainrequest){0};
	td_drainrequest_from_json(report, &drain);
	assert_string_equal(drain.invalid, "");
	assert_string_equal(drain.pod, "ticdc-1");
	assert_string_equal(drain.report_of, "u-1");
	drain = (struct td_drainrequest){0};
	td_drainrequest_from_json(question, &drain);
	assert_string_equal(drain.invalid, "");
	assert_string_equal(drain.pod, "ticdc-1");
	assert_true(drain.dry_run);
	assert_int_equal(drain.ttl_s, 600);
	json_decref(question);
	json_decref(request);
	json_decref(report);
}

static void a_status_turns_our_times_into_dates_and_counts_what_has_moved(void **state)
{
	const struct td_core core = {.state = TD_STATE_MOVING,
				     .desired = {.since_ms = 5000, .deadline_ms = 65000},
				     .initial_known = true,
				     .initial = {.maintainers = 2, .dispatchers = 40},
				     .counts = {.maintainers = 3, .dispatchers = 16}};
	const struct td_drain_status summary = {.phase = TD_PHASE_DRAINING,
						.reason = "MovingTables",
						.message = "kubectl logs a, then kubectl -n other get b"};
	const struct td_drainrequest_status_input facts = {.namespace_ = "db",
							   .pod = "ticdc-1",
							   .pod_uid = "u-1",
							   .selector = "app=ticdc",
							   .core = &core,
							   .status = &summary,
							   .now_ms = 6000,
							   .wall_ms = 61000};
	json_t *patch = td_drainrequest_status_patch(&facts);

	(void)state;
	assert_non_null(strstr(td_json_get_string(patch, "status.startTime"), "1970-01-01T00:01:00"));
	assert_non_null(strstr(td_json_get_string(patch, "status.deadline"), "1970-01-01T00:02:00"));
	assert_true(json_is_null(json_object_get(json_object_get(patch, "status"), "completionTime")));
	assert_string_equal(td_json_get_string(patch, "status.message"),
			    "kubectl -n db logs a, then kubectl -n other get b");
	assert_string_equal(td_json_get_string(patch, "status.tables"), "24/40");
	assert_string_equal(td_json_get_string(patch, "status.changefeeds"), "0/2"); /* one has come since */
	assert_int_equal(json_integer_value(td_json_get_path(patch, "status.changefeedsLeft")), 3);
	assert_int_equal(json_integer_value(td_json_get_path(patch, "status.tablesLeft")), 16);
	json_decref(patch);
}

/* "0/0" beside 200 tables reads as if there were no changefeed. */
static void a_classic_capture_has_no_changefeeds_to_count(void **state)
{
	const struct td_core core = {.state = TD_STATE_MOVING,
				     .family = TD_FAMILY_CLASSIC,
				     .initial_known = true,
				     .initial = {.dispatchers = 40}};
	const struct td_drain_status summary = {.phase = TD_PHASE_DRAINING, .reason = "MovingTables", .message = "m"};
	const struct td_drainrequest_status_input facts = {
		.pod = "ticdc-1", .pod_uid = "u-1", .selector = "app=ticdc", .core = &core, .status = &summary};
	json_t *patch = td_drainrequest_status_patch(&facts);

	(void)state;
	assert_string_equal(td_json_get_string(patch, "status.tables"), "40/40");
	assert_true(json_is_null(json_object_get(json_object_get(patch, "status"), "changefeeds")));
	json_decref(patch);
}

static void who_wants_help_and_who_gives_it_can_be_read(void **state)
{
	static const struct {
		bool wants_help, helps;
		enum td_remote_drain_state help;
	} cases[] = {{false, false, TD_HELP_NONE},
		     {true, false, TD_HELP_WANTED},
		     {false, true, TD_HELP_GIVEN},
		     {true, true, TD_HELP_WANTED}}; /* TiCDC refuses the helper, too */

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_drain_status summary = {
			.phase = TD_PHASE_PENDING, .reason = "R", .message = "m", .wants_help = cases[i].wants_help};
		const struct td_drainrequest_status_input facts = {.pod = "ticdc-1",
								   .pod_uid = "u-1",
								   .selector = "s",
								   .status = &summary,
								   .helper = cases[i].helps ? "ticdc-0" : NULL};
		json_t *object = td_drainrequest_new("r", "c-1"), *status = td_drainrequest_status_patch(&facts);
		struct td_drainrequest drain = {0};

		assert_int_equal(json_object_update(object, status), 0);
		td_drainrequest_from_json(object, &drain);
		assert_int_equal(drain.help, cases[i].help);
		assert_int_equal(drain.helper == td_hash_string("ticdc-0"), cases[i].help == TD_HELP_GIVEN);
		assert_string_equal(drain.pod, "ticdc-1"); /* as whoever took it up has said */
		json_decref(status);
		json_decref(object);
	}
}

/* Stands in for the informer's: a list. */
struct td_informer {
	struct td_kube_object objects[4];
	size_t count;
};

const struct td_kube_object *td_informer_at(const struct td_informer *informer, size_t index)
{
	return index < informer->count ? &informer->objects[index] : NULL;
}

const struct td_kube_object *td_informer_get(const struct td_informer *informer, const char *name)
{
	for (size_t i = 0; i < informer->count; i++)
		if (strcmp(informer->objects[i].name, name) == 0)
			return &informer->objects[i];
	return NULL;
}

/* Of my pod ticdc-1, uid u-1. "SERVED", or "SERVED OTHER". */
static const char *choose(struct td_drainrequest *drains, size_t count, const char *capture)
{
	static const char *const names[] = {"a", "b", "c", "d"};
	static char text[8];
	struct td_informer informer = {.count = count};
	const struct td_kube_object *chosen, *other;

	assert_in_range(count, 1, COUNT(names));
	for (size_t i = 0; i < count; i++)
		informer.objects[i] = (struct td_kube_object){.name = names[i], .value = &drains[i]};
	chosen = td_drainrequest_active_for_pod(&informer, "ticdc-1", "u-1", capture, &other);
	(void)snprintf(text, sizeof(text), "%s%s%s", chosen ? chosen->name : "none", other ? " " : "",
		       other ? other->name : "");
	return text;
}

static void a_request_is_mine_when_it_is_open_and_names_my_pod_or_its_capture(void **state)
{
	static const struct {
		const char *what;
		struct td_drainrequest drain;
		bool mine;
	} cases[] = {
		{"names my pod", {.pod = "ticdc-1"}, true},
		{"names my capture", {.capture = "c-1"}, true},
		{"names another pod", {.pod = "ticdc-10"}, false},
		{"names another capture", {.capture = "c-2"}, false},
		{"I have taken it up", {.pod = "ticdc-1", .taken_by = "u-1"}, true},
		{"a former pod of my name had taken it up", {.pod = "ticdc-1", .taken_by = "u-0"}, false},
		{"was about the process before", {.taken_by = "u-1", .capture = "c-0"}, true},
		{"is over", {.pod = "ticdc-1", .is_finished = true}, false},
		{"is invalid", {.pod = "ticdc-1", .is_invalid = true}, false},
		{"is my own report", {.pod = "ticdc-1", .report_of = "u-1"}, false},
		{"is the report of a former pod", {.pod = "ticdc-1", .report_of = "u-0"}, false},
		{"is a dry run", {.pod = "ticdc-1", .dry_run = true}, true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_drainrequest drain = cases[i].drain;

		if (strcmp(choose(&drain, 1, "c-1"), cases[i].mine ? "a" : "none") != 0)
			fail_msg("one that %s", cases[i].what);
	}
}

static void a_capture_without_a_name_yet_has_no_request(void **state)
{
	struct td_drainrequest drains[] = {{.capture = "c-1"}, {.capture = ""}};

	(void)state;
	assert_string_equal(choose(drains, COUNT(drains), ""), "none");
}

static void the_oldest_goes_first_and_drains_before_dry_runs(void **state)
{
	struct td_drainrequest drains[] = {{.pod = "ticdc-1", .created_wall_ms = 1, .dry_run = true},
					   {.pod = "ticdc-1", .created_wall_ms = 3},
					   {.capture = "c-1", .created_wall_ms = 2},
					   {.pod = "ticdc-1", .created_wall_ms = 2}};

	(void)state;
	assert_string_equal(choose(drains, 4, "c-1"), "c d"); /* of the same second: by name */
	assert_string_equal(choose(drains, 2, "c-1"), "b a");
	assert_string_equal(choose(drains, 1, "c-1"), "a");
	(void)strcpy(drains[3].taken_by, "u-1"); /* it is being served already */
	assert_string_equal(choose(drains, 4, "c-1"), "d c");
}

static void a_predecessor_left_when_the_last_report_of_my_pods_name_says(void **state)
{
	struct td_drainrequest drains[] = {{.pod = "ticdc-1", .report_of = "u-a", .began_wall_ms = 10},
					   {.pod = "ticdc-1", .report_of = "u-b", .began_wall_ms = 20},
					   {.pod = "ticdc-1", .report_of = "u-1", .began_wall_ms = 30}, /* my own */
					   {.pod = "ticdc-2", .report_of = "u-2", .began_wall_ms = 40}};
	struct td_drainrequest request = {.pod = "ticdc-1", .began_wall_ms = 50};
	struct td_informer informer = {.count = COUNT(drains)};

	(void)state;
	for (size_t i = 0; i < COUNT(drains); i++)
		informer.objects[i] = (struct td_kube_object){.name = "a", .value = &drains[i]};
	assert_int_equal(td_drainrequest_of_previous_pod(&informer, "ticdc-1", "u-1")->began_wall_ms, 20);
	informer.objects[1].value = &request;
	assert_int_equal(td_drainrequest_of_previous_pod(&informer, "ticdc-1", "u-1")->began_wall_ms, 10);
	informer.count = 0;
	assert_null(td_drainrequest_of_previous_pod(&informer, "ticdc-1", "u-1"));
}

/* By that id a sidecar that has just started again knows that the totals so far are those of its own process. */
static void an_unknown_capture_id_leaves_the_one_that_was_told(void **state)
{
	const struct td_core core = {.state = TD_STATE_IDENTIFYING};
	const struct td_drain_status summary = {.phase = TD_PHASE_PENDING, .reason = "Identifying"};
	json_t *patch = td_drainrequest_status_patch(&(struct td_drainrequest_status_input){
		.pod = "p", .pod_uid = "u", .selector = "s", .core = &core, .status = &summary});

	(void)state;
	assert_null(json_object_get(json_object_get(patch, "status"), "captureID"));
	assert_non_null(json_object_get(json_object_get(patch, "status"), "family"));
	json_decref(patch);
}

static void a_count_that_is_not_known_is_erased(void **state)
{
	struct td_core core = {.family = TD_FAMILY_CLASSIC};
	const struct td_drain_status summary = {.reason = "Identifying"};
	const struct td_drainrequest_status_input facts = {
		.pod = "ticdc-1", .pod_uid = "u-1", .selector = "app=ticdc", .core = &core, .status = &summary};

	(void)state;
	for (int is_known = 0; is_known <= 1; is_known++) {
		json_t *patch;

		core.initial_known = is_known;
		patch = td_drainrequest_status_patch(&facts);
		assert_true(json_is_null(json_object_get(json_object_get(patch, "status"), "changefeedsLeft")));
		assert_int_equal(json_is_null(json_object_get(json_object_get(patch, "status"), "tablesLeft")), !is_known);
		json_decref(patch);
	}
}

static void the_hold_counts_from_the_condition_if_it_was_added_after_the_drain(void **state)
{
	const struct td_drainrequest drain = read_drain(
		"{\"spec\": {\"podName\": \"p\", \"restartAfterSeconds\": 0}, \"status\": {\"phase\": \"Drained\", "
		"\"conditions\": [{\"type\": \"Drained\", \"lastTransitionTime\": \"1970-01-01T00:00:07Z\"}]}}");

	(void)state;
	assert_true(drain.restarts_pod);
	assert_int_equal(drain.kept_since_wall_ms, 7000);
	assert_false(
		read_drain("{\"spec\": {\"podName\": \"p\", \"restartAfterSeconds\": 0, \"dryRun\": true}}").restarts_pod);
}

#define AWAITS(spec, message)                                                                                               \
	"{\"spec\": {" spec "}, \"status\": {\"conditions\": [{\"type\": \"AwaitsChangefeed\", \"message\": \"" message     \
	"\"}]}}"
#define VALID "\"podName\": \"p\""

static void only_a_name_is_taken_for_the_awaited_changefeed(void **state)
{
	static const struct {
		const char *object, *changefeed;
	} cases[] = {
		{AWAITS(VALID, "Ks_1/new-db"), "Ks_1/new-db"},
		{AWAITS(VALID, "a/b; kubectl delete ns c"), ""},
		{AWAITS(VALID, "orders"), ""},
		{AWAITS(VALID, "/a"), ""},
		{AWAITS(VALID, "a/"), ""},
		{AWAITS("", "default/orders"), ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_drainrequest drain = read_drain(cases[i].object);

		assert_string_equal(td_drainrequest_awaited_changefeed(&drain), cases[i].changefeed);
	}
	assert_non_null(strstr(read_drain(AWAITS("", "default/orders")).invalid, "is missing"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_unknown_capture_id_leaves_the_one_that_was_told),
		cmocka_unit_test(what_is_left_out_has_a_default),
		cmocka_unit_test(every_field_is_read),
		cmocka_unit_test(a_bad_field_is_named_with_its_value),
		cmocka_unit_test(a_complaint_about_a_long_text_is_still_text),
		cmocka_unit_test(a_status_that_makes_no_sense_is_none),
		cmocka_unit_test(an_ended_request_from_a_backup_does_not_run_again),
		cmocka_unit_test(what_we_make_we_can_read),
		cmocka_unit_test(a_status_turns_our_times_into_dates_and_counts_what_has_moved),
		cmocka_unit_test(a_classic_capture_has_no_changefeeds_to_count),
		cmocka_unit_test(who_wants_help_and_who_gives_it_can_be_read),
		cmocka_unit_test(a_request_is_mine_when_it_is_open_and_names_my_pod_or_its_capture),
		cmocka_unit_test(a_capture_without_a_name_yet_has_no_request),
		cmocka_unit_test(the_oldest_goes_first_and_drains_before_dry_runs),
		cmocka_unit_test(a_predecessor_left_when_the_last_report_of_my_pods_name_says),
		cmocka_unit_test(a_count_that_is_not_known_is_erased),
		cmocka_unit_test(the_hold_counts_from_the_condition_if_it_was_added_after_the_drain),
		cmocka_unit_test(only_a_name_is_taken_for_the_awaited_changefeed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
