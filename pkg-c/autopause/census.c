/* Implements census.h. */
#include "autopause/census.h"

#include "base/memory.h"
#include "health/checkpoints.h"
#include "ticdc/captures.h"

#include <stdlib.h>

/* With many tables, the first byte of the metrics can take 11 s. */
#define METRICS_MS 30000
/* A checkpoint can jump at any moment, so a census is fresh only for this long. */
#define FRESH_MS 2000

void td_census_done(struct td_census *census)
{
	census->list_call = td_ticdc_cancel(census->list_call);
	census->probe = td_captures_probe_cancel(census->probe);
	json_decref(census->listed);
	census->listed = NULL;
	census->has_list = false;
	census->has_all_checkpoints = false;
	for (size_t i = 0; i < census->count; i++) {
		td_strv_done(&census->captures[i].maintainers);
		td_strv_done(&census->captures[i].managers);
		td_strv_done(&census->captures[i].ddls);
		json_decref(census->captures[i].checkpoints);
		json_decref(census->captures[i].lags);
	}
	free(census->captures);
	census->captures = NULL;
	census->count = 0;
	census->silent_pod[0] = '\0';
	census->joined_pods = 0;
	census->is_classic = false;
	census->coordinator_id[0] = '\0';
	json_decref(census->slowest_tables);
	census->slowest_tables = NULL;
}

static void add_checkpoints(struct td_census_capture *capture, const struct td_capture_load *load)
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

static json_t *new_slowest_tables(const struct td_capture_load *load)
{
	json_t *tables = json_object();

	for (size_t i = 0; i < load->slowest_table_count; i++)
		(void)json_object_set_new(tables, load->slowest_tables[i].changefeed,
					  json_integer(load->slowest_tables[i].id));
	return tables;
}

static void on_load(const struct td_capture_load *load, void *userdata)
{
	struct td_census *census = userdata;
	struct td_census_capture capture = {0};
	bool lacks_tables = load->gaps.missing & TD_METRIC_TABLES;

	memcpy(capture.id, load->status.id, sizeof(capture.id));
	(void)td_strlcpy_utf8(capture.pod, sizeof(capture.pod), capture.id);
	add_checkpoints(&capture, load);
	td_strv_add(&capture.ddls, load->ddl_changefeeds, load->ddl_count);
	td_strv_add(&capture.maintainers, load->changefeeds[TD_WORK_MAINTAINERS],
		    load->changefeed_counts[TD_WORK_MAINTAINERS]);
	if (load->is_classic && !lacks_tables)
		td_strv_add(&capture.managers, load->changefeeds[TD_WORK_DISPATCHERS],
			    load->changefeed_counts[TD_WORK_DISPATCHERS]);
	else
		td_strv_add(&capture.managers, load->manager_changefeeds, load->manager_count);
	census->is_classic |= load->is_classic;
	if (load->status.is_coordinator && !census->slowest_tables) {
		memcpy(census->coordinator_id, capture.id, sizeof(capture.id));
		census->slowest_tables = new_slowest_tables(load);
	}
	census->captures = td_realloc(census->captures, (census->count + 1) * sizeof(capture));
	census->captures[census->count++] = capture;
}

static void add_pod(struct td_census *census, const struct td_probed_capture *probed)
{
	const struct td_kube_object *pod =
		td_pod_for_address(census->context->pods, probed->capture.address, "");
	const char *name = pod ? pod->name : probed->capture.address;

	/* A capture that is down has lost its rows already. */
	census->has_all_checkpoints &= probed->reachability != TD_PROBED_SILENT;
	if (probed->reachability != TD_PROBED_ALIVE)
		(void)td_strlcpy_utf8(census->silent_pod, TD_ADDRESS_MAX, name);
	else if (pod && probed->status.liveness == TD_ALIVE)
		census->joined_pods++;
	for (size_t i = 0; i < census->count; i++)
		if (strcmp(census->captures[i].id, probed->capture.id) == 0)
			(void)td_strlcpy_utf8(census->captures[i].pod, TD_ADDRESS_MAX, name);
}

static int compare_pods(const void *a, const void *b)
{
	return strcmp(((const struct td_census_capture *)a)->pod,
		      ((const struct td_census_capture *)b)->pod);
}

static void on_probed(struct td_probed_capture *probed, size_t count,
		      const struct td_strv *maintained, const struct td_error *err, void *userdata)
{
	struct td_census *census = userdata;

	(void)maintained;
	census->probe = NULL;
	census->ended_ms = td_loop_now_ms(census->context->loop);
	census->err = *err;
	td_relay_observe(&census->relay, err);
	census->has_all_checkpoints = err->code == TD_OK;
	for (size_t i = 0; i < count; i++)
		add_pod(census, &probed[i]);
	for (size_t i = 0; i < census->count; i++)
		census->has_all_checkpoints &= !census->captures[i].lacks_checkpoints;
	/* The captures respond in any order, and each change of a message costs a write. */
	if (census->count)
		qsort(census->captures, census->count, sizeof(*census->captures), compare_pods);
	census->done(census->userdata);
}

