/* Implements rebalance.h. Each "look" surveys the captures, lists the checkpoints, and gives the
 * mover the changefeeds that are due. */
#include "moves/rebalance.h"

#include "api/drainrequest.h"
#include "api/pod.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "core/shared_timing.h"
#include "health/lag_watch.h"
#include "moves/budget.h"
#include "moves/executor.h"
#include "moves/rebalance_plan.h"
#include "ticdc/versions.h"
#include "view/survey.h"

#include <stdlib.h>
#include <string.h>

/* TiCDC's balancer looks this often, begins at most so many moves of a changefeed at once, and is
 * paused for this long by a drain (maintainer/scheduler/balance.go and drain_common.go). */
constexpr int64_t BALANCE_PERIOD_MS = 5000;
constexpr size_t BALANCE_BATCH = 1024;
constexpr int64_t BALANCE_PAUSE_MS = 120000;
/* No move begins after this time, because the maintainers have then returned. */
constexpr int64_t REBALANCE_MS = 30000;
/* The pause between two looks. It grows by 1 ms for so many changefeeds, whose list takes CPU. */
constexpr int64_t LOOK_MS = 500;
constexpr size_t CHANGEFEEDS_PER_MS = 4;
/* The same pause while a changefeed awaits the list that shows its first advance. */
constexpr int64_t FIRST_LOOK_MS = 200;

struct td_rebalance {
	const struct td_context *context;
	char capture[TD_ID_MAX];
	const struct td_opening_sinks *sinks;
	int64_t began_ms;
	struct td_timer *look_timer;
	struct td_survey survey;
	struct td_reader changefeeds;
	struct td_lag_watch watch;
	/* The local capture's address and place in the last look. */
	char address[TD_ADDRESS_MAX];
	struct td_rebalance_place place;
	/* NULL once the rebalance has ended. */
	struct td_executor *executor;
	/* With TLS: the moves' account, and the largest size that the looks have shown. */
	struct td_connections connections;
	struct td_cluster_size size;
	/* The tables that were last chosen, as an array of struct td_table. */
	struct td_buf tables;
	/* When each changefeed that has been listed is due again, by its name. INT64_MAX means
	 * never. */
	json_t *due_ms;
};

static int64_t now(const struct td_rebalance *rebalance)
{
	return td_loop_now_ms(rebalance->context->loop);
}

static bool has_lasted(const struct td_rebalance *rebalance, int64_t span_ms)
{
	return now(rebalance) - rebalance->began_ms >= span_ms;
}

/* ---- what Kubernetes shows ---- */

static bool is_real_drain(const struct td_context *context, const struct td_drainrequest *drain)
{
	return drain->has_status && !drain->dry_run &&
	       td_drainrequest_is_of_cluster(drain, context->config->pod_selector);
}

/* A drain that has not ended well shows by its maintainers, which the sidecar never moves. */
bool td_rebalance_is_needed(const struct td_context *context)
{
	int64_t since_wall_ms = td_loop_wall_ms(context->loop) - BALANCE_PAUSE_MS;
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);
		bool has_begun =
			drain->is_drained || drain->left.maintainers < drain->initial.maintainers;

		if (has_begun && !drain->is_classic && drain->finished_wall_ms > since_wall_ms &&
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

	if (has_lasted(rebalance, REBALANCE_MS) || td_config_stops_at_once(context->config))
		return false;
	return td_rebalance_is_needed(context) && !is_any_pod_leaving(context);
}

/* ---- the plan ---- */

static void set_due(struct td_rebalance *rebalance, const char *changefeed, int64_t due_ms)
{
	json_object_set_new(rebalance->due_ms, changefeed, json_integer(due_ms));
}

static int64_t due_ms_of(const struct td_rebalance *rebalance, const char *changefeed)
{
	return json_integer_value(json_object_get(rebalance->due_ms, changefeed));
}

/* A look that fails adds no list, so each changefeed soon fails this test. */
static bool is_healthy(const struct td_known_changefeed *changefeed, int64_t now_ms)
{
	const struct td_checkpoint *checkpoint = &changefeed->listed;
	bool has_just_advanced = checkpoint->advanced_after_ms != TD_NEVER_MS &&
				 now_ms - checkpoint->seen_ms <= TD_SECOND_LIST_MS;

	return has_just_advanced && td_sink_judge(changefeed) == TD_SINK_KEEPS_UP;
}

static bool is_due(const struct td_rebalance *rebalance, const char *name)
{
	const struct td_known_changefeed *changefeed = td_known_find(&rebalance->watch.known, name);

	if (!changefeed || due_ms_of(rebalance, name) > now(rebalance))
		return false;
	if (td_opening_sinks_include(rebalance->sinks, name))
		return false;
	return is_healthy(changefeed, now(rebalance));
}

