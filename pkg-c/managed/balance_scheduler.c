/* Chooses the capture to take work from when rebalancing. Maintainers are balanced first, and then
 * tables. Captures that are draining or drained are left out. */
#include "managed/balance_scheduler.h"

#include <string.h>

const struct td_node *td_balance_scheduler_pick_source(const struct td_node *nodes, size_t count,
						       const char *capture,
						       uint32_t ret_keep[TD_WORK_COUNT])
{
	const struct td_node *local = td_node_find(nodes, count, capture);

	for (int work = 0; local && work < TD_WORK_COUNT; work++) {
		const struct td_node *busiest = local;
		uint64_t sum = 0, alive = 0;
		uint32_t surplus, share;

		for (size_t i = 0; i < count; i++) {
			if (nodes[i].liveness != TD_ALIVE)
				continue;
			sum += nodes[i].load[work];
			alive++;
			if (nodes[i].load[work] > busiest->load[work])
				busiest = &nodes[i];
		}
		surplus = busiest->load[work] - local->load[work];
		if (surplus <= 1 || surplus <= busiest->load[work] / 10)
			continue;
		share = (uint32_t)((sum + alive - 1) / alive);
		ret_keep[TD_WORK_MAINTAINERS] = UINT32_MAX;
		ret_keep[TD_WORK_DISPATCHERS] = UINT32_MAX;
		ret_keep[work] = share < busiest->load[work] ? share : busiest->load[work] - 1;
		return busiest;
	}
	return NULL;
}
