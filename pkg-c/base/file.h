/* Reads the text files that are mounted into the pod: namespace, token, password, settings and
 * certificates. Nothing is cached, because the kubelet may replace them at any time. */
#ifndef TD_BASE_FILE_H
#define TD_BASE_FILE_H

#include "base/buf.h"
#include "base/error.h"

#include <stddef.h>

/* The size limit of a small file, in bytes. */
#define TD_FILE_MAX 16384
/* The size limit of a PEM file. A system's CA bundle has about 200 KiB. */
#define TD_PEM_MAX ((size_t)1 << 20)

/* Appends the file to *bytes, for a library that decodes it. Fails if the file is unreadable, or
 * exceeds the buffer's limit. */
enum td_error_code td_file_read_bytes(struct td_buf *bytes, const char *path, struct td_error *err);

/* Returns the file's text without UTF-8's byte order mark. Returns NULL and sets *err if the file
 * is unreadable, has more than max bytes, or has a NUL byte, as UTF-16 does. Free the result with
 * td_secret_free(). */
char *td_file_read(const char *path, size_t max, struct td_error *err);

/* Like td_file_read() with the limit TD_FILE_MAX, but requires valid UTF-8 and removes trailing
 * newlines. */
char *td_file_read_trimmed(const char *path, struct td_error *err);

/* Zeroes and frees a string that may be a secret. text may be NULL. */
void td_secret_free(char *text);

#endif