/* A maintainer that moves refuses requests for a moment, so a failure is no warning. */
static void log_failure(const char *changefeed, const struct td_error *err)
{
	td_log(TD_LOG_INFO, "rebalance_failed", "changefeed", changefeed, "error", err->text, NULL);
}

/* A changefeed that needs moves is listed again, because a move can fail, and a new table can raise
 * the share. */
static void choose_tables(struct td_rebalance *rebalance, const char *changefeed,
			  const struct td_table_list *list)
{
	/* A maintainer that has come here balances its tables itself. */
	bool has_returned = strcmp(list->maintainer, rebalance->address) == 0;

	if (!has_returned && !list->closes_late)
		td_rebalance_choose_tables(list, rebalance->place, &rebalance->tables);
	if (!rebalance->tables.len) {
		set_due(rebalance, changefeed, INT64_MAX);
		return;
	}
	set_due(rebalance, changefeed, now(rebalance) + BALANCE_PERIOD_MS);
	td_log(TD_LOG_INFO, "rebalance", "changefeed", changefeed, "message",
	       "the sidecar asks TiCDC for this pod's share of the tables", NULL);
}

static bool on_listed(const char *changefeed, struct td_table_list *list,
		      const struct td_error *err, void *userdata)
{
	struct td_rebalance *rebalance = userdata;

	td_buf_clear(&rebalance->tables);
	if (err->code != TD_OK) {
		log_failure(changefeed, err);
		set_due(rebalance, changefeed, now(rebalance) + BALANCE_PERIOD_MS);
	} else if (may_move(rebalance) && is_due(rebalance, changefeed)) {
		choose_tables(rebalance, changefeed, list);
	}
	list->tables = (const void *)rebalance->tables.data;
	list->count = rebalance->tables.len / sizeof(*list->tables);
	/* The moves have only one destination, so the other captures' shares do not matter. */
	list->share_count = 0;
	return true;
}

static bool on_move(const struct td_move *move, const struct td_error *err, void *userdata)
{
	struct td_rebalance *rebalance = userdata;

	set_due(rebalance, move->changefeed, now(rebalance) + BALANCE_PERIOD_MS);
	if (err->code != TD_OK)
		log_failure(move->changefeed, err);
	return err->code == TD_OK && may_move(rebalance);
}

static void fetch_due_changefeeds(struct td_rebalance *rebalance)
{
	static const struct td_move_plan plan = {.listed = on_listed, .responded = on_move};
	const struct td_known_changefeeds *known = &rebalance->watch.known;
	struct td_strv names = {0};

	for (size_t i = 0; i < known->count; i++) {
		const char *name = known->at[i].name;

		if (is_due(rebalance, name))
			td_strv_add(&names, &name, 1);
	}
	td_executor_fetch(rebalance->executor, &names, &plan);
	td_strv_done(&names);
}

/* ---- the looks ---- */

/* True if each changefeed has had a list of its tables. */
static bool has_listed_all(const struct td_rebalance *rebalance)
{
	const struct td_known_changefeeds *known = &rebalance->watch.known;

	for (size_t i = 0; i < known->count; i++)
		if (!due_ms_of(rebalance, known->at[i].name))
			return false;
	return known->listed_ms != 0;
}

/* A changefeed that lags may never get its moves. So once the sinks have opened, the first requests
 * get no longer than TiCDC's own balancer would take. */
static bool is_too_late_to_begin(const struct td_rebalance *rebalance)
{
	int64_t opened_ms = td_max_ms(rebalance->began_ms, rebalance->sinks->until_ms);

	return has_lasted(rebalance, TD_OPENING_SINKS_MS) ||
	       now(rebalance) - opened_ms >= BALANCE_PERIOD_MS;
}

bool td_rebalance_is_beginning(const struct td_rebalance *rebalance)
{
	if (!rebalance->executor || is_too_late_to_begin(rebalance) || !may_move(rebalance))
		return false;
	return !has_listed_all(rebalance) || !td_executor_has_requested_all(rebalance->executor);
}

static void schedule_look(struct td_rebalance *rebalance)
{
	int64_t list_ms = (int64_t)(rebalance->watch.known.count / CHANGEFEEDS_PER_MS);
	int64_t pause_ms = td_rebalance_is_beginning(rebalance) ? FIRST_LOOK_MS : LOOK_MS;

	td_timer_arm(rebalance->look_timer, pause_ms + list_ms);
}

