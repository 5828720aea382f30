/* What a target wants and says, against an API server that has these DrainRequests, and a TiCDC that is not there. */
#include "informers.h"
#include "kube_peer.h"

#include "base/date.h"
#include "drain/target.h"

#include <errno.h>
#include <time.h>

#define REPORT(status)                                                                                                      \
	"{\"metadata\":{\"name\":\"ticdc-0-u\"},\"spec\":{\"podName\":\"ticdc-0\",\"podUID\":\"u\"}," status "}"
#define REQUEST(status) "{\"metadata\":{\"name\":\"r\",\"uid\":\"r\"},\"spec\":{\"podName\":\"ticdc-0\"}," status "}"
#define WANTED "\"status\":{\"phase\":\"Pending\",\"conditions\":[{\"type\":\"Helped\",\"status\":\"False\"}]}"
#define OVER "\"status\":{\"phase\":\"Drained\",\"completionTime\":\"2026-01-01T00:00:00Z\"}"
#define HELPED "\"status\":{\"phase\":\"Draining\",\"conditions\":[{\"type\":\"Helped\",\"status\":\"True\"}]}"

static const char *pods_json = "", *status_json; /* of TiCDC's process; NULL: it refuses everything */

struct test {
	struct peer peer;
	const char *drains_json;
	struct td_informer *pods, *drains;
	struct td_ticdc_client *ticdc;
	struct td_context context;
	struct td_target *target;
	struct td_ending ending;
	int written;	 /* how often a DrainRequest was */
	int asked;	 /* how often TiCDC was */
	char said[1000]; /* what was written last into a status */
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;

	peer_set_header(request, "Content-Type", "application/json");
	if (strstr(request->uri, "/drainrequests?") || strstr(request->uri, "/pods?")) {
		peer_reply_list(peer, request, strstr(request->uri, "/pods?") ? pods_json : test->drains_json);
	} else if (strstr(request->uri, "/apis/") || strstr(request->uri, "/events")) {
		test->written += strstr(request->uri, "/drainrequests/") != NULL;
		if (strstr(request->uri, "/status"))
			(void)snprintf(test->said, sizeof(test->said), "%s", request->body);
		peer_reply(request, 200, "{}");
	} else if (status_json && strstr(request->uri, "/api/v1/status")) {
		peer_reply(request, 200, status_json);
	} else {
		peer_reply(request, test->asked++ % 2 ? 503 : 403, ""); /* what is said of it changes each time */
	}
}

static void look(void *userdata)
{
	struct test *test = userdata;

	if (!test->target)
		return;
	td_target_look(test->target, &test->ending, test->ending.ends);
	td_target_tell(test->target, false);
}

static void on_failed(const struct td_error *err, void *userdata)
{
	(void)userdata;
	fail_msg("%s", err->text);
}

/* Runs for a while, with a look at each change. */
static void run(struct test *test, const char *drains_json, bool pod_leaves, int64_t ms)
{
	static const struct td_config config = {
		.pod_name = (char *)"ticdc-0", .cluster = (char *)"c", .pod_selector = (char *)"app=ticdc"};
	struct td_context *context = &test->context;

	*test = (struct test){.drains_json = drains_json};
	peer_start(&test->peer, on_request, test);
	*context = (struct td_context){.config = &config,
				       .loop = test->peer.loop,
				       .kube = test->peer.client,
				       .namespace_ = "ns",
				       .pod_name = "ticdc-0",
				       .pod_uid = "u"};
	context->process.name = context->process.connect_to = test->peer.server + strlen("http://");
	context->ticdc = test->ticdc = td_ticdc_client_new(test->peer.http, &(struct td_ticdc_options){0});
	follow(context, (struct td_informer_options){.changed = look, .failed = on_failed, .userdata = test}, &test->pods,
	       &test->drains);
	if (pod_leaves)
		test->ending = (struct td_ending){.ends = true,
						  .since_ms = td_loop_now_ms(context->loop),
						  .deadline_ms = td_loop_now_ms(context->loop) + 600000,
						  .until_ms = td_loop_now_ms(context->loop) + 600000};
	test->target = td_target_new(context, NULL, look, test);
	assert_non_null(test->target);
	peer_run_for(&test->peer, ms);
}

