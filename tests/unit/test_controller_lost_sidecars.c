/* Which pods have lost their sidecar, and since when the SidecarTemplate asks for one. Times are seconds of a minute. */
#include "base_test.h"
#include "controller_caches.h"
#include "json_format.h"

#include "base/json.h"
#include "controller/status/lost_sidecars.h"

#define AT(second) "'1970-01-01T00:00:" #second "Z'"
#define POD(name, second, metadata, spec)                                                                                   \
	"{'metadata': {'name': '" name "', 'uid': '" name                                                                   \
	"', 'labels': {'app': 'cdc', 'new': 'x'}, 'creationTimestamp': " AT(second) metadata "}, 'spec': {" spec "}}"
#define BARE "'containers': [{'name': 'ticdc'}]"
#define OF_OPERATOR(ticdc)                                                                                                  \
	"{'metadata': {'name': 'a', 'uid': 'a', 'labels': {'app': 'cdc', 'pingcap.com/managed-by': 'tidb-operator'}, "      \
	"'creationTimestamp': " AT(21) "}, 'spec': {'containers': [{'name': 'ticdc'" ticdc "}]}}"
#define TEMPLATE(generation, metadata, spec, status)                                                                        \
	"{'metadata': {'generation': " #generation ", 'creationTimestamp': " AT(10) metadata                                \
		"}, 'spec': {'containerName': 'ticdc', " spec "}, 'status': {" status "}}"
#define MODE(name) "'podLabels': {'app': 'cdc'}, 'rollout': '" name "'"
#define OTHER_PODS "'podLabels': {'new': 'x'}, 'rollout': 'NewPods'"
#define STORED(generation, second) "'observedGeneration': " #generation ", 'injectingSince': " AT(second)
#define CHANGED_AT(second)                                                                                                  \
	", 'managedFields': [{'time': " AT(second) ", 'fieldsV1': {'f:spec': {}}}, {'time': " AT(                           \
		55) ", 'fieldsV1': {'f:status': {}}}]"
#define NOW_S 59

struct test {
	struct caches caches;
	struct td_lost_sidecars lost;
	struct td_clock clock;
	int64_t staleness_ms;
};

static void start(struct test *test, const char *pods)
{
	*test = (struct test){.caches.pod_items = pods,
			      .lost.context = &test->caches.context,
			      .clock = {.wall_ms = NOW_S * INT64_C(1000), .wake_ms = INT64_MAX}};
	caches_start(&test->caches);
}

static void stop(struct test *test)
{
	caches_stop(&test->caches);
}

/* Returns the number of pods that have lost their sidecar. */
static size_t reconcile(struct test *test, const char *template)
{
	struct td_sidecartemplate value = {0};
	const struct td_kube_object object = {.name = "drain", .uid = "t", .value = &value};
	json_t *json = parse(template);

	td_sidecartemplate_from_json(json, &value);
	json_decref(json);
	td_lost_sidecars_reconcile(&test->lost, &object, test->clock.wall_ms - test->staleness_ms, &test->clock);
	return test->lost.count;
}

static void only_a_later_pod_that_stays_and_wants_a_sidecar_has_lost_it(void **state)
{
	static const struct {
		const char *pod;
		size_t lost;
	} cases[] = {
		{POD("a", 21, "", BARE), 1},
		{POD("a", 20, "", BARE), 0},
		{POD("a", 21, "", "'containers': [{'name': 'ticdc'}, {'name': 'ticdc-drain'}]"), 0},
		{POD("a", 21, "", BARE ", 'initContainers': [{'name': 'ticdc-drain'}]"), 0},
		{POD("a", 21, "", "'containers': [{'name': 'tidb'}]"), 0},
		{POD("a", 21, "", BARE ", 'restartPolicy': 'Never'"), 0},
		{POD("a", 21, ", 'annotations': {'drain.ticdc.dev/inject': 'false'}", BARE), 0},
		{POD("a", 21, ", 'deletionTimestamp': " AT(50), BARE), 0},
		{POD("a", 21, "", BARE "}, 'status': {'phase': 'Failed'"), 0},
		{OF_OPERATOR(""), 1},
		{OF_OPERATOR(", 'volumeMounts': [{'name': 'tls', 'mountPath': '/var/lib/ticdc-tls'}]"), 0},
	};
	struct test test;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		start(&test, cases[i].pod);
		if (reconcile(&test, TEMPLATE(2, "", MODE("NewPods"), STORED(2, 20))) != cases[i].lost)
			fail_msg("%s", cases[i].pod);
		stop(&test);
	}
}

