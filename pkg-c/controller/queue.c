/* See queue.h. */
#include "controller/queue.h"

static void on_done(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_errand *errand = userdata;

	errand->call = NULL;
	errand->done(object, err, errand->userdata);
	td_errand_look_at(errand, 0);
}

void td_errand_send(struct td_errand *errand, const struct td_kube_request *request, td_kube_done_fn done, void *userdata)
{
	errand->done = done;
	errand->userdata = userdata;
	errand->call = td_kube_start(errand->context->kube, request, on_done, errand);
}

void td_errand_look_at(struct td_errand *errand, int64_t at_ms)
{
	if (at_ms >= errand->look_ms)
		return;
	errand->look_ms = at_ms;
	td_timer_arm(errand->timer, at_ms - td_loop_now_ms(errand->context->loop));
}

bool td_errand_is_past(struct td_errand *errand, int64_t at_ms)
{
	if (td_loop_now_ms(errand->context->loop) >= at_ms)
		return true;
	td_errand_look_at(errand, at_ms);
	return false;
}