static void stop(struct test *test)
{
	test->target = td_target_free(test->target);
	td_informer_free(test->drains);
	td_informer_free(test->pods);
	td_ticdc_client_free(test->ticdc);
	peer_stop(&test->peer);
}

static void a_report_that_was_over_at_the_start_stays_as_it_is(void **state)
{
	struct test test;

	(void)state;
	run(&test, REPORT(OVER), true, 30000);
	assert_int_equal(test.written, 0);
	stop(&test);
	run(&test, REPORT("\"status\":{}"), true, 30000);
	assert_true(test.written > 0);
	stop(&test);
}

/* Nobody answers me, which lets a pod go after 30 s; but not while somebody empties it. */
static void who_is_helped_waits_and_leaves_the_word_to_the_helper(void **state)
{
	struct test test;

	(void)state;
	run(&test, REPORT(HELPED), true, 7000);
	assert_true(td_target_summary(test.target)->wants_help);
	test.written = 0;
	peer_run_for(&test.peer, 60000);
	assert_int_equal(test.written, 0);
	assert_false(td_state_is_end(td_target_core(test.target)->state));
	stop(&test);
	run(&test, REPORT("\"status\":{}"), true, 40000);
	assert_int_equal(td_target_core(test.target)->state, TD_STATE_UNRESPONSIVE);
	stop(&test);
}

/* Or what it writes late would stand over the helper's last word. */
static void who_wants_help_says_so_once(void **state)
{
	static const char *const told[] = {REPORT(WANTED), REQUEST(WANTED)};
	struct test test;

	(void)state;
	for (int i = 0; i < 2; i++) {
		run(&test, told[i], i == 0, 7000);
		assert_true(td_target_summary(test.target)->wants_help);
		test.written = 0;
		peer_run_for(&test.peer, 15000);
		assert_true(td_target_summary(test.target)->wants_help);
		assert_int_equal(test.written, 0);
		peer_run_for(&test.peer, 20000);
		assert_int_equal(td_target_core(test.target)->state, TD_STATE_UNRESPONSIVE);
		assert_true(test.written > 0);
		stop(&test);
	}
}

static void the_time_of_a_request_goes_on_when_the_sidecar_starts_anew(void **state)
{
	char began[TD_TIME_TEXT_MAX], json[400];
	struct timespec now;
	struct test test;
	int64_t left_ms;

	(void)state;
	assert_return_code(clock_gettime(CLOCK_REALTIME, &now), errno);
	td_time_format((int64_t)now.tv_sec * 1000 - 60000, began);
	(void)snprintf(
		json, sizeof(json),
		"{\"metadata\":{\"name\":\"r\",\"uid\":\"r\"},\"spec\":{\"podName\":\"ticdc-0\",\"timeoutSeconds\":100},"
		"\"status\":{\"phase\":\"Draining\",\"podUID\":\"u\",\"startTime\":\"%s\"}}",
		began);
	run(&test, json, false, 3000);
	left_ms = td_target_core(test.target)->goal.deadline_ms - td_loop_now_ms(test.peer.loop);
	assert_in_range(left_ms, 30000, 45000);
	stop(&test);
}

/* Deleted at 10:00:00, with a grace of 600 s. */
#define POD(state)                                                                                                          \
	"{\"metadata\":{\"name\":\"ticdc-0\",\"uid\":\"u\",\"deletionTimestamp\":\"2026-01-01T10:10:00Z\","                 \
	"\"deletionGracePeriodSeconds\":600},\"spec\":{\"containers\":[{\"name\":\"ticdc\"}]},"                             \
	"\"status\":{\"containerStatuses\":[{\"name\":\"ticdc\",\"restartCount\":0,\"state\":{" state "}}]}}"
#define ENDED(at) POD("\"terminated\":{\"finishedAt\":\"2026-01-01T" at "Z\"}")

