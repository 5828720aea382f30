/* What a user's DrainRequest with restartAfterSeconds allows, and what it demands.
 *
 *  - The controller evicts the pod only for the process that the request has drained, and only once.
 *  - It does so no sooner than asked, unless the pod is in the way of replication, a terminating pod or a rollout just then.
 *  - It waits until the last replacement pod has been Ready, unless replication or a terminating pod cannot wait.
 *  - It does not leave the pod drained, outside the gaps that the manual lists.
 *  - It never deletes the request, which says in the end that its pod is gone.
 *  - While the pod is kept, the SidecarTemplate is Ready, and no Warning names the pod. */
#ifndef TD_WORLD_JUDGES_RESTARTS_H
#define TD_WORLD_JUDGES_RESTARTS_H

#include "../world.h"

/* True if a user wants the pod restarted, and TiCDC has drained its present process for that, or has begun to. */
bool is_restart_wanted(const struct pod *pod);
/* True if the pod's request is open, and its hold is not over. */
bool is_kept_as_asked(const struct pod *pod);
/* True if the pod's sidecar may take it for kept. It counts the hold from its own proof. */
bool may_seem_kept(const struct pod *pod);
/* True if the controller may have missed the wish, because it was away when the request went. */
bool is_in_listed_gap(const struct pod *pod);
int count_restarts(void);

void restarts_note_request(const json_t *before, const json_t *after, const struct api_request *cause);
void restarts_note_truth(void);
void judge_restarts_step(void);
void judge_restart(const struct pod *pod); /* the eviction of a pod whose restart is wanted */
void judge_unwanted_replacement(const struct pod *pod, const char *what);
void judge_restarts_end(void);

#endif
