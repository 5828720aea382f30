/* When the controller is Ready, and when it raises the alert because it cannot tell. */
#include "base_test.h"

#include "controller/status/witness.h"

/* Adds a failure each second. A status of 0 is a connection that is refused. */
static void fail_for(struct td_failures *failures, int http_status, int seconds)
{
	const struct td_error err = {.code = http_status ? TD_ERR_HTTP : TD_ERR_CONNECT, .http_status = http_status};

	for (int i = 0; i <= seconds; i++)
		td_failures_note(failures, &err, failures->last_ms + 1000);
}

static bool is_ready(const struct td_witness *witness)
{
	char reason[600];

	return !td_witness_is_absent(witness, reason, sizeof(reason));
}

static void a_lasting_denial_of_any_request_ends_readiness_and_raises_the_alert(void **state)
{
	struct td_witness witness = {.has_listed = true};
	struct td_failures *const kinds[] = {&witness.pods, &witness.drains, &witness.templates, &witness.writes};

	(void)state;
	for (size_t i = 0; i < 2 * COUNT(kinds); i++) {
		fail_for(kinds[i / 2], i % 2 ? 401 : 403, 15);
		assert_true(is_ready(&witness) && !td_witness_is_blind(&witness));
		fail_for(kinds[i / 2], i % 2 ? 401 : 403, 5);
		assert_true(!is_ready(&witness) && td_witness_is_blind(&witness));
		td_failures_note(kinds[i / 2], &(struct td_error){.code = TD_OK}, 0);
		assert_true(is_ready(&witness) && !td_witness_is_blind(&witness));
	}
}

static void a_starting_api_server_is_no_denial(void **state)
{
	struct td_witness witness = {.has_listed = true};

	(void)state;
	fail_for(&witness.templates, 0, 300);
	fail_for(&witness.templates, 403, 5);
	assert_null(td_witness_template_denial(&witness));
	assert_false(td_witness_is_blind(&witness));
}

static void an_outage_ends_readiness_first_and_raises_the_alert_later(void **state)
{
	struct td_witness witness = {.has_listed = true};

	(void)state;
	fail_for(&witness.writes, 0, 30);
	assert_true(!is_ready(&witness) && !td_witness_is_blind(&witness));
	fail_for(&witness.writes, 503, 90);
	assert_true(td_witness_is_blind(&witness));
	assert_false(td_witness_is_blind(&(struct td_witness){.uptime_ms = 10000}));
	assert_true(td_witness_is_blind(&(struct td_witness){.uptime_ms = 120000}));
}

static void readiness_waits_for_the_first_status(void **state)
{
	struct td_witness witness = {0};

	(void)state;
	assert_false(is_ready(&witness));
	witness = (struct td_witness){.has_listed = true, .owes_status = true};
	assert_false(is_ready(&witness));
}

static void a_missing_crd_is_reported_and_keeps_the_controller_ready(void **state)
{
	struct td_witness witness = {.has_listed = true};

	(void)state;
	fail_for(&witness.templates, 404, 200);
	assert_true(td_witness_crd_is_gone(&witness));
	assert_true(is_ready(&witness) && !td_witness_is_blind(&witness));
	assert_non_null(td_witness_template_denial(&witness));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lasting_denial_of_any_request_ends_readiness_and_raises_the_alert),
		cmocka_unit_test(a_starting_api_server_is_no_denial),
		cmocka_unit_test(an_outage_ends_readiness_first_and_raises_the_alert_later),
		cmocka_unit_test(readiness_waits_for_the_first_status),
		cmocka_unit_test(a_missing_crd_is_reported_and_keeps_the_controller_ready),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
