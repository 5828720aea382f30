/* Settings may lead nowhere although nothing is wrong with their form: to a port where no TiCDC
 * answers, for a user that it refuses, to pods that mine is none of. They change in all pods at
 * once, so they are tried before they are used. */
#ifndef TD_SIDECAR_SETTINGS_PROBE_H
#define TD_SIDECAR_SETTINGS_PROBE_H

#include "api/context.h"

struct td_settings_probe;

/* context: with these settings; its informers are not used. in_use: what leads the daemon now: what
 * is the same there needs no trial. done is called every 5 s, until a trial succeeds. TD_OK: they
 * lead to TiCDC and to my pod; else the error names the setting. */
struct td_settings_probe *
td_settings_probe_new(const struct td_context *context, const struct td_config *in_use,
		      void (*done)(const struct td_error *err, void *userdata), void *userdata);

#endif
