/* Implements repair_field.h. */
#include "api/repair_field.h"

#include "base/date.h"
#include "base/json.h"

#include <inttypes.h>

static json_t *replays_of(const json_t *report)
{
	return td_json_get_path(report, "status.repair.replays");
}

bool td_repair_is_closed(const json_t *report)
{
	return td_json_get_string(report, "status.repair.closeTime") != NULL;
}

bool td_repair_has_replay(const json_t *report, const char *changefeed)
{
	return changefeed && td_json_find(replays_of(report), "changefeed", changefeed);
}

void td_repair_add_replay(json_t *report, const char *changefeed, uint64_t from_tso,
			  int64_t wall_ms)
{
	char time[TD_TIME_TEXT_MAX];

	if (!replays_of(report)) {
		json_t *empty = json_pack("{s:{s:{s:[]}}}", "status", "repair", "replays");

		(void)json_object_update_recursive(report, empty);
		json_decref(empty);
	}
	td_time_format(wall_ms, time);
	(void)json_array_append_new(replays_of(report),
				    json_pack("{s:s, s:o, s:s}", "changefeed", changefeed, "fromTs",
					      json_sprintf("%" PRIu64, from_tso), "time", time));
}

bool td_repair_remove_replays(json_t *report, const char *changefeed, int64_t first_wall_ms,
			      int64_t last_wall_ms)
{
	json_t *replays = replays_of(report);
	size_t former_count = json_array_size(replays);

	for (size_t i = former_count; i-- > 0;) {
		const json_t *replay = json_array_get(replays, i);
		int64_t wall_ms;

		if (!td_json_string_equals(replay, "changefeed", changefeed) ||
		    !td_time_parse(td_json_get_string(replay, "time"), &wall_ms))
			continue;
		/* The stored time has only whole seconds. */
		if (wall_ms / 1000 >= first_wall_ms / 1000 && wall_ms <= last_wall_ms)
			(void)json_array_remove(replays, i);
	}
	return json_array_size(replays) < former_count;
}

json_t *td_repair_new_patch(const json_t *report)
{
	return json_pack("{s:{s:s}, s:{s:{s:O}}}", "metadata", "resourceVersion",
			 td_json_get_string_or(report, "metadata.resourceVersion", ""), "status",
			 "repair", "replays", replays_of(report));
}
