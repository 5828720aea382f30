/* What the two files of the modelled TiCDC share: ticdc.c, and classic.c with the scheduler of the classic architecture. */
#ifndef TD_SIMULATION_MODEL_H
#define TD_SIMULATION_MODEL_H

#include "ticdc.h"

static inline int64_t soon(struct ticdc *t, int64_t low_ms, int64_t high_ms)
{
	return t->now_ms + rng_range(t->rng, low_ms, high_ms);
}

static inline bool is_up(const struct ticdc *t, int capture)
{
	return capture != NOBODY && t->captures[capture].runs && t->captures[capture].listed;
}

static inline bool is_coordinated(const struct ticdc *t)
{
	return is_up(t, t->coordinator) && t->now_ms >= t->ready_ms;
}

static inline void send(struct ticdc *t, struct piece *piece, int to)
{
	if (to == NOBODY || to == piece->at)
		return;
	piece->to = to;
	piece->move_ms = soon(t, 50, t->slowest_move_ms);
}

static inline void begin_drain(struct ticdc *t, int capture)
{
	t->target = capture;
	t->target_ms = t->now_ms;
}

/* True if the classic owner schedules the changefeed's tables. */
bool classic_is_scheduled(const struct ticdc *t, const struct feed *feed);

/* Runs one tick of each changefeed's scheduler. */
void classic_tick(struct ticdc *t);

enum verdict classic_drain(struct ticdc *t, int capture, int *ret_left);

#endif
