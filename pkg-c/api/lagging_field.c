/* A TSO is stored as a string, because many JSON tools round a number of its size. */
#include "api/lagging_field.h"

#include "api/repair_field.h"
#include "base/hash.h"
#include "base/json.h"

#include <inttypes.h>

#define LIST "laggingChangefeeds"
#define OMITTED "laggingChangefeedsOmitted"
#define AT_RISK "atRisk"
#define REASON "reason"

static const char *const reasons[TD_RISK_COUNT] = {
	[TD_RISK_JUMP] = "CheckpointJumped",	   [TD_RISK_EARLIER_JUMP] = "EarlierJump",
	[TD_RISK_REPORTED_JUMP] = "ReportedJump",  [TD_RISK_UNCHECKED_PAUSE] = "UncheckedPause",
	[TD_RISK_NEW_TABLE] = "NewTable",	   [TD_RISK_HANG] = "SeemedHung",
	[TD_RISK_MISSED_PAUSE] = "MissedPause",	   [TD_RISK_MISSING_METRICS] = "MissingMetrics",
	[TD_RISK_STOP_AMID_WORK] = "StopAmidWork",
};

static enum td_risk read_reason(const json_t *entry)
{
	for (int risk = TD_RISK_NONE + 1; risk < TD_RISK_COUNT; risk++)
		if (td_json_string_equals(entry, REASON, reasons[risk]))
			return (enum td_risk)risk;
	return TD_RISK_NONE;
}

/* True if the report is closed, or if each entry that is not safe has been replayed. Risks are
 * listed first, so a cut list that ends with one may omit more, which no replay is known to cover.
 */
static bool is_settled(const json_t *object)
{
	const json_t *entries = td_json_get_path(object, "status." LIST);
	bool is_cut = td_json_get_path(object, "status." OMITTED) != NULL;
	const json_t *entry;
	size_t i;

	if (td_repair_is_closed(object))
		return true;
	json_array_foreach (entries, i, entry) {
		bool may_have_lost_rows = !json_is_false(json_object_get(entry, AT_RISK));
		bool precedes_cut = is_cut && i + 1 == json_array_size(entries);
		const char *name = td_json_get_string(entry, "changefeed");

		if (may_have_lost_rows && (precedes_cut || !td_repair_has_replay(object, name)))
			return false;
	}
	return true;
}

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
	summary.is_settled = summary.has_entries && is_settled(object);
	summary.is_closed = td_repair_is_closed(object);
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
		added->risk = read_reason(entry);
		added->is_undecided = !json_is_boolean(verdict);
	}
	ret->omitted = omitted > 0 ? (size_t)omitted : 0;
}

struct td_reported_jumps td_lagging_field_read_jumps(const json_t *object)
{
	struct td_reported_jumps jumps = {0};
	struct td_lagging_list list = {0};

	td_lagging_field_read(object, &list);
	for (size_t i = 0; i < list.count; i++) {
		const struct td_lagging_changefeed *entry = &list.at[i];

		if (entry->risk != TD_RISK_JUMP)
			continue;
		if (jumps.count < TD_REPORTED_JUMPS_MAX)
			jumps.hashes[jumps.count] = (uint32_t)td_hash_string(entry->name);
		jumps.count++;
		jumps.oldest_tso = td_tso_earlier(jumps.oldest_tso, entry->checkpoint_tso);
	}
	td_lagging_list_done(&list);
	return jumps;
}

bool td_reported_jumps_contain(const struct td_reported_jumps *jumps, const char *changefeed)
{
	uint32_t hash = (uint32_t)td_hash_string(changefeed);

	if (jumps->count > TD_REPORTED_JUMPS_MAX)
		return true;
	for (size_t i = 0; i < jumps->count; i++)
		if (jumps->hashes[i] == hash)
			return true;
	return false;
}

static json_t *new_entry(const struct td_lagging_changefeed *changefeed)
{
	json_t *verdict = changefeed->is_undecided ? NULL : json_boolean(changefeed->is_at_risk);
	const char *reason = json_is_true(verdict) ? reasons[changefeed->risk] : NULL;
	char name[TD_NAME_MAX];

	(void)td_strlcpy_utf8(name, sizeof(name), changefeed->name);
	return json_pack("{s:o, s:o, s:o*, s:s*}", "changefeed", td_json_string(name),
			 "checkpointTs", json_sprintf("%" PRIu64, changefeed->checkpoint_tso),
			 AT_RISK, verdict, REASON, reason);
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
