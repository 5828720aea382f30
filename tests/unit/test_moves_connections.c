/* How the sidecars share TiCDC's connections, and when a spent connection is free again. */
#include "drain_cluster.h"

#include "base/date.h"
#include "moves/connections.h"

#define RUNNING(name) "{'metadata':{'name':'" name "','uid':'u-" name "'}}"
#define TERMINATING(name, second)                                                                                           \
	"{'metadata':{'name':'" name "','uid':'u-" name "','deletionTimestamp':'2030-01-01T00:00:" second "Z'}}"
#define DRAIN(name, spec, status) "{'metadata':{'name':'" name "','uid':'" name "'},'spec':{" spec "},'status':{" status "}}"
#define ENDED(name, pod) DRAIN(name, "'podName':'" pod "','podUID':'u'", "'phase':'Drained','completionTime':'ENDTIME'")

/* ENDTIME in the pattern of the DrainRequests stands for the time age_s ago. */
static unsigned share_of(const char *pods, const char *pattern, int64_t age_s)
{
	struct cluster cluster;
	char ended[TD_TIME_TEXT_MAX];
	char drains[2048] = "";
	const char *mark;
	unsigned share;

	td_time_format((time(NULL) - age_s) * 1000, ended);
	for (; (mark = strstr(pattern, "ENDTIME")); pattern = mark + strlen("ENDTIME"))
		(void)snprintf(drains + strlen(drains), sizeof(drains) - strlen(drains), "%.*s%s", (int)(mark - pattern),
			       pattern, ended);
	(void)snprintf(drains + strlen(drains), sizeof(drains) - strlen(drains), "%s", pattern);
	cluster_start(&cluster, pods, drains, NULL, NULL);
	while (!td_informer_at(cluster.context.pods, 0) || (drains[0] && !td_informer_at(cluster.context.drains, 0)))
		cluster_run(&cluster, 1);
	share = td_connections_share(&cluster.context);
	cluster_stop(&cluster);
	return share;
}

static void pods_that_stop_together_get_shares_in_their_order(void **state)
{
	(void)state;
	assert_int_equal(share_of(TERMINATING("ticdc-0", "10") "," TERMINATING("a", "20") "," RUNNING("b"), "", 0), 400);
	assert_int_equal(share_of(TERMINATING("ticdc-0", "10") "," TERMINATING("a", "05") "," RUNNING("b"), "", 0), 133);
	assert_int_equal(share_of(RUNNING("ticdc-0") "," TERMINATING("a", "20") "," TERMINATING("b", "30"), "", 0), 66);
}

static void a_stopped_pod_counts_once_until_its_connections_have_closed(void **state)
{
	static const char drains[] = ENDED("first", "a") "," ENDED("second", "a") "," ENDED("third", "b");

	(void)state;
	assert_int_equal(share_of(TERMINATING("ticdc-0", "10"), drains, 10), 66);
	assert_int_equal(share_of(TERMINATING("ticdc-0", "10"), drains, 100), 400);
}

static void only_the_requested_drain_of_another_pod_counts(void **state)
{
	(void)state;
	assert_int_equal(share_of(RUNNING("ticdc-0"), DRAIN("d", "'podName':'a'", "'phase':'Draining'"), 0), 133);
	assert_int_equal(share_of(RUNNING("ticdc-0"), DRAIN("d", "'podName':'ticdc-0'", "'phase':'Draining'"), 0), 400);
	assert_int_equal(
		share_of(RUNNING("ticdc-0"), DRAIN("d", "'podName':'a'", "'phase':'Draining','selector':'another'"), 0),
		400);
}

static void a_connection_is_free_again_after_95_s(void **state)
{
	struct td_connections connections = {.share = 400};

	(void)state;
	td_connections_spend(&connections, 300, 1000);
	td_connections_spend(&connections, 60, 50000);
	assert_int_equal(td_connections_left(&connections, 95999), 40);
	assert_int_equal(td_connections_left(&connections, 96000), 340);
	td_connections_spend(&connections, 1, 96000);
	assert_int_equal(td_connections_left(&connections, 96000), 339);
	connections.share = 33;
	assert_int_equal(td_connections_left(&connections, 96000), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pods_that_stop_together_get_shares_in_their_order),
		cmocka_unit_test(a_stopped_pod_counts_once_until_its_connections_have_closed),
		cmocka_unit_test(only_the_requested_drain_of_another_pod_counts),
		cmocka_unit_test(a_connection_is_free_again_after_95_s),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
