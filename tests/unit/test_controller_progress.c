/* Which changefeeds hold a rollout back. */
#include "base_test.h"

#include "base/text.h"
#include "controller/plan/progress.h"

/* Samples are taken every 5 s. The drain begins at 100 s, and the new pod is Ready at 120 s. */
#define DRAIN_MS 100000
#define READY_MS 120000
#define END_MS 150000
#define FOREVER_MS INT64_C(1000000000)

static void only_a_changefeed_that_replicated_and_has_stopped_is_stuck(void **state)
{
	static const struct {
		const char *claim;
		int64_t first_sample_ms, created_ms, lag_ms, stops_ms, resumes_ms;
		bool is_stuck;
	} cases[] = {
		{"it replicates", 90000, 0, 2000, FOREVER_MS, FOREVER_MS, false},
		{"its lag is steady", 90000, 0, 3600000, FOREVER_MS, FOREVER_MS, false},
		{"it stops with the replacement", 90000, 0, 2000, 110000, FOREVER_MS, true},
		{"so does a lagging changefeed", 90000, 0, 3600000, 110000, FOREVER_MS, true},
		{"a new controller sees that, too", 130000, 0, 2000, 110000, FOREVER_MS, true},
		{"it has stopped long before", 10000, 0, 2000, 50000, FOREVER_MS, false},
		{"it moves again", 90000, 0, 2000, 110000, 145000, false},
		{"it was created after the drain", 90000, 115000, 0, 115000, FOREVER_MS, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct td_progress progress = {0};
		char stuck[TD_TEXT_MAX];

		for (int64_t now_ms = cases[i].first_sample_ms; now_ms <= END_MS; now_ms += 5000) {
			bool stands_still = now_ms > cases[i].stops_ms && now_ms < cases[i].resumes_ms;
			struct td_changefeed feed = {"default/a",
						     (stands_still ? cases[i].stops_ms : now_ms) - cases[i].lag_ms};

			td_progress_add_sample(&progress, &feed, now_ms >= cases[i].created_ms, now_ms, now_ms);
		}
		td_progress_find_stuck(&progress, DRAIN_MS, READY_MS, stuck);
		td_progress_done(&progress);
		if (strcmp(stuck, cases[i].is_stuck ? "default/a" : "") != 0)
			fail_msg("%s: \"%s\"", cases[i].claim, stuck);
	}
}

static void a_move_during_a_long_gap_is_not_recent(void **state)
{
	struct td_progress progress = {0};
	char stuck[TD_TEXT_MAX];

	(void)state;
	td_progress_add_sample(&progress, &(struct td_changefeed){"default/a", 1000}, 1, 1000, 1000);
	td_progress_add_sample(&progress, &(struct td_changefeed){"default/a", 2000}, 1, DRAIN_MS, DRAIN_MS);
	td_progress_find_stuck(&progress, DRAIN_MS, READY_MS, stuck);
	assert_string_equal(stuck, "");
	td_progress_done(&progress);
}

static void three_changefeeds_are_named_and_the_others_counted(void **state)
{
	const struct td_changefeed feeds[] = {
		{"a", DRAIN_MS}, {"b", DRAIN_MS}, {"c", DRAIN_MS}, {"d", DRAIN_MS}, {"e", DRAIN_MS}};
	struct td_progress progress = {0};
	char stuck[TD_TEXT_MAX];

	(void)state;
	td_progress_add_sample(&progress, feeds, 5, END_MS, END_MS);
	td_progress_find_stuck(&progress, DRAIN_MS, READY_MS, stuck);
	assert_string_equal(stuck, "a, b, c and 2 more");
	td_progress_done(&progress);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_changefeed_that_replicated_and_has_stopped_is_stuck),
		cmocka_unit_test(a_move_during_a_long_gap_is_not_recent),
		cmocka_unit_test(three_changefeeds_are_named_and_the_others_counted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
