/* Tests whether a drain would work with the release's values, and keeps the result current as the
 * condition Drainable. The controller has the same options and Secrets as a new sidecar, so it
 * meets that sidecar's errors before a pod is replaced.
 *
 * A dry run moves nothing, and sends no request to the API server. previewer.h has the dry runs
 * that users see as DrainRequests, which count the work of pods without a sidecar. */
#ifndef TD_CONTROLLER_DRY_RUN_H
#define TD_CONTROLLER_DRY_RUN_H

#include "controller/plan/snapshot.h"
#include "controller/queue/queue.h"

struct td_dry_run;

/* The dry run queues a reconcile after each result. */
struct td_dry_run *td_dry_run_new(struct td_queue *queue);

struct td_dry_run_scope {
	/* The pod whose TiCDC is tested, or NULL if no pod is healthy. */
	const struct td_pod_snapshot *pod;
	/* A hash of the SidecarTemplate's spec and of the pods' state. When it or a Secret
	 * changes, the dry run is repeated. */
	uint64_t key;
};

/* Returns the pod to test, or NULL. `subject` is the pod that the rollout updates next. */
const struct td_pod_snapshot *td_dry_run_choose_pod(const struct td_snapshot *snapshot,
						    const struct td_pod_snapshot *subject);

/* Starts a dry run if one is due. */
void td_dry_run_start_or_wake(struct td_dry_run *run, const struct td_dry_run_scope *scope,
			      struct td_clock *clock);

/* Lets the condition say what follows from a version in which no drain is safe, unless
 * unsafe_version is NULL. A dry run sees only one pod, so that version comes from the survey of all
 * pods. */
void td_dry_run_note_version(struct td_dry_run *run, const char *unsafe_version);

/* Returns the condition Drainable from the last dry runs, or NULL if none has ended. */
const struct td_condition *td_dry_run_condition(const struct td_dry_run *run);

/* Returns why the last dry runs could not use TiCDC, or NULL. */
const char *td_dry_run_failure(const struct td_dry_run *run);

/* Returns the family of TiCDC that the last successful dry run has found. */
enum td_family td_dry_run_family(const struct td_dry_run *run);

/* True if the condition says that TiCDC's version is not drained. */
bool td_dry_run_is_undrainable(const struct td_dry_run *run);

/* Returns a False condition if a new sidecar would lack a Secret that it needs, or NULL. */
const struct td_condition *td_dry_run_missing_secret(const struct td_dry_run *run,
						     const struct td_dry_run_scope *scope);

/* True if a dry run for this scope has yet to end. */
bool td_dry_run_is_pending(const struct td_dry_run *run, const struct td_dry_run_scope *scope);

#endif
