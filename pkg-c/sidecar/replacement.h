/* Tells a pod that replaces its namesake from a pod that a later scale-out has added. This module
 * does no I/O.
 *
 * Only a replacement waits for the lag that has arisen since its predecessor's deletion. An added
 * pod is meant to work that lag off, and an OrderedReady StatefulSet adds no further pod while it
 * waits. The pod's creation decides, so the time for which it is Pending does not count.
 *
 * Nothing records when the predecessor's pod was gone. After a drain, that time is estimated from
 * the report, and a later pod passes for a scale-out, even if a quota, a hung exit or an unready
 * pod has delayed it. That is harmless, because a drained pod leaves no lag that lasts so long.
 * After any other stop, each new pod counts as a replacement. */
#ifndef TD_SIDECAR_REPLACEMENT_H
#define TD_SIDECAR_REPLACEMENT_H

#include "api/drainrequest.h"
#include "api/pod.h"

/* True if the pod was created soon enough to be the replacement of the report's pod, or if a time
 * that would show otherwise is missing. reserve_ms is the setting shutdown-reserve-seconds. */
bool td_is_created_as_replacement(const struct td_pod *pod, const struct td_drainrequest *report,
				  int64_t reserve_ms);

#endif
