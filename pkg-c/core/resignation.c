/* TiCDC has no conditional resignation: any capture forwards the request to the coordinator of that
 * moment. So each reason against a resignation is checked here, just before the request. */
#include "core/resignation.h"

#include "core/facts.h"
#include "core/peer_loss.h"
#include "core/polling.h"
#include "core/steps.h"
#include "core/timing.h"

/* A healthy TiCDC has its next coordinator within this time. Until then, requests for the
 * coordinator can fail, although the former one no longer calls itself so. */
static constexpr int64_t USUAL_ELECTION_MS = SECOND;

void td_resignation_record_request(struct td_core *core)
{
	core->resignation.requests++;
}

void td_resignation_observe_election(struct td_core *core)
{
	core->resignation.left_ms = 0;
}

/* Starts the clock of is_left_to_writer(), once in each state. */
static void leave_to_writer(struct td_core *core)
{
	if (core->desired.has_other_writer && core->resignation.left_ms < core->entered_ms)
		core->resignation.left_ms = core->clock.now_ms;
}

/* True while the resignation is left to the daemon that writes the drain's status. If a pod's own
 * sidecar and its helper both asked, the second request would depose the new coordinator. */
static bool is_left_to_writer(const struct td_core *core)
{
	return core->desired.has_other_writer &&
	       !td_elapsed(core, core->resignation.left_ms, OTHER_WRITER_MS);
}

static void watch_sinks(struct td_core *core)
{
	if (core->family == TD_FAMILY_CLASSIC)
		td_poll_every(core, TD_REQUEST_SINKS, POLL_SLOW_MS);
}

/* True unless the sinks have just been found clear. A classic owner closes them before it gives up
 * its office, and runs no changefeed meanwhile. A blocked send to Kafka cannot be cancelled. */
static bool may_wait_for_sink(const struct td_core *core)
{
	const struct td_poll *sinks = &core->polls[TD_REQUEST_SINKS];
	bool is_recent = sinks->fresh_ms && core->clock.now_ms - sinks->received_ms <= POLL_SLOW_MS;

	return core->family == TD_FAMILY_CLASSIC && (!is_recent || core->blocked_changefeed[0]);
}

void td_resignation_request_list(struct td_core *core)
{
	const struct td_poll *sinks = &core->polls[TD_REQUEST_SINKS];
	struct td_poll *list = &core->polls[TD_REQUEST_CHECKPOINTS];

	if (!sinks->in_flight || list->sent_event > sinks->sent_event)
		return;
	/* An earlier list may hang at a peer, or at the former owner, so a new list replaces it. */
	if (list->via_peer || list->sent_event < core->entered_event)
		list->in_flight = false;
	list->wanted = true;
}

void td_resignation_prepare(struct td_core *core)
{
	if (core->family == TD_FAMILY_UNKNOWN)
		td_poll_once_after(core, TD_REQUEST_SINKS, core->entered_event);
}

int64_t td_resignation_poll_ms(const struct td_core *core, int64_t usual_ms)
{
	int64_t requested_ms = core->polls[TD_REQUEST_RESIGN].sent_ms;

	return td_elapsed(core, requested_ms, USUAL_ELECTION_MS) ? usual_ms : POLL_FAST_MS;
}

bool td_core_is_resigning(const struct td_core *core)
{
	const struct td_poll *poll = &core->polls[TD_REQUEST_RESIGN];

	return poll->in_flight || !td_elapsed(core, poll->sent_ms, RESIGN_MS);
}

bool td_core_stays_in_office(const struct td_core *core, int64_t span_ms)
{
	if (!core->status.is_coordinator || td_core_is_failing(core, TD_REQUEST_STATUS))
		return false;
	return !core->peers.coordinator[0] &&
	       td_has_lasted(core->since.no_coordinator_ms, core->last.responded_ms, span_ms);
}

void td_resignation_request(struct td_core *core, int64_t pause_ms)
{
	int64_t max_ms = pause_ms * RESIGN_BACKOFF_FACTOR_MAX;
	bool coordinator_is_unknown = td_core_is_failing(core, TD_REQUEST_STATUS) &&
				      td_core_is_failing(core, TD_REQUEST_CAPTURES);

	/* If the local capture has died, the request would depose the next coordinator. */
	if (coordinator_is_unknown)
		return;
	/* An owner that has stopped for its versions never finishes a resignation, and refuses all
	 * requests from then on. */
	if (td_core_has_version_conflict(core))
		return;
	/* If the local capture resigned for a peer that does not respond, TiCDC would have no
	 * coordinator until that peer's lease ends. Without a live peer, the local capture is the
	 * only possible coordinator, whatever its last status says. */
	td_peer_loss_probe_in_doubt(core);
	if (!td_peer_loss_has_live_peer(core))
		return;
	if (td_steps_forbid_election(core))
		return;
	watch_sinks(core);
	if (may_wait_for_sink(core))
		return;
	leave_to_writer(core);
	if (is_left_to_writer(core))
		return;
	td_poll_every(core, TD_REQUEST_RESIGN,
		      td_backoff_ms(core->resignation.requests + 1, pause_ms, max_ms));
}
