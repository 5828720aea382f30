/* Records when each pod entered its current state. These times decide, for example, whether the pod
 * is stable or stuck, and whether a failed drain is due for a retry. */
#include "controller/plan/history.h"

#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"
#include "controller/plan/rules.h"
#include "controller/queue/api_error.h"
#include "core/shared_timing.h"
#include "kube/status.h"

#include <stdlib.h>
#include <string.h>

/* A pod is stable once its readiness has not changed for this long. */
#define STABLE_MS 10000
/* A pod counts as flapping after this many changes of its readiness. The count is reset when the
 * pod stays Ready for STABLE_MS. */
#define FLAPPING_CHANGES 6
/* A pod is reported as stuck after it has not been Ready for this long. A healthy new pod can need
 * six minutes: its sidecar waits up to one minute for TiCDC to join the cluster, and up to five
 * minutes for replication to catch up. */
#define STUCK_MS 420000
/* A pod is reported as stuck if it is still terminating this long after its grace period. Likewise,
 * a DrainRequest counts as failed if it is still running this long after its timeout. */
#define OVERTIME_MS 60000

/* After changing a sidecar's image, the controller waits this long for the sidecar to restart. If
 * no restart comes, it assumes that the sidecar was already running that image. */
#define IMAGE_RESTART_MS 60000
/* For this long after an image update, the kubelet may still report errors of the old image. */
#define IMAGE_REPORT_MS 15000
#define IMAGE_UPDATES_MAX 3
#define IMAGE_RETRY_MS 600000

/* A wait for a lag outlasts a gap of this length, in which its request is created again. */
#define LAG_GAP_MS 30000

#define DRAIN_RETRY_FIRST_MS 30000
#define DRAIN_RETRY_MAX_MS 600000
/* From this failure on, a cause that may pass rules the drain out. Each request can move tables in
 * vain, so the controller must not keep asking. */
#define FAILURES_THAT_RULE_OUT 2

/* The status reports a failing update, drain or eviction only after this many failures in a row: 3
 * rejections by the API server (about 3 s), or 6 transient errors (about 25 s). */
#define REFUSALS_THAT_COUNT 3
#define ERRORS_THAT_COUNT 6

void td_history_done(struct td_history *history)
{
	free(history->pods);
	*history = (struct td_history){0};
}

struct td_pod_history *td_history_find(const struct td_history *history, const char *uid)
{
	for (size_t i = 0; i < history->count; i++)
		if (strcmp(history->pods[i].uid, uid) == 0)
			return &history->pods[i];
	return NULL;
}

static bool is_aligned(const struct td_history *history, const struct td_kube_object *const *pods,
		       size_t count)
{
	if (count != history->count)
		return false;
	for (size_t i = 0; i < count; i++)
		if (strcmp(history->pods[i].uid, pods[i]->uid) != 0)
			return false;
	return true;
}

void td_history_align(struct td_history *history, const struct td_kube_object *const *pods,
		      size_t count, int64_t now_ms)
{
	struct td_pod_history *aligned;

	if (is_aligned(history, pods, count))
		return;
	aligned = td_alloc((count + 1) * sizeof(*aligned));
	for (size_t i = 0; i < count; i++) {
		const struct td_pod_history *known = td_history_find(history, pods[i]->uid);

		if (known) {
			aligned[i] = *known;
			continue;
		}
		(void)td_strlcpy_utf8(aligned[i].uid, sizeof(aligned[i].uid), pods[i]->uid);
		aligned[i].ready = td_pod_of(pods[i])->ready;
		aligned[i].ready_since_ms = now_ms;
		aligned[i].ready_changed_wall_ms = td_pod_info_of(pods[i])->ready_changed_wall_ms;
		aligned[i].image_updated_ms = TD_NEVER_MS;
	}
	td_history_done(history);
	*history = (struct td_history){aligned, count};
}

int64_t td_history_last_readiness_change_ms(const struct td_history *history)
{
	int64_t last_ms = TD_NEVER_MS;

	for (size_t i = 0; i < history->count; i++)
		if (history->pods[i].ready_since_ms > last_ms)
			last_ms = history->pods[i].ready_since_ms;
	return last_ms;
}

void td_history_forget_attempts(struct td_history *history)
{
	for (size_t i = 0; i < history->count; i++) {
		struct td_pod_history *pod = &history->pods[i];

		pod->image_updates = 0;
		pod->image_refusal[0] = '\0';
		pod->drain_failures = 0;
		pod->action_failures = 0;
		pod->action_error[0] = '\0';
		pod->preview_pending = (struct td_streak){0};
	}
}

/* ---- the pod's readiness and the sidecar's image ---- */

