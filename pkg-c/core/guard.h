/* Keeps a drain from provoking a loss of rows. needs.c says how TiCDC loses them, and what each
 * changefeed needs against that. The guard carries those needs out, and orders the pods:
 *  1. No drain or hand-off begins while a changefeed needs a wait before it, or before fresh reads
 *     have shown that none does. A drain that TiCDC has begun goes on.
 *  2. A pod whose maintainer has unfinished moves does not stop before a draining or
 *     terminating pod of higher precedence. All pods use the same order, so no two wait for each
 *     other. If both pods lag, the sidecars can blame the wrong pod for a blocked sink, and the
 *     pods then stop in the wrong order. While the pods cannot be listed, each may terminate.
 *  3. A pod that is not draining causes no election beside an unfinished drain. The next
 *     coordinator would forget that drain, and begin a second.
 *  4. A drain, a stop and an election wait for the sinks and for the automatic pause, as
 *     desired.pause_wait says.
 *  5. A terminating pod begins no drain, causes no election and does not stop while a changefeed
 *     needs a wait for TiKV.
 *  6. The tables of the capture's maintainers leave before the drain begins (tables_first.h).
 *  7. No drain is requested beside a version that forbids it (move_race.h). A drain can wait for
 *     long, so its request needs a recent list of the captures. */
#ifndef TD_CORE_GUARD_H
#define TD_CORE_GUARD_H

#include "core/core_state.h"

/* Rule 1: withholds a scheduled request that could begin the drain or the hand-off, or cause an
 * election for the drain, until fresh reads show no risk. Also schedules the requests that the
 * other rules need. */
void td_guard_run(struct td_core *core);

/* Rule 1: schedules the reads from which a dry run learns whether a drain would begin. */
void td_guard_watch_dry_run(struct td_core *core);

/* True while a dry run must wait for those reads, or for a risk that may pass within seconds. */
bool td_guard_delays_dry_run(const struct td_core *core);

/* Rule 2: copies the pod that must stop first into a new list that lacks a coordinator. Such a list
 * is empty, and so would hide that pod. */
void td_guard_carry_over(const struct td_core *core, struct td_peers *peers);

/* Rule 2: records the order of the pods in a new list of the captures. */
void td_guard_observe_peers(struct td_core *core);

/* Rule 2: true if a pod must stop first, or the captures have yet to show that none must. */
bool td_guard_forbids_stop(const struct td_core *core);

/* True if another pod is terminating, and rule 2 may make it wait for the local pod. */
bool td_guard_may_block_peer(const struct td_core *core);

/* Rules 3 to 5. */
bool td_guard_forbids_resignation(const struct td_core *core);

/* Rule 4: returns desired.pause_wait if it concerns this drain, and else TD_PAUSE_WAIT_NONE. */
enum td_pause_wait td_core_pause_wait(const struct td_core *core);

/* Rules 4 and 5: true if the pod must not stop yet, even if it is empty. Its replacement would set
 * off TiCDC's balancers, and the stop of a coordinator is an election. */
bool td_guard_keeps_pod(const struct td_core *core);

/* Rule 5: records the end of a TD_REQUEST_INVENTORY. */
void td_guard_observe_holds(struct td_core *core, bool shows_hold);

/* True if the drain may have to ask TiCDC's coordinator to resign. */
bool td_core_may_need_election(const struct td_core *core);

/* True if the drain must not begin, because TiCDC could lose rows. */
bool td_core_is_guarded(const struct td_core *core);

/* Returns the pod that must stop before this terminating pod may stop with its work, or NULL. */
const char *td_core_pod_to_outlast(const struct td_core *core);

/* True if the guard needs the metrics of the other captures that drain, or are about to stop. */
bool td_core_needs_peer_health(const struct td_core *core);

#endif
