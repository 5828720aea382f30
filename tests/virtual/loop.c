/* net/loop.h in virtual time: the timers of all processes stand in one heap, and the clock jumps
 * from each to the next. Order is total: by due time, then by the order of arming. */
#include "internal.h"

#include "base/memory.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#define WALL_ORIGIN_MS 1790000000000
#define NOT_ARMED SIZE_MAX
#define THAW_POLL_MS 1000
#define STEPS_PER_INSTANT_MAX 10000

struct td_loop {
	char name[64];
	int64_t origin_ms; /* a monotonic clock begins anywhere */
	int64_t frozen_until_ms;

	/* Only a process from sim_spawn has the members from here on. */
	struct thread *thread;
	td_timer_fn next_fn; /* the thread calls this in its next turn: first main, and then the callback of a timer */
	void *next_userdata;
	bool must_stop;
};

struct td_timer {
	struct td_loop *loop; /* NULL: made by sim_after, and freed when it has run */
	td_timer_fn fn;
	void *userdata;
	int64_t due_ms;
	uint64_t sequence;
	size_t position; /* in the heap, or NOT_ARMED */
};

static struct td_timer **heap;
static size_t heap_count, heap_capacity;
static int64_t now_ms;
static uint64_t sequence, steps_this_instant;
static struct td_loop *running;

/* ---- the heap ---- */

static bool is_earlier(const struct td_timer *a, const struct td_timer *b)
{
	return a->due_ms != b->due_ms ? a->due_ms < b->due_ms : a->sequence < b->sequence;
}

static void place(struct td_timer *timer, size_t position)
{
	heap[position] = timer;
	timer->position = position;
}

/* Fills the hole at `position` with the timer, and restores the order. */
static void settle(struct td_timer *timer, size_t position)
{
	while (position > 0 && is_earlier(timer, heap[(position - 1) / 2])) {
		place(heap[(position - 1) / 2], position);
		position = (position - 1) / 2;
	}
	for (size_t child; (child = 2 * position + 1) < heap_count; position = child) {
		if (child + 1 < heap_count && is_earlier(heap[child + 1], heap[child]))
			child++;
		if (!is_earlier(heap[child], timer))
			break;
		place(heap[child], position);
	}
	place(timer, position);
}

void td_timer_disarm(struct td_timer *timer)
{
	struct td_timer *last;

	if (timer->position == NOT_ARMED)
		return;
	last = heap[--heap_count];
	if (last != timer)
		settle(last, timer->position);
	timer->position = NOT_ARMED;
}

void td_timer_arm(struct td_timer *timer, int64_t delay_ms)
{
	td_timer_disarm(timer);
	if (delay_ms < 0)
		delay_ms = 0;
	timer->due_ms = delay_ms > INT64_MAX - now_ms ? INT64_MAX : now_ms + delay_ms;
	timer->sequence = sequence++;
	if (heap_count == heap_capacity) {
		heap_capacity = 2 * heap_capacity + 64;
		heap = td_realloc(heap, heap_capacity * sizeof(struct td_timer *));
	}
	settle(timer, heap_count++);
}

struct td_timer *td_timer_new(struct td_loop *loop, td_timer_fn fn, void *userdata)
{
	struct td_timer *timer = td_alloc(sizeof(*timer));

	*timer = (struct td_timer){.loop = loop, .fn = fn, .userdata = userdata, .position = NOT_ARMED};
	return timer;
}

struct td_timer *td_timer_free(struct td_timer *timer)
{
	if (timer)
		td_timer_disarm(timer);
	free(timer);
	return NULL;
}

/* ---- processes ---- */

static struct td_loop *create_loop(void)
{
	struct td_loop *loop = td_alloc(sizeof(*loop));

	loop->origin_ms = sim_range(1, 1000000) - now_ms;
	return loop;
}

struct td_loop *td_loop_new(void)
{
	return running && running->thread ? running : create_loop();
}

struct td_loop *td_loop_free(struct td_loop *loop)
{
	for (size_t i = 0; i < heap_count; i++)
		assert(heap[i]->loop != loop);
	if (running == loop)
		running = NULL;
	free(loop);
	return NULL;
}

void sim_share_clock(struct td_loop *loop, const struct td_loop *other)
{
	loop->origin_ms = other->origin_ms;
}

int64_t td_loop_now_ms(struct td_loop *loop)
{
	return loop->origin_ms + now_ms;
}

int64_t td_loop_wall_ms(struct td_loop *loop)
{
	(void)loop;
	return sim_wall_ms();
}

