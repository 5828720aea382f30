/* Implements invariants.h. A new field of the core gets its relations here. */
#include "core/invariants.h"

#include "core/core.h"
#include "core/endings.h"
#include "core/facts.h"
#include "core/proof.h"

#define REQUIRE(relation) require(broken, relation, #relation)

static void require(const char **broken, bool is_true, const char *relation)
{
	if (!is_true && !*broken)
		*broken = relation;
}

static bool implies(bool premise, bool conclusion)
{
	return !premise || conclusion;
}

static void check_state(const struct td_core *core, const char **broken)
{
	enum td_core_state state = core->state;
	bool has_given_up = td_state_is_terminal(state) && state != TD_STATE_DRY_RUN;
	bool acts_on_capture = state > TD_STATE_IDENTIFYING && state <= TD_STATE_DRY_RUN;

	REQUIRE(has_given_up == (core->ending != TD_ENDING_NONE));
	REQUIRE(implies(has_given_up, state == td_ending_result(core->ending)));
	REQUIRE(implies(acts_on_capture, core->status.id[0]));
	REQUIRE(core->entered_event <= core->events);
	REQUIRE(core->entered_ms <= core->clock.now_ms);
}

static void check_poll(const struct td_core *core, const struct td_poll *poll, const char **broken)
{
	REQUIRE(implies(poll->in_flight, poll->sent_event));
	REQUIRE(poll->sent_event <= core->events);
	REQUIRE(!poll->fresh_ms == !poll->fresh_event);
	REQUIRE(poll->fresh_ms <= poll->sent_ms);
	REQUIRE(poll->fresh_ms <= poll->received_ms);
	REQUIRE(poll->received_ms <= core->clock.now_ms);
	REQUIRE(implies(poll->failing_ms, poll->failed_ms));
}

/* A clock that says since when a condition is true agrees with the last response. */
static void check_conditions(const struct td_core *core, const char **broken)
{
	bool has_drain_response = core->polls[TD_REQUEST_DRAIN].fresh_ms;

	REQUIRE(implies(core->since.unregistered_ms, !core->peers.registered));
	REQUIRE(implies(core->since.no_destination_ms, !core->peers.available));
	REQUIRE(implies(core->since.conflict_ms, core->peers.conflicting_versions[0]));
	REQUIRE(implies(core->since.unknown_version_ms, core->peers.has_unknown_version));
	REQUIRE(implies(core->since.no_replacement_ms, core->desired.replacement_is_due));
	REQUIRE(implies(core->since.stuck_ms, core->polls[TD_REQUEST_CAPTURES].failing_ms));
	REQUIRE(implies(core->since.unmovable_ms, core->polls[TD_REQUEST_MOVE].fresh_ms));
	REQUIRE(has_drain_response == (core->remaining >= 0));
	REQUIRE(implies(core->remaining == 0, core->since.zero_ms));
	REQUIRE(implies(core->since.blocked_ms, core->remaining == 1));
	REQUIRE(implies(core->since.blocked_ms, core->since.uncounted_ms));
	REQUIRE(implies(core->has_slot, has_drain_response));
	REQUIRE(core->stalls.alone_ms <= core->polls[TD_REQUEST_CAPTURES].received_ms);
	REQUIRE(core->stalls.withheld_ms <= core->clock.now_ms);
	REQUIRE(implies(core->guard.pod_ahead_ms, core->guard.first_to_stop_ms));
	REQUIRE(core->guard.resolved_ms <= core->clock.now_ms);
	REQUIRE(core->refusal.since_ms <= core->refusal.last_ms);
	REQUIRE(core->turn.peer_draining_ms <= core->turn.peer_marked_ms);
	REQUIRE(core->peer_loss.since_ms <= core->peer_loss.probed_ms);
}

static void check_progress(const struct td_core *core, const char **broken)
{
	const struct td_drain_pace *pace = &core->pace;
	int64_t read_ms = core->polls[TD_REQUEST_COUNTS].received_ms;
	bool has_two_steps = pace->first.at_ms && pace->first.at_ms < core->pace.work_left_ms;

	REQUIRE(implies(read_ms, core->initial_known));
	REQUIRE(core->counts.maintainers <= core->initial.maintainers);
	REQUIRE(core->counts.dispatchers <= core->initial.dispatchers);
	REQUIRE(!read_ms == !core->pace.work_left_ms);
	REQUIRE(core->pace.work_left_ms <= read_ms);
	REQUIRE(core->marks.gain_ms <= read_ms);
	REQUIRE(core->last.tables_changed_ms <= read_ms);
	REQUIRE(implies(core->hopeless_changefeeds[0], read_ms));
	REQUIRE(pace->first.at_ms <= pace->next_first.at_ms);
	REQUIRE(pace->next_first.at_ms <= core->pace.work_left_ms);
	REQUIRE(implies(pace->suspected.at_ms, has_two_steps));
	/* The pace divides by this difference. */
	REQUIRE(implies(has_two_steps, pace->first.work > td_work_total(&core->counts)));
	REQUIRE(implies(core->wave.has_tables, read_ms));
	REQUIRE(implies(core->wave.begun_ms, read_ms));
	REQUIRE(core->tables_first.since_ms <= core->tables_first.progress_ms);
	REQUIRE(implies(core->tables_first.has_given_up, core->tables_first.since_ms));
	REQUIRE(core->hand_off.rounds <= core->hand_off.begun);
	REQUIRE(core->hand_off.begun <= core->hand_off.rounds + 1);
}

/* No evidence of an empty capture outlasts a response that contradicts it. */
static void check_proof(const struct td_core *core, const char **broken)
{
	bool has_work = td_proof_is_refuted(core);

	REQUIRE(implies(core->proof.empty_ms, td_core_looks_empty(core)));
	REQUIRE(implies(core->proof.settled_event, core->proof.empty_ms));
	REQUIRE(implies(core->proof.broker_fell, core->proof.empty_ms));
	REQUIRE(implies(core->proof.first_zero_ms, core->remaining == 0));
	REQUIRE(implies(core->proof.first_zero_ms, !core->polls[TD_REQUEST_DRAIN].failing_ms));
	REQUIRE(implies(core->state == TD_STATE_EMPTY, core->proof.proven_ms));
	REQUIRE(implies(td_core_has_valid_proof(core, core->clock.now_ms), !has_work));
}

const char *td_core_broken_invariant(const struct td_core *core)
{
	const char *broken = NULL;

	check_state(core, &broken);
	for (int kind = 0; kind < TD_REQUEST_COUNT; kind++)
		check_poll(core, &core->polls[kind], &broken);
	check_conditions(core, &broken);
	check_progress(core, &broken);
	check_proof(core, &broken);
	return broken;
}
