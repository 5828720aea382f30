/* Finds out whether a replay's tables have started at its TSO.
 *
 * The new architecture's MySQL sink records each table's last DDL, and starts such a table no
 * earlier than that DDL or the last sync point. Only the first start of a replay clears the record,
 * and only the coordinator's memory says which start is the first. So after an error, an election
 * or a plain resume, those tables silently start later, while the others start at the TSO.
 *
 * TiCDC keeps no trace of that. A start is therefore proven only if nothing can have come between
 * the request and the first sign of running tables. For this, the changefeed is read each second,
 * whatever else the command is waiting for. An election that the same capture wins between two
 * reads goes unseen. */
#ifndef TD_INCIDENT_REPLAY_START_H
#define TD_INCIDENT_REPLAY_START_H

#include "incident/jobs.h"

enum td_replay_verdict {
	TD_REPLAY_PENDING,
	TD_REPLAY_STARTED,
	/* The changefeed has had an error, or has stopped, before its start was proven. */
	TD_REPLAY_FAILED,
	/* The start has not been watched, or the coordinator has changed. */
	TD_REPLAY_UNPROVEN,
};

struct td_replay_start {
	const struct td_job *job;
	/* TiCDC's text of the first error, or "". */
	char error[TD_CHANGEFEED_ERROR_MAX];
	/* True if a read has shown the checkpoint beyond the TSO. Later reads do not count. */
	bool has_advanced;

	/* Only replay_start.c uses the members from here on. */
	struct td_invocation *run;
	struct td_timer *timer;
	struct td_reader reader;
	int64_t last_read_ms;
	/* True if TiCDC has taken the replay's request. */
	bool is_requested;
	/* What the reads since then have shown, and when the last that counts has arrived. */
	bool has_failed;
	bool has_gap;
	int64_t observed_wall_ms;
};

/* Begins to watch a job whose replay is about to be requested. The job is borrowed. */
void td_replay_start_init(struct td_replay_start *start, struct td_invocation *run,
			  const struct td_job *job);

/* Likewise for a replay that an earlier command has requested. */
void td_replay_start_init_late(struct td_replay_start *start, struct td_invocation *run,
			       const struct td_job *job);

/* Accepts a zeroed struct. */
void td_replay_start_done(struct td_replay_start *start);

/* Records a read of the job's changefeed. */
void td_replay_start_observe(struct td_replay_start *start, const struct td_changefeed_info *info);

/* Judges by the reads so far, and by the last inventory. */
enum td_replay_verdict td_replay_start_judge(const struct td_replay_start *start,
					     const struct td_inventory *inventory);

#endif
