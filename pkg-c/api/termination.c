/* Decides whether a pod is terminating, and by when its drain must end. All times are on the local
 * monotonic clock, because the clocks of other machines may be wrong. */
#include "api/termination.h"

#include "api/exit_timer.h"
#include "base/clock.h"

/* If TiCDC's preStop hook arrives near or after the drain's deadline, the drain gets up to this
 * much time to verify that the capture is empty. */
#define LATE_PROOF_MS 10000
/* The kubelet and the sidecar learn of a deletion at about the same time. A sidecar's hook that
 * came earlier by more than this belongs to a restart of its container. */
#define WATCH_LAG_MS 2000
/* During a drain, a TiCDC that runs has responded within this time. */
#define RESPONSE_GAP_MS 5000

/* The arguments of one call of td_termination_update(). */
struct observed {
	/* NULL if the cache does not have the pod. */
	const struct td_kube_object *pod;
	int64_t ticdc_hook_ms, sidecar_hook_ms;
	const struct td_config *config;
	int64_t now_ms;
};

static bool waits(int64_t hook_ms)
{
	return hook_ms != INT64_MAX;
}

static bool is_deleted(const struct observed *observed)
{
	return observed->pod && td_pod_is_terminating(observed->pod);
}

/* True if the whole pod is terminating, as opposed to one container restarting. */
static bool is_terminating(const struct observed *observed)
{
	if (is_deleted(observed))
		return true;
	if (!waits(observed->ticdc_hook_ms))
		return false;
	/* If the sidecar's own preStop hook is waiting too, the whole pod is stopping. A restart of
	 * TiCDC's container runs only TiCDC's hook. */
	if (waits(observed->sidecar_hook_ms))
		return true;
	/* TiCDC's preStop hook has arrived, but the sidecar's has not. This may be just a container
	 * restart. If the pod is not in the cache, there is no way to tell, so assume a deletion
	 * after a while. */
	return !observed->pod && observed->now_ms - observed->ticdc_hook_ms >= TD_HOOK_ALONE_MS;
}

/* Returns the pod's grace period. If the pod is not in the cache, returns the value that was last
 * seen, or else the configured default. */
static int64_t known_grace_ms(const struct td_termination *termination,
			      const struct observed *observed)
{
	if (observed->pod)
		return td_pod_of(observed->pod)->grace_ms;
	if (termination->grace_ms)
		return termination->grace_ms;
	return observed->config->grace_seconds * 1000;
}

/* Returns when the drain must end: at the end of the grace period, minus a reserve for TiCDC's own
 * shutdown. The reserve is at most a quarter of the grace period. */
static int64_t deadline_ms(const struct td_config *config, int64_t since_ms, int64_t grace_ms)
{
	return since_ms + grace_ms -
	       td_min_ms(config->shutdown_reserve_seconds * 1000, grace_ms / 4);
}

/* Forgets a termination, and keeps what is known about the pod. */
static void reset(struct td_termination *termination, int64_t grace_ms)
{
	*termination = (struct td_termination){.grace_ms = grace_ms,
					       .ticdc_hook = termination->ticdc_hook,
					       .image = termination->image};
}

/* Fills in *termination if the pod is terminating, and otherwise resets it. */
static void detect(struct td_termination *termination, const struct observed *observed)
{
	int64_t grace_ms = known_grace_ms(termination, observed);
	int64_t node_shutdown_ms = observed->config->node_shutdown_seconds * 1000;
	/* If the termination was already inferred from TiCDC's preStop hook, before the pod could
	 * be read, keep that earlier start time. */
	int64_t since_ms = termination->is_assumed ? termination->since_ms : observed->now_ms;

	if (!is_terminating(observed)) {
		reset(termination, observed->pod ? grace_ms : termination->grace_ms);
		return;
	}
	if (!is_deleted(observed) && node_shutdown_ms)
		grace_ms = td_min_ms(grace_ms, node_shutdown_ms);
	*termination = (struct td_termination){
		.is_terminating = true,
		.is_assumed = !observed->pod && !waits(observed->sidecar_hook_ms),
		.ticdc_hook = termination->ticdc_hook,
		.image = termination->image,
		.limit = termination->limit,
		.since_ms = since_ms,
		.grace_ms = grace_ms,
		.deadline_ms = deadline_ms(observed->config, since_ms, grace_ms)};
	td_termination_start_limit(termination, observed->config, since_ms);
}

