/* Implements pauses.h. A drain that is under way ticks, so no wait here needs a wake-up. */
#include "core/pauses.h"

#include "core/facts.h"
#include "core/needs.h"
#include "core/polling.h"
#include "core/timing.h"

/* How long a drain waits for its first list of checkpoints. */
static constexpr int64_t LIST_WAIT_MS = 10000;
/* How long it waits for a list that shows its pauses. */
static constexpr int64_t RELIST_WAIT_MS = 3000;
/* A batch needs about this long for its notice, its requests, and the second look. */
static constexpr int64_t BATCH_MIN_MS = TD_PAUSE_NOTICE_MS + TD_PAUSE_QUIET_MS + SECOND;
/* A pod stops waiting for a pause to close this long before its deadline. Its stop would then be an
 * election anyway, and a resignation leaves it the time to drain. */
static constexpr int64_t LAST_ELECTION_MS = 20000;

static const struct td_known_changefeeds *records(const struct td_core *core)
{
	static const struct td_known_changefeeds none;

	return core->known ? core->known : &none;
}

/* Returns the end of a wait, which leaves the drain at least half of its remaining time. A sidecar
 * with a fault can pause nothing, so it does not wait for that beyond its own limit. */
static int64_t wait_end_ms(const struct td_core *core, int64_t from_ms, int64_t span_ms)
{
	int64_t end_ms = from_ms + td_min_ms(span_ms, (core->desired.deadline_ms - from_ms) / 2);

	if (!core->desired.has_fault || td_core_has_begun_drain(core))
		return end_ms;
	return td_min_ms(end_ms, core->desired.since_ms + TD_FAULTY_HOLD_MS);
}

static bool has_time(const struct td_core *core, int64_t from_ms, int64_t span_ms)
{
	return core->clock.now_ms < wait_end_ms(core, from_ms, span_ms);
}

static bool is_terminating_at_risk(const struct td_core *core)
{
	return core->desired.pod_terminating && td_core_can_lose_rows(core);
}

static bool is_requested_at_risk(const struct td_core *core)
{
	return !core->desired.pod_terminating && core->desired.requested &&
	       td_core_may_withhold_drain(core);
}

static bool waits_for_sinks(const struct td_core *core)
{
	return td_core_needs(core, TD_NEEDS_WAIT_FOR_SINK);
}

/* ---- the choice of the changefeeds ---- */

static bool has_due_pause(const struct td_core *core)
{
	for (size_t i = 0; i < records(core)->count; i++)
		if (records(core)->at[i].is_due_for_pause)
			return true;
	return false;
}

bool td_pauses_have_batch(const struct td_core *core)
{
	return has_due_pause(core) || core->desired.pauses.is_pauser_busy;
}

/* No drain may follow a pause that is missing, so a short grace period serves the pause first. */
int64_t td_pauses_batch_end_ms(const struct td_core *core)
{
	int64_t from_ms = core->pauses.termination.wait_ms;
	int64_t earliest_ms = td_min_ms(from_ms + BATCH_MIN_MS, core->desired.deadline_ms);

	return td_max_ms(wait_end_ms(core, from_ms, TD_PAUSE_WAIT_MS), earliest_ms);
}

bool td_pauses_may_follow_own_election(const struct td_core *core)
{
	bool may_have_resigned = core->resignation.requests ||
				 td_elapsed(core, core->desired.since_ms, TD_PAUSE_SEEN_MS);

	return may_have_resigned && !td_elapsed(core, core->pauses.resigning_ms, TD_PAUSE_QUIET_MS);
}

/* True if a list since the termination comes from a TiCDC of the new architecture. */
static bool has_usable_list(const struct td_core *core)
{
	if (!td_core_knows_architecture(core) || td_state_is_terminal(core->state))
		return false;
	return core->findings.are_of_termination &&
	       records(core)->listed_ms > core->pauses.termination.since_ms;
}

static bool may_choose(const struct td_core *core)
{
	return td_core_may_pause(core) && has_usable_list(core) && !td_pauses_have_batch(core);
}

/* True if the metrics have named a keyspace since the last list, or if they may yet do so. */
static bool awaits_coverage(const struct td_core *core)
{
	const struct td_known_changefeeds *known = records(core);
	bool lists_nothing = known->keyspaces.is_default_empty && !known->keyspaces.count;

	return td_core_shows(core, TD_RULE_NEW_KEYSPACE) ||
	       (lists_nothing && !known->drain.has_load);
}

