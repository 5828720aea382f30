/* The informer against a scripted API server: list, watch, bookmarks, 410, broken streams, and what is told of it. */
#include "kube_peer.h"

#include "base/json.h"
#include "base/text.h"
#include "kube/informer.h"

static const struct td_kube_resource pods = {"", "v1", "pods"};

/* A step of the script: what the next request must be and what it is answered. */
struct step {
	const char *list; /* what the URI must hold */
	int status;	  /* -1: a stream of body that stays open; -2: one that ends well */
	const char *body;
};

struct test {
	struct peer peer;
	const struct step *steps;
	struct td_informer *informer;
	struct td_buf told; /* "+a@1 ~a@2 -a@2 !synced (410) " */
	const char *until;  /* stop as soon as told ends with this */
	const char *cut;    /* cut the open stream as soon as told is this */
	struct evhttp_request *open;
	size_t piece; /* bytes of a piece of a stream; 0: whole */
	const char *selector;
	struct copy {
		char name[8], uid[8], version[8];
		int64_t x;
	} before[8]; /* the objects at the last change */
	int changes;
};

static void told(struct test *test)
{
	const char *text = td_buf_str(&test->told);
	size_t len = strlen(text), end = strlen(test->until);

	if (len >= end && !strcmp(text + len - end, test->until))
		td_loop_stop(test->peer.loop);
	if (test->cut && !strcmp(text, test->cut))
		peer_hang_up(&test->peer, test->open);
}

/* What is kept of an object: its "x". */
static void project(const json_t *object, void *value)
{
	(void)td_json_get_int(object, "x", value);
}

static void note(struct test *test, char sign, const char *name, const char *version)
{
	assert_true(td_buf_append_format(&test->told, "%c%s@%s ", sign, name, version));
}

/* Notes how the copy differs from the one before. */
static void changed(void *userdata)
{
	struct test *test = userdata;
	struct copy now[8] = {0};
	const struct td_kube_object *object;

	for (const struct copy *old = test->before; old->name[0]; old++)
		if (!(object = td_informer_get(test->informer, old->name)) || strcmp(object->uid, old->uid) != 0)
			note(test, '-', old->name, old->version);
	for (size_t i = 0; (object = td_informer_at(test->informer, i)); i++) {
		const struct copy *old = test->before;

		now[i].x = *(int64_t *)object->value;
		assert_true(td_strlcpy_utf8(now[i].name, 8, object->name) && td_strlcpy_utf8(now[i].uid, 8, object->uid) &&
			    td_strlcpy_utf8(now[i].version, 8, object->version));
		while (old->name[0] && (strcmp(old->name, object->name) != 0 || strcmp(old->uid, object->uid) != 0))
			old++;
		if (!old->name[0] || old->x != now[i].x)
			note(test, old->name[0] ? '~' : '+', object->name, object->version);
	}
	memcpy(test->before, now, sizeof(now));
	assert_true(td_informer_staleness_ms(test->informer) >= 0);
	if (test->changes++ == 0)
		assert_true(td_buf_append_str(&test->told, "!synced "));
	told(test);
}

static void failed(const struct td_error *err, void *userdata)
{
	struct test *test = userdata;

	if (err->code == TD_ERR_HTTP)
		assert_true(td_buf_append_format(&test->told, "(%d) ", err->http_status));
	else
		assert_true(td_buf_append_format(&test->told, "(%s) ", td_error_name(err->code)));
	assert_true(!strncmp(err->text, "watch pods in ns: ", 18) || !strncmp(err->text, "list pods in ns: ", 17));
	told(test);
}

static void stream(struct peer *peer, const struct peer_request *request, const struct test *test, const char *body)
{
	size_t len = strlen(body), piece = test->piece ? test->piece : len;

	peer_stream_begin(peer, request);
	for (size_t at = 0; at < len; at += piece)
		peer_stream_send(request->http, body + at, len - at < piece ? len - at : piece);
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;
	const struct step *step = test->steps;

	if (!step->list)
		fail_msg("told %s, but more requests than expected:\n%s", td_buf_str(&test->told), td_buf_str(&peer->log));
	if (!strstr(request->uri, step->list))
		fail_msg("%s: not %s", request->uri, step->list);
	test->steps++;
	switch (step->status) {
	case -1:
		stream(peer, request, test, step->body);
		test->open = request->http;
		break;
	case -2:
		stream(peer, request, test, step->body);
		peer_stream_end(peer, request->http);
		break;
	default:
		peer_reply(request, step->status, step->body);
	}
}

