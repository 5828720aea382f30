/* Sets the state of a core by hand, for the tests of what is said about it. */
#ifndef CORE_STATE_H
#define CORE_STATE_H

#include "core/endings.h"

/* Returns the most common cause of a state, or TD_ENDING_NONE. */
static inline enum td_ending usual_ending(enum td_core_state state)
{
	static const enum td_ending endings[TD_STATE_COUNT] = {
		[TD_STATE_GONE] = TD_ENDING_UNLISTED,
		[TD_STATE_DIED] = TD_ENDING_PROCESS_EXITED,
		[TD_STATE_NOWHERE_TO_GO] = TD_ENDING_NO_DESTINATION,
		[TD_STATE_UNDRAINABLE] = TD_ENDING_HAND_OFF_OVER,
		[TD_STATE_UNRESPONSIVE] = TD_ENDING_PROCESS_SILENT,
		[TD_STATE_TIMED_OUT] = TD_ENDING_DEADLINE,
	};

	return endings[state];
}

static inline void end_for(struct td_core *core, enum td_ending ending)
{
	core->state = td_ending_result(ending);
	core->ending = ending;
}

#endif
