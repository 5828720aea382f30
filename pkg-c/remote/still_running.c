/* Keeps a list of the terminating pods that still run although their drain is over. When a pod has
 * been on the list for too long, it gets the Event TiCDCStillRunning. The pod is first read from
 * the API server, because the cache may be stale. Then TiCDC is asked whether it runs: the kubelet
 * does not report that a container of a terminating pod has ended while another one runs. */
#include "remote/still_running.h"

#include "api/drainrequest.h"
#include "api/exit_timer.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "core/shared_timing.h"
#include "messages/message.h"
#include "view/view.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

/* The minimum time that a drained pod gets to stop before the Event TiCDCStillRunning is recorded.
 * Even a normal shutdown takes some seconds. */
#define PATIENCE_MIN_MS 5000
/* The pod is read this long before its exit timer, so that the Event comes first. */
#define TIMER_LEAD_MS 5000
static_assert(TD_PROBE_MS < TIMER_LEAD_MS, "a silent TiCDC gets its Event before the timer");
#define RETRY_MS 10000

struct lingering_pod {
	LIST_ENTRY(lingering_pod) link;
	struct td_still_running *watch;
	char name[TD_NAME_MAX], uid[TD_UID_MAX];
	int64_t since_ms;
	/* The time of the pod's exit timer, or 0 if it has none. */
	int64_t timer_ms;
	/* When to read the pod from the API server, or to give up its status. Else INT64_MAX. */
	int64_t due_ms;
	struct td_kube_call *call;
	struct td_reader status;
	/* These come from the pod that was read. */
	bool has_ticdc_ended;
	char other_containers[TD_TEXT_MAX];
};

enum ticdc_state { TICDC_RESPONDS, TICDC_PORT_CLOSED, TICDC_NOT_KNOWN };

struct td_still_running {
	const struct td_context *context;
	struct td_timer *timer;
	LIST_HEAD(lingering_pods, lingering_pod) pods;
};

/* True if the kubelet is waiting for a container of this deleted pod. */
static bool is_stopping(const struct td_pod *pod)
{
	return pod->deletion_deadline_wall_ms && !pod->is_terminal && !pod->is_node_lost;
}

/* True if the pod is still terminating although its own sidecar has finished the drain, and has let
 * TiCDC's preStop hook return. */
static bool lingers(const struct td_context *context, const struct td_kube_object *pod)
{
	const struct td_kube_object *report;

	if (!pod || !is_stopping(td_pod_of(pod)))
		return false;
	report = td_drainrequest_report_for_pod(context->drains, pod->name, pod->uid);
	if (!report || td_drainrequest_is_outdated(td_drainrequest_of(report), td_pod_of(pod)))
		return false;
	return td_drainrequest_of(report)->is_finished &&
	       td_drainrequest_of(report)->help == TD_HELP_NONE;
}

/* Appends the names of the list's containers that can keep the pod, apart from TiCDC's. */
static void append_other_containers(const json_t *pod, const char *list, const char *statuses,
				    char into[TD_TEXT_MAX])
{
	const json_t *ticdc = td_pod_find_ticdc_spec(pod);
	const json_t *container;
	size_t i;

	json_array_foreach (td_json_get_path(pod, list), i, container) {
		const char *name = td_json_get_string_or(container, "name", "");
		const json_t *status = td_json_find_by_name(td_json_get_path(pod, statuses), name);
		size_t len = strlen(into);

		if (container == ticdc || strcmp(name, TD_SIDECAR_NAME) == 0 ||
		    !td_json_get_path(status, "state.running"))
			continue;
		td_snprintf_utf8(into + len, TD_TEXT_MAX - len, "%s%s", len ? ", " : "",
				 td_message_argument(name, "CONTAINER"));
	}
}

#define EXEC_ADVICE                                                                                \
	"check TiCDC's start script: it must start TiCDC with exec, or forward SIGTERM to TiCDC"

