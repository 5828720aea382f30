/* Gives a new pod's capture its share of each changefeed's tables.
 *
 * Without a drain, TiCDC's balancers do that within 5 s, and usually before any maintainer returns.
 * But a drain pauses the balance of tables for two minutes, and a maintainer that moves forgets
 * that pause. So tables would follow each maintainer that returns, which can cost a new table its
 * first rows (core/tables_first.h). This module stands in for the paused balancers, at their pace.
 * No limit and no setting slows it, because a maintainer can return at any moment.
 *
 * A table that cannot close must not move. So a changefeed gets moves only if its checkpoint has
 * just advanced, and it keeps up (core/sinks.h). Nothing moves while a pod terminates or is
 * drained. That drain fills this capture anyway, and must find no unfinished moves. */
#ifndef TD_MOVES_REBALANCE_H
#define TD_MOVES_REBALANCE_H

#include "api/context.h"

struct td_rebalance;

/* Begins the rebalance for the local capture of the new architecture, which has just joined its
 * cluster. Nothing waits for it, and it ends by itself. The result lives as long as the process. */
struct td_rebalance *td_rebalance_start(const struct td_context *context, const char *capture);

#endif
