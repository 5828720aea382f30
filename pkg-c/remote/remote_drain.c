/* Lets a sidecar or the controller drain another pod, whose own sidecar has failed. Each pod that
 * is terminating or has an unfinished DrainRequest gets an entry in one of these states:
 *
 *	WATCHING  looks for signs that the pod's sidecar has failed
 *	HELPING   drains the pod, after a GET has confirmed the failure
 *	STOPPING  gives up the drain, and then returns to WATCHING
 *	CLOSING   writes the final status if needed, once all of the pod's containers have ended
 *	CLOSED    has nothing left to do
 *
 * The drain is given up if, for example, the pod's DrainRequest, IP or TiCDC process changes. */
#include "remote/remote_drain.h"

#include "api/pod_endpoint.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "core/core.h"
#include "core/facts.h"
#include "core/polling.h"
#include "core/status.h"
#include "remote/help_policy.h"
#include "remote/live_read.h"
#include "drain/target.h"
#include "kube/reflector.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

/* When a pod's sidecar fails, the other sidecars and the controller can all take over the drain.
 * They try one after the other, this far apart, in the order of their pod names. */
#define RANK_DELAY_MS 10000
/* How long a pod IP from the API server is trusted. Later, a new pod may have that IP. */
#define IP_TRUSTED_MS 10000
/* If a drain has failed, and the failure cannot be written to the DrainRequest within this time,
 * the failure is forgotten and the drain starts over. */
#define UNWRITTEN_FAILURE_MS 10000
/* The pause before an interrupted drain starts again. A drain is interrupted if, for example, the
 * pod's IP changes or TiCDC restarts. */
#define RESTART_MS 1000
/* The pause before a failed GET of a pod or its DrainRequest is retried. */
#define RETRY_MS 3000
/* The pause before a pod is checked again, when the last check found no need to take over its
 * drain. */
#define BACKOFF_MS 10000
/* How long to keep trying to write the final status for a pod that has stopped. */
#define CLOSING_MS 300000

enum state { WATCHING, HELPING, STOPPING, CLOSING, CLOSED };

/* A sign that a pod's sidecar has failed. The drain is taken over only if the sign lasts for a
 * while. A new resourceVersion of the DrainRequest restarts that wait, because it shows that the
 * status is still being written. */
struct suspicion {
	enum td_help_cause cause;
	/* The hash of the DrainRequest's name, or 0 if there is no DrainRequest. */
	uint64_t object;
	char version[TD_REFLECTOR_VERSION_MAX];
};

/* The state of a drain that was taken over from another pod's sidecar. */
struct help {
	struct td_target *target;
	struct td_context context;
	struct td_ticdc_endpoint ticdc;
	struct td_pod_endpoint ticdc_storage;
	char ip[sizeof(((struct td_pod *)0)->ip)];
	char object[TD_NAME_MAX], object_uid[TD_UID_MAX];
	/* The capture ID of the TiCDC that is being drained, or "" while it is not known. */
	char capture[TD_ID_MAX];
	/* Until this time, the first capture that responds at `ip` counts as the pod's. */
	int64_t ip_trusted_until_ms;
	bool is_failure_written;
};

struct entry {
	LIST_ENTRY(entry) link;
	struct td_remote_drain *remote;
	char name[TD_NAME_MAX], uid[TD_UID_MAX];
	/* The pod as it was last seen. */
	struct td_pod pod;
	enum state state;

	/* Why the pod's sidecar seems to have failed. `cached` is the reason according to the
	 * informer caches. `live` is the reason according to the last GET from the API server. */
	struct suspicion cached, live;
	/* When the pod's sidecar began to look broken. In the state CLOSING, this is instead the
	 * time at which the pod was seen to have stopped. */
	int64_t since_ms;
	int64_t next_read_ms;
	struct td_live_read *read;
	struct td_sidecar_probe *probe;

