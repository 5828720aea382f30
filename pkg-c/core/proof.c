/* Collects the evidence that a capture is empty, and decides when it is sufficient. */
#include "core/proof.h"

#include "core/facts.h"
#include "core/guard.h"
#include "core/hand_off.h"
#include "core/missing_metrics.h"
#include "core/move_race.h"
#include "core/needs.h"
#include "core/polling.h"
#include "core/stalls.h"
#include "core/steps.h"
#include "core/timing.h"

/* Proving: how long the metric counts.brokers (the tables that read events from this capture) can
 * be stale. TiCDC refreshes it every 5 s, and the rest is a margin. */
#define BROKER_REFRESH_MS 5200
/* Identifying to Proving: once its metrics have shown no work for this long, a capture counts as
 * empty even if TiCDC has not confirmed the drain. TiCDC sometimes never does. */
#define BY_DURATION_MS 15000
/* Proving: the time from when TiCDC's coordinator assigns a table until the capture's metrics show
 * it. */
#define PLACING_MS 1000
/* HandingOff: how long requests to TiCDC's coordinator may fail. They do briefly while a new one
 * starts. */
#define NEW_COORDINATOR_MS 5000
/* HandingOff: how long an empty pod that could stop waits for the list of changefeeds. If they are
 * not paused, TiCDC's balancer refills the pod within 5 s. */
#define EMPTY_POD_WAIT_MS 1000

static_assert(BROKER_REFRESH_MS + POLL_SLOW_MS < FIRST_PROOF_MS, "a proof ends before its turn");
static_assert(BROKER_REFRESH_MS < BY_DURATION_MS, "the proof by duration is the last resort");
static_assert(BY_DURATION_MS < NEWCOMER_MS, "an empty pod is proven before it gives up");
static_assert(PLACING_MS < TD_PROOF_VALID_MS, "a zero is still valid after the wait for tables");

void td_proof_reset(struct td_core *core)
{
	core->proof.empty_ms = 0;
	core->proof.broker_fell = false;
	core->proof.settled_event = 0;
}

static bool has_been_empty_for(const struct td_core *core, int64_t span_ms)
{
	return td_has_lasted(core->proof.empty_ms, core->polls[TD_REQUEST_COUNTS].fresh_ms,
			     span_ms);
}

bool td_proof_by_duration(const struct td_core *core)
{
	return has_been_empty_for(core, BY_DURATION_MS);
}

/* True if nothing can give tables to this classic capture. TiCDC's placing and balance avoid a
 * marked capture, but the drain of another capture does not. */
static bool is_only_marked_capture(const struct td_core *core)
{
	const struct td_peers *peers = &core->peers;
	bool may_meet_drain = peers->has_marked || peers->has_contender || peers->has_terminating;

	if (core->desired.peers_terminating || td_core_is_failing(core, TD_REQUEST_CAPTURES))
		return false;
	return td_core_is_marked(core) && !may_meet_drain;
}

/* True if the capture's metrics have shown no work for long enough to be trusted. `is_first` is
 * true for the first read that shows no work. */
static bool is_settled(const struct td_core *core, bool is_first)
{
	/* In TiCDC's classic architecture, a capture that had no work stays Alive after its drain.
	 * So a capture that can still get tables needs a second read of its metrics. */
	if (core->family == TD_FAMILY_CLASSIC)
		return !is_first || is_only_marked_capture(core);
	if (!core->shares_data || td_proof_by_duration(core))
		return true;
	/* With TiCDC's enable_data_sharing, a moved table keeps reading change events from its old
	 * capture for a while (TiCDC issue 6316). Wait until no such reader is left. TiCDC can leak
	 * a reader forever, so the check above limits the wait to 15 s. */
	if (core->counts.brokers != 0)
		return false;
	/* counts.brokers is 0, but may be stale: TiCDC refreshes it only every 5 s. Trust it once
	 * it has been seen to fall, or once that time has passed. */
	return core->proof.broker_fell || has_been_empty_for(core, BROKER_REFRESH_MS);
}

void td_proof_add_sample(struct td_core *core, const struct td_work_counts *counts)
{
	uint32_t brokers_before = core->counts.brokers;
	bool is_first = !core->proof.empty_ms || counts->brokers > brokers_before;

	core->counts = *counts;
	if (is_first || td_work_counts_nonzero(counts))
		td_proof_reset(core);
	if (td_work_counts_nonzero(counts))
		return;
	if (is_first)
		core->proof.empty_ms = core->clock.now_ms;
	core->proof.broker_fell = core->proof.broker_fell || counts->brokers < brokers_before;
	if (!is_settled(core, is_first))
		core->proof.settled_event = 0;
	else if (!core->proof.settled_event)
		core->proof.settled_event = core->events;
}

void td_proof_observe_remaining(struct td_core *core, int64_t remaining)
{
	if (remaining != 0)
		td_proof_forget_zeros(core);
	else if (!core->proof.first_zero_ms)
		core->proof.first_zero_ms = core->clock.now_ms;
}

