/* A retry uses the same Event name, so the API server never stores an Event twice. All Events share
 * one backoff, so the rate of the retries does not grow with their number. */
#include "api/event_sender.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/memory.h"

#define KEPT_MS 60000
#define FIRST_BACKOFF_MS 500
#define MAX_BACKOFF_MS 15000

struct pending_event {
	struct td_event_sender *sender;
	/* NULL if this slot is free. */
	json_t *body;
	int64_t created_ms;
	unsigned attempts;
	bool is_urgent;
	struct td_kube_call *call;
};

struct td_event_sender {
	struct td_loop *loop;
	struct td_kube_client *kube;
	struct td_timer *timer;
	struct pending_event events[TD_EVENTS_PENDING_MAX];
	/* The number of retries since the backoff began, and the earliest time for the next. */
	unsigned retries;
	int64_t retry_ms;
};

static void log_failure(const char *error)
{
	td_log(TD_LOG_WARN, "event_not_written", "error", error, "message",
	       "a Kubernetes Event could not be written, so kubectl describe may not show it. "
	       "Drains are not affected. If this repeats, run kubectl ticdc-drain check",
	       NULL);
}

static void drop(struct pending_event *event)
{
	(void)td_kube_cancel(event->call);
	json_decref(event->body);
	*event = (struct pending_event){0};
}

static void back_off(struct td_event_sender *sender, unsigned retries)
{
	int64_t wait_ms = td_backoff_ms(retries + 1, FIRST_BACKOFF_MS, MAX_BACKOFF_MS);

	sender->retries = retries;
	sender->retry_ms = td_loop_now_ms(sender->loop) + wait_ms;
}

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	struct pending_event *event = userdata;
	struct td_event_sender *sender = event->sender;
	bool is_stored = err->code == TD_OK || err->http_status == 409;

	(void)object;
	event->call = NULL;
	td_timer_arm(sender->timer, 0);
	if (is_stored) {
		back_off(sender, 0);
		drop(event);
	} else if (event->attempts == 1) {
		log_failure(err->text);
	}
}

static void attempt(struct pending_event *event)
{
	static const struct td_kube_resource events = {"", "v1", "events"};
	const struct td_kube_request request = {
		.verb = TD_KUBE_CREATE, .resource = &events, .body = json_incref(event->body)};

	event->attempts++;
	event->call = td_kube_start(event->sender->kube, &request, on_response, event);
}

/* Events take turns, so an Event that is always refused does not block the others. */
static bool is_retried_before(const struct pending_event *a, const struct pending_event *b)
{
	return a->is_urgent != b->is_urgent ? a->is_urgent : a->attempts < b->attempts;
}

static void retry_next(struct td_event_sender *sender, struct td_clock *clock)
{
	struct pending_event *next = NULL;

	for (size_t i = 0; i < TD_EVENTS_PENDING_MAX; i++) {
		struct pending_event *event = &sender->events[i];
		bool has_failed = event->body && !event->call;

		if (has_failed && (!next || is_retried_before(event, next)))
			next = event;
	}
	if (!next || !td_clock_reached_or_wake(clock, sender->retry_ms))
		return;
	attempt(next);
	back_off(sender, sender->retries + 1);
}

static void reconcile(void *userdata)
{
	struct td_event_sender *sender = userdata;
	struct td_clock clock = td_loop_clock(sender->loop);

	for (size_t i = 0; i < TD_EVENTS_PENDING_MAX; i++) {
		struct pending_event *event = &sender->events[i];

		if (event->body && td_clock_reached_or_wake(&clock, event->created_ms + KEPT_MS))
			drop(event);
	}
	retry_next(sender, &clock);
	td_timer_arm_for(sender->timer, &clock);
}

/* Returns a free slot, for which it may drop an Event. Returns NULL if all Events are urgent. */
static struct pending_event *take_slot(struct td_event_sender *sender)
{
	struct pending_event *oldest = NULL;

	for (size_t i = 0; i < TD_EVENTS_PENDING_MAX; i++) {
		struct pending_event *event = &sender->events[i];

		if (!event->body)
			return event;
		if (!event->is_urgent && (!oldest || event->created_ms < oldest->created_ms))
			oldest = event;
	}
	log_failure("too many Events are waiting for the API server");
	if (oldest)
		drop(oldest);
	return oldest;
}

void td_event_sender_send(struct td_event_sender *sender, json_t *event, bool is_urgent)
{
	struct pending_event *slot = take_slot(sender);

	if (!slot) {
		json_decref(event);
		return;
	}
	if (is_urgent || !td_event_sender_is_busy(sender))
		back_off(sender, 0);
	*slot = (struct pending_event){.sender = sender,
				       .body = event,
				       .created_ms = td_loop_now_ms(sender->loop),
				       .is_urgent = is_urgent};
	attempt(slot);
	td_timer_arm(sender->timer, 0);
}

bool td_event_sender_is_busy(const struct td_event_sender *sender)
{
	for (size_t i = 0; i < TD_EVENTS_PENDING_MAX; i++)
		if (sender->events[i].body)
			return true;
	return false;
}

bool td_event_sender_is_under_way(const struct td_event_sender *sender)
{
	int64_t now_ms = td_loop_now_ms(sender->loop);

	for (size_t i = 0; i < TD_EVENTS_PENDING_MAX; i++) {
		const struct pending_event *event = &sender->events[i];
		bool is_young = event->body && now_ms - event->created_ms < TD_EVENT_WAIT_MS;

		if (event->call || is_young)
			return true;
	}
	return false;
}

struct td_event_sender *td_event_sender_new(struct td_loop *loop, struct td_kube_client *kube)
{
	struct td_event_sender *sender = td_alloc(sizeof(*sender));

	sender->loop = loop;
	sender->kube = kube;
	sender->timer = td_timer_new(loop, reconcile, sender);
	return sender;
}
