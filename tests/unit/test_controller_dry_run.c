/* What the controller concludes from its own dry runs. This file takes the place of TiCDC's client. The scripted server is
 * the pod's sidecar, too. */
#include "base_test.h"
#include "controller_caches.h"
#include "text_file.h"

#include "controller/dry_run.h"

#include <unistd.h>

#define POD "{'metadata': {'name': 'a', 'uid': 'a'}, 'status': {'podIP': '127.0.0.1'}}"
#define CAUSED_BY(name) .cause = TD_ERROR_CAUSE_##name

static const struct td_error success = {.code = TD_OK};
static const struct td_error no_changefeed = {.code = TD_ERR_HTTP, .http_status = 400};
static const struct td_error no_leader = {.code = TD_ERR_HTTP, .http_status = 500, CAUSED_BY(NO_LEADER)};
static const struct td_error wrong_login = {.code = TD_ERR_HTTP, .http_status = 401, CAUSED_BY(LOGIN_REFUSED)};
static const struct td_error no_tidb = {.code = TD_ERR_HTTP, .http_status = 401, CAUSED_BY(LOGIN_UNCHECKED)};
static const struct td_error wrong_certificate = {.code = TD_ERR_TRANSPORT, CAUSED_BY(HANDSHAKE_REFUSED)};
static const struct td_error closed_port = {.code = TD_ERR_CONNECT, CAUSED_BY(CONNECTION_REFUSED)};
static const struct td_error silence = {.code = TD_ERR_TIMEOUT, CAUSED_BY(SILENCE)};
static const struct td_error reset = {.code = TD_ERR_TRANSPORT};
static const struct td_error closed_handshake = {.code = TD_ERR_CONNECT};
static const struct td_error untrusted = {.code = TD_ERR_CONNECT, CAUSED_BY(UNTRUSTED_CERTIFICATE)};
static const struct td_error silent_tidb = {.code = TD_ERR_TIMEOUT, CAUSED_BY(LOGIN_SILENCE)};

/* How the cluster responds to a dry run. */
struct cluster {
	const struct td_error *detection, *move, *other_scheme;
	enum td_family family;
	/* How many connections are reset before the detection gets its response. */
	unsigned resets;
	bool sidecar_refuses_settings;
};

static const struct cluster healthy = {.family = TD_FAMILY_NATIVE, .detection = &success, .move = &no_changefeed};

static struct {
	struct caches caches;
	struct td_config config;
	struct td_queue queue;
	struct td_pod_snapshot pod;
	struct td_dry_run_scope scope;
	struct td_dry_run *run;
	struct cluster cluster;
	/* The callback of the request that TiCDC has yet to respond to, or NULL. */
	td_ticdc_response_fn done;
	void *userdata;
	char secret_file[32];
} test;

struct td_ticdc_call *td_ticdc_detect_family(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					     td_ticdc_response_fn done, void *userdata)
{
	(void)client, (void)endpoint;
	test.done = done;
	test.userdata = userdata;
	return NULL;
}

struct td_ticdc_call *td_ticdc_post_move_table(struct td_ticdc_client *client, enum td_family family,
					       const struct td_ticdc_endpoint *endpoint, const char *changefeed,
					       struct td_table table, const char *to_capture, td_ticdc_response_fn done,
					       void *userdata)
{
	(void)client, (void)family, (void)endpoint, (void)changefeed, (void)table, (void)to_capture;
	test.done = done;
	test.userdata = userdata;
	return NULL;
}

struct td_ticdc_call *td_ticdc_get_status(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					  td_ticdc_response_fn done, void *userdata)
{
	return td_ticdc_detect_family(client, endpoint, done, userdata);
}

struct td_ticdc_call *td_ticdc_cancel(struct td_ticdc_call *call)
{
	(void)call;
	return NULL;
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	if (strcmp(request->uri, "/metrics") != 0)
		caches_on_request(peer, request);
	else if (test.cluster.sidecar_refuses_settings)
		peer_reply(request, 200, "# TYPE ticdc_drain_settings_ok gauge\nticdc_drain_settings_ok 0\n");
	else
		peer_reply(request, 200, "# HELP ticdc_drain_settings_ok 0 while wrong\nticdc_drain_settings_ok 1\n");
}

static void reconcile(struct td_clock *clock, void *userdata)
{
	(void)clock, (void)userdata;
}

