/* Says why a pod gets no drain (core/way.h). A dry run, the controller's forecast and a report all
 * take their words from the one table in way_text.c. */
#ifndef TD_MESSAGES_WAY_TEXT_H
#define TD_MESSAGES_WAY_TEXT_H

#include "core/core_state.h"

#define TD_WAY_TEXT_MAX 512

/* Writes a clause such as "changefeed default/orders has a storage sink, whose tables cannot move
 * safely", and returns `into`. The core's way must not be a drain. */
const char *td_way_format_cause(const struct td_core *core, char into[TD_WAY_TEXT_MAX]);

/* Returns what the user can do about the core's cause, or where to read on, as a sentence without
 * its full stop. The core's way must not be a drain. */
const char *td_way_advice(const struct td_core *core);

/* Returns the reason of the condition PlainStop, such as "StorageSink". Returns NULL if the way is
 * no plain stop, or if a silent capture or a refused login only looks like its cause. */
const char *td_way_plain_stop_reason(const struct td_core *core);

/* Returns the cause that such a reason names. Any other text, and NULL, give TD_WAY_CAUSE_NONE. */
enum td_way_cause td_way_cause_of_reason(const char *reason);

/* True if the way is a plain stop that a dry run would have announced, so that it is no fault. */
bool td_way_is_expected_plain_stop(const struct td_core *core);

#endif
