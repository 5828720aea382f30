/* See dry_runs.h. One request at a time. */
#include "controller/dry_runs.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "api/drainrequest.h"
#include "api/pod.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_MS 5000
#define KEPT_S 600
#define FAILED_MS 30000 /* so long one stays that TiCDC has not answered */

struct td_preflight {
	const struct td_context *context;
	const struct td_rollout *rollout;
	struct td_timer *timer;
	struct td_kube_call *call;
	char told[TD_UID_MAX]; /* of which pod that it was forgotten */
	/* The pods up to this one were looked at since this process began. An answer from before may come from other settings. */
	char seen[TD_NAME_MAX];
};

static void on_done(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_preflight *preflight = userdata;

	(void)object;
	preflight->call = NULL;
	if (err->code != TD_OK && err->http_status != 409 && err->http_status != 404)
		td_log(TD_LOG_WARN, "preflight", "error", err->text, NULL);
	/* The informer will tell of it. Until then the pod still looks as it did. */
	td_timer_arm(preflight->timer, err->code == TD_OK ? 100 : RETRY_MS);
}

static void ask_about(struct td_preflight *preflight, const char *name, const struct td_kube_object *pod)
{
	const struct td_kube_request request = {.verb = TD_KUBE_CREATE,
						.resource = &td_drainrequests,
						.body = td_drain_new_dry_run(name, pod->name, KEPT_S)};

	preflight->call = td_kube_start(preflight->context->kube, &request, on_done, preflight);
}

static void forget(struct td_preflight *preflight, const char *name)
{
	const struct td_kube_request request = {.verb = TD_KUBE_DELETE, .resource = &td_drainrequests, .name = name};

	preflight->call = td_kube_start(preflight->context->kube, &request, on_done, preflight);
}

/* How long an answer stays, before housekeeping deletes it. */
static int64_t left_ms(const struct td_preflight *preflight, const struct td_kube_object *pod, const struct td_drain *answer)
{
	if (!answer->is_over)
		return INT64_MAX;
	if (strcmp(pod->name, preflight->seen) > 0)
		return 0;
	return answer->is_dry_run ? INT64_MAX : answer->over_wall_ms + FAILED_MS - td_loop_wall_ms(preflight->context->loop);
}

/* Before the first rollout no pod has one, and that is no news. */
static void tell_if_forgotten(struct td_preflight *preflight, const struct td_kube_object *pod)
{
	const struct td_context *o = preflight->context;
	struct td_context about = *o;
	const struct td_kube_object *other;

	if (preflight->rollout && !td_rollout_wants_sidecars(preflight->rollout))
		return;
	about.pod_name = pod->name;
	about.pod_uid = pod->uid;
	for (size_t i = 0; (other = td_informer_at(o->pods, i)); i++)
		if (td_pod_of(other)->sidecar != TD_SIDECAR_NONE && strcmp(preflight->told, pod->uid) != 0) {
			(void)td_text_copy(preflight->told, sizeof(preflight->told), pod->uid);
			td_context_record(
				&about, "Warning", "NoSidecar",
				"Other TiCDC pods have a drain sidecar and this one has none, so it would stop undrained: "
				"kubectl ticdc-drain rollout");
			return;
		}
}

/* An answer about a pod of ours that has its sidecar by now, or is gone; NULL: there is none. */
static const struct td_kube_object *find_outdated(const struct td_context *o)
{
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(o->drains, i)); i++) {
		const struct td_drain *drain = td_drain_of(object);
		const struct td_kube_object *pod = td_informer_get(o->pods, drain->pod);

		if (strncmp(object->name, "preflight-", 10) == 0 && strcmp(object->name + 10, drain->pod) == 0 &&
		    drain->is_over && drain->dry_run && drain->selector == td_drain_hash(o->config->pod_selector) &&
		    (!pod || td_pod_of(pod)->sidecar != TD_SIDECAR_NONE))
			return object;
	}
	return NULL;
}

static void look(void *userdata)
{
	struct td_preflight *preflight = userdata;
	const struct td_context *o = preflight->context;
	const struct td_kube_object *pod, *answer;
	int64_t next_ms = INT64_MAX;
	char name[TD_NAME_MAX];

	if (preflight->call || td_informer_staleness_ms(o->pods) < 0 || td_informer_staleness_ms(o->drains) < 0)
		return;
	answer = find_outdated(o);
	if (answer) {
		forget(preflight, answer->name);
		return;
	}
	for (size_t i = 0; (pod = td_informer_at(o->pods, i)); i++) {
		int64_t stays_ms;

		if (td_pod_of(pod)->sidecar != TD_SIDECAR_NONE || td_pod_leaves(pod))
			continue;
		(void)snprintf(name, sizeof(name), "preflight-%.200s", pod->name);
		answer = td_informer_get(o->drains, name);
		stays_ms = answer ? left_ms(preflight, pod, td_drain_of(answer)) : 0;
		if (stays_ms <= 0 && answer) {
			forget(preflight, name);
			return;
		}
		if (strcmp(pod->name, preflight->seen) > 0)
			(void)td_text_copy(preflight->seen, sizeof(preflight->seen), pod->name);
		if (!answer) {
			tell_if_forgotten(preflight, pod);
			ask_about(preflight, name, pod);
			return;
		}
		next_ms = stays_ms < next_ms ? stays_ms : next_ms;
	}
	if (next_ms != INT64_MAX)
		td_timer_arm(preflight->timer, next_ms);
}

struct td_preflight *td_preflight_new(const struct td_context *context, const struct td_rollout *rollout)
{
	struct td_preflight *preflight = td_alloc(sizeof(*preflight));

	preflight->context = context;
	preflight->rollout = rollout;
	preflight->timer = td_timer_new(context->loop, look, preflight);
	return preflight;
}

struct td_preflight *td_preflight_free(struct td_preflight *preflight)
{
	td_kube_cancel(preflight->call);
	td_timer_free(preflight->timer);
	free(preflight);
	return NULL;
}

void td_preflight_changed(struct td_preflight *preflight)
{
	if (!preflight->call)
		td_timer_arm(preflight->timer, 0);
}
