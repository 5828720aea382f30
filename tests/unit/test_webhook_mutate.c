/* What becomes of a pod, in few words: that it is the same as by the policies, tests/cluster/alike.py says, on a real API server. */
#include "webhook/mutate.h"

#include "base_test.h"

#define TEXT                                                                                                                \
	"{'spec': {'podLabels': {'a': 'b'}, 'containerName': 'ticdc', 'madeWith': 'r/1', 'hook': ['curl', 'Pod: $(POD) "    \
	"$(POD)'],"                                                                                                         \
	" 'terminationGracePeriodSeconds': 600, 'volumes': [{'name': 'v', 'secret': {}}], 'imagePullSecrets': [{'name': "   \
	"'s'}],"                                                                                                            \
	" 'sidecar': {'name': 'ticdc-drain', 'resources': {}, 'securityContext': {'runAsNonRoot': true}}}}"
#define POD(metadata, spec)                                                                                                 \
	"{'metadata': {'labels': {'a': 'b', 'c': 'd'}" metadata                                                             \
	"}, 'spec': {'containers': [{'name': 'log'}, {'name': 'ticdc'}]" spec "}}"
#define ADDED "'lifecycle': {'preStop': {'exec': {'command': ['curl', 'Pod: ns/p-0 ns/p-0']}}}}, {'name': 'ticdc-drain', "

static json_t *parse(const char *text)
{
	char *copy = strdup(text);
	json_t *json;

	for (char *c = copy; *c; c++)
		*c = *c == '\'' ? '"' : *c;
	json = json_loads(copy, 0, NULL);
	if (!json)
		fail_msg("no JSON: %s", copy);
	free(copy);
	return json;
}

static void check(json_t *is, const char *wanted)
{
	json_t *should = parse(wanted);

	if (!json_equal(is, should))
		fail_msg("%s", json_dumps(is, JSON_COMPACT));
	json_decref(should);
	json_decref(is);
}

