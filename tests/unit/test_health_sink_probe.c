/* Which sinks keep a classic owner from being asked to resign, against a scripted TiCDC. */
#include "ticdc_peer.h"

#include "base/text.h"
#include "health/sink_probe.h"

#define TSO_PER_MS 262144
#define KAFKA "{'sink_uri':'kafka://broker:9092/topic?sasl-gssapi-password=secret'}"
#define MYSQL "{'sink_uri':'mysql://root:xxxxx@kafka:3306/'}"

struct test {
	struct peer *peer;
	struct td_context context;
	struct td_sink_probe *probe;
	struct td_buf list;
	struct td_ticdc_call *list_call;
	struct td_known_changefeeds listed;
	/* The list of changefeeds, the details of "orders", and those of all other changefeeds. */
	struct rule rules[4];
};

static void on_done(const char *changefeed, void *userdata)
{
	struct peer *peer = userdata;

	(void)td_strlcpy_utf8(peer->got, sizeof(peer->got), changefeed);
	td_loop_stop(peer->loop);
}

static void start_test(struct test *test, struct peer *peer, const char *details)
{
	*test = (struct test){
		.peer = peer,
		.context = {.loop = peer->loop, .ticdc = peer->client, .process.name = peer->address},
		.rules = {{"GET /api/v2/changefeeds?*", 200, JSON, NULL},
			  {"GET /api/v2/changefeeds/orders?*", 200, JSON, details},
			  {"GET /api/v2/changefeeds/*", 200, JSON, MYSQL}},
	};
	test->probe = td_sink_probe_new(&test->context, on_done, peer);
	td_buf_init(&test->list, 1 << 16);
	peer->rules = test->rules;
}

static void stop_test(struct test *test)
{
	td_sink_probe_free(test->probe);
	td_buf_done(&test->list);
	td_known_done(&test->listed);
}

/* Lists "orders" after so many other changefeeds, all with this lag. */
static void set_list(struct test *test, const char *state, int64_t lag_ms, int others)
{
	long long tso = (td_loop_wall_ms(test->peer->loop) - lag_ms) * TSO_PER_MS;

	td_buf_clear(&test->list);
	(void)td_buf_append_str(&test->list, "{'items':[");
	for (int i = 0; i < others; i++)
		(void)td_buf_append_format(&test->list, "{'id':'c%d','state':'normal','checkpoint_tso':%lld},", i, tso);
	(void)td_buf_append_format(&test->list, "{'id':'orders','state':'%s','checkpoint_tso':%lld}]}", state, tso);
	test->rules[0].body = td_buf_str(&test->list);
}

static void on_listed(const struct td_changefeed *changefeeds, size_t count, const struct td_error *err, void *userdata)
{
	struct test *test = userdata;
	struct td_loop *loop = test->peer->loop;

	test->list_call = NULL;
	if (err->code != TD_OK) {
		td_sink_probe_add_list(test->probe, NULL);
		return;
	}
	td_known_follow_list(&test->listed, changefeeds, count, td_loop_now_ms(loop), td_loop_wall_ms(loop));
	td_sink_probe_add_list(test->probe, &test->listed);
}

/* Runs a round, and lists the changefeeds for it, as the driver does. */
static const char *run_round(struct test *test)
{
	td_buf_clear(&test->peer->log);
	td_sink_probe_start(test->probe);
	test->list_call = td_ticdc_list_checkpoints(test->peer->client, &test->context.process, on_listed, test);
	peer_run(test->peer);
	test->list_call = td_ticdc_cancel(test->list_call);
	return test->peer->got;
}

static void only_a_running_kafka_changefeed_that_lags_is_blocked(void **state)
{
	static const struct {
		const char *details, *state;
		int lag_s, others;
		bool is_blocked;
	} cases[] = {
		{KAFKA, "normal", 11, 0, true},
		{KAFKA, "warning", 11, 0, true},
		{KAFKA, "normal", 11, 100, true},
		{"{'sink_uri':'KAFKA+SSL://broker/topic'}", "normal", 11, 0, true},
		{KAFKA, "normal", 9, 0, false},
		{KAFKA, "failed", 3600, 0, false},
		{KAFKA, "stopped", 3600, 0, false},
		{MYSQL, "normal", 11, 100, false},
		{"{'sink_uri':'kafka", "normal", 11, 0, false},
		{"{}", "normal", 11, 0, false},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test;

		start_test(&test, *state, cases[i].details);
		set_list(&test, cases[i].state, cases[i].lag_s * INT64_C(1000), cases[i].others);
		assert_string_equal(run_round(&test), cases[i].is_blocked ? "default/orders" : "");
		stop_test(&test);
	}
}

static void no_sink_is_read_in_the_new_architecture(void **state)
{
	static struct test test;

	for (int is_classic = 0; is_classic <= 1; is_classic++) {
		start_test(&test, *state, KAFKA);
		set_list(&test, "normal", 11000, 0);
		test.listed.drain.has_load = true;
		test.listed.is_classic = is_classic;
		assert_string_equal(run_round(&test), is_classic ? "default/orders" : "");
		stop_test(&test);
	}
}

static void a_changefeed_that_advances_is_not_blocked_whatever_its_lag(void **state)
{
	struct test test;

	start_test(&test, *state, KAFKA);
	set_list(&test, "normal", 600000, 0);
	assert_string_equal(run_round(&test), "default/orders");
	assert_string_equal(run_round(&test), "default/orders");
	assert_null(strstr(td_buf_str(&test.peer->log), "/orders"));
	set_list(&test, "normal", 599000, 0);
	assert_string_equal(run_round(&test), "");
	stop_test(&test);
}

static void what_ticdc_does_not_tell_holds_a_resignation_up_only_briefly(void **state)
{
	struct test test;
	int64_t began_ms;

	start_test(&test, *state, KAFKA);
	set_list(&test, "normal", 20000, 0);
	test.rules[0].status = 0;
	began_ms = td_loop_now_ms(test.peer->loop);
	assert_string_equal(run_round(&test), "");
	assert_in_range(td_loop_now_ms(test.peer->loop) - began_ms, 2900, 3500);

	test.rules[0].status = 200;
	assert_string_equal(run_round(&test), "default/orders");
	test.rules[0].status = 500;
	assert_string_equal(run_round(&test), "default/orders");
	skipped_ms += 16000;
	assert_string_equal(run_round(&test), "");
	stop_test(&test);
}

static void on_checked(bool holds, const struct td_error *err, void *userdata)
{
	assert_false(holds);
	ended(userdata, err);
}

static void no_error_quotes_the_sink(void **state)
{
	struct test test;
	struct peer *peer = *state;

	start_test(&test, peer, "{'sink_uri':secret}");
	(void)td_ticdc_check_kafka(peer->client, &test.context.process, "default/orders", on_checked, peer);
	peer_run(peer);
	assert_int_not_equal(peer->err.code, TD_OK);
	assert_null(strstr(peer->err.text, "secret"));
	stop_test(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(only_a_running_kafka_changefeed_that_lags_is_blocked),
		peer_test(a_changefeed_that_advances_is_not_blocked_whatever_its_lag),
		peer_test(what_ticdc_does_not_tell_holds_a_resignation_up_only_briefly),
		peer_test(no_sink_is_read_in_the_new_architecture),
		peer_test(no_error_quotes_the_sink),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
