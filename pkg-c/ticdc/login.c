/* Only a retry can shorten or end a pause. Any other request with credentials was in flight before
 * the pause began, and may not have needed a user. */
#include "ticdc/login.h"

#include "base/hash.h"

#define REFUSED_PAUSE_MS 60000
/* A login that TiDB has not checked cannot lock the account. */
#define UNCHECKED_PAUSE_MS 2000

static int64_t pause_after(const struct td_error *refusal)
{
	return refusal->cause == TD_ERROR_CAUSE_LOGIN_UNCHECKED ? UNCHECKED_PAUSE_MS
								: REFUSED_PAUSE_MS;
}

static bool is_paused(const struct td_login *login, const struct td_login_pause *pause)
{
	return login->credentials == pause->credentials;
}

bool td_login_begin(struct td_login *login, const struct td_login_pause *pause, const char *user,
		    const char *password)
{
	login->credentials = td_hash_add_text(td_hash_string(user), password ? password : "") | 1;
	if (login->step != TD_LOGIN_RETRIED)
		login->step = is_paused(login, pause) ? TD_LOGIN_WITHHELD : TD_LOGIN_SENT;
	return login->step != TD_LOGIN_WITHHELD;
}

bool td_login_take_retry(struct td_login *login, struct td_login_pause *pause, int64_t now_ms)
{
	if (login->step != TD_LOGIN_WITHHELD)
		return false;
	/* The pause has ended while the request was in flight. */
	if (!is_paused(login, pause))
		return true;
	if (now_ms < pause->until_ms)
		return false;
	login->step = TD_LOGIN_RETRIED;
	pause->until_ms = now_ms + pause_after(&pause->refusal);
	return true;
}

void td_login_refused(const struct td_login *login, struct td_login_pause *pause,
		      const struct td_error *refusal, int64_t now_ms)
{
	int64_t until_ms = now_ms + pause_after(refusal);
	bool would_shorten = is_paused(login, pause) && until_ms < pause->until_ms;

	if (would_shorten && login->step != TD_LOGIN_RETRIED)
		return;
	*pause = (struct td_login_pause){
		.credentials = login->credentials, .until_ms = until_ms, .refusal = *refusal};
}

void td_login_passed(const struct td_login *login, struct td_login_pause *pause)
{
	if (login->step == TD_LOGIN_RETRIED && is_paused(login, pause))
		pause->credentials = 0;
}

bool td_login_is_unchecked(enum td_error_cause cause)
{
	return cause == TD_ERROR_CAUSE_LOGIN_UNCHECKED || cause == TD_ERROR_CAUSE_LOGIN_SILENCE;
}
