/* net/http_client.h for the requests to a sidecar's own port. Another sidecar gets only the metric that it reads. The
 * controller gets /readyz. No daemon of this world has a settings file, so it has nothing to learn from the metrics, and
 * that request is lost. */
#include "world.h"

#include "base/memory.h"
#include "net/http_client.h"

#include <stdio.h>
#include <stdlib.h>

struct td_http_call {
	struct td_timer *timer;
	td_http_done_fn done;
	void *userdata;
	int status;
	char body[512]; /* "" if the request is lost */
};

static void finish(void *userdata)
{
	static const struct td_error success = {.code = TD_OK};
	static const struct td_error timeout = {
		.code = TD_ERR_TIMEOUT, .cause = TD_ERROR_CAUSE_SILENCE, .text = "timed out"};
	struct td_http_call *call = userdata;
	const struct td_http_response response = {.status = call->status, .content_type = "", .body = call->body};

	call->done(&response, call->body[0] ? &success : &timeout, call->userdata);
	td_http_cancel(call);
}

static void serve_metrics(struct td_http_call *call, const char *url)
{
	FOR_EACH_POD (pod) {
		char own_url[64];

		(void)snprintf(own_url, sizeof(own_url), "http://%s:%d/metrics", pod->ip, METRICS_PORT);
		if (is_equal(url, own_url) && daemon_listens(pod->daemon, METRICS_PORT) && !is_frozen(pod->daemon)) {
			call->status = 200;
			(void)snprintf(call->body, sizeof(call->body), "\nticdc_drain_ready %d\n",
				       daemon_reports_ready(pod->daemon));
		}
	}
}

static void serve_readiness(struct td_http_call *call, const char *url)
{
	FOR_EACH_POD (pod) {
		char own_url[64];

		(void)snprintf(own_url, sizeof(own_url), "http://%s:%d/readyz", pod->ip, metrics_port(pod));
		if (is_equal(url, own_url) && pod->daemon && !is_frozen(pod->daemon))
			call->status = daemon_read_readiness(pod->daemon, metrics_port(pod), call->body, sizeof(call->body));
	}
}

struct td_http_call *td_http_start(struct td_http_client *client, const struct td_http_request *request,
				   td_http_data_fn on_data, td_http_done_fn done, void *userdata)
{
	struct td_http_call *call = td_alloc(sizeof(*call));

	(void)on_data;
	transcript_add(sim_now_ms(), daemon_of_http_client(client)->pod->name, "to a sidecar: %s %s timeout_ms=%lld",
		       request->method, request->url, (long long)request->total_timeout_ms);
	*call = (struct td_http_call){.done = done, .userdata = userdata};
	call->timer = td_timer_new(daemon_of_http_client(client)->loop, finish, call);
	if (!is_controller(daemon_of_http_client(client)->pod))
		serve_metrics(call, request->url);
	else if (!has_trouble(daemon_of_http_client(client)->pod, TROUBLE_TICDC_SILENT))
		serve_readiness(call, request->url);
	td_timer_arm(call->timer, call->body[0] ? world.traits.latency_ms : request->total_timeout_ms);
	return call;
}

void td_http_cancel(struct td_http_call *call)
{
	td_timer_free(call->timer);
	free(call);
}
