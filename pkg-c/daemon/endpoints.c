/* Serves /healthz, /readyz and /metrics. Each response is computed from the daemon's state at the
 * time when it is sent. */
#include "daemon/endpoints.h"

#include "base/buf.h"
#include "base/text.h"
#include "api/drainrequest.h"
#include "autopause/overview.h"
#include "core/states.h"
#include "core/status.h"

#include <string.h>

#define METRICS_MAX 65536
/* How often the state is read again while a probe is deferred. */
#define DEFERRAL_POLL_MS 100
/* How long the metric ticdc_drain_stopping keeps showing a pod after it has stopped. This is longer
 * than any scrape interval. */
#define STOPPING_SHOWN_MS 300000
#define STOPPING_SERIES_MAX 200
#define SAME_EVERYWHERE " All sidecars report the same value: use max, not sum."

static void reply_text(struct td_http_exchange *exchange, int status, const char *text)
{
	td_http_reply(exchange, status, "text/plain; charset=utf-8", text, strlen(text));
}

/* Always responds with 200, which shows that the event loop runs. The liveness probe checks nothing
 * else, because a restart would fix no other fault. */
static void healthz(struct td_http_exchange *exchange, void *userdata)
{
	(void)userdata;
	reply_text(exchange, 200, "ok\n");
}

static const char *not_ready_reason(const struct td_endpoints *endpoints)
{
	struct td_endpoints_state state = {0};

	endpoints->get_state(&state, endpoints->userdata);
	return state.not_ready;
}

static void reply_readiness(const struct td_endpoints *endpoints, struct td_http_exchange *exchange)
{
	struct td_endpoints_state state = {0};
	char text[sizeof(TD_READY_WITH_FAULT) + TD_MESSAGE_MAX];

	endpoints->get_state(&state, endpoints->userdata);
	if (state.not_ready) {
		reply_text(exchange, 503, state.not_ready);
	} else if (state.fault) {
		td_snprintf_utf8(text, sizeof(text), TD_READY_WITH_FAULT "%s", state.fault);
		reply_text(exchange, 200, text);
	} else {
		reply_text(exchange, 200, "ok\n");
	}
}

static bool defers_probes(const struct td_endpoints *endpoints)
{
	if (!endpoints->deferral_timer ||
	    td_loop_now_ms(endpoints->loop) >= endpoints->deferral_until_ms)
		return false;
	return not_ready_reason(endpoints) != NULL;
}

static void forget_deferred_probe(void *userdata)
{
	struct td_endpoints *endpoints = userdata;

	endpoints->deferred_probe = NULL;
	td_timer_disarm(endpoints->deferral_timer);
}

static void poll_deferred_probe(void *userdata)
{
	struct td_endpoints *endpoints = userdata;
	struct td_http_exchange *probe = endpoints->deferred_probe;

	if (defers_probes(endpoints)) {
		td_timer_arm(endpoints->deferral_timer, DEFERRAL_POLL_MS);
		return;
	}
	forget_deferred_probe(endpoints);
	reply_readiness(endpoints, probe);
}

/* The kubelet sends one probe at a time, so a second request is not deferred. */
static void readyz(struct td_http_exchange *exchange, void *userdata)
{
	struct td_endpoints *endpoints = userdata;

	if (endpoints->deferred_probe || !defers_probes(endpoints)) {
		reply_readiness(endpoints, exchange);
		return;
	}
	endpoints->deferred_probe = exchange;
	td_http_defer(exchange, forget_deferred_probe, endpoints);
	td_timer_arm(endpoints->deferral_timer, DEFERRAL_POLL_MS);
}

