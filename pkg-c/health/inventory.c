/* Implements inventory.h. */
#include "health/inventory.h"

#include "base/memory.h"
#include "health/checkpoints.h"

#include <stdlib.h>

/* With many tables, the first byte of the metrics can take 11 s. */
#define METRICS_MS 30000

void td_inventory_done(struct td_inventory *inventory)
{
	td_reader_done(&inventory->list);
	td_survey_done(&inventory->survey);
	json_decref(inventory->listed);
	inventory->listed = NULL;
	json_decref(inventory->resolved);
	inventory->resolved = NULL;
	json_decref(inventory->interventions);
	inventory->interventions = NULL;
	inventory->has_list = false;
	inventory->has_all_checkpoints = false;
	td_jump_reports_done(&inventory->reports);
	for (size_t i = 0; i < inventory->count; i++) {
		td_strv_done(&inventory->captures[i].maintainers);
		td_strv_done(&inventory->captures[i].managers);
		td_strv_done(&inventory->captures[i].ddls);
		td_operators_done(&inventory->captures[i].operators);
		json_decref(inventory->captures[i].checkpoints);
		json_decref(inventory->captures[i].lags);
	}
	free(inventory->captures);
	inventory->captures = NULL;
	inventory->count = 0;
	inventory->silent_pod[0] = '\0';
	inventory->joined_pods = 0;
	inventory->is_classic = false;
	inventory->coordinator_id[0] = '\0';
	json_decref(inventory->slowest_tables);
	inventory->slowest_tables = NULL;
}

static void add_checkpoints(struct td_inventory_capture *capture,
			    const struct td_capture_load *load)
{
	capture->checkpoints = json_object();
	capture->lags = json_object();
	capture->lacks_checkpoints = load->gaps.missing & TD_METRIC_CHECKPOINTS;
	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_DISPATCHERS]; i++) {
		const char *name = load->changefeeds[TD_WORK_DISPATCHERS][i];

		(void)json_object_set_new(capture->checkpoints, name,
					  json_integer(load->dispatchers[i].checkpoint_wall_ms));
		(void)json_object_set_new(capture->lags, name,
					  json_integer(load->dispatchers[i].lag_ms));
	}
}

/* Returns 0 if the changefeed has no such time. */
static int64_t time_in(const json_t *times, const char *changefeed)
{
	return json_integer_value(json_object_get(times, changefeed));
}

/* A former coordinator or log coordinator keeps its last values, so the latest time counts. */
static void add_latest_times(json_t *latest, const struct td_changefeed_time *times, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (times[i].wall_ms > time_in(latest, times[i].changefeed))
			(void)json_object_set_new(latest, times[i].changefeed,
						  json_integer(times[i].wall_ms));
}

static json_t *new_slowest_tables(const struct td_capture_load *load)
{
	json_t *tables = json_object();

	for (size_t i = 0; i < load->slowest_table_count; i++)
		(void)json_object_set_new(tables, load->slowest_tables[i].changefeed,
					  json_integer(load->slowest_tables[i].id));
	return tables;
}

static void on_load(const struct td_probed_capture *probed, void *userdata)
{
	struct td_inventory *inventory = userdata;
	const struct td_capture_load *load = probed->load;
	struct td_inventory_capture capture = {0};
	bool lacks_tables = load->gaps.missing & TD_METRIC_TABLES;

	memcpy(capture.id, load->status.id, sizeof(capture.id));
	(void)td_strlcpy_utf8(capture.pod, sizeof(capture.pod), capture.id);
	capture.is_marked = load->status.liveness != TD_ALIVE;
	add_checkpoints(&capture, load);
	add_latest_times(inventory->resolved, load->resolved_times, load->resolved_count);
	add_latest_times(inventory->interventions, load->interventions, load->intervention_count);
	td_strv_add(&capture.ddls, load->ddl_changefeeds, load->ddl_count);
	td_operators_init(&capture.operators, load);
	td_strv_add(&capture.maintainers, load->changefeeds[TD_WORK_MAINTAINERS],
		    load->changefeed_counts[TD_WORK_MAINTAINERS]);
	if (load->is_classic && !lacks_tables)
		td_strv_add(&capture.managers, load->changefeeds[TD_WORK_DISPATCHERS],
			    load->changefeed_counts[TD_WORK_DISPATCHERS]);
	else
		td_strv_add(&capture.managers, load->manager_changefeeds, load->manager_count);
	inventory->is_classic |= load->is_classic;
	if (load->status.is_coordinator && !inventory->slowest_tables) {
		memcpy(inventory->coordinator_id, capture.id, sizeof(capture.id));
		inventory->slowest_tables = new_slowest_tables(load);
	}
	inventory->captures =
		td_realloc(inventory->captures, (inventory->count + 1) * sizeof(capture));
	inventory->captures[inventory->count++] = capture;
}

