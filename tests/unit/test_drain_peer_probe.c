/* What a probe concludes from the other pods, and from how their ports behave. */
#include "base_test.h"
#include "informers.h"
#include "kube_peer.h"

#include "base/date.h"
#include "core/shared_timing.h"
#include "drain/peer_probe.h"
#include "drain/peers.h"
#include "view/view.h"

/* The scripted server listens at 127.0.0.1 alone, so its port is closed at the second address. */
#define LISTENS "'podIP':'127.0.0.1'"
#define REFUSES "'podIP':'127.0.0.2'"
#define TICDC(status) ",'containerStatuses':[{'name':'ticdc'," status "},{'name':'ticdc-drain','state':{'running':{}}}]"
#define READY ",'conditions':[{'type':'Ready','status':'True'}]"
#define DELETED ",'deletionTimestamp':'2026-01-01T00:00:00Z'"
#define POD(name, metadata, status)                                                                                         \
	"{'metadata':{'name':'" name "','uid':'" name "'" metadata "},'status':{" status "},"                               \
	"'spec':{'containers':[{'name':'ticdc'},{'name':'ticdc-drain'}]}}"
#define CRASHED POD("c", "", REFUSES TICDC("'restartCount':1"))
/* The container runs. Its start, YOUNG or OLD, becomes a time. */
#define RUNS(since, restarts) TICDC("'restartCount':" restarts ",'state':{'running':{'startedAt':'" since "'}}")
#define YOUNG "five seconds ago...."
#define OLD "one minute ago......"
#define NOT_READY(since) ",'conditions':[{'type':'Ready','status':'False','lastTransitionTime':'" since "'}]"
#define NODE_LOST ",'conditions':[{'type':'Ready','status':'False'},{'type':'ContainersReady','status':'True'}]"
#define STATUS(id, liveness) "{'id':'" id "','is_owner':false,'liveness':" liveness "}"

enum drain_verdict { LOST, STARTING, ALIVE };

static const struct row {
	const char *name, *pods;
	const char *status; /* the response at LISTENS; NULL: none comes; "": the connection breaks */
	enum drain_verdict verdict;
	const char *listed_host; /* of a capture that TiCDC lists, and that has no pod here */
} rows[] = {
	{"responds", POD("a", "", LISTENS) "," CRASHED, STATUS("x", "0"), ALIVE, NULL},
	{"responds with garbage", POD("a", "", LISTENS), "<html>", ALIVE, NULL},
	{"is silent", POD("a", "", LISTENS), NULL, LOST, NULL},
	{"is silent and terminating", POD("a", DELETED, LISTENS), NULL, LOST, NULL},
	{"is silent in its start", POD("a", "", LISTENS RUNS(OLD, "0")) "," CRASHED, NULL, STARTING, NULL},
	{"is silent after a restart", POD("started", "", LISTENS READY RUNS(OLD, "1")), NULL, STARTING, NULL},
	{"is silent and has responded before", POD("started", "", LISTENS RUNS(OLD, "0")), NULL, LOST, NULL},
	{"is silent and Ready", POD("a", "", LISTENS READY RUNS(OLD, "0")), NULL, LOST, NULL},
	{"is silent and was Ready", POD("a", "", LISTENS NOT_READY(YOUNG) RUNS(OLD, "0")), NULL, LOST, NULL},
	{"is silent and was never Ready", POD("a", "", LISTENS NOT_READY(OLD) RUNS(YOUNG, "0")), NULL, STARTING, NULL},
	{"is silent on a lost node", POD("a", "", LISTENS NODE_LOST RUNS(OLD, "0")), NULL, LOST, NULL},
	{"has been silent since its start long ago", POD("a", "", LISTENS RUNS("2001-01-01T00:00:00Z", "0")), NULL, LOST,
	 NULL},
	{"refuses after a restart", POD("a", "", REFUSES RUNS(YOUNG, "1")), NULL, LOST, NULL},
	{"is the local process", POD("a", "", LISTENS TICDC("'restartCount':1")), STATUS("mine", "0"), LOST, NULL},
	{"was drained", POD("a", "", LISTENS), STATUS("x", "2"), STARTING, NULL},
	{"was drained, and the third pod is lost", POD("a", "", LISTENS) "," CRASHED, STATUS("x", "2"), LOST, NULL},
	{"was drained and is being replaced", POD("a", DELETED, LISTENS) "," CRASHED, STATUS("x", "2"), STARTING, NULL},
	{"has no IP yet", POD("a", "", "") "," CRASHED, NULL, STARTING, NULL},
	{"does not listen yet", POD("a", "", REFUSES TICDC("'restartCount':0")), NULL, STARTING, NULL},
	{"has stopped and is terminating", POD("a", DELETED, REFUSES TICDC("'restartCount':1")), NULL, STARTING, NULL},
	{"has refused since its start long ago",
	 POD("a", "", REFUSES TICDC("'state':{'running':{'startedAt':'2001-01-01T00:00:00Z'}}")), NULL, LOST, NULL},
	{"crashes", CRASHED, NULL, LOST, NULL},
	{"has ended", POD("a", "", REFUSES TICDC("'state':{'terminated':{'finishedAt':'2026-01-01T00:00:00Z'}}")), NULL,
	 LOST, NULL},
	{"refuses and is still Ready", POD("a", "", REFUSES READY TICDC("'restartCount':0")), NULL, LOST, NULL},
	{"refuses and has responded before", POD("started", "", REFUSES), NULL, LOST, NULL},
	{"runs in another namespace", CRASHED, STATUS("x", "0"), ALIVE, "x.other.localhost"},
	{"fails in another namespace", CRASHED, "", ALIVE, "x.other.localhost"},
	{"fails, and its pod is gone", CRASHED, "", LOST, "x.peer.localhost"},
	{"responds, and its pod is not known yet", CRASHED, STATUS("x", "0"), ALIVE, "x.peer.localhost"},
	{"does not exist", POD("local", "", REFUSES), NULL, ALIVE, NULL},
};

