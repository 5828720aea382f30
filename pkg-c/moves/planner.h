/* Plans the moves that take work off one capture, the source, to the least loaded other captures.
 * It is pure, like the core. As in TiCDC's own drain, 10 maintainers move at a time, and then 10
 * tables of each changefeed, but at most TD_BATCH_MAX in total.
 *
 * The caller sets the destinations, reports each read of the source with td_planner_observe,
 * carries out each action of td_planner_next, and reports the results.
 *
 * A move is open until the source no longer holds its work. A move that hangs expires, which makes
 * room in the batch, and the next pass retries its work. A pass moves maintainers first and then
 * dispatchers, each in the order of their changefeeds' names.
 *
 * Three schedulers use it. A drain keeps nothing at the source. A balance leaves the busiest
 * capture its share. A placement has no source, and reports the absent maintainers as its work. */
#ifndef TD_MOVES_PLANNER_H
#define TD_MOVES_PLANNER_H

#include "base/buf.h"
#include "coordinator/types.h"

/* The limit for all open moves, which are moves that were requested and have not finished. */
#define TD_BATCH_MAX 100
/* The limit for unfinished moves of maintainers, and for those of one changefeed's tables. */
#define TD_BATCH_PART 10
#define TD_LISTS_MAX (TD_BATCH_MAX / TD_BATCH_PART)
#define TD_DESTINATIONS_MAX 100

/* A capture as a possible destination. */
struct td_node {
	char id[TD_ID_MAX], address[TD_ADDRESS_MAX];
	enum td_liveness liveness;
	/* The liveness that the capture itself reported. The field `liveness` above also takes the
	 * state of the capture's pod into account. */
	enum td_liveness reported;
	/* The capture's pod is terminating. */
	bool terminating;
	uint32_t load[TD_WORK_COUNT];
};

/* The captures that TiCDC lists, except those whose process is down. */
struct td_nodes {
	struct td_node *at;
	size_t count;
};

/* Returns the node with this ID, or NULL. */
const struct td_node *td_node_find(const struct td_node *nodes, size_t count, const char *id);

struct td_move {
	enum td_work_kind work;
	/* The changefeed, as "keyspace/name". */
	char changefeed[TD_NAME_MAX];
	/* The table, if work is TD_WORK_DISPATCHERS. */
	struct td_table table;
	char to[TD_ID_MAX];
	/* When the move expires. */
	int64_t until_ms;
};

struct td_planner_action {
	/* If true, list the source's tables of move.changefeed, instead of moving. Only one list is
	 * open at a time. */
	bool list;
	struct td_move move;
};

struct td_planner {
	/* How much work of each kind stays at the source. */
	uint32_t keep[TD_WORK_COUNT];

	struct td_node destinations[TD_DESTINATIONS_MAX];
	size_t destination_count;

	/* The open moves, oldest first. */
	struct td_move moves[TD_BATCH_MAX];
	size_t move_count;

	/* The source's work at the last read. */
	uint32_t counts[TD_WORK_COUNT];
	/* For each kind of work, the changefeeds that have such work at the source. Each name ends
	 * with a NUL. */
	struct td_buf names[TD_WORK_COUNT];
	/* The offset of the next name in names[phase]. */
	size_t cursor;
	/* The kind of work that is being moved now: first maintainers, then dispatchers. */
	enum td_work_kind phase;
	/* The changefeed that was handled last. The planner goes through them by name. */
	char changefeed[TD_NAME_MAX];
	bool pass_is_over;
	/* When the planner last began a pass through all changefeeds, or INT64_MIN for never. */
	int64_t pass_ms;
	/* For some changefeeds, the tables that the source held when they were listed. */
	struct td_list {
		char changefeed[TD_NAME_MAX];
		struct td_table *tables;
		size_t count, next;
	} lists[TD_LISTS_MAX];
	/* The list that waits for td_planner_listed, or NULL. */
	struct td_list *listing;
};

/* keep may be NULL: then nothing stays at the source. */
void td_planner_init(struct td_planner *planner, const uint32_t keep[TD_WORK_COUNT]);
void td_planner_done(struct td_planner *planner);

/* Sets the destinations, and returns their number: the Alive nodes other than source. Nodes of
 * terminating pods are used only if there are no others. */
size_t td_planner_set_destinations(struct td_planner *planner, const struct td_node *nodes,
				   size_t count, const char *source);

/* Reports the work that the source holds now. Closes the moves that have finished. If the last pass
 * through all changefeeds is over, begins a new pass. */
void td_planner_observe(struct td_planner *planner, const struct td_capture_load *load,
			int64_t now_ms);

/* Returns true with the next action, or false if none is due. */
bool td_planner_next(struct td_planner *planner, int64_t now_ms, struct td_planner_action *ret);

/* Reports the result of a list action. Pass a count of 0 if it failed. */
void td_planner_listed(struct td_planner *planner, const struct td_table *tables, size_t count);
void td_planner_move_failed(struct td_planner *planner, const struct td_move *move, int64_t now_ms);
/* Closes a move without waiting for its work to leave. */
void td_planner_forget(struct td_planner *planner, const struct td_move *move);

/* True if the source holds no more work than it should keep, and no move is unfinished. */
bool td_planner_is_done(const struct td_planner *planner);

#endif
