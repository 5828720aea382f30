/* Implements move_race.h. */
#include "core/move_race.h"

#include "core/facts.h"
#include "core/polling.h"
#include "core/timing.h"

bool td_move_race_allows(const struct td_core *core)
{
	/* An older capture may have joined while the drain waited for its turn. */
	return core->peers.have_move_fix && td_core_is_fresh(core, TD_REQUEST_CAPTURES);
}

void td_move_race_watch(struct td_core *core)
{
	/* A capture without a version has usually just exited, and is soon unlisted. */
	int64_t interval_ms = core->peers.racy_version[0] ? COORDINATOR_POLL_MS : RETRY_MS;

	if (!td_move_race_allows(core))
		td_poll_now_and_every(core, TD_REQUEST_CAPTURES, interval_ms);
}

void td_move_race_carry_over(const struct td_core *core, struct td_peers *peers)
{
	if (peers->coordinator[0] || !core->peers.has_unsafe_drain)
		return;
	peers->has_unsafe_drain = true;
	peers->have_move_fix = core->peers.have_move_fix;
}

bool td_move_race_forbids_drain(const struct td_core *core)
{
	bool is_unsafe = core->status.has_unsafe_drain || core->peers.has_unsafe_drain;

	return is_unsafe && td_core_can_lose_rows(core) && core->family != TD_FAMILY_MANAGED;
}

bool td_core_gets_hand_off(const struct td_core *core)
{
	return core->is_drain_forgone && core->peers.have_move_fix;
}
