/* Says why a pod gets no drain (core/way.h). A dry run and a report use the same words. */
#ifndef TD_MESSAGES_WAY_TEXT_H
#define TD_MESSAGES_WAY_TEXT_H

#include "core/core_state.h"

#define TD_WAY_TEXT_MAX 512

/* Writes a clause such as "changefeed default/orders has a storage sink, whose tables cannot move
 * safely", and returns `into`. The core's way must not be a drain. */
const char *td_way_format_cause(const struct td_core *core, char into[TD_WAY_TEXT_MAX]);

#endif
