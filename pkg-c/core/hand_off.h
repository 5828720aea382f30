/* Moves the tables off a capture one by one, just before its pod stops (a "hand-off"). This is the
 * fallback if TiCDC has no drain that may be used. The maintainers stay, and fail over.
 *
 * A maintainer's restart loses rows only beside a table that cannot close. So the hand-off comes
 * after the waits and pauses of steps.h, moves only the changefeeds that needs.h finds fit, and
 * does not end beside a table that it has asked to close in vain.
 *
 * No version shortens these waits. TiCDC's #7031 mends only the stale watermark:
 *  - The waits for the sinks, for the pause, for unfinished moves and for a table that does not
 *    close guard against a maintainer's restart amid a move. That loses rows in each version.
 *  - The waits that guard only against the stale watermark are no part of a hand-off: those for the
 *    followers, for a maintainer that has moved, and for the checkpoints after the last move.
 *  - The wait for TiKV guards against both, because a hold hides whether the sink works. */
#ifndef TD_CORE_HAND_OFF_H
#define TD_CORE_HAND_OFF_H

#include "core/core_state.h"

/* Moves the tables off the capture one by one, in a few rounds. The later rounds move the tables
 * that TiCDC's balancer has put back. A coordinator resigns first. */
void td_hand_off_run(struct td_core *core);

/* Records that the moves of a round are being requested. */
void td_hand_off_begin_round(struct td_core *core);

/* Records the response to TD_REQUEST_MOVE. */
void td_hand_off_observe_pass(struct td_core *core, const struct td_response *response);

/* Records a new count of the capture's tables. Call it before the count is stored. */
void td_hand_off_observe_tables(struct td_core *core, uint32_t tables);

/* True while the moves wait for the preStop hook of a terminating pod. */
bool td_hand_off_awaits_hook(const struct td_core *core);

/* True if the hand-off has had all of its time. */
bool td_hand_off_is_out_of_time(const struct td_core *core);

/* True if the sidecar should stop moving tables: no table is left, or more moves would not help.
 * Also true if no preStop hook comes, because the moves help only just before the pod stops. */
bool td_hand_off_is_over(const struct td_core *core);

#endif
