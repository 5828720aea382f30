/* See message.h. */
#include "api/message.h"

#include "base/buf.h"
#include "base/json.h"

#include <string.h>

#define MESSAGE_MAX 16384 /* more than any of ours */

json_t *td_message_new(const char *text, const char *namespace_)
{
	/* A plugin takes options only behind its name. */
	static const char kubectl[] = "kubectl ", plugin[] = "kubectl ticdc-drain ";
	struct td_buf out;
	json_t *message;

	td_buf_init(&out, MESSAGE_MAX);
	for (const char *at; (at = strstr(text, kubectl)); text = at) {
		at += strlen(strncmp(at, plugin, strlen(plugin)) == 0 ? plugin : kubectl);
		(void)td_buf_append(&out, text, (size_t)(at - text));
		if (strncmp(at, "-n ", 3) != 0)
			(void)td_buf_append_format(&out, "-n %s ", namespace_);
	}
	(void)td_buf_append_text(&out, text);
	message = td_json_string(td_buf_text(&out));
	td_buf_done(&out);
	return message;
}
