/* SidecarTemplates, and what pods lack to be as they say. */
#include "json_text.h"

#include "base/json.h"
#include "controller/sidecartemplate.h"

static struct td_template read_template(const char *text)
{
	json_t *object = parse(text);
	struct td_template template = {0};

	td_template_project(object, &template);
	json_decref(object);
	return template;
}

static struct td_rollout_pod read_pod(const char *text)
{
	json_t *object = parse(text);
	struct td_rollout_pod pod = {0};

	td_rollout_pod_project(object, &pod);
	json_decref(object);
	return pod;
}

static void a_template_is_read(void **state)
{
	struct td_template template = read_template(
		"{'metadata': {'generation': 3, 'labels': {'drain.ticdc.dev/from': 'release'}}, 'spec': {'rollout': "
		"'Remove', "
		"'rolloutOnly': 'cdc2', 'madeWith': 'a/b.c', 'containerName': 'capture', 'terminationGracePeriodSeconds': "
		"600, "
		"'podLabels': {'a': 'b'}, 'sidecar': {'image': 'i'}, 'volumes': [{'name': 'ticdc-drain-token', 'secret': "
		"{'secretName': 's'}}]}, 'status': {'observedGeneration': 3, 'pods': 4, 'replaced': 2, 'pod': 'ticdc-1', "
		"'podUID': 'u', 'reason': "
		"'Draining', 'conditions': [{'type': 'Ready', 'status': 'False', 'lastTransitionTime': "
		"'1970-01-01T00:00:01Z'}]}}");

	(void)state;
	assert_int_equal(template.goal, TD_ROLLOUT_REMOVE);
	assert_string_equal(template.only, "cdc2");
	assert_string_equal(template.made_with, "a/b.c");
	assert_string_equal(template.container, "capture");
	assert_string_equal(template.image, "i");
	assert_string_equal(template.token, "s");
	assert_int_equal(template.grace_s, 600);
	assert_true(template.is_from_release);
	assert_int_equal(template.pods, 4);
	assert_int_equal(template.replaced, 2);
	assert_string_equal(template.pod, "ticdc-1");
	assert_string_equal(template.pod_uid, "u");
	assert_string_equal(template.reason, "Draining");
	assert_int_equal(template.since[TD_CONDITION_READY].truth, TD_TRUTH_FALSE);
	assert_int_equal(template.since[TD_CONDITION_READY].wall_ms, 1000);
}

/* A status of an older spec says nothing about this one, but for the time of its conditions. */
static void an_older_status_does_not_count(void **state)
{
	struct td_template template = read_template(
		"{'metadata': {'generation': 4}, 'spec': {}, 'status': {'observedGeneration': 3, 'pods': 4, 'reason': "
		"'InVain', "
		"'conditions': [{'type': 'Ready', 'status': 'True', 'lastTransitionTime': '1970-01-01T00:00:01Z'}]}}");

	(void)state;
	assert_int_equal(template.goal, TD_ROLLOUT_NEW_PODS);
	assert_int_equal(template.pods, 0);
	assert_string_equal(template.reason, "");
	assert_int_equal(template.since[TD_CONDITION_READY].truth, TD_TRUTH_TRUE);
}

#define SIDECAR ", 'spec': {'containers': [{'name': 'ticdc'}, {'name': 'ticdc-drain'}]}}"
#define BARE ", 'spec': {'containers': [{'name': 'ticdc'}]}}"
#define MADE_WITH(mark) "{'metadata': {'annotations': {'drain.ticdc.dev/made-with': '" mark "'}}"

