/* The dry runs of a controller whose SidecarTemplate was deleted. The API server answers each at once. */
#include "base_test.h"
#include "informers.h"
#include "kube_peer.h"

#include "base/date.h"
#include "base/json.h"
#include "controller/controller.h"
#include "controller/objects/sidecartemplate.h"

#define POD(name, container)                                                                                                \
	"{\"metadata\":{\"name\":\"" name "\",\"uid\":\"u-" name "\"},\"spec\":{\"containers\":[{\"name\":\"" container     \
	"\"}]}}"
#define PODS POD("ticdc-0", "ticdc") "," POD("ticdc-1", "ticdc-drain") "," POD("ticdc-2", "ticdc")
#define ANSWER(pod, phase, date)                                                                                            \
	"{\"metadata\":{\"name\":\"preflight-" pod "\",\"uid\":\"old\"},\"spec\":{\"podName\":\"" pod                       \
	"\",\"dryRun\":true},\"status\":{\"phase\":\"" phase "\",\"completionTime\":\"" date "\"}}"

struct test {
	struct peer peer;
	const char *drains; /* that are there at first */
	const char *phase;  /* of the answers */
	bool would_wait;    /* in the answers */
	int creations;
	struct evhttp_request *watch;
	struct informers informers;
	struct td_context context;
	struct td_controller *controller;
	struct td_buf story; /* "ask NAME; forget NAME; " */
};

static void tell(struct test *test, const char *type, const char *name)
{
	char now[TD_TIME_TEXT_MAX], text[600];

	td_time_format(td_loop_wall_ms(test->peer.loop), now);
	(void)snprintf(
		text, sizeof(text),
		"{\"type\":\"%s\",\"object\":{\"metadata\":{\"name\":\"%s\",\"uid\":\"u\",\"resourceVersion\":\"%d\"},"
		"\"spec\":{\"podName\":\"p\",\"dryRun\":true},\"status\":{\"phase\":\"%s\",\"completionTime\":\"%s\","
		"\"conditions\":[%s]}}}\n",
		type, name, test->peer.requests + 10, test->phase, now,
		test->would_wait ? "{\"type\":\"AwaitsChangefeed\",\"status\":\"True\",\"message\":\"default/a\"}" : "");
	peer_stream_send(test->watch, text, strlen(text));
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;
	json_t *body = json_loads(request->body, 0, NULL);
	const char *name = td_json_get_string(body, "metadata.name");

	if (strstr(request->uri, "/sidecartemplates?")) {
		peer_reply_list(peer, request, "");
		return;
	}
	if (strcmp(request->method, "GET") == 0) {
		peer_reply_list(peer, request, strstr(request->uri, "/pods?") ? PODS : test->drains);
		if (strstr(request->uri, "/drainrequests?") && strstr(request->uri, "watch=1"))
			test->watch = request->http;
		return;
	}
	if (strstr(request->uri, "/events")) {
		peer_reply(request, 200, "{}");
		json_decref(body);
		return;
	}
	if (!name)
		name = strrchr(request->uri, '/') + 1;
	(void)td_buf_append_format(&test->story, "%s %s; ", body ? "ask" : "forget", name);
	peer_reply(request, 200, "{}");
	tell(test, body ? "ADDED" : "DELETED", name);
	test->creations += body != NULL;
	json_decref(body);
}

static void on_change(void *userdata)
{
	td_controller_enqueue(((struct test *)userdata)->controller);
}

static void start(struct test *test)
{
	static const struct td_config config = {.preflight = true,
						.pod_selector = (char *)"app=ticdc",
						.ticdc_ca = (char *)"",
						.ticdc_cert = (char *)"",
						.ticdc_key = (char *)"",
						.ticdc_user_file = (char *)"",
						.ticdc_password_file = (char *)""};
	const struct td_informer_options options = {.value_size = sizeof(struct td_pod_info),
						    .transform = td_pod_info_from_json,
						    .changed = on_change,
						    .userdata = test};

	td_buf_init(&test->story, 10000);
	peer_start(&test->peer, on_request, test);
	test->context = (struct td_context){.config = &config,
					    .loop = test->peer.loop,
					    .kube = test->peer.client,
					    .events = peer_event_sender(&test->peer),
					    .namespace_ = "ns",
					    .pod_name = "preflight",
					    .pod_uid = "u"};
	informers_start(&test->informers, &test->context, options);
	test->controller = td_controller_new(&test->context, "ticdc-drain/text.image", "");
}

