/* Reads and writes the Lease, one request at a time. Each update carries the resourceVersion, so if
 * two sidecars write at once, the API server accepts only the first. */
#include "managed/lease.h"

#include "api/lease.h"
#include "base/date.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STATE_ANNOTATION "drain.ticdc.dev/state"
#define REQUEST_TIMEOUT_MS 3000
#define RENEW_MS (TD_LEASE_DURATION_MS / 3)

struct td_lease {
	const struct td_context *context;
	void (*changed)(void *userdata);
	void *userdata;
	struct td_lease_view view;
	struct td_kube_call *call;
	/* When the last write was sent. */
	int64_t written_ms;
	/* The request in flight is a write. */
	bool is_writing;
	/* True if the last write of the Lease failed. It is cleared when a write succeeds, or when
	 * a read shows that the Lease has changed. */
	bool write_failed;
	char name[TD_NAME_MAX], version[64];
	char identity[TD_HOLDER_MAX];
};

/* ---- the Lease's annotation, which stores the drain state as JSON ---- */

static json_t *encode(const struct td_drain_state *state)
{
	json_t *drained = json_array(), *root;
	char start[TD_TIME_TEXT_MAX];
	char *text;

	for (size_t i = 0; i < state->stopping_count; i++)
		(void)json_array_append_new(drained, json_string(state->stopping[i]));
	td_time_format(state->start_wall_ms, start);
	root = json_pack("{s:o}", "drained", drained);
	if (state->target[0])
		(void)json_object_set_new(root, "draining",
					  json_pack("{s:s, s:s, s:i, s:i, s:i}", "capture",
						    state->target, "since", start, "maintainers",
						    (int)state->initial.maintainers, "dispatchers",
						    (int)state->initial.dispatchers, "triggers",
						    (int)state->initial.triggers));
	text = json_dumps(root, JSON_COMPACT);
	json_decref(root);
	root = json_string(text);
	free(text);
	return root;
}

static uint32_t count_at(const json_t *root, const char *path)
{
	int64_t count = 0;

	if (!td_json_get_int(root, path, &count) || count <= 0 || count >= UINT32_MAX)
		return 0;
	return (uint32_t)count;
}

void td_lease_decode(const char *text, struct td_drain_state *ret)
{
	struct td_error ignored;
	json_t *root = text ? td_json_parse(text, strlen(text), 0, &ignored) : NULL;
	const json_t *id;
	size_t i;

	*ret = (struct td_drain_state){.target = ""};
	(void)td_strlcpy_utf8(ret->target, sizeof(ret->target),
			      td_json_get_string(root, "draining.capture"));
	(void)td_time_parse(td_json_get_string(root, "draining.since"), &ret->start_wall_ms);
	ret->initial =
		(struct td_work_counts){.maintainers = count_at(root, "draining.maintainers"),
					.dispatchers = count_at(root, "draining.dispatchers"),
					.triggers = count_at(root, "draining.triggers")};
	json_array_foreach (td_json_get_path(root, "drained"), i, id)
		if (json_is_string(id) && ret->stopping_count < TD_STOPPING_MAX)
			(void)td_strlcpy_utf8(ret->stopping[ret->stopping_count++], TD_ID_MAX,
					      json_string_value(id));
	json_decref(root);
}

/* ---- requests ---- */

