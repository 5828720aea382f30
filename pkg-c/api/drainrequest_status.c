/* Implements drainrequest_status.h. */
#include "api/drainrequest_status.h"

#include "api/lagging_field.h"
#include "base/date.h"
#include "base/json.h"
#include "base/text.h"
#include "core/guard.h"
#include "core/missing_metrics.h"
#include "core/needs.h"
#include "core/stalls.h"
#include "core/status.h"
#include "messages/message.h"
#include "messages/missing_hook.h"
#include "messages/way_text.h"

#include <stdio.h>
#include <string.h>

/* Formats status.tables or status.changefeeds as "moved/total", such as "24/40". A dry run moves
 * nothing, so it shows only the total, such as "40". */
static json_t *format_progress(const struct td_core *core, uint32_t now, uint32_t initial)
{
	if (td_core_status(core).state == TD_STATE_DRY_RUN)
		return json_sprintf("%u", now);
	return json_sprintf("%u/%u", now < initial ? initial - now : 0, initial);
}

static json_t *format_wall_time(int64_t wall_ms)
{
	char text[TD_TIME_TEXT_MAX];

	td_time_format(wall_ms, text);
	return json_string(text);
}

static json_t *format_date(const struct td_drainrequest_status_input *input, int64_t at_ms)
{
	return at_ms ? format_wall_time(input->wall_ms + at_ms - input->now_ms) : json_null();
}

static json_t *format_completion(const struct td_drainrequest_status_input *input)
{
	if (!input->is_finished)
		return json_null();
	return format_wall_time(input->finished_wall_ms ? input->finished_wall_ms : input->wall_ms);
}

/* Builds a status condition. While the drain is in progress, lastTransitionTime is the drain's
 * start time. Otherwise it is the current time. */
static json_t *new_condition(const struct td_drainrequest_status_input *input, const char *type,
			     bool is_true, const char *message)
{
	bool has_begun = td_phase_is_progressing(input->status->phase) && input->core &&
			 td_core_status(input->core).desired->since_ms;

	return json_pack(
		"{s:s, s:s, s:s, s:o, s:o}", "type", type, "status", is_true ? "True" : "False",
		"reason", input->status->reason, "message",
		td_message_with_namespace(message, input->namespace_), "lastTransitionTime",
		format_date(input, has_begun ? td_core_status(input->core).desired->since_ms
					     : input->now_ms));
}

/* Builds the status condition Helped, or returns NULL if it does not apply. Helped=False asks
 * another pod to take over the drain. Helped=True has that pod's name as its message. */
static json_t *helped_condition(const struct td_drainrequest_status_input *input)
{
	if (input->status->wants_help)
		return new_condition(input, "Helped", false, input->status->message);
	return input->helper ? new_condition(input, "Helped", true, input->helper) : NULL;
}

/* Builds the status condition SeenEmpty, or returns NULL if it does not apply. It is a condition
 * because every write replaces all of them: a new writer leaves no time that is not its own. */
static json_t *seen_empty_condition(const struct td_drain_status *status)
{
	const char *message = status->phase == TD_PHASE_HANDED_OFF
				      ? "the pod had no table at this time"
				      : "the pod had no work at this time";
	char time[TD_TIME_TEXT_MAX];

	if (!status->seen_empty_wall_ms)
		return NULL;
	td_time_format(status->seen_empty_wall_ms, time);
	return json_pack("{s:s, s:s, s:s, s:s, s:s}", "type", "SeenEmpty", "status", "True",
			 "reason", status->reason, "message", message, "lastTransitionTime", time);
}

/* Builds the status condition HookMissing, or returns NULL if it does not apply. The plugin
 * compares the checksum in its reason with the replacement pod's, to see whether the hook has
 * changed. */
static json_t *hook_missing_condition(const struct td_drainrequest_status_input *input)
{
	const struct td_advice *advice = td_missing_hook_advice(input->status->hook_fault);

	if (input->status->hook_fault == TD_HOOK_FAULT_NONE)
		return NULL;
	return json_pack("{s:s, s:s, s:o, s:o, s:o}", "type", "HookMissing", "status", "True",
			 "reason", json_sprintf("Checksum%u", input->status->hook_checksum),
			 "message", json_sprintf("%s. %s", advice->fact, advice->cure),
			 "lastTransitionTime", format_date(input, input->now_ms));
}

