/* The table of endings, after the tests of its rows. No other code lets a pod stop with its work.
 *
 * A test only reads the core. If it needs a request that no state sends, its row has a function
 * that schedules it. The first row that applies decides, unless the guard puts it off.
 *
 * To add an ending:
 *  1. Add its name to enum td_ending in core_state.h, whose order is that of the rows.
 *  2. Write its test and its row here, with its times in timing.h.
 *  3. Give it a sentence and a row in messages/drain_result.c.
 *  4. Arrange its cause in tests/unit/test_core_endings.c. */
#include "core/endings.h"

#include "core/facts.h"
#include "core/guard.h"
#include "core/hand_off.h"
#include "core/marks.h"
#include "core/missing_metrics.h"
#include "core/needs.h"
#include "core/peer_loss.h"
#include "core/polling.h"
#include "core/proof.h"
#include "core/resignation.h"
#include "core/stalls.h"
#include "core/steps.h"
#include "core/timing.h"
#include "core/turn.h"

static bool is_past_deadline(const struct td_core *core)
{
	return core->desired.deadline_ms && td_elapsed(core, core->desired.deadline_ms, 0);
}

/* ---- the local process ---- */

/* True if TiCDC's drain API has been reporting "0 remaining" for a while, and the
 * sidecar's own table moves have had time to finish. */
static bool has_nothing_left_to_move(const struct td_core *core)
{
	/* Tables that cannot be moved have an ending of their own. */
	return td_observed_for(core, TD_REQUEST_DRAIN, core->since.zero_ms, SILENT_AND_DONE_MS) &&
	       !core->since.unmovable_ms && td_elapsed(core, core->last.moved_ms, OWN_MOVE_MS);
}

/* True if TiCDC has never responded, and the sidecar only guesses its port or TLS name. TiCDC may
 * be running with work, so failed requests must not end the drain. */
static bool may_be_misaddressed(const struct td_core *core)
{
	return core->desired.endpoint_is_guess && !core->status.id[0];
}

static bool lacks_port(const struct td_core *core)
{
	return core->desired.lacks_port;
}

/* If this sidecar drains another pod and gets no response, its own network may be at fault. So it
 * checks whether the API server is reachable. */
static void watch_network(struct td_core *core)
{
	if (core->desired.is_remote && td_core_is_failing(core, TD_REQUEST_STATUS))
		td_poll_every(core, TD_REQUEST_NETWORK, STATUS_POLL_MS);
}

/* True if the drain should give up because the TiCDC process does not respond. The timeouts are
 * long, because such a process may still be running work. */
static bool is_unresponsive(const struct td_core *core)
{
	if (td_core_has_helper(core) || may_be_misaddressed(core))
		return false;
	if (!core->status.id[0])
		return td_core_failing_for(core, TD_REQUEST_STATUS, UNIDENTIFIED_MS);
	if (!td_core_failing_for(core, TD_REQUEST_STATUS, SILENT_AND_DONE_MS))
		return false;
	if (has_nothing_left_to_move(core))
		return true;
	/* TiCDC's coordinator can move work off a hung capture, so give up only if the drain has
	 * stalled, too. */
	return td_core_failing_for(core, TD_REQUEST_STATUS, SILENT_AND_STUCK_MS) &&
	       td_elapsed(core, core->last.progress_ms, SILENT_AND_STUCK_MS);
}

/* True if the capture coordinates TiCDC and serves its status, but the coordinator's loop hangs.
 * Nothing replicates then until the process ends, so keeping its pod prolongs the outage. */
static bool is_stuck_coordinator(const struct td_core *core)
{
	int64_t failed_ms = core->polls[TD_REQUEST_CAPTURES].failed_ms;

	if (!core->desired.pod_terminating || !core->status.is_coordinator)
		return false;
	/* A process without a status has an ending of its own. */
	if (td_core_is_failing(core, TD_REQUEST_STATUS))
		return false;
	return td_has_lasted(core->since.stuck_ms, failed_ms, SILENT_AND_STUCK_MS) &&
	       td_elapsed(core, core->last.progress_ms, SILENT_AND_STUCK_MS);
}

/* True if a changefeed stands still until this process ends. That outweighs the capture's other
 * work. */
static bool has_stuck_maintainer(const struct td_core *core)
{
	return td_core_wants_drain(core) && core->stuck_changefeed[0] &&
	       td_core_is_fresh(core, TD_REQUEST_COUNTS);
}

