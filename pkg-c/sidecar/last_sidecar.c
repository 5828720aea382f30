/* Implements last_sidecar.h. */
#include "sidecar/last_sidecar.h"

#include "api/pod_endpoint.h"
#include "api/termination.h"
#include "autopause/overview.h"
#include "base/clock.h"
#include "base/text.h"
#include "pause/steps.h"
#include "sidecar/controller_pods.h"

#include <string.h>

static constexpr int64_t POLL_MS = 500;
static constexpr int64_t SEARCH_INTERVAL_MS = 3000;
static constexpr int64_t PEER_TIMEOUT_MS = 2000;
static constexpr size_t PEER_METRICS_MAX = 65536;
/* A resumer that cannot load a report and read the changefeeds is not waited for. It gets the first
 * time for an election. Later it gets the second, because it reads nothing during a claim. */
static constexpr int64_t FIRST_READ_MS = TD_ELECTION_MS + 10000;
static constexpr int64_t NEXT_READ_MS = TD_PAUSE_CLAIM_MS + FIRST_READ_MS;

static void ask_next_peer(struct td_last_sidecar *last);

/* ---- the other pods ---- */

static bool stays(const struct td_context *context, const struct td_kube_object *pod)
{
	return strcmp(pod->name, context->pod_name) != 0 && td_pod_may_serve(td_pod_of(pod)) &&
	       !td_pod_is_terminating(pod) && !td_pod_is_stopping(context, pod);
}

/* True if a TiCDC that stays can forward a resume. One that has yet to start is waited for only if
 * it brings no sidecar. */
static bool has_relay(const struct td_context *context)
{
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->pods, i)); i++) {
		const struct td_pod *pod = td_pod_of(object);
		bool runs = pod->ip[0] && !pod->is_down;

		if (stays(context, object) && (runs || pod->sidecar == TD_SIDECAR_NONE))
			return true;
	}
	return false;
}

/* Returns the first pod after this name that stays and runs a sidecar, or NULL. */
static const struct td_kube_object *find_peer_after(const struct td_context *context,
						    const char *name)
{
	const struct td_kube_object *pod;

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		bool has_sidecar = td_pod_of(pod)->sidecar == TD_SIDECAR_RUNS;

		if (has_sidecar && strcmp(pod->name, name) > 0 && stays(context, pod))
			return pod;
	}
	return NULL;
}

/* ---- the search for an heir ---- */

static void on_controllers(json_t *list, const struct td_error *, void *userdata)
{
	struct td_last_sidecar *last = userdata;

	last->list = NULL;
	last->heir =
		td_controller_pods_serve(list, last->release) ? TD_HEIR_CONTROLLER : TD_HEIR_NONE;
	last->changed(last->userdata);
}

static void look_for_controller(struct td_last_sidecar *last)
{
	if (last->release[0])
		last->list = td_controller_pods_list(last->context, on_controllers, last);
	else
		last->heir = TD_HEIR_NONE;
}

static void on_metrics(const struct td_http_response *response, const struct td_error *err,
		       void *userdata)
{
	struct td_last_sidecar *last = userdata;

	last->call = NULL;
	if (err->code == TD_OK && strstr(response->body, "\nticdc_drain_ready 0\n"))
		ask_next_peer(last);
	else
		last->heir = TD_HEIR_PEER;
	if (!last->call)
		last->changed(last->userdata);
}

/* A sidecar that cannot work lets its pod become Ready, and may be unable to write to Kubernetes.
 * So only its metric tells. */
static void ask_next_peer(struct td_last_sidecar *last)
{
	const struct td_kube_object *peer = find_peer_after(last->context, last->peer);
	char address[TD_ADDRESS_MAX];
	char url[TD_ADDRESS_MAX + sizeof("http:///metrics")];
	const struct td_http_request request = {.method = "GET",
						.url = url,
						.connect_timeout_ms = PEER_TIMEOUT_MS,
						.total_timeout_ms = PEER_TIMEOUT_MS,
						.idle_timeout_ms = PEER_TIMEOUT_MS,
						.body_max = PEER_METRICS_MAX};

	if (!peer) {
		look_for_controller(last);
		return;
	}
	(void)td_strlcpy_utf8(last->peer, sizeof(last->peer), peer->name);
	td_sidecar_address(last->context->config, td_pod_of(peer), address);
	td_snprintf_utf8(url, sizeof(url), "http://%s/metrics", address);
	last->call = td_http_start(last->context->http, &request, NULL, on_metrics, last);
}

static void search_if_due(struct td_last_sidecar *last, int64_t now_ms)
{
	bool is_recent = last->searched_ms && now_ms - last->searched_ms < SEARCH_INTERVAL_MS;
	/* The heir may have begun to terminate while it was asked. */
	bool has_lost_heir = last->heir == TD_HEIR_PEER && !find_peer_after(last->context, "");

	if (last->call || last->list || (is_recent && !has_lost_heir))
		return;
	if (has_lost_heir)
		last->heir = TD_HEIR_UNKNOWN;
	last->searched_ms = now_ms;
	last->peer[0] = '\0';
	ask_next_peer(last);
}

/* ---- the hold ---- */

static bool is_resumer_blind(const struct td_last_sidecar *last, int64_t now_ms)
{
	int64_t read_ms = td_resumer_last_read_ms(last->resumer);

	if (now_ms - last->began_ms < FIRST_READ_MS)
		return false;
	return !read_ms || now_ms - read_ms >= NEXT_READ_MS;
}

/* Tells the resumer whether it is the last. Returns true while it is, or may be. */
static bool update_duty(struct td_last_sidecar *last, int64_t now_ms)
{
	bool can_help = td_open_pauses_find(last->context).may_end_soon &&
			has_relay(last->context) && !is_resumer_blind(last, now_ms);

	if (can_help)
		search_if_due(last, now_ms);
	td_resumer_set_last(last->resumer, can_help && last->heir == TD_HEIR_NONE);
	return can_help && (last->heir == TD_HEIR_NONE || last->heir == TD_HEIR_UNKNOWN);
}

static void warn_of_open_pauses(struct td_last_sidecar *last)
{
	bool is_left_open =
		last->heir == TD_HEIR_NONE && td_open_pauses_find(last->context).has_any;

	if (!is_left_open || last->has_warned)
		return;
	last->has_warned = true;
	td_event_record(last->context, "Warning", "PauseLeftOpen",
			"the last sidecar stops, and could not resume all changefeeds. Unless the "
			"controller runs, they stay paused until you resume them: "
			"docs/operations.md#ticdcchangefeedleftpaused");
}

int64_t td_last_sidecar_hold(struct td_last_sidecar *last, int64_t grace_end_ms)
{
	int64_t now_ms = td_loop_now_ms(last->context->loop);
	int64_t end_ms = grace_end_ms - TD_LAST_REPORT_MS;
	bool is_needed;

	if (!last->began_ms)
		last->began_ms = now_ms;
	/* A claim that ended with this process would block the heir for a minute. */
	is_needed = update_duty(last, now_ms) || td_resumer_has_claim(last->resumer);
	if (is_needed && now_ms < end_ms)
		return td_min_ms(now_ms + POLL_MS, end_ms);
	warn_of_open_pauses(last);
	return 0;
}

void td_last_sidecar_reset(struct td_last_sidecar *last)
{
	if (last->call)
		td_http_cancel(last->call);
	(void)td_kube_cancel(last->list);
	td_resumer_set_last(last->resumer, false);
	*last = (struct td_last_sidecar){.context = last->context,
					 .resumer = last->resumer,
					 .release = last->release,
					 .changed = last->changed,
					 .userdata = last->userdata};
}