static void describe_cause(enum ticdc_state ticdc, const char *others, char into[TD_MESSAGE_MAX])
{
	if (ticdc == TICDC_RESPONDS)
		td_snprintf_utf8(into, TD_MESSAGE_MAX,
				 "TiCDC has not ended on SIGTERM, and still responds. To prevent "
				 "this next time, " EXEC_ADVICE);
	else if (ticdc == TICDC_PORT_CLOSED && others[0])
		td_snprintf_utf8(into, TD_MESSAGE_MAX,
				 "TiCDC's port is closed. Either its shutdown hangs, or one of the "
				 "pod's other containers ignores SIGTERM: %s. Note that tail and "
				 "sleep ignore SIGTERM when they run as PID 1",
				 others);
	else if (ticdc == TICDC_PORT_CLOSED)
		td_snprintf_utf8(
			into, TD_MESSAGE_MAX,
			"TiCDC's port refuses connections, but its container has not ended. See "
			"TiCDC's log: its shutdown may hang, or its start script may keep running");
	else if (others[0])
		td_snprintf_utf8(
			into, TD_MESSAGE_MAX,
			"TiCDC's container or another container (%s) has not ended on SIGTERM. "
			"TiCDC could not be reached, so look in the pod's status for the container "
			"that still runs. To prevent this next time, make it end on SIGTERM",
			others);
	else
		td_snprintf_utf8(into, TD_MESSAGE_MAX,
				 "TiCDC's container has not ended on SIGTERM. TiCDC could not be "
				 "reached, so it may hang: see its log. Otherwise " EXEC_ADVICE);
}

static void record(const struct lingering_pod *entry, enum ticdc_state ticdc)
{
	const struct td_context *context = entry->watch->context;
	long long waited_s = (td_loop_now_ms(context->loop) - entry->since_ms) / 1000;
	char cause[TD_MESSAGE_MAX];
	char message[TD_MESSAGE_MAX];

	describe_cause(ticdc, entry->other_containers, cause);
	if (entry->timer_ms && entry->has_ticdc_ended)
		td_snprintf_utf8(message, sizeof(message),
				 "%s still runs %lld s after its drain. %s", entry->name, waited_s,
				 cause);
	else if (entry->timer_ms)
		td_snprintf_utf8(message, sizeof(message),
				 "%s still runs %lld s after its drain. %s. " TD_EXIT_TIMER_FORMAT
				 ". If the pod stays after that, see docs/drains.md#the-exit-timer",
				 entry->name, waited_s, cause, (long long)entry->timer_ms / 1000);
	else
		td_snprintf_utf8(
			message, sizeof(message),
			"%s still runs %lld s after its drain. Kubernetes kills it only when the "
			"grace period of its first deletion is over. %s. " TD_SAFE_ORDER
			". If a changefeed stalls, or you cannot wait, " TD_ABORT_TICDC,
			entry->name, waited_s, cause);
	td_log(TD_LOG_WARN, "still_running", "pod", entry->name, "message", message, NULL);
	td_event_warn_once(context,
			   &(struct td_object_reference){"v1", "Pod", entry->name, entry->uid},
			   "TiCDCStillRunning", message);
}

static void on_ticdc_status(const struct td_reading *reading, void *userdata)
{
	struct lingering_pod *entry = userdata;
	const struct td_error *err = &reading->err;

	entry->due_ms = INT64_MAX;
	/* An HTTP error does not show that TiCDC runs: it can come from the proxy of a mesh. */
	if (err->code == TD_OK)
		record(entry, TICDC_RESPONDS);
	else
		record(entry, err->sys_errno == ECONNREFUSED ? TICDC_PORT_CLOSED : TICDC_NOT_KNOWN);
}

static void ask_ticdc(struct lingering_pod *entry, struct td_pod *pod)
{
	const struct td_context *context = entry->watch->context;
	const struct td_kube_object object = {.name = entry->name, .value = pod};

	entry->status =
		(struct td_reader){.context = context, .done = on_ticdc_status, .userdata = entry};
	td_view_demand(&entry->status, &(struct td_demand){.part = TD_VIEW_STATUS, .pod = &object});
	entry->due_ms = td_loop_now_ms(context->loop) + TD_PROBE_MS;
	td_still_running_enqueue(entry->watch);
}

