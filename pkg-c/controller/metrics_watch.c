/* Implements metrics_watch.h. */
#include "controller/metrics_watch.h"

#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

#define PERIOD_MS 600000
/* A read is repeated sooner if it has failed, or may have come just before TiCDC created a series.
 */
#define DOUBT_PERIOD_MS 60000
/* A tenant can get its first changefeed at any time, so a pod that is to stop undrained is read
 * this often. A read counts for twice as long, which leaves time for the next. */
#define KEYSPACES_PERIOD_MS 15000

struct td_watched_metrics {
	char capture[TD_ID_MAX];
	/* When the last read ended, and whether it has left a doubt. */
	int64_t read_ms;
	bool is_in_doubt;
	/* The end and the result of the last successful read. */
	int64_t succeeded_ms;
	unsigned missing;
	bool is_classic;
	bool has_resolved_times;
};

static struct td_watched_metrics *find(const struct td_metrics_watch *watch, const char *capture)
{
	for (size_t i = 0; i < watch->count; i++)
		if (strcmp(watch->captures[i].capture, capture) == 0)
			return &watch->captures[i];
	return NULL;
}

static void record(struct td_watched_metrics *entry, const struct td_reading *reading)
{
	const struct td_capture_load *load = reading->load;

	entry->read_ms = reading->ended_ms;
	entry->is_in_doubt = !load || load->gaps.missing || (load->gaps.absent & TD_METRIC_TABLES);
	if (!load)
		return;
	entry->succeeded_ms = reading->ended_ms;
	entry->missing = load->gaps.missing;
	entry->is_classic = load->is_classic;
	entry->has_resolved_times = load->resolved_count > 0;
}

static void on_load(const struct td_reading *reading, void *userdata)
{
	struct td_metrics_watch *watch = userdata;
	struct td_watched_metrics *entry = find(watch, watch->capture);

	if (entry)
		record(entry, reading);
	td_reader_done(&watch->reader);
	td_queue_add(watch->queue);
}

void td_metrics_watch_init(struct td_metrics_watch *watch, struct td_queue *queue,
			   const struct td_ticdc_probe *probe)
{
	*watch = (struct td_metrics_watch){
		.queue = queue,
		.probe = probe,
		.reader = {.context = queue->context, .done = on_load, .userdata = watch}};
}

/* A process can become the log coordinator after its first read, as in each upgrade. So all are
 * read more often until any shows the resolved times. */
static int64_t due_ms(const struct td_metrics_watch *watch, const struct td_watched_metrics *entry)
{
	bool seeks_log_coordinator = !entry->is_classic;

	for (size_t i = 0; i < watch->count; i++)
		seeks_log_coordinator &= !watch->captures[i].has_resolved_times;
	return entry->read_ms +
	       (entry->is_in_doubt || seeks_log_coordinator ? DOUBT_PERIOD_MS : PERIOD_MS);
}

/* Returns the ID of the capture in a Ready pod, or in one that may stop undrained, or "". */
static const char *capture_of(const struct td_metrics_watch *watch,
			      const struct td_pod_snapshot *pod)
{
	if (pod->terminating || !(pod->ready || pod->drain.is_ruled_out))
		return "";
	return td_ticdc_probe_process(watch->probe, pod->uid).id;
}

/* Adds the captures that are new, and forgets those that have gone. */
static void follow_captures(struct td_metrics_watch *watch, const struct td_snapshot *snapshot)
{
	static const struct td_watched_metrics unread = {.read_ms = TD_NEVER_MS,
							 .succeeded_ms = TD_NEVER_MS};
	struct td_watched_metrics *captures = td_alloc(snapshot->count * sizeof(*captures));
	size_t count = 0;

	for (size_t i = 0; i < snapshot->count; i++) {
		const char *capture = capture_of(watch, &snapshot->pods[i]);
		const struct td_watched_metrics *known = find(watch, capture);

		if (!capture[0])
			continue;
		captures[count] = known ? *known : unread;
		(void)td_strlcpy_utf8(captures[count].capture, TD_ID_MAX, capture);
		count++;
	}
	free(watch->captures);
	watch->captures = captures;
	watch->count = count;
}

static void start_read(struct td_metrics_watch *watch, const char *pod, const char *capture)
{
	const struct td_demand demand = {.part = TD_VIEW_METRICS,
					 .capture = capture,
					 .pod = td_informer_get(watch->queue->context->pods, pod)};

	(void)td_strlcpy_utf8(watch->capture, sizeof(watch->capture), capture);
	td_view_demand(&watch->reader, &demand);
}

static void read_keyspaces(struct td_metrics_watch *watch, const struct td_pod_snapshot *pod,
			   struct td_clock *clock)
{
	const struct td_watched_metrics *entry = find(watch, capture_of(watch, pod));

	if (entry && td_clock_reached_or_wake(clock, entry->read_ms + KEYSPACES_PERIOD_MS))
		start_read(watch, pod->name, entry->capture);
}

void td_metrics_watch_run(struct td_metrics_watch *watch, const struct td_probe_scope *scope,
			  struct td_clock *clock)
{
	const struct td_snapshot *snapshot = scope->snapshot;

	follow_captures(watch, snapshot);
	/* A read of a process that hangs must not delay the others once its pod has gone. */
	if (!find(watch, watch->capture))
		td_reader_cancel(&watch->reader);
	if (scope->undrained && !td_reader_waits(&watch->reader))
		read_keyspaces(watch, scope->undrained, clock);
	for (size_t i = 0; i < snapshot->count && !td_reader_waits(&watch->reader); i++) {
		const struct td_pod_snapshot *pod = &snapshot->pods[i];
		const struct td_watched_metrics *entry = find(watch, capture_of(watch, pod));

		if (entry && td_clock_reached_or_wake(clock, due_ms(watch, entry)))
			start_read(watch, pod->name, entry->capture);
	}
}

bool td_metrics_watch_knows_keyspaces(const struct td_metrics_watch *watch,
				      const struct td_pod_snapshot *pod, int64_t now_ms)
{
	const char *capture = capture_of(watch, pod);
	const struct td_watched_metrics *own = find(watch, capture);

	if (capture[0])
		return own && now_ms - own->succeeded_ms <= 2 * KEYSPACES_PERIOD_MS;
	for (size_t i = 0; i < watch->count; i++)
		if (watch->captures[i].succeeded_ms != TD_NEVER_MS)
			return true;
	return false;
}

void td_metrics_watch_report(const struct td_metrics_watch *watch,
			     const struct td_snapshot *snapshot, struct td_missing_metrics *ret)
{
	*ret = (struct td_missing_metrics){0};
	if (!watch->count)
		return;
	for (size_t i = 0; i < snapshot->count && !ret->metrics; i++) {
		const struct td_pod_snapshot *pod = &snapshot->pods[i];
		const struct td_watched_metrics *entry = find(watch, capture_of(watch, pod));

		if (entry && entry->missing)
			*ret = (struct td_missing_metrics){.pod = pod->name,
							   .metrics = entry->missing,
							   .is_classic = entry->is_classic};
	}
}
