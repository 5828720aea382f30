/* URLs, headers, bodies, the words of errors, and the token. */
#include "kube_peer.h"
#include "text_file.h"

#include "base/json.h"
#include "kube/status.h"

#include <arpa/inet.h>
#include <unistd.h>

static const struct td_kube_resource pods = {"", "v1", "pods"};
static const struct td_kube_resource requests = {"drain.example.dev", "v1alpha1", "drainrequests"};

struct result {
	struct peer *peer;
	int calls, wanted;
	struct td_error err;
	json_t *object;
};

static void done(json_t *object, const struct td_error *err, void *userdata)
{
	struct result *result = userdata;

	result->err = *err;
	json_decref(result->object);
	result->object = json_incref(object);
	if (++result->calls >= result->wanted)
		td_loop_stop(result->peer->loop);
}

/* One call to its end. */
static void call(struct peer *peer, const struct td_kube_request *request, struct result *result)
{
	json_decref(result->object);
	*result = (struct result){.peer = peer, .wanted = 1};
	assert_non_null(td_kube_start(peer->client, request, done, result));
	assert_int_equal(result->calls, 0);
	peer_run(peer);
}

#define OBJECT "{\"replicas\":0,\"big\":9007199254740993,\"nul\":\"a\\u0000b\",\"unknown\":{\"x\":[null]}}"

static void answer_object(struct peer *peer, const struct peer_request *request)
{
	(void)peer;
	peer_reply(request, 200, OBJECT);
}

static void client_builds_urls(void **state)
{
	static const char *const query[] = {"labelSelector", "a=b,c in (\xc3\xa9)&~", "dryRun", "All", "empty", "", NULL};
	static const struct {
		struct td_kube_request request;
		const char *expected; /* NULL: refused */
	} cases[] = {
		{{.resource = &pods, .namespace_ = "ns", .name = "a"}, "/api/v1/namespaces/ns/pods/a"},
		{{.verb = TD_KUBE_LIST, .resource = &pods, .namespace_ = "ns"}, "/api/v1/namespaces/ns/pods"},
		{{.resource = &pods, .name = "n", .query = query},
		 "/api/v1/namespaces/ns/pods/n?labelSelector=a%3Db%2Cc%20in%20%28%C3%A9%29%26~&dryRun=All&empty="},
		{{.resource = &requests, .namespace_ = "ns", .name = "a", .subresource = "status"},
		 "/apis/drain.example.dev/v1alpha1/namespaces/ns/drainrequests/a/status"},
		{{.resource = &pods, .namespace_ = "a/b", .name = "c?d#e%f g"},
		 "/api/v1/namespaces/a%2Fb/pods/c%3Fd%23e%25f%20g"},
		{{.resource = &pods, .namespace_ = "ns", .name = "x.y-z_~"}, "/api/v1/namespaces/ns/pods/x.y-z_~"},
		{{.resource = &pods, .namespace_ = "ns", .name = ".."}, NULL},
		{{.resource = &pods, .namespace_ = ".", .name = "a"}, NULL},
		{{.resource = &pods, .namespace_ = "", .name = "a"}, NULL},
		{{.resource = &pods, .namespace_ = "ns", .name = ""}, NULL},
	};
	struct peer peer;
	struct result result = {0};

	(void)state;
	peer_start(&peer, answer_object, NULL);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char expected[200];

		td_buf_clear(&peer.log);
		call(&peer, &cases[i].request, &result);
		if (!cases[i].expected) {
			assert_int_equal(result.err.code, TD_ERR_INVALID);
			assert_string_equal(td_buf_str(&peer.log), "");
			continue;
		}
		(void)snprintf(expected, sizeof(expected), "GET %s\n", cases[i].expected);
		assert_string_equal(td_buf_str(&peer.log), expected);
	}
	json_decref(result.object);
	peer_stop(&peer);
}

static void client_loses_nothing_of_an_object(void **state)
{
	const struct td_kube_request request = {.verb = TD_KUBE_GET, .resource = &pods, .namespace_ = "ns", .name = "a"};
	struct peer peer;
	struct result result = {0};
	char *text;

	(void)state;
	peer_start(&peer, answer_object, NULL);
	call(&peer, &request, &result);
	assert_int_equal(result.err.code, TD_OK);
	text = json_dumps(result.object, JSON_COMPACT);
	assert_string_equal(text, OBJECT);
	free(text);
	json_decref(result.object);
	peer_stop(&peer);
}

