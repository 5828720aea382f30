/* When a drain makes no progress, and which changefeeds are blamed for it. */
#include "health/remaining_work.h"

#include "controller/plan/history.h"
#include "core/pace.h"
#include "core_script.h"

#define DRAIN_MS 100000

static const struct td_assessed_drain request = {.began_wall_ms = DRAIN_MS};

static void the_core_counts_from_when_work_last_left(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	script_pass(&s, 40000);
	s.counts.dispatchers--;
	script_pass(&s, 2000);
	assert_in_range(td_core_no_progress_ms(&s.core), 0, 2000);

	/* TiCDC's own count goes up and down while the tables stay. */
	for (int i = 0; i < 10; i++) {
		s.left += i % 2 ? 1 : -1;
		script_pass(&s, 7000);
	}
	assert_in_range(td_core_no_progress_ms(&s.core), 69000, 72000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);

	/* Metrics that cannot be read show no standstill. */
	s.fails[TD_REQUEST_COUNTS] = "HTTP 500";
	script_pass(&s, 30000);
	assert_in_range(td_core_no_progress_ms(&s.core), 69000, 72000);
}

/* Assesses a first read of the metrics, with tables of up to four changefeeds. */
static void assess(struct td_remaining_work *remaining, struct td_capture_load load,
		   const struct td_known_changefeeds *known)
{
	static const struct td_dispatcher_counts dispatchers[4];

	load.dispatchers = dispatchers;
	td_remaining_work_assess(remaining, &load, known, request);
}

static void only_a_changefeed_that_stopped_before_the_drain_blocks_it(void **state)
{
	static const char *const with_tables[] = {"healthy", "lagging", "moving", "unlisted"};
	static const char *const with_maintainer[] = {"blocked", "healthy"};
	struct td_capture_load load = {
		.changefeeds = {[TD_WORK_MAINTAINERS] = with_maintainer, [TD_WORK_DISPATCHERS] = with_tables},
		.changefeed_counts = {[TD_WORK_DISPATCHERS] = 4}};
	struct td_known_changefeeds known = {0};
	struct td_remaining_work remaining = {0};

	(void)state;
	for (int64_t at_ms = DRAIN_MS - 5000; at_ms <= DRAIN_MS + 65000; at_ms += 5000) {
		int64_t until_drain_ms = td_min_ms(at_ms, DRAIN_MS);
		const struct td_changefeed list[] = {{.name = "blocked", .checkpoint_wall_ms = DRAIN_MS - 15000},
						     {.name = "elsewhere", .checkpoint_wall_ms = 1000},
						     {.name = "healthy", .checkpoint_wall_ms = at_ms},
						     {.name = "lagging", .checkpoint_wall_ms = until_drain_ms - 50000},
						     {.name = "moving", .checkpoint_wall_ms = until_drain_ms - 2000}};

		td_known_follow_list(&known, list, 5, at_ms, at_ms);
	}
	assess(&remaining, load, &known);
	assert_string_equal(remaining.still.text, "lagging, moving");
	assert_int_equal(remaining.blocked_ms, 0);

	load.changefeed_counts[TD_WORK_MAINTAINERS] = 2;
	assess(&remaining, load, &known);
	assert_string_equal(remaining.left.text, "healthy, lagging, moving and 2 more");
	assert_int_equal(remaining.blocked_ms, 70000);

	assess(&remaining, load, NULL);
	assert_int_equal(remaining.left.count, 5);
	assert_int_equal(remaining.still.count, 0);
	assert_int_equal(remaining.blocked_ms, 0);
	td_known_done(&known);
}

/* Returns blocked_ms for a checkpoint that was first listed a minute after the drain had begun. */
static int64_t blocked_ms_of_unwatched(int64_t age_ms)
{
	static const char *const names[] = {"orders"};
	const struct td_capture_load load = {.changefeeds[TD_WORK_DISPATCHERS] = names,
					     .changefeed_counts[TD_WORK_DISPATCHERS] = 1};
	const struct td_changefeed orders = {.name = "orders", .checkpoint_wall_ms = DRAIN_MS - age_ms};
	struct td_known_changefeeds known = {0};
	struct td_remaining_work remaining = {0};

	for (int64_t at_ms = DRAIN_MS + 60000; at_ms <= DRAIN_MS + 150000; at_ms += 5000)
		td_known_follow_list(&known, &orders, 1, at_ms, at_ms);
	assess(&remaining, load, &known);
	td_known_done(&known);
	return remaining.blocked_ms;
}