static void marks_tell_what_a_pod_lacks(void **state)
{
	static const struct {
		const char *rollout, *made_with, *pod;
		unsigned lacks;
	} cases[] = {
		{"AllPods", "a.b/t.i", MADE_WITH("a.b/t.i") SIDECAR, TD_LACKS_NOTHING},
		{"AllPods", "a.b/t.i", MADE_WITH("a.b/t.j") SIDECAR, TD_LACKS_IMAGE},
		{"AllPods", "a.b/t.i", MADE_WITH("a.b/u.i") SIDECAR, TD_LACKS_TEXT},
		{"AllPods", "a.b/t.i", MADE_WITH("a.b/u.j") SIDECAR, TD_LACKS_TEXT | TD_LACKS_IMAGE},
		{"AllPods", "a.b/t.i", MADE_WITH("c/t.i") SIDECAR, TD_LACKS_TEXT},
		{"AllPods", "a.b/t.i", MADE_WITH("a.b/h") SIDECAR, TD_LACKS_COMPARISON},
		{"AllPods", "a.b/t.i", "{'metadata': {}" BARE, TD_LACKS_TEXT},
		{"AllPods", "a.b/t.i", "{'metadata': {}" SIDECAR, TD_LACKS_NOTHING}, /* merged into what makes the pod */
		{"AllPods", "a.b/h", MADE_WITH("a.b/h") SIDECAR, TD_LACKS_NOTHING},  /* a template of release 0.2 */
		{"AllPods", "a.b/h", MADE_WITH("a.b/g") SIDECAR, TD_LACKS_TEXT},
		{"Remove", "a.b/t.i", MADE_WITH("a.b/t.i") SIDECAR, TD_LACKS_TEXT},
		{"Remove", "a.b/t.i", "{'metadata': {}" SIDECAR, TD_LACKS_NOTHING},
		{"Remove", "a.b/t.i", "{'metadata': {}" BARE, TD_LACKS_NOTHING},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_rollout_pod pod = read_pod(cases[i].pod);
		char text[200];
		struct td_template template;

		(void)snprintf(text, sizeof(text), "{'spec': {'rollout': '%s', 'madeWith': '%s'}}", cases[i].rollout,
			       cases[i].made_with);
		template = read_template(text);
		if (td_template_lacks(&template, &pod) != cases[i].lacks)
			fail_msg("%s %s, %s: %u", cases[i].rollout, cases[i].made_with, cases[i].pod,
				 td_template_lacks(&template, &pod));
	}
}

static void a_pod_with_all_labels_is_selected(void **state)
{
	static const struct {
		const char *wants, *has;
		bool selects;
	} cases[] = {{"'a': 'b'", "'a': 'b', 'c': 'd'", true},
		     {"'a': 'b', 'c': 'd'", "'c': 'd', 'a': 'b'", true},
		     {"'a': 'b', 'c': 'd'", "'a': 'b'", false},
		     {"'a': 'b'", "'a': 'c'", false},
		     {"'a': 'b'", "", false},
		     {"", "'a': 'b'", false}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char text[200];
		struct td_template template;
		struct td_rollout_pod pod;

		(void)snprintf(text, sizeof(text), "{'spec': {'podLabels': {%s}}}", cases[i].wants);
		template = read_template(text);
		(void)snprintf(text, sizeof(text), "{'metadata': {'labels': {%s}}}", cases[i].has);
		pod = read_pod(text);
		assert_int_equal(td_template_selects(&template, &pod), cases[i].selects);
	}
}

static void its_labels_are_compared_with_the_selector(void **state)
{
	const struct td_template template = read_template("{'spec': {'podLabels': {'a': 'b', 'c': 'd'}}}");

	(void)state;
	assert_true(td_template_has_selector(&template, "c=d,a=b"));
	assert_false(td_template_has_selector(&template, "a=b"));
	assert_false(td_template_has_selector(&template, "a=b,c=e"));
	assert_false(td_template_has_selector(&template, "a=b,c=d,e=f"));
}

static const char *since(const json_t *status, size_t i)
{
	return td_json_text(json_array_get(td_json_at(status, "status.conditions"), i), "lastTransitionTime");
}

static void a_condition_that_stays_keeps_its_time(void **state)
{
	struct td_since before[TD_CONDITION_COUNT] = {[TD_CONDITION_READY] = {TD_TRUTH_FALSE, 1000},
						      [TD_CONDITION_STALLED] = {TD_TRUTH_FALSE, 1000},
						      [TD_CONDITION_PEERS_FOUND] = {TD_TRUTH_TRUE, 1000}};
	const struct td_template_status status = {.generation = 2,
						  .pod = "ticdc-1",
						  .pod_uid = "u",
						  .reason = "Refused",
						  .message = "a budget",
						  .conditions = {[TD_CONDITION_READY] = {.truth = TD_TRUTH_FALSE},
								 [TD_CONDITION_STALLED] = {.truth = TD_TRUTH_TRUE},
								 [TD_CONDITION_PODS_FOUND] = {.truth = TD_TRUTH_FALSE,
											      .reason = "NoPods",
											      .message = "none",
											      .set = "podSelector=a=b"}}};
	json_t *patch = td_template_new_status(&status, before, 5000);
	const json_t *conditions = td_json_at(patch, "status.conditions");

	(void)state;
	assert_int_equal(json_array_size(conditions), 3); /* an open one is left out, and keeps its time all the same */
	assert_int_equal(before[TD_CONDITION_PEERS_FOUND].wall_ms, 1000);
	assert_string_equal(td_json_text(patch, "status.podUID"), "u");
	assert_string_equal(since(patch, 0), "1970-01-01T00:00:01Z");
	assert_string_equal(since(patch, 1), "1970-01-01T00:00:05Z");
	assert_string_equal(td_json_text(json_array_get(conditions, 1), "message"), "a budget");
	assert_null(td_json_at(json_array_get(conditions, 1), "set"));
	assert_string_equal(td_json_text(json_array_get(conditions, 2), "set"), "podSelector=a=b");
	json_decref(patch);
}

