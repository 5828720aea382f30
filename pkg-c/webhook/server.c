/* See server.h. What fails here is answered 500: the API server counts it, and makes the pod as it came (failurePolicy: Ignore). */
#include "webhook/server.h"

#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/watchdog.h"
#include "webhook/mutate.h"
#include "webhook/retry_tracker.h"
#include "kube/client.h"
#include "net/http_server.h"

#include <openssl/evp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define BODY_MAX ((size_t)512 * 1024) /* a pod twice, when one is written anew */
#define LIST_MS 2000		      /* the API server waits for 3 s */
#define LEAVE_S 10		      /* until the last API server knows */
#define LEFT_OUT "drain.ticdc.dev/left-out"

static const struct td_kube_resource sidecartemplates = {"drain.ticdc.dev", "v1alpha1", "sidecartemplates"};

struct webhook {
	struct td_loop *loop;
	struct td_kube_client *kube;
	struct td_timer *beat;
	uint64_t *beats;
	int64_t left_s; /* INT64_MAX: nobody has told it to stop */
	struct td_refusals refusals;
};

struct review {
	struct webhook *webhook;
	struct td_http_exchange *exchange;
	struct td_kube_call *call;
	json_t *root;
};

static void review_free(struct review *review)
{
	td_kube_cancel(review->call);
	json_decref(review->root);
	free(review);
}

static void on_gone(void *userdata)
{
	review_free(userdata);
}

static const char *text_of(const struct review *review, const char *path)
{
	return td_json_text_or(review->root, path, "");
}

/* ---- answers ---- */

static void refuse(struct review *review, int status, const char *why)
{
	td_log(TD_LOG_WARN, "review_failed", "namespace", text_of(review, "request.namespace"), "pod",
	       text_of(review, "request.name"), "error", why, NULL);
	td_http_reply(review->exchange, status, "text/plain", why, strlen(why));
	review_free(review);
}

/* Whole parts of the pod as it now is: the API server has just sent them, and waits. */
static json_t *make_patch(const json_t *pod)
{
	static const char *const parts[][2] = {{"/metadata/annotations", "metadata.annotations"}, {"/spec", "spec"}};
	json_t *patch = json_array(), *value;
	unsigned char *encoded;
	char *text;

	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++)
		if ((value = td_json_at(pod, parts[i][1])) != NULL)
			(void)json_array_append_new(
				patch, json_pack("{s:s, s:s, s:O}", "op", "add", "path", parts[i][0], "value", value));
	text = json_dumps(patch, JSON_COMPACT);
	json_decref(patch);
	encoded = td_alloc(strlen(text) / 3 * 4 + 5);
	(void)EVP_EncodeBlock(encoded, (const unsigned char *)text, (int)strlen(text));
	patch = json_string((const char *)encoded);
	free(encoded);
	free(text);
	return patch;
}

/* warning: for whoever makes the pod: kubectl prints it. NULL: none. */
static void answer(struct review *review, bool is_changed, const char *warning)
{
	json_t *response = json_pack("{s:s, s:b}", "uid", text_of(review, "request.uid"), "allowed", true), *root;
	char *text;

	if (is_changed) {
		(void)json_object_set_new(response, "patchType", json_string("JSONPatch"));
		(void)json_object_set_new(response, "patch", make_patch(td_json_at(review->root, "request.object")));
	}
	if (warning)
		(void)json_object_set_new(response, "warnings", json_pack("[s]", warning));
	root = json_pack("{s:s, s:s, s:o}", "apiVersion", "admission.k8s.io/v1", "kind", "AdmissionReview", "response",
			 response);
	text = json_dumps(root, JSON_COMPACT);
	td_http_reply(review->exchange, 200, "application/json", text, strlen(text));
	free(text);
	json_decref(root);
	review_free(review);
}

/* The pod is made as it came. The API server asks twice about each pod, and the second time perhaps another replica, to which this is new: so the pod
 * says it. */