struct test {
	struct peer peer;
	const struct row *row;
	struct td_peer_probe probe;
};

static char *with_double_quotes(const char *text)
{
	char *copy = strdup(text);

	for (char *at = copy; (at = strchr(at, '\''));)
		*at = '"';
	return copy;
}

static void fill_in_time(char *text, const char *placeholder, int64_t wall_ms)
{
	char date[TD_TIME_TEXT_MAX];
	char *at = strstr(text, placeholder);

	td_time_format(wall_ms, date);
	if (at)
		memcpy(at, date, strlen(placeholder));
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	const struct row *row = ((struct test *)peer->test)->row;
	char *pods = with_double_quotes(row->pods);
	char *status = row->status ? with_double_quotes(row->status) : NULL;

	fill_in_time(pods, YOUNG, td_loop_wall_ms(peer->loop) - 5000);
	fill_in_time(pods, OLD, td_loop_wall_ms(peer->loop) - 60000);
	peer_set_header(request, "Content-Type", "application/json");
	if (!strstr(request->uri, "/api/v1/status"))
		peer_reply_list(peer, request, strstr(request->uri, "/pods?") ? pods : "");
	else if (status && !status[0])
		peer_hang_up(peer, request->http);
	else if (status)
		peer_reply(request, 200, status);
	else
		peer_stream_begin(peer, request);
	free(status);
	free(pods);
}

static void on_probed(const struct td_peer_probe *probe, void *userdata)
{
	struct test *test = userdata;

	test->probe = *probe;
	td_loop_stop(test->peer.loop);
}

/* lists: what TiCDC's lists of captures have shown at the address of LISTENS before the probe, oldest first.
 * 's' is a silent capture, and '-' is none. */
static enum drain_verdict probe(const struct row *row, const char *lists)
{
	struct test test = {.row = row};
	const struct td_probed_capture silent = {.capture.address = "127.0.0.1:8300", .reachability = TD_PROBED_SILENT};
	struct td_node listed[] = {{.id = "mine"}, {.id = "x"}};
	const struct td_nodes nodes = {.at = listed, .count = row->listed_host ? 2 : 0};
	struct td_strv started = {0};
	struct td_context context = {.namespace_ = "ns", .pod_name = "local", .pod_uid = "local"};
	const struct td_prober_options options = {
		.context = &context, .capture = "mine", .nodes = &nodes, .started = &started};
	struct informers informers;
	int64_t began_ms;

	peer_start(&test.peer, on_request, &test);
	context.loop = test.peer.loop;
	context.kube = test.peer.client;
	context.process.name = context.process.connect_to = test.peer.server + strlen("http://");
	context.config = &(const struct td_config){.pod_name = (char *)"local",
						   .ticdc_address = test.peer.server + strlen("http://"),
						   .ticdc_server_name = (char *)""};
	context.ticdc = td_ticdc_client_new(test.peer.http, &(struct td_ticdc_options){0});
	context.view = td_view_new();
	td_pod_address("local.peer.localhost", context.process.name, listed[0].address);
	td_pod_address(row->listed_host ? row->listed_host : "", context.process.name, listed[1].address);
	informers_start(&informers, &context, (struct td_informer_options){0});
	peer_run_for(&test.peer, 1000);
	td_strv_add(&started, (const char *const[]){"started"}, 1);
	for (const char *list = lists; *list; list++)
		td_peers_note_started(&context, &silent, *list == 's', &started);

	began_ms = td_loop_now_ms(context.loop);
	td_prober_start(&options, on_probed, &test);
	peer_run(&test.peer);
	assert_in_range(td_loop_now_ms(context.loop) - began_ms, 0, TD_PROBE_MS + 10);

	td_strv_done(&started);
	informers_stop(&informers);
	KEEP_UNTIL_EXIT(context.ticdc);
	free(context.view);
	peer_stop(&test.peer);
	if (test.probe.alive)
		return ALIVE;
	return test.probe.starting ? STARTING : LOST;
}

static void each_peer_is_alive_starting_or_lost(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(rows); i++) {
		enum drain_verdict verdict = probe(&rows[i], "");

		if (verdict != rows[i].verdict)
			fail_msg("the peer %s: verdict %d, not %d", rows[i].name, verdict, rows[i].verdict);
	}
}

static void a_silent_peer_that_ticdc_has_listed_is_lost(void **state)
{
	static const struct row first = {.pods = POD("a", "", LISTENS RUNS(OLD, "0"))};
	static const struct row restarted = {.pods = POD("a", "", LISTENS RUNS(OLD, "2"))};

	(void)state;
	assert_int_equal(probe(&first, "-"), STARTING);
	assert_int_equal(probe(&first, "s"), LOST);
	assert_int_equal(probe(&first, "s--"), LOST);
	assert_int_equal(probe(&restarted, "s--"), LOST);
}

static void the_capture_of_a_predecessor_does_not_make_a_peer_lost(void **state)
{
	static const struct row successor = {.pods = POD("a", "", LISTENS RUNS(YOUNG, "0"))};

	(void)state;
	assert_int_equal(probe(&successor, "s"), STARTING);
	assert_int_equal(probe(&successor, "s-"), STARTING);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_peer_is_alive_starting_or_lost),
		cmocka_unit_test(a_silent_peer_that_ticdc_has_listed_is_lost),
		cmocka_unit_test(the_capture_of_a_predecessor_does_not_make_a_peer_lost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