static void an_owner_is_known_by_several_names(void **state)
{
	static const struct {
		const char *metadata, *name;
		bool is_its;
	} cases[] = {{"'ownerReferences': [{'kind': 'StatefulSet', 'name': 'cdc-1'}]", "cdc-1", true},
		     {"'ownerReferences': [{'kind': 'StatefulSet', 'name': 'cdc-1'}]", "cdc", false},
		     {"'ownerReferences': [{'kind': 'ReplicaSet', 'name': 'cdc-5d9f'}]", "cdc", true},
		     {"'labels': {'app.kubernetes.io/instance': 'basic'}", "basic", true},
		     {"'labels': {'pingcap.com/group': 'cdc'}", "cdc", true},
		     {"'labels': {'app': 'cdc'}", "cdc", false}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char text[200];
		struct td_rollout_pod pod;

		(void)snprintf(text, sizeof(text), "{'metadata': {%s}}", cases[i].metadata);
		pod = read_pod(text);
		assert_int_equal(td_rollout_pod_is_of(&pod, cases[i].name), cases[i].is_its);
	}
}

static void a_pod_says_why_it_is_not_ready(void **state)
{
	static const struct {
		const char *status, *trouble;
	} cases[] = {
		{"'containerStatuses': [{'name': 'a', 'state': {'running': {}}}, {'name': 'b', 'state': {'waiting': "
		 "{'reason': "
		 "'ErrImagePull'}}}]",
		 "container b: ErrImagePull"},
		{"'initContainerStatuses': [{'name': 'a', 'state': {'waiting': {'reason': 'CrashLoopBackOff'}}}]",
		 "container a: CrashLoopBackOff"},
		{"'containerStatuses': [{'name': 'a', 'state': {'waiting': {'reason': 'ContainerCreating'}}}]", ""},
		{"'conditions': [{'type': 'PodScheduled', 'status': 'False', 'message': '0/3 nodes'}]", "0/3 nodes"},
		{"'conditions': [{'type': 'Ready', 'status': 'True'}], 'containerStatuses': [{'name': 'a', 'state': "
		 "{'waiting': "
		 "{'reason': 'ErrImagePull'}}}]",
		 ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char text[400];

		(void)snprintf(text, sizeof(text), "{'status': {%s}}", cases[i].status);
		assert_string_equal(read_pod(text).trouble, cases[i].trouble);
	}
}

static void commands_in_a_status_have_its_namespace(void **state)
{
	const struct td_template_status status = {.namespace_ = "db",
						  .pod = "",
						  .pod_uid = "",
						  .reason = "R",
						  .message = "a: kubectl delete pod b. Or kubectl ticdc-drain upgrade"};
	struct td_since since[TD_CONDITION_COUNT] = {0};
	json_t *patch = td_template_new_status(&status, since, 0);

	(void)state;
	assert_string_equal(td_json_text(patch, "status.message"),
			    "a: kubectl -n db delete pod b. Or kubectl ticdc-drain -n db upgrade");
	json_decref(patch);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(its_labels_are_compared_with_the_selector),
		cmocka_unit_test(commands_in_a_status_have_its_namespace),
		cmocka_unit_test(a_template_is_read),
		cmocka_unit_test(an_older_status_does_not_count),
		cmocka_unit_test(marks_tell_what_a_pod_lacks),
		cmocka_unit_test(a_pod_with_all_labels_is_selected),
		cmocka_unit_test(a_condition_that_stays_keeps_its_time),
		cmocka_unit_test(an_owner_is_known_by_several_names),
		cmocka_unit_test(a_pod_says_why_it_is_not_ready),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
