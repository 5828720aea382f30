/* Finds problems in a pod's spec and status that would hinder its drain. It does no I/O. Each
 * function returns true if it finds its problem, and then writes a message with the fix to
 * `into`. */
#ifndef TD_SIDECAR_POD_CHECKS_H
#define TD_SIDECAR_POD_CHECKS_H

#include "core/types.h"

#include <jansson.h>

/* Returns true, with a message in `into`, if TiCDC's container is down. A container that is still
 * starting does not count as down. */
bool td_check_ticdc_container(const json_t *pod, char into[TD_TEXT_MAX]);

/* Checks whether the pod's grace period is too short to leave TiCDC reserve_seconds for its own
 * shutdown after the drain. */
bool td_check_grace_period(const json_t *pod, int64_t reserve_seconds, char into[TD_TEXT_MAX]);

/* True if the pod is on the host network, and its preStop hook sends another pod's name in the HTTP
 * header "Pod". The sidecar would reject that hook. */
bool td_check_hook_pod_name(const json_t *pod, char into[TD_TEXT_MAX]);

#endif
