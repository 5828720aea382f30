/* Lists the changefeeds during a standstill. It needs no timer, because a drain that moves work
 * reads the capture's metrics every second. */
#include "drain/standstill_probe.h"

/* TiCDC pauses for up to 5 s between two batches of moves. */
#define PAUSE_MS 10000
#define LIST_PERIOD_MS 10000

void td_standstill_probe_done(struct td_standstill_probe *probe)
{
	td_ticdc_cancel(probe->call);
	td_checkpoints_done(&probe->checkpoints);
	*probe = (struct td_standstill_probe){.context = probe->context};
}

static void on_changefeeds(const struct td_changefeed *changefeeds, size_t count,
			   const struct td_error *err, void *userdata)
{
	struct td_standstill_probe *probe = userdata;

	probe->call = NULL;
	if (err->code == TD_OK)
		td_checkpoints_add_list(&probe->checkpoints, changefeeds, count, probe->sent_ms,
					probe->sent_wall_ms);
	else
		td_checkpoints_done(&probe->checkpoints);
}

void td_standstill_probe_observe(struct td_standstill_probe *probe, const struct td_core *core,
				 const struct td_capture_load *load)
{
	const struct td_context *context = probe->context;
	int64_t now_ms = td_loop_now_ms(context->loop);
	int64_t wall_ms = td_loop_wall_ms(context->loop);
	int64_t to_wall_ms = wall_ms - now_ms;

	if (td_core_standstill_ms(core) < PAUSE_MS) {
		td_standstill_probe_done(probe);
		return;
	}
	/* Convert the time only once. Rounding would otherwise change the report's message. */
	if (!probe->result.since_wall_ms)
		probe->result.since_wall_ms = core->work_left_ms + to_wall_ms;
	td_standstill_assess(&probe->result, load, &probe->checkpoints,
			     core->desired.since_ms + to_wall_ms);
	if (probe->call || (probe->sent_ms && now_ms - probe->sent_ms < LIST_PERIOD_MS))
		return;
	probe->sent_ms = now_ms;
	probe->sent_wall_ms = wall_ms;
	probe->call =
		td_ticdc_list_changefeeds(context->ticdc, &context->process, on_changefeeds, probe);
}
