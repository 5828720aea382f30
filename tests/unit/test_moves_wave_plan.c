/* Which changefeeds get a wave. */
#include "moves/wave_plan.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static const char *const names[] = {"default/a", "default/b", "default/c", "default/d"};
static const struct td_dispatcher_counts dispatchers[] = {{10, 0, 0}, {10, 5, 0}, {11, 0, 0}, {11, 1, 0}};
static const struct td_capture_load load = {
	.changefeeds[TD_WORK_DISPATCHERS] = names, .changefeed_counts[TD_WORK_DISPATCHERS] = 4, .dispatchers = dispatchers};

/* `letters` are the last letters of the expected names. */
static void assert_plan(const struct td_strv *plan, const char *letters)
{
	assert_int_equal(plan->count, strlen(letters));
	for (size_t i = 0; letters[i]; i++)
		assert_string_equal(plan->at[i], names[letters[i] - 'a']);
}

static void the_settings_choose_among_the_changefeeds_with_more_than_ten_dispatchers(void **state)
{
	static const struct {
		struct td_config config;
		const char *chosen;
	} cases[] = {
		{{.all_at_once = TD_CHOICE_UNSET, .max_batch_size = 100}, "d"},
		{{.all_at_once = TD_CHOICE_UNSET, .max_batch_size = 100, .quick_drain = true}, "d"},
		{{.all_at_once = TD_CHOICE_TRUE, .max_batch_size = 100}, "cd"},
		{{.all_at_once = TD_CHOICE_FALSE, .max_batch_size = 100}, ""},
		{{.all_at_once = TD_CHOICE_TRUE, .max_batch_size = 99}, ""},
		{{.all_at_once = TD_CHOICE_UNSET, .max_batch_size = 0}, ""},
	};
	struct td_strv plan = {0};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		td_wave_plan_choose(&plan, &cases[i].config, &load);
		assert_plan(&plan, cases[i].chosen);
	}
	td_strv_done(&plan);
}

static void a_changefeed_stays_in_the_wave_until_it_has_left(void **state)
{
	const struct td_config config = {.all_at_once = TD_CHOICE_TRUE, .max_batch_size = 100};
	const struct td_dispatcher_counts last[] = {{50, 25, 0}, {50, 25, 0}, {1, 0, 0}};
	struct td_capture_load later = load;
	struct td_strv plan = {0};

	(void)state;
	td_wave_plan_choose(&plan, &config, &load);
	later.changefeed_counts[TD_WORK_DISPATCHERS] = 3;
	later.dispatchers = last;
	td_wave_plan_prune(&plan, &later);
	assert_plan(&plan, "c");
	td_strv_done(&plan);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_settings_choose_among_the_changefeeds_with_more_than_ten_dispatchers),
		cmocka_unit_test(a_changefeed_stays_in_the_wave_until_it_has_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
