/* Text files that people mount: a namespace, a token, a password, settings, certificates. */
#ifndef TD_BASE_FILE_H
#define TD_BASE_FILE_H

#include "base/error.h"

#include <stddef.h>

#define TD_FILE_MAX 16384	     /* bytes */
#define TD_PEM_MAX ((size_t)1 << 20) /* a system's authorities are some 200 KiB */

/* The text as UTF-8, without the byte order mark that it may begin with; UTF-16 needs one. The file
 * is read anew each time: the kubelet replaces it by another one. NULL with *err set: unreadable,
 * over max bytes, no text. Free with td_secret_free. */
char *td_file_read(const char *path, size_t max, struct td_error *err);

/* The same of a small one, without its last line ends. */
char *td_file_read_trimmed(const char *path, struct td_error *err);

/* It begins with a byte order mark, which no library for certificates expects. */
bool td_file_has_bom(const char *path);

void td_secret_free(char *text); /* zeroes first: it may be a secret; NULL is fine */

#endif
