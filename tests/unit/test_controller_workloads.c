/* How many TiCDC pods there should be, and whether a new one would come. */
#include "controller/checks/workloads.h"

#include "base/json.h"
#include "json_format.h"

#define WORKLOAD(name, replicas, labels, more)                                                                              \
	"{\"metadata\": {\"name\": \"" name "\"}, \"spec\": {\"replicas\": " replicas                                       \
	", \"template\": {\"metadata\": {\"labels\": {" labels                                                              \
	"}}, \"spec\": {\"containers\": [{\"name\": \"ticdc\"}]}}" more "}}"
#define GROUP(name, replicas, cluster, labels)                                                                              \
	"{\"metadata\": {\"name\": \"" name "\"}, \"spec\": {\"replicas\": " replicas                                       \
	", \"cluster\": {\"name\": \"" cluster "\"}, \"template\": {\"metadata\": {\"labels\": {\"a\": \"template\"}}, "    \
	"\"spec\": {\"overlay\": {\"pod\": {\"metadata\": "                                                                 \
	"{\"labels\": {" labels "}}}}}}}}"

static json_t *new_list(enum td_workload_kind kind, const char *items, const struct td_workload_filter *filter)
{
	json_t *page = parse_format("{'items': [%s]}", items ? items : "");
	json_t *kept = items ? json_array() : NULL;

	td_workloads_keep(kept, kind, page, filter);
	json_decref(page);
	return kept;
}

/* The items of each kind. NULL: it could not be listed. */
static struct td_workload_cache load(const struct td_workload_filter *filter, const char *statefulsets,
				     const char *deployments, const char *groups)
{
	return (struct td_workload_cache){.lists = {new_list(TD_WORKLOAD_STATEFULSETS, statefulsets, filter),
						    new_list(TD_WORKLOAD_DEPLOYMENTS, deployments, filter),
						    new_list(TD_WORKLOAD_GROUPS, groups, filter)}};
}

static struct td_workloads summarize(const char *selector, const char *statefulsets, const char *deployments,
				     const char *groups)
{
	const struct td_workload_filter filter = {selector, "ticdc"};
	struct td_workload_cache cache = load(&filter, statefulsets, deployments, groups);
	struct td_workloads workloads;

	td_workloads_summarize(&workloads, &cache, &filter);
	KEEP_UNTIL_EXIT(cache);
	workloads.first = NULL;
	return workloads;
}

#define TICDC "\"app\": \"ticdc\""

static void the_wanted_pods_are_those_of_all_matching_workloads(void **state)
{
	static const struct {
		const char *selector, *statefulsets, *deployments, *groups;
		int64_t wanted;
	} cases[] = {
		{"app=ticdc", WORKLOAD("a", "3", TICDC, ""), "", "", 3},
		{"app==ticdc", WORKLOAD("a", "3", TICDC, "") ", " WORKLOAD("b", "2", TICDC, ""),
		 WORKLOAD("c", "1", TICDC, ""), NULL, 6},
		{"app=ticdc", WORKLOAD("a", "3", "\"app\": \"tikv\"", "") ", " WORKLOAD("b", "2", "", ""), "", "", -1},
		{"app=ticdc,x=y", WORKLOAD("a", "3", TICDC, "") ", " WORKLOAD("b", "2", TICDC ", \"x\": \"y\"", ""), "", "",
		 2},
		{"app=ticdc",
		 WORKLOAD("a", "3", TICDC,
			  "") ", {\"metadata\": {\"name\": \"exporter\"}, \"spec\": {\"template\": {\"metadata\": "
			      "{\"labels\": {" TICDC "}}}}}",
		 "", "", 3},						 /* TiCDC does not run in all that have the labels */
		{"app=ticdc", WORKLOAD("a", "0", TICDC, ""), "", "", 0}, /* scaled to none, which is known */
		{"app=ticdc", WORKLOAD("a", "null", TICDC, ""), "", "", 1},
		{"app=ticdc", WORKLOAD("a", "\"3\"", TICDC, "") ", " WORKLOAD("b", "2", TICDC, ""), "", "", -1},
		{"app=ticdc", WORKLOAD("a", "-1", TICDC, ""), "", "", -1},
		{"app=ticdc", NULL, NULL, NULL, -1},
		{"app=ticdc", NULL, WORKLOAD("a", "2", TICDC, ""), NULL, 2},
		{"app=ticdc", "", "", "", -1}, /* something makes them that is not known here */
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		int64_t wanted =
			summarize(cases[i].selector, cases[i].statefulsets, cases[i].deployments, cases[i].groups).replicas;

		if (wanted != cases[i].wanted)
			fail_msg("case %zu: %lld", i, (long long)wanted);
	}
}

