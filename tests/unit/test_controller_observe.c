/* What the controller reads from DrainRequests and its stored status. Above all, which requests it takes for its own:
 * it evicts the pod of such a request in every mode. */
#include "base_test.h"
#include "controller_caches.h"
#include "json_text.h"

#include "controller/observe.h"

#define REQUEST_IN(phase, name, more)                                                                                       \
	"{'metadata': {'name': '" name "', 'uid': 'r'}, 'spec': {'podName': 'ticdc-0'" more                                 \
	"}, 'status': {'phase': '" phase "'}}"
#define REQUEST(name, more) REQUEST_IN("Draining", name, more)
/* The spec.reason that the controllers of all releases write. */
#define REASON ", 'reason': 'the pod is to be replaced'"
#define TAKEN_UP(name) REQUEST_IN("Draining', 'podUID': '12345678-0000", name, REASON)

static void only_name_and_reason_together_make_a_request_the_controllers(void **state)
{
	static const struct {
		const char *request;
		bool is_own;
	} cases[] = {
		{REQUEST("rollout-ticdc-0-12345678", REASON), true},
		/* These were created for an earlier pod of this name. */
		{REQUEST("rollout-ticdc-0-abcdef01", REASON), false},
		{TAKEN_UP("rollout-ticdc-0-abcdef01"), true},
		{REQUEST("rollout-ticdc-0-12345678", ""), false},
		{REQUEST("rollout-ticdc-0-12345678", ", 'reason': 'new disks'"), false},
		{REQUEST("rollout-ticdc-0", ", 'reason': 'kubectl ticdc-drain rollout'"), false},
		{REQUEST("rollout-of-the-new-kernel", REASON), false},
		{REQUEST("rollout-ticdc-0-tonight", REASON), false},
		{REQUEST("maintenance", REASON), false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct caches caches = {.pod_items = "{'metadata': {'name': 'ticdc-0', 'uid': '12345678-0000'}}",
					.drain_items = cases[i].request};
		bool is_own;

		caches_start(&caches);
		is_own = td_find_drained_pod(&caches.context) != NULL;
		caches_stop(&caches);
		if (is_own != cases[i].is_own)
			fail_msg("%s", cases[i].request);
	}
}

static bool holds_slot(const char *pod, const char *request)
{
	struct caches caches = {.pod_items = pod, .drain_items = request};
	bool is_found;

	caches_start(&caches);
	is_found = td_find_drained_pod(&caches.context) != NULL;
	caches_stop(&caches);
	return is_found;
}

#define POD(more) "{'metadata': {'name': 'ticdc-0', 'uid': '12345678-0000'" more "}}"
#define TERMINATING ", 'deletionTimestamp': '2026-01-01T00:00:00Z'"
#define OWN(phase) REQUEST_IN(phase, "rollout-ticdc-0-12345678", REASON)

static void a_pod_holds_the_drain_slot_from_its_drain_until_it_stops(void **state)
{
	(void)state;
	assert_false(holds_slot(POD(""), OWN("Pending")));
	assert_true(holds_slot(POD(""), OWN("Draining")));
	assert_true(holds_slot(POD(TERMINATING), OWN("Draining")));
	assert_true(holds_slot(POD(TERMINATING), OWN("Drained")));
}

#define AWAITS_CHANGEFEED "'conditions': [{'type': 'AwaitsChangefeed', 'status': 'True', 'message': 'default/a'}]"
#define WITHHELD OWN("Pending', " AWAITS_CHANGEFEED ", 'reason': 'WaitingForTiCDC")

static void a_pod_whose_drain_waits_for_ddls_does_not_hold_the_slot(void **state)
{
	(void)state;
	assert_true(holds_slot(POD(""), OWN("Pending', 'reason': 'WaitingForTiCDC")));
	assert_false(holds_slot(POD(""), WITHHELD));
}

#define TEMPLATE(status) "{'metadata': {'generation': 2}, 'spec': {'podLabels': {'app': 'cdc'}}, 'status': {" status "}}"
#define LABELS ", 'labels': {'app': 'cdc'}"

/* Returns what a new controller sees in these caches, before it has asked TiCDC, and after this action on ticdc-0. */
static struct td_snapshot observe_caches(enum td_action action, const char *template, struct caches caches)
{
	static char none[] = "";
	static const struct td_config config = {.pod_selector = (char *)"app=cdc",
						.ticdc_ca = none,
						.ticdc_cert = none,
						.ticdc_key = none,
						.ticdc_user_file = none,
						.ticdc_password_file = none};
	struct td_queue queue = {.context = &caches.context};
	const struct td_draining_watch watch = {0};
	const struct td_changefeed_watch changefeed_watch = {0};
	const struct td_metrics_watch metrics_watch = {0};
	const struct td_load_probe load_probe = {0};
	const struct td_previewer previewer = {.queue = &queue};
	struct td_observer observer = {
		.context = &caches.context, .draining_watch = &watch, .previewer = &previewer, .made_with = "drain/1"};
	struct td_stored_status stored = {0};
	const struct td_kube_object object = {.name = "drain", .uid = "t", .value = &stored};
	json_t *json = parse(template);
	struct td_clock clock;

	td_stored_status_from_json(json, &stored);
	json_decref(json);
	caches_start(&caches);
	caches.context.config = &config;
	observer.changefeed_watch = &changefeed_watch;
	observer.metrics_watch = &metrics_watch;
	observer.templates = caches.templates;
	observer.prechecks = td_prechecks_new(&queue, caches.templates, "");
	observer.probe = td_ticdc_probe_new(&queue);
	observer.load_probe = &load_probe;
	observer.fault_watch = td_fault_watch_new(&queue);
	observer.dry_run = td_dry_run_new(&queue);
	clock = td_loop_clock(caches.peer.loop);
	td_observe(&observer, &object, &stored, &clock);
	assert_true(observer.snapshot.count > 0);
	assert_string_equal(observer.pods[0].name, "ticdc-0");
	if (action != TD_ACTION_NONE) {
		td_history_record_action(&observer.history.pods[0], action, &(struct td_error){0}, clock.now_ms);
		td_observe(&observer, &object, &stored, &clock);
	}
	KEEP_UNTIL_EXIT(observer);
	caches_stop(&caches);
	return observer.snapshot;
}

static struct td_pod_snapshot observe_after(enum td_action action, const char *template, const char *pods,
					    const char *drains)
{
	return observe_caches(action, template, (struct caches){.pod_items = pods, .drain_items = drains}).pods[0];
}

static struct td_pod_snapshot observe(const char *template, const char *pods, const char *drains)
{
	return observe_after(TD_ACTION_NONE, template, pods, drains);
}

#define EARLIER(reason, uid)                                                                                                \
	TEMPLATE("'observedGeneration': 1, 'reason': '" reason "', 'pod': 'ticdc-0', 'podUID': '" uid "'")

/* The last controller had deleted its request in order to repeat it, so only the status knows of the drain. */
static void a_drained_pod_is_remembered_over_a_new_generation(void **state)
{
	(void)state;
	assert_true(observe(EARLIER("Draining", "12345678-0000"), POD(LABELS), "").drain_asked);
	assert_false(observe(EARLIER("Draining", "predecessor"), POD(LABELS), "").drain_asked);
	assert_false(observe(EARLIER("Checking", "12345678-0000"), POD(LABELS), "").drain_asked);
}

#define BESIDE(more) POD(LABELS) ", {'metadata': {'name': 'ticdc-1', 'uid': 'u'" LABELS more "}}"
#define AWAITS(pod, more)                                                                                                   \
	"{'metadata': {'name': 'ticdc-1-u', 'uid': 'r'}, 'spec': {'podName': 'ticdc-1', 'podUID': 'u'}, "                   \
	"'status': {'conditions': [{'type': 'AwaitsPod', 'status': 'True', 'message': '" pod "'}]" more "}}"
#define FINISHED ", 'phase': 'Undrained', 'completionTime': '2026-01-01T00:00:00Z'"

static void a_pod_is_awaited_while_the_open_report_of_a_terminating_pod_names_it(void **state)
{
	(void)state;
	assert_true(observe(TEMPLATE(""), BESIDE(TERMINATING), AWAITS("ticdc-0", "")).is_awaited);
	assert_false(observe(TEMPLATE(""), BESIDE(TERMINATING), AWAITS("ticdc-2", "")).is_awaited);
	assert_false(observe(TEMPLATE(""), BESIDE(TERMINATING), AWAITS("ticdc-0", FINISHED)).is_awaited);
	assert_false(observe(TEMPLATE(""), BESIDE(""), AWAITS("ticdc-0", "")).is_awaited);
}

#define MOVING(family, conditions)                                                                                          \
	"{'metadata': {'name': 'r', 'uid': 'r'}, 'spec': {'podName': 'ticdc-0', 'restartAfterSeconds': 0}, "                \
	"'status': {'phase': 'Draining', 'family': '" family "', 'conditions': [" conditions "]}}"
#define STALL(reason) "{'type': 'ChangefeedStalled', 'status': 'True', 'reason': '" reason "'}"
#define HELPED ", {'type': 'Helped', 'status': 'True', 'message': 'ticdc-1'}"

static bool may_go_to_hook(const char *request)
{
	return observe(TEMPLATE(""), POD(LABELS), request).drain.may_go_to_hook;
}

static void in_the_new_architecture_only_a_sick_pod_with_the_guard_may_go_to_its_hook(void **state)
{
	(void)state;
	assert_true(may_go_to_hook(MOVING("classic", "")));
	assert_true(may_go_to_hook(MOVING("native", STALL("InThisPod"))));
	assert_false(may_go_to_hook(MOVING("native", STALL("WaitingForTiCDC"))));
	assert_false(may_go_to_hook(MOVING("native", STALL("InThisPod") HELPED)));
}

#define ASKING(family) REQUEST_IN("Pending', 'reason': 'WaitingForTiCDC', 'family': '" family, "r", "")

/* A classic TiCDC that refuses the request would refuse the hook, too. */
static void a_refused_classic_drain_is_no_standstill(void **state)
{
	(void)state;
	assert_int_equal(observe(TEMPLATE(""), POD(LABELS), ASKING("classic")).drain.work_key, 0);
	assert_int_not_equal(observe(TEMPLATE(""), POD(LABELS), ASKING("native")).drain.work_key, 0);
}

static void an_evicted_pod_needs_a_destination_while_its_report_is_open(void **state)
{
	const char *pod = POD(LABELS TERMINATING "}, 'status': {'podIP': '127.0.0.2'");
	const char *report = REQUEST("ticdc-0-12345678", ", 'podUID': '12345678-0000'");

	(void)state;
	assert_false(observe_after(TD_ACTION_EVICT, TEMPLATE(""), pod, "").needs_destination);
	assert_true(observe_after(TD_ACTION_EVICT, TEMPLATE(""), pod, report).needs_destination);
}

#define SPEC(more) "'spec': {'podLabels': {'app': 'cdc'}, " more "}"
#define OWNED_BY(name) ", 'ownerReferences': [{'kind': 'StatefulSet', 'name': '" name "', 'controller': true}]"

static void rollout_only_excludes_the_pods_of_other_owners(void **state)
{
	const char *template = "{" SPEC("'rolloutOnly': 'zone-a'") "}";

	(void)state;
	assert_false(observe(template, POD(LABELS OWNED_BY("zone-a")), "").excluded);
	assert_true(observe(template, POD(LABELS OWNED_BY("zone-b")), "").excluded);
}

#define IN_MODE(mode) SPEC("'rollout': '" mode "'")
#define ANOTHER(mode) "{'metadata': {'name': 'another', 'uid': 'a'}, " IN_MODE(mode) "}"

static const char *conflicting_template(const char *other_template)
{
	const struct caches caches = {.pod_items = POD(LABELS), .template_items = other_template};

	return observe_caches(TD_ACTION_NONE, "{" IN_MODE("AllPods") "}", caches).conflicting_template;
}

static void another_template_conflicts_while_it_injects_into_the_same_pods(void **state)
{
	(void)state;
	assert_string_equal(conflicting_template(ANOTHER("AllPods")), "another");
	assert_string_equal(conflicting_template(ANOTHER("Remove")), "");
	assert_string_equal(conflicting_template(""), "");
}

#define MADE_BY_ANOTHER ", 'annotations': {'drain.ticdc.dev/made-with': 'another/t.i'}"
#define WITH_SIDECAR "}, 'spec': {'containers': [{'name': 'ticdc'}, {'name': 'ticdc-drain'}]"

static unsigned drift_in_a_removal(const char *other_template)
{
	const struct caches caches = {.pod_items = POD(LABELS MADE_BY_ANOTHER WITH_SIDECAR),
				      .template_items = other_template};

	return observe_caches(TD_ACTION_NONE, "{" IN_MODE("Remove") "}", caches).pods[0].drift;
}

static void a_removal_leaves_the_sidecars_of_a_release_that_still_exists(void **state)
{
	(void)state;
	assert_int_equal(drift_in_a_removal(ANOTHER("NewPods")), TD_DRIFT_NONE);
	assert_int_equal(drift_in_a_removal(""), TD_DRIFT_SPEC);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_name_and_reason_together_make_a_request_the_controllers),
		cmocka_unit_test(a_pod_holds_the_drain_slot_from_its_drain_until_it_stops),
		cmocka_unit_test(a_pod_whose_drain_waits_for_ddls_does_not_hold_the_slot),
		cmocka_unit_test(a_drained_pod_is_remembered_over_a_new_generation),
		cmocka_unit_test(a_pod_is_awaited_while_the_open_report_of_a_terminating_pod_names_it),
		cmocka_unit_test(in_the_new_architecture_only_a_sick_pod_with_the_guard_may_go_to_its_hook),
		cmocka_unit_test(a_refused_classic_drain_is_no_standstill),
		cmocka_unit_test(an_evicted_pod_needs_a_destination_while_its_report_is_open),
		cmocka_unit_test(rollout_only_excludes_the_pods_of_other_owners),
		cmocka_unit_test(another_template_conflicts_while_it_injects_into_the_same_pods),
		cmocka_unit_test(a_removal_leaves_the_sidecars_of_a_release_that_still_exists),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
