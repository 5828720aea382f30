/* Implements record.h. */
#include "pause/record.h"

#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

void td_pause_record_done(struct td_pause_record *record)
{
	free(record->at);
	*record = (struct td_pause_record){0};
}

struct td_pause *td_pause_record_find(const struct td_pause_record *record, const char *changefeed)
{
	for (size_t i = 0; i < record->count; i++)
		if (strcmp(record->at[i].changefeed, changefeed) == 0)
			return &record->at[i];
	return NULL;
}

void td_pause_record_add(struct td_pause_record *record, const struct td_pause *pause)
{
	record->at = td_realloc(record->at, (record->count + 1) * sizeof(*record->at));
	record->at[record->count++] = *pause;
}

static int compare_attempts(const void *first, const void *second)
{
	const struct td_pause *a = first;
	const struct td_pause *b = second;

	if (a->attempt_wall_ms != b->attempt_wall_ms)
		return a->attempt_wall_ms < b->attempt_wall_ms ? -1 : 1;
	return strcmp(a->changefeed, b->changefeed);
}

void td_pause_record_sort(struct td_pause_record *record)
{
	if (record->count)
		qsort(record->at, record->count, sizeof(*record->at), compare_attempts);
}

bool td_pause_is_open(const struct td_pause *pause)
{
	return pause->state == TD_PAUSE_PAUSING || pause->state == TD_PAUSE_PAUSED ||
	       pause->state == TD_PAUSE_RESUMING;
}

const char *td_pause_state_name(enum td_pause_state state)
{
	static const char *const names[TD_PAUSE_STATE_COUNT] = {
		[TD_PAUSE_PAUSING] = "Pausing",
		[TD_PAUSE_PAUSED] = "Paused",
		[TD_PAUSE_RESUMING] = "Resuming",
		[TD_PAUSE_ENDED] = "Ended",
	};

	return names[state];
}

const char *td_pause_reason_name(enum td_pause_reason reason)
{
	static const char *const names[TD_PAUSE_REASON_COUNT] = {
		[TD_PAUSE_RUNNING] = "Running",
		[TD_PAUSE_REMOVED] = "Removed",
		[TD_PAUSE_FAILED] = "Failed",
		[TD_PAUSE_TAKEN_OVER] = "TakenOver",
		[TD_PAUSE_NO_ANSWER] = "NoAnswer",
		[TD_PAUSE_CAPTURE_SILENT] = "CaptureSilent",
		[TD_PAUSE_STILL_CLOSING] = "StillClosing",
		[TD_PAUSE_MAINTAINER_STAYS] = "MaintainerStays",
		[TD_PAUSE_MANAGER_STAYS] = "ManagerStays",
		[TD_PAUSE_CHECKPOINT_LOST] = "CheckpointLost",
		[TD_PAUSE_RESUME_CUT_OFF] = "ResumeCutOff",
		[TD_PAUSE_PAUSED_AGAIN] = "PausedAgain",
		[TD_PAUSE_RESUME_FAILED] = "ResumeFailed",
		[TD_PAUSE_CHECKPOINT_JUMPED] = "CheckpointJumped",
	};

	return names[reason];
}
