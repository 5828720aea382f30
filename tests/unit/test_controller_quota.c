/* A quota that refuses the new pod while the old one is there: would it take it afterwards? */
#include "controller/checks/quota.h"

#include "base/error.h"
#include "json_format.h"

static bool fits(const char *refusal, const char *pod)
{
	json_t *object = json_loads(pod, 0, NULL);
	bool does_fit;

	assert_non_null(object);
	does_fit = td_quota_fits_after_delete(refusal, object);
	json_decref(object);
	return does_fit;
}

#define POD(cpu) "{\"spec\": {\"containers\": [{\"resources\": {\"limits\": {\"cpu\": \"" cpu "\"}}}]}}"
#define QUOTA(requested, used, limited) "exceeded quota: q, requested: " requested ", used: " used ", limited: " limited

static void a_new_pod_fits_when_the_old_ones_share_is_enough(void **state)
{
	static const struct {
		const char *refusal, *pod;
		bool fits;
	} cases[] = {
		{"create pods tidb/ticdc-2: 403 Forbidden: pods \"ticdc-2\" is forbidden: "
		 "exceeded quota: compute, requested: limits.cpu=1100m,pods=1, used: limits.cpu=3,pods=3, limited: "
		 "limits.cpu=3100m,pods=3",
		 POD("1"), true},
		{"exceeded quota: compute, requested: limits.cpu=1100m,pods=1, used: limits.cpu=3,pods=3, limited: "
		 "limits.cpu=3,pods=3",
		 POD("1"), false}, /* the sidecar's 100m are too much */
		{QUOTA("pods=1", "pods=3", "pods=3"), "{}", true},
		{QUOTA("count/pods=1", "count/pods=3", "count/pods=3"), "{}", true},
		{QUOTA("pods=1", "pods=4", "pods=3"), "{}", false}, /* the limit was lowered */
		{QUOTA("pods=1", "pods=0", "pods=0"), "{}", false}, /* it does not count this pod */
		{QUOTA("services=1", "services=3", "services=3"), "{}", false},
		/* Both must fit. */
		{QUOTA("limits.cpu=1,limits.memory=2Gi", "limits.cpu=1,limits.memory=1Gi", "limits.cpu=1,limits.memory=1Gi"),
		 "{\"spec\": {\"containers\": [{\"resources\": {\"limits\": {\"cpu\": \"1\", \"memory\": \"1Gi\"}}}]}}",
		 false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		if (fits(cases[i].refusal, cases[i].pod) != cases[i].fits)
			fail_msg("case %zu: %s", i, cases[i].refusal);
	}
}

static void quantities_have_many_forms(void **state)
{
	static const char *const thousand[] = {"1000",	"1e3",	"1E3",	"1k",	    "1000000m",	   "0.001M",	    "1000.0",
					       "1000.", "10e2", "1e+3", "10000e-1", "1000000000u", "1000000000000n"};
	static const char *const unreadable[] = {"", "-1000", "1000x", "1kk", "1ki", "1e", "1.0.0", "k", "."};
	char text[200];

	(void)state;
	for (size_t i = 0; i < COUNT(thousand); i++) {
		(void)snprintf(text, sizeof(text), QUOTA("limits.cpu=1000", "limits.cpu=%s", "limits.cpu=1000"),
			       thousand[i]);
		if (!fits(text, POD("1000")))
			fail_msg("%s is not 1000", thousand[i]);
		(void)snprintf(text, sizeof(text), QUOTA("limits.cpu=1000", "limits.cpu=1001", "limits.cpu=%s"),
			       thousand[i]);
		if (fits(text, POD("1000")))
			fail_msg("%s is more than 1000", thousand[i]);
	}
	for (size_t i = 0; i < COUNT(unreadable); i++) {
		(void)snprintf(text, sizeof(text), QUOTA("pods=1", "pods=1", "pods=%s"), unreadable[i]);
		if (fits(text, "{}"))
			fail_msg("%s was read", unreadable[i]);
	}
}

static void binary_units_are_no_decimal_ones(void **state)
{
	static const struct {
		const char *limit;
		bool fits;
	} cases[] = {{"128Mi", true},	{"134217728", true}, {"134217727", false},
		     {"0.125Gi", true}, {"128M", false},     {"1E", true}};
	char text[200];

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		(void)snprintf(text, sizeof(text), QUOTA("memory=128Mi", "memory=128Mi", "memory=%s"), cases[i].limit);
		if (fits(text,
			 "{\"spec\": {\"containers\": [{\"resources\": {\"requests\": {\"memory\": \"131072Ki\"}}}]}}") !=
		    cases[i].fits)
			fail_msg("%s", cases[i].limit);
	}
}

