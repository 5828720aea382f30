/* Moves tables beside TiCDC's own drain, which moves only ten tables of a changefeed at a time.
 * batch.h chooses the number of moves, and budget.h limits them with TLS. Each table gets one
 * request. If it stays, whatever the response was, it is left to TiCDC's drain. */
#ifndef TD_MOVES_BATCH_MOVER_H
#define TD_MOVES_BATCH_MOVER_H

#include "moves/budget.h"
#include "moves/node_manager.h"

struct td_batch_mover;

/* All pointers are borrowed, and must outlive the mover. */
struct td_batch_mover_options {
	const struct td_context *context;
	/* The ID of the capture that is being drained. */
	const char *capture;
	/* The captures, which the caller keeps up to date. */
	const struct td_nodes *nodes;
	/* NULL if requests cost nothing. */
	struct td_budget *budget;
	/* The mean duration of a move in TiCDC's own drain. */
	int64_t unaided_move_ms;
};

struct td_batch_mover *td_batch_mover_new(const struct td_batch_mover_options *options);
/* Frees the mover. Moves that TiCDC has begun continue. Accepts NULL, and returns NULL. */
struct td_batch_mover *td_batch_mover_free(struct td_batch_mover *mover);

/* Tells the mover what the capture holds. Call it for each read of the capture's metrics: the mover
 * has no timer, and resumes its work here. */
void td_batch_mover_observe(struct td_batch_mover *mover, const struct td_capture_load *load);

#endif
