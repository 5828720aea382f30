/* Follows how a new capture of the new architecture opens its sinks.
 *
 * The maintainer of each running changefeed gives a capture that joins a "dispatcher manager", also
 * if it has no table for it. TiCDC's metrics count the manager once its sink has opened. Until then
 * the capture drops each order to start a table of that changefeed. The table has closed elsewhere,
 * and stands still until the maintainer repeats the order (minSendMessageInterval).
 *
 * A maintainer can return during the wait, and its tables then follow it. That risks no rows if its
 * dispatcher of DDLs starts with the manager, before the first heartbeat. That dispatcher is later
 * if another sink is queued behind its own: TiCDC opens them in turn within each of eight shards.
 *
 * A changefeed that is paused, has failed or waits for a retry has no maintainer, and is not
 * awaited. A read that fails proves nothing, so the wait goes on. */
#ifndef TD_HEALTH_OPENING_SINKS_H
#define TD_HEALTH_OPENING_SINKS_H

#include "view/view.h"

/* The longest wait, from the capture's join. A sink that cannot open must not hold up a rolling
 * restart, and a maintainer can return before its tables. */
constexpr int64_t TD_OPENING_SINKS_MS = 10000;

/* The struct starts zeroed, and then awaits nothing. It must not be copied or moved. */
struct td_opening_sinks {
	/* When the wait has ended. While it lasts, this is the latest time at which it will. */
	int64_t until_ms;

	/* Only opening_sinks.c uses the members from here on. */
	const struct td_context *context;
	char capture[TD_ID_MAX];
	struct td_timer *timer;
	struct td_reader changefeeds, metrics;
};

/* Begins the wait for the local capture, which has joined its cluster at joined_ms. The wait ends
 * by itself, and then frees all that it has. A further call restarts the wait. */
void td_opening_sinks_start(struct td_opening_sinks *sinks, const struct td_context *context,
			    const char *capture, int64_t joined_ms);

/* True until each running changefeed's sink has opened, or the time is over. */
bool td_opening_sinks_are_awaited(const struct td_opening_sinks *sinks);

/* True if the wait lasts, and the metrics have not shown this changefeed's sink to be open. */
bool td_opening_sinks_include(const struct td_opening_sinks *sinks, const char *changefeed);

#endif
