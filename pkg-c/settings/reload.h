/* The settings file while the daemon runs: which text is in use, and what becomes of a change. */
#ifndef TD_SETTINGS_RELOAD_H
#define TD_SETTINGS_RELOAD_H

#include "base/file.h"
#include "net/loop.h"
#include "settings/config.h"

#include <stddef.h>

/* The text in use, so that a daemon that starts again while the file is wrong has it. Starts as
 * {0}: no settings. */
struct td_settings_text {
	size_t len;
	char text[TD_FILE_MAX + 1];
};

/* The options with the settings over them: those of the file or, when it is wrong, those that were
 * in use. Says nothing about that: the file is looked at again by td_settings_file_new. */
void td_settings_load(struct td_config *ret, const struct td_config *options,
		      struct td_settings_text *in_use);

/* The options with the settings of a text over them that was in use. */
void td_settings_restore(struct td_config *ret, const struct td_config *options,
			 const struct td_settings_text *text);

struct td_settings_file;

/* All borrowed; they outlive it. */
struct td_settings_file_options {
	struct td_loop *loop;
	const struct td_config *config; /* the options alone */
	const struct td_settings_text *in_use;
	void (*changed)(void *userdata); /* other settings are to be used from now on */
	void (*refused)(const struct td_error *err, void *userdata); /* once for each content */
	void *userdata;
};

struct td_settings_file *td_settings_file_new(const struct td_settings_file_options *options);
struct td_settings_file *
td_settings_file_free(struct td_settings_file *file); /* NULL is fine; returns NULL */

/* False: what it says now was refused. */
bool td_settings_file_is_valid(const struct td_settings_file *file);

#endif
