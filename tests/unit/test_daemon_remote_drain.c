/* Whom a sidecar stands in for, against an API server that has these pods and DrainRequests. */
#include "informers.h"
#include "kube_peer.h"

#include "daemon/remote_drain.h"

#include <arpa/inet.h>
#include <unistd.h>

#define LEAVES "\"deletionTimestamp\":\"2026-12-20T10:00:00Z\",\"deletionGracePeriodSeconds\":600,"
#define RUNS "\"state\":{\"running\":{}}"
#define DOWN "\"state\":{\"terminated\":{}}"
#define POD(name, more, sidecar, ticdc)                                                                                     \
	"{\"metadata\":{" more "\"name\":\"" name "\",\"uid\":\"" name                                                      \
	"-u\"},\"spec\":{\"containers\":[{\"name\":\"ticdc\","                                                              \
	"\"lifecycle\":{\"preStop\":{\"exec\":{\"command\":[\"http://localhost:8321/stop\"]}}}}" sidecar "]},"              \
	"\"status\":{\"podIP\":\"127.0.0.1\",\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\"}],"                    \
	"\"containerStatuses\":[" ticdc "]}}"
#define WITH ",{\"name\":\"ticdc-drain\"}"
#define STATES(ticdc, sidecar) "{\"name\":\"ticdc\"," ticdc "},{\"name\":\"ticdc-drain\"," sidecar "}"
#define MINE POD("ticdc-0", "", WITH, STATES(RUNS, RUNS)) ","
#define REPORT(status)                                                                                                      \
	"{\"metadata\":{\"name\":\"r\",\"uid\":\"r\"},\"spec\":{\"podName\":\"ticdc-1\",\"podUID\":\"ticdc-1-u\"},"         \
	"\"status\":{"                                                                                                      \
	"\"phase\":\"Draining\"" status "}}"
#define WANTS_HELP ",\"conditions\":[{\"type\":\"Helped\",\"status\":\"False\"}]"
#define REQUEST "{\"metadata\":{\"name\":\"r\",\"uid\":\"r\"},\"spec\":{\"podName\":\"ticdc-1\"}}"

struct test {
	struct peer peer;
	const char *pods, *drains;
	int asked; /* how often TiCDC was */
	struct td_substitute *substitute;
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;

	peer_set_header(request, "Content-Type", "application/json");
	if (strstr(request->uri, "/drainrequests?") || strstr(request->uri, "/pods?")) {
		peer_reply_list(peer, request, strstr(request->uri, "/pods?") ? test->pods : test->drains);
	} else if (strstr(request->uri, "/apis/") || strstr(request->uri, "/events")) {
		peer_reply(request, 200, "{}");
	} else {
		test->asked++;
		peer_reply(request, 503, "");
	}
}

static void look(void *userdata)
{
	struct test *test = userdata;

	if (test->substitute)
		td_substitute_changed(test->substitute);
}

static void on_failed(const struct td_error *err, void *userdata)
{
	(void)userdata;
	fail_msg("%s", err->text);
}

/* A port at which somebody listens, and says nothing. */
static int listen_somewhere(char address[32])
{
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(at);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_return_code(bind(fd, (struct sockaddr *)&at, len), errno);
	assert_return_code(listen(fd, 16), errno);
	assert_return_code(getsockname(fd, (struct sockaddr *)&at, &len), errno);
	(void)snprintf(address, 32, "127.0.0.1:%d", ntohs(at.sin_port));
	return fd;
}

