/* What a report remembers of the changefeeds that its pod's sidecar has paused. TiCDC stores no
 * author with a pause, so only this record tells our pauses from a user's. */
#ifndef TD_PAUSE_RECORD_H
#define TD_PAUSE_RECORD_H

#include "ticdc/changefeed.h"

/* A report records at most this many pauses. */
#define TD_PAUSES_MAX 1000
#define TD_PAUSE_MESSAGE_MAX 640

enum td_pause_state {
	/* The changefeed lags, and has yet to be identified. This state is not stored. */
	TD_PAUSE_CHOSEN,
	/* No request of ours has paused the changefeed, or will. This state is not stored. */
	TD_PAUSE_WITHDRAWN,
	/* The pause may have been requested. */
	TD_PAUSE_PAUSING,
	/* TiCDC has shown the state "stopped". */
	TD_PAUSE_PAUSED,
	/* A sidecar or the controller is sending a request to end the pause. */
	TD_PAUSE_RESUMING,
	/* ticdc-drain leaves the changefeed alone from now on. */
	TD_PAUSE_ENDED,
	TD_PAUSE_STATE_COUNT
};

/* Why a pause has ended, or why it has not. steps.c has the message of each reason. */
enum td_pause_reason {
	TD_PAUSE_NO_REASON,
	TD_PAUSE_RUNNING,
	TD_PAUSE_REMOVED,
	TD_PAUSE_FAILED,
	TD_PAUSE_TAKEN_OVER,
	TD_PAUSE_NO_ANSWER,
	TD_PAUSE_CAPTURE_SILENT,
	TD_PAUSE_STILL_CLOSING,
	TD_PAUSE_MAINTAINER_STAYS,
	TD_PAUSE_MANAGER_STAYS,
	TD_PAUSE_CHECKPOINT_LOST,
	TD_PAUSE_RESUME_CUT_OFF,
	TD_PAUSE_PAUSED_AGAIN,
	TD_PAUSE_RESUME_FAILED,
	TD_PAUSE_CHECKPOINT_JUMPED,
	TD_PAUSE_REASON_COUNT
};

/* The pause of one changefeed. Its times are wall times, because several pods share them. */
struct td_pause {
	/* The changefeed, as "keyspace/name". */
	char changefeed[TD_NAME_MAX];
	/* The changefeed's creation and checkpoint, as read before the pause. */
	char create_time[TD_CREATE_TIME_MAX];
	uint64_t checkpoint_tso;
	int64_t paused_wall_ms;

	enum td_pause_state state;
	enum td_pause_reason reason;
	char message[TD_PAUSE_MESSAGE_MAX];

	/* The number of requests that may have taken effect, and when the last began or ended. The
	 * count starts again when the changefeed has stopped, and when a cure begins or has worked.
	 */
	unsigned attempts;
	int64_t attempt_wall_ms;
	/* In the state Resuming, the pod that sends the request. Two daemons can otherwise write
	 * equal claims, and one whose write has timed out would take the other's for its own. */
	char claimant[TD_NAME_MAX];
	/* True if the changefeed was paused a second time, to remove a dispatcher manager. */
	bool is_repeated;

	/* If not 0, a step has found that the rows after this checkpoint may get lost. The record
	 * does not store that, so the step's caller must report it. */
	uint64_t risk_tso;
};

/* The struct starts zeroed. */
struct td_pause_record {
	struct td_pause *at;
	size_t count;
	/* The number of TiCDC pods at the pause, which shows when the replacements are complete. */
	unsigned pods;
	/* When the resume first became due, or 0. */
	int64_t due_wall_ms;
	/* Why lagging changefeeds were not paused, or "". */
	char message[TD_PAUSE_MESSAGE_MAX];
};

void td_pause_record_done(struct td_pause_record *record);

/* Returns the pause of the changefeed, or NULL. */
struct td_pause *td_pause_record_find(const struct td_pause_record *record, const char *changefeed);

/* Appends a copy of the pause. Pointers to the other pauses become invalid. */
void td_pause_record_add(struct td_pause_record *record, const struct td_pause *pause);

/* Puts the pauses first whose last attempt is oldest, so that resumes that hang cannot keep the
 * others waiting round after round. */
void td_pause_record_sort(struct td_pause_record *record);

/* True if ticdc-drain still has to end the pause. */
bool td_pause_is_open(const struct td_pause *pause);

/* These functions return the word that a report shows, or NULL for a value that is not stored. */
const char *td_pause_state_name(enum td_pause_state state);
const char *td_pause_reason_name(enum td_pause_reason reason);

#endif
