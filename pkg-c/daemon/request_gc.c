/* Each reconcile does one action that is due, and then sleeps until the next action is due. The
 * object that was tried comes last in the next round, so that it cannot block the others.
 *
 * Another TiCDC cluster in the namespace has pods that the cache does not hold. So a pod counts as
 * missing only when the API server confirms it.
 *
 * The local clock may be ahead of the API server's. So the age of a new request or of a report is
 * measured against the youngest object that was ever seen. */
#include "daemon/request_gc.h"

#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/watchdog.h"
#include "api/drainrequest.h"
#include "api/message.h"
#include "api/pod.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TURN_MS 10000LL
#define UNANSWERED_MS 10000
/* Another TiCDC cluster gets this time to serve a request for a pod that has no sidecar
 * yet. */
#define STRANGER_MS 60000
#define RETRY_MS 10000
#define PROVISIONAL_MS (15 * 60 * 1000LL)
#define NEVER INT64_MAX

struct td_request_gc {
	const struct td_context *context;
	struct td_timer *timer;
	struct td_kube_call *call;
	/* The object that was written or skipped last. If it is "", a round begins at the first
	 * object. */
	char tried[TD_NAME_MAX];
	/* The object whose pod was read last, or "" if another action has followed. */
	char asked[TD_NAME_MAX];
	/* The object whose pod the API server does not have. */
	char missing[TD_NAME_MAX];
	/* The object that this daemon handles if the daemons before it have not done so in their
	 * time. */
	char waits_for[TD_NAME_MAX];
	int64_t waits_since_ms;
	/* A cache has changed since the last write began. */
	bool changed;
	/* The age that the youngest object seemed to have. The local clock is ahead by at most this
	 * much. */
	int64_t ahead_ms;
};

struct chore {
	/* When the action is due, or NEVER. */
	int64_t due_wall_ms;
	/* The object's pod is not in the cache, but it may belong to another TiCDC cluster. */
	bool may_be_theirs;
	bool deletes;
	/* The final status to write, unless the object is deleted. */
	struct td_drain_status summary;
};

/* Returns until when a daemon has time to write the object's first status. */
static int64_t unanswered_ms(const struct td_request_gc *housekeeping,
			     const struct td_drainrequest *drain)
{
	return drain->created_wall_ms + housekeeping->ahead_ms + UNANSWERED_MS;
}

/* True if the object's pod would be in the cache if it existed. An older CRD prunes the
 * selector. */
static bool is_ours(const struct td_request_gc *housekeeping, const struct td_drainrequest *drain)
{
	return !drain->selector ||
	       drain->selector == td_hash_string(housekeeping->context->config->pod_selector);
}

/* True if the object still needs its last status. A helper's proof does, because the pod may have
 * got work again after the helper died. An old proof is history: earlier releases never confirm
 * theirs. */
static bool is_unfinished(const struct td_request_gc *housekeeping,
			  const struct td_drainrequest *drain)
{
	int64_t age_ms = td_loop_wall_ms(housekeeping->context->loop) - drain->finished_wall_ms;

	return !drain->is_finished ||
	       (td_drain_is_provisional(drain) && drain->is_drained && age_ms < PROVISIONAL_MS);
}

/* Plans for a report. A closed report is deleted after a week. If the pod is gone, an open report
 * is closed, and a report without a status is deleted. */
static void look_at_report(const struct td_request_gc *housekeeping,
			   const struct td_drainrequest *drain, int64_t wall_ms, struct chore *ret)
{
	if (!is_unfinished(housekeeping, drain)) {
		*ret = (struct chore){.due_wall_ms = drain->created_wall_ms +
						     housekeeping->ahead_ms +
						     TD_DRAINREQUEST_TTL_S * 1000LL,
				      .deletes = true};
	} else if (is_ours(housekeeping, drain) &&
		   !td_pod_find(housekeeping->context->pods, drain->pod, drain->report_of)) {
		*ret = (struct chore){
			.due_wall_ms =
				drain->has_status ? wall_ms : unanswered_ms(housekeeping, drain),
			.may_be_theirs = td_is_dns_name(drain->pod),
			.deletes = !drain->has_status,
			.summary = {.phase = drain->is_drained ? "Drained" : "Undrained",
				    .reason = drain->is_drained ? "ProvenEmpty" : "SidecarLost"}};
		(void)snprintf(ret->summary.message, sizeof(ret->summary.message), "%.150s %s",
			       drain->pod,
			       drain->is_drained ? "was empty at its last report, and has stopped"
						 : "stopped without a last report: its sidecar was "
						   "killed (out of memory? "
						   "--force?), its node was lost, or "
						   "the Kubernetes API did not accept it. It may "
						   "have stopped undrained");
	}
}

static bool is_ticdc_pod(const struct td_request_gc *housekeeping, const char *name)
{
	const struct td_kube_object *pod = td_pod_find(housekeeping->context->pods, name, NULL);

	return pod && !td_pod_of(pod)->is_meant_to_end;
}

