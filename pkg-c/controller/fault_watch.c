/* Implements fault_watch.h. Each pod has a timer of its own, so the polls cost no reconcile. */
#include "controller/fault_watch.h"

#include "api/drainrequest.h"
#include "api/pod_endpoint.h"
#include "base/memory.h"
#include "base/text.h"
#include "controller/objects/pod_info.h"
#include "daemon/endpoints.h"
#include "messages/drain_types.h"
#include "messages/message.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define PERIOD_MS 20000
/* The end of a fault lets a rollout go on, so it is looked for more often. */
#define FAULT_PERIOD_MS 5000
#define TIMEOUT_MS 2000
#define BODY_MAX 8192

struct watched_sidecar {
	LIST_ENTRY(watched_sidecar) link;
	struct td_queue *queue;
	char pod[TD_NAME_MAX];
	char uid[TD_UID_MAX];
	/* The pod's ready_changed_wall_ms when the watch last saw it. */
	int64_t ready_changed_wall_ms;
	struct td_timer *timer;
	struct td_http_call *call;
	char fault[TD_MESSAGE_MAX];
};

struct td_fault_watch {
	struct td_queue *queue;
	LIST_HEAD(sidecars, watched_sidecar) sidecars;
};

static const struct td_kube_object *find_pod(const struct watched_sidecar *sidecar)
{
	return td_pod_find(sidecar->queue->context->pods, sidecar->pod, sidecar->uid);
}

static bool can_be_asked(const struct td_kube_object *object)
{
	const struct td_pod *pod = object ? td_pod_of(object) : NULL;

	return pod && pod->ready && pod->sidecar == TD_SIDECAR_RUNS && pod->ip[0] &&
	       !td_pod_is_terminating(object);
}

static void store_fault(struct watched_sidecar *sidecar, const char *body)
{
	size_t prefix_len = strlen(TD_READY_WITH_FAULT);
	char fault[TD_MESSAGE_MAX] = "";

	if (strncmp(body, TD_READY_WITH_FAULT, prefix_len) == 0)
		(void)td_strlcpy_utf8(fault, sizeof(fault), body + prefix_len);
	td_message_sanitize(fault);
	if (strcmp(fault, sidecar->fault) == 0)
		return;
	memcpy(sidecar->fault, fault, sizeof(fault));
	td_queue_add(sidecar->queue);
}

static void on_response(const struct td_http_response *response, const struct td_error *err,
			void *userdata)
{
	struct watched_sidecar *sidecar = userdata;

	sidecar->call = NULL;
	if (err->code == TD_OK && response->status == 200)
		store_fault(sidecar, response->body);
	td_timer_arm(sidecar->timer, sidecar->fault[0] ? FAULT_PERIOD_MS : PERIOD_MS);
}

static void ask(void *userdata)
{
	struct watched_sidecar *sidecar = userdata;
	const struct td_context *context = sidecar->queue->context;
	const struct td_kube_object *pod = find_pod(sidecar);
	char address[TD_ADDRESS_MAX];
	char url[TD_ADDRESS_MAX + sizeof("http:///readyz")];
	const struct td_http_request request = {.method = "GET",
						.url = url,
						.closes_connection = true,
						.connect_timeout_ms = TIMEOUT_MS,
						.total_timeout_ms = TIMEOUT_MS,
						.idle_timeout_ms = TIMEOUT_MS,
						.body_max = BODY_MAX};

	if (!can_be_asked(pod)) {
		td_timer_arm(sidecar->timer, PERIOD_MS);
		return;
	}
	td_sidecar_address(context->config, td_pod_of(pod), address);
	td_snprintf_utf8(url, sizeof(url), "http://%s/readyz", address);
	sidecar->call = td_http_start(context->http, &request, NULL, on_response, sidecar);
}

static struct watched_sidecar *find_sidecar(const struct td_fault_watch *watch, const char *pod_uid)
{
	struct watched_sidecar *sidecar;

	LIST_FOREACH (sidecar, &watch->sidecars, link)
		if (strcmp(sidecar->uid, pod_uid) == 0)
			return sidecar;
	return NULL;
}

static void add_sidecar(struct td_fault_watch *watch, const struct td_kube_object *pod)
{
	struct watched_sidecar *sidecar = td_alloc(sizeof(*sidecar));

	sidecar->queue = watch->queue;
	(void)td_strlcpy_utf8(sidecar->pod, sizeof(sidecar->pod), pod->name);
	(void)td_strlcpy_utf8(sidecar->uid, sizeof(sidecar->uid), pod->uid);
	sidecar->ready_changed_wall_ms = td_pod_info_of(pod)->ready_changed_wall_ms;
	sidecar->timer = td_timer_new(watch->queue->context->loop, ask, sidecar);
	td_timer_arm(sidecar->timer, 0);
	LIST_INSERT_HEAD(&watch->sidecars, sidecar, link);
}

static void remove_sidecar(struct watched_sidecar *sidecar)
{
	LIST_REMOVE(sidecar, link);
	if (sidecar->call)
		td_http_cancel(sidecar->call);
	td_timer_free(sidecar->timer);
	free(sidecar);
}

/* True if the result still describes the pod's sidecar. A sidecar that restarts repeats its
 * checks. */
static bool is_current(const struct watched_sidecar *sidecar)
{
	const struct td_kube_object *pod = find_pod(sidecar);

	return can_be_asked(pod) &&
	       td_pod_info_of(pod)->ready_changed_wall_ms == sidecar->ready_changed_wall_ms;
}

void td_fault_watch_follow_pods(struct td_fault_watch *watch)
{
	const struct td_kube_object *pod;

	for (struct watched_sidecar *sidecar = LIST_FIRST(&watch->sidecars), *next; sidecar;
	     sidecar = next) {
		next = LIST_NEXT(sidecar, link);
		if (!is_current(sidecar))
			remove_sidecar(sidecar);
	}
	for (size_t i = 0; (pod = td_informer_at(watch->queue->context->pods, i)); i++)
		if (can_be_asked(pod) && !find_sidecar(watch, pod->uid))
			add_sidecar(watch, pod);
}

const char *td_fault_watch_find(const struct td_fault_watch *watch, const char *pod_uid)
{
	const struct watched_sidecar *sidecar = find_sidecar(watch, pod_uid);

	return sidecar && sidecar->fault[0] ? sidecar->fault : NULL;
}

struct td_fault_watch *td_fault_watch_new(struct td_queue *queue)
{
	struct td_fault_watch *watch = td_alloc(sizeof(*watch));

	watch->queue = queue;
	return watch;
}
