/* Scripts in which a new pod takes seconds to open its sinks, and drops the orders for tables meanwhile. */
#include "scripts.h"

#define READY_AFTER_SINKS "script: a new pod became Ready when its sinks had opened, or after 10 s"
#define LIMIT_MS SECONDS(10)
#define NOTICE_MS SECONDS(3) /* for the sidecar's reads, its first moves, and the kubelet's probe */

#define OPENS_IN(seconds)                                                                                                   \
	.opening_ms = SECONDS(seconds), .has_merged_sidecars = true, .has_no_slow_joins = true, .silent_start_ms = SECOND

static void check_readiness(void *)
{
	const struct pod *pod = &world.pods[world.pod_count - 1];
	int64_t waited_ms = pod->ready_since_ms - world.ticdc.captures[pod->capture].list_ms;
	int64_t needed_ms = td_min_ms(world.traits.opening_ms, LIMIT_MS);

	if (!pod->is_shown_ready || waited_ms < needed_ms || waited_ms > needed_ms + NOTICE_MS)
		sim_fail("%s becomes Ready %.1f s after its join", pod->name, (double)waited_ms / SECOND);
	sim_count(READY_AFTER_SINKS);
}

const struct life scripts_opening_sinks[] = {
	{
		.name = "a rolling restart sends no table to a pod that opens its sinks",
		.shows = MOVE_TO_NEW_POD,
		.forbids = DROPPED_ORDER,
		.traits = {OPENS_IN(7), .expected_warnings = "NotReady"},
		.replicas = 3,
		.incidents = {{INCIDENT_ROLLING_RESTART, 0, AT(60)}},
	},
	{
		/* No drain pauses TiCDC's own balancer here, so that can still send tables too early. */
		.name = "no hand-off sends a table to a pod that opens its sinks",
		.shows = "report: HandedOff",
		.forbids = DROPPED_OWN_ORDER,
		.traits = {OPENS_IN(7), .later_pods = LATER_ALL, .expected_warnings = "NotReady"},
		.replicas = 3,
		.incidents = {{INCIDENT_ROLLING_RESTART, 0, AT(60)}},
	},
	{
		.name = "a new pod is Ready as soon as its sinks have opened",
		.shows = READY_AFTER_SINKS,
		.traits = {OPENS_IN(6), .expected_warnings = "NotReady"},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
		.check = check_readiness,
		.check_ms = SECONDS(150),
	},
	{
		.name = "a sink that does not open keeps a new pod unready for only 10 s",
		.shows = READY_AFTER_SINKS,
		.traits = {OPENS_IN(40), .expected_warnings = "NotReady"},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
		.check = check_readiness,
		.check_ms = SECONDS(150),
	},
	{0},
};