static void start(struct test *test, const struct step *steps, const char *until)
{
	const struct td_informer_options options = {.resource = &pods,
						    .namespace_ = "ns",
						    .label_selector = test->selector,
						    .value_size = sizeof(int64_t),
						    .transform = project,
						    .changed = changed,
						    .failed = failed,
						    .userdata = test};

	test->steps = steps;
	test->until = until;
	td_buf_init(&test->told, 10000);
	peer_start(&test->peer, on_request, test);
	test->informer = td_informer_new(test->peer.loop, test->peer.client, &options);
	assert_non_null(test->informer);
	assert_int_equal(td_informer_staleness_ms(test->informer), -1);
}

static void stop(struct test *test)
{
	KEEP_UNTIL_EXIT(test->informer);
	td_buf_done(&test->told);
	peer_stop(&test->peer);
}

static void play(const struct step *steps, const char *expected)
{
	struct test test = {0};

	start(&test, steps, expected);
	peer_run(&test.peer);
	assert_string_equal(td_buf_str(&test.told), expected);
	stop(&test);
}

#define SAME(name, version, x)                                                                                              \
	"{\"metadata\":{\"name\":\"" name "\",\"uid\":\"u\",\"resourceVersion\":\"" version "\"},\"x\":" x "}"
#define OBJECT(name, version) SAME(name, version, version)
#define LIST(version, items) "{\"metadata\":{\"resourceVersion\":\"" version "\"},\"items\":[" items "]}"
#define EVENT(type, object) "{\"type\":\"" type "\",\"object\":" object "}\n"
#define BOOKMARK(version) EVENT("BOOKMARK", "{\"metadata\":{\"resourceVersion\":\"" version "\"}}")
#define FIRST "/api/v1/namespaces/ns/pods?labelSelector="
#define WATCH(version) "&resourceVersion=" version
#define STATUS(code, reason) "{\"kind\":\"Status\",\"code\":" code ",\"reason\":\"" reason "\",\"message\":\"m\"}"

static void informer_lists_then_watches(void **state)
{
	static const struct step steps[] = {
		{FIRST, 200, LIST("10", OBJECT("b", "2") "," OBJECT("a", "1"))},
		{"&watch=1&allowWatchBookmarks=true&resourceVersion=10&timeoutSeconds=", -1,
		 EVENT("ADDED", OBJECT("c", "11")) EVENT("MODIFIED", OBJECT("a", "12")) BOOKMARK("15")
			 EVENT("DELETED", OBJECT("b", "16"))},
		{0},
	};
	struct test test = {0};

	(void)state;
	start(&test, steps, "-b@2 ");
	peer_run(&test.peer);
	assert_string_equal(td_buf_str(&test.told), "+a@1 +b@2 !synced +c@11 ~a@12 -b@2 ");
	assert_int_equal(*(int64_t *)td_informer_get(test.informer, "a")->value, 12);
	assert_string_equal(td_informer_at(test.informer, 0)->name, "a");
	assert_string_equal(td_informer_at(test.informer, 1)->name, "c");
	assert_null(td_informer_at(test.informer, 2));
	assert_null(td_informer_get(test.informer, "b"));
	assert_in_range(td_informer_staleness_ms(test.informer), 0, 5000);
	stop(&test);
}

static void informer_reads_events_cut_anywhere(void **state)
{
	static const struct step steps[] = {
		{FIRST, 200, LIST("10", "")},
		{WATCH("10"), -1, EVENT("ADDED", OBJECT("a", "11")) EVENT("ADDED", OBJECT("b", "12"))},
		{0},
	};

	(void)state;
	for (size_t piece = 1; piece < 40; piece += 3) {
		struct test test = {.piece = piece};

		start(&test, steps, "+b@12 ");
		peer_run(&test.peer);
		assert_string_equal(td_buf_str(&test.told), "!synced +a@11 +b@12 ");
		stop(&test);
	}
}

