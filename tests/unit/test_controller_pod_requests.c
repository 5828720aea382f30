/* The replacement of a pod, and a new image for a running sidecar. */
#include "json_text.h"

#include "controller/checks/pod_requests.h"

#define OWNER "'apiVersion': 'apps/v1', 'kind': 'StatefulSet', 'name': 'ticdc', 'uid': 'o', 'controller': true"

static const char old_pod[] =
	"{'metadata': {'name': 'ticdc-1', 'uid': 'u', 'labels': {'app': 'ticdc'}, "
	"'ownerReferences': [{" OWNER ", 'blockOwnerDeletion': true}], "
	"'annotations': {'other': 'x', 'drain.ticdc.dev/made-with': 'a/b.c', 'drain.ticdc.dev/left-out': 'x', "
	"'drain.ticdc.dev/renewed-after-restarts': '0', 'drain.ticdc.dev/former-grace-period-seconds': '30'}}, "
	"'spec': {'nodeName': 'n', 'priority': 0, "
	"'containers': [{'name': 'ticdc', 'lifecycle': {'preStop': {}, 'postStart': {}}}, {'name': 'ticdc-drain'}], "
	"'volumes': [{'name': 'data', 'persistentVolumeClaim': {}}, {'name': 'ticdc-drain-token'}]}}";

static const char statefulsets[] =
	"[{'metadata': {'name': 'ticdc', 'uid': 'o'}, 'spec': {'volumeClaimTemplates': [{'metadata': {'name': 'data'}}], "
	"'template': {'metadata': {'labels': {'app': 'ticdc'}}, 'spec': {'containers': [{'name': 'ticdc', 'image': "
	"'2'}]}}}}]";

static const struct td_workload_filter filter = {"app=ticdc", "ticdc"};

static void assert_json(json_t *got, const char *wanted)
{
	json_t *want = parse(wanted);
	char *text = json_dumps(got, JSON_COMPACT | JSON_SORT_KEYS);

	if (!json_equal(got, want))
		fail_msg("%s", text);
	free(text);
	json_decref(want);
	json_decref(got);
}

#define NEW_POD(name)                                                                                                       \
	"{'apiVersion': 'v1', 'kind': 'Pod', 'metadata': {'name': '" name                                                   \
	"-new', 'labels': {'app': 'ticdc'}, 'ownerReferences': [{" OWNER "}]"
#define FROM_TEMPLATE(name)                                                                                                 \
	NEW_POD(name)                                                                                                       \
	"}, 'spec': {'containers': [{'name': 'ticdc', 'image': '2'}], 'volumes': [{'name': 'data', "                        \
	"'persistentVolumeClaim': {'claimName': 'data-" name "'}}]}}"

static void a_replacement_is_the_pod_that_the_owner_would_create(void **state)
{
	struct td_workload_cache cache = {0};
	json_t *old = parse(old_pod);

	(void)state;
	assert_null(td_replacement_pod_new(NULL, &cache, &filter));
	assert_json(td_replacement_pod_new(old, &cache, &filter),
		    NEW_POD("ticdc-1") ", 'annotations': {'other': 'x'}}, "
				       "'spec': {'containers': [{'name': 'ticdc', 'lifecycle': {'postStart': {}}}], "
				       "'terminationGracePeriodSeconds': 30, "
				       "'volumes': [{'name': 'data', 'persistentVolumeClaim': {}}]}}");
	cache.lists[TD_WORKLOAD_STATEFULSETS] = parse(statefulsets);
	assert_json(td_replacement_pod_new(old, &cache, &filter), FROM_TEMPLATE("ticdc-1"));
	assert_json(td_replacement_pod_new(NULL, &cache, &filter), FROM_TEMPLATE("ticdc"));
	KEEP_UNTIL_EXIT(cache);
	json_decref(old);
}

