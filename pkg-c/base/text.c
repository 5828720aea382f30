/* See text.h. Everything here is total: any input gives a defined answer. */
#include "base/text.h"

#include "base/memory.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool td_strlcpy_utf8(char *into, size_t size, const char *text)
{
	size_t len = text ? strlen(text) : 0;
	bool fits = len < size;

	assert(size > 0);
	if (!fits) {
		len = size - 1;
		while (len > 0 && ((unsigned char)text[len] & 0xC0) == 0x80)
			len--; /* half a UTF-8 character would make the whole text invalid JSON
				  later */
	}
	if (len)
		memcpy(into, text, len);
	into[len] = '\0';
	return fits;
}

void td_snprintf_utf8(char *into, size_t size, const char *format, ...)
{
	char text[2048]; /* more than any of ours */
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	(void)td_strlcpy_utf8(into, size, text);
}

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

const char *td_skip_bom(const char *text)
{
	return strncmp(text, "\xEF\xBB\xBF", 3) == 0 ? text + 3 : text;
}

bool td_parse_int64(const char *text, int64_t min, int64_t max, int64_t *ret)
{
	long long value;
	char *end;

	/* strtoll alone would take leading spaces and a plus. */
	if (!text || !is_digit(text[text[0] == '-']))
		return false;
	errno = 0;
	value = strtoll(text, &end, 10);
	if (errno != 0 || *end != '\0' || value < min || value > max)
		return false;
	*ret = value;
	return true;
}

void td_strv_add(struct td_strv *texts, const char *const *others, size_t count)
{
	texts->at = td_realloc(texts->at, (texts->count + count + 1) * sizeof(*texts->at));
	for (size_t i = 0; i < count; i++)
		texts->at[texts->count++] = td_strdup(others[i]);
	texts->at[texts->count] = NULL;
}

void td_strv_done(struct td_strv *texts)
{
	for (size_t i = 0; i < texts->count; i++)
		free(texts->at[i]);
	free(texts->at);
	*texts = (struct td_strv){0};
}

static int by_bytes(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void td_strv_sort(void *texts, size_t count)
{
	if (count)
		qsort(texts, count, sizeof(char *), by_bytes);
}

bool td_strv_contains(const char *const *sorted, size_t count, const char *text)
{
	return count && bsearch(&text, sorted, count, sizeof(char *), by_bytes);
}
