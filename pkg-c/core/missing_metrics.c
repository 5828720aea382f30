/* Implements missing_metrics.h. */
#include "core/missing_metrics.h"

#include "core/facts.h"
#include "core/polling.h"
#include "core/timing.h"

/* True if the metrics have been read, and this process has never shown the metric of tables. */
static bool has_never_shown_tables(const struct td_core *core)
{
	return td_core_has_counts(core) && !(core->metrics.seen & TD_METRIC_TABLES);
}

/* Returns the work that TiCDC counts in this capture, or 0. In the new architecture, a queued drain
 * also counts 1, and a version without a drain makes its counts up. */
static uint32_t counted_work(const struct td_core *core)
{
	bool is_under_way = core->remaining > 1 || core->status.liveness == TD_DRAINING;
	bool is_own_count = core->family == TD_FAMILY_CLASSIC ||
			    (core->family == TD_FAMILY_NATIVE && is_under_way);

	if (!is_own_count || core->remaining <= 0)
		return 0;
	return core->remaining < INT32_MAX ? (uint32_t)core->remaining : INT32_MAX;
}

/* True if TiCDC's count contradicts an absent metric. The new architecture counts 1 for a few
 * seconds even if the capture is empty. */
static bool is_work_counted(const struct td_core *core)
{
	uint32_t work = counted_work(core);

	if (core->family == TD_FAMILY_NATIVE && work == 1)
		return td_observed_for(core, TD_REQUEST_DRAIN, core->last.progress_ms, SLOW_MS);
	return work > 0;
}

static bool should_show_tables(const struct td_core *core)
{
	return is_work_counted(core) ||
	       (core->peers.registered && core->changefeed_states.has_normal);
}

static void observe_gaps(struct td_core *core, const struct td_metric_gaps *gaps)
{
	struct td_known_metrics *metrics = &core->metrics;

	metrics->seen |= ~gaps->absent;
	/* A witness can leave with the work, so a finding lasts until the metric appears. */
	metrics->missing = gaps->missing | (metrics->missing & ~metrics->seen);
	if (!(metrics->seen & TD_METRIC_TABLES) && should_show_tables(core))
		metrics->missing |= TD_METRIC_TABLES;
}

void td_missing_metrics_observe(struct td_core *core, const struct td_response *response)
{
	/* The report of a drain that has ended goes on naming the same metrics. */
	if (core->ending != TD_ENDING_NONE)
		return;
	if (response->kind == TD_REQUEST_COUNTS)
		observe_gaps(core, &response->gaps);
	else if (response->kind == TD_REQUEST_CHECKPOINTS)
		core->changefeed_states = response->states;
}

/* True if a classic owner's count leaves out no changefeed, as far as its last list shows. */
static bool counts_all_changefeeds(const struct td_core *core)
{
	const struct td_changefeed_states *states = &core->changefeed_states;

	return states->has_any && !states->has_warning &&
	       !td_core_is_failing(core, TD_REQUEST_CHECKPOINTS);
}

/* True if TiCDC's last response confirms the drain, and is none of the zeros that are known to come
 * too early (tests/e2e/false_finishes.py). */
static bool is_confirmed(const struct td_core *core)
{
	if (!core->proof.first_zero_ms || core->family == TD_FAMILY_MANAGED)
		return false;
	if (core->family != TD_FAMILY_CLASSIC)
		return core->status.liveness == TD_STOPPING;
	return counts_all_changefeeds(core) && !td_core_has_version_conflict(core);
}

/* True if the capture has been proven empty, and TiCDC has counted no work since. A request that
 * fails shows no work, as while the pod stops. */
static bool stays_proven(const struct td_core *core)
{
	bool is_proven = core->state == TD_STATE_EMPTY || core->state == TD_STATE_DRAINED;

	return is_proven && !counted_work(core);
}

struct td_work_counts td_missing_metrics_complete(const struct td_core *core,
						  const struct td_work_counts *read)
{
	struct td_work_counts counts = *read;

	if (!(core->metrics.missing & TD_METRICS_OF_WORK))
		return counts;
	if (core->metrics.missing & TD_METRIC_TABLES)
		counts.dispatchers = counted_work(core);
	if (!is_confirmed(core) && !stays_proven(core))
		counts.may_hide_work = true;
	return counts;
}

void td_missing_metrics_watch(struct td_core *core)
{
	bool is_at_rest = core->state == TD_STATE_IDLE || core->state == TD_STATE_DRAINED ||
			  td_state_is_terminal(core->state);

	if (has_never_shown_tables(core) && !is_at_rest)
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, CHECKPOINTS_POLL_MS);
}

bool td_missing_metrics_cast_doubt(const struct td_core *core)
{
	const struct td_poll *list = &core->polls[TD_REQUEST_CHECKPOINTS];
	bool awaits_list = !list->received_ms && !list->failed_ms;

	if (!has_never_shown_tables(core) || (core->metrics.missing & TD_METRIC_TABLES))
		return false;
	return awaits_list || should_show_tables(core);
}

bool td_missing_metrics_lack_progress(const struct td_core *core, bool is_counted)
{
	/* The waits for another pod's drain, and for a destination, are no lack of progress. */
	int64_t waited_ms = td_max_ms(core->pace.work_left_ms, core->stalls.alone_ms);
	int64_t since_ms = td_max_ms(core->last.progress_ms, waited_ms);
	enum td_request_kind kind = is_counted ? TD_REQUEST_DRAIN : TD_REQUEST_COUNTS;

	return core->counts.may_hide_work &&
	       td_observed_for(core, kind, since_ms, TD_NO_PROGRESS_MS);
}

bool td_core_lacks_table_count(const struct td_core *core)
{
	bool is_missing = core->metrics.missing & TD_METRIC_TABLES;

	return is_missing && core->counts.may_hide_work && !core->counts.dispatchers;
}