static void follow_readiness(struct td_pod_history *history, const struct td_pod_info *pod,
			     int64_t now_ms)
{
	if (history->ready && now_ms - history->ready_since_ms >= STABLE_MS)
		history->ready_changes = 0;
	/* Compare the lastTransitionTime of the Ready condition, too. If the pod was briefly not
	 * Ready and the watch missed that, only this timestamp shows it. */
	if (history->ready == pod->pod.ready &&
	    history->ready_changed_wall_ms == pod->ready_changed_wall_ms)
		return;
	history->ready = pod->pod.ready;
	history->ready_changed_wall_ms = pod->ready_changed_wall_ms;
	history->ready_since_ms = now_ms;
	history->ready_changes++;
}

static const char *find_stuck_reason(const struct td_pod_history *history,
				     const struct td_pod_info *pod, struct td_clock *clock)
{
	if (pod->pod.is_node_lost)
		return pod->not_ready_reason;
	if (history->terminating.is_running) {
		bool is_overdue = td_streak_lasts_or_wake(&history->terminating,
							  pod->pod.grace_ms + OVERTIME_MS, clock);

		return is_overdue ? "it is still Terminating after its grace period" : "";
	}
	if (pod->not_ready_reason[0])
		return pod->not_ready_reason;
	if (history->ready_changes >= FLAPPING_CHANGES)
		return "its containers keep restarting";
	if (!history->ready && td_clock_reached_or_wake(clock, history->ready_since_ms + STUCK_MS))
		return "the rollout has waited 7 minutes for it";
	return "";
}

static void follow_image(struct td_pod_history *history, const struct td_pod_info *pod,
			 struct td_clock *clock, struct td_pod_snapshot *ret)
{
	bool awaits_report =
		!pod->pod.ready &&
		!td_clock_reached_or_wake(clock, history->image_updated_ms + IMAGE_REPORT_MS);

	td_streak_update(&history->image_update, pod->image_update_pending, clock->now_ms);
	ret->image_update_pending = awaits_report;
	if (pod->image_update_pending &&
	    !td_streak_lasts_or_wake(&history->image_update, IMAGE_RESTART_MS, clock))
		ret->image_update_pending = true;
	if (history->image_refusal[0] &&
	    td_clock_reached_or_wake(clock, history->image_refused_ms + IMAGE_RETRY_MS))
		history->image_refusal[0] = '\0';
	ret->image_refusal = history->image_refusal;
	if (history->image_updates >= IMAGE_UPDATES_MAX && ret->drift != TD_DRIFT_NONE)
		ret->image_refusal =
			"each time that the controller sets the image, it is overwritten";
}

void td_history_follow_pod(struct td_pod_history *history, const struct td_pod_info *pod,
			   int64_t min_ready_ms, struct td_clock *clock,
			   struct td_pod_snapshot *ret)
{
	bool is_flapping;

	follow_readiness(history, pod, clock->now_ms);
	is_flapping = history->ready_changes >= FLAPPING_CHANGES;
	ret->terminating = pod->pod.deletion_deadline_wall_ms != 0 || history->evicted;
	td_streak_update(&history->terminating, ret->terminating, clock->now_ms);
	ret->ready = history->ready && !is_flapping;
	ret->stable =
		td_clock_reached_or_wake(clock, history->ready_since_ms + STABLE_MS) || is_flapping;
	ret->min_ready = ret->ready &&
			 td_clock_reached_or_wake(clock, history->ready_since_ms + min_ready_ms);
	history->has_been_available |= ret->stable && ret->min_ready;
	ret->is_new = !history->has_been_available;
	ret->stuck_reason = find_stuck_reason(history, pod, clock);
	ret->action_error = history->action_error;
	ret->may_not_delete = history->may_not_delete;
	follow_image(history, pod, clock, ret);
}

/* ---- the pod's DrainRequests ---- */

/* A sink that writes in steps seems to stand still in between, so any wait for a changefeed
 * continues one for a lag. */
static void follow_lag_wait(struct td_pod_history *history, struct td_clock *clock,
			    struct td_drain_snapshot *ret)
{
	struct td_streak *wait = &history->lag_wait;
	bool is_seen = ret->awaits_lagging_sink || (wait->is_running && ret->awaited_changefeed);
	bool is_in_gap;

