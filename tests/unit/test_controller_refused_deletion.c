/* When the controller blames its own role for a deletion that fails. */
#include "base_test.h"

#include "base/text.h"
#include "controller/plan/history.h"

#define NO_RIGHT "pods \"ticdc-0\" is forbidden: User \"u\" cannot delete resource \"pods\""
#define REFUSALS 3

static bool blames_role(enum td_action action, const char *refusal)
{
	struct td_error err = {.code = TD_ERR_HTTP, .http_status = 403};
	struct td_clock clock = {.now_ms = 1000, .wake_ms = INT64_MAX};
	struct td_pod_history history = {0};
	struct td_pod_snapshot pod = {0};

	(void)td_strlcpy_utf8(err.text, sizeof(err.text), refusal);
	for (int i = 0; i < REFUSALS; i++)
		td_history_record_action(&history, action, &err, clock.now_ms);
	td_history_follow_pod(&history, &(struct td_pod_info){0}, 0, &clock, &pod);
	assert_string_equal(pod.action_error, refusal);
	return pod.may_not_delete;
}

static void only_a_missing_right_to_delete_is_the_roles_fault(void **)
{
	assert_true(blames_role(TD_ACTION_DELETE_POD, NO_RIGHT));
	assert_false(blames_role(TD_ACTION_DELETE_POD, "a webhook denied the request"));
	assert_false(blames_role(TD_ACTION_EVICT, NO_RIGHT));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_missing_right_to_delete_is_the_roles_fault),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
