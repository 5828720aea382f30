/* Implements replacement.h. The pod's own settings stand for those of its predecessor, which the
 * report lacks. */
#include "sidecar/replacement.h"

#include "base/clock.h"

#include <string.h>

/* An emptied TiCDC normally exits within Kubernetes' default grace period. */
#define PROMPT_EXIT_MS 30000
/* After TiCDC's exit, the kubelet removes the pod and its owner creates the next within this
 * time. */
#define RECREATION_MS 30000

/* True if the report has ended when TiCDC was told to stop, and shows no stuck work. The last pod
 * of a scale-in keeps its work only because no other capture is left. A helper's report can end
 * long before the hook does. */
static bool exits_promptly(const struct td_drainrequest *report)
{
	bool was_last_pod = strcmp(report->reason, "NoOtherCapture") == 0;

	if (!report->finished_wall_ms || report->help != TD_HELP_NONE)
		return false;
	return td_drainrequest_has_proof(report) || was_last_pod;
}

/* Returns how long after the start of its drain such a TiCDC may still have run. The exit timer
 * allows that long. */
static int64_t longest_stop_ms(const struct td_pod *pod, const struct td_drainrequest *report,
			       int64_t reserve_ms)
{
	int64_t drain_ms = td_max_ms(report->finished_wall_ms - report->began_wall_ms, 0);
	int64_t exit_ms = td_max_ms(pod->former_grace_ms, PROMPT_EXIT_MS);

	return drain_ms + td_max_ms(exit_ms, reserve_ms);
}

bool td_is_created_as_replacement(const struct td_pod *pod, const struct td_drainrequest *report,
				  int64_t reserve_ms)
{
	/* The API server has dated the creation of both objects, so a node's clock may differ. */
	int64_t began_wall_ms =
		report->created_wall_ms ? report->created_wall_ms : report->began_wall_ms;
	int64_t limit_ms = longest_stop_ms(pod, report, reserve_ms) + RECREATION_MS;

	if (!pod->created_wall_ms || !report->began_wall_ms || !exits_promptly(report))
		return true;
	return pod->created_wall_ms - began_wall_ms < limit_ms;
}
