/* Reads a file. It may contain a secret, so the buffers that are used on the way are zeroed. */
#include "base/file.h"

#include "base/memory.h"
#include "base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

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

enum td_error_code td_file_read_bytes(struct td_buf *bytes, const char *path, struct td_error *err)
{
	int read_errno = read_bytes(bytes, path);

	if (read_errno == 0)
		return TD_OK;
	if (read_errno == EFBIG)
		return td_error_set(err, TD_ERR_TOO_LARGE, "%s: larger than %zu bytes", path,
				    bytes->max);
	(void)td_error_set(err, TD_ERR_SYSTEM, "%s: %s", path, strerror(read_errno));
	if (err)
		err->sys_errno = read_errno;
	return TD_ERR_SYSTEM;
}

char *td_file_read(const char *path, size_t max, struct td_error *err)
{
	struct td_buf bytes;
	char *text = NULL;

	td_buf_init(&bytes, max);
	if (td_file_read_bytes(&bytes, path, err) == TD_OK) {
		if (strlen(td_buf_str(&bytes)) == bytes.len)
			text = td_strdup(td_skip_bom(td_buf_str(&bytes)));
		else
			set_encoding_error(path, err);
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
