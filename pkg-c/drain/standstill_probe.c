/* The probe needs no timer, because a drain that moves work
 * reads the capture's metrics every second. */
#include "drain/standstill_probe.h"

/* TiCDC pauses for up to 5 s between two batches of moves. */
#define PAUSE_MS 10000
/* The periods of the lists: for a message, and for the release of a pod. */
#define LIST_PERIOD_MS 10000
#define URGENT_PERIOD_MS 3000
/* If the lists fail for this long, TiCDC may be down, and gets a new chance to advance afterwards.
 */
#define OUTAGE_MS 10000

static void stop_listing(struct td_standstill_probe *probe)
{
	probe->call = td_ticdc_cancel(probe->call);
	probe->sent_ms = 0;
	td_checkpoints_done(&probe->checkpoints);
}

void td_standstill_probe_done(struct td_standstill_probe *probe)
{
	stop_listing(probe);
	td_stall_watch_done(&probe->watch);
}

static void on_changefeeds(const struct td_changefeed *changefeeds, size_t count,
			   const struct td_error *err, void *userdata)
{
	struct td_standstill_probe *probe = userdata;

	probe->call = NULL;
	if (err->code == TD_OK)
		td_checkpoints_add_list(&probe->checkpoints, changefeeds, count, probe->sent_ms,
					probe->sent_wall_ms);
	else if (probe->sent_ms - probe->checkpoints.listed_ms >= OUTAGE_MS)
		td_checkpoints_done(&probe->checkpoints);
}

/* True if stalled work could end this drain. The lists then begin early, because only a long watch
 * tells a stalled changefeed from a changefeed that lags. */
static bool decides_release(const struct td_core *core, int64_t now_ms)
{
	return core->desired.pod_terminating && core->state == TD_STATE_MOVING &&
	       now_ms - core->entered_ms >= URGENT_PERIOD_MS;
}

static void list_every(struct td_standstill_probe *probe, int64_t period_ms)
{
	const struct td_context *context = probe->context;
	int64_t now_ms = td_loop_now_ms(context->loop);

	if (probe->call || (probe->sent_ms && now_ms - probe->sent_ms < period_ms))
		return;
	probe->sent_ms = now_ms;
	probe->sent_wall_ms = td_loop_wall_ms(context->loop);
	probe->call =
		td_ticdc_list_changefeeds(context->ticdc, &context->process, on_changefeeds, probe);
}

void td_standstill_probe_observe(struct td_standstill_probe *probe, const struct td_core *core,
				 const struct td_capture_load *load)
{
	struct td_standstill *result = &probe->result;
	int64_t now_ms = td_loop_now_ms(probe->context->loop);
	int64_t to_wall_ms = td_loop_wall_ms(probe->context->loop) - now_ms;
	bool stands_still = td_core_standstill_ms(core) >= PAUSE_MS;

	if (decides_release(core, now_ms))
		list_every(probe, URGENT_PERIOD_MS);
	else if (stands_still)
		list_every(probe, LIST_PERIOD_MS);
	else
		stop_listing(probe);

	if (!stands_still)
		result->since_wall_ms = 0;
	else if (!result->since_wall_ms)
		/* Convert the time only once. Rounding would otherwise change the message. */
		result->since_wall_ms = core->work_left_ms + to_wall_ms;
	td_standstill_assess(result, &probe->watch, load, &probe->checkpoints,
			     core->desired.since_ms + to_wall_ms, now_ms);
}
