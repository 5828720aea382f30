/* Implements refill.h. Two loops run side by side: each look probes the captures, and lists the
 * changefeeds that may be refilled now. The moves take one of those after the other. */
#include "moves/refill.h"

#include "api/drainrequest.h"
#include "api/pod.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "core/shared_timing.h"
#include "moves/batch.h"
#include "moves/connections.h"
#include "moves/refill_plan.h"
#include "ticdc/versions.h"

#include <string.h>

/* A drain pauses the balance of tables for this long (balanceDrainCooldown in TiCDC). */
#define BALANCE_PAUSE_MS 120000
/* No move begins after this time, because the maintainers have then returned. */
#define REFILL_MS 30000
/* The pause between two looks. */
#define LOOK_MS 500
/* The drains' shares of the connections leave room for this fraction of them. */
#define CONNECTIONS_DIVISOR 4
#define TABLES_MAX (500000 * sizeof(struct td_table))

struct refill_move {
	struct td_refill *refill;
	/* NULL unless the request is in flight. */
	struct td_ticdc_call *call;
};

struct td_refill {
	const struct td_context *context;
	char capture[TD_ID_MAX];
	struct td_timer *look_timer;
	int64_t until_ms;
	/* The newest checkpoint of the first list, which each changefeed must pass, or 0. A later
	 * time would let a DDL put the refill off until the maintainers return. */
	int64_t mark_wall_ms;
	/* The account of the connections, and a pointer to it that is NULL if they are free. */
	struct td_connections account;
	struct td_connections *connections;

	/* The local capture's address and place in the last look. */
	char address[TD_ADDRESS_MAX];
	struct td_refill_place place;
	/* The sorted names of the changefeeds that the last look allows to refill. */
	struct td_strv healthy;
	/* True if that look has found no other running changefeed. */
	bool are_all_healthy;

	/* The changefeeds that have had their turn, as the keys of an object. */
	json_t *served;
	/* The changefeed whose turn it is, its chosen tables, and how many have a request. */
	char changefeed[TD_NAME_MAX];
	struct td_ticdc_call *tables_call;
	struct td_buf tables;
	size_t requested;
	struct refill_move moves[TD_BATCH_MAX];
};

static void run_moves(struct td_refill *refill);

static int64_t now(const struct td_refill *refill)
{
	return td_loop_now_ms(refill->context->loop);
}

/* ---- what Kubernetes shows ---- */

static bool is_real_drain(const struct td_context *context, const struct td_drainrequest *drain)
{
	return drain->has_status && !drain->dry_run &&
	       td_drainrequest_is_of_cluster(drain, context->config->pod_selector);
}

static bool has_drain_paused_balance(const struct td_context *context)
{
	int64_t since_wall_ms = td_loop_wall_ms(context->loop) - BALANCE_PAUSE_MS;
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);
		bool is_recent = drain->is_drained && drain->finished_wall_ms > since_wall_ms;

		if (is_recent && is_real_drain(context, drain))
			return true;
	}
	return false;
}

static bool is_any_pod_leaving(const struct td_context *context)
{
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);

		if (!drain->is_finished && is_real_drain(context, drain))
			return true;
	}
	return td_pod_count_terminating(context->pods, "") > 0;
}

/* ---- the moves ---- */

static bool try_to_pay(struct td_refill *refill, unsigned cost)
{
	if (!td_connections_suffice(refill->connections, cost, now(refill)))
		return false;
	td_connections_spend(refill->connections, cost, now(refill));
	return true;
}

static void on_move(const struct td_response *response, const struct td_error *err, void *userdata)
{
	struct refill_move *move = userdata;

	(void)response;
	move->call = NULL;
	if (err->code != TD_OK)
		td_log(TD_LOG_DEBUG, "refill_move_failed", "error", err->text, NULL);
	run_moves(move->refill);
}

/* Returns NULL if as many moves are in progress as a drain may have. */
static struct refill_move *find_free_move(struct td_refill *refill)
{
	int64_t limit = td_max_ms(td_config_batch_size(refill->context->config), TD_BATCH_PART);

