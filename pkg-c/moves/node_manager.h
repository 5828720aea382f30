/* The node manager: which nodes may get work, and which of them has the least. A "node" is a
 * capture, seen as a place for work. drain/peers.c finds the nodes and their liveness. */
#ifndef TD_MOVES_NODE_MANAGER_H
#define TD_MOVES_NODE_MANAGER_H

#include "core/types.h"

#define TD_SCHEDULABLE_MAX 100
/* The load that is assumed for a capture that has not responded. The value is so high that the
 * capture gets work only if no other capture can take it. */
#define TD_UNKNOWN_LOAD (UINT32_MAX / 2)

struct td_node {
	char id[TD_ID_MAX], address[TD_ADDRESS_MAX], version[TD_VERSION_MAX];
	enum td_liveness liveness;
	/* The liveness that the capture itself reported. The sidecar adjusts `liveness` above, for
	 * example to Stopping to keep work off a pod that will stop before the local pod. */
	enum td_liveness reported;
	/* The capture's pod is terminating. */
	bool terminating;
	uint32_t load[TD_WORK_COUNT];
};

/* The captures that TiCDC lists, except those whose process is down. */
struct td_nodes {
	struct td_node *at;
	size_t count;
};

/* Returns the capture with this ID, or NULL. */
const struct td_node *td_node_find(const struct td_node *nodes, size_t count, const char *id);

/* True if node `a` has less work of this kind than node `b`. The ID breaks a tie. */
bool td_node_is_less_loaded(const struct td_node *a, const struct td_node *b,
			    enum td_work_kind work);

/* Copies of the nodes that may get work. A scheduler adds each of its moves to their loads, so that
 * a batch spreads. */
struct td_schedulable {
	struct td_node at[TD_SCHEDULABLE_MAX];
	size_t count;
};

/* Selects the Alive nodes other than `source`. Nodes of terminating pods are selected only if there
 * are no others. */
void td_schedulable_init(struct td_schedulable *schedulable, const struct td_node *nodes,
			 size_t count, const char *source);

/* Returns the node with the least work of this kind. The ID breaks a tie. Requires a node. */
struct td_node *td_schedulable_least_loaded(struct td_schedulable *schedulable,
					    enum td_work_kind work);

/* Adds `by` to the load of the node with this ID, if it is schedulable. */
void td_schedulable_add_load(struct td_schedulable *schedulable, const char *id,
			     enum td_work_kind work, int64_t by);

#endif
