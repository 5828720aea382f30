/* Implements exit_timer.h. */
#include "api/exit_timer.h"

#include "base/clock.h"

int64_t td_exit_within_ms(const struct td_pod *pod, const struct td_config *config)
{
	int64_t reserve_ms = config->shutdown_reserve_seconds * 1000;

	/* Waiting hooks do not prove that SIGTERM follows, because a user may run them by hand. */
	if (!pod->deletion_deadline_wall_ms || !pod->is_grace_raised)
		return 0;
	return td_max_ms(td_max_ms(pod->former_grace_ms, reserve_ms), TD_KUBELET_MIN_GRACE_MS);
}
