/* What answers of the API server mean, and the value of the release that helps. */
#include "json_text.h"

#include "controller/conditions.h"

static void assert_found(const struct td_condition *found, enum td_truth truth, const char *reason, const char *says,
			 const char *set)
{
	if (found->truth != truth || strcmp(found->reason, reason) != 0 || !strstr(found->message, says) ||
	    strcmp(found->set, set) != 0)
		fail_msg("%d %s (%s): %s", (int)found->truth, found->reason, found->set, found->message);
}

static struct td_error refusal(int status, const char *text)
{
	struct td_error err = {.code = status ? TD_ERR_HTTP : TD_ERR_TIMEOUT, .http_status = status};

	(void)snprintf(err.text, sizeof(err.text), "%s", text);
	return err;
}

#define BUDGET "429 TooManyRequests: Cannot evict pod as it would violate the pod's disruption budget."

static void silence_is_no_answer(void **state)
{
	static const struct {
		int status;
		const char *text;
		bool is_silence;
	} cases[] = {
		{0, "nothing came", true},
		{500, "failed calling webhook", true},
		{503, "", true},
		{409, "", true},
		{429, "Too many requests, please try again later.", true},
		{429, BUDGET, false},
		{429, BUDGET " The disruption budget b is still being processed by the server.", true},
		{500, "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.",
		 false},
		{403, "", false},
		{422, "", false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_error err = refusal(cases[i].status, cases[i].text);

		if (td_finding_is_silence(&err) != cases[i].is_silence)
			fail_msg("%d %s", cases[i].status, cases[i].text);
	}
	assert_false(td_finding_is_silence(&(struct td_error){.code = TD_OK}));
}

static const struct td_template template = {.goal = TD_ROLLOUT_ALL_PODS, .made_with = "a/b.c", .container = "ticdc"};

static void refusals_of_a_new_pod(void **state)
{
	static const struct {
		const char *text;
		enum td_truth truth;
		const char *reason, *set;
	} cases[] = {
		{"403 Forbidden: pods \"x\" is forbidden: violates PodSecurity", TD_TRUTH_FALSE, "Refused", ""},
		{"403 Forbidden: pods is forbidden: User \"u\" cannot create resource \"pods\" in API group \"\"",
		 TD_TRUTH_FALSE, "NoRight", ""},
		{"403 Forbidden: minimum memory usage per Container is 128Mi, but request is 32Mi.", TD_TRUTH_FALSE,
		 "Refused", "resources.requests.memory=128Mi,resources.limits.memory=128Mi"},
		{"403 Forbidden: exceeded quota: q, requested: pods=1, used: pods=3, limited: pods=3", TD_TRUTH_UNKNOWN,
		 "QuotaFull", ""},
		{"403 Forbidden: exceeded quota: q, requested: pods=1, used: pods=5, limited: pods=3", TD_TRUTH_FALSE,
		 "Refused", ""},
	};
	json_t *pod = parse("{'spec': {'containers': [{'name': 'ticdc'}]}}");

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_error err = refusal(403, cases[i].text);
		struct td_condition found;

		td_find_admission(&found, &template, pod, NULL, &err);
		assert_found(&found, cases[i].truth, cases[i].reason, "", cases[i].set);
	}
	json_decref(pod);
}

static void quotas_that_the_refusal_does_not_name(void **state)
{
	static const struct {
		const char *quota;
		bool has_room;
	} cases[] = {
		{"'status': {'hard': {'pods': '3', 'services': '0'}, 'used': {'pods': '3', 'services': '1'}}", true},
		{"'status': {'hard': {'requests.memory': '3136Mi'}, 'used': {'requests.memory': '3Gi'}}", true},
		{"'status': {'hard': {'requests.memory': '3135Mi'}, 'used': {'requests.memory': '3Gi'}}", false},
		{"'status': {'hard': {'memory': '3Gi'}, 'used': {'memory': '3Gi'}}", false},
		{"'status': {'hard': {'memory': '3Gi'}, 'used': {'memory': '3Gi'}}, 'spec': {'scopes': ['Terminating']}",
		 true},
	};
	json_t *old = parse("{'spec': {'containers': [{'resources': {'requests': {'memory': '1Gi'}}}]}}");
	json_t *new = parse("{'spec': {'containers': [{'resources': {'limits': {'memory': '1Gi'}}}, {'resources': "
			    "{'requests': {'memory': '64Mi'}}}]}}");

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_condition found = {.truth = TD_TRUTH_UNKNOWN, .reason = "QuotaFull"};
		char text[256];
		json_t *quotas;

		(void)snprintf(text, sizeof(text), "{'items': [{'metadata': {'name': 'q'}, %s}]}", cases[i].quota);
		quotas = parse(text);
		td_find_quotas(&found, quotas, old, new);
		if (cases[i].has_room)
			assert_found(&found, TD_TRUTH_UNKNOWN, "QuotaFull", "", "");
		else
			assert_found(&found, TD_TRUTH_FALSE, "Refused", "memory: kubectl edit resourcequota q", "");
		json_decref(quotas);
	}
	json_decref(old);
	json_decref(new);
}

