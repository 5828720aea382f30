/* Each request waits until its move has finished. Nothing else shows that: a table leaves the
 * source's metrics and TiCDC's list before its scan at the destination begins. */
#include "moves/batch_mover.h"

#include "base/log.h"
#include "base/memory.h"
#include "moves/batch.h"
#include "moves/move_set.h"
#include "moves/drain_scheduler.h"

#include <stdlib.h>
#include <string.h>

/* The most tables to take from one list. In LIST_VALID_MS a full batch moves three times at most.
 */
#define TABLES_PER_LIST 1000
/* A list of tables is used for this long. A table that TiCDC has moved meanwhile moves twice. */
#define LIST_VALID_MS 5000

struct td_batch_mover {
	struct td_batch_mover_options options;
	struct td_drain_scheduler scheduler;
	struct td_batch batch;
	/* The request in flight that lists tables, or NULL, and the index of the scheduler's list.
	 */
	struct td_ticdc_call *listing;
	size_t list;
	/* When the tables are to be listed again. */
	int64_t list_again_ms;
	/* The address of the maintainer of the changefeed that was listed last, or "". The
	 * scheduler uses a list up before it asks for the next. */
	char maintainer[TD_ADDRESS_MAX];
	/* True if the sidecar cannot connect to that address. */
	bool must_forward;
	/* The tables whose move has failed. */
	struct td_move_set refused;
	/* The move requests in flight. An entry without a call is free. */
	struct post {
		struct td_batch_mover *mover;
		struct td_ticdc_call *call;
		struct td_move move;
		int64_t sent_ms;
	} posts[TD_BATCH_MAX];
};

static void run_scheduler(struct td_batch_mover *mover);

static int64_t now(const struct td_batch_mover *mover)
{
	return td_loop_now_ms(mover->options.context->loop);
}

/* ---- moves ---- */

static void handle_failure(struct td_batch_mover *mover, const struct td_move *move,
			   const struct td_error *err)
{
	td_log(TD_LOG_DEBUG, "move_refused", "changefeed", move->changefeed, "error", err->text,
	       NULL);
	if (err->code == TD_ERR_CONNECT)
		mover->must_forward = true;
	else
		td_move_set_add(&mover->refused, move->changefeed, move->table);
	td_batch_move_failed(&mover->batch);
	td_drain_scheduler_move_failed(&mover->scheduler, move, now(mover));
}

static void on_moved(const struct td_response *response, const struct td_error *err, void *userdata)
{
	struct post *post = userdata;
	struct td_batch_mover *mover = post->mover;

	(void)response;
	post->call = NULL;
	if (err->code == TD_OK) {
		td_batch_move_finished(&mover->batch, now(mover) - post->sent_ms);
		td_drain_scheduler_forget(&mover->scheduler, &post->move);
	} else {
		handle_failure(mover, &post->move, err);
	}
	run_scheduler(mover);
}

/* Sends the request to the maintainer if it can, because that costs half as much. */
static void post_move(struct td_batch_mover *mover, const struct td_move *move)
{
	const struct td_context *context = mover->options.context;
	const struct td_ticdc_endpoint maintainer = {.name = mover->maintainer};
	bool is_direct = mover->maintainer[0] && !mover->must_forward;
	struct post *post = mover->posts;

	/* An entry is free, because the scheduler counts each request in flight as a move. */
	while (post->call)
		post++;
	*post = (struct post){.mover = mover, .move = *move, .sent_ms = now(mover)};
	td_budget_spend(mover->options.budget, is_direct ? TD_COST_DIRECT : TD_COST_FORWARDED,
			now(mover));
	post->call = td_ticdc_move_table_and_wait(
		context->ticdc, is_direct ? &maintainer : &context->process, move->changefeed,
		move->table, move->to, on_moved, post);
}

/* ---- lists of tables ---- */

/* Gives the scheduler the captures, each with its share of the listed changefeed as its load. */
static void set_destinations(struct td_batch_mover *mover, const struct td_table_list *list)
{
	const struct td_nodes *nodes = mover->options.nodes;
	struct td_drain_scheduler *scheduler = &mover->scheduler;

	td_drain_scheduler_set_destinations(scheduler, nodes->at, nodes->count,
					    mover->options.capture);
	for (size_t i = 0; i < list->share_count; i++)
		td_schedulable_add_load(&scheduler->destinations, list->shares[i].capture,
					TD_WORK_DISPATCHERS, list->shares[i].count);
}

