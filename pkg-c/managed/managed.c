/* See managed.h. A job goes through the steps below, by a look at everything every 100 ms:
 *
 *	REST -> WAIT: for the Lease -> MOVE: until the source holds no more than it shall -> END:
 *the Lease is given back -> REST
 *
 * The write that takes the Lease says what is being done, before the first move; the one that gives
 *it back says what came of it. */
#include "managed/managed.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "managed/lease.h"
#include "moves/executor.h"
#include "managed/balance.h"
#include "managed/idle_schedulers.h"
#include "api/pod.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND 1000
#define TICK_MS 100
#define POLL_MS 500		     /* the Lease, while it is waited for */
#define API_OUTAGE_MS (10 * SECOND)  /* the API server: then it goes without the Lease */
#define QUEUE_MS (60 * SECOND)	     /* so long a pod that leaves waits for its holder */
#define IDLE_HOLDER_MS (2 * SECOND)  /* or so long, if that one drains nothing */
#define STUCK_HOLDER_MS (5 * SECOND) /* or if nothing leaves what it drains */
#define COORDINATOR_YIELD_MS                                                                       \
	(3 * POLL_MS) /* so long TiCDC's coordinator leaves a free Lease to others that leave */
#define PROBE_MS (10 * SECOND)	   /* at all captures */
#define ABANDONED_MS (30 * SECOND) /* then nobody wants this drain any more */

struct td_managed {
	struct td_managed_options options;
	const struct td_core *core;
	struct td_lease *lease;
	struct td_idle_schedulers *idle; /* while it rests */
	struct td_timer *timer;
	enum { IDLE, ACQUIRING, MOVING, RELEASING } step;
	int64_t entered_ms;

	char capture[TD_ID_MAX]; /* that all this is about */
	enum td_liveness
		liveness; /* its own, as the Lease has it, or would if it could be written */

	struct td_ticdc_endpoint endpoint; /* orders go through it */
	int64_t requested_ms;		   /* when the drain was asked for last */
	int64_t remaining;		   /* by the last look at what moves */
	int64_t free_ms; /* since when nobody holds the Lease; INT64_MAX: somebody does */

	int64_t probe_requested_ms,
		probed_ms; /* when all captures were to be looked at last, and when they were */
	unsigned peers_terminating; /* at the first */
	uint32_t target_load; /* at the second: of the capture that the Lease's holder drains */
	int64_t progress_ms;  /* when that was something else */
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

/* ---- others ---- */

/* A holder whose pod is gone does not count, nor one that gives no sign of life. */
static bool is_held_by_peer(const struct td_managed *managed, const struct td_lease_view *lease)
{
	const char *uid = strrchr(lease->holder, '_');

	if (now(managed) - lease->changed_ms >= TD_LEASE_DURATION_MS)
		return false;
	return uid && !lease->is_held_locally &&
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
	int64_t pause_ms = managed->step == ACQUIRING ? SECOND : PROBE_MS;

	if (now(managed) - managed->probe_requested_ms < pause_ms &&
	    managed->core->desired.peers_terminating == managed->peers_terminating)
		return;
	managed->probe_requested_ms = now(managed);
	managed->peers_terminating = managed->core->desired.peers_terminating;
	managed->options.request_probe(TD_LOADS_MS, managed->options.userdata);
}

/* A pod that ends gives its work rather to one that was drained than to none. */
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

/* No slot is kept here for one that was drained: all that mine waits for is the Lease. */
static void report_lease_holder(const struct td_managed *managed, struct td_peers *peers)
{
	const struct td_lease_view *lease = td_lease_view(managed->lease);

	if (!is_held_by_peer(managed, lease) && !peers->available)
		return; /* one that was drained can take work when it has restarted */
	peers->slot_pod_stays = false;
	peers->slot_pod[0] = '\0';
	peers->has_draining = is_held_by_peer(managed, lease);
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
	if (managed->core->desired.pod_terminating && !peers->available)
		recover_drained(managed, peers);
	report_lease_holder(managed, peers);
	update_destinations(managed);
	if (managed->step == IDLE)
		td_idle_schedulers_observe(managed->idle, maintained);
}

/* ---- MOVE ---- */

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
						    .observed = on_load,
						    .userdata = managed};

	managed->executor = td_executor_new(&options);
	update_destinations(managed);
	if (managed->liveness == TD_ALIVE)
		managed->liveness = TD_DRAINING;
	enter(managed, MOVING);
}

/* ---- WAIT ---- */

/* Says that my capture is Draining, unless it was drained before and has got new work. */
static void acquire_lease(struct td_managed *managed, const struct td_lease_view *lease)
{
	struct td_drain_state state = lease->state;

	td_drain_state_prune(&state, managed->options.nodes->at, managed->options.nodes->count);
	if (state.target[0] && strcmp(state.target, managed->capture) != 0)
		td_drain_state_mark_stopping(&state, state.target); /* it was given up, and runs */
	(void)td_drain_state_begin(&state, managed->capture,
				   td_loop_wall_ms(managed->options.context->loop),
				   &managed->core->counts);
	td_lease_write(managed->lease, true, &state);
}

