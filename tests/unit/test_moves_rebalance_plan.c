/* Which tables a new capture gets. TiCDC's own balancer is the measure: it fills a capture up to the average, rounded
 * down, from the captures that have the most. */
#include "base_test.h"

#include "moves/rebalance_plan.h"

#define TABLES_MAX 100
#define SHARES_MAX 4

struct listing {
	struct td_table own[TABLES_MAX];
	struct td_table others[TABLES_MAX];
	struct td_table_share shares[SHARES_MAX];
	struct td_table_list list;
	size_t other_count;
};

/* Adds a capture whose tables have consecutive IDs. */
static void add_share(struct listing *listing, int64_t first_id, uint32_t count, int mode)
{
	listing->shares[listing->list.share_count++] = (struct td_table_share){.mode = mode, .count = count};
	for (uint32_t i = 0; i < count; i++)
		listing->others[listing->other_count++] = (struct td_table){.id = first_id + i, .mode = mode};
	listing->list.shares = listing->shares;
	listing->list.other_tables = listing->others;
	listing->list.tables = listing->own;
}

static void assert_chosen(const struct listing *listing, size_t index, size_t captures, const char *expected)
{
	struct td_buf chosen;
	struct td_buf text;

	td_buf_init(&chosen, sizeof(listing->others));
	td_buf_init(&text, 1000);
	td_rebalance_choose_tables(&listing->list, (struct td_rebalance_place){.index = index, .captures = captures},
				   &chosen);
	for (size_t i = 0; i < chosen.len / sizeof(struct td_table); i++) {
		const struct td_table *table = (const struct td_table *)(const void *)chosen.data + i;

		assert_true(
			td_buf_append_format(&text, "%s%lld%s", i ? " " : "", (long long)table->id, table->mode ? "r" : ""));
	}
	assert_string_equal(td_buf_str(&text), expected);
	td_buf_done(&chosen);
	td_buf_done(&text);
}

static void the_fullest_captures_give_until_the_average_is_reached(void **state)
{
	struct listing listing = {0};

	(void)state;
	add_share(&listing, 10, 4, 0);
	add_share(&listing, 20, 7, 0);
	assert_chosen(&listing, 0, 3, "20 21 22");
	assert_chosen(&listing, 0, 12, "");
}

static void the_tables_that_are_here_count(void **state)
{
	struct listing listing = {.own = {{.id = 1}, {.id = 2}, {.id = 3}}, .list.count = 2};

	(void)state;
	add_share(&listing, 10, 4, 0);
	add_share(&listing, 20, 3, 0);
	assert_chosen(&listing, 0, 3, "10");
	listing.list.count = 3;
	assert_chosen(&listing, 0, 3, "");
}

static void split_tables_neither_count_nor_move(void **state)
{
	struct listing listing = {.own = {{.id = 10, .is_shared = true}}, .list.count = 1};

	(void)state;
	add_share(&listing, 10, 6, 0);
	listing.others[0].is_shared = true;
	listing.others[2].is_shared = true;
	assert_chosen(&listing, 0, 2, "11 13");
}

static void redo_dispatchers_count_apart_and_move_first(void **state)
{
	struct listing listing = {.own = {{.id = 1}, {.id = 2}}, .list.count = 2};

	(void)state;
	add_share(&listing, 10, 2, 0);
	add_share(&listing, 10, 4, 1);
	assert_chosen(&listing, 0, 2, "10r 11r");
	listing.list.count = 0;
	assert_chosen(&listing, 0, 2, "10r 11r 10");
}

static void two_new_captures_take_different_tables(void **state)
{
	struct listing listing = {0};

	(void)state;
	add_share(&listing, 10, 7, 0);
	assert_chosen(&listing, 1, 3, "12 13");
	assert_chosen(&listing, 2, 3, "14 15");
}

static void a_changefeed_without_other_captures_needs_nothing(void **state)
{
	const struct listing listing = {0};

	(void)state;
	assert_chosen(&listing, 0, 3, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_fullest_captures_give_until_the_average_is_reached),
		cmocka_unit_test(the_tables_that_are_here_count),
		cmocka_unit_test(split_tables_neither_count_nor_move),
		cmocka_unit_test(redo_dispatchers_count_apart_and_move_first),
		cmocka_unit_test(two_new_captures_take_different_tables),
		cmocka_unit_test(a_changefeed_without_other_captures_needs_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
