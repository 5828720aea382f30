/* What users have stored opens whole in every later release. The folder stored/ has objects and settings files as the
 * releases 0.16.0 and 0.17.0 store them, and as the first commits of their formats did: 63cea1d for DrainRequests and the
 * Lease, and 63f47e8 for the SidecarTemplate and the settings file.
 *
 * Each version wrote its own files. Its sidecars, controller and commands ran against its kube-sim and ticdc-sim, and the
 * objects were then read from kube-sim. Helm rendered the SidecarTemplates and the settings from its chart. The awk program
 * of the plugin's command "off" turned the settings.yaml of 0.16.0 into settings-off.yaml. For 0.17.0, kube-sim got the merge
 * patches that the plugin's commands "off" and "close" send, which gave configmap-off.json and report-closed.json.
 *
 * Never edit or regenerate those files. If a test here fails, fix the reader or the CRD. A new format gets a new folder. */
#include "api/drainrequest.h"
#include "api/repair_field.h"
#include "base/date.h"
#include "base/file.h"
#include "base/hash.h"
#include "controller/objects/sidecartemplate.h"
#include "daemon/off_switch.h"
#include "incident/notes.h"
#include "managed/lease.h"
#include "settings/parse.h"

#include "crd_schema.h"
#include "json_text.h"
#include "kube_peer.h"

#include <glob.h>
#include <time.h>

#define STORED "tests/unit/stored/"

/* ticdc-sim gives its captures the same IDs in each run. */
#define FIRST_CAPTURE "008a05a6-c464-4159-8324-c9859b810e76"
#define SECOND_CAPTURE "cd447e35-b8b6-48fe-842e-3d437204e52d"

/* This is 2027-01-09T22:00:00Z, which is after each stored note, and less than a week after the first. */
#define START_S 1799532000

/* A note is void after a week, so the date must not be the real one. The clock of virtual_time.c starts at this time. */
time_t time(time_t *ret)
{
	if (ret)
		*ret = START_S;
	return START_S;
}

static json_t *load_object(const char *path)
{
	json_error_t why;
	json_t *object = json_load_file(path, 0, &why);

	if (!object)
		fail_msg("%s: %s", path, why.text);
	return object;
}

static void assert_time_equal(int64_t wall_ms, const char *expected)
{
	char text[TD_TIME_TEXT_MAX];

	td_time_format(wall_ms, text);
	assert_string_equal(text, expected);
}

/* ---- the CRDs ---- */

static void assert_fits_crd(const json_t *object, const json_t *crd)
{
	const json_t *version = json_array_get(td_json_get_path(crd, "spec.versions"), 0);
	json_t *status = json_object_get(object, "status");
	char api_version[TD_NAME_MAX];

	td_snprintf_utf8(api_version, sizeof(api_version), "%s/%s", td_json_get_string_or(crd, "spec.group", ""),
			 td_json_get_string_or(version, "name", ""));
	assert_string_equal(td_json_get_string(object, "apiVersion"), api_version);
	assert_true(json_is_true(json_object_get(version, "served")));
	assert_string_equal(td_json_get_string(object, "kind"), td_json_get_string(crd, "spec.names.kind"));
	assert_fits(schema_of(crd, "spec"), json_object_get(object, "spec"), "spec");
	if (status)
		assert_fits(schema_of(crd, "status"), status, "status");
}

