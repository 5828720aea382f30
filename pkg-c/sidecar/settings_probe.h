/* Probes new connection settings before they are used. Valid settings can still name a port without
 * TiCDC, a user that TiCDC rejects, or a selector that misses this pod. Settings change in all pods
 * together, so such a mistake would break every drain. */
#ifndef TD_SIDECAR_SETTINGS_PROBE_H
#define TD_SIDECAR_SETTINGS_PROBE_H

#include "api/context.h"
#include "daemon/login_trial.h"

struct td_settings_probe;

/* With TD_VERDICT_WRONG_VALUES, `err` names the wrong setting. With TD_VERDICT_UNKNOWN, it says
 * what has kept the settings from being tested. */
typedef void (*td_settings_probe_fn)(enum td_verdict verdict, const struct td_error *err,
				     void *userdata);

/* Tests the new settings in context->config against the API server and TiCDC, and retries until
 * they work. The context needs no informers.
 *
 * `in_use` contains the current settings. An unchanged pod selector or TiCDC user name is not
 * tested.
 *
 * The callback `done` runs after each attempt. */
struct td_settings_probe *td_settings_probe_new(const struct td_context *context,
						const struct td_config *in_use,
						td_settings_probe_fn done, void *userdata);

#endif
