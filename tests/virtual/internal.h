/* What the files of this folder share. Worlds use sim.h and apiserver.h. */
#ifndef TD_VIRTUAL_INTERNAL_H
#define TD_VIRTUAL_INTERNAL_H

#include "apiserver.h"
#include "sim.h"

/* ---- loop.c ---- */

/* The name of the process whose timer is running; "" if it is the world's. */
const char *loop_running_process(void);

/* ---- thread.c ---- */

/* Returns a thread that calls main at its first turn. main must not return. The thread is never freed. */
struct thread *thread_new(td_timer_fn main, void *userdata);

/* Lets the thread run, and waits until it yields. Only the life's first thread calls this. */
void thread_run(struct thread *thread);

/* Waits until the next thread_run of this thread, which is the caller's. */
void thread_yield(struct thread *thread);

/* ---- apiserver.c ---- */

/* After n changes the resourceVersion is API_FIRST_VERSION + n. */
#define API_FIRST_VERSION 1000

const struct api_hooks *apiserver_hooks(void);

/* The response to a request that is no watch: a new reference. A list has at most `limit` items
 * (0: all), and begins after the name `after`. */
json_t *apiserver_serve(const struct api_request *request, size_t limit, const char *after);

/* What `intercept` has to say; NULL if the request is to be served. */
json_t *apiserver_intercept(const struct api_request *request);

size_t apiserver_change_count(void);
size_t apiserver_first_kept_change(void);

/* The watch event for a change, as this request sees it; NULL if it sees none. A new reference. */
json_t *apiserver_event(const struct api_request *request, size_t index);

/* ---- client.c ---- */

/* The watches of this kind have something to deliver. NULL: all watches. */
void client_wake_watches(const char *plural);

#endif