	for (int64_t i = 0; i < limit && i < TD_BATCH_MAX; i++)
		if (!refill->moves[i].call)
			return &refill->moves[i];
	return NULL;
}

/* True if the changefeed whose turn it is has a further table that may move. */
static bool has_table_to_move(const struct td_refill *refill)
{
	return refill->requested < refill->tables.len / sizeof(struct td_table) &&
	       td_strv_contains((const char *const *)refill->healthy.at, refill->healthy.count,
				refill->changefeed);
}

/* The request waits for its move, so that slow scans slow the refill down. */
static void move_next_table(struct td_refill *refill, struct refill_move *move)
{
	const struct td_context *context = refill->context;
	const struct td_table *tables = (const void *)refill->tables.data;

	move->refill = refill;
	move->call = td_ticdc_move_table_and_wait(context->ticdc, &context->process,
						  refill->changefeed, tables[refill->requested++],
						  refill->capture, on_move, move);
}

static void on_tables(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	struct td_refill *refill = userdata;
	/* A maintainer that has come here balances its tables itself. */
	bool has_returned = strcmp(list->maintainer, refill->address) == 0;

	refill->tables_call = NULL;
	if (err->code == TD_OK && !has_returned)
		td_refill_choose_tables(list, refill->place, &refill->tables);
	if (refill->tables.len)
		td_log(TD_LOG_INFO, "refill", "changefeed", refill->changefeed, "message",
		       "the sidecar moves this pod's share of the changefeed's tables here", NULL);
	run_moves(refill);
}

/* Returns a healthy changefeed that has not had its turn, or NULL. */
static const char *find_next_changefeed(const struct td_refill *refill)
{
	for (size_t i = 0; i < refill->healthy.count; i++)
		if (!json_object_get(refill->served, refill->healthy.at[i]))
			return refill->healthy.at[i];
	return NULL;
}

static void begin_turn(struct td_refill *refill, const char *changefeed)
{
	const struct td_context *context = refill->context;

	json_object_set_new(refill->served, changefeed, json_true());
	(void)td_strlcpy_utf8(refill->changefeed, sizeof(refill->changefeed), changefeed);
	td_buf_clear(&refill->tables);
	refill->requested = 0;
	refill->tables_call =
		td_ticdc_get_tables(context->ticdc, TD_FAMILY_NATIVE, &context->process, changefeed,
				    refill->capture, on_tables, refill);
}

static void run_moves(struct td_refill *refill)
{
	const char *next;

	if (refill->tables_call || is_any_pod_leaving(refill->context))
		return;
	while (has_table_to_move(refill)) {
		struct refill_move *move = find_free_move(refill);

		if (!move || !try_to_pay(refill, TD_COST_FORWARDED))
			return;
		move_next_table(refill, move);
	}
	next = find_next_changefeed(refill);
	if (next && try_to_pay(refill, TD_COST_LISTING))
		begin_turn(refill, next);
}

/* ---- the looks ---- */

/* Ends a look. Only the changefeeds that it then adds may be refilled. */
static void end_look(struct td_refill *refill)
{
	td_strv_done(&refill->healthy);
	refill->are_all_healthy = false;
	td_timer_arm(refill->look_timer, LOOK_MS);
}

static int64_t find_newest_checkpoint(const struct td_changefeed *changefeeds, size_t count)
{
	int64_t newest_wall_ms = 0;

	for (size_t i = 0; i < count; i++)
		newest_wall_ms = td_max_ms(newest_wall_ms, changefeeds[i].checkpoint_wall_ms);
	return newest_wall_ms;
}

static void on_changefeeds(const struct td_changefeed *changefeeds, size_t count,
			   const struct td_error *err, void *userdata)
{
	struct td_refill *refill = userdata;
	int64_t wall_ms = td_loop_wall_ms(refill->context->loop);

	end_look(refill);
	if (err->code != TD_OK)
		return;
	if (!refill->mark_wall_ms)
		refill->mark_wall_ms = find_newest_checkpoint(changefeeds, count);
	for (size_t i = 0; i < count; i++) {
		int64_t checkpoint_wall_ms = changefeeds[i].checkpoint_wall_ms;
		bool lags = wall_ms - checkpoint_wall_ms >= TD_LAG_MS;

		if (checkpoint_wall_ms > refill->mark_wall_ms && !lags)
			td_strv_add(&refill->healthy, &changefeeds[i].name, 1);
	}
	refill->are_all_healthy = refill->healthy.count == count;
	run_moves(refill);
}

