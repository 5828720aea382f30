/* Tells the user what has become of the pauses of a report. */
#ifndef TD_AUTOPAUSE_RESUME_EVENTS_H
#define TD_AUTOPAUSE_RESUME_EVENTS_H

#include "api/context.h"
#include "messages/message.h"
#include "pause/record.h"

/* Logs the pause's new state, and records a Warning if that leaves the user something to do. */
void td_announce_pause(const struct td_context *context, const char *report,
		       const struct td_pause *pause);

/* Records one Event for all these changefeeds, if there are any. */
void td_announce_resumes(const struct td_context *context, const char *report,
			 const struct td_name_list *changefeeds);

#endif