static void the_pods_of_a_group_have_the_operators_labels(void **state)
{
	static const struct {
		const char *selector;
		int64_t wanted;
	} cases[] = {
		{"pingcap.com/component=ticdc,pingcap.com/cluster=basic", 3},
		{"pingcap.com/component=ticdc,pingcap.com/cluster=other", -1},
		{"pingcap.com/component=tikv", -1},
		{"pingcap.com/group=cdc", 3},
		{"pingcap.com/group=basic", -1},
		{"pingcap.com/managed-by=tidb-operator,app.kubernetes.io/managed-by=tidb-operator", 3},
		{"app.kubernetes.io/name=tidb-cluster,app.kubernetes.io/component=ticdc,app.kubernetes.io/instance=basic",
		 3},
		{"app.kubernetes.io/instance=cdc", -1},
		{"tidb.pingcap.com/cluster-id=7", 3}, /* not known before there is a pod */
		{"a=template", 3},		      /* does not reach the pods, but others may set it */
		{"b=overlay", 3},
		{"b=other", -1},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		int64_t wanted =
			summarize(cases[i].selector, "", "", GROUP("cdc", "3", "basic", "\"b\": \"overlay\"")).replicas;

		if (wanted != cases[i].wanted)
			fail_msg("%s: %lld", cases[i].selector, (long long)wanted);
	}
}

static void the_longest_min_ready_seconds_counts(void **state)
{
	(void)state;
	assert_int_equal(summarize("app=ticdc",
				   WORKLOAD("a", "3", TICDC, ", 'minReadySeconds': 120") ", " WORKLOAD(
					   "other", "3", "", ", 'minReadySeconds': 900"),
				   WORKLOAD("b", "1", TICDC, ", 'minReadySeconds': 30"), "")
				 .min_ready_s,
			 120);
}

static void other_workloads_are_not_kept(void **state)
{
	const struct td_workload_filter filter = {"app=ticdc", "ticdc"};
	json_t *others = parse("{'items': [{'spec': {}}, " WORKLOAD("other", "1", "'app': 'cdc'",
								    ", 'selector': {'matchLabels': {'app': 'cdc'}}") "]}");
	json_t *own = parse("{'items': [" WORKLOAD("own", "2", TICDC, "") "]}");
	struct td_workload_cache cache = {.lists = {json_array()}};

	(void)state;
	for (int page = 0; page < 100; page++)
		td_workloads_keep(cache.lists[0], TD_WORKLOAD_STATEFULSETS, page == 50 ? own : others, &filter);
	assert_int_equal(json_array_size(cache.lists[0]), 2);
	assert_string_equal(td_json_get_string(td_workloads_suggest_labels(&cache, "ticdc"), "app"), "cdc");
	KEEP_UNTIL_EXIT(cache);
	json_decref(others);
	json_decref(own);
}

static void the_cluster_is_known_while_the_pods_are_missing(void **state)
{
	const struct td_workload_filter filter = {"pingcap.com/group=b", "ticdc"};
	struct td_workload_cache cache =
		load(&filter, "", "", GROUP("a", "3", "other", "") ", " GROUP("b", "2", "basic", ""));
	json_t *pod = parse("{'metadata': {'labels': {'pingcap.com/cluster': 'of-the-pod'}}}");

	(void)state;
	assert_string_equal(td_workloads_cluster_name(&cache, &filter, NULL), "basic");
	assert_string_equal(td_workloads_cluster_name(&cache, &filter, pod), "of-the-pod");
	KEEP_UNTIL_EXIT(cache);
	json_decref(pod);
}

