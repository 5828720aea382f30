/* Sends all Kubernetes Events of a process. Each Event is sent at once. A failed request is
 * retried, so that a brief error loses no Event, but only for a minute, so that no old Event
 * arrives after an outage. */
#ifndef TD_API_EVENT_SENDER_H
#define TD_API_EVENT_SENDER_H

#include "kube/client.h"

/* With this many Events unsent, a new Event displaces the oldest that is not urgent. */
#define TD_EVENTS_PENDING_MAX 32
/* A process that ends waits for the retries of an Event until that is this old. */
constexpr int64_t TD_EVENT_WAIT_MS = 3000;

struct td_event_sender;

/* The sender lives as long as its process. */
struct td_event_sender *td_event_sender_new(struct td_loop *loop, struct td_kube_client *kube);

/* Takes ownership of `event`. An urgent Event is retried first. */
void td_event_sender_send(struct td_event_sender *sender, json_t *event, bool is_urgent);

/* True if any Event is not stored yet. */
bool td_event_sender_is_busy(const struct td_event_sender *sender);

/* True if the process should not end yet: an Event awaits its response, or has only just failed.
 * The API server drops a request whose client has gone. */
bool td_event_sender_is_under_way(const struct td_event_sender *sender);

#endif
