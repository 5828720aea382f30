/* Finds the open pauses of a record whose checkpoints TiCDC has lost. That takes only a list of the
 * changefeeds, and no metrics, so a resumer can look every few seconds. */
#ifndef TD_AUTOPAUSE_LOST_CHECKPOINTS_H
#define TD_AUTOPAUSE_LOST_CHECKPOINTS_H

#include "pause/record.h"
#include "view/view.h"

/* To initialize the struct, set the first three members, and zero the rest. */
struct td_lost_checkpoints {
	const struct td_context *context;
	/* Runs from the event loop when a search has ended. */
	void (*done)(void *userdata);
	void *userdata;
	struct td_relay relay;
	struct td_reader list;
	struct td_pause_record *record;
	/* How many such pauses the last search has found. It is 0 if the list has failed. */
	size_t count;
};

/* Begins a search, which moves such pauses to the front of the record. The record must stay until
 * `done` has run. */
void td_lost_checkpoints_find(struct td_lost_checkpoints *search, struct td_pause_record *record);

#endif