static void lag_that_was_not_watched_before_the_drain_is_no_block(void **state)
{
	(void)state;
	assert_int_equal(blocked_ms_of_unwatched(15000), 0);
	assert_int_equal(blocked_ms_of_unwatched(61000), 90000);
}

static void a_checkpoint_that_stopped_before_the_drain_is_old_and_may_show_a_ddl(void **state)
{
	static const char *const names[] = {"orders"};
	struct td_capture_load load = {.changefeeds[TD_WORK_DISPATCHERS] = names,
				       .changefeed_counts[TD_WORK_DISPATCHERS] = 1,
				       .ddl_changefeeds = names};
	const struct td_changefeed orders = {.name = "orders", .checkpoint_wall_ms = DRAIN_MS - 15000};
	struct td_known_changefeeds known = {0};
	struct td_remaining_work remaining = {0};

	(void)state;
	for (int64_t at_ms = DRAIN_MS; at_ms <= DRAIN_MS + 20000; at_ms += 5000)
		td_known_follow_list(&known, &orders, 1, at_ms, at_ms);
	assess(&remaining, load, &known);
	assert_true(remaining.has_old_checkpoint);
	assert_int_equal(remaining.in_ddl.count, 0);
	load.ddl_count = 1;
	assess(&remaining, load, &known);
	assert_string_equal(remaining.in_ddl.text, "orders");
	td_known_done(&known);
}

static void all_work_is_stalled_only_if_each_part_is_known_to_be(void **state)
{
	enum { STALLED, ADVANCES, UNLISTED, UNNAMED_TABLE, UNNAMED_MAINTAINER, CASES };
	static const char *const names[] = {"orders", "search"};
	static const struct td_dispatcher_counts dispatchers[] = {{.all = 2}, {.all = 3}};

	(void)state;
	for (int i = 0; i < CASES; i++) {
		const struct td_capture_load load = {
			.counts = {.maintainers = i == UNNAMED_MAINTAINER, .dispatchers = 5 + (i == UNNAMED_TABLE)},
			.changefeeds[TD_WORK_DISPATCHERS] = names,
			.changefeed_counts[TD_WORK_DISPATCHERS] = 2,
			.dispatchers = dispatchers};
		struct td_changefeed list[] = {{.name = "orders", .checkpoint_wall_ms = 1000},
					       {.name = "search", .checkpoint_wall_ms = 1000}};
		struct td_known_changefeeds known = {0};
		struct td_remaining_work remaining = {0};

		for (int64_t at_ms = DRAIN_MS; at_ms <= DRAIN_MS + 10000; at_ms += 5000) {
			list[1].checkpoint_wall_ms += i == ADVANCES;
			td_known_follow_list(&known, list, i == UNLISTED ? 1 : 2, at_ms, at_ms);
		}
		td_remaining_work_assess(&remaining, &load, &known, request);
		assert_int_equal(remaining.is_all_hopeless, i == STALLED);
		td_known_done(&known);
	}
}

static void a_drain_begins_with_its_first_request(void **state)
{
	struct td_pod_snapshot pod = {.drain = {.phase = TD_DRAIN_RUNNING, .work_key = 1, .created_wall_ms = DRAIN_MS}};
	struct td_work_history work = {0};
	struct td_clock clock = {0};

	(void)state;
	(void)td_history_follow_work(&work, &pod, &clock);
	pod.drain.created_wall_ms += 600000;
	pod.drain.work_key++;
	(void)td_history_follow_work(&work, &pod, &clock);
	assert_int_equal(work.drain_wall_ms, DRAIN_MS);

	pod.drain.phase = TD_DRAIN_DONE;
	(void)td_history_follow_work(&work, &pod, &clock);
	pod.drain.phase = TD_DRAIN_RUNNING;
	(void)td_history_follow_work(&work, &pod, &clock);
	assert_int_equal(work.drain_wall_ms, pod.drain.created_wall_ms);
}

