/* The times of a drain that other folders depend on, too. timing.h has the rest, and the relations
 * between them. Each comment begins with the states in which its time applies. */
#ifndef TD_CORE_SHARED_TIMING_H
#define TD_CORE_SHARED_TIMING_H

#include "core/lag.h"

#include <stddef.h>
#include <stdint.h>

/* Any state of a drain: how long to wait for TiCDC to elect a coordinator, which takes up to 15 s.
 */
#define TD_ELECTION_MS 20000
/* Any state of a drain: another capture is unresponsive if it does not respond within this time. */
#define TD_PROBE_MS 1800
/* Any state of a terminating pod: the captures get this long to respond to its inventory
 * (health/inventory.h). With many tables, the first byte of their metrics can take 11 s. */
#define TD_INVENTORY_MS 12000
/* Proving: how long an emptied, terminating pod waits for the checkpoints to pass its last move. By
 * then, a held checkpoint lags, unless the lists fail or the node's clock is behind. */
#define TD_YOUNG_HOLD_MS (TD_LAG_MS + 1000)
/* Asking: the moves of tables_first.h get this long to make progress, or to succeed if tables are
 * being created. A new table counts for that long, too. */
#define TD_TABLES_FIRST_MS 10000
/* Moving, TimedOut: a drain makes no progress if no work has left for this long. */
#define TD_NO_PROGRESS_MS 60000
/* Moving: work of a stalled or paused changefeed gets this long to leave. */
#define TD_LEAVE_MS 20000
/* MovingOwnership, Moving: a checkpoint that advances differs between two lists that are this far
 * apart, because TiKV advances it every second. */
#define TD_SECOND_LIST_MS 1500
/* Any state of a drain: a sick, terminating pod is released, and its TiCDC ends, within this time.
 */
#define TD_SICK_POD_STOPS_MS 120000
/* Any state of a terminating pod: how long a sidecar with a fault waits for a drain to begin. A
 * helper begins within 30 s, and with the last report the stop is held for under a minute. */
#define TD_FAULTY_HOLD_MS 45000
/* Drained, terminal states: the poll interval for a terminating pod, which may stop at any moment.
 */
#define TD_TERMINATING_POLL_MS 3000
/* Drained: this long after an election, the new coordinator has got the repeated drain request. */
#define TD_DRAIN_REPEATED_MS 13000

/* The times of a pause (pause/steps.h), in any state. */

/* A coordinator that resigns responds for less than this time. Within it, a coordinator also
 * replaces a closing maintainer that it has lost, and the last such maintainer goes. */
#define TD_PAUSE_QUIET_MS 3000
/* The other daemons get this long to see a record. */
#define TD_PAUSE_SEEN_MS 1000
#define TD_PAUSE_NOTICE_MS (TD_PAUSE_SEEN_MS + TD_PAUSE_QUIET_MS)
/* A drain waits at most this long for its pauses, and requests none of them later. An election
 * waits until they have closed. */
#define TD_PAUSE_WAIT_MS 30000
/* A pause finishes within this time, because a hung COMMIT fails after two minutes. */
#define TD_PAUSE_CLOSING_MS 150000

/* Returns how much longer a list or a read of the metrics rests while `count` changefeeds are being
 * paused. With 1,000 of them, these reads would otherwise use up the default CPU limit. */
static inline int64_t td_pausing_rest_ms(size_t count)
{
	constexpr size_t FEW_CHANGEFEEDS = 100;
	constexpr size_t MANY_CHANGEFEEDS = 1000;
	constexpr int64_t MS_PER_CHANGEFEED = 3;
	size_t counted = count < MANY_CHANGEFEEDS ? count : MANY_CHANGEFEEDS;

	if (counted <= FEW_CHANGEFEEDS)
		return 0;
	return (int64_t)(counted - FEW_CHANGEFEEDS) * MS_PER_CHANGEFEED;
}

#endif
