/* The probe needs no timer, because a drain that moves work
 * reads the capture's metrics every second. */
#include "drain/standstill_probe.h"

/* TiCDC pauses for up to 5 s between two batches of moves. */
#define PAUSE_MS 10000
/* The periods of the lists: for a message, and for the release of a pod. */
#define LIST_PERIOD_MS 10000
#define URGENT_PERIOD_MS 3000

void td_standstill_probe_done(struct td_standstill_probe *probe)
{
	td_stall_watch_done(&probe->watch);
}

/* True if stalled work could end this drain. The lists then begin early, because only a long watch
 * tells a stalled changefeed from a changefeed that lags. */
static bool decides_release(const struct td_core *core, int64_t now_ms)
{
	return core->desired.pod_terminating && core->state == TD_STATE_MOVING &&
	       now_ms - core->entered_ms >= URGENT_PERIOD_MS;
}

void td_standstill_probe_observe(struct td_standstill_probe *probe, const struct td_core *core,
				 const struct td_capture_load *load)
{
	struct td_standstill *result = &probe->result;
	int64_t now_ms = td_loop_now_ms(probe->poll->context->loop);
	int64_t to_wall_ms = td_loop_wall_ms(probe->poll->context->loop) - now_ms;
	bool stands_still = td_core_standstill_ms(core) >= PAUSE_MS;
	const struct td_checkpoints *checkpoints = NULL;

	if (decides_release(core, now_ms))
		checkpoints = td_checkpoint_poll_watch(probe->poll, URGENT_PERIOD_MS);
	else if (stands_still)
		checkpoints = td_checkpoint_poll_watch(probe->poll, LIST_PERIOD_MS);
	else
		td_checkpoint_poll_done(probe->poll);

	if (!stands_still)
		result->since_wall_ms = 0;
	else if (!result->since_wall_ms)
		/* Convert the time only once. Rounding would otherwise change the message. */
		result->since_wall_ms = core->work_left_ms + to_wall_ms;
	td_standstill_assess(result, &probe->watch, load, checkpoints,
			     core->desired.since_ms + to_wall_ms, now_ms);
}