void td_proof_forget_zeros(struct td_core *core)
{
	core->proof.first_zero_ms = 0;
}

/* True if the capture reports Stopping, as it does after a finished drain. That alone does not
 * prove it empty: a capture that loses its etcd session can report Stopping, too.
 *
 * The check is skipped for TiCDC's classic architecture, where a capture that had no work stays
 * Alive. */
static bool is_reported_drained(const struct td_core *core)
{
	return core->family == TD_FAMILY_CLASSIC || core->status.liveness == TD_STOPPING;
}

/* True if the capture may have just received tables that its metrics do not show yet.
 *
 * In TiCDC's classic architecture, a newly elected coordinator answers a drain request with
 * "0 remaining" before it has scheduled the tables. It may then give some to the local capture,
 * unless that capture is Draining or Stopping. */
static bool may_be_getting_work(const struct td_core *core)
{
	if (core->status.liveness > TD_ALIVE || !core->proof.first_zero_ms)
		return false;
	return core->polls[TD_REQUEST_COUNTS].fresh_ms - core->proof.first_zero_ms < PLACING_MS;
}

/* Enters the state Empty if the oldest piece of evidence is recent enough. That state's phase is
 * Drained, so a pod that waits for TiKV, or has yet to learn whether it must, stays out of it. */
static void accept_if_recent(struct td_core *core, int64_t evidence_ms)
{
	bool may_have_to_wait =
		td_core_awaits_checkpoints(core) || td_core_needs(core, TD_NEEDS_LOOK_BEFORE_STOP);

	if (td_core_waits_for_tikv(core) || may_have_to_wait)
		return;
	if (core->clock.now_ms - evidence_ms >= TD_PROOF_VALID_MS)
		return;
	core->proof.proven_ms = evidence_ms;
	core->proof.is_of_tables = false;
	td_core_become(core, TD_STATE_EMPTY);
}

/* True if the metrics alone prove an owner empty. TiCDC does not count its owner's tables, and the
 * balancer would refill it during a longer wait. The drain of another pod may fill it at any time.
 */
static bool is_empty_owner(const struct td_core *core)
{
	return td_core_stops_as_owner(core) && !core->peers.has_terminating &&
	       has_been_empty_for(core, PLACING_MS);
}

/* True if TiCDC has responded "0 remaining" to a request that was sent after the metrics settled.
 */
static bool has_confirming_zero(const struct td_core *core)
{
	return core->remaining == 0 &&
	       core->polls[TD_REQUEST_DRAIN].fresh_event >= core->proof.settled_event;
}

static int64_t confirmation_poll_ms(const struct td_core *core)
{
	if (td_core_waits_for_tikv(core))
		return RETRY_MS;
	return td_core_needs(core, TD_NEEDS_LOOK_BEFORE_STOP) ? POLL_MEDIUM_MS : POLL_FAST_MS;
}

/* True if only the checkpoints are awaited. The evidence is renewed afterwards, if it is too old.
 */
static bool lacks_only_checkpoints(const struct td_core *core)
{
	return core->proof.settled_event && has_confirming_zero(core) &&
	       is_reported_drained(core) && td_core_needs(core, TD_NEEDS_LOOK_BEFORE_STOP);
}

void td_proof_pursue(struct td_core *core)
{
	int64_t read_ms = core->polls[TD_REQUEST_COUNTS].received_ms;
	int64_t confirmed_ms = core->polls[TD_REQUEST_DRAIN].fresh_ms;

	if (may_be_getting_work(core))
		core->proof.settled_event = 0;
	if (lacks_only_checkpoints(core))
		return;
	td_poll_every(core, TD_REQUEST_COUNTS,
		      core->proof.settled_event ? POLL_SLOW_MS : POLL_MEDIUM_MS);
	if (!core->proof.settled_event)
		return;
	td_poll_once_after(core, TD_REQUEST_DRAIN, core->proof.settled_event);
	td_poll_every(core, TD_REQUEST_DRAIN, confirmation_poll_ms(core));
	if (td_proof_by_duration(core) || is_empty_owner(core))
		accept_if_recent(core, read_ms);
	else if (has_confirming_zero(core) && is_reported_drained(core))
		accept_if_recent(core, td_min_ms(read_ms, confirmed_ms));
	else if (has_confirming_zero(core))
		td_poll_every(core, TD_REQUEST_STATUS, POLL_MEDIUM_MS);
}

/* True if TiCDC cannot drain, or if that is just being detected again, as after a resignation. */
static bool may_be_undrainable(const struct td_core *core)
{
	if (core->family == TD_FAMILY_UNKNOWN)
		return !td_core_failing_for(core, TD_REQUEST_FAMILY, NEW_COORDINATOR_MS);
	return core->family == TD_FAMILY_UNDRAINABLE;
}

/* Returns how long the list of changefeeds may fail or hang. */
static int64_t list_patience_ms(const struct td_core *core)
{
	/* After a resignation, the new coordinator lists nothing until it has heard from each
	 * capture. That takes longer if a capture has just stopped. */
	if (core->resignation.requests)
		return TD_ELECTION_MS;
	return core->desired.hook_waits ? EMPTY_POD_WAIT_MS : NEW_COORDINATOR_MS;
}

