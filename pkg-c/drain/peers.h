/* Combines TiCDC's list of captures with the pods: which peers can take the local capture's work,
 * and which hold the drain slot or go first. */
#ifndef TD_DRAIN_PEERS_H
#define TD_DRAIN_PEERS_H

#include "coordinator/core.h"
#include "moves/planner.h"
#include "api/context.h"
#include "ticdc/captures.h"

/* Summarizes a list for the local capture, whose ID may be "". ret_nodes must have room for count
 * nodes. A node in it is Alive only if it may get work. Returns false if the list has failed.
 * TiCDC's response that it has no coordinator is not a failure. */
bool td_peers_summarize(const struct td_context *context, const char *capture,
			const struct td_probed_capture *probed, size_t count,
			const struct td_error *err, struct td_nodes *ret_nodes,
			struct td_peers *ret);

/* Updates started, the sorted uids of the existing pods whose capture has ever responded. */
void td_peers_note_started(const struct td_context *context, const struct td_probed_capture *probed,
			   size_t count, struct td_strv *started);

#endif
