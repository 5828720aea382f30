/* Serves DrainRequests, in place of the sidecars and of the controller's remote drain.
 *
 * A status lags behind TiCDC by up to 2 s, and stands still while no writer runs. A remote drain of
 * an older release (traits.has_silent_writers) leaves it at Drained when TiCDC restarts. */
#include "world.h"

#include <stdio.h>
#include <stdlib.h>

#define NO_ANSWER_MS SECONDS(20)
#define NOWHERE_MS SECONDS(60)
#define NOT_FOUND_MS SECONDS(10)

static struct request *find_request(const char *name)
{
	for (struct request *request = world.requests; request < world.requests + world.request_count; request++)
		if (request->exists && is_equal(request->name, name))
			return request;
	return NULL;
}

static void add_request(const json_t *object)
{
	json_int_t timeout_s = json_integer_value(node_at(object, "spec.timeoutSeconds"));
	const json_t *ttl = node_at(object, "spec.ttlSecondsAfterFinished");
	struct request *request = world.requests;

	while (request->exists)
		if (++request == world.requests + REQUESTS_MAX) {
			sim_fail("rule 7: DrainRequests pile up");
			return;
		}
	if (request == world.requests + world.request_count)
		world.request_count++;
	*request = (struct request){
		.exists = true,
		.is_dry_run = json_is_true(node_at(object, "spec.dryRun")),
		.deadline_ms = timeout_s ? sim_now_ms() + SECONDS(timeout_s) : NEVER,
		.ttl_ms = ttl ? SECONDS(json_integer_value(ttl)) : NEVER,
		.expiry_ms = NEVER,
		.troubled_since_ms = sim_now_ms(),
	};
	(void)snprintf(request->name, sizeof(request->name), "%s", text_at(object, "metadata.name"));
	(void)snprintf(request->pod_name, sizeof(request->pod_name), "%s", text_at(object, "spec.podName"));
}

void requests_changed(const json_t *before, const json_t *after)
{
	struct request *request = after ? NULL : find_request(text_at(before, "metadata.name"));

	if (!before)
		add_request(after);
	if (request)
		request->exists = false;
}

bool requests_report_drained(const struct pod *pod)
{
	for (const struct request *request = world.requests; request < world.requests + world.request_count; request++)
		if (request->exists && !request->is_over && request->progress == PROGRESS_DRAINED && pod->capture &&
		    request->capture_number == pod->capture->number)
			return true;
	return false;
}

/* ---- the status ---- */

static void write_status(struct request *request, const char *phase, const char *reason)
{
	json_t *capture = request->capture_number ? json_sprintf("capture-%d", request->capture_number) : NULL;

	sim_trace("sidecar", "%s: %s, %s%s", request->name, phase, reason, request->is_over ? ", for good" : "");
	request->next_write_ms = sim_now_ms() + sim_range(0, SECONDS(2));
	(void)api_patch("drainrequests", request->name,
			json_pack("{s:{s:s, s:s, s:s, s:s, s:s, s:s, s:s, s:o*, s:o*}}", "status", "phase", phase, "reason",
				  reason, "message", reason, "podName", request->pod_name, "podUID", request->pod_uid,
				  "selector", SELECTOR, "family", world.traits.is_classic ? "classic" : "native",
				  "captureID", capture, "completionTime", request->is_over ? date_new(sim_now_ms()) : NULL));
}

static void finish(struct request *request, const char *phase, const char *reason)
{
	request->is_over = true;
	request->expiry_ms = request->ttl_ms == NEVER ? NEVER : sim_now_ms() + request->ttl_ms;
	write_status(request, phase, reason);
}

/* The pod or its process is gone. */
static void finish_as_gone(struct request *request, const char *reason)
{
	if (request->is_dry_run)
		finish(request, "Failed", reason);
	else
		finish(request, request->progress == PROGRESS_DRAINED ? "Drained" : "Undrained", reason);
}

