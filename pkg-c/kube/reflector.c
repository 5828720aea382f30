/* The logic of client-go's reflector (tools/cache/reflector.go), as a state machine:
 *
 *   LIST_DUE -> LISTING -> WATCH_DUE -> WATCHING -> WATCH_DUE or LIST_DUE
 *
 * The cache is "stale" if no list, event or bookmark has come for TD_REFLECTOR_FRESH_MS. The way in
 * which a watch ends decides the next step:
 *
 *   no connection, or 429                  resume the watch after a backoff
 *   closed, with a stale cache             list after a backoff
 *   closed within a second of its start    resume the watch after a backoff
 *   closed later                           resume the watch at once
 *   410, or any other error                list after a backoff
 *
 * "Closed" includes a broken connection and a timeout. The first row that matches applies.
 *
 * Unlike client-go, this reflector lists again when the cache is stale. That keeps the cache
 * current behind a proxy that swallows all events and bookmarks.
 *
 * Also unlike client-go, every list is a consistent read, without a resourceVersion. The API
 * server's cache may be older than what this process has seen.
 *
 * The backoff starts at 0.8 s and doubles. With up to 100 % of jitter it reaches at most 30 s. It
 * is reset after 2 minutes without a backoff. A longer Retry-After takes precedence.
 *
 * The resourceVersion advances only after the caller has stored the list or the event. */
#include "kube/reflector.h"

#include "base/clock.h"
#include "base/text.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* A watch that ends sooner than this has failed. Resuming it immediately could be a busy loop. */
#define SHORT_WATCH_MS 1000

static void set_state(struct td_reflector *reflector, enum td_reflector_state state, int64_t due_ms)
{
	reflector->state = state;
	reflector->due_ms = due_ms;
}

void td_reflector_init(struct td_reflector *reflector, uint64_t seed)
{
	*reflector = (struct td_reflector){.confirmed_ms = -1};
	memcpy(reflector->random, &seed, sizeof(reflector->random));
	td_reflector_relist(reflector);
}

void td_reflector_relist(struct td_reflector *reflector)
{
	set_state(reflector, TD_REFLECTOR_LIST_DUE, INT64_MIN);
}

/* A random number from min to max, inclusive. */
static int64_t random_between(struct td_reflector *reflector, int64_t min, int64_t max)
{
	return min + nrand48(reflector->random) % (max - min + 1);
}

/* Starts a backoff, and returns the time at which it ends. */
static int64_t back_off(struct td_reflector *reflector, int64_t retry_after_ms, int64_t now_ms)
{
	int64_t requested_ms = td_min_ms(retry_after_ms, TD_REFLECTOR_RETRY_AFTER_MAX_MS);
	int64_t base_ms, wait_ms;

	if (now_ms - reflector->backed_off_ms > TD_REFLECTOR_BACKOFF_RESET_MS)
		reflector->failures = 0;
	reflector->backed_off_ms = now_ms;
	reflector->failures++;
	/* The base grows only to half the maximum, because jitter may double it. */
	base_ms = td_backoff_ms(reflector->failures, TD_REFLECTOR_BACKOFF_MIN_MS,
				TD_REFLECTOR_BACKOFF_MAX_MS / 2);
	wait_ms = random_between(reflector, base_ms, 2 * base_ms);
	return now_ms + (wait_ms > requested_ms ? wait_ms : requested_ms);
}

struct td_reflector_action td_reflector_next(struct td_reflector *reflector, int64_t now_ms)
{
	struct td_reflector_action action = {.kind = TD_REFLECT_WAIT,
					     .until_ms = reflector->due_ms};

	if (now_ms < reflector->due_ms)
		return action;
	reflector->started_ms = now_ms;
	if (reflector->state == TD_REFLECTOR_LIST_DUE) {
		action.kind = TD_REFLECT_LIST;
		set_state(reflector, TD_REFLECTOR_LISTING, INT64_MAX);
	} else {
		action.kind = TD_REFLECT_WATCH;
		action.version = reflector->version;
		action.timeout_s = (int)random_between(reflector, TD_REFLECTOR_WATCH_MIN_S,
						       TD_REFLECTOR_WATCH_MAX_S);
		set_state(reflector, TD_REFLECTOR_WATCHING, INT64_MAX);
	}
	return action;
}

static enum td_error_code set_version(struct td_reflector *reflector, const char *version)
{
	char copy[TD_REFLECTOR_VERSION_MAX];

	if (!version || !*version || !td_strlcpy_utf8(copy, sizeof(copy), version))
		return TD_ERR_PROTOCOL;
	(void)td_strlcpy_utf8(reflector->version, sizeof(reflector->version), copy);
	return TD_OK;
}

enum td_error_code td_reflector_listed(struct td_reflector *reflector, const char *version,
				       int64_t now_ms)
{
	enum td_error_code code = set_version(reflector, version);

	assert(reflector->state == TD_REFLECTOR_LISTING);
	if (code == TD_OK) {
		reflector->confirmed_ms = reflector->started_ms;
		set_state(reflector, TD_REFLECTOR_WATCH_DUE, now_ms);
	}
	return code;
}

enum td_error_code td_reflector_event(struct td_reflector *reflector, const char *version,
				      int64_t now_ms)
{
	enum td_error_code code = set_version(reflector, version);

	assert(reflector->state == TD_REFLECTOR_WATCHING);
	if (code == TD_OK)
		reflector->confirmed_ms = now_ms;
	return code;
}

bool td_reflector_ended(struct td_reflector *reflector, const struct td_error *err, int64_t now_ms)
{
	bool is_watch = reflector->state == TD_REFLECTOR_WATCHING;
	bool was_refused = err->code == TD_ERR_CONNECT || err->http_status == 429;
	bool stream_ended =
		err->code == TD_OK || err->code == TD_ERR_TRANSPORT || err->code == TD_ERR_TIMEOUT;
	bool cache_is_fresh = now_ms - reflector->confirmed_ms < TD_REFLECTOR_FRESH_MS;
	bool was_short = now_ms - reflector->started_ms < SHORT_WATCH_MS;
	bool can_resume = is_watch && (was_refused || (stream_ended && cache_is_fresh));
	int64_t due_ms = now_ms;

	assert(is_watch || reflector->state == TD_REFLECTOR_LISTING);
	if (!can_resume || was_refused || was_short)
		due_ms = back_off(reflector, err->retry_after_ms, now_ms);
	set_state(reflector, can_resume ? TD_REFLECTOR_WATCH_DUE : TD_REFLECTOR_LIST_DUE, due_ms);
	return !is_watch || !stream_ended || was_short;
}
