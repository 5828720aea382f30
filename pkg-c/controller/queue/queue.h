/* The controller's work queue. It schedules reconciles, and sends all requests to the API server
 * except the watches and the Events.
 *
 * A token bucket limits the requests to two a second, after an initial burst. Each request takes a
 * token. Requests are sent only during a reconcile, and an empty bucket postpones the next
 * reconcile. */
#ifndef TD_CONTROLLER_QUEUE_H
#define TD_CONTROLLER_QUEUE_H

#include "api/context.h"
#include "base/clock.h"
#include "kube/framer.h"

struct td_queue {
	const struct td_context *context;
	struct td_timer *timer;
	void (*reconcile)(struct td_clock *clock, void *userdata);
	/* If set, it is called in place of `reconcile` while the rate limit postpones that. It must
	 * send no request. */
	void (*observe)(struct td_clock *clock, void *userdata);
	void *userdata;
	/* The time at which the rate limiter's token bucket will be full again. Each request adds
	 * one refill interval. A time in the past means that the bucket is full. */
	int64_t full_ms;
	/* After the rate limit has been reached, no reconcile runs before this time. */
	int64_t resume_ms;
	/* When a request last succeeded. */
	int64_t success_ms;
};

typedef void (*td_queue_item_fn)(json_t *item, void *userdata);

/* The state of one request in flight. Starts zeroed. */
struct td_queue_call {
	struct td_queue *queue;
	struct td_kube_call *call;
	td_kube_done_fn done;
	td_queue_item_fn on_item;
	void *userdata;
	struct td_framer framer;
};

/* Initializes the queue. The queue calls `reconcile` after td_queue_add() and after each response.
 * The callback can also ask for its next call by setting clock->wake_ms. */
void td_queue_init(struct td_queue *queue, const struct td_context *context,
		   void (*reconcile)(struct td_clock *clock, void *userdata), void *userdata);

/* Asks for a reconcile as soon as the rate limit allows it. */
void td_queue_add(struct td_queue *queue);

/* True if the rate limit's token bucket is at least half full. Otherwise schedules a reconcile for
 * when it will be. Requests that can wait are sent only if this is true. */
bool td_queue_has_spare_or_wake(const struct td_queue *queue, struct td_clock *clock);

/* Sends a request like td_kube_start(), and counts it against the rate limit. `call` must have no
 * request in flight. */
void td_queue_send(struct td_queue *queue, struct td_queue_call *call,
		   const struct td_kube_request *request, td_kube_done_fn done, void *userdata);

/* Sends a LIST and passes its items to on_item, with one item in memory at a time. The callback
 * `done` gets no object. If `done` gets an error, on_item may have seen only a part of the list. */
void td_queue_list(struct td_queue *queue, struct td_queue_call *call,
		   const struct td_kube_request *request, td_queue_item_fn on_item,
		   td_kube_done_fn done, void *userdata);

bool td_queue_is_busy(const struct td_queue_call *call);

/* Cancels the request, if any is in flight. Its callback is not called. */
void td_queue_cancel(struct td_queue_call *call);

#endif
