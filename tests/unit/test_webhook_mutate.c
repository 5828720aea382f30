/* What becomes of a pod. tests/cluster/alike.py shows that the policies do the same. */
#include "webhook/mutate.h"

#include "base/json.h"

#include "json_text.h"

#define ANNOTATIONS "metadata.annotations"
#define FORMER_GRACE "drain.ticdc.dev/former-grace-period-seconds"
#define LEFT_OUT "drain.ticdc.dev/left-out"

static const struct td_mutate_request real = {.namespace_ = "ns", .name = "p-0"};
static const struct td_mutate_request dry_run = {.namespace_ = "ns", .name = "p-0", .is_dry_run = true};

/* Returns base, with the members of changes merged into it. */
static json_t *merged(const char *base, const char *changes)
{
	json_t *object = parse(base);
	json_t *more = parse(changes);

	assert_int_equal(json_object_update_recursive(object, more), 0);
	json_decref(more);
	return object;
}

static json_t *new_pod(const char *changes)
{
	return merged("{'metadata': {'labels': {'a': 'b', 'c': 'd'}}, 'spec': {'restartPolicy': 'Always',"
		      " 'terminationGracePeriodSeconds': 30, 'containers': [{'name': 'log'}, {'name': 'ticdc'}]}}",
		      changes);
}

static json_t *new_template(const char *changes)
{
	return merged("{'metadata': {'generation': 2}, 'spec': {'podLabels': {'a': 'b'}, 'containerName': 'ticdc',"
		      " 'madeWith': 'r/1', 'hook': ['curl', '$(POD) $(POD)'], 'terminationGracePeriodSeconds': 600,"
		      " 'volumes': [{'name': 'v', 'secret': {}}], 'imagePullSecrets': [{'name': 's'}],"
		      " 'sidecar': {'name': 'ticdc-drain', 'resources': {}, 'securityContext': {}, 'livenessProbe': {}}}}",
		      changes);
}

/* Also checks that the result tells whether the pod has changed, and that a second call is idle. */
static enum td_mutation create(json_t *pod, const char *template_changes, const struct td_mutate_request *request)
{
	json_t *templates = json_pack("[o]", new_template(template_changes));
	json_t *before = json_deep_copy(pod);
	enum td_mutation mutation = td_mutate_create(pod, templates, request);
	json_t *after = json_deep_copy(pod);

	assert_int_equal(mutation == TD_MUTATION_NONE, json_equal(before, after));
	assert_int_equal(td_mutate_create(pod, templates, request), TD_MUTATION_NONE);
	assert_true(json_equal(pod, after));
	json_decref(after);
	json_decref(before);
	json_decref(templates);
	return mutation;
}

static void assert_json(const json_t *actual, const char *text)
{
	json_t *expected = parse(text);

	if (!json_equal(actual, expected))
		fail_msg("%s, and not %s", json_dumps(actual, JSON_COMPACT | JSON_ENCODE_ANY), text);
	json_decref(expected);
}

static json_t *container(const json_t *pod, const char *name)
{
	json_t *found = td_json_find_by_name(td_json_get_path(pod, "spec.containers"), name);

	return found ? found : td_json_find_by_name(td_json_get_path(pod, "spec.initContainers"), name);
}

static void new_pod_gets_what_the_template_says(void **state)
{
	json_t *pod = new_pod("{}");

	(void)state;
	assert_int_equal(create(pod, "{}", &real), TD_MUTATION_INJECTED);
	assert_json(td_json_get_path(pod, ANNOTATIONS), "{'drain.ticdc.dev/made-with': 'r/1', '" FORMER_GRACE "': '30'}");
	assert_json(td_json_get_path(pod, "spec"),
		    "{'restartPolicy': 'Always', 'terminationGracePeriodSeconds': 600, 'containers': [{'name': 'log'},"
		    " {'name': 'ticdc', 'lifecycle': {'preStop': {'exec': {'command': ['curl', 'ns/p-0 ns/p-0']}}}},"
		    " {'name': 'ticdc-drain', 'resources': {}, 'securityContext': {}, 'livenessProbe': {}}],"
		    " 'volumes': [{'name': 'v', 'secret': {}}], 'imagePullSecrets': [{'name': 's'}]}");
	json_decref(pod);
}

