/* The table of advice. */
#include "messages/advice.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void every_cause_has_a_fact_and_a_cure(void **state)
{
	(void)state;
	for (int cause = 0; cause < TD_ERROR_CAUSE_COUNT; cause++) {
		const struct td_advice *advice = td_advice_for((enum td_error_cause)cause, true);

		assert_non_null(advice->fact);
		assert_non_null(advice->cure);
	}
}

static void silence_blames_no_setting(void **state)
{
	static const enum td_error_cause vague[] = {TD_ERROR_CAUSE_UNKNOWN, TD_ERROR_CAUSE_SILENCE,
						    TD_ERROR_CAUSE_CONNECTION_REFUSED};

	(void)state;
	for (size_t i = 0; i < sizeof(vague) / sizeof(vague[0]); i++) {
		assert_false(td_advice_for(vague[i], true)->blames_settings);
		assert_false(td_advice_for(vague[i], false)->blames_settings);
	}
}

static void the_port_is_doubted_only_until_ticdc_was_seen(void **state)
{
	(void)state;
	assert_non_null(strstr(td_advice_for(TD_ERROR_CAUSE_SILENCE, false)->cure, "ticdc.port"));
	assert_null(strstr(td_advice_for(TD_ERROR_CAUSE_SILENCE, true)->cure, "ticdc.port"));
	assert_null(strstr(td_advice_for(TD_ERROR_CAUSE_WRONG_NAME, false)->cure, "ticdc.port"));
}

/* OpenSSL takes such a certificate for self-signed, although TiDB and TiCDC accept it. */
static void a_certificate_with_the_subject_of_its_ca_has_a_cure(void **state)
{
	(void)state;
	assert_non_null(strstr(td_advice_for(TD_ERROR_CAUSE_UNTRUSTED_CERTIFICATE, true)->cure, "subject"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_cause_has_a_fact_and_a_cure),
		cmocka_unit_test(silence_blames_no_setting),
		cmocka_unit_test(the_port_is_doubted_only_until_ticdc_was_seen),
		cmocka_unit_test(a_certificate_with_the_subject_of_its_ca_has_a_cure),
	};

	return cmocka_run_group_tests_name("api/advice", tests, NULL, NULL);
}
