/* A ResourceQuota counts the pod that is to be replaced, too. So the API server refuses the new one to a dry run, although it would take it once
 * the old one is gone. Pure. */
#ifndef TD_CONTROLLER_QUOTA_H
#define TD_CONTROLLER_QUOTA_H

#include <jansson.h>
#include <stdbool.h>

/* Kubernetes's "2", "0.1", "100m", "1Gi", "1e3". NAN: it is none, or text is NULL. */
double td_quantity(const char *text);

/* refusal: the API server's words about the new pod ("... exceeded quota: NAME, requested: limits.cpu=1100m, used: limits.cpu=2, limited:
 * limits.cpu=2"), alone or inside an error's text. True when they are about a quota, and all that they name fits without the old pod. What cannot
 * be read does not fit, nor does a text that was cut. Several quotas: the API server names one at a time. */
bool td_quota_fits_in_place(const char *refusal, const json_t *old_pod);

/* The first resource of a ResourceQuota that has no room for the new pod, even without the old one. NULL: there is room, or the quota has scopes, and
 * may not count these pods. */
const char *td_quota_lacks(const json_t *quota, const json_t *old_pod, const json_t *new_pod);

#endif
