/* Finds the open pauses of a record that cannot wait until their resume is due: TiCDC has lost the
 * checkpoint, or the changefeed runs again. That takes only a list of the changefeeds, and no
 * metrics, so a resumer can look every few seconds. */
#ifndef TD_AUTOPAUSE_URGENT_PAUSES_H
#define TD_AUTOPAUSE_URGENT_PAUSES_H

#include "pause/record.h"
#include "view/view.h"

/* To initialize the struct, set the first three members, and zero the rest. */
struct td_urgent_pauses {
	const struct td_context *context;
	/* Runs from the event loop when a search has ended. */
	void (*done)(void *userdata);
	void *userdata;
	struct td_relay relay;
	struct td_reader list;
	struct td_pause_record *record;
	/* How many such pauses the last search has found. It is 0 if the list has failed. */
	size_t count;
	/* How many of them were listed as running. Those come last. */
	size_t running_count;
	/* When the last list arrived that did not fail, or 0. */
	int64_t listed_ms;
};

/* Begins a search, which moves such pauses to the front of the record. The record must stay until
 * `done` has run. */
void td_urgent_pauses_find(struct td_urgent_pauses *search, struct td_pause_record *record);

/* True if the last search has listed the changefeed at this position of the record as running. */
bool td_urgent_pauses_has_run(const struct td_urgent_pauses *search, size_t index);

#endif
