/* See server.h. A review that fails is answered with an error. The API server counts it, and goes
 * on with the next webhook entry or with the pod as it is (failurePolicy: Ignore).
 *
 * Any client can send large reviews on many connections. So reviews wait in a queue, the smallest
 * first, and each turn of the loop parses a limited number of bytes. The reviews of real pods, the
 * probes and the heartbeat then go on in between. */
#include "webhook/server.h"

#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/watchdog.h"
#include "kube/client.h"
#include "net/http_server.h"
#include "webhook/review.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define TURN_BYTES ((size_t)128 * 1024)
#define LIST_TIMEOUT_MS 2000 /* the API server waits for 3 s */
#define SHUTDOWN_DELAY_S 10  /* until every API server has seen that this endpoint is gone */

static const struct td_kube_resource sidecartemplates = {"drain.ticdc.dev", "v1alpha1",
							 "sidecartemplates"};

/* An API server whose cache is still empty, after a restart or a changed CRD, refuses a list
 * without a limit with 429. It serves a list with a limit from etcd. */
static const char *const first_page[] = {"limit", "500", NULL};

/* A review without a response yet. It is in the queue, or its call is under way. It keeps no parsed
 * tree, which can be 60 times as large as the body: the body is parsed again after the call. */
struct pending {
	TAILQ_ENTRY(pending) link;
	struct webhook *webhook;
	struct td_http_exchange *exchange;
	const char *body; /* borrowed from the exchange */
	size_t len;
	struct td_kube_call *call;
	json_t *templates; /* NULL until they are listed */
};

TAILQ_HEAD(queue, pending);

struct webhook {
	struct td_loop *loop;
	struct td_kube_client *kube;
	struct queue queue;
	struct td_timer *worker;
	struct td_timer *beat;
	uint64_t *beats;
	int64_t left_s; /* until the process exits; INT64_MAX before SIGTERM */
};

static void pending_free(struct pending *pending)
{
	json_decref(pending->templates);
	free(pending);
}

static void enqueue(struct pending *pending)
{
	struct webhook *webhook = pending->webhook;
	struct pending *larger = TAILQ_FIRST(&webhook->queue);

	if (!larger)
		td_timer_arm(webhook->worker, 0);
	while (larger && larger->len <= pending->len)
		larger = TAILQ_NEXT(larger, link);
	if (larger)
		TAILQ_INSERT_BEFORE(larger, pending, link);
	else
		TAILQ_INSERT_TAIL(&webhook->queue, pending, link);
}

/* ---- responses: each of them frees the pending review ---- */

static void fail(struct pending *pending, int status, const char *why)
{
	td_log(TD_LOG_WARN, "review_failed", "error", why, NULL);
	td_http_reply(pending->exchange, status, "text/plain", why, strlen(why));
	pending_free(pending);
}

static void log_mutation(const struct td_mutate_request *request, enum td_mutation mutation)
{
	if (mutation == TD_MUTATION_INJECTED)
		td_log(request->is_dry_run ? TD_LOG_DEBUG : TD_LOG_INFO, "sidecar_added",
		       "namespace", request->namespace_, "pod", request->name, NULL);
	if (mutation == TD_MUTATION_LEFT_OUT)
		td_log(TD_LOG_WARN, "sidecar_left_out", "namespace", request->namespace_, "pod",
		       request->name, "why", "refused with it", NULL);
}

static void respond(struct pending *pending, struct td_review *review)
{
	enum td_mutation mutation;
	char *response = td_review_respond(review, pending->templates, &mutation);

	log_mutation(&review->request, mutation);
	td_http_reply(pending->exchange, 200, "application/json", response, strlen(response));
	free(response);
	pending_free(pending);
}

/* ---- reviews ---- */

static void on_templates(json_t *list, const struct td_error *err, void *userdata)
{
	struct pending *pending = userdata;

	pending->call = NULL;
	pending->templates = json_incref(td_json_get_path(list, "items"));
	if (err->code != TD_OK)
		fail(pending, 500, err->text);
	else if (!json_is_array(pending->templates))
		fail(pending, 500, "the list of SidecarTemplates has no items");
	else
		enqueue(pending);
}

