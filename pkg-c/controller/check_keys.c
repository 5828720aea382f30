/* Decides whether the stored result of a precheck still applies. Each result is stored with a
 * "key", which is a hash of the check's inputs, such as the pod's uid. When an input changes, the
 * key changes, and the result is no longer used. */
#include "controller/prechecks_internal.h"

uint64_t td_check_key(const struct td_prechecks *prechecks, enum td_check id)
{
	uint64_t pods = td_key_add(prechecks->spec_key, prechecks->pod_set_key);
	uint64_t subject = td_key_add(prechecks->spec_key, prechecks->pod_key);
	uint64_t replacement = td_key_add(td_key_add(pods, prechecks->pod_key),
					  prechecks->owners_key + prechecks->pod_is_missing);

	switch (id) {
	case TD_CHECK_TEMPLATE:
	case TD_CHECK_TOKEN:
	case TD_CHECK_COUNT:
		break;
	case TD_CHECK_PODS:
	case TD_CHECK_SERVICE:
		return subject;
	case TD_CHECK_STATEFULSETS:
	case TD_CHECK_DEPLOYMENTS:
	case TD_CHECK_GROUPS:
		return pods;
	case TD_CHECK_NAMESPACE:
		return td_key_add(pods, prechecks->pod_is_drained);
	case TD_CHECK_EVICTION:
		return td_key_add(td_key_add(pods, prechecks->pod_key), prechecks->ready_pods);
	case TD_CHECK_CLUSTER:
	case TD_CHECK_ADMISSION:
		return replacement;
	case TD_CHECK_QUOTAS:
		return td_key_add(replacement,
				  prechecks->checks[TD_CHECK_ADMISSION].answer_err.code);
	case TD_CHECK_CONTROL:
		return td_key_add(replacement, prechecks->control);
	}
	return prechecks->spec_key;
}

bool td_checks_are_valid(const struct td_prechecks *prechecks, enum td_check first,
			 enum td_check last, int64_t now_ms)
{
	for (enum td_check id = first; id <= last; id++)
		if (!td_check_is_valid(&prechecks->checks[id].result, td_check_key(prechecks, id),
				       now_ms))
			return false;
	return true;
}

bool td_check_is_answered(const struct td_prechecks *prechecks, enum td_check id)
{
	const struct td_check_result *result = &prechecks->checks[id].result;

	return result->kind == TD_RESULT_ANSWERED && result->key == td_check_key(prechecks, id);
}
