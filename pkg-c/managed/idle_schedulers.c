/* Decides when the basic and the balance scheduler run, and carries out what they choose.
 *
 * One run of both (called a job here) starts some time after a rollout, and ends when
 * nothing is left to do. A Kubernetes Lease ensures that only one sidecar moves work at a time. */
#include "managed/idle_schedulers.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "managed/balance_scheduler.h"
#include "managed/basic_scheduler.h"
#include "moves/executor.h"

#include <stdlib.h>
#include <string.h>

/* Repairs and rebalancing start this long after a terminating pod was last seen. */
#define QUIET_MS 30000
#define ROUND_MS 3000
/* The time limit for starting maintainers and rebalancing tables. After it, the sidecar gives up
 * and releases the Lease. */
#define JOB_MS (5 * 60 * 1000)
#define PROBE_TIMEOUT_MS 30000

struct td_idle_schedulers {
	const struct td_managed_options *options;
	struct td_lease *lease;
	char capture[TD_ID_MAX];
	/* True if the sidecar must check for uneven load and for changefeeds without a maintainer.
	 * It is set when a pod terminates or the local TiCDC starts. */
	bool is_due;
	/* Set when the local capture is found empty, as after a restart. It stays set until
	 * rebalancing has given the capture its share of the work. */
	bool is_share_due;
	/* The start of the quiet period (QUIET_MS): when a terminating pod was last seen or the
	 * local TiCDC started, whichever is later. */
	int64_t quiet_ms;
	/* When repairing and rebalancing began. They are abandoned JOB_MS later. The time is reset
	 * while another pod owns the Lease, so that waiting does not count. */
	int64_t begun_ms;
	/* When the changefeeds and the captures were last requested from TiCDC. */
	int64_t round_ms;

	struct td_ticdc_call *listing;
	/* The names of the running changefeeds, sorted. Each needs a maintainer. */
	struct td_strv running;
	struct td_basic_scheduler basic;
	/* True while a list of the captures has been requested and has not arrived. */
	bool awaits_probe;
	struct td_executor *executor;
	/* The address of the capture that `executor` takes work from. It is "" if the executor only
	 * starts maintainers for changefeeds that have none. */
	char source[TD_ADDRESS_MAX];
	struct td_ticdc_endpoint peer;
};

static int64_t now(const struct td_idle_schedulers *idle)
{
	return td_loop_now_ms(idle->options->context->loop);
}

void td_idle_schedulers_stop(struct td_idle_schedulers *idle)
{
	idle->awaits_probe = false;
	idle->listing = td_ticdc_cancel(idle->listing);
	idle->executor = td_executor_free(idle->executor);
	td_strv_done(&idle->running);
	td_basic_scheduler_done(&idle->basic);
}

/* ---- moves ---- */

static void on_load(const struct td_capture_load *load, void *userdata)
{
	struct td_idle_schedulers *idle = userdata;

	if (!load || td_executor_is_done(idle->executor))
		/* Stop moving. The moves start again if the next check finds the load still
		 * unbalanced. */
		idle->executor = td_executor_free(idle->executor);
}

/* Creates idle->executor, which moves work off the capture `from`. `keep` says how many maintainers
 * and tables stay there.
 *
 * If `from` is NULL, the executor only starts maintainers for changefeeds that have none. */
static void begin_moves(struct td_idle_schedulers *idle, const struct td_node *from,
			const uint32_t *keep)
{
	const struct td_executor_options options = {.context = idle->options->context,
						    .process = &idle->options->context->process,
						    .source = from ? &idle->peer : NULL,
						    .capture = from ? from->id : "",
						    .keep = keep,
						    .family = TD_FAMILY_MANAGED,
						    .connections = idle->options->connections,
						    .observed = on_load,
						    .userdata = idle};

	(void)td_strlcpy_utf8(idle->source, sizeof(idle->source), from ? from->address : "");
	idle->peer = (struct td_ticdc_endpoint){.name = idle->source};
	idle->executor = td_executor_new(&options);
}

/* Asks TiCDC to start a maintainer for each running changefeed that has none. Returns true if there
 * is such a changefeed. */
static bool run_basic_scheduler(struct td_idle_schedulers *idle, const struct td_strv *maintained)
{
	const struct td_nodes *nodes = idle->options->nodes;
	const struct td_strv *absent = &idle->basic.absent;
	struct td_capture_load load = {0};

	td_basic_scheduler_check(&idle->basic, &idle->running, maintained);
	if (!idle->basic.missing.count)
		return false;
	if (!idle->executor && td_lease_view(idle->lease)->is_owned_locally)
		begin_moves(idle, NULL, NULL);
	if (!idle->executor)
		return true;
	load.counts.maintainers = (uint32_t)absent->count;
	load.changefeeds[TD_WORK_MAINTAINERS] = (const char *const *)absent->at;
	load.changefeed_counts[TD_WORK_MAINTAINERS] = absent->count;
	td_executor_set_destinations(idle->executor, nodes->at, nodes->count);
	td_executor_observe(idle->executor, &load);
	return true;
}

/* Moves work from the busiest capture to a local capture that was found empty, for example after a
 * restart. Returns true while the local capture has less than its fair share. */
