/* Implements inventory.h. */
#include "health/inventory.h"

#include "base/memory.h"
#include "health/checkpoints.h"
#include "view/lookups.h"

#include <stdlib.h>

/* With many tables, the first byte of the metrics can take 11 s. */
static constexpr int64_t METRICS_MS = 30000;

void td_inventory_done(struct td_inventory *inventory)
{
	td_reader_done(&inventory->list);
	td_survey_done(&inventory->survey);
	json_decref(inventory->resolved);
	inventory->resolved = NULL;
	inventory->has_list = false;
	inventory->has_all_checkpoints = false;
	td_jump_reports_done(&inventory->reports);
	free(inventory->captures);
	inventory->captures = NULL;
	inventory->count = 0;
	inventory->silent_pod[0] = '\0';
	inventory->joined_pods = 0;
	inventory->is_classic = false;
	inventory->coordinator = NULL;
}

/* A former log coordinator keeps its last values, so the latest time counts. */
static void add_resolved_times(struct td_inventory *inventory, const struct td_capture_load *load)
{
	for (size_t i = 0; i < load->resolved_count; i++) {
		const struct td_changefeed_time *time = &load->resolved_times[i];

		if (time->wall_ms > td_inventory_resolved_wall_ms(inventory, time->changefeed))
			(void)json_object_set_new(inventory->resolved, time->changefeed,
						  json_integer(time->wall_ms));
	}
}

static const struct td_kube_object *find_pod(const struct td_inventory *inventory,
					     const struct td_probed_capture *probed)
{
	return td_pod_for_address(inventory->context->pods, probed->capture.address, "");
}

static void on_arrived(const struct td_probed_capture *probed, void *userdata)
{
	struct td_inventory *inventory = userdata;
	const struct td_kube_object *pod = find_pod(inventory, probed);
	const struct td_capture_load *load = probed->load;
	struct td_inventory_capture capture = {.load = load};

	capture.is_newcomer = pod && td_pod_is_newcomer(pod, inventory->began_wall_ms);
	(void)td_strlcpy_utf8(capture.pod, sizeof(capture.pod),
			      pod ? pod->name : probed->capture.address);
	add_resolved_times(inventory, load);
	inventory->is_classic |= load->is_classic;
	if (load->status.is_coordinator && !inventory->coordinator)
		inventory->coordinator = load;
	inventory->captures =
		td_realloc(inventory->captures, (inventory->count + 1) * sizeof(capture));
	inventory->captures[inventory->count++] = capture;
}

static void count_capture(struct td_inventory *inventory, const struct td_probed_capture *probed)
{
	const struct td_kube_object *pod = find_pod(inventory, probed);
	bool is_replaced = pod && probed->has_no_connection &&
			   !td_pod_has_outlasted_predecessor(pod, inventory->began_wall_ms);
	bool lacks_checkpoints =
		probed->load && (probed->load->gaps.missing & TD_METRIC_CHECKPOINTS);

	/* A capture that is down, or whose replacement is starting, has lost its rows already. */
	if (probed->reachability == TD_PROBED_SILENT && !is_replaced)
		inventory->has_all_checkpoints = false;
	if (lacks_checkpoints)
		inventory->has_all_checkpoints = false;
	if (probed->reachability != TD_PROBED_ALIVE)
		(void)td_strlcpy_utf8(inventory->silent_pod, TD_ADDRESS_MAX,
				      pod ? pod->name : probed->capture.address);
	else if (pod && probed->status.liveness == TD_ALIVE)
		inventory->joined_pods++;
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
		count_capture(inventory, &survey->captures[i]);
	/* Another sidecar may have reported a jump while this read has waited for a capture. */
	if (!inventory->has_list || !inventory->has_all_checkpoints)
		td_jump_reports_collect(&inventory->reports, inventory->context);
	/* The captures respond in any order, and each change of a message costs a write. */
	if (inventory->count)
		qsort(inventory->captures, inventory->count, sizeof(*inventory->captures),
		      compare_pods);
	inventory->done(inventory->userdata);
}

