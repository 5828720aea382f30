/* Objects come out whole at any split, and nothing of what stands around them is lost or believed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "kube/framer.h"

#include "../simulation/random.h"

#include <jansson.h>

struct objects {
	struct td_buf text; /* each object in < > */
	int stop_after;
	int count;
};

static enum td_error_code take(const char *text, size_t len, void *userdata)
{
	struct objects *objects = userdata;

	assert_true(td_buf_append(&objects->text, "<", 1));
	assert_true(td_buf_append(&objects->text, text, len));
	assert_true(td_buf_append(&objects->text, ">", 1));
	return ++objects->count == objects->stop_after ? TD_ERR_CANCELLED : TD_OK;
}

/* Feeds text in pieces that end at first and second. */
static void frame(enum td_framer_kind kind, const char *text, size_t first, size_t second, const char *objects,
		  const char *rest)
{
	struct td_framer framer;
	struct objects found = {.count = 0};

	td_buf_init(&found.text, 1000);
	td_framer_init(&framer, kind, 64);
	assert_int_equal(td_framer_feed(&framer, text, first, take, &found), TD_OK);
	assert_int_equal(td_framer_feed(&framer, text + first, second - first, take, &found), TD_OK);
	assert_int_equal(td_framer_feed(&framer, text + second, strlen(text) - second, take, &found), TD_OK);
	assert_string_equal(td_buf_str(&found.text), objects);
	assert_string_equal(td_buf_str(&framer.rest), rest);
	td_framer_done(&framer);
	td_buf_done(&found.text);
}

