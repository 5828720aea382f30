/* JSON for the rows of a table: a printf format in which ' stands for ", and ` for \". */
#ifndef JSON_FORMAT_H
#define JSON_FORMAT_H

#include "json_text.h"

__attribute__((format(printf, 1, 2))) static inline json_t *parse_format(const char *format, ...)
{
	char text[4096];
	char escaped[2 * sizeof(text)];
	size_t len = 0;
	va_list args;

	va_start(args, format);
	assert_in_range(vsnprintf(text, sizeof(text), format, args), 0, sizeof(text) - 1);
	va_end(args);
	for (const char *c = text; *c; c++) {
		if (*c == '`')
			escaped[len++] = '\\';
		escaped[len++] = *c == '`' ? '"' : *c;
	}
	escaped[len] = '\0';
	return parse(escaped);
}

#endif