static void expect_headers(struct peer *peer, const struct peer_request *request)
{
	const char *const *expected = peer->test;

	assert_string_equal(request->method, expected[0]);
	assert_string_equal(peer_header(request, "Content-Type"), expected[1]);
	assert_string_equal(request->body, expected[2]);
	assert_string_equal(peer_header(request, "Accept"), "application/json");
	assert_string_equal(peer_header(request, "User-Agent"), "test/1");
	assert_string_equal(peer_header(request, "Authorization"), "Bearer secret");
	peer_reply(request, 201, "{}");
}

static void client_sends_verbs_headers_and_bodies(void **state)
{
	static const struct {
		enum td_kube_verb verb;
		const char *expected[3];
	} cases[] = {
		{TD_KUBE_GET, {"GET", "", ""}},
		{TD_KUBE_LIST, {"GET", "", ""}},
		{TD_KUBE_CREATE, {"POST", "application/json", "{\"a\":0}"}},
		{TD_KUBE_MERGE_PATCH, {"PATCH", "application/merge-patch+json", "{\"a\":0}"}},
		{TD_KUBE_DELETE, {"DELETE", "", ""}},
		{TD_KUBE_DELETE, {"DELETE", "application/json", "{\"a\":0}"}},
	};
	char path[] = "/tmp/td-kube-test-XXXXXX";
	int fd = mkstemp(path);
	json_t *body = json_pack("{s:i}", "a", 0);
	struct peer peer;

	(void)state;
	assert_true(fd >= 0);
	(void)close(fd);
	write_file(path, "secret");
	peer_start(&peer, expect_headers, NULL);
	peer.config.token_file = path;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		bool named = cases[i].verb != TD_KUBE_LIST && cases[i].verb != TD_KUBE_CREATE;
		const struct td_kube_request request = {.verb = cases[i].verb,
							.resource = &pods,
							.namespace_ = "ns",
							.name = named ? "a" : NULL,
							.body = cases[i].expected[2][0] ? json_incref(body) : NULL};
		struct result result = {0};
		const void *expected = cases[i].expected;

		peer.test = (void *)(uintptr_t)expected;
		call(&peer, &request, &result);
		assert_int_equal(result.err.code, TD_OK);
		json_decref(result.object);
	}
	json_decref(body);
	peer_stop(&peer);
	(void)unlink(path);
}

struct refusal {
	int status;
	const char *header_retry_after, *body;
	const char *expected;
	int64_t expected_retry_after_ms;
	enum td_error_code expected_code;
};

static void answer_refusal(struct peer *peer, const struct peer_request *request)
{
	const struct refusal *refusal = peer->test;

	if (refusal->header_retry_after)
		peer_set_header(request, "Retry-After", refusal->header_retry_after);
	peer_reply(request, refusal->status, refusal->body);
}