	struct help help;
	struct td_termination termination;
	/* The capture ID of a TiCDC process that was replaced during a drain. The DrainRequest may
	 * still show this stale ID, and the next drain must ignore it. */
	char ended_capture[TD_ID_MAX];
	/* A direct read from the API server has found the pod gone, although the cache may still
	 * have it. */
	bool is_gone;
	/* True if the result of this terminating pod's drain must be recorded in a DrainRequest.
	 * False if the pod has no sidecar or no IP, or if its TiCDC was already down. */
	bool needs_report;
	bool has_report;
	/* True if the pod's own sidecar has taken the drain back from this process. */
	bool has_taken_back;
	/* When the pod was first seen terminating, or 0. */
	int64_t terminating_ms;
};

struct td_remote_drain {
	const struct td_context *context;
	struct td_remote_drain_options options;
	struct td_timer *timer;
	/* clock.wake_ms is the earliest time that any entry waits for. */
	struct td_clock clock;
	LIST_HEAD(entries, entry) entries;
};

static int64_t now(const struct entry *entry)
{
	return td_loop_now_ms(entry->remote->context->loop);
}

static void on_changed(void *userdata)
{
	td_remote_drain_enqueue(userdata);
}

/* True if due_ms has come. Otherwise the next reconcile is scheduled for that time. */
static bool elapsed_or_requeue(const struct entry *entry, int64_t due_ms)
{
	return td_clock_reached_or_wake(&entry->remote->clock, due_ms);
}

/* ---- whether and when to take over another pod's drain ---- */

static bool can_help(const struct td_remote_drain *remote)
{
	const struct td_context *context = remote->context;
	const struct td_kube_object *self =
		td_pod_find(context->pods, context->pod_name, context->pod_uid);

	if (!remote->options.needs_ready_pod)
		return true;
	return self && td_help_is_available(td_pod_of(self));
}

/* Returns how long to wait before taking over another pod's drain. Each sidecar waits a different
 * time, according to its pod's name, so that they do not all start at once. */
static int64_t rank_delay_ms(const struct td_remote_drain *remote)
{
	unsigned rank = td_pod_rank(remote->context->pods, remote->context->pod_name);

	if (rank > remote->options.rank_max)
		rank = remote->options.rank_max;
	return (int64_t)rank * RANK_DELAY_MS;
}

/* ---- detecting a failed sidecar in the informer caches ---- */

/* Returns the pod's DrainRequest from the cache, or NULL. For a terminating pod, this is the
 * DrainRequest that ticdc-drain creates to report the drain. For a running pod, it is an unfinished
 * DrainRequest that asks for a drain. */
static const struct td_kube_object *cached_object(const struct entry *entry)
{
	const struct td_informer *drains = entry->remote->context->drains;
	const struct td_kube_object *other;

	if (entry->pod.deletion_deadline_wall_ms)
		return td_drainrequest_report_for_pod(drains, entry->name, entry->uid);
	return td_drainrequest_active_for_pod(drains, entry->name, entry->uid, "", &other);
}

/* Copies the name of the pod's DrainRequest to `into`, or "" if there is none. */
static void object_name(const struct entry *entry, char into[TD_NAME_MAX])
{
	const struct td_kube_object *object = cached_object(entry);

	if (entry->pod.deletion_deadline_wall_ms)
		/* The name is derived from the pod, so it is known even before the DrainRequest
		 * exists. */
		td_drainrequest_report_name(entry->name, entry->uid, into);
	else
		(void)td_strlcpy_utf8(into, TD_NAME_MAX, object ? object->name : "");
}

static const struct td_kube_object *cached_helper(const struct td_informer *pods,
						  const struct td_kube_object *object)
{
	const struct td_kube_object *pod;

	if (!object || td_drainrequest_of(object)->help != TD_HELP_GIVEN)
		return NULL;
	for (size_t i = 0; (pod = td_informer_at(pods, i)); i++)
		if (td_drainrequest_is_helped_by(td_drainrequest_of(object), pod->name))
			return pod;
	return NULL;
}

