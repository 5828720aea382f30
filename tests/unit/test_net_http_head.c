/* The head of a request: what is understood, and what is refused. */
#include "net/http_head.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* On the heap and no longer than it is, so that a sanitizer sees every byte read beyond it. */
static int parse(const char *text, size_t len, char **ret_copy, struct td_http_request_head *head)
{
	*ret_copy = malloc(len + 1);
	assert_non_null(*ret_copy);
	memcpy(*ret_copy, text, len);
	(*ret_copy)[len] = '\0';
	return td_http_request_head_parse(*ret_copy, len, head);
}

static void head_is_taken_apart(void **state)
{
	static const char text[] =
		"PUT /a/%2F?x=/y HTTP/1.1\r\nHost: x\r\ncontent-length:12 \t\r\nEmpty:\r\nAuthorization: \t Bearer a b  "
		"\r\nauthorization: other\r\nCONNECTION: x, Close\r\n\r\n";
	struct td_http_request_head head;
	char *copy;

	(void)state;
	assert_int_equal(parse(text, sizeof(text) - 1, &copy, &head), 0);
	assert_string_equal(head.method, "PUT");
	assert_string_equal(head.path, "/a/%2F");
	assert_int_equal(head.body_len, 12);
	assert_true(head.closes_connection);
	assert_string_equal(td_http_request_head_find(&head, "authorization"), "Bearer a b");
	assert_string_equal(td_http_request_head_find(&head, "Empty"), "");
	assert_null(td_http_request_head_find(&head, "Auth"));
	assert_null(td_http_request_head_find(&head, "Authorization2"));
	free(copy);
}

static void head_without_headers_is_whole(void **state)
{
	struct td_http_request_head head;
	char *copy;

	(void)state;
	assert_int_equal(parse("GET / HTTP/1.1\r\n\r\n", 18, &copy, &head), 0);
	assert_string_equal(head.path, "/");
	assert_int_equal(head.body_len, 0);
	assert_false(head.closes_connection);
	assert_null(td_http_request_head_find(&head, "Host"));
	free(copy);
}

#define LINE "GET / HTTP/1.1\r\n"

static void what_is_not_exact_is_refused(void **state)
{
	static const struct {
		const char *text;
		int status;
	} cases[] = {
		{"\r\n\r\n", 400},
		{"GET\r\n\r\n", 400},
		{"GET /\r\n\r\n", 400},
		{" / HTTP/1.1\r\n\r\n", 400},
		{"GET  / HTTP/1.1\r\n\r\n", 400},
		{"GET http://a/ HTTP/1.1\r\n\r\n", 400},
		{"GET /\nX HTTP/1.1\r\n\r\n", 400},
		{"GET / HTTP/1.0\r\n\r\n", 505},
		{"GET / HTTP/2.0\r\n\r\n", 505},
		{"GET / HTTP/1.1 \r\n\r\n", 505},
		{"GET / x HTTP/1.1\r\n\r\n", 505},
		{LINE "no colon\r\n\r\n", 400},
		{LINE ": no name\r\n\r\n", 400},
		{LINE "A : x\r\n\r\n", 400},
		{LINE "A: x\r\n folded\r\n\r\n", 400},
		{LINE "A: x\nContent-Length: 1\r\n\r\n", 400},
		{LINE "A: x\rB: y\r\n\r\n", 400},
		{LINE "\rA: x\r\n\r\n", 400},
		{LINE "Content-Length:\r\n\r\n", 400},
		{LINE "Content-Length: -1\r\n\r\n", 400},
		{LINE "Content-Length: +1\r\n\r\n", 400},
		{LINE "Content-Length: 0x1\r\n\r\n", 400},
		{LINE "Content-Length: 1, 1\r\n\r\n", 400},
		{LINE "Content-Length: 9223372036854775808\r\n\r\n", 400},
		{LINE "Content-Length: 1\r\nContent-Length: 2\r\n\r\n", 400},
		{LINE "Transfer-Encoding: chunked\r\n\r\n", 411},
		{LINE "Content-Length: 1\r\nTransfer-Encoding: identity\r\n\r\n", 411},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct td_http_request_head head;
		char *copy;
		int status = parse(cases[i].text, strlen(cases[i].text), &copy, &head);

		if (status != cases[i].status)
			print_error("%s", cases[i].text);
		assert_int_equal(status, cases[i].status);
		free(copy);
	}
}

static void zero_byte_is_refused_wherever_it_stands(void **state)
{
	static const char text[] = LINE "A: x\r\n\r\n";

	(void)state;
	for (size_t i = 0; i < sizeof(text) - 1 - 4; i++) {
		char with_zero[sizeof(text)], *copy;
		struct td_http_request_head head;

		memcpy(with_zero, text, sizeof(text));
		with_zero[i] = '\0';
		assert_int_equal(parse(with_zero, sizeof(text) - 1, &copy, &head), 400);
		free(copy);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(head_is_taken_apart),
		cmocka_unit_test(head_without_headers_is_whole),
		cmocka_unit_test(what_is_not_exact_is_refused),
		cmocka_unit_test(zero_byte_is_refused_wherever_it_stands),
	};

	return cmocka_run_group_tests_name("net/http_head", tests, NULL, NULL);
}
