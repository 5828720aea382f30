/* The command "pause". */
#ifndef TD_INCIDENT_PAUSE_H
#define TD_INCIDENT_PAUSE_H

#include "incident/arguments.h"
#include "incident/invocation.h"

void td_command_pause(struct td_invocation *run, const struct td_arguments *arguments);

#endif