static void add_pod(struct td_inventory *inventory, const struct td_probed_capture *probed)
{
	const struct td_kube_object *pod =
		td_pod_for_address(inventory->context->pods, probed->capture.address, "");
	const char *name = pod ? pod->name : probed->capture.address;
	bool is_replaced = pod && probed->has_no_connection &&
			   !td_pod_has_outlasted_predecessor(pod, inventory->began_wall_ms);

	/* A capture that is down, or whose replacement is starting, has lost its rows already. */
	if (probed->reachability == TD_PROBED_SILENT && !is_replaced)
		inventory->has_all_checkpoints = false;
	if (probed->reachability != TD_PROBED_ALIVE)
		(void)td_strlcpy_utf8(inventory->silent_pod, TD_ADDRESS_MAX, name);
	else if (pod && probed->status.liveness == TD_ALIVE)
		inventory->joined_pods++;
	for (size_t i = 0; i < inventory->count; i++)
		if (strcmp(inventory->captures[i].id, probed->capture.id) == 0)
			(void)td_strlcpy_utf8(inventory->captures[i].pod, TD_ADDRESS_MAX, name);
}

static int compare_pods(const void *a, const void *b)
{
	return strcmp(((const struct td_inventory_capture *)a)->pod,
		      ((const struct td_inventory_capture *)b)->pod);
}

static void on_surveyed(struct td_survey *survey, void *userdata)
{
	struct td_inventory *inventory = userdata;
	const struct td_error *err = &survey->err;
	bool lacks_keyspace = td_reading_lacks_new_keyspace(inventory->list.last, survey->context);

	if (lacks_keyspace && !inventory->is_repeated) {
		td_inventory_start_within(inventory, inventory->timeout_ms);
		inventory->is_repeated = true;
		return;
	}
	inventory->ended_ms = td_loop_now_ms(inventory->context->loop);
	inventory->err = *err;
	inventory->has_all_checkpoints = err->code == TD_OK;
	for (size_t i = 0; i < survey->count; i++)
		add_pod(inventory, &survey->captures[i]);
	for (size_t i = 0; i < inventory->count; i++)
		inventory->has_all_checkpoints &= !inventory->captures[i].lacks_checkpoints;
	/* Another sidecar may have reported a jump while this read has waited for a capture. */
	if (!inventory->has_list || !inventory->has_all_checkpoints)
		td_jump_reports_collect(&inventory->reports, inventory->context);
	/* The captures respond in any order, and each change of a message costs a write. */
	if (inventory->count)
		qsort(inventory->captures, inventory->count, sizeof(*inventory->captures),
		      compare_pods);
	td_survey_done(survey);
	inventory->done(inventory->userdata);
}

/* Without the list, the inventory still shows all but the jumps. */
static void on_list(const struct td_reading *list, void *userdata)
{
	struct td_inventory *inventory = userdata;
	const struct td_survey_demand demand = {.relay = &inventory->relay,
						.reads_metrics = true,
						.timeout_ms = inventory->timeout_ms};

	inventory->listed = json_object();
	inventory->resolved = json_object();
	inventory->interventions = json_object();
	inventory->has_list = list->err.code == TD_OK;
	inventory->keyspaces = list->keyspaces;
	for (size_t i = 0; i < list->changefeed_count; i++)
		(void)json_object_set_new(inventory->listed, list->changefeeds[i].name,
					  json_integer(list->changefeeds[i].checkpoint_wall_ms));
	inventory->survey = (struct td_survey){.context = inventory->context,
					       .done = on_surveyed,
					       .arrived = on_load,
					       .userdata = inventory};
	td_survey_start(&inventory->survey, &demand);
}

