/* Implements managed_mode.h. */
#include "drain/managed_mode.h"

void td_managed_mode_enable(struct td_managed_mode *mode)
{
	if (!mode->managed)
		mode->managed = td_managed_new(&mode->options);
}

void td_managed_mode_done(struct td_managed_mode *mode)
{
	mode->managed = td_managed_free(mode->managed);
}

bool td_managed_mode_is_on(const struct td_managed_mode *mode)
{
	return mode->managed != NULL;
}

struct td_response td_managed_mode_drain(struct td_managed_mode *mode,
					 const struct td_ticdc_endpoint *through)
{
	td_managed_mode_enable(mode);
	return (struct td_response){.kind = TD_REQUEST_DRAIN,
				    .remaining = td_managed_drain(mode->managed, through)};
}

void td_managed_mode_widen_survey(const struct td_managed_mode *mode,
				  struct td_survey_demand *demand)
{
	if (!mode->managed)
		return;
	demand->except = NULL;
	demand->reads_metrics = true;
	demand->timeout_ms = td_max_ms(demand->timeout_ms, TD_LOADS_MS);
}

void td_managed_mode_observe(struct td_managed_mode *mode, const struct td_survey *survey,
			     struct td_peers *peers)
{
	struct td_strv maintained = {0};
	bool is_complete;

	if (!mode->managed)
		return;
	is_complete = td_survey_find_maintained(survey, &maintained);
	td_managed_observe(mode->managed, is_complete ? &maintained : NULL, peers);
	td_strv_done(&maintained);
}

void td_managed_mode_apply_liveness(const struct td_managed_mode *mode, const char *capture,
				    struct td_capture_status *status)
{
	int liveness = mode->managed ? td_managed_liveness(mode->managed, capture) : TD_ALIVE;

	if (status->liveness < liveness)
		status->liveness = liveness;
}