#define ANSWER(annotations, containers)                                                                                     \
	"{'metadata': {'annotations': {" annotations "}}, 'spec': {'containers': [{'name': 'ticdc'}" containers "]}}"
#define MARK(mark) "'drain.ticdc.dev/made-with': '" mark "'"
#define GOAL(goal) ", 'drain.ticdc.dev/rollout': '" goal "'"
#define SIDECAR ", {'name': 'ticdc-drain'}"

static void the_answer_is_judged(void **state)
{
	static const struct {
		enum td_rollout_goal goal;
		const char *answer;
		const char *reason;
	} cases[] = {
		{TD_ROLLOUT_ALL_PODS, ANSWER(MARK("a/b.c") GOAL("AllPods"), SIDECAR), "Admitted"},
		{TD_ROLLOUT_LOOK, ANSWER(MARK("a/b.c") GOAL("Look"), SIDECAR), "Admitted"},
		{TD_ROLLOUT_ALL_PODS, ANSWER(MARK("a/b.c") GOAL("Look"), SIDECAR), "OtherSidecar"}, /* not heard yet */
		{TD_ROLLOUT_ALL_PODS, ANSWER(MARK("a/x.c") GOAL("AllPods"), SIDECAR), "OtherSidecar"},
		{TD_ROLLOUT_ALL_PODS, ANSWER(MARK("a/b.c"), SIDECAR), "TooOld"},
		{TD_ROLLOUT_ALL_PODS, ANSWER("", ""), "NoSidecar"},
		{TD_ROLLOUT_ALL_PODS, ANSWER("", SIDECAR), "Admitted"}, /* the owner's template has it */
		{TD_ROLLOUT_REMOVE, ANSWER("", ""), "Admitted"},
		{TD_ROLLOUT_REMOVE, ANSWER(MARK("a/b.c"), SIDECAR), "TooOld"},
		{TD_ROLLOUT_REMOVE, ANSWER(MARK("a/b.c") GOAL("AllPods"), SIDECAR), "OtherSidecar"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_template its = {.goal = cases[i].goal, .made_with = "a/b.c", .container = "ticdc"};
		json_t *answer = parse(cases[i].answer);
		struct td_condition found;

		td_find_admission(&found, &its, answer, answer, NULL);
		if (strcmp(found.reason, cases[i].reason) != 0)
			fail_msg("%s: %s", cases[i].answer, found.reason);
		json_decref(answer);
	}
}

static void a_hook_that_is_replaced_is_named(void **state)
{
	json_t *pod = parse("{'spec': {'containers': [{'name': 'ticdc', 'lifecycle': {'preStop': {}}}]}}");
	json_t *answer = parse(ANSWER(MARK("a/b.c") GOAL("AllPods"), SIDECAR));
	struct td_condition found;

	(void)state;
	td_find_admission(&found, &template, pod, answer, NULL);
	assert_found(&found, TD_TRUTH_TRUE, "Admitted", "replaces the hook", "");
	td_find_admission(&found, &template, answer, answer, NULL);
	assert_null(strstr(found.message, "hook"));
	json_decref(pod);
	json_decref(answer);
}

static void a_container_of_another_name(void **state)
{
	json_t *pod = parse("{'spec': {'containers': [{'name': 'capture'}, {'name': 'log'}]}}");
	struct td_condition found;

	(void)state;
	td_find_admission(&found, &template, pod, pod, NULL);
	assert_found(&found, TD_TRUTH_FALSE, "NoContainer", "are: capture log", "ticdc.containerName=capture");
	json_decref(pod);
}

static void what_makes_the_pods(void **state)
{
	json_t *owned = parse("{'metadata': {'ownerReferences': [{'name': 'x'}]}}"), *bare = parse("{'metadata': {}}");
	struct td_condition found;

	(void)state;
	td_find_maker(&found, &(struct td_makers){.wanted = 3}, owned);
	assert_found(&found, TD_TRUTH_TRUE, "Owned", "", "");
	td_find_maker(&found, &(struct td_makers){.wanted = 3}, bare);
	assert_found(&found, TD_TRUTH_FALSE, "NoOwner", "", "");
	td_find_maker(&found, &(struct td_makers){.wanted = -1}, owned);
	assert_found(&found, TD_TRUTH_UNKNOWN, "NotKnown", "", "");
	td_find_maker(&found, &(struct td_makers){.wanted = 3, .stopped = "db is paused"}, owned);
	assert_found(&found, TD_TRUTH_FALSE, "Paused", "db is paused", "");
	json_decref(owned);
	json_decref(bare);
}

static void the_sidecars_token(void **state)
{
	static const struct {
		int status;
		enum td_truth truth;
		const char *reason, *says;
	} cases[] = {{200, TD_TRUTH_TRUE, "Authorized", ""},
		     {401, TD_TRUTH_FALSE, "NotValid", "kubectl delete secret s"},
		     {403, TD_TRUTH_FALSE, "NoRight", "release"},
		     {503, TD_TRUTH_UNKNOWN, "NotKnown", ""},
		     {0, TD_TRUTH_FALSE, "NoToken", "the Secret s"}}; /* there is none */

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_error err = refusal(cases[i].status, "");
		struct td_condition found;

		err.code = cases[i].status == 200 ? TD_OK : err.code;
		td_find_token(&found, "s", cases[i].status ? &err : NULL);
		assert_found(&found, cases[i].truth, cases[i].reason, cases[i].says, "");
	}
}