static void report_progress(struct request *request, const struct pod *pod)
{
	enum progress progress = PROGRESS_PENDING;

	if (pod->capture->liveness != LIVENESS_ALIVE)
		progress = pod->capture->tables ? PROGRESS_DRAINING : PROGRESS_DRAINED;
	if (progress == request->progress || sim_now_ms() < request->next_write_ms)
		return;
	request->progress = progress;
	if (progress == PROGRESS_DRAINED) {
		write_status(request, "Drained", "ProvenEmpty");
		faults_notice(MOMENT_DRAINED, pod->name);
	} else if (progress == PROGRESS_DRAINING) {
		write_status(request, "Draining", "MovingTables");
		faults_notice(MOMENT_DRAIN_BEGUN, pod->name);
	} else {
		write_status(request, "Pending", "WaitingForTiCDC");
	}
}

/* ---- serving ---- */

/* True if a sidecar or a controller runs that could serve a request about the pod. */
static bool has_writer(const struct pod *target)
{
	const struct process *process = process_newest();

	FOR_EACH_POD (pod)
		if (pod_has_sidecar(pod) && pod->status.sidecar_runs && pod->node_died_ms == NEVER &&
		    (pod == target || (pod->status.is_ready && !pod_is_terminating(pod))))
			return true;
	return process && process->frozen_until_ms <= sim_now_ms() && !world.link.is_silent;
}

static bool has_earlier_request(const struct request *request)
{
	for (const struct request *other = world.requests; other < world.requests + world.request_count; other++)
		if (other != request && other->exists && !other->is_over && !other->is_dry_run && other->capture_number &&
		    is_equal(other->pod_uid, request->pod_uid))
			return true;
	return false;
}

static void drive_drain(struct request *request, const struct pod *pod)
{
	if (ticdc_has_destination(pod->capture) || capture_is_drained(pod->capture))
		request->troubled_since_ms = sim_now_ms();
	ticdc_drain(pod->capture, WAITS_FOR_SLOT);
	if (sim_now_ms() - request->troubled_since_ms >= NOWHERE_MS)
		finish(request, "Undrained", "NoOtherCapture");
	else if (sim_now_ms() >= request->deadline_ms && !capture_is_drained(pod->capture))
		finish(request, "Undrained", "TimedOut");
	else
		report_progress(request, pod);
}

static void serve(struct request *request, const struct pod *pod)
{
	bool has_same_process = pod->capture && pod->capture->number == request->capture_number;
	bool is_silent_for_long = sim_now_ms() - request->troubled_since_ms >= NO_ANSWER_MS;

	if (request->capture_number && !has_same_process) {
		if (world.traits.has_silent_writers && !pod->status.sidecar_runs && request->progress == PROGRESS_DRAINED)
			return;
		if (pod->capture && pod->capture->is_registered)
			finish_as_gone(request, "CaptureGone");
		else if (is_silent_for_long && request->progress != PROGRESS_DRAINED)
			finish(request, "Undrained", "NoAnswer");
	} else if (!pod->capture || !pod->capture->is_registered) {
		if (is_silent_for_long)
			finish(request, request->is_dry_run ? "Failed" : "Undrained",
			       pod->reported.ticdc_runs ? "NoAnswer" : "NotRunning");
	} else if (request->is_dry_run) {
		request->capture_number = pod->capture->number;
		finish(request, "DryRun", "DryRun");
	} else if (!request->capture_number && has_earlier_request(request)) {
		finish(request, "Failed", "AlreadyDraining");
	} else {
		request->capture_number = pod->capture->number;
		drive_drain(request, pod);
	}
}

static void step_request(struct request *request)
{
	struct pod *pod = pod_named(request->pod_name);

	if (pod && request->pod_uid[0] && !is_equal(pod->uid, request->pod_uid))
		pod = NULL;
	if (!has_writer(pod)) {
		request->troubled_since_ms = sim_now_ms();
	} else if (pod && pod->status.has_started) {
		(void)snprintf(request->pod_uid, sizeof(request->pod_uid), "%s", pod->uid);
		serve(request, pod);
		pod->was_examined |= request->is_dry_run && request->is_over;
	} else if (!pod && request->pod_uid[0]) {
		finish_as_gone(request, "PodGone");
	} else if (!pod && sim_now_ms() - request->troubled_since_ms >= NOT_FOUND_MS) {
		finish(request, "Failed", "NotFound");
	}
}

void requests_step(void)
{
	for (struct request *request = world.requests; request < world.requests + world.request_count; request++) {
		if (!request->exists)
			continue;
		if (!request->is_over)
			step_request(request);
		else if (sim_now_ms() >= request->expiry_ms)
			(void)api_delete("drainrequests", request->name);
	}
}
