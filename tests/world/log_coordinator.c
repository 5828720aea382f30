/* The log coordinator of TiCDC's new architecture, whose process alone exports ticdc_owner_resolved_ts.
 *
 * Each process reports once a second how far TiKV has delivered its tables, whatever their sinks do
 * (reportChangefeedStatesToLogCoordinator). The log coordinator exports the minimum of each changefeed. It keeps a report
 * until that capture leaves the list (handleNodeChange), so the metric also stands still beside a dead or a hung process.
 *
 * This office has an election of its own (campaignLogCoordinator), which no resignation and no drain ends. Its holder does
 * not resign when it stops either, so the metric is absent until its lease has expired.
 *
 * TiCDC can also break the metric for good, as its issues 2408 and 3311 report. The end of a removed changefeed deletes the
 * series of its successor with the same name, and a late report of a removed capture stays in the minimum. The traits
 * lacks_resolved_metric and frozen_resolved_ms do that to all changefeeds, and under each log coordinator. */
#include "holds.h"

#define LEASE_MS SECONDS(10)

static int log_coordinator = NOBODY;
static int64_t vacant_until_ms;

/* The last report of each listed capture. It has NEVER for a changefeed without tables there. */
static struct report {
	bool exists;
	int64_t resolved_ms[FEEDS_MAX];
} reports[CAPTURES_MAX];

static bool is_candidate(int capture)
{
	const struct capture *model = &world.ticdc.captures[capture];

	return model->runs && model->listed && !model->liveness;
}

/* The oldest candidate wins. */
static void elect(void)
{
	if (log_coordinator != NOBODY && !capture_runs(log_coordinator)) {
		log_coordinator = NOBODY;
		vacant_until_ms = sim_now_ms() + LEASE_MS;
	}
	if (log_coordinator != NOBODY || sim_now_ms() < vacant_until_ms)
		return;
	for (int capture = 0; capture < world.ticdc.capture_count; capture++) {
		if (!is_candidate(capture))
			continue;
		log_coordinator = capture;
		sim_trace("TiCDC", "* capture-%d is the log coordinator", capture);
		return;
	}
}

static bool sends_reports(int capture)
{
	bool is_hung = world.traits.hangs_stop_moves && has_trouble(world.capture_pods[capture], TROUBLE_TICDC_HUNG);

	return capture_runs(capture) && !is_hung;
}

static void collect_reports(void)
{
	for (int capture = 0; capture < world.ticdc.capture_count; capture++) {
		struct report *report = &reports[capture];

		if (!world.ticdc.captures[capture].listed) {
			report->exists = false;
		} else if (sends_reports(capture)) {
			report->exists = true;
			for (int feed = 0; feed < FEEDS; feed++)
				report->resolved_ms[feed] = own_resolved_ms(capture, feed);
		}
	}
}

void log_coordinator_step(void)
{
	if (world.ticdc.arch == CLASSIC)
		return;
	elect();
	if (sim_now_ms() % SECOND == 0)
		collect_reports();
}

struct pod *log_coordinator_pod(void)
{
	return capture_runs(log_coordinator) ? world.capture_pods[log_coordinator] : NULL;
}

bool is_resolved_metric_broken(void)
{
	int64_t frozen_ms = world.traits.frozen_resolved_ms;

	return world.traits.lacks_resolved_metric || (frozen_ms && frozen_ms < fresh_resolved_ms());
}

int64_t exported_resolved_ms(int feed)
{
	int64_t oldest_ms = world.traits.frozen_resolved_ms ? world.traits.frozen_resolved_ms : NEVER;

	if (!log_coordinator_pod() || world.traits.lacks_resolved_metric)
		return NEVER;
	for (int capture = 0; capture < world.ticdc.capture_count; capture++)
		if (reports[capture].exists)
			oldest_ms = td_min_ms(oldest_ms, reports[capture].resolved_ms[feed]);
	return oldest_ms;
}