	if (is_seen)
		history->lag_wait_ms = clock->now_ms;
	is_in_gap = wait->is_running && !is_seen &&
		    !td_clock_reached_or_wake(clock, history->lag_wait_ms + LAG_GAP_MS);
	td_streak_update(wait, is_seen || is_in_gap, clock->now_ms);
	ret->is_lag_overdue =
		ret->awaits_lagging_sink && td_streak_lasts_or_wake(wait, TD_NO_PROGRESS_MS, clock);
	/* A request that has timed out in this wait has moved nothing, so it needs no backoff. */
	if (ret->phase == TD_DRAIN_FAILED && is_in_gap && !ret->is_refused_for_now)
		ret->retry_due = true;
}

void td_history_follow_drain(struct td_pod_history *history, int64_t timeout_ms, int64_t restarts,
			     struct td_clock *clock, struct td_drain_snapshot *ret)
{
	uint64_t key = td_hash_add_text(td_hash_add_text(ret->phase, ret->uid), ret->capture);
	bool is_own_running_drain = ret->phase == TD_DRAIN_RUNNING && !ret->is_external;
	int64_t overdue_ms;

	/* The count of failures restarts during a user's request. Otherwise the controller's failed
	 * request would count twice: before the user's request, and again after it. */
	if (ret->is_external)
		history->drain_failures = 0;
	if (key != history->drain_key) {
		/* Count the failure, which delays the retry. But do not count a failure from before
		 * this controller first saw the pod (drain_key is then 0). The controller may have
		 * been restarted with settings that fix the cause. */
		if (ret->phase == TD_DRAIN_FAILED && history->drain_key)
			history->drain_failures++;
		history->drain_key = key;
		history->drain_since_ms = clock->now_ms;
		history->drain_restarts = restarts;
		td_streak_update(&history->request_lifetime, ret->phase != TD_DRAIN_NONE,
				 clock->now_ms);
	}
	if (ret->phase == TD_DRAIN_DONE)
		ret->process_changed = restarts != history->drain_restarts || !ret->capture[0];
	if (ret->phase == TD_DRAIN_FAILED) {
		int64_t wait_ms = td_backoff_ms(history->drain_failures, DRAIN_RETRY_FIRST_MS,
						DRAIN_RETRY_MAX_MS);

		ret->retry_due = !history->drain_failures ||
				 td_clock_reached_or_wake(clock, history->drain_since_ms + wait_ms);
	}
	follow_lag_wait(history, clock, ret);
	if (ret->is_refused_for_now && history->drain_failures >= FAILURES_THAT_RULE_OUT)
		ret->is_ruled_out = true;
	/* A sidecar ends a DrainRequest when its timeout passes. If the request is still running
	 * well after that, no sidecar is working on it, and it is treated as failed. */
	overdue_ms = history->drain_since_ms + timeout_ms + OVERTIME_MS;
	if (is_own_running_drain && td_clock_reached_or_wake(clock, overdue_ms)) {
		ret->phase = TD_DRAIN_FAILED;
		ret->retry_due = td_clock_reached_or_wake(clock, overdue_ms + DRAIN_RETRY_FIRST_MS);
	}
}

/* True if the capture is not being drained. A response from before the drain does not show that. */
static bool accepts_work(const struct td_pod_snapshot *pod)
{
	return pod->process == TD_PROCESS_ALIVE && !pod->process_is_outdated;
}

void td_history_follow_own_drain(struct td_pod_history *history, struct td_pod_snapshot *pod)
{
	/* The controller's drain is over if the capture accepts work and has no open DrainRequest.
	 * Clear drain_asked, so that a user's later drain is not mistaken for the controller's. */
	if (accepts_work(pod) && !pod->drain.is_open)
		history->drain_asked = false;
	pod->drain_asked = history->drain_asked;
}

/* True if the controller's request cannot lead to a pod that is known to be empty. */
static bool is_request_in_vain(const struct td_pod_history *history,
			       const struct td_pod_snapshot *pod, struct td_clock *clock)
{
	const struct td_drain_snapshot *drain = &pod->drain;

	/* A sidecar with older values has drained it, and the controller cannot check that. */
	if (drain->phase == TD_DRAIN_DONE)
		return drain->confirmation_overdue && drain->load == TD_LOAD_UNREADABLE;
	if (!pod->sidecar_fault || !drain->lacks_access || pod->process == TD_PROCESS_DRAINED)
		return false;
	return drain->phase == TD_DRAIN_FAILED ||
	       td_clock_reached_or_wake(clock, history->drain_since_ms + TD_FAULTY_HOLD_MS);
}

void td_history_follow_removal(const struct td_pod_history *history, enum td_rollout_mode mode,
			       struct td_clock *clock, struct td_pod_snapshot *pod)
{
	if (mode != TD_ROLLOUT_REMOVE || pod->sidecar != TD_SIDECAR_RUNS || pod->drain.is_external)
		return;
	if (!is_request_in_vain(history, pod, clock))
		return;
	pod->drain.is_ruled_out = true;
	/* A new request would meet the same fault. */
	pod->drain.retry_due = false;
}