static bool run_balance_scheduler(struct td_idle_schedulers *idle)
{
	const struct td_nodes *nodes = idle->options->nodes;
	const struct td_node *local = td_node_find(nodes->at, nodes->count, idle->capture);
	const struct td_node *source;
	uint32_t keep[TD_WORK_COUNT];

	if (!local || local->liveness != TD_ALIVE)
		return false;
	if (!local->load[TD_WORK_MAINTAINERS] && !local->load[TD_WORK_DISPATCHERS])
		idle->is_share_due = true;
	source = idle->is_share_due ? td_balance_scheduler_pick_source(nodes->at, nodes->count,
								       idle->capture, keep)
				    : NULL;
	if (!source || !td_lease_view(idle->lease)->is_owned_locally)
		return source != NULL;
	begin_moves(idle, source, keep);
	td_executor_set_destinations(idle->executor, local, 1);
	return true;
}

/* ---- checking for missing maintainers and uneven load ---- */

/* Ends the repair and rebalancing. Releases the Lease, and removes from its annotation the captures
 * that TiCDC no longer lists. */
static void finish_job(struct td_idle_schedulers *idle)
{
	struct td_drain_state state = td_lease_view(idle->lease)->state;

	td_drain_state_prune(&state, idle->options->nodes->at, idle->options->nodes->count);
	if (td_lease_view(idle->lease)->is_owned_locally || state.target[0] == '\0')
		td_lease_write(idle->lease, false, &state);
	idle->is_due = idle->is_share_due = false;
	idle->executor = td_executor_free(idle->executor);
}

void td_idle_schedulers_observe(struct td_idle_schedulers *idle, const struct td_strv *maintained)
{
	const struct td_lease_view *lease = td_lease_view(idle->lease);

	if (!idle->awaits_probe || !maintained)
		return;
	idle->awaits_probe = false;
	if (!run_basic_scheduler(idle, maintained)) {
		idle->executor = td_executor_free(idle->executor);
		if (!run_balance_scheduler(idle)) {
			finish_job(idle);
			return;
		}
	}
	if (!lease->is_owned_locally)
		td_lease_write(idle->lease, true, &lease->state);
}

static void on_changefeeds(const struct td_changefeed *changefeeds, size_t count,
			   const struct td_error *err, void *userdata)
{
	struct td_idle_schedulers *idle = userdata;

	idle->listing = NULL;
	if (err->http_status >= 400 && err->http_status < 500)
		/* TiCDC refuses to list its changefeeds. Missing maintainers cannot be found
		 * without that list, so give up. */
		idle->is_due = false;
	if (err->code != TD_OK)
		return;
	td_strv_done(&idle->running);
	for (size_t i = 0; i < count; i++)
		td_strv_add(&idle->running, &changefeeds[i].name, 1);
	idle->awaits_probe = true;
	idle->options->request_probe(PROBE_TIMEOUT_MS, idle->options->userdata);
}

/* True while the changefeeds are being listed, or work is being moved off a capture. Polling TiCDC
 * pauses during that time.
 *
 * Starting maintainers does not count as busy, because only polling shows that they have
 * started. */
static bool is_busy(const struct td_idle_schedulers *idle)
{
	return idle->listing || (idle->executor && idle->source[0]);
}

/* Stops all repairs and rebalancing, and releases the Lease if this pod owns it. */
static void abandon_job(struct td_idle_schedulers *idle)
{
	td_idle_schedulers_stop(idle);
	if (td_lease_view(idle->lease)->is_owned_locally)
		td_lease_write(idle->lease, false, &td_lease_view(idle->lease)->state);
}

void td_idle_schedulers_tick(struct td_idle_schedulers *idle, const char *capture,
			     bool any_terminating, bool lease_is_taken)
{
	const struct td_lease_view *lease = td_lease_view(idle->lease);
	int64_t now_ms = now(idle);

	if (any_terminating || strcmp(idle->capture, capture) != 0) {
		(void)td_strlcpy_utf8(idle->capture, sizeof(idle->capture), capture);
		abandon_job(idle);
		idle->is_due = true;
		idle->quiet_ms = now_ms;
	}
	if (!idle->is_due || lease_is_taken || now_ms - idle->quiet_ms < QUIET_MS)
		idle->begun_ms = now_ms;
	if (!idle->is_due || !capture[0] || now_ms - idle->quiet_ms < QUIET_MS)
		return;
	td_lease_renew(idle->lease);
	if (td_lease_is_busy(idle->lease)) {
		return;
	} else if (lease->read_ms < idle->quiet_ms + QUIET_MS ||
		   (lease_is_taken && now_ms - lease->read_ms >= ROUND_MS)) {
		td_lease_read(idle->lease);
	} else if (!lease->exists) {
		idle->is_due = false;
	} else if (now_ms - idle->begun_ms >= JOB_MS) {
		abandon_job(idle);
		idle->is_due = false;
	} else if (!lease_is_taken && !is_busy(idle) && now_ms - idle->round_ms >= ROUND_MS) {
		idle->round_ms = now_ms;
		idle->listing = td_ticdc_list_normal_changefeeds(idle->options->context->ticdc,
								 &idle->options->context->process,
								 on_changefeeds, idle);
	}
}

struct td_idle_schedulers *td_idle_schedulers_new(const struct td_managed_options *options,
						  struct td_lease *lease)
{
	struct td_idle_schedulers *idle = td_alloc(sizeof(*idle));

	idle->options = options;
	idle->lease = lease;
	idle->is_due = true;
	idle->quiet_ms = now(idle);
	return idle;
}

struct td_idle_schedulers *td_idle_schedulers_free(struct td_idle_schedulers *idle)
{
	td_idle_schedulers_stop(idle);
	free(idle);
	return NULL;
}
