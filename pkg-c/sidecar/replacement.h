/* Tells a pod that replaces its namesake from a pod that a later scale-out has added. This module
 * does no I/O.
 *
 * Only a replacement waits for the lag that has arisen since its predecessor's deletion. An added
 * pod is meant to work that lag off, and an OrderedReady StatefulSet adds no further pod while it
 * waits. The pod's creation decides, so the time for which it is Pending does not count.
 *
 * Nothing records when the predecessor's pod was gone, so that time is estimated from its report.
 * A scale-out before the estimate passes for a replacement. A replacement that is created after it,
 * as when a quota or a finalizer holds it back, passes for a scale-out. */
#ifndef TD_SIDECAR_REPLACEMENT_H
#define TD_SIDECAR_REPLACEMENT_H

#include "api/drainrequest.h"
#include "api/pod.h"

/* True if the pod was created soon enough to be the replacement of the report's pod, or if a time
 * that would show otherwise is missing. */
bool td_is_created_as_replacement(const struct td_pod *pod, const struct td_drainrequest *report);

#endif
