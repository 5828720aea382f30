/* The planner: takes work off one capture, in batches, to the least loaded of the others. Pure,
 *like the core: no clock, no socket. As in TiCDC's own drain, 10 maintainers move at the same time,
 *and then 10 tables of each changefeed; but no more than TD_BATCH_MAX in all.
 *
 *	td_planner_set_destinations(planner, nodes, ...)		who may get work; again when
 *that changes
 *	td_planner_observe(planner, &load, now)			what the source holds; again and
 *again while (td_planner_next(planner, now, &order))	carry out each td_planner_listed /
 *td_planner_move_failed		what came of it
 *
 * A move is an operator: it is open until the source does not hold its work any more. One that
 *hangs is given up, which makes room in the batch for others, and its work is taken up again in the
 *next pass. A pass moves maintainers first, then dispatchers, each in the order of their
 *changefeeds' names; the next one begins with whatever is still there, or is there again.
 *
 * All three schedulers are made of it: drain (source: the target; keeps nothing), balance (source:
 *the most loaded one; keeps its share) and basic (source: nowhere; "holds" the maintainers that are
 *absent). */
#ifndef TD_MOVES_PLANNER_H
#define TD_MOVES_PLANNER_H

#include "base/buf.h"
#include "coordinator/types.h"

#define TD_BATCH_MAX 100
#define TD_BATCH_PART 10
#define TD_LISTS_MAX (TD_BATCH_MAX / TD_BATCH_PART)
#define TD_DESTINATIONS_MAX 100

/* A capture, as a place for work. */
struct td_node {
	char id[TD_ID_MAX], address[TD_ADDRESS_MAX];
	enum td_liveness liveness;
	enum td_liveness reported; /* by the capture itself; liveness also reflects its pod */
	bool terminating;	   /* its pod ends */
	uint32_t load[TD_WORK_COUNT];
};

/* All that TiCDC lists, but for those whose process is down. */
struct td_nodes {
	struct td_node *at;
	size_t count;
};

const struct td_node *td_node_find(const struct td_node *nodes, size_t count,
				   const char *id); /* NULL: it is not there */

struct td_move {
	enum td_work_kind work;
	char changefeed[TD_NAME_MAX]; /* "keyspace/name" */
	struct td_table table;	      /* DISPATCHERS */
	char to[TD_ID_MAX];
	int64_t until_ms; /* then it is given up */
};

struct td_planner_action {
	bool list; /* not a move yet: which dispatchers of move.changefeed does the source hold? One
		      at a time */
	struct td_move move;
};

struct td_planner {
	uint32_t keep[TD_WORK_COUNT]; /* so much stays at the source */

	struct td_node destinations[TD_DESTINATIONS_MAX];
	size_t destination_count;

	struct td_move moves[TD_BATCH_MAX]; /* open, the oldest first */
	size_t move_count;

	uint32_t counts[TD_WORK_COUNT];	    /* held, as last seen */
	struct td_buf names[TD_WORK_COUNT]; /* of changefeeds, each ended by 0 */
	size_t cursor;			    /* in those of this phase */
	enum td_work_kind phase;	    /* of the pass */
	char changefeed[TD_NAME_MAX];	    /* the changefeed that it has come to */
	bool pass_is_over;		    /* the pass */
	int64_t pass_ms;		    /* when it began */
	struct td_list {
		char changefeed[TD_NAME_MAX];
		struct td_table *tables; /* that the source held when it was listed */
		size_t count, next;
	} lists[TD_LISTS_MAX];
	struct td_list *listing; /* was ordered */
};

void td_planner_init(struct td_planner *planner,
		     const uint32_t keep[TD_WORK_COUNT]); /* keep: NULL for nothing */
void td_planner_done(struct td_planner *planner);

/* May get work: Alive, and its pod stays. Where none does, also one whose pod leaves: what replaces
 * it takes over again. Returns how many there are. source is never among them. */
size_t td_planner_set_destinations(struct td_planner *planner, const struct td_node *nodes,
				   size_t count, const char *source);

void td_planner_observe(struct td_planner *planner, const struct td_capture_load *load,
			int64_t now_ms);

bool td_planner_next(struct td_planner *planner, int64_t now_ms, struct td_planner_action *ret);

void td_planner_listed(struct td_planner *planner, const struct td_table *tables,
		       size_t count); /* count 0 also for an error */
void td_planner_move_failed(struct td_planner *planner, const struct td_move *move, int64_t now_ms);
void td_planner_forget(struct td_planner *planner,
		       const struct td_move *move); /* it is open no more, whatever becomes of it */

/* The source holds no more than it keeps, and no move is open. */
bool td_planner_is_done(const struct td_planner *planner);

#endif
