/* The drain scheduler plans the moves that take work off one capture (the "source") to the least
 * loaded other captures. It does no I/O: the caller reports the source's work with
 * td_drain_scheduler_observe(), and carries out each action from td_drain_scheduler_next().
 *
 * In one "pass", the scheduler goes through the changefeeds by name. It moves their maintainers
 * first, and then their tables, in batches like those of TiCDC's own drain. A move that hangs times
 * out, and the next pass retries it. While no work leaves, the passes back off.
 *
 * The other schedulers (managed/) use it for their moves. The balance scheduler leaves the source
 * its fair share. The basic scheduler reports absent maintainers as the source's work, because a
 * move request makes TiCDC start them. */
#ifndef TD_MOVES_DRAIN_SCHEDULER_H
#define TD_MOVES_DRAIN_SCHEDULER_H

#include "base/buf.h"
#include "moves/batch.h"
#include "moves/node_manager.h"

#define TD_LISTS_MAX (TD_BATCH_MAX / TD_BATCH_PART)

struct td_move {
	enum td_work_kind work;
	/* The changefeed, as "keyspace/name". */
	char changefeed[TD_NAME_MAX];
	/* The table, if work is TD_WORK_DISPATCHERS. */
	struct td_table table;
	char to[TD_ID_MAX];
	/* When the move times out, if it has not finished. */
	int64_t until_ms;
};

struct td_drain_action {
	/* True if this action is not a move, but a request to list the tables of move.changefeed.
	 * The caller passes `list` and the result to td_drain_scheduler_listed(). */
	bool lists_tables;
	/* An index into the scheduler's `lists`. */
	size_t list;
	struct td_move move;
};

struct td_drain_scheduler {
	/* How many maintainers and tables to leave on the source capture: 0 for a drain, more for
	 * rebalancing. */
	uint32_t keep[TD_WORK_COUNT];
	/* How many listings may be pending at a time: 1, unless the caller sets it after
	 * td_drain_scheduler_init(). At most TD_LISTS_MAX. */
	size_t listings_max;

	struct td_schedulable destinations;

	/* The moves in progress, oldest first. */
	struct td_move moves[TD_BATCH_MAX];
	size_t move_count;

	/* How many maintainers and tables the source capture had when it was last read. */
	uint32_t counts[TD_WORK_COUNT];
	/* Two lists of changefeed names: the changefeeds with a maintainer on the source capture,
	 * and the changefeeds with tables there. Each name ends with a NUL. */
	struct td_buf names[TD_WORK_COUNT];
	/* The offset in names[phase] of the next changefeed to handle. */
	size_t cursor;
	/* The kind of work that is being moved now: first the changefeeds' maintainers, then their
	 * tables. */
	enum td_work_kind phase;
	/* The changefeed that was handled last. The scheduler goes through them by name. */
	char changefeed[TD_NAME_MAX];
	bool pass_is_over;
	bool pass_has_moves;
	/* How many passes have planned moves since work last left the source. */
	unsigned futile_passes;
	/* When the scheduler last began a pass through all changefeeds, or TD_NEVER_MS. */
	int64_t pass_ms;
	/* The tables that are waiting to be moved, for each changefeed that is being handled. */
	struct td_list {
		char changefeed[TD_NAME_MAX];
		struct td_table *tables;
		size_t count, next;
		/* The tables are being fetched from TiCDC. */
		bool is_pending;
	} lists[TD_LISTS_MAX];
	/* The number of lists that are pending. */
	size_t listings;
};

/* Initializes the scheduler. `keep` says how many maintainers and tables stay on the source
 * capture. If it is NULL, all work is moved. */
void td_drain_scheduler_init(struct td_drain_scheduler *scheduler,
			     const uint32_t keep[TD_WORK_COUNT]);
void td_drain_scheduler_done(struct td_drain_scheduler *scheduler);

/* Takes the schedulable nodes as the destinations, and returns their number. */
size_t td_drain_scheduler_set_destinations(struct td_drain_scheduler *scheduler,
					   const struct td_node *nodes, size_t count,
					   const char *source);

/* Tells the scheduler which work the source capture holds now. The scheduler drops the moves that
 * have finished. If it has been through all changefeeds, it starts again with the first. */
void td_drain_scheduler_observe(struct td_drain_scheduler *scheduler,
				const struct td_capture_load *load, int64_t now_ms);

/* Returns true with the next action, or false if none is due. */
bool td_drain_scheduler_next(struct td_drain_scheduler *scheduler, int64_t now_ms,
			     struct td_drain_action *ret);

/* Gives the scheduler the tables that it has asked the caller to list. Pass a count of 0 if listing
 * them failed. */
void td_drain_scheduler_listed(struct td_drain_scheduler *scheduler, size_t index,
			       const struct td_table *tables, size_t count);
void td_drain_scheduler_move_failed(struct td_drain_scheduler *scheduler,
				    const struct td_move *move, int64_t now_ms);
/* Stops tracking a move, without waiting for it to finish. */
void td_drain_scheduler_forget(struct td_drain_scheduler *scheduler, const struct td_move *move);

/* True if all moves have finished, and the capture that gives up work has reached its goal: no work
 * after a drain, or its fair share after rebalancing. */
bool td_drain_scheduler_is_done(const struct td_drain_scheduler *scheduler);

#endif
