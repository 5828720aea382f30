/* Writes a DrainRequest's status, one API request at a time. If necessary, the writer first reads
 * or creates the DrainRequest. After the final status it also marks the DrainRequest as finished
 * with an annotation, because a backup and restore may drop the status. */
#include "reports/status_writer.h"

#include "api/drainrequest_status.h"
#include "api/lagging_field.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "core/guard.h"
#include "core/needs.h"
#include "core/stalls.h"
#include "core/status.h"
#include "kube/version.h"

#include <stdlib.h>
#include <string.h>

/* The minimum time between two writes of progress, and before the retry of a failed request. */
#define PACE_MS 1000
/* After this many failures in a row, a final status is retried only every SLOW_PACE_MS. */
#define FINAL_TRIES 5
#define SLOW_PACE_MS 10000
/* The number of conflicts (409) in a row that are retried without a pause. */
#define FREE_CONFLICTS 2

enum write_step { STEP_NONE, STEP_READ, STEP_CREATE, STEP_STATUS, STEP_MARK, STEP_UNMARK };

/* The fields that are compared to decide whether an update needs a write. */
struct content {
	struct td_drain_status status;
	enum td_finality finality;
	char capture[TD_ID_MAX];
	enum td_family family;
	bool has_counts;
	struct td_work_counts counts, initial;
	int64_t deadline_ms;
	/* The condition ChangefeedStalled can change while the message stays. */
	bool has_stall, has_own_stall;
	bool awaits_lagging_sink;
	/* td_lagging_list_hash() of the update's list, or 0. */
	uint64_t lagging;
};

/* The DrainRequest that the writer currently writes to, and the progress of that write. */
struct selection {
	char name[TD_NAME_MAX], uid[TD_UID_MAX];
	bool is_report;

	bool exists;
	/* True if the last failure was a 401 or a 403, and no write has succeeded since. */
	bool is_refused;
	bool must_read;
	struct td_drainrequest copy;
	/* version.newest is the resourceVersion of `copy`. */
	struct td_known_version version;
	/* The lagging changefeeds in `copy`. They are not known if the copy comes from the cache.
	 */
	struct td_lagging_list lagging;
	bool is_lagging_unknown;
	/* The changefeeds that stay at risk, whatever a later update says: those that an earlier
	 * writer has marked, and those that were at risk when the pod could stop. */
	struct td_lagging_list risks;
	/* True if the verdicts in `lagging` may be this writer's own. */
	bool has_sent_lagging;

	struct content sent;
	/* True if the API server has accepted `sent`, the status that was last sent. */
	bool is_accepted;
	/* The DrainRequest as the API server returned it after this writer's last write. */
	struct td_drainrequest after_write;
	bool has_written;
	bool owes_mark;

	/* Whether the status to write is final, or may still change. */
	enum td_finality finality;
	/* The API request that is in flight, or is to be sent next. */
	enum write_step step;
	int64_t sent_ms;
	bool must_pause;
	/* Failures and conflicts are counted since the last successful write. */
	int failures, conflicts;
};

struct td_status_writer {
	const struct td_context *context;
	void (*changed)(void *userdata);
	void *userdata;
	struct td_timer *timer;
	struct td_kube_call *call;
	struct selection selected;
	bool namespace_terminating;
};

/* ---- the writer's copy of the DrainRequest ---- */

/* False if the DrainRequest was deleted, and `object` is another one of the same name. */
static bool is_selected(const struct selection *selected, const struct td_kube_object *object)
{
	return selected->is_report || strcmp(object->uid, selected->uid) == 0;
}

static void take_copy(struct selection *selected, const struct td_kube_object *object)
{
	memcpy(&selected->copy, td_drainrequest_of(object), sizeof(selected->copy));
	selected->exists = true;
	selected->must_read = false;
	td_lagging_list_done(&selected->lagging);
	selected->is_lagging_unknown = selected->copy.lagging.has_entries;
	/* The final status was lost or replaced. The mark would end the drain of another writer. */
	if (!selected->copy.is_finished)
		selected->owes_mark = false;
}

void td_status_writer_observe(struct td_status_writer *writer, const struct td_kube_object *object)
{
	struct selection *selected = &writer->selected;

	if (!is_selected(selected, object) ||
	    !td_version_is_newer(object->version, selected->version.newest))
		return;
	td_known_version_set(&selected->version, object->version);
	take_copy(selected, object);
}

/* Updates the writer's copy of the DrainRequest from the informer's cache, if the cache is
 * newer. */
static void observe_cache(struct td_status_writer *writer)
{
	struct selection *selected = &writer->selected;
	const struct td_kube_object *cached =
		td_informer_get(writer->context->drains, selected->name);

	if (!cached || writer->call || !is_selected(selected, cached))
		return;
	if (td_known_version_observe_cache(&selected->version, cached->version))
		take_copy(selected, cached);
}

