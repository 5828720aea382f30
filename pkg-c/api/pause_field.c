/* No other write of a status names this field, so it outlasts the merge patches of all versions.
 *
 * A daemon of 0.17.0 reads TD_PAUSES_FIRST_MAX entries of the list "changefeeds", and writes only
 * those back. So any further pauses are in a second list, which its patches do not name. They have
 * no messages, because etcd stores no object above 1.5 MiB. */
#include "api/pause_field.h"

#include "base/clock.h"
#include "base/date.h"
#include "base/json.h"
#include "messages/message.h"

#include <inttypes.h>

#define FIRST_LIST "changefeeds"
#define FURTHER_LIST "furtherChangefeeds"

json_t *td_pause_field_get(const json_t *object)
{
	return td_json_get_path(object, "status.pause");
}

/* ---- reading ---- */

static int64_t read_time(const json_t *object, const char *key)
{
	int64_t wall_ms = 0;

	(void)td_time_parse(td_json_get_string(object, key), &wall_ms);
	return wall_ms;
}

static unsigned read_count(const json_t *object, const char *key)
{
	json_int_t count = json_integer_value(json_object_get(object, key));

	return count > 0 && count < INT32_MAX ? (unsigned)count : 0;
}

static bool read_text(const json_t *object, const char *key, char *into, size_t size)
{
	return td_strlcpy_utf8(into, size, td_json_get_string(object, key));
}

static bool read_entry(const json_t *entry, struct td_pause *ret)
{
	int64_t tso = 0;

	(void)td_parse_int64(td_json_get_string(entry, "checkpointTs"), 1, INT64_MAX, &tso);
	*ret = (struct td_pause){.checkpoint_tso = (uint64_t)tso,
				 .paused_wall_ms = read_time(entry, "pauseTime"),
				 .attempts = read_count(entry, "attempts"),
				 .attempt_wall_ms = read_time(entry, "attemptTime"),
				 .is_repeated = json_is_true(json_object_get(entry, "repeated"))};
	for (enum td_pause_state state = 0; state < TD_PAUSE_STATE_COUNT; state++)
		if (td_json_string_equals(entry, "state", td_pause_state_name(state)))
			ret->state = state;
	for (enum td_pause_reason reason = 0; reason < TD_PAUSE_REASON_COUNT; reason++)
		if (td_json_string_equals(entry, "reason", td_pause_reason_name(reason)))
			ret->reason = reason;
	(void)read_text(entry, "createTime", ret->create_time, sizeof(ret->create_time));
	(void)read_text(entry, "message", ret->message, sizeof(ret->message));
	(void)read_text(entry, "claimedBy", ret->claimant, sizeof(ret->claimant));
	if (!read_text(entry, "changefeed", ret->changefeed, sizeof(ret->changefeed)))
		return false;
	return td_is_changefeed_name(ret->changefeed) && td_pause_state_name(ret->state);
}

static void read_list(const json_t *entries, struct td_pause_record *ret)
{
	const json_t *entry;
	size_t i;

	json_array_foreach (entries, i, entry) {
		struct td_pause pause;

		if (ret->count < TD_PAUSES_MAX && read_entry(entry, &pause))
			td_pause_record_add(ret, &pause);
	}
}

void td_pause_field_read(const json_t *field, struct td_pause_record *ret)
{
	td_pause_record_done(ret);
	ret->pods = read_count(field, "pods");
	ret->due_wall_ms = read_time(field, "resumeDueTime");
	(void)read_text(field, "message", ret->message, sizeof(ret->message));
	read_list(json_object_get(field, FIRST_LIST), ret);
	read_list(json_object_get(field, FURTHER_LIST), ret);
}

bool td_pause_field_is_pruned(const json_t *stored, const json_t *written)
{
	if (!stored)
		return true;
	return td_json_get_path(written, FURTHER_LIST) && !td_json_get_path(stored, FURTHER_LIST);
}

void td_pause_field_summarize(const json_t *field, struct td_pause_summary *ret)
{
	struct td_pause_record record = {0};

	td_pause_field_read(field, &record);
	for (size_t i = 0; i < record.count; i++) {
		const struct td_pause *pause = &record.at[i];

		if (!td_pause_is_open(pause))
			continue;
		ret->open++;
		ret->is_pausing |= pause->state == TD_PAUSE_PAUSING;
		ret->paused_wall_ms = td_max_ms(ret->paused_wall_ms, pause->paused_wall_ms);
		if (pause->state == TD_PAUSE_RESUMING)
			ret->claimed_wall_ms =
				td_max_ms(ret->claimed_wall_ms, pause->attempt_wall_ms);
	}
	if (ret->open) {
		ret->pods = record.pods;
		ret->due_wall_ms = record.due_wall_ms;
	}
	td_pause_record_done(&record);
}