static void a_service_that_hides_new_pods(void **state)
{
	json_t *open = parse("{'metadata': {'name': 's'}, 'spec': {'publishNotReadyAddresses': true}}");
	json_t *hides = parse("{'metadata': {'name': 's'}, 'spec': {}}");
	struct td_error none = refusal(403, "no right"), ok = {.code = TD_OK};
	struct td_condition found;

	(void)state;
	td_find_peers(&found, open, &ok);
	assert_found(&found, TD_TRUTH_TRUE, "Published", "", "");
	td_find_peers(&found, hides, &ok);
	assert_found(&found, TD_TRUTH_FALSE, "Hidden", "kubectl patch service s", "");
	td_find_peers(&found, NULL, &none);
	assert_found(&found, TD_TRUTH_UNKNOWN, "NotKnown", "no right", "");
	json_decref(open);
	json_decref(hides);
}

static void the_pods(void **state)
{
	json_t *pod = parse("{'spec': {'containers': [{'name': 'ticdc', 'ports': [{'containerPort': 8301}]}]}}");
	json_t *other = parse("{'spec': {'containers': [{'name': 'capture'}]}}");
	json_t *done = parse("{'spec': {'containers': [{'name': 'ticdc', 'ports': [{'containerPort': 8301}, "
			     "{'containerPort': 9}]}" SIDECAR "]}}");
	json_t *sets = parse(
		"{'items': [{'spec': {'selector': {'matchLabels': {'x': 'y'}}, 'template': {'spec': {'containers': "
		"[{'name': 'tikv'}]}}}}, {'spec': {'selector': {'matchLabels': {'app': 'cdc', 'db': 'a'}}, 'template': "
		"{'spec': {'containers': [{'name': 'ticdc'}]}}}}]}");
	json_t *makers[TD_MAKER_KIND_COUNT] = {sets}, *no_makers[TD_MAKER_KIND_COUNT] = {NULL};
	const struct {
		int64_t count;
		const json_t *pod;
		json_t **makers;
		const char *address;
		bool is_silent;
		enum td_truth truth;
		const char *reason, *set;
	} cases[] = {
		{3, pod, makers, "127.0.0.1:8300", false, TD_TRUTH_TRUE, "Found", ""},
		{3, done, makers, "127.0.0.1:8300", false, TD_TRUTH_UNKNOWN, "OtherPort", "ticdc.port=8301"},
		{3, done, makers, "127.0.0.1:9", false, TD_TRUTH_TRUE, "Found", ""},
		{1, pod, makers, "127.0.0.1:8300", false, TD_TRUTH_FALSE, "OnlyOnePod", ""},
		{3, other, makers, "127.0.0.1:8300", false, TD_TRUTH_FALSE, "NoContainer", "ticdc.containerName=capture"},
		{3, pod, makers, "127.0.0.1:8300", true, TD_TRUTH_FALSE, "NoAnswer", "ticdc.port=8301"},
		{3, pod, makers, "127.0.0.1:8301", true, TD_TRUTH_FALSE, "NoAnswer", ""},
		{0, NULL, makers, "127.0.0.1:8300", false, TD_TRUTH_FALSE, "NoPods", "podSelector=app=cdc\\,db=a"},
		{0, NULL, no_makers, "127.0.0.1:8300", false, TD_TRUTH_FALSE, "NoPods", ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_condition found;

		td_find_pods(&found, &(struct td_pods_seen){.template = &template,
							    .selector = "app=ticdc",
							    .count = cases[i].count,
							    .there = 2,
							    .scale = "kubectl patch it",
							    .pod = cases[i].pod,
							    .makers = cases[i].makers,
							    .ticdc_address = cases[i].address,
							    .is_silent = cases[i].is_silent});
		assert_found(&found, cases[i].truth, cases[i].reason,
			     cases[i].truth == TD_TRUTH_TRUE ? "2 of 3"
			     : cases[i].count == 1	     ? "kubectl patch it"
							     : "",
			     cases[i].set);
	}
	json_decref(pod);
	json_decref(other);
	json_decref(done);
	json_decref(sets);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(silence_is_no_answer),
		cmocka_unit_test(refusals_of_a_new_pod),
		cmocka_unit_test(the_answer_is_judged),
		cmocka_unit_test(a_container_of_another_name),
		cmocka_unit_test(what_makes_the_pods),
		cmocka_unit_test(the_sidecars_token),
		cmocka_unit_test(a_service_that_hides_new_pods),
		cmocka_unit_test(the_pods),
		cmocka_unit_test(quotas_that_the_refusal_does_not_name),
		cmocka_unit_test(a_hook_that_is_replaced_is_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