static void a_starting_controller_finds_the_period(void **state)
{
	static const struct {
		const char *what, *template;
		int64_t since_s;
	} cases[] = {
		{"the template's creation", TEMPLATE(1, CHANGED_AT(30), MODE("AllPods"), ""), 10},
		{"the spec's last change", TEMPLATE(2, CHANGED_AT(30), MODE("NewPods"), "'observedGeneration': 1"), 30},
		{"now, without managedFields", TEMPLATE(2, "", MODE("NewPods"), ""), NOW_S},
		{"now, if the mode may have been removed", TEMPLATE(2, CHANGED_AT(30), "'podLabels': {}", ""), NOW_S},
		{"the stored time, after an upgrade", TEMPLATE(3, CHANGED_AT(30), MODE("NewPods"), STORED(2, 20)), 20},
		{"not after a spec that may have been Look", TEMPLATE(4, CHANGED_AT(30), MODE("NewPods"), STORED(2, 20)),
		 30},
		{"none in Look", TEMPLATE(3, "", MODE("Look"), STORED(2, 20)), 0},
		{"none in Remove", TEMPLATE(3, "", MODE("Remove"), STORED(2, 20)), 0},
	};
	struct test test;

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		bool is_lost = cases[i].since_s && cases[i].since_s < 25;

		start(&test, POD("a", 25, "", BARE));
		if (reconcile(&test, cases[i].template) != is_lost ||
		    test.lost.period.since_wall_ms != cases[i].since_s * 1000)
			fail_msg("%s", cases[i].what);
		stop(&test);
	}
}

static void a_pod_that_is_selected_later_has_lost_nothing(void **state)
{
	struct test test;

	(void)state;
	start(&test, POD("a", 25, "", BARE));
	assert_int_equal(reconcile(&test, TEMPLATE(1, "", "'podLabels': {'app': 'other'}", "")), 0);
	assert_int_equal(reconcile(&test, TEMPLATE(2, CHANGED_AT(30), OTHER_PODS, STORED(1, 10))), 0);
	stop(&test);
}

static void a_known_loss_outlasts_each_spec_that_injects(void **state)
{
	struct test test;

	(void)state;
	start(&test, POD("a", 25, "", BARE));
	assert_int_equal(reconcile(&test, TEMPLATE(1, "", MODE("NewPods"), "")), 1);
	assert_int_equal(reconcile(&test, TEMPLATE(4, CHANGED_AT(30), OTHER_PODS, "")), 1);
	assert_int_equal(reconcile(&test, TEMPLATE(5, CHANGED_AT(31), MODE("Look"), STORED(4, 10))), 0);
	assert_int_equal(reconcile(&test, TEMPLATE(6, CHANGED_AT(32), MODE("AllPods"), STORED(4, 10))), 0);
	stop(&test);
}

static void a_stale_template_adds_no_pod_and_keeps_none_that_has_gone(void **state)
{
	struct test test;

	(void)state;
	start(&test, POD("a", 25, "", BARE));
	assert_int_equal(reconcile(&test, TEMPLATE(1, "", MODE("NewPods"), "")), 1);
	test.staleness_ms = (NOW_S - 24) * INT64_C(1000);
	assert_int_equal(reconcile(&test, TEMPLATE(1, "", MODE("NewPods"), "")), 1);
	(void)snprintf(test.lost.pods[0].uid, sizeof(test.lost.pods[0].uid), "its predecessor");
	assert_int_equal(reconcile(&test, TEMPLATE(1, "", MODE("NewPods"), "")), 0);
	stop(&test);
}

/* Returns the name of the pod whose Event the reconcile records, as its only letter, or 0. */
static char next_warned_pod(struct test *test)
{
	test->caches.events = 0;
	(void)reconcile(test, TEMPLATE(1, "", MODE("NewPods"), ""));
	peer_run_for(&test->caches.peer, 100);
	if (test->caches.events == 0)
		return 0;
	assert_int_equal(test->caches.events, 1);
	return td_json_get_string(test->caches.last_event, "involvedObject.name")[0];
}

static void each_pod_gets_its_warning_and_again_after_ten_minutes(void **state)
{
	struct test test;

	(void)state;
	start(&test, POD("a", 25, "", BARE) "," POD("b", 25, "", BARE));
	assert_int_equal(next_warned_pod(&test), 'a');
	assert_int_equal(test.clock.wake_ms, 500);
	test.clock.now_ms = 500;
	test.clock.wake_ms = INT64_MAX;
	assert_int_equal(next_warned_pod(&test), 'b');
	assert_int_equal(next_warned_pod(&test), 0);
	assert_int_equal(test.clock.wake_ms, 600000);
	test.clock.now_ms = 600000;
	assert_int_equal(next_warned_pod(&test), 'a');
	td_lost_sidecars_reconcile(&test.lost, NULL, 0, &test.clock);
	assert_int_equal(test.lost.count, 0);
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_later_pod_that_stays_and_wants_a_sidecar_has_lost_it),
		cmocka_unit_test(a_starting_controller_finds_the_period),
		cmocka_unit_test(a_pod_that_is_selected_later_has_lost_nothing),
		cmocka_unit_test(a_known_loss_outlasts_each_spec_that_injects),
		cmocka_unit_test(a_stale_template_adds_no_pod_and_keeps_none_that_has_gone),
		cmocka_unit_test(each_pod_gets_its_warning_and_again_after_ten_minutes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
