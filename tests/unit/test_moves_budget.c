/* How the sidecars share TiCDC's connections. The local pod is ticdc-0. */
#include "drain_cluster.h"

#include "base/date.h"
#include "moves/budget.h"

#define RUNNING(name) "{'metadata':{'name':'" name "','uid':'u-" name "'}}"
#define TERMINATING(name, second)                                                                                           \
	"{'metadata':{'name':'" name "','uid':'u-" name "','deletionTimestamp':'2030-01-01T00:00:" second "Z'}}"
#define DRAIN(name, spec, status) "{'metadata':{'name':'" name "','uid':'" name "'},'spec':{" spec "},'status':{" status "}}"
#define REPORT(pod, status) DRAIN("report-" pod, "'podName':'" pod "','podUID':'u-" pod "'", status)
#define ENDED(pod, phase, tables) REPORT(pod, "'phase':'" phase "','tables':'" tables "','completionTime':'ENDTIME'")
#define LOCAL TERMINATING("ticdc-0", "10")

/* Ten changefeeds of twenty tables on three pods. One pass over a pod's 70 tables may cost 88, and a fetch 94. */
static const struct td_budget_demand small = {.family = TD_FAMILY_NATIVE,
					      .cluster = {.captures = 3, .changefeeds = 10, .tables = 200},
					      .tables = 70,
					      .urgent_tables = 35,
					      .urgent_changefeeds = 5};
#define PASS 88
#define FETCH 94

struct shares {
	struct td_budget_shares stop;
	unsigned fetch;
};

/* ENDTIME in the pattern of the DrainRequests stands for the time age_s ago. */
static struct shares shares_of(struct td_budget_demand demand, const char *pods, const char *pattern, int64_t age_s)
{
	struct cluster cluster;
	char ended[TD_TIME_TEXT_MAX];
	char drains[4096] = "";
	const char *mark;
	struct shares shares;

	td_time_format((time(NULL) - age_s) * 1000, ended);
	for (; (mark = strstr(pattern, "ENDTIME")); pattern = mark + strlen("ENDTIME"))
		(void)snprintf(drains + strlen(drains), sizeof(drains) - strlen(drains), "%.*s%s", (int)(mark - pattern),
			       pattern, ended);
	(void)snprintf(drains + strlen(drains), sizeof(drains) - strlen(drains), "%s", pattern);
	cluster_start(&cluster, pods, drains, NULL, NULL);
	while (!td_informer_at(cluster.context.pods, 0) || (drains[0] && !td_informer_at(cluster.context.drains, 0)))
		cluster_run(&cluster, 1);
	shares.stop = td_budget_for_stop(&cluster.context, &demand);
	shares.fetch = td_budget_for_fetch(&cluster.context, demand.cluster);
	cluster_stop(&cluster);
	return shares;
}

static bool lacks(struct td_budget_demand demand, const char *pods, const char *drains, int64_t age_s)
{
	return shares_of(demand, pods, drains, age_s).stop.is_lacking;
}

static void the_last_pod_of_a_quick_rolling_restart_is_drained_and_refilled(void **)
{
	static const char two[] = ENDED("a", "Drained", "70/70") "," ENDED("b", "Drained", "70/70");
	static const char three[] =
		ENDED("a", "Drained", "70/70") "," ENDED("b", "Drained", "70/70") "," ENDED("c", "Drained", "70/70");
	const struct td_budget_shares shares = shares_of(small, LOCAL, two, 10).stop;

	assert_false(shares.is_lacking);
	assert_int_equal(shares.first, 2 * PASS);
	assert_int_equal(shares.other, PASS);
	assert_int_equal(shares_of(small, RUNNING("ticdc-0"), three, 10).fetch, FETCH);
}

static void an_empty_pod_of_a_large_cluster_is_not_drained(void **)
{
	const struct td_budget_demand empty = {.family = TD_FAMILY_NATIVE,
					       .cluster = {.captures = 5, .changefeeds = 10, .tables = 3000}};

	assert_true(lacks(empty, LOCAL, "", 0));
}

static void each_earlier_stop_counts_until_its_connections_have_closed(void **)
{
	static const char drains[] =
		ENDED("a", "Drained", "70/70") "," ENDED("b", "Drained", "70/70") "," ENDED("c", "Drained", "70/70");

	assert_true(lacks(small, LOCAL, drains, 10));
	assert_false(lacks(small, LOCAL, drains, 100));
}

static void first_moves_count_only_while_their_pod_exists(void **)
{
	static const char report[] = ENDED("a", "Drained", "150/150");

	assert_true(lacks(small, LOCAL "," TERMINATING("a", "05"), report, 1));
	assert_false(lacks(small, LOCAL "," RUNNING("b"), report, 1));
}

static void a_request_and_the_report_of_its_pod_count_once(void **)
{
	static const char both[] = ENDED("a", "Drained", "150/150") "," DRAIN(
		"request", "'podName':'a'",
		"'phase':'Drained','podUID':'u-a','tables':'150/150','completionTime':'ENDTIME'");

	assert_false(lacks(small, LOCAL, both, 1));
}

