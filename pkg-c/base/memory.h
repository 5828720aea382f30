/* Allocation that cannot fail, so callers need no error path for it. Free the results with free().
 *
 * If memory runs out, the process exits. The supervisor restarts it within a second, and the new
 * process learns the state of the drain from TiCDC. All external input has a size limit, so that it
 * cannot cause this exit. */
#ifndef TD_BASE_MEMORY_H
#define TD_BASE_MEMORY_H

#include <stddef.h>

/* The exit status of a process that has run out of memory. */
#define TD_EXIT_OOM 12

/* Exits with TD_EXIT_OOM. Call it when a library reports a failed allocation. */
[[noreturn]] void td_oom(void);

/* Returns zeroed memory. */
void *td_alloc(size_t size);

void *td_realloc(void *memory, size_t size);

/* Returns NULL if text is NULL. */
char *td_strdup(const char *text);

char *td_asprintf(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
