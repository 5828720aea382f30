/* Chooses how many tables each pass sends away before their maintainers (core/tables_first.h). This
 * module does no I/O.
 *
 * At first as many tables move as in TiCDC's own drain, which takes ten of each changefeed. If they
 * are quick, limit.h allows more. Changefeeds that would get a wave keep it.
 *
 * TiCDC's balancer returns the tables of a changefeed that has no unfinished move. So each pass
 * takes from the changefeeds with the most tables, and all of them end in the same pass. */
#ifndef TD_MOVES_FIRST_PLAN_H
#define TD_MOVES_FIRST_PLAN_H

#include "health/known_changefeeds.h"
#include "moves/limit.h"

/* To begin an attempt, set the first three members, and zero the rest. */
struct td_first_plan {
	struct td_known_changefeeds *known;
	const struct td_config *config;
	/* When the attempt began. */
	int64_t since_ms;
	/* How many of its moves TiCDC has accepted, and how many have been seen to finish. */
	size_t accepted;
	size_t finished;
	/* The present pass leaves at most this many tables of each changefeed without a request. */
	size_t level;
	/* True if the moves have been so quick that the limit of that pass is above TiCDC's pace.
	 */
	bool outruns_ticdc;
};

/* Adds the changefeeds that get moves in this pass to `names`. The limit learns of the moves
 * that have finished. */
void td_first_plan_begin_pass(struct td_first_plan *plan, struct td_move_limit *limit,
			      int64_t now_ms, struct td_strv *names);

/* True if the changefeed has no unfinished move, so that each of its tables needs a request. */
bool td_first_plan_is_at_rest(const struct td_first_plan *plan, const char *changefeed);

/* Takes in a list of the changefeed's tables, of which so many need a request, and so many are
 * split. Returns how many of the former this pass may move. */
size_t td_first_plan_take(struct td_first_plan *plan, const char *changefeed, size_t unsent,
			  size_t split);

/* Records that TiCDC has accepted a move, and whether the capture's metrics were being read. */
void td_first_plan_add_move(struct td_first_plan *plan, const char *changefeed, bool is_amid_read);

#endif
