/* The causes of a 401, and the pause that follows it. The server counts each request with credentials as a login. */
#include "text_file.h"
#include "ticdc_peer.h"

#define UNAUTHORIZED(text) FAULT("CDC:ErrUnauthorized", "[CDC:ErrUnauthorized]user cdc unauthorized, error: " text)
#define FROM_TIDB(text) UNAUTHORIZED("[CDC:ErrMySQLConnectionError]fail to open MySQL connection: " text)
#define DENIED FROM_TIDB("Error 1045 (28000): Access denied for user cdc@10.0.0.1 (using password: YES)")
#define LOCKED FROM_TIDB("Error 3955 (HY000): Access denied for user cdc@%. Account is blocked for 3 day(s)")
#define UNREACHABLE FROM_TIDB("dial tcp 10.0.0.9:1045: connect: connection refused")
#define NOT_LISTED "tidb instance not found in topology, please check if the tidb is running"

static struct {
	struct peer *peer;
	char password_file[32];
	struct td_login_pause pause;
	/* The body of the 401 with which a login fails, or NULL if it succeeds. */
	const char *refusal;
	unsigned logins;
} test;

/* The drain needs a user, and the resignation does not. */
static void on_drain_request(struct evhttp_request *request, void *userdata)
{
	bool has_user = evhttp_find_header(evhttp_request_get_input_headers(request), "Authorization");
	const char *refusal = has_user ? test.refusal : FAULT("CDC:ErrCredentialNotFound", "credential not found");
	static struct rule rules[2];

	rules[0] = (struct rule){"*", refusal ? 401 : 202, JSON, refusal ? refusal : "{'current_table_count':1}"};
	test.logins += has_user;
	test.peer->rules = rules;
	on_request(request, userdata);
}

static void restart_client(const char *user)
{
	const struct td_ticdc_options options = {.user = user, .password_file = test.password_file, .pause = &test.pause};

	KEEP_UNTIL_EXIT(test.peer->client);
	test.peer->client = td_ticdc_client_new(test.peer->http, &options);
}

static int setup(void **state)
{
	(void)peer_setup(state);
	memset(&test, 0, sizeof(test));
	test.peer = *state;
	test.refusal = DENIED;
	(void)snprintf(test.password_file, sizeof(test.password_file), "/tmp/ticdc_password_XXXXXX");
	(void)close(mkstemp(test.password_file));
	write_file(test.password_file, "old");
	evhttp_set_timeout(test.peer->server, 3600);
	evhttp_set_cb(test.peer->server, "/api/v1/captures/drain", on_drain_request, test.peer);
	restart_client("cdc");
	return 0;
}

static int teardown(void **state)
{
	(void)unlink(test.password_file);
	return peer_teardown(state);
}

static const char *drain_after(int64_t delay_ms)
{
	skipped_ms += delay_ms;
	return ask(test.peer, DRAIN, NULL);
}

static void drain_in_parallel(int count)
{
	int ended = test.peer->ended + count;

	for (int i = 0; i < count; i++)
		(void)start(test.peer, DRAIN);
	while (test.peer->ended < ended)
		peer_run(test.peer);
}

static void a_refusal_has_a_cause_and_stands_for_its_pause(void **state)
{
	static const struct {
		const char *refusal;
		enum td_error_cause cause;
		int64_t pause_ms;
	} cases[] = {
		{DENIED, TD_ERROR_CAUSE_LOGIN_REFUSED, 60000},
		{FROM_TIDB("Error 1698 (28000): Access denied for user cdc@h"), TD_ERROR_CAUSE_LOGIN_REFUSED, 60000},
		{FROM_TIDB("Error 1862 (HY000): Your password has expired."), TD_ERROR_CAUSE_LOGIN_REFUSED, 60000},
		{UNAUTHORIZED("Error 1820 (HY000): You must SET PASSWORD"), TD_ERROR_CAUSE_LOGIN_REFUSED, 60000},
		{UNAUTHORIZED("The user is not allowed."), TD_ERROR_CAUSE_LOGIN_REFUSED, 60000},
		{UNAUTHORIZED("Empty username is not allowed."), TD_ERROR_CAUSE_LOGIN_REFUSED, 60000},
		{LOCKED, TD_ERROR_CAUSE_ACCOUNT_LOCKED, 60000},
		{FROM_TIDB("Error 3118 (HY000): Access denied. Account is locked."), TD_ERROR_CAUSE_ACCOUNT_LOCKED, 60000},
		{UNREACHABLE, TD_ERROR_CAUSE_LOGIN_UNCHECKED, 2000},
		{FROM_TIDB("context deadline exceeded"), TD_ERROR_CAUSE_LOGIN_UNCHECKED, 2000},
		{FROM_TIDB("Error 1040: Too many connections"), TD_ERROR_CAUSE_LOGIN_UNCHECKED, 2000},
		{UNAUTHORIZED(NOT_LISTED), TD_ERROR_CAUSE_LOGIN_UNCHECKED, 2000},
		{FAULT("", NOT_LISTED), TD_ERROR_CAUSE_LOGIN_UNCHECKED, 2000},
	};
	const struct peer *peer = *state;

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_error first;

		test.refusal = cases[i].refusal;
		assert_string_equal(drain_after(100), "ERR");
		first = peer->err;
		assert_int_equal(first.cause, cases[i].cause);
		assert_string_equal(drain_after(cases[i].pause_ms - 100), "ERR");
		assert_int_equal(peer->err.cause, first.cause);
		assert_int_equal(peer->err.http_status, 401);
		assert_string_equal(peer->err.text, first.text);
		assert_int_equal(test.logins, i + 1);
	}
}