bool td_history_follow_work(struct td_work_history *work, const struct td_pod_snapshot *pod,
			    struct td_clock *clock)
{
	const struct td_drain_snapshot *drain = &pod->drain;
	bool has_drain = drain->phase == TD_DRAIN_RUNNING || td_replacement_started(pod);

	if (!has_drain || drain->phase == TD_DRAIN_DONE) {
		work->key = 0;
		return false;
	}
	if (drain->work_key && !work->key)
		work->drain_wall_ms = drain->created_wall_ms;
	if (drain->work_key && drain->work_key != work->key) {
		work->key = drain->work_key;
		work->since_ms = clock->now_ms;
		work->since_wall_ms = clock->wall_ms;
	}
	return work->key && td_clock_reached_or_wake(clock, work->since_ms + TD_NO_PROGRESS_MS);
}

void td_history_follow_preview(struct td_pod_history *history, enum td_rollout_mode mode,
			       const struct td_drainrequest *request, int64_t now_ms,
			       struct td_pod_snapshot *ret)
{
	bool has_ended = request && request->is_finished;
	bool makes_previews = mode != TD_ROLLOUT_REMOVE;
	bool is_needed = makes_previews && ret->sidecar == TD_SIDECAR_NONE && ret->ready &&
			 !ret->terminating && !ret->opted_out;

	/* Remember whether the finished dry run found TiCDC unresponsive, so that the result can
	 * still be reported while the next dry run is in progress. If no dry run follows,
	 * forget the result, or it would block the rollout forever. */
	if (!makes_previews)
		history->preview = TD_PREVIEW_NOT_NEEDED;
	else if (has_ended)
		history->preview =
			request->is_unresponsive ? TD_PREVIEW_UNRESPONSIVE : TD_PREVIEW_ENDED;
	/* A mere lag gets the warning of changefeed_watch.h instead. */
	if (has_ended && request->is_wait_uncertain)
		history->previewed_changefeed[0] = '\0';
	else if (has_ended)
		(void)td_strlcpy_utf8(history->previewed_changefeed, TD_NAME_MAX,
				      td_drainrequest_awaited_changefeed(request));
	if (is_needed && history->previewed_changefeed[0])
		ret->previewed_changefeed = history->previewed_changefeed;
	if (!is_needed)
		ret->preview = TD_PREVIEW_NOT_NEEDED;
	else if (history->preview == TD_PREVIEW_NOT_NEEDED)
		ret->preview = TD_PREVIEW_PENDING;
	else
		ret->preview = history->preview;
	td_streak_update(&history->preview_pending, ret->preview == TD_PREVIEW_PENDING, now_ms);
}

/* ---- the results of requests that update, drain or evict the pod ---- */

static void record_failure(struct td_pod_history *history, enum td_action action,
			   const struct td_error *err, int64_t now_ms)
{
	bool is_refusal = !td_error_is_transient(err);

	history->action_failures++;
	if (history->action_failures < (is_refusal ? REFUSALS_THAT_COUNT : ERRORS_THAT_COUNT))
		return;
	if (action == TD_ACTION_UPDATE_IMAGE && is_refusal) {
		(void)td_strlcpy_utf8(history->image_refusal, sizeof(history->image_refusal),
				      err->text);
		history->image_refused_ms = now_ms;
		history->action_failures = 0;
		history->action_error[0] = '\0';
		return;
	}
	(void)td_strlcpy_utf8(history->action_error, sizeof(history->action_error), err->text);
	history->may_not_delete = action == TD_ACTION_DELETE_POD && td_kube_lacks_permission(err);
}

void td_history_record_drain_sent(struct td_pod_history *history, int64_t now_ms)
{
	td_streak_update(&history->request_lifetime, true, now_ms);
}

void td_history_record_action(struct td_pod_history *history, enum td_action action,
			      const struct td_error *err, int64_t now_ms)
{
	/* A 404 or 409 is not a failure. It means that the object is already gone, or that another
	 * controller has made the same change first. The watch will soon show that. */
	bool is_outdated = err->http_status == 404 || err->http_status == 409;

	if (err->code != TD_OK && !is_outdated) {
		record_failure(history, action, err, now_ms);
		return;
	}
	history->action_failures = 0;
	history->action_error[0] = '\0';
	if (err->code == TD_OK && td_action_stops_pod(action))
		history->evicted = true;
	if (err->code == TD_OK && action == TD_ACTION_UPDATE_IMAGE) {
		history->image_updates++;
		history->image_updated_ms = now_ms;
	}
}
