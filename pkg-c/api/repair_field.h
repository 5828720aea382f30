/* Reads and writes status.repair of a report, which says what has become of its rows at risk.
 *
 * The command replay adds an entry to its list "replays", and the plugin's command close sets its
 * "closeTime" and "note". No daemon writes it. */
#ifndef TD_API_REPAIR_FIELD_H
#define TD_API_REPAIR_FIELD_H

#include <jansson.h>
#include <stdint.h>

bool td_repair_is_closed(const json_t *report);

/* True if a recorded replay covers the report's checkpoint of this changefeed. */
bool td_repair_has_replay(const json_t *report, const char *changefeed);

/* Adds a replay to this copy of the report. */
void td_repair_add_replay(json_t *report, const char *changefeed, uint64_t from_tso,
			  int64_t wall_ms);

/* Removes the changefeed's replays that were requested in this span of time from this copy of the
 * report. Returns true if it had any. */
bool td_repair_remove_replays(json_t *report, const char *changefeed, int64_t first_wall_ms,
			      int64_t last_wall_ms);

/* Returns a new status patch that stores the copy's replays, unless the report has changed. */
json_t *td_repair_new_patch(const json_t *report);

#endif
