/* Pauses and resumes in TiCDC's new architecture, with the faults of docs/internals/upstream.md#pauses-and-resumes. The
 * faults that depend on chance are far more frequent here than in TiCDC.
 *
 * A pause changes no epoch and stores no author, so only a metric shows a second pause. A paused changefeed
 * holds garbage collection (NeedBlockGC in pkg/config/changefeed.go).
 *
 * A pause that works clears maintainer_addr at once. If its write comes just before an election, the new coordinator
 * keeps that field, and shows "stopped" for about a second, and then "normal". The old coordinator may still serve the
 * first reads.
 *
 * Only a closing maintainer's repeated request removes a closed dispatcher manager (handleCloseRequest). If that
 * maintainer goes first, the manager stays, because it drops the requests of a second pause as stale. Only the metric
 * event_dispatcher_manager_count shows it. After a resume, the next maintainer on that capture never starts. But it
 * takes the manager over, so a further pause and resume cure that.
 *
 * A coordinator after v8.5.8 checks the paused changefeeds against garbage collection each minute (checkStaleCheckpoints).
 * It fails a changefeed whose checkpoint it has lost, and stores that checkpoint. Only a replay then starts it.
 *
 * Not simulated: other failures of changefeeds, garbage collection, a table that does not start after a resume (also beside a closed dispatcher manager), and the limit of six
 * unfinished pauses. */
#ifndef TD_WORLD_CHANGEFEEDS_H
#define TD_WORLD_CHANGEFEEDS_H

#include "world.h"

#define SLOW_PAUSE "ticdc: a pause took over 30 s"
#define MISSED_PAUSE "ticdc: a pause during a resignation stopped nothing"
#define LOST_CHECKPOINT "ticdc: an election after a pause set the checkpoint to 1"
#define STORED_LOSS "ticdc: a lost checkpoint was stored"
#define CUT_OFF_RESUME "ticdc: a resume was cut off"
#define STRAY_MANAGER "ticdc: a dispatcher manager never closed"

struct changefeed {
	bool is_removed;
	bool is_bidirectional;
	int generation; /* counts the changefeeds that have had this name */
	/* The state in etcd, and that in the coordinator's memory, which the API shows. */
	bool is_stored_stopped, is_shown_stopped;
	bool is_paused_by_user;

	/* Of the last pause. */
	int64_t paused_ms;
	int64_t healthy_close_ms, hung_close_ms; /* its parts close then */
	int64_t finished_ms;			 /* NEVER while it is unfinished, and 0 before the first pause */

	/* When each capture last served a resume or a second pause, as its metric of operations shows, or 0. */
	int64_t intervention_ms[CAPTURES_MAX];

	bool has_remover; /* its maintainer only closes it, and has the checkpoint 1 (NewMaintainerForRemove) */
	bool has_lost_checkpoint;
	bool has_failed; /* that checkpoint is stored */
	bool has_second_maintainer;
	bool has_stray_manager[CAPTURES_MAX];

	/* Of the last jump. */
	bool has_had_jump;
	int jump_capture; /* has the tables that the checkpoint has passed */
};

struct pause_faults {
	int64_t sink_unreachable_until_ms; /* of each changefeed with the sick downstream */
	bool sink_drops_packets;	   /* so a resume hangs instead of failing */
	bool hangs_outlast_pauses;	   /* a hung table closes only with its process */
	bool cuts_next_resume;
	bool resigns_at_next_pause;
	int64_t next_bootstrap_ms; /* the next coordinator refuses requests for so long. 0: as usual */
	/* From the first read by a pod that stays, TiCDC denies a stopped changefeed for so long. */
	int64_t denial_ms;
	int64_t pause_delay_ms;		/* TiCDC takes so long to store a pause */
	bool hangs_reads_of[FEEDS_MAX]; /* TiCDC does not respond to a read of this one changefeed */
	bool refuses_keyspaces;		/* TiCDC lists only the keyspace "default" */
	bool hides_captures;		/* TiCDC fails to list its captures */
	bool lacks_checkpoint_metric;	/* no capture exports its own checkpoints */
};

extern struct changefeed changefeeds[FEEDS_MAX];
extern struct pause_faults pause_faults;

void changefeeds_tick(void); /* before each tick of the model, and after replication_hold_tables */
void changefeeds_note_resignation(void);
void changefeeds_note_election(void);

bool is_coordinator_resigning(void);
bool is_coordinator_starting(void); /* true if it refuses all requests about changefeeds */
bool is_listed_as_running(int feed);
uint64_t shown_checkpoint_tso(int feed);
bool has_running_maintainer(int feed);
bool is_shown_assigned(int feed);
bool has_manager_on(int feed, int capture);
bool is_sink_unreachable(int feed);
bool has_jumped(int feed); /* true if a table still holds rows that the checkpoint has passed */

/* Returns for how long TiCDC holds its response back. */
int64_t changefeed_pause(int feed);
void changefeed_resume(int feed); /* a replay also calls replays_rewind */
void changefeed_cut_resume_off(int feed);
void changefeed_jump(int feed, int capture); /* to the present, past the hung tables of the capture */
void changefeed_jump_to(int feed, int capture, int64_t to_ms);
void changefeed_remove(int feed);
void changefeed_create(int feed);

#endif
