/* Derives a pod's termination and its deadline. All times are on the local monotonic clock, because
 * the clocks of other machines may be wrong. */
#include "drain/termination.h"

#include <strings.h>

#define PROOF_MS 10000

static int64_t deadline(int64_t now_ms, int64_t grace_ms, int64_t reserve_ms)
{
	return now_ms + grace_ms - (reserve_ms < grace_ms / 4 ? reserve_ms : grace_ms / 4);
}

/* True if the whole pod is terminating. For a pod that the API server has never shown, TiCDC's hook
 * alone is enough, because a deletion would go unseen. */
static bool is_ending(const struct td_kube_object *pod, int64_t ticdc_hook_ms,
		      int64_t sidecar_hook_ms, int64_t now_ms)
{
	if (pod && td_pod_is_terminating(pod))
		return true;
	return ticdc_hook_ms != INT64_MAX && (sidecar_hook_ms != INT64_MAX ||
					      (!pod && now_ms - ticdc_hook_ms >= TD_HOOK_ALONE_MS));
}

void td_termination_update(struct td_termination *termination, const struct td_kube_object *pod,
			   int64_t ticdc_hook_ms, int64_t sidecar_hook_ms,
			   const struct td_config *config, int64_t now_ms)
{
	int64_t known_ms =
		termination->grace_ms ? termination->grace_ms : config->grace_seconds * 1000;
	int64_t grace_ms = pod ? td_pod_of(pod)->grace_ms : known_ms, late_ms;
	int64_t reserve_ms = config->shutdown_reserve_seconds * 1000,
		shutdown_ms = config->node_shutdown_seconds * 1000;
	int64_t since_ms = termination->is_assumed ? termination->since_ms : now_ms;

	if (!termination->is_terminating || (termination->is_assumed && pod)) {
		*termination =
			(struct td_termination){.grace_ms = pod ? grace_ms : termination->grace_ms};
		if (!(pod && td_pod_is_terminating(pod)) && shutdown_ms && shutdown_ms < grace_ms)
			grace_ms = shutdown_ms;
		if (is_ending(pod, ticdc_hook_ms, sidecar_hook_ms, now_ms))
			*termination = (struct td_termination){
				.is_terminating = true,
				.is_assumed = !pod && sidecar_hook_ms == INT64_MAX,
				.since_ms = since_ms,
				.grace_ms = grace_ms,
				.deadline_ms = deadline(since_ms, grace_ms, reserve_ms)};
	} else if (grace_ms < termination->grace_ms) {
		int64_t sooner = deadline(now_ms, grace_ms, reserve_ms);

		termination->grace_ms = grace_ms;
		termination->is_grace_shortened = true;
		if (sooner < termination->deadline_ms)
			termination->deadline_ms = sooner;
	}
	late_ms = termination->grace_ms / 2 < PROOF_MS ? termination->grace_ms / 2 : PROOF_MS;
	if (termination->is_terminating && ticdc_hook_ms != INT64_MAX &&
	    termination->deadline_ms < ticdc_hook_ms + late_ms)
		termination->deadline_ms = ticdc_hook_ms + late_ms;
	if (sidecar_hook_ms == INT64_MAX || ticdc_hook_ms != INT64_MAX)
		termination->sidecar_hook_alone_ms = 0;
	else if (!termination->sidecar_hook_alone_ms)
		termination->sidecar_hook_alone_ms = now_ms;
	termination->holds_gate =
		!termination->is_grace_shortened && strcasecmp(config->on_timeout, "Hold") == 0;
	termination->until_ms = termination->since_ms + termination->grace_ms - TD_LAST_REPORT_MS;
	if (!termination->holds_gate || termination->until_ms < termination->deadline_ms)
		termination->until_ms = termination->deadline_ms;
}
