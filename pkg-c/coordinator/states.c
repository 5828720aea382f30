/* See states.h. One function for each state, in the order of a normal drain. A state says what it
 * asks and how often, and leaves when what was answered since it began allows it. What all have in
 * common is in td_core_run_state, at the end. */
#include "coordinator/states.h"

#include "coordinator/peer_loss.h"
#include "coordinator/polling.h"
#include "coordinator/proof.h"

#include <string.h>

#define SECOND 1000

/* How often a question is asked. See also polling.h. */
#define RETRY_MS (2 * SECOND)		 /* one answer is enough, or nothing is urgent */
#define MOVE_POLL_MS (2 * SECOND)	 /* what is left is moved one by one */
#define TERMINATING_POLL_MS (3 * SECOND) /* a drained pod that may stop at any moment is read */
#define STATUS_POLL_MS                                                                             \
	(5 * SECOND) /* a process whose metrics take long is not silent: its status is asked       \
			meanwhile */
#define CAPTURES_POLL_MS (5 * SECOND) /* the other captures, while my drain does not get on */
#define RESIGN_MS (5 * SECOND)	      /* TiCDC's coordinator is changed, at first */
#define REMIND_MS                                                                                  \
	(10 *                                                                                      \
	 SECOND) /* what should not change is looked at, and TiCDC is told what it may forget */
#define FAMILY_POLL_MS (60 * SECOND) /* the family, during a long drain */

/* How long TiCDC takes. */
#define BATCH_MS SECOND		    /* for the first ten moves of a drain */
#define USUAL_DRAIN_MS (2 * SECOND) /* for most drains */
#define BEGIN_MS 2500		    /* to begin a drain that nothing is in the way of */
#define BATCH_PAUSE_MS (5 * SECOND) /* at most between two batches */
#define SLOT_BUSY_MS                                                                               \
	(5 * SECOND)		   /* at least to free its drain slot, after that capture has left \
				    */
#define SLOT_FREE_MS (10 * SECOND) /* at most for that, and to begin the next drain */
#define TAKE_EFFECT_MS (10 * SECOND) /* at most to act on a drain call */
#define LIST_DELAY_MS (15 * SECOND)  /* to notice that a capture has come or ended */

/* How long the core waits. */
#define HEAD_START_MS                                                                              \
	(2 * SECOND) /* the first of those that leave is so much ahead; then TiCDC says whose turn \
			it is */
#define HOOK_WAIT_MS (10 * SECOND)	   /* for the hook of a pod that leaves */
#define OPTIONAL_RESPONSE_MS (10 * SECOND) /* for an answer that the drain can do without */
#define SUCCESSOR_MS (10 * SECOND)	   /* for the successor of a pod that has gone */
#define SLOW_MS (10 * SECOND)		   /* for progress, until it looks for the cause */
#define OLDER_BUILD_MS                                                                             \
	(11 * SECOND) /* for a drain that an older build prevents, although that build stays */
#define GIVE_UP_MS                                                                                 \
	(15 * SECOND) /* for a silent process, a resignation or a hand-off that does not get on */
#define OWN_MOVE_MS (20 * SECOND)   /* for a move that it has ordered itself */
#define UNMOVABLE_MS (30 * SECOND)  /* for work that seems unmovable */
#define NEWCOMER_MS (60 * SECOND)   /* for a capture that is starting, or restarts, to take work */
#define STANDSTILL_MS (60 * SECOND) /* for progress, until TiCDC counts as stuck */
#define HAND_OFF_MS (60 * SECOND)   /* for a whole hand-off */

/* A pod whose sidecar is down stays until its hook gives up, after a minute. */
#define HOOK_RETRIES_MS (75 * SECOND)
#define OWN_DRAIN_MS (40 * SECOND) /* kept for the local drain while such a pod is waited for */

#define HAND_OFF_ROUNDS 2 /* so often a hand-off requests the move of one table, at most */

static bool wants_drain(const struct td_core *core)
{
	return core->desired.pod_terminating || core->desired.requested;
}

/* TiCDC has begun to drain my process: it says so itself. Only a drain does that, or its own end.
 */
static bool is_marked(const struct td_core *core)
{
	return core->status.liveness > TD_ALIVE;
}

