/* The report against an API server that tells what is written as a story: "new", "PHASE MESSAGE", "PHASE MESSAGE, over", "mark PHASE". */
#include "kube_peer.h"

#include "base/json.h"
#include "drain/status_writer.h"

struct test {
	struct peer peer;
	struct td_context context;
	struct td_report *report;
	struct td_buf story;
	int status; /* of the answers; 0: success */
	const char *refusal;
	bool ends_meanwhile; /* the drain is over while its words are being written */
	bool shows_again;    /* whenever something was written or refused, as the sidecar does */
};

static void show(struct test *test, const char *phase, const char *message, bool is_over)
{
	static const struct td_core core;
	struct td_summary summary = {.phase = phase, .reason = "R"};

	(void)snprintf(summary.message, sizeof(summary.message), "%s", message);
	td_report_show(test->report, "ticdc-0-u", "", &core, &summary, is_over ? TD_TELLS_LAST : TD_TELLS_PROGRESS);
}

static void on_changed(void *userdata)
{
	struct test *test = userdata;

	if (test->shows_again)
		show(test, "Draining", "3 left", false);
}

static void tell(struct test *test, const struct peer_request *request, const json_t *body)
{
	const json_t *annotations = td_json_at(body, "metadata.annotations");

	if (strcmp(request->method, "POST") == 0)
		(void)td_buf_append_text(&test->story, "new; ");
	else if (annotations)
		(void)td_buf_append_format(&test->story, "mark %s; ",
					   json_string_value(json_object_get(annotations, "drain.ticdc.dev/ended")));
	else
		(void)td_buf_append_format(&test->story, "%s %s%s; ", td_json_text(body, "status.phase"),
					   td_json_text(body, "status.message"),
					   td_json_text(body, "status.completionTime") ? ", over" : "");
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;
	json_t *body = json_loads(request->body, 0, NULL);

	tell(test, request, body);
	if (test->ends_meanwhile && td_json_text(body, "status.phase"))
		show(test, "Drained", "done", true);
	if (test->status)
		peer_refuse(request, test->status, "Reason", test->refusal ? test->refusal : "m");
	else
		peer_reply(request, 200, "{}");
	json_decref(body);
}

static void start(struct test *test, bool creates)
{
	static const struct td_config config = {.pod_selector = (char *)"app=ticdc"};

	peer_start(&test->peer, on_request, test);
	td_buf_init(&test->story, 10000);
	test->context = (struct td_context){.config = &config,
					    .loop = test->peer.loop,
					    .kube = test->peer.client,
					    .namespace_ = "ns",
					    .pod_name = "ticdc-0",
					    .pod_uid = "u"};
	test->report = td_report_new(&test->context, creates, on_changed, test);
	assert_non_null(test->report);
	assert_true(td_report_is_done(test->report)); /* there is no object */
}

static void stop(struct test *test)
{
	td_report_free(test->report);
	td_buf_done(&test->story);
	peer_stop(&test->peer);
}

/* What is written in this time. */
static void assert_written(struct test *test, int64_t ms, const char *story)
{
	td_buf_clear(&test->story);
	peer_run_for(&test->peer, ms);
	assert_string_equal(td_buf_text(&test->story), story);
}

static void report_is_made_kept_up_to_date_and_closed_once(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, true);
	show(&test, "Draining", "3 left", false);
	assert_written(&test, 100, "new; Draining 3 left; ");
	show(&test, "Draining", "2 left", false);
	assert_written(&test, 100, "");
	show(&test, "Draining", "1 left", false);
	assert_written(&test, 5000, "Draining 1 left; ");
	show(&test, "Drained", "done", false);
	assert_written(&test, 5000, "Drained done; ");
	assert_false(td_report_is_done(test.report));
	show(&test, "Drained", "done", true);
	assert_written(&test, 5000, "Drained done, over; mark Drained; ");
	assert_true(td_report_is_done(test.report));
	show(&test, "Undrained", "late", true);
	assert_written(&test, 5000, "");
	stop(&test);
}

