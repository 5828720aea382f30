/* Parses the text of a settings file. It is YAML, with a flat mapping from option names to
 * values. */
#ifndef TD_SETTINGS_PARSE_H
#define TD_SETTINGS_PARSE_H

#include "settings/config.h"

#include <stddef.h>

/* Sets *ret to a copy of the options, overridden by the settings in the text. On an error *ret
 * needs no freeing, and the message names the line, its content and the fix. */
enum td_error_code td_settings_parse(struct td_config *ret, const struct td_config *options,
				     const char *text, size_t len, struct td_error *err);

#endif
