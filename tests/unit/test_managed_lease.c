/* The Lease against an API server that keeps one object, with its version. */
#include "kube_peer.h"

#include "base/json.h"
#include "managed/lease.h"

struct test {
	struct peer peer;
	struct td_context context;
	struct td_lease *lease;
	json_t *object; /* NULL: there is none */
	int version;
	bool is_down, is_read_only;
};

static void on_changed(void *userdata)
{
	td_loop_stop(((struct test *)userdata)->peer.loop);
}

/* What a merge patch, or a new object, says of the two things that matter. */
static void store(struct test *test, const json_t *body)
{
	json_decref(test->object);
	test->object = json_pack("{s:{s:O}, s:O}", "metadata", "annotations", td_json_get_path(body, "metadata.annotations"),
				 "spec", td_json_get_path(body, "spec"));
	assert_non_null(test->object);
	json_object_set_new(json_object_get(test->object, "metadata"), "resourceVersion",
			    json_sprintf("v%d", ++test->version));
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;
	json_t *body = json_loads(request->body, 0, NULL);
	const char *version = td_json_get_string(body, "metadata.resourceVersion");

	if (test->is_down) {
		peer_refuse(request, 503, "Unavailable", "m");
	} else if (test->is_read_only && body) {
		peer_refuse(request, 403, "Forbidden", "m");
	} else if (!test->object && strcmp(request->method, "POST") != 0) {
		peer_refuse(request, 404, "NotFound", "m");
	} else if (test->object && body &&
		   (!version || strcmp(version, td_json_get_string(test->object, "metadata.resourceVersion")) != 0)) {
		peer_refuse(request, 409, "Conflict", "m");
	} else {
		if (body)
			store(test, body);
		peer_reply_json(request, 200, json_incref(test->object));
	}
	json_decref(body);
}

static struct td_lease *open_lease(struct test *test, const char *pod)
{
	static const struct td_config config = {.cluster = (char *)"shop"};

	test->context = (struct td_context){.config = &config,
					    .loop = test->peer.loop,
					    .kube = test->peer.client,
					    .namespace_ = "ns",
					    .pod_name = pod,
					    .pod_uid = "u"};
	return td_lease_new(&test->context, on_changed, test);
}

static const struct td_lease_view *read_lease(struct test *test, struct td_lease *lease)
{
	td_lease_read(lease);
	peer_run(&test->peer);
	return td_lease_view(lease);
}

static const struct td_lease_view *write_lease(struct test *test, struct td_lease *lease, bool hold,
					       const struct td_drain_state *record)
{
	td_lease_write(lease, hold, record);
	peer_run(&test->peer);
	return td_lease_view(lease);
}

static void one_write_changes_holder_and_record(void **state)
{
	struct td_drain_state record = {.target = "a", .start_wall_ms = 1700000000000, .initial = {3, 50, 3, 0, 0, false}};
	struct test test = {.version = 0};
	struct td_lease *other;

	(void)state;
	peer_start(&test.peer, on_request, &test);
	test.lease = open_lease(&test, "ticdc-0");
	other = open_lease(&test, "ticdc-1");
	assert_false(read_lease(&test, test.lease)->exists);
	assert_true(write_lease(&test, test.lease, true, &record)->is_owned_locally);
	assert_int_equal(test.version, 1);

	assert_string_equal(read_lease(&test, other)->holder, "ticdc-0_u");
	assert_false(td_lease_view(other)->is_owned_locally);
	assert_memory_equal(&td_lease_view(other)->state, &record, sizeof(record));

	td_drain_state_mark_stopping(&record, "a");
	assert_string_equal(write_lease(&test, test.lease, false, &record)->holder, "");
	assert_int_equal(td_drain_state_liveness(&read_lease(&test, other)->state, "a"), TD_STOPPING);
	td_lease_free(other);
	td_lease_free(test.lease);
	json_decref(test.object);
	peer_stop(&test.peer);
}

static void of_two_writers_one_wins_and_the_other_sees_it(void **state)
{
	const struct td_drain_state mine = {.target = "a"}, his = {.target = "b"};
	struct test test = {.version = 0};
	struct td_lease *other;

	(void)state;
	peer_start(&test.peer, on_request, &test);
	test.lease = open_lease(&test, "ticdc-0");
	other = open_lease(&test, "ticdc-1");
	(void)read_lease(&test, test.lease);
	(void)read_lease(&test, other);
	assert_true(write_lease(&test, other, true, &his)->is_owned_locally);
	assert_string_equal(write_lease(&test, test.lease, true, &mine)->holder, "ticdc-1_u");
	assert_string_equal(td_lease_view(test.lease)->state.target, "b");
	assert_false(td_lease_view(test.lease)->is_owned_locally);
	td_lease_free(other);
	td_lease_free(test.lease);
	json_decref(test.object);
	peer_stop(&test.peer);
}

static void what_was_read_is_remembered_when_it_is_deleted(void **state)
{
	const struct td_drain_state record = {.target = "a"};
	struct test test = {.version = 0};

	(void)state;
	peer_start(&test.peer, on_request, &test);
	test.lease = open_lease(&test, "ticdc-0");
	(void)read_lease(&test, test.lease);
	(void)write_lease(&test, test.lease, true, &record);
	json_decref(test.object);
	test.object = NULL;
	assert_false(read_lease(&test, test.lease)->exists);
	assert_string_equal(td_lease_view(test.lease)->state.target, "a");
	assert_true(write_lease(&test, test.lease, true, &td_lease_view(test.lease)->state)->exists);
	td_lease_free(test.lease);
	json_decref(test.object);
	peer_stop(&test.peer);
}