bool td_core_yields_slot(const struct td_core *core)
{
	bool is_empty = core->state == TD_STATE_DRAINED && !td_work_counts_nonzero(&core->counts);

	return core->peers.has_terminating && core->status.liveness == TD_STOPPING &&
	       (!core->desired.pod_terminating || is_empty);
}

/* Asked of my process, or where that does not answer, of TiCDC's list. */
static bool is_coordinator(const struct td_core *core)
{
	return core->polls[TD_REQUEST_STATUS].failing_ms == INT64_MAX
		       ? core->status.is_coordinator
		       : strcmp(core->peers.coordinator, core->status.id) == 0;
}

/* A capture that is being drained gives its office back by itself; in the managed family that is up
 * to me, when it is empty. */
static bool must_resign(const struct td_core *core)
{
	return is_coordinator(core) && !is_marked(core) && core->family != TD_FAMILY_MANAGED;
}

/* False: nobody can take my work. Either that changes soon, or the state does. */
static bool check_destination(struct td_core *core)
{
	const struct td_peers *peers = &core->peers;
	int64_t since_ms = core->no_destination_ms, span_ms = 0; /* but a second look */

	if (peers->available && !core->desired.namespace_terminating)
		return true;
	if (!peers->coordinator[0]) {
		/* After that, only my restart helps TiCDC. */
		since_ms = core->no_coordinator_ms;
		span_ms = TD_ELECTION_MS;
	} else if (peers->starting || core->desired.peers_terminating) {
		span_ms = NEWCOMER_MS;
		/* Waiting for one's place does not count; it has come when TiCDC drains me. */
		if (peers->has_earlier_deadline && !is_marked(core) &&
		    core->peer_draining_ms > since_ms)
			since_ms = core->peer_draining_ms;
	} else if (since_ms < core->peer_gone_ms + SUCCESSOR_MS) {
		since_ms = core->peer_gone_ms + SUCCESSOR_MS;
	}
	if (core->desired.namespace_terminating ||
	    td_observed_for(core, TD_REQUEST_CAPTURES, since_ms, span_ms))
		td_core_become(core, TD_STATE_NOWHERE_TO_GO);
	return false;
}

/* Found out anew under each of TiCDC's coordinators: the answer comes from its build. Without one
 * the drain call is tried all the same. */
static bool ensure_family(struct td_core *core)
{
	if (core->family != TD_FAMILY_UNKNOWN &&
	    strcmp(core->family_of, core->peers.coordinator) == 0)
		return true;
	td_poll_now_and_every(core, TD_REQUEST_FAMILY, RETRY_MS);
	return td_core_failing_for(core, TD_REQUEST_FAMILY, OPTIONAL_RESPONSE_MS);
}

/* A drain call that was sent, maybe by a sidecar that has died since, may still have an effect: not
 * when my process says Alive for 10 s. And who it is must be known soon: if it hangs one day, it
 * can be drained by that alone. */
static void idle(struct td_core *core)
{
	if (wants_drain(core) || core->desired.dry_run)
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (is_marked(core))
		td_core_become(core, TD_STATE_DRAINED);
	else if (core->polls[TD_REQUEST_STATUS].fresh_ms < core->entered_ms + TAKE_EFFECT_MS)
		td_poll_every(core, TD_REQUEST_STATUS,
			      core->status.id[0] ? REMIND_MS : POLL_MEDIUM_MS);
}

/* Its port refuses, and it has answered since this drain is wanted. */
static bool has_stopped_listening(const struct td_core *core)
{
	return core->refused_ms > core->responded_ms &&
	       core->responded_ms >= core->desired.since_ms;
}

/* It has not joined, or was given up as lost: then others have its work. */
static void handle_unregistered(struct td_core *core)
{
	if (td_core_is_fresh(core, TD_REQUEST_COUNTS) && !td_work_counts_nonzero(&core->counts))
		td_core_become(core, TD_STATE_GONE);
	else if (td_observed_for(core, TD_REQUEST_CAPTURES, core->unregistered_ms, LIST_DELAY_MS))
		td_core_become(core, has_stopped_listening(core) ? TD_STATE_DIED : TD_STATE_GONE);
}

