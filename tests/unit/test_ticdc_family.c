/* Families by behaviour; whatever is unclear is an error and never a family. */
#include "ticdc_peer.h"

#define PROBE "ticdc-drain-probe"
#define CLASSIC                                                                                                             \
	{"GET /status", 200, "application/json", "{\n 'version': 'v8.5.0',\n 'id': 'a',\n 'pid': 1,\n 'is_owner': true\n}"}
#define NEW {"GET /status", 200, JSON, "{'version':'v8.5.7','id':'a','is_owner':true,'liveness':0}"}
#define MOVE(status, type, body) {"POST *", status, type, body}
#define NO_MOVE MOVE(404, "text/plain", "404 page not found")
#define MOVES MOVE(400, JSON, FAULT("CDC:ErrChangeFeedNotExists", "x"))
#define DRAIN(status, type, body) {"PUT *", status, type, body}
#define NO_DRAIN DRAIN(404, "text/plain", "404 page not found")
#define COUNTS DRAIN(202, JSON, "{'current_table_count':0}") /* calls */

static void family_is_told_by_behaviour(void **state)
{
	static const struct {
		const char *family;
		struct rule rules[4];
	} cases[] = {
		{"classic", {CLASSIC}},
		{"managed", {NEW, COUNTS, MOVE(500, JSON, FAULT("", "x"))}},
		{"managed", {NEW, COUNTS, MOVES}},
		{"managed", {NEW, COUNTS, MOVE(500, JSON, FAULT("CDC:ErrNodeIsNotFound", "x"))}},
		{"managed", {NEW, NO_DRAIN, MOVES}},
		{"undrainable", {NEW, COUNTS, NO_MOVE}},
		{"undrainable", {NEW, DRAIN(202, JSON, "{'current_table_count':10}"), NO_MOVE}},
		{"native", {NEW, DRAIN(400, JSON, FAULT("CDC:ErrCaptureNotExist", "x")), NO_MOVE}},
		{"native", {NEW, DRAIN(400, "text/plain", FAULT("CDC:ErrCaptureNotExist", "x")), NO_MOVE}},
		/* it schedules its own cluster, whatever else it can be told */
		{"native", {NEW, DRAIN(400, JSON, FAULT("CDC:ErrCaptureNotExist", "x")), MOVES}},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		if (strcmp(ask(*state, FAMILY, cases[i].rules), cases[i].family) != 0)
			fail_msg("case %zu: %s", i, ((struct peer *)*state)->err.text);
}

static void unclear_answers_are_no_family(void **state)
{
	static const struct rule cases[][4] = {
		{{"GET /status", 200, "text/html", "<html>"}},
		{{"GET /status", 200, JSON, "{}"}},
		{{"GET /status", 200, JSON, "{'id':'a','is_owner':true,'liveness':null}"}},
		{{"GET /status", 500, "text/plain", "words of Go"}},
		{NEW, COUNTS, MOVE(200, JSON, "{}")},
		{NEW, COUNTS, MOVE(404, "text/html", "<html>not found</html>")},
		{NEW, COUNTS, MOVE(404, JSON, FAULT("CDC:ErrX", "x"))},
		{NEW, COUNTS, MOVE(401, JSON, FAULT("CDC:ErrCredentialNotFound", "x"))},
		{NEW, COUNTS, MOVE(403, NULL, NULL)},
		{NEW, COUNTS, MOVE(500, NULL, NULL)},
		{NEW, COUNTS, MOVE(502, "text/html", "<html>")},
		{NEW, COUNTS, MOVE(503, JSON, FAULT("x", "x"))},
		{NEW, COUNTS, MOVE(-1, NULL, NULL)},
		{NEW, NO_DRAIN, NO_MOVE},
		{NEW, NO_DRAIN, MOVE(401, JSON, FAULT("CDC:ErrCredentialNotFound", "x"))},
		/* the route of the moves is there in all of these, and says nothing about the drain */
		{NEW, DRAIN(200, JSON, "{'current_table_count':0}"), MOVES},
		{NEW, DRAIN(202, JSON, "{}"), MOVES},
		{NEW, DRAIN(202, JSON, "{'current_table_count':-1}"), MOVES},
		{NEW, DRAIN(400, JSON, FAULT("CDC:ErrSchedulerRequestFailed", "x")), MOVES},
		{NEW, DRAIN(400, NULL, NULL), MOVES},
		{NEW, DRAIN(401, JSON, FAULT("CDC:ErrCredentialNotFound", "x")), MOVES},
		{NEW, DRAIN(404, JSON, FAULT("CDC:ErrCaptureNotExist", "x")), MOVES},
		{NEW, DRAIN(404, "text/html", "<html>not found</html>"), MOVES},
		{NEW, DRAIN(500, JSON, FAULT("CDC:ErrCaptureNotExist", "x")), MOVES},
		{NEW, DRAIN(500, JSON, FAULT("", "election: no leader")), MOVES},
		{NEW, DRAIN(503, "text/plain", "busy"), MOVES},
		{NEW, DRAIN(-1, NULL, NULL), MOVES},
		{NEW, DRAIN(0, NULL, NULL), MOVES},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		if (strcmp(ask(*state, FAMILY, cases[i]), "ERR") != 0)
			fail_msg("case %zu: %s", i, ((struct peer *)*state)->got);
}

static void the_probes_touch_nothing_that_exists(void **state)
{
	static const struct rule rules[] = {NEW, COUNTS, NO_MOVE, {0}};
	struct peer *peer = *state;

	(void)ask(peer, FAMILY, rules);
	assert_string_equal(td_buf_str(&peer->log),
			    "GET /status\n"
			    "PUT /api/v1/captures/drain {\"capture_id\":\"" PROBE "\"}\n"
			    "POST /api/v2/changefeeds/" PROBE
			    "/move_maintainer?keyspace=default&namespace=default&targetNodeID=" PROBE "&wait=false\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(family_is_told_by_behaviour),
		peer_test(unclear_answers_are_no_family),
		peer_test(the_probes_touch_nothing_that_exists),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
