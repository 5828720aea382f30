/* Decides who runs a drain and writes its DrainRequest's status. The pod's own sidecar has
 * priority. If it is gone, or TiCDC refuses its requests, a "helper" takes over: the sidecar of
 * another pod, or the controller. */
#include "reports/write_policy.h"

#include "core/facts.h"
#include "core/polling.h"
#include "core/status.h"
#include "core/turn.h"

/* How long to wait for TiCDC's first response. A process that takes over another pod's drain writes
 * no progress to the DrainRequest during this wait. */
#define FIRST_CONTACT_MS 15000

enum writer {
	/* No process is in charge of the DrainRequest's status. There is no status yet, or the
	 * status is about a TiCDC process that has restarted since. */
	WRITER_NONE,
	WRITER_SIDECAR,
	WRITER_WANTED,
	WRITER_THIS_HELPER,
	WRITER_OTHER_HELPER,
};

static enum writer named_writer(const struct td_write_input *input)
{
	const struct td_drainrequest *object = input->object;

	if (!object || !object->has_status)
		return WRITER_NONE;
	if (object->help == TD_HELP_GIVEN)
		return input->helper && td_drainrequest_is_helped_by(object, input->helper)
			       ? WRITER_THIS_HELPER
			       : WRITER_OTHER_HELPER;
	if (input->is_outdated)
		return WRITER_NONE;
	return object->help == TD_HELP_WANTED ? WRITER_WANTED : WRITER_SIDECAR;
}

/* True if the DrainRequest is finished, and the caller must not write its status any more. */
static bool is_closed(const struct td_write_input *input)
{
	const struct td_drainrequest *object = input->object;

	if (!object || !object->is_finished)
		return false;
	/* After a forced deletion of the pod, its own sidecar may write only another final status,
	 * because request_gc.c would overwrite any other. */
	if (!input->helper && input->is_pod_gone && input->finality != TD_FINAL)
		return true;
	if (input->is_outdated)
		return false;
	if (!object->report_of[0])
		/* A user has created this DrainRequest to ask for one drain. Once finished, it
		 * stays finished. */
		return true;
	if (input->helper)
		return object->help != TD_HELP_GIVEN || object->has_finished_annotation;
	/* The pod's own sidecar may revise a helper's final status and its own, for example after
	 * TiCDC has restarted. */
	return object->help != TD_HELP_GIVEN && !input->has_written && !input->is_refilled;
}

static enum td_write write_as_writer(const struct td_write_input *input)
{
	bool wants_help = input->access == TD_ACCESS_REFUSED && input->finality == TD_IN_PROGRESS;

	return wants_help ? TD_WRITE_HELP_WANTED : TD_WRITE_STATUS;
}

/* Called when the status says that TiCDC rejects the requests of its last writer. Takes over the
 * drain if TiCDC accepts our requests, or if only the drain's result is left to write. */
static enum td_write answer_call_for_help(const struct td_write_input *input)
{
	if (input->access == TD_ACCESS_WORKS || input->finality != TD_IN_PROGRESS)
		return TD_WRITE_STATUS;
	return TD_WRITE_NOTHING;
}

static bool reports_empty_pod(const struct td_write_input *input)
{
	return input->object && input->object->is_finished && input->object->is_drained &&
	       !input->is_outdated;
}

static enum td_write decide_for_sidecar(const struct td_write_input *input, enum writer writer)
{
	if (writer == WRITER_WANTED)
		return answer_call_for_help(input);
	if (writer != WRITER_OTHER_HELPER)
		return write_as_writer(input);
	if (input->access != TD_ACCESS_WORKS)
		return TD_WRITE_NOTHING;
	/* Another sidecar or the controller has already written Drained. The pod's own sidecar must
	 * not move the phase back while it verifies that the capture is still empty. */
	if (reports_empty_pod(input) && input->finality != TD_FINAL)
		return TD_WRITE_NOTHING;
	return TD_WRITE_STATUS;
}

static enum td_write decide_for_helper(const struct td_write_input *input, enum writer writer)
{
	bool is_taken = writer == WRITER_SIDECAR || writer == WRITER_OTHER_HELPER;

	if (writer == WRITER_WANTED)
		return answer_call_for_help(input);
	if (is_taken && !input->is_unchanged)
		return TD_WRITE_STEP_BACK;
	/* TiCDC has not responded yet, so there is nothing to add to the DrainRequest's status. */
	if (input->access == TD_ACCESS_UNKNOWN && (is_taken || input->finality == TD_IN_PROGRESS))
		return TD_WRITE_NOTHING;
	return write_as_writer(input);
}

enum td_write td_write_decide(const struct td_write_input *input)
{
	if (is_closed(input))
		return input->helper ? TD_WRITE_STEP_BACK : TD_WRITE_NOTHING;
	if (input->helper)
		return decide_for_helper(input, named_writer(input));
	return decide_for_sidecar(input, named_writer(input));
}

static enum td_access works_if(bool condition)
{
	return condition ? TD_ACCESS_WORKS : TD_ACCESS_UNPROVEN;
}

/* A native drain is detected with a drain request for a made-up capture. That request counts, too,
 * because the real one may wait long, and other helpers would begin the same drain meanwhile. */
static bool has_accepted_drain_request(const struct td_core *core)
{
	bool has_accepted_probe = td_core_status(core).family == TD_FAMILY_NATIVE &&
				  td_core_has_succeeded(core, TD_REQUEST_FAMILY) &&
				  !td_core_is_failing(core, TD_REQUEST_FAMILY);

	return has_accepted_probe || td_core_has_succeeded(core, TD_REQUEST_DRAIN);
}

enum td_access td_access_of(const struct td_core *core, const struct td_drain_status *status,
			    int64_t now_ms)
{
	const struct td_core_status drain = td_core_status(core);
	bool has_counts = td_core_has_counts(core);
	bool is_failing = td_core_is_failing(core, TD_REQUEST_DRAIN);

	if (status->wants_help)
		return TD_ACCESS_REFUSED;
	if (drain.state == TD_STATE_IDLE)
		return TD_ACCESS_UNKNOWN;
	if (drain.state == TD_STATE_IDENTIFYING && td_core_awaited_pod(core) && has_counts)
		return works_if(drain.family != TD_FAMILY_UNKNOWN);
	if (drain.state == TD_STATE_IDENTIFYING && !drain.lacks_destination)
		return td_core_time_in_state_ms(core, now_ms) < FIRST_CONTACT_MS
			       ? TD_ACCESS_UNKNOWN
			       : TD_ACCESS_UNPROVEN;
	if (drain.state == TD_STATE_EMPTY || drain.state == TD_STATE_DRAINED)
		return TD_ACCESS_WORKS;
	if (td_state_is_terminal(drain.state))
		return works_if(has_counts);
	if (drain.state == TD_STATE_ASKING)
		return works_if(has_accepted_drain_request(core) && !is_failing);
	return works_if(!is_failing);
}
