/* Implements process.h. */
#include "incident/process.h"

#include <stdio.h>
#include <unistd.h>

static bool has_written_error;

void td_process_write(enum td_stream stream, const char *text)
{
	FILE *file = stream == TD_STDERR ? stderr : stdout;

	(void)fputs(text, file);
	(void)fflush(file);
	has_written_error |= stream == TD_STDERR;
}

bool td_process_has_written_error(void)
{
	return has_written_error;
}

bool td_process_read_line(char *into, int size)
{
	return fgets(into, size, stdin) != NULL;
}

void td_process_exit(int status)
{
	_exit(status);
}
