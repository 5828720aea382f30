/* Saving a record of pauses while the API server, or another writer, interferes. */
#include "base_test.h"
#include "json_text.h"
#include "kube_peer.h"

#include "api/pause_field.h"
#include "reports/pause_store.h"

struct interference {
	/* The response to the first patch, and whether that patch takes effect. */
	int status;
	bool is_stored;
	/* What must follow. */
	bool is_saved;
	int patches;
};

struct test {
	struct peer peer;
	struct td_pause_store store;
	const struct interference *interference;
	json_t *report;
	int patches;
	int results;
	bool is_saved;
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;
	json_t *patch = json_loads(request->body, 0, NULL);
	bool is_first_patch = patch && ++test->patches == 1;
	char *text;

	if (patch && (!is_first_patch || test->interference->is_stored))
		(void)json_object_update(test->report, patch);
	text = json_dumps(test->report, 0);
	if (is_first_patch && test->interference->status != 200)
		peer_refuse(request, test->interference->status, "Reason", "m");
	else
		peer_reply(request, 200, text);
	free(text);
	json_decref(patch);
}

static void on_saved(const struct td_error *err, void *userdata)
{
	struct test *test = userdata;

	test->results++;
	test->is_saved = err->code == TD_OK;
}

static void on_loaded(const struct td_error *err, void *userdata)
{
	static const struct td_pause pause = {.changefeed = "default/orders", .state = TD_PAUSE_PAUSING};
	struct test *test = userdata;

	assert_int_equal(err->code, TD_OK);
	assert_false(td_pause_store_has_changes(&test->store));
	td_pause_record_add(&test->store.record, &pause);
	assert_true(td_pause_store_has_changes(&test->store));
	td_pause_store_save(&test->store, on_saved);
}

static void a_save_succeeds_exactly_if_this_daemon_has_stored_the_record(void **state)
{
	static const struct interference cases[] = {
		{.status = 200, .is_stored = true, .is_saved = true, .patches = 1},
		/* The CRD prunes the field. */
		{.status = 200, .patches = 1},
		{.status = 403, .patches = 1},
		/* The drain has written its progress. */
		{.status = 409, .is_saved = true, .patches = 2},
		/* Another daemon has stored the very same record. */
		{.status = 409, .is_stored = true, .patches = 1},
		{.status = 504, .is_stored = true, .is_saved = true, .patches = 1},
		{.status = 504, .is_saved = true, .patches = 2},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test = {.interference = &cases[i],
				    .report = json_pack("{s:{s:s}}", "metadata", "resourceVersion", "7")};
		struct td_context context = {0};

		peer_start(&test.peer, on_request, &test);
		context.kube = test.peer.client;
		test.store = (struct td_pause_store){.context = &context, .userdata = &test};
		td_pause_store_load(&test.store, "report", on_loaded);
		peer_run_for(&test.peer, 1000);
		assert_int_equal(test.results, 1);
		assert_int_equal(test.is_saved, cases[i].is_saved);
		assert_int_equal(test.patches, cases[i].patches);
		td_pause_store_done(&test.store);
		json_decref(test.report);
		peer_stop(&test.peer);
	}
}

static void a_save_names_its_version_and_adds_to_the_stored_risks(void **state)
{
	static const struct interference none = {.status = 200, .is_stored = true};
	struct test test = {.interference = &none};
	struct td_context context = {0};
	const char *requests;

	(void)state;
	test.report = parse("{'metadata': {'resourceVersion': '7'}, 'status': {'laggingChangefeeds': "
			    "[{'changefeed': 'default/stored', 'checkpointTs': '5', 'atRisk': true, "
			    "'reason': 'CheckpointJumped'}]}}");
	peer_start(&test.peer, on_request, &test);
	context.kube = test.peer.client;
	test.store = (struct td_pause_store){.context = &context, .userdata = &test};
	td_lagging_list_add_risk(&test.store.risks, "default/found", 6, TD_RISK_UNCHECKED_PAUSE);
	td_pause_store_load(&test.store, "report", on_loaded);
	peer_run_for(&test.peer, 1000);
	assert_true(test.is_saved);
	requests = td_buf_str(&test.peer.log);
	assert_non_null(strstr(requests, "\"resourceVersion\":\"7\""));
	assert_non_null(strstr(requests, "default/found"));
	assert_non_null(strstr(requests, "default/stored"));
	assert_non_null(strstr(requests, "\"reason\":\"UncheckedPause\""));
	assert_non_null(strstr(requests, "\"reason\":\"CheckpointJumped\""));
	td_pause_store_done(&test.store);
	json_decref(test.report);
	peer_stop(&test.peer);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_save_succeeds_exactly_if_this_daemon_has_stored_the_record),
		cmocka_unit_test(a_save_names_its_version_and_adds_to_the_stored_risks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
