/* Collects the evidence that a capture is empty, and decides when it suffices.
 *
 * If captures share data, the event broker keeps feeding moved dispatchers until they have found
 * another source (TiCDC issue 6316). So the proof also waits for the broker's gauge. TiCDC
 * refreshes that gauge every 5 s. A 0 counts only if the gauge was seen to fall, or a full interval
 * has passed. An entry can leak permanently, so the wait ends after 15 s. */
#include "coordinator/proof.h"

#include "coordinator/polling.h"

#define BROKER_REFRESH_MS 5200
#define BY_DURATION_MS 15000
/* The time from when TiCDC's coordinator assigns a table until the capture's metrics show it. */
#define PLACING_MS 1000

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

/* True if the reads of the process are sufficient for a proof, so that only TiCDC's confirmation is
 * missing. Classic TiCDC needs two empty reads in a row. The other families need an empty event
 * broker, too, if captures share data. */
static bool is_settled(const struct td_core *core, bool is_first)
{
	if (core->family == TD_FAMILY_CLASSIC)
		return !is_first;
	if (!core->shares_data || td_proof_by_duration(core))
		return true;
	if (core->counts.brokers != 0)
		return false;
	return core->broker_fell || has_been_empty_for(core, BROKER_REFRESH_MS);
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

/* True if the process reports a finished drain (liveness Stopping). Always true in the classic
 * family, which never reports Stopping for a capture that was already empty. */
static bool is_reported_drained(const struct td_core *core)
{
	return core->family == TD_FAMILY_CLASSIC || core->status.liveness == TD_STOPPING;
}

/* True if TiCDC may have assigned tables to the capture that the last read does not show yet. A
 * capture that is not draining can get work at any time. A new coordinator first reports "no work
 * remains" just as it begins to assign all tables. */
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
	/* The proof is as old as its older part: the read that found no work, or TiCDC's
	 * confirmation. */
	if (core->now_ms - evidence_ms >= TD_PROOF_VALID_MS)
		return false;
	core->proof_ms = evidence_ms;
	return true;
}
