/* Parses the text of a settings file. It is YAML, with a flat mapping from option names to
 * values. */
#ifndef TD_SETTINGS_PARSE_H
#define TD_SETTINGS_PARSE_H

#include "settings/config.h"

#include <jansson.h>
#include <stddef.h>

/* The keys of a settings file. */
struct td_settings_keys {
	/* An object with the value of each known key, which is a string or null. */
	json_t *known;
	/* The message about the first unknown key, or TD_OK if all keys are known. */
	struct td_error unknown;
};

/* Sets *ret to the keys in the text, and validates the known keys against the options. An unknown
 * key is no error. The caller releases ret->known, also after an error. */
enum td_error_code td_settings_parse_keys(struct td_settings_keys *ret,
					  const struct td_config *options, const char *text,
					  size_t len, struct td_error *err);

/* Sets *ret to a copy of the options, overridden by the settings in the text, which must have only
 * known keys. On an error *ret needs no freeing, and the message names the line, its content and
 * the fix. */
enum td_error_code td_settings_parse(struct td_config *ret, const struct td_config *options,
				     const char *text, size_t len, struct td_error *err);

#endif
