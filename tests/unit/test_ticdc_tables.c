/* The tables of a changefeed on a capture: what is asked, in which order, and that nothing is taken for "none". test_ticdc_response.c has the
 * single responses. */
#include "ticdc_peer.h"

#define OTHER "8a20c4f7-15de-4be2-8f3c-6e71b2d40b02"
#define DETAIL_PATH "GET /api/v2/changefeeds/orders?keyspace=default&namespace=default"
#define LIST_PATH "GET /api/v2/changefeeds/orders/tables?keyspace=default&namespace=default&mode="
#define DETAIL(members) {DETAIL_PATH, 200, JSON, "{'id':'orders','gid':{'low':12345678901234567890}" members "}"}
#define PLAIN DETAIL(",'config':{'consistent':{'level':'none'}},'maintainer_addr':'h:1'")
#define REDO DETAIL(",'config':{'consistent':{'level':'eventual'}},'maintainer_addr':'h:1'")
#define LIST(mode, items) {LIST_PATH mode, 200, JSON, "{'total':1,'items':[" items "]}"}
#define NODE(id, tables) "{'node_id':'" id "','table_ids':[" tables "]}"

static void redo_tables_are_asked_for_only_where_there_is_redo(void **state)
{
	static const struct rule plain[] = {PLAIN, LIST("0", NODE(OTHER, "0,20,22") "," NODE(ID, "20,24")), {0}};
	static const struct rule redo[] = {REDO, LIST("0", NODE(ID, "0,24")), LIST("1", NODE(ID, "0,24,25")), {0}};
	static const struct rule panic[] = {REDO, LIST("0", NODE(ID, "0,24")), {LIST_PATH "1", 500, NULL, NULL}, {0}};
	struct peer *peer = *state;

	assert_string_equal(ask(peer, TABLES, plain), "tables 20 24");
	assert_string_equal(td_buf_str(&peer->log), DETAIL_PATH "\n" LIST_PATH "0\n");
	assert_string_equal(ask(peer, TABLES, redo), "tables 24 24r 25r");
	assert_string_equal(td_buf_str(&peer->log), DETAIL_PATH "\n" LIST_PATH "0\n" LIST_PATH "1\n");
	assert_string_equal(ask(peer, TABLES, panic), "ERR"); /* half of it is nothing */
}