static void identifying(struct td_core *core)
{
	td_poll_now_and_every(core, TD_REQUEST_STATUS, POLL_SLOW_MS);
	if (!core->status.id[0])
		return;
	td_poll_now_and_every(core, TD_REQUEST_CAPTURES,
			      core->peers.available ? RETRY_MS : POLL_SLOW_MS);
	td_poll_now_and_every(core, TD_REQUEST_COUNTS, RETRY_MS);
	td_poll_now_and_every(core, TD_REQUEST_SHARING, RETRY_MS);
	if (!td_core_is_fresh(core, TD_REQUEST_STATUS) &&
	    core->polls[TD_REQUEST_STATUS].failing_ms == INT64_MAX)
		return;
	if (wants_drain(core) &&
	    td_core_failing_for(core, TD_REQUEST_CAPTURES, OPTIONAL_RESPONSE_MS)) {
		td_core_become(core, TD_STATE_ASKING); /* maybe the drain call gets through */
	} else if (!td_core_is_fresh(core, TD_REQUEST_CAPTURES)) {
		return;
	} else if (!core->peers.registered) {
		handle_unregistered(core);
	} else if (!wants_drain(core)) {
		if (ensure_family(core) && td_core_is_fresh(core, TD_REQUEST_COUNTS))
			td_core_become(core, TD_STATE_DRY_RUN);
	} else if ((is_marked(core) || check_destination(core)) && ensure_family(core)) {
		if (core->family == TD_FAMILY_UNDRAINABLE)
			td_core_become(core, TD_STATE_HANDING_OFF);
		else
			td_core_become(core, must_resign(core) ? TD_STATE_MOVING_OWNERSHIP
							       : TD_STATE_ASKING);
	}
}

/* True if the deadline allows no further wait for other pods. They get half of the time, or more
 * if that outlasts a hook's retries: work that lands on a pod just before it stops is lost. */
static bool is_short_of_time(struct td_core *core)
{
	const struct td_desired *desired = &core->desired;
	int64_t total_ms = desired->deadline_ms - desired->since_ms, wait_ms = total_ms / 2;

	if (wait_ms < HOOK_RETRIES_MS && total_ms >= HOOK_RETRIES_MS + OWN_DRAIN_MS)
		wait_ms = HOOK_RETRIES_MS;
	return desired->deadline_ms && td_elapsed(core, desired->since_ms, wait_ms);
}

/* True if the local capture may resign. A new coordinator knows of no drain: it would abandon a
 * running drain, and would refill a drained pod that has not stopped yet. */
static bool may_resign(struct td_core *core)
{
	return !core->peers.has_terminating ||
	       td_observed_for(core, TD_REQUEST_CAPTURES, core->peer_marked_ms, SLOT_FREE_MS) ||
	       is_short_of_time(core);
}

/* Whoever it is resigns. Each time after a longer pause: two captures that must both hand the
 * office over would pass it to and fro. */
static void request_resignation(struct td_core *core, int64_t pause_ms)
{
	td_poll_every(core, TD_REQUEST_RESIGN, pause_ms << (core->resigns < 6 ? core->resigns : 6));
}

static void moving_ownership(struct td_core *core)
{
	td_poll_every(core, TD_REQUEST_STATUS, POLL_MEDIUM_MS);
	td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
	/* While the coordinator waits, it gets the work of the pods that stop before it. */
	td_poll_every(core, TD_REQUEST_COUNTS,
		      core->peers.has_terminating ? POLL_SLOW_MS : RETRY_MS);
	if (!must_resign(core))
		td_core_become(core, TD_STATE_IDENTIFYING); /* who coordinates TiCDC now may be of
							       another build */
	else if (check_destination(core) && may_resign(core))
		request_resignation(core, RETRY_MS);
}

/* True if a resignation would harm another terminating pod, and can wait. Two pods that both need
 * the slot would wait for each other, so the pod whose deadline comes first gives up. */
static bool spares_terminating_pod(struct td_core *core)
{
	const struct td_peers *peers = &core->peers;

	if (!peers->has_earlier_deadline && td_elapsed(core, core->entered_ms, STANDSTILL_MS))
		return false;
	return peers->has_draining || (peers->has_drained && !is_short_of_time(core));
}

/* TiCDC keeps its one drain slot for a capture that was drained and stays. A new coordinator has
 * forgotten that, and drains the local capture. */
