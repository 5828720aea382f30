/* Compares each move with a normal move, which is the fastest so far. Quick moves enlarge the
 * batch, and each slow or failed move takes one from it. */
#include "moves/batch.h"

/* claim_a_waiting_move_responds_in_steps_of_two_seconds */
#define STEP_MS 2000
/* A quick move adds one to the batch only if a normal move takes this many steps, and otherwise its
 * part of one. So the batch doubles in 6 s at best, and large tables have time to show a queue. */
#define DOUBLING_STEPS 3

void td_batch_init(struct td_batch *batch, size_t size_max, int64_t unaided_move_ms)
{
	*batch = (struct td_batch){.size = size_max < TD_BATCH_PART ? size_max : TD_BATCH_PART,
				   .size_max = size_max,
				   .fastest_steps = INT64_MAX,
				   .unaided_steps = (unaided_move_ms + STEP_MS / 2) / STEP_MS};
}

/* A tiny table is no measure for the others, so a normal move is never faster than TiCDC's mean. */
static int64_t normal_steps(const struct td_batch *batch)
{
	return batch->fastest_steps > batch->unaided_steps ? batch->fastest_steps
							   : batch->unaided_steps;
}

static void grow(struct td_batch *batch)
{
	batch->quick_steps += normal_steps(batch);
	if (batch->quick_steps < DOUBLING_STEPS)
		return;
	batch->quick_steps %= DOUBLING_STEPS;
	if (batch->size < batch->size_max)
		batch->size++;
}

static void shrink(struct td_batch *batch)
{
	if (batch->size > 1)
		batch->size--;
}

void td_batch_forget_fastest(struct td_batch *batch)
{
	batch->fastest_steps = INT64_MAX;
}

void td_batch_move_failed(struct td_batch *batch)
{
	shrink(batch);
}

void td_batch_move_finished(struct td_batch *batch, int64_t took_ms)
{
	int64_t steps = took_ms / STEP_MS;

	/* TiCDC responds at once if there was nothing to move. */
	if (!steps)
		return;
	/* A batch of one slows nothing down. If its move is slow, all moves have become slower. */
	if (steps < batch->fastest_steps || batch->size == 1)
		batch->fastest_steps = steps;
	if (2 * steps < 3 * normal_steps(batch))
		grow(batch);
	else if (steps > normal_steps(batch) + 1) /* rounding can add a step to a move */
		shrink(batch);
}
