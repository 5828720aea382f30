/* Keeps one drain's record of each changefeed (core/changefeed.h) up to date. It combines TiCDC's
 * lists and the capture's metrics, in whichever order they arrive. known_inventory.h adds the
 * inventories. This module does no I/O. */
#ifndef TD_HEALTH_KNOWN_CHANGEFEEDS_H
#define TD_HEALTH_KNOWN_CHANGEFEEDS_H

#include "core/changefeed.h"
#include "health/checkpoints.h"

struct td_core;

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

/* Records a list of the changefeeds in the drain of this capture. Returns false if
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

#endif
