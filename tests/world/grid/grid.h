/* The grid tries each single fault at each victim and moment, in each scenario and architecture. Such a combination is
 * a cell. mixes/grid.c plays a cell as a story of the twins: with ticdc-drain, and with no hook.
 *
 *	cells.c		the scenarios, the faults with their limits, and the world of a cell
 *	limits.c	judges a cell, and names the cells that are beyond their fault's limits
 *	summary.c	the figures of a whole run, and the rows that both sides put at risk */
#ifndef TD_WORLD_GRID_GRID_H
#define TD_WORLD_GRID_GRID_H

#include "../twins/twins.h"

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/* ---- cells.c ---- */

enum scenario {
	SCENARIO_DELETE,
	SCENARIO_DELETE_COORDINATOR,
	SCENARIO_DELETE_ALL,
	SCENARIO_ROLLING,
	SCENARIO_SLOW_ROLLING,
	SCENARIO_NODE_DRAINS,
	SCENARIO_REQUEST,
	SCENARIO_ROLLOUT,
	SCENARIO_COUNT
};

/* What a fault hits. That decides at which victims and moments it is tried. */
enum target {
	TARGET_TRAIT, /* the cluster is like that for its whole life */
	TARGET_CLUSTER,
	TARGET_TICDC, /* of one pod */
	TARGET_SIDECAR,
	TARGET_CONTROLLER,
};

struct limits {
	int added_stall_s;
	int stops_with_work;
};

struct single_fault {
	const char *name;
	enum target target;
	struct limits limits;
	bool is_limit_per_pod; /* each pod that stops may add the stall */
	int percent_with_work; /* a limit on all its cells together, or 0 for none */
	enum incident_kind incident;
	enum fault of_controller;
	bool is_brief;	     /* it is over at once, so it is not tried long before the first stop */
	const char *only_in; /* the name of an architecture, or NULL */
	/* A hold has moments of its own, because its age decides what a pod does. 0 is no moment. */
	int hold_moments_s[2];
	int hold_s; /* its duration, or 0 if it lasts as long as other faults */
	struct traits traits;
};

struct cell {
	char name[NAME_SIZE]; /* architecture,pods,scenario,fault,victim,moment */
	enum arch arch;
	int pods;
	bool is_ordered;
	enum scenario scenario;
	const struct single_fault *fault;
	int victim;   /* the ordinal of its pod */
	int moment_s; /* of the fault, from the first stop */
};

extern const char *const scenario_names[SCENARIO_COUNT];

const struct single_fault *single_fault_at(size_t index); /* NULL after the last */
bool stalls_sick_feed(const struct single_fault *fault);  /* true if it stalls that changefeed alone */
/* True if a hold can be read at the first stop, and ends while a pod still waits for it. */
bool has_hold_to_outlast(const struct cell *cell);
/* Returns the cells that match, in an order of which each beginning is an even sample. */
const struct cell *cells_list(const char *pattern, size_t *ret_count);
bool cell_matches(const struct cell *cell, const char *pattern); /* as in a shell, also with @(a|b) */
uint64_t cell_hash(const struct cell *cell);			 /* of its name */
int cell_count_stops(const struct cell *cell);
void cell_set_up(const struct cell *cell, bool has_ticdc_drain);

/* ---- limits.c ---- */

#define SLOW_SCANS_IN_TURN "new,*,delete-all,slow-scans,*"

struct outcome {
	const struct cell *cell;
	struct side with, without;
};

struct named_cells {
	const char *pattern;
	struct limits limits;
	const char *cause; /* an anchor of docs/reference/exceptions.md */
};

const struct named_cells *limits_find_named(const struct cell *cell); /* NULL for most cells */
void limits_judge(const struct outcome *outcome);

/* ---- summary.c ---- */

void grid_summary_init(void); /* before the first fork */
void grid_summary_add(const struct outcome *outcome);
/* False if ticdc-drain has put rows at risk, or stopped pods with work, too often. */
bool grid_summary_print(bool lists_cells, bool is_whole_grid);

#endif