void td_inventory_start_within(struct td_inventory *inventory, int64_t timeout_ms)
{
	const struct td_context *context = inventory->context;
	const struct td_demand demand = {.part = TD_VIEW_CHANGEFEEDS, .relay = &inventory->relay};

	td_inventory_done(inventory);
	inventory->timeout_ms = timeout_ms;
	inventory->is_repeated = false;
	inventory->began_ms = td_loop_now_ms(context->loop);
	inventory->began_wall_ms = td_loop_wall_ms(context->loop);
	td_jump_reports_collect(&inventory->reports, context);
	inventory->list =
		(struct td_reader){.context = context, .done = on_list, .userdata = inventory};
	td_view_demand(&inventory->list, &demand);
}

void td_inventory_start(struct td_inventory *inventory)
{
	td_inventory_start_within(inventory, METRICS_MS);
}

bool td_inventory_is_under_way(const struct td_inventory *inventory)
{
	return td_reader_waits(&inventory->list) || td_survey_is_under_way(&inventory->survey);
}

/* ---- questions ---- */

bool td_inventory_may_yet_show_jumps(const struct td_inventory *inventory)
{
	if (td_reader_waits(&inventory->list))
		return true;
	return td_survey_is_under_way(&inventory->survey) && inventory->has_list;
}

bool td_inventory_is_fresh(const struct td_inventory *inventory)
{
	if (td_inventory_is_under_way(inventory) || !inventory->has_list ||
	    inventory->err.code != TD_OK)
		return false;
	return td_loop_now_ms(inventory->context->loop) - inventory->ended_ms <
	       TD_INVENTORY_FRESH_MS;
}

static bool contains(const struct td_strv *names, const char *name)
{
	return td_strv_contains((const char *const *)names->at, names->count, name);
}

/* True if the capture last updated its checkpoint well before the time that the changefeed has
 * reached. A dispatcher manager that hangs while it closes keeps its metrics in that way, with its
 * count of tables (stopWritePath in TiCDC's dispatcher_manager.go). */
static bool is_leftover(const struct td_inventory_capture *capture, const char *changefeed,
			int64_t listed_wall_ms)
{
	int64_t lag_ms = time_in(capture->lags, changefeed);
	int64_t updated_wall_ms = time_in(capture->checkpoints, changefeed) + lag_ms;

	return lag_ms && listed_wall_ms - updated_wall_ms > TD_LAG_MS;
}

static void add_reported_jump(const struct td_inventory *inventory, const char *changefeed,
			      struct td_pause_hazards *hazards)
{
	hazards->true_tso = td_jump_reports_find(&inventory->reports, changefeed);
	hazards->is_jump_reported = hazards->true_tso != 0;
	if (hazards->is_jump_reported)
		hazards->jump_pod = TD_POD_OF_REPORTED_JUMP;
}

struct td_pause_hazards td_inventory_find_hazards(const struct td_inventory *inventory,
						  const char *changefeed)
{
	int64_t listed_wall_ms = time_in(inventory->listed, changefeed);
	/* A checkpoint in the future shows that this node's clock is behind. */
	int64_t wall_ms = td_max_ms(inventory->began_wall_ms, listed_wall_ms);
	/* A false jump would withhold the pause, so only a table that clearly lags counts. */
	int64_t jump_wall_ms = td_min_ms(listed_wall_ms, wall_ms - TD_LAG_MS);
	bool has_compared_all = listed_wall_ms && inventory->has_all_checkpoints;
	struct td_pause_hazards hazards = {.may_hide_jump =
						   !inventory->is_classic && !has_compared_all};

	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_inventory_capture *capture = &inventory->captures[i];
		int64_t own_wall_ms = time_in(capture->checkpoints, changefeed);

		hazards.has_ddl |= contains(&capture->ddls, changefeed);
		if (!own_wall_ms || own_wall_ms >= jump_wall_ms)
			continue;
		if (is_leftover(capture, changefeed, listed_wall_ms))
			continue;
		jump_wall_ms = own_wall_ms;
		hazards.jump_pod = capture->pod;
		hazards.true_tso = td_tso_before(own_wall_ms);
	}
	if (hazards.may_hide_jump && !hazards.jump_pod)
		add_reported_jump(inventory, changefeed, &hazards);
	return hazards;
}

