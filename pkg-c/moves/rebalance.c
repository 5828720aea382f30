/* Implements rebalance.h. Each "look" probes the captures, and then lists the checkpoints. Several
 * "turns" run side by side, so that a silent maintainer holds up only its own changefeed. A turn
 * lists a changefeed's tables, and requests their moves without waiting for their end. */
#include "moves/rebalance.h"

#include "api/drainrequest.h"
#include "api/pod.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "core/shared_timing.h"
#include "health/lag_watch.h"
#include "moves/connections.h"
#include "moves/rebalance_plan.h"
#include "ticdc/versions.h"

#include <string.h>

/* TiCDC's balancer looks this often, begins at most so many moves of a changefeed at once, and is
 * paused for this long by a drain (maintainer/scheduler/balance.go and drain_common.go). */
#define BALANCE_PERIOD_MS 5000
#define BALANCE_BATCH 1024
#define BALANCE_PAUSE_MS 120000
/* No move begins after this time, because the maintainers have then returned. */
#define REBALANCE_MS 30000
/* The pause between two looks. It grows by 1 ms for so many changefeeds, whose list takes CPU. */
#define LOOK_MS 500
#define CHANGEFEEDS_PER_MS 4
#define TURNS_MAX 10
/* The drains' shares of the connections leave room for this fraction of them. */
#define CONNECTIONS_DIVISOR 4

struct turn {
	struct td_rebalance *rebalance;
	/* The request in flight, or NULL if no changefeed has this turn. */
	struct td_ticdc_call *call;
	char changefeed[TD_NAME_MAX];
	/* The chosen tables, as an array of struct td_table, and how many have had a request. */
	struct td_buf tables;
	size_t requested;
};

struct td_rebalance {
	const struct td_context *context;
	char capture[TD_ID_MAX];
	int64_t until_ms;
	struct td_timer *look_timer;
	/* The account of the connections, and a pointer to it that is NULL if they are free. */
	struct td_connections account;
	struct td_connections *connections;
	/* The local capture's address and place in the last look. */
	char address[TD_ADDRESS_MAX];
	struct td_rebalance_place place;
	struct td_lag_watch watch;
	/* The search for the next changefeed goes on at this index, modulo their number. */
	size_t cursor;
	/* When each changefeed that has had a turn may get the next, by its name. INT64_MAX means
	 * never. */
	json_t *due_ms;
	struct turn turns[TURNS_MAX];
};

static void begin_turns(struct td_rebalance *rebalance);

static int64_t now(const struct td_rebalance *rebalance)
{
	return td_loop_now_ms(rebalance->context->loop);
}

/* ---- what Kubernetes shows ---- */

static bool is_real_drain(const struct td_context *context, const struct td_drainrequest *drain)
{
	return drain->has_status && !drain->dry_run &&
	       td_drainrequest_is_of_cluster(drain, context->config->pod_selector);
}

/* A drain that has not ended well shows by its maintainers, which the sidecar never moves. */
static bool has_drain_paused_balance(const struct td_context *context)
{
	int64_t since_wall_ms = td_loop_wall_ms(context->loop) - BALANCE_PAUSE_MS;
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);
		bool has_begun =
			drain->is_drained || drain->left.maintainers < drain->initial.maintainers;

		if (has_begun && drain->finished_wall_ms > since_wall_ms &&
		    is_real_drain(context, drain))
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

static bool may_move(const struct td_rebalance *rebalance)
{
	const struct td_context *context = rebalance->context;

	if (now(rebalance) >= rebalance->until_ms || td_config_stops_at_once(context->config))
		return false;
	return has_drain_paused_balance(context) && !is_any_pod_leaving(context);
}

/* ---- the turns ---- */

static bool try_to_pay(struct td_rebalance *rebalance, unsigned cost)
{
	if (!td_connections_suffice(rebalance->connections, cost, now(rebalance)))
		return false;
	td_connections_spend(rebalance->connections, cost, now(rebalance));
	return true;
}

static void set_due(const struct turn *turn, int64_t due_ms)
{
	json_object_set_new(turn->rebalance->due_ms, turn->changefeed, json_integer(due_ms));
}

static int64_t due_ms_of(const struct td_rebalance *rebalance,
			 const struct td_known_changefeed *changefeed)
{
	return json_integer_value(json_object_get(rebalance->due_ms, changefeed->name));
}

/* A changefeed that needed moves gets a further turn, because a move can fail, and a new table can
 * raise the share. */
static void end_turn(struct turn *turn)
{
	turn->call = NULL;
	if (turn->tables.len)
		set_due(turn, now(turn->rebalance) + BALANCE_PERIOD_MS);
	td_buf_done(&turn->tables);
	begin_turns(turn->rebalance);
}