static int setup(void **state)
{
	char *none = (char *)"";

	(void)state;
	memset(&test, 0, sizeof(test));
	(void)snprintf(test.secret_file, sizeof(test.secret_file), "/tmp/ticdc_secret_XXXXXX");
	(void)close(mkstemp(test.secret_file));
	write_file(test.secret_file, "old");
	test.caches.pod_items = POD;
	caches_start(&test.caches);
	test.caches.peer.handler = on_request;
	test.config = (struct td_config){.listen = test.caches.peer.server,
					 .ticdc_address = none,
					 .ticdc_server_name = none,
					 .ticdc_ca = none,
					 .ticdc_cert = none,
					 .ticdc_key = none,
					 .ticdc_user_file = none,
					 .ticdc_password_file = test.secret_file};
	test.caches.context.config = &test.config;
	test.caches.context.http = test.caches.peer.http;
	td_queue_init(&test.queue, &test.caches.context, reconcile, NULL);
	test.pod = (struct td_pod_snapshot){.name = "a", .ready = true, .sidecar = TD_SIDECAR_RUNS};
	test.scope = (struct td_dry_run_scope){.pod = &test.pod, .key = 1};
	test.run = td_dry_run_new(&test.queue);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	(void)unlink(test.secret_file);
	KEEP_UNTIL_EXIT(test.run);
	KEEP_UNTIL_EXIT(test.queue);
	caches_stop(&test.caches);
	return 0;
}

static void respond(const struct td_error *err)
{
	td_ticdc_response_fn done = test.done;

	test.done = NULL;
	if (done)
		done(&(struct td_response){.family = test.cluster.family}, err, test.userdata);
}

/* Lets a dry run meet this cluster, if one is due. Returns true if TiCDC was asked. */
static bool play(struct cluster cluster)
{
	struct td_clock clock = td_loop_clock(test.caches.peer.loop);
	bool was_asked;

	test.cluster = cluster;
	td_dry_run_start_or_wake(test.run, &test.scope, &clock);
	was_asked = test.done != NULL;
	for (unsigned i = 0; i < cluster.resets; i++)
		respond(&reset);
	respond(cluster.detection);
	respond(cluster.other_scheme ? cluster.other_scheme : cluster.move);
	peer_run_for(&test.caches.peer, 100);
	return was_asked;
}

static void wait_s(int seconds)
{
	for (int i = 0; i < seconds; i++)
		peer_run_for(&test.caches.peer, 1000);
}

static void assert_result(enum td_condition_status status, const char *reason, const char *says)
{
	const struct td_condition *drainable = td_dry_run_condition(test.run);
	bool holds_pods_back = strncmp(reason, "Wrong", strlen("Wrong")) == 0;

	assert_non_null(drainable);
	assert_string_equal(drainable->reason, reason);
	assert_int_equal(drainable->status, status);
	assert_int_equal(drainable->cause == TD_CAUSE_WRONG_VALUES, holds_pods_back);
	assert_non_null(strstr(drainable->message, says));
	assert_false(td_dry_run_is_pending(test.run, &test.scope));
}

static void a_missing_certificate_is_evidence(void **state)
{
	(void)state;
	test.config.ticdc_ca = (char *)"/nonexistent/ca.crt";
	assert_false(play(healthy));
	assert_result(TD_STATUS_FALSE, "WrongValues", "ticdc.tls.secretName");
}

static void unless_a_newer_pod_is_ready_with_that_secret(void **state)
{
	(void)state;
	test.config.ticdc_ca = (char *)"/nonexistent/ca.crt";
	test.pod.created_wall_ms = td_loop_wall_ms(test.caches.peer.loop) + 1000;
	(void)play(healthy);
	assert_result(TD_STATUS_UNKNOWN, "NotKnown", "");
	assert_null(td_dry_run_missing_secret(test.run, &test.scope));
}

static void a_missing_password_is_noticed_without_a_healthy_pod(void **state)
{
	(void)state;
	test.scope.pod = NULL;
	assert_null(td_dry_run_missing_secret(test.run, &test.scope));
	(void)unlink(test.secret_file);
	wait_s(3);
	assert_non_null(strstr(td_dry_run_missing_secret(test.run, &test.scope)->message, "basicAuth"));
}

static void a_refused_handshake_is_evidence(void **state)
{
	(void)state;
	(void)play((struct cluster){.detection = &wrong_certificate});
	assert_result(TD_STATUS_FALSE, "WrongValues", "handshake");
}

