/* The lists cover the keyspaces that the metrics have named, and say which those are. */
#include "ticdc_peer.h"

#include "ticdc/call.h"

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

#define DENIED FAULT("CDC:ErrUnauthorized", "Error 1045 (28000): Access denied")
#define NO_TIDB FAULT("", "tidb instance not found in topology")

/* The rules for the requests with a user, and how many of those requests TiDB has refused. */
static const struct rule *rules_after_login;
static unsigned failed_logins;

/* TiCDC lists a keyspace without changefeeds before it asks for a user. */
static void on_guarded_request(struct evhttp_request *request, void *userdata)
{
	static const struct rule before_login[] = {
		{LIST("default"), 200, JSON, NO_ITEMS}, {"*", 401, JSON, FAULT("CDC:ErrCredentialNotFound", "x")}, {0}};
	struct peer *peer = userdata;
	bool has_user = evhttp_find_header(evhttp_request_get_input_headers(request), "Authorization");
	char line[256];

	(void)snprintf(line, sizeof(line), "GET %s", evhttp_request_get_uri(request));
	peer->rules = has_user ? rules_after_login : before_login;
	failed_logins += has_user && find_rule(peer, line)->status == 401;
	on_request(request, peer);
}

static void require_user(struct peer *peer, const struct rule *rules)
{
	KEEP_UNTIL_EXIT(peer->client);
	peer->client = td_ticdc_client_new(peer->http, &(struct td_ticdc_options){.user = "cdc"});
	td_keyspaces_add(td_ticdc_keyspaces(peer->client), "mall/a");
	td_keyspaces_add(td_ticdc_keyspaces(peer->client), "shop/a");
	evhttp_set_timeout(peer->server, 3600);
	evhttp_set_gencb(peer->server, on_guarded_request, peer);
	rules_after_login = rules;
	failed_logins = 0;
}

static void a_tenant_that_refuses_the_user_hides_no_other(void **state)
{
	static const struct rule rules[] = {{LIST("default"), 200, JSON, NO_ITEMS},
					    {LIST("shop"), 200, JSON, ITEM("shop", "orders", "normal")},
					    {"*", 401, JSON, DENIED},
					    {0}};
	struct peer *peer = *state;

	require_user(peer, rules);
	for (int i = 0; i < 3; i++) {
		assert_string_equal(list(peer, NULL), " shop/orders");
		assert_false(was_listed(peer, "mall/a"));
		assert_true(td_ticdc_listed_keyspaces(peer->client)->is_partial);
		assert_int_equal(failed_logins, 1);
		skipped_ms += 10000;
	}
}

/* The drain's route names no keyspace, so TiCDC checks its user in no tenant's TiDB. */
static void a_refused_probe_hides_no_tenant(void **state)
{
	static const struct rule rules[] = {{LIST("shop"), 200, JSON, ITEM("shop", "orders", "normal")},
					    {"GET /api/v2/*", 200, JSON, NO_ITEMS},
					    {"*", 401, JSON, DENIED},
					    {0}};
	struct peer *peer = *state;

	require_user(peer, rules);
	assert_string_equal(ask(peer, DRAIN, NULL), "ERR");
	assert_string_equal(list(peer, NULL), " shop/orders");
}

static void a_list_fails_if_all_tenants_refuse_the_user_or_one_cannot_check_it(void **state)
{
	static const struct rule all_refuse[] = {{LIST("default"), 200, JSON, NO_ITEMS}, {"*", 401, JSON, DENIED}, {0}};
	static const struct rule one_is_down[] = {{LIST("default"), 200, JSON, NO_ITEMS},
						  {LIST("shop"), 200, JSON, ITEM("shop", "orders", "normal")},
						  {"*", 401, JSON, NO_TIDB},
						  {0}};
	struct peer *peer = *state;

	require_user(peer, all_refuse);
	assert_string_equal(list(peer, NULL), "ERR");
	assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_LOGIN_REFUSED);
	require_user(peer, one_is_down);
	assert_string_equal(list(peer, NULL), "ERR");
	assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_LOGIN_UNCHECKED);
}

static void only_a_list_with_a_changefeed_shows_that_the_password_is_right(void **state)
{
	static const struct rule empty[] = {{"*", 200, JSON, NO_ITEMS}, {0}};
	static const struct rule used[] = {{"*", 200, JSON, ITEM("shop", "orders", "normal")}, {0}};
	struct peer *peer = *state;

	require_user(peer, empty);
	assert_string_equal(list(peer, NULL), "");
	assert_int_equal(peer->client->pace.accepted, 0);
	rules_after_login = used;
	skipped_ms += 1000;
	(void)list(peer, NULL);
	assert_int_not_equal(peer->client->pace.accepted, 0);
}

static void the_set_is_whole_again_once_it_has_room(void **state)
{
	const struct td_capture_load idle = {0};
	struct td_keyspaces keyspaces = {0};
	char name[16];

	(void)state;
	for (int i = 0; i <= TD_KEYSPACES_MAX; i++) {
		(void)snprintf(name, sizeof(name), "k%d/a", i);
		td_keyspaces_add(&keyspaces, name);
	}
	td_keyspaces_add_load(&keyspaces, &idle);
	assert_true(keyspaces.is_partial);
	td_keyspaces_note_list(&keyspaces, "k3", true);
	td_keyspaces_add_load(&keyspaces, &idle);
	assert_false(keyspaces.is_partial);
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

static void all_are_paused_only_if_a_whole_list_has_nothing_else(void **state)
{
	static const struct {
		const char *in_default, *in_shop;
		int shop_status;
		bool are_all_paused;
	} cases[] = {
		{NO_ITEMS, ITEM("shop", "a", "stopped"), 200, true},
		{NO_ITEMS, NO_ITEMS, 200, false},
		{ITEM("default", "a", "stopped"), ITEM("shop", "a", "normal"), 200, false},
		{ITEM("default", "a", "stopped"), NO_KEYSPACE, 400, false},
		{"{'items':[{'id':'a','state':'stopped'},{'id':'b','state':'pending'}]}", NO_ITEMS, 200, false},
	};
	struct peer *peer = *state;

	td_keyspaces_add(td_ticdc_keyspaces(peer->client), "shop");
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct rule rules[] = {{LIST("default"), 200, JSON, cases[i].in_default},
					     {LIST("shop"), cases[i].shop_status, JSON, cases[i].in_shop},
					     {0}};

		assert_null(strstr(list(peer, rules), "ERR"));
		assert_int_equal(td_ticdc_listed_keyspaces(peer->client)->are_all_paused, cases[i].are_all_paused);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(the_metrics_name_the_keyspaces_of_the_next_list),
		peer_test(classic_namespaces_cost_no_request),
		peer_test(a_refused_or_ignored_keyspace_is_not_covered),
		peer_test(all_are_paused_only_if_a_whole_list_has_nothing_else),
		peer_test(one_failed_keyspace_fails_the_list),
		peer_test(a_tenant_that_refuses_the_user_hides_no_other),
		peer_test(a_refused_probe_hides_no_tenant),
		peer_test(a_list_fails_if_all_tenants_refuse_the_user_or_one_cannot_check_it),
		peer_test(only_a_list_with_a_changefeed_shows_that_the_password_is_right),
		cmocka_unit_test(the_set_is_whole_again_once_it_has_room),
		peer_test(a_resignation_names_a_keyspace_in_use),
		cmocka_unit_test(the_set_has_a_bound_and_only_plain_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
