/* Decides when an informer lists and when it watches. The reflector does no I/O: the caller asks
 * for the next action, performs it, and reports the result. */
#ifndef TD_KUBE_REFLECTOR_H
#define TD_KUBE_REFLECTOR_H

#include "base/error.h"

/* The size of a buffer for a resourceVersion. With etcd, a version has at most 20 digits. */
#define TD_REFLECTOR_VERSION_MAX 64
/* The range of the backoff after a failed list or watch. The server's Retry-After header can ask
 * for a longer wait. */
#define TD_REFLECTOR_BACKOFF_MIN_MS 800
#define TD_REFLECTOR_BACKOFF_MAX_MS 30000
#define TD_REFLECTOR_BACKOFF_RESET_MS 120000
#define TD_REFLECTOR_RETRY_AFTER_MAX_MS 300000
/* The cache counts as current for this long after the last list, event or bookmark. Bookmarks
 * arrive every minute. */
#define TD_REFLECTOR_FRESH_MS 80000
/* The range of a watch's random timeoutSeconds. */
#define TD_REFLECTOR_WATCH_MIN_S 300
#define TD_REFLECTOR_WATCH_MAX_S 600

enum td_reflector_state {
	/* A list starts at due_ms. */
	TD_REFLECTOR_LIST_DUE,
	TD_REFLECTOR_LISTING,
	/* A watch starts at due_ms. */
	TD_REFLECTOR_WATCH_DUE,
	TD_REFLECTOR_WATCHING,
};

struct td_reflector {
	enum td_reflector_state state;
	int64_t due_ms;
	/* The last resourceVersion that was applied. "" before the first list. */
	char version[TD_REFLECTOR_VERSION_MAX];
	/* When the current list or watch started. */
	int64_t started_ms;
	/* When a list, an event or a bookmark last showed that the cache is current, or -1. */
	int64_t confirmed_ms;
	/* The number of backoffs since the last quiet period. */
	unsigned failures;
	/* When the last backoff began. */
	int64_t backed_off_ms;
	/* The state of nrand48(). */
	unsigned short random[3];
};

enum td_reflector_action_kind {
	/* Wait until until_ms, or until the call in flight ends. */
	TD_REFLECT_WAIT,
	/* Start a list. Report its result with td_reflector_listed() or td_reflector_ended(). */
	TD_REFLECT_LIST,
	/* Start a watch. Report it with td_reflector_event(), and finally td_reflector_ended(). */
	TD_REFLECT_WATCH,
};

struct td_reflector_action {
	enum td_reflector_action_kind kind;
	/* When the next list or watch is due. INT64_MAX while a list or a watch is in flight. */
	int64_t until_ms;
	/* The resourceVersion at which a watch starts. It is valid until the reflector changes. */
	const char *version;
	/* The timeoutSeconds of a watch. */
	int timeout_s;
};

void td_reflector_init(struct td_reflector *reflector, uint64_t seed);

/* Returns what the caller must do next: wait, list or watch. Each list or watch is returned only
 * once, so the caller must start it immediately. */
struct td_reflector_action td_reflector_next(struct td_reflector *reflector, int64_t now_ms);

/* Makes a list due now. The caller must have cancelled its list or watch. */
void td_reflector_relist(struct td_reflector *reflector);

/* These two functions report progress to the reflector. Call the first after storing a complete
 * list, and the second after a watch event or bookmark.
 *
 * `version` is the new resourceVersion. If it is empty or too long, the functions change nothing
 * and return TD_ERR_PROTOCOL. The caller must then abort the list or watch. */
enum td_error_code td_reflector_listed(struct td_reflector *reflector, const char *version,
				       int64_t now_ms);
enum td_error_code td_reflector_event(struct td_reflector *reflector, const char *version,
				      int64_t now_ms);

/* Records that a list has failed, or that a watch has ended. err is TD_OK if the server has closed
 * the watch normally, and TD_ERR_HTTP for an error response or an ERROR event.
 *
 * Returns true if the caller should report a failure. A watch that breaks or times out after
 * running for a while is no failure, because load balancers close idle connections. If the API
 * server is really down, the next attempt fails. */
bool td_reflector_ended(struct td_reflector *reflector, const struct td_error *err, int64_t now_ms);

#endif
