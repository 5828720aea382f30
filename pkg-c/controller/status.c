/* See status.h. */
#include "controller/status.h"

#include "base/json.h"
#include "base/log.h"
#include "base/text.h"

#include <stdio.h>
#include <string.h>

void td_notice_complain(struct td_notice *notice, const struct td_error *err)
{
	char text[1400];

	if (notice->has_complained)
		return;
	notice->has_complained = true;
	(void)snprintf(text, sizeof(text),
		       "no pod is replaced: this pod cannot read or write the SidecarTemplate. Apply the cluster-wide part "
		       "(the chart's folder cluster), then the release again: %s",
		       err->text);
	td_log(TD_LOG_WARN, "rollout_not_possible", "error", err->text, NULL);
	td_context_record(notice->errand->context, "Warning", "RolloutNotPossible", text);
}

/* The words of the status, for `kubectl describe`: when it waits for people, and when it is over. */
static void record(struct td_notice *notice)
{
	const char *reason = td_json_text(notice->told, "status.reason"),
		   *message = td_json_text(notice->told, "status.message");
	bool is_stalled = notice->since[TD_CONDITION_STALLED].truth == TD_TRUTH_TRUE;
	bool is_news = strcmp(reason, notice->reason) != 0 && (is_stalled || strcmp(reason, "Complete") == 0);

	(void)td_text_copy(notice->reason, sizeof(notice->reason), reason);
	if (is_news)
		td_context_record_of(
			notice->errand->context,
			&(struct td_event_subject){"drain.ticdc.dev/v1alpha1", "SidecarTemplate", notice->name, notice->uid},
			is_stalled ? "Warning" : "Normal", reason, message);
}

static void on_told(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_notice *notice = userdata;

	(void)object;
	if (err->code == TD_OK) {
		json_decref(notice->told);
		notice->told = notice->tells;
		notice->failures = 0;
		notice->has_complained = false;
		record(notice);
	} else {
		json_decref(notice->tells);
		notice->not_before_ms = td_loop_now_ms(notice->errand->context->loop) + TD_ERRAND_RETRY_MS;
		/* Once may mean that the object has just been deleted. */
		if (++notice->failures > 1)
			td_notice_complain(notice, err);
	}
	notice->tells = NULL;
}

static void turn_to(struct td_notice *notice, const struct td_kube_object *template)
{
	if (strcmp(notice->uid, template->uid) == 0)
		return;
	json_decref(notice->told);
	notice->told = NULL;
	notice->failures = 0;
	notice->not_before_ms = 0;
	memcpy(notice->since, td_template_of(template)->since, sizeof(notice->since));
	(void)td_text_copy(notice->reason, sizeof(notice->reason), td_template_of(template)->reason);
	(void)td_text_copy(notice->name, sizeof(notice->name), template->name);
	(void)td_text_copy(notice->uid, sizeof(notice->uid), template->uid);
}

bool td_notice_tell(struct td_notice *notice, const struct td_kube_object *template, const struct td_template_status *status)
{
	struct td_kube_request request = {
		.verb = TD_KUBE_PATCH, .resource = &td_sidecartemplates, .name = notice->name, .subresource = "status"};
	const char *before;
	bool is_told;

	turn_to(notice, template);
	request.body = td_template_new_status(status, notice->since, td_loop_wall_ms(notice->errand->context->loop));
	is_told = json_equal(request.body, notice->told);
	if (is_told || !td_errand_is_past(notice->errand, notice->not_before_ms)) {
		json_decref(request.body);
		return is_told;
	}
	before = td_json_text(notice->told, "status.message");
	if (!before || strcmp(before, status->message) != 0)
		td_log(notice->since[TD_CONDITION_STALLED].truth == TD_TRUTH_TRUE ? TD_LOG_WARN : TD_LOG_INFO, "rollout",
		       "reason", status->reason, "message", status->message, NULL);
	notice->tells = json_incref(request.body);
	td_errand_send(notice->errand, &request, on_told, notice);
	return false;
}

void td_notice_done(struct td_notice *notice)
{
	json_decref(notice->tells);
	json_decref(notice->told);
}
