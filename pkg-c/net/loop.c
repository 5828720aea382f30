/* The event loop, built on libevent.
 *
 * An iteration is one wait, followed by the callbacks of all that has become ready. The clock is
 * read at its first use in an iteration, and then stays fixed. So the callbacks of an iteration
 * never disagree about the time.
 *
 * libevent measures timers with a coarse clock, which can differ from this loop's clock by a few
 * milliseconds. If libevent fires early, the timer waits for the remaining time. A timer's callback
 * can therefore rely on td_loop_now_ms() having reached the time for which it was armed. */
#include "net/loop.h"

#include "base/memory.h"

#include <event2/event.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <stdlib.h>
#include <time.h>

/* The longest timeout that is given to libevent, so that it always fits into a struct timeval. A
 * longer delay is split into several waits. */
#define WAIT_MS_MAX 86400000

struct signal_watch {
	struct signal_watch *next;
	struct event *event;
	td_signal_fn fn;
	void *userdata;
};

struct td_loop {
	struct event_base *base;
	struct signal_watch *signals;
	bool must_stop;
	/* A copy of libevent's cached time. When libevent's value differs, a new loop iteration has
	 * begun, and now_ms and wall_ms are read again. */
	struct timeval cached_time;
	int64_t now_ms;
	int64_t wall_ms;
};

struct td_timer {
	struct td_loop *loop;
	struct event *event;
	int64_t due_ms;
	td_timer_fn fn;
	void *userdata;
};

/* ---- allocators for libevent and OpenSSL ---- */

static void *alloc_for_openssl(size_t size, const char *file, int line)
{
	(void)file;
	(void)line;
	return td_alloc(size);
}

static void *realloc_for_openssl(void *memory, size_t size, const char *file, int line)
{
	(void)file;
	(void)line;
	return td_realloc(memory, size);
}

static void free_for_openssl(void *memory, const char *file, int line)
{
	(void)file;
	(void)line;
	free(memory);
}

/* Makes libevent and OpenSSL use this program's allocator. Both require that before their first
 * allocation, so this function runs before main(). */
__attribute__((constructor)) static void install_allocators(void)
{
	event_set_mem_functions(td_alloc, td_realloc, free);
	(void)CRYPTO_set_mem_functions(alloc_for_openssl, realloc_for_openssl, free_for_openssl);
}

/* ---- the loop ---- */

struct td_loop *td_loop_new(void)
{
	struct td_loop *loop = td_alloc(sizeof(*loop));

	loop->base = event_base_new();
	/* A write to a connection that the peer has reset must fail, and not kill the process.
	 * Neither OpenSSL nor libevent can suppress SIGPIPE for a single write. */
	(void)signal(SIGPIPE, SIG_IGN);
	return loop;
}

struct td_loop *td_loop_free(struct td_loop *loop)
{
	while (loop->signals) {
		struct signal_watch *watch = loop->signals;

		loop->signals = watch->next;
		event_free(watch->event);
		free(watch);
	}
	event_base_free(loop->base);
	free(loop);
	return NULL;
}

void td_loop_run(struct td_loop *loop)
{
	while (!loop->must_stop) {
		loop->cached_time = (struct timeval){0};
		/* If waiting for events fails, the loop cannot continue. */
		if (event_base_loop(loop->base, EVLOOP_ONCE | EVLOOP_NO_EXIT_ON_EMPTY) < 0)
			break;
	}
	loop->must_stop = false;
}

void td_loop_stop(struct td_loop *loop)
{
	loop->must_stop = true;
	(void)event_base_loopbreak(loop->base);
}

static int64_t clock_ms(clockid_t id)
{
	struct timespec ts;

	(void)clock_gettime(id, &ts);
	return (int64_t)ts.tv_sec * 1000 + (int64_t)ts.tv_nsec / 1000000;
}

/* Updates now_ms and wall_ms, at most once in each loop iteration. When the loop is not running, it
 * updates them on every call. */
static void update_time(struct td_loop *loop)
{
	struct timeval libevent_time;

	(void)event_base_gettimeofday_cached(loop->base, &libevent_time);
	if (libevent_time.tv_sec == loop->cached_time.tv_sec &&
	    libevent_time.tv_usec == loop->cached_time.tv_usec)
		return;
	loop->cached_time = libevent_time;
	loop->now_ms = clock_ms(CLOCK_MONOTONIC);
	loop->wall_ms = clock_ms(CLOCK_REALTIME);
}

int64_t td_loop_now_ms(struct td_loop *loop)
{
	update_time(loop);
	return loop->now_ms;
}

int64_t td_loop_wall_ms(struct td_loop *loop)
{
	update_time(loop);
	return loop->wall_ms;
}

struct event_base *td_loop_event_base(struct td_loop *loop)
{
	return loop->base;
}

/* ---- timers ---- */

static void schedule(struct td_timer *timer)
{
	int64_t remaining_ms = timer->due_ms - td_loop_now_ms(timer->loop);
	struct timeval timeout;

	if (remaining_ms < 0)
		remaining_ms = 0;
	if (remaining_ms > WAIT_MS_MAX)
		remaining_ms = WAIT_MS_MAX;
	timeout = (struct timeval){.tv_sec = remaining_ms / 1000,
				   .tv_usec = remaining_ms % 1000 * 1000};
	(void)evtimer_add(timer->event, &timeout);
}

static void on_timer(evutil_socket_t fd, short what, void *userdata)
{
	struct td_timer *timer = userdata;

	(void)fd;
	(void)what;
	if (td_loop_now_ms(timer->loop) < timer->due_ms)
		schedule(timer);
	else
		timer->fn(timer->userdata);
}

struct td_timer *td_timer_new(struct td_loop *loop, td_timer_fn fn, void *userdata)
{
	struct td_timer *timer = td_alloc(sizeof(*timer));

	*timer = (struct td_timer){.loop = loop, .fn = fn, .userdata = userdata};
	timer->event = evtimer_new(loop->base, on_timer, timer);
	return timer;
}

struct td_timer *td_timer_free(struct td_timer *timer)
{
	if (!timer)
		return NULL;
	event_free(timer->event);
	free(timer);
	return NULL;
}

void td_timer_arm(struct td_timer *timer, int64_t delay_ms)
{
	int64_t now = td_loop_now_ms(timer->loop);

	if (delay_ms < 0)
		delay_ms = 0;
	timer->due_ms = delay_ms > INT64_MAX - now ? INT64_MAX : now + delay_ms;
	schedule(timer);
}

void td_timer_disarm(struct td_timer *timer)
{
	(void)evtimer_del(timer->event);
}

/* ---- signals ---- */

static void on_signal(evutil_socket_t signo, short what, void *userdata)
{
	const struct signal_watch *watch = userdata;

	(void)what;
	watch->fn((int)signo, watch->userdata);
}

void td_loop_on_signal(struct td_loop *loop, int signo, td_signal_fn fn, void *userdata)
{
	struct signal_watch *watch = td_alloc(sizeof(*watch));

	*watch = (struct signal_watch){.next = loop->signals, .fn = fn, .userdata = userdata};
	watch->event = evsignal_new(loop->base, signo, on_signal, watch);
	(void)evsignal_add(watch->event, NULL);
	loop->signals = watch;
}