static void observe_response(struct selection *selected, const json_t *object)
{
	memset(&selected->copy, 0, sizeof(selected->copy));
	td_drainrequest_from_json(object, &selected->copy);
	td_lagging_field_read(object, &selected->lagging);
	selected->is_lagging_unknown = false;
	if (!selected->has_sent_lagging || selected->copy.is_finished)
		td_lagging_list_select_risks(&selected->lagging, &selected->lagging,
					     &selected->risks);
	td_known_version_set(&selected->version,
			     td_json_get_string(object, "metadata.resourceVersion"));
	selected->exists =
		selected->is_report || td_json_string_equals(object, "metadata.uid", selected->uid);
	selected->must_read = false;
}

/* ---- responses ---- */

static void handle_success(struct selection *selected, const json_t *object)
{
	observe_response(selected, object);
	if (selected->step == STEP_READ && !(selected->exists && selected->copy.is_finished))
		selected->owes_mark = false;
	selected->is_refused &= selected->step == STEP_READ;
	if (selected->step == STEP_READ || selected->step == STEP_CREATE)
		return;
	memcpy(&selected->after_write, &selected->copy, sizeof(selected->after_write));
	selected->failures = 0;
	selected->conflicts = 0;
	if (selected->step == STEP_STATUS) {
		selected->is_accepted = true;
		selected->has_written = true;
	} else {
		selected->owes_mark = false;
	}
}

static void handle_failure(struct td_status_writer *writer, const struct td_error *err)
{
	struct selection *selected = &writer->selected;
	bool is_conflict = err->http_status == 409;
	bool is_rejected = err->http_status >= 400 && err->http_status < 500;

	/* Read the object again after a conflict, and after any error but a 4xx: a write that timed
	 * out or got a 5xx may still have taken effect. */
	if (is_conflict || !is_rejected)
		selected->must_read = true;
	if (is_rejected && selected->step == STEP_STATUS)
		selected->owes_mark = false;
	if (err->http_status == 404) {
		selected->exists = false;
		selected->must_read = false;
		selected->owes_mark = false;
	}
	if (err->http_status == 403 && strstr(err->text, "because it is being terminated"))
		writer->namespace_terminating = true;
	if (is_conflict && selected->conflicts++ < FREE_CONFLICTS)
		return;
	if (err->http_status == 404 && selected->step == STEP_READ)
		return;
	selected->is_refused = err->http_status == 401 || err->http_status == 403;
	selected->must_pause = true;
	if (selected->failures++ == 0)
		td_log(TD_LOG_WARN, "report_not_written", "request", selected->name, "error",
		       err->text, "message",
		       "the status of this DrainRequest could not be written, so it may be out of "
		       "date. The drain continues. If this repeats, check the API server",
		       NULL);
}

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_status_writer *writer = userdata;
	struct td_error garbage;

	writer->call = NULL;
	if (err->code != TD_OK) {
		handle_failure(writer, err);
	} else if (td_json_get_string_or(object, "metadata.resourceVersion", "")[0] == '\0') {
		(void)td_error_set(&garbage, TD_ERR_PROTOCOL,
				   "the API server's response has no resourceVersion");
		handle_failure(writer, &garbage);
	} else {
		handle_success(&writer->selected, object);
	}
	writer->changed(writer->userdata);
}

/* ---- requests ---- */

static struct content content_of(const struct td_status_update *update)
{
	struct content content = {.status = *update->status, .finality = update->finality};

	if (update->lagging)
		content.lagging = td_lagging_list_hash(update->lagging);
	if (update->core) {
		const struct td_core_status drain = td_core_status(update->core);

		memcpy(content.capture, drain.capture->id, sizeof(content.capture));
		content.family = drain.family;
		content.has_counts = drain.initial_known;
		content.counts = drain.counts;
		content.initial = drain.initial;
		content.deadline_ms = drain.desired->deadline_ms;
		content.has_stall = td_core_stall(update->core) != NULL;
		content.has_own_stall = td_core_shows(update->core, TD_RULE_OWN_STALL);
		content.awaits_lagging_sink = update->status->awaited_changefeed[0] &&
					      td_core_pause_would_end_wait(update->core);
	}
	return content;
}

static bool is_same_phase(const struct content *a, const struct content *b)
{
	if (a->finality != b->finality || a->status.wants_help != b->status.wants_help)
		return false;
	return a->status.phase == b->status.phase;
}

static bool is_same_work(const struct td_work_counts *a, const struct td_work_counts *b)
{
	return a->maintainers == b->maintainers &&
	       td_work_counts_tables(a) == td_work_counts_tables(b);
}

/* True if no write is needed: this writer has already stored the same status, and no other pod has
 * overwritten it since. */
