/* Computes when a check is due, from its periods in check_table.c and from its last result. */
#include "controller/checks/check_schedule.h"

#include "base/clock.h"
#include "controller/queue/api_error.h"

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

int64_t td_streak_retry_ms(const struct td_streak *streak, int64_t last_ms)
{
	int64_t wait_ms = last_ms - streak->since_ms;

	if (wait_ms < RETRY_FIRST_MS)
		return last_ms + RETRY_FIRST_MS;
	return last_ms + td_min_ms(wait_ms, RETRY_MAX_MS);
}

bool td_check_is_valid(const struct td_check_result *result, uint64_t key, int64_t now_ms)
{
	if (result->kind == TD_RESULT_NONE || result->key != key)
		return false;
	return result->kind == TD_RESULT_SKIPPED || now_ms < result->expires_ms;
}

static int period_s(const struct td_check_timing *timing, enum td_pace pace)
{
	if (pace == TD_PACE_IDLE)
		return timing->idle_s;
	return pace == TD_PACE_WAITING ? timing->waiting_s : timing->draining_s;
}

static int64_t answer_due_ms(struct td_check_result *result, const struct td_check_demand *demand)
{
	const struct td_check_timing *timing = &demand->timing;
	int64_t due_ms = result->time.observed_ms + INT64_C(1000) * period_s(timing, demand->pace);

	if (result->refusals.is_running && demand->pace != TD_PACE_IDLE)
		due_ms = td_min_ms(due_ms,
				   td_streak_retry_ms(&result->refusals, result->time.observed_ms));
	result->expires_ms = due_ms + (timing->is_slow ? DRY_RUN_GRACE_MS : GRACE_MS);
	if (demand->pace != TD_PACE_ACTING || !timing->guards_action)
		return due_ms;
	if (result->time.sent_ms < demand->action_ms)
		return TD_NEVER_MS;
	return td_min_ms(due_ms, result->time.observed_ms + ACTING_PERIOD_MS);
}

int64_t td_check_schedule(struct td_check_result *result, uint64_t key,
			  const struct td_check_demand *demand)
{
	bool has_result = result->kind != TD_RESULT_NONE && result->key == key;
	int64_t retry_ms = td_streak_retry_ms(&result->errors, result->error_ms);
	int64_t due_ms = TD_NEVER_MS;

	if (has_result)
		due_ms = result->kind == TD_RESULT_SKIPPED ? INT64_MAX
							   : answer_due_ms(result, demand);
	if (!result->errors.is_running)
		return due_ms;
	/* A skipped check is never due, so its error would block the controller for ever. */
	if (result->kind == TD_RESULT_SKIPPED)
		return retry_ms;
	/* A new error is followed up until it has passed or lasts, even if the last answer is
	 * valid. The controller keeps listing the pods for as long as that is open. */
	return result->error_lasts && due_ms > retry_ms ? due_ms : retry_ms;
}

int64_t td_error_patience_ms(const struct td_error *err, bool is_urgent)
{
	if (is_urgent && td_error_is_webhook_failure(err))
		return URGENT_PATIENCE_MS;
	if (td_error_is_transient(err))
		return TRANSIENT_PATIENCE_MS;
	return td_error_is_denial(err) ? DENIAL_PATIENCE_MS : 0;
}