static struct suspicion suspect(const struct entry *entry, const struct td_pod *pod,
				const struct td_kube_object *object,
				const struct td_kube_object *helper)
{
	const struct td_help_input input = {.pod = pod,
					    .object = object ? td_drainrequest_of(object) : NULL,
					    .self = entry->remote->context->config->pod_name,
					    .helper = helper ? td_pod_of(helper) : NULL,
					    .port = td_sidecar_probe_port(entry->probe),
					    .has_taken_back = entry->has_taken_back};
	struct suspicion suspicion = {.cause = td_help_cause(&input)};

	/* The closed report of an earlier process counts as no report. So the wait goes on when
	 * request_gc.c deletes it. */
	if (!object ||
	    (input.object->is_finished && td_drainrequest_is_outdated(input.object, pod)))
		return suspicion;
	suspicion.object = td_hash_string(object->name);
	if (td_help_patience_ms(suspicion.cause) > 0)
		(void)td_strlcpy_utf8(suspicion.version, sizeof(suspicion.version),
				      object->version);
	return suspicion;
}

static bool is_same_suspicion(const struct suspicion *a, const struct suspicion *b)
{
	/* A crash-looping sidecar alternates between symptoms, such as "container down" and "port
	 * closed". Treat them as the same problem. Otherwise no problem would last long enough for
	 * the drain to be taken over. */
	bool is_still_absent =
		td_help_patience_ms(a->cause) > 0 && td_help_patience_ms(b->cause) > 0;

	if (a->cause != b->cause && !is_still_absent)
		return false;
	return a->object == b->object && strcmp(a->version, b->version) == 0;
}

/* Starts to probe the port of a terminating pod's sidecar, to notice if that sidecar dies. */
static void start_probe_if_due(struct entry *entry)
{
	const struct td_context *context = entry->remote->context;
	const struct td_pod *pod = &entry->pod;

	if (entry->probe || !pod->deletion_deadline_wall_ms || !pod->ip[0] ||
	    pod->sidecar != TD_SIDECAR_RUNS)
		return;
	if (!entry->terminating_ms)
		entry->terminating_ms = now(entry);
	if (!can_help(entry->remote))
		return;
	/* All other sidecars run this code for the same pod. Each waits 10 s longer than the
	 * previous sidecar, so a pod that stops quickly is probed by only a few. */
	if (elapsed_or_requeue(entry, entry->terminating_ms + rank_delay_ms(entry->remote)))
		entry->probe = td_sidecar_probe_new(context, pod, on_changed, entry->remote);
}

static void observe_caches(struct entry *entry)
{
	const struct td_pod *pod = &entry->pod;
	const struct td_kube_object *object = cached_object(entry);
	struct suspicion suspicion =
		suspect(entry, pod, object, cached_helper(entry->remote->context->pods, object));

	if (!is_same_suspicion(&suspicion, &entry->cached)) {
		entry->cached = suspicion;
		entry->since_ms = now(entry);
		entry->next_read_ms = 0;
	}
	if (!pod->deletion_deadline_wall_ms)
		return;
	td_termination_start_limit(&entry->termination, entry->remote->context->config, now(entry));
	if (pod->ip[0] && pod->sidecar != TD_SIDECAR_NONE && !pod->is_down)
		entry->needs_report = true;
	if (object && td_drainrequest_of(object)->has_status &&
	    !td_drainrequest_is_outdated(td_drainrequest_of(object), pod))
		entry->has_report = true;
}

/* ---- starting to drain another pod ---- */

/* Reads from the DrainRequest what is needed to resume a drain: the capture ID and the initial
 * amount of work. With the stored ID, the capture can be drained even if TiCDC hangs and cannot
 * report its ID. */