static void on_changefeeds(const struct td_reading *list, void *userdata)
{
	struct td_rebalance *rebalance = userdata;

	if (list->err.code == TD_OK && !list->keyspaces.is_partial) {
		td_known_follow_list(&rebalance->watch.known, list->normal, list->normal_count,
				     list->ended_ms, list->ended_wall_ms);
		td_lag_watch_explain(&rebalance->watch);
		if (may_move(rebalance))
			fetch_due_changefeeds(rebalance);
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

static bool has_limited_connections(const struct td_rebalance *rebalance)
{
	return td_connections_are_limited(rebalance->context, TD_FAMILY_NATIVE);
}

/* Tables that move, or that start anew after a plain stop, are in no capture's metrics. So the size
 * is read again if the connections run out too early. */
static bool needs_size(const struct td_rebalance *rebalance)
{
	bool is_spent = !td_connections_suffice(&rebalance->connections, 2 * TD_COST_LISTING,
						now(rebalance));

	if (!has_limited_connections(rebalance))
		return false;
	return !rebalance->size.captures || (is_spent && td_rebalance_is_beginning(rebalance));
}

static void share_connections(struct td_rebalance *rebalance, const struct td_survey *survey)
{
	struct td_cluster_size size;

	if (td_cluster_size_find(survey, &size) && size.tables >= rebalance->size.tables)
		rebalance->size = size;
	rebalance->connections.share = td_budget_for_fetch(rebalance->context, rebalance->size);
}

static void on_captures(struct td_survey *survey, void *userdata)
{
	struct td_rebalance *rebalance = userdata;
	bool is_at_rest =
		survey->err.code == TD_OK && are_in_order(survey->captures, survey->count);

	if (is_at_rest && has_limited_connections(rebalance))
		share_connections(rebalance, survey);
	if (is_at_rest && locate_capture(rebalance, survey->captures, survey->count))
		td_view_demand(&rebalance->changefeeds,
			       &(struct td_demand){.part = TD_VIEW_CHANGEFEEDS});
	else
		schedule_look(rebalance);
}

/* True if each changefeed has had a list that showed no need for a move. */
static bool is_balanced(const struct td_rebalance *rebalance)
{
	const struct td_known_changefeeds *known = &rebalance->watch.known;

	for (size_t i = 0; i < known->count; i++)
		if (due_ms_of(rebalance, known->at[i].name) != INT64_MAX)
			return false;
	return known->count > 0;
}

static void end(struct td_rebalance *rebalance)
{
	rebalance->executor = td_executor_free(rebalance->executor);
	td_survey_done(&rebalance->survey);
	td_reader_done(&rebalance->changefeeds);
	td_lag_watch_done(&rebalance->watch);
	td_buf_done(&rebalance->tables);
	json_object_clear(rebalance->due_ms);
}

static void survey_captures(struct td_rebalance *rebalance)
{
	bool reads_metrics = needs_size(rebalance);
	const struct td_survey_demand demand = {.reads_metrics = reads_metrics,
						.timeout_ms =
							reads_metrics ? TD_SIZE_MS : TD_PROBE_MS};

	td_survey_start(&rebalance->survey, &demand);
}

static void look(void *userdata)
{
	struct td_rebalance *rebalance = userdata;

	if (has_lasted(rebalance, REBALANCE_MS) || is_balanced(rebalance)) {
		end(rebalance);
	} else if (may_move(rebalance)) {
		survey_captures(rebalance);
	} else {
		td_executor_restrict(rebalance->executor, 0);
		schedule_look(rebalance);
	}
}

static struct td_executor *executor_new(struct td_rebalance *rebalance)
{
	const struct td_context *context = rebalance->context;
	bool is_limited = has_limited_connections(rebalance);

	return td_executor_new(&(struct td_executor_options){
		.context = context,
		.process = &context->process,
		.capture = rebalance->capture,
		.family = TD_FAMILY_NATIVE,
		.connections = is_limited ? &rebalance->connections : NULL,
		.userdata = rebalance});
}

struct td_rebalance *td_rebalance_start(const struct td_context *context, const char *capture,
					const struct td_opening_sinks *sinks)
{
	struct td_rebalance *rebalance = td_alloc(sizeof(*rebalance));

	rebalance->context = context;
	(void)td_strlcpy_utf8(rebalance->capture, sizeof(rebalance->capture), capture);
	rebalance->sinks = sinks;
	rebalance->began_ms = now(rebalance);
	rebalance->survey =
		(struct td_survey){.context = context, .done = on_captures, .userdata = rebalance};
	rebalance->changefeeds = (struct td_reader){
		.context = context, .done = on_changefeeds, .userdata = rebalance};
	td_lag_watch_init(&rebalance->watch, context, NULL, NULL);
	rebalance->executor = executor_new(rebalance);
	td_buf_init(&rebalance->tables, BALANCE_BATCH * sizeof(struct td_table));
	rebalance->due_ms = json_object();
	rebalance->look_timer = td_timer_new(context->loop, look, rebalance);
	td_timer_arm(rebalance->look_timer, 0);
	return rebalance;
}