/* Fails also if no file matches the pattern. */
static void assert_files_fit_crd(const char *pattern, const char *crd_path)
{
	json_t *crd = load_yaml(crd_path);
	glob_t files;

	assert_non_null(crd);
	assert_int_equal(glob(pattern, 0, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		json_t *object = load_object(files.gl_pathv[i]);

		print_message("%s\n", files.gl_pathv[i]);
		assert_fits_crd(object, crd);
		json_decref(object);
	}
	globfree(&files);
	json_decref(crd);
}

static void the_crds_know_every_stored_field(void **state)
{
	(void)state;
	assert_files_fit_crd(STORED "*/report*.json", DRAINREQUEST_CRD);
	assert_files_fit_crd(STORED "*/request*.json", DRAINREQUEST_CRD);
	assert_files_fit_crd(STORED "*/sidecartemplate*.json", SIDECARTEMPLATE_CRD);
}

/* ---- DrainRequests ---- */

static struct td_drainrequest open_drainrequest(const char *path)
{
	json_t *object = load_object(path);
	struct td_drainrequest drain = {0};

	td_drainrequest_from_json(object, &drain);
	json_decref(object);
	if (drain.is_invalid)
		fail_msg("%s: %s", path, drain.invalid);
	assert_true(drain.has_status);
	assert_int_equal(drain.selector, td_hash_string("app=ticdc"));
	return drain;
}

static void assert_is_report_of_drained_pod(const struct td_drainrequest *report)
{
	assert_string_equal(report->phase, "Drained");
	assert_string_equal(report->reason, "ProvenEmpty");
	assert_string_equal(report->taken_by, report->report_of);
	assert_true(report->is_drained);
	assert_true(report->is_finished);
	assert_true(report->has_finished_annotation);
	assert_int_equal(report->left.maintainers, 0);
	assert_int_equal(report->left.dispatchers, 0);
	assert_false(report->lagging.has_entries);
	assert_int_equal(report->pause.open, 0);
}

static void a_report_of_0_16_0_opens(void **state)
{
	const struct td_drainrequest report = open_drainrequest(STORED "0.16.0/report-drained.json");

	(void)state;
	assert_is_report_of_drained_pod(&report);
	assert_string_equal(report.pod, "ticdc-1");
	assert_string_equal(report.report_of, "8e9cbf4d-eea5-4699-82dd-cefa8e320079");
	assert_string_equal(report.capture, FIRST_CAPTURE);
	assert_int_equal(report.initial.maintainers, 1);
	assert_int_equal(report.initial.dispatchers, 6);
	assert_time_equal(report.began_wall_ms, "2027-01-05T16:25:20Z");
	assert_time_equal(report.seen_empty_wall_ms, "2027-01-05T16:25:22Z");
	assert_time_equal(report.finished_wall_ms, "2027-01-05T16:25:22Z");
}

static void a_report_of_0_17_0_opens(void **state)
{
	const struct td_drainrequest report = open_drainrequest(STORED "0.17.0/report-drained.json");

	(void)state;
	assert_is_report_of_drained_pod(&report);
	assert_string_equal(report.pod, "ticdc-1");
	assert_string_equal(report.report_of, "3cd031aa-b480-4143-a83e-153d3e653803");
	assert_string_equal(report.capture, SECOND_CAPTURE);
	assert_int_equal(report.initial.maintainers, 1);
	assert_int_equal(report.initial.dispatchers, 6);
	assert_time_equal(report.began_wall_ms, "2027-01-09T21:34:43Z");
	assert_time_equal(report.seen_empty_wall_ms, "2027-01-09T21:34:46Z");
	assert_time_equal(report.finished_wall_ms, "2027-01-09T21:34:46Z");
}

static void a_report_of_the_first_format_opens(void **state)
{
	const struct td_drainrequest report = open_drainrequest(STORED "63cea1d/report-drained.json");

	(void)state;
	assert_is_report_of_drained_pod(&report);
	assert_string_equal(report.pod, "ticdc-2");
	assert_string_equal(report.report_of, "92715137-c5dc-4410-9192-7d5786e125a8");
	assert_string_equal(report.capture, SECOND_CAPTURE);
	assert_int_equal(report.initial.maintainers, 1);
	assert_int_equal(report.initial.dispatchers, 30);
	assert_time_equal(report.began_wall_ms, "2027-01-05T16:26:47Z");
	assert_time_equal(report.finished_wall_ms, "2027-01-05T16:26:52Z");
}

static void a_report_of_0_16_0_keeps_its_risk_and_its_open_pause(void **state)
{
	const struct td_drainrequest report = open_drainrequest(STORED "0.16.0/report-paused.json");

	(void)state;
	assert_string_equal(report.phase, "Undrained");
	assert_string_equal(report.reason, "Undrainable");
	assert_true(report.is_undrained);
	assert_true(report.is_finished);
	assert_true(report.has_own_stall);
	assert_int_equal(report.initial.dispatchers, 6);
	assert_int_equal(report.left.dispatchers, 2);
	assert_true(report.lagging.has_risk);
	assert_false(report.lagging.has_undecided);
	assert_int_equal(report.pause.open, 1);
	assert_int_equal(report.pause.pods, 2);
	assert_time_equal(report.pause.paused_wall_ms, "2027-01-05T16:25:25Z");
	assert_time_equal(report.pause.due_wall_ms, "2027-01-05T16:26:19Z");
}

/* The caller frees the result with td_lagging_list_done(). */
static struct td_lagging_list open_lagging_list(const char *path)
{
	json_t *report = load_object(path);
	struct td_lagging_list list = {0};

	td_lagging_field_read(report, &list);
	json_decref(report);
	return list;
}

/* The caller frees the result with td_pause_record_done(). */
static struct td_pause_record open_pause_record(const char *path)
{
	json_t *report = load_object(path);
	struct td_pause_record record = {0};

	td_pause_field_read(td_pause_field_get(report), &record);
	json_decref(report);
	return record;
}

static void the_lagging_changefeeds_of_0_16_0_keep_their_checkpoints(void **state)
{
	struct td_lagging_list list = open_lagging_list(STORED "0.16.0/report-paused.json");

	(void)state;
	assert_int_equal(list.count, 2);
	assert_int_equal(list.omitted, 0);
	assert_string_equal(list.at[0].name, "default/changefeed-001");
	assert_int_equal(list.at[0].checkpoint_tso, 471640651943641095);
	assert_true(list.at[0].is_at_risk);
	assert_string_equal(list.at[1].name, "default/changefeed-000");
	assert_int_equal(list.at[1].checkpoint_tso, 471640617863086087);
	assert_false(list.at[1].is_at_risk);
	assert_false(list.at[1].is_undecided);
	td_lagging_list_done(&list);
}

static void a_pause_of_0_16_0_keeps_what_its_resume_needs(void **state)
{
	struct td_pause_record record = open_pause_record(STORED "0.16.0/report-paused.json");

	(void)state;
	assert_int_equal(record.pods, 2);
	assert_time_equal(record.due_wall_ms, "2027-01-05T16:26:19Z");
	assert_int_equal(record.count, 1);
	assert_string_equal(record.at[0].changefeed, "default/changefeed-000");
	assert_string_equal(record.at[0].create_time, "2027-01-05T16:25:23.022000074Z");
	assert_int_equal(record.at[0].checkpoint_tso, 471640617863086087);
	assert_time_equal(record.at[0].paused_wall_ms, "2027-01-05T16:25:25Z");
	assert_int_equal(record.at[0].state, TD_PAUSE_PAUSED);
	assert_int_equal(record.at[0].reason, TD_PAUSE_CAPTURE_SILENT);
	assert_non_null(strstr(record.at[0].message, "the metrics of ticdc-1 cannot be read"));
	td_pause_record_done(&record);
}

static void a_report_of_0_17_0_keeps_its_jump_and_its_open_pause(void **state)
{
	const struct td_drainrequest report = open_drainrequest(STORED "0.17.0/report-paused.json");
	const struct td_reported_jumps *jumps = td_drainrequest_jumps(&report);

	(void)state;
	assert_true(report.lagging.has_risk);
	assert_false(report.lagging.is_settled);
	assert_non_null(jumps);
	assert_int_equal(jumps->oldest_tso, 471736079799025663);
	assert_true(td_reported_jumps_contain(jumps, "default/changefeed-000"));
	assert_false(td_reported_jumps_contain(jumps, "default/changefeed-001"));
	assert_int_equal(report.pause.open, 1);
	assert_int_equal(report.pause.pods, 3);
	assert_time_equal(report.pause.paused_wall_ms, "2027-01-09T21:34:44Z");
}

static void a_risk_of_0_17_0_keeps_its_reason(void **state)
{
	struct td_lagging_list list = open_lagging_list(STORED "0.17.0/report-paused.json");

	(void)state;
	assert_int_equal(list.count, 2);
	assert_string_equal(list.at[0].name, "default/changefeed-000");
	assert_int_equal(list.at[0].checkpoint_tso, 471736079799025663);
	assert_true(list.at[0].is_at_risk);
	assert_int_equal(list.at[0].risk, TD_RISK_JUMP);
	assert_string_equal(list.at[1].name, "default/changefeed-001");
	assert_int_equal(list.at[1].checkpoint_tso, 471736079799025671);
	assert_false(list.at[1].is_at_risk);
	assert_int_equal(list.at[1].risk, TD_RISK_NONE);
	td_lagging_list_done(&list);
}

static void a_pause_of_0_17_0_keeps_what_its_resume_needs(void **state)
{
	struct td_pause_record record = open_pause_record(STORED "0.17.0/report-paused.json");

	(void)state;
	assert_int_equal(record.count, 1);
	assert_string_equal(record.at[0].changefeed, "default/changefeed-001");
	assert_string_equal(record.at[0].create_time, "2027-01-09T21:34:40.025000095Z");
	assert_int_equal(record.at[0].checkpoint_tso, 471736079799025671);
	assert_int_equal(record.at[0].state, TD_PAUSE_PAUSED);
	assert_non_null(strstr(record.message, "default/changefeed-000 is not paused"));
	td_pause_record_done(&record);
}

static void a_pause_that_0_17_0_has_ended_stays_ended(void **state)
{
	struct td_pause_record record = open_pause_record(STORED "0.17.0/report-replayed.json");

	(void)state;
	assert_int_equal(record.count, 1);
	assert_int_equal(record.at[0].state, TD_PAUSE_ENDED);
	assert_int_equal(record.at[0].reason, TD_PAUSE_RUNNING);
	assert_int_equal(record.at[0].attempts, 1);
	assert_time_equal(record.due_wall_ms, "2027-01-09T21:34:54Z");
	td_pause_record_done(&record);
}

static void the_repairs_of_0_17_0_still_count(void **state)
{
	static const struct {
		const char *path;
		bool is_replayed, is_closed;
	} cases[] = {
		{STORED "0.17.0/report-paused.json", false, false},
		{STORED "0.17.0/report-replayed.json", true, false},
		{STORED "0.17.0/report-closed.json", true, true},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		json_t *report = load_object(cases[i].path);

		print_message("%s\n", cases[i].path);
		assert_int_equal(td_repair_has_replay(report, "default/changefeed-000"), cases[i].is_replayed);
		assert_false(td_repair_has_replay(report, "default/changefeed-001"));
		assert_int_equal(td_repair_is_closed(report), cases[i].is_closed);
		assert_int_equal(open_drainrequest(cases[i].path).lagging.is_settled, cases[i].is_replayed);
		json_decref(report);
	}
}

/* A request stays open while its drained pod runs. */
static void assert_is_open_request_of_drained_pod(const struct td_drainrequest *request)
{
	assert_string_equal(request->report_of, "");
	assert_true(request->is_drained);
	assert_false(request->is_finished);
	assert_false(request->dry_run);
	assert_false(request->has_rollout_reason);
}

static void a_request_of_0_16_0_opens(void **state)
{
	const struct td_drainrequest request = open_drainrequest(STORED "0.16.0/request.json");

	(void)state;
	assert_is_open_request_of_drained_pod(&request);
	assert_string_equal(request.pod, "ticdc-0");
	assert_string_equal(request.taken_by, "30b76523-75c2-47da-bb97-f78e75e31548");
	assert_string_equal(request.capture, "6ec9d286-63ca-428d-95f4-b3b2e4b06ce6");
	assert_int_equal(request.timeout_s, 300);
	assert_int_equal(request.ttl_s, -1);
	assert_int_equal(request.restart_s, 3600);
	assert_true(request.restarts_pod);
	assert_time_equal(request.kept_since_wall_ms, "2027-01-05T16:26:35Z");
}

static void a_request_of_0_17_0_opens(void **state)
{
	const struct td_drainrequest request = open_drainrequest(STORED "0.17.0/request.json");

	(void)state;
	assert_is_open_request_of_drained_pod(&request);
	assert_string_equal(request.pod, "ticdc-2");
	assert_string_equal(request.taken_by, "03962875-6be6-43e0-993b-422d69dc6e1c");
	assert_string_equal(request.capture, FIRST_CAPTURE);
	assert_int_equal(request.timeout_s, 300);
	assert_int_equal(request.restart_s, 3600);
	assert_time_equal(request.kept_since_wall_ms, "2027-01-09T21:34:54Z");
}

static void a_request_of_the_first_format_opens(void **state)
{
	const struct td_drainrequest request = open_drainrequest(STORED "63cea1d/request.json");

	(void)state;
	assert_is_open_request_of_drained_pod(&request);
	assert_string_equal(request.pod, "ticdc-0");
	assert_string_equal(request.taken_by, "d3e20839-fb8d-478b-9092-6aba44709cc9");
	assert_string_equal(request.capture, FIRST_CAPTURE);
	assert_int_equal(request.timeout_s, 300);
	assert_int_equal(request.ttl_s, 3600);
	assert_false(request.restarts_pod);
}

/* ---- the Lease ---- */

static void reply_with_lease(struct peer *peer, const struct peer_request *request)
{
	assert_non_null(strstr(request->uri, "/leases/ticdc-drain-ticdc"));
	peer_reply_json(request, 200, json_incref(peer->test));
}

static void stop_loop(void *loop)
{
	td_loop_stop(loop);
}

/* The Lease comes from an API server, so that its name and the name of its annotation are tested, too. */
static struct td_lease_view open_lease(const char *path)
{
	const struct td_config config = {.cluster = (char *)"ticdc"};
	struct td_context context = {.config = &config, .namespace_ = "ns", .pod_name = "ticdc-1", .pod_uid = "u"};
	json_t *object = load_object(path);
	struct td_lease_view view;
	struct td_lease *lease;
	struct peer peer;

	peer_start(&peer, reply_with_lease, object);
	context.loop = peer.loop;
	context.kube = peer.client;
	lease = td_lease_new(&context, stop_loop, peer.loop);
	td_lease_read(lease);
	peer_run(&peer);
	view = *td_lease_view(lease);
	td_lease_free(lease);
	peer_stop(&peer);
	json_decref(object);
	return view;
}

static void assert_second_capture_drains_after_first(const struct td_drain_state *record)
{
	assert_int_equal(record->stopping_count, 1);
	assert_string_equal(record->stopping[0], FIRST_CAPTURE);
	assert_string_equal(record->target, SECOND_CAPTURE);
	assert_int_equal(record->initial.maintainers, 1);
	assert_int_equal(record->initial.triggers, 1);
}

static void a_lease_of_0_16_0_opens(void **state)
{
	const struct td_lease_view view = open_lease(STORED "0.16.0/lease.json");

	(void)state;
	assert_string_equal(view.holder, "ticdc-2_9a18c39c-8eac-402c-a6ff-16debe279b86");
	assert_second_capture_drains_after_first(&view.state);
	assert_int_equal(view.state.initial.dispatchers, 20);
	assert_time_equal(view.state.start_wall_ms, "2027-01-05T16:25:42Z");
}

static void a_lease_of_0_17_0_opens(void **state)
{
	const struct td_lease_view view = open_lease(STORED "0.17.0/lease.json");

	(void)state;
	assert_string_equal(view.holder, "ticdc-2_2fb417ca-6207-4b3f-918b-848370209e8c");
	assert_second_capture_drains_after_first(&view.state);
	assert_int_equal(view.state.initial.dispatchers, 20);
	assert_time_equal(view.state.start_wall_ms, "2027-01-09T21:34:53Z");
}

static void a_lease_of_the_first_format_opens(void **state)
{
	const struct td_lease_view view = open_lease(STORED "63cea1d/lease.json");

	(void)state;
	assert_string_equal(view.holder, "ticdc-2_92715137-c5dc-4410-9192-7d5786e125a8");
	assert_second_capture_drains_after_first(&view.state);
	assert_int_equal(view.state.initial.dispatchers, 30);
	assert_time_equal(view.state.start_wall_ms, "2027-01-05T16:26:47Z");
}

/* A note's key is a hash of the changefeed's name and of its creation time, as TiCDC has reported it. */
struct noted_lease {
	const char *path;
	const char *create_time;
};

static const struct noted_lease lease_of_0_16_0 = {STORED "0.16.0/lease.json", "2027-01-05T16:25:17.848999977Z"};
static const struct noted_lease lease_of_0_17_0 = {STORED "0.17.0/lease.json", "2027-01-09T21:34:39.908999919Z"};

static struct td_note open_note(const struct noted_lease *lease, enum td_note_kind kind, const char *changefeed)
{
	struct td_pause subject = {0};
	struct td_invocation run = {.context.loop = td_loop_new()};
	const struct td_notes notes = {.run = &run, .lease = load_object(lease->path)};
	struct td_note note;

	(void)td_strlcpy_utf8(subject.changefeed, sizeof(subject.changefeed), changefeed);
	(void)td_strlcpy_utf8(subject.create_time, sizeof(subject.create_time), lease->create_time);
	note = td_notes_get(&notes, kind, &subject);
	json_decref(notes.lease);
	td_loop_free(run.context.loop);
	return note;
}

static void the_note_of_a_pause_of_0_16_0_opens(void **state)
{
	const struct td_note note = open_note(&lease_of_0_16_0, TD_NOTE_PAUSE, "default/changefeed-001");

	(void)state;
	assert_int_equal(note.wall_ms, 1799166335672);
	assert_int_equal(note.command_wall_ms, 1799166337690);
	assert_int_equal(note.checkpoint_tso, 471640659788824583);
	assert_false(note.is_repeated);
}

static void the_note_of_a_replay_of_0_16_0_opens(void **state)
{
	const struct td_note note = open_note(&lease_of_0_16_0, TD_NOTE_REPLAY, "default/changefeed-000");

	(void)state;
	assert_int_equal(note.wall_ms, 1799166333419);
	assert_int_equal(note.checkpoint_tso, 471640620576538631);
	assert_int_equal(note.from_tso, 471640617955098631);
	assert_int_equal(note.reached_tso, 471640620576538631);
	assert_true(note.has_begun);
}

static void the_notes_of_0_17_0_open(void **state)
{
	const struct td_note pause = open_note(&lease_of_0_17_0, TD_NOTE_PAUSE, "default/changefeed-001");
	const struct td_note replay = open_note(&lease_of_0_17_0, TD_NOTE_REPLAY, "default/changefeed-000");

	(void)state;
	assert_int_equal(pause.wall_ms, 1799530487956);
	assert_int_equal(pause.command_wall_ms, 1799530489978);
	assert_int_equal(pause.checkpoint_tso, 471736120095014919);
	assert_int_equal(replay.wall_ms, 1799530485836);
	assert_int_equal(replay.checkpoint_tso, 471736118952067079);
	assert_int_equal(replay.from_tso, 471736116330627079);
	assert_int_equal(replay.reached_tso, 471736118952067079);
	assert_true(replay.has_begun);
}

/* ---- SidecarTemplates ---- */

static struct td_sidecartemplate open_template(const char *path)
{
	json_t *object = load_object(path);
	struct td_sidecartemplate template = {0};

	td_sidecartemplate_from_json(object, &template);
	json_decref(object);
	return template;
}

/* All charts were rendered with these values. */
static void assert_has_common_spec(const struct td_sidecartemplate *template)
{
	json_t *labels = parse("{'app': 'ticdc'}");
	json_t *secrets = parse("[{'name': 'registry'}]");
	uint64_t label_hashes[TD_LABELS_MAX] = {0};
	uint64_t secret_hashes[TD_PULL_SECRETS_MAX] = {0};

	td_hash_labels(labels, label_hashes);
	td_hash_pull_secrets(secrets, secret_hashes);
	assert_memory_equal(template->labels, label_hashes, sizeof(label_hashes));
	assert_memory_equal(template->pull_secrets, secret_hashes, sizeof(secret_hashes));
	assert_string_equal(template->container, "ticdc");
	assert_string_equal(template->token, "ticdc-drain-token");
	assert_int_equal(template->grace_s, 900);
	json_decref(labels);
	json_decref(secrets);
}

static void a_template_of_0_16_0_opens(void **state)
{
	const struct td_sidecartemplate template = open_template(STORED "0.16.0/sidecartemplate.json");

	(void)state;
	assert_has_common_spec(&template);
	assert_int_equal(template.mode, TD_ROLLOUT_ALL_PODS);
	assert_string_equal(template.only, "ticdc");
	assert_string_equal(template.made_with, "ticdc-drain/fb7d7dbb.5e5a812d");
	assert_string_equal(template.image, "registry.example/ticdc-drain:0.16.0");
	assert_string_equal(template.release.name, "ticdc-drain");
	assert_string_equal(template.release.chart_version, "0.16.0");
	assert_false(template.release.has_name_override);
}

static void the_status_of_a_template_of_0_16_0_opens(void **state)
{
	const struct td_sidecartemplate template = open_template(STORED "0.16.0/sidecartemplate.json");
	const struct td_last_transition *ready = &template.last_transition[TD_CONDITION_READY];

	(void)state;
	assert_int_equal(template.observed_generation, 1);
	assert_int_equal(template.pods, 2);
	assert_string_equal(template.reason, "WaitingForPod");
	assert_string_equal(template.pod, "ticdc-0");
	assert_string_equal(template.pod_uid, "ebb70163-f602-4832-b977-7a09a36e8f6b");
	assert_false(template.sidecar_refused);
	assert_time_equal(template.injecting_since_wall_ms, "2027-01-05T16:25:44Z");
	assert_int_equal(ready->status, TD_STATUS_FALSE);
	assert_time_equal(ready->wall_ms, "2027-01-05T16:25:44Z");
	assert_int_equal(template.last_transition[TD_CONDITION_STALLED].status, TD_STATUS_FALSE);
}

static void a_template_of_0_17_0_opens(void **state)
{
	const struct td_sidecartemplate template = open_template(STORED "0.17.0/sidecartemplate.json");
	const struct td_last_transition *stalled = &template.last_transition[TD_CONDITION_STALLED];

	(void)state;
	assert_has_common_spec(&template);
	assert_int_equal(template.mode, TD_ROLLOUT_ALL_PODS);
	assert_string_equal(template.only, "ticdc");
	assert_string_equal(template.made_with, "ticdc-drain/fb7d7dbb.196d16a2");
	assert_string_equal(template.image, "registry.example/ticdc-drain:0.17.0");
	assert_string_equal(template.release.chart_version, "0.17.0");
	assert_string_equal(template.reason, "Paused");
	assert_time_equal(template.injecting_since_wall_ms, "2027-01-09T21:34:44Z");
	assert_int_equal(stalled->status, TD_STATUS_TRUE);
	assert_time_equal(stalled->wall_ms, "2027-01-09T21:34:44Z");
	assert_int_equal(template.last_transition[TD_CONDITION_DRAINABLE].status, TD_STATUS_TRUE);
}

/* The first format has no mode, no image hash and no status. It gave each new pod a sidecar. */
static void a_template_of_the_first_format_opens(void **state)
{
	const struct td_sidecartemplate template = open_template(STORED "63f47e8/sidecartemplate.json");

	(void)state;
	assert_has_common_spec(&template);
	assert_int_equal(template.mode, TD_ROLLOUT_NEW_PODS);
	assert_true(td_sidecartemplate_injects(&template));
	assert_string_equal(template.made_with, "ticdc-drain/1e89c97b");
	assert_string_equal(td_made_with_image(template.made_with), "");
	assert_string_equal(template.image, "registry.example/ticdc-drain:0.2.0");
	assert_string_equal(template.release.chart_version, "0.2.0");
}

/* ---- settings files ---- */

/* Fails if any key or value of the file is refused. The caller frees the result with td_config_done(). */
static struct td_config open_settings(const char *path)
{
	char *argv[] = {"sidecar", "--pod-name=p", "--pod-uid=u", "--pod-selector=a=b", "--ticdc-address=127.0.0.1:9999"};
	struct td_config options, config = {0};
	bool shows_help, shows_version;
	struct td_error err;
	char *text = td_file_read(path, TD_FILE_MAX, &err);

	assert_non_null(text);
	assert_int_equal(td_config_load(&options, COUNT(argv), argv, &shows_help, &shows_version, &err), TD_OK);
	if (td_settings_parse(&config, &options, text, strlen(text), &err) != TD_OK)
		fail_msg("%s: %s", path, err.text);
	td_config_done(&options);
	td_secret_free(text);
	return config;
}

static void assert_limit_equal(struct td_limit limit, int64_t expected)
{
	assert_true(limit.is_set);
	assert_int_equal(limit.value, expected);
}

/* None of these values is a default. */
static void assert_has_keys_of_first_format(const struct td_config *config)
{
	assert_string_equal(config->cluster, "shop");
	assert_string_equal(config->pod_selector, "app=ticdc");
	assert_string_equal(config->ticdc_address, "127.0.0.1:8301");
	assert_int_equal(config->shutdown_reserve_seconds, 45);
	assert_int_equal(config->grace_seconds, 900);
	assert_int_equal(config->node_shutdown_seconds, 120);
	assert_true(td_config_holds_on_timeout(config));
	assert_int_equal(config->replication_wait_seconds, 200);
	assert_string_equal(config->log_level, "debug");
}

static void assert_has_keys_of_0_16_0(const struct td_config *config, int64_t max_drain_s)
{
	assert_has_keys_of_first_format(config);
	assert_limit_equal(config->max_batch_size, 8);
	assert_limit_equal(config->max_drain_seconds, max_drain_s);
	assert_limit_equal(config->pause_lagging_seconds, 120);
}

static void settings_of_0_16_0_open(void **state)
{
	struct td_config config = open_settings(STORED "0.16.0/settings.yaml");

	(void)state;
	assert_has_keys_of_0_16_0(&config, 240);
	td_config_done(&config);
}

static void drains_that_0_16_0_has_switched_off_stay_off(void **state)
{
	struct td_config config = open_settings(STORED "0.16.0/settings-off.yaml");

	(void)state;
	assert_has_keys_of_0_16_0(&config, 0);
	assert_true(td_config_stops_at_once(&config));
	td_config_done(&config);
}

/* With default values the chart writes "ticdc-address: null", which cancels the pod's argument. */
static void default_settings_of_0_16_0_open(void **state)
{
	struct td_config config = open_settings(STORED "0.16.0/settings-default.yaml");

	(void)state;
	assert_string_equal(config.ticdc_address, "");
	assert_string_equal(config.pod_selector, "app.kubernetes.io/component=ticdc");
	assert_false(td_config_holds_on_timeout(&config));
	assert_false(config.max_drain_seconds.is_set);
	assert_false(config.pause_lagging_seconds.is_set);
	td_config_done(&config);
}

/* That version has added no key. */
static void settings_of_0_17_0_open(void **state)
{
	struct td_config config = open_settings(STORED "0.17.0/settings.yaml");

	(void)state;
	assert_has_keys_of_0_16_0(&config, 240);
	td_config_done(&config);
}

static void default_settings_of_0_17_0_open(void **state)
{
	struct td_config config = open_settings(STORED "0.17.0/settings-default.yaml");

	(void)state;
	assert_false(config.max_batch_size.is_set);
	assert_false(config.max_drain_seconds.is_set);
	assert_limit_equal(config.pause_lagging_seconds, 30);
	td_config_done(&config);
}

static void a_pause_that_0_17_0_has_switched_off_stays_off(void **state)
{
	struct td_config config = open_settings(STORED "0.17.0/settings-no-pause.yaml");

	(void)state;
	assert_limit_equal(config.pause_lagging_seconds, 0);
	assert_limit_equal(config.max_batch_size, 0);
	td_config_done(&config);
}

static void settings_of_the_first_format_open(void **state)
{
	struct td_config config = open_settings(STORED "63f47e8/settings.yaml");

	(void)state;
	assert_has_keys_of_first_format(&config);
	assert_false(config.max_drain_seconds.is_set);
	assert_false(config.pause_lagging_seconds.is_set);
	td_config_done(&config);
}

/* ---- the off switch ---- */

static void reply_with_configmap(struct peer *peer, const struct peer_request *request)
{
	if (strstr(request->uri, "watch=1"))
		peer_stream_begin(peer, request);
	else
		peer_reply_json(request, 200,
				json_pack("{s:{s:s}, s:[O]}", "metadata", "resourceVersion", "1", "items", peer->test));
}

static void store_position(bool is_off, void *ret_is_off)
{
	*(bool *)ret_is_off = is_off;
}

static void fail_with_error(const struct td_error *err, void *)
{
	fail_msg("%s", err->text);
}

static void drains_that_0_17_0_has_switched_off_stay_off(void **state)
{
	const struct td_sidecartemplate template = open_template(STORED "0.17.0/sidecartemplate.json");
	json_t *configmap = load_object(STORED "0.17.0/configmap-off.json");
	bool is_off = false;
	struct td_off_switch off_switch = {.changed = store_position, .failed = fail_with_error, .userdata = &is_off};
	struct td_context context = {.namespace_ = "tidb"};
	struct peer peer;

	(void)state;
	peer_start(&peer, reply_with_configmap, configmap);
	context.loop = peer.loop;
	context.kube = peer.client;
	td_off_switch_follow(&off_switch, &context, template.made_with);
	peer_run_for(&peer, 2000);
	assert_true(is_off);
	KEEP_UNTIL_EXIT(off_switch.informer);
	peer_stop(&peer);
	json_decref(configmap);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_crds_know_every_stored_field),
		cmocka_unit_test(a_report_of_0_16_0_opens),
		cmocka_unit_test(a_report_of_0_17_0_opens),
		cmocka_unit_test(a_report_of_the_first_format_opens),
		cmocka_unit_test(a_report_of_0_16_0_keeps_its_risk_and_its_open_pause),
		cmocka_unit_test(the_lagging_changefeeds_of_0_16_0_keep_their_checkpoints),
		cmocka_unit_test(a_pause_of_0_16_0_keeps_what_its_resume_needs),
		cmocka_unit_test(a_report_of_0_17_0_keeps_its_jump_and_its_open_pause),
		cmocka_unit_test(a_risk_of_0_17_0_keeps_its_reason),
		cmocka_unit_test(a_pause_of_0_17_0_keeps_what_its_resume_needs),
		cmocka_unit_test(a_pause_that_0_17_0_has_ended_stays_ended),
		cmocka_unit_test(the_repairs_of_0_17_0_still_count),
		cmocka_unit_test(a_request_of_0_16_0_opens),
		cmocka_unit_test(a_request_of_0_17_0_opens),
		cmocka_unit_test(a_request_of_the_first_format_opens),
		cmocka_unit_test(a_lease_of_0_16_0_opens),
		cmocka_unit_test(a_lease_of_0_17_0_opens),
		cmocka_unit_test(a_lease_of_the_first_format_opens),
		cmocka_unit_test(the_note_of_a_pause_of_0_16_0_opens),
		cmocka_unit_test(the_note_of_a_replay_of_0_16_0_opens),
		cmocka_unit_test(the_notes_of_0_17_0_open),
		cmocka_unit_test(a_template_of_0_16_0_opens),
		cmocka_unit_test(the_status_of_a_template_of_0_16_0_opens),
		cmocka_unit_test(a_template_of_0_17_0_opens),
		cmocka_unit_test(a_template_of_the_first_format_opens),
		cmocka_unit_test(settings_of_0_16_0_open),
		cmocka_unit_test(drains_that_0_16_0_has_switched_off_stay_off),
		cmocka_unit_test(default_settings_of_0_16_0_open),
		cmocka_unit_test(settings_of_0_17_0_open),
		cmocka_unit_test(default_settings_of_0_17_0_open),
		cmocka_unit_test(a_pause_that_0_17_0_has_switched_off_stays_off),
		cmocka_unit_test(settings_of_the_first_format_open),
		cmocka_unit_test(drains_that_0_17_0_has_switched_off_stay_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
