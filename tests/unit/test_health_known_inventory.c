/* For how long a drain remembers a jump, and when it believes a report of one. */
#include "health/known_inventory.h"

#include "base_test.h"
#include "core/core.h"
#include "core/sinks.h"
#include "health/verdicts.h"

#define ORDERS "default/orders"
#define NOW_MS INT64_C(1800000000000)
#define LISTED_MS (NOW_MS - 40000)
#define BEHIND_MS (NOW_MS - 60000)
#define REPORTED_TSO 77

enum read { SHOWS_JUMP, SHOWS_NONE, LACKS_CAPTURE, LACKS_LIST };

static struct {
	struct td_known_changefeeds known;
	struct td_core core;
	struct td_reported_jumps report;
} test;

static int set_up(void **state)
{
	const struct td_changefeed listed = {
		.name = ORDERS, .checkpoint_wall_ms = LISTED_MS, .checkpoint_tso = td_tso_before(LISTED_MS) + 1};

	(void)state;
	memset(&test, 0, sizeof(test));
	test.core.family = TD_FAMILY_NATIVE;
	test.core.desired.pod_terminating = true;
	assert_true(td_known_add_list(&test.known, "", &listed, 1, &(struct td_error){0}, NOW_MS, NOW_MS));
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	td_known_done(&test.known);
	return 0;
}

static struct td_known_changefeed *orders(void)
{
	return td_known_find(&test.known, ORDERS);
}

static void report(const char *changefeed, const char *reason, int tso)
{
	json_t *object = json_pack("{s:{s:[{s:s, s:o, s:b, s:s*}]}}", "status", "laggingChangefeeds", "changefeed",
				   changefeed, "checkpointTs", json_sprintf("%d", tso), "atRisk", 1, "reason", reason);

	test.report = td_lagging_field_read_jumps(object);
	json_decref(object);
}

static void take(enum read read)
{
	const struct td_dispatcher_counts tables = {.checkpoint_wall_ms = read == SHOWS_JUMP ? BEHIND_MS : LISTED_MS};
	const struct td_capture_load load = {.changefeeds[TD_WORK_DISPATCHERS] = (const char *[]){ORDERS},
					     .changefeed_counts[TD_WORK_DISPATCHERS] = 1,
					     .dispatchers = &tables};
	const struct td_changefeed listed = {.name = ORDERS, .checkpoint_wall_ms = LISTED_MS};
	const struct td_reading list = {.changefeeds = &listed, .changefeed_count = read != LACKS_LIST};
	struct td_inventory_capture capture = {.pod = "ticdc-1", .load = &load};
	const struct td_inventory inventory = {.began_wall_ms = NOW_MS,
					       .list.last = &list,
					       .has_all_checkpoints = read != LACKS_CAPTURE,
					       .reports = {.at = &test.report, .count = 1},
					       .captures = &capture,
					       .count = 1};

	td_known_add_hazards(orders(), &inventory);
}

static bool must_keep_running(void)
{
	td_core_observe_changefeeds(&test.core, &test.known, 1);
	return td_core_needs(&test.core, TD_NEEDS_TO_KEEP_RUNNING);
}

static struct td_risk_verdict verdict(void)
{
	return td_changefeed_risk(td_known_facts(&test.known, orders()), (struct td_risk_stage){0});
}

static void a_jump_is_remembered_until_a_complete_read_shows_none(void **state)
{
	(void)state;
	take(SHOWS_JUMP);
	take(LACKS_CAPTURE);
	take(LACKS_LIST);
	assert_true(must_keep_running());
	assert_string_equal(orders()->jump.pod, "ticdc-1");
	assert_int_equal(verdict().risk, TD_RISK_JUMP);

	take(SHOWS_NONE);
	take(LACKS_CAPTURE);
	assert_false(must_keep_running());
	assert_int_equal(verdict().risk, TD_RISK_EARLIER_JUMP);
	assert_int_equal(verdict().checkpoint_tso, td_tso_before(BEHIND_MS));
}

enum place { ON_OLD_CAPTURE, ON_NEW_CAPTURE, UNDER_WAY };

static bool is_settled(enum place place, bool has_silent_capture)
{
	const struct td_capture_load idle = {0};
	const struct td_capture_load busy = {.changefeeds[TD_WORK_MAINTAINERS] = (const char *[]){ORDERS},
					     .changefeed_counts[TD_WORK_MAINTAINERS] = 1};
	struct td_inventory_capture captures[] = {{.load = place == ON_OLD_CAPTURE ? &busy : &idle},
						  {.load = place == ON_NEW_CAPTURE ? &busy : &idle, .is_newcomer = true}};
	struct td_inventory inventory = {.began_wall_ms = NOW_MS, .has_list = true, .captures = captures, .count = 2};

	if (has_silent_capture)
		strcpy(inventory.silent_pod, "ticdc-2");
	(void)td_known_add_inventory(&test.known, &inventory, true);
	return test.known.inventory.has_settled_maintainers;
}

