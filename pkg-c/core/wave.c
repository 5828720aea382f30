/* Decides whether a drain may make waves. Only one drain of each TiCDC process does. */
#include "core/wave.h"

#include "core/move_race.h"
#include "core/polling.h"
#include "core/timing.h"
#include "core/turn.h"

void td_wave_observe(struct td_core *core, const struct td_response *response)
{
	if (response->kind == TD_REQUEST_COUNTS)
		core->wave.has_tables = response->has_wave_tables;
	/* A wave must also end while the metrics cannot be read. */
	if (response->kind == TD_REQUEST_MOVE && !response->has_wave_tables)
		core->wave.has_tables = false;
}

void td_wave_forgo(struct td_core *core)
{
	core->wave.is_over = true;
}

bool td_wave_has_begun(const struct td_core *core)
{
	return core->wave.begun_ms || core->wave.is_over;
}

bool td_wave_is_due(const struct td_core *core)
{
	const struct td_wave *wave = &core->wave;

	if (core->family != TD_FAMILY_NATIVE || !wave->has_tables || wave->is_over)
		return false;
	return wave->begun_ms || !td_core_waits_for_slot(core);
}

bool td_wave_is_wanted(const struct td_core *core)
{
	return td_wave_is_due(core) && td_move_race_allows(core);
}

void td_wave_schedule(struct td_core *core)
{
	if (!core->wave.begun_ms)
		core->wave.begun_ms = core->clock.now_ms;
	td_poll_every(core, TD_REQUEST_MOVE, POLL_MEDIUM_MS);
}
