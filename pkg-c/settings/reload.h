/* Loads the settings file, and watches it while the daemon runs. An invalid file never replaces
 * the settings that are in use. */
#ifndef TD_SETTINGS_RELOAD_H
#define TD_SETTINGS_RELOAD_H

#include "base/file.h"
#include "net/loop.h"
#include "settings/config.h"

#include <stddef.h>

/* The content of a settings file. The text that is in use survives a restart of the daemon, so the
 * new daemon has settings even if the file is invalid by then. {0} means no settings. */
struct td_settings_text {
	size_t len;
	char text[TD_FILE_MAX + 1];
};

/* Sets *ret to the command-line options, overridden by the settings file.
 *
 * *in_use holds the text of the last valid settings file. A valid file replaces that text. If the
 * file is invalid, the saved text is used instead, and td_settings_file_new() reports the error
 * later. */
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
	/* The command-line options, without any settings. */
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

/* Frees `file`, which may be NULL. Always returns NULL. */
struct td_settings_file *td_settings_file_free(struct td_settings_file *file);

/* True unless the file's current content was rejected. */
bool td_settings_file_is_valid(const struct td_settings_file *file);

#endif
