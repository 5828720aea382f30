/* See polling.h. */
#include "coordinator/polling.h"

void td_core_become(struct td_core *core, enum td_state state)
{
	core->state = state;
	core->entered_ms = core->now_ms;
	core->entered_event = ++core->events;
}

bool td_core_passed(struct td_core *core, int64_t from_ms, int64_t span_ms)
{
	if (from_ms == INT64_MIN || core->now_ms >= from_ms + span_ms)
		return true;
	if (from_ms + span_ms < core->wake_ms)
		core->wake_ms = from_ms + span_ms;
	return false;
}

void td_core_ask(struct td_core *core, enum td_question_kind kind, int64_t every_ms)
{
	if (td_core_passed(core, core->asks[kind].asked_ms, every_ms))
		core->asks[kind].wanted = true;
}

void td_core_ask_after(struct td_core *core, enum td_question_kind kind, uint64_t event)
{
	if (core->asks[kind].asked_event < event)
		core->asks[kind].wanted = true;
}

void td_core_ask_anew(struct td_core *core, enum td_question_kind kind, int64_t every_ms)
{
	td_core_ask_after(core, kind, core->entered_event);
	td_core_ask(core, kind, every_ms);
}

bool td_core_is_fresh(const struct td_core *core, enum td_question_kind kind)
{
	const struct td_ask *ask = &core->asks[kind];

	return ask->fresh_event > core->entered_event && core->now_ms - ask->heard_ms < TD_OLD_NEWS_MS;
}

bool td_core_lasts(const struct td_core *core, enum td_question_kind kind, int64_t since_ms, int64_t span_ms)
{
	const struct td_ask *ask = &core->asks[kind];

	if (since_ms < core->entered_ms)
		since_ms = core->entered_ms;
	return ask->fresh_ms - since_ms >= span_ms && core->now_ms - ask->heard_ms < TD_OLD_NEWS_MS;
}

bool td_core_fails(const struct td_core *core, enum td_question_kind kind, int64_t span_ms)
{
	return core->asks[kind].failed_ms - core->asks[kind].failing_ms >= span_ms;
}
