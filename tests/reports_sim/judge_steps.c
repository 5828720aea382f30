/* What must hold at every step. Of the sidecars, the judge sees only what leaves them: writes to
 * the API server, drain calls to TiCDC, and responses to hooks.
 *
 *  - A gate opens over work only with a stated reason.
 *  - A sidecar drains another pod only if that is wanted, and the pod's own sidecar needs help.
 *  - A terminating pod whose sidecar is dead gets help.
 *  - A status names its writer. Another writer takes over by a conditional write, and for a cause.
 *  - The closed status of a removed pod stays closed. */
#include "truth.h"

#include "base/json.h"

#include <string.h>

/* A proof is valid for 2 s, so work that has arrived since then cannot be known. */
#define PROOF_MS (TD_PROOF_VALID_MS + 500)
/* The first helper has begun by then. */
#define HELP_MS (35 * SECOND)

/* ---- gates ---- */

static bool states_reason(const char *line)
{
	static const char *const reasons[] = {"UNDRAINED", "no other TiCDC capture can take", "looked empty", NULL};

	for (const char *const *reason = reasons; *reason; reason++)
		if (strstr(line, *reason))
			return true;
	return false;
}

/* True if the sidecar had reason to take the hook for the restart of a single container. */
static bool looks_like_restart(const struct pod *pod)
{
	return pod->deleted_ms == NEVER || is_recent(pod->deleted_ms, SECOND) || !has_been_sound(pod, SECOND);
}

void judge_gate_opened(struct pod *pod, const char *line)
{
	struct truth *truth = truth_of(pod);

	sim_trace(pod->name, "* its gate opens: %s", line);
	truth->gate_said_empty = strstr(line, "is empty") != NULL;
	if (!holds_work(pod) || is_recent(truth->empty_ms, PROOF_MS))
		return;
	if (states_reason(line) || (strstr(line, "this container restarts") && looks_like_restart(pod)))
		sim_count("gate: opened over work, with a reason");
	else
		sim_fail("the gate of %s opens over work without a reason: %s", pod->name, line);
}

/* ---- help ---- */

/* The last moment at which the pod's own sidecar needed help. With a stale cache it does not see a
 * request, but its hooks still tell it that its pod stops. */
static int64_t needed_help_ms(const struct pod *pod, bool is_about_request)
{
	const struct truth *truth = truth_of(pod);
	int64_t needed_ms = later(truth->impaired_ms, truth->asked_ms);

	return is_about_request ? later(needed_ms, truth->stale_ms) : needed_ms;
}

void judge_drain_call(const struct daemon *caller, int capture)
{
	const struct pod *pod = world.capture_pods[capture];
	const struct truth *truth = truth_of(pod);
	bool is_refused = pod->flaw == FLAW_PASSWORD || pod->flaw == FLAW_TICDC_PORT;

	if (truth->wanted_ms == NEVER && pod->deleted_ms == NEVER) {
		sim_fail("%s drains %s, which is neither terminating nor requested", caller->pod->name, pod->name);
		return;
	}
	if (caller->pod == pod || is_refused)
		return;
	if (needed_help_ms(pod, truth->is_requested) < truth->wanted_ms - CAUSE_MS)
		sim_fail("%s drains %s, whose own sidecar has never needed help", caller->pod->name, pod->name);
	else if (!is_recent(needed_help_ms(pod, true), CAUSE_MS) && has_been_sound(caller->pod, CAUSE_MS))
		sim_fail("%s still drains %s, whose own sidecar needs no help", caller->pod->name, pod->name);
}

/* True if some pod could help, and no pod that may be ahead of it in rank has had any fault. */
static bool are_helpers_sound(const struct pod *subject)
{
	bool has_helper = false;

	FOR_EACH_POD (pod) {
		const struct truth *truth = truth_of(pod);
		bool is_long_gone = pod->is_removed && !is_recent(pod->removal_ms, HELP_MS);

		if (pod == subject || !pod->sidecar.name || is_long_gone)
			continue;
		if (!has_been_sound(pod, HELP_MS) || is_recent(later(truth->unfit_ms, truth->blind_ms), HELP_MS) ||
		    pod->flaw != FLAW_NONE)
			return false;
		has_helper = true;
	}
	return has_helper;
}

static void judge_help_comes(const struct pod *pod)
{
	const struct truth *truth = truth_of(pod);
	const struct record *report = report_of(pod);
	bool is_abandoned = !is_recent(later(pod->deleted_ms, truth->running_ms), HELP_MS) && !pod->daemon;

	if (!pod->sidecar.name || !is_serving(&pod->ticdc) || !is_abandoned || is_recent(truth->blind_ms, HELP_MS))
		return;
	if ((!report || !report->writer || report->writer == pod) && are_helpers_sound(pod))
		sim_fail("%s is terminating without a sidecar, and gets no help", pod->name);
}

void judge_tick(void)
{
	truth_tick();
	if (sim_now_ms() % SECOND != 0)
		return;
	FOR_EACH_POD (pod)
		if (pod->deleted_ms != NEVER && !pod->is_removed)
			judge_help_comes(pod);
}