/* Without the list, the inventory still shows all but the jumps. */
static void on_list(const struct td_reading *list, void *userdata)
{
	struct td_inventory *inventory = userdata;
	const struct td_survey_demand demand = {.relay = &inventory->relay,
						.reads_metrics = true,
						.timeout_ms = inventory->timeout_ms};

	inventory->resolved = json_object();
	inventory->has_list = list->err.code == TD_OK;
	inventory->survey = (struct td_survey){.context = inventory->context,
					       .done = on_surveyed,
					       .arrived = on_arrived,
					       .userdata = inventory};
	td_survey_start(&inventory->survey, &demand);
}

void td_inventory_start_within(struct td_inventory *inventory, int64_t timeout_ms)
{
	const struct td_context *context = inventory->context;
	/* A list that has begun in this same millisecond serves, as the drain's own often does. */
	const struct td_demand demand = {.part = TD_VIEW_CHANGEFEEDS,
					 .since_ms = td_loop_now_ms(context->loop) - 1,
					 .relay = &inventory->relay};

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

/* Returns 0 if the list lacks the changefeed, or has failed. */
static int64_t listed_wall_ms_of(const struct td_inventory *inventory, const char *changefeed)
{
	const struct td_reading *list = inventory->list.last;
	const struct td_changefeed *entry =
		list ? td_changefeed_find(list->changefeeds, list->changefeed_count, changefeed)
		     : NULL;

	return entry ? entry->checkpoint_wall_ms : 0;
}

/* In the classic architecture, tables take the place of the dispatcher manager. If their metric is
 * missing, the load lists the processors as managers. */
static bool has_manager(const struct td_capture_load *load, const char *changefeed)
{
	if (load->is_classic && !(load->gaps.missing & TD_METRIC_TABLES))
		return td_load_has(load, TD_WORK_DISPATCHERS, changefeed);
	return td_strv_contains(load->manager_changefeeds, load->manager_count, changefeed);
}

/* True if the capture last updated its checkpoint well before the time that the changefeed has
 * reached. A dispatcher manager that hangs while it closes keeps its metrics in that way, with its
 * count of tables (stopWritePath in TiCDC's dispatcher_manager.go). */
static bool is_leftover(const struct td_dispatcher_counts *tables, int64_t listed_wall_ms)
{
	int64_t updated_wall_ms = tables->checkpoint_wall_ms + tables->lag_ms;

	return tables->lag_ms && listed_wall_ms - updated_wall_ms > TD_LAG_MS;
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
	int64_t listed_wall_ms = listed_wall_ms_of(inventory, changefeed);
	/* A checkpoint in the future shows that this node's clock is behind. */
	int64_t wall_ms = td_max_ms(inventory->began_wall_ms, listed_wall_ms);
	/* A false jump would withhold the pause, so only a table that clearly lags counts. */
	int64_t jump_wall_ms = td_min_ms(listed_wall_ms, wall_ms - TD_LAG_MS);
	bool has_compared_all = listed_wall_ms && inventory->has_all_checkpoints;
	struct td_pause_hazards hazards = {.may_hide_jump =
						   !inventory->is_classic && !has_compared_all};

	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_inventory_capture *capture = &inventory->captures[i];
		const struct td_dispatcher_counts *tables =
			td_load_find_tables(capture->load, changefeed);
		int64_t own_wall_ms = tables ? tables->checkpoint_wall_ms : 0;

		hazards.has_ddl |= td_load_executes_ddl(capture->load, changefeed);
		if (!own_wall_ms || own_wall_ms >= jump_wall_ms)
			continue;
		if (is_leftover(tables, listed_wall_ms))
			continue;
		jump_wall_ms = own_wall_ms;
		hazards.jump_pod = capture->pod;
		hazards.true_tso = td_tso_before(own_wall_ms);
	}
	if (hazards.may_hide_jump && !hazards.jump_pod)
		add_reported_jump(inventory, changefeed, &hazards);
	return hazards;
}

