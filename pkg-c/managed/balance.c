/* See balance.h. */
#include "managed/balance.h"

#include <string.h>

const struct td_node *td_balance_pick_source(const struct td_node *nodes, size_t count,
					     const char *mine, uint32_t ret_keep[TD_WORK_COUNT])
{
	const struct td_node *poor = td_node_find(nodes, count, mine);

	for (int work = 0; poor && work < TD_WORK_COUNT; work++) {
		const struct td_node *rich = poor;
		uint64_t sum = 0, sharers = 0;
		uint32_t surplus, share;

		for (size_t i = 0; i < count; i++) {
			if (nodes[i].liveness != TD_ALIVE)
				continue;
			sum += nodes[i].load[work];
			sharers++;
			if (nodes[i].load[work] > rich->load[work])
				rich = &nodes[i];
		}
		surplus = rich->load[work] - poor->load[work];
		if (surplus <= 1 || surplus <= rich->load[work] / 10)
			continue;
		share = (uint32_t)((sum + sharers - 1) / sharers);
		ret_keep[TD_WORK_MAINTAINERS] = ret_keep[TD_WORK_DISPATCHERS] = UINT32_MAX;
		ret_keep[work] = share < rich->load[work] ? share : rich->load[work] - 1;
		return rich;
	}
	return NULL;
}
