/* A process's one view of TiCDC: the only way to its captures, its changefeeds and its metrics.
 *
 * A module embeds a "reader", and demands a part of the view. The reader then gets one "reading",
 * which has the value or the failure, and its times. The view keeps these rules:
 *
 *  - Without a demand, it sends no request. A read that no reader waits for is cancelled.
 *  - One read serves all readers for which it began late enough. That may be a read which has
 *    ended already, as long as any reader still has it. A failure serves no later demand.
 *  - Reads share nothing else, so a slow read delays only those who wait for it.
 *  - A read through one TiCDC never serves a demand for another, which may be in another cluster.
 *
 * survey.h asks all captures at once, and relay.h chooses the TiCDC that forwards a request. */
#ifndef TD_VIEW_VIEW_H
#define TD_VIEW_VIEW_H

#include "ticdc/changefeed.h"
#include "view/relay.h"

enum td_view_part {
	TD_VIEW_CAPTURES,
	/* The changefeeds that are meant to run. See td_ticdc_list_checkpoints(). */
	TD_VIEW_CHANGEFEEDS,
	/* The changefeeds in any state, also those that are stopped. */
	TD_VIEW_ALL_CHANGEFEEDS,
	/* One changefeed. No list shows when it was created, or whether it has missed a pause. */
	TD_VIEW_ONE_CHANGEFEED,
	/* These two are about the process that is asked, and need no coordinator. */
	TD_VIEW_STATUS,
	TD_VIEW_METRICS,
};

/* A demand's pointers are borrowed only during td_view_demand(), except for `relay`. */
struct td_demand {
	enum td_view_part part;
	/* The read must begin after this time. With 0, it begins now. */
	int64_t since_ms;
	/* For TD_VIEW_METRICS: the capture ID. The read fails if the process has another. */
	const char *capture;
	/* For TD_VIEW_ONE_CHANGEFEED: its name, as "keyspace/name". */
	const char *changefeed;

	/* At most one of these names the TiCDC to ask. Without any, it is the context's own. */
	const struct td_ticdc_endpoint *endpoint;
	const struct td_kube_object *pod;
	/* A failed read turns the relay to the next pod, before the reader's `done` runs. */
	struct td_relay *relay;
};

/* The result of one read. It never changes. Only the value of its part is set, and after a failure
 * all pointers are NULL. */
struct td_reading {
	/* TiCDC has produced the value between the beginning and the end of the read. */
	int64_t began_ms, began_wall_ms;
	int64_t ended_ms, ended_wall_ms;
	struct td_error err;

	/* The captures, sorted by ID. */
	const struct td_capture *captures;
	size_t capture_count;
	/* The changefeeds, sorted by name, and the keyspaces that this list covers. */
	const struct td_changefeed *changefeeds;
	size_t changefeed_count;
	struct td_keyspaces keyspaces;
	/* Those of them that run without a warning. Any other has no maintainer, or is about to
	 * restart. */
	const struct td_changefeed *normal;
	size_t normal_count;
	/* The one changefeed. */
	const struct td_changefeed_info *info;
	/* A read of the metrics has both of these. */
	const struct td_capture_status *status;
	const struct td_capture_load *load;
	/* How many keyspaces the client had been told of when the read ended. */
	unsigned keyspace_additions;
};

/* Runs from the event loop, once for each demand that was not replaced or cancelled. It may demand
 * again, and may cancel or free any reader. */
typedef void (*td_reading_fn)(const struct td_reading *reading, void *userdata);

/* To initialize the struct, set the first three members, and zero the rest. A reader must not be
 * copied or moved while it waits. */
struct td_reader {
	const struct td_context *context;
	/* NULL if the reader's owner only looks at `last`. */
	td_reading_fn done;
	void *userdata;

	/* The last reading, or NULL. It lasts until the next arrives, or until td_reader_done(). */
	const struct td_reading *last;

	/* Only view.c uses the members from here on. */
	struct td_shared_read *awaited, *held;
	struct td_reader *next;
	struct td_relay *relay;
	unsigned relay_epoch;
	bool is_due;
};

/* Returns the view for a new context. It lives as long as the context's client for TiCDC. */
struct td_view *td_view_new(void);

/* Replaces the reader's demand, if it has one. The reading will be newer than reader->last. */
void td_view_demand(struct td_reader *reader, const struct td_demand *demand);

static inline bool td_reader_waits(const struct td_reader *reader)
{
	return reader->awaited != NULL;
}

/* Withdraws the reader's demand without a callback, and keeps the last reading. */
void td_reader_cancel(struct td_reader *reader);

/* Also forgets the last reading. The reader can demand again. */
void td_reader_done(struct td_reader *reader);

/* True if the metrics have named a keyspace since this list of changefeeds ended. */
bool td_reading_lacks_new_keyspace(const struct td_reading *list, const struct td_context *context);

#endif
