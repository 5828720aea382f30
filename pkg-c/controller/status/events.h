/* Sends the controller's Kubernetes Events, within its rate limit. A failed request is retried, so
 * that a brief error loses no Event. An Event is dropped after a minute, so that no old Event
 * arrives after an outage. */
#ifndef TD_CONTROLLER_EVENTS_H
#define TD_CONTROLLER_EVENTS_H

#include "controller/queue/queue.h"

#define TD_EVENTS_PENDING_MAX 8

/* The Events that wait to be sent. To initialize the struct, set queue and zero the other
 * members. */
struct td_event_recorder {
	struct td_queue *queue;
	/* The Events that are not stored yet, the oldest first. */
	struct {
		json_t *body;
		int64_t expires_ms;
	} pending[TD_EVENTS_PENDING_MAX];
	size_t count;
	struct td_queue_call call;
	unsigned failures;
	int64_t retry_ms;
};

/* Queues an Event about subject, or about the controller's own pod if subject is NULL. The Event is
 * dropped if too many are pending. */
void td_events_record(struct td_event_recorder *recorder, const struct td_object_reference *subject,
		      const char *type, const char *reason, const char *message);

/* Queues a Warning Event that the API server stores only once for the subject and the reason. */
void td_events_warn_once(struct td_event_recorder *recorder,
			 const struct td_object_reference *subject, const char *reason,
			 const char *message);

/* Sends the next pending Event, if it is due. */
void td_events_flush(struct td_event_recorder *recorder, struct td_clock *clock);

#endif
