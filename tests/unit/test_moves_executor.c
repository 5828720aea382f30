/* The sidecar's single moves against a TiCDC in which no table ever leaves: how many at a time, of which tables, and where to. */
#include "ticdc_peer.h"

#include "moves/executor.h"

#define FOURTEEN "1,2,3,4,5,6,7,8,9,10,11,12,13,14"
#define NO_RESPONSE 0

/* "orders" has 14 tables on the capture, 3 on "busy", and none on "idle". */
struct run {
	unsigned kinds;
	bool is_classic;
	int64_t size_max;
	int move_status;
	int seconds;
	struct td_connections *connections;
	const char *changefeed; /* default/orders, if NULL */
	const char *maintainer; /* the peer itself, if NULL */
	const char *config;	/* of the changefeed */
	const char *sink;	/* MySQL, if NULL */
	const char *busy_ids;
	bool has_local_maintainer;
	bool has_password;

	struct td_response last;
};

static void stop_loop(void *userdata)
{
	td_loop_stop(userdata);
}

static void on_settled(const struct td_response *response, void *userdata)
{
	((struct run *)userdata)->last = *response;
}

static size_t count_requests(const struct peer *peer, const char *part)
{
	size_t count = 0;

	for (const char *at = td_buf_str(&peer->log); (at = strstr(at, part)); at++)
		count++;
	return count;
}

/* Begins a pass each second. */
static void run_passes(struct peer *peer, struct run *run)
{
	const char *changefeed = run->changefeed ? run->changefeed : "default/orders";
	struct td_node nodes[] = {{.id = ID}, {.id = "busy"}, {.id = "idle"}};
	const struct td_config config = {.max_batch_size = {true, run->size_max},
					 .ticdc_password_file = (char *)(run->has_password ? "password" : "")};
	const struct td_context context = {
		.config = &config, .loop = peer->loop, .ticdc = peer->client, .process.name = peer->address};
	const struct td_executor_options options = {.context = &context,
						    .process = &context.process,
						    .capture = ID,
						    .family = run->is_classic ? TD_FAMILY_CLASSIC : TD_FAMILY_NATIVE,
						    .connections = run->connections,
						    .pass_settled = on_settled,
						    .userdata = run};
	const struct td_capture_load load = {.changefeeds = {&changefeed, &changefeed},
					     .changefeed_counts = {run->has_local_maintainer, 1}};
	struct td_executor *executor = td_executor_new(&options);
	struct td_timer *timer = td_timer_new(peer->loop, stop_loop, peer->loop);

	for (int second = 0; second < run->seconds; second++) {
		td_executor_observe(executor, &load);
		td_executor_begin_pass(executor, run->kinds, NULL);
		td_executor_set_destinations(executor, nodes, 3);
		td_timer_arm(timer, 1000);
		td_loop_run(peer->loop);
	}
	td_timer_free(timer);
	td_executor_free(executor);
}

/* Returns how many moves have reached TiCDC. */
static size_t count_moves(struct peer *peer, struct run *run)
{
	const char *busy_ids = run->busy_ids ? run->busy_ids : "20,21,22";
	char detail[320], tables[256];
	const struct rule rules[] = {{"GET /api/v2/changefeeds/orders?*", 200, JSON, detail},
				     {"GET /api/v2/changefeeds/orders/tables?*", 200, JSON, tables},
				     {"GET /api/v2/processors/orders/*", 200, JSON, "{'table_ids':[" FOURTEEN "]}"},
				     {"POST *", run->move_status, JSON, "{}"},
				     {0}};

	(void)snprintf(detail, sizeof(detail),
		       "{'id':'orders','upstream_id':17300000000000000001,'maintainer_addr':'%s','config':{%s},"
		       "'task_status':[{'capture_id':'busy','table_ids':[%s]}],'sink_uri':'%s'}",
		       run->maintainer ? run->maintainer : peer->address, run->config ? run->config : "", busy_ids,
		       run->sink ? run->sink : "mysql://db/");
	(void)snprintf(tables, sizeof(tables),
		       "{'items':[{'node_id':'busy','table_ids':[%s]},{'node_id':'" ID "','table_ids':[" FOURTEEN "]}]}",
		       busy_ids);
	td_buf_clear(&peer->log);
	peer->rules = rules;
	run_passes(peer, run);
	peer->rules = NULL;
	return count_requests(peer, "move_table");
}

static struct run batch(int move_status, int seconds)
{
	return (struct run){
		.kinds = TD_MOVES_BATCH | TD_MOVES_URGENT, .size_max = 100, .move_status = move_status, .seconds = seconds};
}

