/* A message as people read it in a status or an Event. */
#ifndef TD_API_MESSAGE_H
#define TD_API_MESSAGE_H

#include <jansson.h>

/* A new string in which each kubectl command names the namespace. People copy these commands, and their current namespace may have a pod of
 * the same name. A command that names one already stays as it is. */
json_t *td_message_new(const char *text, const char *namespace_);

#endif
