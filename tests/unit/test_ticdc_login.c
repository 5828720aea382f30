/* The causes of a 401, the pause that follows it, and the pace of reads that need a user.
 * The server counts each request with credentials as a login. */
#include "text_file.h"
#include "ticdc_peer.h"

#include "ticdc/login_pace.h"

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
	/* The requests for a guarded route, with or without credentials. */
	unsigned requests;
} test;

/* The drain and the list of captures need a user, and the resignation does not. */
static void on_guarded_request(struct evhttp_request *request, void *userdata)
{
	bool has_user = evhttp_find_header(evhttp_request_get_input_headers(request), "Authorization");
	const char *refusal = has_user ? test.refusal : FAULT("CDC:ErrCredentialNotFound", "credential not found");
	static struct rule rules[2];

	rules[0] = (struct rule){"*", refusal ? 401 : 202, JSON, refusal ? refusal : "{'current_table_count':1}"};
	if (!refusal && evhttp_request_get_command(request) == EVHTTP_REQ_GET)
		rules[0] = (struct rule){"*", 200, JSON, "[{'id':'a','address':'h:1','is_owner':true}]"};
	test.requests++;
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
	evhttp_set_cb(test.peer->server, "/api/v1/captures/drain", on_guarded_request, test.peer);
	evhttp_set_cb(test.peer->server, "/api/v1/captures", on_guarded_request, test.peer);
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

static void ask_in_parallel(enum what what, int count)
{
	int ended = test.peer->ended + count;

	for (int i = 0; i < count; i++)
		(void)start(test.peer, what);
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
		ask_in_parallel(DRAIN, 8);
		assert_int_equal(test.logins, 1 + minute);
	}
}

static void an_accepted_login_ends_the_pause(void **state)
{
	(void)state;
	(void)drain_after(0);
	test.refusal = NULL;
	assert_string_equal(drain_after(60000), "1");
	ask_in_parallel(DRAIN, 8);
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

/* ---- reads ---- */

#define CAPTURE "a*@h:1"

static const char *list_after(int64_t delay_ms)
{
	skipped_ms += delay_ms;
	return ask(test.peer, CAPTURES, NULL);
}

static void a_refused_read_is_repeated_and_then_carries_the_password_at_once(void **state)
{
	test.refusal = NULL;
	for (unsigned i = 1; i <= 3; i++) {
		assert_string_equal(list_after(1000), CAPTURE);
		assert_int_equal(test.logins, i);
		assert_int_equal(test.requests, i + 1);
	}
	(void)ask(*state, TABLES, NULL);
	assert_string_equal(test.peer->authorization, "none");
}

static void the_status_and_the_metrics_never_carry_the_password(void **state)
{
	static const struct rule refused[] = {{"*", 401, JSON, FAULT("CDC:ErrCredentialNotFound", "x")}, {0}};
	static const enum what reads[] = {STATUS, LOAD, FAMILY};
	struct peer *peer = *state;

	test.refusal = NULL;
	(void)list_after(0);
	for (size_t i = 0; i < COUNT(reads); i++) {
		assert_string_equal(ask(peer, reads[i], refused), "ERR");
		assert_string_equal(peer->authorization, "none");
		assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_UNEXPECTED_RESPONSE);
	}
}

static void a_read_without_a_user_is_not_repeated(void **state)
{
	const struct peer *peer = *state;

	restart_client(NULL);
	assert_string_equal(list_after(0), "ERR");
	assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_NO_CREDENTIALS);
	assert_int_equal(test.requests, 1);
}

static void reads_and_changes_fail_one_login_in_a_minute_together(void **state)
{
	const struct peer *peer = *state;

	for (unsigned minute = 1; minute <= 3; minute++) {
		ask_in_parallel(CAPTURES, 8);
		assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_LOGIN_REFUSED);
		(void)drain_after(0);
		(void)list_after(30000);
		assert_int_equal(test.logins, minute);
		skipped_ms += 30000;
	}
	test.refusal = NULL;
	write_file(test.password_file, "new");
	assert_string_equal(list_after(0), CAPTURE);
}

static void one_request_tests_a_password_that_tidb_may_have_changed(void **state)
{
	(void)state;
	test.refusal = NULL;
	(void)list_after(0);
	skipped_ms += 2000;
	test.refusal = DENIED;
	ask_in_parallel(DRAIN, 8);
	assert_int_equal(test.logins, 2);
}

