/* Answers as the field shows them, and every way to spoil what is used of them: an error or the same value comes out, or one of the
 * exceptions that are written down here; never a zero, an empty list, or "done". The structures are real, names and numbers are not. */
#include "ticdc_peer.h"

#include <jansson.h>

#define OTHER "8a20c4f7-15de-4be2-8f3c-6e71b2d40b02"

/* ---- as they come ---- */

static void published_answers_are_read_as_what_they_mean(void **state)
{
	static const struct {
		enum what what;
		int status;
		const char *type, *body, *read;
	} cases[] = {
		/* Classic from v6.3 on and draining; new architecture; not yet somebody; as /status answers; not ready. */
		{STATUS, 200, JSON,
		 "{\n    'version': 'v7.5.1',\n    'git_hash': '0123',\n    'id': '" ID "',\n    'cluster_id': 'default',\n"
		 "    'pid': 1,\n    'is_owner': false,\n    'liveness': 1\n}",
		 ID " 1"},
		{STATUS, 200, JSON, "{'id':'" ID "','cluster_id':'default','is_owner':true,'liveness':2}", ID "* 2"},
		{STATUS, 200, JSON, "{'id':'','is_owner':false,'liveness':0}", " 0"},
		{STATUS, 200, JSON, "{'id':'" ID "','is_owner':true}", "ERR"},
		{STATUS, 503, "text/plain", FAULT("CDC:ErrServerIsNotReady", "x"), "ERR"},

		/* Two at one address after a kill; v6.3, without cluster_id; nobody. */
		{CAPTURES, 200, JSON,
		 "[{'id':'c9','is_owner':false,'address':'10.1.0.12:8300','cluster_id':'default'},"
		 "{'id':'8a','is_owner':false,'address':'10.1.0.12:8300','cluster_id':'default'},"
		 "{'id':'3f','is_owner':true,'address':'tc-0.peer.shop.svc:8301','cluster_id':'default'}]",
		 "3f*@tc-0.peer.shop.svc:8301 8a@10.1.0.12:8300 c9@10.1.0.12:8300"},
		{CAPTURES, 200, JSON, "[\n {\n  'id': '3f',\n  'is_owner': true,\n  'address': '[fd00::1]:8300'\n }\n]",
		 "3f*@[fd00::1]:8300"},
		{CAPTURES, 200, JSON, "[]", "ERR"},
		{CAPTURES, 200, JSON, "{'total':0,'items':[]}", "ERR"},

		/* The classic family has no event store; another one had other keys. */
		{SHARING, 200, JSON, "{'newarch':true,'debug':{'event_store':{'enable_data_sharing':false}}}", "not shared"},
		{SHARING, 200, JSON, "{'newarch':true,'debug':{'event_store':{'enable_data_sharing':true}}}", "shared"},
		{SHARING, 200, JSON, "{'debug':{'scheduler':{'heartbeat-tick':2}}}", "ERR"},
		{SHARING, 200, JSON, "{'newarch':true,'debug':{'event-store':{'enable-data-sharing':false}}}", "ERR"},

		{DRAIN, 202, JSON, "{'current_table_count':7}", "7"},
		{DRAIN, 202, JSON, "{'current_table_count':0}", "0"},
		{DRAIN, 200, JSON, "{'current_table_count':0}", "ERR"},
		{DRAIN, 202, JSON, "{}", "ERR"},
		{DRAIN, 202, NULL, NULL, "ERR"},
		{DRAIN, 400, JSON, FAULT("CDC:ErrCaptureNotExist", "x"), "ERR unknown"},
		{DRAIN, 400, "text/plain", FAULT("CDC:ErrCaptureNotExist", "x"), "ERR unknown"},
		{DRAIN, 500, JSON, FAULT("CDC:ErrCaptureNotExist", "x"), "ERR"},
		{DRAIN, 400, JSON, FAULT("CDC:ErrSchedulerRequestFailed", "CDC:ErrCaptureNotExist"), "ERR"},
		{DRAIN, 500, JSON, FAULT("", "words of Go, without a code"), "ERR"},
		{DRAIN, 503, "text/plain", FAULT("CDC:ErrServerIsNotReady", "x"), "ERR"},
		{DRAIN, 503, "text/plain", FAULT("CDC:ErrVersionIncompatible", "x"), "ERR incompatible"},
		{DRAIN, 503, "text/plain", FAULT("", "CDC:ErrVersionIncompatible"), "ERR"},
		{DRAIN, 404, "text/plain", "404 page not found", "ERR"},
		{DRAIN, 500, NULL, NULL, "ERR"}, /* a panic */
		{DRAIN, -1, NULL, NULL, "ERR"},

		/* Each family accepts in its way. */
		{RESIGN, 202, JSON, "{}", "accepted"},
		{RESIGN, 202, NULL, NULL, "accepted"},
		{RESIGN, 404, "text/plain", "404 page not found", "ERR"},
		{MOVE, 200, JSON, "{}", "accepted"},
		{MOVE, 200, "text/html", "<html>Welcome</html>", "ERR"},
		{MOVE, 200, JSON, "[]", "ERR"},
		{MOVE, 200, JSON, "{", "ERR"},
		{MOVE, 200, NULL, NULL, "ERR"},
		{MOVE, 202, JSON, "{}", "ERR"},
		{MOVE, 500, JSON, FAULT("CDC:ErrTableIsNotFounded", "x"), "ERR"},
		{MOVE_CLASSIC, 202, NULL, NULL, "accepted"},
		{MOVE_CLASSIC, 200, JSON, "{}", "ERR"},

		/* A classic processor. null: the scheduler does not know the capture. The last: a new owner has not loaded the
		 * changefeed yet, or never will. */
		{TABLES_CLASSIC, 200, JSON, "{'table_ids':[80,82]}", "tables 80 82"},
		{TABLES_CLASSIC, 200, JSON, "{\n 'table_ids': [\n  80,\n  82\n ]\n}", "tables 80 82"},
		{TABLES_CLASSIC, 200, JSON, "{'table_ids':[]}", "tables"},
		{TABLES_CLASSIC, 200, JSON, "{'table_ids':null}", "ERR"},
		{TABLES_CLASSIC, 400, JSON, FAULT("CDC:ErrAPIInvalidParam", "abnormal state"), "ERR no maintainer"},
		{TABLES_CLASSIC, 400, JSON, FAULT("CDC:ErrCaptureNotExist", "x"), "ERR"},
		{TABLES_CLASSIC, 400, JSON, FAULT("CDC:ErrChangeFeedNotExists", "x"), "ERR"},
	};
	struct peer *peer = *state;

	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct rule rules[] = {{"*", cases[i].status, cases[i].type, cases[i].body}, {0}};

		if (strcmp(ask(peer, cases[i].what, rules), cases[i].read) != 0)
			fail_msg("case %zu: \"%s\" (%s)", i, peer->got, peer->err.text);
	}
}