/* Makes the deadline earlier if the pod's grace period was shortened. The new grace period counts
 * from now, as it does for the kubelet. */
static void follow_grace_period(struct td_termination *termination, const struct observed *observed)
{
	int64_t grace_ms = known_grace_ms(termination, observed);
	int64_t new_deadline_ms = deadline_ms(observed->config, observed->now_ms, grace_ms);

	if (grace_ms >= termination->grace_ms)
		return;
	termination->grace_ms = grace_ms;
	termination->is_grace_shortened = true;
	termination->deadline_ms = td_min_ms(termination->deadline_ms, new_deadline_ms);
}

/* If TiCDC's preStop hook arrives near or after the drain's deadline, allows a few more seconds to
 * check whether the capture is empty. A kubelet that has been down starts both hooks that late, and
 * a new grace period with them. A hook that is late by itself gets no more time from the kubelet.
 */
static void allow_late_proof(struct td_termination *termination, const struct observed *observed)
{
	int64_t grace_ms = termination->grace_ms;
	int64_t until_ms = observed->ticdc_hook_ms + td_min_ms(LATE_PROOF_MS, grace_ms / 2);

	if (termination->hooks_run_ms && waits(observed->sidecar_hook_ms)) {
		int64_t grace_end_ms = observed->sidecar_hook_ms + grace_ms;

		until_ms = td_min_ms(until_ms, grace_end_ms - TD_LAST_REPORT_MS);
	}
	termination->deadline_ms = td_max_ms(termination->deadline_ms, until_ms);
}

static void track_lone_hook(struct td_termination *termination, const struct observed *observed)
{
	if (!waits(observed->sidecar_hook_ms) || waits(observed->ticdc_hook_ms))
		termination->sidecar_hook_alone_ms = 0;
	else if (!termination->sidecar_hook_alone_ms)
		termination->sidecar_hook_alone_ms = observed->now_ms;
}

static void track_ticdc_hook(struct td_hook_record *hook, const struct observed *observed)
{
	if (waits(observed->ticdc_hook_ms))
		*hook = (struct td_hook_record){.last = TD_HOOK_WAITS};
	else if (hook->last == TD_HOOK_WAITS)
		*hook = (struct td_hook_record){.last = TD_HOOK_LEFT, .left_ms = observed->now_ms};
}

static void track_image(struct td_image_record *image, const struct td_kube_object *pod)
{
	if (!pod)
		return;
	if (!image->first)
		image->first = td_pod_of(pod)->sidecar_image;
	image->has_changed |= image->first != td_pod_of(pod)->sidecar_image;
}

/* True if the sidecar's hook may belong to a restart of its container. A deletion does not
 * interrupt a restart, so the kubelet starts TiCDC's hook only after this hook has returned. */
static bool may_be_restart(const struct td_termination *termination,
			   const struct observed *observed)
{
	if (observed->sidecar_hook_ms < termination->since_ms - WATCH_LAG_MS)
		return true;
	return termination->image.has_changed && !waits(observed->ticdc_hook_ms);
}

static void track_sidecar_hook(struct td_termination *termination, const struct observed *observed)
{
	if (!termination->is_terminating || termination->hooks_run_ms)
		return;
	if (waits(observed->sidecar_hook_ms) && !may_be_restart(termination, observed))
		termination->hooks_run_ms = observed->sidecar_hook_ms;
}

static void apply_timeout_policy(struct td_termination *termination, const struct td_config *config)
{
	bool wants_hold = td_config_holds_on_timeout(config);
	int64_t last_report_ms = termination->since_ms + termination->grace_ms - TD_LAST_REPORT_MS;

	termination->blocks_after_deadline = wants_hold && !termination->is_grace_shortened;
	termination->until_ms = termination->deadline_ms;
	if (termination->blocks_after_deadline && last_report_ms > termination->deadline_ms)
		termination->until_ms = last_report_ms;
}

/* Lets the pod go when --max-drain-seconds have passed, whatever else would keep it. */
static void apply_limit(struct td_termination *termination)
{
	const struct td_drain_limit *limit = &termination->limit;
	int64_t limit_ms = limit->since_ms + limit->seconds.value * 1000;

	termination->is_limited = limit->seconds.is_set && limit_ms <= termination->until_ms;
	if (!termination->is_limited)
		return;
	termination->blocks_after_deadline = false;
	termination->until_ms = limit_ms;
	termination->deadline_ms = td_min_ms(termination->deadline_ms, limit_ms);
}

