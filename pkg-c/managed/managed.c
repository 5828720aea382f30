/* Drains a capture of a TiCDC that has no working drain API, by requesting each move.
 *
 * A Lease lets only one pod drain at a time. A timer advances the drain through three steps:
 *  1. Acquire the Lease, and record the capture in it as Draining.
 *  2. Move the work.
 *  3. Release the Lease, and record the capture as Stopping. */
#include "managed/managed.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "managed/lease.h"
#include "moves/executor.h"
#include "managed/idle_schedulers.h"
#include "api/pod.h"
#include "core/facts.h"
#include "core/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND 1000
#define TICK_MS 100
/* The interval for reading the Lease while waiting for it. */
#define POLL_MS 500
/* If the API server fails for this long, the drain goes on without the Lease. */
#define API_OUTAGE_MS (10 * SECOND)
/* A terminating pod waits for the Lease at most this long. */
#define QUEUE_MS (60 * SECOND)
/* How long a terminating pod waits for the Lease if the holder is not draining a capture. After
 * that, the waiting pod drains without the Lease. */
#define IDLE_HOLDER_MS (2 * SECOND)
/* How long a terminating pod waits for the Lease if the holder's drain makes no progress. After
 * that, the waiting pod drains without the Lease. */
#define STUCK_HOLDER_MS (5 * SECOND)
/* Pods take turns to drain by acquiring a Lease. The pod of TiCDC's coordinator waits this long
 * before it takes a free Lease, because its drain causes an election and is best done last. */
#define COORDINATOR_YIELD_MS (3 * POLL_MS)
/* The interval for listing the captures while work moves. */
#define PROBE_MS (10 * SECOND)
/* The drain is abandoned if td_managed_drain() has not been called for this long. */
#define ABANDONED_MS (30 * SECOND)

struct td_managed {
	struct td_managed_options options;
	const struct td_core *core;
	struct td_lease *lease;
	/* Repairs and rebalances the cluster while no drain is running. */
	struct td_idle_schedulers *idle;
	struct td_timer *timer;
	enum { IDLE, ACQUIRING, MOVING, RELEASING } step;
	/* When the current step began. */
	int64_t entered_ms;

	/* The ID of the capture that this sidecar drains. */
	char capture[TD_ID_MAX];
	/* How far the local capture's drain has got: Alive, Draining or Stopping (drained). The
	 * Lease records this too, but writing the Lease can fail. */
	enum td_liveness liveness;

	/* The capture that the move requests are sent to. */
	struct td_ticdc_endpoint endpoint;
	/* When td_managed_drain() was last called. */
	int64_t requested_ms;
	/* The number of maintainers and tables on the local capture, when last read. */
	int64_t remaining;
	/* Since when the Lease has been free, or INT64_MAX if it is not known to be free. */
	int64_t free_ms;

	/* When the list of captures was last requested, and how many other pods were terminating at
	 * that time. */
	int64_t probe_requested_ms;
	unsigned peers_terminating;
	/* When the last list of captures arrived. */
	int64_t probed_ms;
	/* The remaining work of the capture whose turn it is to drain, and when that amount last
	 * changed. If it stops changing, that drain is stuck. */
	uint32_t target_load;
	int64_t progress_ms;
	struct td_executor *executor;
};

static int64_t now(const struct td_managed *managed)
{
	return td_loop_now_ms(managed->options.context->loop);
}

static void enter(struct td_managed *managed, int step)
{
	managed->step = step;
	managed->entered_ms = managed->progress_ms = now(managed);
	managed->free_ms = INT64_MAX;
	td_timer_arm(managed->timer, 0);
}

static int64_t total_work(const struct td_work_counts *counts)
{
	return (int64_t)counts->maintainers + counts->dispatchers;
}

static void become_idle(struct td_managed *managed)
{
	managed->executor = td_executor_free(managed->executor);
	enter(managed, IDLE);
}

/* ---- the other captures ---- */

/* True if another pod owns the Lease. A holder whose pod is gone, or that has not renewed the
 * Lease, does not count. */
static bool is_owned_by_peer(const struct td_managed *managed, const struct td_lease_view *lease)
{
	const char *uid = strrchr(lease->holder, '_');

	if (now(managed) - lease->changed_ms >= TD_LEASE_DURATION_MS)
		return false;
	return uid && !lease->is_owned_locally &&
	       td_pod_exists(managed->options.context->pods, uid + 1);
}

