/* What follows from how work is spread over a managed cluster. */
#include "base_test.h"

#include "managed/balance_scheduler.h"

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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_empty_capture_gets_its_share),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
