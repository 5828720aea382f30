/* When only stalled work is left on a capture, and what merely looks like that. */
#include "ticdc/stall_watch.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define START_S 100000
#define NEVER (-1)

/* What a capture shows of the changefeed "orders", in seconds from the start of its drain. */
struct story {
	const char *name;
	/* When the verdict first holds. */
	int stalled_s;
	/* The checkpoint's age at the start, and the period of its advances if it has any. */
	int age_s, step_s;
	/* When some tables leave, and when a table arrives, or 0. */
	int leave_s, arrive_s;
	/* A DDL runs for the first ddl_s of each period. */
	int ddl_s, ddl_period_s;
	/* From when on no list arrives, or 0. */
	int unlisted_s;
	bool replicates, lacks_metric, only_redo, is_classic, is_watched_late;
	bool has_healthy_maintainer, has_unnamed_table;
};

static int64_t ms(int seconds)
{
	return (int64_t)(START_S + seconds) * 1000;
}

static int64_t checkpoint_ms(const struct story *story, int at_s)
{
	return ms((story->step_s ? at_s / story->step_s : 0) - story->age_s);
}

static bool read_metrics(struct td_stall_watch *watch, const struct td_checkpoints *checkpoints, const struct story *story,
			 int at_s)
{
	static const char *const orders[] = {"orders"}, *const healthy[] = {"healthy"};
	uint32_t stayed = story->leave_s && at_s >= story->leave_s ? 10 : 20;
	uint32_t count = stayed + (story->arrive_s && at_s >= story->arrive_s);
	int64_t local_ms = story->replicates ? ms(at_s - story->age_s) : checkpoint_ms(story, at_s);
	const struct td_dispatcher_counts tables = {.all = count,
						    .redo = story->only_redo ? count : 0,
						    .checkpoint_wall_ms = story->lacks_metric ? 0 : local_ms};
	const struct td_capture_load load = {
		.status = {.id = "local", .liveness = at_s || story->is_watched_late ? TD_DRAINING : TD_ALIVE},
		.is_classic = story->is_classic,
		.counts = {.maintainers = story->has_healthy_maintainer, .dispatchers = count + story->has_unnamed_table},
		.changefeeds = {healthy, orders},
		.changefeed_counts = {story->has_healthy_maintainer, 1},
		.dispatchers = &tables,
		.ddl_changefeeds = orders,
		.ddl_count = story->ddl_s && at_s % story->ddl_period_s < story->ddl_s};

	return td_stall_watch_observe(watch, &load, checkpoints, ms(at_s));
}

static int first_verdict_s(const struct story *story)
{
	struct td_stall_watch watch = {0};
	struct td_checkpoints checkpoints = {0};
	int found_s = NEVER;

	for (int at_s = 0; at_s < 300 && found_s == NEVER; at_s++) {
		const struct td_changefeed list[] = {{.name = "healthy", .checkpoint_wall_ms = ms(at_s)},
						     {.name = "orders", .checkpoint_wall_ms = checkpoint_ms(story, at_s)}};

		if (!story->unlisted_s || at_s < story->unlisted_s)
			td_checkpoints_add_list(&checkpoints, list, 2, ms(at_s), ms(at_s));
		if (read_metrics(&watch, &checkpoints, story, at_s))
			found_s = at_s;
	}
	td_stall_watch_done(&watch);
	td_checkpoints_done(&checkpoints);
	return found_s;
}

static void each_story_has_its_verdict_in_time(void **state)
{
	static const struct story stories[] = {
		{"an old stall", 20, .age_s = 120},
		{"a young stall", 51, .age_s = 10},
		{"PD's clock is ahead", 61, .age_s = -3600},
		{"some tables still leave", 35, .age_s = 120, .leave_s = 15},
		{"a lag that advances", NEVER, .age_s = 3600, .step_s = 19},
		{"a lag with rare steps, once seen", NEVER, .age_s = 10, .step_s = 50},
		{"slow scans", NEVER, .leave_s = 2, .replicates = true},
		{"slow scans beside a lag", NEVER, .age_s = 3600, .leave_s = 2, .replicates = true},
		{"perhaps slow scans", NEVER, .leave_s = 2, .lacks_metric = true},
		{"perhaps tables left before the watch", NEVER, .replicates = true, .is_watched_late = true},
		{"a hung sink, watched late", 20, .age_s = 120, .is_watched_late = true},
		{"a blocked control queue", 61, .replicates = true},
		{"a table arrives beside a blocked control queue", 61, .arrive_s = 2, .replicates = true},
		{"a table arrives beside slow scans", NEVER, .leave_s = 2, .arrive_s = 4, .replicates = true},
		{"a hung redo log", 61, .leave_s = 2, .lacks_metric = true, .only_redo = true},
		{"a classic stall", 61, .leave_s = 2, .lacks_metric = true, .is_classic = true},
		{"a long DDL", 203, .ddl_s = 200, .ddl_period_s = 1000},
		{"short DDLs reset no timer", 23, .age_s = 120, .ddl_s = 7, .ddl_period_s = 8},
		{"lists that end", NEVER, .unlisted_s = 50},
		{"an outdated list", NEVER, .age_s = 120, .leave_s = 19, .unlisted_s = 22},
		{"a healthy maintainer", NEVER, .age_s = 120, .has_healthy_maintainer = true},
		{"a table without a name", NEVER, .age_s = 120, .has_unnamed_table = true},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(stories) / sizeof(stories[0]); i++) {
		int found_s = first_verdict_s(&stories[i]);

		if (found_s != stories[i].stalled_s)
			fail_msg("%s: after %d s, not %d s", stories[i].name, found_s, stories[i].stalled_s);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(each_story_has_its_verdict_in_time)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
