/* Tells whether a changefeed keeps up. td_sink_judge() is the only answer to that question: the
 * drain asks it about its records, and all others about those of health/lag_watch.h.
 *
 * A changefeed keeps up if its sink is under TD_LAG_MS behind. The "sink's lag" is the part of the
 * lag that neither TiKV nor a clock explains. They explain only a lag of the resolved time
 * (health/tikv_holds.h), and only while that advances, because a hold hides whether the sink works.
 * A sink that flushes rarely is judged by its last flush until the next is due, because two such
 * sinks would otherwise never pass together.
 *
 * A hang is too young to lag for its first seconds. So whoever is about to move or stop anything
 * also needs a fresh advance, such as that past the "moment" of a request or a deletion. */
#ifndef TD_CORE_SINKS_H
#define TD_CORE_SINKS_H

#include "core/changefeed.h"

enum td_sink_verdict {
	/* The changefeed may run, but nothing shows how far it is. */
	TD_SINK_UNKNOWN,
	/* It is paused, removed or failed. One that is only listed so, but whose maintainer runs
	 * and whose tables advance, gets any of the verdicts below. */
	TD_SINK_STOPPED,
	TD_SINK_KEEPS_UP,
	/* It lags, and further reads may yet show that TiKV, a clock or a rare flush explains that.
	 * Each wait and each pause treats it as behind, but it is no reason for an alarm. */
	TD_SINK_MAY_BE_BEHIND,
	TD_SINK_BEHIND,
};

enum td_sink_verdict td_sink_judge(const struct td_known_changefeed *changefeed);

/* True if the changefeed is behind, or may be. */
static inline bool td_sink_is_slow(struct td_changefeed_facts facts)
{
	return td_sink_judge(facts.changefeed) >= TD_SINK_MAY_BE_BEHIND;
}

static inline bool td_sink_is_stopped(const struct td_known_changefeed *changefeed)
{
	return td_sink_judge(changefeed) == TD_SINK_STOPPED;
}

/* Returns the whole lag in the last list, with the part that a slow clock is known to hide. */
static inline int64_t td_listed_lag_ms(const struct td_known_changefeed *changefeed)
{
	return td_checkpoint_lag_ms(&changefeed->listed) + changefeed->clock_behind_ms;
}

/* Returns the sink's lag in the last list. The changefeed must be in that list. */
int64_t td_sink_lag_ms(struct td_changefeed_facts facts);

/* Returns the later of the checkpoints in the last list and in the maintainer's metrics. */
int64_t td_sink_reached_wall_ms(const struct td_known_changefeed *changefeed);

/* True if the last list or the maintainer shows that the changefeed has replicated past the drain's
 * moment. If it is listed as stopped, its tables here must show that. */
bool td_sink_has_passed_moment(struct td_changefeed_facts facts);

#endif