static void free_the_slot(struct td_core *core)
{
	if (core->desired.pod_terminating && core->peers.slot_pod_stays &&
	    !spares_terminating_pod(core))
		request_resignation(core, RESIGN_MS);
}

/* TiCDC does not begin: who is in the way, is there still somewhere to go, and is its coordinator
 * another one, which may not drain at all? A capture that holds nothing need not wait for any of
 * this. */
static void diagnose_wait(struct td_core *core)
{
	td_poll_now_and_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	td_poll_every(core, TD_REQUEST_COUNTS, CAPTURES_POLL_MS);
	if (td_proof_by_duration(core))
		td_core_become(core, TD_STATE_PROVING);
	else if (td_core_is_fresh(core, TD_REQUEST_CAPTURES) && check_destination(core))
		free_the_slot(core);
}

/* That answer alone does not tell, since a drain may begin with 1, too; but my process would say so
 * soon. */
bool td_core_waits_for_slot(const struct td_core *core)
{
	return core->polls[TD_REQUEST_DRAIN].failing_ms == INT64_MAX &&
	       td_observed_for(core, TD_REQUEST_STATUS, core->blocked_ms, POLL_MEDIUM_MS);
}

/* TiCDC has one drain slot, which gets free some 6 s after the capture that it was for has left:
 * then it pays to ask often, and not before. */
static int64_t drain_interval_ms(struct td_core *core)
{
	if (!td_core_waits_for_slot(core))
		return core->remaining == 1 ? USUAL_DRAIN_MS : POLL_MEDIUM_MS;
	if (!td_elapsed(core, core->peer_gone_ms, SLOT_BUSY_MS))
		return SLOT_BUSY_MS;
	return td_elapsed(core, core->peer_gone_ms, SLOT_FREE_MS - POLL_SLOW_MS) ? POLL_SLOW_MS
										 : POLL_FAST_MS;
}

/* TiCDC's answer says so before the process does. A native one says 1 to those that it has no time
 * for; a classic one has time for all. */
static bool has_begun(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_DRAIN) &&
	       (core->family == TD_FAMILY_CLASSIC ||
		(core->family == TD_FAMILY_NATIVE && core->remaining > 1));
}

/* TiCDC refuses my question for its family, but not that of the sidecar that helps: that one may be
 * able to drain what I could only hand off. It may also have died: the work must leave. */
static bool defers_to_remote_drain(struct td_core *core)
{
	return core->family == TD_FAMILY_UNKNOWN && core->desired.drained_remotely &&
	       !td_elapsed(core, core->progress_ms, STANDSTILL_MS);
}

/* True if the local drain could move tables to a drained terminating pod. TiCDC normally keeps its
 * drain slot for that pod, but a new coordinator has forgotten it, and would begin this drain. */
static bool would_refill_another_pod(struct td_core *core)
{
	return core->family == TD_FAMILY_NATIVE && core->peers.has_drained &&
	       !is_short_of_time(core);
}

static void asking(struct td_core *core)
{
	int64_t start_ms =
		core->desired.since_ms + (core->peers.has_earlier_deadline ? HEAD_START_MS : 0);
	bool is_read = td_core_is_fresh(core, TD_REQUEST_COUNTS),
	     holds_work = is_read && td_work_counts_nonzero(&core->counts);
	/* The older build may be just about to go, and is listed for up to 15 s after its end: then
	 * TiCDC can drain. What is handed off comes back meanwhile, so the wait comes first. */
	bool may_begin = core->peers.has_unresponsive || core->peers.has_terminating ||
			 !core->desired.hook_waits;
	int64_t zero_lasts_ms = holds_work && !may_begin ? OLDER_BUILD_MS : LIST_DELAY_MS;

	td_poll_every(core, TD_REQUEST_STATUS,
		      td_core_waits_for_slot(core) ? STATUS_POLL_MS : POLL_SLOW_MS);
	if (core->peers.has_terminating) /* their work may come here */
		td_poll_every(core, TD_REQUEST_COUNTS, RETRY_MS);
	if (is_marked(core) || has_begun(core)) {
		/* Since the last read work may have come and gone, and left entries in the event
		 * broker. */
		td_proof_reset(core);
		td_core_become(core, TD_STATE_MOVING);
	} else if (must_resign(core)) {
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	} else if (ensure_family(core) && core->family == TD_FAMILY_UNDRAINABLE) {
		td_core_become(core, TD_STATE_HANDING_OFF);
	} else if (td_elapsed(core, start_ms, 0)) {
		if (!would_refill_another_pod(core))
			td_poll_every(core, TD_REQUEST_DRAIN, drain_interval_ms(core));
		/* "0", and it stays Alive: a capture of an older build is among them
		 * (docs/ticdc.md). Or it is empty: that is proven below. */
		if ((holds_work || !is_read) &&
		    td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, zero_lasts_ms) &&
		    td_observed_for(core, TD_REQUEST_STATUS, core->zero_ms,
				    zero_lasts_ms - POLL_SLOW_MS) &&
		    !defers_to_remote_drain(core))
			td_core_become(core, TD_STATE_HANDING_OFF);
		else if (td_elapsed(core, core->entered_ms, BEGIN_MS) &&
			 td_elapsed(core, start_ms, BEGIN_MS) &&
			 (!td_core_waits_for_slot(core) ||
			  td_elapsed(core, core->peer_gone_ms, SLOT_FREE_MS)))
			diagnose_wait(core);
	}
}