/* Each pod has 5 CPUs by Kubernetes's rules, not more and not less. */
static void a_pods_share_is_counted_as_kubernetes_does(void **state)
{
#define HAS(cpu) "{\"resources\": {\"requests\": {\"cpu\": \"" cpu "\"}}}"
#define RUNS_ON(cpu) "{\"restartPolicy\": \"Always\", \"resources\": {\"requests\": {\"cpu\": \"" cpu "\"}}}"
	static const char *const pods[] = {
		"{\"spec\": {\"containers\": [" HAS("2") ", " HAS("3") ", {}]}}",
		"{\"spec\": {\"containers\": [" HAS("5") "], \"initContainers\": [" HAS("4") ", " HAS("4") "]}}",
		"{\"spec\": {\"containers\": [" HAS("1") "], \"initContainers\": [" HAS("5") ", " HAS("4") "]}}",
		"{\"spec\": {\"containers\": [" HAS("4") "], \"initContainers\": [" RUNS_ON("1") "]}}",
		"{\"spec\": {\"containers\": [" HAS("1") "], \"initContainers\": [" RUNS_ON("1") ", " HAS("4") ", " RUNS_ON(
			"1") "]}}",
		"{\"spec\": {\"containers\": [" HAS("9") "], \"resources\": {\"requests\": {\"cpu\": \"5\"}}}}",
		"{\"spec\": {\"containers\": [" HAS("4") "], \"overhead\": {\"cpu\": \"1\"}}}",
	};

	(void)state;
	for (size_t i = 0; i < COUNT(pods); i++) {
		if (!fits(QUOTA("requests.cpu=6", "requests.cpu=10", "requests.cpu=11"), pods[i]))
			fail_msg("less than 5: %s", pods[i]);
		if (fits(QUOTA("cpu=6", "cpu=10", "cpu=10999m"), pods[i]))
			fail_msg("more than 5: %s", pods[i]);
	}
}

static void other_refusals_and_broken_ones_do_not_fit(void **state)
{
	static const char *const refusals[] = {
		"",
		"pods \"x\" is forbidden: failed quota: q: must specify limits.cpu",
		"exceeded quota: ",
		"exceeded quota: q, requested: , used: , limited: ",
		"exceeded quota: q, requested: pods=1",
		"exceeded quota: q, requested: pods=1, used: pods=1",
		"exceeded quota: q, requested: pods=1, used: pods=1, limited: cpu=1",
		"exceeded quota: q, requested: pods=1,cpu, used: pods=1, limited: pods=1",
	};

	(void)state;
	for (size_t i = 0; i < COUNT(refusals); i++) {
		if (fits(refusals[i], "{}"))
			fail_msg("%s", refusals[i]);
	}
}

/* "limits.cpu=1000m" would become 1000. */
static void a_text_that_was_cut_does_not_fit(void **state)
{
	struct td_error err;
	char name[sizeof(err.text)];

	(void)state;
	memset(name, 'n', sizeof(name));
	name[sizeof(err.text) - strlen(QUOTA("limits.cpu=2", "limits.cpu=1", "limits.cpu=1000"))] = '\0';
	td_error_set(&err, TD_ERR_HTTP,
		     "exceeded quota: %s, requested: limits.cpu=2, used: limits.cpu=1, limited: limits.cpu=1000m", name);
	assert_string_equal(err.text + strlen(err.text) - 5, "=1000");
	assert_false(fits(err.text, POD("1")));
}

static void nothing_becomes_free_if_no_pod_is_deleted(void **state)
{
	(void)state;
	assert_false(td_quota_fits_after_delete(QUOTA("pods=1", "pods=3", "pods=3"), NULL));
}

#define SCOPES(list) "'scopes': [" list "]"
#define SELECTOR(expression) "'scopeSelector': {'matchExpressions': [{'scopeName': " expression "}]}"
#define CLASS(operator) SELECTOR("'PriorityClass', 'operator': '" operator "', 'values': ['high']")
#define HIGH ", 'priorityClassName': 'high'"
#define AFFINITY(kind, when, term)                                                                                          \
	", 'affinity': {'" kind "': {'" when "DuringSchedulingIgnoredDuringExecution': [" term "]}}"

