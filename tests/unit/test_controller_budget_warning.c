/* When an idle controller warns that budgets refuse every eviction. */
#include "base_test.h"
#include "controller_caches.h"

#include "base/json.h"
#include "controller/checks/check_run.h"
#include "controller/checks/prechecks.h"
#include "controller/status/budget_warning.h"

#define TWO_BUDGETS "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support."

struct test {
	struct caches caches; /* first, because the peer's `test` points here */
	struct td_queue queue;
	struct td_prechecks *prechecks;
	struct td_budget_warning warning;
	bool allows_eviction;
	bool pod_is_away;
	unsigned evictions;
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;

	if (!strstr(request->uri, "/eviction")) {
		caches_on_request(peer, request);
		return;
	}
	test->evictions++;
	if (test->allows_eviction)
		peer_reply(request, 201, "{}");
	else
		peer_refuse(request, 500, "", TWO_BUDGETS);
}

/* Runs the check of the eviction alone. */
static void reconcile(struct td_clock *clock, void *userdata)
{
	struct test *test = userdata;
	const struct td_kube_object template = {.name = "drain", .uid = "t"};
	const struct td_pod_snapshot pod = {.name = "a", .uid = "a"};
	const struct td_prechecks_subject subject = {
		.pod = &pod, .ready_pods = test->pod_is_away ? 1 : 2, .pod_is_away = test->pod_is_away};
	struct check *checks = test->prechecks->checks;
	struct td_check_snapshot snapshot;

	checks[TD_CHECK_PODS].result.kind = TD_RESULT_NONE;
	td_prechecks_report(test->prechecks, &subject, clock->now_ms, &snapshot);
	td_budget_warning_reconcile(&test->warning, &template, &snapshot, clock);
	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++)
		if (id != TD_CHECK_EVICTION)
			checks[id].result =
				(struct td_check_result){.kind = TD_RESULT_SKIPPED, .key = td_check_key(&checks[id])};
	td_prechecks_run(test->prechecks, TD_PACE_IDLE, false, clock);
}

static void start(struct test *test)
{
	*test = (struct test){.caches.pod_items = "{'metadata': {'name': 'a', 'uid': 'a'}}"};
	caches_start(&test->caches);
	test->caches.peer.handler = on_request;
	td_queue_init(&test->queue, &test->caches.context, reconcile, test);
	test->prechecks = td_prechecks_new(&test->queue, NULL, "");
	test->prechecks->filter.selector = "app=ticdc";
	test->warning = (struct td_budget_warning){.context = &test->caches.context};
}

static void stop(struct test *test)
{
	KEEP_UNTIL_EXIT(test->prechecks);
	KEEP_UNTIL_EXIT(test->queue);
	caches_stop(&test->caches);
}

static size_t warnings_after(struct test *test, int64_t seconds)
{
	td_queue_add(&test->queue);
	peer_run_for(&test->caches.peer, seconds * 1000);
	return test->caches.events;
}

static void a_lasting_refusal_is_quoted_before_each_event_expires(void **state)
{
	struct test test;

	(void)state;
	start(&test);
	assert_int_equal(warnings_after(&test, 55), 0);
	assert_int_equal(warnings_after(&test, 10), 1);
	assert_non_null(strstr(td_json_get_string(test.caches.last_event, "message"), TWO_BUDGETS));
	assert_int_equal(warnings_after(&test, 400), 1);
	assert_int_equal(test.evictions, 4);
	test.warning.warn_ms -= INT64_C(3000) * 1000; /* fifty minutes pass */
	assert_int_equal(warnings_after(&test, 1), 2);
	stop(&test);
}

static void a_refusal_that_has_passed_gives_no_warning(void **state)
{
	struct test test;

	(void)state;
	start(&test);
	assert_int_equal(warnings_after(&test, 50), 0);
	test.allows_eviction = true;
	assert_int_equal(warnings_after(&test, 400), 0);
	stop(&test);
}

static void the_time_while_a_pod_is_away_does_not_count(void **state)
{
	struct test test;

	(void)state;
	start(&test);
	assert_int_equal(warnings_after(&test, 50), 0);
	test.pod_is_away = true;
	assert_int_equal(warnings_after(&test, 400), 0);
	test.pod_is_away = false;
	assert_int_equal(warnings_after(&test, 55), 0);
	assert_int_equal(warnings_after(&test, 10), 1);
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lasting_refusal_is_quoted_before_each_event_expires),
		cmocka_unit_test(a_refusal_that_has_passed_gives_no_warning),
		cmocka_unit_test(the_time_while_a_pod_is_away_does_not_count),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
