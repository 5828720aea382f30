/* What a report says while the tables leave before their maintainers, and while new tables prevent that. */
#include "core_script.h"

#include "messages/drain_status.h"

#define ORDERS "default/orders"

static void begin(struct script *s)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->health.followers = 5;
	s->found.by[TD_RULE_FOLLOWERS] = ORDERS;
	s->moved = true;
}

static void expect_words(const struct script *s, const char *words)
{
	struct td_drain_status status;

	td_drain_status_compute(&s->core, "ticdc-1", (const char *const[]){NULL}, s->now_ms, &status);
	if (!strstr(status.message, words))
		fail_msg("\"%s\" lacks \"%s\"", status.message, words);
}

static void the_sidecars_own_unfinished_moves_need_no_action(void **state)
{
	static const char words[] = "when the tables of its maintainers have left, which protects the rows of new tables. "
				    "No action is needed";
	struct script s;

	(void)state;
	begin(&s);
	script_delete(&s);
	script_pass(&s, 1000);
	expect_words(&s, words);
	s.health.has_first_moves = true;
	s.found.by[TD_RULE_MOVES] = ORDERS;
	script_pass(&s, 6000);
	expect_words(&s, words);
	s.health.has_first_moves = false;
	s.found.by[TD_RULE_MOVES] = "";
	s.found.by[TD_RULE_MOVED_MAINTAINER] = ORDERS;
	script_pass(&s, 1000);
	expect_words(&s, "has just moved the maintainer of changefeed " ORDERS ". No action is needed");
}

static void a_pod_that_stops_beside_new_tables_names_their_changefeed(void **state)
{
	struct script s;

	(void)state;
	begin(&s);
	s.found.by[TD_RULE_NEW_TABLES] = ORDERS;
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 12000);
	expect_words(&s, "stops UNDRAINED: changefeed " ORDERS " is creating tables");
}

static void a_request_names_the_new_tables_and_then_a_sink_that_hangs(void **state)
{
	struct script s;

	(void)state;
	begin(&s);
	s.found.by[TD_RULE_NEW_TABLES] = ORDERS;
	s.goal.requested = true;
	s.goal.since_ms = s.now_ms;
	script_want(&s);
	script_pass(&s, 11000);
	expect_words(&s, ORDERS " is creating tables");
	s.found.by[TD_RULE_OWN_STILL] = ORDERS;
	script_pass(&s, 7000);
	expect_words(&s, ORDERS " stands still");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_sidecars_own_unfinished_moves_need_no_action),
		cmocka_unit_test(a_pod_that_stops_beside_new_tables_names_their_changefeed),
		cmocka_unit_test(a_request_names_the_new_tables_and_then_a_sink_that_hangs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
