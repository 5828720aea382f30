/* How the controller stops a pod: the grace period that it leaves, and the Event that gives the cause. */
#include "kube_peer.h"

#include "controller/actions.h"
#include "controller/plan/stops.h"

/* The restart of ticdc-0 is due, and TiCDC has begun its drain. */
struct test {
	struct peer peer;
	struct td_context context;
	struct td_queue queue;
	struct td_observer observer;
	struct td_pod_snapshot pods[2];
	bool refuses;
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	const struct test *test = peer->test;

	if (test->refuses)
		peer_refuse(request, 403, "Forbidden", "no rights");
	else
		peer_reply(request, 200, "{}");
}

static void ignore_reconcile(struct td_clock *clock, void *userdata)
{
	(void)clock;
	(void)userdata;
}

static int set_up(void **state)
{
	static const struct td_config config = {.pod_name = (char *)"controller"};
	static struct test test;

	test = (struct test){.observer.snapshot = {.pods = test.pods, .count = 2}};
	test.observer.snapshot.replaced_pod = "";
	test.pods[0] = (struct td_pod_snapshot){
		.name = "ticdc-0",
		.uid = "u-0",
		.process = TD_PROCESS_DRAINED,
		.is_taken_out = true,
		.restart = {.is_kept = true, .is_closed = true},
	};
	test.pods[1] = (struct td_pod_snapshot){.name = "ticdc-1", .uid = "u-1", .process = TD_PROCESS_ALIVE};
	peer_start(&test.peer, on_request, &test);
	test.context = (struct td_context){.config = &config,
					   .loop = test.peer.loop,
					   .kube = test.peer.client,
					   .events = peer_event_sender(&test.peer),
					   .namespace_ = "ns",
					   .pod_name = "controller",
					   .pod_uid = "u"};
	td_queue_init(&test.queue, &test.context, ignore_reconcile, NULL);
	test.observer.prechecks = td_prechecks_new(&test.queue, NULL, "");
	*state = &test;
	return 0;
}

static int tear_down(void **state)
{
	struct test *test = *state;

	KEEP_UNTIL_EXIT(test->observer.prechecks);
	KEEP_UNTIL_EXIT(test->queue);
	peer_stop(&test->peer);
	return 0;
}

static bool has_sent(const struct test *test, const char *text)
{
	return strstr(td_buf_str(&test->peer.log), text);
}

static void stop_pod(struct test *test, enum td_action action)
{
	struct td_actions actions = {.queue = &test->queue, .observer = &test->observer};

	test->pods[0].stop_cause = td_stop_find_cause(&test->observer.snapshot, &test->pods[0]);
	td_buf_clear(&test->peer.log);
	td_actions_start(&actions, NULL, &(struct td_plan){.action = action, .pod = &test->pods[0]});
	peer_run_for(&test->peer, 2000);
	assert_true(has_sent(test, "/pods/ticdc-0"));
}

static bool cuts_grace_period(struct test *test)
{
	stop_pod(test, TD_ACTION_EVICT);
	return has_sent(test, "gracePeriodSeconds");
}

static void make_maintainer_stuck(struct td_pod_snapshot *pod)
{
	pod->maintainers = TD_MAINTAINER_STUCK;
	pod->stuck_changefeed = "default/orders";
}

static void assert_event(struct test *test, enum td_action action, const char *reason, const char *cause)
{
	stop_pod(test, action);
	if (!has_sent(test, reason) || !has_sent(test, cause))
		fail_msg("%s", td_buf_str(&test->peer.log));
}

static void an_ordinary_eviction_has_its_grace_period_and_no_event(void **state)
{
	assert_false(cuts_grace_period(*state));
	assert_false(has_sent(*state, "/events"));
}

static void a_stuck_maintainer_is_named(void **state)
{
	struct test *test = *state;

	make_maintainer_stuck(&test->pods[0]);
	assert_event(test, TD_ACTION_EVICT, "RestartedForStall", "changefeed default/orders is stuck");
	assert_event(test, TD_ACTION_DELETE_POD, "BudgetBypassed", "changefeed default/orders is stuck");
}

