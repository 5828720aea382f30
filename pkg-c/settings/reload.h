/* Loads the settings file, and watches it while the daemon runs. An invalid file never replaces
 * the settings that are in use. */
#ifndef TD_SETTINGS_RELOAD_H
#define TD_SETTINGS_RELOAD_H

#include "base/file.h"
#include "net/loop.h"
#include "settings/config.h"

#include <stddef.h>

/* The content of a settings file. {0} means no settings. The supervisor process keeps the last
 * valid content while it restarts the daemon, in case the file is invalid by then. */
struct td_settings_text {
	size_t len;
	char text[TD_FILE_MAX + 1];
};

/* Sets *ret to the command-line options, overridden by the settings file.
 *
 * If the file is valid, its content is saved in *in_use. If not, the content already in *in_use is
 * applied instead, and td_settings_file_new() reports the error later. */
void td_settings_load(struct td_config *ret, const struct td_config *options,
		      struct td_settings_text *in_use);

/* Sets *ret to the command-line options, overridden by `text`, the saved content of the last valid
 * settings file. If `text` is invalid, *ret gets the options alone. */
void td_settings_restore(struct td_config *ret, const struct td_config *options,
			 const struct td_settings_text *text);

struct td_settings_file;

/* All pointers are borrowed, and must outlive the td_settings_file. */
struct td_settings_file_options {
	struct td_loop *loop;
	/* The command-line options, before the settings file is applied. */
	const struct td_config *config;
	const struct td_settings_text *in_use;
	/* Called when the file is valid and differs from the text in use. */
	void (*changed)(void *userdata);
	/* Called once each time the file changes to something invalid. */
	void (*refused)(const struct td_error *err, void *userdata);
	void *userdata;
};

/* Checks the settings file in the event loop's next iteration, and again after each change. */
struct td_settings_file *td_settings_file_new(const struct td_settings_file_options *options);

/* True unless the file's current content was rejected. */
bool td_settings_file_is_valid(const struct td_settings_file *file);

#endif
