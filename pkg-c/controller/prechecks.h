/* What only the API server can say: who owns the pods, whether a replacement would be admitted and
 * get the right sidecar, and whether a budget allows an eviction. No request has any effect.
 *
 * Each check has one result, which is valid for one key and for some time (check_schedule.h). A
 * result for another generation, pod or set of pods is never reported. */
#ifndef TD_CONTROLLER_PRECHECKS_H
#define TD_CONTROLLER_PRECHECKS_H

#include "controller/conditions.h"
#include "controller/queue.h"
#include "controller/snapshot.h"

struct td_prechecks;

/* token_file: the sidecars' own token. "": it is not mounted. All arguments are borrowed. */
struct td_prechecks *td_prechecks_new(struct td_queue *queue, const struct td_informer *templates,
				      const char *token_file);
struct td_prechecks *td_prechecks_free(struct td_prechecks *prechecks);

/* A reconcile calls td_prechecks_set_template(), td_prechecks_report() and td_prechecks_run(), in
 * this order. */

struct td_owners {
	/* True if the workloads were listed since the last pod came or went. */
	bool is_current;
	struct td_workloads summary;
};

/* pod_set_key: a key of the pods that exist, and of which are terminating. */
struct td_owners td_prechecks_set_template(struct td_prechecks *prechecks,
					   const struct td_kube_object *template,
					   uint64_t pod_set_key, int64_t now_ms);

struct td_prechecks_subject {
	/* NULL: there is no pod. */
	const struct td_pod_snapshot *pod;
	/* True if the owner would create a pod without any being deleted first. */
	bool pod_is_missing;
	/* A budget's response depends on the number of Ready pods. */
	size_t ready_pods;
	/* The input of PodsFound. Its members cache, filter and pod are filled in here. */
	struct td_pods_found_input pods_found;
};

/* The conditions in *ret are borrowed until the next call. */
void td_prechecks_report(struct td_prechecks *prechecks, const struct td_prechecks_subject *subject,
			 int64_t now_ms, struct td_check_snapshot *ret);

/* The latest conditions of this generation, also those that are being checked again. */
const struct td_condition *td_prechecks_conditions(const struct td_prechecks *prechecks);

/* Sends the requests that are due. needs_pod_list: the pods must be listed and compared with the
 * watch now, whatever the pace. */
void td_prechecks_run(struct td_prechecks *prechecks, enum td_pace pace, bool needs_pod_list,
		      struct td_clock *clock);

/* An action has ended. No result from before counts as fresh. */
void td_prechecks_action_ended(struct td_prechecks *prechecks, int64_t now_ms);

#endif
