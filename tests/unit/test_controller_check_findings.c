/* When the answers of the checks blame the sidecar for a full quota, which turns injection off. */
#include "base_test.h"
#include "json_text.h"

#include "controller/checks/check_findings.h"
#include "controller/checks/check_run.h"
#include "controller/checks/check_table.h"

#define POD                                                                                                                 \
	"{'metadata': {'name': 'p'}, 'spec': {'containers': [{'name': 'ticdc', 'resources': {'requests': {'cpu': '1'}}}]}}"
/* Without the old pod there is room for TiCDC's 1000m, but not for the sidecar's 10m. */
#define EXCEEDED(requested) "exceeded quota: q, requested: cpu=" requested ", used: cpu=2, limited: cpu=2"
#define TRIAL_MS 5000
/* The API server names only this quota, which has room when the old pod is gone. */
#define TOO_MANY_PODS "exceeded quota: count, requested: pods=1, used: pods=2, limited: pods=2"
#define CPU_QUOTA "{'items': [{'metadata': {'name': 'q'}, 'status': {'hard': {'cpu': '2'}, 'used': {'cpu': '2'}}}]}"
#define TEMPLATE "{'spec': {'sidecar': {'name': 'ticdc-drain', 'resources': {'requests': {'cpu': '10m'}}}}}"

struct example {
	const char *claim;
	int64_t pods_listed_ms;
	bool pod_is_gone, a_pod_terminates, is_left_out, control_is_admitted, control_ran_once;
	bool has_quota_of_pods;
	bool blames_sidecar;
};

static void answer(struct td_prechecks *prechecks, enum td_check id, int64_t sent_ms)
{
	struct check *check = &prechecks->checks[id];

	check->result = (struct td_check_result){.kind = TD_RESULT_ANSWERED,
						 .key = td_check_key(check),
						 .time = {.sent_ms = sent_ms, .observed_ms = sent_ms},
						 .expires_ms = INT64_MAX};
}

static void exceed_quota(struct check *check, const char *text)
{
	(void)td_error_set(&check->answer_err, TD_ERR_HTTP, "403 Forbidden: %s", text);
	check->answer_err.http_status = 403;
}

static bool blames_sidecar(const struct example *example)
{
	static struct td_prechecks prechecks;
	json_t *pod = parse(POD), *quotas = parse(CPU_QUOTA), *template = parse(TEMPLATE);

	prechecks = (struct td_prechecks){.template = {.mode = TD_ROLLOUT_ALL_PODS, .container = "ticdc"},
					  .filter = {"app=ticdc", "ticdc"},
					  .pod = pod,
					  .answered_pod = pod,
					  .sidecar_is_left_out = example->is_left_out,
					  .control = TD_CONTROL_OPTED_OUT};
	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++)
		prechecks.checks[id] = (struct check){.prechecks = &prechecks, .type = &td_check_types[id]};
	prechecks.checks[TD_CHECK_PODS].answer = (struct payload){.kept = example->pod_is_gone ? NULL : pod,
								  .has_terminating_pod = example->a_pod_terminates};
	exceed_quota(&prechecks.checks[TD_CHECK_ADMISSION], EXCEEDED("1010m"));
	if (example->control_is_admitted)
		prechecks.checks[TD_CHECK_CONTROL].answer.kept = pod;
	else
		exceed_quota(&prechecks.checks[TD_CHECK_CONTROL], EXCEEDED("1"));
	if (example->has_quota_of_pods) {
		exceed_quota(&prechecks.checks[TD_CHECK_ADMISSION], TOO_MANY_PODS);
		prechecks.checks[TD_CHECK_QUOTAS].answer.kept = quotas;
		prechecks.checks[TD_CHECK_TEMPLATE].answer.kept = template;
		prechecks.control = TD_CONTROL_NONE;
	}
	answer(&prechecks, TD_CHECK_PODS, example->pods_listed_ms);
	/* A refusal of the sidecar counts when a second trial confirms it. */
	for (int64_t now_ms = TRIAL_MS; now_ms <= TRIAL_MS + 2000; now_ms += 2000) {
		answer(&prechecks, TD_CHECK_ADMISSION, now_ms);
		answer(&prechecks, TD_CHECK_QUOTAS, now_ms);
		answer(&prechecks, TD_CHECK_CONTROL, example->control_ran_once ? TRIAL_MS : now_ms);
		td_checks_evaluate(&prechecks, now_ms);
	}
	json_decref(pod);
	json_decref(quotas);
	json_decref(template);
	assert_int_equal(prechecks.conditions[TD_CONDITION_POD_ADMITTED].status,
			 example->control_ran_once ? TD_STATUS_UNSET : TD_STATUS_FALSE);
	return prechecks.conditions[TD_CONDITION_POD_ADMITTED].cause == TD_CAUSE_SIDECAR_REFUSED;
}

static void an_uncertain_prediction_never_turns_injection_off(void **state)
{
	static const struct example examples[] = {
		{"a LIST after the trial shows the old pod", TRIAL_MS, .blames_sidecar = true},
		{"a quota that the error does not name has no room", TRIAL_MS, .has_quota_of_pods = true,
		 .blames_sidecar = true},
		{"the old pod may have gone since the LIST", TRIAL_MS - 1, .blames_sidecar = false},
		{"only a stale watch shows the old pod", TRIAL_MS, .pod_is_gone = true, .blames_sidecar = false},
		{"a terminating pod is about to free its share", TRIAL_MS, .a_pod_terminates = true,
		 .blames_sidecar = false},
		{"there is room for a pod without the sidecar", TRIAL_MS, .pod_is_gone = true, .control_is_admitted = true,
		 .blames_sidecar = true},
		{"a terminating pod may have made that room", TRIAL_MS, .pod_is_gone = true, .a_pod_terminates = true,
		 .control_is_admitted = true, .blames_sidecar = false},
		{"a pod may have gone before the control, and come back before the second trial", TRIAL_MS,
		 .pod_is_gone = true, .control_is_admitted = true, .control_ran_once = true, .blames_sidecar = false},
		{"injection stays off for the successor of a deleted pod", TRIAL_MS, .a_pod_terminates = true,
		 .is_left_out = true, .blames_sidecar = true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(examples); i++)
		if (blames_sidecar(&examples[i]) != examples[i].blames_sidecar)
			fail_msg("%s", examples[i].claim);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_uncertain_prediction_never_turns_injection_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
