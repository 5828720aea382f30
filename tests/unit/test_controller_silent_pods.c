/* When the controller takes a pod's silence for stalled tables, which lets it restart the pod. The linker replaces the
 * probe's results with those of this file. */
#include "base_test.h"
#include "controller_caches.h"
#include "json_text.h"

#include "controller/observe.h"

#define STALL_MS 70000

#define POD(name, more) "{'metadata': {'name': '" name "', 'uid': '" name "', 'labels': {'app': 'cdc'}" more "}}"
#define PODS POD("ticdc-0", "") "," POD("ticdc-1", ", 'deletionTimestamp': '2026-01-01T00:00:00Z'")
#define REPORT_AWAITS(pod)                                                                                                  \
	"{'metadata': {'name': 'ticdc-1-ticdc-1', 'uid': 'r'}, 'spec': {'podName': 'ticdc-1', 'podUID': 'ticdc-1'}, "       \
	"'status': {'conditions': [{'type': 'AwaitsPod', 'status': 'True', 'message': '" pod "'}]}}"

/* A controller beside ticdc-0, and ticdc-1, which is terminating. */
static struct fixture {
	struct caches caches;
	struct td_queue queue;
	struct td_load_probe load_probe;
	struct td_draining_watch draining_watch;
	struct td_changefeed_watch changefeed_watch;
	struct td_metrics_watch metrics_watch;
	struct td_previewer previewer;
	struct td_observer observer;
	struct td_stored_status stored;
	struct td_clock clock;
	enum td_process_state first_pod, second_pod;
} fixture;

struct td_process __wrap_td_ticdc_probe_process(const struct td_ticdc_probe *probe, const char *pod_uid);
struct td_process __wrap_td_ticdc_probe_process(const struct td_ticdc_probe *probe, const char *pod_uid)
{
	bool is_first = strcmp(pod_uid, "ticdc-0") == 0;

	(void)probe;
	return (struct td_process){
		.state = is_first ? fixture.first_pod : fixture.second_pod, .id = "", .asked_ms = fixture.clock.now_ms};
}

static void start(const char *report)
{
	static const struct td_config config = {.pod_selector = (char *)"app=cdc", .ticdc_ca = (char *)""};
	json_t *template = parse("{'metadata': {'generation': 1}, 'spec': {'podLabels': {'app': 'cdc'}}}");

	fixture = (struct fixture){.caches = {.pod_items = PODS, .drain_items = report}};
	td_stored_status_from_json(template, &fixture.stored);
	json_decref(template);
	caches_start(&fixture.caches);
	fixture.caches.context.config = &config;
	fixture.queue.context = &fixture.caches.context;
	fixture.previewer.queue = &fixture.queue;
	fixture.observer = (struct td_observer){
		.context = &fixture.caches.context,
		.templates = fixture.caches.templates,
		.prechecks = td_prechecks_new(&fixture.queue, fixture.caches.templates, ""),
		.probe = td_ticdc_probe_new(&fixture.queue),
		.load_probe = &fixture.load_probe,
		.fault_watch = td_fault_watch_new(&fixture.queue),
		.draining_watch = &fixture.draining_watch,
		.changefeed_watch = &fixture.changefeed_watch,
		.metrics_watch = &fixture.metrics_watch,
		.previewer = &fixture.previewer,
		.made_with = "drain/1",
	};
	fixture.clock = td_loop_clock(fixture.caches.peer.loop);
}

static void stop(void)
{
	KEEP_UNTIL_EXIT(fixture.observer);
	caches_stop(&fixture.caches);
}

/* Lets the time pass, and observes pods in these states. True if ticdc-0 then counts as stalled. */
static bool is_stalled_after(int64_t span_ms, enum td_process_state first_pod, enum td_process_state second_pod)
{
	const struct td_kube_object template = {.name = "drain", .uid = "t", .value = &fixture.stored};

	fixture.first_pod = first_pod;
	fixture.second_pod = second_pod;
	fixture.clock.now_ms += span_ms;
	fixture.clock.wall_ms += span_ms;
	fixture.clock.wake_ms = INT64_MAX;
	td_observe(&fixture.observer, &template, &fixture.stored, &fixture.clock);
	assert_string_equal(fixture.observer.pods[0].name, "ticdc-0");
	return fixture.observer.pods[0].has_stalled_tables;
}

static void an_awaited_pod_that_stays_silent_counts_as_stalled(void **state)
{
	(void)state;
	start(REPORT_AWAITS("ticdc-0"));
	assert_false(is_stalled_after(0, TD_PROCESS_UNREACHABLE, TD_PROCESS_ALIVE));
	assert_false(is_stalled_after(STALL_MS - 1, TD_PROCESS_UNREACHABLE, TD_PROCESS_ALIVE));
	assert_int_equal(fixture.clock.wake_ms, fixture.clock.now_ms + 1);
	assert_true(is_stalled_after(1, TD_PROCESS_UNREACHABLE, TD_PROCESS_ALIVE));
	stop();
}

static void a_response_begins_the_wait_anew(void **state)
{
	(void)state;
	start(REPORT_AWAITS("ticdc-0"));
	assert_false(is_stalled_after(0, TD_PROCESS_UNREACHABLE, TD_PROCESS_ALIVE));
	assert_false(is_stalled_after(STALL_MS - 1, TD_PROCESS_DRAINED, TD_PROCESS_ALIVE));
	assert_false(is_stalled_after(1, TD_PROCESS_UNREACHABLE, TD_PROCESS_ALIVE));
	assert_true(is_stalled_after(STALL_MS, TD_PROCESS_UNREACHABLE, TD_PROCESS_ALIVE));
	stop();
}

static void nothing_else_counts_as_stalled(void **state)
{
	static const struct {
		const char *name, *report;
		enum td_process_state first_pod, second_pod;
	} cases[] = {
		{"all pods are silent", REPORT_AWAITS("ticdc-0"), TD_PROCESS_UNREACHABLE, TD_PROCESS_UNREACHABLE},
		{"another pod is awaited", REPORT_AWAITS("ticdc-2"), TD_PROCESS_UNREACHABLE, TD_PROCESS_ALIVE},
		{"the pod responds", REPORT_AWAITS("ticdc-0"), TD_PROCESS_DRAINED, TD_PROCESS_ALIVE},
		{"its port is closed", REPORT_AWAITS("ticdc-0"), TD_PROCESS_ABSENT, TD_PROCESS_ALIVE},
		{"it was not asked", REPORT_AWAITS("ticdc-0"), TD_PROCESS_NOT_ASKED, TD_PROCESS_ALIVE},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		bool is_stalled;

		start(cases[i].report);
		is_stalled = is_stalled_after(0, cases[i].first_pod, cases[i].second_pod);
		is_stalled |= is_stalled_after(STALL_MS, cases[i].first_pod, cases[i].second_pod);
		stop();
		if (is_stalled)
			fail_msg("%s", cases[i].name);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_awaited_pod_that_stays_silent_counts_as_stalled),
		cmocka_unit_test(a_response_begins_the_wait_anew),
		cmocka_unit_test(nothing_else_counts_as_stalled),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
