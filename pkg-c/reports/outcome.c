/* Computes a DrainRequest's status in three steps. It starts with what the drain's state machine
 * knows. It corrects that with the pod's status and the DrainRequest's earlier status. Finally it
 * appends advice for the user, but only advice that is known to apply. */
#include "reports/outcome.h"

#include "base/text.h"
#include "core/display.h"
#include "core/facts.h"
#include "core/wait_reason.h"
#include "core/marks.h"
#include "core/needs.h"
#include "core/pace.h"
#include "core/status.h"
#include "messages/drain_phrases.h"
#include "messages/drain_result.h"
#include "messages/message.h"
#include "messages/proof_age.h"

#include <string.h>

#define OUT_OF_SERVICE "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"

#define append(status, format, ...) set_message(status, "%s" format, (status)->message, __VA_ARGS__)

static bool is_terminating(const struct td_outcome_input *input)
{
	return td_core_status(input->core).desired->pod_terminating || input->is_gone;
}

/* Keeps the progress of a drain correct when the drain is resumed, for example after a sidecar
 * restart. The resumed drain sees only the work that is left. This function restores the original
 * amount of work from the DrainRequest's status. */
static void add_previous_totals(const struct td_drainrequest *previous, struct td_core *core)
{
	if (!previous || !previous->process[0] ||
	    strcmp(previous->process, td_core_status(core).capture->id) != 0)
		return;
	td_core_show_totals(core, &previous->initial);
}

/* ---- deciding the phase and the reason ---- */

/* True if the DrainRequest's status says that the capture had work, and is not drained yet. */
static bool reports_work(const struct td_drainrequest *previous)
{
	return previous && previous->process[0] && !td_drainrequest_has_proof(previous) &&
	       td_work_counts_nonzero(&previous->initial);
}

/* True if the kubelet has restarted TiCDC's container in the middle of this drain. A restart is
 * recognized by a new capture ID. Always false for TiCDC's old (classic) architecture, where the ID
 * can change without a restart. */
static bool was_replaced(const struct td_outcome_input *input)
{
	const struct td_core_status drain = td_core_status(input->core);

	if (!is_terminating(input) || drain.family == TD_FAMILY_CLASSIC ||
	    !reports_work(input->previous))
		return false;
	return strcmp(input->previous->process, drain.capture->id) != 0;
}

/* True if the capture left the TiCDC cluster before its work could be counted, and probably still
 * had work. That is assumed if its node was lost, or if an earlier status shows work. */
static bool has_vanished(const struct td_outcome_input *input)
{
	if (!is_terminating(input) || td_core_status(input->core).state != TD_STATE_GONE ||
	    td_core_has_counts(input->core))
		return false;
	return input->pod->is_node_lost || reports_work(input->previous);
}

bool td_outcome_has_work_since(const struct td_core *core, bool only_tables, int64_t since_ms)
{
	const struct td_core_status drain = td_core_status(core);
	bool has_work = only_tables ? drain.counts.dispatchers > 0
				    : td_work_counts_show_work(&drain.counts);

	return has_work && td_core_counted_ms(core) >= since_ms;
}

/* True if the DrainRequest's status found no capture, and the kubelet has started TiCDC since. */
static bool has_started_since_previous(const struct td_outcome_input *input)
{
	int64_t began_wall_ms = input->previous->began_wall_ms;

	return !input->previous->process[0] && began_wall_ms &&
	       input->pod->started_wall_ms >= began_wall_ms;
}

/* True if the DrainRequest has a proof, and neither work nor a new process was seen since. */
static bool has_previous_proof(const struct td_outcome_input *input)
{
	const struct td_drainrequest *previous = input->previous;
	const struct td_core *core = input->core;
	const char *running = td_core_status(core).capture->id;

	if (!previous || !td_drainrequest_has_proof(previous) || has_started_since_previous(input))
		return false;
	if (td_outcome_has_work_since(core, previous->is_handed_off, input->helper_proof_ms))
		return false;
	return !running[0] || strcmp(running, previous->process) == 0;
}

