/* Implements polling.h. A request that is not due yet lowers core->clock.wake_ms, so it is sent on
 * time in any state. A timeout schedules nothing: the next tick of the drain notices it. */
#include "core/polling.h"

#include "core/timing.h"

void td_core_become(struct td_core *core, enum td_core_state state)
{
	core->state = state;
	core->ending = TD_ENDING_NONE;
	core->entered_ms = core->clock.now_ms;
	core->entered_event = ++core->events;
}

void td_core_wake_at(struct td_core *core, int64_t at_ms)
{
	if (at_ms > core->clock.now_ms)
		core->clock.wake_ms = td_min_ms(core->clock.wake_ms, at_ms);
}

bool td_elapsed(const struct td_core *core, int64_t from_ms, int64_t span_ms)
{
	return !from_ms || core->clock.now_ms - from_ms >= span_ms;
}

bool td_has_lasted(int64_t since_ms, int64_t until_ms, int64_t span_ms)
{
	return since_ms && until_ms - since_ms >= span_ms;
}

/* The pauser has reads of its own, which need the processor more. */
static int64_t rest_ms(const struct td_core *core, enum td_request_kind kind)
{
	bool grows_with_changefeeds = kind == TD_REQUEST_CHECKPOINTS || kind == TD_REQUEST_COUNTS;

	if (!grows_with_changefeeds || !core->desired.pauses.is_pauser_busy || !core->known)
		return 0;
	return 2 * td_pausing_rest_ms(core->known->count);
}

void td_poll_every(struct td_core *core, enum td_request_kind kind, int64_t every_ms)
{
	struct td_poll *poll = &core->polls[kind];

	every_ms += rest_ms(core, kind);
	if (td_elapsed(core, poll->sent_ms, every_ms))
		poll->wanted = true;
	else
		td_core_wake_at(core, poll->sent_ms + every_ms);
}

void td_poll_once_after(struct td_core *core, enum td_request_kind kind, uint64_t event)
{
	if (core->polls[kind].sent_event < event)
		core->polls[kind].wanted = true;
}

void td_poll_now_and_every(struct td_core *core, enum td_request_kind kind, int64_t every_ms)
{
	td_poll_once_after(core, kind, core->entered_event);
	td_poll_every(core, kind, every_ms);
}

bool td_core_is_fresh(const struct td_core *core, enum td_request_kind kind)
{
	const struct td_poll *poll = &core->polls[kind];

	return poll->fresh_event > core->entered_event &&
	       core->clock.now_ms - poll->received_ms < TD_STALE_MS;
}

bool td_unseen_for(const struct td_core *core, enum td_request_kind kind, int64_t seen_ms,
		   int64_t span_ms)
{
	const struct td_poll *poll = &core->polls[kind];
	int64_t since_ms = td_max_ms(seen_ms, core->entered_ms);

	return poll->fresh_ms - since_ms >= span_ms &&
	       core->clock.now_ms - poll->received_ms < TD_STALE_MS;
}

bool td_observed_for(const struct td_core *core, enum td_request_kind kind, int64_t since_ms,
		     int64_t span_ms)
{
	return since_ms && td_unseen_for(core, kind, since_ms, span_ms);
}

bool td_core_failing_for(const struct td_core *core, enum td_request_kind kind, int64_t span_ms)
{
	return td_has_lasted(core->polls[kind].failing_ms, core->polls[kind].failed_ms, span_ms);
}

bool td_core_is_failing(const struct td_core *core, enum td_request_kind kind)
{
	return core->polls[kind].failing_ms;
}

bool td_core_has_succeeded(const struct td_core *core, enum td_request_kind kind)
{
	return core->polls[kind].fresh_ms;
}

bool td_core_went_via_peer(const struct td_core *core, enum td_request_kind kind)
{
	return core->polls[kind].via_peer;
}

bool td_core_is_hanging(const struct td_core *core, enum td_request_kind kind)
{
	const struct td_poll *poll = &core->polls[kind];

	return poll->in_flight && td_elapsed(core, poll->sent_ms, OPTIONAL_RESPONSE_MS);
}
