/* See idle_schedulers.h. One round after another, each with a list of the changefeeds that should
 * run, and a look at all captures: they say which have no maintainer, and which capture has how
 * much. The first look that finds something to do takes the Lease; the one that finds nothing gives
 * it back. */
#include "managed/idle_schedulers.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "moves/executor.h"
#include "managed/balance.h"

#include <stdlib.h>
#include <string.h>

#define QUIET_MS 30000
#define ROUND_MS 3000
#define JOB_MS (5 * 60 * 1000) /* then it is left for the next time, and the Lease to others */
#define PATIENCE_MS 30000

struct td_idle_schedulers {
	const struct td_managed_options *options;
	struct td_lease *lease;
	char capture[TD_ID_MAX];
	bool is_due; /* a pod has left since the last time, or this process is new */
	bool is_share_due;
	int64_t quiet_ms; /* since when no pod leaves */
	int64_t begun_ms; /* the job, or the last wait for the Lease */
	int64_t round_ms;

	struct td_ticdc_call *listing;
	struct td_strv running; /* changefeeds that should have a maintainer, sorted */
	struct td_strv missing; /* those that had none in the last look, sorted */
	bool looks;		/* all captures are to be looked at */
	struct td_executor *moves;
	char source[TD_ADDRESS_MAX]; /* of work for my capture; "": from nowhere */
	struct td_ticdc_endpoint peer;
};

static int64_t now(const struct td_idle_schedulers *upkeep)
{
	return td_loop_now_ms(upkeep->options->context->loop);
}

void td_idle_schedulers_stop(struct td_idle_schedulers *upkeep)
{
	upkeep->looks = false;
	upkeep->listing = td_ticdc_cancel(upkeep->listing);
	upkeep->moves = td_executor_free(upkeep->moves);
	td_strv_done(&upkeep->running);
	td_strv_done(&upkeep->missing);
}

/* ---- moves ---- */

static void on_seen(const struct td_capture_load *load, void *userdata)
{
	struct td_idle_schedulers *upkeep = userdata;

	if (!load || td_executor_is_done(upkeep->moves))
		upkeep->moves = td_executor_free(upkeep->moves); /* the next look decides */
}

/* from: NULL: nowhere; then td_executor_observe() tells what is there. */
static void begin_moves(struct td_idle_schedulers *upkeep, const struct td_node *from,
			const uint32_t *keep)
{
	const struct td_executor_options options = {.context = upkeep->options->context,
						    .process = &upkeep->options->context->process,
						    .source = from ? &upkeep->peer : NULL,
						    .capture = from ? from->id : "",
						    .keep = keep,
						    .family = TD_FAMILY_MANAGED,
						    .observed = on_seen,
						    .userdata = upkeep};

	(void)td_strlcpy_utf8(upkeep->source, sizeof(upkeep->source), from ? from->address : "");
	upkeep->peer = (struct td_ticdc_endpoint){.name = upkeep->source};
	upkeep->moves = td_executor_new(&options);
}

static bool has(const struct td_strv *sorted, const char *name)
{
	return td_strv_contains((const char *const *)sorted->at, sorted->count, name);
}

/* A maintainer that moves is nowhere for a moment: absent is what two looks have missed. True while
 * one misses any. */
static bool place_absent(struct td_idle_schedulers *upkeep, const struct td_strv *maintained)
{
	const char **absent = td_alloc(upkeep->running.count * sizeof(*absent));
	struct td_capture_load load = {.changefeeds = {absent}};
	struct td_strv missing = {0};

	for (size_t i = 0; i < upkeep->running.count; i++) {
		const char *name = upkeep->running.at[i];

		if (has(maintained, name))
			continue;
		td_strv_add(&missing, &name, 1);
		if (has(&upkeep->missing, name))
			absent[load.counts.maintainers++] = name;
	}
	td_strv_done(&upkeep->missing);
	upkeep->missing = missing;
	if (missing.count && !upkeep->moves && td_lease_view(upkeep->lease)->is_held_locally)
		begin_moves(upkeep, NULL, NULL);
	if (missing.count && upkeep->moves) {
		load.changefeed_counts[TD_WORK_MAINTAINERS] = load.counts.maintainers;
		td_executor_set_destinations(upkeep->moves, upkeep->options->nodes->at,
					     upkeep->options->nodes->count);
		td_executor_observe(upkeep->moves, &load);
	}
	free(absent);
	return missing.count > 0;
}

static bool take_share(struct td_idle_schedulers *upkeep)
{
	const struct td_nodes *nodes = upkeep->options->nodes;
	const struct td_node *mine = td_node_find(nodes->at, nodes->count, upkeep->capture), *rich;
	uint32_t keep[TD_WORK_COUNT];

	if (!mine || mine->liveness != TD_ALIVE)
		return false;
	upkeep->is_share_due = upkeep->is_share_due || (!mine->load[0] && !mine->load[1]);
	rich = upkeep->is_share_due
		       ? td_balance_pick_source(nodes->at, nodes->count, upkeep->capture, keep)
		       : NULL;
	if (!rich || !td_lease_view(upkeep->lease)->is_held_locally)
		return rich != NULL;
	begin_moves(upkeep, rich, keep);
	td_executor_set_destinations(upkeep->moves, mine, 1);
	return true;
}

