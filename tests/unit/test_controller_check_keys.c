/* The key of a check's result changes with each of the check's inputs. */
#include "base_test.h"

#include "controller/prechecks_internal.h"

static void a_new_generation_drops_the_results_for_a_single_pod(void **state)
{
	static struct td_prechecks prechecks;

	(void)state;
	/* As observe.c and prechecks.c compute them if there is one pod. */
	prechecks.pod_set_key = td_key_add_text(0, "uid-of-ticdc-0");
	prechecks.pod_key = td_key_add_text(0, "uid-of-ticdc-0");
	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++) {
		uint64_t before;

		prechecks.spec_key = td_key_add_text(1, "uid-of-the-template");
		before = td_check_key(&prechecks, id);
		prechecks.spec_key = td_key_add_text(2, "uid-of-the-template");
		if (td_check_key(&prechecks, id) == before)
			fail_msg("check %d keeps its key", id);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_generation_drops_the_results_for_a_single_pod),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
