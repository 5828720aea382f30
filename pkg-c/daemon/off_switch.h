/* Follows the off switch, which is the key "switched-off" of the release's ConfigMap.
 *
 * Only the plugin's commands off and on write that key, so no Helm command and no sync from Git
 * touches it. It is read from the API server, because a pod mounts only the settings file, and a
 * further file would need a new pod. While the API server is out of reach, the last position
 * holds. */
#ifndef TD_DAEMON_OFF_SWITCH_H
#define TD_DAEMON_OFF_SWITCH_H

#include "api/context.h"
#include "core/types.h"

struct td_off_switch {
	/* The caller sets these members, and zeroes the rest. The callback follows each change of
	 * the ConfigMap, and the first read. */
	void (*changed)(bool is_off, void *userdata);
	void (*failed)(const struct td_error *err, void *userdata);
	void *userdata;

	char release[TD_NAME_MAX];
	char field_selector[sizeof("metadata.name=") + TD_NAME_MAX];
	struct td_informer *informer;
};

/* Begins to follow the switch of the release that a value of made-with ("RELEASE/HASHES") names.
 * It does nothing if it has already begun, or if the value is "", as with the sidecar alone. */
void td_off_switch_follow(struct td_off_switch *off_switch, const struct td_context *context,
			  const char *made_with);

#endif