static void update_destinations(struct td_managed *managed)
{
	if (managed->executor)
		td_executor_set_destinations(managed->executor, managed->options.nodes->at,
					     managed->options.nodes->count);
}

static void probe_captures(struct td_managed *managed)
{
	const struct td_core_status drain = td_core_status(managed->core);
	int64_t pause_ms = managed->step == ACQUIRING ? SECOND : PROBE_MS;

	if (now(managed) - managed->probe_requested_ms < pause_ms &&
	    drain.desired->peers_terminating == managed->peers_terminating)
		return;
	managed->probe_requested_ms = now(managed);
	managed->peers_terminating = drain.desired->peers_terminating;
	managed->options.request_probe(TD_LOADS_MS, managed->options.userdata);
}

/* Lets drained captures take work again, unless their pods are terminating. This is the last resort
 * when no other capture can take the work. */
static void recover_drained(const struct td_managed *managed, struct td_peers *peers)
{
	struct td_nodes *nodes = managed->options.nodes;

	for (size_t i = 0; i < nodes->count; i++) {
		if (nodes->at[i].terminating || strcmp(nodes->at[i].id, managed->capture) == 0)
			continue;
		nodes->at[i].liveness = TD_ALIVE;
		peers->available++;
	}
}

/* Sets peers->slot_pod to the pod that this drain must wait for, which is the holder of the Lease.
 * Pods that are already drained do not block this drain. */
static void report_lease_holder(const struct td_managed *managed, struct td_peers *peers)
{
	const struct td_lease_view *lease = td_lease_view(managed->lease);

	if (!is_owned_by_peer(managed, lease) && !peers->available)
		/* No capture can take work. peers->slot_pod may name a drained pod, which would
		 * take work again after a restart. Keep the name, so that the status message can
		 * suggest that restart. */
		return;
	peers->slot_pod_stays = false;
	peers->slot_pod[0] = '\0';
	peers->has_draining = is_owned_by_peer(managed, lease);
	if (peers->has_draining)
		(void)snprintf(peers->slot_pod, sizeof(peers->slot_pod), "%.*s",
			       (int)strcspn(lease->holder, "_"), lease->holder);
}

void td_managed_observe(struct td_managed *managed, const struct td_strv *maintained,
			struct td_peers *peers)
{
	const struct td_nodes *nodes = managed->options.nodes;
	const struct td_node *target =
		td_node_find(nodes->at, nodes->count, td_lease_view(managed->lease)->state.target);
	uint32_t load =
		target ? target->load[TD_WORK_MAINTAINERS] + target->load[TD_WORK_DISPATCHERS] : 0;

	managed->probed_ms = now(managed);
	if (target && load != managed->target_load) {
		managed->target_load = load;
		managed->progress_ms = managed->probed_ms;
	}
	if (td_core_status(managed->core).desired->pod_terminating && !peers->available)
		recover_drained(managed, peers);
	report_lease_holder(managed, peers);
	update_destinations(managed);
	if (managed->step == IDLE)
		td_idle_schedulers_observe(managed->idle, maintained);
}

/* ---- the step MOVING: move the work to other captures ---- */

static void on_load(const struct td_capture_load *load, void *userdata)
{
	if (load)
		((struct td_managed *)userdata)->remaining = total_work(&load->counts);
}

static void begin_moves(struct td_managed *managed)
{
	const struct td_executor_options options = {.context = managed->options.context,
						    .process = &managed->endpoint,
						    .source = &managed->options.context->process,
						    .capture = managed->capture,
						    .family = TD_FAMILY_MANAGED,
						    .connections = managed->options.connections,
						    .observed = on_load,
						    .userdata = managed};

	managed->executor = td_executor_new(&options);
	update_destinations(managed);
	if (managed->liveness == TD_ALIVE)
		managed->liveness = TD_DRAINING;
	enter(managed, MOVING);
}

/* ---- the step ACQUIRING: wait for the Lease ---- */

/* Acquires the Lease, and records in it that the local capture is Draining. A capture that an
 * earlier drain has recorded as Stopping stays Stopping. */
static void acquire_lease(struct td_managed *managed, const struct td_lease_view *lease)
{
	const struct td_core_status drain = td_core_status(managed->core);
	struct td_drain_state state = lease->state;

	td_drain_state_prune(&state, managed->options.nodes->at, managed->options.nodes->count);
	if (state.target[0] && strcmp(state.target, managed->capture) != 0)
		/* The Lease can record only one drain, and this drain is about to overwrite another
		 * capture's. List the other capture as Stopping, so that it keeps getting no
		 * work. */
		td_drain_state_mark_stopping(&state, state.target);
	(void)td_drain_state_begin(&state, managed->capture,
				   td_loop_wall_ms(managed->options.context->loop), &drain.counts);
	td_lease_write(managed->lease, true, &state);
}

