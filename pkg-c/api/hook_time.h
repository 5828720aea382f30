/* Tells whether a pod's stop would leave its hook the time for the automatic pause. The controller
 * decides by that, and the sidecar foretells the decision by the same test. */
#ifndef TD_API_HOOK_TIME_H
#define TD_API_HOOK_TIME_H

#include "api/pod.h"
#include "settings/config.h"

static inline bool td_hook_has_time_to_pause(const struct td_pod *pod,
					     const struct td_config *config)
{
	/* A quarter of this is TiCDC's reserve. The rest covers the first lists, the wait for the
	 * sinks, the pause with its notice, and its closing. */
	constexpr int64_t needed_ms = 30000;
	const struct td_limit limit = td_config_drain_limit(config);

	if (limit.is_set && limit.value * 1000 < needed_ms)
		return false;
	return pod->grace_ms >= needed_ms;
}

#endif
