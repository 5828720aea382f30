/* Sends the tables of the capture's maintainers away before TiCDC's drain begins.
 *
 * That drain moves a maintainer first, and then its tables. Such a "follower" can lift the
 * checkpoint over a CREATE TABLE, whose table then lacks its first rows. No earlier read can show
 * that DDL. So the drain is requested only when those tables have closed here. It does not wait for
 * them to start elsewhere, because only their unfinished moves keep TiCDC's balancer from
 * returning them. A closed table that its maintainer has not started is added anew by the next
 * maintainer, at that maintainer's own checkpoint, so it is no follower.
 *
 * needs.c says which tables leave first, and moves/first_plan.h how many at a time. If the moves
 * get nowhere, the way is a plain stop (way.h). Beside new tables, a request waits for a gap. */
#ifndef TD_CORE_TABLES_FIRST_H
#define TD_CORE_TABLES_FIRST_H

#include "core/core_state.h"

/* Records the progress that a new read of the metrics shows. */
void td_tables_first_observe(struct td_core *core);

/* Schedules the moves and their reads. is_due is true if the drain request is due, and all steps
 * before this one are finished (steps.h). */
void td_tables_first_run(struct td_core *core, bool is_due);

/* True while any table would follow its maintainer, and until the moves have had their effect. */
bool td_tables_first_is_unfinished(const struct td_core *core);

/* True if the sidecar may request such moves now. */
bool td_tables_first_wants_moves(const struct td_core *core);

/* True if those moves, or the start of the moved tables elsewhere, are all that the drain waits
 * for. That is part of every healthy drain, so it needs no advice. */
bool td_tables_first_goes_well(const struct td_core *core);

/* True if the drain request waits for tables that the sidecar is sending away. */
bool td_tables_first_is_under_way(const struct td_core *core);

/* True if this terminating pod's tables have not left in their time, and tables are being created.
 */
bool td_tables_first_meet_new_tables(const struct td_core *core);

/* True if tables are left, and their moves have been given up. */
bool td_tables_first_have_failed(const struct td_core *core);

/* True if the sidecar may have requested moves that no read of the metrics has shown yet. */
bool td_tables_first_await_read(const struct td_core *core);

/* True if the sidecar has sent the tables away, so that TiCDC's balancers may return them. */
bool td_tables_first_have_left(const struct td_core *core);

/* True if the moves fail because TiCDC refuses the login. */
bool td_tables_first_lack_login(const struct td_core *core);

#endif
