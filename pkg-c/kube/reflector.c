/* client-go's reflector (tools/cache/reflector.go) without its goroutines.
 *
 *   LIST_DUE -> LISTING -> WATCH_DUE -> WATCHING -> WATCH_DUE or LIST_DUE
 *
 * How a watch ends decides what follows:
 *   never reached the server, or 429      -> watch again from the last version after a wait
 *   the stream ended, broke or fell silent:
 *     the copy was confirmed of late      -> watch again from the last version, at once (after a
 * wait if it was short) it was not                          -> list after a wait 410 as status or
 * in an ERROR event, and anything else -> list after a wait
 *
 * Where we differ from client-go, on purpose: every list is a consistent read (no resourceVersion),
 * because one out of the API server's cache can be older than what this process has seen already.
 * And where watches bring nothing, not even the bookmarks of each minute, because something on the
 * way swallows them, lists keep the copy from growing old.
 *
 * Waits: 0.8 s doubling, each stretched by up to 100 % at random, 30 s at most; from the start
 * again when the last wait began more than 2 minutes ago. Retry-After prolongs a wait.
 *
 * Invariants: set_state alone writes the state; version moves only forward through what the caller
 * has applied. Wrong order of calls is a bug of the caller and asserts. */
#include "kube/reflector.h"

#include "base/text.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SHORT_WATCH_MS 1000

static void set_state(struct td_reflector *reflector, enum td_reflector_state state, int64_t due_ms)
{
	reflector->state = state;
	reflector->due_ms = due_ms;
}

void td_reflector_init(struct td_reflector *reflector, uint64_t seed)
{
	*reflector = (struct td_reflector){.confirmed_ms = -1,
					   .backoff_ms = TD_REFLECTOR_BACKOFF_MIN_MS};
	memcpy(reflector->random, &seed, sizeof(reflector->random));
	set_state(reflector, TD_REFLECTOR_LIST_DUE, INT64_MIN);
}

/* When the wait that starts now ends. */
static int64_t back_off(struct td_reflector *reflector, int64_t retry_after_ms, int64_t now_ms)
{
	int64_t base, wait;

	if (now_ms - reflector->backed_off_ms > TD_REFLECTOR_BACKOFF_RESET_MS)
		reflector->backoff_ms = TD_REFLECTOR_BACKOFF_MIN_MS;
	reflector->backed_off_ms = now_ms;
	base = reflector->backoff_ms;
	/* Doubling stops at half the maximum, so that the jitter never vanishes. */
	reflector->backoff_ms = base * 2 < TD_REFLECTOR_BACKOFF_MAX_MS / 2
					? base * 2
					: TD_REFLECTOR_BACKOFF_MAX_MS / 2;
	wait = base + nrand48(reflector->random) % (base + 1);
	if (retry_after_ms > TD_REFLECTOR_RETRY_AFTER_MAX_MS)
		retry_after_ms = TD_REFLECTOR_RETRY_AFTER_MAX_MS;
	return now_ms + (wait > retry_after_ms ? wait : retry_after_ms);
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
		action.timeout_s = TD_REFLECTOR_WATCH_MIN_S +
				   (int)(nrand48(reflector->random) %
					 (TD_REFLECTOR_WATCH_MAX_S - TD_REFLECTOR_WATCH_MIN_S + 1));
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

bool td_reflector_ended(struct td_reflector *reflector, const struct td_error *how, int64_t now_ms)
{
	bool is_watch = reflector->state == TD_REFLECTOR_WATCHING;
	bool is_refused = how->code == TD_ERR_CONNECT || how->http_status == 429;
	bool is_stream =
		how->code == TD_OK || how->code == TD_ERR_TRANSPORT || how->code == TD_ERR_TIMEOUT;
	bool is_fresh = now_ms - reflector->confirmed_ms < TD_REFLECTOR_FRESH_MS;
	bool is_short = now_ms - reflector->started_ms < SHORT_WATCH_MS;

	assert(is_watch || reflector->state == TD_REFLECTOR_LISTING);
	if (!is_watch || !(is_refused || (is_stream && is_fresh)))
		set_state(reflector, TD_REFLECTOR_LIST_DUE,
			  back_off(reflector, how->retry_after_ms, now_ms));
	else if (is_refused || is_short)
		set_state(reflector, TD_REFLECTOR_WATCH_DUE,
			  back_off(reflector, how->retry_after_ms, now_ms));
	else
		set_state(reflector, TD_REFLECTOR_WATCH_DUE, now_ms);
	return !is_watch || !is_stream || is_short;
}