static void new_pod_keeps_what_it_has(void **state)
{
	json_t *pod = new_pod("{'metadata': {'annotations': {'x': 'y'}}, 'spec': {'terminationGracePeriodSeconds': 900,"
			      " 'volumes': [{'name': 'v', 'emptyDir': {}}], 'imagePullSecrets': [{'name': 't'}],"
			      " 'securityContext': {'runAsUser': 0}, 'resources': {}}}");

	(void)state;
	assert_int_equal(create(pod, "{}", &real), TD_MUTATION_INJECTED);
	assert_json(td_json_get_path(pod, ANNOTATIONS), "{'x': 'y', 'drain.ticdc.dev/made-with': 'r/1'}");
	assert_int_equal(json_integer_value(td_json_get_path(pod, "spec.terminationGracePeriodSeconds")), 900);
	assert_json(td_json_get_path(pod, "spec.volumes"), "[{'name': 'v', 'emptyDir': {}}]");
	assert_json(td_json_get_path(pod, "spec.imagePullSecrets"), "[{'name': 't'}, {'name': 's'}]");
	assert_json(container(pod, "ticdc-drain"),
		    "{'name': 'ticdc-drain', 'securityContext': {'runAsUser': 65532}, 'livenessProbe': {}}");
	json_decref(pod);
}

static void only_ticdc_servers_get_a_sidecar(void **state)
{
	static const char *const others[] = {
		"{'metadata': {'labels': {'a': 'c'}}}",
		"{'spec': {'containers': [{'name': 'cdc'}]}}",
		"{'spec': {'initContainers': [{'name': 'ticdc-drain'}]}}",
		"{'spec': {'restartPolicy': 'Never'}}",
		"{'spec': {'restartPolicy': 'OnFailure'}}",
		"{'metadata': {'annotations': {'drain.ticdc.dev/inject': 'false'}}}",
		"{'metadata': {'annotations': {'kubernetes.io/config.mirror': ''}}}",
		"{'metadata': 1, 'spec': []}",
	};
	json_t *pod = new_pod("{'metadata': {'annotations': {'drain.ticdc.dev/inject': 'False'}}}");

	(void)state;
	assert_int_equal(create(pod, "{}", &real), TD_MUTATION_INJECTED);
	json_decref(pod);
	for (size_t i = 0; i < COUNT(others); i++) {
		pod = new_pod(others[i]);
		assert_int_equal(create(pod, "{}", &real), TD_MUTATION_NONE);
		assert_int_equal(create(pod, "{}", &dry_run), TD_MUTATION_NONE);
		json_decref(pod);
	}
}

static void mode_and_mark_say_which_pods_get_it(void **state)
{
	static const struct {
		const char *template;
		const char *mode; /* that a dry run returns; NULL: it gets no sidecar */
		enum td_mutation real;
	} cases[] = {
		{"{}", "NewPods", TD_MUTATION_INJECTED},
		{"{'spec': {'rollout': 'NewPods'}}", "NewPods", TD_MUTATION_INJECTED},
		{"{'spec': {'rollout': 'AllPods'}}", "AllPods", TD_MUTATION_INJECTED},
		{"{'spec': {'rollout': 'Look'}}", "Look", TD_MUTATION_NONE},
		{"{'spec': {'rollout': 'Remove'}}", NULL, TD_MUTATION_NONE},
		{"{'spec': {'rollout': 'of a later version'}}", NULL, TD_MUTATION_NONE},
		{"{'status': {'sidecarRefusedGeneration': 2}}", "NewPods", TD_MUTATION_LEFT_OUT},
		{"{'status': {'sidecarRefusedGeneration': 1}}", "NewPods", TD_MUTATION_INJECTED},
		{"{'metadata': {'generation': null}}", "NewPods", TD_MUTATION_INJECTED},
		{"{'spec': {'rollout': 'Look'}, 'status': {'sidecarRefusedGeneration': 2}}", "Look", TD_MUTATION_NONE},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *pod = new_pod("{}");
		json_t *tried = new_pod("{}");

		assert_int_equal(create(pod, cases[i].template, &real), cases[i].real);
		assert_int_equal(container(pod, "ticdc-drain") != NULL, cases[i].real == TD_MUTATION_INJECTED);
		assert_int_equal(td_json_get_map_value(pod, ANNOTATIONS, LEFT_OUT) != NULL,
				 cases[i].real == TD_MUTATION_LEFT_OUT);
		assert_null(td_json_get_map_value(pod, ANNOTATIONS, "drain.ticdc.dev/rollout"));
		assert_int_equal(create(tried, cases[i].template, &dry_run) == TD_MUTATION_INJECTED, cases[i].mode != NULL);
		if (cases[i].mode)
			assert_string_equal(td_json_get_map_value(tried, ANNOTATIONS, "drain.ticdc.dev/rollout"),
					    cases[i].mode);
		json_decref(tried);
		json_decref(pod);
	}
}

