/* The first readiness check of both roles: neither can work before it has listed the pods. */
#ifndef TD_DAEMON_POD_LIST_H
#define TD_DAEMON_POD_LIST_H

#include "core/types.h"
#include "kube/informer.h"

/* True if the pods have never been listed. `into` then receives the cause and the fix.
 * `token_advice` is the fix for a rejected token, which differs by role. */
bool td_pod_list_is_missing(const struct td_informer *pods, const char *token_advice,
			    char into[TD_TEXT_MAX]);

#endif
