/* Carries out what a planner (moves/planner.h) orders: reads what the source holds, lists tables,
 * posts moves. */
#ifndef TD_MOVES_EXECUTOR_H
#define TD_MOVES_EXECUTOR_H

#include "coordinator/core.h"
#include "moves/ledger.h"
#include "moves/planner.h"
#include "api/context.h"

struct td_executor;

/* Strings are borrowed. */
struct td_executor_options {
	const struct td_context *context;
	const struct td_ticdc_endpoint *process; /* it passes orders on */
	const struct td_ticdc_endpoint *source;	 /* the process that work is taken from. NULL:
						    nobody; then td_executor_observe tells */
	const char *capture;			 /* the source's; "" */
	enum td_family family;
	const uint32_t *keep; /* see td_planner_init */
	/* NULL, or the tables to skip. Each table whose move TiCDC accepts is added. Borrowed. */
	struct td_ledger *ledger;
	/* The source was read. load: what it has; NULL: it gave no answer. May free the moves. */
	void (*observed)(const struct td_capture_load *load, void *userdata);
	/* NULL: every move is watched until its work has left, pass after pass. Else TiCDC does
	 * that by itself: there is one pass, and the answer to TD_REQUEST_MOVE when it is over. May
	 * free the moves. */
	void (*pass_finished)(const struct td_response *response, void *userdata);
	void *userdata;
};

struct td_executor *td_executor_new(const struct td_executor_options *options);
struct td_executor *
td_executor_free(struct td_executor *executor); /* moves that were accepted go on in TiCDC */

/* Who may get work. */
void td_executor_set_destinations(struct td_executor *executor, const struct td_node *nodes,
				  size_t count);
void td_executor_observe(struct td_executor *executor, const struct td_capture_load *load);
bool td_executor_is_done(const struct td_executor *executor);

#endif