/* Builds the status condition MaintainerStuck, or returns NULL if it does not apply. Its message is
 * the changefeed's name, for the next pod's sidecar to read. */
static json_t *maintainer_stuck_condition(const struct td_drainrequest_status_input *input)
{
	if (!input->core || td_core_status(input->core).ending != TD_ENDING_MAINTAINER_STUCK)
		return NULL;
	return new_condition(input, "MaintainerStuck", true,
			     td_core_status(input->core).stuck_changefeed);
}

/* Builds the status condition ChangefeedStalled, or returns NULL if it does not apply. The
 * controller reads it, and so do the requests that wait for their turn. */
static json_t *stall_condition(const struct td_drainrequest_status_input *input)
{
	const char *changefeeds = input->core ? td_core_stall(input->core) : NULL;
	json_t *condition;

	if (!changefeeds)
		return NULL;
	condition = new_condition(input, "ChangefeedStalled", true, changefeeds);
	if (td_core_shows(input->core, TD_RULE_OWN_STALL))
		(void)json_object_set_new(condition, "reason", json_string("InThisPod"));
	return condition;
}

/* Builds the status condition AwaitsPod, or returns NULL if it does not apply. Its message is the
 * pod that must stop first, for the controller to read. */
static json_t *awaits_pod_condition(const struct td_drainrequest_status_input *input)
{
	bool may_wait = input->core && td_phase_is_progressing(input->status->phase);
	const char *pod = may_wait ? td_core_pod_to_outlast(input->core) : NULL;

	return pod ? new_condition(input, "AwaitsPod", true, pod) : NULL;
}

/* Builds the status condition AwaitsChangefeed, or returns NULL if it does not apply. Its message
 * is the changefeed that the drain waits for, or that it would wait for after a dry run. Its
 * status is Unknown if the dry run cannot tell. Its reason tells the controller if a pause would
 * end the wait. */
static json_t *awaits_changefeed_condition(const struct td_drainrequest_status_input *input)
{
	const struct td_drain_status *status = input->status;
	bool may_wait = td_phase_is_progressing(status->phase) || status->phase == TD_PHASE_DRY_RUN;
	json_t *condition;

	if (!may_wait || !status->awaited_changefeed[0])
		return NULL;
	condition = new_condition(input, "AwaitsChangefeed", true, status->awaited_changefeed);
	if (status->is_wait_uncertain)
		(void)json_object_set_new(condition, "status", json_string("Unknown"));
	if (input->core && td_core_pause_would_end_wait(input->core))
		(void)json_object_set_new(condition, "reason", json_string("SinkLags"));
	return condition;
}

/* Builds the status condition AwaitsTiKV, or returns NULL if it does not apply. */
static json_t *awaits_tikv_condition(const struct td_drainrequest_status_input *input)
{
	if (!input->status->awaits_tikv || !td_phase_is_progressing(input->status->phase))
		return NULL;
	return new_condition(input, "AwaitsTiKV", true, "a stop now could lose rows");
}

/* Builds the status condition NeedsRestart, or returns NULL if it does not apply. */
static json_t *needs_restart_condition(const struct td_drainrequest_status_input *input)
{
	if (!input->status->needs_restart)
		return NULL;
	return new_condition(input, "NeedsRestart", true, "the pod gets no work until it restarts");
}

/* Builds the status condition PlainStop, or returns NULL if it does not apply. Its reason is the
 * cause, by which the controller and the metrics go. */
static json_t *plain_stop_condition(const struct td_drainrequest_status_input *input)
{
	char cause[TD_WAY_TEXT_MAX];
	json_t *condition;

	if (!input->status->plain_stop || !input->core)
		return NULL;
	condition =
		new_condition(input, "PlainStop", true, td_way_format_cause(input->core, cause));
	(void)json_object_set_new(condition, "reason", json_string(input->status->plain_stop));
	return condition;
}

static void set_field(json_t *fields, const char *name, json_t *value)
{
	(void)json_object_set_new(fields, name, value);
}

/* Sets the counts of the work that is left, and erases a count that is not known. core may be
 * NULL. */