static void only_pods_that_are_ahead_in_the_same_cluster_count(void **)
{
	assert_false(lacks(small, LOCAL "," TERMINATING("a", "20"), REPORT("a", "'phase':'Pending','tables':'0/300'"), 0));
	assert_true(lacks(small, LOCAL "," TERMINATING("a", "05"), REPORT("a", "'phase':'Pending','tables':'0/300'"), 0));
	assert_true(lacks(small, LOCAL "," TERMINATING("a", "20"), REPORT("a", "'phase':'Draining','tables':'0/300'"), 0));
	assert_true(lacks(small, LOCAL "," TERMINATING("a", "05"), "", 0));
	assert_false(lacks(small, LOCAL, REPORT("a", "'phase':'Draining','tables':'0/500','selector':'another'"), 0));
}

/* Each plain stop within a drain's two minutes brings another fetch. */
static void a_pod_that_restarts_again_and_again_runs_out_of_fetches(void **)
{
	char drains[4096] = ENDED("first", "Drained", "70/70");
	unsigned total = PASS;

	for (int i = 0; i < 12; i++) {
		total += shares_of(small, RUNNING("ticdc-0"), drains, 10).fetch;
		(void)snprintf(drains + strlen(drains), sizeof(drains) - strlen(drains),
			       "," DRAIN("r%d", "'podName':'ticdc-0','podUID':'old-%d'",
					 "'phase':'Undrained','tables':'0/70','completionTime':'ENDTIME'"),
			       i, i, i);
	}
	assert_int_equal(total, TD_BUDGET);
}

/* A sidecar of 0.17.0 drains any cluster, and spends 400, 133, 66, 40 or 26 by its rank. */
static void the_fetches_leave_room_for_older_sidecars(void **)
{
	const struct td_budget_demand large = {.cluster = {.captures = 5, .changefeeds = 10, .tables = 3000}};
	unsigned first = shares_of(large, RUNNING("ticdc-0"), ENDED("a", "Drained", "600/600"), 10).fetch;
	unsigned second = shares_of(large, RUNNING("ticdc-0"),
				    ENDED("a", "Drained", "600/600") "," ENDED("b", "Drained", "600/600"), 10)
				  .fetch;

	assert_in_range(400 + 133 + 66 + 40 + 26 + first + second, 0, TD_BUDGET);
}

static void a_hand_off_needs_two_rounds_and_leaves_half_of_its_connections(void **)
{
	struct td_budget_demand hand_off = {.family = TD_FAMILY_UNDRAINABLE, .urgent_tables = 70, .urgent_changefeeds = 5};
	static const char two[] = ENDED("a", "HandedOff", "70/70") "," ENDED("b", "Undrained", "0/70");

	assert_int_equal(shares_of(hand_off, LOCAL, two, 10).stop.other, TD_BUDGET - TD_SHARE_MAX);
	assert_false(lacks(hand_off, LOCAL, two, 10));
	hand_off.urgent_tables = 90;
	assert_true(lacks(hand_off, LOCAL, two, 10));
	assert_false(lacks(hand_off, LOCAL, "", 0));
}

static void a_silent_capture_counts_like_the_fullest(void **)
{
	const struct td_capture_load empty = {0}, full = {.counts = {.maintainers = 4, .dispatchers = 500}};
	struct td_probed_capture captures[] = {{.reachability = TD_PROBED_ALIVE, .load = &empty},
					       {.reachability = TD_PROBED_SILENT},
					       {.reachability = TD_PROBED_DOWN},
					       {.reachability = TD_PROBED_ALIVE, .load = &full}};
	struct td_cluster_size size;

	assert_false(td_cluster_size_find(&(struct td_survey){.captures = captures, .count = 3}, &size));
	assert_true(td_cluster_size_find(&(struct td_survey){.captures = captures, .count = 4}, &size));
	assert_int_equal(size.captures, 3);
	assert_int_equal(size.tables, 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_last_pod_of_a_quick_rolling_restart_is_drained_and_refilled),
		cmocka_unit_test(an_empty_pod_of_a_large_cluster_is_not_drained),
		cmocka_unit_test(each_earlier_stop_counts_until_its_connections_have_closed),
		cmocka_unit_test(first_moves_count_only_while_their_pod_exists),
		cmocka_unit_test(a_request_and_the_report_of_its_pod_count_once),
		cmocka_unit_test(only_pods_that_are_ahead_in_the_same_cluster_count),
		cmocka_unit_test(a_pod_that_restarts_again_and_again_runs_out_of_fetches),
		cmocka_unit_test(the_fetches_leave_room_for_older_sidecars),
		cmocka_unit_test(a_hand_off_needs_two_rounds_and_leaves_half_of_its_connections),
		cmocka_unit_test(a_silent_capture_counts_like_the_fullest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