/* True if the moves can begin: the list of captures is current, some capture can take work, and the
 * local capture's work has been counted. */
static bool is_ready_to_move(const struct td_managed *managed)
{
	const struct td_core *core = managed->core;

	return managed->probed_ms >= managed->entered_ms && td_core_status(core).peers->available &&
	       td_core_has_counts(core);
}

/* True if the local pod is terminating and has waited for the Lease for too long. */
static bool has_queued_too_long(const struct td_managed *managed)
{
	return td_core_status(managed->core).desired->pod_terminating &&
	       now(managed) - managed->entered_ms >= QUEUE_MS;
}

/* True if the local pod is terminating and may move its work without the Lease, because the pod
 * that owns the Lease makes no progress. */
static bool can_overtake_holder(const struct td_managed *managed, const struct td_lease_view *lease)
{
	int64_t timeout_ms = lease->state.target[0] ? STUCK_HOLDER_MS : IDLE_HOLDER_MS;

	if (!td_core_status(managed->core).desired->pod_terminating ||
	    managed->probed_ms < lease->changed_ms)
		return false;
	return now(managed) - managed->progress_ms >= timeout_ms;
}

/* True if this pod should delay taking the free Lease, so that other terminating pods drain first.
 * Its capture is TiCDC's coordinator, which is best drained last. */
static bool yields_free_lease(const struct td_managed *managed)
{
	const struct td_core_status drain = td_core_status(managed->core);

	return drain.capture->is_coordinator && drain.desired->peers_terminating &&
	       now(managed) - managed->free_ms < COORDINATOR_YIELD_MS;
}

static void wait_for_lease(struct td_managed *managed)
{
	const struct td_lease_view *lease = td_lease_view(managed->lease);
	enum td_liveness recorded = td_drain_state_liveness(&lease->state, managed->capture);
	int64_t now_ms = now(managed);
	bool was_read = lease->read_ms >= managed->entered_ms;
	bool is_fresh = was_read && now_ms - lease->read_ms < POLL_MS + TICK_MS;
	int64_t outage_ms =
		lease->failing_ms < managed->entered_ms ? managed->entered_ms : lease->failing_ms;
	bool is_api_down = now_ms - outage_ms >= API_OUTAGE_MS;

	if (!is_fresh)
		td_lease_read(managed->lease);
	/* The capture is empty, and the Lease already records it as drained (Stopping). So an
	 * earlier sidecar process has finished this drain. */
	if (is_fresh && td_core_looks_empty(managed->core) && recorded == TD_STOPPING) {
		managed->liveness = TD_STOPPING;
		become_idle(managed);
		return;
	}
	/* List the captures only once the Lease has been read, because it says which of them are
	 * draining. If the read has failed, list them anyway. */
	if (was_read || outage_ms < now_ms)
		probe_captures(managed);
	if (!is_ready_to_move(managed))
		return;
	if (is_api_down || has_queued_too_long(managed)) {
		td_log(TD_LOG_WARN, "drain_without_lease", "holder", lease->holder, "message",
		       is_api_down
			       ? "this pod drains without waiting for its turn, because the "
				 "Kubernetes API fails. Another pod may drain at the same time. If "
				 "this repeats, check the API server"
			       : "this terminating pod has waited a minute for its turn to drain, "
				 "and now starts its drain anyway. Another pod may drain at the "
				 "same time. No action is needed",
		       NULL);
		begin_moves(managed);
	} else if (!is_fresh || td_lease_is_busy(managed->lease)) {
		return;
	} else if (lease->is_owned_locally && recorded != TD_ALIVE) {
		managed->liveness = recorded;
		begin_moves(managed);
	} else if (is_owned_by_peer(managed, lease)) {
		managed->free_ms = INT64_MAX;
		if (can_overtake_holder(managed, lease))
			begin_moves(managed);
	} else {
		if (managed->free_ms == INT64_MAX)
			managed->free_ms = now_ms;
		if (!yields_free_lease(managed))
			acquire_lease(managed, lease);
	}
}

/* ---- the step RELEASING: record the result and free the Lease ---- */

