/* Keeps TiCDC's classic architecture from marking two captures as draining.
 *
 * A classic TiCDC does not queue drains. A drain request marks its capture for the rest of the
 * process's life, and the tables of each marked capture go to the emptiest other capture, marked or
 * not. So two marked captures fill each other forever. The rules are:
 *  1. The sidecar requests a drain only if it has just seen that no other capture is marked.
 *  2. Beside the mark of a terminating pod, a drain waits while it has time. Any single move would
 *     pause TiCDC's drain of that pod.
 *  3. Otherwise a terminating pod moves its tables one by one. The other mark keeps TiCDC's
 *     balancer from returning them. A DrainRequest waits instead.
 *  4. If two captures are marked anyway, both move their tables one by one. If that gains nothing,
 *     the most urgent pod stops, so that the others can be drained. */
#ifndef TD_CORE_MARKS_H
#define TD_CORE_MARKS_H

#include "core/core_state.h"

/* True if a classic drain must wait for another mark to end. */
bool td_marks_must_wait(const struct td_core *core);

/* True if the local capture and another are both marked. */
bool td_marks_are_two(const struct td_core *core);

/* True if a drain request might mark a second capture. */
bool td_marks_withhold_drain(const struct td_core *core);

/* Schedules the list of the captures that decides that. */
void td_marks_pursue(struct td_core *core);

/* Copies the known marks, contenders and versions into a new list that lacks an owner. Such a list
 * is empty, but they outlast an election. */
void td_marks_carry_over(const struct td_core *core, struct td_peers *peers);

/* Records the marks in a new list of the captures. */
void td_marks_observe_peers(struct td_core *core);

/* Schedules lists of the captures during a classic drain, to notice other marks. */
void td_marks_watch(struct td_core *core);

/* Records a count of the capture's tables, for td_marks_are_deadlocked(). */
void td_marks_observe_tables(struct td_core *core, uint32_t tables);

/* Returns the interval between two passes of single moves. */
int64_t td_marks_move_interval_ms(const struct td_core *core);

/* True if the terminating pod should stop with its tables, because its capture and another are
 * marked, and single moves have long gained nothing. */
bool td_marks_are_deadlocked(const struct td_core *core);

/* True if the sidecar must move the tables one by one, because another classic capture is marked as
 * draining. */
bool td_core_moves_by_table(const struct td_core *core);

#endif
