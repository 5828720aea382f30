/* The test of the second goal: no cluster is worse off with ticdc-drain than without it.
 *
 * A seed draws a story: a cluster, and what happens to it. A life plays that story with ticdc-drain, and its twin plays
 * it with no hook. mixes/twins.c compares them.
 *
 *	story.c		draws a story, and builds its world
 *	users.c		requests, rollouts, rolling updates and node drains, and what takes their place in the twin
 *	stalls.c	measures how long the tables stall
 *	endless.c	the stalls that never end, and their three known causes
 *	summary.c	the rates of a whole run beside the recorded rates, and the pairs of features that met */
#ifndef TD_WORLD_TWINS_TWINS_H
#define TD_WORLD_TWINS_TWINS_H

#include "../world.h"

#define IS_LARGE (TABLES > 10) /* true in simulate-large-twins */

/* ---- story.c and users.c ---- */

#define CALM_MS SECONDS(75) /* all first pods have joined by then, and the story has not begun */

#define LASTING_MS SECONDS(1100) /* outlasts a whole grace period, and the start of a replacement */

enum feature {
	FEATURE_TWO_PODS,
	FEATURE_THREE_PODS,
	FEATURE_FOUR_PODS,
	FEATURE_FIVE_PODS,
	FEATURE_ORDERED,
	FEATURE_PARALLEL,
	FEATURE_NATIVE,
	FEATURE_CLASSIC,
	FEATURE_UNDRAINABLE, /* only in the large twins */
	FEATURE_BUDGET,
	FEATURE_REQUESTS,
	FEATURE_ROLLOUT,
	FEATURE_ROLLING_UPDATE,
	FEATURE_NODE_DRAINS,
	FEATURE_DELETION,
	FEATURE_SLOW_PODS,
	FEATURE_REDO,
	FEATURE_SICK_SINK,
	FEATURE_STUCK_MAINTAINER,
	FEATURE_EARLY_FAULT,
	FEATURE_FAULT_IN_DRAIN,
	FEATURE_COUNT
};

/* What a user does to `count` pods, beginning with that of the ordinal. */
struct story_action {
	int64_t at_ms;
	int ordinal, count;
};

struct story {
	bool has[FEATURE_COUNT];
	struct traits traits;
	int replicas;
	int coordinator;	 /* the ordinal of its pod when the story begins */
	int holders[PIECES_MAX]; /* the same for each maintainer and table */
	int64_t stops_ms;	 /* pods stop from then on. Only the stop that fault_in_drain disturbs begins earlier */

	/* Each of these is drawn for every story, and happens only if the story has its feature. */
	struct story_action requests, node_drains;
	int restart_after_s;
	int64_t rollout_ms, rolling_update_ms;
	bool is_first_rollout; /* the first pods have no sidecar */
	struct incident deletion, sick_sink, early_fault, fault_in_drain;
	bool has_stuck_moves;	/* a script moves the tables of the pod with the sick sink */
	bool loses_other_nodes; /* fault_in_drain hits all pods except that of its ordinal */

	bool is_lasting;	/* its faults last for LASTING_MS, and so do its lost nodes */
	bool is_unattended;	/* no user deletes a hung pod */
	bool has_plain_request; /* in the place of the requests for restarts. The twin leaves that pod alone */
};

extern struct story story;

void story_draw(void);
bool story_can_combine(enum feature a, enum feature b);
void story_set_up(bool has_ticdc_drain);
void users_set_up(bool has_ticdc_drain);

#define REPEATED_EVICTION "twins: a node drain repeated a refused eviction"

/* ---- stalls.c ---- */

/* The changefeed with the sick sink is measured apart, because its stall would hide all shorter ones. */
enum group { GROUP_HEALTHY, GROUP_SICK, GROUP_COUNT };

/* What a story has cost, with ticdc-drain or without it. */
struct side {
	/* The stalls of a table are summed over the life. Each figure is that of the table with the largest sum. */
	int64_t stalls_ms[GROUP_COUNT];
	int stops_with_work;
	int risky_restarts; /* of a maintainer, beside a table that cannot close */
	int held_tables_damaged;
	int stray_managers;
	int64_t hung_close_ms;
};

/* Runs the life that has been set up, and measures it from CALM_MS on. */
void side_live(struct side *side, bool has_sick_sink);
int side_added_stall_s(const struct side *with, const struct side *without); /* of the group that has lost more */
enum group group_of(int feed);
const char *group_name(enum group group);
int64_t stall_age_ms(int feed); /* for how long any of its tables has stalled without a break, or 0 */

/* ---- endless.c ---- */

struct last_look {
	bool is_stalled;
	bool lacks_cause;	  /* a stall does not end, and has no known cause */
	const char *listed_cause; /* of a stall that does not end, as a name for sim_count, or NULL */
};

struct last_looks {
	struct last_look beside_faults[GROUP_COUNT], at_end[GROUP_COUNT];
};

void endless_watch(struct last_looks *looks); /* before the life */
void endless_look_at_end(struct last_looks *looks);
void endless_judge(const struct last_looks *with, const struct last_looks *without);

/* ---- summary.c ---- */

struct comparison {
	bool has[FEATURE_COUNT];
	bool is_lasting;
	struct side with, without;
};

void summary_init(void); /* before the first fork */
void summary_add(const struct comparison *comparison);
/* False if a rate is worse than its record, or if a possible pair of features never met in at least usual_lives. */
bool summary_print(size_t usual_lives);

#endif
