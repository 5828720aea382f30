/* Writes helm commands that a user can paste into a shell. A command is written whole or not at
 * all, and only if none of its names and values has a character that a shell or helm would
 * interpret. It does no I/O. */
#ifndef TD_CONTROLLER_HELM_COMMAND_H
#define TD_CONTROLLER_HELM_COMMAND_H

#include "base/buf.h"
#include "controller/objects/sidecartemplate.h"

/* The argument of helm's --set-string. Initialize `prefix`, and leave the rest zeroed. */
struct td_helm_values {
	/* The prefix for each key in --set-string. For example, it is "ticdc-drain." if this chart
	 * is a subchart. */
	const char *prefix;
	char text[TD_SET_MAX];
	/* True if a value was unsafe or did not fit. The text must not be shown then. */
	bool is_unusable;
};

/* Appends "name=value", with the commas in the value escaped. */
void td_helm_values_add(struct td_helm_values *values, const char *name, const char *value);

/* Builds a valid Helm release name: the prefix "drain" and the label "My_DB" give "drain-my-db". If
 * the name is too long or equals `taken`, it ends in a hash. */
void td_helm_derive_name(char into[TD_LABEL_MAX], const char *prefix, const char *label,
			 const char *taken);

/* Appends " Run: " and a `helm upgrade` command that sets these values. Returns false if nothing
 * was appended. */
bool td_helm_append_upgrade(struct td_buf *message, const struct td_helm_release *release,
			    const char *namespace_, const struct td_helm_values *values);

/* Appends " && " and a command that installs a copy of this Helm release for another TiDB cluster,
 * with `values` as overrides. Returns false if nothing was appended.
 *
 * Appends nothing if this chart is installed as a subchart: the command would install the parent
 * chart a second time. */
bool td_helm_append_copy(struct td_buf *message, const struct td_helm_release *release,
			 const char *namespace_, const char *cluster,
			 struct td_helm_values *values);

#endif