static void choose_batch(struct td_core *core)
{
	bool has_chosen = false;

	for (size_t i = 0; i < records(core)->count; i++) {
		struct td_known_changefeed *changefeed = &records(core)->at[i];

		if (changefeed->is_chosen_for_pause ||
		    !td_changefeed_needs(changefeed, core, TD_NEEDS_PAUSE))
			continue;
		changefeed->is_chosen_for_pause = true;
		changefeed->is_due_for_pause = true;
		has_chosen = true;
	}
	if (!has_chosen)
		return;
	core->pauses.termination.wait_ms = core->clock.now_ms;
	/* A chosen changefeed needs no further wait for its sink. */
	td_needs_judge(core);
}

static void choose_changefeeds(struct td_core *core)
{
	struct td_termination_pauses *state = &core->pauses.termination;
	bool is_late_first_look =
		!state->has_looked && td_elapsed(core, state->lags_due_ms, TD_PAUSE_WAIT_MS);
	bool is_waiting;

	/* A sidecar that has restarted must not pause for the lag of its own drain. */
	if (is_late_first_look && td_core_is_marked(core))
		state->is_choice_made = true;
	state->has_looked = true;
	choose_batch(core);
	is_waiting = td_core_waits_for_tikv(core) || waits_for_sinks(core) || awaits_coverage(core);
	if (records(core)->listed_ms > state->lags_due_ms && !is_waiting)
		state->is_choice_made = true;
}

bool td_pauses_await_choice(const struct td_core *core)
{
	const struct td_termination_pauses *state = &core->pauses.termination;

	if (!td_core_may_pause(core) || state->is_choice_made)
		return false;
	if (waits_for_sinks(core))
		return true;
	return has_time(core, state->wait_ms, TD_PAUSE_WAIT_MS) &&
	       has_time(core, state->lags_due_ms, LIST_WAIT_MS);
}

/* True if no list shows the last batch's pauses yet. A drain that began now would take those
 * changefeeds for running, and so for at risk. */
static bool has_unlisted_pause(const struct td_core *core)
{
	if (core->desired.pauses.is_report_refused && !core->desired.pauses.has_requested)
		return false;
	if (td_elapsed(core, core->pauses.termination.pausing_ms, RELIST_WAIT_MS))
		return false;
	for (size_t i = 0; i < records(core)->count; i++)
		if (records(core)->at[i].is_chosen_for_pause && !records(core)->at[i].is_stopped)
			return true;
	return false;
}

bool td_pauses_await_stops(const struct td_core *core)
{
	if (!is_terminating_at_risk(core) || core->clock.now_ms >= td_pauses_batch_end_ms(core))
		return false;
	return td_pauses_have_batch(core) || has_unlisted_pause(core);
}

bool td_pauses_may_precede_drain(const struct td_core *core)
{
	if (!core->desired.pod_terminating || !td_core_may_withhold_drain(core))
		return false;
	return !td_core_waits_for_tikv(core) &&
	       (waits_for_sinks(core) || td_pauses_await_stops(core));
}

/* ---- keeping elections apart ---- */

/* Only the inventories of a terminating pod keep has_any_maintainer up to date. */
static bool shows_closing(const struct td_core *core)
{
	for (size_t i = 0; i < records(core)->count; i++) {
		const struct td_known_changefeed *changefeed = &records(core)->at[i];
		bool is_here = changefeed->has_maintainer_here || changefeed->has_tables_here;
		bool is_elsewhere = core->desired.pod_terminating && changefeed->has_any_maintainer;

		if (changefeed->is_stopped && (is_here || is_elsewhere))
			return true;
	}
	return false;
}

static void observe_closing(struct td_core *core)
{
	struct td_pause_clocks *pauses = &core->pauses;
	bool was_closing = pauses->is_closing;

	/* Without a current list, no changefeed counts as stopped. */
	if (records(core)->listed_ms)
		pauses->is_closing = shows_closing(core);
	if (!pauses->is_closing)
		return;
	pauses->closing_ms = core->clock.now_ms;
	if (!was_closing)
		pauses->closing_since_ms = core->clock.now_ms;
}

/* True if an inventory since the last pause has read all captures, and none has a maintainer of a
 * stopped changefeed. Only a list since then says which changefeeds are stopped. */
