/* The command "replay". */
#ifndef TD_INCIDENT_REPLAY_H
#define TD_INCIDENT_REPLAY_H

#include "incident/arguments.h"
#include "incident/invocation.h"

void td_command_replay(struct td_invocation *run, const struct td_arguments *arguments);

#endif
