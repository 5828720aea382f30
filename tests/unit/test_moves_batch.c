/* How many tables a batch moves at a time. */
#include "base_test.h"

#include "moves/limiter.h"

static size_t size_after(struct td_batch *batch, int moves, int64_t took_ms)
{
	for (int i = 0; i < moves; i++)
		td_batch_move_finished(batch, took_ms);
	return batch->size;
}

static void the_batch_follows_the_duration_of_its_moves(void **state)
{
	struct td_batch batch;

	(void)state;
	td_batch_init(&batch, 100, 0);
	assert_int_equal(size_after(&batch, 5, 30), 10); /* there was nothing to move */
	assert_int_equal(size_after(&batch, 5, 6010), 15);
	assert_int_equal(size_after(&batch, 200, 8300), 100);
	assert_int_equal(size_after(&batch, 99, 10010), 1);
	assert_int_equal(size_after(&batch, 3, 10010), 4); /* so the batch was not the cause */
	td_batch_move_failed(&batch);
	assert_int_equal(batch.size, 3);
}

static void short_moves_enlarge_the_batch_slowly(void **state)
{
	struct td_batch batch;

	(void)state;
	td_batch_init(&batch, 100, 1700);
	assert_int_equal(size_after(&batch, 30, 2010), 20);
	assert_int_equal(size_after(&batch, 30, 4010), 20);
	assert_int_equal(size_after(&batch, 5, 6010), 15);
}

static void a_tiny_table_does_not_make_the_others_seem_slow(void **state)
{
	struct td_batch batch;

	(void)state;
	td_batch_init(&batch, 100, 5500);
	assert_int_equal(size_after(&batch, 1, 2010), 11);
	assert_int_equal(size_after(&batch, 9, 6010), 20);
}

static void move_ten(struct td_limiter *limiter, int mode, int64_t sent_ms, int64_t finished_ms)
{
	struct td_move move = {.table.mode = mode, .sent_ms = sent_ms};

	for (int i = 0; i < 10; i++)
		td_limiter_record(limiter, &move, TD_MOVE_FINISHED, finished_ms);
}

static void a_wait_for_the_redo_log_does_not_shrink_the_batch(void **state)
{
	struct td_limiter limiter = {.size_max = 100};

	(void)state;
	td_limiter_allow(&limiter, TD_MOVES_BATCH, 0);
	move_ten(&limiter, 1, 1000, 7000);
	move_ten(&limiter, 0, 2000, 20000);
	assert_int_equal(limiter.batch.size, 20);
	move_ten(&limiter, 0, 20000, 30000);
	assert_int_equal(limiter.batch.size, 30);
	move_ten(&limiter, 0, 30000, 50000);
	assert_int_equal(limiter.batch.size, 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_batch_follows_the_duration_of_its_moves),
		cmocka_unit_test(short_moves_enlarge_the_batch_slowly),
		cmocka_unit_test(a_tiny_table_does_not_make_the_others_seem_slow),
		cmocka_unit_test(a_wait_for_the_redo_log_does_not_shrink_the_batch),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
