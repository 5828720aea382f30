/* The standard streams and the exit of a command's process. Beside container.c, only this module
 * has state that belongs to the whole process, so a simulation that replaces both can run several
 * commands at once. */
#ifndef TD_INCIDENT_PROCESS_H
#define TD_INCIDENT_PROCESS_H

enum td_stream { TD_STDOUT, TD_STDERR };

/* Writes the text as it is, and flushes it. */
void td_process_write(enum td_stream stream, const char *text);

/* True if the process has written to TD_STDERR. */
bool td_process_has_written_error(void);

/* Waits for a line, and reads it like fgets(). Returns false at the end of the input. */
bool td_process_read_line(char *into, int size);

[[noreturn]] void td_process_exit(int status);

#endif
