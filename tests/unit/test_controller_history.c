/* Since when a pod's DrainRequest may exist. An election after that time voids its proof. */
#include "base_test.h"

#include "controller/plan/history.h"

static void see(struct td_pod_history *history, enum td_drain_phase phase, int64_t now_ms)
{
	struct td_drain_snapshot drain = {.phase = phase, .uid = phase == TD_DRAIN_NONE ? "" : "u", .capture = ""};
	struct td_clock clock = {.now_ms = now_ms, .wake_ms = INT64_MAX};

	td_history_follow_drain(history, 600000, 0, &clock, &drain);
}

static void a_request_that_a_stale_watch_hides_counts_from_its_first_creation(void **state)
{
	struct td_pod_history history = {0};

	(void)state;
	see(&history, TD_DRAIN_NONE, 1000);
	td_history_record_drain_sent(&history, 2000);
	see(&history, TD_DRAIN_NONE, 3000);
	td_history_record_drain_sent(&history, 4000);
	see(&history, TD_DRAIN_DONE, 60000);
	assert_int_equal(history.drain_requested.since_ms, 2000);
}

static void a_second_request_counts_from_its_own_beginning(void **state)
{
	struct td_pod_history history = {0};

	(void)state;
	see(&history, TD_DRAIN_DONE, 1000);
	see(&history, TD_DRAIN_NONE, 2000);
	see(&history, TD_DRAIN_RUNNING, 3000);
	see(&history, TD_DRAIN_DONE, 4000);
	assert_int_equal(history.drain_requested.since_ms, 3000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_request_that_a_stale_watch_hides_counts_from_its_first_creation),
		cmocka_unit_test(a_second_request_counts_from_its_own_beginning),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