/* True if the TiCDC process is certainly down. Two signs must agree: the process is reported as not
 * running (desired.is_down), and its port refuses connections.
 *
 * The refusal must be from this drain, with no response since. */
static bool is_process_down(const struct td_core *core)
{
	if (may_be_misaddressed(core))
		return false;
	return core->desired.is_down && core->last.refused_ms >= core->desired.since_ms &&
	       core->last.refused_ms > core->last.responded_ms;
}

/* True if the process is down, and was running when this drain began. */
static bool has_exited(const struct td_core *core)
{
	return is_process_down(core) &&
	       (core->desired.has_ended || td_core_has_stopped_listening(core));
}

static bool is_terminating_and_empty(const struct td_core *core)
{
	return core->desired.pod_terminating && td_core_is_read_as_empty(core);
}

/* True if the capture is missing from TiCDC's list. Either it never joined the cluster, or TiCDC
 * has dropped it and reassigned its work. A starting TiCDC responds before it is listed, so only an
 * empty, terminating pod need not wait. */
static bool is_unlisted(const struct td_core *core)
{
	if (!td_core_is_identified(core) || core->peers.registered)
		return false;
	return is_terminating_and_empty(core) ||
	       td_observed_for(core, TD_REQUEST_CAPTURES, core->since.unregistered_ms,
			       LIST_DELAY_MS);
}

static bool is_unlisted_and_closed(const struct td_core *core)
{
	return is_unlisted(core) && !is_terminating_and_empty(core) &&
	       td_core_has_stopped_listening(core);
}

/* ---- the other captures ---- */

/* True if this is a real drain of a known capture, and its turn has come. */
static bool depends_on_peers(const struct td_core *core)
{
	return td_core_wants_drain(core) && core->status.id[0] && !td_turn_is_awaited(core);
}

static void watch_peers(struct td_core *core)
{
	if (depends_on_peers(core))
		td_peer_loss_watch(core);
}

static bool has_lost_peers(const struct td_core *core)
{
	return depends_on_peers(core) && td_peer_loss_is_confirmed(core);
}

static bool awaits_replacement(const struct td_core *core)
{
	return depends_on_peers(core) && core->desired.replacement_is_due;
}

static void watch_replacement(struct td_core *core)
{
	if (!awaits_replacement(core))
		return;
	td_poll_every(core, TD_REQUEST_PODS, PODS_POLL_MS);
	td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
}

/* True if all pods stop for good, so that a drain would only move the work to a pod that stops,
 * too. The API server must confirm that for all of OVERDUE_MS: while it is down, no pod can be
 * created. */
static bool is_stop_for_good(const struct td_core *core)
{
	int64_t pods_ms = core->polls[TD_REQUEST_PODS].fresh_ms;
	int64_t captures_ms = core->polls[TD_REQUEST_CAPTURES].fresh_ms;
	bool is_overdue = td_has_lasted(core->since.no_replacement_ms, pods_ms, OVERDUE_MS);

	if (!awaits_replacement(core) || !is_overdue || core->clock.now_ms - pods_ms > PODS_POLL_MS)
		return false;
	/* A capture in another namespace or Kubernetes cluster could still take the work. */
	return core->peers.has_only_terminating && core->clock.now_ms - captures_ms < TD_STALE_MS;
}

/* True if the drain cannot go on until a capture can take the work. */
static bool awaits_destination(const struct td_core *core)
{
	if (!depends_on_peers(core) || td_core_has_destination(core) || td_core_yields_slot(core))
		return false;
	/* A drain that TiCDC has begun is resumed first, because the capture may be empty. */
	if (core->state == TD_STATE_IDENTIFYING)
		return td_core_is_identified(core) && core->peers.registered &&
		       !td_core_is_marked(core);
	return td_core_is_fresh(core, TD_REQUEST_CAPTURES);
}

static bool is_namespace_deleted(const struct td_core *core)
{
	bool lacks_list = td_core_wants_drain(core) &&
			  td_core_failing_for(core, TD_REQUEST_CAPTURES, OPTIONAL_RESPONSE_MS);

	return core->desired.namespace_terminating && (awaits_destination(core) || lacks_list);
}

/* True if TiCDC has no coordinator, and may be changing its architecture. A capture of the new
 * architecture that has work is in no such cluster. */
static bool may_be_upgrading(const struct td_core *core)
{
	if (!core->desired.pod_terminating || !core->since.no_coordinator_ms)
		return false;
	return core->health.is_classic || td_core_looks_empty(core);
}

