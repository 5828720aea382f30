/* Whether ResourceQuotas have room for a replacement pod. A quota still counts the old pod during
 * the dry run, so the API server may reject a pod that it will accept after the eviction. This
 * module does no I/O. In both functions, old_pod is NULL if no pod is deleted first. */
#ifndef TD_CONTROLLER_QUOTA_H
#define TD_CONTROLLER_QUOTA_H

#include <jansson.h>
#include <stdbool.h>

/* True if the error is an "exceeded quota", and every resource that it names has room once the old
 * pod is gone. False if the text is malformed or truncated. */
bool td_quota_fits_after_delete(const char *error_text, const json_t *old_pod);

/* Returns the first resource of the quota that has no room for the new pod once the old pod is
 * gone, or NULL if all have room. The API server's error names only one exceeded quota, so the
 * controller checks the other quotas with this function. */
const char *td_quota_exceeded_resource(const json_t *quota, const json_t *old_pod,
				       const json_t *new_pod);

#endif