static struct run classic(int seconds)
{
	return (struct run){
		.kinds = TD_MOVES_STEADY, .is_classic = true, .size_max = 100, .move_status = 202, .seconds = seconds};
}

static void ten_moves_begin_and_even_out_the_captures(void **state)
{
	struct run run = batch(NO_RESPONSE, 10);

	assert_int_equal(count_moves(*state, &run), 10);
	assert_int_equal(count_requests(*state, "wait=true"), 10);
	assert_int_equal(count_requests(*state, "targetNodeID=busy"), 4);
	assert_int_equal(count_requests(*state, "targetNodeID=idle"), 6);
	assert_true(run.last.moved);
}

static void a_table_that_stays_after_its_move_is_left_to_ticdc(void **state)
{
	struct run run = batch(200, 80);

	assert_int_equal(count_moves(*state, &run), 14);
	assert_false(run.last.moved);
}

static void a_refused_table_is_left_to_ticdc(void **state)
{
	struct run run = batch(500, 80);

	assert_int_equal(count_moves(*state, &run), 14);
	assert_non_null(run.last.error);
}

static void instant_responses_do_not_speed_up_the_requests(void **state)
{
	struct run run = batch(200, 2);

	run.size_max = 4;
	assert_int_equal(count_moves(*state, &run), 8);
}

static void the_setting_limits_the_batch(void **state)
{
	struct run run = batch(NO_RESPONSE, 10);

	run.size_max = 4;
	assert_int_equal(count_moves(*state, &run), 4);
	run.size_max = 0;
	assert_int_equal(count_moves(*state, &run), 0);
}

static void a_batch_waits_until_the_maintainer_has_left(void **state)
{
	struct run run = batch(200, 5);

	run.has_local_maintainer = true;
	assert_int_equal(count_moves(*state, &run), 0);
}

static void moves_stop_when_the_connections_are_spent(void **state)
{
	struct td_connections connections = {.share = 12};
	struct run run = batch(200, 10);

	run.connections = &connections;
	/* The list costs one, and the last three are too few for any next request. */
	assert_int_equal(count_moves(*state, &run), 8);
}

static void an_unsent_request_costs_neither_connections_nor_size(void **state)
{
	struct td_connections connections = {.share = 3 * TD_COST_LISTING + 5 * TD_COST_FORWARDED};
	struct run run = batch(NO_RESPONSE, 2);

	run.kinds = TD_MOVES_BATCH;
	run.connections = &connections;
	run.maintainer = "127.0.0.1:1";
	assert_int_equal(count_moves(*state, &run), 5);
}

/* The name of a terminating pod may no longer resolve. */
static void first_moves_go_to_the_pods_own_process(void **state)
{
	struct run run = batch(200, 1);

	run.kinds = TD_MOVES_FIRST;
	run.maintainer = "127.0.0.1:1";
	assert_int_equal(count_moves(*state, &run), 14);
}

/* A changefeed can be created or resumed after the way was chosen. */
static void a_storage_sinks_tables_neither_leave_first_nor_are_handed_off(void **state)
{
	struct run run = batch(200, 1);

	run.sink = "s3://bucket/prefix";
	run.kinds = TD_MOVES_FIRST;
	assert_int_equal(count_moves(*state, &run), 0);
	run.kinds = TD_MOVES_HAND_OFF;
	assert_int_equal(count_moves(*state, &run), 0);
	/* A drain that TiCDC has begun must still be able to finish. */
	run.kinds = TD_MOVES_STEADY;
	assert_true(count_moves(*state, &run) > 0);
}

static void redo_dispatchers_go_first(void **state)
{
	struct run run = batch(NO_RESPONSE, 2);

	run.config = "'consistent':{'level':'eventual'}";
	assert_int_equal(count_moves(*state, &run), 10);
	assert_int_equal(count_requests(*state, "mode=1&wait"), 10);
}

static void a_split_table_gets_no_request_and_is_named(void **state)
{
	struct run run = batch(200, 5);

	run.busy_ids = "13,14,20";
	assert_int_equal(count_moves(*state, &run), 12);
	assert_int_equal(run.last.skipped.cause, TD_SKIPPED_SPLIT);
	assert_string_equal(run.last.skipped.changefeed, "default/orders");
}

static void forgotten_tables_go_ten_at_a_time_even_after_a_minute(void **state)
{
	struct run run = {.kinds = TD_MOVES_STEADY, .move_status = NO_RESPONSE, .seconds = 100};

	assert_int_equal(count_moves(*state, &run), 10);
}

