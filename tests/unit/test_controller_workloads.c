/* How many TiCDC pods there should be, and whether a new one would come. */
#include "controller/workloads.h"

#include "base_test.h"

#define MAKER(name, replicas, labels, more)                                                                                 \
	"{\"metadata\": {\"name\": \"" name "\"}, \"spec\": {\"replicas\": " replicas                                       \
	", \"template\": {\"metadata\": {\"labels\": {" labels                                                              \
	"}}, \"spec\": {\"containers\": [{\"name\": \"ticdc\"}]}}" more "}}"
#define GROUP(name, replicas, cluster, labels)                                                                              \
	"{\"metadata\": {\"name\": \"" name "\"}, \"spec\": {\"replicas\": " replicas                                       \
	", \"cluster\": {\"name\": \"" cluster "\"}, \"template\": {\"metadata\": {\"labels\": {\"a\": \"template\"}}, "    \
	"\"spec\": {\"overlay\": {\"pod\": {\"metadata\": "                                                                 \
	"{\"labels\": {" labels "}}}}}}}}"
#define CLUSTER(name, spec) "{\"metadata\": {\"name\": \"" name "\"}, \"spec\": {" spec "}}"

/* Items for each kind, NULL: could not be read. */
static void load(json_t *lists[TD_MAKER_KIND_COUNT], const char *const items[TD_MAKER_KIND_COUNT])
{
	for (int kind = 0; kind < TD_MAKER_KIND_COUNT; kind++) {
		char text[2000];

		(void)snprintf(text, sizeof(text), "{\"items\": [%s]}", items[kind] ? items[kind] : "");
		lists[kind] = items[kind] ? json_loads(text, 0, NULL) : NULL;
		assert_int_equal(lists[kind] != NULL, items[kind] != NULL);
	}
}

static void done(json_t *lists[TD_MAKER_KIND_COUNT])
{
	for (int kind = 0; kind < TD_MAKER_KIND_COUNT; kind++)
		json_decref(lists[kind]);
}

static struct td_makers read_makers(const char *selector, const char *statefulsets, const char *deployments,
				    const char *groups, const char *clusters)
{
	json_t *lists[TD_MAKER_KIND_COUNT];
	struct td_makers makers;

	load(lists, (const char *const[]){statefulsets, deployments, groups, clusters});
	td_makers_read(&makers, lists, selector, "ticdc");
	done(lists);
	return makers;
}

#define TICDC "\"app\": \"ticdc\""

static void the_wanted_pods_are_those_of_all_makers_that_fit(void **state)
{
	static const struct {
		const char *selector, *statefulsets, *deployments, *groups;
		int64_t wanted;
	} cases[] = {
		{"app=ticdc", MAKER("a", "3", TICDC, ""), "", "", 3},
		{"app==ticdc", MAKER("a", "3", TICDC, "") ", " MAKER("b", "2", TICDC, ""), MAKER("c", "1", TICDC, ""), NULL,
		 6},
		{"app=ticdc", MAKER("a", "3", "\"app\": \"tikv\"", "") ", " MAKER("b", "2", "", ""), "", "", -1},
		{"app=ticdc,x=y", MAKER("a", "3", TICDC, "") ", " MAKER("b", "2", TICDC ", \"x\": \"y\"", ""), "", "", 2},
		{"app=ticdc",
		 MAKER("a", "3", TICDC,
		       "") ", {\"metadata\": {\"name\": \"exporter\"}, \"spec\": {\"template\": {\"metadata\": "
			   "{\"labels\": {" TICDC "}}}}}",
		 "", "", 3},					      /* TiCDC does not run in all that have the labels */
		{"app=ticdc", MAKER("a", "0", TICDC, ""), "", "", 0}, /* scaled to none, which is known */
		{"app=ticdc", MAKER("a", "null", TICDC, ""), "", "", 1},
		{"app=ticdc", MAKER("a", "\"3\"", TICDC, "") ", " MAKER("b", "2", TICDC, ""), "", "", -1},
		{"app=ticdc", MAKER("a", "-1", TICDC, ""), "", "", -1},
		{"app=ticdc", NULL, NULL, NULL, -1},
		{"app=ticdc", NULL, MAKER("a", "2", TICDC, ""), NULL, 2},
		{"app=ticdc", "", "", "", -1}, /* something makes them that is not known here */
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		int64_t wanted =
			read_makers(cases[i].selector, cases[i].statefulsets, cases[i].deployments, cases[i].groups, NULL)
				.wanted;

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
			read_makers(cases[i].selector, "", "", GROUP("cdc", "3", "basic", "\"b\": \"overlay\""), "").wanted;

		if (wanted != cases[i].wanted)
			fail_msg("%s: %lld", cases[i].selector, (long long)wanted);
	}
}

