/* The list of lagging changefeeds keeps the oldest checkpoints, and says when it was cut. */
#include "messages/lagging.h"

#include "base_test.h"

#define OLDEST_TSO UINT64_C(466000000262143999)
#define LONG_POD "a-stateful-set-whose-name-is-as-long-as-its-pods-labels-allow-1"

/* Adds changefeeds whose names begin with `prefix`. The last has the oldest checkpoint. */
static void add_many(struct td_lagging_list *list, const char *prefix, size_t count)
{
	for (size_t i = count; i-- > 0;) {
		char name[TD_NAME_MAX];

		(void)snprintf(name, sizeof(name), "default/%s-%zu", prefix, i);
		td_lagging_list_add(list, name, OLDEST_TSO + i, true);
	}
	td_lagging_list_sort_and_cut(list);
}

static void a_merge_keeps_the_older_checkpoint_of_each_changefeed(void **state)
{
	struct td_lagging_list stored = {0};
	struct td_lagging_list read = {0};
	struct td_lagging_list merged = {0};

	(void)state;
	td_lagging_list_add(&stored, "default/orders", 10, false);
	td_lagging_list_add(&stored, "default/users", 40, false);
	td_lagging_list_add(&read, "default/orders", 90, false);
	td_lagging_list_add(&read, "default/users", 30, false);
	td_lagging_list_add(&read, "default/search", 20, false);
	td_lagging_list_merge(&stored, &read, &merged);
	assert_int_equal(merged.count, 3);
	assert_int_equal(merged.omitted, 0);
	for (size_t i = 0; i < merged.count; i++)
		assert_int_equal(merged.at[i].checkpoint_tso, 10 * (i + 1));
	td_lagging_list_done(&stored);
	td_lagging_list_done(&read);
	td_lagging_list_done(&merged);
}

static void a_cut_drops_the_newest_checkpoints_and_counts_them_once(void **state)
{
	struct td_lagging_list stored = {0};
	struct td_lagging_list read = {0};

	(void)state;
	add_many(&read, "feed", 3000);
	for (int write = 0; write < 2; write++) {
		struct td_lagging_list merged = {0};

		td_lagging_list_merge(&stored, &read, &merged);
		td_lagging_list_done(&stored);
		stored = merged;
		assert_int_equal(stored.count, TD_LAGGING_MAX);
		assert_int_equal(stored.omitted, 3000 - TD_LAGGING_MAX);
		assert_int_equal(stored.at[TD_LAGGING_MAX - 1].checkpoint_tso, OLDEST_TSO + TD_LAGGING_MAX - 1);
	}
	td_lagging_list_done(&stored);
	td_lagging_list_done(&read);
}

static void the_warning_names_only_changefeeds_at_risk_with_their_oldest_checkpoints(void **state)
{
	struct td_lagging_list stored = {0};
	struct td_lagging_list read = {0};
	struct td_lagging_list risks = {0};
	char message[TD_MESSAGE_MAX];

	(void)state;
	td_lagging_list_add(&stored, "default/orders", OLDEST_TSO, false);
	td_lagging_list_add(&read, "default/search", 1, false);
	td_lagging_list_add(&read, "default/users", OLDEST_TSO + 1, true);
	td_lagging_list_add(&read, "default/orders", OLDEST_TSO + 2, true);
	td_lagging_list_select_risks(&read, &stored, &risks);
	td_lagging_list_describe_risks(&risks, "ticdc-1", message);
	assert_non_null(strstr(message, ": default/orders at 466000000262143999, default/users at 466000000262144000. "));
	td_lagging_list_done(&stored);
	td_lagging_list_done(&read);
	td_lagging_list_done(&risks);
}

static void a_long_warning_keeps_the_oldest_checkpoint_and_its_advice(void **state)
{
	struct td_lagging_list list = {0};
	char message[TD_MESSAGE_MAX];

	(void)state;
	add_many(&list, LONG_POD LONG_POD, 50);
	td_lagging_list_describe_risks(&list, LONG_POD, message);
	assert_non_null(strstr(message, "-0 at 466000000262143999, "));
	assert_non_null(strstr(message, "-2 at 466000000262144001, and 47 more that are no older. "));
	assert_non_null(strstr(message, "#find-and-repair-lost-rows"));
	td_lagging_list_done(&list);
}

