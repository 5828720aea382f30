/* Reads the metrics of other captures that are draining or about to stop, to tell which pod must
 * stop first (core/guard.h). Metrics can be slow, so no request waits for these reads: each
 * list of the captures uses the reads that have arrived, and begins the next. */
#ifndef TD_HEALTH_PEER_WATCH_H
#define TD_HEALTH_PEER_WATCH_H

#include "health/known_changefeeds.h"
#include "view/survey.h"

/* To initialize the struct, set `context`, and zero the rest. */
struct td_peer_watch {
	const struct td_context *context;
	struct td_watched_peer *first;
};

void td_peer_watch_done(struct td_peer_watch *watch);

/* Begins a read of the capture's metrics, unless a read is in flight. */
void td_peer_watch_read(struct td_peer_watch *watch, const char *capture, const char *address);

/* Forgets the captures whose metrics have not been wanted lately. */
void td_peer_watch_expire(struct td_peer_watch *watch);

/* Sets may_be_still, is_empty and is_caught_up. `drain` knows which changefeeds are paused. */
void td_peer_watch_report(const struct td_peer_watch *watch,
			  const struct td_known_changefeeds *known,
			  struct td_probed_capture *probed);

#endif
