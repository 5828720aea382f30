/* Implements jump_reports.h. */
#include "health/jump_reports.h"

#include "api/drainrequest.h"
#include "base/memory.h"
#include "core/checkpoint.h"

#include <stdlib.h>

void td_jump_reports_done(struct td_jump_reports *reports)
{
	free(reports->at);
	*reports = (struct td_jump_reports){0};
}

const struct td_reported_jumps *td_jumps_of_report(const struct td_context *context,
						   const struct td_kube_object *object)
{
	const struct td_drainrequest *drain = td_drainrequest_of(object);
	const struct td_reported_jumps *jumps = td_drainrequest_jumps(drain);

	if (jumps &&
	    td_drainrequest_concerns_cluster(drain, context->config->pod_selector, context->pods))
		return jumps;
	return NULL;
}

void td_jump_reports_collect(struct td_jump_reports *reports, const struct td_context *context)
{
	const struct td_kube_object *object;

	td_jump_reports_done(reports);
	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_reported_jumps *jumps = td_jumps_of_report(context, object);

		if (!jumps)
			continue;
		reports->at = td_realloc(reports->at, (reports->count + 1) * sizeof(*reports->at));
		reports->at[reports->count++] = *jumps;
	}
}

uint64_t td_jump_reports_find(const struct td_jump_reports *reports, const char *changefeed)
{
	uint64_t tso = 0;

	for (size_t i = 0; i < reports->count; i++)
		if (td_reported_jumps_contain(&reports->at[i], changefeed))
			tso = td_tso_earlier(tso, reports->at[i].oldest_tso);
	return tso;
}
