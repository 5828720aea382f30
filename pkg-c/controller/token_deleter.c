/* Implements token_deleter.h. */
#include "controller/token_deleter.h"

#include "base/log.h"
#include "base/text.h"

#include <string.h>

/* `helm upgrade --wait` ends only if it sees the status Ready while the Secret still exists. A
 * script that uninstalls at that moment needs longer than this to take the controller away. */
#define HELM_WAIT_MS 200
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 60000

static const struct td_kube_resource secrets = {"", "v1", "secrets"};

static void warn(const struct td_token_deleter *deleter, const struct td_error *err)
{
	const struct td_object_reference subject = {"drain.ticdc.dev/v1alpha1", "SidecarTemplate",
						    deleter->template_name, deleter->template_uid};
	char message[TD_MESSAGE_MAX];

	td_snprintf_utf8(message, sizeof(message),
			 "the removal has finished, but the sidecars' token could not be deleted "
			 "(%s). To delete it: kubectl ticdc-drain rollout --remove",
			 err->text);
	td_event_record_for(deleter->queue->context, &subject, "Warning", "TokenNotDeleted",
			    message);
}

static void on_response(json_t *, const struct td_error *err, void *userdata)
{
	struct td_token_deleter *deleter = userdata;
	int64_t now_ms = td_loop_now_ms(deleter->queue->context->loop);

	if (err->code == TD_OK || err->http_status == 404) {
		deleter->is_deleted = true;
		td_log(TD_LOG_INFO, "token_deleted", NULL);
		return;
	}
	if (!deleter->failures)
		warn(deleter, err);
	deleter->failures++;
	deleter->due_ms = now_ms + td_backoff_ms(deleter->failures, RETRY_FIRST_MS, RETRY_MAX_MS);
}

/* Resets the deleter when the SidecarTemplate or its generation has changed. */
static void follow(struct td_token_deleter *deleter, const struct td_kube_object *template)
{
	int64_t generation = td_sidecartemplate_of(template)->generation;

	if (deleter->generation == generation && strcmp(deleter->template_uid, template->uid) == 0)
		return;
	td_queue_cancel(&deleter->call);
	*deleter = (struct td_token_deleter){.queue = deleter->queue, .generation = generation};
	(void)td_strlcpy_utf8(deleter->template_name, TD_NAME_MAX, template->name);
	(void)td_strlcpy_utf8(deleter->template_uid, TD_UID_MAX, template->uid);
}

/* In the mode Remove, the status is Ready only if no pod has the sidecar. */
static bool removal_has_finished(const struct td_status_report *report)
{
	return report->snapshot->mode == TD_ROLLOUT_REMOVE &&
	       td_situation_health(report->plan->situation) == TD_HEALTH_READY;
}

void td_token_deleter_run(struct td_token_deleter *deleter, const struct td_kube_object *template,
			  const struct td_status_report *report, struct td_clock *clock)
{
	const struct td_kube_request request = {.verb = TD_KUBE_DELETE,
						.resource = &secrets,
						.name = td_sidecartemplate_of(template)->token};

	follow(deleter, template);
	if (deleter->is_deleted || !request.name[0] || !removal_has_finished(report))
		return;
	if (!deleter->due_ms)
		deleter->due_ms = clock->now_ms + HELM_WAIT_MS;
	if (td_queue_is_busy(&deleter->call) || !td_clock_reached_or_wake(clock, deleter->due_ms))
		return;
	td_queue_send(deleter->queue, &deleter->call, &request, on_response, deleter);
}