/* Work that TiCDC does not count (docs/ticdc.md), or does not get on with, is moved by us. What
 * belongs to a changefeed without a maintainer cannot be moved by anybody, and replicates nothing.
 * No more can a maintainer without tables, which may be a miscount. */
static void move_leftovers(struct td_core *core)
{
	if (td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, BATCH_PAUSE_MS) ||
	    td_observed_for(core, TD_REQUEST_COUNTS, core->progress_ms, STANDSTILL_MS))
		td_poll_every(core, TD_REQUEST_MOVE, MOVE_POLL_MS);
	if (td_observed_for(core, TD_REQUEST_MOVE, core->unmovable_ms, UNMOVABLE_MS) ||
	    (!core->counts.dispatchers &&
	     td_observed_for(core, TD_REQUEST_COUNTS, core->zero_ms, UNMOVABLE_MS) &&
	     td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, UNMOVABLE_MS)))
		td_core_become(core, TD_STATE_UNDRAINABLE);
}

/* An older build coordinates TiCDC by now: it drains nothing, and gives back what we move. It may
 * have done so from the beginning, and another one for the moment in which it was asked. */
static bool has_become_undrainable(struct td_core *core)
{
	if (core->family != TD_FAMILY_NATIVE && core->family != TD_FAMILY_UNKNOWN)
		return core->family == TD_FAMILY_UNDRAINABLE;
	td_poll_every(core, TD_REQUEST_CAPTURES, LIST_DELAY_MS);
	if (td_elapsed(core, core->entered_ms, FAMILY_POLL_MS))
		td_poll_every(core, TD_REQUEST_FAMILY, FAMILY_POLL_MS);
	return td_core_is_fresh(core, TD_REQUEST_CAPTURES) && ensure_family(core) &&
	       core->family == TD_FAMILY_UNDRAINABLE;
}

static void moving(struct td_core *core)
{
	/* TiCDC moves ten at a time; with each drain call it looks whether that was all. */
	bool is_ending =
		core->remaining <= 10 && !td_elapsed(core, core->progress_ms, BATCH_PAUSE_MS);
	bool is_soon = is_ending || !td_elapsed(core, core->entered_ms, USUAL_DRAIN_MS + BATCH_MS);

	/* Most drains are over after some two seconds, and none in the first one that has more than
	 * that to move. */
	if (is_ending || td_elapsed(core, core->entered_ms, BATCH_MS))
		td_poll_every(core, TD_REQUEST_DRAIN,
			      is_soon && core->polls[TD_REQUEST_DRAIN].failing_ms == INT64_MAX
				      ? POLL_FAST_MS
				      : POLL_MEDIUM_MS);
	if (is_ending && core->remaining <= 1)
		td_poll_now_and_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
	else if (td_elapsed(core, core->entered_ms, USUAL_DRAIN_MS))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_SLOW_MS);
	td_poll_every(core, TD_REQUEST_STATUS, STATUS_POLL_MS);
	if (must_resign(core)) {
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	} else if (td_core_is_fresh(core, TD_REQUEST_COUNTS) &&
		   !td_work_counts_nonzero(&core->counts)) {
		td_core_become(core, TD_STATE_PROVING);
	} else if (has_become_undrainable(core)) {
		td_core_become(core, TD_STATE_HANDING_OFF);
	} else if (!td_core_yields_slot(core)) {
		/* Nothing leaves: is there still somebody who could take it, and who is in the way?
		 */
		if (core->polls[TD_REQUEST_DRAIN].failing_ms != INT64_MAX ||
		    td_observed_for(core, TD_REQUEST_DRAIN, core->blocked_ms, USUAL_DRAIN_MS) ||
		    td_elapsed(core, core->progress_ms, SLOW_MS))
			td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
		if (td_observed_for(core, TD_REQUEST_DRAIN, core->blocked_ms, SLOT_FREE_MS))
			free_the_slot(core);
		if (!td_core_is_fresh(core, TD_REQUEST_CAPTURES) || check_destination(core))
			move_leftovers(core);
	}
}