static void a_fast_poll_logs_in_once_a_second_and_can_be_cancelled(void **state)
{
	struct peer *peer = *state;
	int64_t began_ms = td_loop_now_ms(peer->loop);

	test.refusal = NULL;
	(void)list_after(0);
	(void)td_ticdc_cancel(start(peer, CAPTURES));
	assert_string_equal(list_after(900), CAPTURE);
	assert_true(td_loop_now_ms(peer->loop) - began_ms >= 1000);
	assert_int_equal(test.logins, 2);
}

static void a_silent_list_of_captures_is_not_blamed_on_tidb(void **state)
{
	static const struct rule silence[] = {{"*", 0, NULL, NULL}, {0}};
	struct peer *peer = *state;

	test.refusal = NULL;
	(void)list_after(0);
	evhttp_del_cb(peer->server, "/api/v1/captures");
	skipped_ms += 1000;
	(void)ask(peer, CAPTURES, silence);
	assert_string_not_equal(peer->authorization, "none");
	assert_int_equal(peer->err.cause, TD_ERROR_CAUSE_SILENCE);
}

static void each_read_has_its_kind(void **state)
{
	static const struct {
		const char *path;
		enum td_read read;
	} cases[] = {
		{"/status", TD_READ_NONE},
		{"/api/v1/status", TD_READ_NONE},
		{"/metrics", TD_READ_NONE},
		{"/config", TD_READ_CONFIG},
		{"/api/v1/captures", TD_READ_CAPTURES},
		{"/api/v2/changefeeds?keyspace=default&state=all", TD_READ_CHANGEFEEDS},
		{"/api/v2/changefeeds/orders?namespace=default", TD_READ_DETAILS},
		{"/api/v2/changefeeds/orders/tables?mode=0", TD_READ_TABLES},
		{"/api/v2/processors/orders/a?namespace=default", TD_READ_PROCESSOR},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_int_equal(td_read_of_path(cases[i].path), cases[i].read);
}

static void a_request_waits_only_beside_reads_with_a_password_and_for_a_second(void **state)
{
	struct td_login_pace pace = {0};
	struct td_paced_request first = {.read = TD_READ_CHANGEFEEDS, .polled_path = 7};
	const struct td_paced_request details = {.read = TD_READ_DETAILS, .polled_path = 7 + TD_POLL_SLOTS, .began_ms = 100};
	const struct td_paced_request next_list = {.read = TD_READ_CHANGEFEEDS, .began_ms = 600};
	const struct td_paced_request next_poll = {.read = TD_READ_CHANGEFEEDS, .polled_path = 7, .began_ms = 600};

	(void)state;
	td_login_pace_sent(&pace, &first, 1, 500);
	assert_int_equal(td_login_pace_delay_ms(&pace, &details, 1, 600), 0);
	td_login_pace_refused(&pace, TD_READ_CHANGEFEEDS);
	assert_true(pace.needs_password[TD_READ_DETAILS]);
	assert_true(td_login_pace_delay_ms(&pace, &details, 1, 600) > 0);
	assert_int_equal(td_login_pace_delay_ms(&pace, &details, 1, 1100), 0);

	td_login_pace_ended(&pace, &first);
	td_login_pace_accepted(&pace, 1, 600);
	assert_int_equal(td_login_pace_delay_ms(&pace, &details, 1, 600), 0);
	assert_int_equal(td_login_pace_delay_ms(&pace, &next_list, 1, 600), 0);
	assert_int_equal(td_login_pace_delay_ms(&pace, &next_poll, 1, 600), 900);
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
		TEST(a_refused_read_is_repeated_and_then_carries_the_password_at_once),
		TEST(the_status_and_the_metrics_never_carry_the_password),
		TEST(a_read_without_a_user_is_not_repeated),
		TEST(reads_and_changes_fail_one_login_in_a_minute_together),
		TEST(one_request_tests_a_password_that_tidb_may_have_changed),
		TEST(a_fast_poll_logs_in_once_a_second_and_can_be_cancelled),
		TEST(a_silent_list_of_captures_is_not_blamed_on_tidb),
		TEST(each_read_has_its_kind),
		TEST(a_request_waits_only_beside_reads_with_a_password_and_for_a_second),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