static void watch_election(struct td_core *core)
{
	if (may_be_upgrading(core))
		td_poll_every(core, TD_REQUEST_WINNER, RETRY_MS);
}

/* True if nothing replicates until the classic pods have stopped (health/election_probe.h). */
static bool has_unregistered_winner(const struct td_core *core)
{
	return may_be_upgrading(core) && core->unregistered_winner[0] &&
	       core->polls[TD_REQUEST_WINNER].fresh_ms >= core->since.no_coordinator_ms;
}

/* True if TiCDC has had no coordinator for longer than an election takes. Then presumably only
 * draining captures are left, which cannot be elected. */
static bool lacks_coordinator(const struct td_core *core)
{
	return awaits_destination(core) && !core->peers.coordinator[0] &&
	       td_observed_for(core, TD_REQUEST_CAPTURES, core->since.no_coordinator_ms,
			       TD_ELECTION_MS);
}

static bool stays_in_office(const struct td_core *core)
{
	return lacks_coordinator(core) && td_core_stays_in_office(core, LIST_DELAY_MS);
}

/* True if a capture that is starting, or the replacement of a deleted pod, has had its time. If
 * none is expected, a second list of the captures is enough. A terminating pod whose sidecar is
 * down is replaced only after its hook has given up, so the wait outlasts that hook. */
static bool has_waited_for_newcomer(const struct td_core *core)
{
	int64_t since_ms = core->since.no_destination_ms;
	int64_t span_ms = 0;

	if (core->peers.starting || core->desired.peers_terminating) {
		span_ms = core->desired.peers_terminating ? HOOK_RETRIES_MS : NEWCOMER_MS;
		if (!td_core_is_marked(core))
			since_ms = td_max_ms(since_ms, td_turn_waited_until_ms(core));
	} else if (core->last.peer_gone_ms) {
		since_ms = td_max_ms(since_ms, core->last.peer_gone_ms + POD_CREATION_MS);
	}
	return td_observed_for(core, TD_REQUEST_CAPTURES, since_ms, span_ms);
}

/* True if the wait for a new pod has used up the time. --on-timeout=Hold does not extend it,
 * because no work is moving. */
static bool is_new_pod_late(const struct td_core *core)
{
	const struct td_desired *desired = &core->desired;

	if (!awaits_destination(core) || !td_core_expects_new_pod(core) || !desired->deadline_ms)
		return false;
	return td_elapsed(core, desired->deadline_ms - desired->extension_ms, 0);
}

/* True if TiCDC lists no destination, and the drain would end for that. */
static bool seems_alone(const struct td_core *core)
{
	/* The request of a sick pod stays open, so that its restart goes to the hook. */
	if (core->desired.turn.is_needed && td_core_shows(core, TD_RULE_OWN_STALL))
		return false;
	return awaits_destination(core) && core->peers.coordinator[0];
}

static void watch_other_pods(struct td_core *core)
{
	if (seems_alone(core))
		td_poll_every(core, TD_REQUEST_PODS, PODS_POLL_MS);
}

/* True if no capture takes the work, and none has come in time. Only the watch of the pods says
 * which captures stop first, and which are starting. So a list of the pods must confirm that watch,
 * and the captures must have been listed since. */
static bool lacks_destination(const struct td_core *core)
{
	if (!seems_alone(core) || td_core_expects_new_pod(core))
		return false;
	return has_waited_for_newcomer(core) && td_core_is_fresh(core, TD_REQUEST_PODS) &&
	       td_observed_for(core, TD_REQUEST_CAPTURES, core->since.pods_confirmed_ms, 0);
}

/* ---- work that cannot move ---- */

static bool is_refused_for_tikv(const struct td_core *core)
{
	return core->refusal.cause == TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS &&
	       td_has_lasted(core->refusal.since_ms, core->refusal.last_ms, INCOMPATIBLE_MS);
}

/* True if the owner has stopped all changefeeds for the versions of its captures, so that waiting
 * only prolongs the outage. A conflict with a capture that is just leaving does not count. */
static bool is_stopped_by_versions(const struct td_core *core)
{
	int64_t listed_ms = core->polls[TD_REQUEST_CAPTURES].fresh_ms;

	if (!td_core_has_version_conflict(core) || !td_core_is_fresh(core, TD_REQUEST_CAPTURES))
		return false;
	return td_has_lasted(core->since.conflict_ms, listed_ms, LIST_DELAY_MS) &&
	       td_has_lasted(core->last.progress_ms, listed_ms, VERSION_CONFLICT_MS);
}

