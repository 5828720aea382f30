/* Which new pods replace their namesake, and which come from a scale-out. */
#include "sidecar/replacement.h"

#include "base_test.h"

/* The predecessor's drain begins at this time, and lasts 100 s. */
#define BEGAN_WALL_MS 1800000000000
#define AT(seconds) (BEGAN_WALL_MS + (seconds) * 1000LL)
#define TIMES(node_ahead_s)                                                                                                 \
	.created_wall_ms = AT(0), .began_wall_ms = AT(node_ahead_s), .finished_wall_ms = AT(100 + (node_ahead_s))

static const struct td_drainrequest drained = {TIMES(0), .is_drained = true};
static const struct td_drainrequest last_pod = {TIMES(0), .reason = "NoOtherCapture"};
static const struct td_drainrequest undrained = {TIMES(0), .reason = "TimedOut"};
static const struct td_drainrequest helped = {TIMES(0), .is_drained = true, .help = TD_HELP_GIVEN};
static const struct td_drainrequest node_ahead = {TIMES(600), .is_drained = true};
static const struct td_drainrequest node_behind = {TIMES(-600), .is_drained = true};
static const struct td_drainrequest unfinished = {.created_wall_ms = AT(0), .began_wall_ms = AT(0), .is_drained = true};
static const struct td_drainrequest undated = {.began_wall_ms = AT(0), .finished_wall_ms = AT(100), .is_drained = true};

static void a_replacement_is_created_soon_after_its_predecessor_can_have_gone(void **state)
{
	static const struct {
		const char *name;
		const struct td_drainrequest *report;
		int reserve_s, former_grace_s;
		/* From this second on, a new pod comes from a scale-out. */
		int limit_s;
	} cases[] = {
		{"a drained pod", &drained, 30, 0, 160},
		{"the last pod of a scale-in to zero", &last_pod, 30, 0, 160},
		{"an exit timer with the default time", &drained, 30, 30, 160},
		{"an exit timer that allows a slow exit", &drained, 30, 120, 250},
		{"a reserve that allows a slow exit", &drained, 120, 0, 250},
		{"a report without its creation", &undated, 30, 0, 160},
		{"a node whose clock is ahead", &node_ahead, 30, 0, 160},
		{"a node whose clock is behind", &node_behind, 30, 0, 160},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_pod pod = {.created_wall_ms = AT(cases[i].limit_s - 1),
				     .former_grace_ms = cases[i].former_grace_s * 1000LL};

		if (!td_is_created_as_replacement(&pod, cases[i].report, cases[i].reserve_s * 1000LL))
			fail_msg("%s: the replacement is missed", cases[i].name);
		pod.created_wall_ms = AT(cases[i].limit_s);
		if (td_is_created_as_replacement(&pod, cases[i].report, cases[i].reserve_s * 1000LL))
			fail_msg("%s: the scale-out is missed", cases[i].name);
	}
}

static void without_the_times_a_pod_counts_as_a_replacement(void **state)
{
	const struct td_pod undated_pod = {0};
	const struct td_pod late_pod = {.created_wall_ms = AT(3000)};
	const struct td_drainrequest without_status = {.created_wall_ms = AT(0)};

	(void)state;
	assert_true(td_is_created_as_replacement(&undated_pod, &drained, 0));
	assert_true(td_is_created_as_replacement(&late_pod, &without_status, 0));
}

/* A stuck TiCDC or a lost node can keep the old pod for any time. */
static void after_any_other_stop_a_late_pod_is_a_replacement(void **state)
{
	const struct td_pod late_pod = {.created_wall_ms = AT(3000)};

	(void)state;
	assert_true(td_is_created_as_replacement(&late_pod, &undrained, 0));
	assert_true(td_is_created_as_replacement(&late_pod, &helped, 0));
	assert_true(td_is_created_as_replacement(&late_pod, &unfinished, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_replacement_is_created_soon_after_its_predecessor_can_have_gone),
		cmocka_unit_test(after_any_other_stop_a_late_pod_is_a_replacement),
		cmocka_unit_test(without_the_times_a_pod_counts_as_a_replacement),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
