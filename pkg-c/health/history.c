/* TiCDC's list has each changefeed's checkpoint. The capture's metrics only cover its own tables,
 * but they still show a table that the listed checkpoint has passed, and other keyspaces. */
#include "health/history.h"

#include "base/clock.h"
#include "core/risks.h"

/* A lag that has changed by at most this much counts as steady. */
#define STEADY_MS 5000

/* Returns the earlier of two times, of which 0 is none. */
static int64_t earlier(int64_t a_wall_ms, int64_t b_wall_ms)
{
	if (!a_wall_ms || !b_wall_ms)
		return td_max_ms(a_wall_ms, b_wall_ms);
	return td_min_ms(a_wall_ms, b_wall_ms);
}

/* True if the checkpoint shows a lag that the drain cannot have caused. A process that joins a
 * drain only knows when that was requested. A checkpoint in the future shows a wrong clock, which
 * can hide any lag. */
static bool shows_prior_lag(const struct td_drain_history *drain, struct td_sample sample)
{
	bool is_in_future = sample.checkpoint_wall_ms - sample.wall_ms > TD_LAG_MS;
	int64_t undrained_wall_ms = drain->has_begun ? drain->since_wall_ms : sample.wall_ms;

	return is_in_future || undrained_wall_ms - sample.checkpoint_wall_ms > TD_LAG_MS;
}

static void note_lag(struct td_changefeed_history *history, struct td_sample sample)
{
	if (sample.wall_ms - sample.checkpoint_wall_ms > TD_LAG_MS)
		history->lagged_ms = sample.now_ms;
}

/* A single advance that shortens the lag can be a jump past a hung table, so it proves nothing. */
static void observe_advance(struct td_prior_lag *prior, int64_t lag_ms)
{
	bool keeps_pace = lag_ms <= prior->lag_ms + STEADY_MS;
	bool may_be_jump = lag_ms < prior->lag_ms - STEADY_MS && !prior->has_advanced;

	prior->has_advanced = true;
	if (!keeps_pace || may_be_jump)
		return;
	prior->has_replicated = true;
	prior->lag_ms = lag_ms;
}

static void follow_prior_lag(struct td_changefeed_history *history,
			     const struct td_drain_history *drain, struct td_sample sample)
{
	struct td_prior_lag *prior = &history->prior;
	int64_t lag_ms = sample.wall_ms - sample.checkpoint_wall_ms;
	bool is_first = !history->last_wall_ms;
	bool is_early = is_first || !drain->has_begun;
	/* A checkpoint that keeps pace need not differ in each list. */
	bool is_steady = prior->has_replicated && lag_ms <= prior->lag_ms + STEADY_MS;
	int64_t lag_wall_ms = earlier(prior->checkpoint_wall_ms, sample.checkpoint_wall_ms);

	if (!is_first && sample.checkpoint_wall_ms > history->last_wall_ms)
		observe_advance(prior, lag_ms);
	else if (is_early && !is_steady && shows_prior_lag(drain, sample))
		*prior = (struct td_prior_lag){
			.exists = true, .lag_ms = lag_ms, .checkpoint_wall_ms = lag_wall_ms};
	history->last_wall_ms = sample.checkpoint_wall_ms;
}

/* Nothing has moved while the pod waited for TiKV, so a changefeed that has caught up since has
 * recovered. That ends its prior lag, and any later lag is a new one. */
static void note_recovery(struct td_changefeed_history *history,
			  const struct td_drain_history *drain, struct td_sample sample)
{
	if (!history->waited_ms || td_changefeed_seems_hung(history) || drain->has_begun)
		return;
	if (shows_prior_lag(drain, sample))
		return;
	history->recovered_ms = sample.now_ms;
	history->prior = (struct td_prior_lag){0};
}

static void note_catching_up(struct td_changefeed_history *history,
			     const struct td_drain_history *drain, struct td_sample sample)
{
	if (drain->has_begun || !history->prior.exists)
		return;
	if (shows_prior_lag(drain, sample))
		history->caught_up_ms = 0;
	else if (!history->caught_up_ms)
		history->caught_up_ms = sample.now_ms;
}

void td_history_add_comparison(struct td_changefeed_history *history, int64_t began_ms)
{
	int64_t caught_up_ms = history->caught_up_ms;

	if (!caught_up_ms || began_ms < caught_up_ms || history->hung_ms > caught_up_ms)
		return;
	history->recovered_ms = caught_up_ms;
	history->caught_up_ms = 0;
	history->hung_ms = 0;
	history->prior = (struct td_prior_lag){0};
}

void td_history_add_listed(struct td_changefeed_history *history,
			   const struct td_drain_history *drain, struct td_sample sample,
			   uint64_t tso)
{
	history->was_paused_first = false;
	note_lag(history, sample);
	follow_prior_lag(history, drain, sample);
	note_recovery(history, drain, sample);
	note_catching_up(history, drain, sample);
	if (!history->first_tso)
		history->first_tso = tso;
}

void td_history_add_unlisted(struct td_changefeed_history *history,
			     const struct td_drain_history *drain)
{
	if (!drain->has_begun)
		history->was_paused_first = history->last_wall_ms != 0;
}

void td_history_add_own(struct td_changefeed_history *history, const struct td_drain_history *drain,
			struct td_sample sample)
{
	struct td_prior_lag *prior = &history->prior;

	note_lag(history, sample);
	history->own_wall_ms = earlier(history->own_wall_ms, sample.checkpoint_wall_ms);
	if (!shows_prior_lag(drain, sample))
		return;
	prior->exists = true;
	prior->checkpoint_wall_ms = earlier(prior->checkpoint_wall_ms, sample.checkpoint_wall_ms);
}

void td_history_add_captures(struct td_drain_history *drain, int64_t other_drain_wall_ms,
			     bool has_broken_drain)
{
	drain->has_captures = true;
	drain->other_drain_wall_ms = earlier(drain->other_drain_wall_ms, other_drain_wall_ms);
	drain->has_broken_drain |= has_broken_drain;
}
