/* Divides TiCDC's connections (connections.h) among the pods that stop and their replacements.
 *
 * The sidecars need not agree on anything for that. The work in a pod's report bounds what that pod
 * may spend, so each sidecar can count what the others may still have open:
 *
 *   a drain's first moves   two passes over the pod's tables. The pod's own TiCDC opens their
 *                           connections, so they count only while the pod exists.
 *   its later moves         one pass.
 *   a hand-off              TD_SHARE_MAX, of which half ends with the pod.
 *   a replacement's fetch   its share of the cluster's tables, and two lists of each changefeed.
 *
 * A drain pauses TiCDC's balancers of tables for two minutes. So it commits the replacements of all
 * pods to a fetch, and must leave room for them. */
#ifndef TD_MOVES_BUDGET_H
#define TD_MOVES_BUDGET_H

#include "view/survey.h"

/* What all pods together may leave open. The rest of TiCDC's 1,000 connections is for the requests
 * in flight, for polling, and for other clients. */
constexpr size_t TD_BUDGET = 740;
/* What one kind of a pod's moves may leave open. No older sidecar spends more. */
constexpr size_t TD_SHARE_MAX = 400;

/* How long the captures have for the metrics that show the cluster's size. */
constexpr int64_t TD_SIZE_MS = 3000;

/* The work of all captures. The struct is zeroed if that is not known. */
struct td_cluster_size {
	size_t captures;
	size_t changefeeds;
	/* A table with a redo log counts twice. */
	size_t tables;
	bool has_redo;
};

/* Finds the size from a survey of the metrics. A silent capture counts like the fullest. Returns
 * false if the survey has failed, or if only one of several captures has responded. */
bool td_cluster_size_find(const struct td_survey *survey, struct td_cluster_size *ret);

/* The stop of the context's pod. */
struct td_budget_demand {
	enum td_family family;
	struct td_cluster_size cluster;
	/* The pod's tables when its stop began. */
	size_t tables;
	/* The tables that must move at once, and their changefeeds: those that leave before their
	 * maintainers, or all in a hand-off. */
	size_t urgent_tables;
	size_t urgent_changefeeds;
};

struct td_budget_shares {
	/* The connections for the tables that leave first, and for all other moves. */
	unsigned first;
	unsigned other;
	/* True if the connections cannot pay for the drain or the hand-off. */
	bool is_lacking;
};

/* These two functions read the other pods' stops from the caches of pods and DrainRequests. */
struct td_budget_shares td_budget_for_stop(const struct td_context *context,
					   const struct td_budget_demand *demand);

/* Returns the connections with which the context's pod may fetch its tables. */
unsigned td_budget_for_fetch(const struct td_context *context, struct td_cluster_size cluster);

#endif