static void a_cut_keeps_a_changefeed_at_risk_before_older_ones(void **state)
{
	struct td_lagging_list stored = {0};
	struct td_lagging_list read = {0};
	struct td_lagging_list merged = {0};

	(void)state;
	for (size_t i = 0; i < 300; i++) {
		char name[32];

		(void)snprintf(name, sizeof(name), "default/feed-%zu", i);
		td_lagging_list_add(&read, name, OLDEST_TSO + i, i == 299);
	}
	read.at[200].is_undecided = true;
	td_lagging_list_merge(&stored, &read, &merged);
	assert_string_equal(merged.at[0].name, "default/feed-299");
	assert_string_equal(merged.at[1].name, "default/feed-200");
	assert_string_equal(merged.at[2].name, "default/feed-0");
	td_lagging_list_done(&read);
	td_lagging_list_done(&merged);
}

static void only_its_end_replaces_an_open_jump_as_the_reason(void **state)
{
	struct td_lagging_list list = {0};

	(void)state;
	td_lagging_list_add_risk(&list, "default/orders", OLDEST_TSO, TD_RISK_HANG);
	td_lagging_list_add_risk(&list, "default/orders", OLDEST_TSO, TD_RISK_JUMP);
	td_lagging_list_add_risk(&list, "default/orders", OLDEST_TSO, TD_RISK_UNCHECKED_PAUSE);
	assert_int_equal(list.at[0].risk, TD_RISK_JUMP);
	td_lagging_list_add_risk(&list, "default/orders", OLDEST_TSO, TD_RISK_EARLIER_JUMP);
	assert_int_equal(list.at[0].risk, TD_RISK_EARLIER_JUMP);
	td_lagging_list_done(&list);
}

static void an_undecided_verdict_replaces_no_reason(void **state)
{
	struct td_lagging_list stored = {0};
	struct td_lagging_list newer = {0};
	struct td_lagging_list merged = {0};

	(void)state;
	td_lagging_list_add_risk(&stored, "default/orders", OLDEST_TSO, TD_RISK_HANG);
	td_lagging_list_add_risk(&newer, "default/orders", OLDEST_TSO, TD_RISK_STOP_AMID_WORK);
	newer.at[0].is_undecided = true;
	td_lagging_list_merge(&stored, &newer, &merged);
	assert_int_equal(merged.at[0].risk, TD_RISK_HANG);
	td_lagging_list_done(&stored);
	td_lagging_list_done(&newer);
	td_lagging_list_done(&merged);
}

static void a_risk_that_is_kept_takes_the_newest_reason(void **state)
{
	struct td_lagging_list list = {0};
	struct td_lagging_list kept = {0};
	struct td_lagging_list merged = {0};

	(void)state;
	td_lagging_list_add_risk(&list, "default/orders", OLDEST_TSO, TD_RISK_EARLIER_JUMP);
	td_lagging_list_select_risks(&list, &list, &kept);
	td_lagging_list_add_risk(&list, "default/orders", OLDEST_TSO, TD_RISK_JUMP);
	td_lagging_list_merge(&list, &kept, &merged);
	assert_int_equal(merged.at[0].risk, TD_RISK_JUMP);
	td_lagging_list_done(&list);
	td_lagging_list_done(&kept);
	td_lagging_list_done(&merged);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_merge_keeps_the_older_checkpoint_of_each_changefeed),
		cmocka_unit_test(a_cut_drops_the_newest_checkpoints_and_counts_them_once),
		cmocka_unit_test(the_warning_names_only_changefeeds_at_risk_with_their_oldest_checkpoints),
		cmocka_unit_test(a_long_warning_keeps_the_oldest_checkpoint_and_its_advice),
		cmocka_unit_test(a_cut_keeps_a_changefeed_at_risk_before_older_ones),
		cmocka_unit_test(only_its_end_replaces_an_open_jump_as_the_reason),
		cmocka_unit_test(an_undecided_verdict_replaces_no_reason),
		cmocka_unit_test(a_risk_that_is_kept_takes_the_newest_reason),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
