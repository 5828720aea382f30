/* See context.h. */
#include "api/context.h"

#include "base/date.h"
#include "base/json.h"
#include "base/log.h"
#include "base/text.h"
#include "api/message.h"

#include <stdio.h>
#include <stdlib.h>

#define MESSAGE_MAX 1024 /* bytes, as in the API */

static const struct td_kube_resource events = {"", "v1", "events"};

static void on_written(json_t *object, const struct td_error *err, void *userdata)
{
	(void)object;
	(void)userdata;
	if (err->code != TD_OK)
		td_log(TD_LOG_WARN, "event_not_written", "error", err->text, NULL);
}

void td_context_record_of(const struct td_context *context, const struct td_event_subject *subject, const char *type,
			  const char *reason, const char *message)
{
	struct td_kube_request request = {.verb = TD_KUBE_CREATE, .resource = &events};
	char name[254], now[TD_TIME_TEXT_MAX], text[MESSAGE_MAX + 1];
	json_t *whole = td_message_new(message, context->namespace_);

	/* Random, so that two processes do not meet. */
	(void)snprintf(name, sizeof(name), "%.236s.%08x%08x", subject->name, arc4random(), arc4random());
	(void)td_text_copy(text, sizeof(text), json_string_value(whole));
	json_decref(whole);
	td_time_format(td_loop_wall_ms(context->loop), now);
	request.body = json_pack("{s:s, s:s, s:{s:s, s:s}, s:{s:s, s:s, s:s, s:s, s:s},"
				 " s:s, s:s, s:o, s:{s:s}, s:s, s:s, s:s, s:s, s:i}",
				 "apiVersion", "v1", "kind", "Event", "metadata", "namespace", context->namespace_, "name",
				 name, "involvedObject", "apiVersion", subject->api_version, "kind", subject->kind,
				 "namespace", context->namespace_, "name", subject->name, "uid", subject->uid, "type", type,
				 "reason", reason, "message", td_json_string(text), "source", "component", "ticdc-drain",
				 "reportingComponent", "ticdc-drain", "reportingInstance", context->config->pod_name,
				 "firstTimestamp", now, "lastTimestamp", now, "count", 1);
	(void)td_kube_start(context->kube, &request, on_written, NULL);
}

void td_context_record(const struct td_context *context, const char *type, const char *reason, const char *message)
{
	td_context_record_of(context, &(struct td_event_subject){"v1", "Pod", context->pod_name, context->pod_uid}, type,
			     reason, message);
}
