/* See reload.h. A daemon never changes its settings: another one is started with them, as after a
 * crash, so there is one way for both. */
#include "settings/reload.h"

#include "base/memory.h"
#include "base/text.h"
#include "net/file_watch.h"
#include "settings/parse.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SETTLE_MS 1000 /* a kubelet that changes a file takes several steps */
#define POLL_MS 10000  /* when the file cannot be watched */

struct td_settings_file {
	struct td_settings_file_options options;
	struct td_timer *timer;
	struct td_file_watch *watch;
	struct td_settings_text seen;
	bool is_right;
};

/* A file that is not there says nothing. */
static enum td_error_code read_text(struct td_settings_text *ret, const char *path,
				    struct td_error *err)
{
	char *text;

	td_error_clear(err);
	text = path[0] ? td_file_read(path, TD_FILE_MAX, err) : NULL;
	if (err->sys_errno == ENOENT)
		td_error_clear(err);
	if (!td_strlcpy_utf8(ret->text, sizeof(ret->text), text))
		(void)td_error_set(err, TD_ERR_TOO_LARGE, "%s: larger than %d bytes", path,
				   TD_FILE_MAX); /* in UTF-8 */
	ret->len = strlen(ret->text);
	td_secret_free(text);
	return err->code;
}

static bool is_same(const struct td_settings_text *a, const struct td_settings_text *b)
{
	return a->len == b->len && memcmp(a->text, b->text, a->len) == 0;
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
	struct td_settings_text now;
	struct td_error err;

	if (read_text(&now, options->settings, &err) == TD_OK &&
	    td_settings_parse(ret, options, now.text, now.len, &err) == TD_OK)
		*in_use = now;
	else
		td_settings_restore(ret, options, in_use);
}

static void on_change(void *userdata)
{
	const struct td_settings_file *file = userdata;

	td_timer_arm(file->timer, SETTLE_MS);
}

/* The watch comes first: what changes after it is seen later, what changed before it now. */
static void look(void *userdata)
{
	struct td_settings_file *file = userdata;
	const struct td_settings_file_options *o = &file->options;
	struct td_settings_text now;
	struct td_config config;
	struct td_error err;

	td_file_watch_free(file->watch);
	file->watch = td_file_watch_new(o->loop, o->config->settings, on_change, file);
	if (read_text(&now, o->config->settings, &err) != TD_OK) /* which is then what is seen */
		now.len = (size_t)snprintf(now.text, sizeof(now.text), "%s", err.text);
	if (!file->watch || err.code != TD_OK)
		td_timer_arm(file->timer, POLL_MS);
	if (is_same(&now, &file->seen))
		return;
	file->seen = now;
	if (err.code == TD_OK &&
	    td_settings_parse(&config, o->config, now.text, now.len, &err) == TD_OK)
		td_config_done(&config);
	else if (err.code == TD_ERR_INVALID)
		td_error_wrap(&err, "%s", o->config->settings);
	file->is_right = err.code == TD_OK;
	if (!file->is_right)
		o->refused(&err, o->userdata);
	else if (!is_same(&now, o->in_use))
		o->changed(o->userdata);
}

struct td_settings_file *td_settings_file_new(const struct td_settings_file_options *options)
{
	struct td_settings_file *file = td_alloc(sizeof(*file));

	*file = (struct td_settings_file){
		.options = *options, .seen = *options->in_use, .is_right = true};
	file->timer = td_timer_new(options->loop, look, file);
	if (options->config->settings[0])
		td_timer_arm(file->timer, 0);
	return file;
}

struct td_settings_file *td_settings_file_free(struct td_settings_file *file)
{
	if (!file)
		return NULL;
	td_file_watch_free(file->watch);
	td_timer_free(file->timer);
	free(file);
	return NULL;
}

bool td_settings_file_is_valid(const struct td_settings_file *file)
{
	return file->is_right;
}
