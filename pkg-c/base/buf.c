/* The byte buffer. Its capacity doubles as it grows, up to the buffer's limit. */
#include "base/buf.h"

#include "base/memory.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define INITIAL_CAP 64

void td_buf_init(struct td_buf *buf, size_t max)
{
	*buf = (struct td_buf){.max = max};
}

void td_buf_done(struct td_buf *buf)
{
	free(buf->data);
	*buf = (struct td_buf){.max = buf->max};
}

void td_buf_clear(struct td_buf *buf)
{
	buf->len = 0;
	if (buf->data)
		buf->data[0] = '\0';
}

/* Makes room for extra bytes and the terminator. False if they would exceed the limit. */
static bool reserve(struct td_buf *buf, size_t extra)
{
	size_t needed, cap;

	if (extra > buf->max - buf->len)
		return false;
	needed = buf->len + extra + 1;
	if (needed <= buf->cap)
		return true;
	cap = buf->cap ? buf->cap * 2 : INITIAL_CAP;
	if (cap > buf->max + 1)
		cap = buf->max + 1;
	if (cap < needed)
		cap = needed;
	buf->data = td_realloc(buf->data, cap);
	buf->cap = cap;
	return true;
}

bool td_buf_append(struct td_buf *buf, const void *bytes, size_t len)
{
	if (!reserve(buf, len))
		return false;
	if (len)
		memcpy(buf->data + buf->len, bytes, len);
	buf->len += len;
	buf->data[buf->len] = '\0';
	return true;
}

bool td_buf_append_str(struct td_buf *buf, const char *text)
{
	return td_buf_append(buf, text, strlen(text));
}

bool td_buf_append_format(struct td_buf *buf, const char *format, ...)
{
	va_list args;
	int len;

	va_start(args, format);
	len = vsnprintf(NULL, 0, format, args);
	va_end(args);
	if (len < 0 || !reserve(buf, (size_t)len))
		return false;
	va_start(args, format);
	(void)vsnprintf(buf->data + buf->len, (size_t)len + 1, format, args);
	va_end(args);
	buf->len += (size_t)len;
	return true;
}

const char *td_buf_str(const struct td_buf *buf)
{
	return buf->data ? buf->data : "";
}

char *td_buf_take(struct td_buf *buf)
{
	char *data = buf->data;

	*buf = (struct td_buf){.max = buf->max};
	return data;
}
