/* These predicates only read the core. They schedule no request, and end no drain. */
#include "core/wait_reason.h"

#include "core/facts.h"
#include "core/marks.h"
#include "core/needs.h"
#include "core/pauses.h"
#include "core/polling.h"
#include "core/resignation.h"
#include "core/shared_timing.h"
#include "core/tables_first.h"
#include "core/turn.h"

bool td_core_has_work(const struct td_core *core)
{
	return td_core_has_counts(core) && td_work_counts_nonzero(&core->counts);
}

bool td_core_is_refused(const struct td_core *core)
{
	bool has_coordinator =
		core->peers.coordinator[0] && !td_core_is_failing(core, TD_REQUEST_CAPTURES);
	/* How long requests may fail before another pod is asked to take over. No pod can drain
	 * without a TiCDC coordinator, so allow time for an election. */
	int64_t span_ms = TD_TRANSIENT_MS + (has_coordinator ? 0 : TD_ELECTION_MS);

	if (td_tables_first_lack_login(core) && td_core_failing_for(core, TD_REQUEST_MOVE, span_ms))
		return true;
	/* A failing /status matters only while the capture ID is unknown. With the ID, the drain
	 * can be requested through other captures. */
	return td_core_failing_for(core, TD_REQUEST_FAMILY, span_ms) ||
	       td_core_failing_for(core, TD_REQUEST_DRAIN, span_ms) ||
	       (!core->status.id[0] &&
		td_core_failing_for(core, TD_REQUEST_STATUS, TD_TRANSIENT_MS));
}

bool td_core_cannot_list_captures(const struct td_core *core)
{
	return core->status.is_coordinator &&
	       td_core_failing_for(core, TD_REQUEST_CAPTURES, TD_TRANSIENT_MS);
}

/* True if another capture is marked in a pod that is not being deleted. A classic capture reports
 * Draining even when it is empty, so slot_pod_stays misses it. */
static bool has_mark_that_stays(const struct td_peers *peers)
{
	/* A silent capture may be the predecessor of the process that runs in its pod now. */
	if (peers->has_unresponsive || !peers->slot_pod[0])
		return false;
	return peers->has_marked && !peers->has_drained;
}

bool td_core_waits_for_restart(const struct td_core *core)
{
	/* A terminating pod of the new architecture frees the slot itself. */
	bool can_go_ahead = core->family != TD_FAMILY_CLASSIC && core->desired.pod_terminating &&
			    !core->since.no_destination_ms;

	if (can_go_ahead || core->family == TD_FAMILY_MANAGED || core->peers.has_draining)
		return false;
	return core->peers.slot_pod_stays || has_mark_that_stays(&core->peers);
}

bool td_core_is_blocked_by_mark(const struct td_core *core)
{
	bool moves_fail = core->skipped.cause != TD_SKIPPED_NONE ||
			  td_core_failing_for(core, TD_REQUEST_MOVE, TD_TRANSIENT_MS);

	return moves_fail && td_core_moves_by_table(core) && td_core_waits_for_restart(core);
}

static bool is_pending(const struct td_core *core)
{
	return core->state <= TD_STATE_ASKING;
}

static bool is_moving(const struct td_core *core)
{
	return core->state == TD_STATE_MOVING || core->state == TD_STATE_HANDING_OFF;
}

static bool is_under_way(const struct td_core *core)
{
	return is_pending(core) || is_moving(core) || core->state == TD_STATE_PROVING;
}

static bool is_blocked_by_versions(const struct td_core *core)
{
	bool would_move = is_under_way(core) || core->state == TD_STATE_DRY_RUN;

	return would_move && core->state != TD_STATE_IDLE && td_core_has_work(core) &&
	       td_core_has_version_conflict(core);
}

/* True if the drain is prepared, and would begin if TiCDC and the other pods let it. */
static bool waits_to_begin(const struct td_core *core)
{
	if (core->state == TD_STATE_IDENTIFYING)
		return td_core_awaited_pod(core);
	if (core->state == TD_STATE_MOVING_OWNERSHIP)
		return td_core_request_waits(core) || td_steps_forbid_election(core) ||
		       td_core_is_guarded(core);
	return core->state == TD_STATE_ASKING;
}

/* A request that the guard also withholds names that cause, which needs a person. */
static bool is_blocked_by_closing(const struct td_core *core)
{
	if (!core->desired.pod_terminating && td_core_is_guarded(core))
		return false;
	if (core->state == TD_STATE_HANDING_OFF)
		return td_steps_keep_pod(core);
	return core->state == TD_STATE_MOVING_OWNERSHIP;
}

