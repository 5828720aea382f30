/* When checks are repeated, and for how long their results count. */
#include "base_test.h"

#include "controller/checks/check_run.h"
#include "controller/checks/check_table.h"

#define KEY 7

static struct td_check_result answered_at(int64_t now_ms)
{
	struct td_check_result result = {.kind = TD_RESULT_ANSWERED, .key = KEY};

	td_query_answered(&result.time, now_ms, now_ms);
	return result;
}

static int64_t due_ms(enum td_check check, struct td_check_result *result, enum td_pace pace, unsigned owner_kinds)
{
	struct td_check_demand demand = {pace, TD_NEVER_MS, td_check_types[check].timing};

	if (owner_kinds)
		demand.timing = td_owner_list_timing((int)owner_kinds);
	return td_check_schedule(result, KEY, &demand);
}

/* The worst case: every check is needed and says no, and each is sent in the first instant. */
static void an_idle_controller_sends_at_most_30_requests_in_10_minutes(void **state)
{
	(void)state;
	for (unsigned kinds = 1; kinds <= 3; kinds++) {
		unsigned requests = 0;

		for (enum td_check check = 0; check < TD_CHECK_COUNT; check++) {
			bool lists_owners = check >= TD_CHECK_STATEFULSETS && check < TD_CHECK_STATEFULSETS + kinds;

			/* Complete has no dry run that a control would have to explain. */
			if (check == TD_CHECK_CONTROL)
				continue;
			for (int64_t now_ms = 0; now_ms <= 600000; requests++) {
				struct td_check_result result = answered_at(now_ms);

				result.refusals.is_running = true;
				now_ms = due_ms(check, &result, TD_PACE_IDLE, lists_owners ? kinds : 0);
			}
		}
		assert_in_range(requests, 1, 30);
	}
}

static void a_result_is_valid_for_its_key_and_for_a_while(void **state)
{
	struct td_check_result result = answered_at(0);
	int64_t next_ms = due_ms(TD_CHECK_EVICTION, &result, TD_PACE_WAITING, 0);

	(void)state;
	assert_true(td_check_is_valid(&result, KEY, next_ms));
	assert_false(td_check_is_valid(&result, KEY + 1, 0));
	assert_false(td_check_is_valid(&result, KEY, next_ms + 60000));
	assert_false(td_check_is_valid(&(struct td_check_result){.key = KEY, .expires_ms = 1}, KEY, 0));
}

static void an_action_needs_answers_from_after_the_last_action(void **state)
{
	struct td_check_result result = answered_at(1000);

	(void)state;
	assert_in_range(due_ms(TD_CHECK_ADMISSION, &result, TD_PACE_ACTING, 0), 1001, 1000 + TD_FRESH_CHECK_MS);
	assert_true(td_check_schedule(&result, KEY,
				      &(struct td_check_demand){TD_PACE_ACTING, 1001,
								td_check_types[TD_CHECK_ADMISSION].timing}) <= 1000);
}

static void refusals_and_errors_are_repeated_with_backoff(void **state)
{
	static const int64_t times_ms[] = {0, 1000, 2000, 4000, 8000, 16000, 26000, 36000};

	(void)state;
	for (size_t i = 0; i + 1 < sizeof(times_ms) / sizeof(times_ms[0]); i++) {
		struct td_check_result refused = answered_at(times_ms[i]);
		struct td_check_result failed = {.errors.is_running = true, .error_ms = times_ms[i]};

		refused.refusals.is_running = true;
		assert_int_equal(due_ms(TD_CHECK_EVICTION, &refused, TD_PACE_WAITING, 0), times_ms[i + 1]);
		assert_int_equal(due_ms(TD_CHECK_EVICTION, &failed, TD_PACE_ACTING, 0), times_ms[i + 1]);
	}
}

