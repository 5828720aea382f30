/* The mover's one limit: as many moves may be unfinished as have lately finished quickly. "Lately"
 * means within twice the time of a normal move. So the limit doubles with each round of quick
 * moves, and falls as soon as they slow down. This module does no I/O.
 *
 * Each moved table is scanned anew, and TiKV runs only a few scans at a time. More moves than
 * scans only make each table stand still for longer. So a normal move is one that waits for no
 * scan. Only a drain that would miss its deadline accepts slow moves as normal, and measures them.
 */
#ifndef TD_MOVES_LIMIT_H
#define TD_MOVES_LIMIT_H

#include <stddef.h>
#include <stdint.h>

/* The highest limit. At most this many requests for moves are in flight, too. */
constexpr size_t TD_MOVES_MAX = 100;
/* TiCDC's own drain moves this many maintainers at a time, or tables of each changefeed. */
constexpr size_t TD_OWN_PACE = 10;
/* The limit before any move has ended. So few moves add little lag if they turn out to be slow. */
constexpr size_t TD_TRIAL_MOVES = 5;

/* Initialize it with {.max = ...}, and call td_move_limit_begin(). */
struct td_move_limit {
	/* The option --max-batch-size. */
	size_t max;
	/* True if the drain would miss its deadline. */
	bool is_urgent;
	int64_t began_ms;
	/* The duration of a normal move, and how many moves have shown it. */
	int64_t normal_ms;
	int64_t samples;
	/* True once any move has ended, in whichever way. */
	bool has_result;
	/* How many moves have finished quickly, and when the last of them did, as a ring. */
	size_t quick_count;
	int64_t quick_ms[TD_MOVES_MAX];
};

/* Forgets all earlier moves. */
void td_move_limit_begin(struct td_move_limit *limit, bool is_urgent, int64_t now_ms);

/* Returns how many moves may be unfinished. */
size_t td_move_limit_at(const struct td_move_limit *limit, int64_t now_ms);

/* True if the limit is so low that a move which begins now is not slowed by the sidecar's others.
 */
bool td_move_limit_is_lowest(const struct td_move_limit *limit, int64_t now_ms);

/* Records a move whose request has waited for its end. `is_sample` is true if the limit was lowest
 * when that move began. Returns true if the move was quick. */
bool td_move_limit_add_timed(struct td_move_limit *limit, int64_t took_ms, bool is_sample,
			     int64_t now_ms);

/* Records that the metrics show so many moves to have finished, after an unknown time. */
void td_move_limit_add_counted(struct td_move_limit *limit, size_t count, int64_t now_ms);

/* Records a move that was refused, or whose end nothing will show. */
void td_move_limit_add_failed(struct td_move_limit *limit);

#endif
