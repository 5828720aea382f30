/* Reads and writes status.pause of a report. */
#ifndef TD_API_PAUSE_FIELD_H
#define TD_API_PAUSE_FIELD_H

#include "pause/record.h"

#include <jansson.h>

/* The field's first list has at most this many entries. */
constexpr size_t TD_PAUSES_FIRST_MAX = 100;

/* What the cache keeps of the field. All members are zero unless a pause is open. */
struct td_pause_summary {
	/* When the newest open pause was recorded. */
	int64_t paused_wall_ms;
	/* When the newest pause in the state Resuming entered it, or 0. */
	int64_t claimed_wall_ms;
	/* These two members are those of struct td_pause_record. */
	int64_t due_wall_ms;
	uint32_t pods;
	uint16_t open;
	/* True if a pause is in the state Pausing. */
	bool is_pausing;
};

/* Returns the field of a DrainRequest, which is borrowed, or NULL. */
json_t *td_pause_field_get(const json_t *object);

/* Replaces *ret with the field's content. An entry that ticdc-drain cannot have written is left
 * out, so that it never leads to a resume. */
void td_pause_field_read(const json_t *field, struct td_pause_record *ret);

/* True if the stored field, which may be NULL, lacks a list that was written. The API server drops
 * what an older CRD does not know. */
bool td_pause_field_is_pruned(const json_t *stored, const json_t *written);

/* Fills in *ret, which starts zeroed. */
void td_pause_field_summarize(const json_t *field, struct td_pause_summary *ret);

/* Returns a new merge patch that sets the whole field. */
json_t *td_pause_field_patch(const struct td_pause_record *record);

#endif
