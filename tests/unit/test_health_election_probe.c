/* The search for an election's unregistered winner. ticdc-0 searches, and ticdc-1 may claim the office. */
#include "drain_cluster.h"
#include "drain_objects.h"

#include "health/election_probe.h"

#define HEALTHY(n) POD(n, "", RUNS, RUNS, READY)
#define ANY_TICDC "ticdc_owner_ownership_counter 0\n"
#define NO_WORK ANY_TICDC "ticdc_dispatcher_event_collector_registered_dispatcher_count 0\n"
#define OF_ORDERS(metric, value) metric "{changefeed=\"orders\",namespace=\"default\"} " #value "\n"
#define NO_OWNER "{'error_msg':'[CDC:ErrOwnerNotFound]owner not found','error_code':'CDC:ErrOwnerNotFound'}"
#define LISTED(pod, is_owner) "[{'id':'" pod "','is_owner':" #is_owner ",'address':'h:1'}]"

/* One server plays all pods, and tells them apart by the header Host. The other pods are classic. */
struct test {
	struct cluster cluster;
	struct {
		bool is_owner, is_classic;
		enum td_liveness liveness;
		const char *metrics;
	} claimant;
	/* The body of the list of captures: an array, or an error. */
	const char *captures;
	const char *silent_pod;
	struct td_election_probe *probe;
	int results;
	char winner[TD_NAME_MAX];
};

static void reply_status(const struct test *test, const struct peer_request *request, const char *pod)
{
	bool is_claimant = strcmp(pod, "ticdc-1") == 0;
	bool is_classic = !is_claimant || test->claimant.is_classic;
	json_t *status = json_pack("{s:s, s:b}", "id", pod, "is_owner", is_claimant && test->claimant.is_owner);

	if (!is_classic || strcmp(request->uri, "/status") != 0)
		json_object_set_new(status, "liveness", json_integer(is_claimant ? test->claimant.liveness : TD_ALIVE));
	peer_reply_json(request, 200, status);
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	const struct test *test = peer->test;
	bool wants_metrics = strcmp(request->uri, "/metrics") == 0;
	char pod[sizeof("ticdc-0")];

	(void)td_strlcpy_utf8(pod, sizeof(pod), peer_header(request, "Host"));
	if (strcmp(pod, test->silent_pod) == 0)
		return;
	peer_set_header(request, "Content-Type", wants_metrics ? "text/plain" : "application/json");
	if (wants_metrics)
		peer_reply(request, 200, test->claimant.metrics);
	else if (strstr(request->uri, "/captures"))
		peer_reply_json(request, test->captures[0] == '[' ? 200 : 500, parse(test->captures));
	else
		reply_status(test, request, pod);
}

static void on_result(const char *winner, void *userdata)
{
	struct test *test = userdata;

	test->probe = NULL;
	test->results++;
	(void)td_strlcpy_utf8(test->winner, sizeof(test->winner), winner);
}

/* Starts a round in the upgrade, which ticdc-1 has won. Each test changes that before the loop runs. */
static int set_up(void **state)
{
	static struct test test;

	test = (struct test){.claimant = {.is_owner = true, .metrics = NO_WORK}, .captures = NO_OWNER, .silent_pod = ""};
	cluster_start(&test.cluster, HEALTHY(0) "," HEALTHY(1) "," HEALTHY(2), "", NULL, NULL);
	(void)cluster_run(&test.cluster, 100);
	test.cluster.config.ticdc_server_name = (char *)"ticdc-0:8301";
	test.cluster.context.process.name = test.cluster.config.ticdc_server_name;
	test.cluster.peer.handler = on_request;
	test.cluster.peer.test = &test;
	test.probe = td_election_probe_start(&test.cluster.context, on_result, &test);
	*state = &test;
	return 0;
}

static int tear_down(void **state)
{
	struct test *test = *state;

	td_election_probe_cancel(test->probe);
	cluster_stop(&test->cluster);
	return 0;
}

