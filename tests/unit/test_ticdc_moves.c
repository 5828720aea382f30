/* Moves that TiCDC cares for by itself: one pass, and what came of it. */
#include "ticdc_peer.h"

#include "moves/executor.h"

#define OTHER "8a20c4f7-15de-4be2-8f3c-6e71b2d40b02"
#define DETAIL(name, more) {"GET /api/v2/changefeeds/" name "?*", 200, JSON, "{'id':'" name "'" more "}"}
#define LED(name) DETAIL(name, ",'maintainer_addr':'h:1'")
#define LIST(name, tables)                                                                                                  \
	{"GET /api/v2/changefeeds/" name "/tables?*", 200, JSON,                                                            \
	 "{'total':1,'items':[{'node_id':'" ID "','table_ids':[" tables "]}]}"}
#define MOVE(name, status, body) {"POST /api/v2/changefeeds/" name "/move_table?*", status, JSON, body}
#define TEN(p) p "0," p "1," p "2," p "3," p "4," p "5," p "6," p "7," p "8," p "9,"
#define HUNDRED(p)                                                                                                          \
	TEN(p "0") TEN(p "1") TEN(p "2") TEN(p "3") TEN(p "4") TEN(p "5") TEN(p "6") TEN(p "7") TEN(p "8") TEN(p "9")

static void on_passed(const struct td_response *answer, void *userdata)
{
	static const struct td_error none;
	struct peer *peer = userdata;

	(void)snprintf(peer->got, sizeof(peer->got), "%s%s%s", answer->moved ? "moved " : "",
		       answer->unmovable ? "unmovable " : "", answer->error ? "refused" : "");
	ended(peer, &none);
}

static const char *pass(struct peer *peer, const struct rule *rules)
{
	static const char *const changefeeds[] = {"default/orders", "default/search"};
	const struct td_context context = {.config = &(struct td_config){0}, .loop = peer->loop, .ticdc = peer->client};
	const struct td_ticdc_endpoint process = {.name = peer->address};
	const struct td_node place = {.id = OTHER};
	struct td_executor *moves = td_executor_new(&(struct td_executor_options){.context = &context,
										  .process = &process,
										  .capture = ID,
										  .family = TD_FAMILY_NATIVE,
										  .pass_settled = on_passed,
										  .userdata = peer});

	peer->rules = rules;
	td_buf_clear(&peer->log);
	td_executor_set_destinations(moves, &place, 1);
	td_executor_observe(moves, &(struct td_capture_load){.changefeeds = {NULL, changefeeds},
							     .changefeed_counts = {0, 2},
							     .counts.dispatchers = 200});
	td_executor_begin_pass(moves, TD_MOVES_HAND_OFF, 0);
	peer_run(peer);
	td_executor_free(moves);
	return peer->got;
}

static void refused_tables_keep_nothing_waiting(void **state)
{
	static const struct rule rules[] = {LED("orders"),
					    LED("search"),
					    LIST("orders", HUNDRED("1") HUNDRED("2") "7"),
					    LIST("search", "20"),
					    MOVE("orders", 500, FAULT("CDC:ErrTableIsNotFounded", "x")),
					    MOVE("search", 200, "{}"),
					    {0}};
	struct peer *peer = *state;
	int64_t began_ms = td_loop_now_ms(peer->loop);

	assert_string_equal(pass(peer, rules), "moved ");
	assert_non_null(strstr(td_buf_str(&peer->log), "search/move_table?"));
	assert_true(td_loop_now_ms(peer->loop) - began_ms < 3000);
}

/* TiCDC may have accepted these moves, so they count towards the limit of a pass. */
static void garbage_is_an_error_and_ends_the_pass_early(void **state)
{
	static const struct rule rules[] = {LED("orders"),
					    LED("search"),
					    LIST("orders", HUNDRED("1") HUNDRED("2") HUNDRED("3") HUNDRED("4") "7"),
					    LIST("search", ""),
					    MOVE("orders", 200, "garbage"),
					    {0}};
	struct peer *peer = *state;
	int moves = 0;

	assert_string_equal(pass(peer, rules), "refused");
	for (const char *at = td_buf_str(&peer->log); (at = strstr(at, "move_table")); at++)
		moves++;
	assert_in_range(moves, 200, 210);
}

static void what_nobody_can_move_is_said_when_all_were_looked_at(void **state)
{
	static const struct rule ownerless[] = {DETAIL("orders", ""), DETAIL("search", ""), {0}};
	static const struct rule half[] = {DETAIL("orders", ""), LED("search"), LIST("search", ""), {0}};
	static const struct rule odd[] = {DETAIL("orders", ""), {"*", 500, JSON, FAULT("", "x")}, {0}};

	assert_string_equal(pass(*state, ownerless), "unmovable ");
	assert_string_equal(pass(*state, half), "");
	assert_string_equal(pass(*state, odd), "refused");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(refused_tables_keep_nothing_waiting),
		peer_test(garbage_is_an_error_and_ends_the_pass_early),
		peer_test(what_nobody_can_move_is_said_when_all_were_looked_at),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
