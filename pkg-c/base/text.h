/* Strings: copying into fixed buffers, strict parsing of numbers, and string vectors. */
#ifndef TD_BASE_TEXT_H
#define TD_BASE_TEXT_H

#include <stddef.h>
#include <stdint.h>

/* Copies text into a buffer of size bytes, and terminates it. If text does not fit, it is truncated
 * at a UTF-8 character boundary, and the result is false. A NULL text counts as "". */
bool td_strlcpy_utf8(char *into, size_t size, const char *text);

/* Like snprintf(), but truncates at a UTF-8 character boundary. The limit is 2047 bytes. */
void td_snprintf_utf8(char *into, size_t size, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Returns text without the UTF-8 byte order mark that editors on Windows put at its start. */
const char *td_skip_bom(const char *text);

static inline const char *td_null_if_empty(const char *text)
{
	return text[0] ? text : NULL;
}

/* Parses a decimal integer from min to max. Returns false and leaves *ret unchanged if text
 * contains anything else, even a space. */
bool td_parse_int64(const char *text, int64_t min, int64_t max, int64_t *ret);

/* A growable, NULL-terminated vector of strings, which it owns. Initialize it with {0}. */
struct td_strv {
	char **at;
	size_t count;
};

/* Appends copies of the strings to the vector. */
void td_strv_add(struct td_strv *strv, const char *const *strings, size_t count);

/* Frees the vector's strings. The vector is then empty, and can be used again. */
void td_strv_done(struct td_strv *strv);

/* Sorts an array of string pointers with strcmp(). */
void td_strv_sort(void *strings, size_t count);

/* True if text is in an array that td_strv_sort() has sorted. */
bool td_strv_contains(const char *const *sorted, size_t count, const char *text);

#endif