static struct td_core_snapshot recall(const struct entry *entry,
				      const struct td_kube_object *object)
{
	const struct td_drainrequest *drain = object ? td_drainrequest_of(object) : NULL;
	struct td_core_snapshot memory = {0};

	if (!drain || td_drainrequest_is_outdated(drain, &entry->pod) ||
	    strcmp(drain->process, entry->ended_capture) == 0)
		return memory;
	memcpy(memory.capture, drain->process, sizeof(memory.capture));
	/* A drain that the guard withholds has numbers, too, and must not count as begun. */
	memory.is_marked =
		(drain->is_moving || drain->is_drained) && td_work_counts_nonzero(&drain->initial);
	memory.initial = drain->initial;
	return memory;
}

/* Sets up the drain of a pod whose own sidecar has failed. If the DrainRequest `object` is not
 * NULL, the drain resumes from its status. */
static void create_target(struct entry *entry, const struct td_kube_object *object)
{
	struct help *help = &entry->help;
	const struct td_core_snapshot memory = recall(entry, object);

	help->context = *entry->remote->context;
	help->context.pod_name = entry->name;
	help->context.pod_uid = entry->uid;
	help->context.process = help->ticdc;
	help->context.is_remote = true;
	help->target = td_target_new(&help->context, &memory, on_changed, entry->remote);
	memcpy(help->capture, memory.capture, sizeof(help->capture));
	if (object)
		td_target_take_over(help->target, object);
}

static void begin_help(struct entry *entry, const struct td_live_objects *live)
{
	struct help *help = &entry->help;

	entry->state = HELPING;
	help->ip_trusted_until_ms = now(entry) + IP_TRUSTED_MS;
	memcpy(help->ip, td_pod_of(live->pod)->ip, sizeof(help->ip));
	object_name(entry, help->object);
	(void)td_strlcpy_utf8(help->object_uid, sizeof(help->object_uid),
			      live->request ? live->request->uid : "");
	help->ticdc =
		td_remote_endpoint(entry->remote->context->config, live->pod, &help->ticdc_storage);
	create_target(entry, live->request);
	td_log(TD_LOG_INFO, "stands_in", "pod", entry->name, "ticdc", help->ticdc.connect_to,
	       "cause", td_help_cause_name(entry->live.cause), NULL);
}

/* True if the informer caches agree with a fresh read from the API server. Both must show the same
 * pod IP and the same DrainRequest. */
static bool matches_caches(const struct entry *entry, const struct td_live_objects *live)
{
	const struct td_kube_object *object = cached_object(entry);
	const struct td_drainrequest *drain =
		live->request ? td_drainrequest_of(live->request) : NULL;

	if (drain && drain->taken_by[0] && !drain->report_of[0] &&
	    strcmp(drain->taken_by, entry->uid) != 0)
		/* The DrainRequest belongs to an earlier pod of the same name. */
		return false;
	if (strcmp(td_pod_of(live->pod)->ip, entry->pod.ip) != 0)
		return false;
	if (entry->pod.deletion_deadline_wall_ms)
		return !drain || drain->report_of[0];
	return !td_pod_is_terminating(live->pod) && object && live->request &&
	       strcmp(object->uid, live->request->uid) == 0;
}

/* True if `live`, the objects just fetched from the API server, confirm that the pod's sidecar has
 * failed. Stores the problem in entry->live.
 *
 * A definite problem, such as a missing sidecar, counts at once. A closed port or a similar problem
 * may be temporary. It must have been seen before, in the caches or in the last fetch. */
static bool confirm(struct entry *entry, const struct td_live_objects *live)
{
	struct suspicion suspicion =
		suspect(entry, td_pod_of(live->pod), live->request, live->helper);
	bool has_lasted = is_same_suspicion(&suspicion, &entry->cached) ||
			  is_same_suspicion(&suspicion, &entry->live);

	entry->live = suspicion;
	return suspicion.cause != TD_HELP_CAUSE_NONE &&
	       (has_lasted || td_help_patience_ms(suspicion.cause) == 0);
}

