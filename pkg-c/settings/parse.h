/* What a settings file says: YAML, one flat mapping of option names to values. */
#ifndef TD_SETTINGS_PARSE_H
#define TD_SETTINGS_PARSE_H

#include "settings/config.h"

#include <stddef.h>

/* The options with the settings of a text over them. Else an error that names the line, what stands
 * there, and the cure; then *ret holds nothing. */
enum td_error_code td_settings_parse(struct td_config *ret, const struct td_config *options,
				     const char *text, size_t len, struct td_error *err);

#endif
