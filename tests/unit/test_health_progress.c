/* Which changefeeds hold a rollout back. */
#include "base_test.h"

#include "health/progress.h"

/* The changefeeds are listed every 5 s. The rollout begins at 100 s, and its last drain at 160 s.
 * That pod's replacement is Ready at 180 s, and available at 190 s. */
#define START_S 100
#define DRAIN_S 160
#define READY_S 180
#define AVAILABLE_S 190
#define PERIOD_S 5

enum drain_verdict { GOES_ON, WAITS, STALLS };

static void list(struct td_known_changefeeds *known, const struct td_changefeed *changefeeds, size_t count, int64_t at_s)
{
	td_known_follow_list(known, changefeeds, count, at_s * 1000, at_s * 1000);
}

static enum drain_verdict assess(const struct td_known_changefeeds *known, int64_t now_s, struct td_progress *ret)
{
	const struct td_progress_input input = {.start_wall_ms = START_S * 1000,
						.drain_wall_ms = DRAIN_S * 1000,
						.ready_ms = READY_S * 1000,
						.unblocked_ms = AVAILABLE_S * 1000,
						.now_ms = now_s * 1000};

	td_progress_assess(known, &input, ret);
	if (ret->is_overdue)
		return STALLS;
	return ret->is_awaited ? WAITS : GOES_ON;
}

static void a_changefeed_that_replicated_at_the_start_must_have_advanced_recently(void **state)
{
	static const struct example {
		const char *claim;
		int64_t now_s;
		enum drain_verdict verdict;
		int64_t first_list_s, created_s, lag_s, stops_s, resumes_s, flush_s, falls_by_s;
	} examples[] = {
		{"it replicates", 195, GOES_ON, .lag_s = 2},
		{"an advance before the new pod was available does not count", 190, WAITS, .lag_s = 2},
		{"its lag is steady", 195, GOES_ON, .lag_s = 3600},
		{"it stops after the new pod was Ready", 195, WAITS, .stops_s = 185},
		{"and stays so", 215, STALLS, .stops_s = 185},
		{"its last advance is too old", 215, WAITS, .stops_s = 200},
		{"it stops with an earlier replacement", 210, STALLS, .stops_s = 120},
		{"which is no stall as soon as the pod is Ready", 205, WAITS, .stops_s = 120},
		{"so does a lagging changefeed", 210, STALLS, .lag_s = 3600, .stops_s = 120},
		{"so does a checkpoint that falls, and then stays", 210, STALLS, .stops_s = 170, .falls_by_s = 100},
		{"a new controller sees that, too", 230, STALLS, .first_list_s = 200, .stops_s = 120},
		{"and waits for its first list", 195, WAITS, .first_list_s = 200},
		{"and for its second", 200, WAITS, .first_list_s = 200},
		{"it has stopped before the rollout", 210, GOES_ON, .stops_s = 80},
		{"it moves again", 300, GOES_ON, .stops_s = 120, .resumes_s = 300},
		{"it was created after the last drain", 210, GOES_ON, .created_s = 170, .stops_s = 170},
		{"it was created before that drain", 210, STALLS, .created_s = 130, .stops_s = 170},
		{"it never replicated", 210, GOES_ON, .created_s = 130, .stops_s = 130},
		{"it flushes once a minute", 235, WAITS, .flush_s = 60},
		{"and one flush is enough", 295, GOES_ON, .flush_s = 60},
		{"but not for ever", 330, STALLS, .stops_s = 250, .flush_s = 60},
	};

	(void)state;
	for (const struct example *it = examples; it < examples + sizeof(examples) / sizeof(examples[0]); it++) {
		struct td_known_changefeeds known = {0};
		struct td_progress progress;
		enum drain_verdict verdict;

		for (int64_t at_s = it->first_list_s; at_s <= it->now_s; at_s += PERIOD_S) {
			bool has_stopped = it->stops_s && at_s > it->stops_s && (!it->resumes_s || at_s < it->resumes_s);
			int64_t done_s = has_stopped ? it->stops_s - it->falls_by_s : at_s;
			int64_t flushed_s = it->flush_s ? done_s - done_s % it->flush_s : done_s;
			const struct td_changefeed feeds[] = {
				{.name = "healthy", .checkpoint_wall_ms = at_s * 1000},
				{.name = "it", .checkpoint_wall_ms = (flushed_s - it->lag_s) * 1000}};

			list(&known, feeds, at_s >= it->created_s ? 2 : 1, at_s);
		}
		verdict = assess(&known, it->now_s, &progress);
		td_known_done(&known);
		if (verdict != it->verdict || (verdict == STALLS && strcmp(progress.still.text, "it") != 0))
			fail_msg("%s: verdict %d, \"%s\"", it->claim, verdict, progress.still.text);
	}
}

static void an_advance_during_a_long_gap_is_not_recent(void **state)
{
	struct td_known_changefeeds known = {0};
	struct td_progress progress;

	(void)state;
	list(&known, &(struct td_changefeed){.name = "a", .checkpoint_wall_ms = 1000}, 1, 1);
	list(&known, &(struct td_changefeed){.name = "a", .checkpoint_wall_ms = 2000}, 1, START_S);
	assert_int_equal(assess(&known, 195, &progress), GOES_ON);
	list(&known, &(struct td_changefeed){.name = "a", .checkpoint_wall_ms = 195000}, 1, 195);
	list(&known, &(struct td_changefeed){.name = "a", .checkpoint_wall_ms = 200000}, 1, 300);
	assert_int_equal(assess(&known, 300, &progress), WAITS);
	td_known_done(&known);
}