static void on_live_read(const struct td_live_objects *live, void *userdata)
{
	struct entry *entry = userdata;

	entry->read = NULL;
	entry->next_read_ms = now(entry) + (live ? BACKOFF_MS : RETRY_MS);
	td_remote_drain_enqueue(entry->remote);
	if (!live)
		return;
	entry->is_gone = !live->pod || strcmp(live->pod->uid, entry->uid) != 0 ||
			 td_pod_of(live->pod)->is_terminal;
	if (!entry->is_gone && matches_caches(entry, live) && confirm(entry, live))
		begin_help(entry, live);
}

static void watch(struct entry *entry)
{
	const struct td_context *context = entry->remote->context;
	enum td_help_cause cause = entry->cached.cause;
	int64_t due_ms = entry->since_ms + td_help_patience_ms(cause);
	char name[TD_NAME_MAX];

	if (cause == TD_HELP_CAUSE_NONE || entry->read || !can_help(entry->remote))
		return;
	if (cause != TD_HELP_CAUSE_RESUME)
		due_ms += rank_delay_ms(entry->remote);
	if (!elapsed_or_requeue(entry, due_ms) || !elapsed_or_requeue(entry, entry->next_read_ms))
		return;
	object_name(entry, name);
	entry->read = td_live_read_start(context, entry->name, name, on_live_read, entry);
}

/* ---- draining another pod ---- */

static void free_target(struct entry *entry)
{
	td_target_free(entry->help.target);
	entry->help = (struct help){0};
}

/* Stops draining the entry's pod, and logs why. The drain may be taken over again after pause_ms,
 * or sooner if the pod's sidecar shows a new problem. */
static void stop_help(struct entry *entry, const char *why, int64_t pause_ms)
{
	entry->state = STOPPING;
	entry->next_read_ms = now(entry) + pause_ms;
	td_log(TD_LOG_INFO, "steps_back", "pod", entry->name, "cause", why, NULL);
}

static bool has_failed(const struct td_core *core)
{
	const struct td_core_status drain = td_core_status(core);

	return drain.state == TD_STATE_UNRESPONSIVE || drain.state == TD_STATE_TIMED_OUT;
}

static bool has_result(const struct td_core *core)
{
	enum td_core_state state = td_core_status(core).state;

	return state == TD_STATE_DRAINED || td_state_is_terminal(state);
}

/* True if the drain failed a while ago, and the failure has still not been written to the
 * DrainRequest. It must not be written now: this process may have been cut off from the network
 * while TiCDC finished the drain. */
static bool has_old_failure(const struct entry *entry)
{
	const struct td_core *core = td_target_core(entry->help.target);

	return has_failed(core) && !entry->help.is_failure_written &&
	       td_core_time_in_state_ms(core, now(entry)) > UNWRITTEN_FAILURE_MS;
}

/* True if the pod still has the same DrainRequest as when its drain was taken over. */
static bool has_same_object(const struct entry *entry)
{
	const struct td_kube_object *object = cached_object(entry);
	char name[TD_NAME_MAX];

	object_name(entry, name);
	if (strcmp(name, entry->help.object) != 0)
		return false;
	return entry->pod.deletion_deadline_wall_ms ||
	       (object && strcmp(object->uid, entry->help.object_uid) == 0);
}

/* True if the TiCDC at the pod's IP is still the process that is to be drained, judging by its
 * capture ID. The check is needed because a new pod can reuse the IP of a deleted pod. */