/* ---- rounds ---- */

/* A capture that has left the cluster leaves the record. */
static void end(struct td_idle_schedulers *upkeep)
{
	struct td_drain_state record = td_lease_view(upkeep->lease)->state;

	td_drain_state_prune(&record, upkeep->options->nodes->at, upkeep->options->nodes->count);
	if (td_lease_view(upkeep->lease)->is_held_locally || record.target[0] == '\0')
		td_lease_write(upkeep->lease, false, &record);
	upkeep->is_due = upkeep->is_share_due = false;
	upkeep->moves = td_executor_free(upkeep->moves);
}

void td_idle_schedulers_observe(struct td_idle_schedulers *upkeep, const struct td_strv *maintained)
{
	const struct td_lease_view *lease = td_lease_view(upkeep->lease);

	if (!upkeep->looks || !maintained)
		return;
	upkeep->looks = false;
	if (!place_absent(upkeep, maintained)) {
		upkeep->moves = td_executor_free(upkeep->moves);
		if (!take_share(upkeep)) {
			end(upkeep);
			return;
		}
	}
	if (!lease->is_held_locally)
		td_lease_write(upkeep->lease, true, &lease->state);
}

static void on_running(const struct td_changefeed *changefeeds, size_t count,
		       const struct td_error *err, void *userdata)
{
	struct td_idle_schedulers *upkeep = userdata;

	upkeep->listing = NULL;
	if (err->http_status >= 400 && err->http_status < 500)
		upkeep->is_due =
			false; /* this TiCDC does not list them, so they cannot be cared for */
	if (err->code != TD_OK)
		return;
	td_strv_done(&upkeep->running);
	for (size_t i = 0; i < count; i++)
		td_strv_add(&upkeep->running, &changefeeds[i].name, 1);
	upkeep->looks = true;
	upkeep->options->request_probe(PATIENCE_MS, upkeep->options->userdata);
}

/* Moves for my capture read their source by themselves; what is placed is seen by the next look. */
static bool is_busy(const struct td_idle_schedulers *upkeep)
{
	return upkeep->listing || (upkeep->moves && upkeep->source[0]);
}

/* What is left undone is for the next one that holds the Lease. */
static void give_up(struct td_idle_schedulers *upkeep)
{
	td_idle_schedulers_stop(upkeep);
	if (td_lease_view(upkeep->lease)->is_held_locally)
		td_lease_write(upkeep->lease, false, &td_lease_view(upkeep->lease)->state);
}

void td_idle_schedulers_tick(struct td_idle_schedulers *upkeep, const char *capture,
			     bool somebody_leaves, bool lease_is_taken)
{
	const struct td_lease_view *lease = td_lease_view(upkeep->lease);
	int64_t now_ms = now(upkeep);

	if (somebody_leaves || strcmp(upkeep->capture, capture) != 0) {
		(void)td_strlcpy_utf8(upkeep->capture, sizeof(upkeep->capture), capture);
		give_up(upkeep);
		upkeep->is_due = true;
		upkeep->quiet_ms = now_ms;
	}
	if (!upkeep->is_due || lease_is_taken || now_ms - upkeep->quiet_ms < QUIET_MS)
		upkeep->begun_ms = now_ms;
	if (!upkeep->is_due || !capture[0] || now_ms - upkeep->quiet_ms < QUIET_MS)
		return;
	td_lease_renew(upkeep->lease);
	if (td_lease_is_busy(upkeep->lease)) {
		return;
	} else if (lease->read_ms < upkeep->quiet_ms + QUIET_MS ||
		   (lease_is_taken && now_ms - lease->read_ms >= ROUND_MS)) {
		td_lease_read(upkeep->lease);
	} else if (!lease->exists) {
		upkeep->is_due = false;
	} else if (now_ms - upkeep->begun_ms >= JOB_MS) {
		give_up(upkeep);
		upkeep->is_due = false;
	} else if (!lease_is_taken && !is_busy(upkeep) && now_ms - upkeep->round_ms >= ROUND_MS) {
		upkeep->round_ms = now_ms;
		upkeep->listing = td_ticdc_list_normal_changefeeds(
			upkeep->options->context->ticdc, &upkeep->options->context->process,
			on_running, upkeep);
	}
}

struct td_idle_schedulers *td_idle_schedulers_new(const struct td_managed_options *options,
						  struct td_lease *lease)
{
	struct td_idle_schedulers *upkeep = td_alloc(sizeof(*upkeep));

	upkeep->options = options;
	upkeep->lease = lease;
	upkeep->is_due = true;
	upkeep->quiet_ms = now(upkeep);
	return upkeep;
}

struct td_idle_schedulers *td_idle_schedulers_free(struct td_idle_schedulers *upkeep)
{
	td_idle_schedulers_stop(upkeep);
	free(upkeep);
	return NULL;
}
