/* Bounded strings. */
#ifndef TD_BASE_TEXT_H
#define TD_BASE_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Copies text into into[size]. False when it did not fit: then into holds the cut text, terminated.
 * NULL copies "". */
bool td_strlcpy_utf8(char *into, size_t size, const char *text);

/* The same with a format: what is too long is cut between two characters, or no JSON could carry
 * it. */
void td_snprintf_utf8(char *into, size_t size, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Behind the byte order mark that editors on Windows put first. */
const char *td_skip_bom(const char *text);

/* A whole decimal number from min to max, nothing around it. False otherwise, and *ret is
 * untouched. */
bool td_parse_int64(const char *text, int64_t min, int64_t max, int64_t *ret);

/* Copies of texts, ended by NULL. Starts as {0}. */
struct td_strv {
	char **at;
	size_t count;
};
void td_strv_add(struct td_strv *texts, const char *const *others, size_t count);
void td_strv_done(struct td_strv *texts); /* leaves it empty and usable */

/* Sorts an array of pointers to texts; and is one among them then? */
void td_strv_sort(void *texts, size_t count);
bool td_strv_contains(const char *const *sorted, size_t count, const char *text);

#endif