static bool pin_process(struct entry *entry)
{
	struct help *help = &entry->help;
	const struct td_core *core = td_target_core(help->target);
	const char *capture = td_core_status(core).capture->id;

	/* A request that fails may mean that the pod has gone, and its IP is free. */
	if (td_core_is_failing(core, TD_REQUEST_STATUS))
		help->ip_trusted_until_ms = INT64_MIN;
	if (strcmp(capture, help->capture) == 0)
		return true;
	if (help->capture[0]) {
		memcpy(entry->ended_capture, help->capture, sizeof(entry->ended_capture));
		return false;
	}
	/* This is the first capture ID seen at the pod's IP. Trust it only if that IP was recently
	 * read from the API server. An older IP may belong to a new pod by now. */
	memcpy(help->capture, capture, sizeof(help->capture));
	return now(entry) < help->ip_trusted_until_ms;
}

/* Returns why the drain of the entry's pod must stop, or NULL if it may go on. */
static const char *find_change(struct entry *entry)
{
	if (!can_help(entry->remote))
		return "helper_unavailable";
	if (!has_same_object(entry))
		return "other_request";
	if (strcmp(entry->pod.ip, entry->help.ip) != 0)
		return "other_address";
	if (has_old_failure(entry))
		return "old_failure";
	return pin_process(entry) ? NULL : "other_process";
}

static void serve(struct entry *entry, const struct td_kube_object *pod)
{
	struct td_target *target = entry->help.target;
	const struct td_core *core = td_target_core(target);
	const char *change = find_change(entry);
	enum td_finality finality = TD_IN_PROGRESS;

	if (change) {
		stop_help(entry, change, RESTART_MS);
		return;
	}
	td_termination_update(&entry->termination, pod, INT64_MAX, INT64_MAX,
			      entry->remote->context->config, now(entry));
	td_target_reconcile(target, &entry->termination, false);
	if (entry->termination.is_terminating && has_result(core))
		finality = TD_PROVISIONAL;
	td_target_sync_status(target, finality);
	if (has_failed(core) && td_target_flush_state(target) == TD_FLUSH_DONE)
		entry->help.is_failure_written = true;
	if (!td_target_must_step_back(target))
		return;
	if (td_target_is_written_by_sidecar(target)) {
		entry->has_taken_back = true;
		td_sidecar_probe_note_alive(entry->probe);
	}
	stop_help(entry, "other_writer", BACKOFF_MS);
}

static void finish_stopping(struct entry *entry)
{
	td_target_stop(entry->help.target);
	if (td_target_flush_state(entry->help.target) == TD_FLUSH_PENDING)
		return;
	free_target(entry);
	entry->state = WATCHING;
}

/* ---- the end of the pod ---- */

static void begin_closing(struct entry *entry)
{
	if (entry->state != HELPING || !entry->termination.is_terminating)
		free_target(entry);
	entry->read = td_live_read_cancel(entry->read);
	entry->probe = td_sidecar_probe_free(entry->probe);
	entry->since_ms = now(entry);
	entry->state = CLOSING;
}

/* Prepares to write the final status to a stopped pod's DrainRequest. Returns false if no write is
 * needed, or not yet: each sidecar waits a different time, to avoid duplicate writes. */
static bool prepare_final_status(struct entry *entry)
{
	const struct td_kube_object *report = cached_object(entry);
	bool has_helper = report && td_drainrequest_of(report)->help == TD_HELP_GIVEN;
	bool is_lost = entry->pod.is_node_lost && !has_helper;
	/* After a forced deletion, the pod's sidecar keeps running for a moment. Give it time to
	 * write the final status itself, unless its node is lost. */
	int64_t patience_ms = is_lost ? 0 : td_help_patience_ms(TD_HELP_CAUSE_NO_STATUS);

	/* Replace an existing status only to record that the pod's node was lost. That cannot be
	 * left to request_gc.c, whose final status does not name the node. */
	if (!entry->needs_report || (entry->has_report && !is_lost) || !can_help(entry->remote)) {
		entry->state = CLOSED;
		return false;
	}
	if (!elapsed_or_requeue(entry,
				entry->since_ms + patience_ms + rank_delay_ms(entry->remote)))
		return false;
	create_target(entry, is_lost ? report : NULL);
	return true;
}