/* A maintainer that moves refuses requests for a moment, so a failure is no warning. */
static void log_failure(const struct turn *turn, const struct td_error *err)
{
	td_log(TD_LOG_INFO, "rebalance_failed", "changefeed", turn->changefeed, "error", err->text,
	       NULL);
}

static void on_move(const struct td_response *response, const struct td_error *err, void *userdata);

static void move_next_table(struct turn *turn)
{
	struct td_rebalance *rebalance = turn->rebalance;
	const struct td_context *context = rebalance->context;
	const struct td_table *tables = (const void *)turn->tables.data;
	bool has_table = turn->requested < turn->tables.len / sizeof(*tables);

	if (!has_table || !may_move(rebalance) || !try_to_pay(rebalance, TD_COST_FORWARDED)) {
		end_turn(turn);
		return;
	}
	turn->call = td_ticdc_post_move_table(context->ticdc, TD_FAMILY_NATIVE, &context->process,
					      turn->changefeed, tables[turn->requested++],
					      rebalance->capture, on_move, turn);
}

static void on_move(const struct td_response *response, const struct td_error *err, void *userdata)
{
	struct turn *turn = userdata;

	(void)response;
	if (err->code == TD_OK) {
		move_next_table(turn);
		return;
	}
	log_failure(turn, err);
	end_turn(turn);
}

static void on_tables(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	struct turn *turn = userdata;
	struct td_rebalance *rebalance = turn->rebalance;
	/* A maintainer that has come here balances its tables itself. */
	bool has_returned = strcmp(list->maintainer, rebalance->address) == 0;

	if (err->code != TD_OK) {
		log_failure(turn, err);
		set_due(turn, now(rebalance) + BALANCE_PERIOD_MS);
	} else if (!has_returned) {
		td_rebalance_choose_tables(list, rebalance->place, &turn->tables);
	}
	if (turn->tables.len)
		td_log(TD_LOG_INFO, "rebalance", "changefeed", turn->changefeed, "message",
		       "the sidecar asks TiCDC for this pod's share of the tables", NULL);
	move_next_table(turn);
}

static void begin_turn(struct td_rebalance *rebalance, struct turn *turn, const char *changefeed)
{
	const struct td_context *context = rebalance->context;

	*turn = (struct turn){.rebalance = rebalance};
	(void)td_strlcpy_utf8(turn->changefeed, sizeof(turn->changefeed), changefeed);
	td_buf_init(&turn->tables, BALANCE_BATCH * sizeof(struct td_table));
	set_due(turn, INT64_MAX);
	turn->call = td_ticdc_get_tables(context->ticdc, TD_FAMILY_NATIVE, &context->process,
					 changefeed, rebalance->capture, on_tables, turn);
}

/* A look that fails adds no list, so each changefeed soon fails this test. */
static bool is_healthy(const struct td_known_changefeed *changefeed, int64_t now_ms)
{
	const struct td_checkpoint *checkpoint = &changefeed->listed;
	bool has_just_advanced = checkpoint->advanced_after_ms != TD_NEVER_MS &&
				 now_ms - checkpoint->seen_ms <= TD_SECOND_LIST_MS;

	return has_just_advanced && td_sink_judge(changefeed) == TD_SINK_KEEPS_UP;
}

static bool is_due(const struct td_rebalance *rebalance,
		   const struct td_known_changefeed *changefeed)
{
	return due_ms_of(rebalance, changefeed) <= now(rebalance) &&
	       is_healthy(changefeed, now(rebalance));
}

/* Limited connections allow one turn at a time, because the lists would otherwise use them up. */
static struct turn *find_free_turn(struct td_rebalance *rebalance)
{
	size_t count = rebalance->connections ? 1 : TURNS_MAX;

	for (size_t i = 0; i < count; i++)
		if (!rebalance->turns[i].call)
			return &rebalance->turns[i];
	return NULL;
}

static void begin_turns(struct td_rebalance *rebalance)
{
	const struct td_known_changefeeds *known = &rebalance->watch.known;
	size_t count = known->count;

	if (!may_move(rebalance))
		return;
	for (size_t i = 0; i < count; i++) {
		struct turn *turn = find_free_turn(rebalance);
		const struct td_known_changefeed *changefeed;

		if (!turn)
			return;
		changefeed = &known->at[rebalance->cursor++ % count];
		if (is_due(rebalance, changefeed) && try_to_pay(rebalance, TD_COST_LISTING))
			begin_turn(rebalance, turn, changefeed->name);
	}
}

/* ---- the looks ---- */

static void schedule_look(struct td_rebalance *rebalance)
{
	int64_t list_ms = (int64_t)rebalance->watch.known.count / CHANGEFEEDS_PER_MS;

	td_timer_arm(rebalance->look_timer, LOOK_MS + list_ms);
}

