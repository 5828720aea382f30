/* See file.h. */
#include "base/file.h"

#include "base/buf.h"
#include "base/memory.h"
#include "base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void td_secret_free(char *text)
{
	if (text)
		explicit_bzero(text, strlen(text));
	free(text);
}

/* It may be a secret. */
static void free_string(json_t *string)
{
	union {
		const char *text;
		char *bytes;
	} value = {.text = json_string_value(string)};

	if (value.bytes)
		explicit_bzero(value.bytes, json_string_length(string));
	json_decref(string);
}

/* jansson knows which halves of characters belong together. NULL: none do, or there is a 0. */
static char *from_utf16(const unsigned char *bytes, size_t len, bool is_little)
{
	size_t size = len / 2 * strlen("\\uFFFF") + 3, used = 1;
	char *quoted = td_alloc(size), *text;
	json_t *string;

	quoted[0] = '"';
	for (size_t i = 0; i + 1 < len; i += 2)
		used += (size_t)snprintf(quoted + used, size - used, "\\u%02X%02X",
					 bytes[i + is_little], bytes[i + !is_little]);
	quoted[used] = '"';
	string = len % 2 == 0 ? json_loads(quoted, JSON_DECODE_ANY, NULL) : NULL;
	text = td_strdup(json_string_value(string));
	free_string(string);
	td_secret_free(quoted);
	return text;
}

/* Editors on Windows begin a text with a byte order mark, and PowerShell writes UTF-16 after it. */
static char *decode(const struct td_buf *bytes)
{
	const char *text = td_buf_str(bytes);

	if (bytes->len >= 2 && memcmp(text, "\xFF\xFE", 2) == 0)
		return from_utf16((const unsigned char *)text + 2, bytes->len - 2, true);
	if (bytes->len >= 2 && memcmp(text, "\xFE\xFF", 2) == 0)
		return from_utf16((const unsigned char *)text + 2, bytes->len - 2, false);
	return strlen(text) == bytes->len ? td_strdup(td_skip_bom(text)) : NULL;
}

/* The kubelet replaces files by rename: one that is open is whole. Returns 0 or an errno. */
static int read_bytes(struct td_buf *ret, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), failure = 0;
	char bytes[TD_FILE_MAX];
	ssize_t got = 1;

	if (fd < 0)
		return errno;
	while (got > 0 && failure == 0) {
		got = read(fd, bytes, sizeof(bytes));
		if (got < 0)
			failure = errno;
		else if (!td_buf_append(ret, bytes, (size_t)got))
			failure = EFBIG;
	}
	(void)close(fd);
	explicit_bzero(bytes, sizeof(bytes));
	return failure;
}

static char *refuse(const char *path, struct td_error *err)
{
	(void)td_error_set(err, TD_ERR_INVALID, "%s: not a text: save it as UTF-8", path);
	return NULL;
}

char *td_file_read(const char *path, size_t max, struct td_error *err)
{
	struct td_buf bytes;
	char *text = NULL;
	int failure;

	td_buf_init(&bytes, max);
	failure = read_bytes(&bytes, path);
	if (failure == 0) {
		text = decode(&bytes);
		if (!text)
			(void)refuse(path, err);
	} else if (failure == EFBIG) {
		(void)td_error_set(err, TD_ERR_TOO_LARGE, "%s: larger than %zu bytes", path, max);
	} else {
		(void)td_error_set(err, TD_ERR_SYSTEM, "%s: %s", path, strerror(failure));
		if (err)
			err->sys_errno = failure;
	}
	if (bytes.data)
		explicit_bzero(bytes.data, bytes.len);
	td_buf_done(&bytes);
	return text;
}

char *td_file_read_trimmed(const char *path, struct td_error *err)
{
	char *text = td_file_read(path, TD_FILE_MAX, err);
	size_t len = text ? strlen(text) : 0;
	json_t *string = json_string(text); /* NULL: not UTF-8 */

	if (text && !string) {
		td_secret_free(text);
		return refuse(path, err);
	}
	free_string(string);
	while (len > 0 && (text[len - 1] == '\n' || text[len - 1] == '\r'))
		text[--len] = '\0';
	return text;
}

bool td_file_has_bom(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	unsigned char first = 0;
	bool is_marked = fd >= 0 && read(fd, &first, 1) == 1 && (first == 0xEF || first >= 0xFE);

	if (fd >= 0)
		(void)close(fd);
	return is_marked;
}
