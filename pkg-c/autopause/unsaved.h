/* Remembers the records of pauses that a resumer could not save, as when another program's webhook
 * fails each write of a report. The resumer can so go on without Kubernetes, and does not take a
 * user's later pause for the one that it has seen end. This module does no I/O. */
#ifndef TD_AUTOPAUSE_UNSAVED_H
#define TD_AUTOPAUSE_UNSAVED_H

#include "reports/pause_store.h"

/* The struct starts zeroed. */
struct td_unsaved {
	/* By a report's name: its stored record, the unsaved one, and when a save first failed. */
	json_t *reports;
};

void td_unsaved_done(struct td_unsaved *unsaved);

/* Remembers the store's record. */
void td_unsaved_keep(struct td_unsaved *unsaved, const struct td_pause_store *store,
		     int64_t now_ms);

/* Puts the remembered record into a store that has just loaded its report, unless any daemon has
 * saved one since. Returns when the first save failed, or 0 if there is no such record. */
int64_t td_unsaved_restore(struct td_unsaved *unsaved, struct td_pause_store *store);

void td_unsaved_forget(struct td_unsaved *unsaved, const char *report);

#endif
