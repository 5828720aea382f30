/* See executor.h. The end of a move shows in the source's own metrics, so a move is one request;
 * and one read serves all that are open. */
#include "moves/executor.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define READ_MS 250
#define ENTRUSTED_MAX 200 /* in one pass: nobody tells how many TiCDC has in hand */

struct td_executor {
	struct td_executor_options options;
	char capture[TD_ID_MAX];
	struct td_planner planner;
	struct td_timer *timer;
	struct td_ticdc_call *reading, *listing;
	int64_t read_ms;	  /* when the last reading began */
	size_t listed, ownerless; /* changefeeds; the second without a maintainer */
	size_t entrusted;	  /* moves that TiCDC cares for by itself */
	struct td_error refusal;  /* the first one */
	struct post {
		struct td_executor *moves;
		struct td_ticdc_call *call; /* NULL: free */
		struct td_move move;
	} posts[TD_BATCH_MAX];
};

static int64_t now(const struct td_executor *moves)
{
	return td_loop_now_ms(moves->options.context->loop);
}

/* ---- orders ---- */

static void carry_out(struct td_executor *moves);

static void on_accepted(const struct td_response *answer, const struct td_error *err,
			void *userdata)
{
	struct post *post = userdata;
	struct td_executor *moves = post->moves;
	bool accepted = err->code == TD_OK ||
			err->code == TD_ERR_TIMEOUT; /* some builds answer when the move is over */

	(void)answer;
	post->call = NULL;
	if (!accepted)
		td_log(TD_LOG_DEBUG, "move_refused", "changefeed", post->move.changefeed, "error",
		       err->text, NULL);
	if (!accepted && moves->refusal.code == TD_OK)
		moves->refusal = *err;
	if (accepted && moves->options.ledger)
		td_ledger_add(moves->options.ledger, post->move.changefeed, post->move.table);
	if (moves->options.pass_finished) {
		moves->entrusted += accepted;
		td_planner_forget(&moves->planner, &post->move);
		carry_out(moves);
	} else if (!accepted) {
		td_planner_move_failed(&moves->planner, &post->move, now(moves));
	}
}

static void post_move(struct td_executor *moves, const struct td_move *move)
{
	const struct td_executor_options *o = &moves->options;
	struct post *post = moves->posts;

	while (post < moves->posts + TD_BATCH_MAX && post->call)
		post++;
	if (post == moves->posts + TD_BATCH_MAX) { /* all are waited for, as those are that hang */
		td_planner_move_failed(&moves->planner, move, now(moves));
		return;
	}
	*post = (struct post){.moves = moves, .move = *move};
	if (move->work == TD_WORK_MAINTAINERS)
		post->call = td_ticdc_post_move_maintainer(o->context->ticdc, o->process,
							   move->changefeed, move->to, on_accepted,
							   post);
	else
		post->call = td_ticdc_post_move_table(o->context->ticdc, o->family, o->process,
						      move->changefeed, move->table, move->to,
						      on_accepted, post);
}

/* Gives the planner the listed tables that are not in the ledger. */
static void plan_tables(struct td_executor *moves, const struct td_table *tables, size_t count)
{
	const struct td_ledger *ledger = moves->options.ledger;
	struct td_table *kept = td_alloc(count * sizeof(*kept));
	size_t kept_count = 0;

	for (size_t i = 0; i < count; i++)
		if (!ledger ||
		    !td_ledger_has(ledger, moves->planner.listing->changefeed, tables[i]))
			kept[kept_count++] = tables[i];
	td_planner_listed(&moves->planner, kept, kept_count);
	free(kept);
}

static void on_tables(const struct td_table *tables, size_t count, bool no_maintainer,
		      const struct td_error *err, void *userdata)
{
	struct td_executor *moves = userdata;

	moves->listing = NULL;
	moves->listed++;
	moves->ownerless += no_maintainer;
	if (err->code != TD_OK && !no_maintainer && moves->refusal.code == TD_OK)
		moves->refusal = *err;
	plan_tables(moves, tables, count);
	carry_out(moves);
}

static void carry_out(struct td_executor *moves)
{
	struct td_planner_action order;

	while (moves->entrusted < ENTRUSTED_MAX &&
	       td_planner_next(&moves->planner, now(moves), &order)) {
		if (!order.list) {
			post_move(moves, &order.move);
			continue;
		}
		moves->listing =
			td_ticdc_get_tables(moves->options.context->ticdc, moves->options.family,
					    moves->options.process, order.move.changefeed,
					    moves->capture, on_tables, moves);
	}
}

/* ---- reading ---- */

void td_executor_observe(struct td_executor *moves, const struct td_capture_load *load)
{
	td_planner_observe(&moves->planner, load, now(moves));
	carry_out(moves);
}

/* Metrics may take a process many seconds: it gets a pause, but moves wait for their end to show.
 */
static void on_load(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	struct td_executor *moves = userdata;
	int64_t took_ms = now(moves) - moves->read_ms;

	(void)err;
	moves->reading = NULL;
	td_timer_arm(moves->timer, took_ms / 4 > READ_MS ? took_ms / 4 : READ_MS);
	if (load)
		td_executor_observe(moves, load);
	moves->options.observed(load, moves->options.userdata);
}

static void tell(struct td_executor *moves)
{
	struct td_response answer = {.kind = TD_REQUEST_MOVE,
				     .moved = moves->entrusted > 0,
				     .covers_all = moves->planner.is_over,
				     .unmovable =
					     moves->listed && moves->ownerless == moves->listed};

	if (moves->refusal.code != TD_OK && !answer.moved && !answer.unmovable)
		answer.error = moves->refusal.text;
	moves->options.pass_finished(&answer, moves->options.userdata);
}

static void turn(void *userdata)
{
	struct td_executor *moves = userdata;

	if (!moves->reading && moves->options.source) {
		moves->read_ms = now(moves);
		moves->reading =
			td_ticdc_get_load(moves->options.context->ticdc, moves->options.source,
					  moves->capture, on_load, moves);
	}
	if (!moves->reading)
		td_timer_arm(moves->timer, READ_MS);
	carry_out(moves);
	if (moves->options.pass_finished && !moves->planner.move_count &&
	    (moves->planner.is_over || moves->entrusted >= ENTRUSTED_MAX))
		tell(moves);
}

/* ---- the rest ---- */

struct td_executor *td_executor_new(const struct td_executor_options *options)
{
	struct td_executor *moves = td_alloc(sizeof(*moves));

	moves->options = *options;
	(void)td_strlcpy_utf8(moves->capture, sizeof(moves->capture), options->capture);
	td_planner_init(&moves->planner, options->keep);
	moves->timer = td_timer_new(options->context->loop, turn, moves);
	td_timer_arm(moves->timer, 0);
	return moves;
}

struct td_executor *td_executor_free(struct td_executor *moves)
{
	if (!moves)
		return NULL;
	td_ticdc_cancel(moves->reading);
	td_ticdc_cancel(moves->listing);
	for (size_t i = 0; i < TD_BATCH_MAX; i++)
		td_ticdc_cancel(moves->posts[i].call);
	td_planner_done(&moves->planner);
	td_timer_free(moves->timer);
	free(moves);
	return NULL;
}

void td_executor_set_destinations(struct td_executor *moves, const struct td_node *nodes,
				  size_t count)
{
	td_planner_set_destinations(&moves->planner, nodes, count, moves->capture);
}

bool td_executor_is_done(const struct td_executor *moves)
{
	return td_planner_is_done(&moves->planner);
}
