/* Sets up the parts of a context that a daemon and a command both need. */
#ifndef TD_API_CLIENTS_H
#define TD_API_CLIENTS_H

#include "api/context.h"

/* Returns the TLS files and the credentials for TiCDC, which point into the configuration. */
struct td_ticdc_options td_ticdc_options_of(const struct td_config *config,
					    struct td_login_pause *pause);

/* Starts the caches of pods and DrainRequests. `options` has the callbacks of both, and the size
 * and the transform of a pod. */
void td_context_start_caches(struct td_context *context, struct td_informer_options options);

#endif
