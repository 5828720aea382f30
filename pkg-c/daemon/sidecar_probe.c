/* See sidecar_probe.h. */
#include "daemon/sidecar_probe.h"

#include "base/memory.h"
#include "api/pod.h"

#include <errno.h>
#include <stdlib.h>

#define EVERY_MS 3000

struct td_pulse {
	const struct td_context *context;
	char address[TD_ADDRESS_MAX];
	struct td_timer *timer;
	struct td_ticdc_call *call;
	bool is_lost;
	void (*changed)(void *userdata);
	void *userdata;
};

/* A sidecar is no TiCDC, and says so: that is an answer. */
static void on_answer(const struct td_answer *answer, const struct td_error *err, void *userdata)
{
	struct td_pulse *pulse = userdata;
	bool was_lost = pulse->is_lost;

	(void)answer;
	pulse->call = NULL;
	pulse->is_lost = err->sys_errno == ECONNREFUSED;
	td_timer_arm(pulse->timer, EVERY_MS);
	if (pulse->is_lost != was_lost)
		pulse->changed(pulse->userdata);
}

static void feel(void *userdata)
{
	struct td_pulse *pulse = userdata;
	const struct td_ticdc_peer peer = {.name = pulse->address};

	pulse->call = td_ticdc_get_status(pulse->context->ticdc, &peer, on_answer, pulse);
}

struct td_pulse *td_pulse_new(const struct td_context *context, const char *ip, void (*changed)(void *userdata),
			      void *userdata)
{
	struct td_pulse *pulse = td_alloc(sizeof(*pulse));

	*pulse = (struct td_pulse){.context = context, .changed = changed, .userdata = userdata};
	td_pod_address(ip, context->config->listen, pulse->address);
	pulse->timer = td_timer_new(context->loop, feel, pulse);
	td_timer_arm(pulse->timer, EVERY_MS);
	return pulse;
}

struct td_pulse *td_pulse_free(struct td_pulse *pulse)
{
	if (!pulse)
		return NULL;
	td_ticdc_cancel(pulse->call);
	td_timer_free(pulse->timer);
	free(pulse);
	return NULL;
}

bool td_pulse_is_lost(const struct td_pulse *pulse)
{
	return pulse && pulse->is_lost;
}
