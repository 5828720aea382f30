/* Decides when the sidecar requests another round of table moves for a capture that TiCDC cannot
 * drain, and when it stops. core.c records the rounds in core->hand_off. */
#include "coordinator/hand_off.h"

#include "coordinator/polling.h"
#include "coordinator/timing.h"

/* True if TiCDC is moving tables back to the capture after the sidecar has moved them away. */
static bool is_refilling(const struct td_core *core)
{
	const struct td_hand_off *hand_off = &core->hand_off;
	/* The time by which the requested moves should show in the metrics. If the metrics have
	 * shown no progress since the last request, allow MOVE_POLL_MS more. */
	int64_t effect_ms = hand_off->ended_ms +
			    (core->progress_ms > hand_off->last_request_ms ? 0 : MOVE_POLL_MS);

	return hand_off->rounds && hand_off->returned_ms > effect_ms &&
	       hand_off->returned_ms > core->progress_ms;
}

void td_hand_off_move_tables(struct td_core *core)
{
	const struct td_hand_off *hand_off = &core->hand_off;
	bool is_in_round = !hand_off->rounds || hand_off->begun > hand_off->rounds;
	int64_t quiet_ms =
		core->progress_ms > hand_off->ended_ms ? core->progress_ms : hand_off->ended_ms;

	/* The sidecar has just moved the tables away, and TiCDC's balancer will soon move them
	 * back. Read the metrics often, so that the pod can stop while it is empty. */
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

bool td_hand_off_is_over(struct td_core *core, bool resigns_first)
{
	bool has_no_tables = td_core_is_fresh(core, TD_REQUEST_COUNTS) && !core->counts.dispatchers;
	bool is_spent = core->hand_off.rounds >= HAND_OFF_ROUNDS && is_refilling(core);

	if (!core->desired.hook_waits)
		return true;
	if (!resigns_first && (has_no_tables || is_spent))
		return true;
	return td_observed_for(core, TD_REQUEST_COUNTS, core->progress_ms, GIVE_UP_MS) ||
	       td_elapsed(core, core->entered_ms, HAND_OFF_MS);
}
