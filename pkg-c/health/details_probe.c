/* Implements details_probe.h. With TLS, a list of tables leaves connections open in TiCDC, also if
 * it fails. So only a changefeed that may split its tables gets one, and no second. A split table
 * that stays unseen still rules out the drain, when the tables that leave first are listed. */
#include "health/details_probe.h"

#include "core/needs.h"
#include "ticdc/changefeed.h"

static void look_up_next(struct td_details_probe *probe, struct td_details_lookup *lookup);

void td_details_probe_cancel(struct td_details_probe *probe)
{
	for (size_t i = 0; i < TD_DETAILS_LOOKUPS; i++) {
		td_reader_done(&probe->lookups[i].details);
		probe->lookups[i].tables = td_ticdc_cancel(probe->lookups[i].tables);
	}
	td_strv_done(&probe->changefeeds);
	probe->requested = 0;
	probe->answered = 0;
}

/* The error is a copy, because the end of the round frees the reading that it comes from. */
static void end_lookup(struct td_details_lookup *lookup, struct td_error err)
{
	struct td_details_probe *probe = lookup->probe;
	struct td_known_changefeed *changefeed = td_known_find(probe->known, lookup->changefeed);

	if (changefeed && err.code == TD_OK)
		changefeed->details.are_read = true;
	probe->answered++;
	if (err.code == TD_OK && probe->answered < probe->changefeeds.count) {
		look_up_next(probe, lookup);
		return;
	}
	td_details_probe_cancel(probe);
	probe->done(&err, probe->userdata);
}

static void on_tables(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	struct td_details_lookup *lookup = userdata;
	struct td_known_changefeed *changefeed =
		td_known_find(lookup->probe->known, lookup->changefeed);

	lookup->tables = NULL;
	for (size_t i = 0; changefeed && i < list->count; i++)
		changefeed->details.has_split_table |= list->tables[i].is_shared;
	end_lookup(lookup, *err);
}

/* True if a split table could follow its maintainer, and a list of the tables can be afforded. */
static bool needs_list(const struct td_known_changefeeds *known,
		       const struct td_known_changefeed *changefeed,
		       const struct td_changefeed_info *info)
{
	bool may_have_followers = changefeed->has_maintainer_here && changefeed->has_tables_here;

	if (known->drain.lacks_connections || changefeed->details.has_requested_tables)
		return false;
	return info->may_split_tables && may_have_followers;
}

static void on_details(const struct td_reading *reading, void *userdata)
{
	const struct td_changefeed_info *info = reading->info;
	struct td_details_lookup *lookup = userdata;
	struct td_details_probe *probe = lookup->probe;
	struct td_known_changefeed *changefeed = td_known_find(probe->known, lookup->changefeed);

	if (info && changefeed)
		changefeed->details.has_storage_sink = info->has_storage_sink;
	if (!info || !changefeed || !needs_list(probe->known, changefeed, info)) {
		end_lookup(lookup, reading->err);
		return;
	}
	changefeed->details.has_requested_tables = true;
	lookup->tables =
		td_ticdc_get_tables(probe->context->ticdc, TD_FAMILY_NATIVE, &probe->through,
				    lookup->changefeed, probe->known->capture, on_tables, lookup);
}

static void look_up_next(struct td_details_probe *probe, struct td_details_lookup *lookup)
{
	if (probe->requested == probe->changefeeds.count)
		return;
	lookup->probe = probe;
	lookup->changefeed = probe->changefeeds.at[probe->requested++];
	lookup->details.context = probe->context;
	lookup->details.done = on_details;
	lookup->details.userdata = lookup;
	td_view_demand(&lookup->details, &(struct td_demand){.part = TD_VIEW_ONE_CHANGEFEED,
							     .changefeed = lookup->changefeed,
							     .endpoint = &probe->through});
}

bool td_details_probe_start(struct td_details_probe *probe, const struct td_ticdc_endpoint *through)
{
	const struct td_known_changefeeds *known = probe->known;

	td_details_probe_cancel(probe);
	probe->through = *through;
	for (size_t i = 0; i < known->count; i++) {
		const char *name = known->at[i].name;

		if (td_changefeed_lacks_details(td_known_facts(known, &known->at[i])))
			td_strv_add(&probe->changefeeds, &name, 1);
	}
	for (size_t i = 0; i < TD_DETAILS_LOOKUPS; i++)
		look_up_next(probe, &probe->lookups[i]);
	return probe->changefeeds.count > 0;
}
