/* Chooses the changefeeds that get a wave (core/wave.h), and how many moves each may request
 * in a pass. It chooses from the capture's metrics, so a drain without a wave makes no request for
 * it. This module does no I/O.
 *
 * Each changefeed has its own wave, which begins when its maintainer has left the capture. The
 * waves share a limit on unfinished moves. Their requests do not wait for the moves, so a move
 * counts as unfinished until its maintainer's metrics say otherwise. */
#ifndef TD_MOVES_WAVE_PLAN_H
#define TD_MOVES_WAVE_PLAN_H

#include "base/text.h"
#include "core/types.h"
#include "settings/config.h"

/* The most unfinished moves of a pod's waves. Each is a table that does not replicate. A changefeed
 * with a redo log is exempt: all of its rows wait for the last move, so parts delay them more.
 * With 2,000 tables on a real TiKV, a limit of 200 doubled the drain's time. Without a limit, rows
 * were as late as without a drain. */
#define TD_WAVE_MOVES_MAX 500

/* Initialize it with {0}. */
struct td_wave_plan {
	/* The waves are sorted by their changefeeds. */
	struct td_changefeed_wave *waves;
	size_t count;
};

/* True if the settings give a wave to a changefeed with so many dispatchers on the capture. */
bool td_wave_is_allowed(const struct td_config *config, size_t dispatchers, bool has_redo);

/* Forgets all waves. The plan can then be used again. */
void td_wave_plan_done(struct td_wave_plan *plan);

/* Takes in the metrics of the drained capture. A wave that has begun goes on when its redo
 * dispatchers have left, or only a few tables remain. */
void td_wave_plan_observe(struct td_wave_plan *plan, const struct td_config *config,
			  const struct td_capture_load *load);

/* True if a wave may begin now, or goes on. */
bool td_wave_plan_has_tables(const struct td_wave_plan *plan);

/* Begins and ends waves, and divides the free moves. Adds the changefeeds that get any to `names`.
 * The requests of the last pass must have ended. */
void td_wave_plan_begin_pass(struct td_wave_plan *plan, int64_t now_ms, struct td_strv *names);

/* Returns how many moves the changefeed may request in this pass. */
size_t td_wave_plan_quota(const struct td_wave_plan *plan, const char *changefeed);

/* Records that TiCDC has accepted a move. */
void td_wave_plan_add_move(struct td_wave_plan *plan, const char *changefeed);

/* True if tables may have to wait for the limit. The caller then counts the unfinished moves: it
 * calls the second function, reads the other captures, and passes each result to the third. */
bool td_wave_plan_needs_count(const struct td_wave_plan *plan);
void td_wave_plan_begin_count(struct td_wave_plan *plan);
void td_wave_plan_count(struct td_wave_plan *plan, const struct td_capture_load *peer);

/* True if the count still lacks the metrics of a maintainer that had unfinished moves. */
bool td_wave_plan_awaits_count(const struct td_wave_plan *plan);

#endif
