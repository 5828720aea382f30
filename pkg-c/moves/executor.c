/* Asks TiCDC for the moves that the scheduler has chosen. It does not poll each move: one read of
 * the source capture's metrics shows which moves have finished. */
#include "moves/executor.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "moves/drain_scheduler.h"

#include <stdlib.h>
#include <string.h>

/* The shortest pause between two reads of the metrics of the capture that work is moved off. */
#define READ_MS 250
/* The most moves to request in one pass, if the executor does not wait for each to finish. More
 * could overload TiCDC, which does not report its backlog. */
#define ACCEPTED_MAX 200

struct td_executor {
	struct td_executor_options options;
	char capture[TD_ID_MAX];
	struct td_drain_scheduler scheduler;
	struct td_timer *timer;
	/* The request in flight that reads the source capture's metrics, and when it was sent. */
	struct td_ticdc_call *reading;
	int64_t read_ms;
	/* The requests in flight that list a changefeed's tables, one for each of the scheduler's
	 * lists. */
	struct listing {
		struct td_executor *executor;
		struct td_ticdc_call *call;
	} listings[TD_LISTS_MAX];
	/* The number of changefeeds whose tables were requested, and how many of those had no
	 * maintainer. */
	size_t listed_count;
	size_t unmaintained;
	/* How many moves TiCDC has accepted. Counted only if options.pass_finished is set. */
	size_t accepted_count;
	/* How many moves TiCDC may have accepted, although its response was not valid. */
	size_t unclear_count;
	struct td_error first_error;
	/* The move requests in flight. An entry without a call is free. */
	struct post {
		struct td_executor *executor;
		struct td_ticdc_call *call;
		struct td_move move;
	} posts[TD_BATCH_MAX];
};

static int64_t now(const struct td_executor *executor)
{
	return td_loop_now_ms(executor->options.context->loop);
}

/* ---- the budget ---- */

/* True if the budget covers any next request, and the pending listings, which are paid for when
 * they end. */
static bool can_pay(const struct td_executor *executor)
{
	size_t needed = (executor->scheduler.listings + 1) * (size_t)TD_COST_LISTING;

	return td_budget_covers(executor->options.budget, needed, now(executor));
}

/* ---- moves ---- */

static void run_scheduler(struct td_executor *executor);

static void on_move_response(const struct td_response *response, const struct td_error *err,
			     void *userdata)
{
	struct post *post = userdata;
	struct td_executor *executor = post->executor;
	/* Some TiCDC builds respond only when the move has finished, so treat a request that timed
	 * out as accepted. */
	bool accepted = err->code == TD_OK || err->code == TD_ERR_TIMEOUT;

	(void)response;
	post->call = NULL;
	if (!accepted)
		td_log(TD_LOG_DEBUG, "move_refused", "changefeed", post->move.changefeed, "error",
		       err->text, NULL);
	if (!accepted && executor->first_error.code == TD_OK)
		executor->first_error = *err;
	if (accepted && executor->options.moved)
		td_move_set_add(executor->options.moved, post->move.changefeed, post->move.table);
	if (executor->options.pass_finished) {
		executor->accepted_count += accepted;
		executor->unclear_count += err->code == TD_ERR_PROTOCOL;
		td_drain_scheduler_forget(&executor->scheduler, &post->move);
		run_scheduler(executor);
	} else if (!accepted) {
		td_drain_scheduler_move_failed(&executor->scheduler, &post->move, now(executor));
	}
}

static void post_move(struct td_executor *executor, const struct td_move *move)
{
	const struct td_executor_options *options = &executor->options;
	struct post *post = executor->posts;

	while (post < executor->posts + TD_BATCH_MAX && post->call)
		post++;
	/* Too many earlier move requests are still in flight. Treat this move as failed, so that it
	 * is retried later. */
	if (post == executor->posts + TD_BATCH_MAX) {
		td_drain_scheduler_move_failed(&executor->scheduler, move, now(executor));
		return;
	}
	*post = (struct post){.executor = executor, .move = *move};
	td_budget_spend(executor->options.budget, TD_COST_FORWARDED, now(executor));
	if (move->work == TD_WORK_MAINTAINERS)
		post->call = td_ticdc_post_move_maintainer(options->context->ticdc,
							   options->process, move->changefeed,
							   move->to, on_move_response, post);
	else
		post->call = td_ticdc_post_move_table(
			options->context->ticdc, options->family, options->process,
			move->changefeed, move->table, move->to, on_move_response, post);
}

/* Passes a changefeed's tables to the scheduler, except those that were moved already. */
static void plan_tables(struct td_executor *executor, size_t list, const struct td_table *tables,
			size_t count)
{
	const struct td_move_set *moved = executor->options.moved;
	const char *changefeed = executor->scheduler.lists[list].changefeed;
	struct td_table *kept = td_alloc(count * sizeof(*kept));
	size_t kept_count = 0;

	for (size_t i = 0; i < count; i++)
		if (!moved || !td_move_set_has(moved, changefeed, tables[i]))
			kept[kept_count++] = tables[i];
	td_drain_scheduler_listed(&executor->scheduler, list, kept, kept_count);
	free(kept);
}

