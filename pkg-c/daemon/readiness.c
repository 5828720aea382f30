/* Runs the checks of readiness.h in order. A check that fails is retried every 2 s. Its reason is
 * recorded once as an Event, because users run `kubectl describe pod` when a rollout stands
 * still. */
#include "daemon/readiness.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "daemon/replication_lag.h"
#include "daemon/pod_checks.h"
#include "api/drainrequest.h"
#include "api/message.h"
#include "api/pod.h"
#include "settings/validate.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RETRY_MS 2000
/* How often a ready sidecar checks TiCDC's credentials again: half of the time that the alert
 * waits. */
#define AGAIN_MS 300000
#define AGAIN_RETRY_MS 30000
/* How often the changefeeds are listed. Parsing 10,000 of them takes most of a second at
 * 100m CPU. */
#define LOOK_MS 3000
/* Up to so many changefeeds are listed more often during the startup. */
#define FEW 500
#define OWN_HOOK "ticdc-drain-sidecar"
/* After this time the pod is ready although TiCDC has not joined, or gives no clear response. A
 * process of the new architecture joins only when all older processes have left, so its pod must
 * not block that rollout. */
#define PATIENCE_MS 60000
/* Failures in this time after the start are normal, because all containers start
 * together. */
#define START_MS 10000
#define START_RETRY_MS 300
#define NOBODY "ticdc-drain-probe"
/* A pod of the same name that terminated longer ago than this is not this pod's predecessor. */
#define PREDECESSOR_MS (60 * 60 * 1000)

enum step { SELECTED, HOOK, RIGHTS, ANSWERS, REGISTERED, DRAINABLE, MOVABLE, CAUGHT_UP, READY };

struct td_readiness {
	const struct td_context *context;
	enum td_readiness_scope scope;
	/* What the command of TiCDC's preStop hook must contain, as in ":8321/stop". */
	char hook[32];
	bool *was_ready;
	enum td_family *family;
	struct td_timer *timer;
	struct td_kube_call *kube_call;
	struct td_ticdc_call *ticdc_call;
	enum step step;
	int64_t began_ms;
	/* When the TiCDC process first responded. */
	int64_t answered_ms;
	struct td_replication_lag catch_up;
	char capture[TD_ID_MAX];
	char missing[TD_TEXT_MAX];
	bool is_told;
	/* The pod has been ready. Later failures are reported, but do not make it unready. */
	bool is_again;
	/* The sidecar's container has restarted. The pod was in service then, so lag must not keep
	 * it unready. */
	bool has_restarted;
};

static void tell(const struct td_readiness *ready, const char *type, const char *reason,
		 const char *text)
{
	td_log(strcmp(type, "Normal") == 0 ? TD_LOG_INFO : TD_LOG_WARN, "readiness", "reason",
	       reason, "message", text, NULL);
	td_event_record(ready->context, type, reason, text);
}

static bool is_starting(const struct td_readiness *ready)
{
	return td_loop_now_ms(ready->context->loop) - ready->began_ms < START_MS;
}

/* Returns the delay before the next try, which is short during the startup. */
static int64_t soon(const struct td_readiness *ready, int64_t usual_ms)
{
	return is_starting(ready) ? START_RETRY_MS : usual_ms;
}

/* Records what is missing, once for each message and not during the startup. */
static void tell_missing(struct td_readiness *ready, const char *type, const char *reason)
{
	if (ready->is_told || is_starting(ready))
		return;
	tell(ready, type, reason, ready->missing);
	ready->is_told = true;
}

