/* The event loop, over libevent.
 *
 * A turn is one wait followed by the callbacks of everything that became ready. The clock is read
 * once per turn, when it is first asked for, and then stays: two callbacks of a turn never disagree
 * about the time, and a deadline computed by one is not in the past for the next.
 *
 * libevent measures its timers by its own coarse clock, which can be some milliseconds behind ours.
 * A timer therefore remembers when it is due by our clock and waits on when libevent comes early:
 * fn never runs before td_loop_now_ms() >= (now when armed) + delay. Whoever compares deadlines
 * with td_loop_now_ms may rely on it. */
#include "net/loop.h"

#include "base/memory.h"

#include <event2/event.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <stdlib.h>
#include <time.h>

/* The longest single wait asked of libevent; longer timers go in steps. Keeps every timeval
 * conversion in range. */
#define STEP_MS_MAX 86400000

struct signal_watch {
	struct signal_watch *next;
	struct event *event;
	td_signal_fn fn;
	void *userdata;
};

struct td_loop {
	struct event_base *base;
	struct signal_watch *signals;
	bool stop;
	/* When now_ms and wall_ms were read, by libevent: that stands still within a turn. One call
	 * of libevent makes several turns while callbacks lead to others. */
	struct timeval turn;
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

/* ---- the memory of libevent and OpenSSL ---- */

static void *alloc_for_openssl(size_t size, const char *file, int line)
{
	(void)file;
	(void)line;
	return td_alloc(size);
}

static void *resize_for_openssl(void *memory, size_t size, const char *file, int line)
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

/* Before they are called for the first time. */
__attribute__((constructor)) static void share_memory(void)
{
	event_set_mem_functions(td_alloc, td_realloc, free);
	(void)CRYPTO_set_mem_functions(alloc_for_openssl, resize_for_openssl, free_for_openssl);
}

/* ---- the loop ---- */

struct td_loop *td_loop_new(void)
{
	struct td_loop *loop = td_alloc(sizeof(*loop));

	loop->base = event_base_new();
	/* Writing to a connection that the other side has reset must be an error of that
	 * connection, not the end of the process. Neither OpenSSL nor libevent can ask for that per
	 * write. */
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
	while (!loop->stop) {
		loop->turn = (struct timeval){0};
		if (event_base_loop(loop->base, EVLOOP_ONCE | EVLOOP_NO_EXIT_ON_EMPTY) < 0)
			break; /* the kernel's poll itself fails: nothing can be waited for any more
				*/
	}
	loop->stop = false;
}

void td_loop_stop(struct td_loop *loop)
{
	loop->stop = true;
	(void)event_base_loopbreak(loop->base);
}

static int64_t clock_ms(clockid_t id)
{
	struct timespec ts;

	(void)clock_gettime(id, &ts);
	return (int64_t)ts.tv_sec * 1000 + (int64_t)ts.tv_nsec / 1000000;
}

/* Outside of a turn, while the program is being put together, that goes on: the time is always
 * fresh. */
static void read_time(struct td_loop *loop)
{
	struct timeval turn;

	(void)event_base_gettimeofday_cached(loop->base, &turn);
	if (turn.tv_sec == loop->turn.tv_sec && turn.tv_usec == loop->turn.tv_usec)
		return;
	loop->turn = turn;
	loop->now_ms = clock_ms(CLOCK_MONOTONIC);
	loop->wall_ms = clock_ms(CLOCK_REALTIME);
}

int64_t td_loop_now_ms(struct td_loop *loop)
{
	read_time(loop);
	return loop->now_ms;
}

int64_t td_loop_wall_ms(struct td_loop *loop)
{
	read_time(loop);
	return loop->wall_ms;
}

struct event_base *td_loop_event_base(struct td_loop *loop)
{
	return loop->base;
}

static void wait_on(struct td_timer *timer)
{
	int64_t left = timer->due_ms - td_loop_now_ms(timer->loop);
	struct timeval tv;

	if (left < 0)
		left = 0;
	if (left > STEP_MS_MAX)
		left = STEP_MS_MAX;
	tv = (struct timeval){.tv_sec = left / 1000, .tv_usec = left % 1000 * 1000};
	(void)evtimer_add(timer->event, &tv);
}

static void on_timer(evutil_socket_t fd, short what, void *userdata)
{
	struct td_timer *timer = userdata;

	(void)fd;
	(void)what;
	if (td_loop_now_ms(timer->loop) < timer->due_ms)
		wait_on(timer);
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
	wait_on(timer);
}

void td_timer_disarm(struct td_timer *timer)
{
	(void)evtimer_del(timer->event);
}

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