/* Plans for a request. It is deleted after its TTL, and closed if it is invalid or has no pod. */
static void look_at_request(const struct td_request_gc *housekeeping,
			    const struct td_drainrequest *drain, int64_t wall_ms, struct chore *ret)
{
	if (drain->is_finished) {
		if (drain->ttl_s >= 0)
			*ret = (struct chore){.due_wall_ms =
						      drain->finished_wall_ms + drain->ttl_s * 1000,
					      .deletes = true};
	} else if (drain->invalid[0]) {
		*ret = (struct chore){.due_wall_ms = wall_ms,
				      .summary = {.phase = "Failed", .reason = "InvalidRequest"}};
		(void)snprintf(ret->summary.message, sizeof(ret->summary.message), "%s",
			       drain->invalid);
	} else if (drain->taken_by[0]) {
		if (!is_ours(housekeeping, drain) ||
		    td_pod_exists(housekeeping->context->pods, drain->taken_by))
			return;
		*ret = (struct chore){.due_wall_ms = wall_ms,
				      .may_be_theirs = td_is_dns_name(drain->pod),
				      .summary = {.phase = drain->is_drained ? "Drained"
							   : drain->dry_run  ? "Failed"
									     : "Undrained",
						  .reason = "PodGone"}};
		(void)snprintf(ret->summary.message, sizeof(ret->summary.message), "%s",
			       drain->is_drained ? "the pod was drained, and is gone"
			       : drain->dry_run	 ? "the pod was gone before it could be checked"
						 : "the pod was gone before it was drained");
	} else if (!drain->has_status && !is_ticdc_pod(housekeeping, drain->pod)) {
		*ret = (struct chore){.due_wall_ms = unanswered_ms(housekeeping, drain) +
						     (drain->pod[0] ? 0 : TD_WATCHDOG_TIMEOUT_MS),
				      .may_be_theirs = td_is_dns_name(drain->pod),
				      .summary = {.phase = "Failed", .reason = "NotFound"}};
		(void)snprintf(ret->summary.message, sizeof(ret->summary.message),
			       "%s \"%s\": no TiCDC pod %s",
			       drain->pod[0] ? "spec.podName" : "spec.captureID",
			       drain->pod[0] ? drain->pod : drain->capture,
			       drain->pod[0] ? "has this name"
					     : "with a sidecar runs this capture");
	}
}

/* ---- pods of other TiCDC clusters ---- */

/* True if the DrainRequest is about this pod. For a request that no pod has taken up, that is any
 * pod that a daemon may still serve. */
static bool is_meant(const struct td_request_gc *housekeeping, const struct td_drainrequest *drain,
		     const json_t *object)
{
	const char *meant = drain->report_of[0] ? drain->report_of : drain->taken_by;
	int64_t wall_ms = td_loop_wall_ms(housekeeping->context->loop);

	if (meant[0])
		return td_json_string_equals(object, "metadata.uid", meant);
	return td_pod_find_sidecar(object) ||
	       wall_ms < drain->created_wall_ms + housekeeping->ahead_ms + STRANGER_MS;
}

static void on_pod(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_request_gc *housekeeping = userdata;
	const struct td_kube_object *drain =
		td_informer_get(housekeeping->context->drains, housekeeping->asked);

	housekeeping->call = NULL;
	if (err->http_status == 404 ||
	    (object && drain && !is_meant(housekeeping, td_drainrequest_of(drain), object)))
		(void)td_strlcpy_utf8(housekeeping->missing, sizeof(housekeeping->missing),
				      housekeeping->asked);
	else
		(void)td_strlcpy_utf8(housekeeping->tried, sizeof(housekeeping->tried),
				      housekeeping->asked);
	td_timer_arm(housekeeping->timer, 0);
}

static void look_for_pod(struct td_request_gc *housekeeping, const struct td_kube_object *object)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_GET, .resource = &td_pods, .name = td_drainrequest_of(object)->pod};

	(void)td_strlcpy_utf8(housekeeping->asked, sizeof(housekeeping->asked), object->name);
	housekeeping->call =
		td_kube_start(housekeeping->context->kube, &request, on_pod, housekeeping);
}

/* ---- acting ---- */

static void on_done(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_request_gc *housekeeping = userdata;

	(void)object;
	(void)err;
	housekeeping->call = NULL;
	/* The object looks due until the watch shows the write, so the next reconcile waits for a
	 * change. */
	td_timer_arm(housekeeping->timer, housekeeping->changed ? 0 : RETRY_MS);
}