/* In the managed family a capture stays TiCDC's coordinator until it is empty: until then no other
 * pod's drain is lost by a change. It stops as one where no other capture is there, or TiCDC does
 * not listen. */
static bool resign_before_stopping(struct td_core *core)
{
	if (core->family != TD_FAMILY_MANAGED || !is_coordinator(core) || !core->peers.available ||
	    td_elapsed(core, core->entered_ms, GIVE_UP_MS))
		return false;
	td_poll_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
	request_resignation(core, RESIGN_MS);
	return true;
}

static void proving(struct td_core *core)
{
	td_poll_every(core, TD_REQUEST_STATUS, STATUS_POLL_MS);
	if (must_resign(core))
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	else if (!resign_before_stopping(core) && td_proof_is_complete(core))
		td_core_become(core, TD_STATE_EMPTY);
	else if (td_core_is_fresh(core, TD_REQUEST_COUNTS) && td_work_counts_nonzero(&core->counts))
		td_core_become(core, TD_STATE_MOVING);
}

static void empty(struct td_core *core)
{
	if (!core->desired.hook_waits)
		td_core_become(core, TD_STATE_DRAINED);
	else if (td_elapsed(core, core->proof_ms, TD_PROOF_VALID_MS))
		td_core_become(core, TD_STATE_PROVING);
}

/* TiCDC must be told again and again, or it forgets after a change of its coordinator and gives
 * this capture work. A pod that leaves may stop at any moment, and its report says what it held
 * then. */
static void drained(struct td_core *core)
{
	td_poll_every(core, TD_REQUEST_STATUS,
		      REMIND_MS); /* another process is told by nothing else */
	td_poll_every(core, TD_REQUEST_COUNTS,
		      core->desired.pod_terminating ? TERMINATING_POLL_MS : REMIND_MS);
	td_poll_every(core, TD_REQUEST_DRAIN, REMIND_MS);
	if (wants_drain(core)) {
		if (td_core_is_fresh(core, TD_REQUEST_COUNTS) &&
		    td_work_counts_nonzero(&core->counts))
			td_core_become(core, TD_STATE_MOVING);
	} else if (!is_marked(core)) {
		td_core_become(core, TD_STATE_IDLE);
	}
}

/* True if the last round of a hand-off has had its effect, and tables now come back faster than
 * they leave. If both began at once, no fall was seen: then the round gets MOVE_MS. */
static bool is_refilling(const struct td_core *core)
{
	const struct td_hand_off *hand_off = &core->hand_off;
	int64_t effect_ms =
		hand_off->ended_ms + (core->progress_ms > hand_off->began_ms ? 0 : MOVE_POLL_MS);

	return hand_off->rounds && hand_off->returned_ms > effect_ms &&
	       hand_off->returned_ms > core->progress_ms;
}

/* Each maintainer balances on its own timer, so with many changefeeds no read may ever be 0. A
 * second round moves what has come back; more rounds would only interrupt tables again. */