static bool is_deadlocked(const struct td_core *core)
{
	return td_core_has_destination(core) && !td_core_has_version_conflict(core) &&
	       td_marks_are_deadlocked(core);
}

/* True if nothing keeps TiCDC's own drain from moving the work. */
static bool is_unhindered(const struct td_core *core)
{
	if (td_core_moves_by_table(core) || td_core_stops_as_owner(core) ||
	    td_core_yields_slot(core))
		return false;
	return !awaits_destination(core) && !td_core_has_version_conflict(core);
}

/* True if the remaining tables cannot move, because their changefeeds have no maintainer. Such a
 * changefeed makes no progress anyway. */
static bool lacks_maintainers(const struct td_core *core)
{
	return is_unhindered(core) &&
	       td_observed_for(core, TD_REQUEST_MOVE, core->since.unmovable_ms, UNMOVABLE_MS);
}

/* True if the metrics still show maintainers but no tables, although TiCDC reports "0 remaining".
 * TiCDC may have overlooked the maintainers, or the metric may be too high. The sidecar can fix
 * neither. */
static bool keeps_maintainers(const struct td_core *core)
{
	if (core->counts.dispatchers || core->counts.may_hide_work)
		return false;
	return td_observed_for(core, TD_REQUEST_COUNTS, core->since.zero_ms, UNMOVABLE_MS) &&
	       td_observed_for(core, TD_REQUEST_DRAIN, core->since.zero_ms, UNMOVABLE_MS);
}

/* True if the metrics and TiCDC's count have long failed to agree that the capture is empty. */
static bool stays_unconfirmed(const struct td_core *core)
{
	/* Beside a mark that stays, only the sidecar could move tables, and it knows of none. */
	if (td_core_moves_by_table(core) && !core->peers.has_draining)
		return td_missing_metrics_lack_progress(core, false);
	if (!is_unhindered(core))
		return false;
	return keeps_maintainers(core) || td_missing_metrics_lack_progress(core, true);
}

static bool is_handed_off_alone(const struct td_core *core)
{
	return td_hand_off_is_over(core) && core->peer_loss.since_ms;
}

static bool is_handed_off(const struct td_core *core)
{
	return td_hand_off_is_over(core) && !td_proof_may_follow_hand_off(core);
}

/* ---- a sidecar that cannot work ---- */

/* True if the pod's work is on its way. A stop amid those moves could lose rows, and a drain that
 * has begun needs no API server. TiCDC carries it on without a password, too. */
static bool is_being_emptied(const struct td_core *core)
{
	bool has_progress = !td_elapsed(core, core->last.progress_ms, TD_FAULTY_HOLD_MS);

	if (!td_elapsed(core, core->last.moved_ms, OWN_MOVE_MS))
		return true;
	if (!td_core_has_begun_drain(core))
		return false;
	return !td_core_is_failing(core, TD_REQUEST_DRAIN) || has_progress ||
	       td_core_shows(core, TD_RULE_MOVES);
}

/* True if the pod's stop would restart a maintainer amid the moves of another pod's drain. */
static bool moves_tables_for_peer(const struct td_core *core)
{
	return core->peers.has_unfinished_drain && td_core_shows(core, TD_RULE_MOVES);
}

static bool is_held_by_fault(const struct td_core *core)
{
	if (!core->desired.has_fault || !core->desired.pod_terminating)
		return false;
	if (is_being_emptied(core) || moves_tables_for_peer(core))
		return false;
	return td_elapsed(core, core->desired.since_ms, TD_FAULTY_HOLD_MS);
}

/* ---- the table ---- */

#define IN(state) (1U << TD_STATE_##state)
#define UNTIL_MOVED (IN(IDENTIFYING) | IN(MOVING_OWNERSHIP) | IN(ASKING) | IN(MOVING))
#define UNTIL_EMPTY (UNTIL_MOVED | IN(HANDING_OFF))
#define UNTIL_PROVEN (UNTIL_EMPTY | IN(PROVING))
#define ALWAYS (UNTIL_PROVEN | IN(EMPTY))