/* Until the error has passed or lasts, the pods are listed every 10 s to see whether the API server works. */
static void an_error_is_followed_up_even_if_the_last_answer_is_valid_again(void **state)
{
	struct td_check_result result = answered_at(0);

	(void)state;
	assert_int_equal(due_ms(TD_CHECK_TEMPLATE, &result, TD_PACE_WAITING, 0), 60000);
	td_streak_update(&result.errors, true, 60000);
	result.error_ms = 60000;
	assert_int_equal(due_ms(TD_CHECK_TEMPLATE, &result, TD_PACE_IDLE, 0), 61000);
	result.error_lasts = true;
	assert_int_equal(due_ms(TD_CHECK_TEMPLATE, &result, TD_PACE_IDLE, 0), 900000);
}

static void a_lasting_error_is_followed_up_if_its_check_is_skipped_again(void **state)
{
	struct td_check_result result = answered_at(0);

	(void)state;
	result.kind = TD_RESULT_SKIPPED;
	assert_int_equal(due_ms(TD_CHECK_NAMESPACE, &result, TD_PACE_WAITING, 0), INT64_MAX);
	td_streak_update(&result.errors, true, 20000);
	result.error_ms = 60000;
	result.error_lasts = true;
	assert_int_equal(due_ms(TD_CHECK_NAMESPACE, &result, TD_PACE_WAITING, 0), 70000);
}

static void a_late_response_is_old_unless_the_peer_is_always_slow(void **state)
{
	struct td_query_time time = {0};

	(void)state;
	td_query_answered(&time, 0, 6000);
	assert_true(6000 - time.observed_ms > TD_FRESH_CHECK_MS);
	td_query_answered(&time, 6000, 12000);
	assert_int_equal(time.observed_ms, 12000);
}

static void errors_of_a_starting_api_server_do_not_count_at_once(void **state)
{
	static const struct {
		int http_status;
		const char *text;
		bool is_urgent;
		int64_t patience_ms;
	} cases[] = {
		{403, "User \"a\" cannot create resource \"pods\"", false, 15000},
		{401, "Unauthorized", true, 15000},
		{503, "Service Unavailable", true, 30000},
		{500, "failed calling webhook \"a\"", false, 30000},
		{500, "failed calling webhook \"a\"", true, 3000},
		{403, "exceeded quota: small", false, 0},
		{429, "would violate the pod's disruption budget", false, 0},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct td_error err;

		(void)td_error_set(&err, TD_ERR_HTTP, "%s", cases[i].text);
		err.http_status = cases[i].http_status;
		assert_int_equal(td_error_patience_ms(&err, cases[i].is_urgent), cases[i].patience_ms);
	}
}

/* With one pod, the hash of the set of pods equals the hash of the pod that is checked. */
static void a_new_generation_drops_every_result_for_a_single_pod(void **state)
{
	static struct td_prechecks prechecks;

	(void)state;
	prechecks.pod_set_key = td_hash_add_text(0, "uid-of-ticdc-0");
	prechecks.pod_key = prechecks.pod_set_key;
	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++) {
		const struct check check = {.prechecks = &prechecks, .type = &td_check_types[id]};
		uint64_t before;

		prechecks.spec_key = td_hash_add_text(1, "uid-of-the-template");
		before = td_check_key(&check);
		prechecks.spec_key = td_hash_add_text(2, "uid-of-the-template");
		if (td_check_key(&check) == before)
			fail_msg("check %d keeps its key", id);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_idle_controller_sends_at_most_30_requests_in_10_minutes),
		cmocka_unit_test(a_result_is_valid_for_its_key_and_for_a_while),
		cmocka_unit_test(an_action_needs_answers_from_after_the_last_action),
		cmocka_unit_test(refusals_and_errors_are_repeated_with_backoff),
		cmocka_unit_test(an_error_is_followed_up_even_if_the_last_answer_is_valid_again),
		cmocka_unit_test(a_lasting_error_is_followed_up_if_its_check_is_skipped_again),
		cmocka_unit_test(a_late_response_is_old_unless_the_peer_is_always_slow),
		cmocka_unit_test(errors_of_a_starting_api_server_do_not_count_at_once),
		cmocka_unit_test(a_new_generation_drops_every_result_for_a_single_pod),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
