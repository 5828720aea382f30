/* The lists cover the keyspaces that the metrics have named, and say which those are. */
#include "ticdc_peer.h"

#define LIST(keyspace) "GET /api/v2/changefeeds?keyspace=" keyspace "&namespace=" keyspace
#define ITEM(keyspace, id, state)                                                                                           \
	"{'items':[{'id':'" id "','keyspace':'" keyspace "','state':'" state "','checkpoint_tso':9}]}"
#define NO_ITEMS "{'items':[]}"
#define NO_KEYSPACE FAULT("CDC:ErrAPIInvalidParam", "invalid api parameter")
#define STATUS(more) {"GET /status", 200, JSON, "{'id':'" ID "','is_owner':true" more "}"}

static void on_list(const struct td_changefeed *changefeeds, size_t count, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;
	size_t used = 0;

	ADD("%s", err->code == TD_OK ? "" : "ERR");
	for (size_t i = 0; i < count; i++)
		ADD(" %s", changefeeds[i].name);
	ended(peer, err);
}

static const char *list(struct peer *peer, const struct rule *rules)
{
	const struct td_ticdc_endpoint to = {.name = peer->host, .connect_to = peer->address};

	peer->rules = rules;
	td_buf_clear(&peer->log);
	assert_non_null(td_ticdc_list_checkpoints(peer->client, &to, on_list, peer));
	peer_run(peer);
	return peer->got;
}

static bool was_listed(const struct peer *peer, const char *changefeed)
{
	return td_keyspaces_cover(td_ticdc_listed_keyspaces(peer->client), changefeed);
}

static void the_metrics_name_the_keyspaces_of_the_next_list(void **state)
{
	static const struct rule metrics[] = {
		{"GET /metrics", 200, METRICS,
		 "ticdc_changefeed_maintainer_counter{changefeed='orders',keyspace_name='shop'} 1\n"
		 "ticdc_changefeed_maintainer_counter{changefeed='gone',keyspace_name='old'} 0\n"
		 "ticdc_dispatcher_event_collector_registered_dispatcher_count 9\n"
		 "ticdc_owner_ownership_counter 0\n"
		 "ticdc_owner_status{changefeed='orders',keyspace_id='7',keyspace_name='mall'} 3\n"},
		STATUS(",'liveness':0"),
		{0}};
	static const struct rule lists[] = {{LIST("default"), 400, JSON, NO_KEYSPACE},
					    {LIST("shop"), 200, JSON, ITEM("shop", "orders", "normal")},
					    {LIST("mall"), 200, JSON, ITEM("mall", "orders", "warning")},
					    {0}};
	struct peer *peer = *state;

	assert_string_equal(list(peer, lists), "");
	assert_true(td_ticdc_listed_keyspaces(peer->client)->is_default_empty);
	assert_false(was_listed(peer, "shop/orders"));
	assert_string_not_equal(ask(peer, LOAD, metrics), "ERR");
	assert_string_equal(list(peer, lists), " mall/orders shop/orders");
	assert_string_equal(td_buf_str(&peer->log), LIST("default") "\n" LIST("shop") "\n" LIST("mall") "\n");
	assert_true(was_listed(peer, "shop/paused"));
	assert_false(was_listed(peer, "sho/paused"));
	assert_false(td_ticdc_listed_keyspaces(peer->client)->is_partial);
}

static void classic_namespaces_cost_no_request(void **state)
{
	static const struct rule rules[] = {
		{"GET /metrics", 200, METRICS,
		 "ticdc_owner_ownership_counter 0\n"
		 "ticdc_owner_status{changefeed='orders',namespace='shop'} 0\n"
		 "ticdc_processor_num_of_tables{changefeed='orders',namespace='shop'} 2\n"},
		STATUS(""),
		{"GET /api/v1/status", 200, JSON, "{'id':'" ID "','is_owner':true,'liveness':0}"},
		{LIST("default"), 200, JSON, NO_ITEMS},
		{0}};
	struct peer *peer = *state;

	assert_string_not_equal(ask(peer, LOAD, rules), "ERR");
	assert_string_equal(list(peer, rules), "");
	assert_string_equal(td_buf_str(&peer->log), LIST("default") "\n");
}

