/* Implements repairs.h. */
#include "incident/repairs.h"

#include "api/drainrequest.h"
#include "api/repair_field.h"
#include "base/date.h"
#include "base/json.h"
#include "incident/console.h"
#include "incident/reports.h"

struct update {
	json_t *report;
	bool has_changed;
};

/* A stop can lose rows until it ends, so only a replay after that covers it. The replay must also
 * begin no later than the checkpoint that the report has kept. */
static bool covers(const struct td_note *replay, const json_t *report, const char *changefeed)
{
	const json_t *entries = td_json_get_path(report, "status.laggingChangefeeds");
	const json_t *entry = td_json_find(entries, "changefeed", changefeed);
	int64_t finished_wall_ms;
	int64_t tso;

	if (!td_time_parse(td_json_get_string(report, "status.completionTime"), &finished_wall_ms))
		return false;
	if (!td_parse_int64(td_json_get_string(entry, "checkpointTs"), 1, INT64_MAX, &tso))
		return false;
	return replay->wall_ms > finished_wall_ms && replay->from_tso <= (uint64_t)tso;
}

static void add_if_covered(const char *changefeed, const struct td_note *replay, void *userdata)
{
	struct update *update = userdata;

	if (td_repair_has_replay(update->report, changefeed) ||
	    !covers(replay, update->report, changefeed))
		return;
	td_repair_add_replay(update->report, changefeed, replay->from_tso, replay->wall_ms);
	update->has_changed = true;
}

static void store_replays(struct td_invocation *run, const char *name, const json_t *report,
			  struct td_error *err)
{
	const struct td_kube_request request = {.verb = TD_KUBE_MERGE_PATCH,
						.resource = &td_drainrequests,
						.name = name,
						.subresource = "status",
						.body = td_repair_new_patch(report)};
	json_t *stored = td_invocation_call_kube(run, &request, err);

	if (stored && !td_json_get_path(stored, "status.repair"))
		(void)td_error_set(err, TD_ERR_INVALID,
				   "the CRD lacks status.repair, so upgrade the system chart");
	json_decref(stored);
}

static void try_to_record(const struct td_notes *notes, const char *name, struct td_error *err)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_GET, .resource = &td_drainrequests, .name = name};
	struct update update = {.report = td_invocation_call_kube(notes->run, &request, err)};

	if (!update.report)
		return;
	td_notes_visit_replays(notes, add_if_covered, &update);
	if (update.has_changed)
		store_replays(notes->run, name, update.report, err);
	json_decref(update.report);
}

static void count_replay(const char *changefeed, const struct td_note *replay, void *userdata)
{
	size_t *count = userdata;

	(void)changefeed;
	(void)replay;
	++*count;
}

void td_repairs_record(const struct td_notes *notes)
{
	struct td_strv reports;
	size_t replays = 0;

	td_notes_visit_replays(notes, count_replay, &replays);
	if (!replays)
		return;
	reports = td_reports_with_open_risks(notes->run);
	for (size_t i = 0; i < reports.count; i++) {
		struct td_error err;

		do
			try_to_record(notes, reports.at[i], &err);
		while (err.http_status == 409 && !td_invocation_is_late(notes->run));
		if (err.code == TD_OK || err.http_status == 404)
			continue;
		td_say("A replay cannot be recorded in the report %s, which may still show its "
		       "risk. The command resume tries that again. The error: %s",
		       reports.at[i], err.text);
		break;
	}
	td_strv_done(&reports);
}
