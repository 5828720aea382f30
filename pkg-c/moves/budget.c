/* Implements budget.h. */
#include "moves/budget.h"

#include "moves/connections.h"
#include "moves/recent_stops.h"

#include <stdlib.h>

/* How long a stop's connections count, and how long those of its replacement's fetch do. */
constexpr int64_t OPEN_MS = (int64_t)TD_CONNECTION_SECONDS * 1000;
constexpr int64_t FETCH_OPEN_MS = OPEN_MS + 30000;
/* The mover pays for the most that a request can cost, and so leaves this much of a share unused.
 */
constexpr size_t SPARE = 2 * TD_COST_LISTING;

static size_t smaller(size_t a, size_t b)
{
	return a < b ? a : b;
}

static size_t larger(size_t a, size_t b)
{
	return a > b ? a : b;
}

static size_t excess(size_t a, size_t b)
{
	return a > b ? a - b : 0;
}

/* ---- the cluster's size ---- */

static bool has_redo(const struct td_capture_load *load)
{
	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_DISPATCHERS]; i++)
		if (load->dispatchers[i].redo)
			return true;
	return false;
}

bool td_cluster_size_find(const struct td_survey *survey, struct td_cluster_size *ret)
{
	struct td_cluster_size sum = {0};
	struct td_cluster_size fullest = {0};
	size_t silent = 0;

	for (size_t i = 0; i < survey->count; i++) {
		const struct td_capture_load *load = survey->captures[i].load;

		silent += survey->captures[i].reachability == TD_PROBED_SILENT;
		if (!load)
			continue;
		sum.captures++;
		sum.changefeeds += load->counts.maintainers;
		sum.tables += load->counts.dispatchers;
		sum.has_redo |= has_redo(load);
		fullest.changefeeds = larger(fullest.changefeeds, load->counts.maintainers);
		fullest.tables = larger(fullest.tables, load->counts.dispatchers);
	}
	if (!sum.captures || (silent && sum.captures == 1))
		return false;
	sum.captures += silent;
	sum.changefeeds += silent * fullest.changefeeds;
	sum.tables += silent * fullest.tables;
	*ret = sum;
	return true;
}

/* ---- what moves cost ---- */

/* Returns the cost of listing so many changefeeds and moving so many tables at their maintainers.
 */
static size_t direct_cost(struct td_cluster_size cluster, size_t changefeeds, size_t tables)
{
	size_t lists = cluster.has_redo ? 2 * changefeeds : changefeeds;

	return (lists + tables) * TD_COST_DIRECT;
}

/* Returns what a pod with so many tables may spend on one pass over them. */
static size_t pass_allowance(struct td_cluster_size cluster, size_t tables)
{
	size_t changefeeds = smaller(cluster.changefeeds, tables);

	return smaller(direct_cost(cluster, changefeeds, tables) + SPARE, TD_SHARE_MAX);
}

static size_t first_allowance(struct td_cluster_size cluster, size_t tables)
{
	return smaller(2 * pass_allowance(cluster, tables), TD_SHARE_MAX);
}

/* A second list of each changefeed shows that its tables have arrived. */
static size_t fetch_cost(struct td_cluster_size cluster)
{
	if (!cluster.captures)
		return 0;
	return direct_cost(cluster, 2 * cluster.changefeeds, cluster.tables / cluster.captures) +
	       SPARE;
}

/* Returns the most that one fetch gets, even if it needs more. */
static size_t fetch_allowance(struct td_cluster_size cluster)
{
	return smaller(fetch_cost(cluster), TD_BUDGET / larger(cluster.captures, 1));
}

/* ---- the other pods ---- */

/* Returns how many connections the stop of another pod may have open. */
static size_t count_open(const struct td_recent_stop *stop, enum td_family family,
			 struct td_cluster_size cluster)
{
	bool may_hand_off = family == TD_FAMILY_UNDRAINABLE && !stop->is_drained;
	bool may_be_drained = !stop->is_finished || stop->is_drained || stop->has_moved_work;
	size_t tables = stop->tables;
	size_t open = 0;