int64_t td_inventory_resolved_wall_ms(const struct td_inventory *inventory, const char *changefeed)
{
	return time_in(inventory->resolved, changefeed);
}

int64_t td_inventory_intervention_wall_ms(const struct td_inventory *inventory,
					  const char *changefeed)
{
	return time_in(inventory->interventions, changefeed);
}

bool td_inventory_has_maintainer(const struct td_inventory *inventory, const char *changefeed)
{
	for (size_t i = 0; i < inventory->count; i++)
		if (contains(&inventory->captures[i].maintainers, changefeed))
			return true;
	return false;
}

bool td_inventory_has_moves(const struct td_inventory *inventory, const char *capture_id,
			    const char *changefeed)
{
	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_inventory_capture *capture = &inventory->captures[i];

		if (strcmp(capture->id, capture_id) == 0)
			return contains(&capture->maintainers, changefeed) &&
			       td_operators_of(&capture->operators, changefeed)->unfinished;
	}
	return false;
}

uint32_t td_inventory_count_executed_ddls(const struct td_inventory *inventory,
					  const char *changefeed)
{
	uint32_t count = 0;

	for (size_t i = 0; i < inventory->count; i++)
		count += td_operators_of(&inventory->captures[i].operators, changefeed)->ddls;
	return count;
}

/* A maintainer also adds the tables that ran nowhere when it started. So its count shows a new
 * table only beside a DDL. */
struct td_creations td_inventory_find_creations(const struct td_inventory *inventory,
						const char *except_id, const char *changefeed)
{
	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_inventory_capture *capture = &inventory->captures[i];
		const struct td_operator_counts *counts =
			td_operators_of(&capture->operators, changefeed);

		if (strcmp(capture->id, except_id) == 0 ||
		    !contains(&capture->maintainers, changefeed))
			continue;
		return (struct td_creations){.is_read = true,
					     .has_created_table = counts->added && counts->ddls,
					     .executes_ddl = contains(&capture->ddls, changefeed)};
	}
	return (struct td_creations){0};
}

bool td_inventory_has_tables(const struct td_inventory *inventory, const char *changefeed)
{
	for (size_t i = 0; i < inventory->count; i++)
		if (json_object_get(inventory->captures[i].checkpoints, changefeed))
			return true;
	return false;
}

/* The list leaves out a changefeed that is stopped, and those of a keyspace that it lacks. */
static bool has_closing_maintainer(const struct td_inventory *inventory,
				   const struct td_inventory_capture *capture)
{
	for (size_t i = 0; i < capture->maintainers.count; i++) {
		const char *name = capture->maintainers.at[i];

		if (td_keyspaces_cover(&inventory->keyspaces, name) &&
		    !json_object_get(inventory->listed, name))
			return true;
	}
	return false;
}

bool td_inventory_allows_election(const struct td_inventory *inventory)
{
	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_inventory_capture *capture = &inventory->captures[i];

		if (capture->is_marked || has_closing_maintainer(inventory, capture))
			return false;
	}
	return inventory->has_list;
}

void td_inventory_describe(const struct td_inventory *inventory, const char *changefeed,
			   struct td_pause_view *view)
{
	view->hazards = td_inventory_find_hazards(inventory, changefeed);
	if (inventory->err.code != TD_OK)
		view->error = inventory->err.text;
	if (inventory->silent_pod[0])
		view->silent_pod = inventory->silent_pod;
	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_inventory_capture *capture = &inventory->captures[i];

		if (contains(&capture->maintainers, changefeed))
			view->maintainer_pod = capture->pod;
		if (contains(&capture->managers, changefeed))
			view->manager_pod = capture->pod;
	}
}
