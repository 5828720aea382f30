/* Implements facts.h. */
#include "core/facts.h"

#include "core/polling.h"
#include "core/timing.h"

#include <string.h>

bool td_state_is_terminal(enum td_core_state state)
{
	return state >= TD_STATE_DRY_RUN;
}

bool td_core_wants_drain(const struct td_core *core)
{
	return core->desired.pod_terminating || core->desired.requested;
}

bool td_core_has_helper(const struct td_core *core)
{
	return core->desired.has_other_writer && !core->desired.is_remote;
}

bool td_core_has_stopped_listening(const struct td_core *core)
{
	return core->last.responded_ms && core->last.refused_ms > core->last.responded_ms &&
	       core->last.responded_ms >= core->desired.since_ms;
}

bool td_core_has_counts(const struct td_core *core)
{
	return td_core_has_succeeded(core, TD_REQUEST_COUNTS);
}

bool td_core_lacks_metrics(const struct td_core *core)
{
	return td_core_is_hanging(core, TD_REQUEST_COUNTS) ||
	       td_core_is_failing(core, TD_REQUEST_COUNTS);
}

int64_t td_core_counted_ms(const struct td_core *core)
{
	return core->polls[TD_REQUEST_COUNTS].fresh_ms;
}

bool td_core_is_read_with_work(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_COUNTS) && td_work_counts_nonzero(&core->counts);
}

bool td_core_is_read_as_empty(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_COUNTS) && !td_work_counts_nonzero(&core->counts);
}

bool td_core_is_marked(const struct td_core *core)
{
	return core->status.liveness > TD_ALIVE;
}

bool td_core_is_coordinator(const struct td_core *core)
{
	if (td_core_is_failing(core, TD_REQUEST_STATUS))
		return strcmp(core->peers.coordinator, core->status.id) == 0;
	return core->status.is_coordinator;
}

bool td_core_may_need_election(const struct td_core *core)
{
	return td_core_is_coordinator(core) || core->peers.slot_pod_stays;
}

bool td_core_spares_blocked_owner(const struct td_core *core)
{
	return core->family == TD_FAMILY_CLASSIC && core->status.is_coordinator &&
	       core->blocked_changefeed[0] && !core->since.no_coordinator_ms;
}

bool td_core_stops_as_owner(const struct td_core *core)
{
	bool is_in_office = td_core_is_coordinator(core) && !td_core_is_marked(core);

	return core->desired.pod_terminating && is_in_office && td_core_spares_blocked_owner(core);
}

bool td_core_looks_empty(const struct td_core *core)
{
	return td_core_has_counts(core) && !td_work_counts_nonzero(&core->counts);
}

bool td_core_is_identified(const struct td_core *core)
{
	bool has_status = td_core_is_fresh(core, TD_REQUEST_STATUS) ||
			  td_core_is_failing(core, TD_REQUEST_STATUS);

	return has_status && td_core_is_fresh(core, TD_REQUEST_CAPTURES);
}

bool td_core_has_looked_at_peers(const struct td_core *core)
{
	const struct td_poll *captures = &core->polls[TD_REQUEST_CAPTURES];
	int64_t deleted_ms = td_max_ms(core->desired.since_ms, core->last.peer_deleted_ms);

	return td_max_ms(captures->received_ms, captures->failed_ms) > deleted_ms;
}

bool td_core_are_captures_alive(const struct td_core *core)
{
	bool has_list = td_core_has_succeeded(core, TD_REQUEST_CAPTURES) &&
			!td_core_is_failing(core, TD_REQUEST_CAPTURES);

	return has_list && !core->peers.has_unresponsive &&
	       !td_core_is_failing(core, TD_REQUEST_STATUS);
}

bool td_core_has_destination(const struct td_core *core)
{
	return core->peers.available && !core->desired.namespace_terminating;
}

bool td_core_awaits_new_pod(const struct td_core *core)
{
	const struct td_peers *peers = &core->peers;
	bool replicates = peers->registered && peers->coordinator[0] && !td_core_is_marked(core);

	if (!core->desired.pod_terminating || core->desired.namespace_terminating)
		return false;
	return replicates && core->since.no_destination_ms && peers->new_pod[0] &&
	       !td_core_failing_for(core, TD_REQUEST_CAPTURES, OPTIONAL_RESPONSE_MS);
}

bool td_core_expects_new_pod(const struct td_core *core)
{
	int64_t listed_ms = core->polls[TD_REQUEST_CAPTURES].fresh_ms;
	int64_t span_ms = core->peers.starting ? NEWCOMER_MS : POD_CREATION_MS;

	return core->last.new_pod_awaited_ms && listed_ms - core->last.new_pod_awaited_ms < span_ms;
}

bool td_core_has_version_conflict(const struct td_core *core)
{
	return core->family == TD_FAMILY_CLASSIC && core->since.conflict_ms;
}

bool td_is_unauthorized(enum td_error_cause cause)
{
	return cause == TD_ERROR_CAUSE_NO_CREDENTIALS || cause == TD_ERROR_CAUSE_LOGIN_REFUSED ||
	       cause == TD_ERROR_CAUSE_ACCOUNT_LOCKED || cause == TD_ERROR_CAUSE_LOGIN_UNCHECKED;
}

bool td_core_knows_architecture(const struct td_core *core)
{
	return td_core_has_counts(core) || core->family != TD_FAMILY_UNKNOWN;
}

bool td_core_can_lose_rows(const struct td_core *core)
{
	return core->family != TD_FAMILY_CLASSIC && !core->health.is_classic;
}

bool td_core_has_begun_drain(const struct td_core *core)
{
	bool is_handing_off = core->hand_off.begun &&
			      (core->state == TD_STATE_HANDING_OFF || core->proof.is_of_tables);

	return td_core_is_marked(core) || core->has_slot || is_handing_off;
}
