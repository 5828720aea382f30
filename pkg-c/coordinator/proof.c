/* Collects the evidence that a capture is empty, and decides when it is sufficient.
 *
 * With TiCDC's enable_data_sharing, a table that has moved away keeps reading change events from
 * the old capture's event broker for a while (TiCDC issue 6316). So the broker's metric must reach
 * 0, too. TiCDC refreshes that metric every 5 s, so a 0 is trusted only if the value was seen to
 * fall, or after 5 s. The metric can stay above 0 forever, so it is ignored after 15 s. */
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

/* True if the capture's metrics have shown no work for long enough, so that only TiCDC's
 * confirmation is missing. The classic architecture needs two such reads in a row. The new
 * architecture needs one, but with enable_data_sharing its event broker must be idle, too. */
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

/* True if the capture's liveness is Stopping, which means that TiCDC has finished its drain. Always
 * true in the classic architecture, because there a capture that had no work never becomes
 * Stopping. */
static bool is_reported_drained(const struct td_core *core)
{
	return core->family == TD_FAMILY_CLASSIC || core->status.liveness == TD_STOPPING;
}

/* True if the capture looks empty but may have just been given tables that its metrics do not show
 * yet. This happens after an election: the new coordinator responds "0 remaining" to the drain
 * request just before it assigns all tables. A capture that is Draining or Stopping gets none. */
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
	/* The evidence has expired if either the read of the metrics or TiCDC's "0 remaining" is
	 * too old. evidence_ms is the time of the older of the two. */
	if (core->now_ms - evidence_ms >= TD_PROOF_VALID_MS)
		return false;
	core->proof_ms = evidence_ms;
	return true;
}