static void a_changefeed_without_a_maintainer_is_told_from_every_other_trouble(void **state)
{
	static const struct {
		struct rule rules[3];
		const char *read;
	} cases[] = {
		{{DETAIL(",'state':'warning'")}, "ERR no maintainer"}, /* it waits for a retry */
		{{{DETAIL_PATH, 400, JSON, FAULT("CDC:ErrChangeFeedNotExists", "x")}}, "ERR no maintainer"},
		{{{DETAIL_PATH, 400, JSON, FAULT("CDC:ErrAPIInvalidParam", "x")}}, "ERR"},
		{{{DETAIL_PATH, 500, JSON, FAULT("", "coordinator is not fully initialized, wait a moment")}}, "ERR"},
		{{{DETAIL_PATH, 200, JSON, "{'id':'other'}"}}, "ERR"},
		{{PLAIN, {"*", 500, JSON, FAULT("", "Can't not find maintainer for changefeed: orders")}}, "ERR"},
		{{PLAIN, {"*", 500, JSON, FAULT("CDC:ErrMaintainerNotFounded", "x")}}, "ERR"},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		if (strcmp(ask(*state, TABLES, cases[i].rules), cases[i].read) != 0)
			fail_msg("case %zu: %s", i, ((struct peer *)*state)->got);
}

static void lists_are_read_however_they_are_written(void **state)
{
	static const struct {
		struct rule rules[3];
		const char *read;
	} cases[] = {
		{{PLAIN, LIST("0", NODE(ID, "20,20,7"))}, "tables 20 20 7"}, /* a table in two spans: two dispatchers */
		{{PLAIN, LIST("0", NODE(ID, " 20 ,\\n 7 "))}, "ERR"},	     /* no escapes outside of strings */
		{{PLAIN, LIST("0", NODE(ID, " 20 ,\n 7 "))}, "tables 20 7"},
		{{PLAIN, LIST("0", "{'table_ids':[20],'note':'\\'[1,2]','node_id':'" ID "','more':[[1,2],[3.5],[]]}")},
		 "tables 20"},
		/* A number where the place of a list would stand, and what could be taken for one there. */
		{{PLAIN, LIST("0", "{'a':'5]','node_id':'" ID "','table_ids':[26,'x']}")}, "ERR"},
		{{PLAIN, LIST("0", NODE("", "20") "," NODE(OTHER, "21"))}, "tables"}, /* nowhere, and elsewhere */
		{{PLAIN, LIST("0", NODE(ID, "9223372036854775806"))}, "tables 9223372036854775806"},
		{{PLAIN, LIST("0", NODE(ID, "9223372036854775808"))}, "ERR"},
		{{PLAIN, LIST("0", NODE(ID, "20,"))}, "ERR"},
		{{PLAIN, LIST("0", NODE(ID, ",20"))}, "ERR"},
		{{PLAIN, LIST("0", NODE(ID, "20 21"))}, "ERR"},
		{{PLAIN, LIST("0", NODE(ID, "20,-21"))}, "ERR"},
		{{PLAIN, LIST("0", NODE(ID, "20,2e1"))}, "ERR"},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		if (strcmp(ask(*state, TABLES, cases[i].rules), cases[i].read) != 0)
			fail_msg("case %zu: %s", i, ((struct peer *)*state)->got);
}

/* A busy maintainer gathers its list first, and TiCDC asks itself for the detail before that. */
static void lists_may_take_longer_than_small_calls(void **state)
{
	static const struct rule plain[] = {PLAIN, LIST("0", NODE(ID, "20")), {0}};
	static const struct rule classic[] = {{"*", 200, JSON, "{'table_ids':[20]}"}, {0}};
	static const struct rule silence[] = {{"*", 0, NULL, NULL}, {0}};
	struct peer *peer = *state;

	peer->takes_s = 9;
	assert_string_equal(ask(peer, TABLES, plain), "tables 20");
	assert_string_equal(ask(peer, TABLES_CLASSIC, classic), "tables 20");
	peer->takes_s = 61;
	assert_string_equal(ask(peer, TABLES, silence), "ERR");
	assert_string_equal(ask(peer, TABLES_CLASSIC, silence), "ERR");
}

static size_t counted;

static void count_tables(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	counted = list->count;
	for (size_t i = 0; i < list->count; i++)
		assert_int_equal(list->tables[i].id, 1000000 + i);
	on_tables(&(struct td_table_list){.no_maintainer = list->no_maintainer}, err, userdata);
}

static void a_changefeed_may_have_330000_tables(void **state)
{
	struct peer *peer = *state;
	struct td_buf body;

	td_buf_init(&body, 1 << 23);
	assert_true(td_buf_append_str(&body, "{'table_ids':["));
	for (int i = 0; i < 330000; i++)
		assert_true(td_buf_append_format(&body, "%s%d", i ? "," : "", 1000000 + i));
	assert_true(td_buf_append_str(&body, "]}"));
	{
		const struct rule rules[] = {{"*", 200, JSON, body.data}, {0}};

		peer->rules = rules;
		assert_non_null(td_ticdc_get_tables(peer->client, TD_FAMILY_CLASSIC,
						    &(struct td_ticdc_endpoint){.name = peer->address}, "default/orders", ID,
						    count_tables, peer));
		peer_run(peer);
	}
	assert_int_equal(peer->err.code, TD_OK);
	assert_int_equal(counted, 330000);
	td_buf_done(&body);
}

/* TiCDC stores any level (IsConsistentEnabled in pkg/redo/config.go). */
static void only_the_level_eventual_is_a_redo_log(void **state)
{
	static const struct rule rules[] = {DETAIL(",'config':{'consistent':{'level':'Eventual'}},'maintainer_addr':'h:1'"),
					    LIST("0", NODE(ID, "0,24")),
					    {LIST_PATH "1", 500, NULL, NULL},
					    {0}};

	assert_string_equal(ask(*state, TABLES, rules), "tables 24");
}

static void check_shares_by_mode(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	assert_int_equal(list->share_count, 2);
	for (int mode = 0; mode < 2; mode++) {
		assert_int_equal(list->shares[mode].mode, mode);
		assert_int_equal(list->shares[mode].count, 1 + mode);
	}
	/* A table and its redo dispatcher have one ID, which does not make it split. */
	assert_true(list->other_tables[0].id == 24 && !list->other_tables[0].is_shared);
	assert_true(list->other_tables[2].id == 25 && list->other_tables[2].mode == 1);
	on_tables(list, err, userdata);
}

static void another_capture_has_a_share_for_each_mode(void **state)
{
	static const struct rule rules[] = {REDO, LIST("0", NODE(OTHER, "0,24")), LIST("1", NODE(OTHER, "0,24,25")), {0}};
	struct peer *peer = *state;

	peer->rules = rules;
	assert_non_null(td_ticdc_get_tables(peer->client, TD_FAMILY_NATIVE,
					    &(struct td_ticdc_endpoint){.name = peer->address}, "default/orders", ID,
					    check_shares_by_mode, peer));
	peer_run(peer);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(redo_tables_are_asked_for_only_where_there_is_redo),
		peer_test(a_changefeed_without_a_maintainer_is_told_from_every_other_trouble),
		peer_test(lists_are_read_however_they_are_written),
		peer_test(lists_may_take_longer_than_small_calls),
		peer_test(a_changefeed_may_have_330000_tables),
		peer_test(only_the_level_eventual_is_a_redo_log),
		peer_test(another_capture_has_a_share_for_each_mode),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
