/* The judge of pauses. pauses.c has the rules for each request, pause_ends.c those for the end of an automatic pause,
 * jumps.c those for a checkpoint that has jumped, and commands.c those that only a user's command has. */
#ifndef TD_WORLD_JUDGES_PAUSES_H
#define TD_WORLD_JUDGES_PAUSES_H

#include "../world.h"

#define PAUSE_SERVED "pause: TiCDC got a pause"
#define RESUME_SERVED "pause: TiCDC got a resume"
#define TRUE_CAUSE "pause: a report named the true cause of an overdue resume"
#define MARKED_JUMP "jump: a report marked the changefeed"
#define PAUSE_SUCCEEDED "command: a pause succeeded"
#define RESUME_SUCCEEDED "command: a resume succeeded"
#define REPLAY_SUCCEEDED "command: a replay succeeded"

/* The moments of a pause at which a fault can strike. */
enum pause_step {
	STEP_REPORTED, /* the pod's report was created */
	STEP_RECORDED,
	STEP_REQUESTED,
	STEP_STOPPED,
	STEP_RELEASED,
	STEP_CLAIMED,
	STEP_RESUMING,
	STEP_ENDED,
	STEP_COUNT
};

struct pause_history {
	/* A mix may set this. It runs inside the actor's request, so it must put off any fault. */
	void (*on_step)(enum pause_step step, struct pod *actor);
	int pauses;			/* that TiCDC has served */
	int reads[FEEDS_MAX];		/* of a single changefeed, by any daemon */
	int64_t recorded_ms[FEEDS_MAX]; /* when a report last got a new pause of the changefeed */
	int64_t claimed_ms;		/* when a report last got a claim */
	const struct daemon *claimant;
};

extern struct pause_history pause_history;

/* Returns the report's entry for the changefeed if its pause is open, and else NULL. */
const json_t *open_pause_in(const json_t *report, int feed);
/* True if any stored report has an open pause of the changefeed with this value. */
bool has_open_pause_with(int feed, const char *key, const char *value);
bool has_open_pause(int feed);

/* True if the terminating pod may still wait for a sink, or for a pause. */
bool may_wait_for_pauses(const struct pod *pod);
bool may_wait_for_pause_of(const struct pod *pod, int feed); /* the same for one changefeed */

/* True if a sidecar could take the running changefeed's sink for behind at any time in this span. */
bool may_have_lagged(int feed, int64_t span_ms);
int64_t clear_lag_began_ms(int feed); /* since when no sidecar could take it for healthy. The present, if one still can */
/* True if the settings, a fault or a rule can keep the pod's sidecar from pausing the changefeed. */
bool may_leave_unpaused(const struct pod *pod, int feed);

void judge_changefeed_request(const struct daemon *caller, bool is_read);
void judge_pause_sent(const struct daemon *caller, int feed);
void judge_pause_served(const struct daemon *caller, int feed);
void judge_resume_served(const struct daemon *caller, int feed, int64_t end_ms);
void judge_resignation_beside_pauses(const struct pod *caller);
void judge_release_beside_pauses(struct pod *pod);
void judge_pause_write(const json_t *before, const json_t *after, const struct api_request *cause);
void judge_pauses_step(void); /* every SLOW_TICK_MS */

/* ---- pause_ends.c ---- */

void judge_pause_ends(void);
void judge_sidecar_release(const struct pod *pod); /* when the sidecar's own hook returns in a pod that stops */
void judge_stored_loss(int feed);		   /* when TiCDC makes a lost checkpoint permanent */
bool are_pauses_pending(void);

/* ---- jumps.c ---- */

/* These values of status.laggingChangefeeds[].reason name a jump. */
#define OPEN_JUMP "CheckpointJumped"
#define HEALED_JUMP "EarlierJump"
#define REPORTED_JUMP "ReportedJump"

const char *reason_of_risk(const json_t *report, int feed); /* "" if the report has none */
void judge_jumps_step(void);
void judge_pause_beside_jump(const struct daemon *caller, int feed);
void note_release_beside_jumps(const struct pod *pod); /* for a pod that could pause, and that nothing hindered */
void demand_mark_of_jump(const struct pod *pod, int feed);
void judge_mark_of_jump(const struct pod *pod, int feed, const json_t *entry);

/* ---- commands.c ---- */

void judge_command_start(const struct command *command);
void judge_command_exit(const struct command *command); /* not if it is killed */
void judge_commands_step(void);
void judge_commands_pause(const struct command *command, int feed);  /* when it is sent */
void judge_commands_resume(const struct command *command, int feed); /* when it is served, also for a replay */
void judge_resume_stored(const struct daemon *caller, int feed, uint64_t from_tso); /* 0 unless it is a replay */
bool pauses_by_name(const struct command *command, int feed);			    /* NULL is fine */
bool are_commands_pending(void);

#endif
