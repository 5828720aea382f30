/* The webhook's HTTPS server: queues the reviews, lists the SidecarTemplates that a review needs,
 * and responds. A review that fails gets an HTTP error. The webhook configuration lists this
 * webhook several times, so the next entry acts as a retry. If all entries fail, the API server
 * admits the pod as is (failurePolicy: Ignore).
 *
 * Only the API server gets a response that depends on a SidecarTemplate (caller.h). Any other
 * response holds nothing but what its request has held.
 *
 * Any client can send large reviews on many connections. So reviews wait in a queue, the smallest
 * first, and each iteration of the event loop parses a limited number of bytes. Large reviews
 * therefore cannot starve those of real pods, the kubelet's probes or the watchdog's timer. */
#include "webhook/server.h"

#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/watchdog.h"
#include "kube/client.h"
#include "net/http_server.h"
#include "webhook/caller.h"
#include "webhook/review.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

/* After parsing this many bytes, the worker yields to the event loop. */
#define BYTES_PER_ITERATION ((size_t)128 * 1024)
/* The timeout of the LIST of SidecarTemplates. The LIST must end within the 3 s that the API server
 * waits for the webhook's response. */
#define LIST_TIMEOUT_MS 2000
/* The webhook keeps serving for this long after SIGTERM or SIGINT. API servers need time to notice
 * that a terminating replica is no longer an endpoint of the Service. */
#define SHUTDOWN_DELAY_S 10
#define IDLE_TIMEOUT_S 10

static const struct td_kube_resource sidecartemplates = {"drain.ticdc.dev", "v1alpha1",
							 "sidecartemplates"};

/* Pass ?limit= to avoid a 429. While the API server's watch cache is initializing, as after a
 * restart, it serves paginated LISTs from etcd and rejects the others. */
static const char *const list_query[] = {"limit", "500", NULL};

/* An AdmissionReview that has no response yet. It waits in the queue, for the check of its caller,
 * or for the LIST of SidecarTemplates. Only the raw body is kept while it waits, because parsed
 * JSON can take 60 times as much memory. */
struct pending_review {
	TAILQ_ENTRY(pending_review) link;
	struct webhook *webhook;
	struct td_http_exchange *exchange;
	/* The request's body, borrowed from exchange. */
	const char *body;
	size_t len;
	struct td_caller caller;
	struct td_kube_call *list_call;
	/* The SidecarTemplates of the pod's namespace, or NULL until they are listed. */
	json_t *templates;
};

TAILQ_HEAD(review_queue, pending_review);

struct webhook {
	struct td_loop *loop;
	struct td_kube_client *kube;
	struct td_callers callers;
	/* The reviews that are ready to be processed, sorted by ascending size. */
	struct review_queue queue;
	/* The timer that processes the queue. It is armed whenever the queue is not empty. */
	struct td_timer *worker;
	struct td_timer *heartbeat_timer;
	uint64_t *heartbeats;
	bool is_terminating;
	/* After SIGTERM or SIGINT, the seconds left until the process exits. The heartbeat timer
	 * counts them down. */
	int shutdown_in_s;
};

static void pending_free(struct pending_review *pending)
{
	json_decref(pending->templates);
	free(pending);
}

static void enqueue(struct pending_review *pending)
{
	struct webhook *webhook = pending->webhook;
	struct pending_review *larger = TAILQ_FIRST(&webhook->queue);

	if (TAILQ_EMPTY(&webhook->queue))
		td_timer_arm(webhook->worker, 0);
	while (larger && larger->len <= pending->len)
		larger = TAILQ_NEXT(larger, link);
	if (larger)
		TAILQ_INSERT_BEFORE(larger, pending, link);
	else
		TAILQ_INSERT_TAIL(&webhook->queue, pending, link);
}

/* ---- Responses ---- */

/* Responds with an HTTP error, and frees the pending review. */
static void respond_with_error(struct pending_review *pending, int status, const char *message)
{
	td_log(TD_LOG_WARN, "review_failed", "error", message, "message",
	       "the webhook could not process a request, so a new TiCDC pod may have started "
	       "without a sidecar. To list such pods: kubectl get events -A --field-selector "
	       "reason=NoSidecar",
	       NULL);
	td_http_reply(pending->exchange, status, "text/plain", message, strlen(message));
	pending_free(pending);
}