static bool is_written(const struct selection *selected, const struct content *content)
{
	const struct content *sent = &selected->sent;

	if (!selected->is_accepted ||
	    !td_drainrequest_has_same_status(&selected->copy, &selected->after_write))
		return false;
	if (!is_same_phase(sent, content) ||
	    strcmp(sent->status.reason, content->status.reason) != 0)
		return false;
	if (strcmp(sent->status.message, content->status.message) != 0 ||
	    strcmp(sent->capture, content->capture) != 0)
		return false;
	if (sent->family != content->family || sent->has_counts != content->has_counts)
		return false;
	if (!is_same_work(&sent->counts, &content->counts) ||
	    !is_same_work(&sent->initial, &content->initial))
		return false;
	if (sent->has_stall != content->has_stall || sent->has_own_stall != content->has_own_stall)
		return false;
	if (sent->awaits_lagging_sink != content->awaits_lagging_sink)
		return false;
	return sent->deadline_ms == content->deadline_ms && sent->lagging == content->lagging;
}

/* True if a write of this content depends on a list that the cache does not have. */
static bool lacks_stored_list(const struct selection *selected, const struct content *content)
{
	return selected->is_lagging_unknown &&
	       (content->lagging || selected->copy.lagging.has_risk);
}

/* Returns the next API request to send. content is NULL if no status is to be written. */
static enum write_step next_step(const struct selection *selected, const struct content *content)
{
	if (!selected->name[0] || (!content && !selected->owes_mark))
		return STEP_NONE;
	if (selected->must_read)
		return STEP_READ;
	if (!selected->exists)
		return content && selected->is_report ? STEP_CREATE : STEP_NONE;
	/* The mark of an earlier drain would make a provisional status look final, and its helper
	 * would stop watching the pod. */
	if (content && content->finality == TD_PROVISIONAL &&
	    selected->copy.has_finished_annotation)
		return STEP_UNMARK;
	if (content && !is_written(selected, content))
		return lacks_stored_list(selected, content) ? STEP_READ : STEP_STATUS;
	if (selected->owes_mark)
		return STEP_MARK;
	return selected->copy.has_finished_annotation && selected->finality != TD_FINAL
		       ? STEP_UNMARK
		       : STEP_NONE;
}

/* True if the write may wait. The last checkpoints of a pod that is stopping may not. */
static bool is_progress(const struct content *sent, const struct content *content)
{
	bool has_last_checkpoints =
		content->finality == TD_FINAL && content->lagging != sent->lagging;

	return is_same_phase(sent, content) && !has_last_checkpoints;
}

static int64_t pause_ms(const struct selection *selected, const struct content *content)
{
	if (selected->must_pause)
		return selected->finality == TD_FINAL && selected->failures >= FINAL_TRIES
			       ? SLOW_PACE_MS
			       : PACE_MS;
	if (selected->step == STEP_STATUS && content && selected->is_accepted &&
	    is_progress(&selected->sent, content))
		return PACE_MS;
	return 0;
}

/* Fills *ret, a zeroed list, with what the report is to have. */
static void merge_lagging(const struct selection *selected, const struct td_lagging_list *news,
			  struct td_lagging_list *ret)
{
	struct td_lagging_list updated = {0};

	td_lagging_list_merge(&selected->lagging, news, &updated);
	td_lagging_list_merge(&updated, &selected->risks, ret);
	td_lagging_list_done(&updated);
}

static json_t *new_status_patch(const struct td_status_writer *writer,
				const struct td_status_update *update)
{
	const struct td_context *context = writer->context;
	struct td_lagging_list lagging = {0};
	const struct td_drainrequest_status_input input = {
		.namespace_ = context->namespace_,
		.pod = context->pod_name,
		.pod_uid = context->pod_uid,
		.selector = context->config->pod_selector,
		.core = update->core,
		.status = update->status,
		.lagging = &lagging,
		.warns_of_rows = update->finality != TD_IN_PROGRESS && writer->selected.risks.count,
		.is_finished = update->finality != TD_IN_PROGRESS,
		.is_new_process = update->is_new_process,
		.helper = context->is_remote ? context->config->pod_name : NULL,
		.now_ms = td_loop_now_ms(context->loop),
		.wall_ms = td_loop_wall_ms(context->loop)};
	json_t *patch;

	if (update->lagging && update->lagging->count)
		merge_lagging(&writer->selected, update->lagging, &lagging);
	patch = td_drainrequest_status_patch(&input);
	td_lagging_list_done(&lagging);
	return patch;
}