static void a_paused_cluster_makes_no_pods(void **state)
{
	static const char *const makes[] = {
		"",
		CLUSTER("basic", ""),
		CLUSTER("basic", "\"paused\": false, \"suspendAction\": {\"suspendCompute\": false}"),
		CLUSTER("other", "\"paused\": true"),
	};
	static const struct {
		const char *clusters, *says;
	} stopped[] = {
		{CLUSTER("other", "") ", " CLUSTER("basic", "\"paused\": true"),
		 "kubectl patch clusters.core.pingcap.com basic --type=merge -p '{\"spec\":{\"paused\":false}}'"},
		{CLUSTER("basic", "\"suspendAction\": {\"suspendCompute\": true}"),
		 "kubectl patch clusters.core.pingcap.com basic --type=merge -p '{\"spec\":{\"suspendAction\":null}}'"},
	};
	const char *selector = "pingcap.com/component=ticdc", *group = GROUP("cdc", "3", "basic", "");

	(void)state;
	for (size_t i = 0; i < COUNT(makes); i++)
		assert_string_equal(read_makers(selector, "", "", group, makes[i]).stopped, "");
	assert_string_equal(read_makers(selector, "", "", group, NULL).stopped, "");
	for (size_t i = 0; i < COUNT(stopped); i++) {
		struct td_makers makers = read_makers(selector, "", "", group, stopped[i].clusters);

		assert_non_null(strstr(makers.stopped, stopped[i].says));
		assert_int_equal(makers.wanted, 3);
	}
	/* Another cluster's group is none of ours. */
	assert_string_equal(read_makers("pingcap.com/cluster=mine", "", "", group, stopped[0].clusters).stopped, "");
}

/* The operator allows 37 characters. */
static void the_command_is_whole_for_the_longest_name(void **state)
{
#define LONGEST "c123456789012345678901234567890123456"
	(void)state;
	assert_non_null(
		strstr(read_makers("", "", "", GROUP("cdc", "3", LONGEST, ""), CLUSTER(LONGEST, "\"paused\": true")).stopped,
		       "false}}'"));
	assert_non_null(strstr(read_makers("", "", "", GROUP("cdc", "3", LONGEST, ""),
					   CLUSTER(LONGEST, "\"suspendAction\": {\"suspendCompute\": true}"))
				       .stopped,
			       "null}}'"));
}

static void a_successor_is_made_from_the_owners_template_of_today(void **state)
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
	json_t *lists[TD_MAKER_KIND_COUNT], *unread[TD_MAKER_KIND_COUNT] = {NULL};

	(void)state;
	load(lists, (const char *const[]){MAKER("basic-ticdc", "3", "\"is\": \"statefulset\"", "") ", " //
					  MAKER("held-back", "3", "", UPDATES "\"b\"") ", "		//
					  MAKER("up-to-date", "3", "\"is\": \"up-to-date\"", UPDATES "\"a\""),
					  MAKER("basic-ticdc", "3", "\"is\": \"deployment\"", "") ", " //
					  MAKER("paused", "3", "", ", \"paused\": true"),
					  "", ""});
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *pod = json_loads(cases[i].pod, 0, NULL);
		const json_t *found = td_makers_template(lists, pod);
		const char *label = json_string_value(
			json_object_get(json_object_get(json_object_get(found, "metadata"), "labels"), "is"));

		if (!cases[i].label ? found != NULL : !label || strcmp(label, cases[i].label) != 0)
			fail_msg("%s", cases[i].pod);
		assert_null(td_makers_template(unread, pod));
		json_decref(pod);
	}
	done(lists);
}

static void a_group_is_guessed_to_have_a_label_only_where_none_is_known_to(void **state)
{
	static const char groups[] = GROUP("a", "3", "one", "\"team\": \"a\"") ", " GROUP("b", "2", "other", "");
	struct td_makers makers = read_makers("team=a", "", "", groups, CLUSTER("other", "\"paused\": true"));

	(void)state;
	assert_int_equal(makers.wanted, 3);
	assert_string_equal(makers.stopped, "");
	assert_int_equal(read_makers("added=later", "", "", groups, "").wanted, 5);
}

static void a_single_pod_gets_a_second_one_from_what_really_makes_it(void **state)
{
	static const char of_operator[] = "{\"metadata\": {\"name\": \"basic-ticdc\", \"ownerReferences\": [{\"kind\": "
					  "\"TidbCluster\", \"name\": \"basic\"}]}, "
					  "\"spec\": {\"template\": {\"metadata\": {\"labels\": {" TICDC
					  "}}, \"spec\": {\"containers\": [{\"name\": \"ticdc\"}]}}}}";
	struct td_makers makers =
		read_makers("app=ticdc", MAKER("off", "0", TICDC, "") ", " MAKER("a", "1", TICDC, ""), "", "", "");

	(void)state;
	assert_string_equal(makers.scale, "kubectl patch statefulsets a --type=merge -p '{\"spec\":{\"replicas\":2}}'");
	makers = read_makers("app=ticdc", of_operator, "", "", "");
	assert_string_equal(makers.scale,
			    "kubectl patch tidbcluster basic --type=merge -p '{\"spec\":{\"ticdc\":{\"replicas\":2}}}'");
	makers = read_makers("pingcap.com/group=cdc", "", "", GROUP("cdc", "1", "basic", ""), "");
	assert_string_equal(makers.scale, "kubectl patch ticdcgroups cdc --type=merge -p '{\"spec\":{\"replicas\":2}}'");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_group_is_guessed_to_have_a_label_only_where_none_is_known_to),
		cmocka_unit_test(a_single_pod_gets_a_second_one_from_what_really_makes_it),
		cmocka_unit_test(the_wanted_pods_are_those_of_all_makers_that_fit),
		cmocka_unit_test(the_pods_of_a_group_have_the_operators_labels),
		cmocka_unit_test(a_paused_cluster_makes_no_pods),
		cmocka_unit_test(the_command_is_whole_for_the_longest_name),
		cmocka_unit_test(a_successor_is_made_from_the_owners_template_of_today),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