static void an_end_can_be_taken_back_until_the_last_word(void **state)
{
	static const struct td_core core;
	struct td_summary summary = {.phase = "Drained", .reason = "R", .message = "done"};
	struct test test = {0};

	(void)state;
	start(&test, true);
	td_report_show(test.report, "ticdc-0-u", "", &core, &summary, TD_TELLS_END);
	assert_written(&test, 5000, "new; Drained done, over; ");
	show(&test, "Draining", "3 came back", false);
	assert_written(&test, 5000, "Draining 3 came back; ");
	show(&test, "Undrained", "3 left", true);
	assert_written(&test, 5000, "Undrained 3 left, over; mark Undrained; ");
	stop(&test);
}

static void phase_is_written_at_once(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, true);
	show(&test, "Pending", "waits", false);
	assert_written(&test, 100, "new; Pending waits; ");
	show(&test, "Draining", "3 left", false);
	assert_written(&test, 100, "Draining 3 left; ");
	stop(&test);
}

static void what_ends_while_the_same_words_are_written_is_closed_all_the_same(void **state)
{
	struct test test = {.ends_meanwhile = true};

	(void)state;
	start(&test, true);
	show(&test, "Drained", "done", false);
	assert_written(&test, 5000, "new; Drained done; Drained done, over; mark Drained; ");
	stop(&test);
}

static void last_word_is_tried_until_it_is_written(void **state)
{
	struct test test = {.status = 503};

	(void)state;
	start(&test, false);
	show(&test, "Draining", "3 left", false);
	peer_run_for(&test.peer, 20500);
	assert_false(td_report_is_done(test.report));
	show(&test, "Drained", "done", true);
	assert_written(
		&test, 4500,
		"Drained done, over; Drained done, over; Drained done, over; Drained done, over; Drained done, over; ");
	assert_true(td_report_is_done(test.report)); /* nobody waits for it */
	assert_written(&test, 10000, "Drained done, over; ");
	test.status = 0;
	assert_written(&test, 10000, "Drained done, over; mark Drained; ");
	stop(&test);
}

static void report_that_somebody_deletes_is_made_again(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, true);
	show(&test, "Draining", "3 left", false);
	peer_run_for(&test.peer, 2000);
	test.status = 404;
	show(&test, "Draining", "2 left", false);
	assert_written(&test, 500, "Draining 2 left; ");
	test.status = 0;
	assert_written(&test, 5000, "new; Draining 2 left; ");
	stop(&test);
}

static void refused_report_is_tried_once_a_second(void **state)
{
	struct test test = {.status = 403, .shows_again = true};

	(void)state;
	start(&test, true);
	show(&test, "Draining", "3 left", false);
	assert_written(&test, 2500, "new; new; new; ");
	stop(&test);
}

static void request_of_somebody_is_never_made(void **state)
{
	struct test test = {.status = 404};

	(void)state;
	start(&test, false);
	show(&test, "Draining", "3 left", false);
	peer_run_for(&test.peer, 5000);
	assert_null(strstr(td_buf_text(&test.peer.log), "POST"));
	stop(&test);
}

static void only_a_namespace_that_is_deleted_is_taken_for_one(void **state)
{
	struct test test = {.status = 403, .refusal = "no rights"};

	(void)state;
	start(&test, true);
	show(&test, "Draining", "3 left", false);
	peer_run_for(&test.peer, 2000);
	assert_false(td_report_namespace_goes(test.report));
	test.refusal =
		"drainrequests.drain.ticdc.dev \"ticdc-0-u\" is forbidden: unable to create new content in namespace ns "
		"because it is being terminated";
	peer_run_for(&test.peer, 2000);
	assert_true(td_report_namespace_goes(test.report));
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(report_is_made_kept_up_to_date_and_closed_once),
		cmocka_unit_test(an_end_can_be_taken_back_until_the_last_word),
		cmocka_unit_test(phase_is_written_at_once),
		cmocka_unit_test(what_ends_while_the_same_words_are_written_is_closed_all_the_same),
		cmocka_unit_test(last_word_is_tried_until_it_is_written),
		cmocka_unit_test(report_that_somebody_deletes_is_made_again),
		cmocka_unit_test(refused_report_is_tried_once_a_second),
		cmocka_unit_test(request_of_somebody_is_never_made),
		cmocka_unit_test(only_a_namespace_that_is_deleted_is_taken_for_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