static void move_in_rounds(struct td_core *core)
{
	const struct td_hand_off *hand_off = &core->hand_off;
	bool is_in_round = !hand_off->rounds || hand_off->begun > hand_off->rounds;
	int64_t quiet_ms =
		core->progress_ms > hand_off->ended_ms ? core->progress_ms : hand_off->ended_ms;

	/* The pod should stop at the lowest count, which lasts only a moment. */
	if (hand_off->rounds && !td_elapsed(core, hand_off->ended_ms, MOVE_POLL_MS))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_FAST_MS);
	if (hand_off->rounds >= HAND_OFF_ROUNDS)
		return;
	if (is_in_round)
		td_poll_every(core, TD_REQUEST_MOVE, MOVE_POLL_MS);
	else if (is_refilling(core) ||
		 td_observed_for(core, TD_REQUEST_COUNTS, quiet_ms, BATCH_PAUSE_MS))
		td_poll_every(core, TD_REQUEST_MOVE, 0);
}

static bool is_hand_off_over(struct td_core *core, bool resigns_first)
{
	bool has_no_tables = td_core_is_fresh(core, TD_REQUEST_COUNTS) && !core->counts.dispatchers;
	bool is_spent = core->hand_off.rounds >= HAND_OFF_ROUNDS && is_refilling(core);

	if (!core->desired.hook_waits || (!resigns_first && (has_no_tables || is_spent)))
		return true;
	return td_observed_for(core, TD_REQUEST_COUNTS, core->progress_ms, GIVE_UP_MS) ||
	       td_elapsed(core, core->entered_ms, HAND_OFF_MS);
}

/* TiCDC brings back within seconds what moves. So the hook must wait by then, the local capture
 * resigns first, and the pod stops at the first 0. Another coordinator may be able to drain. */
static void handing_off(struct td_core *core)
{
	bool has_new_family = ensure_family(core) && td_core_is_fresh(core, TD_REQUEST_FAMILY);
	bool may_drain = core->family != TD_FAMILY_UNDRAINABLE,
	     resigns_first = is_coordinator(core) && core->peers.available;

	if (core->desired.pod_terminating && !core->desired.hook_waits &&
	    !td_elapsed(core, core->desired.since_ms, HOOK_WAIT_MS))
		return;
	td_poll_every(core, TD_REQUEST_STATUS, STATUS_POLL_MS);
	td_poll_every(core, TD_REQUEST_COUNTS, POLL_SLOW_MS);
	td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	if (resigns_first)
		request_resignation(core, RESIGN_MS);
	if (!resigns_first || td_elapsed(core, core->entered_ms, RESIGN_MS))
		move_in_rounds(core);
	if (may_drain && is_marked(core))
		td_core_become(core, TD_STATE_MOVING);
	else if ((may_drain && has_new_family) || defers_to_remote_drain(core))
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (is_hand_off_over(core, resigns_first))
		td_core_become(core, core->peer_loss.since_ms == INT64_MAX
					     ? TD_STATE_UNDRAINABLE
					     : TD_STATE_NOWHERE_TO_GO);
}

static const struct {
	const char *name;
	void (*run)(struct td_core *core); /* NULL: an end */
} states[TD_STATE_COUNT] = {
	[TD_STATE_IDLE] = {"Idle", idle},
	[TD_STATE_IDENTIFYING] = {"Identifying", identifying},
	[TD_STATE_MOVING_OWNERSHIP] = {"MovingOwnership", moving_ownership},
	[TD_STATE_ASKING] = {"Asking", asking},
	[TD_STATE_MOVING] = {"Moving", moving},
	[TD_STATE_PROVING] = {"Proving", proving},
	[TD_STATE_EMPTY] = {"Empty", empty},
	[TD_STATE_DRAINED] = {"Drained", drained},
	[TD_STATE_HANDING_OFF] = {"HandingOff", handing_off},
	[TD_STATE_DRY_RUN] = {"DryRun", NULL},
	[TD_STATE_GONE] = {"Gone", NULL},
	[TD_STATE_DIED] = {"Died", NULL},
	[TD_STATE_NOWHERE_TO_GO] = {"NowhereToGo", NULL},
	[TD_STATE_UNDRAINABLE] = {"Undrainable", NULL},
	[TD_STATE_UNRESPONSIVE] = {"Unresponsive", NULL},
	[TD_STATE_TIMED_OUT] = {"TimedOut", NULL},
};

const char *td_state_name(enum td_core_state state)
{
	return states[state].name;
}

