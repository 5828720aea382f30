/* Reads and writes status.laggingChangefeeds and status.laggingChangefeedsOmitted of a report. */
#ifndef TD_API_LAGGING_FIELD_H
#define TD_API_LAGGING_FIELD_H

#include "messages/lagging.h"

#include <jansson.h>

/* What the cache keeps of the list, which is too large for it. Each byte here lowers the number
 * of reports that the cache can hold. */
struct td_lagging_summary {
	bool has_entries;
	bool has_risk;
	/* True if an entry lacks its verdict. Its writer has not seen the pod stop, or the report
	 * was stored without that field. */
	bool has_undecided;
	/* True if a repair (repair_field.h) has dealt with each entry that may have lost rows. */
	bool is_settled : 1;
	/* True if a person has closed the incident, which settles it too. */
	bool is_closed : 1;
};

struct td_lagging_summary td_lagging_field_summarize(const json_t *object);

#define TD_REPORTED_JUMPS_MAX 45

/* What the cache keeps of the changefeeds that the list marks for an open jump. */
struct td_reported_jumps {
	/* The oldest of their checkpoints. */
	uint64_t oldest_tso;
	/* Their number, which can exceed that of the hashes of their names. */
	uint32_t count;
	uint32_t hashes[TD_REPORTED_JUMPS_MAX];
};

struct td_reported_jumps td_lagging_field_read_jumps(const json_t *object);

/* True if the changefeed is among them, or may be because they are too many. */
bool td_reported_jumps_contain(const struct td_reported_jumps *jumps, const char *changefeed);

/* True if a finished report with this list calls for a person. An entry without a verdict counts if
 * the pod has stopped undrained. */
bool td_lagging_summary_warns(const struct td_lagging_summary *summary, bool is_drained);

/* Replaces *ret with the DrainRequest's list. Invalid entries count as missing. */
void td_lagging_field_read(const json_t *object, struct td_lagging_list *ret);

/* Adds both fields to the members of a status patch. */
void td_lagging_field_write(json_t *status, const struct td_lagging_list *list);

#endif