static const char *winner_after(struct test *test, int64_t ms)
{
	(void)cluster_run(&test->cluster, ms);
	assert_int_equal(test->results, 1);
	return test->winner;
}

static void the_winner_is_found_once_and_waits_for_no_silent_pod(void **state)
{
	struct test *test = *state;

	test->silent_pod = "ticdc-2";
	assert_string_equal(winner_after(test, 2000), "ticdc-1");
	assert_string_equal(winner_after(test, 10000), "ticdc-1");
}

static void a_list_without_a_coordinator_shows_the_same(void **state)
{
	struct test *test = *state;

	test->captures = LISTED("ticdc-0", false);
	assert_string_equal(winner_after(test, 2000), "ticdc-1");
}

static void an_undecided_election_has_no_winner(void **state)
{
	struct test *test = *state;

	test->claimant.is_owner = false;
	assert_string_equal(winner_after(test, 2000), "");
}

static void an_ordinary_winner_gets_a_moment_to_register(void **state)
{
	struct test *test = *state;

	(void)cluster_run(&test->cluster, 500);
	test->captures = LISTED("ticdc-1", true);
	assert_string_equal(winner_after(test, 2000), "");
}

static void a_coordinator_that_resigns_during_the_round_is_no_winner(void **state)
{
	struct test *test = *state;

	(void)cluster_run(&test->cluster, 500);
	test->claimant.is_owner = false;
	assert_string_equal(winner_after(test, 2000), "");
}

static void a_classic_owner_whose_resignation_hangs_is_no_winner_even_without_tables(void **state)
{
	struct test *test = *state;

	test->claimant.is_classic = true;
	test->claimant.metrics = ANY_TICDC OF_ORDERS("ticdc_processor_num_of_tables", 0);
	assert_string_equal(winner_after(test, 2000), "");
}

static void a_coordinator_with_work_has_registered(void **state)
{
	struct test *test = *state;

	test->claimant.metrics = NO_WORK OF_ORDERS("ticdc_changefeed_maintainer_counter", 1);
	assert_string_equal(winner_after(test, 2000), "");
}

static void a_marked_coordinator_has_registered(void **state)
{
	struct test *test = *state;

	test->claimant.liveness = TD_DRAINING;
	assert_string_equal(winner_after(test, 2000), "");
}

static void unreadable_metrics_show_no_winner(void **state)
{
	struct test *test = *state;

	test->claimant.metrics = "";
	assert_string_equal(winner_after(test, 2000), "");
}

static void another_error_of_the_list_shows_no_winner(void **state)
{
	struct test *test = *state;

	test->captures = "{'error_msg':'context deadline exceeded','error_code':''}";
	assert_string_equal(winner_after(test, 2000), "");
}

static void silence_ends_the_round_without_a_winner(void **state)
{
	struct test *test = *state;

	test->silent_pod = "ticdc-1";
	assert_string_equal(winner_after(test, 4500), "");
}

static void a_cancelled_round_has_no_result(void **state)
{
	struct test *test = *state;

	(void)cluster_run(&test->cluster, 500);
	test->probe = td_election_probe_cancel(test->probe);
	(void)cluster_run(&test->cluster, 10000);
	assert_int_equal(test->results, 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_winner_is_found_once_and_waits_for_no_silent_pod),
		TEST(a_list_without_a_coordinator_shows_the_same),
		TEST(an_undecided_election_has_no_winner),
		TEST(an_ordinary_winner_gets_a_moment_to_register),
		TEST(a_coordinator_that_resigns_during_the_round_is_no_winner),
		TEST(a_classic_owner_whose_resignation_hangs_is_no_winner_even_without_tables),
		TEST(a_coordinator_with_work_has_registered),
		TEST(a_marked_coordinator_has_registered),
		TEST(unreadable_metrics_show_no_winner),
		TEST(another_error_of_the_list_shows_no_winner),
		TEST(silence_ends_the_round_without_a_winner),
		TEST(a_cancelled_round_has_no_result),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