/* A drain that TiCDC has begun goes on, so only its pod's stop waits. */
static bool is_blocked_by_tikv(const struct td_core *core)
{
	if (!is_under_way(core) || core->state == TD_STATE_MOVING || td_core_is_refused(core))
		return false;
	return td_core_waits_for_tikv(core) && !td_core_is_resigning(core);
}

/* The wait for healthy sinks is part of every drain's preparation, so only a long one counts. */
static bool is_blocked_by_sinks(const struct td_core *core)
{
	return core->desired.pod_terminating && !td_pauses_have_batch(core) &&
	       td_elapsed(core, core->desired.since_ms, TD_TRANSIENT_MS);
}

/* True if an unfinished step keeps the drain from what it would do next. */
static bool is_blocked_by(const struct td_core *core, enum td_step step)
{
	enum td_wait_reason reason = td_step_wait_reason(step);
	bool is_resigning = core->state == TD_STATE_MOVING_OWNERSHIP && td_core_is_resigning(core);

	if (reason == TD_WAIT_REASON_PAUSE && is_resigning)
		return false;
	if (step == TD_STEP_TIKV)
		return is_blocked_by_tikv(core);
	if (step == TD_STEP_RESUMES)
		return !td_core_awaited_pod(core);
	if (step == TD_STEP_SINKS)
		return is_blocked_by_sinks(core);
	if (step == TD_STEP_CLOSING)
		return is_blocked_by_closing(core);
	return reason != TD_WAIT_REASON_NONE;
}

enum td_step td_core_awaited_step(const struct td_core *core)
{
	for (enum td_step step = 0; step < TD_STEP_COUNT; step++)
		if (is_blocked_by(core, step) && td_step_is_unfinished(core, step))
			return step;
	return TD_STEP_COUNT;
}

/* True if the pod is empty, and so waits only for its stop. */
static bool waits_to_stop(const struct td_core *core)
{
	bool is_empty = core->state == TD_STATE_PROVING || core->state == TD_STATE_EMPTY ||
			core->state == TD_STATE_DRAINED;

	return is_empty && core->desired.pod_terminating;
}

static enum td_wait_reason wait_reason_of_beginning(const struct td_core *core, enum td_step step)
{
	enum td_wait_reason reason = td_step_wait_reason(step);

	if (td_core_is_refused(core) ||
	    td_core_failing_for(core, TD_REQUEST_DRAIN, TD_TRANSIENT_MS))
		return TD_WAIT_REASON_FAILING_CALLS;
	if (reason == TD_WAIT_REASON_PAUSE)
		return reason;
	if (step == TD_STEP_HEALTH && !td_core_awaited_pod(core))
		return reason;
	/* The later steps give way, because unfinished moves are normal while another pod drains.
	 */
	if (td_core_awaited_pod(core) || core->peers.slot_pod[0] || td_core_waits_for_slot(core))
		return TD_WAIT_REASON_SLOT;
	return td_tables_first_goes_well(core) ? TD_WAIT_REASON_NONE : reason;
}

enum td_wait_reason td_core_wait_reason(const struct td_core *core)
{
	enum td_step step = td_core_awaited_step(core);
	enum td_wait_reason reason = td_step_wait_reason(step);

	if (is_blocked_by_versions(core))
		return TD_WAIT_REASON_VERSIONS;
	if (is_pending(core) && td_core_stays_in_office(core, TD_TRANSIENT_MS))
		return TD_WAIT_REASON_RESIGNATION;
	if (is_pending(core) && td_core_cannot_list_captures(core))
		return TD_WAIT_REASON_CAPTURE_LIST;
	/* An empty pod needs no destination: it stops after its proof. */
	if (is_under_way(core) && td_core_awaits_new_pod(core) && !td_core_looks_empty(core))
		return TD_WAIT_REASON_NEW_POD;
	if (reason == TD_WAIT_REASON_TIKV)
		return reason;
	if (waits_to_begin(core))
		return wait_reason_of_beginning(core, step);
	if (reason == TD_WAIT_REASON_PAUSE && waits_to_stop(core))
		return reason;
	if (reason != TD_WAIT_REASON_NONE && core->state == TD_STATE_HANDING_OFF)
		return reason;
	if (is_moving(core) && td_core_is_blocked_by_mark(core))
		return TD_WAIT_REASON_SLOT;
	return TD_WAIT_REASON_NONE;
}