static void close_report(struct entry *entry)
{
	if (!entry->help.target && !prepare_final_status(entry))
		return;
	td_target_close(entry->help.target, &entry->pod);
	if (td_target_flush_state(entry->help.target) != TD_FLUSH_DONE &&
	    !elapsed_or_requeue(entry, entry->since_ms + CLOSING_MS))
		return;
	free_target(entry);
	entry->state = CLOSED;
}

/* ---- reconciling the list of pods ---- */

static void add_if_new(struct td_remote_drain *remote, const struct td_kube_object *pod)
{
	struct entry *entry;

	if (td_pod_of(pod)->is_meant_to_end || strcmp(pod->uid, remote->context->pod_uid) == 0)
		return;
	LIST_FOREACH (entry, &remote->entries, link)
		if (strcmp(entry->uid, pod->uid) == 0)
			return;
	entry = td_alloc(sizeof(*entry));
	entry->remote = remote;
	(void)td_strlcpy_utf8(entry->name, sizeof(entry->name), pod->name);
	(void)td_strlcpy_utf8(entry->uid, sizeof(entry->uid), pod->uid);
	LIST_INSERT_HEAD(&remote->entries, entry, link);
}

static void add_entries(struct td_remote_drain *remote)
{
	const struct td_context *context = remote->context;
	const struct td_kube_object *pod, *object;

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++)
		if (td_pod_is_terminating(pod))
			add_if_new(remote, pod);
	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);

		pod = drain->is_finished || drain->report_of[0]
			      ? NULL
			      : td_informer_get(context->pods, drain->pod);
		if (pod)
			add_if_new(remote, pod);
	}
}

static void remove_entry(struct entry *entry)
{
	LIST_REMOVE(entry, link);
	free_target(entry);
	td_live_read_cancel(entry->read);
	td_sidecar_probe_free(entry->probe);
	free(entry);
}

/* Advances the state machine of one pod. Returns false if its entry can be removed. */
static bool reconcile_entry(struct entry *entry)
{
	const struct td_kube_object *pod =
		td_pod_find(entry->remote->context->pods, entry->name, entry->uid);

	if (pod)
		entry->pod = *td_pod_of(pod);
	if (entry->state < CLOSING && (!pod || entry->pod.is_terminal || entry->is_gone))
		begin_closing(entry);
	if (entry->state < CLOSING) {
		start_probe_if_due(entry);
		observe_caches(entry);
	}
	if (entry->state == HELPING)
		serve(entry, pod);
	if (entry->state == STOPPING)
		finish_stopping(entry);
	if (entry->state == WATCHING)
		watch(entry);
	if (entry->state == CLOSING)
		close_report(entry);
	if (entry->state != WATCHING && entry->state != CLOSED)
		return true;
	return pod && (td_pod_is_terminating(pod) || cached_object(entry));
}

static void reconcile(void *userdata)
{
	struct td_remote_drain *remote = userdata;

	remote->clock = td_loop_clock(remote->context->loop);
	add_entries(remote);
	for (struct entry *entry = LIST_FIRST(&remote->entries), *next; entry; entry = next) {
		next = LIST_NEXT(entry, link);
		if (!reconcile_entry(entry))
			remove_entry(entry);
	}
	td_timer_arm_for(remote->timer, &remote->clock);
}

struct td_remote_drain *td_remote_drain_new(const struct td_context *context,
					    const struct td_remote_drain_options *options)
{
	struct td_remote_drain *remote = td_alloc(sizeof(*remote));

	remote->context = context;
	remote->options = *options;
	remote->timer = td_timer_new(context->loop, reconcile, remote);
	return remote;
}

void td_remote_drain_enqueue(struct td_remote_drain *remote)
{
	td_timer_arm(remote->timer, 0);
}
