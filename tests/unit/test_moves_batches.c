/* Moves beside TiCDC's own drain: how many at a time, of which tables, and where to. */
#include "ticdc_peer.h"

#include "moves/batch.h"
#include "moves/batch_mover.h"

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

static void stop_loop(void *userdata)
{
	td_loop_stop(userdata);
}

static size_t count_requests(const struct peer *peer, const char *part)
{
	size_t count = 0;

	for (const char *at = td_buf_str(&peer->log); (at = strstr(at, part)); at++)
		count++;
	return count;
}

/* Runs a mover for `seconds`, and returns how many moves it has requested. The maintainer of "local" is
 * still on the capture. "orders" has 14 tables on it, 3 on "busy", and none on "idle". No table ever leaves. */
static size_t run_mover(struct peer *peer, int64_t size_max, int move_status, struct td_budget *budget, int seconds)
{
	static const char *const changefeeds[] = {"default/local", "default/orders"};
	struct td_node captures[] = {{.id = ID}, {.id = "busy"}, {.id = "idle"}};
	const struct td_nodes nodes = {captures, 3};
	const struct td_config config = {.max_batch_size = size_max};
	const struct td_context context = {
		.config = &config, .loop = peer->loop, .ticdc = peer->client, .process.name = peer->address};
	char detail[128];
	const struct rule rules[] = {{"GET /api/v2/changefeeds/orders?*", 200, JSON, detail},
				     {"GET /api/v2/changefeeds/orders/tables?*", 200, JSON,
				      "{'items':[{'node_id':'busy','table_ids':[0,21,22]},"
				      "{'node_id':'" ID "','table_ids':[1,2,1,3,4,5,6,7,8,9,10,11,12,13,14]}]}"},
				     {"POST /api/v2/changefeeds/orders/move_table?*", move_status, JSON, "{}"},
				     {0}};
	struct td_batch_mover *mover = td_batch_mover_new(
		&(struct td_batch_mover_options){.context = &context, .capture = ID, .nodes = &nodes, .budget = budget});
	struct td_timer *timer = td_timer_new(peer->loop, stop_loop, peer->loop);
	const struct td_capture_load load = {
		.changefeeds = {changefeeds, changefeeds}, .changefeed_counts = {1, 2}, .counts = {1, 20}};

	(void)snprintf(detail, sizeof(detail), "{'id':'orders','maintainer_addr':'%s'}", peer->address);
	peer->rules = rules;
	for (int turn = 0; turn < 2 * seconds; turn++) {
		td_batch_mover_observe(mover, &load);
		td_timer_arm(timer, 500);
		td_loop_run(peer->loop);
	}
	assert_int_equal(count_requests(peer, "/local"), 0);
	td_timer_free(timer);
	td_batch_mover_free(mover);
	peer->rules = NULL;
	return count_requests(peer, "move_table");
}

static void ten_moves_begin_and_even_out_the_captures(void **state)
{
	assert_int_equal(run_mover(*state, 100, 0, NULL, 10), 10);
	assert_int_equal(count_requests(*state, "wait=true"), 10);
	assert_int_equal(count_requests(*state, "targetNodeID=busy"), 4);
	assert_int_equal(count_requests(*state, "targetNodeID=idle"), 6);
}

static void a_table_that_stays_after_its_move_is_left_to_ticdc(void **state)
{
	assert_int_equal(run_mover(*state, 100, 200, NULL, 80), 14);
	assert_int_equal(count_requests(*state, "tableID=1&"), 1);
}

static void a_refused_table_is_left_to_ticdc(void **state)
{
	assert_int_equal(run_mover(*state, 100, 500, NULL, 80), 14);
	assert_int_equal(count_requests(*state, "tableID=1&"), 1);
}

static void instant_responses_do_not_speed_up_the_requests(void **state)
{
	assert_int_equal(run_mover(*state, 4, 200, NULL, 2), 8);
}

static void the_setting_limits_the_batch(void **state)
{
	assert_int_equal(run_mover(*state, 4, 0, NULL, 10), 4);
}

static void a_batch_of_zero_moves_nothing(void **state)
{
	assert_int_equal(run_mover(*state, 0, 200, NULL, 10), 0);
}

static void moves_stop_when_the_budget_is_spent(void **state)
{
	struct td_budget budget = {.share = 12};

	assert_int_equal(run_mover(*state, 100, 200, &budget, 10), 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_batch_follows_the_duration_of_its_moves),
		cmocka_unit_test(short_moves_enlarge_the_batch_slowly),
		cmocka_unit_test(a_tiny_table_does_not_make_the_others_seem_slow),
		peer_test(a_refused_table_is_left_to_ticdc),
		peer_test(instant_responses_do_not_speed_up_the_requests),
		peer_test(the_setting_limits_the_batch),
		peer_test(a_batch_of_zero_moves_nothing),
		peer_test(ten_moves_begin_and_even_out_the_captures),
		peer_test(a_table_that_stays_after_its_move_is_left_to_ticdc),
		peer_test(moves_stop_when_the_budget_is_spent),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
