/* Adds observations to a changefeed's history (core/changefeed.h), from which core/risks.c judges
 * its rows. This module does no I/O. */
#ifndef TD_HEALTH_HISTORY_H
#define TD_HEALTH_HISTORY_H

#include "core/changefeed.h"
#include "health/checkpoints.h"

/* Records a list that shows the changefeed running. `tso` is the sample's exact checkpoint. */
void td_history_add_listed(struct td_changefeed_history *history,
			   const struct td_drain_history *drain, struct td_sample sample,
			   uint64_t tso);

/* Records a list that does not show it running. */
void td_history_add_unlisted(struct td_changefeed_history *history,
			     const struct td_drain_history *drain);

/* Records the checkpoint of the changefeed's tables on the drained capture. */
void td_history_add_own(struct td_changefeed_history *history, const struct td_drain_history *drain,
			struct td_sample sample);

/* Records what a list of the captures shows of the other pods' drains. */
void td_history_add_captures(struct td_drain_history *drain, int64_t other_drain_wall_ms,
			     bool has_broken_drain);

/* Records that a read which began then has compared all of the changefeed's tables, and shown no
 * jump. Only that proves that a changefeed which seemed to catch up before the drain did so. */
void td_history_add_comparison(struct td_changefeed_history *history, int64_t began_ms);

#endif