static void a_reset_does_not_hide_a_refused_handshake(void **state)
{
	(void)state;
	for (int i = 0; i < 2; i++) {
		assert_true(play((struct cluster){.resets = 11, .detection = &wrong_certificate}));
		assert_result(TD_STATUS_FALSE, "WrongValues", "handshake");
		wait_s(60);
	}
}

static void a_refused_login_is_evidence_and_is_not_repeated_for_a_minute(void **state)
{
	(void)state;
	(void)play((struct cluster){.family = TD_FAMILY_CLASSIC, .detection = &success, .move = &wrong_login});
	wait_s(59);
	assert_false(play(healthy));
	assert_result(TD_STATUS_FALSE, "WrongValues", "ticdc.basicAuth.secretName");
	wait_s(1);
	assert_true(play(healthy));
	assert_result(TD_STATUS_TRUE, "DryRun", "");
}

static void a_login_that_no_tidb_has_checked_is_no_verdict(void **state)
{
	(void)state;
	(void)play((struct cluster){.family = TD_FAMILY_CLASSIC, .detection = &success, .move = &no_tidb});
	assert_result(TD_STATUS_UNKNOWN, "NotKnown", "TiDB");
	test.scope.key++;
	(void)play((struct cluster){.detection = &no_tidb, .sidecar_refuses_settings = true});
	assert_result(TD_STATUS_UNKNOWN, "NotKnown", "TiDB");
	test.scope.key++;
	(void)play((struct cluster){.detection = &silent_tidb, .sidecar_refuses_settings = true});
	assert_result(TD_STATUS_UNKNOWN, "NotKnown", "TiDB");
}

static void a_response_to_the_other_scheme_is_evidence(void **state)
{
	(void)state;
	test.pod.drift = TD_DRIFT_SPEC;
	(void)play((struct cluster){.resets = 11, .detection = &reset, .other_scheme = &reset});
	assert_result(TD_STATUS_UNKNOWN, "NotKnown", "");
	test.scope.key++;
	(void)play((struct cluster){.resets = 11, .detection = &reset, .other_scheme = &untrusted});
	assert_result(TD_STATUS_FALSE, "WrongValues", "Set the Helm value ticdc.tls.secretName");
	test.scope.key++;
	test.config.ticdc_ca = test.secret_file;
	(void)play((struct cluster){.detection = &closed_handshake, .other_scheme = &success});
	assert_result(TD_STATUS_FALSE, "WrongValues", "Clear the Helm value ticdc.tls.secretName");
}

static void unless_the_pod_is_ready_with_these_values(void **state)
{
	(void)state;
	(void)play((struct cluster){.resets = 11, .detection = &reset, .other_scheme = &untrusted});
	assert_result(TD_STATUS_UNKNOWN, "NotKnown", "");
}

static void a_good_result_stands_for_ten_minutes_or_until_a_secret_changes(void **state)
{
	(void)state;
	(void)play(healthy);
	wait_s(599);
	assert_false(play(healthy));
	wait_s(1);
	assert_true(play(healthy));
	write_file(test.secret_file, "new");
	wait_s(2);
	assert_true(td_dry_run_is_pending(test.run, &test.scope));
	assert_true(play(healthy));
	wait_s(10);
	assert_false(play(healthy));
}

static void a_dry_run_that_keeps_failing_is_repeated_every_minute(void **state)
{
	static const int pauses_s[] = {10, 20, 40, 60, 60};

	(void)state;
	for (size_t i = 0; i < COUNT(pauses_s); i++) {
		assert_true(play((struct cluster){.detection = &no_tidb}));
		wait_s(pauses_s[i] - 1);
		assert_false(play(healthy));
		wait_s(1);
	}
}

static void a_sidecar_that_refuses_the_settings_is_evidence(void **state)
{
	(void)state;
	(void)play((struct cluster){.detection = &closed_port, .sidecar_refuses_settings = true});
	assert_result(TD_STATUS_FALSE, "WrongSettings", "kubectl describe pod a");
}

static void silence_is_no_evidence(void **state)
{
	const struct cluster clusters[] = {
		{.detection = &silence},
		{.detection = &closed_port},
		{.resets = 11, .detection = &reset},
		{.detection = &no_leader, .sidecar_refuses_settings = true},
		{.family = TD_FAMILY_CLASSIC, .detection = &success, .move = &no_leader},
		{.family = TD_FAMILY_CLASSIC, .detection = &success, .move = &silence},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(clusters); i++) {
		assert_true(play(clusters[i]));
		assert_result(TD_STATUS_UNKNOWN, "NotKnown", "cannot test a drain");
		wait_s(60);
	}
}

