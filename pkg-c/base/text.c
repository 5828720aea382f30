/* String helpers. They truncate only between UTF-8 characters, because JSON needs valid UTF-8. */
#include "base/text.h"

#include "base/memory.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The size of the largest buffer that td_snprintf_utf8() can fill. */
#define FORMATTED_MAX 2048
#define UTF8_BOM "\xEF\xBB\xBF"

static bool is_utf8_continuation(char byte)
{
	return ((unsigned char)byte & 0xC0) == 0x80;
}

bool td_strlcpy_utf8(char *into, size_t size, const char *text)
{
	size_t len = text ? strlen(text) : 0;
	bool fits = len < size;

	assert(size > 0);
	if (!fits) {
		len = size - 1;
		while (len > 0 && is_utf8_continuation(text[len]))
			len--;
	}
	if (len)
		memcpy(into, text, len);
	into[len] = '\0';
	return fits;
}

void td_snprintf_utf8(char *into, size_t size, const char *format, ...)
{
	char text[FORMATTED_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	(void)td_strlcpy_utf8(into, size, text);
}

static bool starts_with_number(const char *text)
{
	const char *digits = text[0] == '-' ? text + 1 : text;

	return digits[0] >= '0' && digits[0] <= '9';
}

const char *td_skip_bom(const char *text)
{
	size_t len = strlen(UTF8_BOM);

	return strncmp(text, UTF8_BOM, len) == 0 ? text + len : text;
}

bool td_parse_int64(const char *text, int64_t min, int64_t max, int64_t *ret)
{
	long long value;
	char *end;

	/* strtoll() would also accept leading spaces and a plus sign. */
	if (!text || !starts_with_number(text))
		return false;
	errno = 0;
	value = strtoll(text, &end, 10);
	if (errno != 0 || *end != '\0' || value < min || value > max)
		return false;
	*ret = value;
	return true;
}

void td_strv_add(struct td_strv *strv, const char *const *strings, size_t count)
{
	strv->at = td_realloc(strv->at, (strv->count + count + 1) * sizeof(*strv->at));
	for (size_t i = 0; i < count; i++)
		strv->at[strv->count++] = td_strdup(strings[i]);
	strv->at[strv->count] = NULL;
}

void td_strv_done(struct td_strv *strv)
{
	for (size_t i = 0; i < strv->count; i++)
		free(strv->at[i]);
	free(strv->at);
	*strv = (struct td_strv){0};
}

static int compare_strings(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void td_strv_sort(void *strings, size_t count)
{
	if (count)
		qsort(strings, count, sizeof(char *), compare_strings);
}

bool td_strv_contains(const char *const *sorted, size_t count, const char *text)
{
	return count && bsearch(&text, sorted, count, sizeof(char *), compare_strings);
}