static bool have_pauses_finished(const struct td_core *core)
{
	const struct td_known_changefeeds *known = records(core);
	int64_t read_ms = td_min_ms(known->listed_ms, known->inventory.began_ms);

	if (read_ms <= core->pauses.termination.pausing_ms || !known->inventory.has_all_captures)
		return false;
	if (known->inventory.began_ms < core->pauses.closing_since_ms)
		return false;
	for (size_t i = 0; i < known->count; i++)
		if (known->at[i].is_stopped && known->at[i].has_any_maintainer)
			return false;
	return true;
}

/* Follows the pauses of all pods, because the coordinator's pod need not have requested them. */
static void observe_pauses(struct td_core *core)
{
	const struct td_open_pauses *open = &core->desired.pauses.open;
	struct td_termination_pauses *state = &core->pauses.termination;
	bool has_new_pause = open->paused_wall_ms > state->newest_wall_ms;

	if (!core->desired.pauses.is_only_pod)
		state->other_pod_ms = core->clock.now_ms;
	if (open->is_resuming)
		state->lags_due_ms = core->clock.now_ms;
	if (has_new_pause) {
		state->newest_wall_ms = open->paused_wall_ms;
		state->wait_ms = core->clock.now_ms;
	}
	if (has_new_pause || open->is_pausing || open->is_resuming || td_pauses_have_batch(core)) {
		state->pausing_ms = core->clock.now_ms;
		state->finished_ms = 0;
	} else if (!have_pauses_finished(core)) {
		state->finished_ms = 0;
	} else if (!state->finished_ms) {
		state->finished_ms = core->clock.now_ms;
	}
}

/* True if a second look agrees, so that an election no longer loses the pauses' checkpoints. */
static bool are_pauses_settled(const struct td_core *core)
{
	return td_has_lasted(core->pauses.termination.finished_ms,
			     records(core)->inventory.began_ms, TD_PAUSE_QUIET_MS);
}

/* True if no other pod can be elected. One that has just gone may still run, or be replaced. */
static bool stays_only_pod(const struct td_core *core)
{
	return core->desired.pauses.is_only_pod &&
	       td_elapsed(core, core->pauses.termination.other_pod_ms, LIST_DELAY_MS);
}

/* True if a pause may still be closing, and an election could then harm it. A coordinator that has
 * long listed nothing may hang, which only an election cures. Beside a capture that does not
 * respond, no inventory can show a pause finished, so only one that is seen closing counts. */
static bool is_long_wait_useful(const struct td_core *core)
{
	bool is_young = core->desired.pauses.open.may_be_closing;
	bool was_seen_closing = !td_elapsed(core, core->pauses.closing_ms, TD_PAUSE_WAIT_MS);
	bool can_see_end = !core->peers.has_unresponsive;

	if (core->desired.namespace_terminating || stays_only_pod(core))
		return false;
	if (td_core_failing_for(core, TD_REQUEST_CHECKPOINTS, TD_PAUSE_WAIT_MS))
		return false;
	return was_seen_closing || (is_young && can_see_end);
}

/* True if an election could lose a paused changefeed's checkpoint, and the pod has time to wait. */
static bool must_election_wait(const struct td_core *core)
{
	const struct td_pause_clocks *pauses = &core->pauses;
	const struct td_seen_pauses *seen = &core->desired.pauses;
	int64_t from_ms = td_max_ms(pauses->termination.wait_ms, pauses->closing_since_ms);
	int64_t last_ms = td_min_ms(from_ms + TD_PAUSE_CLOSING_MS,
				    core->desired.deadline_ms - LAST_ELECTION_MS);
	bool was_closing = pauses->closing_ms > pauses->termination.since_ms - TD_PAUSE_QUIET_MS;
	bool has_pauses =
		seen->open.has_any || seen->has_requested || (pauses->closing_ms && was_closing);

	if (!has_pauses || are_pauses_settled(core))
		return false;
	if (has_time(core, from_ms, TD_PAUSE_WAIT_MS))
		return true;
	return core->clock.now_ms < last_ms && is_long_wait_useful(core);
}

/* True if a user's pause closes in the request's pod, or has just done so. */
static bool is_request_beside_closing(const struct td_core *core)
{
	return !td_elapsed(core, core->pauses.closing_ms, TD_PAUSE_NOTICE_MS) &&
	       !td_elapsed(core, core->pauses.closing_since_ms, TD_PAUSE_CLOSING_MS);
}

bool td_pauses_await_closing(const struct td_core *core)
{
	if (is_requested_at_risk(core))
		return is_request_beside_closing(core);
	return is_terminating_at_risk(core) && must_election_wait(core);
}