static void each_call_is_one_documented_request(void **state)
{
	static const struct {
		enum what what;
		const char *log;
	} cases[] = {
		{STATUS, "GET /api/v1/status\n"},
		{CAPTURES, "GET /api/v1/captures\n"},
		{SHARING, "GET /config\n"},
		{DRAIN, "PUT /api/v1/captures/drain {\"capture_id\":\"" ID "\"}\n"},
		{RESIGN, "POST /api/v1/owner/resign\n"},
		{MOVE, "POST /api/v2/changefeeds/orders/move_table?keyspace=default&namespace=default&tableID=20"
		       "&targetNodeID=" ID "&mode=1&wait=false\n"},
		{MOVE_CLASSIC, "POST /api/v1/changefeeds/orders/tables/move_table "
			       "{\"capture_id\":\"" ID "\",\"table_id\":20}\n"},
		{TABLES_CLASSIC, "GET /api/v2/processors/orders/" ID "?namespace=default\n"},
	};
	struct peer *peer = *state;

	for (size_t i = 0; i < COUNT(cases); i++) {
		(void)ask(peer, cases[i].what, NULL);
		assert_string_equal(td_buf_str(&peer->log), cases[i].log);
	}
}

/* ---- spoilt ---- */

#define DETAIL                                                                                                              \
	"{'upstream_id':7300000000000000001,'id':'orders','keyspace':'default','state':'normal','config':{"                 \
	"'memory_quota':1073741824,'consistent':{'level':'eventual','max_log_size':64}},'error':{'message':"                \
	"'Incorrect string \\u0000 '},'gid':{'low':1},'maintainer_addr':'10.1.0.12:8300'}"