static void describe_capture_gone(const char *pod, struct td_drain_status *status)
{
	*status = (struct td_drain_status){
		.phase = TD_PHASE_UNDRAINED, .reason = "CaptureGone", .is_fault = true};
	set_message(status,
		    "%s stops UNDRAINED: its TiCDC capture ended before it was "
		    "drained. " TD_UNDRAINED_EFFECT,
		    pod);
}

/* Reports that TiCDC is not running. The message omits the usual advice about ports and
 * certificates, which would not help here. */
static void describe_not_running(const struct td_outcome_input *input,
				 struct td_drain_status *status)
{
	const char *argument = td_message_argument(input->pod_name, "POD");

	status->reason = "NotRunning";
	if (td_core_status(input->core).desired->dry_run)
		set_message(status, "the dry run for %s failed", input->pod_name);
	else
		set_message(status, "%s was NOT drained", input->pod_name);
	append(status, ": its TiCDC does not run. To see why: kubectl describe pod %s", argument);
}

static void correct_verdict(const struct td_outcome_input *input, struct td_drain_status *status)
{
	const struct td_core *core = input->core;
	const struct td_core_status drain = td_core_status(core);
	const struct td_termination *termination = input->termination;
	bool is_overdue = termination->is_terminating && termination->blocks_after_deadline &&
			  input->now_ms >= termination->deadline_ms;

	if (input->is_refilled && !td_phase_has_proof(status->phase)) {
		td_drain_status_for_refilled_pod(core, input->pod_name, status);
	} else if (has_vanished(input)) {
		describe_capture_gone(input->pod_name, status);
	} else if (input->is_gone) {
		td_drain_status_for_deleted_pod(core, input->pod_name, status);
	} else if (drain.state == TD_STATE_UNRESPONSIVE && !is_terminating(input) &&
		   input->pod->is_down) {
		describe_not_running(input, status);
	} else if (is_overdue && !td_state_is_terminal(drain.state) &&
		   !td_phase_has_proof(status->phase)) {
		status->reason = "TimedOut";
	}
}

/* True if a drain that has not begun waits for more than TiCDC's usual response. */
static bool is_blocked(const struct td_core *core, const struct td_drain_status *status)
{
	if (status->phase != TD_PHASE_PENDING)
		return false;
	return status->wants_help || td_core_wait_reason(core) == TD_WAIT_REASON_SLOT ||
	       td_core_status(core).lacks_destination;
}

/* Keeps the phase Drained while the capture is verified again, as it is when its preStop hook
 * arrives or another daemon resumes the drain. If that verification fails, a terminating pod keeps
 * the phase, too. A request for a running pod then ends with the failure. */
static void keep_drained(const struct td_outcome_input *input, struct td_drain_status *status)
{
	if (td_phase_is_progressing(status->phase)) {
		bool is_delayed = is_blocked(input->core, status);
		enum td_wait_reason wait = td_core_wait_reason(input->core);
		bool is_terminating = td_core_status(input->core).desired->pod_terminating;

		status->phase = TD_PHASE_DRAINED;
		status->reason = "ProvenEmpty";
		if (wait == TD_WAIT_REASON_TIKV || (wait == TD_WAIT_REASON_PAUSE && is_terminating))
			return;
		set_message(status,
			    "%s was drained, and is checked again to confirm that it is still "
			    "empty. %s%s",
			    input->pod_name,
			    is_delayed ? "You need not wait for that check. It is a second drain, "
					 "and is delayed because "
				       : "No action is needed",
			    is_delayed ? status->message : "");
	} else if (status->phase != TD_PHASE_DRAINED && is_terminating(input)) {
		*status = (struct td_drain_status){.phase = TD_PHASE_DRAINED,
						   .reason = "ProvenEmpty"};
		set_message(status,
			    "%s was drained earlier, and the last check found no work in it. No "
			    "action is needed",
			    input->pod_name);
	}
}