static void client_tells_what_the_server_said(void **state)
{
	static const struct refusal cases[] = {
		{409, NULL, "{\"kind\":\"Status\",\"reason\":\"Conflict\",\"message\":\"the object has been modified\"}",
		 "patch drainrequests/status ns/name: 409 Conflict: the object has been modified", -1, TD_ERR_HTTP},
		{429, "3",
		 "{\"kind\":\"Status\",\"reason\":\"TooManyRequests\",\"message\":\"slow\","
		 "\"details\":{\"retryAfterSeconds\":9}}",
		 "patch drainrequests/status ns/name: 429 TooManyRequests: slow", 3000, TD_ERR_HTTP},
		{504, NULL,
		 "{\"kind\":\"Status\",\"reason\":\"Timeout\",\"message\":\"m\","
		 "\"details\":{\"retryAfterSeconds\":9}}",
		 "patch drainrequests/status ns/name: 504 Timeout: m", 9000, TD_ERR_HTTP},
		{429, NULL,
		 "{\"kind\":\"Status\",\"reason\":\"TooManyRequests\",\"message\":\"a budget\","
		 "\"details\":{\"causes\":[{\"message\":\"b needs 2 pods\"}]}}",
		 "patch drainrequests/status ns/name: 429 TooManyRequests: a budget b needs 2 pods", -1, TD_ERR_HTTP},
		{500, NULL, "{\"kind\":\"Status\"}", "patch drainrequests/status ns/name: 500: no message", -1, TD_ERR_HTTP},
		{502, NULL, "<p>secret</p>",
		 "patch drainrequests/status ns/name: HTTP 502 without a Kubernetes error message", -1, TD_ERR_HTTP},
		{404, NULL, "404 page not found\n",
		 "patch drainrequests/status ns/name: HTTP 404 without a Kubernetes error message: no such resource; is its "
		 "CustomResourceDefinition installed?",
		 -1, TD_ERR_HTTP},
		{302, NULL, "", "patch drainrequests/status ns/name: HTTP 302 without a Kubernetes error message", -1,
		 TD_ERR_HTTP},
		{200, NULL, "not json", "patch drainrequests/status ns/name: bad JSON at byte ", -1, TD_ERR_PROTOCOL},
		{200, NULL, "[1]", "patch drainrequests/status ns/name: the response is not a JSON object", -1,
		 TD_ERR_PROTOCOL},
		{200, NULL, "", "patch drainrequests/status ns/name: bad JSON at byte ", -1, TD_ERR_PROTOCOL},
	};
	const struct td_kube_request request = {.verb = TD_KUBE_MERGE_PATCH,
						.resource = &requests,
						.namespace_ = "ns",
						.name = "name",
						.subresource = "status"};
	struct peer peer;

	(void)state;
	peer_start(&peer, answer_refusal, NULL);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct result result = {0};
		const void *refusal = &cases[i];

		peer.test = (void *)(uintptr_t)refusal;
		call(&peer, &request, &result);
		assert_int_equal(result.err.code, cases[i].expected_code);
		assert_int_equal(result.err.http_status, cases[i].status);
		assert_int_equal(result.err.retry_after_ms, cases[i].expected_retry_after_ms);
		assert_memory_equal(result.err.text, cases[i].expected, strlen(cases[i].expected));
		assert_null(strstr(result.err.text, "secret"));
		assert_null(result.object);
	}
	peer_stop(&peer);
}

static void client_names_errors_of_events(void **state)
{
	static const struct {
		const char *status;
		int expected;
	} cases[] = {
		{"{\"kind\":\"Status\",\"code\":410,\"reason\":\"Expired\",\"message\":\"too old\"}", 410},
		{"{\"kind\":\"Status\",\"code\":410,\"message\":\"too old\"}", 410},
		{"{\"kind\":\"Status\",\"reason\":\"Expired\"}", 410},
		{"{\"kind\":\"Status\",\"code\":400,\"reason\":\"Gone\"}", 410},
		{"{\"kind\":\"Status\",\"code\":429}", 429},
		{"{\"kind\":\"Status\",\"code\":7}", 500},
		{"{\"kind\":\"Status\",\"code\":\"410\"}", 500},
		{"{}", 500},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		json_t *status = json_loads(cases[i].status, 0, NULL);
		struct td_error err;

		assert_int_equal(td_kube_error_from_event(&err, status), TD_ERR_HTTP);
		assert_int_equal(err.http_status, cases[i].expected);
		json_decref(status);
	}
}

static void hang_up(struct peer *peer, const struct peer_request *request)
{
	peer_hang_up(peer, request->http);
}

static void client_tells_refused_broken_and_silent_apart(void **state)
{
	struct td_kube_request request = {.verb = TD_KUBE_DELETE, .resource = &pods, .namespace_ = "ns", .name = "a"};
	struct peer peer;
	struct result result = {0};
	char nowhere[] = "http://127.0.0.1:1";

	(void)state;
	peer_start(&peer, hang_up, NULL);
	call(&peer, &request, &result);
	assert_int_equal(result.err.code, TD_ERR_TRANSPORT);
	assert_int_equal(result.err.http_status, 0);
	assert_memory_equal(result.err.text, "delete pods ns/a: ", 18);
	peer.config.server = nowhere;
	call(&peer, &request, &result);
	assert_int_equal(result.err.code, TD_ERR_CONNECT);
	peer_stop(&peer);
}

static void hold(struct peer *peer, const struct peer_request *request)
{
	peer_stream_begin(peer, request);
}

