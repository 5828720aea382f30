/* The pod that would follow another one, and a new image for a running sidecar. */
#include "json_text.h"

#include "base/json.h"
#include "controller/pod_requests.h"

#define OLD_POD                                                                                                             \
	"{'metadata': {'name': 'ticdc-1', 'uid': 'u', 'labels': {'app': 'ticdc'}, 'annotations': {'mine': 'x', "            \
	"'drain.ticdc.dev/made-with': 'a/b.c', 'drain.ticdc.dev/renewed-after-restarts': '0'}}, 'spec': {'nodeName': 'n', " \
	"'priority': 0, 'containers': [{'name': 'ticdc', 'lifecycle': {'preStop': {}, 'postStart': {}}}, {'name': "         \
	"'ticdc-drain', 'image': 'old'}], 'volumes': [{'name': 'data', 'persistentVolumeClaim': {}}, {'name': "             \
	"'ticdc-drain-token'}]}}"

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

static void a_new_pod_is_as_the_old_one_was_without_its_sidecar(void **state)
{
	json_t *old = parse(OLD_POD);

	(void)state;
	assert_json(
		td_successor_new(old, NULL, "ticdc"),
		"{'apiVersion': 'v1', 'kind': 'Pod', 'metadata': {'name': 'ticdc-1-new', 'labels': {'app': 'ticdc'}, "
		"'annotations': {'mine': 'x'}}, 'spec': {'containers': [{'name': 'ticdc', 'lifecycle': {'postStart': {}}}], "
		"'volumes': [{'name': 'data', 'persistentVolumeClaim': {}}]}}");
	json_decref(old);
}

/* It may have changed since the old pod was made. A StatefulSet adds the volumes for its claims. */
static void where_it_is_known_the_owners_template_counts(void **state)
{
	json_t *old = parse(OLD_POD);
	json_t *template =
		parse("{'metadata': {'labels': {'app': 'new'}}, 'spec': {'containers': [{'name': 'ticdc', 'image': '2'}]}}");

	(void)state;
	assert_json(
		td_successor_new(old, template, "ticdc"),
		"{'apiVersion': 'v1', 'kind': 'Pod', 'metadata': {'name': 'ticdc-1-new', 'labels': {'app': 'new'}}, 'spec': "
		"{'containers': [{'name': 'ticdc', 'image': '2'}], 'volumes': [{'name': 'data', 'persistentVolumeClaim': "
		"{}}]}}");
	json_decref(template);
	json_decref(old);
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
		bool is_alike;
		const char *patch;
	} cases[] = {
		{POD("a.b/t.i", "containers", "running"), true, PATCH("a.b/t.j", "'4'", "containers")},
		{POD("a.b/old.i", "containers", "running"), false, PATCH("a.b/old.j", "'4'", "containers")},
		{POD("a.b/hash", "containers", "running"), true, PATCH("a.b/t.j", "'4'", "containers")},
		{POD("a.b/hash", "containers", "running"), false, PATCH("a.b/hash.j", "'4'", "containers")},
		{POD("a.b/t.i", "initContainers", "running"), true, PATCH("a.b/t.j", "'4'", "initContainers")},
		/* One that does not run just starts: no restart is to wait for. */
		{POD("a.b/t.i", "containers", "waiting"), true, PATCH("a.b/t.j", "null", "containers")},
	};
	const struct td_template template = {.made_with = "a.b/t.j", .image = "new"};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *json = parse(cases[i].pod);
		struct td_rollout_pod pod = {0};
		struct td_kube_object object = {.uid = "u", .value = &pod};

		td_rollout_pod_project(json, &pod);
		assert_json(td_successor_new_image(&template, &object, cases[i].is_alike), cases[i].patch);
		json_decref(json);
	}
}

static void it_has_the_owner_of_the_old_pod(void **state)
{
	json_t *pod = json_pack("{s:{s:s, s:[{s:s, s:b}]}, s:{}}", "metadata", "name", "ticdc-0", "ownerReferences", "name",
				"ticdc", "blockOwnerDeletion", true, "spec");
	json_t *successor = td_successor_new(pod, NULL, "ticdc");
	const json_t *owner = td_json_named(td_json_at(successor, "metadata.ownerReferences"), "ticdc");

	(void)state;
	assert_int_equal(json_object_size(owner), 1);
	json_decref(successor);
	json_decref(pod);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_has_the_owner_of_the_old_pod),
		cmocka_unit_test(a_new_pod_is_as_the_old_one_was_without_its_sidecar),
		cmocka_unit_test(where_it_is_known_the_owners_template_counts),
		cmocka_unit_test(a_running_sidecar_gets_a_new_image),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
