/* The mover, through which each of the sidecar's moves goes. It takes work off one capture (the
 * "source"), or fetches tables for it. It lists the tables of each changefeed that a pass names,
 * queues them in drain_scheduler.h, and asks TiCDC for their moves as fast as limiter.h allows.
 *
 * It does not know why tables move. A caller that wants only some of them gives the pass a plan. */
#ifndef TD_MOVES_EXECUTOR_H
#define TD_MOVES_EXECUTOR_H

#include "moves/connections.h"
#include "moves/limiter.h"
#include "moves/node_manager.h"
#include "api/context.h"
#include "base/text.h"

struct td_executor;

/* Narrows what a pass moves. Each function is optional, gets the options' userdata, and must not
 * call the executor. */
struct td_move_plan {
	/* Gets each list of tables, or its failure, and may replace the tables. Returns true if
	 * those that have had a request shall get another. */
	bool (*listed)(const char *changefeed, struct td_table_list *list,
		       const struct td_error *err, void *userdata);
	/* Returns how many of a list's `queued` tables may move in this pass. `split` more cannot.
	 */
	size_t (*take)(const char *changefeed, size_t queued, size_t split, void *userdata);
	/* Gets the end of each request. Returns false to drop the rest of that changefeed's list.
	 */
	bool (*responded)(const struct td_move *move, const struct td_error *err, void *userdata);
};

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
	/* Optional. The same for TD_MOVES_FIRST, whose connections end with the drained pod. */
	struct td_connections *first_connections;
	/* Called after each read of the source capture's metrics. `load` is NULL if the read
	 * failed. The callback may free the executor. */
	void (*observed)(const struct td_capture_load *load, void *userdata);
	/* Optional. Gets the result of a pass once it is over or has to wait. Only with
	 * TD_FAMILY_MANAGED does the executor begin passes itself, until the work has left. */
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

/* Replaces the current pass. `kinds` is a set of enum td_move_kind. `plan` may be NULL, and must
 * outlive the pass. */
void td_executor_begin_pass(struct td_executor *executor, unsigned kinds,
			    const struct td_move_plan *plan);

/* Moves tables of these changefeeds to the executor's own capture. The plan chooses them. The
 * names must be sorted, and replace those of the last call that have not been listed yet. */
void td_executor_fetch(struct td_executor *executor, const struct td_strv *changefeeds,
		       const struct td_move_plan *plan);

/* Returns the limit, for a plan whose requests do not show when their moves finish. */
struct td_move_limit *td_executor_limit(struct td_executor *executor);

/* Stops the current pass if it makes moves that are not among `kinds`. Each table may then get a
 * new request. */
void td_executor_restrict(struct td_executor *executor, unsigned kinds);

/* True if the executor was made for this capture and this family. */
bool td_executor_fits(const struct td_executor *executor, const char *capture,
		      enum td_family family);

/* True if no changefeed of the pass still waits for its list, or for the request of a move. */
bool td_executor_has_requested_all(const struct td_executor *executor);

bool td_executor_is_done(const struct td_executor *executor);

#endif