static void an_empty_pod_that_bypasses_a_budget_gives_its_cause(void **state)
{
	assert_event(*state, TD_ACTION_DELETE_POD, "BudgetBypassed", "a terminating pod needs its restart");
}

static void a_hung_resignation_is_named(void **state)
{
	struct test *test = *state;

	test->pods[0].process = TD_PROCESS_ALIVE;
	test->pods[0].stays_in_office = true;
	assert_event(test, TD_ACTION_EVICT, "RestartedForStall", "TiCDC has no coordinator");
}

static void a_hung_resignation_keeps_its_grace_period_beside_a_terminating_pod(void **state)
{
	struct test *test = *state;

	test->pods[0].process = TD_PROCESS_ALIVE;
	test->pods[0].stays_in_office = true;
	assert_true(cuts_grace_period(test));
	test->pods[1].terminating = true;
	assert_false(cuts_grace_period(test));
}

static void a_pod_that_holds_another_keeps_its_grace_period(void **state)
{
	struct test *test = *state;

	test->pods[0].is_awaited = true;
	test->pods[0].has_stalled_tables = true;
	assert_event(test, TD_ACTION_DELETE_POD, "BudgetBypassed", "a terminating pod waits for it");
	assert_false(has_sent(test, "gracePeriodSeconds"));
	make_maintainer_stuck(&test->pods[0]);
	assert_false(cuts_grace_period(test));
}

static void a_blocked_restart_keeps_its_grace_period(void **state)
{
	struct test *test = *state;

	test->pods[0].restart.is_blocked = true;
	assert_event(test, TD_ACTION_EVICT, "RestartedForStall", "its preStop hook takes over");
	assert_false(has_sent(test, "gracePeriodSeconds"));
}

static void a_refused_stop_gets_no_event(void **state)
{
	struct test *test = *state;

	make_maintainer_stuck(&test->pods[0]);
	test->refuses = true;
	stop_pod(test, TD_ACTION_DELETE_POD);
	assert_false(has_sent(test, "/events"));
}

static void a_stuck_maintainer_has_time_to_outlast_an_unfinished_drain(void **state)
{
	struct test *test = *state;

	make_maintainer_stuck(&test->pods[0]);
	assert_true(cuts_grace_period(test));
	test->pods[1].process = TD_PROCESS_DRAINED;
	assert_false(cuts_grace_period(test));
	test->pods[1].drain.phase = TD_DRAIN_DONE;
	assert_true(cuts_grace_period(test));
}

/* A TiCDC whose port is closed gives no capture ID, so it never counts as listed. */
static void a_stuck_maintainer_has_time_to_outlast_an_exiting_ticdc(void **state)
{
	struct test *test = *state;

	make_maintainer_stuck(&test->pods[0]);
	test->pods[1].terminating = true;
	assert_true(cuts_grace_period(test));
	test->pods[1].process = TD_PROCESS_ABSENT;
	assert_false(cuts_grace_period(test));
	test->pods[1].ticdc_down = true;
	assert_true(cuts_grace_period(test));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_ordinary_eviction_has_its_grace_period_and_no_event),
		TEST(a_stuck_maintainer_is_named),
		TEST(an_empty_pod_that_bypasses_a_budget_gives_its_cause),
		TEST(a_hung_resignation_is_named),
		TEST(a_hung_resignation_keeps_its_grace_period_beside_a_terminating_pod),
		TEST(a_pod_that_holds_another_keeps_its_grace_period),
		TEST(a_blocked_restart_keeps_its_grace_period),
		TEST(a_refused_stop_gets_no_event),
		TEST(a_stuck_maintainer_has_time_to_outlast_an_unfinished_drain),
		TEST(a_stuck_maintainer_has_time_to_outlast_an_exiting_ticdc),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
