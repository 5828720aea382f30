/* Housekeeping against an API server that has these pods and DrainRequests, takes every write, and is slow to tell of it. */
#include "base_test.h"
#include "informers.h"
#include "kube_peer.h"

#include "base/date.h"
#include "base/json.h"
#include "base/text.h"
#include "reports/request_gc.h"

#define POD(name, container)                                                                                                \
	"{\"metadata\":{\"name\":\"" name "\",\"uid\":\"u-" name "\"},\"spec\":{\"containers\":[{\"name\":\"" container     \
	"\"}]},\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\"}],\"containerStatuses\":[{\"name\":"     \
	"\"" container "\",\"state\":{\"running\":{}}}]}}"
/* The first one has no sidecar that could do anything. */
#define FAILED_POD "{\"metadata\":{\"name\":\"z\",\"uid\":\"u-z\"},\"status\":{\"phase\":\"Failed\"}}"
#define PODS FAILED_POD "," POD("a", "ticdc") "," POD("ticdc-0", "ticdc-drain") "," POD("ticdc-1", "ticdc-drain")
#define DRAIN(name, spec, status)                                                                                           \
	"{\"metadata\":{\"name\":\"" name "\",\"resourceVersion\":\"7\",\"creationTimestamp\":\"2020-01-01T00:00:00Z\"},"   \
	"\"spec\":{" spec "},\"status\":{" status "}}"
#define REPORT(name, pod, uid)                                                                                              \
	DRAIN(name, "\"podName\":\"" pod "\",\"podUID\":\"" uid "\"", "\"phase\":\"Draining\",\"selector\":\"app=ticdc\"")
#define INVALID DRAIN("bad", "\"podName\":\"ticdc-0\",\"captureID\":\"abc\"", "")

struct test {
	struct peer peer;
	const char *drains;
	struct informers informers;
	struct td_context context;
	struct td_request_gc *housekeeping;
	const char *theirs;		   /* a pod of the namespace that our selector does not find */
	int asked;			   /* for single pods */
	struct td_buf story;		   /* "close NAME REASON MESSAGE; delete NAME; " */
	int status;			   /* of the answers to writes; 0: success */
	char completion[TD_TIME_TEXT_MAX]; /* of the last status */
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;
	const char *name = strstr(request->uri, "/drainrequests/");
	json_t *body = json_loads(request->body, 0, NULL);

	if (strstr(request->uri, "/pods/")) {
		test->asked++;
		if (test->theirs)
			peer_reply(request, 200, test->theirs);
		else
			peer_refuse(request, 404, "NotFound", "m");
		return;
	}
	if (!name) {
		peer_reply_list(peer, request, strstr(request->uri, "/pods?") ? PODS : test->drains);
		return;
	}
	name += strlen("/drainrequests/");
	if (strcmp(request->method, "DELETE") == 0) {
		(void)td_buf_append_format(&test->story, "delete %s; ", name);
	} else {
		assert_string_equal(td_json_get_string(body, "metadata.resourceVersion"), "7");
		(void)td_strlcpy_utf8(test->completion, sizeof(test->completion),
				      td_json_get_string(body, "status.completionTime"));
		assert_string_not_equal(test->completion, "");
		(void)td_buf_append_format(&test->story, "close %.*s %s %s; ", (int)strcspn(name, "/"), name,
					   td_json_get_string(body, "status.reason"),
					   td_json_get_string(body, "status.message"));
	}
	if (test->status)
		peer_refuse(request, test->status, "Reason", "m");
	else
		peer_reply(request, 200, "{}");
	json_decref(body);
}

static void on_change(void *userdata)
{
	td_request_gc_enqueue(((struct test *)userdata)->housekeeping);
}

static void start(struct test *test, const char *pod, const char *drains)
{
	static const struct td_config config = {.pod_selector = (char *)"app=ticdc"};
	struct td_context *context = &test->context;

	test->drains = drains;
	td_buf_init(&test->story, 10000);
	peer_start(&test->peer, on_request, test);
	*context = (struct td_context){
		.config = &config, .loop = test->peer.loop, .kube = test->peer.client, .namespace_ = "ns", .pod_name = pod};
	informers_start(&test->informers, context, (struct td_informer_options){.changed = on_change, .userdata = test});
	test->housekeeping = td_request_gc_new(context);
	assert_non_null(test->housekeeping);
}