static void wait_for_lease(struct td_managed *managed)
{
	const struct td_lease_view *lease = td_lease_view(managed->lease);
	int64_t now_ms = now(managed);
	bool is_fresh = lease->read_ms >= managed->entered_ms &&
			now_ms - lease->read_ms < POLL_MS + TICK_MS;
	int64_t outage_ms =
		lease->failing_ms < managed->entered_ms ? managed->entered_ms : lease->failing_ms;

	if (!is_fresh)
		td_lease_read(managed->lease);
	if (is_fresh && td_core_looks_empty(managed->core) &&
	    td_drain_state_liveness(&lease->state, managed->capture) == TD_STOPPING) {
		managed->liveness =
			TD_STOPPING; /* it was drained, and this sidecar has started since */
		become_idle(managed);
		return;
	}
	if (lease->read_ms >= managed->entered_ms ||
	    outage_ms < now_ms) /* what it says of them counts */
		probe_captures(managed);
	if (managed->probed_ms < managed->entered_ms || !managed->core->peers.available ||
	    !managed->core->polls[TD_REQUEST_COUNTS].fresh_ms)
		return;
	if (now_ms - outage_ms >= API_OUTAGE_MS ||
	    (managed->core->desired.pod_terminating && now_ms - managed->entered_ms >= QUEUE_MS)) {
		td_log(TD_LOG_WARN, "drain_without_lease", "holder", lease->holder, NULL);
		begin_moves(managed);
	} else if (!is_fresh || td_lease_is_busy(managed->lease)) {
		return;
	} else if (lease->is_held_locally &&
		   td_drain_state_liveness(&lease->state, managed->capture) != TD_ALIVE) {
		managed->liveness = td_drain_state_liveness(&lease->state, managed->capture);
		begin_moves(managed);
	} else if (is_held_by_peer(managed, lease)) {
		managed->free_ms = INT64_MAX;
		if (managed->core->desired.pod_terminating &&
		    managed->probed_ms >= lease->changed_ms &&
		    now_ms - managed->progress_ms >=
			    (lease->state.target[0] ? STUCK_HOLDER_MS : IDLE_HOLDER_MS))
			begin_moves(managed);
	} else {
		if (managed->free_ms == INT64_MAX)
			managed->free_ms = now_ms;
		if (!managed->core->status.is_coordinator ||
		    !managed->core->desired.peers_terminating ||
		    now_ms - managed->free_ms >= COORDINATOR_YIELD_MS)
			acquire_lease(managed, lease);
	}
}

/* ---- END ---- */

static void release_lease(struct td_managed *managed)
{
	const struct td_lease_view *lease = td_lease_view(managed->lease);
	struct td_drain_state state = lease->state;

	if (td_lease_is_busy(managed->lease)) {
		return;
	} else if (lease->is_held_locally && (lease->failing_ms == INT64_MAX ||
					      now(managed) - lease->failing_ms < API_OUTAGE_MS)) {
		td_drain_state_mark_stopping(&state, managed->capture);
		td_lease_write(managed->lease, false, &state);
	} else {
		managed->liveness = TD_STOPPING;
		become_idle(managed);
	}
}

/* ---- all of them ---- */

/* Another one runs in the pod: nothing that was begun is about it. */
static void follow_capture_id(struct td_managed *managed)
{
	if (strcmp(managed->capture, managed->core->status.id) == 0)
		return;
	(void)td_strlcpy_utf8(managed->capture, sizeof(managed->capture), managed->core->status.id);
	managed->liveness = TD_ALIVE;
	if (managed->step != IDLE)
		become_idle(managed);
}

static void tick(void *userdata)
{
	struct td_managed *managed = userdata;
	bool is_requested = now(managed) - managed->requested_ms < ABANDONED_MS;

	follow_capture_id(managed);
	td_timer_arm(managed->timer, managed->step == IDLE ? SECOND : TICK_MS);
	if (managed->step != IDLE)
		td_lease_renew(managed->lease);
	if (managed->step == IDLE) {
		td_idle_schedulers_tick(managed->idle,
					managed->liveness == TD_ALIVE ? managed->capture : "",
					managed->core->desired.peers_terminating > 0 ||
						managed->core->desired.pod_terminating,
					is_held_by_peer(managed, td_lease_view(managed->lease)));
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

	return (int)(strcmp(managed->capture, capture) == 0 && managed->liveness > liveness
			     ? managed->liveness
			     : liveness);
}

int64_t td_managed_drain(struct td_managed *managed, const struct td_ticdc_endpoint *through)
{
	bool is_drained = td_core_looks_empty(managed->core);

	follow_capture_id(managed);
	managed->endpoint = *through;
	managed->requested_ms = now(managed);
	if (managed->step != MOVING)
		managed->remaining = total_work(&managed->core->counts);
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