struct td_move_reading td_inventory_read_moves(const struct td_inventory *inventory,
					       const char *changefeed)
{
	int64_t listed_wall_ms = listed_wall_ms_of(inventory, changefeed);
	struct td_move_reading reading = {
		.began_ms = inventory->began_ms,
		.resolved_wall_ms = td_inventory_resolved_wall_ms(inventory, changefeed)};

	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_capture_load *load = inventory->captures[i].load;
		const struct td_dispatcher_counts *tables = td_load_find_tables(load, changefeed);

		if (td_load_has(load, TD_WORK_MAINTAINERS, changefeed)) {
			reading.begun += td_load_operators_of(load, changefeed)->begun;
			reading.unfinished += td_load_operators_of(load, changefeed)->unfinished;
		}
		if (!tables || !tables->checkpoint_wall_ms || is_leftover(tables, listed_wall_ms))
			continue;
		if (!reading.tables_wall_ms || tables->checkpoint_wall_ms < reading.tables_wall_ms)
			reading.tables_wall_ms = tables->checkpoint_wall_ms;
	}
	return reading;
}

int64_t td_inventory_resolved_wall_ms(const struct td_inventory *inventory, const char *changefeed)
{
	return json_integer_value(json_object_get(inventory->resolved, changefeed));
}

/* A maintainer that moves can be in two captures, and the earlier checkpoint then counts. One in
 * the future proves nothing, because it is either no time or from another clock. */
int64_t td_inventory_maintainer_wall_ms(const struct td_inventory *inventory,
					const char *changefeed)
{
	int64_t earliest_ms = INT64_MAX;

	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_capture_load *load = inventory->captures[i].load;
		const struct td_changefeed_time *times = load->maintainer_times;

		for (size_t j = 0; j < load->maintainer_time_count; j++)
			if (strcmp(times[j].changefeed, changefeed) == 0)
				earliest_ms = td_min_ms(earliest_ms, times[j].wall_ms);
	}
	return earliest_ms <= inventory->began_wall_ms ? earliest_ms : 0;
}

/* A former coordinator keeps its last values, so the latest time counts. */
int64_t td_inventory_intervention_wall_ms(const struct td_inventory *inventory,
					  const char *changefeed)
{
	int64_t latest_ms = 0;

	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_capture_load *load = inventory->captures[i].load;

		for (size_t j = 0; j < load->intervention_count; j++)
			if (strcmp(load->interventions[j].changefeed, changefeed) == 0)
				latest_ms = td_max_ms(latest_ms, load->interventions[j].wall_ms);
	}
	return latest_ms;
}

bool td_inventory_has_tables(const struct td_inventory *inventory, const char *changefeed)
{
	for (size_t i = 0; i < inventory->count; i++)
		if (td_load_has(inventory->captures[i].load, TD_WORK_DISPATCHERS, changefeed))
			return true;
	return false;
}

/* The list leaves out a changefeed that is stopped, and those of a keyspace that it lacks. */
static bool has_closing_maintainer(const struct td_reading *list,
				   const struct td_capture_load *load)
{
	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_MAINTAINERS]; i++) {
		const char *name = load->changefeeds[TD_WORK_MAINTAINERS][i];

		if (td_keyspaces_cover(&list->keyspaces, name) &&
		    !td_changefeed_find(list->changefeeds, list->changefeed_count, name))
			return true;
	}
	return false;
}

bool td_inventory_allows_election(const struct td_inventory *inventory)
{
	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_capture_load *load = inventory->captures[i].load;
		bool is_marked = load->status.liveness != TD_ALIVE;

		if (is_marked || has_closing_maintainer(inventory->list.last, load))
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

		if (td_load_has(capture->load, TD_WORK_MAINTAINERS, changefeed))
			view->maintainer_pod = capture->pod;
		if (has_manager(capture->load, changefeed))
			view->manager_pod = capture->pod;
	}
}
