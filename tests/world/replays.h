/* How a changefeed starts after a resume or a replay, as in docs/internals/upstream.md#a-replay-can-start-later. Only
 * lives with traits.models_replays have this.
 *
 * A MySQL sink has a record of the last sync point, and starts no table before it. A replay sets a flag that makes the
 * next start clear that record. A failed start, an election and a plain resume each drop the flag.
 * In TiCDC, the record is a row in tidb_cdc.ddl_ts_v1, which also has a table's last DDL (GetTableRecoveryInfo). A resume
 * with overwrite_checkpoint_ts sets the flag, isNew. That an election and a plain resume drop it follows from the source.
 *
 * Not simulated: DDLs that a replay repeats, and garbage collection. */
#ifndef TD_WORLD_REPLAYS_H
#define TD_WORLD_REPLAYS_H

#include "world.h"

#define TRUE_START "ticdc: a replay started at its TSO"
#define LATE_START "ticdc: a replay started later than its TSO"
#define FAILED_START "ticdc: a start failed in a read-only sink"

struct start {
	bool is_due;	       /* the changefeed was resumed, and no maintainer has started it since */
	bool is_replay_due;    /* the same for a replay, which a pause and a plain resume leave due */
	bool clears_record;    /* the flag */
	bool has_warning;      /* from a failed start until its retry */
	int64_t recorded_ms;   /* the sink's record, as of the last replay. 0 if it was cleared */
	int64_t scanned_ms;    /* the tables write rows from then on */
	bool catches_up;       /* the checkpoint is on its way from a replay's TSO to the present */
	int64_t written_ms;    /* the highest checkpoint before any replay */
	int64_t true_start_ms; /* the TSO of the last replay that has started there, or 0 */
};

struct replay_faults {
	int64_t read_only_until_ms; /* of each changefeed with the sick downstream */
	int64_t scan_ms;	    /* of each start, if it is longer than usual */
	uint64_t safe_point_tso;    /* TiCDC refuses a replay from before it */
	void (*on_replay)(void);    /* is called once, just after TiCDC has stored the next replay */
};

extern struct start starts[FEEDS_MAX];
extern struct replay_faults replay_faults;

void replays_tick(void); /* before each tick of the model */
void replays_note_election(void);
void replays_note_resume(int feed);	      /* also of a replay */
void replays_rewind(int feed, int64_t to_ms); /* follows replays_note_resume */

bool awaits_first_rows(int feed); /* true if the changefeed has yet to start, or scans */
/* Returns how far the changefeed's tables can get in this SLOW_TICK_MS, if they would otherwise reach reached_ms. */
int64_t replay_reach_ms(int feed, int64_t reached_ms);

#endif
