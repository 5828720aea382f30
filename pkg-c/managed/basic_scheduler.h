/* The basic scheduler finds absent work: running changefeeds that have no maintainer, as after an
 * interrupted drain. It does no I/O. */
#ifndef TD_MANAGED_BASIC_SCHEDULER_H
#define TD_MANAGED_BASIC_SCHEDULER_H

#include "base/text.h"

/* Initialize it with {0}. Both lists have changefeed names, and are sorted. */
struct td_basic_scheduler {
	/* The changefeeds that had no maintainer in the last check. */
	struct td_strv missing;
	/* Those of them that had none in the check before, either. Only these get a new maintainer,
	 * because a maintainer vanishes briefly while it moves. */
	struct td_strv absent;
};

/* Checks which of the `running` changefeeds are not `maintained`. Both lists are sorted. */
void td_basic_scheduler_check(struct td_basic_scheduler *scheduler, const struct td_strv *running,
			      const struct td_strv *maintained);

/* Forgets all checks. The scheduler can be used again. */
void td_basic_scheduler_done(struct td_basic_scheduler *scheduler);

#endif
