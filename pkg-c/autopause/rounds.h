/* Reads the changefeeds of a batch of pauses, round by round, with as few requests as are safe.
 *
 * A regular list shows which of them run, and since when the others are stopped. Only a
 * changefeed's own read shows when it was created, and whether it has missed its pause. So the
 * caller asks for such a read before each step, and whatever the list leaves in doubt gets one in
 * each round. A few reads are in flight at a time, so that they keep their connections. */
#ifndef TD_AUTOPAUSE_ROUNDS_H
#define TD_AUTOPAUSE_ROUNDS_H

#include "base/clock.h"
#include "pause/record.h"
#include "view/view.h"

constexpr size_t TD_ROUND_READERS = 32;

/* What the rounds have shown of one changefeed. */
struct td_round_entry {
	/* The caller sets this while the changefeed takes part in the rounds. */
	bool is_followed;
	/* Runs while all lists and reads show the state "stopped". */
	struct td_streak stopped;

	/* Only rounds.c uses the members from here on. */
	bool is_being_read;
	/* The hash of the relay of the last own read, and when that ended, or 0 after a failure. */
	uint64_t relay_pod;
	int64_t read_ms;
	/* When the last list arrived, or 0 if that has left the state in doubt. */
	int64_t listed_ms;
};

/* To initialize the struct, set the members up to `userdata`, and zero the rest. Each `index` is a
 * position in the record. */
struct td_rounds {
	const struct td_context *context;
	const struct td_pause_record *record;
	/* True if the caller could take a step with a changefeed whose state the list has shown. */
	bool (*needs_read)(size_t index, void *userdata);
	/* Gets each own read. `stopped` has been updated by then. */
	void (*handle_read)(size_t index, const struct td_reading *reading, void *userdata);
	/* Runs when the round has no further read to begin, and again after each of its last. */
	void (*handle_end)(void *userdata);
	void *userdata;

	struct td_relay relay;
	struct td_round_entry at[TD_PAUSES_MAX];

	/* Only rounds.c uses the members from here on. */
	int64_t began_ms;
	size_t next_index;
	struct td_reader list;
	/* The hash of the relay of the last list. */
	uint64_t list_pod;
	struct td_round_reader {
		struct td_rounds *rounds;
		struct td_reader reader;
		size_t index;
		int64_t demanded_ms;
	} readers[TD_ROUND_READERS];
};

/* Begins a round, or goes on with one that is unfinished. */
void td_rounds_tick(struct td_rounds *rounds);

/* Cancels all requests. The next tick begins a round, in which each changefeed is read. */
void td_rounds_cancel(struct td_rounds *rounds);

#endif
