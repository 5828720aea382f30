/* Carries out a planner's actions (moves/planner.h): reads the source's work, lists its tables, and
 * requests moves. */
#ifndef TD_MOVES_EXECUTOR_H
#define TD_MOVES_EXECUTOR_H

#include "coordinator/core.h"
#include "moves/move_set.h"
#include "moves/planner.h"
#include "api/context.h"

struct td_executor;

/* All pointers are borrowed, and must outlive the executor. Only capture is copied. */
struct td_executor_options {
	const struct td_context *context;
	/* The capture that receives the requests and forwards them. */
	const struct td_ticdc_endpoint *process;
	/* The process to take work from. If NULL, the caller reports that work with
	 * td_executor_observe. */
	const struct td_ticdc_endpoint *source;
	/* The source's capture ID, or "". */
	const char *capture;
	enum td_family family;
	/* How much work of each kind stays at the source, or NULL for none. */
	const uint32_t *keep;
	/* The tables that were already moved and are skipped, or NULL. The executor adds each table
	 * whose move TiCDC accepts. */
	struct td_move_set *moved;
	/* Called after each read of the source. load is NULL if the read failed. It may free the
	 * executor. */
	void (*observed)(const struct td_capture_load *load, void *userdata);
	/* Selects the mode. If this callback is NULL, the executor watches each move until its work
	 * has left, and retries until the source is done. Otherwise the executor goes through the
	 * work once (one "pass"), does not wait for the moves, and calls this with the response to
	 * TD_REQUEST_MOVE. The callback may free the executor. */
	void (*pass_finished)(const struct td_response *response, void *userdata);
	void *userdata;
};

struct td_executor *td_executor_new(const struct td_executor_options *options);
/* Frees the executor. Moves that TiCDC has accepted continue. Accepts NULL, and returns NULL. */
struct td_executor *td_executor_free(struct td_executor *executor);

/* Sets the captures that may get work. */
void td_executor_set_destinations(struct td_executor *executor, const struct td_node *nodes,
				  size_t count);
void td_executor_observe(struct td_executor *executor, const struct td_capture_load *load);
bool td_executor_is_done(const struct td_executor *executor);

#endif
