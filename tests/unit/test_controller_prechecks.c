/* Which checks an idle controller sends before their time, and which of them it can do without. */
#include "base_test.h"
#include "controller_caches.h"
#include "text_file.h"

#include "controller/checks/check_findings.h"
#include "controller/checks/check_run.h"
#include "controller/checks/check_table.h"
#include "controller/checks/prechecks.h"

#include <unistd.h>

/* How often an idle controller reconciles. */
#define IDLE_MS 80000

struct test {
	struct caches caches; /* first, because the peer's `test` points here */
	struct td_queue queue;
	struct td_prechecks *prechecks;
	bool accepts_token;
	unsigned requests;
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;

	if (!strstr(request->uri, "/drainrequests?limit=1")) {
		caches_on_request(peer, request);
		return;
	}
	test->requests++;
	if (test->accepts_token)
		peer_reply(request, 200, "{}");
	else
		peer_refuse(request, 401, "Unauthorized", "Unauthorized");
}

/* Runs the check of the token alone. */
static void reconcile(struct td_clock *clock, void *userdata)
{
	struct test *test = userdata;

	for (struct check *check = test->prechecks->checks; check < test->prechecks->checks + TD_CHECK_COUNT; check++)
		if (check->type != &td_check_types[TD_CHECK_TOKEN])
			check->result = (struct td_check_result){.kind = TD_RESULT_SKIPPED, .key = td_check_key(check)};
	test->queue.success_ms = clock->now_ms;
	td_checks_evaluate(test->prechecks, clock->now_ms);
	td_prechecks_run(test->prechecks, TD_PACE_IDLE, false, clock);
}

static const char *token_reason_after_reconcile(struct test *test)
{
	td_queue_add(&test->queue);
	peer_run_for(&test->caches.peer, IDLE_MS);
	return td_prechecks_conditions(test->prechecks)[TD_CONDITION_SIDECARS_AUTHORIZED].reason;
}

static void a_refused_token_is_tried_again_when_it_has_been_renewed(void **state)
{
	char path[] = "/tmp/td-token-XXXXXX";
	struct test test = {.caches.pod_items = "{'metadata': {'name': 'a', 'uid': 'a'}}"};
	unsigned requests;

	(void)state;
	assert_int_equal(close(mkstemp(path)), 0);
	write_file(path, "old");
	caches_start(&test.caches);
	test.caches.peer.handler = on_request;
	td_queue_init(&test.queue, &test.caches.context, reconcile, &test);
	test.prechecks = td_prechecks_new(&test.queue, NULL, path);
	test.prechecks->filter.selector = "app=ticdc";

	assert_string_equal(token_reason_after_reconcile(&test), "NotValid");
	requests = test.requests;
	assert_string_equal(token_reason_after_reconcile(&test), "NotValid");
	assert_int_equal(test.requests, requests);
	write_file(path, "new");
	test.accepts_token = true;
	assert_string_equal(token_reason_after_reconcile(&test), "Authorized");

	KEEP_UNTIL_EXIT(test.prechecks);
	KEEP_UNTIL_EXIT(test.queue);
	caches_stop(&test.caches);
	assert_int_equal(unlink(path), 0);
}

/* True if the check has a result after the API server has denied its first request. */
static bool is_answered_by_a_denial(enum td_check id)
{
	struct test test = {.caches.pod_items = "{'metadata': {'name': 'a', 'uid': 'a'}}"};
	struct td_error denial;
	struct check *check;

	(void)td_error_set(&denial, TD_ERR_HTTP, "403 Forbidden: User \"u\" cannot list resource \"r\"");
	denial.http_status = 403;
	caches_start(&test.caches);
	td_queue_init(&test.queue, &test.caches.context, reconcile, &test);
	test.prechecks = td_prechecks_new(&test.queue, NULL, "");
	test.prechecks->filter.selector = "app=ticdc";
	check = &test.prechecks->checks[id];
	check->api_server_works = true;
	td_check_on_response(NULL, &denial, check);
	KEEP_UNTIL_EXIT(test.prechecks);
	KEEP_UNTIL_EXIT(test.queue);
	caches_stop(&test.caches);
	return check->result.kind == TD_RESULT_ANSWERED;
}

static void a_rollout_does_not_wait_for_an_optional_right(void **state)
{
	static const enum td_check optional[] = {TD_CHECK_STATEFULSETS, TD_CHECK_DEPLOYMENTS, TD_CHECK_GROUPS,
						 TD_CHECK_CLUSTER,	TD_CHECK_SERVICE,     TD_CHECK_QUOTAS};

	(void)state;
	for (size_t i = 0; i < sizeof(optional) / sizeof(optional[0]); i++)
		if (!is_answered_by_a_denial(optional[i]))
			fail_msg("check %d waits for its right", optional[i]);
	assert_false(is_answered_by_a_denial(TD_CHECK_PODS));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_refused_token_is_tried_again_when_it_has_been_renewed),
		cmocka_unit_test(a_rollout_does_not_wait_for_an_optional_right),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