static void stop(struct test *test)
{
	KEEP_UNTIL_EXIT(test->housekeeping);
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

#define ANSWER                                                                                                              \
	"close bad InvalidRequest spec.podName and spec.captureID are both given (\"ticdc-0\", \"abc\"): give exactly "     \
	"one; "

static void invalid_request_is_answered_once_with_field_and_value(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0", INVALID);
	assert_done(&test, 5000, ANSWER);
	stop(&test);
}

/* It is new, and the clock of this node is years ahead. */
static void request_is_left_to_its_pod_for_a_while_whatever_its_date_says(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0", DRAIN("r", "\"podName\":\"ticdc-2\"", ""));
	assert_done(&test, 9000, "");
	assert_done(&test, 5000,
		    "close r NotFound spec.podName \"ticdc-2\": no TiCDC pod has this name. Check the name and the "
		    "namespace, and create a new DrainRequest; ");
	stop(&test);
}

static void second_pod_waits_its_turn(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-1", INVALID);
	assert_done(&test, 9000, "");
	assert_done(&test, 5000, ANSWER);
	stop(&test);
}

static void report_of_a_lost_pod_is_closed(void **state)
{
	static const char answer[] =
		"close r2 SidecarLost ticdc-1 stopped without a last report from its sidecar. It may have stopped "
		"undrained, so check the changefeeds' lag. To find the cause, look for a lost node, a forced deletion, a "
		"lack of memory or an API outage: kubectl -n ns get events; ";
	struct test test = {.status = 503};

	(void)state;
	start(&test, "ticdc-0", REPORT("r1", "ticdc-1", "u-ticdc-1") "," REPORT("r2", "ticdc-1", "former"));
	assert_done(&test, 5000, answer);
	test.status = 0;
	assert_done(&test, 10000, answer);
	stop(&test);
}

/* A stored report may lack the time at which its pod was seen empty. */
static void a_lost_pod_that_was_proven_empty_stays_drained(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0",
	      DRAIN("r", "\"podName\":\"ticdc-1\",\"podUID\":\"former\"",
		    "\"phase\":\"Drained\",\"selector\":\"app=ticdc\""));
	assert_done(&test, 5000, "close r ProvenEmpty ticdc-1 was empty at its last report, and has stopped; ");
	stop(&test);
}

static void an_abandoned_hand_off_keeps_its_phase(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0", DRAIN("r", "\"podName\":\"ticdc-1\",\"podUID\":\"former\"", "\"phase\":\"HandedOff\""));
	assert_done(&test, 5000, "close r NoTables ticdc-1 had no table at its last report, and has stopped; ");
	stop(&test);
}

static void an_old_proof_of_a_lost_pod_is_not_closed_as_drained(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0",
	      DRAIN("r", "\"podName\":\"ticdc-1\",\"podUID\":\"former\"",
		    "\"phase\":\"Drained\",\"conditions\":[{\"type\":\"SeenEmpty\",\"lastTransitionTime\":\"2020-01-01T00:"
		    "00:00Z\"}]"));
	assert_done(&test, 5000,
		    "close r SidecarLost ticdc-1 is possibly undrained: it was drained earlier, but no check shows that it "
		    "stayed empty until it stopped. Check the changefeeds' lag; ");
	stop(&test);
}

/* Two TiCDC clusters in one namespace: nobody here knows the other one's pods. */
static void pods_of_another_selector_are_not_ours_to_miss(void **state)
{
#define OTHER "\"phase\":\"Draining\",\"selector\":\"app=new\",\"podUID\":\"u\""
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0",
	      DRAIN("r1", "\"podName\":\"new-0\",\"podUID\":\"u\"", OTHER) "," DRAIN("r2", "\"captureID\":\"c\"", OTHER));
	assert_done(&test, 30000, "");
	stop(&test);
}

