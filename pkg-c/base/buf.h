/* A growable byte buffer with a mandatory size limit, so that no input can exhaust memory. */
#ifndef TD_BASE_BUF_H
#define TD_BASE_BUF_H

#include <stddef.h>

struct td_buf {
	/* NUL-terminated. NULL until the first append. */
	char *data;
	/* The length of the content, without the terminator. */
	size_t len;
	size_t cap;
	/* The limit for len. */
	size_t max;
};

void td_buf_init(struct td_buf *buf, size_t max);

/* Frees the content. The buffer keeps its limit, and can be used again. */
void td_buf_done(struct td_buf *buf);

/* Empties the buffer, but keeps its memory. */
void td_buf_clear(struct td_buf *buf);

/* An append that would exceed the limit returns false and changes nothing. */
bool td_buf_append(struct td_buf *buf, const void *bytes, size_t len);
bool td_buf_append_str(struct td_buf *buf, const char *text);
bool td_buf_append_format(struct td_buf *buf, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* The content as a C string, never NULL. Borrowed: valid until the next change. */
const char *td_buf_str(const struct td_buf *buf);

/* Returns the content, which the caller must free, and leaves the buffer empty. NULL if nothing
 * has been appended. */
char *td_buf_take(struct td_buf *buf);

#endif
