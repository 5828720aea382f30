/* When is a capture proven empty? For coordinator/ alone.
 *
 * By a fresh empty read of its own process, and then a 0 from TiCDC that was asked for after it.
 * Each alone has been wrong: TiCDC says 0 for work that it does not count (docs/ticdc.md), and a
 * process that is empty may be given new work as long as TiCDC does not think of it as drained. */
#ifndef TD_COORDINATOR_PROOF_H
#define TD_COORDINATOR_PROOF_H

#include "coordinator/core.h"

/* My process has just said what it holds. */
void td_proof_add_sample(struct td_core *core, const struct td_work_counts *counts);

/* What was read before says nothing about now. */
void td_proof_reset(struct td_core *core);

/* Every read for 15 s was empty. That is enough without TiCDC's 0, which may never come: it may
 * count a changefeed for ever that waits for a retry and holds nothing anywhere. */
bool td_proof_by_duration(const struct td_core *core);

/* Asks for what is missing; true when nothing is: then it has been made. */
bool td_proof_is_complete(struct td_core *core);

#endif