static void log_mutation(const struct td_mutate_request *request, enum td_mutation mutation)
{
	enum td_log_level level = request->is_dry_run ? TD_LOG_DEBUG : TD_LOG_INFO;

	if (mutation == TD_MUTATION_INJECTED)
		td_log(level, "sidecar_added", "namespace", request->namespace_, "pod",
		       request->name, NULL);
	if (mutation == TD_MUTATION_LEFT_OUT)
		td_log(TD_LOG_WARN, "sidecar_left_out", "namespace", request->namespace_, "pod",
		       request->name, "why",
		       "this pod is created without the drain sidecar, so it may stop undrained. "
		       "To see why: kubectl describe sidecartemplates",
		       NULL);
}

/* Mutates the pod, responds with the patch, and frees the pending review. */
static void respond(struct pending_review *pending, struct td_review *review)
{
	enum td_mutation mutation;
	char *response = td_review_respond(review, pending->templates, &mutation);

	log_mutation(&review->request, mutation);
	td_http_reply(pending->exchange, 200, "application/json", response, strlen(response));
	free(response);
	pending_free(pending);
}

/* ---- Processing reviews ---- */

static void on_templates(json_t *list, const struct td_error *err, void *userdata)
{
	struct pending_review *pending = userdata;

	pending->list_call = NULL;
	pending->templates = json_incref(td_json_get_path(list, "items"));
	if (err->code != TD_OK)
		respond_with_error(pending, 500, err->text);
	else if (!json_is_array(pending->templates))
		respond_with_error(pending, 500,
				   "the API server sent an invalid list of SidecarTemplates: it "
				   "has no \"items\"");
	else
		enqueue(pending);
}

static void list_templates(struct pending_review *pending, const char *namespace_)
{
	const struct td_kube_request list = {.verb = TD_KUBE_LIST,
					     .resource = &sidecartemplates,
					     .namespace_ = namespace_,
					     .query = list_query,
					     .timeout_ms = LIST_TIMEOUT_MS};

	pending->list_call = td_kube_start(pending->webhook->kube, &list, on_templates, pending);
}

/* A stranger's request costs no pod its sidecar, so it is no failed review. */
static void refuse(struct pending_review *pending)
{
	static const char message[] =
		"the request's path is not that of the MutatingWebhookConfiguration";

	td_log(TD_LOG_WARN, "review_refused", "error", message, NULL);
	td_http_reply(pending->exchange, 403, "text/plain", message, strlen(message));
	pending_free(pending);
}

static void on_caller_checked(const struct td_error *err, void *userdata)
{
	struct pending_review *pending = userdata;

	if (pending->caller.is_confirmed)
		enqueue(pending);
	else if (err->code == TD_OK)
		refuse(pending);
	else
		respond_with_error(pending, 500, err->text);
}

/* Responds to a review. If the response depends on SidecarTemplates that are not listed yet, starts
 * the check of the caller, or else that LIST. The review is queued again when either has succeeded.
 */
static void process_review(struct pending_review *pending)
{
	struct td_review review;
	struct td_error err;

	if (!td_review_init(&review, pending->body, pending->len, &err)) {
		respond_with_error(pending, 400, err.text);
		return;
	}
	if (pending->templates || !td_review_needs_templates(&review))
		respond(pending, &review);
	else if (td_caller_is_known(&pending->caller))
		list_templates(pending, review.request.namespace_);
	else
		td_caller_check(&pending->caller);
	td_review_done(&review);
}

static void process_queue(void *userdata)
{
	struct webhook *webhook = userdata;
	size_t parsed_bytes = 0;

	while (parsed_bytes < BYTES_PER_ITERATION && !TAILQ_EMPTY(&webhook->queue)) {
		struct pending_review *pending = TAILQ_FIRST(&webhook->queue);

		TAILQ_REMOVE(&webhook->queue, pending, link);
		parsed_bytes += pending->len;
		process_review(pending);
	}
	if (!TAILQ_EMPTY(&webhook->queue))
		td_timer_arm(webhook->worker, 0);
}

