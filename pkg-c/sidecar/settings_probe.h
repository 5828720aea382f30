/* Probes new connection settings before they are used. Valid settings can still name a port without
 * TiCDC, a user that TiCDC rejects, or a selector that misses this pod. Settings change in all pods
 * together, so such a mistake would break every drain. */
#ifndef TD_SIDECAR_SETTINGS_PROBE_H
#define TD_SIDECAR_SETTINGS_PROBE_H

#include "api/context.h"

struct td_settings_probe;

/* Starts to probe the settings in context->config. The context needs no informers. in_use are the
 * current settings. done is called after each try, until a try succeeds. The error that done gets
 * names the wrong setting. */
struct td_settings_probe *
td_settings_probe_new(const struct td_context *context, const struct td_config *in_use,
		      void (*done)(const struct td_error *err, void *userdata), void *userdata);

#endif