static void on_pod(json_t *object, const struct td_error *err, void *userdata)
{
	struct lingering_pod *entry = userdata;
	struct td_pod pod = {0};

	entry->call = NULL;
	if (err->code != TD_OK && err->http_status != 404) {
		entry->due_ms = td_loop_now_ms(entry->watch->context->loop) + RETRY_MS;
		td_still_running_enqueue(entry->watch);
		return;
	}
	if (!td_json_string_equals(object, "metadata.uid", entry->uid))
		return;
	td_pod_from_json(object, &pod);
	if (!is_stopping(&pod))
		return;
	append_other_containers(object, "spec.containers", "status.containerStatuses",
				entry->other_containers);
	append_other_containers(object, "spec.initContainers", "status.initContainerStatuses",
				entry->other_containers);
	entry->has_ticdc_ended = pod.is_down;
	if (pod.is_down)
		record(entry, TICDC_PORT_CLOSED);
	else if (pod.ip[0])
		ask_ticdc(entry, &pod);
	else
		record(entry, TICDC_NOT_KNOWN);
}

static void read_pod(struct lingering_pod *entry)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_GET, .resource = &td_pods, .name = entry->name};

	entry->call = td_kube_start(entry->watch->context->kube, &request, on_pod, entry);
}

static void take_due_step(struct lingering_pod *entry)
{
	entry->due_ms = INT64_MAX;
	if (!td_reader_waits(&entry->status)) {
		read_pod(entry);
		return;
	}
	td_reader_cancel(&entry->status);
	record(entry, TICDC_NOT_KNOWN);
}

/* True if the hook of a lingering pod has an exit timer, and was there for its release. */
static bool has_armed_timer(const struct td_context *context, const struct td_kube_object *pod)
{
	const struct td_kube_object *report =
		td_drainrequest_report_for_pod(context->drains, pod->name, pod->uid);

	return td_pod_of(pod)->has_exit_timer && !td_drainrequest_of(report)->is_hook_missing;
}

/* Returns how long a pod may run after its drain without an Event. */
static int64_t patience_ms(const struct td_pod *pod, int64_t timer_ms)
{
	if (timer_ms)
		return td_max_ms(timer_ms - TIMER_LEAD_MS, timer_ms / 2);
	return td_max_ms(pod->former_grace_ms, PATIENCE_MIN_MS);
}

static void add_if_new(struct td_still_running *watch, const struct td_kube_object *pod)
{
	struct lingering_pod *entry;

	LIST_FOREACH (entry, &watch->pods, link)
		if (strcmp(entry->uid, pod->uid) == 0)
			return;
	entry = td_alloc(sizeof(*entry));
	entry->watch = watch;
	(void)td_strlcpy_utf8(entry->name, sizeof(entry->name), pod->name);
	(void)td_strlcpy_utf8(entry->uid, sizeof(entry->uid), pod->uid);
	entry->since_ms = td_loop_now_ms(watch->context->loop);
	if (has_armed_timer(watch->context, pod))
		entry->timer_ms = td_exit_within_ms(td_pod_of(pod), watch->context->config);
	entry->due_ms = entry->since_ms + patience_ms(td_pod_of(pod), entry->timer_ms);
	LIST_INSERT_HEAD(&watch->pods, entry, link);
}

static void remove_entry(struct lingering_pod *entry)
{
	LIST_REMOVE(entry, link);
	td_kube_cancel(entry->call);
	td_reader_done(&entry->status);
	free(entry);
}

static void reconcile(void *userdata)
{
	struct td_still_running *watch = userdata;
	const struct td_context *context = watch->context;
	struct td_clock clock = td_loop_clock(context->loop);
	const struct td_kube_object *pod;

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++)
		if (lingers(context, pod))
			add_if_new(watch, pod);
	for (struct lingering_pod *entry = LIST_FIRST(&watch->pods), *next; entry; entry = next) {
		next = LIST_NEXT(entry, link);
		if (!lingers(context, td_pod_find(context->pods, entry->name, entry->uid)))
			remove_entry(entry);
		else if (td_clock_reached_or_wake(&clock, entry->due_ms))
			take_due_step(entry);
	}
	td_timer_arm_for(watch->timer, &clock);
}

struct td_still_running *td_still_running_new(const struct td_context *context)
{
	struct td_still_running *watch = td_alloc(sizeof(*watch));

	watch->context = context;
	watch->timer = td_timer_new(context->loop, reconcile, watch);
	return watch;
}

void td_still_running_enqueue(struct td_still_running *watch)
{
	td_timer_arm(watch->timer, 0);
}