static void release_lease(struct td_managed *managed)
{
	const struct td_lease_view *lease = td_lease_view(managed->lease);
	struct td_drain_state state = lease->state;
	bool is_writable =
		lease->failing_ms == INT64_MAX || now(managed) - lease->failing_ms < API_OUTAGE_MS;

	if (td_lease_is_busy(managed->lease))
		return;
	if (lease->is_owned_locally && is_writable) {
		td_drain_state_mark_stopping(&state, managed->capture);
		td_lease_write(managed->lease, false, &state);
	} else {
		managed->liveness = TD_STOPPING;
		become_idle(managed);
	}
}

/* ---- the timer and the public functions ---- */

/* Abandons the drain if the capture ID has changed, which means that TiCDC has restarted. */
static void follow_capture_id(struct td_managed *managed)
{
	const struct td_core_status drain = td_core_status(managed->core);

	if (strcmp(managed->capture, drain.capture->id) == 0)
		return;
	(void)td_strlcpy_utf8(managed->capture, sizeof(managed->capture), drain.capture->id);
	managed->liveness = TD_ALIVE;
	if (managed->step != IDLE)
		become_idle(managed);
}

static void tick(void *userdata)
{
	struct td_managed *managed = userdata;
	const struct td_desired *desired = td_core_status(managed->core).desired;
	bool any_terminating = desired->peers_terminating > 0 || desired->pod_terminating;
	bool is_requested = now(managed) - managed->requested_ms < ABANDONED_MS;

	follow_capture_id(managed);
	td_timer_arm(managed->timer, managed->step == IDLE ? SECOND : TICK_MS);
	if (managed->step != IDLE)
		td_lease_renew(managed->lease);
	if (managed->step == IDLE) {
		td_idle_schedulers_tick(
			managed->idle, managed->liveness == TD_ALIVE ? managed->capture : "",
			any_terminating, is_owned_by_peer(managed, td_lease_view(managed->lease)));
	} else if (managed->step == ACQUIRING && is_requested) {
		wait_for_lease(managed);
	} else if (managed->step == ACQUIRING) {
		become_idle(managed);
	} else if (managed->step == RELEASING) {
		release_lease(managed);
	} else {
		probe_captures(managed);
		if (!is_requested)
			enter(managed, RELEASING);
	}
}

static void on_lease(void *userdata)
{
	struct td_managed *managed = userdata;

	td_timer_arm(managed->timer,
		     td_lease_view(managed->lease)->failing_ms == INT64_MAX ? 0 : POLL_MS);
}

int td_managed_liveness(const struct td_managed *managed, const char *capture)
{
	enum td_liveness liveness =
		td_drain_state_liveness(&td_lease_view(managed->lease)->state, capture);

	if (strcmp(managed->capture, capture) == 0 && managed->liveness > liveness)
		liveness = managed->liveness;
	return (int)liveness;
}

int64_t td_managed_drain(struct td_managed *managed, const struct td_ticdc_endpoint *through)
{
	const struct td_core_status drain = td_core_status(managed->core);
	bool is_drained = td_core_looks_empty(managed->core);

	follow_capture_id(managed);
	managed->endpoint = *through;
	managed->requested_ms = now(managed);
	if (managed->step != MOVING)
		managed->remaining = total_work(&drain.counts);
	if (managed->step == IDLE && managed->liveness == TD_STOPPING && is_drained)
		return 0;
	if (managed->step == MOVING && is_drained && td_executor_is_done(managed->executor))
		enter(managed, RELEASING);
	if (managed->step == IDLE) {
		td_idle_schedulers_stop(managed->idle);
		enter(managed, ACQUIRING);
	}
	return managed->remaining ? managed->remaining : 1;
}

struct td_managed *td_managed_new(const struct td_managed_options *options)
{
	const struct td_context *context = options->context;
	struct td_managed *managed = td_alloc(sizeof(*managed));

	managed->options = *options;
	managed->core = options->core;
	managed->endpoint = context->process;
	managed->timer = td_timer_new(context->loop, tick, managed);
	managed->lease = td_lease_new(context, on_lease, managed);
	managed->idle = td_idle_schedulers_new(&managed->options, managed->lease);
	td_timer_arm(managed->timer, SECOND);
	return managed;
}

struct td_managed *td_managed_free(struct td_managed *managed)
{
	if (!managed)
		return NULL;
	td_executor_free(managed->executor);
	td_idle_schedulers_free(managed->idle);
	td_lease_free(managed->lease);
	td_timer_free(managed->timer);
	free(managed);
	return NULL;
}
