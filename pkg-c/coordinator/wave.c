/* Decides when a wave begins and ends. Each TiCDC process gets at most one. */
#include "coordinator/wave.h"

#include "coordinator/polling.h"
#include "coordinator/timing.h"

/* These times apply in the state Moving. */

/* A wave looks at least this long for tables that are left. A maintainer that has closed refuses
 * moves, and the new maintainer lists only some tables while it starts. */
#define WAVE_MIN_MS (10 * SECOND)
/* After that time, a wave ends once TiCDC has accepted no move for this long. */
#define WAVE_QUIET_MS (2 * SECOND)
/* A wave ends after this time in any case. */
#define WAVE_MAX_MS (60 * SECOND)

static_assert(POLL_MEDIUM_MS < WAVE_QUIET_MS, "several passes find nothing before a wave ends");
static_assert(WAVE_MIN_MS < WAVE_MAX_MS, "a large wave has time for its requests");

bool td_wave_has_begun(const struct td_core *core)
{
	return core->wave.begun_ms || core->wave.is_over;
}

bool td_wave_is_due(const struct td_core *core)
{
	const struct td_wave *wave = &core->wave;

	if (core->family != TD_FAMILY_NATIVE || !wave->has_tables || wave->is_over)
		return false;
	/* A maintainer forgets the requested moves when it leaves. */
	return wave->begun_ms || (!core->counts.maintainers && !td_core_waits_for_slot(core));
}

static bool is_spent(struct td_core *core)
{
	int64_t begun_ms = core->wave.begun_ms;

	if (!core->wave.has_tables || td_elapsed(core, begun_ms, WAVE_MAX_MS))
		return true;
	if (core->polls[TD_REQUEST_MOVE].in_flight || !td_elapsed(core, begun_ms, WAVE_MIN_MS))
		return false;
	return td_elapsed(core, core->moved_ms, WAVE_QUIET_MS);
}

void td_wave_check_end(struct td_core *core)
{
	if (core->wave.begun_ms && is_spent(core))
		core->wave.is_over = true;
}

void td_wave_schedule(struct td_core *core)
{
	if (!core->wave.begun_ms)
		core->wave.begun_ms = core->clock.now_ms;
	td_poll_every(core, TD_REQUEST_MOVE, POLL_MEDIUM_MS);
}
