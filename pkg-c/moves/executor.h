/* Carries out what a planner (moves/planner.h) orders: reads what the source holds, lists tables, posts moves. */
#ifndef TD_MOVES_EXECUTOR_H
#define TD_MOVES_EXECUTOR_H

#include "coordinator/core.h"
#include "moves/ledger.h"
#include "moves/planner.h"
#include "api/context.h"

struct td_moves;

/* Strings are borrowed. */
struct td_moves_options {
	const struct td_context *context;
	const struct td_ticdc_peer *process; /* it passes orders on */
	const struct td_ticdc_peer *source;  /* the process that work is taken from. NULL: nobody; then td_moves_see tells */
	const char *capture;		     /* the source's; "" */
	enum td_family family;
	const uint32_t *keep; /* see td_planner_init */
	/* NULL, or the tables to skip. Each table whose move TiCDC accepts is added. Borrowed. */
	struct td_ledger *ledger;
	/* The source was read. load: what it has; NULL: it gave no answer. May free the moves. */
	void (*seen)(const struct td_load *load, void *userdata);
	/* NULL: every move is watched until its work has left, pass after pass. Else TiCDC does that by itself: there is one pass, and the answer
	 * to TD_ASK_MOVE when it is over. May free the moves. */
	void (*passed)(const struct td_answer *answer, void *userdata);
	void *userdata;
};

struct td_moves *td_moves_new(const struct td_moves_options *options);
struct td_moves *td_moves_free(struct td_moves *moves); /* moves that were accepted go on in TiCDC */

/* Who may get work. */
void td_moves_place(struct td_moves *moves, const struct td_node *nodes, size_t count);
void td_moves_see(struct td_moves *moves, const struct td_load *load);
bool td_moves_are_done(const struct td_moves *moves);

#endif