/* True if the capture has responded, takes work, and has a version that is drained by default. */
static bool is_in_order(const struct td_probed_capture *capture)
{
	if (capture->reachability != TD_PROBED_ALIVE || capture->status.liveness != TD_ALIVE)
		return false;
	return !td_version_loses_rows_in_drain(capture->status.version);
}

/* TiCDC can still list the predecessor's capture, which is down. */
static bool allow_moves(const struct td_probed_capture *captures, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (captures[i].reachability != TD_PROBED_DOWN && !is_in_order(&captures[i]))
			return false;
	return true;
}

/* Notes the local capture's address and place. Returns false if it does not run. */
static bool locate_capture(struct td_refill *refill, const struct td_probed_capture *captures,
			   size_t count)
{
	struct td_refill_place place = {0};
	const char *address = NULL;

	for (size_t i = 0; i < count; i++) {
		if (captures[i].reachability != TD_PROBED_ALIVE)
			continue;
		if (strcmp(captures[i].capture.id, refill->capture) == 0) {
			address = captures[i].capture.address;
			place.index = place.captures;
		}
		place.captures++;
	}
	if (!address)
		return false;
	refill->place = place;
	return td_strlcpy_utf8(refill->address, sizeof(refill->address), address);
}

static void on_captures(struct td_probed_capture *captures, size_t count,
			const struct td_strv *maintained, const struct td_error *err,
			void *userdata)
{
	struct td_refill *refill = userdata;
	const struct td_context *context = refill->context;
	bool may_move = err->code == TD_OK && allow_moves(captures, count);

	(void)maintained;
	if (may_move && locate_capture(refill, captures, count))
		(void)td_ticdc_list_normal_changefeeds(context->ticdc, &context->process,
						       on_changefeeds, refill);
	else
		end_look(refill);
}

static bool is_over(const struct td_refill *refill)
{
	bool has_turn = refill->tables_call || has_table_to_move(refill);

	if (now(refill) >= refill->until_ms)
		return true;
	return refill->are_all_healthy && !has_turn && !find_next_changefeed(refill);
}

/* The requests for moves stay in flight, because TiCDC may not have read them yet. */
static void finish(struct td_refill *refill)
{
	refill->tables_call = td_ticdc_cancel(refill->tables_call);
	td_strv_done(&refill->healthy);
	td_buf_done(&refill->tables);
	json_object_clear(refill->served);
}

static void look(void *userdata)
{
	struct td_refill *refill = userdata;
	const struct td_context *context = refill->context;
	const struct td_captures_probe_options options = {.ticdc = context->ticdc,
							  .loop = context->loop,
							  .through = &context->process,
							  .except = "",
							  .timeout_ms = TD_PROBE_MS};

	if (is_over(refill))
		finish(refill);
	else if (is_any_pod_leaving(context))
		end_look(refill);
	else
		(void)td_captures_probe_start(&options, on_captures, refill);
}

struct td_refill *td_refill_start(const struct td_context *context, const char *capture)
{
	struct td_refill *refill;

	if (td_config_stops_at_once(context->config) || !has_drain_paused_balance(context))
		return NULL;
	refill = td_alloc(sizeof(*refill));
	refill->context = context;
	(void)td_strlcpy_utf8(refill->capture, sizeof(refill->capture), capture);
	refill->until_ms = now(refill) + REFILL_MS;
	refill->account.share = td_connections_share(context) / CONNECTIONS_DIVISOR;
	if (td_connections_are_limited(context, TD_FAMILY_NATIVE))
		refill->connections = &refill->account;
	refill->served = json_object();
	td_buf_init(&refill->tables, TABLES_MAX);
	refill->look_timer = td_timer_new(context->loop, look, refill);
	td_timer_arm(refill->look_timer, 0);
	return refill;
}