static void whether_ticdc_runs_is_told_by_the_kubelet_and_by_its_hook(void **state)
{
	static const struct {
		const char *pod;
		bool is_alone, is_down, has_ended; /* the sidecar's hook waits without TiCDC's */
	} cases[] = {
		{POD("\"running\":{}"), false, false, false},
		{POD("\"running\":{}"), true, true, true}, /* the kubelet says nothing new of a pod that stops */
		{POD("\"waiting\":{}"), false, true, false},
		{POD("\"waiting\":{}"), true, true, false},
		{ENDED("09:59:58"), false, true, false}, /* before the pod was deleted */
		{ENDED("10:00:05"), false, true, true},
		{"", true, true, false}, /* it was never seen */
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct td_goal *goal;
		struct test test;

		pods_json = cases[i].pod;
		run(&test, "", true, 1000);
		test.ending.alone_ms = cases[i].is_alone ? td_loop_now_ms(test.peer.loop) - TD_HOOK_ALONE_MS : 0;
		td_target_look(test.target, &test.ending, true);
		goal = &td_target_core(test.target)->goal;
		if (goal->is_down != cases[i].is_down || goal->has_ended != cases[i].has_ended)
			fail_msg("case %zu: is_down %d, has_ended %d", i, goal->is_down, goal->has_ended);
		stop(&test);
	}
	pods_json = "";
}

static void a_request_about_a_process_that_has_ended_says_what_became_of_it(void **state)
{
	static const struct {
		const char *spec, *phase, *told;
	} cases[] = {
		{"", "Draining", "\"phase\":\"Undrained\""},
		{"", "Drained", "\"phase\":\"Drained\""},
		{",\"dryRun\":true", "Pending", "before the dry run had an answer"},
	};

	(void)state;
	status_json = "{\"id\":\"new\",\"is_owner\":false,\"liveness\":0}";
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char json[400];
		struct test test;

		(void)snprintf(json, sizeof(json),
			       "{\"metadata\":{\"name\":\"r\",\"uid\":\"r\"},\"spec\":{\"captureID\":\"old\"%s},"
			       "\"status\":{\"phase\":\"%s\",\"podUID\":\"u\"}}",
			       cases[i].spec, cases[i].phase);
		run(&test, json, false, 5000);
		assert_non_null(strstr(test.said, cases[i].told));
		assert_non_null(strstr(test.said, "CaptureGone"));
		stop(&test);
	}
	status_json = NULL;
}

/* Not for one whose port is wrong. */
static void a_pod_whose_ticdc_does_not_run_is_called_so(void **state)
{
	static const struct {
		const char *dry_run, *message;
	} cases[] = {
		{"true", "could not look at ticdc-0: its TiCDC does not run (kubectl describe pod ticdc-0)"},
		{"false", "ticdc-0 was NOT drained: its TiCDC does not run (kubectl describe pod ticdc-0)"},
	};

	(void)state;
	pods_json = "{\"metadata\":{\"name\":\"ticdc-0\",\"uid\":\"u\"},\"spec\":{\"containers\":[{\"name\":\"ticdc\"}]},"
		    "\"status\":{\"containerStatuses\":[{\"name\":\"ticdc\",\"state\":{\"waiting\":{\"reason\":"
		    "\"ErrImagePull\"}}}]}}";
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char json[200];
		struct test test;

		(void)snprintf(
			json, sizeof(json),
			"{\"metadata\":{\"name\":\"r\",\"uid\":\"r\"},\"spec\":{\"podName\":\"ticdc-0\",\"dryRun\":%s}}",
			cases[i].dry_run);
		run(&test, json, false, 40000);
		assert_string_equal(td_target_summary(test.target)->message, cases[i].message);
		assert_string_equal(td_target_summary(test.target)->reason, "NotRunning");
		stop(&test);
	}
	pods_json = "";
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_report_that_was_over_at_the_start_stays_as_it_is),
		cmocka_unit_test(who_is_helped_waits_and_leaves_the_word_to_the_helper),
		cmocka_unit_test(who_wants_help_says_so_once),
		cmocka_unit_test(the_time_of_a_request_goes_on_when_the_sidecar_starts_anew),
		cmocka_unit_test(a_request_about_a_process_that_has_ended_says_what_became_of_it),
		cmocka_unit_test(a_pod_whose_ticdc_does_not_run_is_called_so),
		cmocka_unit_test(whether_ticdc_runs_is_told_by_the_kubelet_and_by_its_hook),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