#define LIST "{'total':2,'items':[{'node_id':'" ID "','table_ids':[0,20]},{'node_id':'" OTHER "','table_ids':[24]}]}"

static const struct {
	enum what what;
	const char *request, *body;
	int status;
	const char *read;
	const char *unread; /* members that nobody reads, between commas */
} answers[] = {
	{STATUS, "GET /api/v1/status", "{'version':'v8.5.7','id':'" ID "','pid':7,'is_owner':true,'liveness':1}", 200,
	 ID "* 1", ",version,pid,"},
	{CAPTURES, "GET /api/v1/captures",
	 "[{'id':'a','is_owner':true,'address':'h:1','cluster_id':'x'},{'id':'b','is_owner':false,"
	 "'address':'h:2'}]",
	 200, "a*@h:1 b@h:2", ",cluster_id,"},
	{SHARING, "GET /config",
	 "{'gc-ttl':86400,'debug':{'db':{'count':8},'event_store':{'compression_threshold':16384,"
	 "'enable_data_sharing':false}}}",
	 200, "not shared", ",gc-ttl,db,count,compression_threshold,"},
	{DRAIN, "PUT /api/v1/captures/drain", "{'current_table_count':41}", 202, "41", ","},
	{TABLES, "GET /api/v2/changefeeds/orders?keyspace=default&namespace=default", DETAIL, 200, "tables 20 20r",
	 ",upstream_id,keyspace,state,memory_quota,max_log_size,error,message,gid,low,"},
	{TABLES, "GET /api/v2/changefeeds/orders/tables?keyspace=default&namespace=default&mode=0", LIST, 200,
	 "tables 20 20r", ",total,"},
	{TABLES_CLASSIC, "GET *", "{'table_ids':[80,82]}", 200, "tables 80 82", ","},
};

/* Other values that are right. to: what the member was replaced with, "" when it was removed. */
static const struct {
	const char *member, *to, *read;
} exceptions[] = {
	{"id", "''", "* 1"}, /* very early in its life */
	{"id", "'text'", "text* 1"},
	{"id", "'text'", "b@h:2 text*@h:1"},
	{"id", "'text'", "a*@h:1 text@h:2"},
	{"is_owner", "false", ID " 1"},
	{"is_owner", "false", "a@h:1 b@h:2"},
	{"is_owner", "true", "a*@h:1 b*@h:2"},
	{"liveness", "0", ID "* 0"},
	{"enable_data_sharing", "true", "shared"},
	{"current_table_count", "0", "0"},
	{"current_table_count", "1", "1"},
	{"current_table_count", "3", "3"},
	{"current_table_count", "9007199254740993", "9007199254740993"},
	{"maintainer_addr", "", "ERR no maintainer"},
	{"maintainer_addr", "''", "ERR no maintainer"},
	{"config", "", "tables 20"}, /* members that are empty are left out */
	{"config", "{}", "tables 20"},
	{"consistent", "", "tables 20"},
	{"consistent", "{}", "tables 20"},
	{"level", "", "tables 20"},
	{"level", "''", "tables 20"},
	{"level", "'\\u0000'", "tables 20"},
	{"level", "'text'", "tables 20"},
	{"node_id", "''", "tables 20r"}, /* nowhere, or elsewhere */
	{"node_id", "'text'", "tables 20r"},
	{"table_ids", "[]", "tables 20r"},
	{"table_ids", "[]", "tables"},
	{"table_ids", "[7]", "tables 7 20r"},
	{"table_ids", "[7]", "tables 7"},
};

static const char *const odd[] = {
	"null", "true",	   "false", "'text'", "''", "'\\u0000'", "[]",	"{}",	"[null]",	    "[7]", "[[7]]", "[7.5]",
	"[-7]", "[7,'7']", "-1",    "0",      "1",  "3",	 "1.5", "1e30", "9007199254740993", ""};

static int spoilt;

static const char *read_spoilt(struct peer *peer, size_t i, int status, const char *type, const char *body)
{
	const struct rule rules[] = {{answers[i].request, status, type, body},
				     {"GET /api/v2/changefeeds/orders?*", 200, JSON, DETAIL},
				     {"GET /api/v2/changefeeds/orders/tables?*", 200, JSON, LIST},
				     {0}};

	spoilt++;
	return ask(peer, answers[i].what, rules);
}