static void only_one_request_logs_in_when_the_pause_is_over(void **state)
{
	static const struct rule needs_no_user[] = {{"POST *", 202, NULL, NULL}, {0}};

	(void)drain_after(0);
	for (unsigned minute = 1; minute <= 3; minute++) {
		assert_string_equal(ask(*state, RESIGN, needs_no_user), "accepted");
		assert_string_equal(test.peer->authorization, "none");
		skipped_ms += 60000;
		assert_string_equal(ask(*state, RESIGN, needs_no_user), "accepted");
		drain_in_parallel(8);
		assert_int_equal(test.logins, 1 + minute);
	}
}

static void an_accepted_login_ends_the_pause(void **state)
{
	(void)state;
	(void)drain_after(0);
	test.refusal = NULL;
	assert_string_equal(drain_after(60000), "1");
	drain_in_parallel(8);
	assert_int_equal(test.logins, 10);
}

static void other_credentials_end_the_pause_and_a_restart_does_not(void **state)
{
	(void)state;
	(void)drain_after(0);
	restart_client("cdc");
	write_file(test.password_file, "old\n");
	(void)drain_after(0);
	assert_int_equal(test.logins, 1);
	restart_client("other");
	(void)drain_after(0);
	assert_int_equal(test.logins, 2);
	test.refusal = NULL;
	write_file(test.password_file, "new");
	assert_string_equal(drain_after(0), "1");
}

static void a_request_that_was_in_flight_does_not_shorten_the_pause(void **state)
{
	const struct td_error denied = {.code = TD_ERR_HTTP, .cause = TD_ERROR_CAUSE_LOGIN_REFUSED};
	const struct td_error unchecked = {.code = TD_ERR_HTTP, .cause = TD_ERROR_CAUSE_LOGIN_UNCHECKED};
	struct td_login early = {0};
	struct td_login late = {0};

	(void)state;
	assert_true(td_login_begin(&early, &test.pause, "cdc", "old"));
	td_login_refused(&early, &test.pause, &denied, 1000);
	td_login_refused(&early, &test.pause, &unchecked, 1001);
	td_login_passed(&early, &test.pause);
	assert_false(td_login_begin(&late, &test.pause, "cdc", "old"));
	assert_false(td_login_take_retry(&late, &test.pause, 60999));
}

/* The new architecture waits for a silent TiDB without a timeout. */
static void silence_may_be_tidbs_only_if_the_request_had_a_user(void **state)
{
	static const struct rule silence[] = {{"*", 0, NULL, NULL}, {0}};
	struct peer *peer = *state;

	(void)ask(peer, MOVE, silence);
	assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_LOGIN_SILENCE);
	(void)ask(peer, STATUS, silence);
	assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_SILENCE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_refusal_has_a_cause_and_stands_for_its_pause),
		TEST(only_one_request_logs_in_when_the_pause_is_over),
		TEST(an_accepted_login_ends_the_pause),
		TEST(other_credentials_end_the_pause_and_a_restart_does_not),
		TEST(a_request_that_was_in_flight_does_not_shorten_the_pause),
		TEST(silence_may_be_tidbs_only_if_the_request_had_a_user),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
