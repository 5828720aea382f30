/* What follows from how work is spread over a managed cluster. */
#include "base_test.h"

#include "managed/balance_scheduler.h"
#include "managed/basic_scheduler.h"

#include "../simulation/random.h"

#define NODES 5

static void an_empty_capture_gets_its_share(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 100; seed++) {
		struct rng random = {.state = seed};
		struct td_node nodes[NODES];
		const struct td_node *rich;
		uint32_t keep[TD_WORK_COUNT];
		int rounds = 0;

		for (int i = 0; i < NODES; i++) {
			nodes[i] = (struct td_node){.load = {i ? (uint32_t)rng_below(&random, 30) : 0,
							     i ? (uint32_t)rng_below(&random, 1000) : 0}};
			(void)snprintf(nodes[i].id, sizeof(nodes[i].id), "node-%d", i);
		}
		while ((rich = td_balance_scheduler_pick_source(nodes, NODES, "node-0", keep))) {
			struct td_node *source = &nodes[rich - nodes];

			assert_true(++rounds < 20);
			for (int work = 0; work < TD_WORK_COUNT; work++) {
				if (source->load[work] <= keep[work])
					continue;
				nodes[0].load[work] += source->load[work] - keep[work];
				source->load[work] = keep[work];
			}
		}
		for (int i = 1; i < NODES; i++) {
			assert_true(nodes[i].load[0] <= nodes[0].load[0] + 1 + nodes[i].load[0] / 10);
			assert_true(nodes[i].load[1] <= nodes[0].load[1] + 1 + nodes[i].load[1] / 10);
		}
	}
}

static void a_maintainer_is_absent_if_two_checks_miss_it(void **state)
{
	struct td_basic_scheduler scheduler = {0};
	struct td_strv running = {0};
	struct td_strv maintained = {0};

	(void)state;
	td_strv_add(&running, (const char *const[]){"default/lost", "default/moving"}, 2);
	td_basic_scheduler_check(&scheduler, &running, &maintained);
	assert_int_equal(scheduler.missing.count, 2);
	assert_int_equal(scheduler.absent.count, 0);

	td_strv_add(&maintained, (const char *const[]){"default/moving"}, 1);
	td_basic_scheduler_check(&scheduler, &running, &maintained);
	assert_int_equal(scheduler.absent.count, 1);
	assert_string_equal(scheduler.absent.at[0], "default/lost");

	td_strv_done(&maintained); /* "moving" moves again */
	td_basic_scheduler_check(&scheduler, &running, &maintained);
	assert_int_equal(scheduler.absent.count, 1);
	td_basic_scheduler_done(&scheduler);
	td_strv_done(&running);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_maintainer_is_absent_if_two_checks_miss_it),
		cmocka_unit_test(an_empty_capture_gets_its_share),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
