/* Detects and validates changes of the settings file. A running daemon never changes its
 * settings. It exits, and the supervisor starts a new daemon, so a reload takes the same path as
 * a crash. */
#include "settings/reload.h"

#include "base/memory.h"
#include "base/text.h"
#include "net/file_watch.h"
#include "settings/parse.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The delay between a change and reading the file. The kubelet updates a mounted file in several
 * steps, which are over after this time. */
#define SETTLE_MS 1000
/* The interval for polling the settings file while it cannot be watched or read. */
#define POLL_MS 10000

struct td_settings_file {
	struct td_settings_file_options options;
	struct td_timer *timer;
	struct td_file_watch *watch;
	/* The last content that was checked, or the text of the last read error. */
	struct td_settings_text checked;
	bool is_valid;
};

/* A missing file counts as an empty file. libyaml decodes UTF-8 and UTF-16 itself. It skips only
 * one byte order mark, but a file in UTF-8 gets a second if a program takes the first for text. */
static enum td_error_code read_text(struct td_settings_text *ret, const char *path,
				    struct td_error *err)
{
	struct td_buf bytes;
	const char *text;

	td_error_clear(err);
	td_buf_init(&bytes, TD_FILE_MAX);
	if (path[0] && td_file_read_bytes(&bytes, path, err) != TD_OK && err->sys_errno == ENOENT)
		td_error_clear(err);
	text = td_skip_bom(td_buf_str(&bytes));
	ret->len = bytes.len - (size_t)(text - td_buf_str(&bytes));
	memcpy(ret->text, text, ret->len);
	ret->text[ret->len] = '\0';
	td_buf_done(&bytes);
	return err->code;
}

static bool is_same_text(const struct td_settings_text *a, const struct td_settings_text *b)
{
	return a->len == b->len && memcmp(a->text, b->text, a->len) == 0;
}

/* Sets *ret to the known keys of a file, and the keys in use that the file lacks. Returns false if
 * these make no valid settings file, as when they exceed its size limit.
 *
 * The text is JSON, which is also YAML. Its keys are sorted, so that merging the same file again
 * gives the same text, and causes no further restart. */
static bool merge_keys(struct td_settings_text *ret, const struct td_config *options, json_t *known,
		       const struct td_settings_text *in_use)
{
	struct td_settings_keys merged;
	struct td_config config;
	struct td_error err;

	(void)td_settings_parse_keys(&merged, options, in_use->text, in_use->len, &err);
	json_object_update(merged.known, known);
	ret->len = json_dumpb(merged.known, ret->text, TD_FILE_MAX, JSON_SORT_KEYS);
	json_decref(merged.known);
	if (ret->len > TD_FILE_MAX)
		return false;
	ret->text[ret->len] = '\0';
	if (td_settings_parse(&config, options, ret->text, ret->len, &err) != TD_OK)
		return false;
	td_config_done(&config);
	return true;
}

/* Sets *ret to the text that is in use after a file with this content. Returns false if the file is
 * refused. *err has the file's fault, so it can be set although the result is true. */
static bool resolve_text(struct td_settings_text *ret, const struct td_config *options,
			 const struct td_settings_text *content,
			 const struct td_settings_text *in_use, struct td_error *err)
{
	struct td_settings_keys keys;
	bool is_usable =
		td_settings_parse_keys(&keys, options, content->text, content->len, err) == TD_OK;

	*ret = *content;
	if (is_usable && keys.unknown.code != TD_OK) {
		*err = keys.unknown;
		is_usable = merge_keys(ret, options, keys.known, in_use);
	}
	json_decref(keys.known);
	if (err->code != TD_OK)
		td_snprintf_utf8(err->text, sizeof(err->text), "%s, %s", options->settings,
				 err->text);
	return is_usable;
}

void td_settings_restore(struct td_config *ret, const struct td_config *options,
			 const struct td_settings_text *text)
{
	struct td_error err;

	if (td_settings_parse(ret, options, text->text, text->len, &err) != TD_OK)
		td_config_copy(ret, options);
}

void td_settings_load(struct td_config *ret, const struct td_config *options,
		      struct td_settings_text *in_use)
{
	struct td_settings_text current;
	struct td_settings_text next;
	struct td_error err;

	if (read_text(&current, options->settings, &err) == TD_OK &&
	    resolve_text(&next, options, &current, in_use, &err))
		*in_use = next;
	td_settings_restore(ret, options, in_use);
}

static void on_change(void *userdata)
{
	const struct td_settings_file *file = userdata;

	td_timer_arm(file->timer, SETTLE_MS);
}

/* Reads and validates the settings file. Creates a new watch before the read, so that no change is
 * missed. */
static void check_file(void *userdata)
{
	struct td_settings_file *file = userdata;
	const struct td_settings_file_options *options = &file->options;
	struct td_settings_text current;
	struct td_settings_text next;
	struct td_error err;
	bool is_usable;

	td_file_watch_free(file->watch);
	file->watch = td_file_watch_new(options->loop, options->config->settings, on_change, file);
	/* Report a read error only once: store its message in place of the file's content, so that
	 * the comparison below finds no change the next time. */
	if (read_text(&current, options->config->settings, &err) != TD_OK)
		current.len = (size_t)snprintf(current.text, sizeof(current.text), "%s", err.text);
	if (!file->watch || err.code != TD_OK)
		td_timer_arm(file->timer, POLL_MS);
	if (is_same_text(&current, &file->checked))
		return;
	file->checked = current;
	is_usable = err.code == TD_OK &&
		    resolve_text(&next, options->config, &current, options->in_use, &err);
	file->is_valid = err.code == TD_OK;
	/* After a restart the next daemon checks the file again, and reports its unknown key. */
	if (!is_usable)
		options->refused(&err, options->userdata);
	else if (!is_same_text(&next, options->in_use))
		options->changed(options->userdata);
	else if (!file->is_valid)
		options->partly_applied(&err, options->userdata);
}

struct td_settings_file *td_settings_file_new(const struct td_settings_file_options *options)
{
	struct td_settings_file *file = td_alloc(sizeof(*file));

	*file = (struct td_settings_file){
		.options = *options, .checked = *options->in_use, .is_valid = true};
	file->timer = td_timer_new(options->loop, check_file, file);
	if (options->config->settings[0])
		td_timer_arm(file->timer, 0);
	return file;
}

bool td_settings_file_is_valid(const struct td_settings_file *file)
{
	return file->is_valid;
}
