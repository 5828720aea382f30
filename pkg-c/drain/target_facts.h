/* What a target knows of its pod. Only target.c writes these facts. target_requests.c reads
 * them, and knows nothing else of the target. */
#ifndef TD_DRAIN_TARGET_FACTS_H
#define TD_DRAIN_TARGET_FACTS_H

#include "api/context.h"
#include "api/pod.h"
#include "api/termination.h"

struct td_core;

struct td_target_facts {
	const struct td_context *context;
	/* The state of the running drain, or its last state after it has stopped. */
	const struct td_core *core;
	struct td_termination termination;
	/* The pod as it was last seen. All fields are zero until the pod is first seen. */
	struct td_pod pod;
};

#endif
