/* What the drains of a simulation cost, in the world's truth. A core that gives up too early, or asks too much, breaks
 * no rule in any single life. Only these totals show it: tests/costs/compare.py compares them with recorded figures. */
#ifndef TD_SIMULATION_COSTS_H
#define TD_SIMULATION_COSTS_H

enum cost {
	COST_STOPS_WITH_WORK, /* TiCDC's hook has ended while its process held work */
	COST_SECONDS_WAITED,  /* by TiCDC's hooks */
	COST_REQUESTS,	      /* that the drains have sent. In tests/world, all requests to TiCDC */
	COST_SINGLE_MOVES,    /* tables whose move a sidecar has requested */
	COST_COUNT
};

static inline const char *cost_name(enum cost cost)
{
	static const char *const names[COST_COUNT] = {"cost: stops with work", "cost: seconds waited", "cost: requests",
						      "cost: single moves"};

	return names[cost];
}

#endif
