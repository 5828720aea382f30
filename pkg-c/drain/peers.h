/* Combines TiCDC's list of captures with the pod cache. The result says which other captures can
 * take over the local capture's work. It also says which captures must be drained first, because
 * TiCDC drains one capture at a time. */
#ifndef TD_DRAIN_PEERS_H
#define TD_DRAIN_PEERS_H

#include "drain/live_pods.h"
#include "moves/node_manager.h"
#include "api/context.h"
#include "ticdc/captures.h"

/* Counts the other captures that can take work now or later, and stores the result in *ret. The
 * inputs `probed`, `count` and `err` come from fetching the captures. `capture` is the local
 * capture's ID, or "" if it is not known.
 *
 * Unless the cache of the pods is current, any pod may have begun to terminate unseen. If it is
 * unchecked, a capture can take work although the cache says that its pod stops first. It may be
 * the replacement of that pod.
 *
 * ret_nodes receives the captures that are not down, and must have room for `count` entries. This
 * includes draining captures, so give work only to those with the liveness TD_ALIVE.
 *
 * Returns false if `err` says that the list could not be fetched. The error "TiCDC has no
 * coordinator" does not count as a failure. */
bool td_peers_summarize(const struct td_context *context, const char *capture,
			const struct td_probed_capture *probed, size_t count,
			const struct td_error *err, enum td_pod_cache pod_cache,
			struct td_nodes *ret_nodes, struct td_peers *ret);

/* Updates *started, the set of TiCDC processes that have completed their start. Adds the processes
 * that TiCDC lists according to `probed`, and drops those that no longer exist. */
void td_peers_note_started(const struct td_context *context, const struct td_probed_capture *probed,
			   size_t count, struct td_strv *started);

/* True if nothing shows that the pod's TiCDC has completed its start, or has ended. A TiCDC that
 * has ended is not worth waiting for: the kubelet's restart backoff can take five minutes. */
bool td_peers_may_be_starting(const struct td_strv *started, const struct td_kube_object *pod);

/* True if a capture has gone amid its drain between two lists, and its sidecar has not chosen that
 * stop. It may be down, or TiCDC may list it no longer, as after the loss of its node. */
bool td_peers_show_broken_drain(const struct td_context *context, const struct td_nodes *before,
				const struct td_nodes *after);

/* Returns the name of a new pod (see td_peers.new_pod), or "" if there is none. */
const char *td_peers_find_new_pod(const struct td_context *context, const struct td_strv *started);

#endif