static void stop(struct test *test)
{
	KEEP_UNTIL_EXIT(test->controller);
	informers_stop(&test->informers);
	td_buf_done(&test->story);
	peer_stop(&test->peer);
}

/* What is done in this time. */
static void assert_done(struct test *test, int64_t ms, const char *story)
{
	td_buf_clear(&test->story);
	peer_run_for(&test->peer, ms);
	assert_string_equal(td_buf_str(&test->story), story);
}

#define ASKED "ask preflight-ticdc-0; ask preflight-ticdc-2; "
#define ANEW "forget preflight-ticdc-0; ask preflight-ticdc-0; forget preflight-ticdc-2; ask preflight-ticdc-2; "

static void it_asks_about_each_pod_without_a_sidecar_once(void **state)
{
	struct test test = {.drains = "", .phase = "DryRun"};

	(void)state;
	start(&test);
	assert_done(&test, 5000, ASKED);
	assert_done(&test, 80000, "");
	stop(&test);
}

/* Another setting has started it again: what was found out with the old ones is no answer. */
static void answers_from_before_it_began_are_made_again(void **state)
{
	struct test test = {.drains = ANSWER("ticdc-0", "Undrained",
					     "2020-01-01T00:00:00Z") "," ANSWER("ticdc-2", "DryRun", "2100-01-01T00:00:00Z"),
			    .phase = "DryRun"};

	(void)state;
	start(&test);
	assert_done(&test, 5000, ANEW);
	assert_done(&test, 80000, "");
	stop(&test);
}

static void where_ticdc_has_not_answered_it_asks_again_soon(void **state)
{
	struct test test = {.drains = "", .phase = "Undrained"};

	(void)state;
	start(&test);
	assert_done(&test, 5000, ASKED);
	assert_done(&test, 23000, "");
	test.phase = "DryRun";
	assert_done(&test, 5000, ANEW);
	assert_done(&test, 80000, "");
	stop(&test);
}

static void a_dry_run_that_warns_of_a_changefeed_is_repeated_until_that_recovers(void **state)
{
	struct test test = {.drains = "", .phase = "DryRun", .would_wait = true};

	(void)state;
	start(&test);
	assert_done(&test, 5000, ASKED);
	assert_done(&test, 23000, "");
	test.would_wait = false;
	assert_done(&test, 5000, ANEW);
	assert_done(&test, 80000, "");
	stop(&test);
}

/* The other client may be a second controller that reads another mode. Each request costs a remote drain. */
static void requests_that_another_client_deletes_are_created_at_a_low_rate(void **state)
{
	struct test test = {.drains = "", .phase = "DryRun"};

	(void)state;
	start(&test);
	assert_done(&test, 5000, ASKED);
	test.creations = 0;
	for (int second = 0; second < 60; second++) {
		tell(&test, "DELETED", "preflight-ticdc-0");
		peer_run_for(&test.peer, 1000);
	}
	assert_in_range(test.creations, 2, 12);
	stop(&test);
}

#define OF(pod, spec, selector)                                                                                             \
	"{\"metadata\":{\"name\":\"preflight-" pod "\",\"uid\":\"o\"},\"spec\":{\"podName\":\"" pod "\"" spec               \
	"},\"status\":{\"phase\":\"DryRun\",\"selector\":\"" selector "\",\"completionTime\":\"2100-01-01T00:00:00Z\"}}"

/* After a rollout its old numbers would stand between the reports. */
static void an_answer_about_a_pod_that_has_its_sidecar_or_has_gone_is_removed(void **state)
{
	struct test test = {
		.drains = OF("gone", ",\"dryRun\":true", "app=ticdc") "," OF("new-0", ",\"dryRun\":true", "app=new") "," OF(
			"people", "", "app=ticdc") "," OF("ticdc-1", ",\"dryRun\":true", "app=ticdc"),
		.phase = "DryRun"};

	(void)state;
	start(&test);
	assert_done(&test, 5000, "forget preflight-gone; forget preflight-ticdc-1; " ASKED);
	assert_done(&test, 80000, "");
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_asks_about_each_pod_without_a_sidecar_once),
		cmocka_unit_test(answers_from_before_it_began_are_made_again),
		cmocka_unit_test(an_answer_about_a_pod_that_has_its_sidecar_or_has_gone_is_removed),
		cmocka_unit_test(where_ticdc_has_not_answered_it_asks_again_soon),
		cmocka_unit_test(a_dry_run_that_warns_of_a_changefeed_is_repeated_until_that_recovers),
		cmocka_unit_test(requests_that_another_client_deletes_are_created_at_a_low_rate),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