static void paused_and_failed_work_counts_as_stalled_but_not_after_a_single_empty_list(void **state)
{
	static const char *const name = "default/orders";
	static const struct td_dispatcher_counts dispatchers = {.all = 2};
	const struct td_capture_load load = {.counts.dispatchers = 2,
					     .changefeeds[TD_WORK_DISPATCHERS] = &name,
					     .changefeed_counts[TD_WORK_DISPATCHERS] = 1,
					     .dispatchers = &dispatchers};
	const struct td_changefeed running = {.name = name, .checkpoint_wall_ms = DRAIN_MS};
	const struct td_changefeed failed = {.name = name, .checkpoint_wall_ms = DRAIN_MS, .lacks_sink = true};
	const struct td_changefeed other = {.name = "default/search", .checkpoint_wall_ms = DRAIN_MS};
	const struct {
		const struct td_changefeed *listed;
		bool is_all_hopeless;
	} lists[] = {{&running, false}, {NULL, false}, {NULL, true}, {&running, false}, {&failed, true}, {&other, true}};
	struct td_known_changefeeds known = {0};
	struct td_remaining_work remaining = {0};

	(void)state;
	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		td_known_follow_list(&known, lists[i].listed, lists[i].listed != NULL, DRAIN_MS, DRAIN_MS);
		td_remaining_work_assess(&remaining, &load, &known, request);
		assert_int_equal(remaining.is_all_hopeless, lists[i].is_all_hopeless);
	}
	td_known_done(&known);
}

/* Lists a changefeed twice a second from the deletion on. Returns when its table first counts as stalled, or -1. */
static int64_t stalled_after_ms(int64_t first_lag_ms, int64_t advances_until_ms, bool is_listed)
{
	static const char *const name = "default/orders";
	static const struct td_dispatcher_counts dispatchers = {.all = 1};
	const struct td_capture_load load = {.counts.dispatchers = 1,
					     .changefeeds[TD_WORK_DISPATCHERS] = &name,
					     .changefeed_counts[TD_WORK_DISPATCHERS] = 1,
					     .dispatchers = &dispatchers};
	const struct td_assessed_drain deletion = {.began_wall_ms = 10 * DRAIN_MS, .leaves_still_work = true};
	struct td_known_changefeeds known = {0};
	struct td_remaining_work remaining = {0};
	int64_t after_ms = 0;

	for (; after_ms <= 60000; after_ms += 500) {
		int64_t now_ms = deletion.began_wall_ms + after_ms;
		int64_t value_ms = deletion.began_wall_ms + td_min_ms(after_ms, advances_until_ms) - first_lag_ms;
		const struct td_changefeed listed = {.name = name, .checkpoint_wall_ms = value_ms};

		td_known_follow_list(&known, &listed, is_listed, now_ms, now_ms);
		td_remaining_work_assess(&remaining, &load, &known, deletion);
		if (remaining.is_all_hopeless)
			break;
	}
	td_known_done(&known);
	return remaining.is_all_hopeless ? after_ms : -1;
}

static void a_classic_deletion_leaves_only_what_has_stood_still_since_before_it(void **state)
{
	(void)state;
	/* An old hang needs a second list, and a young hang must also become 10 s old. */
	assert_int_equal(stalled_after_ms(60000, 0, true), 1500);
	assert_int_equal(stalled_after_ms(3000, 0, true), 7000);
	/* A steady lag, and a clock that is five minutes off in either direction. */
	assert_int_equal(stalled_after_ms(30000, 60000, true), -1);
	assert_int_equal(stalled_after_ms(300000, 60000, true), -1);
	assert_int_equal(stalled_after_ms(-300000, 60000, true), -1);
	/* The drain's own moves stop the checkpoint for a minute, also beside such a lag or clock. */
	assert_int_equal(stalled_after_ms(2000, 500, true), -1);
	assert_int_equal(stalled_after_ms(30000, 500, true), -1);
	assert_int_equal(stalled_after_ms(300000, 500, true), -1);
	/* A new owner lists no changefeed at first. */
	assert_int_equal(stalled_after_ms(2000, 60000, false), 20000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_core_counts_from_when_work_last_left),
		cmocka_unit_test(only_a_changefeed_that_stopped_before_the_drain_blocks_it),
		cmocka_unit_test(lag_that_was_not_watched_before_the_drain_is_no_block),
		cmocka_unit_test(a_checkpoint_that_stopped_before_the_drain_is_old_and_may_show_a_ddl),
		cmocka_unit_test(all_work_is_stalled_only_if_each_part_is_known_to_be),
		cmocka_unit_test(a_drain_begins_with_its_first_request),
		cmocka_unit_test(paused_and_failed_work_counts_as_stalled_but_not_after_a_single_empty_list),
		cmocka_unit_test(a_classic_deletion_leaves_only_what_has_stood_still_since_before_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
