/* See status_writer.h. One request at a time: make the object (409: it is there), write its status, and at the end the mark that a backup keeps.
 * What fails is tried again each second, as long as there is something new to say or its end has not been told; that more slowly after some
 * tries, when nobody waits for it any more. */
#include "drain/status_writer.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

#define PACE_MS 1000
#define TRIES 5 /* for the last word, before others go on without it */
#define SLOW_MS 10000

struct td_report {
	const struct td_context *context;
	bool creates;
	void (*changed)(void *userdata);
	void *userdata;
	struct td_timer *timer;
	struct td_kube_call *call;
	enum { CREATE, STATUS, MARK, DONE } next;
	char name[TD_NAME_MAX], uid[TD_UID_MAX];
	bool has_core;
	struct td_core core; /* as it was when it was shown */
	struct td_summary shown, written;
	enum td_telling telling, written_telling;
	bool namespace_goes;
	int64_t sent_ms;
	int failures; /* in a row */
};

static void go_on(void *userdata);

static void start(struct td_report *report, const char *name, const char *uid)
{
	report->call = td_kube_cancel(report->call);
	report->next = report->creates ? CREATE : STATUS;
	report->written = (struct td_summary){.phase = "", .reason = ""};
	report->sent_ms = 0;
	report->failures = 0;
	report->telling = TD_TELLS_PROGRESS;
	(void)td_text_copy(report->name, sizeof(report->name), name);
	(void)td_text_copy(report->uid, sizeof(report->uid), uid);
}

static bool is_written(const struct td_report *report)
{
	return report->written_telling == report->telling && report->written.wants_help == report->shown.wants_help &&
	       strcmp(report->written.phase, report->shown.phase) == 0 &&
	       strcmp(report->written.reason, report->shown.reason) == 0 &&
	       strcmp(report->written.message, report->shown.message) == 0;
}

static void fail(struct td_report *report, const struct td_error *err)
{
	if (report->failures++ == 0)
		td_log(TD_LOG_WARN, "report_not_written", "request", report->name, "error", err->text, NULL);
	if (err->http_status == 403 && strstr(err->text, "because it is being terminated"))
		report->namespace_goes = true;
	if (err->http_status != 404)
		return;
	/* Somebody has deleted it, and all that it said. */
	report->next = report->creates ? CREATE : DONE;
	report->written.phase = "";
}

static void on_answer(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_report *report = userdata;

	(void)object;
	report->call = NULL;
	if (err->code != TD_OK && !(report->next == CREATE && err->http_status == 409)) {
		fail(report, err);
	} else {
		report->failures = 0;
		if (report->next == STATUS && report->telling == TD_TELLS_LAST && is_written(report))
			report->next = MARK;
		else
			report->next = report->next == MARK ? DONE : STATUS;
	}
	td_timer_arm(report->timer, report->failures ? PACE_MS : 0);
	report->changed(report->userdata);
}

static json_t *make_body(struct td_report *report)
{
	const struct td_context *o = report->context;
	const struct td_drain_facts facts = {.namespace_ = o->namespace_,
					     .pod = o->pod_name,
					     .pod_uid = o->pod_uid,
					     .selector = o->config->pod_selector,
					     .core = report->has_core ? &report->core : NULL,
					     .summary = &report->shown,
					     .is_over = report->telling != TD_TELLS_PROGRESS,
					     .helper = o->is_remote ? o->config->pod_name : NULL,
					     .now_ms = td_loop_now_ms(o->loop),
					     .wall_ms = td_loop_wall_ms(o->loop)};

	if (report->next == CREATE)
		return td_drain_new_report(report->name, o->pod_name, o->pod_uid);
	return report->next == MARK ? td_drain_end_mark(report->shown.phase) : td_drain_status(&facts);
}

static void send(struct td_report *report)
{
	bool creates = report->next == CREATE, status = report->next == STATUS;
	const struct td_kube_request request = {.verb = creates ? TD_KUBE_CREATE : TD_KUBE_PATCH,
						.resource = &td_drainrequests,
						.name = creates ? NULL : report->name,
						.subresource = status ? "status" : NULL,
						.body = make_body(report)};

	report->sent_ms = td_loop_now_ms(report->context->loop);
	report->call = td_kube_start(report->context->kube, &request, on_answer, report);
	if (status) {
		report->written = report->shown;
		report->written_telling = report->telling;
	}
}

/* The last word, or what stands for it, as often as others wait for it. */
static bool has_tried(const struct td_report *report)
{
	return report->next == DONE || (report->telling == TD_TELLS_LAST && report->failures >= TRIES);
}

static void go_on(void *userdata)
{
	struct td_report *report = userdata;
	int64_t now_ms = td_loop_now_ms(report->context->loop);
	int64_t next_ms = report->sent_ms + (has_tried(report) ? SLOW_MS : PACE_MS);

	if (report->call || !report->name[0] || report->next == DONE)
		return;
	if (report->next == STATUS && !report->failures && is_written(report))
		return;
	if (now_ms < next_ms &&
	    (report->failures || (report->next == STATUS && strcmp(report->written.phase, report->shown.phase) == 0)))
		td_timer_arm(report->timer, next_ms - now_ms);
	else
		send(report);
}

struct td_report *td_report_new(const struct td_context *context, bool creates, void (*changed)(void *userdata),
				void *userdata)
{
	struct td_report *report = td_alloc(sizeof(*report));

	report->context = context;
	report->creates = creates;
	report->changed = changed;
	report->userdata = userdata;
	report->timer = td_timer_new(context->loop, go_on, report);
	start(report, "", "");
	return report;
}

struct td_report *td_report_free(struct td_report *report)
{
	td_kube_cancel(report->call);
	td_timer_free(report->timer);
	free(report);
	return NULL;
}

void td_report_show(struct td_report *report, const char *name, const char *uid, const struct td_core *core,
		    const struct td_summary *summary, enum td_telling telling)
{
	if (strcmp(report->name, name) != 0 || strcmp(report->uid, uid) != 0) {
		if (report->name[0] && report->telling == TD_TELLS_LAST && !has_tried(report))
			return; /* the last word first: its answer leads back here */
		start(report, name, uid);
	}
	if (report->telling == TD_TELLS_LAST)
		return;
	report->has_core = core != NULL;
	if (core)
		report->core = *core;
	report->shown = *summary;
	report->telling = telling;
	if (telling == TD_TELLS_LAST)
		report->failures = 0; /* the last word has all its tries */
	if (!report->call)
		td_timer_arm(report->timer, 0);
}

bool td_report_is_done(const struct td_report *report)
{
	return !report->name[0] || has_tried(report);
}

bool td_report_namespace_goes(const struct td_report *report)
{
	return report->namespace_goes;
}
