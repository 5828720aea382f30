/* /metrics and /readyz, with the DrainRequests of an API server. */
#include "base_test.h"
#include "kube_peer.h"

#include "api/drainrequest.h"
#include "core/core.h"
#include "daemon/endpoints.h"

/* A report of a pod that was deleted on the hour. */
#define REPORT(name, uid, hour, ended, phase, reason)                                                                       \
	"{\"metadata\":{\"name\":\"" name "\",\"creationTimestamp\":\"1970-01-01T" hour ":00:00Z\"},"                       \
	"\"spec\":{\"podName\":\"p\"" uid "},\"status\":{\"phase\":\"" phase "\",\"reason\":\"" reason "\"" ended "}}"
#define OF_POD ",\"podUID\":\"u\""
#define ENDED(time) ",\"completionTime\":\"1970-01-01T" time "Z\""

/* Stands in for the informer's: a list that counts how often it is read. */
struct td_informer {
	struct td_kube_object drains[8];
	unsigned reads;
};

const struct td_kube_object *td_informer_at(const struct td_informer *informer, size_t index)
{
	((struct td_informer *)(uintptr_t)informer)->reads++;
	return index < COUNT(informer->drains) ? &informer->drains[index] : NULL;
}

/* The linker asks for it, and the endpoints never do. */
const struct td_kube_object *td_informer_get(const struct td_informer *informer, const char *name)
{
	(void)informer;
	fail_msg("%s is looked up", name);
	return NULL;
}

struct test {
	struct peer peer;
	struct td_informer drains;
	struct td_http_server *server;
	struct td_endpoints endpoints;
	struct td_core core;
	const char *not_ready;
	bool settings_are_right;
	bool knows_protection;
	bool protection_lost;
	const char *lost_sidecar;
	int status; /* of the answer */
	struct td_buf answer;
};

static void fill(struct td_informer *informer, struct td_drainrequest drains[COUNT(informer->drains)])
{
	/* Between reports that have ended: a request, a report whose pod still stops, and one with a word that is not ours. */
	static const char *const reports[COUNT(informer->drains)] = {
		REPORT("a", OF_POD, "01", ENDED("01:00:20"), "Drained", "ProvenEmpty"),
		REPORT("b", "", "01", ENDED("01:00:21"), "Drained", "ProvenEmpty"),
		REPORT("c", OF_POD, "02", ENDED("02:00:07"), "Undrained", "TimedOut"),
		REPORT("d", OF_POD, "03", ENDED("03:00:09"), "Drained", "ProvenEmpty"),
		REPORT("e", OF_POD, "04", "", "Drained", "ProvenEmpty"),
		REPORT("f", OF_POD, "02", ENDED("02:00:03"), "Undrained", "NoAnswer"),
		REPORT("g", OF_POD, "02", ENDED("02:00:04"), "Undrained", "a\\\"b"),
		REPORT("h", OF_POD, "02", ENDED("02:00:03"), "Drained", "ProvenEmpty"),
	};

	for (size_t i = 0; i < COUNT(reports); i++) {
		json_t *object = json_loads(reports[i], 0, NULL);

		td_drainrequest_from_json(object, &drains[i]);
		informer->drains[i].value = &drains[i];
		informer->drains[i].name = "r";
		json_decref(object);
	}
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	(void)peer;
	fail_msg("%s", request->uri);
}

static void look(struct td_endpoints_state *ret, void *userdata)
{
	const struct test *test = userdata;

	*ret = (struct td_endpoints_state){.version = "v1",
					   .not_ready = test->not_ready,
					   .not_drainable = test->not_ready,
					   .core = &test->core,
					   .drains = &test->drains,
					   .wall_ms = 11100000, /* 03:05:00 */
					   .knows_protection = test->knows_protection,
					   .protection_lost = test->protection_lost,
					   .lost_sidecars = {test->lost_sidecar},
					   .settings_are_valid = test->settings_are_right};
}

static void on_answer(const struct td_http_response *response, const struct td_error *err, void *userdata)
{
	struct test *test = userdata;

	assert_int_equal(err->code, TD_OK);
	test->status = response->status;
	td_buf_clear(&test->answer);
	assert_true(td_buf_append(&test->answer, response->body, response->body_len));
	td_loop_stop(test->peer.loop);
}

static const char *get(struct test *test, const char *path)
{
	char url[64];
	const struct td_http_request request = {
		.method = "GET", .url = url, .connect_timeout_ms = 1000, .idle_timeout_ms = 10000, .body_max = 100000};

	(void)snprintf(url, sizeof(url), "http://127.0.0.1:%d%s", td_http_server_port(test->server), path);
	assert_non_null(td_http_start(test->peer.http, &request, NULL, on_answer, test));
	peer_run(&test->peer);
	return td_buf_str(&test->answer);
}

