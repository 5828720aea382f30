/* The drain scheduler plans the moves that take work off one capture (the "source") to the least
 * loaded other captures. It does no I/O: the caller reports the source's work, begins a pass, and
 * carries out each action from td_drain_scheduler_next().
 *
 * In one "pass", the scheduler goes through the changefeeds by name, as fast as limiter.h allows.
 * Each table gets one request. Only if TiCDC will not move it does a later pass try again, with a
 * backoff while no work leaves. A wave also repeats the requests that TiCDC has refused.
 *
 * A pass for the tables that leave first lists all its changefeeds, and then ends them together.
 *
 * A rebalance moves tables the other way. Its plan supplies the tables, and it has one destination.
 *
 * The other schedulers (managed/) use it for their moves. The balance scheduler leaves the source
 * its fair share. The basic scheduler reports absent maintainers as the source's work, because a
 * move request makes TiCDC start them. */
#ifndef TD_MOVES_DRAIN_SCHEDULER_H
#define TD_MOVES_DRAIN_SCHEDULER_H

#include "base/json.h"
#include "base/text.h"
#include "moves/limiter.h"
#include "moves/node_manager.h"
#include "moves/shares.h"
#include "ticdc/client.h"

/* How many lists a pass can keep. Only a pass with TD_MOVES_FIRST uses more than TD_PACED_LISTS,
 * which suffice to fill the limiter. */
constexpr size_t TD_LISTS_MAX = TD_MOVES_MAX;
constexpr size_t TD_PACED_LISTS = TD_MOVES_MAX / TD_OWN_PACE;

/* The tables of a changefeed that wait for their moves. */
struct td_list {
	char changefeed[TD_NAME_MAX];
	/* The address of the changefeed's maintainer, or "". */
	char maintainer[TD_ADDRESS_MAX];
	struct td_table *tables;
	size_t count, next;
	struct td_shares shares;
	/* The tables are being fetched from TiCDC. */
	bool is_pending;
};

/* With a move, the caller requests it, and calls td_drain_scheduler_responded(). Without, it lists
 * the tables of list->changefeed, and calls td_drain_scheduler_listed(). */
struct td_drain_action {
	struct td_move *move;
	/* NULL for the move of a maintainer, and for a repeated request. */
	struct td_list *list;
};

struct td_drain_scheduler {
	/* With TD_FAMILY_MANAGED the maintainers move, too. */
	enum td_family family;
	/* How many maintainers and tables to leave on the source capture: 0 for a drain, more for
	 * rebalancing. */
	uint32_t keep[TD_WORK_COUNT];
	struct td_schedulable destinations;
	struct td_limiter limiter;

	/* The source's maintainers and tables when it was last read, and their changefeeds. */
	uint32_t counts[TD_WORK_COUNT];
	struct td_strv names[TD_WORK_COUNT];

	/* The tables whose request has reached TiCDC, as the keys of an object. It stays small
	 * because the rate of requests is limited. */
	json_t *tried;
	/* When the last pass that retries them began, or TD_NEVER_MS. */
	int64_t retry_ms;
	/* How many such passes have planned moves since work last left the source. */
	unsigned futile_passes;

	struct td_pass {
		bool is_open;
		bool retries;
		bool has_moves;
		/* The kind of work that is being moved now: first maintainers, then tables. */
		enum td_work_kind phase;
		/* The changefeed that was handled last. */
		char changefeed[TD_NAME_MAX];
		struct td_list lists[TD_LISTS_MAX];
		/* The number of lists that are pending. */
		size_t listings;
		struct td_skipped_tables skipped;
	} pass;
};

/* `keep` may be NULL: then all work is moved. size_max is the option --max-batch-size. */
void td_drain_scheduler_init(struct td_drain_scheduler *scheduler, enum td_family family,
			     const uint32_t keep[TD_WORK_COUNT], size_t size_max);
void td_drain_scheduler_done(struct td_drain_scheduler *scheduler);

/* Takes the schedulable nodes as the destinations, and returns their number. */
size_t td_drain_scheduler_set_destinations(struct td_drain_scheduler *scheduler,
					   const struct td_node *nodes, size_t count,
					   const char *source);

/* Tells the scheduler which work the source capture has now. */
void td_drain_scheduler_observe(struct td_drain_scheduler *scheduler,
				const struct td_capture_load *load, int64_t now_ms);

/* Starts again with the first changefeed, and drops the pending listings. `kinds` is a set of enum
 * td_move_kind. Without any, the pass only lists tables until it finds some. */
void td_drain_scheduler_begin_pass(struct td_drain_scheduler *scheduler, unsigned kinds,
				   int64_t now_ms);

/* Lets the pass go on with the changefeeds that were last observed, and begin again after the last
 * of them. It keeps its lists, so a slow changefeed holds up no other. */
void td_drain_scheduler_extend_pass(struct td_drain_scheduler *scheduler);

/* Leaves the changefeed's tables that still wait for their moves to a later list. */
void td_drain_scheduler_drop_list(struct td_drain_scheduler *scheduler, const char *changefeed);

/* Lets the table get another request. */
void td_drain_scheduler_forget_table(struct td_drain_scheduler *scheduler, const char *changefeed,
				     struct td_table table);

/* Ends the pass, and forgets which tables were tried. Moves in progress keep their places. */
void td_drain_scheduler_stop(struct td_drain_scheduler *scheduler);

/* True if the last pass and its moves are over, and so is the backoff. */
bool td_drain_scheduler_is_pass_due(const struct td_drain_scheduler *scheduler, int64_t now_ms);

/* Returns true with the next action, or false if none is due. */
bool td_drain_scheduler_next(struct td_drain_scheduler *scheduler, int64_t now_ms,
			     struct td_drain_action *ret);

/* `result` is empty if the listing has failed. */
void td_drain_scheduler_listed(struct td_drain_scheduler *scheduler, struct td_list *list,
			       const struct td_table_list *result, int64_t now_ms);
void td_drain_scheduler_responded(struct td_drain_scheduler *scheduler, struct td_move *move,
				  enum td_move_state state, int64_t now_ms);

/* True if all moves have finished, and the capture that gives up work has reached its goal: no work
 * after a drain, or its fair share after rebalancing. */
bool td_drain_scheduler_is_done(const struct td_drain_scheduler *scheduler);

#endif
