/* Every way in which a drain ends without a proof that its capture is empty. */
#ifndef TD_CORE_ENDINGS_H
#define TD_CORE_ENDINGS_H

#include "core/core_state.h"

/* Ends the drain if a cause applies, and stores that cause. Otherwise schedules the requests that
 * the tests of the causes need. */
void td_endings_run(struct td_core *core);

/* Returns the name that the log uses, such as "no_destination". */
const char *td_ending_name(enum td_ending ending);

/* Returns the state to which a cause leads. */
enum td_core_state td_ending_result(enum td_ending ending);

/* Keeps polling a terminating pod after its drain has ended. If the capture was not in the TiCDC
 * cluster and joins later, this restarts the drain. */
void td_endings_watch_pod(struct td_core *core);

/* In any state: reads the status of a process whose preStop hook is absent. A response just after
 * the hook has left shows that TiCDC has not crashed. While TiCDC responds, a hook may still come.
 */
void td_endings_watch_process(struct td_core *core);

#endif