/* Does the same for the phase HandedOff, which a drain can improve on. */
static void keep_handed_off(const struct td_outcome_input *input, struct td_drain_status *status)
{
	if (td_phase_has_proof(status->phase))
		return;
	*status = (struct td_drain_status){.phase = TD_PHASE_HANDED_OFF,
					   .reason = TD_REASON_NO_TABLES};
	set_message(status,
		    "%s has handed its tables off, and no check has found a table in it since. No "
		    "action is needed",
		    input->pod_name);
}

static void keep_proof(const struct td_outcome_input *input, struct td_outcome *outcome)
{
	if (input->previous->is_handed_off) {
		keep_handed_off(input, &outcome->status);
		return;
	}
	keep_drained(input, &outcome->status);
	/* Any work that this daemon has read is older than that proof. */
	if (outcome->status.phase == TD_PHASE_DRAINED)
		td_core_show_no_work(&outcome->core);
}

static bool looks_as_proven(const struct td_core *core, enum td_phase phase)
{
	const struct td_core_status drain = td_core_status(core);

	if (phase == TD_PHASE_HANDED_OFF)
		return td_core_has_counts(core) && !td_work_counts_may_have_tables(&drain.counts);
	return td_core_looks_empty(core);
}

/* Returns when the proven capture was last seen empty, by this daemon or by the writer of the
 * DrainRequest's status. Returns 0 if that is not known. */
static int64_t seen_empty_wall_ms(const struct td_outcome_input *input, enum td_phase phase)
{
	int64_t read_age_ms = input->now_ms - td_core_counted_ms(input->core);
	int64_t read_wall_ms =
		looks_as_proven(input->core, phase) ? input->wall_ms - read_age_ms : 0;

	if (!has_previous_proof(input))
		return read_wall_ms;
	return td_max_ms(read_wall_ms,
			 td_max_ms(input->seen_empty_wall_ms, input->previous->seen_empty_wall_ms));
}

/* True if no further proof will come before the pod stops. */
static bool is_last_status(const struct td_outcome_input *input)
{
	const struct td_core_status drain = td_core_status(input->core);

	if (input->is_gone || td_state_is_terminal(drain.state))
		return true;
	return drain.state == TD_STATE_DRAINED && drain.desired->is_down;
}

/* True if this is the pod's own sidecar, and a helper writes the report. */
static bool has_helper(const struct td_outcome_input *input)
{
	return !td_core_status(input->core).desired->is_remote && has_previous_proof(input) &&
	       input->previous->help == TD_HELP_GIVEN;
}

/* Returns the latest time at which the capture can have got work. It gets none once its port is
 * closed, or TiCDC does not list it. */
static int64_t last_chance_of_work_wall_ms(const struct td_outcome_input *input)
{
	int64_t closed_ms = input->port_closed_ms ? input->port_closed_ms : input->now_ms;
	int64_t last_ms = td_min_ms(closed_ms, td_core_unlisted_since_ms(input->core));

	return input->wall_ms - (input->now_ms - last_ms);
}

/* Applies the rule of messages/proof_age.h to a terminating pod with a proof. `own` is the
 * status without an earlier proof. */
static void check_proof_age(const struct td_outcome_input *input, const struct td_drain_status *own,
			    struct td_outcome *outcome)
{
	struct td_drain_status *status = &outcome->status;
	int64_t stopped_wall_ms = last_chance_of_work_wall_ms(input);

	status->seen_empty_wall_ms = outcome->seen_empty_wall_ms;
	if (!is_last_status(input) ||
	    !td_proof_is_too_old(status->seen_empty_wall_ms, stopped_wall_ms))
		return;
	/* A helper does not write each of its reads, so it may know more. */
	outcome->is_left_to_helper = has_helper(input);
	if (outcome->is_left_to_helper) {
		set_message(status,
			    "%s was drained by a helper, and its own sidecar could not confirm "
			    "that. To see whether it stayed empty: kubectl get drains",
			    input->pod_name);
		return;
	}
	*status = *own;
	outcome->seen_empty_wall_ms = 0;
	td_proof_describe_too_old(input->pod_name, status);
}

/* Corrects the status after TiCDC has restarted in the middle of the drain. The restart interrupted
 * the old process's work, so the status must not say Drained, even if the new process is empty. */
