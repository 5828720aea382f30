/* Lists the TiCDC pods before a drain gives up, because a watch can silently be minutes behind. */
#ifndef TD_DRAIN_LIVE_PODS_H
#define TD_DRAIN_LIVE_PODS_H

#include "api/context.h"

/* How the cache of the pods compares with a list of them. It is unchecked if the list has failed.
 */
enum td_pod_cache { TD_POD_CACHE_CURRENT, TD_POD_CACHE_UNCHECKED, TD_POD_CACHE_BEHIND };

struct td_kube_call *td_live_pods_list(const struct td_context *context, td_kube_done_fn done,
				       void *userdata);

/* Compares the cache with the result of td_live_pods_list(): which pods exist, and which of them
 * are terminating. `list` is NULL if the request has failed. */
enum td_pod_cache td_live_pods_compare(const struct td_informer *pods, const json_t *list);

#endif
