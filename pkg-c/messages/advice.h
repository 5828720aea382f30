/* What to tell the user about a failed request to TiCDC. Reports, Events and conditions all take
 * their words from here, so one cause has one cure wherever it is shown. */
#ifndef TD_MESSAGES_ADVICE_H
#define TD_MESSAGES_ADVICE_H

#include "base/error.h"

/* The advice for a TiCDC that cannot be drained. An upgrade cures only the older of those. */
#define TD_SEE_VERSIONS "See docs/evaluate.md#versions"
/* Follows "cannot be drained" if that version of TiCDC has a drain (core/move_race.h). */
#define TD_UNSAFE_DRAIN " without a risk to the rows of new tables"
/* What a version with a hand-off gets instead. */
#define TD_HAND_OFF_EFFECT "its tables move to other pods, and its maintainers fail over"

struct td_advice {
	/* What is wrong, as a clause that can begin a message. It has no full stop. */
	const char *fact;
	/* What to do, as a sentence without its full stop. */
	const char *cure;
	/* True if the cause proves that the settings and Secrets cannot work until a person acts.
	 * Silence or a closed port proves nothing: TiCDC may be starting. */
	bool blames_settings;
};

/* Returns the advice for a cause, never NULL. `has_seen_ticdc` is true if TiCDC has ever given a
 * valid status at this address. If it has not, an unspecific failure may mean a wrong port. */
const struct td_advice *td_advice_for(enum td_error_cause cause, bool has_seen_ticdc);

#endif