static void retry(struct td_readiness *ready, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

static void retry(struct td_readiness *ready, const char *format, ...)
{
	char text[TD_TEXT_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	td_message_sanitize(text);
	if (strcmp(text, ready->missing) != 0)
		ready->is_told = false;
	(void)td_strlcpy_utf8(ready->missing, sizeof(ready->missing), text);
	tell_missing(ready, "Warning", "NotReady");
	td_timer_arm(ready->timer, ready->is_again ? AGAIN_RETRY_MS : soon(ready, RETRY_MS));
}

/* Marks the pod ready, and schedules the next check: a changed password must be noticed before the
 * pod has to stop. */
static void rest(struct td_readiness *ready)
{
	ready->is_again = true;
	ready->is_told = false;
	ready->missing[0] = '\0';
	if (ready->scope == TD_READY_WHEN_DRAINABLE)
		td_timer_arm(ready->timer, AGAIN_MS);
}

static void go_on(struct td_readiness *ready)
{
	ready->step++;
	if (ready->step == CAUGHT_UP && (!ready->context->config->replication_wait_seconds ||
					 ready->has_restarted || ready->is_again))
		ready->step++;
	if (ready->step == READY) {
		*ready->was_ready = true;
		if (!ready->is_again)
			td_log(TD_LOG_INFO, "ready", "pod", ready->context->pod_name, NULL);
		rest(ready);
	} else {
		td_timer_arm(ready->timer, 0);
	}
}

static void skip_remaining_checks(struct td_readiness *ready)
{
	ready->step = READY - 1;
	go_on(ready);
}

/* ---- the pod, and the daemon's permissions ---- */

static void retry_listing(struct td_readiness *ready, const struct td_error *why)
{
	/* The API server's keys were replaced, or the Secret belongs to another release. */
	if (why->http_status == 401)
		retry(ready,
		      "pods cannot be listed: the Kubernetes API does not accept the sidecar's "
		      "token. Delete its Secret, "
		      "and "
		      "apply the release's objects again: %s",
		      why->text);
	else if (why->http_status)
		retry(ready, "pods cannot be listed (a missing right?): %s", why->text);
	else
		retry(ready, "pods cannot be listed: the Kubernetes API does not answer (a "
			     "NetworkPolicy?)");
}

static void check_selected(struct td_readiness *ready)
{
	const struct td_context *o = ready->context;

	if (td_informer_staleness_ms(o->pods) < 0) {
		retry_listing(ready, td_informer_last_error(o->pods));
		return;
	}
	if (ready->scope == TD_READY_WHEN_PODS_LISTED)
		skip_remaining_checks(ready);
	else if (td_informer_get(o->pods, o->pod_name))
		go_on(ready);
	else
		retry(ready,
		      "podSelector %s does not select this pod: set it to labels that all TiCDC "
		      "pods have",
		      o->config->pod_selector);
}

/* Warns of a short grace period. The pod still becomes ready, and is drained as far as the time
 * allows. */
static void advise_on_grace(const struct td_readiness *ready, const json_t *pod)
{
	char text[TD_TEXT_MAX];

	if (td_check_grace_period(pod, ready->context->config->shutdown_reserve_seconds, text))
		tell(ready, "Warning", "ShortGracePeriod", text);
}

static void on_pod(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_readiness *ready = userdata;
	char text[TD_TEXT_MAX];

	ready->kube_call = NULL;
	ready->has_restarted = td_pod_sidecar_restarts(object) > 0;
	if (err->code != TD_OK)
		retry(ready,
		      "this pod cannot be read (kubectl ticdc-drain check names a missing right): "
		      "%s",
		      err->text);
	else if (!td_pod_has_hook(object, "spec.containers", OWN_HOOK) &&
		 !td_pod_has_hook(object, "spec.initContainers", OWN_HOOK))
		retry(ready, "the sidecar's own container has no preStop hook (" OWN_HOOK
			     " wait): a node that shuts down would "
			     "not be noticed");
	else if (!td_pod_has_hook(object, "spec.containers", ready->hook))
		retry(ready,
		      "no container has a preStop hook that waits at http://localhost%s: fix the "
		      "pod template, then delete "
		      "this pod",
		      ready->hook);
	else if (td_check_hook_pod_name(object, text))
		retry(ready, "%s", text);
	else {
		advise_on_grace(ready, object);
		go_on(ready);
	}
}

/* Handles the dry run of a report. An admission policy may reject it with any status. A webhook
 * that does not support dry runs is no rejection, and only the error's text tells that case. */
static void on_rehearsed(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_readiness *ready = userdata;

	(void)object;
	ready->kube_call = NULL;
	if (err->code == TD_OK || err->http_status == 409 ||
	    strstr(err->text, "does not support dry run"))
		go_on(ready);
	else
		retry(ready,
		      "this pod's drain could not be reported (kubectl ticdc-drain check names a "
		      "missing right or CRD): %s",
		      err->text);
}

static void rehearse(struct td_readiness *ready)
{
	const struct td_context *o = ready->context;
	const struct td_kube_request request = {
		.verb = TD_KUBE_CREATE,
		.resource = &td_drainrequests,
		.query = td_kube_dry_run,
		.body = td_drainrequest_new_report(o->pod_name, o->pod_name, o->pod_uid)};

	ready->kube_call = td_kube_start(o->kube, &request, on_rehearsed, ready);
}

static void read_my_pod(struct td_readiness *ready, td_kube_done_fn done)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_GET, .resource = &td_pods, .name = ready->context->pod_name};

	ready->kube_call = td_kube_start(ready->context->kube, &request, done, ready);
}