/* A stuck resume delays a request only during an attempt. That can be a repeated pause, which an
 * election must not meet. */
bool td_pauses_await_resumes(const struct td_core *core)
{
	bool was_resuming = !td_elapsed(core, core->pauses.resuming_ms, TD_PAUSE_NOTICE_MS);

	return is_requested_at_risk(core) &&
	       (core->desired.pauses.open.may_end_soon || was_resuming);
}

/* ---- the inventories ---- */

/* A changefeed need not lag just after its jump, so each drain looks for jumps once. It looks again
 * if a changefeed has seemed to catch up since. */
static bool needs_look_for_jumps(const struct td_core *core)
{
	const struct td_known_changefeeds *known = records(core);
	int64_t looked_ms = known->inventory.is_usable ? known->inventory.began_ms : 0;

	for (size_t i = 0; i < known->count; i++)
		if (known->at[i].history.caught_up_ms > looked_ms)
			return true;
	return known->inventoried_ms < core->pauses.termination.since_ms;
}

/* True if an election of this pod waits only for an inventory that shows the pauses finished. */
static bool needs_look_for_closing(const struct td_core *core)
{
	const struct td_termination_pauses *state = &core->pauses.termination;
	bool has_list = records(core)->listed_ms > state->pausing_ms;

	if (!has_list || !td_elapsed(core, state->finished_ms, TD_PAUSE_QUIET_MS))
		return false;
	if (td_core_waits_for_tikv(core) || td_pauses_await_choice(core) ||
	    td_pauses_await_stops(core))
		return false;
	return td_pauses_await_closing(core) && td_core_may_need_election(core);
}

bool td_pauses_need_inventory(const struct td_core *core)
{
	if (!core->desired.pod_terminating)
		return false;
	return (may_choose(core) && needs_look_for_jumps(core)) || needs_look_for_closing(core);
}

/* ---- what begins a wait again ---- */

static void begin_waits(struct td_termination_pauses *state, int64_t since_ms)
{
	state->since_ms = since_ms;
	state->wait_ms = since_ms;
	state->lags_due_ms = since_ms;
}

/* A sidecar that was suspended knows only lags that may long be over, and a response that has
 * waited in a socket shows a lag that never was. So the pause waits for a new list, as after the
 * deletion. */
static void follow_suspension(struct td_core *core)
{
	struct td_termination_pauses *state = &core->pauses.termination;
	bool has_gap = state->updated_ms && core->clock.now_ms - state->updated_ms > TD_STALE_MS;

	state->updated_ms = core->clock.now_ms;
	/* A drain that has ended does not tick. */
	if (has_gap && !td_state_is_terminal(core->state))
		begin_waits(state, core->clock.now_ms);
}

/* Has the changefeeds chosen again after a hold, and for a keyspace that the lists have lacked. The
 * lags of a drain that has begun may be its own. */
static void reopen_choice(struct td_core *core)
{
	const struct td_known_drain *drain = &records(core)->drain;
	struct td_termination_pauses *state = &core->pauses.termination;
	bool awaits_hold = td_core_waits_for_tikv(core) && td_core_shows_hold(core);
	bool has_new_keyspace = drain->new_keyspaces != state->new_keyspaces;

	state->new_keyspaces = drain->new_keyspaces;
	if ((awaits_hold || has_new_keyspace) && !drain->history.has_begun)
		state->is_choice_made = false;
}

static void run_termination(struct td_core *core)
{
	struct td_termination_pauses *state = &core->pauses.termination;

	if (!state->since_ms)
		begin_waits(state, core->desired.since_ms);
	follow_suspension(core);
	observe_pauses(core);
	reopen_choice(core);
	if (td_core_waits_for_tikv(core) || waits_for_sinks(core) || has_due_pause(core))
		state->wait_ms = core->clock.now_ms;
	if (may_choose(core))
		choose_changefeeds(core);
}

void td_pauses_run(struct td_core *core)
{
	if (!core->pauses.resigning_ms || core->polls[TD_REQUEST_RESIGN].in_flight)
		core->pauses.resigning_ms = core->clock.now_ms;
	observe_closing(core);
	if (core->desired.pauses.open.is_resuming)
		core->pauses.resuming_ms = core->clock.now_ms;
	if (core->desired.pod_terminating)
		run_termination(core);
	else
		core->pauses.termination = (struct td_termination_pauses){0};
}