static void probe_captures(struct td_census *census)
{
	const struct td_captures_probe_options options = {
		.ticdc = census->context->ticdc,
		.loop = census->context->loop,
		.through = td_relay_pick(&census->relay, census->context),
		.except = "",
		.loads = true,
		.observed = on_load,
		.timeout_ms = METRICS_MS};

	census->probe = td_captures_probe_start(&options, on_probed, census);
}

/* Without the list, the census still shows all but the jumps. */
static void on_list(const struct td_changefeed *changefeeds, size_t count,
		    const struct td_error *err, void *userdata)
{
	struct td_census *census = userdata;

	census->list_call = NULL;
	census->listed = json_object();
	census->has_list = err->code == TD_OK;
	for (size_t i = 0; i < count && census->has_list; i++)
		(void)json_object_set_new(census->listed, changefeeds[i].name,
					  json_integer(changefeeds[i].checkpoint_wall_ms));
	probe_captures(census);
}

void td_census_start(struct td_census *census)
{
	const struct td_context *context = census->context;

	td_census_done(census);
	census->began_wall_ms = td_loop_wall_ms(context->loop);
	census->list_call = td_ticdc_list_checkpoints(
		context->ticdc, td_relay_pick(&census->relay, context), on_list, census);
}

bool td_census_is_under_way(const struct td_census *census)
{
	return census->list_call || census->probe;
}

/* ---- questions ---- */

bool td_census_is_fresh(const struct td_census *census)
{
	if (td_census_is_under_way(census) || !census->has_list || census->err.code != TD_OK)
		return false;
	return td_loop_now_ms(census->context->loop) - census->ended_ms < FRESH_MS;
}

static bool contains(const struct td_strv *names, const char *name)
{
	return td_strv_contains((const char *const *)names->at, names->count, name);
}

/* Returns 0 if the changefeed has no such time. */
static int64_t time_in(const json_t *times, const char *changefeed)
{
	return json_integer_value(json_object_get(times, changefeed));
}

/* True if the capture last updated its checkpoint well before the time that the changefeed has
 * reached. A dispatcher manager that hangs while it closes keeps its metrics in that way, with its
 * count of tables (stopWritePath in TiCDC's dispatcher_manager.go). */
static bool is_leftover(const struct td_census_capture *capture, const char *changefeed,
			int64_t listed_wall_ms)
{
	int64_t lag_ms = time_in(capture->lags, changefeed);
	int64_t updated_wall_ms = time_in(capture->checkpoints, changefeed) + lag_ms;

	return lag_ms && listed_wall_ms - updated_wall_ms > TD_LAG_MS;
}

struct td_pause_hazards td_census_find_hazards(const struct td_census *census,
					       const char *changefeed)
{
	int64_t listed_wall_ms = time_in(census->listed, changefeed);
	/* A checkpoint in the future shows that this node's clock is behind. */
	int64_t wall_ms = td_max_ms(census->began_wall_ms, listed_wall_ms);
	/* A false jump would withhold the pause, so only a table that clearly lags counts. */
	int64_t jump_wall_ms = td_min_ms(listed_wall_ms, wall_ms - TD_LAG_MS);
	bool has_compared_all = listed_wall_ms && census->has_all_checkpoints;
	struct td_pause_hazards hazards = {.may_hide_jump =
						   !census->is_classic && !has_compared_all};

	for (size_t i = 0; i < census->count; i++) {
		const struct td_census_capture *capture = &census->captures[i];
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
	return hazards;
}

bool td_census_has_tables(const struct td_census *census, const char *changefeed)
{
	for (size_t i = 0; i < census->count; i++)
		if (json_object_get(census->captures[i].checkpoints, changefeed))
			return true;
	return false;
}

void td_census_describe(const struct td_census *census, const char *changefeed,
			struct td_pause_view *view)
{
	view->hazards = td_census_find_hazards(census, changefeed);
	if (census->err.code != TD_OK)
		view->error = census->err.text;
	if (census->silent_pod[0])
		view->silent_pod = census->silent_pod;
	for (size_t i = 0; i < census->count; i++) {
		const struct td_census_capture *capture = &census->captures[i];

		if (contains(&capture->maintainers, changefeed))
			view->maintainer_pod = capture->pod;
		if (contains(&capture->managers, changefeed))
			view->manager_pod = capture->pod;
	}
}
