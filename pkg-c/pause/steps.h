/* The state machine that pauses one changefeed, and resumes it. It does no I/O.
 *
 *	Chosen --> Pausing --> Paused <--> Resuming
 *	   |        |   |        |           |
 *	   v        v   +--------+-----------+--> Ended
 *	   Withdrawn
 *
 * Its caller reads the changefeed from TiCDC, takes a step, sends the request that the step
 * returns, and repeats that. The caller keeps two rules:
 *  - The state Pausing is stored before the next step, so that no pause is ever unrecorded.
 *  - The state Resuming is stored before its request, so that only one caller sends it.
 *
 * No step pauses a running changefeed whose checkpoint has jumped.
 * Only a read of the changefeed shows that a request has worked, never its response.
 *
 * Around an election, a single look at TiCDC proves nothing. So each daemon looks twice:
 *  - It stores that it will send a pause or a cure, and decides again TD_PAUSE_NOTICE_MS later. No
 *    daemon causes an election while it sees such a record, and an earlier election is over by
 *    then.
 *  - It believes that a changefeed has stopped, or has closed, only if two looks that are
 *    TD_PAUSE_QUIET_MS apart agree.
 *
 * Whoever finds that a changefeed has missed its pause repeats that. A pause that is only slow is
 * not repeated, because TiCDC would lose track of the closing maintainer.
 * An election while a pause closes can lose the checkpoint. The next election restores it, but only
 * within a minute in the versions after v8.5.8, so that cure does not wait for the resume.
 * docs/internals/upstream.md has the faults of TiCDC that the steps allow for. */
#ifndef TD_PAUSE_STEPS_H
#define TD_PAUSE_STEPS_H

#include "core/shared_timing.h"
#include "pause/record.h"

/* A request of a caller that has died is over after this time. */
#define TD_PAUSE_CLAIM_MS (TD_CHANGEFEED_REQUEST_MS + 5000)

/* A pause waits at most this long for the metrics that show its hazards. With many tables, their
 * first byte can take 11 s. */
#define TD_PAUSE_HAZARDS_MS 15000

#define TD_PAUSE_CURES "docs/operations.md#a-pause-does-not-end"
#define TD_JUMP_CURES "docs/operations.md#a-checkpoint-has-jumped"

enum td_pause_request { TD_SEND_NOTHING, TD_SEND_PAUSE, TD_SEND_RESUME, TD_SEND_RESIGN };

/* What a pause of a running changefeed would destroy, by the metrics of the captures. */
struct td_pause_hazards {
	/* If not NULL, the changefeed's checkpoint has "jumped" past a table in this pod. The table
	 * still has its rows after true_tso, but a pause would restart it beyond them. */
	const char *jump_pod;
	uint64_t true_tso;
	/* True if that jump is hidden now, and known only from a report. */
	bool is_jump_reported;
	/* True if a jump may be hidden, as by a capture whose metrics could not be read. */
	bool may_hide_jump;
	/* True if the sink is executing a DDL, which the resume would send again. */
	bool has_ddl;
};

/* What the caller has just seen. */
struct td_pause_view {
	int64_t wall_ms;
	/* The changefeed, or NULL if it could not be read. */
	const struct td_changefeed_info *changefeed;
	/* Why the changefeed or the list of captures could not be read, or NULL. */
	const char *error;
	struct td_pause_hazards hazards;
	/* True if the changefeed is known to be gone from the pause's own cluster. A single read
	 * does not show that (autopause/removals.h). */
	bool is_removal_proven;

	/* True if no request may be sent now, as during an election. */
	bool must_wait;
	/* For a pause: true if no request may be sent any more. */
	bool is_late;
	/* For a pause: true if TiCDC has neither confirmed it, nor shown the changefeed as stopped
	 * for TD_PAUSE_QUIET_MS. */
	bool needs_check;

	/* For a resume: a pod whose metrics could not be read, a pod with a maintainer of the
	 * changefeed, and a pod with a dispatcher manager of it. Each may be NULL. */
	const char *silent_pod;
	const char *maintainer_pod;
	const char *manager_pod;
	/* For a resume: true if the caller can send TD_SEND_RESIGN, and no election can harm. */
	bool may_resign;
	/* For a resume: when anyone last resumed the changefeed or paused it a second time, by
	 * TiCDC's record of operations, and when the pod that paused it stopped. Each may be 0. */
	int64_t intervention_wall_ms;
	int64_t pod_stopped_wall_ms;
	/* Before the resume is due: true if a look at least TD_PAUSE_QUIET_MS ago has shown the
	 * changefeed running. */
	bool has_run_before;
};

/* Takes a step from the state Chosen or Pausing towards Paused. */
enum td_pause_request td_pause_step_to_pause(struct td_pause *pause,
					     const struct td_pause_view *view);

/* Takes a step from an open pause towards Ended. */
enum td_pause_request td_pause_step_to_resume(struct td_pause *pause,
					      const struct td_pause_view *view);

/* Takes a step for an open pause whose resume is not due. It only cures a lost checkpoint, and ends
 * the pause of a changefeed that runs, so that a user's next pause cannot pass for ours. */
enum td_pause_request td_pause_step_to_keep(struct td_pause *pause,
					    const struct td_pause_view *view);

/* Leaves an open pause to a user. Returns false, and changes nothing, while a daemon may be sending
 * a request for it. */
bool td_pause_take_over(struct td_pause *pause, int64_t wall_ms);

/* Records the result of the request that a step has returned. */
void td_pause_handle_response(struct td_pause *pause, enum td_pause_request request,
			      const struct td_error *err, int64_t wall_ms);

/* True if a read says that the changefeed is gone, or that another has taken its name. */
bool td_pause_is_denied(const struct td_pause *pause, const struct td_changefeed_info *changefeed);

/* True if a stored time lies within span_ms of now. It may come from a clock that is ahead. */
bool td_pause_is_recent(int64_t at_wall_ms, int64_t span_ms, int64_t wall_ms);

#endif
