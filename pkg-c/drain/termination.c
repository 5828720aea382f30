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
static bool is_ending(const struct td_kube_object *mine, int64_t ticdc_hook_ms,
		      int64_t sidecar_hook_ms, int64_t now_ms)
{
	if (mine && td_pod_is_terminating(mine))
		return true;
	return ticdc_hook_ms != INT64_MAX &&
	       (sidecar_hook_ms != INT64_MAX ||
		(!mine && now_ms - ticdc_hook_ms >= TD_HOOK_ALONE_MS));
}

void td_termination_update(struct td_termination *ending, const struct td_kube_object *mine,
			   int64_t ticdc_hook_ms, int64_t sidecar_hook_ms,
			   const struct td_config *config, int64_t now_ms)
{
	int64_t known_ms = ending->grace_ms ? ending->grace_ms : config->grace_seconds * 1000;
	int64_t grace_ms = mine ? td_pod_of(mine)->grace_ms : known_ms, late_ms;
	int64_t reserve_ms = config->shutdown_reserve_seconds * 1000,
		shutdown_ms = config->node_shutdown_seconds * 1000;
	int64_t since_ms = ending->is_assumed ? ending->since_ms : now_ms;

	if (!ending->is_terminating || (ending->is_assumed && mine)) {
		*ending = (struct td_termination){.grace_ms = mine ? grace_ms : ending->grace_ms};
		if (!(mine && td_pod_is_terminating(mine)) && shutdown_ms && shutdown_ms < grace_ms)
			grace_ms = shutdown_ms;
		if (is_ending(mine, ticdc_hook_ms, sidecar_hook_ms, now_ms))
			*ending = (struct td_termination){
				.is_terminating = true,
				.is_assumed = !mine && sidecar_hook_ms == INT64_MAX,
				.since_ms = since_ms,
				.grace_ms = grace_ms,
				.deadline_ms = deadline(since_ms, grace_ms, reserve_ms)};
	} else if (grace_ms < ending->grace_ms) {
		int64_t sooner = deadline(now_ms, grace_ms, reserve_ms);

		ending->grace_ms = grace_ms;
		ending->is_grace_shortened = true;
		if (sooner < ending->deadline_ms)
			ending->deadline_ms = sooner;
	}
	late_ms = ending->grace_ms / 2 < PROOF_MS ? ending->grace_ms / 2 : PROOF_MS;
	if (ending->is_terminating && ticdc_hook_ms != INT64_MAX &&
	    ending->deadline_ms < ticdc_hook_ms + late_ms)
		ending->deadline_ms = ticdc_hook_ms + late_ms;
	if (sidecar_hook_ms == INT64_MAX || ticdc_hook_ms != INT64_MAX)
		ending->sidecar_hook_alone_ms = 0;
	else if (!ending->sidecar_hook_alone_ms)
		ending->sidecar_hook_alone_ms = now_ms;
	ending->holds_gate =
		!ending->is_grace_shortened && strcasecmp(config->on_timeout, "Hold") == 0;
	ending->until_ms = ending->since_ms + ending->grace_ms - TD_LAST_REPORT_MS;
	if (!ending->holds_gate || ending->until_ms < ending->deadline_ms)
		ending->until_ms = ending->deadline_ms;
}