static void pod_that_was_left_out_gets_the_sidecar_when_the_mark_is_gone(void **state)
{
	json_t *pod = new_pod("{}");

	(void)state;
	assert_int_equal(create(pod, "{'status': {'sidecarRefusedGeneration': 2}}", &real), TD_MUTATION_LEFT_OUT);
	assert_int_equal(create(pod, "{}", &real), TD_MUTATION_INJECTED);
	assert_null(td_json_get_map_value(pod, ANNOTATIONS, LEFT_OUT));
	json_decref(pod);
}

#define OPERATOR "'metadata': {'labels': {'pingcap.com/managed-by': 'tidb-operator'}}"
#define TLS_POD "'spec': {'containers': [{'name': 'ticdc', 'volumeMounts': [{'mountPath': '/var/lib/ticdc-tls'}]}]}"
#define TLS_SIDECAR "{'spec': {'sidecar': {'args': [1, '--ticdc-ca=ca.crt']}}}"
#define OF_GROUP(name)                                                                                                      \
	"{'metadata': {'name': '" name "', 'labels': {'pingcap.com/managed-by': 'tidb-operator'},"                          \
	" 'ownerReferences': [{'kind': 'TiCDCGroup', 'name': 'g'}]}}"
#define MARKED(set, admitted)                                                                                               \
	"{'status': {'sidecarRefusedGeneration': 2, 'conditions': [{'type': 'PodsFound', 'set': '" set "'},"                \
	" {'type': 'PodAdmitted', 'reason': '" admitted "'}]}}"

static void only_pods_whose_tls_differs_are_left_alone(void **state)
{
	static const struct {
		const char *pod, *template;
		enum td_mutation real, dry_run;
	} cases[] = {
		{"{" OPERATOR "}", TLS_SIDECAR, TD_MUTATION_NONE, TD_MUTATION_NONE},
		{"{" OPERATOR "," TLS_POD "}", "{}", TD_MUTATION_NONE, TD_MUTATION_NONE},
		{"{" OPERATOR "," TLS_POD "}", TLS_SIDECAR, TD_MUTATION_INJECTED, TD_MUTATION_INJECTED},
		{"{" OPERATOR "}", "{}", TD_MUTATION_INJECTED, TD_MUTATION_INJECTED},
		{"{}", TLS_SIDECAR, TD_MUTATION_INJECTED, TD_MUTATION_INJECTED},
		{"{" TLS_POD "}", "{}", TD_MUTATION_INJECTED, TD_MUTATION_INJECTED},
		{OF_GROUP("g-new"), TLS_SIDECAR, TD_MUTATION_INJECTED, TD_MUTATION_INJECTED},
		{OF_GROUP("g-0-new"), TLS_SIDECAR, TD_MUTATION_NONE, TD_MUTATION_NONE},
		{"{}", MARKED("ticdc.tls.secretName=s", "NoSidecar"), TD_MUTATION_INJECTED, TD_MUTATION_INJECTED},
		{"{" TLS_POD "}", MARKED("ticdc.tls.secretName=s", "Admitted"), TD_MUTATION_LEFT_OUT, TD_MUTATION_INJECTED},
		{"{}", MARKED("ticdc.tls.secretName=s", "Refused"), TD_MUTATION_LEFT_OUT, TD_MUTATION_INJECTED},
		{"{}", MARKED("podSelector=a=b", "Admitted"), TD_MUTATION_LEFT_OUT, TD_MUTATION_INJECTED},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *pod = new_pod(cases[i].pod);
		json_t *tried = new_pod(cases[i].pod);

		if (create(pod, cases[i].template, &real) != cases[i].real ||
		    create(tried, cases[i].template, &dry_run) != cases[i].dry_run)
			fail_msg("case %zu", i);
		json_decref(tried);
		json_decref(pod);
	}
}

