/* Decides which reads carry the credentials, and how long a request waits for its login. This
 * module does no I/O.
 *
 * After v8.5.8, TiCDC also wants the password for some reads. It keeps no session: for each request
 * it looks up TiDB in etcd, opens a connection, and runs a query. Classic TiCDC does that twice if
 * it forwards the request. So a client logs in as seldom as it can:
 *
 *   - A read carries the credentials only once TiCDC has refused its route with a 401, which costs
 *     no login. The status and the metrics never carry them.
 *   - A poll of such a read slows down to once a second. It waits, and gets no stored response, so
 *     a result is never older than its call.
 *   - Reads run side by side, and each would count as a failed login. So unless TiCDC has just
 *     accepted the credentials, one request tests them, and the others wait for its response.
 *
 * No request waits for more than a second, and none waits while no read needs the password. */
#ifndef TD_TICDC_LOGIN_PACE_H
#define TD_TICDC_LOGIN_PACE_H

#include <stdint.h>

#define TD_POLL_SLOTS 256

/* The kinds of reads for which a version of TiCDC may want the password. */
enum td_read {
	/* A request that changes something, or a read that never carries the credentials. */
	TD_READ_NONE,
	TD_READ_CAPTURES,
	TD_READ_CHANGEFEEDS,
	TD_READ_DETAILS,
	TD_READ_TABLES,
	TD_READ_PROCESSOR,
	TD_READ_CONFIG,
	TD_READ_COUNT
};

/* What all requests of a client share. It starts zeroed. */
struct td_login_pace {
	bool needs_password[TD_READ_COUNT];
	/* When the next poll of a path may log in. A path that has lost its slot does not wait. */
	struct td_poll_slot {
		uint64_t path;
		int64_t next_ms;
	} polls[TD_POLL_SLOTS];
	/* Until then, a request that tests the credentials is in flight. */
	int64_t test_until_ms;
	/* The hash of the credentials that need no test until accepted_until_ms. */
	uint64_t accepted;
	int64_t accepted_until_ms;
};

/* What the pace needs to know of a request that is to carry credentials. */
struct td_paced_request {
	enum td_read read;
	/* The hash of the path and query if this read begins a call, and otherwise 0: the later
	 * requests of a call belong to the same poll. */
	uint64_t polled_path;
	int64_t began_ms;
	/* Set by td_login_pace_sent(). */
	bool is_test;
};

/* Returns the kind of a GET with this path and query. */
enum td_read td_read_of_path(const char *path);

/* Records that TiCDC has refused such a read, which had no credentials. */
void td_login_pace_refused(struct td_login_pace *pace, enum td_read read);

/* Returns after how long the request should ask again, or 0 if it may be sent now. `credentials` is
 * the hash in struct td_login. */
int64_t td_login_pace_delay_ms(const struct td_login_pace *pace,
			       const struct td_paced_request *request, uint64_t credentials,
			       int64_t now_ms);

/* Records that the request is sent with these credentials. */
void td_login_pace_sent(struct td_login_pace *pace, struct td_paced_request *request,
			uint64_t credentials, int64_t now_ms);

/* Records the end of any request. A cancelled test just runs out, because its login may still be
 * under way. */
void td_login_pace_ended(struct td_login_pace *pace, struct td_paced_request *request);

/* Records that TiCDC has checked and accepted these credentials. */
void td_login_pace_accepted(struct td_login_pace *pace, uint64_t credentials, int64_t now_ms);

#endif
