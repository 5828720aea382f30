/* Which requests the view sends for which demands, against a scripted TiCDC. */
#include "ticdc_peer.h"

#include "view/view.h"

#define LIST "GET /api/v2/changefeeds?keyspace=default&namespace=default\n"
#define ORDERS "{'total':1,'items':[{'id':'orders','state':'normal','checkpoint_tso':471859200000000000}]}"
#define METRICS_OF_ONE                                                                                                      \
	"ticdc_changefeed_maintainer_counter{changefeed='orders',namespace='default'} 1\n"                                  \
	"ticdc_dispatcher_event_collector_registered_dispatcher_count 2\n"                                                  \
	"ticdc_dispatchermanager_table_dispatcher_count{changefeed='orders',namespace='default'} 2\n"                       \
	"ticdc_owner_ownership_counter 0\n"

struct user {
	struct td_reader reader;
	int served;
	/* A reader that this user's callback frees. */
	struct td_reader *victim;
};

static struct {
	struct peer *peer;
	struct td_context context;
	struct rule rules[4];
	struct user a, b;
} test;

static void on_reading(const struct td_reading *reading, void *userdata)
{
	struct user *user = userdata;

	assert_ptr_equal(reading, user->reader.last);
	assert_false(td_reader_waits(&user->reader));
	user->served++;
	if (user->victim)
		td_reader_done(user->victim);
}

static int setup(void **state)
{
	(void)peer_setup(state);
	test.peer = *state;
	test.context = (struct td_context){.loop = test.peer->loop,
					   .ticdc = test.peer->client,
					   .view = td_view_new(),
					   .process.name = test.peer->address};
	test.rules[0] = (struct rule){"GET /api/v2/changefeeds*", 200, JSON, ORDERS};
	test.rules[1] = (struct rule){"GET /metrics", 200, METRICS, METRICS_OF_ONE};
	test.rules[2] = (struct rule){"GET /status", 200, JSON, "{'id':'" ID "','is_owner':false,'liveness':1}"};
	test.peer->rules = test.rules;
	test.a = (struct user){.reader = {.context = &test.context, .done = on_reading, .userdata = &test.a}};
	test.b = (struct user){.reader = {.context = &test.context, .done = on_reading, .userdata = &test.b}};
	return 0;
}

static int teardown(void **state)
{
	td_reader_done(&test.a.reader);
	td_reader_done(&test.b.reader);
	free(test.context.view);
	return peer_teardown(state);
}

static void stop_loop(void *loop)
{
	td_loop_stop(loop);
}

/* Returns the requests of that time. */
static const char *pass(int64_t span_ms)
{
	struct td_timer *timer = td_timer_new(test.peer->loop, stop_loop, test.peer->loop);

	td_buf_clear(&test.peer->log);
	td_timer_arm(timer, span_ms);
	peer_run(test.peer);
	td_timer_free(timer);
	return td_buf_str(&test.peer->log);
}

static int64_t ago(int64_t age_ms)
{
	return td_loop_now_ms(test.peer->loop) - age_ms;
}

static void list(struct user *user, int64_t since_ms)
{
	td_view_demand(&user->reader, &(struct td_demand){.part = TD_VIEW_CHANGEFEEDS, .since_ms = since_ms});
}

static void one_read_serves_all_who_wait_and_nothing_follows(void **)
{
	list(&test.a, 0);
	list(&test.b, ago(1));
	assert_string_equal(pass(600000), LIST);
	assert_int_equal(test.a.served, 1);
	assert_int_equal(test.b.served, 1);
	assert_ptr_equal(test.a.reader.last, test.b.reader.last);
	assert_string_equal(test.b.reader.last->changefeeds[0].name, "default/orders");
}

static void a_read_serves_only_if_it_began_after_the_moment(void **)
{
	list(&test.a, 0);
	(void)pass(1000);
	list(&test.b, ago(1000));
	assert_string_equal(pass(1000), LIST);
	list(&test.a, ago(1001));
	assert_int_equal(test.a.served, 1);
	assert_string_equal(pass(1000), "");
	assert_int_equal(test.a.served, 2);
	assert_ptr_equal(test.a.reader.last, test.b.reader.last);
}

static void without_a_moment_each_demand_has_a_new_read(void **)
{
	list(&test.a, 0);
	list(&test.b, 0);
	assert_string_equal(pass(1000), LIST LIST);
}

