/* Events, against a scripted API server. */
#include "kube_peer.h"

#include "base/json.h"
#include "api/context.h"

struct test {
	struct peer peer;
	struct td_context context;
	json_t *last; /* body of the last request */
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;

	json_decref(test->last);
	test->last = json_loads(request->body, 0, NULL);
	assert_non_null(test->last);
	peer_reply(request, 201, "{}");
}

static void record(struct test *test, const char *pod, const char *message)
{
	static const struct td_config config = {.pod_name = (char *)"inst"};

	peer_start(&test->peer, on_request, test);
	test->context = (struct td_context){.config = &config,
					    .loop = test->peer.loop,
					    .kube = test->peer.client,
					    .events = peer_event_sender(&test->peer),
					    .namespace_ = "ns",
					    .pod_name = pod,
					    .pod_uid = "u"};
	td_event_record(&test->context, "Warning", "DrainStuck", message);
	peer_run_for(&test->peer, 100);
}

static void stop(struct test *test)
{
	json_decref(test->last);
	peer_stop(&test->peer);
}

static void event_says_all_that_people_look_for(void **state)
{
	static const char *const fields[][2] = {{"apiVersion", "v1"},
						{"kind", "Event"},
						{"metadata.namespace", "ns"},
						{"involvedObject.kind", "Pod"},
						{"involvedObject.apiVersion", "v1"},
						{"involvedObject.name", "cdc-0"},
						{"involvedObject.namespace", "ns"},
						{"involvedObject.uid", "u"},
						{"type", "Warning"},
						{"reason", "DrainStuck"},
						{"message", "three tables left"},
						{"source.component", "ticdc-drain"},
						{"reportingComponent", "ticdc-drain"},
						{"reportingInstance", "inst"}};
	struct test test = {0};
	int64_t count = 0;

	(void)state;
	record(&test, "cdc-0", "three tables left");
	assert_memory_equal(td_buf_str(&test.peer.log), "POST /api/v1/namespaces/ns/events {", 35);
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		assert_string_equal(td_json_get_string(test.last, fields[i][0]), fields[i][1]);
	assert_int_equal(strlen(td_json_get_string(test.last, "firstTimestamp")), 20);
	assert_int_equal(strlen(td_json_get_string(test.last, "lastTimestamp")), 20);
	assert_true(td_json_get_int(test.last, "count", &count));
	assert_int_equal(count, 1);
	stop(&test);
}

static void event_of_another_object(void **state)
{
	static const char *const fields[][2] = {{"involvedObject.kind", "SidecarTemplate"},
						{"involvedObject.apiVersion", "drain.ticdc.dev/v1alpha1"},
						{"involvedObject.name", "a"},
						{"involvedObject.uid", "b"},
						{"reportingInstance", "inst"}};
	struct test test = {0};

	(void)state;
	record(&test, "cdc-0", "x");
	td_event_record_for(&test.context,
			    &(struct td_object_reference){"drain.ticdc.dev/v1alpha1", "SidecarTemplate", "a", "b"}, "Normal",
			    "Complete", "done");
	peer_run_for(&test.peer, 100);
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		assert_string_equal(td_json_get_string(test.last, fields[i][0]), fields[i][1]);
	stop(&test);
}

static void event_takes_any_text_and_keeps_within_its_limits(void **state)
{
	char name[254], message[3000];
	struct test test = {0};

	(void)state;
	record(&test, "cdc-0", "bad \xff byte \"quoted\"");
	assert_string_equal(td_json_get_string(test.last, "message"), "bad ? byte \"quoted\"");
	stop(&test);
	memset(name, 'x', sizeof(name));
	name[253] = '\0';
	memset(message, 'x', sizeof(message));
	memcpy(message + 1023, "\xc3\xa9", 2); /* would be cut in the middle */
	message[sizeof(message) - 1] = '\0';
	test.last = NULL;
	record(&test, name, message);
	assert_int_equal(strlen(td_json_get_string(test.last, "metadata.name")), 253);
	assert_int_equal(strlen(td_json_get_string(test.last, "message")), 1023);
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(event_says_all_that_people_look_for),
		cmocka_unit_test(event_of_another_object),
		cmocka_unit_test(event_takes_any_text_and_keeps_within_its_limits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
