/* What is read off a pod, and which capture and which place in the order are its own. */
#include "api/pod.h"

#include "json_text.h"

#include <inttypes.h>

static struct td_pod read_pod(const char *json)
{
	json_t *object = parse(json);
	struct td_pod pod = {0};

	assert_non_null(object);
	td_pod_from_json(object, &pod);
	json_decref(object);
	return pod;
}

static void a_pod_stays_until_it_has_a_deletion_timestamp(void **state)
{
	(void)state;
	assert_int_equal(read_pod("{}").deletion_deadline_wall_ms, 0);
	assert_int_equal(read_pod("{\"metadata\": {\"deletionTimestamp\": null}}").deletion_deadline_wall_ms, 0);
	assert_int_equal(
		read_pod("{\"metadata\": {\"deletionTimestamp\": \"1970-01-01T00:01:00Z\"}}").deletion_deadline_wall_ms,
		60000);
	/* One that nobody can read is one all the same. */
	assert_int_equal(read_pod("{\"metadata\": {\"deletionTimestamp\": \"soon\"}}").deletion_deadline_wall_ms, INT64_MAX);
}

static void the_grace_is_what_the_deletion_granted_and_before_it_what_the_spec_says(void **state)
{
	static const struct {
		const char *json;
		int64_t grace_ms;
	} cases[] = {
		{"{\"spec\": {\"terminationGracePeriodSeconds\": 600}}", 600000},
		{"{\"spec\": {\"terminationGracePeriodSeconds\": 600},"
		 " \"metadata\": {\"deletionTimestamp\": \"2026-01-01T00:00:00Z\", \"deletionGracePeriodSeconds\": 5}}",
		 5000},
		{"{\"spec\": {\"terminationGracePeriodSeconds\": 600},"
		 " \"metadata\": {\"deletionTimestamp\": \"2026-01-01T00:00:00Z\", \"deletionGracePeriodSeconds\": 0}}",
		 0},
		{"{\"spec\": {\"terminationGracePeriodSeconds\": -1}}", 0},
		/* No sum with it overflows. */
		{"{\"spec\": {\"terminationGracePeriodSeconds\": 9223372036854775807}}", INT64_C(3153600000000)},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_int_equal(read_pod(cases[i].json).grace_ms, cases[i].grace_ms);
}

static void a_pod_may_use_the_network_of_its_node(void **state)
{
	(void)state;
	assert_true(read_pod("{\"spec\": {\"hostNetwork\": true}}").on_host_network);
	assert_false(read_pod("{\"spec\": {\"hostNetwork\": false}}").on_host_network);
	assert_false(read_pod("{\"spec\": {}}").on_host_network);
}

static void a_pod_that_has_ended_has_no_address(void **state)
{
	(void)state;
	assert_string_equal(read_pod("{\"status\": {\"phase\": \"Running\", \"podIP\": \"10.0.0.1\"}}").ip, "10.0.0.1");
	assert_string_equal(read_pod("{\"status\": {\"phase\": \"Failed\", \"podIP\": \"10.0.0.1\"}}").ip, "");
}

static void a_sidecar_runs_or_is_down_or_there_is_none(void **state)
{
	static const struct {
		const char *json;
		enum td_sidecar_state sidecar;
	} cases[] = {
		{"{}", TD_SIDECAR_NONE},
		{"{\"spec\": {\"containers\": [{\"name\": \"ticdc\"}]}}", TD_SIDECAR_NONE},
		{"{\"spec\": {\"containers\": [{\"name\": \"ticdc\"}, {\"name\": \"ticdc-drain\"}]}}", TD_SIDECAR_DOWN},
		{"{\"spec\": {\"containers\": [{\"name\": \"ticdc-drain\"}]},"
		 " \"status\": {\"containerStatuses\": [{\"name\": \"ticdc-drain\", \"state\": {\"waiting\": {}}}]}}",
		 TD_SIDECAR_DOWN},
		{"{\"spec\": {\"initContainers\": [{\"name\": \"ticdc-drain\"}]}, \"status\": {\"containerStatuses\": [],"
		 " \"initContainerStatuses\": [{\"name\": \"ticdc-drain\", \"state\": {\"running\": {}}}]}}",
		 TD_SIDECAR_RUNS},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_int_equal(read_pod(cases[i].json).sidecar, cases[i].sidecar);
}

static void ticdc_is_down_when_the_kubelet_says_so_of_the_container_whose_hook_waits(void **state)
{
	static const struct {
		const char *status;
		bool is_down;
	} cases[] = {
		{"", false}, /* nothing is said */
		{"{\"name\": \"cdc\", \"state\": {\"running\": {}}}", false},
		{"{\"name\": \"cdc\", \"state\": {\"waiting\": {}}}", true},
		{"{\"name\": \"cdc\", \"state\": {\"terminated\": {}}}", true},
		{"{\"name\": \"cdc\", \"state\": {}}", false},
		{"{\"name\": \"logs\", \"state\": {\"waiting\": {}}}", false},
		{"{\"name\": \"logs\", \"state\": {\"running\": {}}}, {\"name\": \"cdc\", \"state\": {\"waiting\": {}}}",
		 true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char json[512];

		(void)snprintf(
			json, sizeof(json),
			"{\"spec\": {\"containers\": [{\"name\": \"logs\"}, {\"name\": \"cdc\", \"lifecycle\": {\"preStop\":"
			" {\"exec\": {\"command\": [\"curl\", \"http://localhost:8321/stop\"]}}}}]},"
			" \"status\": {\"containerStatuses\": [%s]}}",
			cases[i].status);
		assert_int_equal(read_pod(json).is_down, cases[i].is_down);
	}
}

#define HOOK(words) ", \"lifecycle\": {\"preStop\": {\"exec\": {\"command\": [" words "]}}}"
#define GATE HOOK("\"curl\", \"http://localhost:8321/stop\"")
#define SPEC(containers)                                                                                                    \
	"{\"spec\": {\"initContainers\": [{\"name\": \"init\"}], \"containers\": [{\"name\": \"ticdc-drain\"}, " containers \
	"]},"
#define STATUS(container, count) "{\"name\": \"" container "\", \"restartCount\": " #count "}"
#define SEEN(statuses)                                                                                                      \
	" \"status\": {\"initContainerStatuses\": [" STATUS("init", 50) "], \"ephemeralContainerStatuses\": [" STATUS(      \
		"debugger", 60) "], \"containerStatuses\": [" STATUS("ticdc-drain", 40) statuses "]}}"

/* A drain begins anew when they grow. So what says nothing about TiCDC must not change them. */
static void only_restarts_of_ticdcs_container_count(void **state)
{
	static const struct {
		const char *json;
		int64_t restarts;
	} cases[] = {
		{SPEC("{\"name\": \"logs\"}, {\"name\": \"cdc\"" GATE "}") SEEN("," STATUS("logs", 7) "," STATUS("cdc", 2)),
		 2},
		{SPEC("{\"name\": \"cdc\"" GATE "}, {\"name\": \"logs\"}") SEEN("," STATUS("logs", 7) "," STATUS("cdc", 0)),
		 0},
		/* other hooks, which stop something else */
		{SPEC("{\"name\": \"logs\"" HOOK("\"/stop.sh\"") "}, {\"name\": \"cdc\"" GATE "}")
			 SEEN("," STATUS("logs", 7) "," STATUS("cdc", 2)),
		 2},
		{SPEC("{\"name\": \"logs\"" HOOK("\"curl\", \"localhost:2020/stop-all\"") "}, {\"name\": \"cdc\"" GATE "}")
			 SEEN("," STATUS("logs", 7) "," STATUS("cdc", 2)),
		 2},
		/* a hook in a shell, and another port */
		{SPEC("{\"name\": \"logs\"}, {\"name\": \"cdc\"" HOOK(
			 "\"sh\", \"-c\", \"wget -qO- http://127.0.0.1:9321/stop; sleep 1\"") "}")
			 SEEN("," STATUS("logs", 7) "," STATUS("cdc", 2)),
		 2},
		/* no hook: the only one, or nobody knows */
		{SPEC("{\"name\": \"cdc\"}") SEEN("," STATUS("cdc", 3)), 3},
		{SPEC("{\"name\": \"cdc\"}, {\"name\": \"logs\"}") SEEN("," STATUS("logs", 7) "," STATUS("cdc", 3)), -1},
		{SPEC("{\"name\": \"cdc\"" GATE "}, {\"name\": \"logs\"" GATE "}")
			 SEEN("," STATUS("logs", 7) "," STATUS("cdc", 3)),
		 -1},
		/* the kubelet says nothing, for a moment */
		{SPEC("{\"name\": \"logs\"}, {\"name\": \"cdc\"" GATE "}") SEEN("," STATUS("logs", 7)), -1},
		{SPEC("{\"name\": \"cdc\"" GATE "}") SEEN(", {\"name\": \"cdc\"}"), -1},
		{SPEC("{\"name\": \"cdc\"" GATE "}") " \"status\": {}}", -1},
		{"{}", -1},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		if (read_pod(cases[i].json).restarts != cases[i].restarts)
			fail_msg("case %zu: %" PRId64, i, read_pod(cases[i].json).restarts);
}

static void only_the_condition_ready_makes_a_pod_ready(void **state)
{
	static const struct {
		const char *conditions;
		bool ready;
	} cases[] = {
		{"[]", false},
		{"[{\"type\": \"ContainersReady\", \"status\": \"True\"}]", false},
		{"[{\"type\": \"PodScheduled\", \"status\": \"True\"}, {\"type\": \"Ready\", \"status\": \"False\"}]",
		 false},
		{"[{\"type\": \"PodScheduled\", \"status\": \"False\"}, {\"type\": \"Ready\", \"status\": \"True\"}]", true},
		{"[{\"type\": \"Ready\", \"status\": \"Unknown\"}]", false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char json[256];

		(void)snprintf(json, sizeof(json), "{\"status\": {\"conditions\": %s}}", cases[i].conditions);
		assert_int_equal(read_pod(json).ready, cases[i].ready);
	}
}

static void an_address_belongs_to_the_pod_with_its_ip_or_its_name(void **state)
{
	static const struct {
		const char *ip, *address;
		bool has;
	} cases[] = {
		{"10.0.0.1", "10.0.0.1:8300", true},
		{"10.0.0.1", "10.0.0.10:8300", false},
		{"10.0.0.10", "10.0.0.1:8300", false},
		{"fd00::1", "[fd00::1]:8300", true},
		{"fd00::1", "[fd00::11]:8300", false},
		{"10.0.0.1", "ticdc-1:8300", true},
		{"", "ticdc-1.ticdc-peer.ns.svc:8300", true},
		{"", "ticdc-1", true},
		{"10.0.0.1", "ticdc-10:8300", false},
		{"10.0.0.1", "ticdc-10.ticdc-peer.ns.svc:8300", false},
		{"10.0.0.1", "ticdc:8300", false},
		{"10.0.0.1", "my-ticdc-1.peer:8300", false},
		{"", ":8300", false}, /* neither has any */
		{"", "", false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = {0};
		const struct td_kube_object object = {.name = "ticdc-1", .value = &pod};

		(void)strcpy(pod.ip, cases[i].ip);
		if (td_pod_has_address(&object, cases[i].address, "") != cases[i].has)
			fail_msg("ticdc-1 at \"%s\" and \"%s\"", cases[i].ip, cases[i].address);
	}
}

static void a_pod_of_the_same_name_elsewhere_is_another_one(void **state)
{
	static const struct {
		const char *own, *address;
		bool has;
	} cases[] = {
		{"ticdc-0.ticdc-peer.ns.svc:8300", "ticdc-1.ticdc-peer.ns.svc:8300", true},
		{"ticdc-0.ticdc-peer.ns.svc:8300", "ticdc-1.other-peer.ns.svc:8301", true},
		{"ticdc-0.ticdc-peer.ns.svc:8300", "ticdc-1.ticdc-peer.other.svc:8300", false},
		{"ticdc-0.ticdc-peer.ns.svc:8300", "ticdc-1.ticdc-peer.ns.svc.elsewhere:8300", false},
		{"ticdc-0.ticdc-peer.ns.svc.here:8300", "ticdc-1.ticdc-peer.ns.svc:8300", false},
		{"ticdc-0.ticdc-peer:8300", "ticdc-1.ticdc-peer:8300", true},
		{"ticdc-0:8300", "ticdc-1:8300", true},
		{"10.0.0.1:8300", "10.0.0.9:8300", true},
	};
	struct td_pod pod = {.ip = "10.0.0.9"};
	const struct td_kube_object object = {.name = "ticdc-1", .value = &pod};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		if (td_pod_has_address(&object, cases[i].address, cases[i].own) != cases[i].has)
			fail_msg("ticdc-1 at \"%s\", seen from \"%s\"", cases[i].address, cases[i].own);
}

static void the_order_is_by_deletion_then_by_name(void **state)
{
	struct td_pod early = {.deletion_deadline_wall_ms = 1000}, late = {.deletion_deadline_wall_ms = 2000};
	const struct td_kube_object a = {.name = "a", .value = &late}, b = {.name = "b", .value = &early},
				    c = {.name = "c", .value = &late};

	(void)state;
	assert_true(td_pod_deadline_before(&b, &a) && td_pod_deadline_before(&b, &c) && td_pod_deadline_before(&a, &c));
	assert_false(td_pod_deadline_before(&a, &b) || td_pod_deadline_before(&c, &b) || td_pod_deadline_before(&c, &a));
	assert_false(td_pod_deadline_before(&a, &a));
}

static void a_hook_is_found_by_its_command_in_the_containers_that_are_meant(void **state)
{
	json_t *pod = json_loads("{\"spec\": {\"containers\": [{}, {\"lifecycle\": {\"preStop\": {\"exec\": {\"command\":"
				 " [\"curl\", 7, \"http://localhost:8321/stop\"]}}}}], \"initContainers\": [{}]}}",
				 0, NULL);

	(void)state;
	assert_true(td_pod_has_hook(pod, "spec.containers", ":8321/stop"));
	assert_false(td_pod_has_hook(pod, "spec.containers", ":8322/stop"));
	assert_false(td_pod_has_hook(pod, "spec.initContainers", ":8321/stop"));
	json_decref(pod);
}

#define ON_NODE(conditions) "{'spec':{'nodeName':'node-1'},'status':{'conditions':[" conditions "]}}"
#define CONTAINERS(status) "{'type':'ContainersReady','status':'" status "'},"

static void a_node_is_lost_if_the_control_plane_has_marked_the_pod(void **state)
{
	static const struct {
		const char *json, *node;
	} cases[] = {
		{ON_NODE(CONTAINERS("True") "{'type':'Ready','status':'False'}"), "node-1"},
		{ON_NODE("{'type':'DisruptionTarget','status':'True','reason':'DeletionByPodGC'}"), "node-1"},
		{ON_NODE(CONTAINERS("True") "{'type':'Ready','status':'True'}"), ""},
		{ON_NODE(CONTAINERS("False") "{'type':'Ready','status':'False','reason':'ContainersNotReady'}"), ""},
		{ON_NODE(CONTAINERS("True") "{'type':'Ready','status':'False','reason':'ReadinessGatesNotReady'}"), ""},
		{ON_NODE("{'type':'DisruptionTarget','status':'True','reason':'EvictionByEvictionAPI'}"), ""},
		{ON_NODE(""), ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = read_pod(cases[i].json);

		assert_int_equal(pod.is_node_lost, cases[i].node[0] != '\0');
		assert_string_equal(pod.lost_node, cases[i].node);
	}
}

static void a_pod_that_does_not_always_restart_is_meant_to_end(void **state)
{
	(void)state;
	assert_false(read_pod("{}").is_meant_to_end);
	assert_false(read_pod("{'spec':{'restartPolicy':'Always'}}").is_meant_to_end);
	assert_true(read_pod("{'spec':{'restartPolicy':'Never'}}").is_meant_to_end);
	assert_true(read_pod("{'spec':{'restartPolicy':'OnFailure'}}").is_meant_to_end);
}

#define FORMER(value) "{'metadata':{'annotations':{'drain.ticdc.dev/former-grace-period-seconds':'" value "'}}}"
#define PROBE(kind, seconds) ",'" kind "Probe':{'terminationGracePeriodSeconds':" #seconds "}"
#define TICDC(probes) "{'spec':{'containers':[{'name':'ticdc'" probes "},{'name':'ticdc-drain'" PROBE("liveness", 1) "}]}}"

static void the_grace_periods_from_before_the_sidecar_are_read(void **state)
{
	(void)state;
	assert_int_equal(read_pod("{}").former_grace_ms, 30000);
	assert_int_equal(read_pod(FORMER("45")).former_grace_ms, 45000);
	assert_int_equal(read_pod(FORMER("0")).former_grace_ms, 0);
	assert_int_equal(read_pod(FORMER("-1")).former_grace_ms, 30000);
	assert_int_equal(read_pod(FORMER("9223372036854775807")).former_grace_ms, 30000);
	assert_int_equal(read_pod(TICDC("")).probe_grace_ms, 0);
	assert_int_equal(read_pod(TICDC(PROBE("startup", 7))).probe_grace_ms, 7000);
	assert_int_equal(read_pod(TICDC(PROBE("liveness", 9))).probe_grace_ms, 9000);
	assert_int_equal(read_pod(TICDC(PROBE("liveness", 9) PROBE("startup", 7))).probe_grace_ms, 7000);
}

#define HOOKED(annotations, spec, script)                                                                                   \
	"{'metadata':{'annotations':{" annotations "}},'spec':{" spec "'containers':[{'name':'ticdc',"                      \
	"'lifecycle':{'preStop':{'exec':{'command':['sh','-c','" script "']}}}}]}}"
#define RAISED_FROM(seconds) "'drain.ticdc.dev/former-grace-period-seconds':'" seconds "'"

static void an_exit_timer_needs_the_annotation_the_hook_and_its_own_processes(void **state)
{
	static const struct {
		const char *json;
		bool is_grace_raised, has_exit_timer;
	} cases[] = {
		{HOOKED(RAISED_FROM("30"), "", "exit-within="), true, true},
		{HOOKED(RAISED_FROM("0"), "'shareProcessNamespace':false,", "exit-within="), true, true},
		{HOOKED("", "", "exit-within="), false, false},
		{HOOKED(RAISED_FROM("soon"), "", "exit-within="), false, false},
		{HOOKED(RAISED_FROM("30"), "", "curl"), true, false},
		{HOOKED(RAISED_FROM("30"), "'hostPID':true,", "exit-within="), true, false},
		{HOOKED(RAISED_FROM("30"), "'shareProcessNamespace':true,", "exit-within="), true, false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = read_pod(cases[i].json);

		if (pod.is_grace_raised != cases[i].is_grace_raised || pod.has_exit_timer != cases[i].has_exit_timer)
			fail_msg("%s", cases[i].json);
	}
}

#define DELETED_WITH(seconds)                                                                                               \
	"{'spec':{'terminationGracePeriodSeconds':600},'metadata':{'deletionTimestamp':'2026-01-01T10:10:00Z',"             \
	"'deletionGracePeriodSeconds':" #seconds ",'annotations':{" RAISED_FROM("30") "}}}"

static void a_deletion_with_more_time_than_the_spec_is_the_users_own(void **state)
{
	(void)state;
	assert_true(read_pod(DELETED_WITH(5)).is_grace_raised);
	assert_true(read_pod(DELETED_WITH(600)).is_grace_raised);
	assert_false(read_pod(DELETED_WITH(900)).is_grace_raised);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_pod_stays_until_it_has_a_deletion_timestamp),
		cmocka_unit_test(the_grace_is_what_the_deletion_granted_and_before_it_what_the_spec_says),
		cmocka_unit_test(a_pod_may_use_the_network_of_its_node),
		cmocka_unit_test(a_pod_that_has_ended_has_no_address),
		cmocka_unit_test(a_sidecar_runs_or_is_down_or_there_is_none),
		cmocka_unit_test(ticdc_is_down_when_the_kubelet_says_so_of_the_container_whose_hook_waits),
		cmocka_unit_test(only_restarts_of_ticdcs_container_count),
		cmocka_unit_test(only_the_condition_ready_makes_a_pod_ready),
		cmocka_unit_test(an_address_belongs_to_the_pod_with_its_ip_or_its_name),
		cmocka_unit_test(a_pod_of_the_same_name_elsewhere_is_another_one),
		cmocka_unit_test(a_hook_is_found_by_its_command_in_the_containers_that_are_meant),
		cmocka_unit_test(the_order_is_by_deletion_then_by_name),
		cmocka_unit_test(a_node_is_lost_if_the_control_plane_has_marked_the_pod),
		cmocka_unit_test(a_pod_that_does_not_always_restart_is_meant_to_end),
		cmocka_unit_test(the_grace_periods_from_before_the_sidecar_are_read),
		cmocka_unit_test(an_exit_timer_needs_the_annotation_the_hook_and_its_own_processes),
		cmocka_unit_test(a_deletion_with_more_time_than_the_spec_is_the_users_own),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