static void on_changefeeds(const struct td_changefeed *changefeeds, size_t count,
			   const struct td_error *err, void *userdata)
{
	struct td_rebalance *rebalance = userdata;
	bool is_partial = td_ticdc_listed_keyspaces(rebalance->context->ticdc)->is_partial;

	if (err->code == TD_OK && !is_partial) {
		td_known_follow_list(&rebalance->watch.known, changefeeds, count, now(rebalance),
				     td_loop_wall_ms(rebalance->context->loop));
		td_lag_watch_explain(&rebalance->watch);
		begin_turns(rebalance);
	}
	schedule_look(rebalance);
}

/* True if the capture has responded, takes work, and has a version that is drained. */
static bool is_in_order(const struct td_probed_capture *capture)
{
	if (capture->reachability != TD_PROBED_ALIVE || capture->status.liveness != TD_ALIVE)
		return false;
	return !td_version_loses_rows_in_drain(capture->status.version);
}

/* TiCDC can still list the predecessor's capture, which is down. */
static bool are_in_order(const struct td_probed_capture *captures, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (captures[i].reachability != TD_PROBED_DOWN && !is_in_order(&captures[i]))
			return false;
	return true;
}

/* Notes the local capture's address and place. Returns false if it does not run. */
static bool locate_capture(struct td_rebalance *rebalance, const struct td_probed_capture *captures,
			   size_t count)
{
	struct td_rebalance_place place = {0};
	const char *address = NULL;

	for (size_t i = 0; i < count; i++) {
		if (captures[i].reachability != TD_PROBED_ALIVE)
			continue;
		if (strcmp(captures[i].capture.id, rebalance->capture) == 0) {
			address = captures[i].capture.address;
			place.index = place.captures;
		}
		place.captures++;
	}
	if (!address)
		return false;
	rebalance->place = place;
	return td_strlcpy_utf8(rebalance->address, sizeof(rebalance->address), address);
}

static void on_captures(struct td_probed_capture *captures, size_t count,
			const struct td_strv *maintained, const struct td_error *err,
			void *userdata)
{
	struct td_rebalance *rebalance = userdata;
	const struct td_context *context = rebalance->context;
	bool is_at_rest = err->code == TD_OK && are_in_order(captures, count);

	(void)maintained;
	if (is_at_rest && locate_capture(rebalance, captures, count))
		(void)td_ticdc_list_normal_changefeeds(context->ticdc, &context->process,
						       on_changefeeds, rebalance);
	else
		schedule_look(rebalance);
}

/* True if each changefeed has had a turn in which it needed no move. */
static bool is_balanced(const struct td_rebalance *rebalance)
{
	const struct td_known_changefeeds *known = &rebalance->watch.known;

	for (size_t i = 0; i < TURNS_MAX; i++)
		if (rebalance->turns[i].call)
			return false;
	for (size_t i = 0; i < known->count; i++)
		if (due_ms_of(rebalance, &known->at[i]) != INT64_MAX)
			return false;
	return known->count > 0;
}

static void look(void *userdata)
{
	struct td_rebalance *rebalance = userdata;
	const struct td_context *context = rebalance->context;
	const struct td_captures_probe_options options = {.ticdc = context->ticdc,
							  .loop = context->loop,
							  .through = &context->process,
							  .except = "",
							  .timeout_ms = TD_PROBE_MS};

	if (now(rebalance) >= rebalance->until_ms || is_balanced(rebalance)) {
		td_lag_watch_done(&rebalance->watch);
		json_object_clear(rebalance->due_ms);
	} else if (may_move(rebalance)) {
		(void)td_captures_probe_start(&options, on_captures, rebalance);
	} else {
		schedule_look(rebalance);
	}
}

struct td_rebalance *td_rebalance_start(const struct td_context *context, const char *capture)
{
	struct td_rebalance *rebalance = td_alloc(sizeof(*rebalance));

	rebalance->context = context;
	(void)td_strlcpy_utf8(rebalance->capture, sizeof(rebalance->capture), capture);
	rebalance->until_ms = now(rebalance) + REBALANCE_MS;
	rebalance->account.share = td_connections_share(context) / CONNECTIONS_DIVISOR;
	if (td_connections_are_limited(context, TD_FAMILY_NATIVE))
		rebalance->connections = &rebalance->account;
	td_lag_watch_init(&rebalance->watch, context, NULL, NULL);
	rebalance->due_ms = json_object();
	rebalance->look_timer = td_timer_new(context->loop, look, rebalance);
	td_timer_arm(rebalance->look_timer, 0);
	return rebalance;
}
