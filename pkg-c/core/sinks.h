/* Tells whether a changefeed's sink keeps up. This is the one test by which a drain or a stop may
 * begin (needs.c): the changefeed has replicated past the moment of the request or the deletion,
 * and its sink is under TD_LAG_MS behind. A young hang fails the first part, and a backlog the
 * second.
 *
 * The "sink's lag" is the part of the lag that neither TiKV nor a clock explains. They explain
 * only a lag of the resolved time (health/tikv_holds.h), and only while that advances, because a
 * hold hides whether the sink works. */
#ifndef TD_CORE_SINKS_H
#define TD_CORE_SINKS_H

#include "core/changefeed.h"

/* Returns the sink's lag in the last list. The changefeed must be in that list. */
int64_t td_sink_lag_ms(struct td_changefeed_facts facts);

/* True if that lag is TD_LAG_MS or more, or may be because the resolved time has just stopped.
 * A sink that flushes rarely is judged by its last flush until the next is due, because two such
 * sinks would otherwise never pass together. */
bool td_sink_is_slow(struct td_changefeed_facts facts);

/* True if the last list shows that the changefeed has replicated past the drain's moment. */
bool td_sink_has_passed_moment(struct td_changefeed_facts facts);

#endif
