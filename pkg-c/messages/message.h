/* Sanitizes the messages of statuses and Events. Users paste kubectl commands from these messages
 * into a shell, so untrusted text must not add shell syntax or control characters. */
#ifndef TD_MESSAGES_MESSAGE_H
#define TD_MESSAGES_MESSAGE_H

#include "core/types.h"

#include <jansson.h>

/* True if `name` could be the name of a Kubernetes object: at most 253 lower-case letters, digits,
 * '-' and '.', with a letter or digit first. Such a name is safe in a command, because it has no
 * shell syntax and cannot be a kubectl option. */
bool td_is_dns_name(const char *name);

/* True if `name` could be a changefeed's: KEYSPACE/NAME, of letters, digits, '-' and '_'. */
bool td_is_changefeed_name(const char *name);

/* Returns `name` if it is safe to print in a command that the user may copy. Otherwise returns the
 * placeholder, such as "POD". */
const char *td_message_argument(const char *name, const char *placeholder);

/* Replaces with spaces the characters that could break a line or control a terminal: control
 * characters, and Unicode's line separators and direction overrides. Text from TiCDC or from
 * Kubernetes objects may contain them. */
void td_message_sanitize(char *text);

/* Returns a new, sanitized JSON string in which each kubectl command has "-n NAMESPACE". Users copy
 * these commands, and their current namespace may have a pod of the same name. A command that
 * already names a namespace, or all of them, is not changed. */
json_t *td_message_with_namespace(const char *text, const char *namespace_);

/* Names for a message: the first three, and the number of the others. The struct starts zeroed. */
struct td_name_list {
	size_t count;
	/* For example "a, b, c and 2 more". */
	char text[TD_TEXT_MAX];
	/* The length of the names in `text`, without the number of the others. */
	size_t names_len;
};

void td_name_list_add(struct td_name_list *list, const char *name);

#endif
