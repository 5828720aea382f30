/* When to list and when to watch: client-go's reflector as a pure machine. The caller asks for the
 * next action, performs it, and says what came of it. */
#ifndef TD_KUBE_REFLECTOR_H
#define TD_KUBE_REFLECTOR_H

#include "base/error.h"

#define TD_REFLECTOR_VERSION_MAX                                                                   \
	64 /* bytes of a resourceVersion with its terminator (etcd's have 20 digits at most) */
#define TD_REFLECTOR_BACKOFF_MIN_MS                                                                \
	800 /* waits lie between these two; Retry-After can ask for more */
#define TD_REFLECTOR_BACKOFF_MAX_MS 30000
#define TD_REFLECTOR_BACKOFF_RESET_MS 120000
#define TD_REFLECTOR_RETRY_AFTER_MAX_MS 300000
#define TD_REFLECTOR_FRESH_MS 80000 /* bookmarks come every minute */
#define TD_REFLECTOR_WATCH_MIN_S 300
#define TD_REFLECTOR_WATCH_MAX_S 600

enum td_reflector_state {
	TD_REFLECTOR_LIST_DUE,	/* to list as soon as due_ms is reached */
	TD_REFLECTOR_LISTING,	/* a list is on its way */
	TD_REFLECTOR_WATCH_DUE, /* to watch as soon as due_ms is reached */
	TD_REFLECTOR_WATCHING,	/* a watch is on its way or open */
};

struct td_reflector {
	enum td_reflector_state state;
	int64_t due_ms;
	char version[TD_REFLECTOR_VERSION_MAX]; /* seen last; "" before the first list */
	int64_t started_ms;			/* the list or watch */
	int64_t confirmed_ms;	  /* when the server last confirmed the copy; -1: never */
	int64_t backoff_ms;	  /* the next wait, before jitter */
	int64_t backed_off_ms;	  /* when the last wait began */
	unsigned short random[3]; /* nrand48's */
};

enum td_reflector_action_kind {
	TD_REFLECT_WAIT,  /* until until_ms or an answer, whichever is first */
	TD_REFLECT_LIST,  /* answer: td_reflector_listed or _ended */
	TD_REFLECT_WATCH, /* answer: any number of td_reflector_event, then one _ended */
};

struct td_reflector_action {
	enum td_reflector_action_kind kind;
	int64_t until_ms;    /* WAIT; INT64_MAX: only for an answer */
	const char *version; /* WATCH: borrowed until the next call */
	int timeout_s;	     /* WATCH */
};

void td_reflector_init(struct td_reflector *reflector, uint64_t seed);

/* What to do now. LIST and WATCH are said once. */
struct td_reflector_action td_reflector_next(struct td_reflector *reflector, int64_t now_ms);

/* A whole list came and was applied; or an event or a bookmark. TD_ERR_PROTOCOL: no usable version.
 * Nothing has changed then: end what is under way. */
enum td_error_code td_reflector_listed(struct td_reflector *reflector, const char *version,
				       int64_t now_ms);
enum td_error_code td_reflector_event(struct td_reflector *reflector, const char *version,
				      int64_t now_ms);

/* The list failed, or the watch is over. how->code: TD_OK for the regular end of a watch; an ERROR
 * event or a refusal as TD_ERR_HTTP with its status; else what happened. False: it was no failure.
 * Load balancers cut what is idle, and some API servers are silent for minutes: where nobody can be
 * reached any more, the next list or watch fails, too. */
bool td_reflector_ended(struct td_reflector *reflector, const struct td_error *how, int64_t now_ms);

#endif
