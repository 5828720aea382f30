/* Sends all Kubernetes Events of a process. Each Event is sent at once. A failed request is
 * retried, so that a brief error loses no Event, but only for a minute, so that no old Event
 * arrives after an outage. */
#ifndef TD_API_EVENT_SENDER_H
#define TD_API_EVENT_SENDER_H

#include "kube/client.h"

/* With this many Events unsent, a new Event displaces the oldest that never had a waiter. */
#define TD_EVENTS_PENDING_MAX 32
/* A waiter waits at most this long. The retries go on after that. */
#define TD_EVENT_WAIT_MS 3000

struct td_event_sender;

/* Lets a caller wait for an urgent Event. To initialize the struct, set the first two members. */
struct td_event_waiter {
	/* Runs from the event loop when the wait has ended. */
	void (*done)(void *userdata);
	void *userdata;
	bool is_waiting;
};

/* The sender lives as long as its process. */
struct td_event_sender *td_event_sender_new(struct td_loop *loop, struct td_kube_client *kube);

/* Takes ownership of `event`. `waiter` may be NULL. An Event with a waiter is retried first. */
void td_event_sender_send(struct td_event_sender *sender, json_t *event,
			  struct td_event_waiter *waiter);

/* Ends the wait without the callback. The Event is still sent. */
void td_event_sender_cancel_wait(struct td_event_sender *sender, struct td_event_waiter *waiter);

/* True if any Event is not stored yet. */
bool td_event_sender_is_busy(const struct td_event_sender *sender);

#endif
