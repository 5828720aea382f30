/* Reads a file and converts it to UTF-8. A file may contain a secret, so the buffers that are used
 * on the way are zeroed. */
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

#define UTF16_LE_BOM "\xFF\xFE"
#define UTF16_BE_BOM "\xFE\xFF"
#define UTF16_BOM_LEN 2

void td_secret_free(char *text)
{
	if (text)
		explicit_bzero(text, strlen(text));
	free(text);
}

/* Zeroes and releases a JSON string, which may be NULL. jansson returns the text as const, so a
 * union converts it to a writable pointer. */
static void free_secret_string(json_t *string)
{
	union {
		const char *text;
		char *bytes;
	} value = {.text = json_string_value(string)};

	if (value.bytes)
		explicit_bzero(value.bytes, json_string_length(string));
	json_decref(string);
}

/* Converts UTF-16 to UTF-8. It writes the input as a JSON string of \uXXXX escapes and lets jansson
 * parse that, which also handles surrogate pairs. Returns NULL if the input is invalid or contains
 * a NUL. */
static char *from_utf16(const unsigned char *bytes, size_t len, bool is_little_endian)
{
	size_t size = len / 2 * strlen("\\uFFFF") + sizeof("\"\"");
	size_t used = 1;
	char *quoted = td_alloc(size);
	char *text;
	json_t *string;

	quoted[0] = '"';
	for (size_t i = 0; i + 1 < len; i += 2) {
		unsigned char high = bytes[is_little_endian ? i + 1 : i];
		unsigned char low = bytes[is_little_endian ? i : i + 1];

		used += (size_t)snprintf(quoted + used, size - used, "\\u%02X%02X", high, low);
	}
	quoted[used] = '"';
	string = len % 2 == 0 ? json_loads(quoted, JSON_DECODE_ANY, NULL) : NULL;
	text = td_strdup(json_string_value(string));
	free_secret_string(string);
	td_secret_free(quoted);
	return text;
}

/* Returns the bytes as a UTF-8 string, or NULL if they are not text. For files written on Windows,
 * it converts UTF-16 and strips a byte order mark. */
static char *decode(const struct td_buf *bytes)
{
	const char *text = td_buf_str(bytes);
	bool is_little_endian = strncmp(text, UTF16_LE_BOM, UTF16_BOM_LEN) == 0;
	bool is_big_endian = strncmp(text, UTF16_BE_BOM, UTF16_BOM_LEN) == 0;

	if (is_little_endian || is_big_endian)
		return from_utf16((const unsigned char *)text + UTF16_BOM_LEN,
				  bytes->len - UTF16_BOM_LEN, is_little_endian);
	if (strlen(text) != bytes->len)
		return NULL;
	return td_strdup(td_skip_bom(text));
}

/* Reads the file into *ret, and returns 0 or an errno. The kubelet updates mounted files by rename,
 * so an open file is never half written. */
static int read_bytes(struct td_buf *ret, const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	int read_errno = 0;
	char bytes[TD_FILE_MAX];
	ssize_t read_len = 1;

	if (fd < 0)
		return errno;
	while (read_len > 0 && read_errno == 0) {
		read_len = read(fd, bytes, sizeof(bytes));
		if (read_len < 0)
			read_errno = errno;
		else if (!td_buf_append(ret, bytes, (size_t)read_len))
			read_errno = EFBIG;
	}
	(void)close(fd);
	explicit_bzero(bytes, sizeof(bytes));
	return read_errno;
}

static void set_encoding_error(const char *path, struct td_error *err)
{
	(void)td_error_set(err, TD_ERR_INVALID, "%s: not a text file: save it as UTF-8", path);
}

char *td_file_read(const char *path, size_t max, struct td_error *err)
{
	struct td_buf bytes;
	char *text = NULL;
	int read_errno;

	td_buf_init(&bytes, max);
	read_errno = read_bytes(&bytes, path);
	if (read_errno == 0) {
		text = decode(&bytes);
		if (!text)
			set_encoding_error(path, err);
	} else if (read_errno == EFBIG) {
		(void)td_error_set(err, TD_ERR_TOO_LARGE, "%s: larger than %zu bytes", path, max);
	} else {
		(void)td_error_set(err, TD_ERR_SYSTEM, "%s: %s", path, strerror(read_errno));
		if (err)
			err->sys_errno = read_errno;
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
	/* json_string() validates UTF-8. */
	json_t *string = json_string(text);

	if (text && !string) {
		td_secret_free(text);
		set_encoding_error(path, err);
		return NULL;
	}
	free_secret_string(string);
	while (len > 0 && (text[len - 1] == '\n' || text[len - 1] == '\r'))
		text[--len] = '\0';
	return text;
}

bool td_file_has_bom(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	unsigned char first = 0;
	ssize_t read_len;

	if (fd < 0)
		return false;
	read_len = read(fd, &first, 1);
	(void)close(fd);
	/* A byte order mark begins with 0xEF in UTF-8, and with 0xFE or 0xFF in UTF-16. */
	return read_len == 1 && (first == 0xEF || first >= 0xFE);
}