static void client_keeps_the_deadline_of_a_silent_server(void **state)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_GET, .resource = &pods, .namespace_ = "ns", .name = "a", .timeout_ms = 100};
	struct peer peer;
	struct result result = {0};

	(void)state;
	peer_start(&peer, hold, NULL);
	call(&peer, &request, &result);
	assert_int_equal(result.err.code, TD_ERR_TIMEOUT);
	peer_stop(&peer);
}

static void answer_large(struct peer *peer, const struct peer_request *request)
{
	size_t size = *(size_t *)peer->test;
	char *body = malloc(size + 1);

	assert_non_null(body);
	memset(body, ' ', size);
	body[0] = '{';
	body[size - 1] = '}';
	body[size] = '\0';
	peer_reply(request, 200, body);
	free(body);
}

static void client_keeps_the_limits_of_bodies(void **state)
{
	static const struct {
		enum td_kube_verb verb;
		size_t size;
		enum td_error_code expected;
	} cases[] = {{TD_KUBE_GET, 4u << 20, TD_OK}, {TD_KUBE_LIST, (4u << 20) + 1, TD_ERR_TOO_LARGE}};
	struct peer peer;

	(void)state;
	peer_start(&peer, answer_large, NULL);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct td_kube_request request = {.verb = cases[i].verb,
							.resource = &pods,
							.namespace_ = "ns",
							.name = cases[i].verb == TD_KUBE_GET ? "a" : NULL};
		struct result result = {0};
		size_t size = cases[i].size;

		peer.test = &size;
		call(&peer, &request, &result);
		assert_int_equal(result.err.code, cases[i].expected);
		json_decref(result.object);
	}
	peer_stop(&peer);
}

static void stop_all(void *userdata)
{
	struct peer *peer = userdata;

	td_loop_stop(peer->loop);
}

static void cancelled_calls_stay_silent(void **state)
{
	const struct td_kube_request request = {.verb = TD_KUBE_GET, .resource = &pods, .namespace_ = "ns", .name = "a"};
	struct peer peer;
	struct result result = {0};
	struct td_kube_call *calls[3];
	struct td_timer *timer;

	(void)state;
	peer_start(&peer, answer_object, NULL);
	result = (struct result){.peer = &peer, .wanted = 100};
	for (int i = 0; i < 3; i++) {
		calls[i] = td_kube_start(peer.client, &request, done, &result);
		assert_non_null(calls[i]);
	}
	td_kube_cancel(calls[1]);
	td_kube_cancel(calls[0]);
	td_kube_cancel(calls[2]);
	timer = td_timer_new(peer.loop, stop_all, &peer);
	td_timer_arm(timer, 20);
	peer_run(&peer);
	td_timer_free(timer);
	assert_int_equal(result.calls, 0);
	peer_stop(&peer);
}

/* --- the token --- */

static void token_may_be_long_but_not_endless(void **state)
{
	const struct td_kube_request request = {.verb = TD_KUBE_GET, .resource = &pods, .namespace_ = "ns", .name = "a"};
	char path[] = "/tmp/td-kube-test-XXXXXX";
	int fd = mkstemp(path);
	char *text = malloc(16384 + 2);
	struct result result = {0};
	struct peer peer;

	(void)state;
	assert_true(fd >= 0);
	(void)close(fd);
	assert_non_null(text);
	memset(text, 'x', 16384 + 1);
	text[16384 + 1] = '\0';
	write_file(path, text);
	peer_start(&peer, answer_object, NULL);
	peer.config.token_file = path;
	call(&peer, &request, &result);
	assert_int_equal(result.err.code, TD_ERR_TOO_LARGE);
	text[16384] = '\0';
	write_file(path, text);
	call(&peer, &request, &result);
	assert_int_equal(result.err.code, TD_OK);
	json_decref(result.object);
	peer_stop(&peer);
	free(text);
	(void)unlink(path);
}

/* The first answer is 401 and the file changes; the next request carries the new token. */
static void answer_by_token(struct peer *peer, const struct peer_request *request)
{
	if (!strcmp(peer_header(request, "Authorization"), "Bearer new")) {
		peer_reply(request, 200, "{}");
		return;
	}
	write_file(peer->config.token_file, "new");
	peer_refuse(request, 401, "Unauthorized", "Unauthorized");
}

