/* What the controller remembers of a pod's DrainRequests. */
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
	assert_int_equal(history.request_lifetime.since_ms, 2000);
}

static void a_second_request_counts_from_its_own_beginning(void **state)
{
	struct td_pod_history history = {0};

	(void)state;
	see(&history, TD_DRAIN_DONE, 1000);
	see(&history, TD_DRAIN_NONE, 2000);
	see(&history, TD_DRAIN_RUNNING, 3000);
	see(&history, TD_DRAIN_DONE, 4000);
	assert_int_equal(history.request_lifetime.since_ms, 3000);
}

static bool is_ruled_out_by_refusal(struct td_pod_history *history, int64_t now_ms)
{
	struct td_drain_snapshot drain = {.phase = TD_DRAIN_FAILED, .uid = "u", .capture = "", .is_refused_for_now = true};
	struct td_clock clock = {.now_ms = now_ms, .wake_ms = INT64_MAX};

	td_history_follow_drain(history, 600000, 0, &clock, &drain);
	return drain.is_ruled_out;
}

static void a_passing_cause_rules_a_drain_out_the_second_time(void **)
{
	struct td_pod_history history = {0};

	see(&history, TD_DRAIN_RUNNING, 1000);
	assert_false(is_ruled_out_by_refusal(&history, 2000));
	assert_false(is_ruled_out_by_refusal(&history, 32000));
	see(&history, TD_DRAIN_NONE, 33000);
	see(&history, TD_DRAIN_RUNNING, 34000);
	assert_true(is_ruled_out_by_refusal(&history, 35000));
}

enum wait { NO_WAIT, FOR_LAG, FOR_STANDSTILL };

static bool is_lag_overdue(struct td_pod_history *history, enum wait wait, int64_t now_ms)
{
	struct td_drain_snapshot drain = {.phase = TD_DRAIN_RUNNING,
					  .uid = "u",
					  .capture = "",
					  .awaited_changefeed = wait == NO_WAIT ? NULL : "default/orders",
					  .awaits_lagging_sink = wait == FOR_LAG};
	struct td_clock clock = {.now_ms = now_ms, .wake_ms = INT64_MAX};

	td_history_follow_drain(history, 600000, 0, &clock, &drain);
	return drain.is_lag_overdue;
}

static void a_sink_that_writes_in_steps_is_overdue_just_after_a_step(void **)
{
	struct td_pod_history history = {0};

	assert_false(is_lag_overdue(&history, FOR_STANDSTILL, 1000));
	assert_false(is_lag_overdue(&history, FOR_LAG, 100000));
	assert_false(is_lag_overdue(&history, FOR_LAG, 159000));
	assert_false(is_lag_overdue(&history, FOR_STANDSTILL, 170000));
	assert_false(is_lag_overdue(&history, FOR_STANDSTILL, 219000));
	assert_true(is_lag_overdue(&history, FOR_LAG, 220000));
}

static void a_later_lag_gets_its_own_minute(void **)
{
	struct td_pod_history history = {0};

	assert_false(is_lag_overdue(&history, FOR_LAG, 1000));
	assert_false(is_lag_overdue(&history, NO_WAIT, 31000));
	assert_false(is_lag_overdue(&history, FOR_LAG, 62000));
	assert_false(is_lag_overdue(&history, NO_WAIT, 91000));
	assert_true(is_lag_overdue(&history, FOR_LAG, 122000));
}

static void a_response_from_before_the_drain_does_not_end_it(void **state)
{
	struct td_pod_history history = {.drain_asked = true};
	struct td_pod_snapshot pod = {.process = TD_PROCESS_ALIVE, .process_is_outdated = true};

	(void)state;
	td_history_follow_own_drain(&history, &pod);
	assert_true(pod.drain_asked);
	pod.process_is_outdated = false;
	td_history_follow_own_drain(&history, &pod);
	assert_false(pod.drain_asked);
}

static enum td_preview_state preview_of(struct td_pod_history *history, enum td_rollout_mode mode,
					const struct td_drainrequest *request)
{
	struct td_pod_snapshot pod = {.sidecar = TD_SIDECAR_NONE, .ready = true};

	td_history_follow_preview(history, mode, request, 1000, &pod);
	return pod.preview;
}

static void a_failed_preview_does_not_outlast_the_switch_to_remove(void **state)
{
	const struct td_drainrequest failed = {.is_finished = true, .is_unresponsive = true};
	struct td_pod_history history = {0};

	(void)state;
	assert_int_equal(preview_of(&history, TD_ROLLOUT_LOOK, &failed), TD_PREVIEW_UNRESPONSIVE);
	assert_int_equal(preview_of(&history, TD_ROLLOUT_LOOK, NULL), TD_PREVIEW_UNRESPONSIVE);
	assert_int_equal(preview_of(&history, TD_ROLLOUT_REMOVE, &failed), TD_PREVIEW_NOT_NEEDED);
	assert_int_equal(preview_of(&history, TD_ROLLOUT_REMOVE, NULL), TD_PREVIEW_NOT_NEEDED);
	assert_int_equal(preview_of(&history, TD_ROLLOUT_LOOK, NULL), TD_PREVIEW_PENDING);
}

static const char *previewed_changefeed(struct td_pod_history *history, enum td_sidecar_state sidecar,
					const struct td_drainrequest *request)
{
	struct td_pod_snapshot pod = {.sidecar = sidecar, .ready = true};

	td_history_follow_preview(history, TD_ROLLOUT_LOOK, request, 1000, &pod);
	return pod.previewed_changefeed ? pod.previewed_changefeed : "none";
}