static void a_result_outlasts_one_miss_but_not_two(void **state)
{
	(void)state;
	(void)play(healthy);
	wait_s(600);
	assert_true(play((struct cluster){.detection = &silence}));
	assert_result(TD_STATUS_TRUE, "DryRun", "");
	wait_s(10);
	assert_true(play((struct cluster){.detection = &silence}));
	assert_result(TD_STATUS_UNKNOWN, "NotKnown", "");
}

static void a_ticdc_that_becomes_undrainable_is_found_when_the_pods_change(void **state)
{
	const struct cluster undrainable = {.family = TD_FAMILY_UNDRAINABLE, .detection = &success, .move = &no_changefeed};

	(void)state;
	(void)play(healthy);
	assert_false(play(undrainable));
	test.scope.key++;
	assert_true(td_dry_run_is_pending(test.run, &test.scope));
	assert_true(play(undrainable));
	assert_result(TD_STATUS_FALSE, "Undrainable", "See docs/evaluate.md#versions");
}

static void the_note_on_a_version_says_what_it_gets(void **state)
{
	(void)state;
	(void)play(healthy);
	td_dry_run_note_version(test.run, "v8.5.7");
	assert_result(TD_STATUS_FALSE, "Undrainable", "TiCDC v8.5.7 cannot be drained without a risk");
	td_dry_run_note_version(test.run, "None\n");
	assert_result(TD_STATUS_FALSE, "Undrainable", "TiCDC of an unreadable version cannot be drained");
	td_dry_run_note_version(test.run, "v8.5.9");
	assert_result(TD_STATUS_TRUE, "HandsOff", "TiCDC v8.5.9 gets a hand-off");
	assert_null(strstr(td_dry_run_condition(test.run)->message, "v8.5.8"));
	assert_result(TD_STATUS_TRUE, "HandsOff", "if TiCDC requires the release's password");
	test.config.max_batch_size = (struct td_limit){.is_set = true, .value = 20};
	td_dry_run_note_version(test.run, "v8.5.7");
	assert_result(TD_STATUS_FALSE, "Undrainable", "See docs/evaluate.md#versions");
}

static void a_healthy_pod_with_a_sidecar_is_tested(void **state)
{
	const struct td_pod_snapshot pods[] = {
		{.sidecar = TD_SIDECAR_RUNS},
		{.sidecar = TD_SIDECAR_RUNS, .ready = true, .terminating = true},
		{.sidecar = TD_SIDECAR_NONE, .ready = true},
		{.sidecar = TD_SIDECAR_RUNS, .ready = true},
		{.sidecar = TD_SIDECAR_RUNS, .ready = true},
	};

	(void)state;
	assert_null(td_dry_run_choose_pod(&(struct td_snapshot){.pods = pods, .count = 2}, pods));
	assert_ptr_equal(td_dry_run_choose_pod(&(struct td_snapshot){.pods = pods, .count = 3}, pods), &pods[2]);
	assert_ptr_equal(td_dry_run_choose_pod(&(struct td_snapshot){.pods = pods, .count = 5}, &pods[2]), &pods[3]);
	assert_ptr_equal(td_dry_run_choose_pod(&(struct td_snapshot){.pods = pods, .count = 5}, &pods[4]), &pods[4]);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_missing_certificate_is_evidence),
		TEST(unless_a_newer_pod_is_ready_with_that_secret),
		TEST(a_missing_password_is_noticed_without_a_healthy_pod),
		TEST(a_refused_handshake_is_evidence),
		TEST(a_reset_does_not_hide_a_refused_handshake),
		TEST(a_refused_login_is_evidence_and_is_not_repeated_for_a_minute),
		TEST(a_login_that_no_tidb_has_checked_is_no_verdict),
		TEST(a_sidecar_that_refuses_the_settings_is_evidence),
		TEST(a_response_to_the_other_scheme_is_evidence),
		TEST(unless_the_pod_is_ready_with_these_values),
		TEST(a_good_result_stands_for_ten_minutes_or_until_a_secret_changes),
		TEST(a_dry_run_that_keeps_failing_is_repeated_every_minute),
		TEST(silence_is_no_evidence),
		TEST(a_result_outlasts_one_miss_but_not_two),
		TEST(a_ticdc_that_becomes_undrainable_is_found_when_the_pods_change),
		TEST(the_note_on_a_version_says_what_it_gets),
		cmocka_unit_test(a_healthy_pod_with_a_sidecar_is_tested),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