static void on_client_gone(void *userdata)
{
	struct pending_review *pending = userdata;

	if (pending->list_call)
		td_kube_cancel(pending->list_call);
	else if (pending->caller.call)
		td_caller_cancel(&pending->caller);
	else
		TAILQ_REMOVE(&pending->webhook->queue, pending, link);
	pending_free(pending);
}

static void on_review(struct td_http_exchange *exchange, void *userdata)
{
	struct pending_review *pending = td_alloc(sizeof(*pending));
	size_t secret_len;
	const char *secret = td_http_parameter(exchange, &secret_len);

	pending->webhook = userdata;
	pending->caller = (struct td_caller){.callers = &pending->webhook->callers,
					     .done = on_caller_checked,
					     .userdata = pending};
	td_caller_set_secret(&pending->caller, secret, secret_len);
	pending->exchange = exchange;
	pending->body = td_http_body(exchange, &pending->len);
	/* Close the connection after each review. The API server's next connection can then reach
	 * another replica of the webhook, or get a renewed certificate. */
	td_http_add_header(exchange, "Connection", "close");
	td_http_defer(exchange, on_client_gone, pending);
	enqueue(pending);
}

static void on_healthz(struct td_http_exchange *exchange, void *userdata)
{
	(void)userdata;
	td_http_reply(exchange, 200, "text/plain", "ok\n", 3);
}

/* ---- Start and shutdown ---- */

static void on_heartbeat(void *userdata)
{
	struct webhook *webhook = userdata;

	++*webhook->heartbeats;
	if (webhook->is_terminating) {
		if (webhook->shutdown_in_s <= 0)
			td_loop_stop(webhook->loop);
		webhook->shutdown_in_s--;
	}
	td_timer_arm(webhook->heartbeat_timer, TD_HEARTBEAT_MS);
}

static void on_signal(int signo, void *userdata)
{
	struct webhook *webhook = userdata;

	(void)signo;
	webhook->is_terminating = true;
	webhook->shutdown_in_s = SHUTDOWN_DELAY_S;
}

int td_webhook_run(const struct td_config *config, uint64_t *heartbeats)
{
	const struct td_http_server_options options = {.listen = config->listen,
						       .certificate_file = config->tls_cert,
						       .key_file = config->tls_key,
						       .idle_timeout_s = IDLE_TIMEOUT_S,
						       .body_max = TD_REVIEW_BYTES_MAX};
	struct webhook webhook = {.loop = td_loop_new(), .heartbeats = heartbeats};
	struct td_kube_config kube;
	/* td_kube_config_load() needs this buffer, but no request of the webhook is for its own
	 * namespace. Each LIST uses that of the pod under review. */
	char own_namespace[TD_NAMESPACE_MAX] = "";
	struct td_http_server *server = NULL;
	struct td_error err;

	td_log_set_level((enum td_log_level)td_log_level_from_text(config->log_level));
	if (td_kube_config_load(&kube, config->service_account, own_namespace, &err) == TD_OK)
		server = td_http_server_new(webhook.loop, &options, &err);
	if (!server) {
		td_log(TD_LOG_ERROR, "start_failed", "error", err.text, NULL);
		return 1;
	}
	webhook.kube = td_kube_client_new(td_http_client_new(webhook.loop), &kube,
					  "User-Agent: ticdc-drain-webhook");
	webhook.callers = (struct td_callers){.loop = webhook.loop, .kube = webhook.kube};
	TAILQ_INIT(&webhook.queue);
	webhook.worker = td_timer_new(webhook.loop, process_queue, &webhook);
	webhook.heartbeat_timer = td_timer_new(webhook.loop, on_heartbeat, &webhook);
	td_http_server_route(server, "POST", "/{}", on_review, &webhook);
	td_http_server_route(server, "GET", "/healthz", on_healthz, NULL);
	td_loop_on_signal(webhook.loop, SIGTERM, on_signal, &webhook);
	td_loop_on_signal(webhook.loop, SIGINT, on_signal, &webhook);
	on_heartbeat(&webhook);
	td_loop_run(webhook.loop);
	return 0;
}