	if (stop->age_ms >= OPEN_MS)
		return 0;
	if (family == TD_FAMILY_MANAGED)
		return TD_SHARE_MAX;
	if (may_hand_off || stop->is_handed_off)
		return stop->exists ? TD_SHARE_MAX : TD_SHARE_MAX / TD_COST_FORWARDED;
	/* A pod that has yet to report its tables is taken to have twice the average. */
	if (!tables && !stop->is_finished)
		tables = 2 * cluster.tables / larger(cluster.captures, 1);
	if (stop->exists)
		open += first_allowance(cluster, tables);
	if (may_be_drained)
		open += pass_allowance(cluster, tables);
	return open;
}

struct others {
	size_t stops;
	/* The part of the budget that those stops leave, for this pod and for all fetches. */
	size_t room;
};

static struct others find_others(const struct td_context *context, enum td_family family,
				 struct td_cluster_size cluster)
{
	struct td_recent_stops stops = td_recent_stops_find(context, FETCH_OPEN_MS);
	struct others others = {.stops = stops.count, .room = TD_BUDGET};

	for (size_t i = 0; i < stops.count; i++)
		others.room = excess(others.room, count_open(&stops.at[i], family, cluster));
	free(stops.at);
	return others;
}

/* ---- the shares ---- */

/* TiCDC's balancer undoes a slow or partial hand-off, so the connections must suffice for two
 * rounds at once. */
static struct td_budget_shares share_hand_off(const struct td_budget_demand *demand,
					      struct others others)
{
	size_t share = smaller(others.room, TD_SHARE_MAX);
	size_t round_cost = demand->urgent_tables * TD_COST_FORWARDED +
			    demand->urgent_changefeeds * TD_COST_LISTING;

	return (struct td_budget_shares){.other = (unsigned)share,
					 .is_lacking = 2 * round_cost > share};
}

/* A drain that has begun must be able to finish, so its later moves yield only to the fetches that
 * may have been made already. TiCDC's balancer can undo the first moves, so those need a retry. */
static struct td_budget_shares share_drain(const struct td_budget_demand *demand,
					   struct others others)
{
	const struct td_cluster_size cluster = demand->cluster;
	size_t past_fetches = others.stops * fetch_allowance(cluster);
	size_t all_fetches = larger(cluster.captures, others.stops + 1) * fetch_cost(cluster);
	size_t pass = pass_allowance(cluster, demand->tables);
	size_t first = smaller(first_allowance(cluster, demand->tables),
			       excess(others.room, all_fetches + pass));
	size_t first_cost =
		2 * direct_cost(cluster, demand->urgent_changefeeds, demand->urgent_tables) + SPARE;

	return (struct td_budget_shares){
		.first = (unsigned)first,
		.other = (unsigned)smaller(pass, excess(others.room, past_fetches)),
		.is_lacking = cluster.captures && first < first_cost};
}

struct td_budget_shares td_budget_for_stop(const struct td_context *context,
					   const struct td_budget_demand *demand)
{
	const struct others others = find_others(context, demand->family, demand->cluster);

	if (demand->family == TD_FAMILY_UNDRAINABLE)
		return share_hand_off(demand, others);
	if (demand->family == TD_FAMILY_MANAGED)
		return (struct td_budget_shares){
			.other = (unsigned)smaller(others.room, TD_SHARE_MAX)};
	return share_drain(demand, others);
}

/* A drain has left room for each fetch, unless an older sidecar has made it, or more pods have
 * stopped since. The fetches then share the rest. */
unsigned td_budget_for_fetch(const struct td_context *context, struct td_cluster_size cluster)
{
	const struct others others = find_others(context, TD_FAMILY_NATIVE, cluster);
	/* One of the stops is that of this pod's predecessor. */
	size_t other_fetches = excess(others.stops, 1) * fetch_allowance(cluster);
	size_t share = smaller(fetch_cost(cluster), others.room / larger(cluster.captures, 1));

	return (unsigned)smaller(share, excess(others.room, other_fetches));
}
