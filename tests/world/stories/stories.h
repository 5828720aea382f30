/* A story is what a user does with the commands, and what the user must see. It runs as a process that blocks, so it
 * reads from top to bottom. An unmet expectation aborts the life, and ends the story.
 *
 *	user.c		the steps of a story
 *	pauses.c	the stories of changefeeds, pause and resume
 *	replays.c	the stories of replay
 *	automatic.c	the stories of the automatic pause
 *	holds.c		the stories of pods that wait for TiKV
 *	jumps.c		the stories of jumps that a report has recorded
 *	keyspaces.c	the stories of changefeeds outside the keyspace "default" */
#ifndef TD_WORLD_STORIES_STORIES_H
#define TD_WORLD_STORIES_STORIES_H

#include "../changefeeds.h"
#include "../commands.h"
#include "../judges/pauses.h"
#include "../replays.h"
#include "../ticdc_call.h"

#include <inttypes.h>

/* A story begins at this time, so that a replay can go back by minutes. */
#define STORY_MS SECONDS(150)
#define TAKEN_OVER "no longer ends by itself"
#define LONG_MS SECONDS(300)
#define TSO_TEXT_MAX 96

/* Most stories are about "stock", which is SICK_FEED. */
struct story {
	const char *name;
	void (*play)(void);
	bool pauses_automatically; /* otherwise the sidecars have the pause off */
	bool has_tenants;	   /* no changefeed is in the keyspace "default" */
};

/* Each list ends with an entry without a name. */
extern const struct story pause_stories[];
extern const struct story replay_stories[];
extern const struct story automatic_stories[];
extern const struct story hold_stories[];
extern const struct story jump_stories[];
extern const struct story keyspace_stories[];

void give_changefeeds_to_tenants(void); /* before the life begins */

/* Lets time pass, and keeps the life from ending meanwhile. */
void wait_for_span(int64_t span_ms);
void wait_until(bool (*has_happened)(void), const char *what);
void wait_for_output(const struct command *command, const char *text);
void wait_for_exit(const struct command *command);
void wait_for_warning(const char *reason, const char *says); /* an Event about any object */

struct pod *pod_of(int ordinal); /* the newest pod with this ordinal */
/* Starts a command in the pod of this ordinal. */
struct command *start_in(int ordinal, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Waits for the command's end, and returns it. Its output must contain `says`. */
struct command *expect_exit(struct command *command, int status, const char *says);
void expect_output(const struct command *command, const char *says);
void expect(bool is_true, const char *what);

/* These macros run a command in the first pod, with a line in the form of printf. */
#define succeeds(says, ...) expect_exit(start_in(0, __VA_ARGS__), 0, says)
#define fails(says, ...) expect_exit(start_in(0, __VA_ARGS__), 1, says)

bool is_paused_automatically(void);
bool is_resumed(void);
bool has_third_pod_rejoined(void); /* true if TiCDC lists its replacement */

/* Stores a report with this status, which it takes, as a pod that is gone has left it. */
void add_older_report(json_t *status);
void show_resignation(void); /* in such a report */
void remove_older_report(void);

/* Lets the tables of "stock" hang in the second pod, until the changefeed lags by more than the sidecars' value. */
void hang_sink(void);
void heal_sink(void);
void leave_manager(void); /* in the second pod */
/* Deletes the third pod beside a hung sink, and heals the sink when the sidecar has paused "stock". */
void pause_for_third_pod(void);
/* Does the same, and returns while a daemon's resume waits some seconds for the sink. */
void hang_resume(void);
json_t *refuse_writes_of_pauses(const struct api_request *request); /* for command_refusal or daemon_refusal */
void strike_now(enum incident_kind kind, int ordinal, int64_t span_ms);
/* Lets the coordinator lose its office and win it back. It then refuses requests for bootstrap_ms. */
void reelect_coordinator(int64_t bootstrap_ms);

#endif