static void a_replacement_is_made_from_the_owners_current_template(void **state)
{
#define UPDATES                                                                                                             \
	", \"updateStrategy\": {\"rollingUpdate\": {\"partition\": 2}}}, \"status\": {\"currentRevision\": \"a\", "         \
	"\"updateRevision\": "
#define OWNED(api, kind, name)                                                                                              \
	"{\"metadata\": {\"name\": \"basic-ticdc-1\", \"ownerReferences\": [{\"apiVersion\": \"" api                        \
	"\", \"kind\": \"" kind "\", \"name\": \"" name "\"}]}}"
	static const struct {
		const char *pod, *label; /* of the template; NULL: none */
	} cases[] = {
		{OWNED("apps/v1", "StatefulSet", "basic-ticdc"), "statefulset"},
		{OWNED("apps/v1", "StatefulSet", "basic"), NULL},
		{OWNED("apps.pingcap.com/v1", "StatefulSet", "basic-ticdc"), NULL},
		{OWNED("apps/v1", "StatefulSet", "held-back"), NULL},
		{OWNED("apps/v1", "StatefulSet", "up-to-date"), "up-to-date"},
		{OWNED("apps/v1", "ReplicaSet", "basic-ticdc-5d4f8c7b9"), "deployment"},
		{OWNED("apps/v1", "ReplicaSet", "basic-ticdc"), NULL},
		{OWNED("apps/v1", "ReplicaSet", "paused-5d4f8c7b9"), NULL},
		{OWNED("core.pingcap.com/v1alpha1", "TiCDC", "cdc-x1"), NULL},
		{"{\"metadata\": {\"name\": \"bare\"}}", NULL},
	};
	const struct td_workload_filter filter = {"", "ticdc"};
	const struct td_workload_cache unread = {0};
	struct td_workload_cache cache;

	(void)state;
	cache = load(&filter,
		     WORKLOAD("basic-ticdc", "3", "\"is\": \"statefulset\"", "") ", " //
		     WORKLOAD("held-back", "3", "", UPDATES "\"b\"") ", "	      //
		     WORKLOAD("up-to-date", "3", "\"is\": \"up-to-date\"", UPDATES "\"a\""),
		     WORKLOAD("basic-ticdc", "3", "\"is\": \"deployment\"", "") ", " //
		     WORKLOAD("paused", "3", "", ", \"paused\": true"),
		     "");
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *pod = json_loads(cases[i].pod, 0, NULL);
		const json_t *found = td_json_get_path(td_workloads_owner(&cache, pod), "spec.template");
		const char *label = td_json_get_string(found, "metadata.labels.is");

		if (!cases[i].label ? found != NULL : !label || strcmp(label, cases[i].label) != 0)
			fail_msg("%s", cases[i].pod);
		assert_null(td_workloads_owner(&unread, pod));
		json_decref(pod);
	}
	KEEP_UNTIL_EXIT(cache);
}

static void a_group_is_guessed_to_have_a_label_only_where_none_is_known_to(void **state)
{
	static const char groups[] = GROUP("a", "3", "one", "\"team\": \"a\"") ", " GROUP("b", "2", "other", "");

	(void)state;
	assert_int_equal(summarize("team=a", "", "", groups).replicas, 3);
	assert_int_equal(summarize("added=later", "", "", groups).replicas, 5);
}

static void a_workload_that_opts_out_is_the_last_choice(void **state)
{
	static const char statefulsets[] =
		"{'metadata': {'name': 'a'}, 'spec': {'template': {'metadata': {'labels': {" TICDC "}, "
		"'annotations': {'" TD_INJECT "': 'false'}}, 'spec': {'containers': [{'name': 'ticdc'}]}}}}";
	const struct td_workload_filter filter = {"app=ticdc", "ticdc"};
	struct td_workload_cache cache = load(&filter, statefulsets, WORKLOAD("b", "2", TICDC, ""), "");
	struct td_workloads workloads;

	(void)state;
	td_workloads_summarize(&workloads, &cache, &filter);
	assert_int_equal(workloads.replicas, 3);
	assert_string_equal(td_json_get_string(workloads.first, "metadata.name"), "b");
	KEEP_UNTIL_EXIT(cache);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_wanted_pods_are_those_of_all_matching_workloads),
		cmocka_unit_test(the_pods_of_a_group_have_the_operators_labels),
		cmocka_unit_test(the_longest_min_ready_seconds_counts),
		cmocka_unit_test(other_workloads_are_not_kept),
		cmocka_unit_test(the_cluster_is_known_while_the_pods_are_missing),
		cmocka_unit_test(a_replacement_is_made_from_the_owners_current_template),
		cmocka_unit_test(a_group_is_guessed_to_have_a_label_only_where_none_is_known_to),
		cmocka_unit_test(a_workload_that_opts_out_is_the_last_choice),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