static void only_a_maintainer_on_an_old_capture_is_settled(void **)
{
	assert_true(is_settled(ON_OLD_CAPTURE, false));
	assert_false(is_settled(ON_OLD_CAPTURE, true));
	assert_false(is_settled(ON_NEW_CAPTURE, false));
	assert_false(is_settled(UNDER_WAY, false));
	orders()->is_stopped = true;
	assert_true(is_settled(UNDER_WAY, false));
}

/* Two captures show these checkpoints of the maintainer. 0 stands for a capture without it. */
static int64_t reached_after_read(int64_t first_wall_ms, int64_t second_wall_ms)
{
	const struct td_changefeed_time times[] = {{ORDERS, first_wall_ms}, {ORDERS, second_wall_ms}};
	const struct td_capture_load loads[] = {
		{.maintainer_times = &times[0], .maintainer_time_count = first_wall_ms > 0},
		{.maintainer_times = &times[1], .maintainer_time_count = second_wall_ms > 0}};
	struct td_inventory_capture captures[] = {{.load = &loads[0]}, {.load = &loads[1]}};
	const struct td_inventory inventory = {.began_wall_ms = NOW_MS, .captures = captures, .count = 2};

	(void)td_known_add_inventory(&test.known, &inventory, true);
	return td_sink_reached_wall_ms(orders());
}

static void a_maintainer_shows_its_checkpoint_before_the_list(void **)
{
	assert_int_equal(reached_after_read(LISTED_MS + 1000, 0), LISTED_MS + 1000);
	assert_int_equal(reached_after_read(0, 0), LISTED_MS);
	assert_int_equal(reached_after_read(LISTED_MS + 500, LISTED_MS + 1000), LISTED_MS + 500);
	assert_int_equal(reached_after_read(NOW_MS + 1, 0), LISTED_MS);
}

static int64_t reached_after_list(int64_t wall_ms, bool lacks_sink)
{
	const struct td_changefeed listed = {.name = ORDERS, .checkpoint_wall_ms = wall_ms, .lacks_sink = lacks_sink};

	assert_true(td_known_add_list(&test.known, "", &listed, 1, &(struct td_error){0}, NOW_MS, NOW_MS));
	return td_sink_reached_wall_ms(orders());
}

static void a_resume_outdates_the_maintainers_checkpoint(void **)
{
	(void)reached_after_read(LISTED_MS + 1000, 0);
	assert_int_equal(reached_after_list(LISTED_MS, false), LISTED_MS + 1000);
	(void)reached_after_list(LISTED_MS, true);
	assert_int_equal(reached_after_list(LISTED_MS, false), LISTED_MS);

	(void)reached_after_read(LISTED_MS + 1000, 0);
	assert_int_equal(reached_after_list(BEHIND_MS, false), BEHIND_MS);
}

static void the_end_of_a_jump_gives_the_pause_another_turn(void **state)
{
	(void)state;
	orders()->is_chosen_for_pause = true;
	take(SHOWS_NONE);
	take(SHOWS_JUMP);
	assert_true(orders()->is_chosen_for_pause);
	take(SHOWS_NONE);
	assert_false(orders()->is_chosen_for_pause);
}

static void a_reported_jump_counts_until_a_complete_read_shows_none(void **state)
{
	(void)state;
	report(ORDERS, "CheckpointJumped", REPORTED_TSO);
	take(LACKS_CAPTURE);
	assert_true(must_keep_running());
	take(SHOWS_NONE);
	take(LACKS_CAPTURE);
	assert_false(must_keep_running());

	/* That read says nothing of a later jump. */
	report(ORDERS, "CheckpointJumped", REPORTED_TSO + 1);
	take(LACKS_LIST);
	assert_true(must_keep_running());
}

static void a_reported_jump_is_a_risk_of_this_stop_only_if_it_prevents_a_pause(void **state)
{
	(void)state;
	report(ORDERS, "CheckpointJumped", REPORTED_TSO);
	take(LACKS_CAPTURE);
	assert_int_equal(verdict().risk, TD_RISK_NONE);
	orders()->is_chosen_for_pause = true;
	assert_int_equal(verdict().risk, TD_RISK_REPORTED_JUMP);
	assert_int_equal(verdict().checkpoint_tso, REPORTED_TSO);
}

static void a_jump_that_was_seen_outranks_its_report(void **state)
{
	(void)state;
	take(SHOWS_JUMP);
	report(ORDERS, "CheckpointJumped", REPORTED_TSO);
	take(LACKS_CAPTURE);
	assert_int_equal(verdict().risk, TD_RISK_JUMP);
}

