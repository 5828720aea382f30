/* What the automatic pause adds to the drain of a terminating pod whose changefeeds are healthy. */
#include "drain_cluster.h"

#include "autopause/drain_pauses.h"
#include "core/core.h"

static struct {
	struct cluster cluster;
	struct td_core core;
	struct td_known_changefeeds known;
	struct td_inventory inventory;
	struct td_drain_pauses pauses;
} test;

static void ignore(void *userdata)
{
	(void)userdata;
}

static int64_t now_ms(void)
{
	return td_loop_now_ms(test.cluster.context.loop);
}

static int delete_pod(void **state)
{
	const struct td_context *context = &test.cluster.context;

	(void)state;
	memset(&test, 0, sizeof(test));
	cluster_start(&test.cluster, "", "", ignore, NULL);
	(void)cluster_run(&test.cluster, 1000);
	test.core.state = TD_STATE_ASKING;
	test.core.family = TD_FAMILY_NATIVE;
	test.core.desired = (struct td_desired){
		.pod_terminating = true, .since_ms = now_ms(), .deadline_ms = now_ms() + 570000, .lag_limit_ms = 30000};
	test.known.drain.lag_limit_ms = test.core.desired.lag_limit_ms;
	test.inventory = (struct td_inventory){.context = context, .done = ignore};
	test.pauses.drain = (struct td_pausing_drain){.context = context,
						      .core = &test.core,
						      .known = &test.known,
						      .inventory = &test.inventory,
						      .changed = ignore};
	return 0;
}

static int stop(void **state)
{
	(void)state;
	td_drain_pauses_done(&test.pauses);
	td_inventory_done(&test.inventory);
	td_known_done(&test.known);
	cluster_stop(&test.cluster);
	return 0;
}

/* Lets the time pass, and returns what the drain must then wait for. */
static enum td_pause_wait update_after(int64_t span_ms)
{
	struct td_desired desired = test.core.desired;

	(void)cluster_run(&test.cluster, span_ms);
	test.core.clock.now_ms = now_ms();
	td_drain_pauses_update(&test.pauses, &desired);
	return desired.pause_wait;
}

static void list_healthy_changefeed(void)
{
	int64_t wall_ms = td_loop_wall_ms(test.cluster.context.loop);
	const struct td_changefeed changefeed = {.name = "default/orders", .checkpoint_wall_ms = wall_ms};

	assert_true(td_known_add_list(&test.known, "", &changefeed, 1, &(struct td_error){0}, now_ms(), wall_ms));
}

static void a_drain_waits_for_the_list_that_shows_the_lags(void **state)
{
	(void)state;
	assert_int_equal(update_after(100), TD_PAUSE_WAIT_FOR_LIST);
	assert_int_equal(update_after(5000), TD_PAUSE_WAIT_FOR_LIST);
	list_healthy_changefeed();
	assert_int_equal(update_after(100), TD_PAUSE_WAIT_NONE);
}

static void a_drain_waits_only_10_s_for_that_list(void **state)
{
	(void)state;
	assert_int_equal(update_after(9000), TD_PAUSE_WAIT_FOR_LIST);
	assert_int_equal(update_after(1100), TD_PAUSE_WAIT_NONE);
}

/* A changefeed need not lag just after its jump. */
static void a_healthy_drain_looks_for_jumps_once_and_does_not_wait_for_that(void **state)
{
	(void)state;
	(void)update_after(100);
	list_healthy_changefeed();
	assert_int_equal(update_after(100), TD_PAUSE_WAIT_NONE);
	assert_true(td_inventory_is_under_way(&test.inventory));

	td_inventory_done(&test.inventory);
	(void)td_known_add_inventory(&test.known, &(struct td_inventory){.has_list = true, .ended_ms = now_ms()}, true);
	assert_int_equal(update_after(5000), TD_PAUSE_WAIT_NONE);
	assert_false(td_inventory_is_under_way(&test.inventory));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_drain_waits_for_the_list_that_shows_the_lags, delete_pod, stop),
		cmocka_unit_test_setup_teardown(a_drain_waits_only_10_s_for_that_list, delete_pod, stop),
		cmocka_unit_test_setup_teardown(a_healthy_drain_looks_for_jumps_once_and_does_not_wait_for_that, delete_pod,
						stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