static void set_work_left(json_t *fields, const struct td_core *core)
{
	const struct td_core_status drain =
		core ? td_core_status(core) : (struct td_core_status){0};
	bool may_be_classic;

	set_field(fields, "changefeedsLeft", json_null());
	set_field(fields, "tablesLeft", json_null());
	if (!drain.initial_known)
		return;
	if (!td_core_lacks_table_count(core))
		set_field(fields, "tablesLeft", json_integer(td_work_counts_tables(&drain.counts)));
	/* A classic TiCDC has no count of changefeeds, and an unknown family may be classic. */
	may_be_classic = drain.family == TD_FAMILY_CLASSIC || drain.family == TD_FAMILY_UNKNOWN;
	if (!may_be_classic || drain.counts.maintainers)
		set_field(fields, "changefeedsLeft", json_integer(drain.counts.maintainers));
}

static void add_capture_fields(json_t *fields, const struct td_drainrequest_status_input *input)
{
	const struct td_core *core = input->core;
	const struct td_core_status drain = td_core_status(core);

	set_field(fields, "startTime", format_date(input, drain.desired->since_ms));
	set_field(fields, "deadline", format_date(input, drain.desired->deadline_ms));
	/* The capture ID is unknown just after the sidecar restarts. Keep the stored captureID
	 * then, because it says which capture the stored progress belongs to. */
	if (drain.capture->id[0])
		set_field(fields, "captureID", json_string(drain.capture->id));
	set_field(fields, "family", json_string(td_family_name(drain.family)));
	set_work_left(fields, core);
	if (!drain.initial_known)
		return;
	/* In TiCDC's classic architecture a changefeed does not belong to one capture, so there is
	 * no count of changefeeds. */
	if (drain.family == TD_FAMILY_CLASSIC)
		set_field(fields, "changefeeds", json_null());
	else
		set_field(
			fields, "changefeeds",
			format_progress(core, drain.counts.maintainers, drain.initial.maintainers));
	if (td_core_lacks_table_count(core))
		set_field(fields, "tables", json_null());
	else
		set_field(fields, "tables",
			  format_progress(core, td_work_counts_tables(&drain.counts),
					  td_work_counts_tables(&drain.initial)));
}

static json_t *new_conditions(const struct td_drainrequest_status_input *input)
{
	const struct td_drain_status *status = input->status;
	json_t *progressing = new_condition(
		input, "Progressing", td_phase_is_progressing(status->phase), status->message);
	json_t *drained =
		new_condition(input, "Drained", status->phase == TD_PHASE_DRAINED, status->message);

	return json_pack("[o, o, o*, o*, o*, o*, o*, o*, o*, o*, o*, o*]", progressing, drained,
			 helped_condition(input), seen_empty_condition(status),
			 hook_missing_condition(input), maintainer_stuck_condition(input),
			 stall_condition(input), awaits_pod_condition(input),
			 awaits_changefeed_condition(input), awaits_tikv_condition(input),
			 needs_restart_condition(input), plain_stop_condition(input));
}

static json_t *new_message(const struct td_drainrequest_status_input *input)
{
	char text[sizeof(TD_ROWS_AT_RISK_NOTICE) + TD_MESSAGE_MAX];

	td_snprintf_utf8(text, sizeof(text), "%s%s",
			 input->warns_of_rows ? TD_ROWS_AT_RISK_NOTICE : "",
			 input->status->message);
	return td_message_with_namespace(text, input->namespace_);
}

json_t *td_drainrequest_status_patch(const struct td_drainrequest_status_input *input)
{
	const struct td_drain_status *status = input->status;
	json_t *fields = json_object();

	set_field(fields, "phase", json_string(td_phase_name(status->phase)));
	set_field(fields, "reason", json_string(status->reason));
	set_field(fields, "message", new_message(input));
	if (input->pod[0])
		set_field(fields, "podName", json_string(input->pod));
	set_field(fields, "podUID", json_string(input->pod_uid));
	set_field(fields, "selector", json_string(input->selector));
	set_field(fields, "completionTime", format_completion(input));
	set_field(fields, "conditions", new_conditions(input));
	if (status->kept_since_wall_ms)
		set_field(fields, "keptSince", format_wall_time(status->kept_since_wall_ms));
	if (input->is_new_process) {
		set_work_left(fields, NULL);
		set_field(fields, "captureID", json_null());
		set_field(fields, "changefeeds", json_null());
		set_field(fields, "tables", json_null());
	}
	if (input->core)
		add_capture_fields(fields, input);
	if (input->lagging && input->lagging->count)
		td_lagging_field_write(fields, input->lagging);
	return json_pack("{s:o}", "status", fields);
}