/* Gives the scheduler the tables that may move, each once. TiCDC lists a table that is split into
 * key ranges once for each range. */
static void plan_tables(struct td_batch_mover *mover, const struct td_table_list *list)
{
	const char *changefeed = mover->scheduler.lists[mover->list].changefeed;
	struct td_table kept[TABLES_PER_LIST];
	struct td_move_set seen = {0};
	size_t count = 0;

	for (size_t i = 0; i < list->count && count < TABLES_PER_LIST; i++) {
		struct td_table table = list->tables[i];

		if (td_drain_scheduler_is_moving(&mover->scheduler, changefeed, table) ||
		    td_move_set_has(&mover->refused, changefeed, table) ||
		    td_move_set_has(&seen, changefeed, table))
			continue;
		td_move_set_add(&seen, changefeed, table);
		kept[count++] = table;
	}
	td_drain_scheduler_listed(&mover->scheduler, mover->list, kept, count);
	td_move_set_done(&seen);
}

static void on_tables(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	struct td_batch_mover *mover = userdata;

	if (err->code != TD_OK)
		td_log(TD_LOG_DEBUG, "tables_not_listed", "error", err->text, NULL);
	mover->listing = NULL;
	mover->list_again_ms = now(mover) + LIST_VALID_MS;
	if (strcmp(mover->maintainer, list->maintainer) != 0)
		mover->must_forward = false;
	memcpy(mover->maintainer, list->maintainer, sizeof(mover->maintainer));
	set_destinations(mover, list);
	plan_tables(mover, list);
	run_scheduler(mover);
}

static void list_tables(struct td_batch_mover *mover, const struct td_drain_action *action)
{
	const struct td_context *context = mover->options.context;

	td_budget_spend(mover->options.budget, TD_COST_LISTING, now(mover));
	mover->list = action->list;
	mover->listing = td_ticdc_get_tables(context->ticdc, TD_FAMILY_NATIVE, &context->process,
					     action->move.changefeed, mover->options.capture,
					     on_tables, mover);
}

/* True if the budget covers a listing, and a move after it. */
static bool can_pay(const struct td_batch_mover *mover)
{
	return td_budget_covers(mover->options.budget, TD_COST_LISTING + TD_COST_FORWARDED,
				now(mover));
}

static void run_scheduler(struct td_batch_mover *mover)
{
	struct td_drain_action action;

	mover->scheduler.batch_size = mover->batch.size;
	if (!mover->listing && now(mover) >= mover->list_again_ms)
		td_drain_scheduler_list_again(&mover->scheduler);
	while (can_pay(mover) && td_drain_scheduler_next(&mover->scheduler, now(mover), &action)) {
		if (action.lists_tables)
			list_tables(mover, &action);
		else
			post_move(mover, &action.move);
	}
}

/* ---- lifecycle ---- */

struct td_batch_mover *td_batch_mover_new(const struct td_batch_mover_options *options)
{
	struct td_batch_mover *mover = td_alloc(sizeof(*mover));

	mover->options = *options;
	td_batch_init(&mover->batch, (size_t)options->context->config->max_batch_size,
		      options->unaided_move_ms);
	td_drain_scheduler_init(&mover->scheduler, NULL);
	mover->scheduler.batch_size = mover->batch.size;
	return mover;
}

struct td_batch_mover *td_batch_mover_free(struct td_batch_mover *mover)
{
	if (!mover)
		return NULL;
	td_ticdc_cancel(mover->listing);
	for (size_t i = 0; i < TD_BATCH_MAX; i++)
		td_ticdc_cancel(mover->posts[i].call);
	td_move_set_done(&mover->refused);
	td_drain_scheduler_done(&mover->scheduler);
	free(mover);
	return NULL;
}

void td_batch_mover_observe(struct td_batch_mover *mover, const struct td_capture_load *load)
{
	if (!mover->scheduler.destinations.count)
		set_destinations(mover, &(struct td_table_list){0});
	td_drain_scheduler_observe(&mover->scheduler, load, now(mover));
	run_scheduler(mover);
}