static void keep_replaced_process(const struct td_outcome_input *input, struct td_outcome *outcome)
{
	/* TiCDC has restarted, so there are two capture IDs. Show the ID from before the restart,
	 * unless the restarted TiCDC has also ended with work left. */
	if (outcome->status.phase == TD_PHASE_UNDRAINED && td_core_has_counts(input->core))
		return;
	td_core_show_capture(&outcome->core, input->previous->process);
	td_core_show_no_progress(&outcome->core);
	if (td_phase_has_proof(outcome->status.phase))
		describe_capture_gone(input->pod_name, &outcome->status);
}

/* ---- advice in the status message ---- */

static void advise_more_time(const struct td_outcome_input *input, struct td_drain_status *status)
{
	long long grace_s = input->termination->grace_ms / 1000;

	if (!is_terminating(input))
		append(status, ". %s", "Create a new DrainRequest with a longer timeoutSeconds");
	else if (input->pod->is_grace_cut)
		append(status,
		       ". The pod was deleted with a grace period of %lld s, less than in its "
		       "spec. To give later drains more time, delete pods without that limit",
		       grace_s);
	else if (input->termination->grace_ms < input->pod->grace_ms)
		append(status,
		       ". The sidecar assumed a node shutdown, which leaves the pod only %lld s in "
		       "all. Check the changefeeds' lag now. To give later drains more time, raise "
		       "the kubelet's shutdownGracePeriod and the Helm value nodeShutdownSeconds",
		       grace_s);
	else
		append(status,
		       ". To give later drains more time, raise the Helm value "
		       "terminationGracePeriodSeconds above %lld",
		       grace_s);
}

/* True if the setting maxDrainSeconds has ended the drain. */
static bool has_reached_limit(const struct td_outcome_input *input,
			      const struct td_drain_status *status)
{
	enum td_ending ending = td_core_status(input->core).ending;

	if (!input->termination->is_limited || status->phase != TD_PHASE_UNDRAINED)
		return false;
	return ending == TD_ENDING_DEADLINE || ending == TD_ENDING_NEW_POD_LATE;
}

static void name_limit(const struct td_outcome_input *input, struct td_drain_status *status)
{
	if (td_termination_is_immediate(input->termination)) {
		status->reason = "SwitchedOff";
		set_message(status,
			    "%s stops UNDRAINED: the drains are switched off, by the command off "
			    "or by maxDrainSeconds=0. " TD_UNDRAINED_EFFECT,
			    input->pod_name);
	} else {
		append(status, ". The setting maxDrainSeconds limits a drain to %lld s",
		       (long long)input->termination->limit.seconds.value);
	}
	td_drain_append_slow_exit(input->core, status);
}

static void name_lost_node(const struct td_outcome_input *input, struct td_drain_status *status)
{
	const char *node = td_message_argument(input->pod->lost_node, "NODE");
	const char *verb = input->is_gone ? "was" : "is";

	if (has_vanished(input) && strcmp(status->reason, "CaptureGone") == 0)
		set_message(status, "%s is UNDRAINED: its node %s %s lost. " TD_UNDRAINED_EFFECT,
			    input->pod_name, node, verb);
	else
		append(status, ". Its node %s %s lost", node, verb);
	append(status, ". If the node is off%s give it the taint " OUT_OF_SERVICE,
	       input->is_gone ? " and pods are stuck on it," : ", let Kubernetes remove its pods:");
}

/* True if the message must say that the drain makes no progress. A drain that has timed out sooner
 * than TD_NO_PROGRESS_MS counts if a checkpoint that stands still is older than the drain. */