void sim_name_process(struct td_loop *loop, const char *name)
{
	(void)snprintf(loop->name, sizeof(loop->name), "%s", name);
}

void sim_freeze(struct td_loop *loop, int64_t until_ms)
{
	loop->frozen_until_ms = until_ms;
}

void sim_kill(struct td_loop *loop)
{
	loop->frozen_until_ms = INT64_MAX;
}

/* There are no sockets and no signals. These are defined so that the linker does not take the real loop for them. */

struct event_base *td_loop_event_base(struct td_loop *loop)
{
	(void)fprintf(stderr, "%s uses the real network\n", loop->name);
	abort();
}

void td_loop_on_signal(struct td_loop *loop, int signo, td_signal_fn fn, void *userdata)
{
	(void)loop;
	(void)signo;
	(void)fn;
	(void)userdata;
}

/* ---- processes that block ---- */

static void run_main(void *userdata)
{
	const struct td_loop *loop = userdata;

	loop->next_fn(loop->next_userdata);
	sim_exit();
}

static void wake(void *userdata)
{
	struct td_loop *loop = userdata;

	if (loop->frozen_until_ms == INT64_MAX)
		return;
	loop->frozen_until_ms = 0;
	running = loop;
	thread_run(loop->thread);
}

struct td_loop *sim_spawn(td_timer_fn main, void *userdata)
{
	struct td_loop *loop = create_loop();

	loop->next_fn = main;
	loop->next_userdata = userdata;
	loop->thread = thread_new(run_main, loop);
	sim_after(0, wake, loop);
	return loop;
}

void sim_sleep(int64_t span_ms)
{
	/* The freeze outlasts the sleep, so that no timer of its last millisecond precedes the waking. */
	sim_freeze(running, now_ms + span_ms + 1);
	sim_after(span_ms, wake, running);
	thread_yield(running->thread);
}

/* The thread keeps its stack, so the leak check still reaches what the process has held at its exit. */
void sim_exit(void)
{
	sim_kill(running);
	thread_yield(running->thread);
	abort();
}

/* The callbacks run on the process's own stack, because any of them may end the process. */
void td_loop_run(struct td_loop *loop)
{
	if (!loop->thread) {
		sim_abort("%s runs its loop itself", loop->name);
		return;
	}
	while (!loop->must_stop) {
		thread_yield(loop->thread);
		loop->next_fn(loop->next_userdata);
	}
	loop->must_stop = false;
}

void td_loop_stop(struct td_loop *loop)
{
	if (!loop->thread)
		sim_abort("%s stops its loop", loop->name);
	loop->must_stop = true;
}

/* ---- the clock ---- */

int64_t sim_now_ms(void)
{
	return now_ms;
}

int64_t sim_wall_ms(void)
{
	return WALL_ORIGIN_MS + now_ms;
}

const char *loop_running_process(void)
{
	return running ? running->name : "";
}

void sim_after(int64_t delay_ms, td_timer_fn fn, void *userdata)
{
	td_timer_arm(td_timer_new(NULL, fn, userdata), delay_ms);
}

static void run(struct td_timer *timer)
{
	td_timer_fn fn = timer->fn;
	void *userdata = timer->userdata;

	running = timer->loop;
	td_timer_disarm(timer);
	if (!timer->loop)
		free(timer);
	if (running && running->thread) {
		running->next_fn = fn;
		running->next_userdata = userdata;
		thread_run(running->thread);
	} else {
		fn(userdata);
	}
	running = NULL;
}

bool sim_step(int64_t until_ms)
{
	struct td_timer *timer = heap_count ? heap[0] : NULL;
	int64_t frozen_ms;

	if (sim_is_aborted())
		return false;
	if (!timer || timer->due_ms > until_ms) {
		now_ms = until_ms > now_ms ? until_ms : now_ms;
		return false;
	}
	steps_this_instant = timer->due_ms == now_ms ? steps_this_instant + 1 : 0;
	now_ms = timer->due_ms;
	frozen_ms = timer->loop ? timer->loop->frozen_until_ms - now_ms : 0;
	if (steps_this_instant > STEPS_PER_INSTANT_MAX)
		sim_abort("a busy loop in %s", timer->loop ? timer->loop->name : "the world");
	else if (timer->loop && timer->loop->frozen_until_ms == INT64_MAX)
		td_timer_disarm(timer);
	else if (frozen_ms > 0)
		td_timer_arm(timer, frozen_ms < THAW_POLL_MS ? frozen_ms : THAW_POLL_MS);
	else
		run(timer);
	return true;
}
