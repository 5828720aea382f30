/* The resourceVersion on which a writer bases its next write of an object.
 *
 * A writer learns about the object from two sources: the responses to its own requests, and an
 * informer's cache, which may lag behind them. The higher version is the newer copy, except after a
 * restore of etcd, which makes versions go backwards. */
#ifndef TD_KUBE_VERSION_H
#define TD_KUBE_VERSION_H

#include "kube/reflector.h"

#include <jansson.h>

/* The struct starts zeroed. */
struct td_known_version {
	/* The version of the newest known copy of the object. */
	char newest[TD_REFLECTOR_VERSION_MAX];
	/* The version that the informer's cache showed last. */
	char cached[TD_REFLECTOR_VERSION_MAX];
};

/* True if `version` is higher than `than`. Kubernetes calls resourceVersions opaque, but this
 * function compares them as decimal numbers. A wrong result only causes a write conflict. */
bool td_version_is_newer(const char *version, const char *than);

/* Makes `version` the newest, whatever was known before. It comes from a response. */
void td_known_version_set(struct td_known_version *known, const char *version);

/* Notes the version in the informer's cache. True if the cached copy has just become the newest. */
bool td_known_version_observe_cache(struct td_known_version *known, const char *version);

/* Makes the API server reject this merge patch unless the object has this resourceVersion. */
void td_patch_require_version(json_t *patch, const char *version);

#endif