static void list_templates(struct pending *pending, const char *namespace_)
{
	const struct td_kube_request list = {.verb = TD_KUBE_LIST,
					     .resource = &sidecartemplates,
					     .namespace_ = namespace_,
					     .query = first_page,
					     .timeout_ms = LIST_TIMEOUT_MS};

	pending->call = td_kube_start(pending->webhook->kube, &list, on_templates, pending);
}

static void process(struct pending *pending)
{
	struct td_review review;
	struct td_error err;

	if (!td_review_init(&review, pending->body, pending->len, &err)) {
		fail(pending, 400, err.text);
		return;
	}
	if (!pending->templates && td_review_needs_templates(&review))
		list_templates(pending, review.request.namespace_);
	else
		respond(pending, &review);
	td_review_done(&review);
}

static void process_queue(void *userdata)
{
	struct webhook *webhook = userdata;
	struct pending *pending;
	size_t parsed = 0;

	while (parsed < TURN_BYTES && (pending = TAILQ_FIRST(&webhook->queue)) != NULL) {
		TAILQ_REMOVE(&webhook->queue, pending, link);
		parsed += pending->len;
		process(pending);
	}
	if (!TAILQ_EMPTY(&webhook->queue))
		td_timer_arm(webhook->worker, 0);
}

static void on_client_gone(void *userdata)
{
	struct pending *pending = userdata;

	if (pending->call)
		td_kube_cancel(pending->call);
	else
		TAILQ_REMOVE(&pending->webhook->queue, pending, link);
	pending_free(pending);
}

static void on_review(struct td_http_exchange *exchange, void *userdata)
{
	struct pending *pending = td_alloc(sizeof(*pending));

	pending->webhook = userdata;
	pending->exchange = exchange;
	pending->body = td_http_body(exchange, &pending->len);
	/* On a new connection the next call can reach another replica or certificate. */
	td_http_add_header(exchange, "Connection", "close");
	td_http_defer(exchange, on_client_gone, pending);
	enqueue(pending);
}

static void on_probe(struct td_http_exchange *exchange, void *userdata)
{
	(void)userdata;
	td_http_reply(exchange, 200, "text/plain", "ok\n", 3);
}

/* ---- the process ---- */

static void beat(void *userdata)
{
	struct webhook *webhook = userdata;

	++*webhook->beats;
	if (webhook->left_s != INT64_MAX && webhook->left_s-- <= 0)
		td_loop_stop(webhook->loop);
	td_timer_arm(webhook->beat, TD_HEARTBEAT_MS);
}

static void on_signal(int signo, void *userdata)
{
	(void)signo;
	((struct webhook *)userdata)->left_s = SHUTDOWN_DELAY_S;
}

int td_webhook_run(const struct td_config *config, uint64_t *beats)
{
	const struct td_http_server_options options = {.listen = config->listen,
						       .certificate_file = config->tls_cert,
						       .key_file = config->tls_key,
						       .idle_timeout_s = 10,
						       .body_max = TD_REVIEW_BYTES_MAX};
	struct webhook webhook = {.loop = td_loop_new(), .beats = beats, .left_s = INT64_MAX};
	struct td_kube_config kube;
	char namespace_[TD_NAMESPACE_MAX] = ""; /* its own does not matter */
	struct td_http_server *server = NULL;
	struct td_error err;

	td_log_set_level((enum td_log_level)td_log_level_from_text(config->log_level));
	if (td_kube_config_load(&kube, config->service_account, namespace_, &err) == TD_OK)
		server = td_http_server_new(webhook.loop, &options, &err);
	if (!server) {
		td_log(TD_LOG_ERROR, "start_failed", "error", err.text, NULL);
		return 1;
	}
	webhook.kube = td_kube_client_new(td_http_client_new(webhook.loop), &kube,
					  "User-Agent: ticdc-drain-webhook");
	TAILQ_INIT(&webhook.queue);
	webhook.worker = td_timer_new(webhook.loop, process_queue, &webhook);
	webhook.beat = td_timer_new(webhook.loop, beat, &webhook);
	td_http_server_route(server, "POST", "/", on_review, &webhook);
	td_http_server_route(server, "GET", "/healthz", on_probe, NULL);
	td_loop_on_signal(webhook.loop, SIGTERM, on_signal, &webhook);
	td_loop_on_signal(webhook.loop, SIGINT, on_signal, &webhook);
	beat(&webhook);
	td_loop_run(webhook.loop);
	return 0;
}
