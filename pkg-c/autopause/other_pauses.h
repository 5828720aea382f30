/* Reads which changefeeds have an open pause in any report of the cluster. The cache of the reports
 * keeps no names. */
#ifndef TD_AUTOPAUSE_OTHER_PAUSES_H
#define TD_AUTOPAUSE_OTHER_PAUSES_H

#include "reports/pause_store.h"

/* To initialize the struct, set the first three members, and zero the rest. */
struct td_other_pauses {
	const struct td_context *context;
	/* Runs when all reports have been read, which may be within td_other_pauses_read(). */
	void (*done)(void *userdata);
	void *userdata;

	struct td_pause_store store;
	/* The changefeeds, as the keys of an object. */
	json_t *names;
};

/* A report that cannot be read counts as one without pauses. */
void td_other_pauses_read(struct td_other_pauses *pauses);

bool td_other_pauses_contain(const struct td_other_pauses *pauses, const char *changefeed);

/* Cancels the read, and frees its result. */
void td_other_pauses_done(struct td_other_pauses *pauses);

#endif