bool td_state_is_terminal(enum td_core_state state)
{
	return !states[state].run;
}

/* A process that stays silent is waited for as long as its work may still be leaving, by TiCDC's
 * count or by our own moves. One that never said who it is can be drained only by somebody whom it
 * answers: he has this time to begin. */
static bool is_unresponsive(struct td_core *core)
{
	if (core->desired.is_remote && core->polls[TD_REQUEST_STATUS].failing_ms != INT64_MAX)
		td_poll_every(core, TD_REQUEST_NETWORK, STATUS_POLL_MS);
	if (core->desired.drained_remotely ||
	    !td_core_failing_for(core, TD_REQUEST_STATUS,
				 core->status.id[0] ? GIVE_UP_MS : 2 * GIVE_UP_MS))
		return false;
	return !core->status.id[0] ||
	       (td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, GIVE_UP_MS) &&
		core->unmovable_ms == INT64_MAX && td_elapsed(core, core->moved_ms, OWN_MOVE_MS)) ||
	       (td_core_failing_for(core, TD_REQUEST_STATUS, STANDSTILL_MS) &&
		td_elapsed(core, core->progress_ms, STANDSTILL_MS));
}

/* Two witnesses: the kubelet, and its port, asked since my pod leaves and after its last answer. */
static bool is_process_down(const struct td_core *core)
{
	return core->desired.is_down && core->refused_ms >= core->desired.since_ms &&
	       core->refused_ms > core->responded_ms;
}

/* What holds in every state but the two in which nothing is under way. False: there is another
 * state now, or nothing to do in this one. */
static bool check_exits(struct td_core *core)
{
	bool is_terminal = td_state_is_terminal(core->state);

	if (!wants_drain(core) &&
	    !(core->desired.dry_run && (is_terminal || core->state == TD_STATE_IDENTIFYING)))
		td_core_become(core, TD_STATE_IDLE);
	else if (is_terminal)
		return false;
	else if (is_process_down(core))
		td_core_become(core, core->desired.has_ended || has_stopped_listening(core)
					     ? TD_STATE_DIED
					     : TD_STATE_GONE);
	else if (core->desired.deadline_ms && td_elapsed(core, core->desired.deadline_ms, 0))
		td_core_become(core, TD_STATE_TIMED_OUT);
	else if (is_unresponsive(core))
		td_core_become(core, TD_STATE_UNRESPONSIVE);
	else if (wants_drain(core) && core->status.id[0] && td_peer_loss_is_confirmed(core))
		td_core_become(core, TD_STATE_NOWHERE_TO_GO);
	else
		return true;
	return false;
}

/* True if a remote drain has given up on a terminating pod that still runs. Its hook keeps it for
 * up to a minute, and its last status needs the work that it holds then. */
static bool outlives_remote_drain(const struct td_core *core)
{
	bool has_given_up = core->state == TD_STATE_UNDRAINABLE ||
			    core->state == TD_STATE_TIMED_OUT ||
			    core->state == TD_STATE_NOWHERE_TO_GO;

	return has_given_up && core->desired.is_remote && core->desired.pod_terminating &&
	       core->status.id[0];
}

/* A process that had not joined TiCDC may still do so, and get work, while the hook of a dead
 * sidecar keeps its terminating pod. */
static void watch_for_registration(struct td_core *core)
{
	if (!core->desired.is_remote || !core->desired.pod_terminating || is_process_down(core))
		return;
	td_poll_every(core, TD_REQUEST_CAPTURES, TERMINATING_POLL_MS);
	if (td_core_is_fresh(core, TD_REQUEST_CAPTURES) && core->peers.registered &&
	    core->peers.coordinator[0])
		td_core_become(core, TD_STATE_IDENTIFYING);
}

void td_core_run_state(struct td_core *core)
{
	if (core->state == TD_STATE_IDLE || core->state == TD_STATE_DRAINED || check_exits(core))
		states[core->state].run(core);
	if (core->state == TD_STATE_GONE)
		watch_for_registration(core);
	if (outlives_remote_drain(core))
		td_poll_every(core, TD_REQUEST_COUNTS, TERMINATING_POLL_MS);
	if (td_core_yields_slot(core))
		td_poll_every(core, TD_REQUEST_CAPTURES, REMIND_MS);
}
