/* Validates a configuration before the program starts with it. This module only reads the
 * members of the configuration, and calls nothing in config.c. */
#ifndef TD_SETTINGS_VALIDATE_H
#define TD_SETTINGS_VALIDATE_H

#include "settings/config.h"

/* Returns TD_OK, or TD_ERR_INVALID with a message that names the option, its value and the
 * problem. Empty values pass: config.c checks which options are required. */
enum td_error_code td_config_validate(const struct td_config *config, struct td_error *err);

/* Checks that the certificates and credentials for TiCDC are readable and not empty. Their
 * Secrets may come and go while the pod runs, so an error here must not stop the daemon. */
enum td_error_code td_config_validate_files(const struct td_config *config, struct td_error *err);

#endif
