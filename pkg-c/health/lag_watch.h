/* Gathers what td_sink_judge() needs, for those who ask it outside a drain: readiness, the
 * rebalance, the controller and the commands. It keeps the same records as a drain, and fills them
 * by the same code, so all come to the same verdict.
 *
 * The owner lists the changefeeds at its own pace. The watch adds the resolved times, which need
 * the metrics of all captures. So it sends no request while no changefeed lags. */
#ifndef TD_HEALTH_LAG_WATCH_H
#define TD_HEALTH_LAG_WATCH_H

#include "core/sinks.h"
#include "health/inventory.h"
#include "health/known_changefeeds.h"

/* A watch must not be copied or moved. */
struct td_lag_watch {
	/* Only the records with is_listed are from the last list. */
	struct td_known_changefeeds known;
	struct td_inventory inventory;
	void (*changed)(void *userdata);
	void *userdata;
};

/* `changed` may be NULL. It runs from the event loop when a read of the resolved times has ended.
 */
void td_lag_watch_init(struct td_lag_watch *watch, const struct td_context *context,
		       void (*changed)(void *userdata), void *userdata);

/* Cancels any read, and forgets all changefeeds. The watch can be used again. */
void td_lag_watch_done(struct td_lag_watch *watch);

/* Reads the resolved times if a lag calls for that. Call it after each list that
 * td_known_follow_list() has added to watch->known. Classic TiCDC has no such times. */
void td_lag_watch_explain(struct td_lag_watch *watch);

#endif