static void on_tables(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	struct listing *listing = userdata;
	struct td_executor *executor = listing->executor;

	listing->call = NULL;
	if (!list->no_maintainer)
		td_budget_spend(executor->options.budget, TD_COST_LISTING, now(executor));
	executor->listed_count++;
	executor->unmaintained += list->no_maintainer;
	if (err->code != TD_OK && !list->no_maintainer && executor->first_error.code == TD_OK)
		executor->first_error = *err;
	plan_tables(executor, (size_t)(listing - executor->listings), list->tables, list->count);
	run_scheduler(executor);
}

static void list_tables(struct td_executor *executor, const struct td_drain_action *action)
{
	const struct td_executor_options *options = &executor->options;
	struct listing *listing = &executor->listings[action->list];

	listing->executor = executor;
	listing->call =
		td_ticdc_get_tables(options->context->ticdc, options->family, options->process,
				    action->move.changefeed, executor->capture, on_tables, listing);
}

static bool has_reached_limit(const struct td_executor *executor)
{
	return executor->accepted_count + executor->unclear_count >= ACCEPTED_MAX;
}

static bool may_request_more(const struct td_executor *executor)
{
	return !has_reached_limit(executor) && can_pay(executor);
}

static void run_scheduler(struct td_executor *executor)
{
	struct td_drain_action action;

	while (may_request_more(executor) &&
	       td_drain_scheduler_next(&executor->scheduler, now(executor), &action)) {
		if (action.lists_tables)
			list_tables(executor, &action);
		else
			post_move(executor, &action.move);
	}
}

/* ---- reading the source capture's metrics ---- */

void td_executor_observe(struct td_executor *executor, const struct td_capture_load *load)
{
	td_drain_scheduler_observe(&executor->scheduler, load, now(executor));
	run_scheduler(executor);
}

/* Handles a read of the source capture's metrics, and schedules the next read. */
static void on_load(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	struct td_executor *executor = userdata;
	int64_t took_ms = now(executor) - executor->read_ms;

	(void)err;
	executor->reading = NULL;
	/* Pause for a quarter of the time that the read took, and at least READ_MS. That spares a
	 * slow TiCDC. A longer pause would delay the next moves. */
	td_timer_arm(executor->timer, took_ms / 4 > READ_MS ? took_ms / 4 : READ_MS);
	if (load)
		td_executor_observe(executor, load);
	executor->options.observed(load, executor->options.userdata);
}

static void finish_pass(struct td_executor *executor)
{
	struct td_response response = {.kind = TD_REQUEST_MOVE,
				       .moved = executor->accepted_count > 0,
				       .covers_all = executor->scheduler.pass_is_over,
				       .unmovable =
					       executor->listed_count &&
					       executor->unmaintained == executor->listed_count};

	if (executor->first_error.code != TD_OK && !response.moved && !response.unmovable) {
		response.error = executor->first_error.text;
		response.cause = executor->first_error.cause;
	}
	executor->options.pass_finished(&response, executor->options.userdata);
}

/* True if the pass has gone through all tables, or has reached a limit. */
static bool has_finished_pass(const struct td_executor *executor)
{
	if (executor->scheduler.move_count)
		return false;
	if (executor->scheduler.pass_is_over || has_reached_limit(executor))
		return true;
	return !executor->scheduler.listings && !can_pay(executor);
}

static void tick(void *userdata)
{
	struct td_executor *executor = userdata;

	if (!executor->reading && executor->options.source) {
		executor->read_ms = now(executor);
		executor->reading = td_ticdc_get_load(executor->options.context->ticdc,
						      executor->options.source, executor->capture,
						      on_load, executor);
	}
	if (!executor->reading)
		td_timer_arm(executor->timer, READ_MS);
	run_scheduler(executor);
	if (executor->options.pass_finished && has_finished_pass(executor))
		finish_pass(executor);
}

/* ---- lifecycle and accessors ---- */

struct td_executor *td_executor_new(const struct td_executor_options *options)
{
	struct td_executor *executor = td_alloc(sizeof(*executor));

	executor->options = *options;
	(void)td_strlcpy_utf8(executor->capture, sizeof(executor->capture), options->capture);
	td_drain_scheduler_init(&executor->scheduler, options->keep);
	/* TiCDC may refill the source as soon as one changefeed's moves are done. So in a single
	 * pass, the tables of all changefeeds should leave at the same time. */
	if (options->pass_finished)
		executor->scheduler.listings_max = TD_LISTS_MAX;
	executor->timer = td_timer_new(options->context->loop, tick, executor);
	td_timer_arm(executor->timer, 0);
	return executor;
}

struct td_executor *td_executor_free(struct td_executor *executor)
{
	if (!executor)
		return NULL;
	td_ticdc_cancel(executor->reading);
	for (size_t i = 0; i < TD_LISTS_MAX; i++)
		td_ticdc_cancel(executor->listings[i].call);
	for (size_t i = 0; i < TD_BATCH_MAX; i++)
		td_ticdc_cancel(executor->posts[i].call);
	td_drain_scheduler_done(&executor->scheduler);
	td_timer_free(executor->timer);
	free(executor);
	return NULL;
}

void td_executor_set_destinations(struct td_executor *executor, const struct td_node *nodes,
				  size_t count)
{
	td_drain_scheduler_set_destinations(&executor->scheduler, nodes, count, executor->capture);
}

bool td_executor_is_done(const struct td_executor *executor)
{
	return td_drain_scheduler_is_done(&executor->scheduler);
}