static void a_reader_never_gets_the_same_reading_twice(void **)
{
	list(&test.a, 0);
	(void)pass(1000);
	list(&test.a, ago(5000));
	assert_string_equal(pass(1000), LIST);
}

static void a_failure_is_visible_and_serves_no_later_demand(void **)
{
	test.rules[0].status = 500;
	list(&test.a, 0);
	(void)pass(1000);
	assert_int_equal(test.a.reader.last->err.code, TD_ERR_HTTP);
	assert_null(test.a.reader.last->changefeeds);
	list(&test.b, ago(5000));
	assert_string_equal(pass(1000), LIST);
}

static void a_list_that_lacks_a_new_keyspace_serves_no_demand(void **)
{
	list(&test.a, 0);
	(void)pass(1000);
	td_keyspaces_add(td_ticdc_keyspaces(test.peer->client), "tenant");
	list(&test.b, ago(5000));
	assert_non_null(strstr(pass(1000), "keyspace=tenant"));
}

static void a_read_through_another_ticdc_serves_no_demand(void **)
{
	const struct td_ticdc_endpoint other = {.name = test.peer->address, .connect_to = test.peer->address};

	list(&test.a, 0);
	td_view_demand(&test.b.reader,
		       &(struct td_demand){.part = TD_VIEW_CHANGEFEEDS, .since_ms = ago(1), .endpoint = &other});
	assert_string_equal(pass(1000), LIST LIST);
}

static void a_read_that_hangs_delays_no_other_part(void **)
{
	const struct td_capture_load *load;

	test.rules[0].status = 0;
	list(&test.a, 0);
	td_view_demand(&test.b.reader, &(struct td_demand){.part = TD_VIEW_METRICS, .since_ms = ago(1), .capture = ID});
	(void)pass(1000);
	assert_true(td_reader_waits(&test.a.reader));
	load = test.b.reader.last->load;
	assert_true(td_load_has(load, TD_WORK_MAINTAINERS, "default/orders"));
	assert_int_equal(load->dispatchers[0].all, 2);
	(void)pass(5000);
	assert_int_equal(test.a.reader.last->err.code, TD_ERR_TIMEOUT);
}

static void a_read_lasts_until_its_last_reader_has_left(void **)
{
	list(&test.a, 0);
	list(&test.b, ago(1));
	td_reader_cancel(&test.a.reader);
	assert_string_equal(pass(1000), LIST);
	assert_int_equal(test.a.served, 0);
	assert_int_equal(test.b.served, 1);
	list(&test.a, 0);
	td_reader_cancel(&test.a.reader);
	assert_string_equal(pass(1000), "");
}

static void a_callback_may_free_a_reader_that_is_due(void **)
{
	test.a.victim = &test.b.reader;
	list(&test.a, 0);
	list(&test.b, ago(1));
	(void)pass(1000);
	assert_int_equal(test.b.served, 0);
}

static void one_list_also_shows_which_changefeeds_are_normal(void **)
{
	test.rules[0].body =
		"{'items':[{'id':'a','state':'warning','checkpoint_tso':9},"
		"{'id':'b','state':'normal','checkpoint_tso':9},{'id':'c','state':'failed','checkpoint_tso':9}]}";
	list(&test.a, 0);
	(void)pass(1000);
	assert_int_equal(test.a.reader.last->changefeed_count, 3);
	assert_int_equal(test.a.reader.last->normal_count, 1);
	assert_string_equal(test.a.reader.last->normal[0].name, "default/b");
}

#define view_test(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		view_test(one_read_serves_all_who_wait_and_nothing_follows),
		view_test(a_read_serves_only_if_it_began_after_the_moment),
		view_test(without_a_moment_each_demand_has_a_new_read),
		view_test(a_reader_never_gets_the_same_reading_twice),
		view_test(one_list_also_shows_which_changefeeds_are_normal),
		view_test(a_failure_is_visible_and_serves_no_later_demand),
		view_test(a_list_that_lacks_a_new_keyspace_serves_no_demand),
		view_test(a_read_through_another_ticdc_serves_no_demand),
		view_test(a_read_that_hangs_delays_no_other_part),
		view_test(a_read_lasts_until_its_last_reader_has_left),
		view_test(a_callback_may_free_a_reader_that_is_due),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