/* ---- writing ---- */

/* Returns NULL for the time 0. */
static json_t *new_time(int64_t wall_ms)
{
	char text[TD_TIME_TEXT_MAX];

	td_time_format(wall_ms, text);
	return wall_ms ? json_string(text) : NULL;
}

/* Returns NULL for an empty or missing text. */
static json_t *new_text(const char *text)
{
	char clean[TD_PAUSE_MESSAGE_MAX];

	(void)td_strlcpy_utf8(clean, sizeof(clean), text);
	td_message_sanitize(clean);
	return clean[0] ? td_json_string(clean) : NULL;
}

static void set_if_present(json_t *object, const char *key, json_t *value)
{
	if (value)
		(void)json_object_set_new(object, key, value);
}

static json_t *new_entry(const struct td_pause *pause)
{
	json_t *entry = json_object();

	set_if_present(entry, "changefeed", new_text(pause->changefeed));
	set_if_present(entry, "createTime", new_text(pause->create_time));
	set_if_present(entry, "checkpointTs", json_sprintf("%" PRIu64, pause->checkpoint_tso));
	set_if_present(entry, "pauseTime", new_time(pause->paused_wall_ms));
	set_if_present(entry, "state", new_text(td_pause_state_name(pause->state)));
	set_if_present(entry, "reason", new_text(td_pause_reason_name(pause->reason)));
	set_if_present(entry, "message", new_text(pause->message));
	set_if_present(entry, "attempts", pause->attempts ? json_integer(pause->attempts) : NULL);
	set_if_present(entry, "attemptTime", new_time(pause->attempt_wall_ms));
	if (pause->state == TD_PAUSE_RESUMING)
		set_if_present(entry, "claimedBy", new_text(pause->claimant));
	set_if_present(entry, "repeated", pause->is_repeated ? json_true() : NULL);
	return entry;
}

/* The order of a record with two lists. The first list then shows 0.17.0 whether any pause is open,
 * and whether a request is under way. */
enum entry_rank {
	RANK_RESUMING,
	RANK_PAUSING,
	RANK_PAUSED,
	RANK_NOTABLE,
	RANK_RUNNING,
	RANK_COUNT
};

static enum entry_rank rank_of(const struct td_pause *pause)
{
	if (pause->state == TD_PAUSE_RESUMING)
		return RANK_RESUMING;
	if (pause->state == TD_PAUSE_PAUSING)
		return RANK_PAUSING;
	if (pause->state == TD_PAUSE_PAUSED)
		return RANK_PAUSED;
	return pause->reason == TD_PAUSE_RUNNING ? RANK_RUNNING : RANK_NOTABLE;
}

static bool is_stored(const struct td_pause *pause)
{
	return td_pause_state_name(pause->state) != NULL;
}

static bool needs_further_list(const struct td_pause_record *record)
{
	size_t count = 0;

	for (size_t i = 0; i < record->count; i++)
		count += is_stored(&record->at[i]);
	return count > TD_PAUSES_FIRST_MAX;
}

static void append_entry(json_t *first, json_t *further, const struct td_pause *pause)
{
	json_t *entry = new_entry(pause);

	if (json_array_size(first) < TD_PAUSES_FIRST_MAX) {
		(void)json_array_append_new(first, entry);
		return;
	}
	(void)json_object_del(entry, "message");
	(void)json_array_append_new(further, entry);
}

json_t *td_pause_field_patch(const struct td_pause_record *record)
{
	json_t *first = json_array();
	json_t *further = needs_further_list(record) ? json_array() : NULL;

	for (enum entry_rank rank = 0; rank < RANK_COUNT; rank++) {
		for (size_t i = 0; i < record->count; i++) {
			const struct td_pause *pause = &record->at[i];
			enum entry_rank own_rank = further ? rank_of(pause) : 0;

			if (is_stored(pause) && own_rank == rank)
				append_entry(first, further, pause);
		}
	}
	return json_pack("{s:{s:{s:o, s:o?, s:i, s:o?, s:o?}}}", "status", "pause", FIRST_LIST,
			 first, FURTHER_LIST, further, "pods", (int)record->pods, "resumeDueTime",
			 new_time(record->due_wall_ms), "message", new_text(record->message));
}