static void it_tells_since_when_the_api_server_is_silent(void **state)
{
	struct test test = {.is_down = true};
	int64_t since_ms;

	(void)state;
	peer_start(&test.peer, on_request, &test);
	test.lease = open_lease(&test, "ticdc-0");
	since_ms = read_lease(&test, test.lease)->failing_ms;
	assert_int_not_equal(since_ms, INT64_MAX);
	assert_int_equal(read_lease(&test, test.lease)->failing_ms, since_ms);
	test.is_down = false;
	assert_int_equal(read_lease(&test, test.lease)->failing_ms, INT64_MAX);
	td_lease_free(test.lease);
	peer_stop(&test.peer);
}

/* The account's token is gone, for instance: then no request is sent, and no answer tells of it. */
static void it_tells_since_when_nothing_can_be_asked(void **state)
{
	const struct td_drain_state record = {.target = "a"};
	struct test test = {.version = 0};
	int64_t since_ms;

	(void)state;
	peer_start(&test.peer, on_request, &test);
	test.lease = open_lease(&test, "ticdc-0");
	assert_int_equal(read_lease(&test, test.lease)->failing_ms, INT64_MAX);
	test.peer.config.token_file = (char *)"/nowhere/token";
	since_ms = read_lease(&test, test.lease)->failing_ms;
	assert_int_not_equal(since_ms, INT64_MAX);
	peer_run_for(&test.peer, 5000);
	assert_int_equal(write_lease(&test, test.lease, true, &record)->failing_ms, since_ms);
	test.peer.config.token_file = NULL;
	assert_int_equal(read_lease(&test, test.lease)->failing_ms, since_ms); /* it can be read, but was not written */
	assert_int_equal(write_lease(&test, test.lease, true, &record)->failing_ms, INT64_MAX);
	td_lease_free(test.lease);
	json_decref(test.object);
	peer_stop(&test.peer);
}

static void a_holder_gives_signs_of_life(void **state)
{
	const struct td_drain_state record = {.target = "a"};
	struct test test = {.version = 0};
	struct td_lease *other;
	int64_t changed_ms;

	(void)state;
	peer_start(&test.peer, on_request, &test);
	test.lease = open_lease(&test, "ticdc-0");
	other = open_lease(&test, "ticdc-1");
	(void)write_lease(&test, test.lease, true, &record);
	changed_ms = read_lease(&test, other)->changed_ms;
	peer_run_for(&test.peer, TD_LEASE_DURATION_MS / 2);
	assert_int_equal(read_lease(&test, other)->changed_ms, changed_ms);
	td_lease_renew(other); /* not his */
	td_lease_renew(test.lease);
	peer_run(&test.peer);
	assert_int_equal(test.version, 2);
	assert_true(read_lease(&test, other)->changed_ms > changed_ms);
	td_lease_renew(test.lease); /* not due */
	assert_false(td_lease_is_busy(test.lease));
	td_lease_free(other);
	td_lease_free(test.lease);
	json_decref(test.object);
	peer_stop(&test.peer);
}

/* Then it cannot be taken, however often it is read. */
static void it_tells_since_when_writes_are_refused(void **state)
{
	const struct td_drain_state record = {.target = "a"};
	struct test test = {.is_read_only = true};
	int64_t since_ms;

	(void)state;
	peer_start(&test.peer, on_request, &test);
	test.lease = open_lease(&test, "ticdc-0");
	assert_int_equal(read_lease(&test, test.lease)->failing_ms, INT64_MAX);
	since_ms = write_lease(&test, test.lease, true, &record)->failing_ms;
	assert_int_not_equal(since_ms, INT64_MAX);
	assert_int_equal(read_lease(&test, test.lease)->failing_ms, since_ms);
	test.is_read_only = false;
	assert_int_equal(write_lease(&test, test.lease, true, &record)->failing_ms, INT64_MAX);
	td_lease_free(test.lease);
	json_decref(test.object);
	peer_stop(&test.peer);
}

static void what_people_write_into_it_does_no_harm(void **state)
{
	static const char *const texts[] = {"", "{", "7", "{\"draining\":7,\"drained\":{}}",
					    "{\"draining\":{\"since\":\"never\",\"tables\":-1},\"drained\":[7,null]}"};
	static const struct td_drain_state empty;
	struct td_drain_state record;

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		td_lease_decode(texts[i], &record);
		assert_memory_equal(&record, &empty, sizeof(record));
	}
	td_lease_decode(NULL, &record);
	assert_memory_equal(&record, &empty, sizeof(record));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_write_changes_holder_and_record),
		cmocka_unit_test(of_two_writers_one_wins_and_the_other_sees_it),
		cmocka_unit_test(what_was_read_is_remembered_when_it_is_deleted),
		cmocka_unit_test(it_tells_since_when_the_api_server_is_silent),
		cmocka_unit_test(it_tells_since_when_nothing_can_be_asked),
		cmocka_unit_test(a_holder_gives_signs_of_life),
		cmocka_unit_test(it_tells_since_when_writes_are_refused),
		cmocka_unit_test(what_people_write_into_it_does_no_harm),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
