/* The scripts that mixes/named.c plays. Each file of this folder has the table of one topic. */
#ifndef TD_WORLD_SCRIPTS_SCRIPTS_H
#define TD_WORLD_SCRIPTS_SCRIPTS_H

#include "../judges/judges.h"

#define AT(seconds) .at_ms = SECONDS(seconds)
#define IN_DRAIN(seconds) .at_ms = SECONDS(seconds), .follows_drain = true
#define FOR(seconds) .duration_ms = SECONDS(seconds)
#define AT_ONCE .delay_ms = 1
#define ALL_SPLIT .feeds = {{.split_tables = 3}, {.split_tables = 3}, {.split_tables = 3}, {.split_tables = 3}}
#define ROWS_AT_RISK "rows: a maintainer restarted beside a table that cannot close"
#define UNDRAINED_STOP "report: Undrained, by the pod's own sidecar"

struct life {
	const char *name;
	/* The count that shows that the script has led where it should. A seed repeats the script until it has. */
	const char *shows;
	const char *forbids;  /* a count that must rise in no try, or NULL */
	struct traits traits; /* with defaults for the timing and the grace period */
	int replicas;
	enum owner_kind owner;
	bool is_ordered;
	bool has_opted_out_owner;     /* a second owner, of one pod */
	enum mode mode;		      /* unless the sidecars are merged */
	int64_t all_pods_ms;	      /* when the mode is switched to AllPods, or 0 */
	int stall_limit_s;	      /* for any changefeed, or 0 */
	int stop_limit_s;	      /* from the deletion of any TiCDC pod to its end, or 0 */
	struct fault_plan faults[4];  /* ended by an empty plan */
	struct incident incidents[7]; /* ended by INCIDENT_NONE */
	/* Runs at check_ms, for an expectation that only this script has, or is NULL. It may count `shows`. */
	td_timer_fn check;
	int64_t check_ms;
};

/* Each table ends with an empty row. A new table also needs a line in `topics` of mixes/named.c. */
extern const struct life scripts_rollouts[];
extern const struct life scripts_successors[];
extern const struct life scripts_reports[];
extern const struct life scripts_endings[];
extern const struct life scripts_stuck_maintainers[];
extern const struct life scripts_budgets[];
extern const struct life scripts_stalls[];
extern const struct life scripts_kafka[];
extern const struct life scripts_stuck_moves[];
extern const struct life scripts_rolling_restarts[];
extern const struct life scripts_withheld_drains[];
extern const struct life scripts_sick_pods[];
extern const struct life scripts_requests[];
extern const struct life scripts_undrainable_uses[];
extern const struct life scripts_plain_stops[];
extern const struct life scripts_settings[];
extern const struct life scripts_holds[];
extern const struct life scripts_new_tables[];
extern const struct life scripts_overlaps[];
extern const struct life scripts_open_pauses[];
extern const struct life scripts_single_moves[];
extern const struct life scripts_hand_offs[];
extern const struct life scripts_ways[];
extern const struct life scripts_lagging_sinks[];
extern const struct life scripts_faulty_sidecars[];
extern const struct life scripts_opening_sinks[];
extern const struct life scripts_classic_restarts[];
extern const struct life scripts_timed_stops[];

#endif