/* A TiCDC that cannot drain confirms nothing, but it has no work to give while all changefeeds are
 * paused. True until work, a changefeed that is not paused, or errors have ruled that proof out. */
static bool is_pause_possible(const struct td_core *core)
{
	const struct td_poll *list = &core->polls[TD_REQUEST_CHANGEFEEDS];
	/* Tables that the sidecar has moved may come back, even if the list lacks their changefeed:
	 * it covers only one keyspace. */
	bool has_work = td_work_counts_nonzero(&core->counts) || core->last.moved_ms;

	if (!may_be_undrainable(core) || has_work)
		return false;
	if (td_core_is_failing(core, TD_REQUEST_COUNTS) || td_hand_off_is_out_of_time(core))
		return false;
	if (td_core_is_failing(core, TD_REQUEST_CHANGEFEEDS))
		return !td_elapsed(core, list->failing_ms, list_patience_ms(core));
	if (list->in_flight && td_elapsed(core, list->sent_ms, list_patience_ms(core)))
		return false;
	return !td_core_is_fresh(core, TD_REQUEST_CHANGEFEEDS) || core->all_paused;
}

static void watch_pause(struct td_core *core)
{
	td_poll_now_and_every(core, TD_REQUEST_CHANGEFEEDS, POLL_SLOW_MS);
	td_poll_now_and_every(core, TD_REQUEST_COUNTS, POLL_SLOW_MS);
}

/* True if the changefeeds and the metrics were read in this state, and all changefeeds are paused.
 */
static bool is_read_as_paused(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_COUNTS) &&
	       td_core_is_fresh(core, TD_REQUEST_CHANGEFEEDS) && core->all_paused;
}

static void accept_pause_if_recent(struct td_core *core)
{
	accept_if_recent(core, td_min_ms(core->polls[TD_REQUEST_COUNTS].received_ms,
					 core->polls[TD_REQUEST_CHANGEFEEDS].received_ms));
}

static void pursue_by_pause(struct td_core *core)
{
	watch_pause(core);
	if (is_read_as_paused(core) && core->family == TD_FAMILY_UNDRAINABLE)
		accept_pause_if_recent(core);
}

/* True if the metrics show no table, and the pod can stop at once. Nothing keeps TiCDC's balancer
 * from returning tables, so only the sidecar that holds the hook can prove a hand-off. */
static bool is_read_without_tables(const struct td_core *core)
{
	if (!core->desired.hook_waits || !td_core_gets_hand_off(core))
		return false;
	if (!td_core_is_fresh(core, TD_REQUEST_COUNTS) || td_core_lacks_metrics(core))
		return false;
	return !td_work_counts_may_have_tables(&core->counts) &&
	       !(core->metrics.missing & TD_METRICS_OF_WORK);
}

/* The pod's maintainers stop with it, so it obeys the guard like a pod with work. */
static void pursue_without_tables(struct td_core *core)
{
	int64_t read_ms = core->polls[TD_REQUEST_COUNTS].received_ms;

	if (td_steps_keep_pod(core) || td_guard_forbids_stop(core))
		return;
	td_poll_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
	if (td_missing_metrics_cast_doubt(core) || td_core_awaits_checkpoints(core))
		return;
	/* Tables can return at any moment, so a read from before one of these waits is repeated. */
	if (td_elapsed(core, read_ms, DRAIN_TICK_MS)) {
		td_poll_every(core, TD_REQUEST_COUNTS, 0);
		return;
	}
	core->proof.proven_ms = read_ms;
	core->proof.is_of_tables = true;
	td_core_become(core, TD_STATE_EMPTY);
}

bool td_proof_may_follow_hand_off(const struct td_core *core)
{
	if (td_hand_off_is_out_of_time(core))
		return false;
	return is_pause_possible(core) || is_read_without_tables(core);
}

void td_proof_pursue_after_hand_off(struct td_core *core)
{
	if (is_pause_possible(core))
		pursue_by_pause(core);
	else if (is_read_without_tables(core))
		pursue_without_tables(core);
}

bool td_proof_is_refuted(const struct td_core *core)
{
	if (core->proof.is_of_tables)
		return td_work_counts_may_have_tables(&core->counts);
	return td_work_counts_nonzero(&core->counts);
}

bool td_core_is_handed_off(const struct td_core *core)
{
	bool is_proven = core->state == TD_STATE_EMPTY || core->state == TD_STATE_DRAINED;

	return is_proven && core->proof.is_of_tables;
}

void td_proof_pursue_without_drain(struct td_core *core)
{
	if (!td_core_is_read_as_empty(core))
		return;
	watch_pause(core);
	if (is_read_as_paused(core))
		accept_pause_if_recent(core);
	else if (td_proof_by_duration(core))
		accept_if_recent(core, core->polls[TD_REQUEST_COUNTS].received_ms);
}