/* ---- the local capture ---- */

static bool lacks_file(struct td_readiness *ready)
{
	struct td_error err;

	if (td_config_validate_files(ready->context->config, &err) == TD_OK)
		return false;
	retry(ready, "TiCDC cannot be asked (is the Secret there?): %s", err.text);
	return true;
}

static void on_down(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_readiness *ready = userdata;
	char text[TD_TEXT_MAX];

	/* After an error the object is NULL, and the general message is used. */
	(void)err;
	ready->kube_call = NULL;
	retry(ready, "%s",
	      td_check_ticdc_container(object, text) ? text
						     : "TiCDC has not started in this pod yet");
}

static void on_status(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	struct td_readiness *ready = userdata;
	const struct td_context *o = ready->context;
	const struct td_kube_object *mine = td_pod_find(o->pods, o->pod_name, o->pod_uid);

	ready->ticdc_call = NULL;
	if (err->code != TD_OK && mine && td_pod_of(mine)->is_down && !is_starting(ready)) {
		read_my_pod(ready, on_down);
		return;
	}
	if (err->code != TD_OK) {
		retry(ready, "no TiCDC in this pod (are ticdc.port and ticdc.tls right?): %s",
		      err->text);
		return;
	}
	(void)td_strlcpy_utf8(ready->capture, sizeof(ready->capture), answer->status.id);
	if (!ready->answered_ms)
		ready->answered_ms = td_loop_now_ms(ready->context->loop);
	go_on(ready);
}

static bool has_patience(const struct td_readiness *ready)
{
	return td_loop_now_ms(ready->context->loop) - ready->answered_ms < PATIENCE_MS;
}

static void on_captures(const struct td_capture *captures, size_t count, const struct td_error *err,
			void *userdata)
{
	struct td_readiness *ready = userdata;

	/* After an error the list is empty. */
	(void)err;
	ready->ticdc_call = NULL;
	if (td_capture_find(captures, count, ready->capture)) {
		go_on(ready);
	} else if (has_patience(ready)) {
		/* The capture may have a new ID by now. */
		ready->step = ANSWERS;
		retry(ready, "TiCDC has not joined its cluster yet");
	} else {
		tell(ready, "Warning", "NotRegistered",
		     "TiCDC runs in this pod, but has not joined the cluster for a minute: older "
		     "ones may have to leave "
		     "first");
		/* A process that has not joined cannot be asked about the cluster. */
		skip_remaining_checks(ready);
	}
}

/* ---- the TiCDC cluster ---- */

/* True if TiCDC has rejected the credentials, and then schedules a retry. Some families require a
 * user for a drain, and all require it for a move, so both requests are probed. */
static bool refuses_user(struct td_readiness *ready, const struct td_error *err)
{
	const struct td_config *config = ready->context->config;

	if (err->http_status != 401)
		return false;
	if (!config->ticdc_user[0] && !config->ticdc_user_file[0])
		retry(ready,
		      "TiCDC requires a user, and this sidecar has none "
		      "(ticdc.basicAuth.secretName, then a rollout): %s",
		      err->text);
	else
		retry(ready,
		      "TiCDC refuses the sidecar's user or password (ticdc.basicAuth.secretName, "
		      "or that Secret): %s",
		      err->text);
	return true;
}

static void on_family(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	struct td_readiness *ready = userdata;

	ready->ticdc_call = NULL;
	if (err->code == TD_OK)
		*ready->family = answer->family;
	if (refuses_user(ready, err))
		return;
	if (err->code != TD_OK && has_patience(ready))
		retry(ready, "TiCDC does not say whether it can be drained: %s", err->text);
	else
		go_on(ready);
}

static void on_moved(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	struct td_readiness *ready = userdata;

	(void)answer;
	ready->ticdc_call = NULL;
	if (!refuses_user(ready, err))
		go_on(ready);
}