static void leave_out(struct review *review)
{
	json_t *pod = td_json_at(review->root, "request.object"), *metadata = td_json_at(pod, "metadata");

	if (!json_is_object(json_object_get(metadata, "annotations")))
		(void)json_object_set_new(metadata, "annotations", json_object());
	(void)json_object_set_new(json_object_get(metadata, "annotations"), LEFT_OUT,
				  json_string("refused with its sidecar"));
	(void)json_object_del(pod, "spec"); /* is not touched */
	answer(review, true, "ticdc-drain: this pod was refused with its sidecar, and is made without it");
}

/* ---- reviews ---- */

static void on_templates(json_t *list, const struct td_error *err, void *userdata)
{
	struct review *review = userdata;
	struct webhook *webhook = review->webhook;
	const char *namespace_ = text_of(review, "request.namespace"), *name = text_of(review, "request.name");
	json_t *pod = td_json_at(review->root, "request.object");
	const json_t *text;
	bool is_question = false; /* what would become of a pod: none is made */

	review->call = NULL;
	if (err->code != TD_OK) {
		refuse(review, 500, err->text);
		return;
	}
	(void)td_json_bool(review->root, "request.dryRun", &is_question);
	text = td_injection_find(td_json_at(list, "items"), pod, is_question);
	if (!text || (!is_question && json_object_get(td_json_at(pod, "metadata.annotations"), LEFT_OUT))) {
		answer(review, false, NULL);
	} else if (!is_question && td_refusals_ask(&webhook->refusals, namespace_, name, td_loop_now_ms(webhook->loop))) {
		td_log(TD_LOG_WARN, "sidecar_left_out", "namespace", namespace_, "pod", name, "why", "refused with it",
		       NULL);
		leave_out(review);
	} else {
		td_injection_add(pod, text, is_question, namespace_, name);
		td_log(is_question ? TD_LOG_DEBUG : TD_LOG_INFO, "sidecar_added", "namespace", namespace_, "pod", name,
		       NULL);
		answer(review, true, is_question ? "ticdc-drain: the webhook adds the sidecar" : NULL);
	}
}

static void on_review(struct td_http_exchange *exchange, void *userdata)
{
	struct webhook *webhook = userdata;
	struct review *review = td_alloc(sizeof(*review));
	struct td_kube_request question = {.verb = TD_KUBE_LIST, .resource = &sidecartemplates, .timeout_ms = LIST_MS};
	struct td_error err;
	size_t len;
	const char *body = td_http_body(exchange, &len);

	/* The next call may come to another replica, and finds the certificate of that moment. */
	td_http_add_header(exchange, "Connection", "close");
	td_http_defer(exchange, on_gone, review);
	review->webhook = webhook;
	review->exchange = exchange;
	review->root = td_json_parse(body, len, JSON_ALLOW_NUL, &err);
	if (!review->root) {
		refuse(review, 400, err.text);
	} else if (strcmp(text_of(review, "request.operation"), "CREATE") != 0) {
		answer(review,
		       td_injection_keep(td_json_at(review->root, "request.object"),
					 td_json_at(review->root, "request.oldObject")),
		       NULL);
	} else {
		question.namespace_ = text_of(review, "request.namespace");
		review->call = td_kube_start(webhook->kube, &question, on_templates, review);
	}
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
	td_timer_arm(webhook->beat, TD_BEAT_MS);
}

static void on_signal(int signo, void *userdata)
{
	(void)signo;
	((struct webhook *)userdata)->left_s = LEAVE_S;
}

int td_webhook_run(const struct td_config *config, uint64_t *beats)
{
	const struct td_http_server_options options = {.listen = config->listen,
						       .certificate_file = config->tls_cert,
						       .key_file = config->tls_key,
						       .idle_timeout_s = 10,
						       .body_max = BODY_MAX};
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
	webhook.kube = td_kube_client_new(td_http_client_new(webhook.loop), &kube, "User-Agent: ticdc-drain-webhook");
	webhook.beat = td_timer_new(webhook.loop, beat, &webhook);
	td_http_server_on(server, "POST", "/", on_review, &webhook);
	td_http_server_on(server, "GET", "/healthz", on_probe, NULL);
	td_loop_on_signal(webhook.loop, SIGTERM, on_signal, &webhook);
	td_loop_on_signal(webhook.loop, SIGINT, on_signal, &webhook);
	beat(&webhook);
	td_loop_run(webhook.loop);
	return 0;
}