static void a_refused_or_ignored_keyspace_is_not_covered(void **state)
{
	static const struct rule rules[] = {
		{LIST("refused"), 400, JSON, NO_KEYSPACE}, {"GET *", 200, JSON, ITEM("default", "orders", "normal")}, {0}};
	struct peer *peer = *state;

	td_keyspaces_add(td_ticdc_keyspaces(peer->client), "refused/a");
	td_keyspaces_add(td_ticdc_keyspaces(peer->client), "ignored/a");
	assert_string_equal(list(peer, rules), " default/orders");
	assert_false(was_listed(peer, "refused/a"));
	assert_false(was_listed(peer, "ignored/a"));
	assert_true(td_ticdc_listed_keyspaces(peer->client)->is_partial);
}

static void one_failed_keyspace_fails_the_list(void **state)
{
	static const struct rule rules[] = {{LIST("default"), 200, JSON, ITEM("default", "orders", "normal")},
					    {LIST("shop"), 500, JSON, FAULT("x", "x")},
					    {0}};
	struct peer *peer = *state;

	td_keyspaces_add(td_ticdc_keyspaces(peer->client), "shop/a");
	assert_string_equal(list(peer, rules), "ERR");
}

static void a_resignation_names_a_keyspace_in_use(void **state)
{
	static const struct rule rules[] = {{"POST *", 202, JSON, "{}"}, {0}};
	struct peer *peer = *state;
	struct td_keyspaces *keyspaces = td_ticdc_keyspaces(peer->client);

	td_keyspaces_add(keyspaces, "old/a");
	td_keyspaces_note_list(keyspaces, "old", true);
	td_keyspaces_add(keyspaces, "shop/a");
	(void)ask(peer, RESIGN, rules);
	assert_string_equal(td_buf_str(&peer->log), "POST /api/v1/owner/resign?keyspace=shop\n");
}

static void the_set_has_a_bound_and_only_plain_names(void **state)
{
	static const char *const invalid[] = {
		"/a",	 "a&b=c/d",    "$K/a",
		"a b/c", "\xc3\xa4/a", "a1234567890123456789012345678901234567890123456789012345678901234/a"};
	struct td_keyspaces keyspaces = {0};
	char name[16];

	(void)state;
	td_keyspaces_add(&keyspaces, "default/a");
	assert_false(keyspaces.is_partial);
	for (size_t i = 0; i < COUNT(invalid); i++)
		td_keyspaces_add(&keyspaces, invalid[i]);
	assert_int_equal(keyspaces.count, 0);
	assert_true(keyspaces.is_partial);
	for (int i = 0; i <= TD_KEYSPACES_MAX; i++) {
		(void)snprintf(name, sizeof(name), "k%d/a", i);
		td_keyspaces_add(&keyspaces, name);
	}
	assert_int_equal(keyspaces.count, TD_KEYSPACES_MAX);
	assert_false(td_keyspaces_cover(&keyspaces, name));
	td_keyspaces_note_list(&keyspaces, "k3", true);
	td_keyspaces_add(&keyspaces, name);
	assert_true(td_keyspaces_cover(&keyspaces, name));
	assert_false(td_keyspaces_cover(&keyspaces, "k3/a"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(the_metrics_name_the_keyspaces_of_the_next_list),
		peer_test(classic_namespaces_cost_no_request),
		peer_test(a_refused_or_ignored_keyspace_is_not_covered),
		peer_test(one_failed_keyspace_fails_the_list),
		peer_test(a_resignation_names_a_keyspace_in_use),
		cmocka_unit_test(the_set_has_a_bound_and_only_plain_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
