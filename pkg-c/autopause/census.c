/* Implements census.h. */
#include "autopause/census.h"

#include "base/memory.h"
#include "ticdc/captures.h"

#include <stdlib.h>

/* With many tables, the first byte of the metrics can take 11 s. */
#define METRICS_MS 30000

void td_census_done(struct td_census *census)
{
	census->probe = td_captures_probe_cancel(census->probe);
	for (size_t i = 0; i < census->count; i++) {
		td_strv_done(&census->captures[i].maintainers);
		td_strv_done(&census->captures[i].managers);
		json_decref(census->captures[i].checkpoints);
	}
	free(census->captures);
	census->captures = NULL;
	census->count = 0;
	census->silent_pod[0] = '\0';
	census->joined_pods = 0;
	census->is_classic = false;
	json_decref(census->slowest_tables);
	census->slowest_tables = NULL;
}

static json_t *new_checkpoints(const struct td_capture_load *load)
{
	json_t *checkpoints = json_object();

	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_DISPATCHERS]; i++)
		(void)json_object_set_new(checkpoints, load->changefeeds[TD_WORK_DISPATCHERS][i],
					  json_integer(load->dispatchers[i].checkpoint_wall_ms));
	return checkpoints;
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
	struct td_census_capture capture = {.checkpoints = new_checkpoints(load)};
	bool lacks_tables = load->gaps.missing & TD_METRIC_TABLES;

	memcpy(capture.id, load->status.id, sizeof(capture.id));
	td_strv_add(&capture.maintainers, load->changefeeds[TD_WORK_MAINTAINERS],
		    load->changefeed_counts[TD_WORK_MAINTAINERS]);
	if (load->is_classic && !lacks_tables)
		td_strv_add(&capture.managers, load->changefeeds[TD_WORK_DISPATCHERS],
			    load->changefeed_counts[TD_WORK_DISPATCHERS]);
	else
		td_strv_add(&capture.managers, load->manager_changefeeds, load->manager_count);
	census->is_classic |= load->is_classic;
	if (load->status.is_coordinator && !census->slowest_tables)
		census->slowest_tables = new_slowest_tables(load);
	census->captures = td_realloc(census->captures, (census->count + 1) * sizeof(capture));
	census->captures[census->count++] = capture;
}

static void add_pod(struct td_census *census, const struct td_probed_capture *probed)
{
	const struct td_kube_object *pod =
		td_pod_for_address(census->context->pods, probed->capture.address, "");
	const char *name = pod ? pod->name : probed->capture.address;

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
	for (size_t i = 0; i < count; i++)
		add_pod(census, &probed[i]);
	/* The captures respond in any order, and each change of a message costs a write. */
	if (census->count)
		qsort(census->captures, census->count, sizeof(*census->captures), compare_pods);
	census->done(census->userdata);
}

void td_census_start(struct td_census *census)
{
	const struct td_captures_probe_options options = {
		.ticdc = census->context->ticdc,
		.loop = census->context->loop,
		.through = td_relay_pick(&census->relay, census->context),
		.except = "",
		.loads = true,
		.observed = on_load,
		.timeout_ms = METRICS_MS};

	td_census_done(census);
	census->probe = td_captures_probe_start(&options, on_probed, census);
}

static bool contains(const struct td_strv *names, const char *name)
{
	return td_strv_contains((const char *const *)names->at, names->count, name);
}

void td_census_describe(const struct td_census *census, const char *changefeed,
			struct td_pause_view *view)
{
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
