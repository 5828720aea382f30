/* Decides when a terminating pod stops waiting because replication has stalled. The clock bounds
 * every such wait, whatever its cause. Two shorter ways serve a restart that may be the cure.
 * endings.c has a row for each. */
#ifndef TD_CORE_STALLS_H
#define TD_CORE_STALLS_H

#include "core/needs.h"

/* Records whether a new list of the captures shows a destination, or a capture that leaves. */
void td_stalls_observe_peers(struct td_core *core);

/* Schedules the lists of checkpoints, for the clock and for the report, and the lists of the
 * captures that may take over. */
void td_stalls_watch(struct td_core *core);

/* True if the pod does not wait for a changefeed that has stood still since before its drain
 * (health/checkpoints.h). That applies to a terminating classic pod: its stop loses no rows, and
 * each second of waiting puts off the restart of a sick pod, to which drains move healthy tables.
 *
 * Such a changefeed lags by 10 s, and its checkpoint has stood still for 1.5 s. A sink that is slow
 * or flushes rarely, a long DDL or a long transaction looks like that too. So can a redo log, which
 * advances every 2 s, if its changefeed lags by 10 s or the node's clock is ahead. A checkpoint
 * that has advanced since the deletion counts only when it is stalled, because the pod's own moves
 * may have stopped it. */
bool td_core_leaves_still_work(const struct td_core *core);

/* True while such a pod puts off its resignation, which stops all checkpoints for a while. Healthy
 * changefeeds must advance first, or they would seem to have stood still since before the drain. */
bool td_core_delays_resignation(const struct td_core *core);

/* True if all work that is left is hopeless (lag.h), and has had its time to
 * leave. This ending has the stored name work_stalled. */
bool td_stalls_block_all_work(const struct td_core *core);

/* True if the capture's own tables have stalled, or the guard withholds its drain for good. Only
 * the new architecture has this ending. */
bool td_stalls_block_tables(const struct td_core *core);

/* Returns the cause of that ending. It stays the same afterwards, whatever the other pods do. */
struct td_finding td_stalls_withholding_finding(const struct td_core *core);

/* The clock: true if a changefeed's lag has grown by TD_STALL_MS while the pod waited.
 * While work keeps leaving, only changefeeds with tables on the capture count. */
bool td_stalls_cost_too_much(const struct td_core *core);

/* Names the changefeeds for the condition ChangefeedStalled: a stalled changefeed that blocks the
 * drain, or those that have led to one of the three endings above. Returns "" if TiCDC has not
 * listed them, and NULL if the condition does not apply. */
const char *td_core_stall(const struct td_core *core);

/* True if the first reads of a terminating pod's checkpoints are still under way in its own TiCDC.
 * They end at the latest with that process, so a report that awaits them delays no stop. */
bool td_core_awaits_checkpoints(const struct td_core *core);

/* True if TiCDC has listed its changefeeds since the drain or the dry run was requested. */
bool td_core_has_listed_changefeeds(const struct td_core *core);

/* True while a classic dry run waits for the lists to show or rule out a stall. In the new
 * architecture, the guard does that. */
bool td_stalls_delay_dry_run(const struct td_core *core);

/* Schedules those lists. */
void td_stalls_watch_dry_run(struct td_core *core);

#endif
