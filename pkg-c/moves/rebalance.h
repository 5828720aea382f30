/* Gives a new pod's capture its share of each changefeed's tables.
 *
 * Without a drain, TiCDC's balancers do that within 5 s, and usually before any maintainer returns.
 * But a drain pauses the balance of tables for two minutes, and a maintainer that moves forgets
 * that pause. So tables would follow each maintainer that returns, which can cost a new table its
 * first rows (core/tables_first.h). This module stands in for the paused balancers, at their pace.
 * No limit and no setting slows it, because a maintainer can return at any moment.
 *
 * A table that cannot close must not move. So a changefeed gets moves only if its checkpoint has
 * just advanced, it keeps up (core/sinks.h), and its sink is no storage. Nothing moves while a pod
 * terminates or is drained, because that pod must find no unfinished moves. So the new pod becomes
 * Ready, and lets a rolling restart go on, only after the first requests. */
#ifndef TD_MOVES_REBALANCE_H
#define TD_MOVES_REBALANCE_H

#include "api/context.h"
#include "health/opening_sinks.h"

struct td_rebalance;

/* True if a recent drain has paused TiCDC's balancers of tables. */
bool td_rebalance_is_needed(const struct td_context *context);

/* Begins the rebalance for the local capture of the new architecture, which has just joined its
 * cluster. A changefeed gets no move while `sinks` includes it. The rebalance ends by itself. The
 * result lives as long as the process, and so must `sinks`. */
struct td_rebalance *td_rebalance_start(const struct td_context *context, const char *capture,
					const struct td_opening_sinks *sinks);

/* True until each changefeed's moves have been requested once. That lasts for at most 5 s after
 * the sinks have opened, and 10 s in all. */
bool td_rebalance_is_beginning(const struct td_rebalance *rebalance);

#endif
