/* Decides whether the ResourceQuotas have room for a pod's replacement. A dry run cannot answer
 * that, because the quotas still count the old pod. This module does no I/O.
 *
 * old_pod is NULL if the new pod is an addition, and replaces no running pod. */
#ifndef TD_CONTROLLER_QUOTA_H
#define TD_CONTROLLER_QUOTA_H

#include <jansson.h>
#include <stdint.h>

/* True if error_text is the API server's "exceeded quota" error. */
bool td_quota_is_exceeded(const char *error_text);

/* True if error_text is the API server's "exceeded quota" error, and deleting old_pod would free
 * enough of that quota for the new pod. False if the text is malformed or truncated. */
bool td_quota_fits_after_delete(const char *error_text, const json_t *old_pod);

/* True if the pod is terminating, and quotas still count it. They stop counting a pod that is
 * stuck, as on a lost node, one grace period after its deletionTimestamp. */
bool td_quota_is_about_to_free(const json_t *pod, int64_t wall_ms);

/* Returns the name of a resource whose quota the new pod would exceed even after the old pod is
 * deleted, or NULL if the pod fits. This function is needed because the API server's error names
 * only one of the exceeded quotas. */
const char *td_quota_exceeded_resource(const json_t *quota, const json_t *old_pod,
				       const json_t *new_pod);

#endif
