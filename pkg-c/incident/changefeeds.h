/* The command "changefeeds". */
#ifndef TD_INCIDENT_CHANGEFEEDS_H
#define TD_INCIDENT_CHANGEFEEDS_H

#include "incident/arguments.h"
#include "incident/invocation.h"

void td_command_changefeeds(struct td_invocation *run, const struct td_arguments *arguments);

#endif
