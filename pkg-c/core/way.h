/* Chooses the way in which a pod of the new architecture stops. way.c has one ordered table of all
 * that rules out a drain.
 *
 * A drain is safer than a plain stop only together with the pause, the tables that leave first, and
 * the replacement's rebalance. So it does not begin if any of them is lacking. The steps of steps.h
 * work for these protections, and this table says whether they have succeeded. */
#ifndef TD_CORE_WAY_H
#define TD_CORE_WAY_H

#include "core/core_state.h"

enum td_way {
	TD_WAY_DRAIN,
	/* The sidecar moves the tables, and the maintainers fail over (hand_off.h). */
	TD_WAY_HAND_OFF,
	/* All work fails over, as it does without a hook. */
	TD_WAY_PLAIN_STOP,
};

/* Applies the table. A drain that has ended keeps its last result. */
void td_way_choose(struct td_core *core);

enum td_way td_way_of(enum td_way_cause cause);

/* True if the cause belongs to the cluster's setup, so that a dry run can foresee it. */
bool td_way_cause_is_lasting(enum td_way_cause cause);

/* Returns the changefeed that has brought the present cause, or "". */
const char *td_core_way_changefeed(const struct td_core *core);

/* True if the pod's restart may go ahead without a drain, once this cause has ended a request. A
 * sidecar that cannot read TiCDC could not protect that stop either. */
bool td_way_cause_allows_restart(enum td_way_cause cause);

/* True while the way stays open, because a read that it needs has failed for span_ms. */
bool td_way_lacks_reads_for(const struct td_core *core, int64_t span_ms);

/* True if the drain or the dry run has read all that could rule out a drain. */
bool td_way_is_known(const struct td_core *core);

/* True if the way is a plain stop, so that the sidecar must begin no move. */
bool td_way_is_plain(const struct td_core *core);

#endif