/* clang-format off */
static const struct ending {
	/* The cause, as the log names it. */
	const char *name;
	/* The states in which the row applies, as a set of IN(). */
	unsigned states;
	bool (*test)(const struct td_core *core);
	enum td_core_state result;
	/* Schedules the requests that only this test needs. It may be NULL. */
	void (*watch)(struct td_core *core);
} endings[] = {
	[TD_ENDING_NONE] = {.name = "none"},
	[TD_ENDING_PROCESS_EXITED] =
		{"process_exited", ALWAYS, has_exited, TD_STATE_DIED, NULL},
	[TD_ENDING_PROCESS_NOT_RUNNING] =
		{"process_not_running", ALWAYS, is_process_down, TD_STATE_GONE, NULL},
	[TD_ENDING_MAINTAINER_STUCK] =
		{"maintainer_stuck", UNTIL_MOVED, has_stuck_maintainer, TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_NEW_POD_LATE] =
		{"successor_late", UNTIL_MOVED, is_new_pod_late, TD_STATE_NOWHERE_TO_GO, NULL},
	[TD_ENDING_DEADLINE] =
		{"deadline", ALWAYS, is_past_deadline, TD_STATE_TIMED_OUT, NULL},
	[TD_ENDING_PORT_UNDECLARED] =
		{"port_undeclared", ALWAYS, lacks_port, TD_STATE_UNRESPONSIVE, NULL},
	[TD_ENDING_PROCESS_SILENT] =
		{"process_silent", ALWAYS, is_unresponsive, TD_STATE_UNRESPONSIVE, watch_network},
	[TD_ENDING_COORDINATOR_STUCK] =
		{"coordinator_stuck", UNTIL_MOVED, is_stuck_coordinator,
		 TD_STATE_UNRESPONSIVE, NULL},
	[TD_ENDING_PEERS_LOST] =
		{"peers_lost", ALWAYS, has_lost_peers, TD_STATE_NOWHERE_TO_GO, watch_peers},
	[TD_ENDING_ALL_PODS_STOP] =
		{"all_pods_stop", UNTIL_EMPTY, is_stop_for_good,
		 TD_STATE_NOWHERE_TO_GO, watch_replacement},
	[TD_ENDING_TIKV_VERSION] =
		{"tikv_version", UNTIL_MOVED, is_refused_for_tikv, TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_VERSION_CONFLICT] =
		{"version_conflict", UNTIL_MOVED, is_stopped_by_versions,
		 TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_UNLISTED_AND_CLOSED] =
		{"unlisted_and_closed", IN(IDENTIFYING), is_unlisted_and_closed,
		 TD_STATE_DIED, NULL},
	[TD_ENDING_UNLISTED] =
		{"unlisted", IN(IDENTIFYING), is_unlisted, TD_STATE_GONE, NULL},
	[TD_ENDING_NAMESPACE_DELETED] =
		{"namespace_deleted", UNTIL_MOVED, is_namespace_deleted,
		 TD_STATE_NOWHERE_TO_GO, NULL},
	[TD_ENDING_WINNER_UNREGISTERED] =
		{"winner_unregistered", UNTIL_PROVEN, has_unregistered_winner,
		 TD_STATE_NOWHERE_TO_GO, watch_election},
	[TD_ENDING_COORDINATOR_STAYS] =
		{"coordinator_stays", UNTIL_MOVED, stays_in_office, TD_STATE_UNRESPONSIVE, NULL},
	[TD_ENDING_NO_COORDINATOR] =
		{"no_coordinator", UNTIL_MOVED, lacks_coordinator, TD_STATE_NOWHERE_TO_GO, NULL},
	[TD_ENDING_NO_DESTINATION] =
		{"no_destination", UNTIL_MOVED, lacks_destination,
		 TD_STATE_NOWHERE_TO_GO, watch_other_pods},
	[TD_ENDING_PLAIN_STOP] =
		{"plain_stop", IN(MOVING_OWNERSHIP) | IN(ASKING), td_steps_lead_to_plain_stop,
		 TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_WORK_STALLED] =
		{"work_stalled", IN(MOVING), td_stalls_block_all_work, TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_TWO_DRAINING] =
		{"two_draining", IN(MOVING), is_deadlocked, TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_NO_MAINTAINER] =
		{"no_maintainer", IN(MOVING), lacks_maintainers, TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_MAINTAINERS_STAY] =
		{"maintainers_stay", IN(MOVING), stays_unconfirmed, TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_HAND_OFF_ALONE] =
		{"hand_off_alone", IN(HANDING_OFF), is_handed_off_alone,
		 TD_STATE_NOWHERE_TO_GO, NULL},
	[TD_ENDING_HAND_OFF_OVER] =
		{"hand_off_over", IN(HANDING_OFF), is_handed_off, TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_TABLES_STALLED] =
		{"tables_stalled", UNTIL_EMPTY, td_stalls_block_tables, TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_LAG_GROWS] =
		{"lag_grows", UNTIL_PROVEN, td_stalls_cost_too_much, TD_STATE_UNDRAINABLE, NULL},
	[TD_ENDING_SIDECAR_FAULT] =
		{"sidecar_fault", UNTIL_EMPTY, is_held_by_fault, TD_STATE_UNDRAINABLE, NULL},
};
/* clang-format on */
static_assert(sizeof(endings) / sizeof(endings[0]) == TD_ENDING_COUNT, "a row for each cause");