static void a_previews_warning_lasts_until_the_next_result(void **state)
{
	const struct td_drainrequest warned = {.is_finished = true, .awaited_changefeed = "default/a"};
	const struct td_drainrequest lagging = {
		.is_finished = true, .awaited_changefeed = "default/a", .is_wait_uncertain = true};
	const struct td_drainrequest open = {0};
	const struct td_drainrequest passed = {.is_finished = true};
	struct td_pod_history history = {0};

	(void)state;
	assert_string_equal(previewed_changefeed(&history, TD_SIDECAR_NONE, &warned), "default/a");
	assert_string_equal(previewed_changefeed(&history, TD_SIDECAR_NONE, NULL), "default/a");
	assert_string_equal(previewed_changefeed(&history, TD_SIDECAR_NONE, &open), "default/a");
	assert_string_equal(previewed_changefeed(&history, TD_SIDECAR_RUNS, NULL), "none");
	assert_string_equal(previewed_changefeed(&history, TD_SIDECAR_NONE, &passed), "none");
	assert_string_equal(previewed_changefeed(&history, TD_SIDECAR_NONE, &warned), "default/a");
	assert_string_equal(previewed_changefeed(&history, TD_SIDECAR_NONE, &lagging), "none");
}

static bool is_retry_due(struct td_pod_history *history, struct td_drain_snapshot drain, int64_t now_ms)
{
	struct td_clock clock = {.now_ms = now_ms, .wake_ms = INT64_MAX};

	td_history_follow_drain(history, 600000, 0, &clock, &drain);
	return drain.retry_due;
}

static void a_failure_from_before_a_users_request_does_not_count_twice(void **state)
{
	const struct td_drain_snapshot running = {.phase = TD_DRAIN_RUNNING, .uid = "own", .capture = "c"};
	const struct td_drain_snapshot failed = {.phase = TD_DRAIN_FAILED, .uid = "own", .capture = "c"};
	const struct td_drain_snapshot users = {
		.phase = TD_DRAIN_RUNNING, .uid = "user", .capture = "c", .is_external = true};
	struct td_pod_history history = {0};

	(void)state;
	assert_false(is_retry_due(&history, running, 1000));
	assert_false(is_retry_due(&history, failed, 2000));
	assert_false(is_retry_due(&history, users, 3000));
	assert_false(is_retry_due(&history, failed, 10000));
	assert_true(is_retry_due(&history, failed, 40000));
}

static bool is_unready_pod_stuck(struct td_pod_history *history, int64_t now_ms)
{
	const struct td_pod_info pod = {0};
	struct td_clock clock = {.now_ms = now_ms, .wake_ms = INT64_MAX};
	struct td_pod_snapshot snapshot = {0};

	td_history_follow_pod(history, &pod, 0, &clock, &snapshot);
	return snapshot.stuck_reason[0];
}

static void a_pod_has_seven_minutes_to_become_ready(void **state)
{
	struct td_pod_history history = {0};

	(void)state;
	assert_false(is_unready_pod_stuck(&history, 419000));
	assert_true(is_unready_pod_stuck(&history, 421000));
}

static struct td_pod_snapshot see_readiness(struct td_pod_history *history, bool is_ready, int64_t now_ms)
{
	const struct td_pod_info pod = {.pod.ready = is_ready};
	struct td_clock clock = {.now_ms = now_ms, .wake_ms = INT64_MAX};
	struct td_pod_snapshot snapshot = {0};

	td_history_follow_pod(history, &pod, 0, &clock, &snapshot);
	return snapshot;
}

static void a_flapping_pod_counts_as_broken_until_it_stays_ready(void **state)
{
	struct td_pod_history history = {.ready = true};
	struct td_pod_snapshot pod;

	(void)state;
	for (int64_t change = 1; change <= 5; change++)
		assert_false(see_readiness(&history, change % 2 == 0, change * 1000).stable);
	pod = see_readiness(&history, true, 6000);
	assert_false(pod.ready);
	assert_true(pod.stable);
	assert_string_equal(pod.stuck_reason, "its containers keep restarting");

	assert_false(see_readiness(&history, true, 15999).ready);
	pod = see_readiness(&history, true, 16000);
	assert_true(pod.ready);
	assert_string_equal(pod.stuck_reason, "");
}

/* New settings restart the controller, and may have fixed the cause. */
static void a_new_controller_repeats_a_failed_drain_at_once(void **state)
{
	const struct td_drain_snapshot failed = {.phase = TD_DRAIN_FAILED, .uid = "own", .capture = "c"};
	struct td_pod_history history = {0};

	(void)state;
	assert_true(is_retry_due(&history, failed, 1000));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_failure_from_before_a_users_request_does_not_count_twice),
		cmocka_unit_test(a_request_that_a_stale_watch_hides_counts_from_its_first_creation),
		cmocka_unit_test(a_second_request_counts_from_its_own_beginning),
		cmocka_unit_test(a_passing_cause_rules_a_drain_out_the_second_time),
		cmocka_unit_test(a_sink_that_writes_in_steps_is_overdue_just_after_a_step),
		cmocka_unit_test(a_later_lag_gets_its_own_minute),
		cmocka_unit_test(a_response_from_before_the_drain_does_not_end_it),
		cmocka_unit_test(a_failed_preview_does_not_outlast_the_switch_to_remove),
		cmocka_unit_test(a_previews_warning_lasts_until_the_next_result),
		cmocka_unit_test(a_pod_has_seven_minutes_to_become_ready),
		cmocka_unit_test(a_flapping_pod_counts_as_broken_until_it_stays_ready),
		cmocka_unit_test(a_new_controller_repeats_a_failed_drain_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
