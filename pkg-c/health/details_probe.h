/* Reads what only a changefeed's details show, and what core/way.h needs to know before any move:
 * whether its sink is a storage, and whether a split table would follow its maintainer.
 *
 * A drain reads each changefeed once, because a running changefeed cannot be updated. */
#ifndef TD_HEALTH_DETAILS_PROBE_H
#define TD_HEALTH_DETAILS_PROBE_H

#include "health/known_changefeeds.h"
#include "view/view.h"

/* So many changefeeds are read at a time. */
#define TD_DETAILS_LOOKUPS 8

/* To initialize the struct, set the first four members, and zero the rest. */
struct td_details_probe {
	const struct td_context *context;
	/* The results go to these records. */
	struct td_known_changefeeds *known;
	/* Called from the event loop when all changefeeds are read, or when a request has failed.
	 */
	void (*done)(const struct td_error *err, void *userdata);
	void *userdata;

	/* The round in progress. */
	struct td_ticdc_endpoint through;
	struct td_strv changefeeds;
	size_t requested;
	size_t answered;
	struct td_details_lookup {
		struct td_details_probe *probe;
		struct td_reader details;
		struct td_ticdc_call *tables;
		const char *changefeed;
	} lookups[TD_DETAILS_LOOKUPS];
};

/* Begins a round for the changefeeds that lack their details, and abandons any earlier round.
 * Returns false, and does not call `done`, if there are none. */
bool td_details_probe_start(struct td_details_probe *probe,
			    const struct td_ticdc_endpoint *through);

/* Abandons the round, if any. The probe can be started again. */
void td_details_probe_cancel(struct td_details_probe *probe);

#endif
