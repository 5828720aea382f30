/* What a list of TiCDC's captures says about the other pods. */
#include "drain_cluster.h"
#include "drain_objects.h"

#include "base/date.h"
#include "drain/peers.h"

#define RESPONDS true
#define SILENT false
#define NOT_STARTED (-1)

static void on_changed(void *userdata)
{
	(void)userdata;
}

/* TiCDC lists a drained capture at the address of ticdc-1, whose container has run for age_ms. */
static bool drained_pod_stays(bool responds, int64_t age_ms)
{
	const struct td_probed_capture drained = {.capture = {.id = "drained", .address = "127.0.0.1:8300"},
						  .reachability = responds ? TD_PROBED_ALIVE : TD_PROBED_SILENT,
						  .status.liveness = TD_STOPPING};
	struct td_node node;
	struct td_nodes nodes = {.at = &node};
	char started[TD_TIME_TEXT_MAX], pod[1000];
	struct cluster cluster;
	struct td_peers peers;

	cluster_start(&cluster, "", "", on_changed, NULL);
	td_time_format(td_loop_wall_ms(cluster.context.loop) - age_ms, started);
	(void)snprintf(pod, sizeof(pod), POD(1, "", "'state':{'running':{'startedAt':'%s'}}", RUNS, NOT_READY),
		       age_ms == NOT_STARTED ? "" : started);
	cluster_put(&cluster, cluster.pods, pod);
	(void)cluster_run(&cluster, 100);
	assert_true(td_peers_summarize(&cluster.context, "local", &drained, 1, &(struct td_error){0}, TD_POD_CACHE_CURRENT,
				       &nodes, &peers));
	assert_string_equal(peers.slot_pod, "ticdc-1");
	cluster_stop(&cluster);
	return peers.slot_pod_stays;
}

static void a_drained_pod_that_runs_on_keeps_the_slot_also_if_it_hangs(void **state)
{
	(void)state;
	assert_true(drained_pod_stays(RESPONDS, 5000));
	assert_true(drained_pod_stays(SILENT, 60000));
}

/* The coordinator would have to resign for a capture that has ended, and that capture could be elected. */
static void a_starting_pod_is_not_taken_for_its_drained_predecessor(void **state)
{
	(void)state;
	assert_false(drained_pod_stays(SILENT, NOT_STARTED));
	assert_false(drained_pod_stays(SILENT, 5000));
}

#define POD_AT(n, metadata)                                                                                                 \
	"{'metadata':{" metadata "'name':'ticdc-" #n "','uid':'u-" #n "'},'spec':{" BOTH_CONTAINERS "},"                    \
	"'status':{'podIP':'127.0.1." #n "'}}"
#define STOPS_AT(time) "'deletionTimestamp':'2026-01-01T" time ":00Z','deletionGracePeriodSeconds':600,"

/* TiCDC lists a single capture, which responds in ticdc-1. */
static struct td_peers summarize_peer(const char *pods, const char *drains, struct td_node *ret_node)
{
	const struct td_probed_capture peer = {.capture = {.id = "peer", .address = "127.0.1.1:8300"},
					       .reachability = TD_PROBED_ALIVE};
	struct td_nodes nodes = {.at = ret_node};
	struct cluster cluster;
	struct td_peers peers;

	cluster_start(&cluster, pods, drains, on_changed, NULL);
	(void)cluster_run(&cluster, 100);
	assert_true(td_peers_summarize(&cluster.context, "local", &peer, 1, &(struct td_error){0}, TD_POD_CACHE_CURRENT,
				       &nodes, &peers));
	cluster_stop(&cluster);
	return peers;
}