static void no_other_entry_of_a_report_prevents_a_pause(void **state)
{
	static const char *const reasons[] = {NULL, "EarlierJump", "ReportedJump", "SeemedHung", "OfALaterRelease"};

	(void)state;
	for (size_t i = 0; i < COUNT(reasons); i++) {
		report(ORDERS, reasons[i], REPORTED_TSO);
		take(LACKS_CAPTURE);
		assert_false(must_keep_running());
	}
	report("default/other", "CheckpointJumped", REPORTED_TSO);
	take(LACKS_CAPTURE);
	assert_false(must_keep_running());
}

static void a_reported_jump_ends_when_its_report_says_so(void **state)
{
	(void)state;
	report(ORDERS, "CheckpointJumped", REPORTED_TSO);
	take(LACKS_CAPTURE);
	orders()->is_chosen_for_pause = true;
	report(ORDERS, "EarlierJump", REPORTED_TSO);
	take(LACKS_CAPTURE);
	assert_false(must_keep_running());
	assert_false(orders()->is_chosen_for_pause);
}

static void more_jumps_than_the_cache_can_name_count_for_all_changefeeds(void **state)
{
	(void)state;
	report("default/other", "CheckpointJumped", REPORTED_TSO);
	test.report.count = TD_REPORTED_JUMPS_MAX;
	take(LACKS_CAPTURE);
	assert_false(must_keep_running());
	test.report.count++;
	take(LACKS_CAPTURE);
	assert_true(must_keep_running());
}

/* Takes an inventory without a list, 11 s after the pod was emptied, and returns the stage of the hold. */
static enum td_hold_stage look_after_failed_lists(json_int_t resolved_wall_ms)
{
	const struct td_inventory inventory = {.began_ms = NOW_MS + 11000,
					       .ended_ms = NOW_MS + 11000,
					       .began_wall_ms = NOW_MS + 11000,
					       .resolved = json_pack("{s:I}", ORDERS, resolved_wall_ms)};

	orders()->listed.value_wall_ms = NOW_MS - 9000;
	orders()->hold = (struct td_tikv_hold){0};
	test.known.drain.emptied_ms = NOW_MS;
	test.known.drain.emptied_wall_ms = NOW_MS;
	(void)td_known_add_inventory(&test.known, &inventory, true);
	json_decref(inventory.resolved);
	return orders()->hold.stage;
}

static void the_resolved_time_shows_a_young_hold_if_the_lists_fail(void **state)
{
	(void)state;
	assert_int_equal(look_after_failed_lists(NOW_MS - 9000), TD_HOLD_LASTS);
	/* This hold has begun after the last list. */
	assert_int_equal(look_after_failed_lists(NOW_MS - 2000), TD_HOLD_LASTS);
	assert_int_equal(look_after_failed_lists(NOW_MS + 10000), TD_HOLD_NO_LAG);
	assert_int_equal(look_after_failed_lists(0), TD_HOLD_NO_LAG);
}

static bool has_moves_after_inventory(const char *moving_capture)
{
	const struct td_operator_counts counts = {.changefeed = "orders", .unfinished = 1};
	struct td_capture_load load = {.changefeeds[TD_WORK_MAINTAINERS] = (const char *[]){ORDERS},
				       .changefeed_counts[TD_WORK_MAINTAINERS] = 1,
				       .operators = &counts,
				       .operator_count = 1};
	struct td_inventory_capture capture = {.load = &load};

	(void)td_strlcpy_utf8(load.status.id, sizeof(load.status.id), moving_capture);
	(void)td_strlcpy_utf8(test.known.capture, sizeof(test.known.capture), "own");
	(void)td_known_add_inventory(&test.known, &(struct td_inventory){.captures = &capture, .count = 1}, true);
	return orders()->has_moves;
}

static void an_inventory_shows_new_moves_of_the_own_capture(void **state)
{
	(void)state;
	assert_false(has_moves_after_inventory("other"));
	assert_true(has_moves_after_inventory("own"));
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_jump_is_remembered_until_a_complete_read_shows_none),
		TEST(only_a_maintainer_on_an_old_capture_is_settled),
		TEST(a_maintainer_shows_its_checkpoint_before_the_list),
		TEST(a_resume_outdates_the_maintainers_checkpoint),
		TEST(the_end_of_a_jump_gives_the_pause_another_turn),
		TEST(a_reported_jump_counts_until_a_complete_read_shows_none),
		TEST(a_reported_jump_is_a_risk_of_this_stop_only_if_it_prevents_a_pause),
		TEST(a_jump_that_was_seen_outranks_its_report),
		TEST(no_other_entry_of_a_report_prevents_a_pause),
		TEST(a_reported_jump_ends_when_its_report_says_so),
		TEST(the_resolved_time_shows_a_young_hold_if_the_lists_fail),
		TEST(an_inventory_shows_new_moves_of_the_own_capture),
		TEST(more_jumps_than_the_cache_can_name_count_for_all_changefeeds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
