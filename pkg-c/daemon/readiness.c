/* See readiness.h. One step after the other; a step that fails is tried again every 2 s, and its
 * reason is told once as an event of my pod: `kubectl describe pod` is where people look when a
 * rollout stands still. */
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
#define AGAIN_MS 300000 /* half of what the alert waits */
#define AGAIN_RETRY_MS 30000
#define LOOK_MS                                                                                    \
	3000	/* at changefeeds: 10,000 of them are most of a second's work for a tenth of a     \
		   processor */
#define FEW 500 /* may be looked at more often while everything starts */
#define OWN_HOOK "ticdc-drain-sidecar"
/* A new-architecture process waits with its registration until all older ones have left: its pod
 * must not stop that rollout. Nor must a TiCDC that gives no clear answer. */
#define PATIENCE_MS 60000
#define START_MS                                                                                   \
	10000 /* so long things may be missing because everything starts at the same time */
#define START_RETRY_MS 300
#define NOBODY "ticdc-drain-probe"
#define PREDECESSOR_MS (60 * 60 * 1000) /* who left longer ago was not replaced by my pod */

enum step { SELECTED, HOOK, RIGHTS, ANSWERS, REGISTERED, DRAINABLE, MOVABLE, CAUGHT_UP, READY };

struct td_readiness {
	const struct td_context *context;
	char hook[32]; /* what the command of TiCDC's preStop hook must contain: ":8321/stop" */
	bool *was_ready;
	enum td_family *family;
	struct td_timer *timer;
	struct td_kube_call *kube_call;
	struct td_ticdc_call *ticdc_call;
	enum step step;
	int64_t began_ms;
	int64_t answered_ms; /* when TiCDC's process did so first */
	struct td_replication_lag catch_up;
	char capture[TD_ID_MAX];
	char missing[TD_TEXT_MAX];
	bool is_told;
	bool is_again;	    /* it was ready: what is missing now is told, and takes the pod out of
			       nothing */
	bool has_restarted; /* my container: then the pod was in service, and a backlog must not
			       take it out */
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

/* What is missing while everything starts may be there the next moment. */
static int64_t soon(const struct td_readiness *ready, int64_t usual_ms)
{
	return is_starting(ready) ? START_RETRY_MS : usual_ms;
}

/* Once, and not while everything starts. */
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

/* A password that has changed since must be known before the pod has to stop. */
static void rest(struct td_readiness *ready)
{
	ready->is_again = true;
	ready->is_told = false;
	ready->missing[0] = '\0';
	if (!ready->context->config->preflight)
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

/* ---- my pod, and what I may do ---- */

static void retry_listing(struct td_readiness *ready, const struct td_error *why)
{
	if (why->http_status ==
	    401) /* keys of the API server were replaced, or the Secret is another release's */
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
	if (o->config->preflight)
		ready->step = CAUGHT_UP; /* the last one: the release's own pod needs no TiCDC, and
					    there may be none yet */
	if (o->config->preflight || td_informer_get(o->pods, o->pod_name))
		go_on(ready);
	else
		retry(ready,
		      "podSelector %s does not select this pod: set it to labels that all TiCDC "
		      "pods have",
		      o->config->pod_selector);
}

/* It keeps no pod from being Ready: what can be drained in that time is. */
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

/* An admission policy may refuse what we make; its refusal has any status. Only a webhook that
 * cannot be asked in a dry run is none. */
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

/* ---- my capture ---- */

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

	(void)err; /* then it says nothing */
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

	(void)err; /* then there are none */
	ready->ticdc_call = NULL;
	if (td_capture_find(captures, count, ready->capture)) {
		go_on(ready);
	} else if (has_patience(ready)) {
		ready->step = ANSWERS; /* it may have got another id */
		retry(ready, "TiCDC has not joined its cluster yet");
	} else {
		tell(ready, "Warning", "NotRegistered",
		     "TiCDC runs in this pod, but has not joined the cluster for a minute: older "
		     "ones may have to leave "
		     "first");
		ready->step = CAUGHT_UP; /* it cannot be asked about the cluster */
		go_on(ready);
	}
}

/* ---- the cluster, through my capture ---- */

/* Some families want a user for their drain, all of them for a move: both are asked for, of what
 * cannot exist. */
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

struct td_readiness *td_readiness_new(const struct td_context *context, bool *was_ready,
				      enum td_family *family)
{
	struct td_readiness *ready = td_alloc(sizeof(*ready));

	*ready = (struct td_readiness){.context = context,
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
