/* Moves work off one capture (the "source"). It reads the source's metrics, lists its tables, and
 * asks TiCDC for the moves that moves/drain_scheduler.h chooses. Only moves/rebalance.h moves other
 * work. */
#ifndef TD_MOVES_EXECUTOR_H
#define TD_MOVES_EXECUTOR_H

#include "moves/connections.h"
#include "moves/first_plan.h"
#include "moves/node_manager.h"
#include "api/context.h"

struct td_executor;

/* All pointers are borrowed and must outlive the executor, except `capture`, which is copied. */
struct td_executor_options {
	const struct td_context *context;
	/* The TiCDC process that the requests are sent to. It forwards them to the coordinator or
	 * to the changefeed's maintainer. */
	const struct td_ticdc_endpoint *process;
	/* The TiCDC process whose metrics show the work to move. If NULL, the caller supplies that
	 * work through td_executor_observe(). */
	const struct td_ticdc_endpoint *source;
	/* The ID of the capture to take work from, or "" if there is none. */
	const char *capture;
	enum td_family family;
	/* An array, indexed by enum td_work_kind, of how much work stays on the source capture. If
	 * NULL, all work is moved. */
	const uint32_t *keep;
	/* Optional. The executor pays for each request from this account, and sends none that it
	 * cannot pay for. */
	struct td_connections *connections;
	/* Needed only for TD_MOVES_FIRST. The executor keeps a plan's quotas, and
	 * tells it each move. */
	struct td_first_plan *first_plan;
	/* Optional. The executor notes the moves of a wave or a hand-off in these records. */
	struct td_known_changefeeds *known;
	/* Called after each read of the source capture's metrics. `load` is NULL if the read
	 * failed. The callback may free the executor. */
	void (*observed)(const struct td_capture_load *load, void *userdata);
	/* Optional. If set, the caller begins each pass, and this function gets its result once the
	 * pass is over or has to wait. If NULL, the executor makes steady passes until the work has
	 * left. */
	void (*pass_settled)(const struct td_response *response, void *userdata);
	void *userdata;
};

struct td_executor *td_executor_new(const struct td_executor_options *options);
/* Frees the executor. Moves that TiCDC has accepted continue. Accepts NULL, and returns NULL. */
struct td_executor *td_executor_free(struct td_executor *executor);

/* Sets the captures that may get work. If the source is among them, it gets none. */
void td_executor_set_destinations(struct td_executor *executor, const struct td_node *nodes,
				  size_t count);
void td_executor_observe(struct td_executor *executor, const struct td_capture_load *load);

/* Replaces the current pass. `kinds` is a set of enum td_move_kind. unaided_move_ms is the mean
 * duration of a move in TiCDC's own drain, for batches. */
void td_executor_begin_pass(struct td_executor *executor, unsigned kinds, int64_t unaided_move_ms);

/* Stops the current pass if it makes moves that are not among `kinds`. Each table may then get a
 * new request. */
void td_executor_restrict(struct td_executor *executor, unsigned kinds);

/* True if the executor was made for this capture and this family. */
bool td_executor_fits(const struct td_executor *executor, const char *capture,
		      enum td_family family);

bool td_executor_is_done(const struct td_executor *executor);

#endif
