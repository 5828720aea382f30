/* Implements unclosed_moves.h. */
#include "health/unclosed_moves.h"

/* The metrics change once a second, so a smaller distance may be none. */
static constexpr int64_t UNWRITTEN_MIN_MS = 1000;
/* The distance must grow over at least this time. */
static constexpr int64_t SPAN_MS = 2000;

static int64_t unwritten_ms(const struct td_move_reading *reading)
{
	return reading->resolved_wall_ms - reading->tables_wall_ms;
}

static bool may_have_unclosed_move(const struct td_move_reading *reading)
{
	return reading->unfinished && reading->tables_wall_ms &&
	       unwritten_ms(reading) >= UNWRITTEN_MIN_MS;
}

/* True if a move of the first read must still be unfinished. Quick moves go on beside a single
 * table whose transaction takes long. */
static bool has_lasting_move(const struct td_unclosed_moves *moves,
			     const struct td_move_reading *reading)
{
	return reading->begun >= moves->begun &&
	       reading->begun - moves->begun < reading->unfinished;
}

/* True if the sink has written less than half as fast as time has passed. At the end of a scan, the
 * resolved time leaps ahead of a healthy sink, and faster than that time. */
static bool falls_behind(const struct td_unclosed_moves *moves,
			 const struct td_move_reading *reading)
{
	int64_t span_ms = reading->began_ms - moves->first_read_ms;
	int64_t growth_ms = unwritten_ms(reading) - moves->unwritten_ms;

	return growth_ms >= span_ms / 2 && growth_ms <= span_ms + TD_SAMPLING_MS;
}

void td_unclosed_moves_observe(struct td_unclosed_moves *moves,
			       const struct td_move_reading *reading)
{
	bool goes_on = moves->first_read_ms && has_lasting_move(moves, reading);

	if (!may_have_unclosed_move(reading)) {
		*moves = (struct td_unclosed_moves){0};
		return;
	}
	if (goes_on && reading->began_ms - moves->first_read_ms < SPAN_MS)
		return;
	if (goes_on && falls_behind(moves, reading)) {
		moves->shown_ms = reading->began_ms;
		return;
	}
	*moves = (struct td_unclosed_moves){.first_read_ms = reading->began_ms,
					    .unwritten_ms = unwritten_ms(reading),
					    .begun = reading->begun};
}
