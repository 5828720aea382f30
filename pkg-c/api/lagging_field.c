/* A TSO is stored as a string, because many JSON tools round a number of its size. */
#include "api/lagging_field.h"

#include "base/json.h"

#include <inttypes.h>

#define LIST "laggingChangefeeds"
#define OMITTED "laggingChangefeedsOmitted"
#define AT_RISK "atRisk"

struct td_lagging_summary td_lagging_field_summarize(const json_t *object)
{
	struct td_lagging_summary summary = {0};
	const json_t *entry;
	size_t i;

	json_array_foreach (td_json_get_path(object, "status." LIST), i, entry) {
		const json_t *verdict = json_object_get(entry, AT_RISK);

		summary.has_entries = true;
		summary.has_risk |= json_is_true(verdict);
		summary.has_undecided |= !json_is_boolean(verdict);
	}
	return summary;
}

bool td_lagging_summary_warns(const struct td_lagging_summary *summary, bool is_drained)
{
	return summary->has_risk || (summary->has_undecided && !is_drained);
}

void td_lagging_field_read(const json_t *object, struct td_lagging_list *ret)
{
	json_int_t omitted = json_integer_value(td_json_get_path(object, "status." OMITTED));
	const json_t *entry;
	size_t i;

	td_lagging_list_done(ret);
	json_array_foreach (td_json_get_path(object, "status." LIST), i, entry) {
		const char *name = td_json_get_string(entry, "changefeed");
		const char *text = td_json_get_string(entry, "checkpointTs");
		const json_t *verdict = json_object_get(entry, AT_RISK);
		struct td_lagging_changefeed *added;
		int64_t tso;

		if (!name || !td_parse_int64(text, 1, INT64_MAX, &tso))
			continue;
		added = td_lagging_list_add(ret, name, (uint64_t)tso, json_is_true(verdict));
		added->is_undecided = !json_is_boolean(verdict);
	}
	ret->omitted = omitted > 0 ? (size_t)omitted : 0;
}

static json_t *new_entry(const struct td_lagging_changefeed *changefeed)
{
	json_t *verdict = changefeed->is_undecided ? NULL : json_boolean(changefeed->is_at_risk);
	char name[TD_NAME_MAX];

	(void)td_strlcpy_utf8(name, sizeof(name), changefeed->name);
	return json_pack("{s:o, s:o, s:o*}", "changefeed", td_json_string(name), "checkpointTs",
			 json_sprintf("%" PRIu64, changefeed->checkpoint_tso), AT_RISK, verdict);
}

void td_lagging_field_write(json_t *status, const struct td_lagging_list *list)
{
	json_t *entries = json_array();
	json_t *omitted = list->omitted ? json_integer((json_int_t)list->omitted) : json_null();

	for (size_t i = 0; i < list->count; i++)
		(void)json_array_append_new(entries, new_entry(&list->at[i]));
	(void)json_object_set_new(status, LIST, entries);
	(void)json_object_set_new(status, OMITTED, omitted);
}
