/* Builds Events, and passes them to the context's sender. */
#include "api/context.h"

#include "api/drainrequest.h"
#include "base/date.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/text.h"
#include "messages/message.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* The API server's limit for the message of an Event, in bytes. */
#define MESSAGE_MAX 1024

static json_t *new_event(const struct td_context *context,
			 const struct td_object_reference *subject, uint64_t id, const char *type,
			 const char *reason, const char *message)
{
	char name[254], now[TD_TIME_TEXT_MAX], text[MESSAGE_MAX + 1];
	json_t *whole = td_message_with_namespace(message, context->namespace_);

	(void)snprintf(name, sizeof(name), "%.236s.%016" PRIx64, subject->name, id);
	(void)td_strlcpy_utf8(text, sizeof(text), json_string_value(whole));
	json_decref(whole);
	td_time_format(td_loop_wall_ms(context->loop), now);
	return json_pack("{s:s, s:s, s:{s:s, s:s}, s:{s:s, s:s, s:s, s:s, s:s},"
			 " s:s, s:s, s:o, s:{s:s}, s:s, s:s, s:s, s:s, s:i}",
			 "apiVersion", "v1", "kind", "Event", "metadata", "namespace",
			 context->namespace_, "name", name, "involvedObject", "apiVersion",
			 subject->api_version, "kind", subject->kind, "namespace",
			 context->namespace_, "name", subject->name, "uid", subject->uid, "type",
			 type, "reason", reason, "message", td_json_string(text), "source",
			 "component", "ticdc-drain", "reportingComponent", "ticdc-drain",
			 "reportingInstance", context->config->pod_name, "firstTimestamp", now,
			 "lastTimestamp", now, "count", 1);
}

static void create(const struct td_context *context, json_t *event)
{
	td_event_sender_send(context->events, event, false);
}

/* The Event's name is the same each time, so the API server stores only the first. */
static json_t *new_single_warning(const struct td_context *context,
				  const struct td_object_reference *subject, const char *reason,
				  const char *message)
{
	uint64_t id = td_hash_string(subject->uid) ^ td_hash_string(reason);

	return new_event(context, subject, id, "Warning", reason, message);
}

void td_event_warn_once(const struct td_context *context, const struct td_object_reference *subject,
			const char *reason, const char *message)
{
	create(context, new_single_warning(context, subject, reason, message));
}

void td_event_warn_urgently(const struct td_context *context,
			    const struct td_object_reference *subject, const char *reason,
			    const char *message)
{
	json_t *event = new_single_warning(context, subject, reason, message);

	td_event_sender_send(context->events, event, true);
}

void td_event_warn_once_for_capture(const struct td_context *context,
				    const struct td_object_reference *pod, const char *capture,
				    const char *reason, const char *message)
{
	uint64_t id = td_hash_add_text(td_hash_string(pod->uid) ^ td_hash_string(reason), capture);

	create(context, new_event(context, pod, id, "Warning", reason, message));
}

void td_event_record_for(const struct td_context *context,
			 const struct td_object_reference *subject, const char *type,
			 const char *reason, const char *message)
{
	uint64_t id = (uint64_t)arc4random() << 32 | arc4random();

	create(context, new_event(context, subject, id, type, reason, message));
}

void td_event_record(const struct td_context *context, const char *type, const char *reason,
		     const char *message)
{
	td_event_record_for(
		context,
		&(struct td_object_reference){"v1", "Pod", context->pod_name, context->pod_uid},
		type, reason, message);
}