/* How often it has asked TiCDC in another pod after so long. sidecar_listens: in that pod. */
static int run(const char *pods, const char *drains, int64_t ms, bool sidecar_listens)
{
	char listen_address[32];
	int sidecar = listen_somewhere(listen_address);
	struct test test = {.pods = pods, .drains = drains};
	struct td_config config = {.cluster = (char *)"c",
				   .pod_name = (char *)"ticdc-0",
				   .pod_selector = (char *)"a=b",
				   .listen = listen_address,
				   .ticdc_server_name = (char *)"",
				   .on_timeout = (char *)"Release",
				   .grace_seconds = 600};
	struct td_context context = {.config = &config, .namespace_ = "ns", .pod_name = "ticdc-0", .pod_uid = "ticdc-0-u"};
	struct td_informer *followed_pods, *followed_drains;

	if (!sidecar_listens)
		(void)close(sidecar);
	peer_start(&test.peer, on_request, &test);
	config.ticdc_address = test.peer.server + strlen("http://");
	context.loop = test.peer.loop;
	context.kube = test.peer.client;
	context.ticdc = td_ticdc_client_new(test.peer.http, &(struct td_ticdc_options){0});
	follow(&context, (struct td_informer_options){.changed = look, .failed = on_failed, .userdata = &test},
	       &followed_pods, &followed_drains);
	test.substitute = td_substitute_new(&context);
	peer_run_for(&test.peer, ms);
	test.substitute = td_substitute_free(test.substitute);
	td_informer_free(followed_pods);
	td_informer_free(followed_drains);
	td_ticdc_client_free((struct td_ticdc_client *)(uintptr_t)context.ticdc);
	peer_stop(&test.peer);
	if (sidecar_listens)
		(void)close(sidecar);
	return test.asked;
}

static void it_stands_in_for_who_cannot_do_it_and_for_nobody_else(void **state)
{
	static const struct {
		const char *what, *pods, *drains;
		bool is_helped;
	} cases[] = {
		{"drains itself", MINE POD("ticdc-1", LEAVES, WITH, STATES(RUNS, RUNS)), REPORT(""), false},
		{"says that it cannot", MINE POD("ticdc-1", LEAVES, WITH, STATES(RUNS, RUNS)), REPORT(WANTS_HELP), true},
		{"says nothing", MINE POD("ticdc-1", LEAVES, WITH, STATES(RUNS, RUNS)), "", true},
		{"its sidecar is down", MINE POD("ticdc-1", LEAVES, WITH, STATES(RUNS, DOWN)), "", true},
		{"so is TiCDC", MINE POD("ticdc-1", LEAVES, WITH, STATES(DOWN, DOWN)), "", false},
		{"has no hook that waits", MINE POD("ticdc-1", LEAVES, "", ""), "", false},
		{"has no sidecar, and a request", MINE POD("ticdc-1", "", "", ""), REQUEST, true},
		{"nobody wants anything of it", MINE POD("ticdc-1", "", "", ""), "", false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		if ((run(cases[i].pods, cases[i].drains, 20000, true) > 0) != cases[i].is_helped)
			fail_msg("%s", cases[i].what);
}

static void a_sidecar_has_time_to_come_back_or_to_speak(void **state)
{
	(void)state;
	assert_int_equal(run(MINE POD("ticdc-1", LEAVES, WITH, STATES(RUNS, DOWN)), "", 4000, true), 0);
	assert_int_equal(run(MINE POD("ticdc-1", LEAVES, WITH, STATES(RUNS, RUNS)), "", 9000, true), 0);
}

/* The kubelet calls it running until all containers of the pod have ended. */
static void a_sidecar_whose_port_refuses_has_ended(void **state)
{
	(void)state;
	assert_int_equal(run(MINE POD("ticdc-1", LEAVES, WITH, STATES(RUNS, RUNS)), REPORT(""), 7000, false), 0);
	assert_int_not_equal(run(MINE POD("ticdc-1", LEAVES, WITH, STATES(RUNS, RUNS)), REPORT(""), 15000, false), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_stands_in_for_who_cannot_do_it_and_for_nobody_else),
		cmocka_unit_test(a_sidecar_has_time_to_come_back_or_to_speak),
		cmocka_unit_test(a_sidecar_whose_port_refuses_has_ended),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
