/* A short queue of Events. A retry uses the same Event name, so the API server never stores an
 * Event twice. */
#include "controller/status/events.h"

#include "base/log.h"
#include "controller/objects/cure.h"

#include <string.h>

#define KEPT_MS 60000

/* Takes ownership of `body`. */
static void enqueue(struct td_event_recorder *recorder, json_t *body)
{
	int64_t now_ms = td_loop_now_ms(recorder->queue->context->loop);

	if (recorder->count == TD_EVENTS_PENDING_MAX) {
		json_decref(body);
		return;
	}
	recorder->pending[recorder->count].body = body;
	recorder->pending[recorder->count].expires_ms = now_ms + KEPT_MS;
	recorder->count++;
}

void td_events_record(struct td_event_recorder *recorder, const struct td_object_reference *subject,
		      const char *type, const char *reason, const char *message)
{
	const struct td_context *context = recorder->queue->context;
	const struct td_object_reference own_pod = {"v1", "Pod", context->pod_name,
						    context->pod_uid};

	enqueue(recorder,
		td_event_new(context, subject ? subject : &own_pod, type, reason, message));
}

void td_events_warn_once(struct td_event_recorder *recorder,
			 const struct td_object_reference *subject, const char *reason,
			 const char *message)
{
	enqueue(recorder, td_event_new_once(recorder->queue->context, subject, reason, message));
}

static void drop_oldest(struct td_event_recorder *recorder)
{
	json_decref(recorder->pending[0].body);
	recorder->count--;
	memmove(&recorder->pending[0], &recorder->pending[1],
		recorder->count * sizeof(recorder->pending[0]));
}

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_event_recorder *recorder = userdata;

	(void)object;
	if (err->code == TD_OK || err->http_status == 409) {
		recorder->failures = 0;
		drop_oldest(recorder);
		return;
	}
	td_log(TD_LOG_WARN, "event_not_written", "error", err->text, "message",
	       "the controller could not record an Event, and retries for up to a "
	       "minute. " TD_CHECK_ROLE,
	       NULL);
	recorder->failures++;
	recorder->retry_ms = td_loop_now_ms(recorder->queue->context->loop) +
			     td_backoff_ms(recorder->failures, 1000, 15000);
}

void td_events_flush(struct td_event_recorder *recorder, struct td_clock *clock)
{
	struct td_kube_request request = {.verb = TD_KUBE_CREATE, .resource = &td_events};

	if (td_queue_is_busy(&recorder->call))
		return;
	while (recorder->count && clock->now_ms >= recorder->pending[0].expires_ms)
		drop_oldest(recorder);
	if (!recorder->count ||
	    (recorder->failures && !td_clock_reached_or_wake(clock, recorder->retry_ms)))
		return;
	request.body = json_incref(recorder->pending[0].body);
	td_queue_send(recorder->queue, &recorder->call, &request, on_response, recorder);
}