static bool is_exception(const char *member, const char *to, const char *read)
{
	for (size_t i = 0; i < COUNT(exceptions); i++)
		if (!strcmp(exceptions[i].member, member) && !strcmp(exceptions[i].to, to) &&
		    !strcmp(exceptions[i].read, read))
			return true;
	return false;
}

static void check(struct peer *peer, size_t i, const char *body, const char *member, const char *to)
{
	const char *read = read_spoilt(peer, i, answers[i].status, JSON, body);
	char name[64];

	(void)snprintf(name, sizeof(name), ",%s,", member);
	if (strcmp(read, answers[i].read) != 0 &&
	    (strstr(answers[i].unread, name) || (strcmp(read, "ERR") != 0 && !is_exception(member, to, read))))
		fail_msg("%s = %s: \"%s\" (%s) out of %s", member, to, read, peer->err.text, body);
}

static json_t *load(const char *text)
{
	char *copy = with_quotes(text);
	json_t *value = json_loads(copy, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

	free(copy);
	assert_non_null(value);
	return value;
}

static void spoil(struct peer *peer, size_t i, json_t *root, json_t *at)
{
	json_t *members = json_is_object(at) ? json_copy(at) : json_object(); /* at changes under our hands */
	const char *member;
	json_t *value;
	size_t index;

	json_object_foreach (members, member, value) {
		for (size_t j = 0; j < COUNT(odd); j++) {
			char *body;

			if (odd[j][0])
				(void)json_object_set_new(at, member, load(odd[j]));
			else
				(void)json_object_del(at, member);
			body = json_dumps(root, JSON_COMPACT);
			check(peer, i, body, member, odd[j]);
			free(body);
		}
		(void)json_object_set(at, member, value);
		spoil(peer, i, root, value);
	}
	json_array_foreach (at, index, value)
		spoil(peer, i, root, value);
	json_decref(members);
}

static void each_member_that_is_used_is_right_or_an_error_and_no_other_matters(void **state)
{
	for (size_t i = 0; i < COUNT(answers); i++) {
		json_t *root = load(answers[i].body);

		assert_string_equal(read_spoilt(*state, i, answers[i].status, JSON, answers[i].body), answers[i].read);
		spoil(*state, i, root, root);
		json_decref(root);
	}
	assert_true(spoilt > 500);
}

static void another_status_or_type_and_every_cut_is_an_error(void **state)
{
	static const int statuses[] = {200, 201, 202, 204, 206, 302, 400, 401, 403, 404, 429, 500, 502, 503};
	static const char *const types[] = {NULL, "text/html", "text/plain", "application/jsonp"};

	for (size_t i = 0; i < COUNT(answers); i++) {
		for (size_t j = 0; j < COUNT(statuses); j++)
			assert_string_equal(read_spoilt(*state, i, statuses[j], JSON, answers[i].body),
					    statuses[j] == answers[i].status ? answers[i].read : "ERR");
		for (size_t j = 0; j < COUNT(types); j++)
			assert_string_equal(read_spoilt(*state, i, answers[i].status, types[j], answers[i].body), "ERR");
		for (size_t len = strlen(answers[i].body); len-- > 0;) {
			char *cut = strndup(answers[i].body, len);

			assert_string_equal(read_spoilt(*state, i, answers[i].status, JSON, cut), "ERR");
			free(cut);
		}
	}
}

static void a_key_twice_or_something_behind_is_an_error(void **state)
{
	static const struct rule twice[] = {{"*", 202, JSON, "{'current_table_count':41,'current_table_count':0}"}, {0}};
	static const struct rule behind[] = {{"*", 202, JSON, "{'current_table_count':0}{}"}, {0}};

	assert_string_equal(ask(*state, DRAIN, twice), "ERR");
	assert_string_equal(ask(*state, DRAIN, behind), "ERR");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(published_answers_are_read_as_what_they_mean),
		peer_test(each_call_is_one_documented_request),
		peer_test(each_member_that_is_used_is_right_or_an_error_and_no_other_matters),
		peer_test(another_status_or_type_and_every_cut_is_an_error),
		peer_test(a_key_twice_or_something_behind_is_an_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