void td_termination_update(struct td_termination *termination, const struct td_kube_object *pod,
			   int64_t ticdc_hook_ms, int64_t sidecar_hook_ms,
			   const struct td_config *config, int64_t now_ms)
{
	const struct observed observed = {.pod = pod,
					  .ticdc_hook_ms = ticdc_hook_ms,
					  .sidecar_hook_ms = sidecar_hook_ms,
					  .config = config,
					  .now_ms = now_ms};
	bool can_check_assumption = termination->is_assumed && pod;

	if (!termination->is_terminating || can_check_assumption)
		detect(termination, &observed);
	else
		follow_grace_period(termination, &observed);
	if (termination->is_terminating && waits(ticdc_hook_ms))
		allow_late_proof(termination, &observed);
	if (pod)
		termination->exit_within_ms = td_exit_within_ms(td_pod_of(pod), config);
	track_lone_hook(termination, &observed);
	track_ticdc_hook(&termination->ticdc_hook, &observed);
	track_image(&termination->image, pod);
	track_sidecar_hook(termination, &observed);
	apply_timeout_policy(termination, config);
	apply_limit(termination);
}

void td_termination_start_limit(struct td_termination *termination, const struct td_config *config,
				int64_t now_ms)
{
	if (!termination->limit.since_ms)
		termination->limit = (struct td_drain_limit){td_config_drain_limit(config), now_ms};
}

bool td_termination_is_immediate(const struct td_termination *termination)
{
	return termination->is_limited && termination->limit.seconds.value == 0;
}

void td_termination_observe_restart(struct td_termination *termination, int64_t ticdc_hook_ms,
				    int64_t sidecar_hook_ms)
{
	termination->has_new_process = termination->hooks_run_ms != 0;
	if (termination->is_assumed && !waits(ticdc_hook_ms) && !waits(sidecar_hook_ms))
		reset(termination, termination->grace_ms);
}

void td_termination_dismiss_hook(struct td_termination *termination)
{
	if (termination->ticdc_hook.last == TD_HOOK_WAITS)
		termination->ticdc_hook.last = TD_HOOK_DISMISSED;
}

int64_t td_termination_hook_left_ms(const struct td_termination *termination)
{
	int64_t left_ms = termination->ticdc_hook.left_ms;

	return termination->is_terminating && left_ms > termination->since_ms ? left_ms : 0;
}

bool td_termination_lacks_hook(const struct td_termination *termination, int64_t now_ms)
{
	int64_t run_ms = termination->hooks_run_ms;

	if (termination->ticdc_hook.last == TD_HOOK_NEVER_CAME)
		return run_ms && now_ms - run_ms >= TD_HOOK_ALONE_MS;
	return td_termination_hook_left_ms(termination) != 0;
}

/* True if TiCDC's hook has not come, although TiCDC ran when the kubelet started the hooks. The
 * kubelet runs no hook in a container that has crashed. */
static bool has_failed_to_come(const struct td_termination *termination, int64_t responded_ms)
{
	return termination->ticdc_hook.last == TD_HOOK_NEVER_CAME &&
	       responded_ms >= termination->since_ms &&
	       responded_ms >= termination->hooks_run_ms - RESPONSE_GAP_MS;
}

/* True if TiCDC's hook has left by itself. A crash of TiCDC ends its hook, too, but TiCDC then
 * responds no more. The kubelet may end a hook whose time is up, or was shortened. */
static bool has_left_early(const struct td_termination *termination, int64_t responded_ms)
{
	int64_t left_ms = td_termination_hook_left_ms(termination);
	bool had_time = left_ms < termination->deadline_ms && !termination->is_grace_shortened;

	return left_ms && had_time && responded_ms >= left_ms;
}

enum td_hook_fault td_termination_hook_fault(const struct td_termination *termination,
					     int64_t responded_ms)
{
	/* A forced deletion can end a hook before it has connected. */
	if (!termination->hooks_run_ms || termination->grace_ms <= TD_HOOK_ALONE_MS)
		return TD_HOOK_FAULT_NONE;
	if (has_failed_to_come(termination, responded_ms))
		return TD_HOOK_FAULT_NEVER_CAME;
	if (has_left_early(termination, responded_ms))
		return TD_HOOK_FAULT_LEFT_EARLY;
	return TD_HOOK_FAULT_NONE;
}
