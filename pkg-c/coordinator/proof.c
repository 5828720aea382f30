/* See proof.h.
 *
 * Where captures share data, the event broker feeds dispatchers also after they have moved, until
 * they have found another one (TiCDC issue 6316). Elsewhere nobody reads what is left in it, and it
 * is not waited for. TiCDC recomputes its gauge every 5 s, so a 0 may be as old as that. It is
 * fresh when the gauge was seen to go down to it while the tables went or after, or when it was
 * read a whole interval later. An entry can stay behind for ever: that nobody reads through it any
 * more is likely then, so it is not waited for longer than 15 s. */
#include "coordinator/proof.h"

#include "coordinator/polling.h"

#define BROKER_REFRESH_MS 5200
#define BY_DURATION_MS 15000
#define PLACING_MS                                                                                 \
	1000 /* from a coordinator's decision to place a table until the metrics show it */

bool td_work_counts_nonzero(const struct td_work_counts *counts)
{
	return counts->maintainers || counts->dispatchers || counts->triggers;
}

void td_proof_reset(struct td_core *core)
{
	core->empty_ms = INT64_MAX;
	core->broker_fell = false;
	core->settled_event = 0;
}

static bool has_been_empty_for(const struct td_core *core, int64_t span_ms)
{
	return core->polls[TD_REQUEST_COUNTS].fresh_ms - core->empty_ms >= span_ms;
}

bool td_proof_by_duration(const struct td_core *core)
{
	return has_been_empty_for(core, BY_DURATION_MS);
}

/* The classic family has no event broker. It never marks a capture that held nothing, so there the
 * process is read twice. */
static bool is_settled(const struct td_core *core, bool is_first)
{
	if (core->family == TD_FAMILY_CLASSIC)
		return !is_first;
	return !core->shares_data || td_proof_by_duration(core) ||
	       (core->counts.brokers == 0 &&
		(core->broker_fell || has_been_empty_for(core, BROKER_REFRESH_MS)));
}

void td_proof_add_sample(struct td_core *core, const struct td_work_counts *counts)
{
	uint32_t brokers_before = core->counts.brokers;
	bool is_first = core->empty_ms == INT64_MAX || counts->brokers > brokers_before;

	core->counts = *counts;
	if (is_first || td_work_counts_nonzero(counts))
		td_proof_reset(core);
	if (td_work_counts_nonzero(counts))
		return;
	if (is_first)
		core->empty_ms = core->now_ms;
	core->broker_fell = core->broker_fell || counts->brokers < brokers_before;
	if (!is_settled(core, is_first))
		core->settled_event = 0;
	else if (!core->settled_event)
		core->settled_event = core->events;
}

/* What TiCDC thinks of a capture that it has drained. The classic family does not say it of one
 * that held nothing. */
static bool is_reported_drained(const struct td_core *core)
{
	return core->family == TD_FAMILY_CLASSIC || core->status.liveness == TD_STOPPING;
}

/* True if the last read may be older than tables that TiCDC is placing. A capture that is not
 * draining can get work at any time, and a new coordinator answers its first 0 at the moment in
 * which it begins to place everything. */
static bool may_be_getting_work(const struct td_core *core)
{
	if (core->status.liveness > TD_ALIVE || core->first_zero_ms == INT64_MAX)
		return false;
	return core->polls[TD_REQUEST_COUNTS].fresh_ms - core->first_zero_ms < PLACING_MS;
}

bool td_proof_is_complete(struct td_core *core)
{
	const struct td_poll *drain = &core->polls[TD_REQUEST_DRAIN];
	int64_t evidence_ms = core->polls[TD_REQUEST_COUNTS].received_ms;

	if (may_be_getting_work(core))
		core->settled_event = 0;
	td_poll_every(core, TD_REQUEST_COUNTS, core->settled_event ? POLL_SLOW_MS : POLL_MEDIUM_MS);
	if (!core->settled_event)
		return false;
	td_poll_once_after(core, TD_REQUEST_DRAIN, core->settled_event);
	td_poll_every(core, TD_REQUEST_DRAIN, POLL_FAST_MS);
	if (!td_proof_by_duration(core)) {
		if (core->remaining != 0 || drain->fresh_event < core->settled_event)
			return false;
		if (!is_reported_drained(core)) {
			td_poll_every(core, TD_REQUEST_STATUS, POLL_MEDIUM_MS);
			return false;
		}
		if (drain->fresh_ms < evidence_ms)
			evidence_ms = drain->fresh_ms;
	}
	/* It is as old as the older half of it. */
	if (core->now_ms - evidence_ms >= TD_PROOF_VALID_MS)
		return false;
	core->proof_ms = evidence_ms;
	return true;
}
