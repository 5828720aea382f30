/* Loads the settings file, and watches it while the daemon runs. An invalid file never replaces
 * the settings that are in use. A file whose only fault is an unknown key changes the known keys
 * that it has. It leaves the others, because the unknown key may be a misspelling of any of them.
 */
#ifndef TD_SETTINGS_RELOAD_H
#define TD_SETTINGS_RELOAD_H

#include "base/file.h"
#include "net/loop.h"
#include "settings/config.h"

#include <stddef.h>

/* Settings in the form of a file, which has NUL bytes if it is UTF-16. {0} means no settings. The
 * supervisor process keeps the text in use while it restarts the daemon, in case the file is
 * invalid or has an unknown key by then. */
struct td_settings_text {
	size_t len;
	char text[TD_FILE_MAX + 1];
};

/* Sets *ret to the command-line options, overridden by the settings file.
 *
 * *in_use has the previous settings, and is updated by the file unless that is refused.
 * td_settings_file_new() reports an error or an unknown key later. */
void td_settings_load(struct td_config *ret, const struct td_config *options,
		      struct td_settings_text *in_use);

/* Sets *ret to the command-line options, overridden by `text`, which td_settings_load() has saved.
 * If `text` is invalid, *ret gets the options alone. */
void td_settings_restore(struct td_config *ret, const struct td_config *options,
			 const struct td_settings_text *text);

struct td_settings_file;

/* All pointers are borrowed, and must outlive the td_settings_file. */
struct td_settings_file_options {
	struct td_loop *loop;
	/* The command-line options, before the settings file is applied. */
	const struct td_config *config;
	const struct td_settings_text *in_use;
	/* Called when the file changes the text in use. */
	void (*changed)(void *userdata);
	/* Called once each time the file changes to something invalid. */
	void (*refused)(const struct td_error *err, void *userdata);
	/* Called once for each file whose only fault is an unknown key, when the file's known keys
	 * are in use. */
	void (*partly_applied)(const struct td_error *err, void *userdata);
	void *userdata;
};

/* Checks the settings file in the event loop's next iteration, and again after each change. */
struct td_settings_file *td_settings_file_new(const struct td_settings_file_options *options);

/* True unless the file's current content was refused, or has an unknown key. */
bool td_settings_file_is_valid(const struct td_settings_file *file);

#endif
