/* Implements driver_budget.h. */
#include "drain/driver_budget.h"

static bool has_cluster_size(const struct td_driver *driver)
{
	return driver->cluster_size.captures && driver->sized_drain_ms == driver->known->since_ms;
}

bool td_driver_lacks_cluster_size(const struct td_driver *driver)
{
	enum td_family family = td_core_status(&driver->core).family;

	if (family == TD_FAMILY_UNDRAINABLE || family == TD_FAMILY_MANAGED)
		return false;
	return td_driver_has_limited_connections(driver) && !has_cluster_size(driver);
}

bool td_driver_note_cluster_size(struct td_driver *driver, const struct td_survey *survey,
				 struct td_error *err)
{
	if (survey->err.code != TD_OK) {
		*err = survey->err;
		return false;
	}
	if (!td_cluster_size_find(survey, &driver->cluster_size)) {
		td_error_set(err, TD_ERR_TIMEOUT,
			     "the other captures have not sent their metrics, which show whether "
			     "TiCDC has enough connections for a drain");
		err->cause = TD_ERROR_CAUSE_SILENCE;
		return false;
	}
	driver->sized_drain_ms = driver->known->since_ms;
	td_driver_share_connections(driver);
	return true;
}

static struct td_budget_demand find_demand(const struct td_driver *driver)
{
	const struct td_core_status drain = td_core_status(&driver->core);
	struct td_budget_demand demand = {.family = drain.family,
					  .tables = drain.initial.dispatchers};

	if (has_cluster_size(driver))
		demand.cluster = driver->cluster_size;
	/* The core has its first counts only after this read, and tables can arrive later. */
	if (drain.counts.dispatchers > demand.tables)
		demand.tables = drain.counts.dispatchers;
	for (size_t i = 0; i < driver->known->count; i++) {
		const struct td_known_changefeed *changefeed = &driver->known->at[i];
		bool is_urgent =
			changefeed->has_maintainer_here || drain.family == TD_FAMILY_UNDRAINABLE;

		if (!is_urgent || !changefeed->tables)
			continue;
		demand.urgent_tables += changefeed->tables;
		demand.urgent_changefeeds++;
	}
	if (demand.urgent_tables > demand.tables)
		demand.tables = demand.urgent_tables;
	return demand;
}

/* The size is read with the details, and only those hold the drain back. So details that have
 * outlasted the size, as from a request that has become a deletion, are read again. */
static void outdate_details(struct td_known_changefeeds *known)
{
	for (size_t i = 0; i < known->count; i++)
		known->at[i].details.are_read = false;
}

void td_driver_share_connections(struct td_driver *driver)
{
	struct td_budget_demand demand;
	struct td_budget_shares shares;

	driver->known->drain.lacks_connections = false;
	if (!td_driver_has_limited_connections(driver))
		return;
	if (td_driver_lacks_cluster_size(driver))
		outdate_details(driver->known);
	demand = find_demand(driver);
	shares = td_budget_for_stop(driver->context, &demand);
	driver->first_connections.share = shares.first;
	driver->connections.share = shares.other;
	driver->known->drain.lacks_connections = shares.is_lacking;
}

void td_driver_exhaust_connections(struct td_driver *driver)
{
	td_connections_exhaust(&driver->first_connections, driver->created_ms);
	td_connections_exhaust(&driver->connections, driver->created_ms);
}
