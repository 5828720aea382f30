/* Implements repairs.h. */
#include "incident/repairs.h"

#include "api/drainrequest.h"
#include "api/repair_field.h"
#include "base/date.h"
#include "base/json.h"
#include "core/checkpoint.h"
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

static bool add_if_covered(json_t *report, const char *changefeed, const struct td_note *replay)
{
	if (td_repair_has_replay(report, changefeed) || !covers(replay, report, changefeed))
		return false;
	td_repair_add_replay(report, changefeed, replay->from_tso, replay->wall_ms);
	return true;
}

/* A replay has repaired nothing for sure if its rest is skipped. That concerns each replay whose
 * own time the checkpoint had not reached again. */
static bool remove_given_up(json_t *report, const char *changefeed, const struct td_note *skip)
{
	int64_t reached_wall_ms = (int64_t)(skip->checkpoint_tso >> TD_TSO_LOGICAL_BITS);

	return td_repair_remove_replays(report, changefeed, reached_wall_ms, skip->wall_ms);
}

static void apply_note(const char *changefeed, const struct td_note *replay, void *userdata)
{
	struct update *update = userdata;

	if (td_note_gives_up(replay))
		update->has_changed |= remove_given_up(update->report, changefeed, replay);
	else if (replay->has_begun)
		update->has_changed |= add_if_covered(update->report, changefeed, replay);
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
	td_notes_visit_replays(notes, apply_note, &update);
	if (update.has_changed)
		store_replays(notes->run, name, update.report, err);
	json_decref(update.report);
}

/* What the notes can do to a report. */
struct note_effects {
	bool adds_replay, removes_replay;
};

static void find_effect(const char *changefeed, const struct td_note *replay, void *userdata)
{
	struct note_effects *effects = userdata;

	(void)changefeed;
	effects->adds_replay |= replay->has_begun;
	effects->removes_replay |= td_note_gives_up(replay);
}

void td_repairs_record(const struct td_notes *notes)
{
	struct note_effects effects = {0};
	struct td_strv reports = {0};

	td_notes_visit_replays(notes, find_effect, &effects);
	if (effects.removes_replay)
		reports = td_reports_with_risks(notes->run);
	else if (effects.adds_replay)
		reports = td_reports_with_open_risks(notes->run);
	for (size_t i = 0; i < reports.count; i++) {
		struct td_error err;

		do
			try_to_record(notes, reports.at[i], &err);
		while (err.http_status == 409 && !td_invocation_is_late(notes->run));
		if (err.code == TD_OK || err.http_status == 404)
			continue;
		td_say("A replay cannot be recorded in the report %s, whose record of repairs may "
		       "be out of date. "
		       "The command resume tries that again. The error: %s",
		       reports.at[i], err.text);
		break;
	}
	td_strv_done(&reports);
}
