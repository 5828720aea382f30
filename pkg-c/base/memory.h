/* Memory. When there is none left the process ends; its first process starts another one within a
 * second, which asks TiCDC how far the drain is (cmd/ticdc-drain-sidecar/supervise.c). So nothing
 * here returns NULL, and nobody above has a way of his own for it. The libraries get the same
 * memory, but for libyaml, whose own words for it lead here. What comes from outside has its
 * limits, so that it is not for others to bring this about. */
#ifndef TD_BASE_MEMORY_H
#define TD_BASE_MEMORY_H

#include <stddef.h>

#define TD_EXIT_OOM 12

_Noreturn void td_oom(void);

/* All of it is freed with free(). */
void *td_alloc(size_t size);		     /* zeros */
void *td_realloc(void *memory, size_t size); /* as realloc */
char *td_strdup(const char *text);	     /* NULL stays NULL */
char *td_asprintf(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
