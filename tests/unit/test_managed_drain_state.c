/* The drain state of a managed cluster: what may follow what. */
#include "base_test.h"

#include "managed/drain_state.h"

static const struct td_work_counts some = {.maintainers = 2, .dispatchers = 40, .triggers = 2};

static void a_capture_goes_from_alive_to_draining_to_stopping_and_never_back(void **state)
{
	struct td_drain_state record = {.target = ""};

	(void)state;
	assert_int_equal(td_drain_state_liveness(&record, "a"), TD_ALIVE);
	assert_true(td_drain_state_begin(&record, "a", 1, &some));
	assert_int_equal(td_drain_state_liveness(&record, "a"), TD_DRAINING);
	assert_false(td_drain_state_begin(&record, "a", 2, &some));
	assert_int_equal(record.start_wall_ms, 1);
	assert_int_equal(record.initial.dispatchers, 40);
	td_drain_state_mark_stopping(&record, "a");
	assert_int_equal(td_drain_state_liveness(&record, "a"), TD_STOPPING);
	assert_false(td_drain_state_begin(&record, "a", 3, &some));
	td_drain_state_mark_stopping(&record, "a");
	assert_int_equal(record.stopping_count, 1);
}

static void at_most_one_capture_is_draining(void **state)
{
	struct td_drain_state record = {.target = ""};

	(void)state;
	assert_true(td_drain_state_begin(&record, "a", 1, &some));
	assert_false(td_drain_state_begin(&record, "b", 1, &some));
	assert_int_equal(td_drain_state_liveness(&record, "b"), TD_ALIVE);
	td_drain_state_mark_stopping(&record, "a"); /* gives way */
	assert_int_equal(td_drain_state_liveness(&record, "a"), TD_STOPPING);
	assert_true(td_drain_state_begin(&record, "b", 1, &some));
}

static void who_has_left_the_cluster_leaves_the_record(void **state)
{
	static const struct td_node registered[] = {{.id = "b"}, {.id = "c"}};
	struct td_drain_state record = {.target = ""};

	(void)state;
	td_drain_state_mark_stopping(&record, "a");
	td_drain_state_mark_stopping(&record, "b");
	assert_true(td_drain_state_begin(&record, "x", 1, &some)); /* it crashes */
	td_drain_state_prune(&record, registered, 2);
	assert_string_equal(record.target, "");
	assert_int_equal(record.stopping_count, 1);
	assert_int_equal(td_drain_state_liveness(&record, "b"), TD_STOPPING);
}

static void the_record_does_not_grow_without_bound(void **state)
{
	struct td_drain_state record = {.target = ""};
	char id[8];

	(void)state;
	for (int i = 0; i < 3 * TD_STOPPING_MAX; i++) {
		(void)snprintf(id, sizeof(id), "%d", i);
		td_drain_state_mark_stopping(&record, id);
	}
	assert_int_equal(record.stopping_count, TD_STOPPING_MAX);
	assert_int_equal(td_drain_state_liveness(&record, id), TD_STOPPING);
}

static void the_only_capture_left_is_alive_again(void **state)
{
	static const struct td_node all[] = {{.id = "a"}, {.id = "b"}};
	struct td_drain_state record = {.target = ""};

	(void)state;
	assert_true(td_drain_state_begin(&record, "a", 1, &some));
	td_drain_state_prune(&record, all, 2);
	assert_int_equal(td_drain_state_liveness(&record, "a"), TD_DRAINING);
	td_drain_state_prune(&record, all, 1);
	assert_int_equal(td_drain_state_liveness(&record, "a"), TD_ALIVE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_capture_goes_from_alive_to_draining_to_stopping_and_never_back),
		cmocka_unit_test(at_most_one_capture_is_draining),
		cmocka_unit_test(who_has_left_the_cluster_leaves_the_record),
		cmocka_unit_test(the_record_does_not_grow_without_bound),
		cmocka_unit_test(the_only_capture_left_is_alive_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
