/* Whether the values of a configuration make sense, before anything is started with them. */
#ifndef TD_SETTINGS_VALIDATE_H
#define TD_SETTINGS_VALIDATE_H

#include "settings/config.h"

/* TD_OK, or TD_ERR_INVALID: names the flag and the value, and what is wrong. Empty values are left
 * to who needs them. */
enum td_error_code td_config_validate(const struct td_config *config, struct td_error *err);

/* Whether the files for TiCDC can be read. They are other people's, and may come and go while the
 * pod lives: no reason not to start. */
enum td_error_code td_config_validate_files(const struct td_config *config, struct td_error *err);

#endif
