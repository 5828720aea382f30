/* Tests when a run of a simulation fails. */
#include "../simulation/verdict.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static const struct objection promise = {.rule = "a promise", .is_absolute = true};
static const struct objection rule = {.rule = "a rule"};
static const struct objection other_rule = {.rule = "another rule"};

static struct findings findings;

static int set_up(void **state)
{
	*state = calloc(2, sizeof(struct verdict));
	return *state == NULL;
}

static int tear_down(void **state)
{
	free(*state);
	return 0;
}

static void add_lives(struct verdict *verdict, uint64_t first_seed, uint64_t count, const struct objection *objection)
{
	for (uint64_t seed = first_seed; seed < first_seed + count; seed++) {
		findings_begin(&findings, seed);
		findings_note_stall(&findings, (int64_t)seed);
		assert_true(findings_add(&findings, objection));
		assert_false(findings_add(&findings, objection));
		verdict_add_life(verdict, &findings, "");
	}
}

static void a_promise_fails_the_run_also_after_a_harmless_objection(void **state)
{
	findings_begin(&findings, 1);
	assert_true(findings_add(&findings, &rule));
	assert_true(findings_add(&findings, &promise));
	verdict_add_life(*state, &findings, "");
	assert_true(verdict_fails(*state, 1000000));
}

static void any_rule_fails_a_script(void **state)
{
	findings_begin(&findings, 1);
	findings.is_script = true;
	assert_true(findings_add(&findings, &rule));
	verdict_add_life(*state, &findings, "");
	assert_true(verdict_fails(*state, 1000000));
}

static void each_rule_has_its_own_rate_over_all_workers(void **state)
{
	struct verdict *workers = *state;

	add_lives(&workers[0], 100, 10, &rule);
	add_lives(&workers[0], 200, 10, &other_rule);
	assert_false(verdict_fails(&workers[0], 10000));
	add_lives(&workers[1], 700, 1, &rule);
	verdict_merge(&workers[0], &workers[1]);
	assert_true(verdict_fails(&workers[0], 10000));
	assert_int_equal(workers[0].rules[0].example.seed, 700);
}

static void a_short_run_tolerates_chance_and_no_more_than_a_long_run(void **state)
{
	(void)state;
	assert_int_equal(verdict_tolerated_lives(1), 1);
	assert_int_equal(verdict_tolerated_lives(100), 1);
	assert_int_equal(verdict_tolerated_lives(500), 3);
	assert_int_equal(verdict_tolerated_lives(1000), 4);
	assert_int_equal(verdict_tolerated_lives(10000), 10);
	assert_int_equal(verdict_tolerated_lives(2000000), 2000);
	for (uint64_t lives = 1; lives < 12000; lives++)
		assert_true(verdict_tolerated_lives(lives) <= verdict_tolerated_lives(lives + 1));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_promise_fails_the_run_also_after_a_harmless_objection),
		TEST(any_rule_fails_a_script),
		TEST(each_rule_has_its_own_rate_over_all_workers),
		TEST(a_short_run_tolerates_chance_and_no_more_than_a_long_run),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
