/* The rules for several drains in TiCDC's classic architecture. See marks.h. */
#include "core/marks.h"

#include "core/missing_metrics.h"
#include "core/polling.h"
#include "core/timing.h"
#include "core/turn.h"

#include <string.h>

bool td_marks_must_wait(const struct td_core *core)
{
	if (core->family != TD_FAMILY_CLASSIC || core->status.liveness > TD_ALIVE)
		return false;
	return td_core_request_waits(core) || (core->peers.has_draining && td_turn_can_wait(core));
}

bool td_core_moves_by_table(const struct td_core *core)
{
	return core->family == TD_FAMILY_CLASSIC && core->peers.has_marked &&
	       !td_marks_must_wait(core);
}

bool td_marks_are_two(const struct td_core *core)
{
	return td_core_moves_by_table(core) && core->status.liveness > TD_ALIVE;
}

/* True if the last response to this kind of request is too recent for a mark or a table to have
 * arrived unseen. */
static bool was_just_read(const struct td_core *core, enum td_request_kind kind)
{
	return core->polls[kind].fresh_ms &&
	       core->clock.now_ms - core->polls[kind].received_ms < POLL_MEDIUM_MS;
}

/* True if the drain request would mark the local capture. TiCDC does not mark an empty capture. */
static bool would_mark(const struct td_core *core)
{
	if (core->family != TD_FAMILY_CLASSIC || core->status.liveness > TD_ALIVE)
		return false;
	if (td_missing_metrics_cast_doubt(core))
		return true;
	return !was_just_read(core, TD_REQUEST_COUNTS) || td_work_counts_nonzero(&core->counts);
}

/* True if each other pod that is to be drained has had time to get its capture marked. Even the
 * first pod in line waits: another may have requested its drain before it knew of this pod. */
static bool has_waited_for_others(const struct td_core *core)
{
	/* The sidecars notice the end of a mark up to one poll apart, which must not use up the
	 * head start. */
	int64_t skew_ms = core->marks.seen_ms ? RETRY_MS : 0;
	int64_t wait_ms = MARK_MS + (int64_t)core->peers.ahead * (HEAD_START_MS + skew_ms);

	return !core->peers.has_contender ||
	       td_unseen_for(core, TD_REQUEST_CAPTURES, core->marks.seen_ms, wait_ms);
}

static bool may_mark(const struct td_core *core)
{
	bool has_marked_pod_gone = core->peers.has_draining && !core->desired.peers_terminating;

	/* Without a list no single table can be moved, so a drain request is the only way left. */
	if (td_core_failing_for(core, TD_REQUEST_CAPTURES, OPTIONAL_RESPONSE_MS))
		return !core->peers.has_marked || has_marked_pod_gone;
	/* Without an owner the list is empty, and so hides all marks. */
	return was_just_read(core, TD_REQUEST_CAPTURES) && core->peers.coordinator[0] &&
	       !core->peers.has_marked && has_waited_for_others(core);
}

bool td_marks_withhold_drain(const struct td_core *core)
{
	return would_mark(core) && !may_mark(core);
}

void td_marks_pursue(struct td_core *core)
{
	bool has_mark_that_stays = core->peers.has_marked && !core->peers.has_draining;

	if (!td_marks_withhold_drain(core))
		return;
	/* Beside a mark no request will follow to show whether earlier failures last. */
	if (core->peers.has_marked)
		core->polls[TD_REQUEST_DRAIN].failing_ms = 0;
	td_poll_every(core, TD_REQUEST_CAPTURES, has_mark_that_stays ? RETRY_MS : POLL_MEDIUM_MS);
}

void td_marks_carry_over(const struct td_core *core, struct td_peers *peers)
{
	if (core->family != TD_FAMILY_CLASSIC || peers->coordinator[0] || peers->has_marked)
		return;
	peers->has_marked = core->peers.has_marked;
	peers->has_draining = core->peers.has_draining;
	peers->has_contender = core->peers.has_contender;
	peers->ahead = core->peers.ahead;
	memcpy(peers->slot_pod, core->peers.slot_pod, sizeof(peers->slot_pod));
	memcpy(peers->conflicting_versions, core->peers.conflicting_versions, TD_VERSIONS_MAX);
}

void td_marks_observe_peers(struct td_core *core)
{
	if (core->peers.has_marked)
		core->marks.seen_ms = core->clock.now_ms;
}

void td_marks_watch(struct td_core *core)
{
	bool expects_mark = core->peers.has_marked || core->peers.has_terminating;

	if (core->family == TD_FAMILY_CLASSIC)
		td_poll_every(core, TD_REQUEST_CAPTURES, expects_mark ? RETRY_MS : REMIND_MS);
}

/* True if gain_ms counts. It restarts with a proof. It also restarts with the pod's deletion, so
 * that pods that are deleted together give up one after the other. */
static bool has_gain_clock(const struct td_core *core)
{
	return core->marks.gain_ms &&
	       core->marks.gain_ms >= td_max_ms(core->proof.proven_ms, core->desired.since_ms);
}

void td_marks_observe_tables(struct td_core *core, uint32_t tables)
{
	/* If two classic captures drain at once, tables bounce between them, and the state flips
	 * between these two. So only a new lowest count is a gain. */
	bool is_moving = core->state == TD_STATE_MOVING || core->state == TD_STATE_PROVING;
	bool is_lowest = has_gain_clock(core) ? tables < core->marks.fewest_tables : tables > 0;

	if (!is_moving || !td_marks_are_two(core)) {
		core->marks.gain_ms = 0;
	} else if (is_lowest) {
		core->marks.fewest_tables = tables;
		core->marks.gain_ms = core->clock.now_ms;
	}
}

static bool gains_nothing(const struct td_core *core)
{
	int64_t patience_ms = TWO_MARKS_MS + core->peers.ahead * TWO_MARKS_STEP_MS;

	/* The patience spans several states, so td_unseen_for() would restart it too often. */
	return has_gain_clock(core) && td_core_is_fresh(core, TD_REQUEST_COUNTS) &&
	       td_has_lasted(core->marks.gain_ms, core->polls[TD_REQUEST_COUNTS].fresh_ms,
			     patience_ms);
}

int64_t td_marks_move_interval_ms(const struct td_core *core)
{
	/* Only a new list of the tables shows that a classic move has ended. */
	if (!td_marks_are_two(core))
		return POLL_SLOW_MS;
	/* TiCDC drops the move of a table that is under way. Between two marked captures a table
	 * rests only for a moment, so the moves are repeated quickly for as long as that helps. */
	return gains_nothing(core) ? RETRY_MS : POLL_FAST_MS;
}

bool td_marks_are_deadlocked(const struct td_core *core)
{
	return core->desired.pod_terminating && td_marks_are_two(core) && gains_nothing(core);
}