static void update_view(struct td_lease *lease, const json_t *object)
{
	const char *version = td_json_get_string(object, "metadata.resourceVersion");
	struct td_lease_view *view = &lease->view;

	view->exists = true;
	if (!version || strcmp(version, lease->version) != 0) {
		view->changed_ms = td_loop_now_ms(lease->context->loop);
		/* Some write to the Lease has succeeded, so the API server accepts writes again. */
		lease->write_failed = false;
	}
	(void)td_strlcpy_utf8(lease->version, sizeof(lease->version), version);
	(void)td_strlcpy_utf8(view->holder, sizeof(view->holder),
			      td_json_get_string(object, "spec.holderIdentity"));
	td_lease_decode(td_json_get_map_value(object, "metadata.annotations", STATE_ANNOTATION),
			&view->state);
}

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_lease *lease = userdata;
	struct td_lease_view *view = &lease->view;

	lease->call = NULL;
	/* A conflict: another sidecar has changed the Lease first. Read it again. */
	if (err->http_status == 409) {
		td_lease_read(lease);
		return;
	}
	if (object) {
		update_view(lease, object);
	} else if (err->http_status == 404) {
		/* The Lease does not exist. Keep the last known drain state (view->state), so that
		 * the next write recreates the Lease with it. */
		view->exists = false;
		lease->version[0] = '\0';
	}
	view->is_owned_locally = strcmp(view->holder, lease->identity) == 0;
	if (object || err->http_status == 404) {
		view->read_ms = td_loop_now_ms(lease->context->loop);
		lease->write_failed = lease->write_failed && !lease->is_writing;
		if (!lease->write_failed)
			view->failing_ms = INT64_MAX;
	} else {
		lease->write_failed = lease->write_failed || lease->is_writing;
		if (view->failing_ms == INT64_MAX)
			view->failing_ms = td_loop_now_ms(lease->context->loop);
	}
	lease->changed(lease->userdata);
}

static void start(struct td_lease *lease, enum td_kube_verb verb, json_t *body)
{
	const struct td_kube_request request = {.verb = verb,
						.resource = &td_leases,
						.name = verb == TD_KUBE_CREATE ? NULL : lease->name,
						.body = body,
						.timeout_ms = REQUEST_TIMEOUT_MS};

	lease->is_writing = verb != TD_KUBE_GET;
	lease->call = td_kube_start(lease->context->kube, &request, on_response, lease);
}

void td_lease_read(struct td_lease *lease)
{
	if (!lease->call)
		start(lease, TD_KUBE_GET, NULL);
}

void td_lease_write(struct td_lease *lease, bool acquires, const struct td_drain_state *state)
{
	char now[TD_TIME_TEXT_MAX];
	json_t *text, *body;

	if (lease->call)
		return;
	lease->written_ms = td_loop_now_ms(lease->context->loop);
	td_time_format_micro(td_loop_wall_ms(lease->context->loop), now);
	text = encode(state);
	body = json_pack("{s:s, s:s, s:{s:s, s:{s:o}}, s:{s:s, s:s, s:s*}}", "apiVersion",
			 "coordination.k8s.io/v1", "kind", "Lease", "metadata", "name", lease->name,
			 "annotations", STATE_ANNOTATION, text, "spec", "holderIdentity",
			 acquires ? lease->identity : "", "renewTime", now, "acquireTime",
			 acquires && !lease->view.is_owned_locally ? now : NULL);
	/* The API server rejects a patch with an outdated resourceVersion. */
	if (lease->view.exists)
		(void)json_object_set_new(json_object_get(body, "metadata"), "resourceVersion",
					  json_string(lease->version));
	start(lease, lease->view.exists ? TD_KUBE_MERGE_PATCH : TD_KUBE_CREATE, body);
}

void td_lease_renew(struct td_lease *lease)
{
	if (lease->view.is_owned_locally &&
	    td_loop_now_ms(lease->context->loop) - lease->written_ms >= RENEW_MS)
		td_lease_write(lease, true, &lease->view.state);
}

/* ---- lifecycle and accessors ---- */

struct td_lease *td_lease_new(const struct td_context *context, void (*changed)(void *userdata),
			      void *userdata)
{
	struct td_lease *lease = td_alloc(sizeof(*lease));

	lease->context = context;
	lease->changed = changed;
	lease->userdata = userdata;
	lease->view.read_ms = INT64_MIN;
	lease->view.failing_ms = INT64_MAX;
	td_lease_format_name(context->config, lease->name);
	(void)snprintf(lease->identity, sizeof(lease->identity), "%s_%s", context->pod_name,
		       context->pod_uid);
	return lease;
}

struct td_lease *td_lease_free(struct td_lease *lease)
{
	td_kube_cancel(lease->call);
	free(lease);
	return NULL;
}

const struct td_lease_view *td_lease_view(const struct td_lease *lease)
{
	return &lease->view;
}

bool td_lease_is_busy(const struct td_lease *lease)
{
	return lease->call != NULL;
}
