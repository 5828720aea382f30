/* Defines how often each check of prechecks.h is repeated. These periods determine the controller's
 * load on the API server: after the rollout is Complete, the checks send at most 30 requests in 10
 * minutes. */
#include "controller/check_schedule.h"

#include "controller/conditions.h"

#include <string.h>

#define RARELY_S 900
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 10000
/* How often the checks are repeated while the controller is about to change a pod. It is shorter
 * than TD_FRESH_CHECK_MS, the maximum age of the results for such a change. */
#define ACTING_PERIOD_MS 4000
/* When a check is due again, its old result stays valid for this long, to give the new request time
 * to finish. */
#define GRACE_MS 15000
#define DRY_RUN_GRACE_MS 40000

#define TRANSIENT_PATIENCE_MS 30000
#define DENIAL_PATIENCE_MS 15000
#define URGENT_PATIENCE_MS 3000

struct row {
	/* The check's polling period in seconds: while the rollout has nothing to do, while it
	 * waits, and while it drains a pod. */
	int idle_s;
	int waiting_s;
	int draining_s;
	bool guards_action;
};

static const struct row owners = {80, 20, 20, true};
static const struct row rows[TD_CHECK_COUNT] = {
	[TD_CHECK_TEMPLATE] = {RARELY_S, 60, 60, true},
	[TD_CHECK_PODS] = {RARELY_S, 60, 60, true},
	[TD_CHECK_STATEFULSETS] = {RARELY_S, RARELY_S, RARELY_S, false},
	[TD_CHECK_DEPLOYMENTS] = {RARELY_S, RARELY_S, RARELY_S, false},
	[TD_CHECK_GROUPS] = {RARELY_S, RARELY_S, RARELY_S, false},
	[TD_CHECK_NAMESPACE] = {RARELY_S, 60, 60, false},
	[TD_CHECK_TOKEN] = {360, 60, 60, true},
	[TD_CHECK_EVICTION] = {360, 30, 5, true},
	[TD_CHECK_CLUSTER] = {RARELY_S, 20, 10, true},
	[TD_CHECK_SERVICE] = {360, 60, 60, false},
	/* This dry run tests whether a new pod would get the sidecar. A failure must be reported
	 * within 2 minutes, so the idle period of 80 s leaves time for a slow dry run. */
	[TD_CHECK_ADMISSION] = {80, 30, 10, true},
	[TD_CHECK_QUOTAS] = {360, 30, 10, true},
	[TD_CHECK_CONTROL] = {RARELY_S, 30, 10, true},
};

static const struct row *row_of(enum td_check check, unsigned owner_kinds)
{
	return owner_kinds ? &owners : &rows[check];
}

int64_t td_streak_retry_ms(const struct td_streak *streak, int64_t last_ms)
{
	int64_t wait_ms = last_ms - streak->since_ms;

	if (wait_ms < RETRY_FIRST_MS)
		return last_ms + RETRY_FIRST_MS;
	return last_ms + (wait_ms < RETRY_MAX_MS ? wait_ms : RETRY_MAX_MS);
}

bool td_check_is_valid(const struct td_check_result *result, uint64_t key, int64_t now_ms)
{
	if (result->kind == TD_RESULT_NONE || result->key != key)
		return false;
	return result->kind == TD_RESULT_SKIPPED || now_ms < result->expires_ms;
}

bool td_check_guards_action(enum td_check check, unsigned owner_kinds)
{
	return row_of(check, owner_kinds)->guards_action;
}

static int64_t period_ms(enum td_check check, const struct td_check_demand *demand)
{
	const struct row *row = row_of(check, demand->owner_kinds);

	if (demand->pace == TD_PACE_IDLE)
		return INT64_C(1000) * row->idle_s *
		       (demand->owner_kinds ? demand->owner_kinds : 1);
	return INT64_C(1000) * (demand->pace == TD_PACE_WAITING ? row->waiting_s : row->draining_s);
}

static int64_t earlier(int64_t a_ms, int64_t b_ms)
{
	return a_ms < b_ms ? a_ms : b_ms;
}

static int64_t answer_due_ms(enum td_check check, struct td_check_result *result,
			     const struct td_check_demand *demand)
{
	bool is_dry_run = check == TD_CHECK_ADMISSION || check == TD_CHECK_CONTROL;
	int64_t due_ms = result->time.observed_ms + period_ms(check, demand);

	if (result->refusals.is_running && demand->pace != TD_PACE_IDLE)
		due_ms = earlier(due_ms,
				 td_streak_retry_ms(&result->refusals, result->time.observed_ms));
	result->expires_ms = due_ms + (is_dry_run ? DRY_RUN_GRACE_MS : GRACE_MS);
	if (demand->pace != TD_PACE_ACTING || !td_check_guards_action(check, demand->owner_kinds))
		return due_ms;
	if (result->time.sent_ms < demand->action_ms)
		return TD_NEVER_MS;
	return earlier(due_ms, result->time.observed_ms + ACTING_PERIOD_MS);
}

int64_t td_check_schedule(enum td_check check, struct td_check_result *result, uint64_t key,
			  const struct td_check_demand *demand)
{
	bool has_result = result->kind != TD_RESULT_NONE && result->key == key;
	int64_t due_ms = TD_NEVER_MS;

	if (has_result)
		due_ms = result->kind == TD_RESULT_SKIPPED ? INT64_MAX
							   : answer_due_ms(check, result, demand);
	if (result->errors.is_running &&
	    due_ms < td_streak_retry_ms(&result->errors, result->error_ms))
		return td_streak_retry_ms(&result->errors, result->error_ms);
	return due_ms;
}

int64_t td_error_patience_ms(const struct td_error *err, bool is_urgent)
{
	bool lacks_right = err->http_status == 403 && strstr(err->text, " cannot ") &&
			   strstr(err->text, " resource ");

	if (is_urgent && strstr(err->text, "failed calling webhook"))
		return URGENT_PATIENCE_MS;
	if (td_error_is_transient(err))
		return TRANSIENT_PATIENCE_MS;
	return lacks_right || err->http_status == 401 ? DENIAL_PATIENCE_MS : 0;
}
