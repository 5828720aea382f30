/* The off switch follows one key of one ConfigMap, against a scripted API server. */
#include "json_text.h"
#include "kube_peer.h"

#include "daemon/off_switch.h"

#define MADE_WITH "cdc/00000001.00000002"
#define CONFIGMAP(name, version, data)                                                                                      \
	"{'metadata': {'name': '" name "', 'uid': 'u', 'resourceVersion': '" version "'}, 'data': {" data "}}"
#define OFF "'switched-off': '2030-01-01T00:00:00Z'"
#define SETTINGS "'settings.yaml': 'switched-off: true'"

struct test {
	struct peer peer;
	struct td_context context;
	struct td_off_switch off_switch;
	/* The only item of a list, or NULL. */
	const char *listed;
	bool is_forbidden;
	struct evhttp_request *watch;
	/* The last position that was told: "unread", "on" or "off". */
	const char *position;
	int failures;
};

static char *new_json(const char *text)
{
	json_t *object = parse(text);
	char *json = json_dumps(object, JSON_COMPACT);

	json_decref(object);
	return json;
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;
	char *item = test->listed ? new_json(test->listed) : NULL;

	/* The Role allows only requests that name the ConfigMap. */
	assert_non_null(strstr(request->uri, "/api/v1/namespaces/ns/configmaps?"));
	assert_non_null(strstr(request->uri, "fieldSelector=metadata.name%3Dcdc"));
	if (test->is_forbidden) {
		peer_refuse(request, 403, "Forbidden", "configmaps is forbidden");
	} else {
		peer_reply_list(peer, request, item ? item : "");
		if (strstr(request->uri, "watch=1"))
			test->watch = request->http;
	}
	free(item);
}

static void on_changed(bool is_off, void *userdata)
{
	struct test *test = userdata;

	test->position = is_off ? "off" : "on";
}

static void on_failed(const struct td_error *err, void *userdata)
{
	struct test *test = userdata;

	(void)err;
	test->failures++;
}

static int set_up(void **state)
{
	static struct test test;

	test = (struct test){.off_switch = {.changed = on_changed, .failed = on_failed, .userdata = &test},
			     .position = "unread"};
	peer_start(&test.peer, on_request, &test);
	test.context = (struct td_context){.loop = test.peer.loop, .kube = test.peer.client, .namespace_ = "ns"};
	*state = &test;
	return 0;
}

static int tear_down(void **state)
{
	struct test *test = *state;

	KEEP_UNTIL_EXIT(test->off_switch.informer);
	peer_stop(&test->peer);
	return 0;
}

static const char *follow(struct test *test, const char *made_with)
{
	td_off_switch_follow(&test->off_switch, &test->context, made_with);
	peer_run_for(&test->peer, 2000);
	return test->position;
}

static const char *after_event(struct test *test, const char *event)
{
	char *json = new_json(event);

	peer_stream_send(test->watch, json, strlen(json));
	peer_stream_send(test->watch, "\n", 1);
	free(json);
	peer_run_for(&test->peer, 2000);
	return test->position;
}

static void only_the_key_switches_the_drains_off(void **state)
{
	struct test *test = *state;

	test->listed = CONFIGMAP("cdc", "1", SETTINGS);
	assert_string_equal(follow(test, MADE_WITH), "on");
	assert_string_equal(after_event(test, "{'type': 'MODIFIED', 'object': " CONFIGMAP("cdc", "2", OFF) "}"), "off");
	assert_string_equal(after_event(test, "{'type': 'MODIFIED', 'object': " CONFIGMAP("cdc", "3", SETTINGS) "}"), "on");
}

static void a_key_without_a_value_counts(void **state)
{
	struct test *test = *state;

	test->listed = CONFIGMAP("cdc", "1", "'switched-off': ''");
	assert_string_equal(follow(test, MADE_WITH), "off");
}

static void a_missing_configmap_is_read_as_on(void **state)
{
	assert_string_equal(follow(*state, MADE_WITH), "on");
}

static void the_switch_of_another_release_does_not_count(void **state)
{
	struct test *test = *state;

	test->listed = CONFIGMAP("cdc-2", "1", OFF);
	assert_string_equal(follow(test, MADE_WITH), "on");
}

static void the_last_position_holds_while_reads_fail(void **state)
{
	struct test *test = *state;

	test->listed = CONFIGMAP("cdc", "1", OFF);
	assert_string_equal(follow(test, MADE_WITH), "off");
	test->is_forbidden = true;
	peer_stream_end(&test->peer, test->watch);
	peer_run_for(&test->peer, 60000);
	assert_true(test->failures > 0);
	assert_string_equal(test->position, "off");
}

static void a_refused_read_tells_no_position_and_is_repeated(void **state)
{
	struct test *test = *state;

	test->listed = CONFIGMAP("cdc", "1", OFF);
	test->is_forbidden = true;
	assert_string_equal(follow(test, MADE_WITH), "unread");
	assert_true(test->failures > 0);
	test->is_forbidden = false;
	peer_run_for(&test->peer, 60000);
	assert_string_equal(test->position, "off");
}

static void a_sidecar_without_a_release_asks_nothing(void **state)
{
	struct test *test = *state;

	assert_string_equal(follow(test, ""), "unread");
	assert_int_equal(test->peer.requests, 0);
}

static void a_second_call_starts_no_second_watch(void **state)
{
	struct test *test = *state;

	(void)follow(test, MADE_WITH);
	(void)follow(test, MADE_WITH);
	assert_int_equal(test->peer.requests, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(only_the_key_switches_the_drains_off, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_key_without_a_value_counts, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_missing_configmap_is_read_as_on, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_switch_of_another_release_does_not_count, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_last_position_holds_while_reads_fail, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_refused_read_tells_no_position_and_is_repeated, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_sidecar_without_a_release_asks_nothing, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_second_call_starts_no_second_watch, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
