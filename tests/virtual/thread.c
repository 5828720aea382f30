/* Stacks for processes that block. They are threads, because the sanitizers follow those without annotations. Only one
 * thread of a life runs at any time, and it names the next, so the seed still decides everything. */
#include "internal.h"

#include "base/memory.h"

#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>

struct thread {
	td_timer_fn main;
	void *userdata;
	sem_t may_run, has_yielded;
};

static void await(sem_t *semaphore)
{
	while (sem_wait(semaphore) != 0)
		continue; /* a signal has interrupted the wait */
}

static void *begin(void *userdata)
{
	struct thread *thread = userdata;

	await(&thread->may_run);
	thread->main(thread->userdata);
	abort();
}

struct thread *thread_new(td_timer_fn main, void *userdata)
{
	struct thread *thread = td_alloc(sizeof(*thread));
	pthread_t id;

	thread->main = main;
	thread->userdata = userdata;
	if (sem_init(&thread->may_run, 0, 0) != 0 || sem_init(&thread->has_yielded, 0, 0) != 0)
		abort();
	if (pthread_create(&id, NULL, begin, thread) != 0)
		abort();
	return thread;
}

void thread_run(struct thread *thread)
{
	(void)sem_post(&thread->may_run);
	await(&thread->has_yielded);
}

void thread_yield(struct thread *thread)
{
	(void)sem_post(&thread->has_yielded);
	await(&thread->may_run);
}
