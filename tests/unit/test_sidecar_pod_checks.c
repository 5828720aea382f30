/* What people are told of a pod whose own text or state is the trouble. */
#include "sidecar/pod_checks.h"

#include "base_test.h"

#define POD(state)                                                                                                          \
	"{\"metadata\":{\"name\":\"cdc-2\"},\"spec\":{\"terminationGracePeriodSeconds\":60,\"containers\":"                 \
	"[{\"name\":\"capture\"},{\"name\":\"ticdc-drain\"}]},\"status\":{\"containerStatuses\":"                           \
	"[{\"name\":\"ticdc-drain\",\"state\":{\"running\":{}}},{\"name\":\"capture\"," state "}]}}"
#define WAITING(reason) POD("\"state\":{\"waiting\":{\"reason\":\"" reason "\"}}")

static void why_ticdc_does_not_run_is_told_once_with_the_way_out(void **state)
{
	static const char pull[] =
		"container capture does not run, its image cannot be pulled: fix the image, then kubectl delete pod cdc-2",
			  ended[] = "container capture does not run: it has ended (OOMKilled). To see why: kubectl logs "
				    "cdc-2 -c capture --previous";
	static const struct {
		const char *pod, *wanted; /* NULL: nothing */
	} cases[] = {
		{WAITING("ErrImagePull"), pull},
		{WAITING("ImagePullBackOff"), pull}, /* they come by turns */
		{WAITING("ErrImageNeverPull"), "container capture does not run (ErrImageNeverPull). The pod's Events show "
					       "why. Fix the cause, then run: kubectl delete pod cdc-2"},
		{WAITING("CreateContainerConfigError"),
		 "container capture does not run (CreateContainerConfigError). The pod's Events show why. Fix the cause, "
		 "then run: kubectl delete pod cdc-2"},
		{POD("\"state\":{\"terminated\":{\"reason\":\"OOMKilled\"}}"), ended},
		{POD("\"state\":{\"waiting\":{\"reason\":\"CrashLoopBackOff\"}},\"lastState\":{\"terminated\":{\"reason\":"
		     "\"OOMKilled\"}}"),
		 ended},
		{WAITING("ContainerCreating"), NULL},
		{WAITING("PodInitializing"), NULL},
		{POD("\"state\":{\"running\":{}}"), NULL},
		{POD("\"state\":{\"waiting\":{}}"), NULL},
		{"{}", NULL},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *pod = json_loads(cases[i].pod, 0, NULL);
		char text[TD_TEXT_MAX] = "";

		assert_non_null(pod);
		assert_int_equal(td_check_ticdc_container(pod, text), cases[i].wanted != NULL);
		assert_string_equal(text, cases[i].wanted ? cases[i].wanted : "");
		json_decref(pod);
	}
}

static void a_grace_period_that_is_too_short_for_the_reserve_is_named(void **state)
{
	json_t *pod = json_loads(WAITING(""), 0, NULL);
	char text[TD_TEXT_MAX] = "";

	(void)state;
	assert_false(td_check_grace_period(pod, 15, text));
	assert_true(td_check_grace_period(pod, 30, text));
	assert_string_equal(text, "this pod's terminationGracePeriodSeconds (60) is too short: it leaves 45 s for a drain, "
				  "and only 15 s for TiCDC's shutdown, which needs 30 s (Helm value "
				  "shutdownReserveSeconds). Set terminationGracePeriodSeconds to 120 or more");
	json_decref(pod);
}

/* Restored from a backup, or copied. Elsewhere such a hook is taken for its pod's own. */
static void a_hook_that_names_another_pod_on_the_nodes_network_is_told(void **state)
{
	static const struct {
		const char *network, *header;
		bool is_told;
	} cases[] = {
		{"true", "Pod: before/cdc-2", true},
		{"true", "Pod: shop/cdc-1", true},
		{"true", "Pod: shop/cdc-2", false},
		{"true", "Pod: shop/", false},
		{"true", "-qsSf", false},
		{"false", "Pod: before/cdc-2", false},
		{"true", "Pod: shop", true},
		{"true", "Pod: shopping/cdc-2", true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char json[500], text[TD_TEXT_MAX] = "";
		json_t *pod;

		(void)snprintf(json, sizeof(json),
			       "{\"metadata\":{\"name\":\"cdc-2\",\"namespace\":\"shop\"},\"spec\":{\"hostNetwork\":%s,"
			       "\"containers\":[{"
			       "\"lifecycle\":{\"preStop\":{\"exec\":{\"command\":[\"curl\",\"--header\",\"%s\"]}}}}]}}",
			       cases[i].network, cases[i].header);
		pod = json_loads(json, 0, NULL);
		if (td_check_hook_pod_name(pod, text) != cases[i].is_told)
			fail_msg("%s %s", cases[i].network, cases[i].header);
		assert_true(!cases[i].is_told ||
			    (strstr(text, cases[i].header + 5) && strstr(text, "kubectl delete pod cdc-2")));
		json_decref(pod);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(why_ticdc_does_not_run_is_told_once_with_the_way_out),
		cmocka_unit_test(a_grace_period_that_is_too_short_for_the_reserve_is_named),
		cmocka_unit_test(a_hook_that_names_another_pod_on_the_nodes_network_is_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