static void probes_keep_the_former_grace_period(void **state)
{
	static const struct {
		int pod_s;
		const char *probe;
	} cases[] = {
		{30, "{'terminationGracePeriodSeconds': 30}"},
		{0, "{'terminationGracePeriodSeconds': 1}"},
		{599, "{'terminationGracePeriodSeconds': 599}"},
		{600, "{}"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *pod =
			new_pod("{'spec': {'initContainers': [{'name': 'native', 'startupProbe': {}}], 'containers': ["
				" {'name': 'log', 'livenessProbe': {'terminationGracePeriodSeconds': 90}},"
				" {'name': 'ticdc', 'livenessProbe': {}, 'startupProbe': {}, 'readinessProbe': {}}]}}");

		json_integer_set(td_json_get_path(pod, "spec.terminationGracePeriodSeconds"), cases[i].pod_s);
		assert_int_equal(create(pod, "{}", &real), TD_MUTATION_INJECTED);
		assert_json(td_json_get_path(container(pod, "ticdc"), "livenessProbe"), cases[i].probe);
		assert_json(td_json_get_path(container(pod, "ticdc"), "startupProbe"), cases[i].probe);
		assert_json(td_json_get_path(container(pod, "native"), "startupProbe"), cases[i].probe);
		assert_json(td_json_get_path(container(pod, "ticdc"), "readinessProbe"), "{}");
		assert_json(td_json_get_path(container(pod, "log"), "livenessProbe"),
			    "{'terminationGracePeriodSeconds': 90}");
		json_decref(pod);
	}
}

static void probe_of_a_later_injector_keeps_it_too(void **state)
{
	json_t *pod = new_pod("{}");

	(void)state;
	assert_int_equal(create(pod, "{}", &real), TD_MUTATION_INJECTED);
	json_array_append_new(td_json_get_path(pod, "spec.containers"), parse("{'name': 'proxy', 'livenessProbe': {}}"));
	assert_false(td_mutate_needs_templates(pod));
	assert_int_equal(td_mutate_create(pod, NULL, &real), TD_MUTATION_KEPT);
	assert_json(td_json_get_path(container(pod, "proxy"), "livenessProbe"), "{'terminationGracePeriodSeconds': 30}");
	json_decref(pod);
}

static void former_grace_period_that_is_no_number_is_ignored(void **state)
{
	static const char *const values[] = {"", "-1", "-0", "1s", " 1", "1000000000000000000"};

	(void)state;
	for (size_t i = 0; i < COUNT(values); i++) {
		json_t *pod = new_pod("{'metadata': {'annotations': {}}, 'spec': {'containers':"
				      " [{'name': 'ticdc', 'livenessProbe': {}}, {'name': 'ticdc-drain'}]}}");

		json_object_set_new(td_json_get_path(pod, ANNOTATIONS), FORMER_GRACE, json_string(values[i]));
		assert_int_equal(create(pod, "{}", &real), TD_MUTATION_NONE);
		json_decref(pod);
	}
}

static void update_keeps_the_immutable_fields(void **state)
{
	json_t *old = parse("{'metadata': {'annotations': {'drain.ticdc.dev/made-with': 'r/1'}}, 'spec': {"
			    " 'terminationGracePeriodSeconds': 600,"
			    " 'initContainers': [{'name': 'native', 'startupProbe': {'terminationGracePeriodSeconds': 30}}],"
			    " 'containers': [{'name': 'log', 'livenessProbe': {}}, {'name': 'ticdc',"
			    " 'livenessProbe': {'terminationGracePeriodSeconds': 30},"
			    " 'lifecycle': {'preStop': {'exec': {'command': ['a']}}}}, {'name': 'gone'}]}}");
	json_t *pod = parse("{'spec': {'terminationGracePeriodSeconds': 30,"
			    " 'initContainers': [{'name': 'native', 'startupProbe': {}}],"
			    " 'containers': [{'name': 'log', 'livenessProbe': {}}, {'name': 'ticdc', 'image': 'new',"
			    " 'livenessProbe': {}, 'lifecycle': {'postStart': {}, 'preStop': {'sleep': {}}}}]}}");

	(void)state;
	assert_int_equal(td_mutate_update(old, pod), TD_MUTATION_NONE); /* pod was not injected */
	assert_int_equal(td_mutate_update(pod, old), TD_MUTATION_KEPT);
	assert_json(pod, "{'spec': {'terminationGracePeriodSeconds': 600,"
			 " 'initContainers': [{'name': 'native', 'startupProbe': {'terminationGracePeriodSeconds': 30}}],"
			 " 'containers': [{'name': 'log', 'livenessProbe': {}}, {'name': 'ticdc', 'image': 'new',"
			 " 'livenessProbe': {'terminationGracePeriodSeconds': 30},"
			 " 'lifecycle': {'postStart': {}, 'preStop': {'exec': {'command': ['a']}}}}]}}");
	json_decref(pod);
	json_decref(old);
}

#define TICDC_WITH(members) "{'spec': {'containers': [{'name': 'ticdc', " members "}]}}"
#define OWN_HOOK(program) "'lifecycle': {'preStop': {'exec': {'command': ['" program "']}}}"
#define TIMER(script) "'metadata': {'annotations': {'drain.ticdc.dev/exit-timer': '" script "'}}"
#define PLAIN "['curl', 'ns/p-0 ns/p-0']"
#define TIMED(shell) "['" shell "', '-c', 'text', 'hook', 'curl', 'ns/p-0 ns/p-0']"

static void exit_timer_runs_in_the_shell_that_the_pod_shows(void **state)
{
	static const char timer[] = "{" TIMER("text") "}";
	static const struct {
		const char *pod, *template, *hook;
	} cases[] = {
		{TICDC_WITH("'command': ['/bin/sh', '-c', 'exec /cdc server']"), timer, TIMED("/bin/sh")},
		{TICDC_WITH("'command': ['/cdc', 'server'], " OWN_HOOK("/bin/sh")), timer, TIMED("/bin/sh")},
		{TICDC_WITH("'command': ['bash'], " OWN_HOOK("sh")), timer, TIMED("bash")},
		{TICDC_WITH("'command': ['/cdc', 'sh'], " OWN_HOOK("/flush")), timer, PLAIN},
		{TICDC_WITH("'args': ['sh']"), timer, PLAIN},
		{"{'spec': {'containers': [{'name': 'log', 'command': ['sh']}, {'name': 'ticdc'}]}}", timer, PLAIN},
		{TICDC_WITH("'command': ['sh']"), "{}", PLAIN},
		{TICDC_WITH("'command': ['sh']"), "{" TIMER("") "}", PLAIN},
		{TICDC_WITH("'command': ['sh']"), "{" TIMER("text") ", 'spec': {'terminationGracePeriodSeconds': 30}}",
		 PLAIN},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *pod = new_pod(cases[i].pod);

		assert_int_equal(create(pod, cases[i].template, &real), TD_MUTATION_INJECTED);
		assert_json(td_json_get_path(container(pod, "ticdc"), "lifecycle.preStop.exec.command"), cases[i].hook);
		json_decref(pod);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_pod_gets_what_the_template_says),
		cmocka_unit_test(new_pod_keeps_what_it_has),
		cmocka_unit_test(only_ticdc_servers_get_a_sidecar),
		cmocka_unit_test(mode_and_mark_say_which_pods_get_it),
		cmocka_unit_test(pod_that_was_left_out_gets_the_sidecar_when_the_mark_is_gone),
		cmocka_unit_test(only_pods_whose_tls_differs_are_left_alone),
		cmocka_unit_test(probes_keep_the_former_grace_period),
		cmocka_unit_test(probe_of_a_later_injector_keeps_it_too),
		cmocka_unit_test(former_grace_period_that_is_no_number_is_ignored),
		cmocka_unit_test(update_keeps_the_immutable_fields),
		cmocka_unit_test(exit_timer_runs_in_the_shell_that_the_pod_shows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