static void run(void (*body)(struct test *test))
{
	struct test test = {0};
	struct td_drainrequest drains[COUNT(test.drains.drains)] = {0};
	struct td_error err;

	peer_start(&test.peer, on_request, &test);
	td_buf_init(&test.answer, 100000);
	td_core_init(&test.core, NULL, 0);
	fill(&test.drains, drains);
	test.server = td_http_server_new(
		test.peer.loop, &(struct td_http_server_options){.listen = "127.0.0.1:0", .idle_timeout_s = 10}, &err);
	assert_non_null(test.server);
	test.endpoints = (struct td_endpoints){.get_state = look, .userdata = &test};
	td_endpoints_register(&test.endpoints, test.server);
	body(&test);
	td_http_server_free(test.server);
	td_timer_free(test.endpoints.deferral_timer);
	td_buf_done(&test.answer);
	peer_stop(&test.peer);
}

static void assert_lines(const char *text, const char *name, const char *lines)
{
	char found[1000] = "";

	for (const char *line = text; (line = strstr(line, name)); line += strcspn(line, "\n"))
		if (line[strlen(name)] == '{')
			(void)snprintf(found + strlen(found), sizeof(found) - strlen(found), "%.*s\n",
				       (int)strcspn(line + strlen(name), "\n"), line + strlen(name));
	assert_string_equal(found, lines);
}

static void tell_how_pods_stopped(struct test *test)
{
	const char *text = get(test, "/metrics");

	assert_int_equal(test->status, 200);
	assert_in_range(test->drains.reads, 1, 2 * COUNT(test->drains.drains) + 2); /* two passes, however many there are */
	assert_lines(text, "ticdc_drain_pods_stopped",
		     "{phase=\"Drained\",reason=\"ProvenEmpty\"} 3\n{phase=\"Undrained\",reason=\"TimedOut\"} 1\n"
		     "{phase=\"Undrained\",reason=\"NoAnswer\"} 1\n{phase=\"Undrained\",reason=\"\"} 1\n");
	assert_lines(text, "ticdc_drain_last_stop_timestamp_seconds",
		     "{phase=\"Drained\",reason=\"ProvenEmpty\"} 10809\n{phase=\"Undrained\",reason=\"TimedOut\"} 7207\n"
		     "{phase=\"Undrained\",reason=\"NoAnswer\"} 7203\n{phase=\"Undrained\",reason=\"\"} 7204\n");
	assert_lines(text, "ticdc_drain_longest_seconds",
		     "{phase=\"Drained\",reason=\"ProvenEmpty\"} 20\n{phase=\"Undrained\",reason=\"TimedOut\"} 7\n"
		     "{phase=\"Undrained\",reason=\"NoAnswer\"} 3\n{phase=\"Undrained\",reason=\"\"} 4\n");
	assert_lines(text, "ticdc_drain_stopping",
		     "{report=\"r\",stopping_pod=\"p\",phase=\"Drained\"} 1\n"
		     "{report=\"r\",stopping_pod=\"p\",phase=\"Draining\"} 1\n");
}

static void metrics_tell_how_pods_stopped(void **state)
{
	(void)state;
	run(tell_how_pods_stopped);
}

static void tell_what_is_left(struct test *test)
{
	assert_null(strstr(get(test, "/metrics"), "\nticdc_drain_tables_left "));
	test->core.initial_known = true;
	test->core.counts = (struct td_work_counts){.maintainers = 2, .dispatchers = 40};
	assert_non_null(strstr(get(test, "/metrics"), "\nticdc_drain_tables_left 40\n"));
	assert_non_null(strstr(td_buf_str(&test->answer), "\nticdc_drain_changefeeds_left 2\n"));
}

static void what_was_never_read_is_no_zero(void **state)
{
	(void)state;
	run(tell_what_is_left);
}

static void tell_what_is_missing(struct test *test)
{
	assert_string_equal(get(test, "/readyz"), "ok\n");
	assert_non_null(strstr(get(test, "/metrics"), "\nticdc_drain_ready 1\n"));
	test->not_ready = "no TiCDC";
	assert_string_equal(get(test, "/readyz"), "no TiCDC");
	assert_int_equal(test->status, 503);
	assert_non_null(strstr(get(test, "/metrics"), "\nticdc_drain_ready 0\n"));
}

#define HOLD_MS 2000

static void become_ready(void *userdata)
{
	struct test *test = userdata;

	test->not_ready = NULL;
}

