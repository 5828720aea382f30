/* The retries of Events, against a scripted API server. */
#include "kube_peer.h"

static struct {
	struct peer peer;
	struct td_event_sender *sender;
	/* The API server's response to each Event but the one named "invalid". */
	int status;
	int requests, stored, urgent_stored;
} test;

static void on_request(struct peer *peer, const struct peer_request *request)
{
	int status = strstr(request->body, "invalid") ? 422 : test.status;

	(void)peer;
	test.requests++;
	test.stored += status == 201;
	test.urgent_stored += status == 201 && strstr(request->body, "urgent");
	peer_reply(request, status, "{}");
}

static void start(int status)
{
	memset(&test, 0, sizeof(test));
	peer_start(&test.peer, on_request, NULL);
	test.sender = peer_event_sender(&test.peer);
	test.status = status;
}

static void send_event(const char *reason, bool is_urgent)
{
	td_event_sender_send(test.sender, json_pack("{s:s}", "reason", reason), is_urgent);
	peer_run_for(&test.peer, 10);
}

static void an_event_that_exists_already_is_not_retried(void **state)
{
	(void)state;
	start(409);
	send_event("urgent", true);
	assert_false(td_event_sender_is_busy(test.sender));
	peer_stop(&test.peer);
}

static void a_brief_error_loses_no_event_even_beside_an_invalid_one(void **state)
{
	(void)state;
	start(500);
	send_event("invalid", false);
	send_event("plain", false);
	send_event("urgent", true);
	test.status = 201;
	peer_run_for(&test.peer, 5000);
	assert_int_equal(test.stored, 2);
	peer_stop(&test.peer);
}

static void an_outage_ends_the_wait_after_3_s_and_the_retries_after_a_minute(void **state)
{
	(void)state;
	start(503);
	send_event("urgent", true);
	for (int i = 0; i < 9; i++)
		send_event("plain", false);
	assert_true(td_event_sender_is_under_way(test.sender));
	peer_run_for(&test.peer, TD_EVENT_WAIT_MS);
	assert_false(td_event_sender_is_under_way(test.sender));
	peer_run_for(&test.peer, 58000);
	assert_false(td_event_sender_is_busy(test.sender));
	assert_int_equal(test.requests, 10 + 7);
	peer_stop(&test.peer);
}

static void a_flood_neither_displaces_nor_delays_an_urgent_event(void **state)
{
	(void)state;
	start(500);
	for (int i = 0; i < TD_EVENTS_PENDING_MAX; i++)
		send_event("plain", false);
	peer_run_for(&test.peer, 20000);
	send_event("urgent", true);
	for (int i = 0; i < TD_EVENTS_PENDING_MAX; i++)
		send_event("plain", false);
	test.status = 201;
	peer_run_for(&test.peer, 500);
	assert_int_equal(test.urgent_stored, 1);
	peer_stop(&test.peer);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_event_that_exists_already_is_not_retried),
		cmocka_unit_test(a_brief_error_loses_no_event_even_beside_an_invalid_one),
		cmocka_unit_test(an_outage_ends_the_wait_after_3_s_and_the_retries_after_a_minute),
		cmocka_unit_test(a_flood_neither_displaces_nor_delays_an_urgent_event),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
