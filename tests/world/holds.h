/* TiKV holds tables back although their sinks are healthy: for a large transaction's locks, or while a TiKV restarts. A hung
 * puller does the same to all tables of one process, until that process ends or the table leaves it.
 *
 * A held table gets no later resolved timestamp, so its checkpoint stands still, and so does its changefeed's. Holds are
 * independent of the faults of sinks, so a hung sink can hide behind a hold.
 *
 * In classic TiCDC, a held table cannot finish its move. TiCDC's drain begins no batch of that changefeed meanwhile, but
 * single moves of the other tables work.
 *
 * In the new architecture, a held table leaves its pod at once, because its sink is empty. It does not replicate at its
 * destination until the hold ends, so its move stays unfinished.
 *
 * A moved table starts 0.5 to 1.7 s after it has closed, so its origin may be empty by then. Its first status can carry a
 * stale watermark that lacks a held table of its new capture (collectComponentStatusWhenChanged). The checkpoint then jumps
 * up to 9 s past the held table, but never past the moment at which the carrier has closed. That is far more frequent here
 * than in TiCDC, and also hits a held table that has not moved. The table then loses rows if it restarts before the hold
 * ends: by a move, a stop or a pause. A later version sends no such watermark (later_versions.h).
 *
 * Not simulated: eight held tables that stop the other tables of their classic process. */
#ifndef TD_WORLD_HOLDS_H
#define TD_WORLD_HOLDS_H

#include "world.h"

#define JUMP_PAST_HOLD "ticdc: a checkpoint jumped past a held table"
#define HELD_ROWS_LOST "rows: a held table restarted after its missing rows"
#define ONLY_HELD_TABLES_STAYED "hold: a classic pod stopped with only held tables"
#define HEALTHY_TABLES_STAYED "hold: a classic pod stopped with healthy tables beside a hold"

/* ---- holds.c ---- */

/* Holds a table of the changefeed that runs in the pod, wherever it goes later. Returns false if the pod has none. */
bool hold_table_in(const struct pod *pod, int feed, int64_t span_ms);
void hold_all_tables(int64_t span_ms);
void hang_puller(struct pod *pod, int64_t span_ms);
/* Moves a held table of the changefeed to another pod, and lets the checkpoint jump past it. */
void jump_past_held_table(int feed, const struct pod *destination);

void holds_tick(void); /* after each tick of the model */

bool is_table_held(int feed, int number);
bool has_held_table(int feed);
/* True if a table that left the capture has made the checkpoint jump past a table that is still held. */
bool has_provoked_jump(int capture, int feed);
/* True if a hold keeps a classic table from finishing its move. */
bool is_classic_move_held(int feed, int number);
/* The time up to which TiKV has delivered the table's rows, or NEVER if nothing holds the table. */
int64_t held_at_ms(int feed, int number);
int64_t oldest_hold_ms(int feed); /* the earliest such time of the changefeed's tables */

/* ---- log_coordinator.c ---- */

void log_coordinator_step(void);       /* every SLOW_TICK_MS */
struct pod *log_coordinator_pod(void); /* NULL while the office is vacant */
/* True if ticdc_owner_resolved_ts is absent or frozen for good. */
bool is_resolved_metric_broken(void);
/* The changefeed's value of ticdc_owner_resolved_ts, or NEVER if no process exports it. */
int64_t exported_resolved_ms(int feed);

#endif