/* If all pods are terminating and none took work, none could be drained. */
static void a_terminating_peer_takes_work_unless_it_stops_before_the_local_pod(void **state)
{
	static const struct {
		const char *pods;
		bool stops_first;
	} cases[] = {
		{POD_AT(0, STOPS_AT("10:10")) "," POD_AT(1, STOPS_AT("10:09")), true},
		{POD_AT(0, STOPS_AT("10:10")) "," POD_AT(1, STOPS_AT("10:11")), false},
		{POD_AT(0, STOPS_AT("10:10")) "," POD_AT(1, STOPS_AT("10:10")), false}, /* the names decide */
		{POD_AT(0, STOPS_AT("10:10")) "," POD_AT(1, ""), false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_node node;
		struct td_peers peers = summarize_peer(cases[i].pods, "", &node);

		assert_int_equal(peers.has_earlier_deadline, cases[i].stops_first);
		assert_int_equal(peers.available, !cases[i].stops_first);
		assert_int_equal(node.liveness, cases[i].stops_first ? TD_STOPPING : TD_ALIVE);
	}
}

static void terminating_pods_come_before_requests_and_names_break_ties(void **state)
{
	static const struct {
		const char *pods, *drains;
		bool is_contender, is_ahead;
	} cases[] = {
		{POD_AT(0, STOPS_AT("10:10")) "," POD_AT(1, STOPS_AT("10:09")), "", true, true},
		{POD_AT(0, STOPS_AT("10:10")) "," POD_AT(1, STOPS_AT("10:10")), "", true, false},
		{POD_AT(0, STOPS_AT("10:10")) "," POD_AT(1, ""), REQUEST(1, "", ""), true, false},
		{POD_AT(0, "") "," POD_AT(1, STOPS_AT("10:10")), "", true, true},
		{POD_AT(0, "") "," POD_AT(1, ""), REQUEST(1, "", ""), true, false},
		{POD_AT(0, "") "," POD_AT(1, ""), REQUEST(1, "'dryRun':true,", ""), false, false},
		{POD_AT(0, "") "," POD_AT(1, ""), "", false, false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_node node;
		struct td_peers peers = summarize_peer(cases[i].pods, cases[i].drains, &node);

		assert_int_equal(peers.has_contender, cases[i].is_contender);
		assert_int_equal(peers.ahead, cases[i].is_ahead);
	}
}

#define WAITING "'state':{'waiting':{'reason':'ContainerCreating'}}"
#define CRASHED "'state':{'waiting':{}},'lastState':{'terminated':{'finishedAt':'2026-01-01T09:00:00Z'}}"
#define CREATED "'creationTimestamp':'%s',"

static void a_successor_is_new_stays_and_has_neither_joined_nor_crashed(void **state)
{
	static const struct {
		const char *what, *pod;
		int64_t age_s;
		bool is_listed, is_successor;
	} cases[] = {
		{"unscheduled", POD_WITH(1, CREATED, BOTH_CONTAINERS, NOT_READY), 100, .is_successor = true},
		{"almost too old", POD(1, CREATED, WAITING, WAITING, NOT_READY), 890, .is_successor = true},
		{"silent in its start", POD(1, CREATED, RUNS, RUNS, NOT_READY), 300, .is_successor = true},
		{"Ready without a sidecar", POD_WITHOUT_SIDECAR(1, CREATED, ""), 100, .is_successor = true},
		{"too old", POD(1, CREATED, WAITING, WAITING, NOT_READY), 901, .is_successor = false},
		{"terminating", POD(1, CREATED TERMINATING, WAITING, WAITING, NOT_READY), 100, .is_successor = false},
		{"in a backoff", POD(1, CREATED, CRASHED, RUNS, NOT_READY), 100, .is_successor = false},
		{"in a backoff beside a log shipper",
		 POD_WITH(1, CREATED, "'containers':[{'name':'ticdc'},{'name':'logs'}]", STATES(CRASHED, RUNS)), 100,
		 .is_successor = false},
		{"restarted", POD(1, CREATED, RUNS ",'restartCount':1", RUNS, NOT_READY), 100, .is_successor = false},
		{"rejected by its node", POD_WITH(1, CREATED, BOTH_CONTAINERS, "'phase':'Failed'"), 100,
		 .is_successor = false},
		{"a Job's", POD_WITHOUT_SIDECAR(1, CREATED, "'restartPolicy':'Never',"), 100, .is_successor = false},
		{"Ready with a sidecar", POD(1, CREATED, RUNS, RUNS, READY), 100, .is_successor = false},
		{"on a lost node", POD(1, CREATED, RUNS, RUNS, NODE_LOST), 100, .is_successor = false},
		{"joined", POD(1, CREATED, RUNS, RUNS, NOT_READY), 100, .is_listed = true},
		{"the local pod", POD(0, CREATED, RUNS, RUNS, NOT_READY), 100, .is_successor = false},
	};
	const struct td_probed_capture peer = {.capture = {.id = "peer", .address = "127.0.0.1:8300"},
					       .reachability = TD_PROBED_ALIVE};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const char *hole = strstr(cases[i].pod, "%s");
		char created[TD_TIME_TEXT_MAX], pod[1000];
		struct td_strv started = {0};
		struct cluster cluster;

		cluster_start(&cluster, "", "", on_changed, NULL);
		td_time_format(td_loop_wall_ms(cluster.context.loop) - cases[i].age_s * 1000, created);
		(void)snprintf(pod, sizeof(pod), "%.*s%s%s", (int)(hole - cases[i].pod), cases[i].pod, created, hole + 2);
		cluster_put(&cluster, cluster.pods, pod);
		(void)cluster_run(&cluster, 100);
		td_peers_note_started(&cluster.context, &peer, cases[i].is_listed, &started);
		if (strcmp(td_peers_find_new_pod(&cluster.context, &started), cases[i].is_successor ? "ticdc-1" : "") != 0)
			fail_msg("%s", cases[i].what);
		td_strv_done(&started);
		cluster_stop(&cluster);
	}
}

static void only_a_draining_or_terminating_pod_has_precedence(void **state)
{
	static const char stays[] = POD_AT(1, "");
	static const char stops[] = POD_AT(1, STOPS_AT("10:00"));
	static const struct {
		const char *pod;
		struct td_probed_capture peer;
		unsigned precedence;
	} cases[] = {
		{stays, {.may_be_still = true}, 0},
		{stays, {.status.liveness = TD_STOPPING}, 0},
		{stays, {.status.liveness = TD_DRAINING, .is_empty = true}, 0},
		{stays, {.status.liveness = TD_DRAINING}, TD_PRECEDENCE_DRAINING},
		{stays, {.status.liveness = TD_DRAINING, .is_caught_up = true}, 0},
		{stops, {.may_be_still = true}, TD_PRECEDENCE_STILL},
		{stops, {.status.liveness = TD_DRAINING, .is_caught_up = true}, 0},
		{stops, {.reachability = TD_PROBED_DOWN}, TD_PRECEDENCE_EXITING},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct td_probed_capture peer = cases[i].peer;
		struct td_node node;
		struct td_nodes nodes = {.at = &node};
		struct cluster cluster;
		struct td_peers peers;

		peer.capture = (struct td_capture){.id = "peer", .address = "127.0.1.1:8300"};
		cluster_start(&cluster, cases[i].pod, "", on_changed, NULL);
		(void)cluster_run(&cluster, 100);
		assert_true(td_peers_summarize(&cluster.context, "local", &peer, 1, &(struct td_error){0},
					       TD_POD_CACHE_CURRENT, &nodes, &peers));
		assert_int_equal(peers.first_to_stop.precedence, cases[i].precedence);
		assert_int_equal(peers.has_unfinished_drain, peer.status.liveness == TD_DRAINING && !peer.is_empty);
		cluster_stop(&cluster);
	}
}

static void another_pods_drain_dates_from_its_deletion(void **state)
{
	const struct td_probed_capture draining = {.capture = {.id = "peer", .address = "127.0.1.1:8300"},
						   .reachability = TD_PROBED_ALIVE,
						   .status.liveness = TD_DRAINING};
	struct td_node node;
	struct td_nodes nodes = {.at = &node};
	char requested[TD_TIME_TEXT_MAX];
	struct cluster cluster;
	struct td_peers peers;

	(void)state;
	cluster_start(&cluster, POD_AT(1, STOPS_AT("10:10")), "", on_changed, NULL);
	(void)cluster_run(&cluster, 100);
	assert_true(td_peers_summarize(&cluster.context, "local", &draining, 1, &(struct td_error){0}, TD_POD_CACHE_CURRENT,
				       &nodes, &peers));
	td_time_format(peers.drain_wall_ms, requested);
	assert_string_equal(requested, "2026-01-01T10:00:00Z");
	cluster_stop(&cluster);
}

#define UNDRAINED(reason) "'phase':'Undrained','reason':'" reason "','completionTime':'2026-01-01T10:01:00Z'"

/* One list has shown the capture "peer" with this liveness. The next list has this capture at its address. */
static bool shows_broken_drain(const char *pods, const char *drains, enum td_liveness liveness, const char *id,
			       int reachability)
{
	struct td_probed_capture next = {.capture.address = "127.0.1.1:8300", .reachability = reachability};
	struct td_node earlier_node = {.id = "peer", .reported = liveness};
	const struct td_nodes before = {.at = &earlier_node, .count = 1};
	struct td_node node;
	struct td_nodes after = {.at = &node};
	struct cluster cluster;
	struct td_peers peers;
	bool is_broken;

	(void)snprintf(next.capture.id, sizeof(next.capture.id), "%s", id);
	cluster_start(&cluster, pods, drains, on_changed, NULL);
	(void)cluster_run(&cluster, 100);
	assert_true(td_peers_summarize(&cluster.context, "local", &next, 1, &(struct td_error){0}, TD_POD_CACHE_CURRENT,
				       &after, &peers));
	is_broken = td_peers_show_broken_drain(&cluster.context, &before, &after);
	cluster_stop(&cluster);
	return is_broken;
}

static void a_drain_is_broken_if_its_capture_is_down_or_no_longer_listed(void **state)
{
	(void)state;
	assert_true(shows_broken_drain("", "", TD_DRAINING, "peer", TD_PROBED_DOWN));
	assert_true(shows_broken_drain("", "", TD_DRAINING, "successor", TD_PROBED_ALIVE));
	assert_false(shows_broken_drain("", "", TD_DRAINING, "peer", TD_PROBED_SILENT));
	assert_false(shows_broken_drain("", "", TD_STOPPING, "peer", TD_PROBED_DOWN));
	assert_false(shows_broken_drain("", "", TD_ALIVE, "peer", TD_PROBED_DOWN));
}

static void the_end_of_a_drain_stays_known_after_its_pod_has_gone(void **state)
{
	static const char *const pods[] = {
		POD_AT(1, STOPS_AT("10:10")),
		"",
		"{'metadata':{'name':'ticdc-1','uid':'new'},'spec':{" BOTH_CONTAINERS "},'status':{'podIP':'127.0.1.1'}}",
	};
	static const struct {
		const char *drains;
		bool is_broken;
	} cases[] = {
		{REPORT(1, "'phase':'Drained','captureID':'peer'"), false},
		{REPORT(1, UNDRAINED("Undrainable") ",'captureID':'peer'"), false},
		{REPORT(0, DRAINING ",'captureID':'local'") "," REPORT(1, "'phase':'Drained','captureID':'peer'"), false},
		{REPORT(1, UNDRAINED("TimedOut") ",'captureID':'peer'"), true},
		{REPORT(1, DRAINING ",'captureID':'peer'"), true},
		{REPORT(1, "'phase':'Drained','captureID':'successor'"), true},
		{REQUEST(1, "", UNDRAINED("Undrainable") ",'captureID':'peer'"), true},
	};

	(void)state;
	for (size_t pod = 0; pod < COUNT(pods); pod++)
		for (size_t i = 0; i < COUNT(cases); i++)
			assert_int_equal(shows_broken_drain(pods[pod], cases[i].drains, TD_DRAINING, "peer", TD_PROBED_DOWN),
					 cases[i].is_broken);
}

static unsigned count_destinations_beside_silence(const char *drains)
{
	const struct td_probed_capture peer = {.capture = {.id = "peer", .address = "127.0.1.1:8300"},
					       .reachability = TD_PROBED_SILENT};
	struct td_node node;
	struct td_nodes nodes = {.at = &node};
	struct cluster cluster;
	struct td_peers peers;

	cluster_start(&cluster, "", drains, on_changed, NULL);
	(void)cluster_run(&cluster, 100);
	assert_true(td_peers_summarize(&cluster.context, "local", &peer, 1, &(struct td_error){0}, TD_POD_CACHE_CURRENT,
				       &nodes, &peers));
	cluster_stop(&cluster);
	assert_int_equal(node.liveness == TD_ALIVE, peers.available);
	return peers.available;
}

/* Tables that were sent there would come back when TiCDC unlists it, and then follow their maintainer. */
static void a_capture_whose_pod_has_gone_takes_no_work(void **state)
{
	(void)state;
	assert_int_equal(count_destinations_beside_silence(REPORT(1, "'phase':'Drained','captureID':'peer'")), 0);
	assert_int_equal(count_destinations_beside_silence(REPORT(1, "'phase':'Drained','captureID':'another'")), 1);
}

static bool lacks_version(struct td_probed_capture peer)
{
	struct td_node node;
	struct td_nodes nodes = {.at = &node};
	struct cluster cluster;
	struct td_peers peers;

	cluster_start(&cluster, "", "", on_changed, NULL);
	assert_true(td_peers_summarize(&cluster.context, "local", &peer, 1, &(struct td_error){0}, TD_POD_CACHE_CURRENT,
				       &nodes, &peers));
	cluster_stop(&cluster);
	return peers.has_unknown_version;
}

static void only_a_silent_capture_that_has_never_responded_has_an_unknown_version(void **state)
{
	(void)state;
	assert_true(lacks_version((struct td_probed_capture){.reachability = TD_PROBED_SILENT}));
	assert_false(
		lacks_version((struct td_probed_capture){.reachability = TD_PROBED_SILENT, .status.version = "v8.5.8"}));
	assert_false(lacks_version((struct td_probed_capture){.reachability = TD_PROBED_DOWN}));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_drained_pod_that_runs_on_keeps_the_slot_also_if_it_hangs),
		cmocka_unit_test(a_starting_pod_is_not_taken_for_its_drained_predecessor),
		cmocka_unit_test(a_terminating_peer_takes_work_unless_it_stops_before_the_local_pod),
		cmocka_unit_test(terminating_pods_come_before_requests_and_names_break_ties),
		cmocka_unit_test(a_successor_is_new_stays_and_has_neither_joined_nor_crashed),
		cmocka_unit_test(only_a_draining_or_terminating_pod_has_precedence),
		cmocka_unit_test(another_pods_drain_dates_from_its_deletion),
		cmocka_unit_test(a_drain_is_broken_if_its_capture_is_down_or_no_longer_listed),
		cmocka_unit_test(the_end_of_a_drain_stays_known_after_its_pod_has_gone),
		cmocka_unit_test(a_capture_whose_pod_has_gone_takes_no_work),
		cmocka_unit_test(only_a_silent_capture_that_has_never_responded_has_an_unknown_version),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