/* Its sidecars may need a while, or the stored status lacks the selector. */
static void what_is_about_another_clusters_pod_is_left_to_it(void **state)
{
#define TAKEN "\"phase\":\"Draining\",\"podName\":\"new-0\",\"podUID\":\"u-new-0\""
#define REPORTED "\"podName\":\"new-0\",\"podUID\":\"u-new-0\""
	static const struct {
		const char *drain, *done; /* when the pod is gone */
	} cases[] = {
		{DRAIN("r", "\"podName\":\"new-0\"", ""),
		 "close r NotFound spec.podName \"new-0\": no TiCDC pod has this name. Check the name and the namespace, "
		 "and create a new DrainRequest; "},
		{DRAIN("r", "\"podName\":\"new-0\"", TAKEN),
		 "close r PodGone the pod was gone before it was drained. " TD_UNDRAINED_EFFECT "; "},
		{DRAIN("r", "\"captureID\":\"c\"", TAKEN),
		 "close r PodGone the pod was gone before it was drained. " TD_UNDRAINED_EFFECT "; "},
		{DRAIN("r", "\"podName\":\"new-0\",\"dryRun\":true", TAKEN),
		 "close r PodGone the pod was gone before the dry run had a result; "},
		{DRAIN("r", REPORTED, ""), "delete r; "},
		{DRAIN("r", REPORTED, "\"phase\":\"Draining\""),
		 "close r SidecarLost new-0 stopped without a last report from its sidecar. It may have stopped undrained, "
		 "so check the changefeeds' lag. To find the cause, look for a lost node, a forced deletion, a lack of "
		 "memory or an API outage: kubectl -n ns get events; "},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test = {.theirs = POD("new-0", "ticdc-drain")};

		start(&test, "ticdc-0", cases[i].drain);
		assert_done(&test, 200000, "");
		assert_in_range(test.asked, 10, 30);
		test.theirs = NULL;
		assert_done(&test, 10000, cases[i].done); /* it is looked for every 10 s */
		stop(&test);
	}
}

static void what_is_left_alone_keeps_nothing_else_waiting(void **state)
{
#define THEIRS(name) DRAIN(name, "\"podName\":\"new-0\"", TAKEN)
	struct test test = {.theirs = POD("new-0", "ticdc-drain")};

	(void)state;
	start(&test, "ticdc-0", THEIRS("a1") "," THEIRS("a2") "," THEIRS("a3") "," INVALID);
	assert_done(&test, 5000, ANSWER);
	stop(&test);
}

/* One of the same name that came later is not the one that was meant. */
static void successor_is_no_witness_for_a_pod(void **state)
{
	struct test test = {.theirs = "{\"metadata\":{\"name\":\"new-0\",\"uid\":\"later\"}}"};

	(void)state;
	start(&test, "ticdc-0", DRAIN("r", "\"podName\":\"new-0\"", TAKEN));
	assert_done(&test, 5000, "close r PodGone the pod was gone before it was drained. " TD_UNDRAINED_EFFECT "; ");
	stop(&test);
}

static void rollouts_request_is_deleted_once_the_api_server_shows_its_pod_replaced(void **state)
{
	/* The cache lags: the API server has the pod that the request is meant for. */
	struct test test = {.theirs = "{\"metadata\":{\"name\":\"ticdc-1\",\"uid\":\"12345678-0\"}}"};

	(void)state;
	start(&test, "ticdc-0",
	      DRAIN("rollout-ticdc-1-12345678", "\"podName\":\"ticdc-1\",\"reason\":\"the pod is to be replaced\"", ""));
	assert_done(&test, 95000, "");
	test.theirs = POD("ticdc-1", "ticdc-drain");
	assert_done(&test, 10000, "delete rollout-ticdc-1-12345678; ");
	stop(&test);
}

/* Its cluster's preflight pod may be about to answer for it; or it is no TiCDC at all. */
static void pod_without_a_sidecar_has_a_minute(void **state)
{
	struct test test = {.theirs = POD("tikv-0", "tikv")};

	(void)state;
	start(&test, "ticdc-0", DRAIN("r", "\"podName\":\"tikv-0\",\"dryRun\":true", ""));
	assert_done(&test, 58000, "");
	assert_done(&test, 10000,
		    "close r NotFound spec.podName \"tikv-0\": no TiCDC pod has this name. Check the name and the "
		    "namespace, and create a new DrainRequest; ");
	stop(&test);
}

/* Nothing but the name of a pod is asked for. */
static void what_cannot_be_a_pods_name_is_not_found(void **state)
{
	static const char *const names[] = {"..", "ticdc-0/log", "TiCDC 0", "ticdc-0?watch=1"};

	(void)state;
	for (size_t i = 0; i < COUNT(names); i++) {
		struct test test = {.theirs = POD("x", "ticdc-drain")};
		char drain[300], done[200];

		(void)snprintf(drain, sizeof(drain), DRAIN("r", "\"podName\":\"%s\"", ""), names[i]);
		(void)snprintf(done, sizeof(done),
			       "close r NotFound spec.podName \"%s\": no TiCDC pod has this name. Check the name and the "
			       "namespace, and create a new DrainRequest; ",
			       names[i]);
		start(&test, "ticdc-0", drain);
		assert_done(&test, 15000, done);
		assert_int_equal(test.asked, 0);
		stop(&test);
	}
}