static void new_pod_gets_what_the_template_says(void **state)
{
	static const struct {
		const char *pod, *becomes;
	} cases[] = {
		{POD("", ", 'terminationGracePeriodSeconds': 30"),
		 "{'metadata': {'labels': {'a': 'b', 'c': 'd'}, 'annotations': {'drain.ticdc.dev/made-with': 'r/1'}}, "
		 "'spec': {'containers':"
		 " [{'name': 'log'}, {'name': 'ticdc', " ADDED
		 "'resources': {}, 'securityContext': {'runAsNonRoot': true}}],"
		 " 'terminationGracePeriodSeconds': 600, 'volumes': [{'name': 'v', 'secret': {}}], 'imagePullSecrets': "
		 "[{'name': 's'}]}}"},
		{POD(", 'annotations': {'x': 'y'}",
		     ", 'terminationGracePeriodSeconds': 900, 'volumes': [{'name': 'v', 'emptyDir': {}}],"
		     " 'imagePullSecrets': [{'name': 't'}], 'securityContext': {'runAsUser': 0}, 'resources': {}"),
		 "{'metadata': {'labels': {'a': 'b', 'c': 'd'}, 'annotations': {'x': 'y', 'drain.ticdc.dev/made-with': "
		 "'r/1'}}, 'spec':"
		 " {'containers': [{'name': 'log'}, {'name': 'ticdc', " ADDED
		 "'securityContext': {'runAsNonRoot': true, 'runAsUser': 65532}}],"
		 " 'terminationGracePeriodSeconds': 900, 'volumes': [{'name': 'v', 'emptyDir': {}}], 'imagePullSecrets': "
		 "[{'name': 't'},"
		 " {'name': 's'}], 'securityContext': {'runAsUser': 0}, 'resources': {}}}"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *pod = parse(cases[i].pod), *templates = parse("[" TEXT "]");

		td_injection_add(pod, td_injection_find(templates, pod, false), false, "ns", "p-0");
		assert_null(td_injection_find(templates, pod,
					      false)); /* the policies of a newer Kubernetes may have been first */
		check(pod, cases[i].becomes);
		json_decref(templates);
	}
}

static void other_pods_stay_as_they_are(void **state)
{
	static const char *const pods[] = {
		"{}",
		"{'metadata': {'labels': {'a': 'c'}}, 'spec': {'containers': [{'name': 'ticdc'}]}}",
		"{'metadata': {'labels': {'a': 'b'}}, 'spec': {'containers': [{'name': 'cdc'}]}}",
		POD("", ", 'initContainers': [{'name': 'ticdc-drain'}]"),
	};

	(void)state;
	for (size_t i = 0; i < COUNT(pods); i++) {
		json_t *pod = parse(pods[i]), *templates = parse("[" TEXT "]");

		assert_null(td_injection_find(templates, pod, true));
		json_decref(templates);
		json_decref(pod);
	}
}

static void rollout_says_which_pods_get_it(void **state)
{
	static const struct {
		const char *rollout, *said; /* by a dry run; NULL: it gets no sidecar */
		bool is_real;		    /* a pod that is made gets one */
	} cases[] = {
		{"", "NewPods", true},
		{"'rollout': 'NewPods',", "NewPods", true},
		{"'rollout': 'AllPods',", "AllPods", true},
		{"'rollout': 'Look',", "Look", false},
		{"'rollout': 'Remove',", NULL, false},
		{"'rollout': 'of a later version',", NULL, false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *templates, *pod;
		char text[512];

		(void)snprintf(text, sizeof(text),
			       "[{'spec': {%s 'podLabels': {'a': 'b'}, 'containerName': 'ticdc', 'sidecar': {}}}]",
			       cases[i].rollout);
		templates = parse(text);
		for (int is_dry_run = 0; is_dry_run < 2; is_dry_run++) {
			const json_t *found;

			pod = parse(POD("", ""));
			found = td_injection_find(templates, pod, is_dry_run);
			assert_int_equal(found != NULL, is_dry_run ? cases[i].said != NULL : cases[i].is_real);
			if (found) {
				const json_t *said;

				td_injection_add(pod, found, is_dry_run, "ns", "p-0");
				said = json_object_get(json_object_get(json_object_get(pod, "metadata"), "annotations"),
						       "drain.ticdc.dev/rollout");
				if (is_dry_run)
					assert_string_equal(json_string_value(said), cases[i].said);
				else
					assert_null(said);
			}
			json_decref(pod);
		}
		json_decref(templates);
	}
}

static void what_is_fixed_in_a_pod_stays(void **state)
{
	json_t *old = parse("{'metadata': {'annotations': {'drain.ticdc.dev/made-with': 'r/1'}}, 'spec': "
			    "{'terminationGracePeriodSeconds': 600,"
			    " 'containers': [{'name': 'ticdc', 'lifecycle': {'preStop': {'exec': {'command': ['a']}}}}, "
			    "{'name': 'gone'}]}}");
	json_t *pod =
		parse("{'spec': {'terminationGracePeriodSeconds': 30, 'containers': [{'name': 'log'},"
		      " {'name': 'ticdc', 'image': 'new', 'lifecycle': {'postStart': {}, 'preStop': {'sleep': {}}}}]}}");

	(void)state;
	assert_false(td_injection_keep(old, pod)); /* that one has no sidecar */
	assert_true(td_injection_keep(pod, old));
	check(pod, "{'spec': {'terminationGracePeriodSeconds': 600, 'containers': [{'name': 'log'}, {'name': 'ticdc', "
		   "'image': 'new',"
		   " 'lifecycle': {'postStart': {}, 'preStop': {'exec': {'command': ['a']}}}}]}}");
	json_decref(old);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_pod_gets_what_the_template_says),
		cmocka_unit_test(other_pods_stay_as_they_are),
		cmocka_unit_test(rollout_says_which_pods_get_it),
		cmocka_unit_test(what_is_fixed_in_a_pod_stays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
