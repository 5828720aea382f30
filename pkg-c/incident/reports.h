/* What the commands read in the reports of their cluster, and change there. If the reports cannot
 * be read or written, these functions end the process with an error. */
#ifndef TD_INCIDENT_REPORTS_H
#define TD_INCIDENT_REPORTS_H

#include "incident/invocation.h"
#include "messages/message.h"

/* Only checks that the pods and the reports are known. */
void td_reports_require(const struct td_invocation *run);

/* Returns the automatic pauses that ticdc-drain has yet to end. */
struct td_pause_record td_reports_read_open_pauses(struct td_invocation *run);

/* Returns the checkpoint that the newest automatic pause of the same changefeed has recorded.
 * Returns 0 if there is no such pause, or if the changefeed is known to have run since. */
uint64_t td_reports_find_checkpoint(struct td_invocation *run, const struct td_pause *pause);

/* True if the changefeed is stopped, and has one of those pauses. */
bool td_reports_have_paused(const struct td_pause_record *open,
			    const struct td_changefeed *changefeed);

/* Ends the automatic pauses of these changefeeds, without resuming them. It first waits for a
 * daemon that is just sending a request for any of them. */
void td_reports_take_over(struct td_invocation *run, const struct td_strv *changefeeds);

/* Returns the names of the reports that have had rows at risk. */
struct td_strv td_reports_with_risks(const struct td_invocation *run);

/* Returns only those whose risk is neither replayed nor closed. */
struct td_strv td_reports_with_open_risks(const struct td_invocation *run);

/* Names those of the changefeeds that may have lost rows from before before_tso, in a stop of the
 * last day, and have not been repaired. */
struct td_name_list td_reports_find_risks(struct td_invocation *run,
					  const struct td_strv *changefeeds, uint64_t before_tso);

/* True if a sidecar has reported that it makes TiCDC's coordinator resign. It cannot fail. */
bool td_reports_show_resignation(const struct td_invocation *run);

#endif
