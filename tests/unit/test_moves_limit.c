/* How many moves may be unfinished. */
#include "moves/limit.h"
#include "moves/limiter.h"

#include "base_test.h"

static struct td_move_limit limit;
static int64_t now_ms;

static void begin(size_t max, bool is_urgent)
{
	limit = (struct td_move_limit){.max = max};
	now_ms = 1000000;
	td_move_limit_begin(&limit, is_urgent, now_ms);
}

/* Makes as many moves as the limit allows, which all take this long. Returns the limit after these rounds. */
static size_t after_rounds(int rounds, int64_t took_ms)
{
	for (int round = 0; round < rounds; round++) {
		size_t size = td_move_limit_at(&limit, now_ms);
		bool is_sample = td_move_limit_is_lowest(&limit, now_ms);

		now_ms += took_ms;
		for (size_t i = 0; i < size; i++)
			td_move_limit_add_timed(&limit, took_ms, is_sample, now_ms);
	}
	return td_move_limit_at(&limit, now_ms);
}

static void quick_moves_raise_the_limit_up_to_the_setting(void **)
{
	begin(100, false);
	assert_int_equal(td_move_limit_at(&limit, now_ms), 5);
	assert_int_equal(after_rounds(1, 2000), 10);
	assert_int_equal(after_rounds(6, 2010), 100);
	begin(20, false);
	assert_int_equal(after_rounds(10, 2010), 20);
	begin(0, true);
	assert_int_equal(after_rounds(10, 2010), 0);
}

static void slow_moves_leave_one_which_shows_when_moves_are_quick_again(void **)
{
	begin(100, false);
	assert_int_equal(after_rounds(10, 2010), 100);
	assert_int_equal(after_rounds(1, 4010), 1);
	assert_int_equal(after_rounds(10, 4010), 1);
	assert_int_equal(after_rounds(12, 2010), 100);
}

static void moves_that_do_not_end_lower_the_limit(void **)
{
	begin(100, false);
	assert_int_equal(after_rounds(10, 2010), 100);
	assert_int_equal(td_move_limit_at(&limit, now_ms + 4000), 1);
}

/* Returns the first limit of a batch that begins so long after 40 tables have quickly left first. */
static size_t limit_after_first_moves(unsigned kinds, int64_t gap_ms)
{
	static struct td_limiter limiter;

	begin(100, false);
	now_ms += 4000;
	td_move_limit_add_counted(&limit, 40, now_ms);
	limiter.limit = limit;
	td_limiter_allow(&limiter, TD_MOVES_FIRST, now_ms);
	td_limiter_allow(&limiter, kinds, now_ms + gap_ms);
	return td_move_limit_at(&limiter.limit, now_ms + gap_ms);
}

static void a_batch_keeps_what_the_first_moves_have_just_earned(void **)
{
	assert_int_equal(limit_after_first_moves(TD_MOVES_BATCH, 1000), 40);
	assert_int_equal(limit_after_first_moves(TD_MOVES_BATCH, 4000), TD_TRIAL_MOVES);
	assert_int_equal(limit_after_first_moves(TD_MOVES_BATCH | TD_MOVES_URGENT, 1000), TD_OWN_PACE);
}

static void a_failure_or_an_instant_response_earns_nothing(void **)
{
	begin(100, false);
	assert_int_equal(after_rounds(10, 30), 5);
	td_move_limit_add_failed(&limit);
	assert_int_equal(td_move_limit_at(&limit, now_ms), 1);
}

static void an_urgent_drain_accepts_slow_moves_until_its_own_slow_them_further(void **)
{
	begin(100, true);
	assert_int_equal(td_move_limit_at(&limit, now_ms), 10);
	assert_int_equal(after_rounds(5, 8010), 100);
	assert_int_equal(after_rounds(2, 14010), 10);
	/* The moves stay slow although they are few, so the limit was not the cause. */
	assert_int_equal(after_rounds(7, 14010), 100);
}

static void counted_moves_earn_their_rate_from_the_first_second_on(void **)
{
	begin(100, false);
	td_move_limit_add_counted(&limit, 14, now_ms + 10);
	assert_int_equal(td_move_limit_at(&limit, now_ms + 10), 56);
	assert_int_equal(td_move_limit_at(&limit, now_ms + 2000), 28);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(quick_moves_raise_the_limit_up_to_the_setting),
		cmocka_unit_test(slow_moves_leave_one_which_shows_when_moves_are_quick_again),
		cmocka_unit_test(moves_that_do_not_end_lower_the_limit),
		cmocka_unit_test(a_batch_keeps_what_the_first_moves_have_just_earned),
		cmocka_unit_test(a_failure_or_an_instant_response_earns_nothing),
		cmocka_unit_test(an_urgent_drain_accepts_slow_moves_until_its_own_slow_them_further),
		cmocka_unit_test(counted_moves_earn_their_rate_from_the_first_second_on),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