static void framer_finds_the_same_objects_at_every_split(void **state)
{
	static const struct {
		enum td_framer_kind kind;
		const char *text, *objects, *rest;
	} cases[] = {
		{TD_FRAMER_EVENTS, "{\"a\":[{}]}\n\n{\"}\\\"\\\\\":\"]\"}\r\n{} [] {\"half\":",
		 "<{\"a\":[{}]}><{\"}\\\"\\\\\":\"]\"}><{}><[]>", ""},
		{TD_FRAMER_ITEMS, "{\"m\":{\"x\":\"[{\",\"y\":{}},\"items\":[{\"a\":[{}]} ,\n{\"b\":\"}\"}],\"k\":1}\n",
		 "<{\"a\":[{}]}><{\"b\":\"}\"}>", "{\"m\":{\"x\":\"[{\",\"y\":{}},\"items\":[],\"k\":1}\n"},
		{TD_FRAMER_ITEMS, "{\"items\":[7,null,[8]]}", "<[8]>", "{\"items\":[7null]}"},
		{TD_FRAMER_ITEMS, "{\"items\":null}", "", "{\"items\":null}"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		for (size_t first = 0; first <= strlen(cases[i].text); first++)
			for (size_t second = first; second <= strlen(cases[i].text); second++)
				frame(cases[i].kind, cases[i].text, first, second, cases[i].objects, cases[i].rest);
}

static void framer_refuses_what_is_no_such_text(void **state)
{
	static const struct {
		enum td_framer_kind kind;
		const char *text;
		enum td_error_code expected;
	} cases[] = {
		{TD_FRAMER_EVENTS, "<html>", TD_ERR_PROTOCOL},
		{TD_FRAMER_EVENTS, "{}}", TD_ERR_PROTOCOL},
		{TD_FRAMER_EVENTS, "{\"torn\":\n{}\n", TD_ERR_PROTOCOL},
		{TD_FRAMER_EVENTS, "{\"torn\n{}\n", TD_ERR_PROTOCOL},
		{TD_FRAMER_EVENTS, "{\"a\":\"45678901\"}", TD_OK}, /* 16 bytes */
		{TD_FRAMER_EVENTS, "{\"a\":\"456789012\"}", TD_ERR_TOO_LARGE},
		{TD_FRAMER_EVENTS, "{\"a\":\"45678901234", TD_ERR_TOO_LARGE},
		{TD_FRAMER_ITEMS, "}", TD_ERR_PROTOCOL},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		for (size_t piece = 1; piece < 20; piece++) {
			struct td_framer framer;
			struct objects found = {.count = 0};
			enum td_error_code code = TD_OK;
			size_t len = strlen(cases[i].text);

			td_buf_init(&found.text, 1000);
			td_framer_init(&framer, cases[i].kind, 16);
			for (size_t at = 0; at < len && code == TD_OK; at += piece)
				code = td_framer_feed(&framer, cases[i].text + at, len - at < piece ? len - at : piece, take,
						      &found);
			assert_int_equal(code, cases[i].expected);
			td_framer_done(&framer);
			td_buf_done(&found.text);
		}
}

static void framer_stops_when_it_is_told_to(void **state)
{
	struct td_framer framer;
	struct objects found = {.stop_after = 2};

	(void)state;
	td_buf_init(&found.text, 1000);
	td_framer_init(&framer, TD_FRAMER_EVENTS, 16);
	assert_int_equal(td_framer_feed(&framer, "[1][2][3]", 9, take, &found), TD_ERR_CANCELLED);
	assert_string_equal(td_buf_str(&found.text), "<[1]><[2]>");
	td_framer_done(&framer);
	td_buf_done(&found.text);
}

static void framer_keeps_no_memory_between_events(void **state)
{
	struct td_framer framer;
	struct objects found = {.count = 0};

	(void)state;
	td_buf_init(&found.text, 1000);
	td_framer_init(&framer, TD_FRAMER_EVENTS, 16);
	assert_int_equal(td_framer_feed(&framer, "{\"a\"", 4, take, &found), TD_OK);
	assert_non_null(framer.object.data);
	assert_int_equal(td_framer_feed(&framer, ":1}\n", 4, take, &found), TD_OK);
	assert_null(framer.object.data);
	td_framer_done(&framer);
	td_buf_done(&found.text);
}

/* A value of any kind, with everything in it that could mislead. */
static json_t *make_value(struct rng *random, int depth)
{
	static const char *const texts[] = {"", "{", "}]", "\"", "\\", "\\\"", "a\nb", "\\\\", "\xc3\xa9"};
	uint64_t kind = rng_below(random, depth ? 5 : 3);
	json_t *value = kind == 3 ? json_object() : kind == 4 ? json_array() : NULL;

	if (kind < 3)
		return kind ? json_string(texts[rng_below(random, 9)]) : json_integer((json_int_t)rng_below(random, 99));
	for (uint64_t i = rng_below(random, 4); i > 0; i--) {
		json_t *inner = make_value(random, depth - 1);

		assert_int_equal(
			kind == 3 ? json_object_set_new(value, texts[i], inner) : json_array_append_new(value, inner), 0);
	}
	return value;
}

static void framer_finds_what_the_parser_wrote(void **state)
{
	uint64_t seed = 20260724;
	struct rng random = {.state = seed};

	(void)state;
	print_message("seed %llu\n", (unsigned long long)seed);
	for (int round = 0; round < 2000; round++) {
		enum td_framer_kind kind = round % 2 ? TD_FRAMER_EVENTS : TD_FRAMER_ITEMS;
		struct td_framer framer;
		struct objects found = {.count = 0};
		struct td_buf text, expected;

		td_buf_init(&found.text, 1 << 20);
		td_buf_init(&text, 1 << 20);
		td_buf_init(&expected, 1 << 20);
		td_framer_init(&framer, kind, 1 << 20);
		assert_true(td_buf_append_str(&text, kind == TD_FRAMER_ITEMS ? "{\"items\":[" : ""));
		for (uint64_t i = rng_below(&random, 5); i > 0; i--) {
			json_t *object = json_pack("{s:o}", "a", make_value(&random, 3));
			char *one = json_dumps(object, JSON_COMPACT);

			assert_non_null(one);
			assert_true(td_buf_append_format(&expected, "<%s>", one));
			assert_true(td_buf_append_format(&text, "%s%s", one,
							 kind == TD_FRAMER_EVENTS ? "\n"
							 : i > 1		  ? ","
										  : ""));
			free(one);
			json_decref(object);
		}
		assert_true(td_buf_append_str(&text, kind == TD_FRAMER_ITEMS ? "]}" : ""));
		for (size_t at = 0, piece; at < text.len; at += piece) {
			piece = 1 + rng_below(&random, text.len - at);
			assert_int_equal(td_framer_feed(&framer, text.data + at, piece, take, &found), TD_OK);
		}
		assert_string_equal(td_buf_str(&found.text), td_buf_str(&expected));
		assert_string_equal(td_buf_str(&framer.rest), kind == TD_FRAMER_ITEMS ? "{\"items\":[]}" : "");
		td_framer_done(&framer);
		td_buf_done(&found.text);
		td_buf_done(&text);
		td_buf_done(&expected);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(framer_finds_the_same_objects_at_every_split),
		cmocka_unit_test(framer_refuses_what_is_no_such_text),
		cmocka_unit_test(framer_stops_when_it_is_told_to),
		cmocka_unit_test(framer_keeps_no_memory_between_events),
		cmocka_unit_test(framer_finds_what_the_parser_wrote),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
