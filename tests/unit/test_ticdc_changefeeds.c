/* What only the managed family is asked: which changefeeds should run, where their maintainers are, and to move them. */
#include "ticdc_peer.h"

#include "ticdc/metrics.h"

static void on_running(const struct td_changefeed *changefeeds, size_t count, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;
	size_t used = 0;

	assert_int_equal(changefeeds == NULL, err->code != TD_OK);
	ADD("%s", err->code == TD_OK ? "" : "ERR");
	for (size_t i = 0; i < count; i++)
		ADD(" %s@%" PRId64, changefeeds[i].name, changefeeds[i].checkpoint_wall_ms);
	ended(peer, err);
}

static const char *list(struct peer *peer, int status, const char *body)
{
	const struct rule rules[] = {{"GET /api/v2/changefeeds?keyspace=default&namespace=default", status, JSON, body},
				     {0}};
	const struct td_ticdc_endpoint to = {.name = peer->host, .connect_to = peer->address};

	peer->rules = rules;
	assert_non_null(td_ticdc_list_normal_changefeeds(peer->client, &to, on_running, peer));
	peer_run(peer);
	return peer->got;
}

static void changefeeds_that_should_run_are_listed_whole_or_not_at_all(void **state)
{
	struct peer *peer = *state;

	assert_string_equal(list(peer, 200,
				 "{'total':4,'items':[{'id':'search','state':'normal','checkpoint_tso':466000000000000001},"
				 "{'id':'old','state':'stopped'},{'id':'sick','state':'warning'},"
				 "{'upstream_id':18446744073709551615,'id':'orders','state':'normal',"
				 "'checkpoint_tso':466000000262144000}]}"),
			    " default/orders@1777648926781 default/search@1777648925781");
	assert_string_equal(list(peer, 200, "{'total':0,'items':[]}"), "");
	assert_string_equal(list(peer, 200, "{'total':0}"), "ERR");
	assert_string_equal(list(peer, 200, "{'items':[{'id':'orders'}]}"), "ERR");
	assert_string_equal(list(peer, 200, "{'items':[{'id':7,'state':'normal','checkpoint_tso':1}]}"), "ERR");
	assert_string_equal(list(peer, 200, "{'items':[{'id':'orders','state':'normal'}]}"), "ERR");
	assert_string_equal(list(peer, 200, "{'items':[{'id':'orders','state':'normal','checkpoint_tso':-1}]}"), "ERR");
	assert_string_equal(list(peer, 200, "{'items':[{'id':'orders','state':'normal','checkpoint_tso':'1'}]}"), "ERR");
	assert_string_equal(list(peer, 500, FAULT("", "coordinator is not fully initialized, wait a moment")), "ERR");
}

static void failing_changefeeds_are_listed_on_request(void **state)
{
	static const struct rule rules[] = {{"GET *", 200, JSON,
					     "{'items':[{'id':'a','state':'normal','checkpoint_tso':262144},"
					     "{'id':'b','state':'warning','checkpoint_tso':524288},"
					     "{'id':'c','state':'failed','checkpoint_tso':786432},"
					     "{'id':'f','state':'unheard-of','checkpoint_tso':1048576},"
					     "{'id':'d','state':'stopped'},{'id':'e','state':'finished'}]}"},
					    {0}};
	struct peer *peer = *state;
	const struct td_ticdc_endpoint to = {.name = peer->host, .connect_to = peer->address};

	peer->rules = rules;
	assert_non_null(td_ticdc_list_checkpoints(peer->client, &to, on_running, peer));
	peer_run(peer);
	assert_string_equal(peer->got, " default/a@1 default/b@2 default/c@3 default/f@4");
}

static void a_maintainer_is_ordered_to_another_capture(void **state)
{
	static const struct rule rules[] = {{"POST *", 200, JSON, "{}"}, {0}};
	struct peer *peer = *state;
	const struct td_ticdc_endpoint to = {.name = peer->host, .connect_to = peer->address};

	peer->rules = rules;
	assert_non_null(td_ticdc_post_move_maintainer(peer->client, &to, "shop&co/orders", ID, on_accepted, peer));
	peer_run(peer);
	assert_string_equal(peer->got, "accepted");
	assert_string_equal(td_buf_str(&peer->log), "POST /api/v2/changefeeds/orders/move_maintainer?keyspace=shop%26co"
						    "&namespace=shop%26co&targetNodeID=" ID "&wait=false\n");
	assert_non_null(td_ticdc_post_move_maintainer(peer->client, &to, "default/orders", "a&b", on_accepted, peer));
	peer_run(peer);
	assert_int_equal(peer->err.code, TD_ERR_INVALID);
}

static void metrics_name_changefeeds_that_have_their_maintainer_here(void **state)
{
	static const char text[] = "ticdc_changefeed_maintainer_counter{changefeed=\"orders\",namespace=\"default\"} 1\n"
				   "ticdc_changefeed_maintainer_counter{changefeed=\"gone\",namespace=\"default\"} 0\n"
				   "ticdc_changefeed_maintainer_counter{changefeed=\"search\",namespace=\"default\"} 1\n";
	struct td_ticdc_metrics metrics;

	(void)state;
	td_ticdc_metrics_init(&metrics);
	td_ticdc_metrics_feed(&metrics, text, sizeof(text) - 1);
	assert_int_equal(metrics.name_counts[TD_WORK_MAINTAINERS], 2);
	assert_memory_equal(metrics.names[TD_WORK_MAINTAINERS].data, "default/orders\0default/search", 30);
	assert_int_equal(metrics.name_counts[TD_WORK_DISPATCHERS], 0);
	td_ticdc_metrics_done(&metrics);
}

static void on_exact(const struct td_changefeed *changefeeds, size_t count, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;
	size_t used = 0;

	for (size_t i = 0; i < count; i++)
		ADD(" %" PRIu64, changefeeds[i].checkpoint_tso);
	ended(peer, err);
}

/* The last TSO of a millisecond is a common checkpoint, and a double rounds it up. */
static void a_checkpoint_is_never_rounded_up(void **state)
{
	struct peer *peer = *state;
	const struct rule rules[] = {
		{"GET /api/v2/changefeeds?keyspace=default&namespace=default", 200, JSON,
		 "{'items':[{'id':'paused','state':'stopped','checkpoint_tso':7},{'id':'new','state':'stopped'},"
		 "{'id':'a','state':'normal','error':'\\'checkpoint_tso\\':8','checkpoint_tso' : 466000000262143999},"
		 "{'id':'b','state':'normal','checkpoint_tso':466000000262144001},"
		 "{'id':'c','state':'normal','checkpoint_tso':4.66e17}]}"},
		{0}};
	const struct td_ticdc_endpoint to = {.name = peer->host, .connect_to = peer->address};

	peer->rules = rules;
	assert_non_null(td_ticdc_list_checkpoints(peer->client, &to, on_exact, peer));
	peer_run(peer);
	assert_string_equal(peer->got, " 466000000262143999 466000000262144001 465999999999999936");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(changefeeds_that_should_run_are_listed_whole_or_not_at_all),
		peer_test(failing_changefeeds_are_listed_on_request),
		peer_test(a_checkpoint_is_never_rounded_up),
		peer_test(a_maintainer_is_ordered_to_another_capture),
		cmocka_unit_test(metrics_name_changefeeds_that_have_their_maintainer_here),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
