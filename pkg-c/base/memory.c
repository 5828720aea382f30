/* Wrappers of libc's allocators that exit instead of returning NULL. */
#include "base/memory.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void td_oom(void)
{
	_exit(TD_EXIT_OOM);
}

static void *exit_if_null(void *memory)
{
	if (!memory)
		td_oom();
	return memory;
}

void *td_alloc(size_t size)
{
	return exit_if_null(calloc(1, size ? size : 1));
}

void *td_realloc(void *memory, size_t size)
{
	return exit_if_null(realloc(memory, size ? size : 1));
}

char *td_strdup(const char *text)
{
	return text ? exit_if_null(strdup(text)) : NULL;
}

char *td_asprintf(const char *format, ...)
{
	va_list args;
	char *text;
	int len;

	va_start(args, format);
	len = vsnprintf(NULL, 0, format, args);
	va_end(args);
	text = td_alloc((size_t)len + 1);
	va_start(args, format);
	(void)vsnprintf(text, (size_t)len + 1, format, args);
	va_end(args);
	return text;
}