static bool lacks_progress(const struct td_outcome_input *input,
			   const struct td_drain_status *status)
{
	const struct td_core *core = input->core;
	int64_t no_progress_ms = td_core_no_progress_ms(core);
	int64_t patience_ms = input->remaining.in_ddl.count ? TD_LEAVE_MS : TD_NO_PROGRESS_MS;

	if (!no_progress_ms || !input->remaining.since_wall_ms)
		return false;
	/* The message has named the cause already. */
	if (td_core_has_version_conflict(core) || td_core_waits_for_tikv(core))
		return false;
	if (status->obstacle == TD_OBSTACLE_SLOT_POD && td_core_moves_by_table(core))
		return false;
	if (td_core_status(core).state == TD_STATE_TIMED_OUT)
		return no_progress_ms >= patience_ms || input->remaining.has_old_checkpoint;
	return status->phase == TD_PHASE_DRAINING && no_progress_ms >= patience_ms;
}

/* True if an owner has moved its tables for long. TiCDC's balancer may be returning them. */
static bool is_slow_owner(const struct td_outcome_input *input)
{
	const struct td_core *core = input->core;

	return td_core_status(core).state == TD_STATE_MOVING && td_core_stops_as_owner(core) &&
	       td_core_time_in_state_ms(core, input->now_ms) >= TD_NO_PROGRESS_MS;
}

/* A short grace period skips the waits and the pause that protect rows. */
static void advise_unhurried_stop(const struct td_outcome_input *input,
				  struct td_drain_status *status)
{
	if (is_terminating(input)) {
		append(status, ". %s",
		       "Do not shorten the stop, which can lose rows. The pod stops by itself");
		return;
	}
	td_drain_append_safe_order(input->core, status);
	append(status, ". If you cannot wait, restart the pod: kubectl delete pod %s",
	       td_message_argument(input->pod_name, "POD"));
}

static void advise_way_out(const struct td_outcome_input *input, struct td_drain_status *status)
{
	if (td_core_can_lose_rows(input->core)) {
		advise_unhurried_stop(input, status);
		return;
	}
	append(status,
	       ". If you cannot wait, let the pod stop undrained: kubectl delete pod %s "
	       "--grace-period=5",
	       td_message_argument(input->pod_name, "POD"));
	if (is_terminating(input) && !td_core_status(input->core).desired->exit_timer_ms)
		append(status, ". %s", TD_SLOW_EXIT_ADVICE);
}

/* Says what keeps work in the pod. More time is not advised, because nothing shows that it would
 * help. */
static void advise_on_remaining_work(const struct td_outcome_input *input,
				     struct td_drain_status *status)
{
	const struct td_remaining_work *remaining = &input->remaining;
	char facts[TD_MESSAGE_MAX];

	td_remaining_work_describe(remaining, facts);
	if (status->phase == TD_PHASE_DRAINING)
		set_message(status, "the drain of %s makes no progress", input->pod_name);
	append(status, ". %s", facts);
	if (remaining->in_ddl.count)
		append(status, ", %s", "which a restart interrupts");
	else if (remaining->still.count && td_core_can_lose_rows(input->core))
		append(status, ". If a changefeed stays still, %s",
		       td_drain_pause_advice(input->core));
	else if (remaining->still.count)
		append(status, ": check TiKV and %s",
		       remaining->still.count == 1 ? "its sink" : "their sinks");
	else
		append(status, ". %s", "See TiCDC's log for why the work stays");
	if (status->phase != TD_PHASE_DRAINING)
		return;
	if (td_core_stops_as_owner(input->core)) {
		append(status, ". %s",
		       "The pod stays TiCDC's owner beside a stalled Kafka changefeed");
		td_drain_append_move_hindrances(input->core, status);
	}
	advise_way_out(input, status);
}

/* True if the pod keeps running, and its request asks the controller to restart it. */
static bool is_restart_planned(const struct td_outcome_input *input)
{
	return !is_terminating(input) && input->previous && input->previous->restarts_pod;
}

/* Says until when a request with restartAfterSeconds keeps its pod. The time counts from the first
 * proof, so that neither new work nor a new writer puts the restart off. */