static void only_lasting_empty_lists_show_that_all_changefeeds_are_paused(void **state)
{
	const struct td_changefeed stuck = {.name = "a", .checkpoint_wall_ms = START_S * 1000};
	struct td_known_changefeeds known = {0};
	struct td_progress progress;

	(void)state;
	for (int at_s = START_S; at_s <= 195; at_s += 5)
		list(&known, &stuck, 1, at_s);
	list(&known, NULL, 0, 195);
	assert_int_equal(assess(&known, 195, &progress), WAITS);
	list(&known, &stuck, 1, 210);
	assert_int_equal(assess(&known, 210, &progress), STALLS);
	list(&known, NULL, 0, 215);
	list(&known, NULL, 0, 224);
	assert_int_equal(assess(&known, 224, &progress), STALLS);
	list(&known, NULL, 0, 225);
	assert_int_equal(assess(&known, 225, &progress), GOES_ON);
	td_known_done(&known);
}

static void a_cluster_without_changefeeds_waits_only_for_a_second_list(void **state)
{
	struct td_known_changefeeds known = {0};
	struct td_progress progress;

	(void)state;
	list(&known, NULL, 0, 195);
	assert_int_equal(assess(&known, 195, &progress), WAITS);
	list(&known, NULL, 0, 196);
	assert_int_equal(assess(&known, 196, &progress), GOES_ON);
}

static void three_changefeeds_are_named_and_the_others_counted(void **state)
{
	const int64_t at_ms = START_S * 1000;
	const struct td_changefeed feeds[] = {{.name = "a", .checkpoint_wall_ms = at_ms},
					      {.name = "b", .checkpoint_wall_ms = at_ms},
					      {.name = "c", .checkpoint_wall_ms = at_ms},
					      {.name = "d", .checkpoint_wall_ms = at_ms},
					      {.name = "e", .checkpoint_wall_ms = at_ms}};
	struct td_known_changefeeds known = {0};
	struct td_progress progress;

	(void)state;
	for (int at_s = START_S; at_s <= 210; at_s += 5)
		list(&known, feeds, 5, at_s);
	assert_int_equal(assess(&known, 210, &progress), STALLS);
	assert_string_equal(progress.still.text, "a, b, c and 2 more");
	td_known_done(&known);
}

static void the_changefeed_of_a_stuck_maintainer_counts_although_it_had_stopped_before(void **state)
{
	const struct td_changefeed stuck = {.name = "default/orders", .checkpoint_wall_ms = 1000};
	struct td_progress_input input = {.start_wall_ms = START_S * 1000, .drain_wall_ms = DRAIN_S * 1000};
	struct td_known_changefeeds known = {0};
	struct td_progress progress;

	(void)state;
	list(&known, &stuck, 1, AVAILABLE_S);
	td_progress_assess(&known, &input, &progress);
	assert_false(progress.is_awaited);
	input.stuck_changefeed = "default/orders";
	td_progress_assess(&known, &input, &progress);
	assert_true(progress.is_awaited);
	td_known_done(&known);
}

static void only_a_changefeed_that_advances_without_a_lag_keeps_up(void **state)
{
	static const struct example {
		const char *claim;
		bool keeps_up;
		/* The checkpoints in the lists at 100 s and at 105 s. */
		int64_t first_s, second_s;
		bool has_failed, is_pause_off;
	} examples[] = {
		{"it replicates", .keeps_up = true, .first_s = 98, .second_s = 103},
		{"it advances, but lags", .keeps_up = false, .first_s = 80, .second_s = 90},
		{"it has just stopped", .keeps_up = false, .first_s = 99, .second_s = 99},
		{"it stands still, and its clock is ahead", .keeps_up = false, .first_s = 500, .second_s = 500},
		{"it has failed, and so has no sink", .keeps_up = true, .first_s = 10, .second_s = 10, .has_failed = true},
		{"without the pause, only a lag as long as a stall counts", .keeps_up = true, .first_s = 80, .second_s = 90,
		 .is_pause_off = true},
	};

	(void)state;
	for (const struct example *example = examples; example < examples + sizeof(examples) / sizeof(*example); example++) {
		struct td_changefeed changefeed = {.name = "default/orders", .lacks_sink = example->has_failed};
		struct td_known_changefeeds known = {0};
		struct td_keeping_up result;

		changefeed.checkpoint_wall_ms = example->first_s * 1000;
		list(&known, &changefeed, 1, 100);
		changefeed.checkpoint_wall_ms = example->second_s * 1000;
		list(&known, &changefeed, 1, 105);
		td_progress_assess_lag(&known, example->is_pause_off ? 0 : 30000, &result);
		if (result.is_shown != example->keeps_up || (result.behind.count == 0) != example->keeps_up)
			fail_msg("%s", example->claim);

		/* A new coordinator lists nothing at first. */
		list(&known, NULL, 0, 106);
		td_progress_assess_lag(&known, 30000, &result);
		assert_false(result.is_shown);
		td_known_done(&known);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_changefeed_that_replicated_at_the_start_must_have_advanced_recently),
		cmocka_unit_test(only_a_changefeed_that_advances_without_a_lag_keeps_up),
		cmocka_unit_test(an_advance_during_a_long_gap_is_not_recent),
		cmocka_unit_test(only_lasting_empty_lists_show_that_all_changefeeds_are_paused),
		cmocka_unit_test(a_cluster_without_changefeeds_waits_only_for_a_second_list),
		cmocka_unit_test(three_changefeeds_are_named_and_the_others_counted),
		cmocka_unit_test(the_changefeed_of_a_stuck_maintainer_counts_although_it_had_stopped_before),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
