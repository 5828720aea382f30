/* What a look at all captures means for mine: who could take its work, and who is in its way. */
#ifndef TD_DRAIN_PEERS_H
#define TD_DRAIN_PEERS_H

#include "coordinator/core.h"
#include "moves/planner.h"
#include "api/context.h"
#include "ticdc/captures.h"

/* capture: mine; "" when not known. ret_nodes: starts with room for count; Alive are then those
 * that may get work, mine too. False: there was no answer. That nobody coordinates TiCDC is one. */
bool td_peers_summarize(const struct td_context *context, const char *capture,
			const struct td_probed_capture *probed, size_t count,
			const struct td_error *err, struct td_nodes *ret_nodes,
			struct td_peers *ret);

/* Updates started, the sorted uids of the existing pods whose capture has ever responded. */
void td_peers_note_started(const struct td_context *context, const struct td_probed_capture *probed,
			   size_t count, struct td_strv *started);

#endif