/* The quota is full, and the new pod needs 64Mi more than the old pod. */
static void a_quota_counts_the_pods_in_its_scopes(void **state)
{
	static const struct {
		const char *scopes, *pod;
		bool counts;
	} cases[] = {
		{"", "", true},
		{SCOPES("'NotTerminating'"), "", true},
		{SCOPES("'Terminating'"), "", false},
		{SCOPES("'Terminating'"), ", 'activeDeadlineSeconds': 0", true},
		{SCOPES("'BestEffort'"), "", false},
		{SCOPES("'NotBestEffort'"), "", true},
		{SCOPES("'NotBestEffort', 'Terminating'"), "", false},
		{SCOPES("'PriorityClass'"), "", false},
		{SCOPES("'PriorityClass'"), HIGH, true},
		{SCOPES("'OfALaterKubernetes'"), "", true},
		{CLASS("In"), HIGH, true},
		{CLASS("In"), ", 'priorityClassName': 'low'", false},
		{CLASS("NotIn"), HIGH, false},
		{CLASS("NotIn"), "", true},
		{CLASS("DoesNotExist"), HIGH, false},
		{CLASS("DoesNotExist"), "", true},
		{SCOPES("'Terminating'") ", " CLASS("In"), HIGH, false},
		{SELECTOR("'NotTerminating', 'operator': 'Exists'"), "", true},
		{SCOPES("'CrossNamespacePodAffinity'"), AFFINITY("podAffinity", "required", "{}"), false},
		{SCOPES("'CrossNamespacePodAffinity'"), AFFINITY("podAffinity", "required", "{'namespaces': ['a']}"), true},
		{SCOPES("'CrossNamespacePodAffinity'"),
		 AFFINITY("podAntiAffinity", "preferred", "{'podAffinityTerm': {'namespaceSelector': {}}}"), true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *quota = parse_format(
			"{'spec': {%s}, 'status': {'hard': {'memory': '3Gi'}, 'used': {'memory': '3Gi'}}}", cases[i].scopes);
		json_t *old = parse_format("{'spec': {'containers': [{'resources': {'requests': {'memory': '1Gi'}}}]%s}}",
					   cases[i].pod);
		json_t *new = parse_format("{'spec': {'containers': [{'resources': {'limits': {'memory': '1088Mi'}}}]%s}}",
					   cases[i].pod);

		if ((td_quota_exceeded_resource(quota, old, new) != NULL) != cases[i].counts)
			fail_msg("case %zu", i);
		assert_null(td_quota_exceeded_resource(quota, old, old));
		json_decref(quota);
		json_decref(old);
		json_decref(new);
	}
}

static void the_new_pod_may_be_in_other_scopes_than_its_template_shows(void **state)
{
	static const struct {
		const char *scopes, *old_pod;
	} cases[] = {
		/* The sidecar's requests end BestEffort, so the old pod frees nothing in this quota. */
		{SCOPES("'NotBestEffort'"), "'containers': [{}]"},
		/* The old pod got the cluster's default PriorityClass, and the new pod will get it, too. */
		{CLASS("In"), "'containers': [{}]" HIGH},
	};
	json_t *new = parse("{'spec': {'containers': [{}, {'resources': {'requests': {'memory': '64Mi'}}}]}}");

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *quota = parse_format(
			"{'spec': {%s}, 'status': {'hard': {'pods': '1', 'memory': '1Mi'}, 'used': {'pods': '1'}}}",
			cases[i].scopes);
		json_t *old = parse_format("{'spec': {%s}}", cases[i].old_pod);

		assert_string_equal(td_quota_exceeded_resource(quota, old, new), i == 0 ? "pods" : "memory");
		json_decref(quota);
		json_decref(old);
	}
	json_decref(new);
}

static void a_pod_that_is_stuck_terminating_has_no_share_to_free(void **state)
{
	json_t *running = json_pack("{s:{}}", "metadata");
	json_t *terminating = json_pack("{s:{s:s, s:i}}", "metadata", "deletionTimestamp", "1970-01-01T00:01:00Z",
					"deletionGracePeriodSeconds", 30);

	(void)state;
	assert_false(td_quota_is_about_to_free(running, 0));
	assert_true(td_quota_is_about_to_free(terminating, 30000));
	assert_true(td_quota_is_about_to_free(terminating, 90000));
	assert_false(td_quota_is_about_to_free(terminating, 91000));
	json_decref(running);
	json_decref(terminating);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_pod_fits_when_the_old_ones_share_is_enough),
		cmocka_unit_test(quantities_have_many_forms),
		cmocka_unit_test(binary_units_are_no_decimal_ones),
		cmocka_unit_test(a_pods_share_is_counted_as_kubernetes_does),
		cmocka_unit_test(other_refusals_and_broken_ones_do_not_fit),
		cmocka_unit_test(a_text_that_was_cut_does_not_fit),
		cmocka_unit_test(nothing_becomes_free_if_no_pod_is_deleted),
		cmocka_unit_test(a_pod_that_is_stuck_terminating_has_no_share_to_free),
		cmocka_unit_test(a_quota_counts_the_pods_in_its_scopes),
		cmocka_unit_test(the_new_pod_may_be_in_other_scopes_than_its_template_shows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