static void informer_is_silent_about_what_nobody_kept(void **state)
{
	static const struct step steps[] = {
		{FIRST, 200, LIST("10", SAME("a", "1", "5") "," SAME("b", "2", "5"))},
		{WATCH("10"), -1, EVENT("MODIFIED", SAME("a", "11", "5")) EVENT("ERROR", STATUS("410", "Expired"))},
		{FIRST, 200, LIST("20", SAME("a", "11", "5") "," SAME("b", "12", "5"))},
		{WATCH("20"), -1, EVENT("MODIFIED", SAME("b", "21", "5")) EVENT("MODIFIED", SAME("b", "22", "6"))},
		{0},
	};
	struct test test = {0};

	(void)state;
	start(&test, steps, "~b@22 ");
	peer_run(&test.peer);
	assert_string_equal(td_buf_str(&test.told), "+a@1 +b@2 !synced (410) ~b@22 ");
	assert_int_equal(test.changes, 3); /* two lists, and the last event */
	assert_string_equal(td_informer_get(test.informer, "a")->version, "11");
	stop(&test);
}

static void informer_tells_another_uid_as_another_object(void **state)
{
	static const struct step steps[] = {
		{FIRST, 200,
		 LIST("10", "{\"metadata\":{\"name\":\"a\",\"uid\":\"old\",\"resourceVersion\":\"1\"},\"x\":5}")},
		{WATCH("10"), -1, EVENT("MODIFIED", SAME("a", "11", "5"))},
		{0},
	};

	(void)state;
	play(steps, "+a@1 !synced -a@1 +a@11 ");
}

static void informer_lists_again_after_410_as_status(void **state)
{
	static const struct step steps[] = {
		{FIRST, 200, LIST("10", OBJECT("a", "1") "," OBJECT("b", "2"))},
		{WATCH("10"), 410, STATUS("410", "Expired")},
		{FIRST, 200, LIST("20", OBJECT("b", "3") "," OBJECT("c", "4"))},
		{WATCH("20"), -1, ""},
		{0},
	};

	(void)state;
	play(steps, "+a@1 +b@2 !synced (410) -a@1 ~b@3 +c@4 ");
}

static void informer_lists_again_after_410_as_event(void **state)
{
	static const struct step steps[] = {
		{FIRST, 200, LIST("10", OBJECT("a", "1"))},
		{WATCH("10"), -1,
		 EVENT("ADDED", OBJECT("b", "2")) EVENT("ERROR", STATUS("410", "Expired")) EVENT("ADDED", OBJECT("x", "9"))},
		{FIRST, 200, LIST("20", OBJECT("b", "2"))},
		{WATCH("20"), -1, ""},
		{0},
	};

	(void)state;
	play(steps, "+a@1 !synced +b@2 (410) -a@1 ");
}

static void informer_watches_again_from_the_last_version(void **state)
{
	static const struct step steps[] = {
		{FIRST, 200, LIST("10", "")},
		{WATCH("10"), -2, EVENT("ADDED", OBJECT("a", "11")) BOOKMARK("77")},
		{WATCH("77"), 429, STATUS("429", "TooManyRequests")},
		{WATCH("77"), -1, EVENT("ADDED", OBJECT("b", "78"))},
		{0},
	};

	(void)state;
	play(steps, "!synced +a@11 (429) +b@78 ");
}

static void informer_watches_again_after_a_cut_stream(void **state)
{
	static const struct step steps[] = {
		{FIRST, 200, LIST("10", "")},
		{WATCH("10"), -1, EVENT("ADDED", OBJECT("a", "11")) "{\"type\":\"ADDED\",\"obj"},
		{WATCH("11"), -1, EVENT("ADDED", OBJECT("b", "12"))},
		{0},
	};
	struct test test = {.cut = "!synced +a@11 "};

	(void)state;
	start(&test, steps, "+b@12 ");
	peer_run(&test.peer);
	assert_string_equal(td_buf_str(&test.told), "!synced +a@11 (transport) +b@12 ");
	stop(&test);
}