static void hold_until_ready(struct test *test)
{
	struct td_timer *timer = td_timer_new(test->peer.loop, become_ready, test);
	int64_t began_ms = td_loop_now_ms(test->peer.loop);

	test->not_ready = "no TiCDC";
	td_endpoints_defer_probes(&test->endpoints, test->peer.loop, HOLD_MS);
	td_timer_arm(timer, HOLD_MS / 4);
	assert_string_equal(get(test, "/readyz"), "ok\n");
	assert_int_equal(test->status, 200);
	assert_in_range(td_loop_now_ms(test->peer.loop) - began_ms, HOLD_MS / 4, HOLD_MS / 2);
	td_timer_free(timer);
}

static void a_probe_waits_for_a_starting_pod(void **state)
{
	(void)state;
	run(hold_until_ready);
}

static void hold_until_the_limit(struct test *test)
{
	int64_t began_ms = td_loop_now_ms(test->peer.loop);

	test->not_ready = "no TiCDC";
	td_endpoints_defer_probes(&test->endpoints, test->peer.loop, HOLD_MS);
	for (int probe = 0; probe < 2; probe++) {
		assert_string_equal(get(test, "/readyz"), "no TiCDC");
		assert_int_equal(test->status, 503);
		assert_in_range(td_loop_now_ms(test->peer.loop) - began_ms, HOLD_MS, HOLD_MS + HOLD_MS / 4);
	}
}

static void a_probe_fails_after_the_start(void **state)
{
	(void)state;
	run(hold_until_the_limit);
}

static void hold_beside_other_clients(struct test *test)
{
	char url[64];
	const struct td_http_request request = {
		.method = "GET", .url = url, .connect_timeout_ms = 1000, .idle_timeout_ms = 10000, .body_max = 100};
	int64_t began_ms = td_loop_now_ms(test->peer.loop);
	struct td_http_call *first;

	test->not_ready = "no TiCDC";
	td_endpoints_defer_probes(&test->endpoints, test->peer.loop, HOLD_MS);
	(void)snprintf(url, sizeof(url), "http://127.0.0.1:%d/readyz", td_http_server_port(test->server));
	first = td_http_start(test->peer.http, &request, NULL, on_answer, test);
	peer_run_for(&test->peer, HOLD_MS / 10);
	assert_string_equal(get(test, "/readyz"), "no TiCDC");
	assert_in_range(td_loop_now_ms(test->peer.loop) - began_ms, 0, HOLD_MS / 2);

	td_http_cancel(first);
	peer_run_for(&test->peer, HOLD_MS / 10);
	assert_string_equal(get(test, "/readyz"), "no TiCDC");
	assert_true(td_loop_now_ms(test->peer.loop) - began_ms >= HOLD_MS);
}

static void one_probe_waits_at_a_time_and_may_leave(void **state)
{
	(void)state;
	run(hold_beside_other_clients);
}

static void tell_of_settings(struct test *test)
{
	assert_non_null(strstr(get(test, "/metrics"), "\nticdc_drain_settings_ok 0\n"));
	test->settings_are_right = true;
	assert_non_null(strstr(get(test, "/metrics"), "\nticdc_drain_settings_ok 1\n"));
}

static void metrics_tell_whether_the_settings_are_right(void **state)
{
	(void)state;
	run(tell_of_settings);
}

static void report_protection(struct test *test)
{
	assert_null(strstr(get(test, "/metrics"), "ticdc_drain_protection_lost"));
	test->knows_protection = true;
	assert_non_null(strstr(get(test, "/metrics"), "\nticdc_drain_protection_lost 0\n"));
	test->protection_lost = true;
	assert_non_null(strstr(get(test, "/metrics"), "\nticdc_drain_protection_lost 1\n"));
	assert_null(strstr(get(test, "/metrics"), "\nticdc_drain_sidecar_lost"));
	test->lost_sidecar = "ticdc-1";
	assert_non_null(strstr(get(test, "/metrics"), "\nticdc_drain_sidecar_lost{ticdc_pod=\"ticdc-1\"} 1\n"));
}

static void only_the_controller_reports_lost_protection(void **state)
{
	(void)state;
	run(report_protection);
}

static void both_tell_whether_it_is_ready(void **state)
{
	(void)state;
	run(tell_what_is_missing);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(metrics_tell_how_pods_stopped),
		cmocka_unit_test(what_was_never_read_is_no_zero),
		cmocka_unit_test(both_tell_whether_it_is_ready),
		cmocka_unit_test(a_probe_waits_for_a_starting_pod),
		cmocka_unit_test(a_probe_fails_after_the_start),
		cmocka_unit_test(one_probe_waits_at_a_time_and_may_leave),
		cmocka_unit_test(only_the_controller_reports_lost_protection),
		cmocka_unit_test(metrics_tell_whether_the_settings_are_right),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
