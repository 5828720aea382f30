/* Implements wave_probe.h. It needs no timer, because each pass of a wave runs it. */
#include "drain/wave_probe.h"

#define PERIOD_MS 1000
/* A silent capture delays the next count by this time, if it has the maintainer of a wave. */
#define TIMEOUT_MS 10000

static void on_load(const struct td_capture_load *load, void *userdata)
{
	struct td_wave_probe *probe = userdata;

	td_wave_plan_count(probe->plan, load);
}

static void on_done(struct td_probed_capture *captures, size_t count,
		    const struct td_strv *maintained, const struct td_error *err, void *userdata)
{
	struct td_wave_probe *probe = userdata;

	(void)captures;
	(void)count;
	(void)maintained;
	(void)err;
	probe->reads = NULL;
}

void td_wave_probe_run(struct td_wave_probe *probe, const struct td_ticdc_endpoint *through,
		       const char *capture)
{
	const struct td_captures_probe_options options = {.ticdc = probe->context->ticdc,
							  .loop = probe->context->loop,
							  .through = through,
							  .except = capture,
							  .loads = true,
							  .observed = on_load,
							  .timeout_ms = TIMEOUT_MS};
	int64_t now_ms = td_loop_now_ms(options.loop);
	bool awaits_maintainer = probe->reads && td_wave_plan_awaits_count(probe->plan);
	bool is_too_soon = awaits_maintainer || now_ms - probe->begun_ms < PERIOD_MS;

	if (is_too_soon || !td_wave_plan_needs_count(probe->plan))
		return;
	td_wave_probe_cancel(probe);
	probe->begun_ms = now_ms;
	td_wave_plan_begin_count(probe->plan);
	probe->reads = td_captures_probe_start(&options, on_done, probe);
}

void td_wave_probe_cancel(struct td_wave_probe *probe)
{
	probe->reads = td_captures_probe_cancel(probe->reads);
}