static void perform(struct td_request_gc *housekeeping, const struct td_kube_object *object,
		    const struct chore *chore)
{
	const struct td_drainrequest *drain = td_drainrequest_of(object);
	const struct td_drainrequest_status_input facts = {
		.namespace_ = housekeeping->context->namespace_,
		.pod = drain->pod,
		.pod_uid = drain->report_of[0] ? drain->report_of : drain->taken_by,
		.selector = housekeeping->context->config->pod_selector,
		.status = &chore->summary,
		.is_finished = true,
		.now_ms = td_loop_now_ms(housekeeping->context->loop),
		.wall_ms = td_loop_wall_ms(housekeeping->context->loop)};
	struct td_kube_request request = {.verb = chore->deletes ? TD_KUBE_DELETE
								 : TD_KUBE_MERGE_PATCH,
					  .resource = &td_drainrequests,
					  .name = object->name,
					  .subresource = chore->deletes ? NULL : "status"};

	if (chore->deletes) {
		/* The cache may be stale: a report that looks empty may have been written since. */
		request.body =
			json_pack("{s:{s:s}}", "preconditions", "resourceVersion", object->version);
	} else {
		request.body = td_drainrequest_status_patch(&facts);
		/* If several daemons close the object, the first write wins. */
		td_drainrequest_require_version(request.body, object->version);
		td_log(TD_LOG_INFO, "request_closed", "request", object->name, "reason",
		       chore->summary.reason, "message", chore->summary.message, NULL);
	}
	(void)td_strlcpy_utf8(housekeeping->tried, sizeof(housekeeping->tried), object->name);
	housekeeping->missing[0] = housekeeping->asked[0] = '\0';
	housekeeping->changed = false;
	housekeeping->call =
		td_kube_start(housekeeping->context->kube, &request, on_done, housekeeping);
}

/* True if the daemons of lower rank have had their time. Otherwise arms the timer for the remaining
 * time. A pod's helper comes before all ranks, because it knows what became of the pod. */
static bool is_my_turn(struct td_request_gc *housekeeping, const char *name,
		       const struct td_drainrequest *drain)
{
	const struct td_context *o = housekeeping->context;
	int64_t now_ms = td_loop_now_ms(o->loop), left_ms;
	bool awaits_helper = is_unfinished(housekeeping, drain) && drain->help != TD_HELP_NONE;
	int64_t turn = td_pod_rank(o->pods, o->pod_name) + awaits_helper;

	if (strcmp(housekeeping->waits_for, name) != 0) {
		(void)td_strlcpy_utf8(housekeeping->waits_for, sizeof(housekeeping->waits_for),
				      name);
		housekeeping->waits_since_ms = now_ms;
	}
	left_ms = housekeeping->waits_since_ms + turn * TURN_MS - now_ms;
	if (left_ms > 0)
		td_timer_arm(housekeeping->timer, left_ms);
	return left_ms <= 0;
}

static void look(void *userdata)
{
	struct td_request_gc *housekeeping = userdata;
	int64_t wall_ms = td_loop_wall_ms(housekeeping->context->loop), next_ms = NEVER;
	const struct td_kube_object *object;

	if (housekeeping->call || td_informer_staleness_ms(housekeeping->context->pods) < 0 ||
	    td_informer_staleness_ms(housekeeping->context->drains) < 0)
		return;
	for (size_t i = 0; (object = td_informer_at(housekeeping->context->drains, i)); i++)
		if (wall_ms - td_drainrequest_of(object)->created_wall_ms < housekeeping->ahead_ms)
			housekeeping->ahead_ms =
				wall_ms - td_drainrequest_of(object)->created_wall_ms;
	for (size_t i = 0; (object = td_informer_at(housekeeping->context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);
		struct chore chore = {.due_wall_ms = NEVER};

		(drain->report_of[0] ? look_at_report : look_at_request)(housekeeping, drain,
									 wall_ms, &chore);
		if (chore.due_wall_ms <= wall_ms && strcmp(object->name, housekeeping->tried) > 0) {
			if (!is_my_turn(housekeeping, object->name, drain))
				return;
			if (chore.may_be_theirs && strcmp(housekeeping->missing, object->name) != 0)
				look_for_pod(housekeeping, object);
			else
				perform(housekeeping, object, &chore);
			return;
		}
		if (chore.due_wall_ms < next_ms)
			next_ms = chore.due_wall_ms;
	}
	/* A pod that exists is read again only after a pause. */
	if (next_ms <= wall_ms)
		td_timer_arm(housekeeping->timer, housekeeping->asked[0] ? RETRY_MS : 0);
	else if (next_ms != NEVER)
		td_timer_arm(housekeeping->timer, next_ms - wall_ms);
	housekeeping->tried[0] = housekeeping->asked[0] = '\0';
}

struct td_request_gc *td_request_gc_new(const struct td_context *context)
{
	struct td_request_gc *housekeeping = td_alloc(sizeof(*housekeeping));

	housekeeping->context = context;
	housekeeping->ahead_ms = INT64_MAX;
	housekeeping->timer = td_timer_new(context->loop, look, housekeeping);
	return housekeeping;
}

struct td_request_gc *td_request_gc_free(struct td_request_gc *housekeeping)
{
	td_kube_cancel(housekeeping->call);
	td_timer_free(housekeeping->timer);
	free(housekeeping);
	return NULL;
}

void td_request_gc_enqueue(struct td_request_gc *housekeeping)
{
	housekeeping->changed = true;
	if (!housekeeping->call)
		td_timer_arm(housekeeping->timer, 0);
}
