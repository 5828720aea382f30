/* The commands for an incident, which the kubectl plugin runs in the container of a sidecar or of
 * the controller. So they need the permission pods/exec, and no port has their powers. */
#ifndef TD_INCIDENT_COMMANDS_H
#define TD_INCIDENT_COMMANDS_H

extern const char td_commands_help[];

bool td_is_command(const char *word);

/* Runs the command in a NULL-terminated list of words, and ends the process: with 0 if the job is
 * done, with 2 if the words are wrong, and with 1 otherwise. */
[[noreturn]] void td_commands_run(const char *const *words);

#endif
