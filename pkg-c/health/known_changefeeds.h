/* Keeps one drain's record of each changefeed (core/changefeed.h) up to date. It combines TiCDC's
 * lists and the capture's metrics, in whichever order they arrive. known_inventory.h adds the
 * inventories, and verdicts.h asks the rules about the records. This module does no I/O. */
#ifndef TD_HEALTH_KNOWN_CHANGEFEEDS_H
#define TD_HEALTH_KNOWN_CHANGEFEEDS_H

#include "core/changefeed.h"
#include "health/checkpoints.h"

struct td_core;

/* To initialize the struct, set drain.lag_limit_ms and drain.is_remote, and zero the rest. */
struct td_known_changefeeds {
	/* The records, sorted by name. Each observation can move them. */
	struct td_known_changefeed *at;
	size_t count;
	struct td_known_drain drain;

	/* The capture's process, and when its drain was requested. */
	char capture[TD_ID_MAX];
	int64_t since_ms;
	bool is_classic;
	/* When the last list arrived, or 0, and when a list last arrived or failed. */
	int64_t listed_ms;
	int64_t listed_wall_ms;
	int64_t tried_ms;
	/* The keyspaces that the last list covers. */
	struct td_keyspaces keyspaces;
	/* How many of the last lists were empty, and when the first of them arrived. */
	unsigned empty_lists;
	int64_t first_empty_ms;
	/* The last inventory that has ended. The struct is zeroed before the first. */
	struct td_last_inventory {
		int64_t began_ms;
		int64_t ended_ms;
		/* True if it has had both of its lists, and has given each capture its full time.
		 */
		bool is_usable;
		/* True if all captures have responded. */
		bool has_all_captures;
	} inventory;
	/* When the last usable inventory ended, or 0. */
	int64_t inventoried_ms;
};

void td_known_done(struct td_known_changefeeds *known);

/* ---- observations ---- */

/* Begins the histories of a new drain, unless since_ms is the same as before. If TiCDC already
 * drains the capture, as for a rollout, the histories go on: the changefeeds that have left count
 * as being on the capture, and those that have lagged keep their checkpoints. */
void td_known_begin(struct td_known_changefeeds *known, int64_t since_ms, bool is_draining,
		    int64_t now_ms, int64_t wall_ms);

void td_known_add_load(struct td_known_changefeeds *known, const struct td_capture_load *load,
		       int64_t now_ms, int64_t wall_ms);

/* Records the keyspaces that a successful list covers. Call it before td_known_add_list(). */
void td_known_add_keyspaces(struct td_known_changefeeds *known,
			    const struct td_keyspaces *keyspaces);

/* Records the result of td_ticdc_list_checkpoints() in the drain of this capture. Returns false if
 * the list has failed in a way that may come from a stall. A TiCDC that lacks the list, or
 * withholds it, counts as healthy. */
bool td_known_add_list(struct td_known_changefeeds *known, const char *capture,
		       const struct td_changefeed *changefeeds, size_t count,
		       const struct td_error *err, int64_t now_ms, int64_t wall_ms);

/* Records a list outside a drain (lag_watch.h). The lists may be minutes apart, and a changefeed
 * that has left them is forgotten. */
void td_known_follow_list(struct td_known_changefeeds *known,
			  const struct td_changefeed *changefeeds, size_t count, int64_t now_ms,
			  int64_t wall_ms);

/* Adds a record for the changefeed, unless it has one. Call td_known_sort() before any other
 * function. sorted_count is the number of records before the first of these calls. */
void td_known_append(struct td_known_changefeeds *known, size_t sorted_count, const char *name);
void td_known_sort(struct td_known_changefeeds *known, size_t sorted_count);

/* Records the holds for which the pod waits. Until the drain has begun, such a hold is no sign of a
 * hang. Call it between each observation and the questions about it. */
void td_known_note_waits(struct td_known_changefeeds *known, const struct td_core *core,
			 int64_t now_ms);

/* Records how far the drain has got, and which changefeeds show a hang while the pod terminates.
 * Call it when the core has had a response. */
void td_known_note_progress(struct td_known_changefeeds *known, const struct td_core *core,
			    int64_t now_ms);

/* ---- questions ---- */

/* Returns the changefeed's record, or NULL. */
struct td_known_changefeed *td_known_find(const struct td_known_changefeeds *known,
					  const char *name);

/* True if the last list shows that the changefeed is stopped. It need not have a record. */
bool td_known_is_stopped(const struct td_known_changefeeds *known, const char *name);

/* Fills *ret with copies of the listed checkpoints, for the code that the controller shares. */
void td_known_copy_list(const struct td_known_changefeeds *known, struct td_checkpoints *ret);

static inline struct td_changefeed_facts
td_known_facts(const struct td_known_changefeeds *known,
	       const struct td_known_changefeed *changefeed)
{
	return (struct td_changefeed_facts){.changefeed = changefeed, .drain = &known->drain};
}

#endif
