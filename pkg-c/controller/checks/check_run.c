/* Runs a check of check_table.c, and stores the response as its result.
 *
 * A transient error, such as a 500, fails a check only if it persists while other requests succeed.
 * This tells a real obstacle, such as a broken admission webhook, from an API server that is down
 * or starting. */
#include "controller/checks/check_run.h"

#include "base/hash.h"
#include "controller/queue/api_error.h"
#include "kube/status.h"

/* ---- which results are valid ---- */

uint64_t td_check_key(const struct check *check)
{
	const struct td_prechecks *prechecks = check->prechecks;
	const struct {
		enum input input;
		uint64_t value;
	} inputs[] = {
		{POD_SET, prechecks->pod_set_key},
		{SUBJECT, prechecks->pod_key},
		{SUBJECT_IS_DRAINED, prechecks->pod_is_drained},
		{READY_PODS, prechecks->ready_pods},
		{OWNERS, prechecks->owners_key + prechecks->pod_is_missing},
		{ADMISSION_ERROR, prechecks->checks[TD_CHECK_ADMISSION].answer_err.code},
		{CONTROL_KIND, prechecks->control},
	};
	uint64_t key = prechecks->spec_key;

	for (size_t i = 0; i < sizeof(inputs) / sizeof(inputs[0]); i++)
		if (check->type->inputs & inputs[i].input)
			key = td_hash_add(key, inputs[i].value);
	return key;
}

bool td_checks_are_valid(const struct td_prechecks *prechecks, unsigned set, int64_t now_ms)
{
	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++) {
		const struct check *check = &prechecks->checks[id];

		if ((set & 1u << id) &&
		    !td_check_is_valid(&check->result, td_check_key(check), now_ms))
			return false;
	}
	return true;
}

bool td_check_is_answered(const struct td_prechecks *prechecks, enum td_check id)
{
	const struct check *check = &prechecks->checks[id];

	return check->result.kind == TD_RESULT_ANSWERED && check->result.key == td_check_key(check);
}

/* ---- responses ---- */

bool td_check_is_dispensable(const struct check *check, const struct td_error *err)
{
	switch (check->type->on_error) {
	case ERROR_BLOCKS:
		return false;
	case OUTAGE_BLOCKS:
		return !td_error_is_transient(err);
	case OUTAGE_BLOCKS_IF_FOUND:
		return !td_error_is_transient(err) || json_array_size(check->answer.kept) == 0;
	case ERROR_IS_ANSWER:
		break;
	}
	return true;
}

/* True if the error is final. False if the error may be temporary, so that the request should be
 * retried. */
static bool is_definite(const struct check *check, const struct td_error *err)
{
	bool was_never_allowed = td_kube_lacks_permission(err) && !check->answer.kept;

	if (check->type->retries_not_found && err->http_status == 404)
		return false;
	if (check->type->is_optional && was_never_allowed && check->api_server_works)
		return true;
	return td_error_patience_ms(err, false) == 0;
}

void td_check_store(struct check *check, const struct td_error *err, int64_t now_ms)
{
	struct td_prechecks *prechecks = check->prechecks;

	json_decref(check->answer.kept);
	check->answer = check->incoming;
	check->incoming = (struct payload){0};
	check->answer_err = *err;
	check->result.kind = TD_RESULT_ANSWERED;
	check->result.key = check->sent_key;
	td_query_answered(&check->result.time, check->sent_ms, now_ms);
	/* This expiry time is provisional. td_check_schedule() replaces it with one that depends on
	 * the check's polling period. */
	check->result.expires_ms = check->result.time.observed_ms + DRY_RUN_TIMEOUT_MS;
	if (check->type->stored)
		check->type->stored(check, now_ms);
	prechecks->is_evaluated = false;
}

/* Returns since when a check has been failing in this way. A denial does not inherit the time of
 * other errors: an API server that was down denies all requests until it has loaded its roles. */
static int64_t failing_since_ms(const struct td_check_result *result)
{
	return result->denials.is_running ? result->denials.since_ms : result->errors.since_ms;
}

static void handle_error(struct check *check, const struct td_error *err, int64_t now_ms)
{
	struct td_check_result *result = &check->result;
	int64_t patience_ms = td_error_patience_ms(err, check->prechecks->pod_is_drained);
	bool is_answer = is_definite(check, err);

	json_decref(check->incoming.kept);
	check->incoming = (struct payload){0};
	if (is_answer && td_check_is_dispensable(check, err)) {
		td_streak_update(&result->errors, false, now_ms);
		td_check_store(check, err, now_ms);
		return;
	}
	td_streak_update(&result->errors, true, now_ms);
	result->error_ms = now_ms;
	check->err = *err;
	result->error_lasts =
		check->api_server_works && check->sent_ms - failing_since_ms(result) >= patience_ms;
	if (result->error_lasts && td_check_is_dispensable(check, err) && err->http_status != 404)
		td_check_store(check, err, now_ms);
}

void td_check_on_response(json_t *object, const struct td_error *err, void *userdata)
{
	struct check *check = userdata;
	int64_t now_ms = td_loop_now_ms(check->prechecks->queue->context->loop);

	td_streak_update(&check->result.denials, td_error_is_denial(err), now_ms);
	if (err->code != TD_OK) {
		handle_error(check, err, now_ms);
		return;
	}
	if (object)
		replace_json(&check->incoming.kept, object);
	td_streak_update(&check->result.errors, false, now_ms);
	td_check_store(check, err, now_ms);
}

void td_check_start(struct check *check, struct td_clock *clock)
{
	struct td_prechecks *prechecks = check->prechecks;
	const struct td_streak *errors = &check->result.errors;
	int64_t recent_ms =
		errors->is_running ? errors->since_ms : clock->now_ms - TD_FRESH_CHECK_MS;

	check->sent_key = td_check_key(check);
	check->sent_ms = clock->now_ms;
	check->api_server_works = prechecks->queue->success_ms > recent_ms;
	if (!check->type->send(check)) {
		/* No request was needed (for example, there is no pod to evict). Clear the old
		 * answer and mark the check as skipped. Keep stray_pods, so that the status still
		 * warns about pods that podSelector misses. */
		check->incoming.stray_pods = check->answer.stray_pods;
		td_check_store(check, &(struct td_error){.code = TD_OK}, clock->now_ms);
		check->result =
			(struct td_check_result){.kind = TD_RESULT_SKIPPED, .key = check->sent_key};
	}
	if (!td_queue_is_busy(&check->call))
		clock->wake_ms = clock->now_ms;
}
