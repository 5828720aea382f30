/* What the two policies of charts/ticdc-drain/cluster/policies.yaml make of a pod, for API servers that know no such policies. That file is the
 * definition: a change there needs the same change here, and tests/cluster/alike.py compares them. Pure. */
#ifndef TD_WEBHOOK_MUTATE_H
#define TD_WEBHOOK_MUTATE_H

#include <jansson.h>
#include <stdbool.h>

/* What a new pod is to get: the spec of the first of these SidecarTemplates that is for it. NULL: none is. is_dry_run: the API server is only
 * asked for the pod, and makes none. */
const json_t *td_injection_find(const json_t *templates, const json_t *pod, bool is_dry_run);

/* The pod gets it. name: what it will be called; "": not known yet. */
void td_injection_add(json_t *pod, const json_t *text, bool is_dry_run, const char *namespace_, const char *name);

/* Somebody writes a pod anew, as it was before the sidecar came. Hooks and grace period are fixed in a pod: it keeps those that it has. False:
 * it has no sidecar of ours. */
bool td_injection_keep(json_t *pod, const json_t *old);

#endif
