/* What is told of a drain where others have seen more of it than this sidecar's core. */
#include "drain/outcome.h"

#include "base_test.h"

static const char *const no_changefeeds[] = {NULL};

static struct td_summary tell(const struct td_core *core, const struct td_drain *told, const struct td_ending *ending,
			      struct td_core *ret_core)
{
	struct td_summary summary;

	td_account(&(struct td_account_from){.core = core,
					     .ending = ending,
					     .pod_name = "ticdc-1",
					     .told = told,
					     .changefeeds = no_changefeeds,
					     .now_ms = 90000},
		   ret_core, &summary);
	return summary;
}

static void what_there_was_at_first_is_kept_for_the_same_process_alone(void **state)
{
	const struct td_core core = {.state = TD_STATE_DRAINED,
				     .status.id = "c-1",
				     .goal.pod_leaves = true,
				     .initial_known = true,
				     .initial = {.maintainers = 3}};
	const struct td_ending ending = {.ends = true};
	struct td_drain told = {.process = "c-1", .initial = {.maintainers = 2, .dispatchers = 200}};
	struct td_core seen;

	(void)state;
	assert_string_equal(tell(&core, &told, &ending, &seen).message,
			    "ticdc-1 is empty: 3 changefeeds and 200 tables were moved");
	assert_int_equal(seen.initial.dispatchers, 200);
	(void)strcpy(told.process, "c-0");
	told.is_drained = true;
	assert_string_equal(tell(&core, &told, &ending, &seen).message,
			    "ticdc-1 is empty: 3 changefeeds and 0 tables were moved");
	assert_int_equal(seen.initial.dispatchers, 0);
	assert_string_equal(tell(&core, NULL, &ending, &seen).phase, "Drained");
}

static void an_empty_successor_does_not_make_up_for_a_process_that_died_in_its_drain(void **state)
{
	struct td_core core = {
		.state = TD_STATE_DRAINED, .status.id = "c-1", .goal.pod_leaves = true, .initial_known = true};
	const struct td_ending ending = {.ends = true};
	struct td_drain told = {.process = "c-0", .initial = {.dispatchers = 200}};
	struct td_core seen;

	(void)state;
	assert_string_equal(tell(&core, &told, &ending, &seen).phase, "Undrained");
	assert_string_equal(tell(&core, &told, &ending, &seen).reason, "CaptureGone");
	assert_string_equal(seen.status.id, "c-0");
	assert_false(seen.initial_known);
	core.state = TD_STATE_PROVING; /* the pod still waits for the new one */
	assert_string_equal(tell(&core, &told, &ending, &seen).phase, "Draining");
	core.state = TD_STATE_DRAINED;
	told.initial.dispatchers = 0; /* it had restarted before the drain, and the report began with the id from before */
	assert_string_equal(tell(&core, &told, &ending, &seen).phase, "Drained");
	assert_string_equal(seen.status.id, "c-1");
}

static void a_process_that_is_silent_to_me_may_have_been_drained_by_another_sidecar(void **state)
{
	const struct td_core core = {.state = TD_STATE_UNRESPONSIVE, .goal.pod_leaves = true, .why = "refused"};
	const struct td_ending ending = {.ends = true};
	struct td_drain told = {.is_over = true};
	struct td_core seen;

	(void)state;
	assert_string_equal(tell(&core, &told, &ending, &seen).phase, "Undrained");
	told.is_drained = true;
	assert_string_equal(tell(&core, &told, &ending, &seen).phase, "Drained");
}

static void a_pod_that_is_held_says_that_its_time_is_over(void **state)
{
	const struct td_core core = {.state = TD_STATE_MOVING, .goal.pod_leaves = true, .unmovable_ms = INT64_MAX};
	struct td_ending ending = {.ends = true, .stays_shut = true, .deadline_ms = 90001};
	struct td_core seen;

	(void)state;
	assert_string_equal(tell(&core, NULL, &ending, &seen).reason, "MovingTables");
	ending.deadline_ms = 90000;
	assert_string_equal(tell(&core, NULL, &ending, &seen).reason, "TimedOut");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_there_was_at_first_is_kept_for_the_same_process_alone),
		cmocka_unit_test(an_empty_successor_does_not_make_up_for_a_process_that_died_in_its_drain),
		cmocka_unit_test(a_process_that_is_silent_to_me_may_have_been_drained_by_another_sidecar),
		cmocka_unit_test(a_pod_that_is_held_says_that_its_time_is_over),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
