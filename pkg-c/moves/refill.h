/* Gives a new pod's capture its share of each changefeed's tables: the "refill".
 *
 * Without a drain, TiCDC's balancers do that within 5 s, and send maintainers only later. But a
 * drain pauses the balance of tables for two minutes, and a maintainer that moves forgets that
 * pause. So tables would follow each maintainer that returns, which can cost a new table its first
 * rows (core/tables_first.h).
 *
 * A table that cannot close must not move. So a changefeed is refilled only if its checkpoint
 * advances, and does not lag. Nothing moves while a pod terminates or is
 * drained. That drain fills this capture anyway, and must find no unfinished moves.
 *
 * Nothing waits for the refill, and a request that fails is not repeated. */
#ifndef TD_MOVES_REFILL_H
#define TD_MOVES_REFILL_H

#include "api/context.h"

struct td_refill;

/* Begins to refill the local capture of the new architecture. Returns NULL unless a drain has
 * lately paused the balancers. The result lives as long as the process. */
struct td_refill *td_refill_start(const struct td_context *context, const char *capture);

#endif
