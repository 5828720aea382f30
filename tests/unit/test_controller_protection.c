/* The condition NewPodsProtected when the controller cannot tell what a new pod would get. */
#include "base_test.h"

#include "controller/objects/cure.h"
#include "controller/status/alarm.h"
#include "controller/status/protection.h"

static void a_lost_right_is_lost_protection(void **state)
{
	struct td_snapshot snapshot = {.mode = TD_ROLLOUT_ALL_PODS, .checks.strays_are_known = true};
	struct td_condition admitted, protection = {0};

	(void)state;
	td_condition_set(&admitted, TD_STATUS_FALSE, TD_REASON_NO_RIGHT, "the cure");
	snapshot.checks.conditions[TD_CONDITION_POD_ADMITTED] = &admitted;
	assert_true(td_protection_assess(&(struct td_protection_input){.snapshot = &snapshot}, &protection));
	assert_int_equal(protection.status, TD_STATUS_FALSE);
	assert_string_equal(protection.message, "the cure");
}

static void a_new_pod_without_a_sidecar_is_lost_protection(void **state)
{
	const struct td_condition admitted = {
		.status = TD_STATUS_FALSE, .reason = "NoSidecar", .cause = TD_CAUSE_NO_SIDECAR};
	struct td_snapshot snapshot = {.mode = TD_ROLLOUT_ALL_PODS, .checks.strays_are_known = true};
	struct td_condition protection = {0};

	(void)state;
	snapshot.checks.conditions[TD_CONDITION_POD_ADMITTED] = &admitted;
	assert_true(td_protection_assess(&(struct td_protection_input){.snapshot = &snapshot}, &protection));
	assert_int_equal(protection.status, TD_STATUS_FALSE);
	assert_int_equal(protection.cause, TD_CAUSE_NO_SIDECAR);
}

static void only_a_bad_result_outlasts_a_check_that_keeps_failing(void **state)
{
	struct td_snapshot snapshot = {.mode = TD_ROLLOUT_ALL_PODS};
	const struct td_protection_input input = {.snapshot = &snapshot};
	struct td_condition good = {.status = TD_STATUS_TRUE}, bad = {.status = TD_STATUS_FALSE};

	(void)state;
	assert_false(td_protection_assess(&input, &good));
	snapshot.checks.error_lasts = true;
	snapshot.checks.error = "503";
	assert_true(td_protection_assess(&input, &good));
	assert_int_equal(good.status, TD_STATUS_UNKNOWN);
	assert_false(td_protection_assess(&input, &bad));
}

/* A watch that reconnects does not show that the SidecarTemplate was missing in between. */
static void a_result_does_not_pass_to_a_recreated_template(void **state)
{
	struct td_sidecartemplate spec = {.generation = 1};
	const struct td_kube_object first = {.uid = "uid-1", .value = &spec}, second = {.uid = "uid-2", .value = &spec};
	const struct td_condition admitted = {.status = TD_STATUS_TRUE};
	struct td_snapshot snapshot = {.mode = TD_ROLLOUT_ALL_PODS, .checks.strays_are_known = true};
	struct td_alarm alarm = {0};
	struct td_clock clock = {0};

	(void)state;
	snapshot.checks.conditions[TD_CONDITION_POD_ADMITTED] = &admitted;
	td_alarm_assess(&alarm, &first, &snapshot, &clock);
	snapshot.checks.conditions[TD_CONDITION_POD_ADMITTED] = NULL;
	td_alarm_assess(&alarm, &first, &snapshot, &clock);
	assert_int_equal(alarm.protection.status, TD_STATUS_TRUE);
	td_alarm_assess(&alarm, &second, &snapshot, &clock);
	assert_int_equal(alarm.protection.status, TD_STATUS_UNSET);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lost_right_is_lost_protection),
		cmocka_unit_test(a_new_pod_without_a_sidecar_is_lost_protection),
		cmocka_unit_test(only_a_bad_result_outlasts_a_check_that_keeps_failing),
		cmocka_unit_test(a_result_does_not_pass_to_a_recreated_template),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
