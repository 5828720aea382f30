/* The event loop, its timers and its clock. The program has one thread, and waits only here.
 *
 * All callbacks of a loop iteration see the same time. A timer's callback may free or arm that
 * timer. */
#ifndef TD_NET_LOOP_H
#define TD_NET_LOOP_H

#include "base/clock.h"

#include <stdint.h>

struct td_loop;
struct td_timer;
struct event_base;

/* Creates the event loop. Also makes the process ignore SIGPIPE. */
struct td_loop *td_loop_new(void);

/* Frees the loop, and returns NULL. Its timers, clients and servers must be freed before. */
struct td_loop *td_loop_free(struct td_loop *loop);

/* Runs callbacks until td_loop_stop() is called. */
void td_loop_run(struct td_loop *loop);
void td_loop_stop(struct td_loop *loop);

/* Returns the monotonic time. */
int64_t td_loop_now_ms(struct td_loop *loop);

/* Returns the Unix time. It can jump, so use it only to show dates or to compare with dates. */
int64_t td_loop_wall_ms(struct td_loop *loop);

/* Returns the current time, with no deadline yet. */
static inline struct td_clock td_loop_clock(struct td_loop *loop)
{
	return (struct td_clock){.now_ms = td_loop_now_ms(loop),
				 .wall_ms = td_loop_wall_ms(loop),
				 .wake_ms = INT64_MAX};
}

/* Returns libevent's handle of the loop. Only the files of net/ may use it. */
struct event_base *td_loop_event_base(struct td_loop *loop);

typedef void (*td_timer_fn)(void *userdata);

/* Returns a timer that is not armed yet. It fires once each time it is armed. */
struct td_timer *td_timer_new(struct td_loop *loop, td_timer_fn fn, void *userdata);

/* Cancels and frees the timer. Accepts NULL, and returns NULL. */
struct td_timer *td_timer_free(struct td_timer *timer);

/* Sets when the timer fires, and replaces an earlier setting. With a delay of 0 or less it fires in
 * the next loop iteration. */
void td_timer_arm(struct td_timer *timer, int64_t delay_ms);
void td_timer_disarm(struct td_timer *timer);

/* Arms the timer for the clock's earliest deadline. Without a deadline the timer stays as it is. */
static inline void td_timer_arm_for(struct td_timer *timer, const struct td_clock *clock)
{
	if (clock->wake_ms != INT64_MAX)
		td_timer_arm(timer, clock->wake_ms - clock->now_ms);
}

typedef void (*td_signal_fn)(int signo, void *userdata);

/* Calls fn from the loop each time the process gets the signal, until the loop is freed. */
void td_loop_on_signal(struct td_loop *loop, int signo, td_signal_fn fn, void *userdata);

#endif