static void a_pass_without_moves_only_lists(void **state)
{
	struct run run = {.size_max = 100, .move_status = 200, .seconds = 3};

	assert_int_equal(count_moves(*state, &run), 0);
	assert_int_equal(count_requests(*state, "/tables?"), 3);
	assert_null(run.last.error);
}

static void a_hand_off_requests_each_table_at_once(void **state)
{
	struct run run = {.kinds = TD_MOVES_HAND_OFF, .move_status = 200, .seconds = 1};

	assert_int_equal(count_moves(*state, &run), 14);
	assert_int_equal(count_requests(*state, "wait=false"), 14);
	assert_true(run.last.covers_all);
}

static void dropped_classic_moves_are_repeated_with_backoff(void **state)
{
	struct run run = classic(30);

	assert_int_equal(count_moves(*state, &run), 5 * 10);
}

static void only_between_two_marks_is_such_a_move_repeated(void **state)
{
	struct run run = classic(5);

	run.busy_ids = FOURTEEN;
	assert_int_equal(count_moves(*state, &run), 0);
	run.kinds |= TD_MOVES_REPEATED;
	assert_int_equal(count_moves(*state, &run), 5 * 10);
}

static void classic_split_tables_are_left_out_even_between_two_marks(void **state)
{
	struct run run = classic(1);

	run.config = "'scheduler':{'enable_table_across_nodes':true}";
	run.busy_ids = "3,4,5,6,7,8,9,10,11,12,13,14";
	run.kinds |= TD_MOVES_REPEATED;
	assert_int_equal(count_moves(*state, &run), 2);
	assert_int_equal(run.last.skipped.cause, TD_SKIPPED_SPLIT);
}

static void a_classic_changefeed_of_another_namespace_is_no_error(void **state)
{
	struct run run = classic(2);

	run.changefeed = "shop/orders";
	assert_int_equal(count_moves(*state, &run), 0);
	assert_null(run.last.error);
	assert_int_equal(run.last.skipped.cause, TD_SKIPPED_NAMESPACE);
}

static void with_a_password_the_first_classic_move_goes_alone(void **state)
{
	struct run run = classic(1);
	size_t without_password = count_moves(*state, &run);

	assert_true(without_password > 1);
	run.has_password = true;
	assert_int_equal(count_moves(*state, &run), without_password);
	run.move_status = NO_RESPONSE;
	assert_int_equal(count_moves(*state, &run), 1);
	run.seconds = 7; /* the first move times out, and the second is alone again */
	assert_int_equal(count_moves(*state, &run), 2);
}

/* TiCDC v8.5.4 and v8.5.5 respond to a move only when it has ended. */
static void with_a_password_slow_moves_of_a_hand_off_go_together(void **state)
{
	struct run run = {.kinds = TD_MOVES_HAND_OFF, .move_status = NO_RESPONSE, .seconds = 1};
	size_t without_password = count_moves(*state, &run);

	assert_true(without_password > 1);
	run.has_password = true;
	assert_int_equal(count_moves(*state, &run), without_password);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(ten_moves_begin_and_even_out_the_captures),
		peer_test(a_table_that_stays_after_its_move_is_left_to_ticdc),
		peer_test(a_refused_table_is_left_to_ticdc),
		peer_test(instant_responses_do_not_speed_up_the_requests),
		peer_test(the_setting_limits_the_batch),
		peer_test(a_batch_waits_until_the_maintainer_has_left),
		peer_test(moves_stop_when_the_connections_are_spent),
		peer_test(an_unsent_request_costs_neither_connections_nor_size),
		peer_test(first_moves_go_to_the_pods_own_process),
		peer_test(a_storage_sinks_tables_neither_leave_first_nor_are_handed_off),
		peer_test(redo_dispatchers_go_first),
		peer_test(a_split_table_gets_no_request_and_is_named),
		peer_test(forgotten_tables_go_ten_at_a_time_even_after_a_minute),
		peer_test(a_pass_without_moves_only_lists),
		peer_test(a_hand_off_requests_each_table_at_once),
		peer_test(with_a_password_the_first_classic_move_goes_alone),
		peer_test(with_a_password_slow_moves_of_a_hand_off_go_together),
		peer_test(dropped_classic_moves_are_repeated_with_backoff),
		peer_test(only_between_two_marks_is_such_a_move_repeated),
		peer_test(classic_split_tables_are_left_out_even_between_two_marks),
		peer_test(a_classic_changefeed_of_another_namespace_is_no_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
