/* What the copy of a running pod loses. tests/cluster/pod_copies.py tries such copies on real API servers. */
#include "json_text.h"

#include "controller/checks/pod_copy.h"

#define TICDC "'containers': [{'name': 'ticdc'}]"
#define TERM(requirements)                                                                                                  \
	"{'matchLabelKeys': ['a'], 'mismatchLabelKeys': ['b'], 'labelSelector': {'matchExpressions': [" requirements "]}}"
#define OWN "{'key': 'b', 'operator': 'Exists'}"
#define MERGED OWN ", {'key': 'a', 'operator': 'In'}, {'key': 'b', 'operator': 'NotIn'}"
#define TERMS(term)                                                                                                         \
	"'topologySpreadConstraints': [" term "], 'affinity': {'podAntiAffinity': {"                                        \
	"'preferredDuringSchedulingIgnoredDuringExecution': [{'podAffinityTerm': " term "}]}}"
#define RECORD                                                                                                              \
	"'managedFields': [{'fieldsV1': {'f:spec': {'f:nodeSelector': {}, 'f:containers': {"                                \
	"'k:{\\'name\\':\\'ticdc\\'}': {'f:name': {}, 'f:resources': {'f:limits': {'f:a.b/gpu': {}}}}}}}}, "                \
	"{'fieldsV1': {'f:spec': {'f:tolerations': {}}}}]"
#define SENT_FIELDS "'nodeSelector': {}, 'tolerations': []"
#define PROXY "{'name': 'proxy', 'resources': {'limits': {'cpu': '1'}}}"
#define WITH_DEFAULTS                                                                                                       \
	SENT_FIELDS ", 'priorityClassName': 'p', 'imagePullSecrets': [], 'containers': [{'name': 'ticdc', "                 \
		    "'resources': {'limits': {'cpu': '1', 'a.b/gpu': '1'}}}, " PROXY "]"
#define HOOK "'containers': [{'name': 'ticdc', 'lifecycle': {'preStop': {}}}]"
#define HOOKED(words) "{'name': 'ticdc', 'lifecycle': {'preStop': {'exec': {'command': [" words "]}}}}"

static void a_copy_is_what_the_owner_has_sent(void **state)
{
	/* A `copy` of NULL means that the pod stays as it is. */
	static const struct {
		const char *pod, *copy;
	} cases[] = {
		{"{'spec': {" TERMS(TERM(MERGED)) "}}", "{'spec': {" TERMS(TERM(OWN)) "}}"},
		{"{'spec': {'overhead': {}, 'activeDeadlineSeconds': 1, " TICDC "}}", "{'spec': {" TICDC "}}"},
		{"{'spec': {'volumes': [{'name': 'kube-api-access-x'}], "
		 "'initContainers': [{'volumeMounts': [{'name': 'kube-api-access-x'}, {'name': 'data'}]}]}}",
		 "{'spec': {'volumes': [], 'initContainers': [{'volumeMounts': [{'name': 'data'}]}]}}"},
		{"{'metadata': {'annotations': {'container.apparmor.security.beta.kubernetes.io/ticdc-drain': 'x'}}}",
		 "{'metadata': {'annotations': {}}}"},
		{"{'metadata': {" RECORD ", 'labels': {'topology.kubernetes.io/zone': 'a'}}, 'spec': {" WITH_DEFAULTS "}}",
		 "{'metadata': {" RECORD ", 'labels': {}}, 'spec': {" SENT_FIELDS ", 'containers': [{'name': 'ticdc', "
		 "'resources': {'limits': {'a.b/gpu': '1'}}}, " PROXY "]}}"},
		/* Without managedFields, a default cannot be told from the owner's choice. */
		{"{'spec': {" WITH_DEFAULTS "}}", NULL},
		/* In a pod without a sidecar, the hook is the owner's. */
		{"{'spec': {" HOOK "}}", NULL},
		/* The copy shows the shell of its exit timer, so it gets the timer again. */
		{"{'spec': {'containers': [{'name': 'ticdc-drain'}, " HOOKED("'bash', '-c', 'exit-within=', 'hook'") "]}}",
		 "{'spec': {'containers': [" HOOKED("'bash', '-c', 'true'") "]}}"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *pod = parse(cases[i].pod);
		json_t *wanted = parse(cases[i].copy ? cases[i].copy : cases[i].pod);
		json_t *copy = td_pod_copy_as_sent(pod, "ticdc");

		if (!json_equal(copy, wanted))
			fail_msg("row %zu: %s", i, json_dumps(copy, JSON_COMPACT));
		json_decref(pod);
		json_decref(wanted);
		json_decref(copy);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_copy_is_what_the_owner_has_sent)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
