/* Chooses how many tables move at a time in a drain that gets batches. Each moved table
 * is scanned anew, and TiKV limits the number of concurrent scans. Beyond that, more moves make
 * each table stand still for longer. So the batch grows while moves stay quick, and shrinks when
 * they slow down. */
#ifndef TD_MOVES_BATCH_H
#define TD_MOVES_BATCH_H

#include <stddef.h>
#include <stdint.h>

/* At most this many moves are in progress at a time. */
#define TD_BATCH_MAX 100
/* TiCDC's own drain moves this many maintainers at a time, or tables of each changefeed. */
#define TD_BATCH_PART 10

/* Durations are counted in the steps of 2 s in which TiCDC looks whether a move has ended. */
struct td_batch {
	/* How many moves may be in progress, at most size_max. Slow moves never lower it to 0. */
	size_t size;
	size_t size_max;
	/* The summed steps of the quick moves that have not yet added to the size. */
	int64_t quick_steps;
	/* The duration of the fastest move, or INT64_MAX before the first. */
	int64_t fastest_steps;
	/* The mean duration of a move in TiCDC's own drain. */
	int64_t unaided_steps;
};

void td_batch_init(struct td_batch *batch, size_t size_max, int64_t unaided_move_ms);

void td_batch_move_finished(struct td_batch *batch, int64_t took_ms);
void td_batch_move_failed(struct td_batch *batch);

/* Lets the next moves define a normal move. The size stays. */
void td_batch_forget_fastest(struct td_batch *batch);

#endif
