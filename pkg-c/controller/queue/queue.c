/* Runs the controller's reconciles from a timer, and limits the rate of their API requests with a
 * token bucket. */
#include "controller/queue/queue.h"

#include "base/json.h"
#include "kube/status.h"

#include <assert.h>

#define TOKEN_MS INT64_C(500)
#define BUCKET_TOKENS 60
/* Each API request takes a token. When none is left, reconciles pause until there are this many.
 * That must be enough to send all prechecks in one burst, because an eviction needs their results
 * to be fresh. */
#define RESUME_TOKENS 20
#define ITEM_MAX (4u << 20)

static void on_timer(void *userdata)
{
	struct td_queue *queue = userdata;
	struct td_clock clock = td_loop_clock(queue->context->loop);

	if (td_clock_reached_or_wake(&clock, queue->resume_ms))
		queue->reconcile(&clock, queue->userdata);
	else if (queue->observe)
		queue->observe(&clock, queue->userdata);
	td_timer_arm_for(queue->timer, &clock);
}

void td_queue_init(struct td_queue *queue, const struct td_context *context,
		   void (*reconcile)(struct td_clock *clock, void *userdata), void *userdata)
{
	*queue = (struct td_queue){
		.context = context,
		.timer = td_timer_new(context->loop, on_timer, queue),
		.reconcile = reconcile,
		.userdata = userdata,
		.full_ms = TD_NEVER_MS,
		.resume_ms = TD_NEVER_MS,
		.success_ms = TD_NEVER_MS,
	};
}

void td_queue_add(struct td_queue *queue)
{
	td_timer_arm(queue->timer, 0);
}

/* ---- the rate limit ---- */

/* Returns the time at which the token bucket has this many tokens. */
static int64_t refilled_ms(const struct td_queue *queue, int tokens)
{
	return queue->full_ms - (BUCKET_TOKENS - tokens) * TOKEN_MS;
}

static void take_token(struct td_queue *queue)
{
	int64_t now_ms = td_loop_now_ms(queue->context->loop);

	if (queue->full_ms < now_ms)
		queue->full_ms = now_ms;
	queue->full_ms += TOKEN_MS;
	if (refilled_ms(queue, 1) > now_ms)
		queue->resume_ms = refilled_ms(queue, RESUME_TOKENS);
}

bool td_queue_has_spare_or_wake(const struct td_queue *queue, struct td_clock *clock)
{
	return td_clock_reached_or_wake(clock, refilled_ms(queue, BUCKET_TOKENS / 2));
}

/* ---- requests ---- */

static enum td_error_code on_item_text(const char *text, size_t len, void *userdata)
{
	struct td_queue_call *call = userdata;
	struct td_error err;
	json_t *item = td_kube_parse(text, len, &err);

	if (!item)
		return err.code;
	call->on_item(item, call->userdata);
	json_decref(item);
	return TD_OK;
}

static bool on_data(const char *bytes, size_t len, void *userdata)
{
	struct td_queue_call *call = userdata;

	return td_framer_feed(&call->framer, bytes, len, on_item_text, call) == TD_OK;
}

/* Sets *err if the body of a streamed LIST ended early, or was no list. Without this check, a
 * truncated body would look like a list with fewer items. */
static void check_list_end(const struct td_framer *framer, struct td_error *err)
{
	json_t *list = td_kube_parse(td_buf_str(&framer->rest), framer->rest.len, err);
	const json_t *items = json_object_get(list, "items");
	bool has_no_other_items =
		json_is_null(items) || (json_is_array(items) && json_array_size(items) == 0);

	if (list && !has_no_other_items)
		(void)td_error_set(err, TD_ERR_PROTOCOL,
				   "the API server's response is not a valid list");
	json_decref(list);
}

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_queue_call *call = userdata;
	struct td_error result = *err;

	if (call->on_item && result.code == TD_OK)
		check_list_end(&call->framer, &result);
	if (result.code == TD_OK)
		call->queue->success_ms = td_loop_now_ms(call->queue->context->loop);
	call->call = NULL;
	td_framer_done(&call->framer);
	call->done(object, &result, call->userdata);
	td_queue_add(call->queue);
}

void td_queue_list(struct td_queue *queue, struct td_queue_call *call,
		   const struct td_kube_request *request, td_queue_item_fn on_item,
		   td_kube_done_fn done, void *userdata)
{
	struct td_kube_request sent = *request;

	assert(!td_queue_is_busy(call));
	*call = (struct td_queue_call){
		.queue = queue, .done = done, .on_item = on_item, .userdata = userdata};
	if (on_item) {
		td_framer_init(&call->framer, TD_FRAMER_ITEMS, ITEM_MAX);
		sent.on_data = on_data;
	}
	take_token(queue);
	call->call = td_kube_start(queue->context->kube, &sent, on_response, call);
}

void td_queue_send(struct td_queue *queue, struct td_queue_call *call,
		   const struct td_kube_request *request, td_kube_done_fn done, void *userdata)
{
	td_queue_list(queue, call, request, NULL, done, userdata);
}

bool td_queue_is_busy(const struct td_queue_call *call)
{
	return call->call != NULL;
}

void td_queue_cancel(struct td_queue_call *call)
{
	call->call = td_kube_cancel(call->call);
	td_framer_done(&call->framer);
}