static void describe_kept_pod(const struct td_outcome_input *input, struct td_drain_status *status)
{
	bool has_ended = td_state_is_terminal(td_core_status(input->core).state);
	bool is_drained = status->phase == TD_PHASE_DRAINED && !has_ended;
	int64_t since_wall_ms = input->previous->kept_since_wall_ms;
	int64_t due_wall_ms;

	if (!since_wall_ms)
		since_wall_ms = input->kept_since_wall_ms;
	if (!since_wall_ms && (is_drained || td_marked_pod_is_left_behind(input->core)))
		since_wall_ms = input->wall_ms;
	due_wall_ms = since_wall_ms + input->previous->restart_s * 1000;
	status->kept_since_wall_ms = since_wall_ms;
	status->is_kept = !has_ended && (!since_wall_ms || input->wall_ms < due_wall_ms);
	if (is_drained)
		td_marked_pod_describe_kept(input->core, input->pod_name, due_wall_ms, status);
}

static void add_advice(const struct td_outcome_input *input, struct td_drain_status *status)
{
	const struct td_core *core = input->core;
	const struct td_core_status drain = td_core_status(core);
	bool must_restart = !is_terminating(input) && td_marked_pod_is_left_behind(core);
	bool is_limited = has_reached_limit(input, status);
	bool waits_for_ddl = lacks_progress(input, status) && input->remaining.in_ddl.count;

	if (input->pod->is_node_lost) {
		name_lost_node(input, status);
		return;
	}
	/* A maintainer that waits for its DDL fails the sidecar's requests, which are not the
	 * cause. */
	if (waits_for_ddl && drain.state == TD_STATE_TIMED_OUT)
		td_drain_describe_timeout(
			core, input->pod_name,
			(td_core_ran_until_ms(core, input->now_ms) - drain.desired->since_ms) /
				1000,
			status);
	if (drain.ending == TD_ENDING_SIDECAR_FAULT && status->phase == TD_PHASE_UNDRAINED)
		append(status, ". The fault: %s", input->fault);
	if (is_limited)
		name_limit(input, status);
	if (lacks_progress(input, status))
		advise_on_remaining_work(input, status);
	else if (is_slow_owner(input))
		advise_way_out(input, status);
	else if (status->obstacle == TD_OBSTACLE_TIME && !must_restart && !is_limited)
		advise_more_time(input, status);
	else if (status->obstacle == TD_OBSTACLE_SLOT_POD)
		td_marked_pod_append_advice(input->slot_pod_advice, drain.peers->slot_pod,
					    input->slot_pod_request, status->message);
	else if (status->advises_deletion)
		td_marked_pod_append_request(input->request, status->message);
	status->needs_restart = must_restart;
	if (must_restart)
		td_marked_pod_append_own_advice(core, input->pod_name, input->request,
						is_restart_planned(input), status->message);
}

void td_outcome_compute(const struct td_outcome_input *input, struct td_outcome *ret)
{
	/* The status message says how long the drain took. Stop that clock when the drain ends. */
	int64_t until_ms = td_core_ran_until_ms(input->core, input->now_ms);
	struct td_drain_status own;

	ret->core = *input->core;
	add_previous_totals(input->previous, &ret->core);
	/* Progress is the initial work minus the remaining work. If the remaining work has not been
	 * read from TiCDC, show no progress. */
	if (!td_core_has_counts(input->core))
		td_core_show_no_progress(&ret->core);
	td_drain_status_compute(&ret->core, input->pod_name, input->changefeeds, until_ms,
				&ret->status);
	correct_verdict(input, &ret->status);
	own = ret->status;
	ret->is_left_to_helper = false;
	if (has_previous_proof(input))
		keep_proof(input, ret);
	ret->seen_empty_wall_ms = 0;
	if (td_phase_has_proof(ret->status.phase))
		ret->seen_empty_wall_ms = seen_empty_wall_ms(input, ret->status.phase);
	if (is_terminating(input) && td_phase_has_proof(ret->status.phase))
		check_proof_age(input, &own, ret);
	ret->repeats_proof =
		td_phase_has_proof(ret->status.phase) && own.phase != ret->status.phase;
	if (was_replaced(input))
		keep_replaced_process(input, ret);
	add_advice(input, &ret->status);
	if (is_restart_planned(input))
		describe_kept_pod(input, &ret->status);
	td_message_sanitize(ret->status.message);
}