static bool append_header(struct td_buf *out, const char *name, const char *type, const char *help)
{
	return td_buf_append_format(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static bool append_metric(struct td_buf *out, const char *name, const char *type, const char *help,
			  uint64_t value)
{
	return append_header(out, name, type, help) &&
	       td_buf_append_format(out, "%s %llu\n", name, (unsigned long long)value);
}

static bool append_version(struct td_buf *out, const char *version)
{
	return append_header(out, "ticdc_drain_build_info", "gauge",
			     "1, with the sidecar's version.") &&
	       td_buf_append_format(out, "ticdc_drain_build_info{version=\"%s\"} 1\n", version);
}

/* Appends a gauge of remaining work. The gauge has no sample until TiCDC has been read, because 0
 * would wrongly say that no work is left. */
static bool append_remaining(struct td_buf *out, const char *name, const char *help,
			     const struct td_core *core, uint32_t remaining)
{
	const struct td_core_status drain = td_core_status(core);
	bool is_known = drain.initial_known && (remaining || !drain.counts.may_hide_work);

	return append_header(out, name, "gauge", help) &&
	       (!is_known || td_buf_append_format(out, "%s %u\n", name, remaining));
}

static bool append_state(struct td_buf *out, const struct td_core *core)
{
	bool fits = append_header(out, "ticdc_drain_state", "gauge",
				  "1 for the current state of the drain of this pod's capture.");

	for (int i = 0; i < TD_STATE_COUNT; i++)
		fits = fits &&
		       td_buf_append_format(out, "ticdc_drain_state{state=\"%s\"} %d\n",
					    td_state_name((enum td_core_state)i),
					    td_core_status(core).state == (enum td_core_state)i);
	return fits;
}

/* ---- metrics about pods that have stopped ----
 *
 * These metrics are computed from the DrainRequests that record each pod's termination. A counter
 * in the sidecar would die with its pod, often before the next scrape. */

enum { PODS, LAST_S, LONGEST_S, FIGURES };

/* Metrics about the pods that have stopped, grouped by the phase and reason of their
 * DrainRequests. */
struct stops {
	struct {
		/* The first DrainRequest counted in this row. Its phase and reason are the row's
		 * Prometheus labels. */
		const struct td_drainrequest *first;
		int64_t figures[FIGURES];
	} rows[32]; /* Enough for all reasons that ticdc-drain writes. Any excess is dropped. */
	size_t count;
	struct td_pause_tally pauses;
	bool has_had_risk;
	/* When the last pod stopped with rows at risk that are neither replayed nor closed, or 0.
	 */
	int64_t risk_wall_ms;
};

static bool has_same_result(const struct td_drainrequest *a, const struct td_drainrequest *b)
{
	return strcmp(a->phase, b->phase) == 0 && strcmp(a->reason, b->reason) == 0;
}

static void count_report(struct stops *stops, const struct td_drainrequest *report)
{
	int64_t finished_s = report->finished_wall_ms / 1000;
	int64_t duration_s = finished_s - report->created_wall_ms / 1000;
	int64_t *figures;
	bool warns = td_lagging_summary_warns(&report->lagging, report->is_drained);
	size_t row = 0;

	stops->has_had_risk |= warns && report->is_finished;
	if (warns && !report->lagging.is_settled)
		stops->risk_wall_ms = td_max_ms(stops->risk_wall_ms, report->finished_wall_ms);
	while (row < stops->count && !has_same_result(report, stops->rows[row].first))
		row++;
	if (row == sizeof(stops->rows) / sizeof(stops->rows[0]))
		return;
	if (row == stops->count)
		stops->rows[stops->count++].first = report;
	figures = stops->rows[row].figures;
	figures[PODS]++;
	if (finished_s > figures[LAST_S])
		figures[LAST_S] = finished_s;
	if (duration_s > figures[LONGEST_S])
		figures[LONGEST_S] = duration_s;
}

/* Groups the DrainRequests of stopped pods by phase and reason. This takes a single pass, because
 * there may be thousands of them, and it runs for every scrape. */
static struct stops group_reports(const struct td_informer *drains)
{
	const struct td_kube_object *object;
	struct stops stops = {.count = 0};

	for (size_t i = 0; (object = td_informer_at(drains, i)); i++) {
		if (td_drainrequest_of(object)->phase[0])
			count_report(&stops, td_drainrequest_of(object));
		td_pause_tally_add(&stops.pauses, td_drainrequest_of(object));
	}
	return stops;
}

static bool append_stops(struct td_buf *out, const struct stops *stops, int figure,
			 const char *name, const char *help)
{
	bool fits = append_header(out, name, "gauge", help);

	for (size_t i = 0; i < stops->count; i++)
		fits = fits && td_buf_append_format(out, "%s{phase=\"%s\",reason=\"%s\"} %lld\n",
						    name, stops->rows[i].first->phase,
						    stops->rows[i].first->reason,
						    (long long)stops->rows[i].figures[figure]);
	return fits;
}

/* True if this DrainRequest records a pod that is terminating or has just stopped, and the pod's
 * name is safe to use as a label value. */
static bool is_recent_stop(const struct td_drainrequest *drain, int64_t wall_ms)
{
	static const char name_characters[] = "abcdefghijklmnopqrstuvwxyz0123456789-.";

	if (!drain->report_of[0] || drain->pod[strspn(drain->pod, name_characters)] != '\0')
		return false;
	if (!drain->is_finished)
		return true;
	return drain->phase[0] && drain->finished_wall_ms >= wall_ms - STOPPING_SHOWN_MS;
}

/* Appends a metric series for each pod that is stopping or has just stopped. Stopped pods are
 * included because a drain can start and end between two Prometheus scrapes. */
static bool append_stopping(struct td_buf *out, const struct td_informer *drains, int64_t wall_ms)
{
	const struct td_kube_object *object;
	int series = 0;
	bool fits = append_header(out, "ticdc_drain_stopping", "gauge",
				  "1 for each pod that stops, or has stopped in the last 5 "
				  "minutes, and how." SAME_EVERYWHERE);

	for (size_t i = 0;
	     fits && series < STOPPING_SERIES_MAX && (object = td_informer_at(drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);

		if (!is_recent_stop(drain, wall_ms))
			continue;
		series++;
		fits = td_buf_append_format(
			out,
			"ticdc_drain_stopping{report=\"%s\",stopping_pod=\"%s\",phase=\"%s\"} 1\n",
			object->name, drain->pod, drain->is_finished ? drain->phase : "Draining");
	}
	return fits;
}

/* The gauge has no sample unless a report has had rows at risk. Its 0 then ends the alert, which
 * would otherwise go by the samples of the last hour. */
static bool append_last_risk(struct td_buf *out, const struct stops *stops)
{
	static const char name[] = "ticdc_drain_last_rows_at_risk_timestamp_seconds";
	static const char help[] = "When a pod last stopped with rows at risk that are still open, "
				   "or 0." SAME_EVERYWHERE;

	if (!stops->has_had_risk)
		return append_header(out, name, "gauge", help);
	return append_metric(out, name, "gauge", help, (uint64_t)(stops->risk_wall_ms / 1000));
}

static bool append_pauses(struct td_buf *out, const struct td_pause_tally *pauses, int64_t wall_ms)
{
	int64_t overdue_s = td_pause_tally_overdue_ms(pauses, wall_ms) / 1000;

	return append_metric(
		       out, "ticdc_drain_changefeeds_paused", "gauge",
		       "Pauses of changefeeds that ticdc-drain has yet to end." SAME_EVERYWHERE,
		       pauses->open) &&
	       append_metric(out, "ticdc_drain_resume_overdue_seconds", "gauge",
			     "For how long the oldest resume has been due, or 0." SAME_EVERYWHERE,
			     (uint64_t)overdue_s);
}

static bool append_lost_sidecars(struct td_buf *out, const char *const *pods)
{
	bool fits =
		append_header(out, "ticdc_drain_sidecar_lost", "gauge",
			      "1 for each TiCDC pod that should have got a sidecar, and has none.");

	for (size_t i = 0; fits && i < TD_LOST_SERIES_MAX && pods[i]; i++)
		fits = td_buf_append_format(out, "ticdc_drain_sidecar_lost{ticdc_pod=\"%s\"} 1\n",
					    pods[i]);
	return fits;
}

static bool append_protection(struct td_buf *out, const struct td_endpoints_state *state)
{
	if (!state->knows_protection)
		return true;
	return append_metric(out, "ticdc_drain_protection_lost", "gauge",
			     "1 while a new TiCDC pod should get a sidecar, and would get none.",
			     state->protection_lost) &&
	       append_lost_sidecars(out, state->lost_sidecars);
}

static void metrics(struct td_http_exchange *exchange, void *userdata)
{
	const struct td_endpoints *endpoints = userdata;
	struct td_endpoints_state state = {0};
	struct stops stops;
	struct td_buf out;

	td_buf_init(&out, METRICS_MAX);
	endpoints->get_state(&state, endpoints->userdata);
	stops = group_reports(state.drains);
	/* Send either all metrics or an error. In a truncated response, the missing metrics would
	 * look as if they did not exist. */
	if (append_version(&out, state.version) &&
	    append_metric(&out, "ticdc_drain_ready", "gauge",
			  "1 while everything is there that a drain of this pod needs.",
			  !state.not_drainable) &&
	    append_metric(&out, "ticdc_drain_hook_waiting", "gauge",
			  "1 while TiCDC's preStop hook waits.", state.hook_waits) &&
	    append_metric(&out, "ticdc_drain_kept", "gauge",
			  "1 while a DrainRequest keeps this pod, and its restart is not due yet.",
			  state.is_kept) &&
	    append_metric(&out, "ticdc_drain_settings_ok", "gauge",
			  "0 while the settings file is wrong, or has an unknown key.",
			  state.settings_are_valid) &&
	    append_metric(&out, "ticdc_drain_switched_off", "gauge",
			  "1 while the command off is in force.", state.is_switched_off) &&
	    append_protection(&out, &state) && append_state(&out, state.core) &&
	    append_remaining(&out, "ticdc_drain_changefeeds_left",
			     "Changefeeds that this pod's process runs, at its last answer.",
			     state.core, td_core_status(state.core).counts.maintainers) &&
	    append_remaining(&out, "ticdc_drain_tables_left",
			     "Tables in this pod's process, at its last answer.", state.core,
			     td_core_status(state.core).counts.dispatchers) &&
	    append_stops(
		    &out, &stops, PODS, "ticdc_drain_pods_stopped",
		    "Pods that stopped in the last 7 days, by phase and reason." SAME_EVERYWHERE) &&
	    append_stops(&out, &stops, LAST_S, "ticdc_drain_last_stop_timestamp_seconds",
			 "When the last of these pods stopped." SAME_EVERYWHERE) &&
	    append_stops(&out, &stops, LONGEST_S, "ticdc_drain_longest_seconds",
			 "Duration of the longest drain of these pods." SAME_EVERYWHERE) &&
	    append_stopping(&out, state.drains, state.wall_ms) && append_last_risk(&out, &stops) &&
	    append_pauses(&out, &stops.pauses, state.wall_ms) &&
	    append_metric(&out, "ticdc_drain_kube_failures_total", "counter",
			  "Failed lists and watches of the Kubernetes API.", state.kube_failures))
		td_http_reply(exchange, 200, "text/plain; version=0.0.4; charset=utf-8",
			      td_buf_str(&out), out.len);
	else
		reply_text(exchange, 500,
			   "ticdc-drain's metrics are larger than its fixed limit of 64 KiB. "
			   "Drains are not affected. Please report this as a bug\n");
	td_buf_done(&out);
}

void td_endpoints_register(struct td_endpoints *endpoints, struct td_http_server *server)
{
	td_http_server_route(server, "GET", "/healthz", healthz, endpoints);
	td_http_server_route(server, "GET", "/readyz", readyz, endpoints);
	td_http_server_route(server, "GET", "/metrics", metrics, endpoints);
}

void td_endpoints_defer_probes(struct td_endpoints *endpoints, struct td_loop *loop,
			       int64_t deferral_ms)
{
	endpoints->loop = loop;
	endpoints->deferral_timer = td_timer_new(loop, poll_deferred_probe, endpoints);
	endpoints->deferral_until_ms = td_loop_now_ms(loop) + deferral_ms;
}