/* A sidecar that hangs is started again, and then knows its capture. */
static void capture_has_time_to_be_found(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0", DRAIN("r", "\"captureID\":\"c\"", ""));
	assert_done(&test, 19000, "");
	assert_done(&test, 5000,
		    "close r NotFound spec.captureID \"c\": no TiCDC pod with a sidecar runs this capture. Check the ID, or "
		    "create a DrainRequest with spec.podName; ");
	stop(&test);
}

/* It may be another cluster's, about to say so. If not, somebody has invented it: no pod has stopped. */
static void report_without_a_word_goes_later(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0", DRAIN("r", "\"podName\":\"ticdc-1\",\"podUID\":\"former\"", ""));
	assert_done(&test, 9000, "");
	assert_done(&test, 5000, "delete r; ");
	stop(&test);
}

/* The clock of this node is years ahead: their age is told by the youngest. */
static void reports_are_kept_for_a_week_whatever_the_clock_says(void **state)
{
#define OVER(name, date)                                                                                                    \
	"{\"metadata\":{\"name\":\"" name "\",\"creationTimestamp\":\"" date "T00:00:00Z\"},\"spec\":{\"podName\":\"p\","   \
	"\"podUID\":\"u\"},\"status\":{\"completionTime\":\"" date "T00:00:09Z\"}}"
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0", OVER("a", "2020-01-03") "," OVER("b", "2020-01-01") "," OVER("c", "2020-01-09"));
	assert_done(&test, 5000, "delete b; ");
	stop(&test);
}

#define REPORT_WITH_PAUSE(name, state)                                                                                      \
	DRAIN(name, "\"podName\":\"ticdc-2\",\"podUID\":\"gone\"",                                                          \
	      "\"pause\":{\"changefeeds\":[{\"changefeed\":\"default/a\",\"state\":\"" state "\"}]}")

static void a_report_with_an_open_pause_is_never_deleted(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0", REPORT_WITH_PAUSE("a", "Paused") "," REPORT_WITH_PAUSE("b", "Ended"));
	assert_done(&test, 15000, "delete b; ");
	stop(&test);
}

/* A finalizer or a policy can be the cause. */
static void one_that_cannot_be_closed_keeps_the_others_from_nothing(void **state)
{
#define LOST(name) DRAIN(name, "\"podName\":\"ticdc-1\",\"podUID\":\"former\"", "\"phase\":\"Draining\"")
#define CLOSED(name)                                                                                                        \
	"close " name " SidecarLost ticdc-1 stopped without a last report from its sidecar. It may have stopped "           \
	"undrained, so check the changefeeds' lag. To find the cause, look for a lost node, a forced deletion, a lack of "  \
	"memory or an API outage: kubectl -n ns get events; "
	struct test test = {.status = 403};

	(void)state;
	start(&test, "ticdc-0", LOST("r1") "," LOST("r2"));
	assert_done(&test, 5000, CLOSED("r1"));
	assert_done(&test, 10000, CLOSED("r2"));
	assert_done(&test, 10000, CLOSED("r1"));
	stop(&test);
}

static void finished_request_goes_when_its_time_to_live_is_over(void **state)
{
	struct test test = {0};
	char drains[1000], now[TD_TIME_TEXT_MAX];
	struct timespec clock;

	(void)state;
	(void)clock_gettime(CLOCK_REALTIME, &clock);
	td_time_format(clock.tv_sec * 1000, now);
	(void)snprintf(drains, sizeof(drains),
		       DRAIN("kept", "\"podName\":\"p\"", "\"completionTime\":\"%s\"") "," DRAIN(
			       "old", "\"podName\":\"p\",\"ttlSecondsAfterFinished\":60", "\"completionTime\":\"%s\""),
		       now, now);
	start(&test, "ticdc-0", drains);
	assert_done(&test, 58000, "");
	assert_done(&test, 5000, "delete old; ");
	stop(&test);
}

