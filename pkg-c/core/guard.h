/* Watches the changefeeds for which a drain waits (steps.h), and orders the stops of the pods.
 *
 * A pod whose maintainer has unfinished moves does not stop before a draining or terminating pod of
 * higher precedence. All pods use the same order, so no two wait for each other. If both pods lag,
 * the sidecars can blame the wrong pod for a blocked sink, and the pods then stop in the wrong
 * order. While the pods cannot be listed, each may terminate. */
#ifndef TD_CORE_GUARD_H
#define TD_CORE_GUARD_H

#include "core/core_state.h"

/* Schedules the reads that end the waits for changefeeds, and those for the order of the pods. */
void td_guard_run(struct td_core *core);

/* Schedules the reads that end a wait for the sinks. */
void td_guard_watch_sinks(struct td_core *core);

/* Copies the pod that must stop first into a new list that lacks a coordinator. Such a list
 * is empty, and so would hide that pod. */
void td_guard_carry_over(const struct td_core *core, struct td_peers *peers);

/* Records the order of the pods in a new list of the captures. */
void td_guard_observe_peers(struct td_core *core);

/* True if a pod must stop first, or the captures have yet to show that none must. */
bool td_guard_forbids_stop(const struct td_core *core);

/* True if another pod is terminating, and the order may make it wait for the local pod. */
bool td_guard_may_block_peer(const struct td_core *core);

/* Records the end of a TD_REQUEST_INVENTORY. */
void td_guard_observe_holds(struct td_core *core, bool shows_hold);

/* Returns the pod that must stop before this terminating pod may stop with its work, or NULL. */
const char *td_core_pod_to_outlast(const struct td_core *core);

/* True if a request's drain waits only for sinks that work and lag, and the pause of a terminating
 * pod would end that wait. The controller may then leave the pod to its hook. */
bool td_core_pause_would_end_wait(const struct td_core *core);

/* True if the guard needs the metrics of the other captures that drain, or are about to stop. */
bool td_core_needs_peer_health(const struct td_core *core);

#endif
