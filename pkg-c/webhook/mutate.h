/* What the two policies of charts/ticdc-drain/cluster/policies.yaml do to a pod, for API servers
 * that have no such policies. That file is the definition: a change there needs the same change
 * here, and tests/cluster/alike.py compares them.
 *
 * The result depends only on the pod and on the SidecarTemplates, never on earlier requests. A
 * second call changes nothing more. Any JSON is safe as input. */
#ifndef TD_WEBHOOK_MUTATE_H
#define TD_WEBHOOK_MUTATE_H

#include <jansson.h>
#include <stdbool.h>

enum td_mutation {
	TD_MUTATION_NONE,
	TD_MUTATION_KEPT,     /* probes or immutable fields of an injected pod were set */
	TD_MUTATION_LEFT_OUT, /* the sidecar is refused, so the pod got only an annotation */
	TD_MUTATION_INJECTED,
};

struct td_mutate_request {
	const char *namespace_;
	const char *name; /* "" if the API server has yet to generate it */
	bool is_dry_run;
};

/* True if a SidecarTemplate could add the sidecar to this new pod. */
bool td_mutate_needs_templates(const json_t *pod);

/* Changes a new pod in place. templates: the SidecarTemplates of its namespace; may be NULL. */
enum td_mutation td_mutate_create(json_t *pod, const json_t *templates,
				  const struct td_mutate_request *request);

/* Restores the immutable fields that injection has changed, if an update would revert them. */
enum td_mutation td_mutate_update(json_t *pod, const json_t *old);

#endif
