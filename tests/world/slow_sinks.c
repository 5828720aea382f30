/* Sinks that work, and write late. They belong to SICK_FEED, or to all changefeeds if those have one downstream.
 *
 *  - A storage sink writes at its flushes. Each process has its own timer for each changefeed.
 *  - A sink with a steady lag writes each row that long after it has got it.
 *
 * A table that was told to move closes only when its rows are written. A pause drops those rows. */
#include "world.h"

bool has_slow_sink(int feed)
{
	return (world.traits.flush_ms || world.traits.sink_lag_ms) && has_sick_downstream(feed);
}

bool writes_to_storage(int feed)
{
	return world.traits.flush_ms && has_sick_downstream(feed);
}

/* The sink has written all rows that it had got by this moment. */
static int64_t flushed_ms(int feed, int capture)
{
	int64_t period_ms = world.traits.flush_ms;
	int64_t phase_ms;

	if (!period_ms)
		return sim_now_ms() - world.traits.sink_lag_ms;
	phase_ms = traits_phase_ms((1 + capture) * FEEDS_MAX + feed, period_ms);
	return sim_now_ms() - (sim_now_ms() + period_ms - phase_ms) % period_ms;
}

bool awaits_slow_sink(int feed, const struct piece *table)
{
	if (table->to == NOBODY || !has_slow_sink(feed) || is_paused(feed))
		return false;
	/* The first tables find their places at once, so that a life soon has a balanced cluster. */
	return table->sent_ms >= SETUP_MS && flushed_ms(feed, table->at) <= table->sent_ms;
}

int64_t slowly_written_ms(int feed, const struct piece *table)
{
	int64_t got_ms = flushed_ms(feed, table->at);

	if (table->to != NOBODY)
		got_ms = td_min_ms(got_ms, table->sent_ms);
	else if (got_ms < table->move_ms)
		return LONG_AGO;
	return fresh_resolved_ms() - (sim_now_ms() - got_ms);
}