const char *td_ending_name(enum td_ending ending)
{
	return endings[ending].name;
}

enum td_core_state td_ending_result(enum td_ending ending)
{
	return endings[ending].result;
}

/* True if the ending must wait for another pod to stop (guard.h), or for a step (steps.h). Waiting
 * cannot help once the time is up, or if the capture has gone or cannot be asked. */
static bool is_put_off(const struct td_core *core, enum td_ending ending)
{
	enum td_core_state result = td_ending_result(ending);

	if (result == TD_STATE_TIMED_OUT || result == TD_STATE_GONE || result == TD_STATE_DIED)
		return false;
	if (ending == TD_ENDING_PORT_UNDECLARED)
		return false;
	if (td_steps_keep_pod(core))
		return true;
	return td_guard_forbids_stop(core);
}

static bool applies(const struct ending *row, const struct td_core *core)
{
	return row->states & (1U << core->state);
}

/* Returns the first cause that applies, or TD_ENDING_NONE. */
static enum td_ending find_ending(const struct td_core *core)
{
	for (enum td_ending ending = 0; ending < TD_ENDING_COUNT; ending++) {
		const struct ending *row = &endings[ending];

		if (applies(row, core) && row->test(core) && !is_put_off(core, ending))
			return ending;
	}
	return TD_ENDING_NONE;
}

void td_endings_run(struct td_core *core)
{
	enum td_ending ending = find_ending(core);

	if (ending != TD_ENDING_NONE) {
		td_core_become(core, td_ending_result(ending));
		core->ending = ending;
		return;
	}
	for (const struct ending *row = endings; row < endings + TD_ENDING_COUNT; row++)
		if (applies(row, core) && row->watch)
			row->watch(core);
}

/* ---- after the end ---- */

/* True if the drain has given up, and its terminating pod may run on, as without a sidecar or a
 * kubelet. The report must then follow the work that the pod has. */
static bool outlives_drain(const struct td_core *core)
{
	bool has_given_up = core->state == TD_STATE_UNDRAINABLE ||
			    core->state == TD_STATE_TIMED_OUT ||
			    core->state == TD_STATE_NOWHERE_TO_GO;

	return has_given_up && core->desired.pod_terminating && core->status.id[0];
}

/* True if TiCDC lists the capture. While TiCDC can list nothing, work in the capture shows that. */
static bool has_joined(const struct td_core *core)
{
	if (td_core_is_failing(core, TD_REQUEST_CAPTURES) || !core->peers.coordinator[0])
		return td_core_is_read_with_work(core);
	return td_core_is_fresh(core, TD_REQUEST_CAPTURES) && core->peers.registered;
}

/* The drain has ended because the capture was not in the TiCDC cluster. This restarts the drain if
 * the capture joins, as it can in a terminating pod that its hook or a lost kubelet keeps running.
 */
static void watch_for_registration(struct td_core *core)
{
	if (!core->desired.pod_terminating || is_process_down(core))
		return;
	td_poll_every(core, TD_REQUEST_CAPTURES, TD_TERMINATING_POLL_MS);
	/* Work that an unlisted capture drops was not drained, so its count stays. */
	if (!td_work_counts_nonzero(&core->counts))
		td_poll_every(core, TD_REQUEST_COUNTS, TD_TERMINATING_POLL_MS);
	if (has_joined(core))
		td_core_become(core, TD_STATE_IDENTIFYING);
}

void td_endings_watch_process(struct td_core *core)
{
	if (core->polls[TD_REQUEST_STATUS].sent_ms < core->desired.hook_left_ms)
		td_poll_every(core, TD_REQUEST_STATUS, 0);
	if (core->desired.is_down && !is_process_down(core))
		td_poll_every(core, TD_REQUEST_STATUS, POLL_MEDIUM_MS);
}

void td_endings_watch_pod(struct td_core *core)
{
	if (core->state == TD_STATE_GONE)
		watch_for_registration(core);
	if (outlives_drain(core))
		td_poll_every(core, TD_REQUEST_COUNTS, TD_TERMINATING_POLL_MS);
}
