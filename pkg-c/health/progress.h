/* Decides whether the changefeeds still replicate during a rollout. The rollout waits for a recent
 * advance of each changefeed that replicated when it began. It does not wait for a changefeed that
 * stood still before, and a changefeed may lag as long as it advances. This module does no I/O. */
#ifndef TD_HEALTH_PROGRESS_H
#define TD_HEALTH_PROGRESS_H

#include "messages/message.h"
#include "health/known_changefeeds.h"

struct td_progress_input {
	/* When the rollout began. After a restart, the controller knows only this time. It then
	 * misses a changefeed that always lagged by more than TD_LAG_MS, and has stopped
	 * with a checkpoint that is that much older than the rollout. */
	int64_t start_wall_ms;
	/* When the drain of the last replaced pod began. A changefeed that was created or resumed
	 * during the rollout counts if it replicated at this time. */
	int64_t drain_wall_ms;
	/* The changefeed for whose stuck maintainer that pod was replaced, or NULL. It counts even
	 * if it had stopped before the drain. */
	const char *stuck_changefeed;
	/* The last change in any pod's readiness, normally the end of that replacement. Checkpoints
	 * may stand still until then. */
	int64_t ready_ms;
	/* Since when nothing else blocks the rollout, or INT64_MAX. Only a later advance
	 * counts: a new pod gets its first tables up to 20 s after its start, so the advances
	 * right after it has become Ready are those of the other pods. */
	int64_t unblocked_ms;
	int64_t now_ms;
};

struct td_progress {
	/* True if a recent advance has yet to be seen for some changefeed. */
	bool is_awaited;
	/* True if some changefeed has stood still for so long that the rollout is Stalled. */
	bool is_overdue;
	/* The changefeeds that stand still. */
	struct td_name_list still;
};

void td_progress_assess(const struct td_known_changefeeds *known,
			const struct td_progress_input *input, struct td_progress *ret);

/* What a stop waits for if no hook would pause the changefeeds that are behind. */
struct td_keeping_up {
	/* True if TiCDC has just shown that each running changefeed keeps up. */
	bool is_shown;
	/* The changefeeds that do not keep up, or that have not been seen to advance recently. */
	struct td_name_list behind;
};

/* Judges the last list, which must be current. limit_ms is that of td_lag_deserves_warning(). */
void td_progress_assess_lag(const struct td_known_changefeeds *known, int64_t limit_ms,
			    struct td_keeping_up *ret);

#endif
