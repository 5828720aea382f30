/* Chooses the changefeeds that get a wave (core/wave.h), and ends their waves. It goes by the
 * capture's metrics, so a drain without a wave makes no request for it. This module does no I/O.
 *
 * Each changefeed with a redo log has its own wave, which begins when its maintainer has left the
 * capture. All of its rows wait for the last move, so parts would only delay them more. */
#ifndef TD_MOVES_WAVE_PLAN_H
#define TD_MOVES_WAVE_PLAN_H

#include "health/known_changefeeds.h"
#include "settings/config.h"

/* True if the changefeed's tables on the capture may all leave at once. */
bool td_wave_is_allowed(const struct td_config *config,
			const struct td_known_changefeed *changefeed);

/* True if a wave may begin now, or goes on. A wave goes on when only a few tables remain. */
bool td_wave_plan_has_tables(const struct td_known_changefeeds *known,
			     const struct td_config *config);

/* Begins and ends waves, and adds the changefeeds whose wave goes on to `names`. */
void td_wave_plan_begin_pass(struct td_known_changefeeds *known, const struct td_config *config,
			     int64_t now_ms, struct td_strv *names);

/* Forgets all waves, so that each changefeed can get another. */
void td_wave_plan_forget(struct td_known_changefeeds *known);

#endif