static void on_changefeeds(const struct td_changefeed *changefeeds, size_t count,
			   const struct td_error *err, void *userdata)
{
	struct td_readiness *ready = userdata;
	struct td_loop *loop = ready->context->loop;
	bool is_over = td_replication_lag_wait_is_over(&ready->catch_up, changefeeds, count, err,
						       td_loop_now_ms(loop), td_loop_wall_ms(loop),
						       ready->missing);

	ready->ticdc_call = NULL;
	td_message_sanitize(ready->missing);
	if (!is_over) {
		tell_missing(ready, "Normal", "CatchingUp");
		td_timer_arm(ready->timer, count > FEW ? LOOK_MS : soon(ready, LOOK_MS));
		return;
	}
	if (ready->missing[0])
		tell(ready, "Warning", "NotCaughtUp", ready->missing);
	go_on(ready);
}

static void begin_to_wait(struct td_readiness *ready)
{
	const struct td_context *o = ready->context;
	int64_t now_ms = td_loop_now_ms(o->loop),
		began_wall_ms = td_loop_wall_ms(o->loop) - now_ms + ready->began_ms;
	int64_t left_wall_ms =
		td_drainrequest_previous_pod_deleted_wall_ms(o->drains, o->pod_name, o->pod_uid);

	ready->catch_up = (struct td_replication_lag){
		.left_wall_ms = left_wall_ms > began_wall_ms - PREDECESSOR_MS ? left_wall_ms
									      : began_wall_ms,
		.lag_ms = o->config->replication_lag_seconds * 1000,
		.until_ms = now_ms + o->config->replication_wait_seconds * 1000,
		.started_ms = ready->began_ms,
		.lap_ms = ready->began_ms,
		.last_lap_ms = INT64_MAX};
	ready->is_told = false;
}

static void step(void *userdata)
{
	struct td_readiness *ready = userdata;
	const struct td_context *o = ready->context;

	if (ready->step == READY)
		ready->step = DRAINABLE;
	if ((ready->step == ANSWERS || ready->step == DRAINABLE) && lacks_file(ready))
		return;
	switch (ready->step) {
	case SELECTED:
		check_selected(ready);
		break;
	case HOOK:
		read_my_pod(ready, on_pod);
		break;
	case RIGHTS:
		rehearse(ready);
		break;
	case ANSWERS:
		ready->ticdc_call = td_ticdc_get_status(o->ticdc, &o->process, on_status, ready);
		break;
	case REGISTERED:
		ready->ticdc_call =
			td_ticdc_get_captures(o->ticdc, &o->process, on_captures, ready);
		break;
	case DRAINABLE:
		ready->ticdc_call = td_ticdc_detect_family(o->ticdc, &o->process, on_family, ready);
		break;
	case MOVABLE:
		ready->ticdc_call = td_ticdc_post_move_table(
			o->ticdc, *ready->family, &o->process, "default/" NOBODY,
			(struct td_table){1, 0}, NOBODY, on_moved, ready);
		break;
	case CAUGHT_UP:
		if (!ready->catch_up.until_ms)
			begin_to_wait(ready);
		ready->ticdc_call = td_ticdc_list_normal_changefeeds(o->ticdc, &o->process,
								     on_changefeeds, ready);
		break;
	case READY:
		return;
	}
}

struct td_readiness *td_readiness_new(const struct td_context *context,
				      enum td_readiness_scope scope, bool *was_ready,
				      enum td_family *family)
{
	struct td_readiness *ready = td_alloc(sizeof(*ready));

	*ready = (struct td_readiness){.context = context,
				       .scope = scope,
				       .was_ready = was_ready,
				       .family = family,
				       .began_ms = td_loop_now_ms(context->loop),
				       .step = *was_ready ? READY : SELECTED,
				       .missing = "the API server has not answered yet"};
	(void)snprintf(ready->hook, sizeof(ready->hook), ":%lld/stop",
		       (long long)context->config->gate_port);
	ready->timer = td_timer_new(context->loop, step, ready);
	if (ready->step == READY)
		rest(ready);
	else
		td_timer_arm(ready->timer, 0);
	return ready;
}

struct td_readiness *td_readiness_free(struct td_readiness *ready)
{
	td_kube_cancel(ready->kube_call);
	td_ticdc_cancel(ready->ticdc_call);
	td_timer_free(ready->timer);
	free(ready);
	return NULL;
}

const char *td_readiness_not_ready_reason(const struct td_readiness *ready)
{
	return ready->is_again ? NULL : ready->missing;
}

bool td_readiness_ticdc_responds(const struct td_readiness *ready)
{
	return ready->step > ANSWERS;
}

const char *td_readiness_not_drainable_reason(const struct td_readiness *ready)
{
	return ready->is_again && !ready->missing[0] ? NULL : ready->missing;
}