/* Kubernetes keeps the object of a pod that the kubelet has evicted. */
static void a_pod_that_has_ended_counts_as_gone(void **state)
{
	static const char *const drains[] = {REPORT("r", "z", "u-z"),
					     DRAIN("r", "\"podName\":\"z\"", "\"phase\":\"Draining\",\"podUID\":\"u-z\"")};

	(void)state;
	for (size_t i = 0; i < COUNT(drains); i++) {
		struct test test = {.theirs = FAILED_POD};

		start(&test, "ticdc-0", drains[i]);
		peer_run_for(&test.peer, 5000);
		assert_non_null(strstr(td_buf_str(&test.story), "close r "));
		stop(&test);
	}
}

static void a_finished_request_says_when_its_pod_has_gone(void **state)
{
#define ENDED(pod, phase, reason)                                                                                           \
	"\"phase\":\"" phase "\",\"reason\":\"" reason "\",\"podUID\":\"u-" pod                                             \
	"\",\"completionTime\":\"2020-01-01T00:01:00Z\""
#define FINISHED(pod, phase, reason) DRAIN("r", "\"podName\":\"" pod "\"", ENDED(pod, phase, reason))
#define LAST_REPORT DRAIN("report", "\"podName\":\"new-0\",\"podUID\":\"u-new-0\"", ENDED("new-0", "Undrained", "TimedOut"))
	static const struct {
		const char *drain, *done;
	} cases[] = {
		{FINISHED("new-0", "Drained", "ProvenEmpty"),
		 "close r PodGone the pod was drained, and is gone. A new pod of its name needs a new DrainRequest; "},
		{FINISHED("new-0", "Undrained", "TimedOut"),
		 "close r PodGone this request ended as TimedOut, and its pod is gone; "},
		{DRAIN("r", "\"podName\":\"new-0\"",
		       ENDED("new-0", "Undrained", "Undrainable") ",\"family\":\"undrainable\""),
		 "close r PodGone this request ended as Undrainable because a drain was ruled out, and its pod "
		 "is gone; "},
		{FINISHED("new-0", "Undrained", "TimedOut") "," LAST_REPORT,
		 "close r PodGone this request ended as TimedOut, and its pod is gone. Its report says how the pod "
		 "stopped: kubectl -n ns get drain report -o wide; "},
		{FINISHED("new-0", "Drained", "PodGone"), ""},
		{FINISHED("new-0", "DryRun", "DryRun"), ""},
		{FINISHED("new-0", "Failed", "Duplicate"), ""},
		{FINISHED("ticdc-1", "Undrained", "TimedOut"), ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test = {.theirs = POD("new-0", "ticdc-drain")};

		start(&test, "ticdc-0", cases[i].drain);
		assert_done(&test, 30000, ""); /* only the cache has lost the pod */
		test.theirs = NULL;
		assert_done(&test, 10000, cases[i].done);
		assert_string_equal(test.completion, cases[i].done[0] ? "2020-01-01T00:01:00Z" : "");
		stop(&test);
	}
}

static void the_rollouts_finished_request_asks_for_nothing(void **state)
{
	struct test test = {0};

	(void)state;
	start(&test, "ticdc-0",
	      DRAIN("rollout-ticdc-1-12345678", "\"podName\":\"ticdc-1\",\"reason\":\"the pod is to be replaced\"",
		    "\"phase\":\"Drained\",\"podUID\":\"12345678-0\""));
	assert_done(&test, 5000,
		    "close rollout-ticdc-1-12345678 PodGone the pod was drained, and is gone. No action is needed; ");
	stop(&test);
}

/* A restore may bring the status a moment later. A time to live begins with the new status. */
static void a_copy_of_an_ended_request_says_why_it_is_not_served(void **state)
{
#define COPY(spec, status)                                                                                                  \
	"{\"metadata\":{\"name\":\"copy\",\"resourceVersion\":\"7\",\"creationTimestamp\":\"2020-01-01T00:00:00Z\","        \
	"\"annotations\":{\"drain.ticdc.dev/ended\":\"Drained\"}},\"spec\":{" spec "},\"status\":{" status "}}"
#define NOT_SERVED                                                                                                          \
	"close copy InvalidRequest this request is not served: its annotation drain.ticdc.dev/ended marks it as a copy of " \
	"a request that has ended. To drain the pod, create a new DrainRequest without that annotation; "
	static const struct {
		const char *drain, *done;
	} cases[] = {
		{COPY("\"podName\":\"ticdc-1\"", ""), NOT_SERVED},
		{COPY("\"captureID\":\"abc\",\"ttlSecondsAfterFinished\":3600", ""), NOT_SERVED},
		{COPY("\"podName\":\"ticdc-1\"", ENDED("ticdc-1", "Undrained", "TimedOut")), ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test = {.theirs = POD("ticdc-1", "ticdc-drain")};

		start(&test, "ticdc-0", cases[i].drain);
		assert_done(&test, 8000, "");
		assert_done(&test, 5000, cases[i].done);
		stop(&test);
	}
}

static void a_request_that_names_another_pod_since_its_drain_began_is_closed(void **state)
{
#define OF_TICDC_1(phase) "\"phase\":\"" phase "\",\"podName\":\"ticdc-1\",\"podUID\":\"u-ticdc-1\",\"captureID\":\"abc\""
#define EDITED                                                                                                              \
	"close r InvalidRequest this request belongs to ticdc-1, but its spec now names another pod or capture. "           \
	"Create a new DrainRequest for that"
	static const struct {
		const char *drain, *done;
	} cases[] = {
		{DRAIN("r", "\"podName\":\"ticdc-0\",\"restartAfterSeconds\":5", OF_TICDC_1("Drained")),
		 EDITED ". ticdc-1 is still drained, and takes no work until it restarts. To restart that pod: kubectl "
			"-n ns delete pod ticdc-1 (it is empty); "},
		{DRAIN("r", "\"captureID\":\"def\"", OF_TICDC_1("Draining")),
		 EDITED ". TiCDC continues to drain ticdc-1, which takes no work until it restarts. To restart that pod: "
			"kubectl -n ns delete pod ticdc-1; "},
		{DRAIN("r", "\"podName\":\"ticdc-0\"", OF_TICDC_1("Pending")), EDITED "; "},
		{DRAIN("r", "\"captureID\":\"abc\"", OF_TICDC_1("Drained")), ""},
		{DRAIN("r", "\"podName\":\"ticdc-1\",\"restartAfterSeconds\":5", OF_TICDC_1("Drained")), ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test = {0};

		start(&test, "ticdc-0", cases[i].drain);
		assert_done(&test, 5000, cases[i].done);
		if (cases[i].done[0])
			assert_null(td_drainrequest_of_user(test.context.drains, "ticdc-1", "u-ticdc-1"));
		assert_null(td_drainrequest_of_user(test.context.drains, "ticdc-0", "u-ticdc-0"));
		stop(&test);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(invalid_request_is_answered_once_with_field_and_value),
		cmocka_unit_test(request_is_left_to_its_pod_for_a_while_whatever_its_date_says),
		cmocka_unit_test(second_pod_waits_its_turn),
		cmocka_unit_test(report_of_a_lost_pod_is_closed),
		cmocka_unit_test(a_lost_pod_that_was_proven_empty_stays_drained),
		cmocka_unit_test(an_abandoned_hand_off_keeps_its_phase),
		cmocka_unit_test(an_old_proof_of_a_lost_pod_is_not_closed_as_drained),
		cmocka_unit_test(pods_of_another_selector_are_not_ours_to_miss),
		cmocka_unit_test(what_is_about_another_clusters_pod_is_left_to_it),
		cmocka_unit_test(what_is_left_alone_keeps_nothing_else_waiting),
		cmocka_unit_test(successor_is_no_witness_for_a_pod),
		cmocka_unit_test(rollouts_request_is_deleted_once_the_api_server_shows_its_pod_replaced),
		cmocka_unit_test(pod_without_a_sidecar_has_a_minute),
		cmocka_unit_test(what_cannot_be_a_pods_name_is_not_found),
		cmocka_unit_test(capture_has_time_to_be_found),
		cmocka_unit_test(report_without_a_word_goes_later),
		cmocka_unit_test(reports_are_kept_for_a_week_whatever_the_clock_says),
		cmocka_unit_test(a_report_with_an_open_pause_is_never_deleted),
		cmocka_unit_test(one_that_cannot_be_closed_keeps_the_others_from_nothing),
		cmocka_unit_test(finished_request_goes_when_its_time_to_live_is_over),
		cmocka_unit_test(a_pod_that_has_ended_counts_as_gone),
		cmocka_unit_test(a_finished_request_says_when_its_pod_has_gone),
		cmocka_unit_test(the_rollouts_finished_request_asks_for_nothing),
		cmocka_unit_test(a_copy_of_an_ended_request_says_why_it_is_not_served),
		cmocka_unit_test(a_request_that_names_another_pod_since_its_drain_began_is_closed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