static void send_step(struct td_status_writer *writer, const struct td_status_update *update)
{
	const struct td_context *context = writer->context;
	struct selection *selected = &writer->selected;
	struct td_kube_request request = {
		.verb = TD_KUBE_MERGE_PATCH, .resource = &td_drainrequests, .name = selected->name};

	if (selected->step == STEP_READ) {
		request.verb = TD_KUBE_GET;
	} else if (selected->step == STEP_CREATE) {
		request.verb = TD_KUBE_CREATE;
		request.name = NULL;
		request.body = td_drainrequest_new_report(selected->name, context->pod_name,
							  context->pod_uid);
	} else if (selected->step == STEP_STATUS && update) {
		request.subresource = "status";
		request.body = new_status_patch(writer, update);
		selected->sent = content_of(update);
		selected->has_sent_lagging |= selected->sent.lagging != 0;
		selected->is_accepted = false;
		selected->owes_mark = update->finality == TD_FINAL;
	} else {
		request.body = td_drainrequest_finished_patch(
			selected->step == STEP_MARK ? td_phase_name(selected->sent.status.phase)
						    : NULL);
	}
	if (request.verb == TD_KUBE_MERGE_PATCH)
		td_patch_require_version(request.body, selected->version.newest);
	selected->sent_ms = td_loop_now_ms(context->loop);
	selected->must_pause = false;
	writer->call = td_kube_start(context->kube, &request, on_response, writer);
}

void td_status_writer_sync(struct td_status_writer *writer, const struct td_status_update *update)
{
	struct selection *selected = &writer->selected;
	struct content wanted;
	const struct content *content = NULL;
	int64_t wait_ms;

	if (update) {
		wanted = content_of(update);
		content = &wanted;
		if (update->finality != selected->finality)
			selected->failures = 0;
		selected->finality = update->finality;
	}
	if (writer->call)
		return;
	selected->step = next_step(selected, content);
	if (selected->step == STEP_NONE)
		return;
	wait_ms = selected->sent_ms + pause_ms(selected, content) -
		  td_loop_now_ms(writer->context->loop);
	if (wait_ms > 0)
		td_timer_arm(writer->timer, wait_ms);
	else
		send_step(writer, update);
}

/* ---- lifecycle and accessors ---- */

bool td_status_writer_select(struct td_status_writer *writer, const char *name, const char *uid)
{
	struct selection *selected = &writer->selected;

	if (strcmp(selected->name, name) != 0 || strcmp(selected->uid, uid ? uid : "") != 0) {
		if (selected->owes_mark && selected->failures < FINAL_TRIES)
			return false;
		writer->call = td_kube_cancel(writer->call);
		td_lagging_list_done(&selected->lagging);
		td_lagging_list_done(&selected->risks);
		*selected = (struct selection){.is_report = !uid};
		(void)td_strlcpy_utf8(selected->name, sizeof(selected->name), name);
		(void)td_strlcpy_utf8(selected->uid, sizeof(selected->uid), uid);
	}
	if (name[0])
		observe_cache(writer);
	return true;
}

const struct td_drainrequest *td_status_writer_object(const struct td_status_writer *writer)
{
	return writer->selected.exists ? &writer->selected.copy : NULL;
}

const char *td_status_writer_version(const struct td_status_writer *writer)
{
	return writer->selected.version.newest;
}

void td_status_writer_keep_risks(struct td_status_writer *writer,
				 const struct td_lagging_list *lagging)
{
	td_lagging_list_select_risks(lagging, &writer->selected.lagging, &writer->selected.risks);
}

const struct td_lagging_list *td_status_writer_risks(const struct td_status_writer *writer)
{
	return &writer->selected.risks;
}

enum td_flush td_status_writer_flush_state(const struct td_status_writer *writer)
{
	if (writer->selected.step == STEP_NONE)
		return TD_FLUSH_DONE;
	return writer->selected.failures >= FINAL_TRIES ? TD_FLUSH_FAILING : TD_FLUSH_PENDING;
}

bool td_status_writer_has_written(const struct td_status_writer *writer)
{
	return writer->selected.has_written;
}

bool td_status_writer_is_refused(const struct td_status_writer *writer)
{
	return writer->selected.is_refused;
}

bool td_status_writer_namespace_terminating(const struct td_status_writer *writer)
{
	return writer->namespace_terminating;
}

struct td_status_writer *td_status_writer_new(const struct td_context *context,
					      void (*changed)(void *userdata), void *userdata)
{
	struct td_status_writer *writer = td_alloc(sizeof(*writer));

	writer->context = context;
	writer->changed = changed;
	writer->userdata = userdata;
	writer->timer = td_timer_new(context->loop, changed, userdata);
	return writer;
}

struct td_status_writer *td_status_writer_free(struct td_status_writer *writer)
{
	td_kube_cancel(writer->call);
	td_timer_free(writer->timer);
	td_lagging_list_done(&writer->selected.lagging);
	td_lagging_list_done(&writer->selected.risks);
	free(writer);
	return NULL;
}
