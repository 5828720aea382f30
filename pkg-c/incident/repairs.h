/* Records each replay in the reports that it covers (api/repair_field.h). The Lease keeps only the
 * last replay of a changefeed, so this must happen before the next replay takes its place. */
#ifndef TD_INCIDENT_REPAIRS_H
#define TD_INCIDENT_REPAIRS_H

#include "incident/notes.h"

/* Records the proven replays of the notes where they are missing, and removes the record of a
 * replay that has been given up. A failure is only mentioned, because a later command can repeat
 * this from the notes. */
void td_repairs_record(const struct td_notes *notes);

#endif