static void informer_lists_again_after_nonsense(void **state)
{
	static const char *const bad[] = {
		"{\"type\":\"ADDED\"\n{}\n",
		"{\"type\":\"ADDED\",}\n",
		EVENT("ADDED", "{}"),
		EVENT("ADDED", "7"),
		EVENT("WHAT", OBJECT("a", "1")),
		"[]\n",
		EVENT("BOOKMARK", "{}"),
		EVENT("ADDED", "{\"metadata\":{\"name\":\"\"}}"),
		"\xff\n",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		const struct step steps[] = {
			{FIRST, 200, LIST("10", "")},
			{WATCH("10"), -1, bad[i]},
			{0},
		};

		play(steps, "!synced (protocol) ");
	}
}

static void informer_tries_a_failed_list_again(void **state)
{
	static const char *const bad[] = {LIST("1", "7"),
					  LIST("1", "{}"),
					  LIST("1", OBJECT("a", "1") "}"),
					  "{\"metadata\":{\"resourceVersion\":\"1\"},\"items\":7}",
					  "{\"metadata\":{\"resourceVersion\":\"1\"}}",
					  "{\"metadata\":{\"resourceVersion\":\"1\"},\"items\":[" OBJECT("a", "1"),
					  "{\"items\":[]}",
					  "[",
					  "[]"};

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		const struct step steps[] = {
			{FIRST, 200, bad[i]},
			{0},
		};

		play(steps, "(protocol) ");
	}
	{
		static const struct step steps[] = {
			{FIRST, 403, STATUS("403", "Forbidden")},
			{FIRST, 200, LIST("10", "")},
			{WATCH("10"), -1, ""},
			{0},
		};

		play(steps, "(403) !synced ");
	}
}

static void informer_reads_null_items_as_none(void **state)
{
	static const struct step steps[] = {
		{FIRST, 200, "{\"metadata\":{\"resourceVersion\":\"10\"},\"items\":null}"},
		{WATCH("10"), -1, EVENT("ADDED", OBJECT("a", "11"))},
		{0},
	};

	(void)state;
	play(steps, "!synced +a@11 ");
}

static void informer_sends_the_selector(void **state)
{
	static const struct step steps[] = {
		{"pods?labelSelector=app%3Dticdc%2Cx%20in%20%28a%29", 200, LIST("10", "")},
		{"pods?labelSelector=app%3Dticdc%2Cx%20in%20%28a%29&watch=1", -1, EVENT("ADDED", OBJECT("a", "11"))},
		{0},
	};
	struct test test = {.selector = "app=ticdc,x in (a)"};

	(void)state;
	start(&test, steps, "+a@11 ");
	peer_run(&test.peer);
	stop(&test);
}

static void informer_says_what_is_too_large(void **state)
{
	size_t size = (4u << 20) + 100;
	char *list = malloc(size);
	struct step steps[] = {{FIRST, 200, list}, {0}};

	(void)state;
	assert_non_null(list);
	memset(list, ' ', size);
	memcpy(list, "{\"items\":[{", 11);
	list[size - 1] = '\0';
	play(steps, "(too-large) ");
	free(list);
}

static void informer_waits_while_the_server_is_not_there(void **state)
{
	static const struct step steps[] = {{0}};
	struct test test = {0};
	char nowhere[] = "http://127.0.0.1:1";

	(void)state;
	start(&test, steps, "(connect) (connect) ");
	test.peer.config.server = nowhere;
	peer_run(&test.peer);
	assert_string_equal(td_buf_str(&test.told), "(connect) (connect) ");
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(informer_lists_then_watches),
		cmocka_unit_test(informer_reads_events_cut_anywhere),
		cmocka_unit_test(informer_is_silent_about_what_nobody_kept),
		cmocka_unit_test(informer_tells_another_uid_as_another_object),
		cmocka_unit_test(informer_lists_again_after_410_as_status),
		cmocka_unit_test(informer_lists_again_after_410_as_event),
		cmocka_unit_test(informer_watches_again_from_the_last_version),
		cmocka_unit_test(informer_watches_again_after_a_cut_stream),
		cmocka_unit_test(informer_lists_again_after_nonsense),
		cmocka_unit_test(informer_tries_a_failed_list_again),
		cmocka_unit_test(informer_reads_null_items_as_none),
		cmocka_unit_test(informer_sends_the_selector),
		cmocka_unit_test(informer_says_what_is_too_large),
		cmocka_unit_test(informer_waits_while_the_server_is_not_there),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