static void the_pod_of_a_group_is_guessed_if_none_exists(void **state)
{
	struct td_workload_cache cache = {0};

	(void)state;
	cache.lists[TD_WORKLOAD_GROUPS] = parse(
		"[{'metadata': {'name': 'cdc', 'uid': 'g'}, 'spec': {'cluster': {'name': 'db'}, 'template': {'spec': {"
		"'version': 'v8', 'image': 'registry:5000/ticdc', 'resources': {'cpu': '4'}, "
		"'overlay': {'pod': {'metadata': {'labels': {'app': 'ticdc'}}, 'spec': {'priorityClassName': 'high', "
		"'initContainers': [{'name': 'partial'}], 'containers': [{'name': 'ticdc', 'securityContext': {}}]}}}}}}}]");
	assert_json(td_replacement_pod_new(NULL, &cache, &filter),
		    "{'apiVersion': 'v1', 'kind': 'Pod', 'metadata': {'name': 'cdc-new', 'labels': {'app': 'ticdc', "
		    "'pingcap.com/managed-by': 'tidb-operator', 'pingcap.com/component': 'ticdc', "
		    "'pingcap.com/cluster': 'db', 'pingcap.com/group': 'cdc', "
		    "'app.kubernetes.io/name': 'tidb-cluster', 'app.kubernetes.io/managed-by': 'tidb-operator', "
		    "'app.kubernetes.io/component': 'ticdc', 'app.kubernetes.io/instance': 'db'}, "
		    "'ownerReferences': [{'apiVersion': 'core.pingcap.com/v1alpha1', 'kind': 'TiCDCGroup', "
		    "'name': 'cdc', 'uid': 'g', 'controller': true}]}, "
		    "'spec': {'priorityClassName': 'high', 'containers': [{'name': 'ticdc', "
		    "'image': 'registry:5000/ticdc:v8', 'resources': {'limits': {'cpu': '4'}}, 'securityContext': {}}]}}");
	assert_null(td_replacement_pod_new(NULL, &cache, &(struct td_workload_filter){"cluster-id=7", "ticdc"}));
	KEEP_UNTIL_EXIT(cache);
}

static void a_control_differs_in_one_thing(void **state)
{
	json_t *pod = parse("{'metadata': {'labels': {'app': 'cdc'}}}");

	(void)state;
	assert_json(td_control_pod_new(pod, TD_CONTROL_OPTED_OUT),
		    "{'metadata': {'labels': {'app': 'cdc'}, 'annotations': {'drain.ticdc.dev/inject': 'false'}}}");
	assert_json(td_control_pod_new(pod, TD_CONTROL_DEFAULT_LABEL),
		    "{'metadata': {'labels': {'app': 'cdc', 'app.kubernetes.io/component': 'ticdc'}}}");
	json_decref(pod);
}

static void an_eviction_is_for_one_uid(void **state)
{
	(void)state;
	assert_json(td_eviction_new("ticdc-1", "u"),
		    "{'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': 'ticdc-1'}, "
		    "'deleteOptions': {'preconditions': {'uid': 'u'}}}");
}

#define POD(made_with, list, state)                                                                                         \
	"{'metadata': {'annotations': {'drain.ticdc.dev/made-with': '" made_with "'}}, 'spec': {'" list                     \
	"': [{'name': 'ticdc-drain', 'image': 'old'}]}, 'status': {'containerStatuses': [{'name': 'ticdc-drain', "          \
	"'restartCount': 4, 'state': {'" state "': {}}}]}}"
#define PATCH(made_with, renewed, list)                                                                                     \
	"{'metadata': {'uid': 'u', 'annotations': {'drain.ticdc.dev/made-with': '" made_with                                \
	"', 'drain.ticdc.dev/renewed-after-restarts': " renewed "}}, 'spec': {'" list                                       \
	"': [{'name': 'ticdc-drain', 'image': 'new'}]}}"

static void a_running_sidecar_gets_a_new_image(void **state)
{
	static const struct {
		const char *pod;
		const char *patch;
	} cases[] = {
		{POD("a.b/t.i", "containers", "running"), PATCH("a.b/t.j", "'4'", "containers")},
		{POD("a.b/old.i", "containers", "running"), PATCH("a.b/old.j", "'4'", "containers")},
		{POD("a.b/hash", "containers", "running"), PATCH("a.b/hash.j", "'4'", "containers")},
		{POD("a.b/t.i", "initContainers", "running"), PATCH("a.b/t.j", "'4'", "initContainers")},
		/* A sidecar that is not running just starts: there is no restart to wait for. */
		{POD("a.b/t.i", "containers", "waiting"), PATCH("a.b/t.j", "null", "containers")},
	};
	const struct td_sidecartemplate template = {.made_with = "a.b/t.j", .image = "new"};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *json = parse(cases[i].pod);
		struct td_pod_info pod = {0};
		struct td_kube_object object = {.uid = "u", .value = &pod};

		td_pod_info_from_json(json, &pod);
		assert_json(td_image_patch_new(&template, &object), cases[i].patch);
		json_decref(json);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_replacement_is_the_pod_that_the_owner_would_create),
		cmocka_unit_test(the_pod_of_a_group_is_guessed_if_none_exists),
		cmocka_unit_test(a_control_differs_in_one_thing),
		cmocka_unit_test(an_eviction_is_for_one_uid),
		cmocka_unit_test(a_running_sidecar_gets_a_new_image),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
