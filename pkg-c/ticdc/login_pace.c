/* The routes that want the password are in the claims
 * claim_a_later_version_wants_the_password_for_reads_and_cannot_move_a_table and
 * claim_a_later_classic_version_wants_the_password_for_the_captures. */
#include "ticdc/login_pace.h"

#include "base/clock.h"

#include <fnmatch.h>
#include <stddef.h>

#define WAIT_MAX_MS 1000
#define POLL_PERIOD_MS 1000
static_assert(POLL_PERIOD_MS <= WAIT_MAX_MS, "a poll can wait for its period");
/* How often a request looks whether the test of the credentials has ended. */
#define TEST_POLL_MS 20
/* How long accepted credentials need no test. If TiDB's password changes within this time, several
 * logins can fail together. */
#define ACCEPTED_MS 2000

/* The first match counts. */
static const struct {
	const char *pattern;
	enum td_read read;
} routes[] = {
	{"/api/v1/captures", TD_READ_CAPTURES},
	{"/api/v2/changefeeds/*/tables[?]*", TD_READ_TABLES},
	{"/api/v2/changefeeds/*", TD_READ_DETAILS},
	{"/api/v2/changefeeds*", TD_READ_CHANGEFEEDS},
	{"/api/v2/processors/*", TD_READ_PROCESSOR},
	{"/config", TD_READ_CONFIG},
};

enum td_read td_read_of_path(const char *path)
{
	for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++)
		if (fnmatch(routes[i].pattern, path, 0) == 0)
			return routes[i].read;
	return TD_READ_NONE;
}

void td_login_pace_refused(struct td_login_pace *pace, enum td_read read)
{
	pace->needs_password[read] = true;
	/* The details of many changefeeds are read side by side, after their list. */
	if (read == TD_READ_CHANGEFEEDS)
		pace->needs_password[TD_READ_DETAILS] = true;
}

static bool has_reads_with_password(const struct td_login_pace *pace)
{
	for (size_t i = 0; i < TD_READ_COUNT; i++)
		if (pace->needs_password[i])
			return true;
	return false;
}

static bool is_accepted(const struct td_login_pace *pace, uint64_t credentials, int64_t now_ms)
{
	return pace->accepted == credentials && now_ms < pace->accepted_until_ms;
}

int64_t td_login_pace_delay_ms(const struct td_login_pace *pace,
			       const struct td_paced_request *request, uint64_t credentials,
			       int64_t now_ms)
{
	const struct td_poll_slot *poll = &pace->polls[request->polled_path % TD_POLL_SLOTS];
	int64_t due_ms = now_ms;

	if (!has_reads_with_password(pace))
		return 0;
	if (now_ms < pace->test_until_ms && !is_accepted(pace, credentials, now_ms))
		due_ms += TEST_POLL_MS;
	if (request->polled_path && poll->path == request->polled_path)
		due_ms = td_max_ms(due_ms, poll->next_ms);
	due_ms = td_min_ms(due_ms, request->began_ms + WAIT_MAX_MS);
	return td_max_ms(due_ms - now_ms, 0);
}

void td_login_pace_sent(struct td_login_pace *pace, struct td_paced_request *request,
			uint64_t credentials, int64_t now_ms)
{
	struct td_poll_slot *poll = &pace->polls[request->polled_path % TD_POLL_SLOTS];

	if (request->polled_path)
		*poll = (struct td_poll_slot){request->polled_path, now_ms + POLL_PERIOD_MS};
	request->is_test = !is_accepted(pace, credentials, now_ms);
	if (request->is_test)
		pace->test_until_ms = now_ms + WAIT_MAX_MS;
}

void td_login_pace_ended(struct td_login_pace *pace, struct td_paced_request *request)
{
	if (request->is_test)
		pace->test_until_ms = 0;
	request->is_test = false;
}

void td_login_pace_accepted(struct td_login_pace *pace, uint64_t credentials, int64_t now_ms)
{
	pace->accepted = credentials;
	pace->accepted_until_ms = now_ms + ACCEPTED_MS;
}
