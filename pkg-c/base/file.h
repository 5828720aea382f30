/* Reads the text files that are mounted into the pod: namespace, token, password, settings and
 * certificates. Nothing is cached, because the kubelet may replace them at any time. */
#ifndef TD_BASE_FILE_H
#define TD_BASE_FILE_H

#include "base/error.h"

#include <stddef.h>

/* The size limit of a small file, in bytes. */
#define TD_FILE_MAX 16384
/* The size limit of a PEM file. A system's CA bundle has about 200 KiB. */
#define TD_PEM_MAX ((size_t)1 << 20)

/* Returns the file's text without a byte order mark. UTF-16 with that mark is converted to UTF-8.
 * Returns NULL and sets *err if the file is unreadable, has more than max bytes, or is not text.
 * Free the result with td_secret_free(). */
char *td_file_read(const char *path, size_t max, struct td_error *err);

/* Like td_file_read() with the limit TD_FILE_MAX, but requires valid UTF-8 and removes trailing
 * newlines. */
char *td_file_read_trimmed(const char *path, struct td_error *err);

/* True if the file begins with a byte order mark, which TLS libraries do not expect. */
bool td_file_has_bom(const char *path);

/* Zeroes and frees a string that may be a secret. text may be NULL. */
void td_secret_free(char *text);

#endif
