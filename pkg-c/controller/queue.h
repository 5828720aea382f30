/* All requests of a rollout: one at a time, and after its answer everything is looked at anew. So nothing changes behind a decision's back. */
#ifndef TD_CONTROLLER_QUEUE_H
#define TD_CONTROLLER_QUEUE_H

#include "api/context.h"

#define TD_ERRAND_RETRY_MS 10000 /* after a failure */

struct td_errand {
	const struct td_context *context;
	struct td_timer *timer;	   /* the next look */
	int64_t look_ms;	   /* when that is; INT64_MAX: when something changes */
	struct td_kube_call *call; /* NULL: none is under way */
	td_kube_done_fn done;
	void *userdata;
};

/* As td_kube_start(). */
void td_errand_send(struct td_errand *errand, const struct td_kube_request *request, td_kube_done_fn done, void *userdata);

/* Look at that time, or earlier. */
void td_errand_look_at(struct td_errand *errand, int64_t at_ms);

/* The time is over; else it is looked at again then. */
bool td_errand_is_past(struct td_errand *errand, int64_t at_ms);

#endif
