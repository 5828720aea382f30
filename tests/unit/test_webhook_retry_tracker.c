/* Which pods the webhook leaves alone, since they are refused with their sidecar. */
#include "webhook/retry_tracker.h"

#include "base_test.h"

static void pod_that_is_asked_for_again_and_again_is_refused(void **state)
{
	struct td_refusals refusals = {0};

	(void)state;
	assert_false(td_refusals_ask(&refusals, "ns", "ticdc-0", 1000));
	assert_false(td_refusals_ask(&refusals, "ns", "ticdc-1", 1001)); /* others do not count */
	assert_false(td_refusals_ask(&refusals, "other", "ticdc-0", 1002));
	assert_false(td_refusals_ask(&refusals, "ns", "ticdc-0", 1005));
	assert_true(td_refusals_ask(&refusals, "ns", "ticdc-0", 1015));
	assert_false(td_refusals_ask(&refusals, "ns", "ticdc-0", 1035)); /* without it, too: somebody else is the reason */
	assert_false(td_refusals_ask(&refusals, "ns", "ticdc-0", 1075));
	assert_true(td_refusals_ask(&refusals, "ns", "ticdc-0", 1155));
	assert_false(td_refusals_ask(&refusals, "ns", "ticdc-0", 10000)); /* what was wrong may have been mended */
}

static void pod_that_was_there_meanwhile_is_not(void **state)
{
	struct td_refusals refusals = {0};

	(void)state;
	for (int64_t now_ms = 1000; now_ms < 60000; now_ms += 3000)
		assert_false(td_refusals_ask(&refusals, "ns", "ticdc-0", now_ms));
}

static void pods_without_a_name_are_never_the_same(void **state)
{
	struct td_refusals refusals = {0};

	(void)state;
	for (int i = 0; i < 10; i++)
		assert_false(td_refusals_ask(&refusals, "ns", "", 1000));
}

static void many_pods_push_the_oldest_out(void **state)
{
	struct td_refusals refusals = {0};
	char name[16];

	(void)state;
	for (int i = 0; i < 1000; i++) {
		(void)snprintf(name, sizeof(name), "p-%d", i);
		assert_false(td_refusals_ask(&refusals, "ns", name, 1000 + i));
	}
	assert_false(td_refusals_ask(&refusals, "ns", "p-999", 2000));
	assert_true(td_refusals_ask(&refusals, "ns", "p-999", 2000));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pod_that_is_asked_for_again_and_again_is_refused),
		cmocka_unit_test(pod_that_was_there_meanwhile_is_not),
		cmocka_unit_test(pods_without_a_name_are_never_the_same),
		cmocka_unit_test(many_pods_push_the_oldest_out),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
