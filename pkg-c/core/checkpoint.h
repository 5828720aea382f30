/* The history of one checkpoint, and whether it lags, stands still or has stalled (lag.h). Only
 * lists count as evidence, never the time that passes without them. health/checkpoints.h follows
 * the lists. */
#ifndef TD_CORE_CHECKPOINT_H
#define TD_CORE_CHECKPOINT_H

#include "core/lag.h"

#include <stdint.h>

struct td_checkpoint {
	/* The changefeed, as "keyspace/name". It is NULL in a record that has the name itself. */
	char *name;
	int64_t value_wall_ms;
	/* When the last list with this checkpoint was requested. */
	int64_t listed_ms;
	int64_t listed_wall_ms;
	/* The time of the first list that showed this value, or that followed a gap. */
	int64_t seen_ms;
	/* A lower bound for when the checkpoint last advanced: the time of the last list that still
	 * showed the old value. TD_NEVER_MS if no advance has been seen. */
	int64_t advanced_after_ms;
	int64_t advanced_after_wall_ms;
	/* The size of the last advance if the checkpoint stood still before it, or else 0. A sink
	 * that flushes once a minute has steps of a minute. */
	int64_t step_ms;
	/* The time of the last list before the changefeed appeared, or TD_NEVER_MS if the first
	 * list had it. */
	int64_t absent_wall_ms;
	/* The last list during which a terminating pod waited for a hold of the changefeed, or
	 * TD_NEVER_MS. The hold explains all up to then, so the questions below count from there.
	 */
	int64_t waited_ms;
	/* By how much the lag exceeds its lowest value in these lists, or since that wait. */
	int64_t added_lag_ms;
	/* True if the changefeed does not run, as after a failure. */
	bool lacks_sink;
};

/* A TSO (TiDB's timestamp) is a time in milliseconds, followed by a counter of 18 bits. */
#define TD_TSO_LOGICAL_BITS 18
#define TD_TSO_PER_MS ((double)(1 << TD_TSO_LOGICAL_BITS))

/* Returns the last TSO before a checkpoint from a capture's metrics. The metric is a floating-point
 * number, which can round the last TSO of a millisecond up to the next. */
static inline uint64_t td_tso_before(int64_t own_wall_ms)
{
	return ((uint64_t)own_wall_ms << TD_TSO_LOGICAL_BITS) - 1;
}

/* Returns the earlier of two TSOs, of which 0 is none. */
static inline uint64_t td_tso_earlier(uint64_t a, uint64_t b)
{
	return a && (a < b || !b) ? a : b;
}

/* Returns the lag in the last list. */
int64_t td_checkpoint_lag_ms(const struct td_checkpoint *checkpoint);

/* Returns for how long the lists have shown the checkpoint standing still. */
int64_t td_checkpoint_still_ms(const struct td_checkpoint *checkpoint);

/* True if they have shown that for span_ms. */
bool td_checkpoint_is_still_for(const struct td_checkpoint *checkpoint, int64_t span_ms);

/* True if the checkpoint has advanced by TD_STILL_MS or more in one step, within TD_STALL_MS. */
bool td_checkpoint_has_long_steps(const struct td_checkpoint *checkpoint);

/* True unless the lists rule out that the checkpoint has stood still for TD_STILL_MS. So this needs
 * no wait, and is true of any checkpoint that lags in the first list. An advance by a long step
 * rules it out for TD_STALL_MS, because two sinks that write once a minute, at different times,
 * would otherwise never pass together. */
bool td_checkpoint_may_be_still(const struct td_checkpoint *checkpoint);

/* True if the checkpoint lags, and is the same in two lists that are TD_SECOND_LIST_MS apart. Its
 * lag alone could be steady, or come from a wrong clock.
 *
 * This is the quickest evidence, so it is also true of a sink that flushes rarely. Only the classic
 * architecture acts on it, because a stop loses no rows there, and may be the cure. */
bool td_checkpoint_lags_and_is_still(const struct td_checkpoint *checkpoint);

/* True if the checkpoint is older than wall_ms, and no later list has seen it advance. A drain that
 * began at that time has then not stopped it. */
bool td_checkpoint_is_still_since(const struct td_checkpoint *checkpoint, int64_t wall_ms);

/* True if the checkpoint has stalled. The lists need to show only TD_STILL_MS of that time, if its
 * lag shows the remainder. */
bool td_checkpoint_is_stalled(const struct td_checkpoint *checkpoint);

/* True if the changefeed has replicated at wall_ms or later. A changefeed that lags is recognized
 * only if the lists have shown it advance. */
bool td_checkpoint_replicated_since(const struct td_checkpoint *checkpoint, int64_t wall_ms);

#endif
