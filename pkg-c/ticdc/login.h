/* Decides whether a request to TiCDC carries the credentials. This module does no I/O.
 *
 * TiCDC checks credentials by a login to TiDB, which may lock the account after a few failures. So
 * once TiCDC has refused them, each request goes out without them:
 *
 *   - A request that needs no user succeeds. Which routes need a user depends on TiCDC's version.
 *   - Any other request gets a 401 that costs no login, and fails with the stored refusal.
 *   - When the pause is over, the first such request is sent again, with the credentials.
 *
 * That lasts until TiCDC accepts such a retry, or the credentials change. */
#ifndef TD_TICDC_LOGIN_H
#define TD_TICDC_LOGIN_H

#include "base/error.h"

/* What all requests of a client share. It starts zeroed, and contains no pointer, so it can outlive
 * the process. */
struct td_login_pause {
	/* The hash of the refused user and password, or 0 if none are refused. */
	uint64_t credentials;
	int64_t until_ms;
	struct td_error refusal;
};

enum td_login_step {
	/* The request is a read that needs no user, or no user is configured. */
	TD_LOGIN_NONE,
	TD_LOGIN_SENT,
	TD_LOGIN_WITHHELD,
	TD_LOGIN_RETRIED,
};

/* The login of one request. It starts zeroed. */
struct td_login {
	enum td_login_step step;
	uint64_t credentials;
};

/* Notes the request's credentials, and returns true if it may carry them. password may be NULL. */
bool td_login_begin(struct td_login *login, const struct td_login_pause *pause, const char *user,
		    const char *password);

/* True if a request that got a 401 is to be sent again, with the credentials that were withheld.
 * The next pause then begins, so that concurrent requests do not log in, too. */
bool td_login_take_retry(struct td_login *login, struct td_login_pause *pause, int64_t now_ms);

/* Records the 401 of a request that has carried the credentials. */
void td_login_refused(const struct td_login *login, struct td_login_pause *pause,
		      const struct td_error *refusal, int64_t now_ms);

/* Records a response other than 401. */
void td_login_passed(const struct td_login *login, struct td_login_pause *pause);

/* True if a request has failed as it does when TiCDC cannot reach TiDB. */
bool td_login_is_unchecked(enum td_error_cause cause);

#endif
