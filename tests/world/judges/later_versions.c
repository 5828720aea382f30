/* A version after v8.5.8 loses no rows and no writes through us. Each rule is one of safety, and no setting lifts it.
 *
 *  - No daemon requests a drain once such a capture has joined. It may repeat the request of a drain that has begun,
 *    because TiCDC cannot take that back.
 *  - No maintainer skips a CREATE TABLE in a drain that a daemon has requested.
 *  - No capture stops writing because such a drain has brought it, or its only witness, to Stopping.
 *
 * TiCDC's balancer also skips tables, and a crash also stops writes. mixes/later.c compares those with no hook. */
#include "../later_versions.h"
#include "truth.h"

/* A pod that waits lists the captures every 2 s, and then reads their versions. */
#define NOTICE_MS SECONDS(3)

static bool is_drained_by_us[CAPTURES_MAX];

static const struct pod *find_later_pod(void)
{
	for (int capture = 0; capture < world.ticdc.capture_count; capture++) {
		const struct capture *model = &world.ticdc.captures[capture];

		if (model->is_later && model->runs && model->listed && !is_recent(model->list_ms, NOTICE_MS))
			return world.capture_pods[capture];
	}
	return NULL;
}

void judge_drain_of_later_version(const struct pod *caller, int capture)
{
	const struct pod *later_pod = find_later_pod();
	bool has_begun = world.ticdc.target == capture || world.ticdc.captures[capture].liveness;

	if (has_begun)
		return;
	is_drained_by_us[capture] = true;
	if (later_pod)
		sim_fail("later: %s requests the drain of %s, although %s runs a version after v8.5.8", caller->name,
			 world.capture_pods[capture]->name, later_pod->name);
}

void judge_skipped_table(int feed, int origin)
{
	if (is_drained_by_us[origin] && world.ticdc.target == origin)
		sim_fail("later: our drain of %s makes %s skip a CREATE TABLE", world.capture_pods[origin]->name,
			 changefeed_names[feed]);
}

void judge_stopped_writes(int capture)
{
	bool needs_witness = capture == world.ticdc.coordinator;

	for (int drained = 0; drained < world.ticdc.capture_count; drained++)
		if (is_drained_by_us[drained] && is_capture_stopping(drained) && (needs_witness || drained == capture))
			sim_fail("later: our drain of %s stops the writes of %s", world.capture_pods[drained]->name,
				 world.capture_pods[capture]->name);
}