static void client_uses_the_new_token_after_a_401(void **state)
{
	const struct td_kube_request request = {.verb = TD_KUBE_GET, .resource = &pods, .namespace_ = "ns", .name = "a"};
	char path[] = "/tmp/td-kube-test-XXXXXX";
	int fd = mkstemp(path);
	struct peer peer;
	struct result result = {0};

	(void)state;
	assert_true(fd >= 0);
	(void)close(fd);
	write_file(path, "old");
	peer_start(&peer, answer_by_token, NULL);
	peer.config.token_file = path;
	call(&peer, &request, &result);
	assert_int_equal(result.err.http_status, 401);
	assert_string_equal(result.err.text, "get pods ns/a: 401 Unauthorized: Unauthorized");
	call(&peer, &request, &result);
	assert_int_equal(result.err.code, TD_OK);
	json_decref(result.object);
	peer_stop(&peer);
	(void)unlink(path);
}

/* The drain API's callers are judged by their own rights. */
static void answer_the_caller(struct peer *peer, const struct peer_request *request)
{
	(void)peer;
	if (!strcmp(peer_header(request, "Authorization"), "Bearer theirs"))
		peer_refuse(request, 401, "Unauthorized", "Unauthorized");
	else
		peer_reply(request, strcmp(peer_header(request, "Authorization"), "Bearer ours") ? 500 : 200, "{}");
}

static void client_speaks_for_somebody_else_with_his_token_alone(void **state)
{
	struct td_kube_request request = {.resource = &pods, .namespace_ = "ns", .name = "a", .token = "theirs"};
	char path[] = "/tmp/td-kube-test-XXXXXX";
	int fd = mkstemp(path);
	struct peer peer;
	struct result result = {0};

	(void)state;
	assert_true(fd >= 0);
	(void)close(fd);
	write_file(path, "ours");
	peer_start(&peer, answer_the_caller, NULL);
	peer.config.token_file = path;
	for (int i = 0; i < 2; i++) {
		request.token = NULL;
		call(&peer, &request, &result);
		assert_int_equal(result.err.code, TD_OK);
		request.token = "theirs";
		call(&peer, &request, &result);
		assert_int_equal(result.err.http_status, 401);
		assert_null(strstr(result.err.text, "theirs"));
	}
	request.token = "";
	call(&peer, &request, &result);
	assert_int_equal(result.err.code, TD_ERR_INVALID);
	request.token = "evil\r\nHeader: x";
	call(&peer, &request, &result);
	assert_null(strstr(result.err.text, "evil"));
	peer_stop(&peer);
	(void)unlink(path);
}

static void client_says_why_it_could_not_start(void **state)
{
	const struct td_kube_request request = {.verb = TD_KUBE_GET, .resource = &pods, .namespace_ = "ns", .name = ".."};
	char path[] = "/nonexistent/token";
	struct result result = {0};
	struct peer peer;

	(void)state;
	peer_start(&peer, answer_object, NULL);
	call(&peer, &request, &result);
	assert_string_equal(result.err.text, "get pods ns/..: the name of the object or of its namespace is not valid");
	peer.config.token_file = path;
	call(&peer, &request, &result);
	assert_string_equal(result.err.text, "get pods ns/..: /nonexistent/token: No such file or directory");
	assert_int_equal(peer.requests, 0);
	peer_stop(&peer);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(client_builds_urls),
		cmocka_unit_test(client_loses_nothing_of_an_object),
		cmocka_unit_test(client_sends_verbs_headers_and_bodies),
		cmocka_unit_test(client_tells_what_the_server_said),
		cmocka_unit_test(client_names_errors_of_events),
		cmocka_unit_test(client_tells_refused_broken_and_silent_apart),
		cmocka_unit_test(client_keeps_the_deadline_of_a_silent_server),
		cmocka_unit_test(client_keeps_the_limits_of_bodies),
		cmocka_unit_test(cancelled_calls_stay_silent),
		cmocka_unit_test(token_may_be_long_but_not_endless),
		cmocka_unit_test(client_uses_the_new_token_after_a_401),
		cmocka_unit_test(client_speaks_for_somebody_else_with_his_token_alone),
		cmocka_unit_test(client_says_why_it_could_not_start),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