/* ---- writers ---- */

/* True if the pod is removed or in its last phase, so that any sidecar may close its status. */
static bool has_ended(const struct pod *pod)
{
	return pod->is_removed || (pod->ended_ms != NEVER && pod->node_lost_ms == NEVER);
}

/* The sidecar that is in charge of a status: its last writer, and at first the pod's own. */
static const struct pod *holder_of(const struct record *record)
{
	return record->writer ? record->writer : record->subject;
}

/* True if the holder of a status could not go on, or has asked for help. */
static bool has_cause_for_takeover(const struct record *record, const json_t *before)
{
	const struct pod *holder = holder_of(record);

	if (asks_for_help(before))
		return true;
	if (holder == record->subject)
		return is_recent(needed_help_ms(holder, !is_report(before)), CAUSE_MS);
	return !has_been_sound(holder, CAUSE_MS) || is_recent(truth_of(holder)->unfit_ms, CAUSE_MS);
}

/* True if the writer of the pod's report answers a request for that pod, as is its job. */
static bool writes_report(const struct pod *writer, const struct record *request)
{
	const struct record *report = report_of(request->subject);

	return report && report != request && report->writer == writer;
}

static void judge_takeover(const struct record *record, const struct pod *writer, const json_t *before,
			   const struct api_request *cause)
{
	const char *name = td_json_get_string(before, "metadata.name");
	const struct pod *holder = holder_of(record);

	if (!td_json_get_path(cause->body, "metadata.resourceVersion"))
		sim_fail("%s takes %s over from %s without a resourceVersion", writer->name, name, holder->name);
	else if (writer == record->subject)
		sim_count("takeover: the pod's own sidecar, from a helper");
	else if (has_ended(record->subject))
		sim_count("takeover: after the pod's end"); /* judge_end.c looks at the result */
	else if (!has_cause_for_takeover(record, before) && !writes_report(writer, record))
		sim_fail("%s takes %s over from %s, which is well and has not asked for help", writer->name, name,
			 holder->name);
	else if (holder == record->subject)
		sim_count("takeover: a helper, from the pod's own sidecar");
	else
		sim_count("takeover: a helper, from another helper");
}

/* The condition Helped names a helper. Without it the writer is the pod's own sidecar, or any
 * sidecar once the pod has ended. A status that asks for help has no writer. */
static void judge_name(const struct record *record, const struct pod *writer)
{
	const json_t *helped = td_json_find(td_json_get_path(record->object, "status.conditions"), "type", "Helped");
	bool is_named = helped ? asks_for_help(record->object) || td_json_string_equals(helped, "message", writer->name)
			       : writer == record->subject || has_ended(record->subject);

	if (!is_named)
		sim_fail("%s writes %s, which names another writer", writer->name,
			 td_json_get_string(record->object, "metadata.name"));
}

/* After a forced deletion the pod's own sidecar runs on for a moment. It may correct the closed report
 * with a result, but if it wrote its progress, it and request_gc.c would write by turns. */
static void judge_reopening(const struct record *record, const struct pod *writer, const json_t *before)
{
	bool is_reopened = td_json_get_path(before, "status.completionTime") &&
			   !td_json_get_path(record->object, "status.completionTime");
	bool knows_of_removal = !is_recent(record->subject->removed_ms, SECOND) && has_been_sound(writer, CAUSE_MS);

	if (is_reopened && record->subject->is_removed && knows_of_removal)
		sim_fail("%s reopens %s after the pod's removal", writer->name, td_json_get_string(before, "metadata.name"));
}

static void trace_status(const struct pod *writer, const json_t *object)
{
	const json_t *status = td_json_get_path(object, "status");

	sim_trace(writer->name, "writes %s: %s/%s%s%s, %s, tables %s: %s", td_json_get_string(object, "metadata.name"),
		  td_json_get_string_or(status, "phase", "-"), td_json_get_string_or(status, "reason", "-"),
		  td_json_get_path(status, "completionTime") ? " (closed)" : "",
		  asks_for_help(object) ? " (asks for help)" : "", td_json_get_string_or(status, "captureID", "no capture"),
		  td_json_get_string_or(status, "tables", "-"), td_json_get_string_or(status, "message", ""));
}

static void judge_status(struct record *record, const json_t *before, const struct api_request *cause)
{
	struct pod *writer = ((struct daemon *)cause->owner)->pod;

	if (sim_is_tracing())
		trace_status(writer, record->object);
	judge_name(record, writer);
	if (writer != holder_of(record))
		judge_takeover(record, writer, before, cause);
	judge_reopening(record, writer, before);
	truth_note_writer(record, writer);
}

void judge_write(const char *plural, const json_t *before, const json_t *after, const struct api_request *cause)
{
	struct record *record;

	if (strcmp(plural, "drainrequests") != 0)
		return;
	record = record_update(before, after);
	if (record->subject && cause && strcmp(cause->subresource, "status") == 0)
		judge_status(record, before, cause);
}
