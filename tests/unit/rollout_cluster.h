/* A cluster for the tests of pkg-c/controller: an API server with a StatefulSet of TiCDC pods, a SidecarTemplate and DrainRequests. What happens to pods is noted
 * in a story: "drain ticdc-2; evict ticdc-2; ". A pod that is evicted comes back after some seconds, with what the API server adds to new pods by then. */
#ifndef ROLLOUT_CLUSTER_H
#define ROLLOUT_CLUSTER_H

#include "kube_peer.h"

#include "base/date.h"
#include "base/json.h"
#include "api/drainrequest.h"
#include "controller/sidecartemplate.h"
#include "controller/controller.h"

#define PODS 3
#define TEXT "ticdc-drain/aaaaaaaa"
#define MARK TEXT ".11111111"
#define NEW_MARK TEXT ".22222222"
#define OLD_STYLE "ticdc-drain/cccccccc" /* of release 0.2 */

struct cluster_pod {
	int uid, restarts;
	const char *image;
	char mark[64];		   /* "": it has no sidecar */
	char renewed[16];	   /* the annotation */
	int64_t gone_ms, ready_ms; /* when it goes, and when it is Ready */
	int64_t restart_ms;	   /* when its sidecar restarts; 0: it does not */
	int64_t created_wall_ms;
	bool is_there, was_ready;
	bool is_stuck; /* no node takes it */
};

struct cluster {
	struct peer peer;
	struct cluster_pod pods[PODS];
	json_t *template_, *drains; /* drains: by name */
	int uids, version;
	json_t *forgotten; /* names of deleted requests: a pod that is drained once more is told once */
	const char *
		dry_run_policy; /* what new pods get when they are only asked for: "", "none", "old": a sidecar, and no word of spec.rollout */
	bool real_pods_stay_bare, budget_forbids, eviction_fails, status_is_missing, hides_makers, has_exporter,
		policy_writes_images, eviction_answers_get_lost;
	const char *fails; /* requests with this in their URI; "": none */
	struct td_buf story, events;
	struct td_timer *tick, *killer;
	struct evhttp_request *watches[3]; /* pods, drainrequests, sidecartemplates */

	struct td_config config;
	struct td_context context;
	struct td_informer *pods_informer, *drains_informer;
	struct td_rollout *rollout;
	int kill_at, seen; /* the process ends at this request of its own, and another one begins; 0: never */
};

/* ---- objects ---- */

static inline int64_t now_ms(const struct cluster *cluster)
{
	return td_loop_now_ms(cluster->peer.loop);
}

static inline json_t *pod_object(const struct cluster *cluster, size_t i)
{
	const struct cluster_pod *pod = &cluster->pods[i];
	bool ready = !pod->is_stuck && now_ms(cluster) >= pod->ready_ms;
	char created[TD_TIME_TEXT_MAX];
	json_t *object;

	td_time_format(pod->created_wall_ms, created);
	object = json_pack("{s:{s:o, s:s, s:o, s:o, s:s, s:{s:s}, s:{}, s:[{s:s, s:s, s:s}]}, s:{s:i, s:[{s:s, s:s}]}, "
			   "s:{s:s, s:s, s:[{s:s, "
			   "s:s}], s:[{s:s, s:i, s:{s:{}}}]}}",
			   "metadata", "name", json_sprintf("ticdc-%zu", i), "namespace", "ns", "uid",
			   json_sprintf("%08d-uid", pod->uid), "resourceVersion", json_sprintf("%d", cluster->version),
			   "creationTimestamp", created, "labels", "app", "ticdc", "annotations", "ownerReferences",
			   "apiVersion", "apps/v1", "kind", "StatefulSet", "name", "ticdc", "spec",
			   "terminationGracePeriodSeconds", 600, "containers", "name", "ticdc", "image", "ticdc:1", "status",
			   "phase", "Running", "podIP", pod->is_stuck ? "" : "10.0.0.1", "conditions", "type", "Ready",
			   "status", ready ? "True" : "False", "containerStatuses", "name", "ticdc", "restartCount", 0,
			   "state", "running");
	assert_non_null(object);
	if (pod->gone_ms)
		json_object_set_new(json_object_get(object, "metadata"), "deletionTimestamp",
				    json_string("2026-01-01T00:00:00Z"));
	if (!pod->mark[0])
		return object;
	json_object_set_new(td_json_at(object, "metadata.annotations"), TD_MADE_WITH, json_string(pod->mark));
	if (pod->renewed[0])
		json_object_set_new(td_json_at(object, "metadata.annotations"), TD_RENEWED, json_string(pod->renewed));
	json_array_append_new(td_json_at(object, "spec.containers"),
			      json_pack("{s:s, s:s, s:[]}", "name", "ticdc-drain", "image", pod->image, "args"));
	json_array_append_new(
		td_json_at(object, "status.containerStatuses"),
		json_pack("{s:s, s:i, s:{s:{}}}", "name", "ticdc-drain", "restartCount", pod->restarts, "state", "running"));
	return object;
}

static inline void send_event(struct cluster *cluster, int kind, const char *type, json_t *object)
{
	struct evhttp_request *watch = cluster->watches[kind];
	json_t *event;
	char *text;

	cluster->version++;
	json_object_set_new(json_object_get(object, "metadata"), "resourceVersion", json_sprintf("%d", cluster->version));
	event = json_pack("{s:s, s:o}", "type", type, "object", object);
	text = json_dumps(event, JSON_COMPACT);
	if (watch && evhttp_request_get_connection(watch)) {
		peer_stream_send(watch, text, strlen(text));
		peer_stream_send(watch, "\n", 1);
	}
	free(text);
	json_decref(event);
}

static inline void send_pod(struct cluster *cluster, size_t i, const char *type)
{
	send_event(cluster, 0, type, pod_object(cluster, i));
}

static inline const char *goal(const struct cluster *cluster)
{
	const char *text = td_json_text(cluster->template_, "spec.rollout");

	return text ? text : "NewPods";
}

/* ---- time ---- */

static inline void make_pod(struct cluster *cluster, size_t i)
{
	struct cluster_pod *pod = &cluster->pods[i];
	bool gets_sidecar = !cluster->real_pods_stay_bare && strcmp(goal(cluster), "Remove") != 0;

	*pod = (struct cluster_pod){.uid = ++cluster->uids,
				    .image = "drain:1",
				    .is_there = true,
				    .created_wall_ms = td_loop_wall_ms(cluster->peer.loop),
				    .ready_ms = now_ms(cluster) + 3000};
	if (gets_sidecar)
		(void)snprintf(pod->mark, sizeof(pod->mark), "%s", td_json_text(cluster->template_, "spec.madeWith"));
	send_pod(cluster, i, "ADDED");
}

static inline void finish_drains(struct cluster *cluster)
{
	const char *name;
	json_t *drain;

	json_object_foreach (cluster->drains, name, drain) {
		if (td_json_at(drain, "status") || td_json_at(drain, "spec.dryRun"))
			continue;
		json_object_set_new(drain, "status",
				    json_pack("{s:s, s:s, s:o}", "phase", "Drained", "completionTime",
					      "2026-01-01T00:00:00Z", "podUID",
					      json_sprintf("%.8s-uid", strrchr(name, '-') + 1)));
		send_event(cluster, 1, "MODIFIED", json_deep_copy(drain));
	}
}

static inline void on_tick(void *userdata)
{
	struct cluster *cluster = userdata;

	for (size_t i = 0; i < PODS; i++) {
		struct cluster_pod *pod = &cluster->pods[i];

		if (!pod->is_there && now_ms(cluster) >= pod->gone_ms + 2000) {
			make_pod(cluster, i);
		} else if (pod->is_there && pod->gone_ms && now_ms(cluster) >= pod->gone_ms) {
			pod->is_there = false;
			send_pod(cluster, i, "DELETED");
		} else if (pod->restart_ms && now_ms(cluster) >= pod->restart_ms) {
			pod->restart_ms = 0;
			pod->restarts++;
			send_pod(cluster, i, "MODIFIED");
		} else if (!pod->was_ready && now_ms(cluster) >= pod->ready_ms) {
			pod->was_ready = true;
			send_pod(cluster, i, "MODIFIED");
		}
	}
	finish_drains(cluster);
	td_timer_arm(cluster->tick, 1000);
}

/* ---- requests ---- */

static inline void answer_list(struct cluster *cluster, const struct peer_request *request, int kind)
{
	json_t *items = json_array(), *drain;
	const char *name;

	if (strstr(request->uri, "watch=1")) {
		peer_stream_begin(&cluster->peer, request);
		cluster->watches[kind] = request->http;
		json_decref(items);
		return;
	}
	for (size_t i = 0; kind == 0 && i < PODS; i++)
		if (cluster->pods[i].is_there)
			json_array_append_new(items, pod_object(cluster, i));
	if (kind == 0 && cluster->has_exporter)
		json_array_append_new(items, json_pack("{s:{s:s, s:s, s:{s:s}}, s:{s:[{s:s}]}}", "metadata", "name",
						       "exporter", "uid", "e", "labels", "app", "ticdc", "spec",
						       "containers", "name", "exporter"));
	if (kind == 1)
		json_object_foreach (cluster->drains, name, drain)
			json_array_append(items, drain);
	if (kind == 2)
		json_array_append(items, cluster->template_);
	peer_reply_json(request, 200,
			json_pack("{s:{s:o}, s:o}", "metadata", "resourceVersion", json_sprintf("%d", cluster->version),
				  "items", items));
}

static inline void answer_new_pod(struct cluster *cluster, const struct peer_request *request, json_t *body)
{
	json_t *metadata = json_object_get(body, "metadata"), *annotations;
	bool adds = strcmp(goal(cluster), "Remove") != 0 && strcmp(cluster->dry_run_policy, "none") != 0;

	assert_non_null(strstr(request->uri, "dryRun=All"));
	if (adds) {
		annotations = json_object_get(metadata, "annotations");
		if (!annotations) {
			annotations = json_object();
			json_object_set_new(metadata, "annotations", annotations);
		}
		json_object_set(annotations, TD_MADE_WITH, td_json_at(cluster->template_, "spec.madeWith"));
		if (strcmp(cluster->dry_run_policy, "old") != 0)
			json_object_set_new(annotations, "drain.ticdc.dev/rollout", json_string(goal(cluster)));
		json_array_append_new(td_json_at(body, "spec.containers"), json_pack("{s:s}", "name", "ticdc-drain"));
	}
	peer_reply_json(request, 201, json_incref(body));
}

static inline void answer_eviction(struct cluster *cluster, const struct peer_request *request, size_t i, const json_t *body)
{
	struct cluster_pod *pod = &cluster->pods[i];
	bool is_real = !strstr(request->uri, "dryRun=All");
	char uid[16];

	(void)snprintf(uid, sizeof(uid), "%08d-uid", pod->uid);
	assert_string_equal(td_json_text(body, "deleteOptions.preconditions.uid"), uid);
	if (cluster->budget_forbids || (is_real && cluster->eviction_fails)) {
		peer_refuse(request, 429, "TooManyRequests",
			    "Cannot evict pod as it would violate the pod's disruption budget.");
		return;
	}
	if (is_real) {
		for (size_t other = 0; other < PODS; other++) /* one pod is missing at most */
			assert_true(other == i || (cluster->pods[other].is_there && cluster->pods[other].was_ready &&
						   !cluster->pods[other].gone_ms));
		td_buf_append_format(&cluster->story, "evict ticdc-%zu; ", i);
		pod->gone_ms = now_ms(cluster) + 2000;
		send_pod(cluster, i, "MODIFIED");
	}
	if (is_real && cluster->eviction_answers_get_lost)
		peer_refuse(request, 504, "Timeout", "the server has timed out");
	else
		peer_reply(request, 201, "{\"kind\":\"Status\",\"status\":\"Success\"}");
}

static inline void answer_pod_patch(struct cluster *cluster, const struct peer_request *request, size_t i,
				    const json_t *body)
{
	struct cluster_pod *pod = &cluster->pods[i];
	const json_t *annotations = td_json_at(body, "metadata.annotations");
	const char *renewed = json_string_value(json_object_get(annotations, TD_RENEWED));
	bool is_new = !cluster->policy_writes_images;

	assert_string_equal(peer_header(request, "Content-Type"), "application/strategic-merge-patch+json");
	assert_string_equal(td_json_text(json_array_get(td_json_at(body, "spec.containers"), 0), "image"), "drain:2");
	(void)snprintf(pod->mark, sizeof(pod->mark), "%s", json_string_value(json_object_get(annotations, TD_MADE_WITH)));
	(void)snprintf(pod->renewed, sizeof(pod->renewed), "%s", renewed ? renewed : "");
	if (is_new && strcmp(pod->image, "drain:2") != 0)
		pod->restart_ms = now_ms(cluster) + 12000;
	if (is_new)
		pod->image = "drain:2";
	td_buf_append_format(&cluster->story, "image ticdc-%zu %s; ", i, strrchr(pod->mark, '/') + 1);
	send_pod(cluster, i, "MODIFIED");
	peer_reply_json(request, 200, pod_object(cluster, i));
}

static inline void answer_status(struct cluster *cluster, const struct peer_request *request, const json_t *body)
{
	if (cluster->status_is_missing) {
		peer_refuse(request, 404, "NotFound", "the server could not find the requested resource");
		return;
	}
	json_object_set(cluster->template_, "status", json_object_get(body, "status"));
	send_event(cluster, 2, "MODIFIED", json_deep_copy(cluster->template_));
	peer_reply_json(request, 200, json_incref(cluster->template_));
}

static inline void answer_drain(struct cluster *cluster, const struct peer_request *request, json_t *body)
{
	const char *name = td_json_text(body, "metadata.name");
	char created[TD_TIME_TEXT_MAX];

	if (json_object_get(cluster->drains, name)) {
		peer_refuse(request, 409, "AlreadyExists", "it is there");
		return;
	}
	if (!json_object_get(cluster->forgotten, name))
		td_buf_append_format(&cluster->story, "drain %s; ", td_json_text(body, "spec.podName"));
	td_time_format(td_loop_wall_ms(cluster->peer.loop), created);
	json_object_set_new(json_object_get(body, "metadata"), "creationTimestamp", json_string(created));
	json_object_set(cluster->drains, name, body);
	send_event(cluster, 1, "ADDED", json_deep_copy(body));
	peer_reply_json(request, 201, json_incref(body));
}

static inline void answer_drain_deletion(struct cluster *cluster, const struct peer_request *request, const char *name)
{
	json_t *drain = json_object_get(cluster->drains, name);

	if (!drain) {
		peer_refuse(request, 404, "NotFound", "it is not there");
		return;
	}
	json_object_set_new(cluster->forgotten, name, json_true());
	send_event(cluster, 1, "DELETED", json_deep_copy(drain));
	json_object_del(cluster->drains, name);
	peer_reply(request, 200, "{}");
}

static inline void answer_makers(struct cluster *cluster, const struct peer_request *request)
{
	if (cluster->hides_makers || !strstr(request->uri, "/statefulsets"))
		peer_refuse(request, 403, "Forbidden", "User cannot list resource");
	else
		peer_reply_json(request, 200,
				json_pack("{s:[{s:{s:s}, s:{s:i, s:{s:{s:{s:s}}, s:{s:[{s:s, s:s}]}}}}]}", "items",
					  "metadata", "name", "ticdc", "spec", "replicas", PODS, "template", "metadata",
					  "labels", "app", "ticdc", "spec", "containers", "name", "ticdc", "image",
					  "ticdc:1"));
}

static inline void restart_rollout(void *userdata);

static inline void on_request(struct peer *peer, const struct peer_request *request)
{
	struct cluster *cluster = peer->test;
	const char *pod = strstr(request->uri, "/pods/ticdc-"), *drain = strstr(request->uri, "/drainrequests/");
	size_t i = pod ? (size_t)(pod[strlen("/pods/ticdc-")] - '0') : 0;
	json_t *body = json_loads(request->body, 0, NULL);

	if (!strstr(request->uri, "watch=1") && ++cluster->seen == cluster->kill_at)
		td_timer_arm(cluster->killer, 0);
	if (cluster->fails && strstr(request->uri, cluster->fails)) {
		peer_refuse(request, 500, "InternalError", "etcdserver: leader changed");
	} else if (strstr(request->uri, "/events")) {
		td_buf_append_format(&cluster->events, "%s %s %s; ", td_json_text(body, "involvedObject.kind"),
				     td_json_text(body, "type"), td_json_text(body, "reason"));
		peer_reply(request, 201, "{}");
	} else if (pod && strstr(pod, "/eviction")) {
		answer_eviction(cluster, request, i, body);
	} else if (pod && body) {
		answer_pod_patch(cluster, request, i, body);
	} else if (pod) {
		peer_reply_json(request, 200, pod_object(cluster, i));
	} else if (strstr(request->uri, "/sidecartemplates/ticdc-drain/status")) {
		answer_status(cluster, request, body);
	} else if (strstr(request->uri, "/sidecartemplates/ticdc-drain")) {
		peer_reply_json(request, 200, json_incref(cluster->template_));
	} else if (strstr(request->uri, "/pods") && body) {
		answer_new_pod(cluster, request, body);
	} else if (strstr(request->uri, "/drainrequests") && body) {
		answer_drain(cluster, request, body);
	} else if (drain) {
		answer_drain_deletion(cluster, request, drain + strlen("/drainrequests/"));
	} else if (strstr(request->uri, "/pods")) {
		answer_list(cluster, request, 0);
	} else if (strstr(request->uri, "/drainrequests")) {
		answer_list(cluster, request, 1);
	} else if (strstr(request->uri, "/sidecartemplates")) {
		answer_list(cluster, request, 2);
	} else {
		answer_makers(cluster, request);
	}
	json_decref(body);
}

/* ---- the process ---- */

static inline void on_change(void *userdata)
{
	td_rollout_changed(((struct cluster *)userdata)->rollout);
}

static inline void on_failed(const struct td_error *err, void *userdata)
{
	if (!((const struct cluster *)userdata)->fails)
		fail_msg("%s", err->text);
}

static inline void start_rollout(struct cluster *cluster)
{
	struct td_informer_options options = {.resource = &td_pods,
					      .namespace_ = "ns",
					      .value_size = sizeof(struct td_rollout_pod),
					      .project = td_rollout_pod_project,
					      .changed = on_change,
					      .failed = on_failed,
					      .userdata = cluster};

	cluster->context.pods = cluster->pods_informer = td_informer_new(cluster->peer.loop, cluster->peer.client, &options);
	options.resource = &td_drainrequests;
	options.value_size = sizeof(struct td_drain);
	options.project = td_drain_project;
	cluster->context.drains = cluster->drains_informer =
		td_informer_new(cluster->peer.loop, cluster->peer.client, &options);
	cluster->rollout = td_rollout_new(&cluster->context, td_json_text(cluster->template_, "spec.madeWith"), "");
}

static inline void stop_rollout(struct cluster *cluster)
{
	td_rollout_free(cluster->rollout);
	td_informer_free(cluster->pods_informer);
	td_informer_free(cluster->drains_informer);
}

static inline void restart_rollout(void *userdata)
{
	stop_rollout(userdata);
	start_rollout(userdata);
}

/* ---- a test ---- */

/* All pods have this mark; "": no sidecar. */
static inline void start_cluster(struct cluster *cluster, const char *rollout, const char *made_with, const char *pods_mark)
{
	td_buf_init(&cluster->story, 10000);
	td_buf_init(&cluster->events, 10000);
	peer_start(&cluster->peer, on_request, cluster);
	cluster->config = (struct td_config){.pod_selector = (char *)(uintptr_t) "app=ticdc",
					     .ticdc_address = (char *)(uintptr_t) "127.0.0.1:8300",
					     .pod_name = (char *)(uintptr_t) "preflight",
					     .preflight = true};
	cluster->context = (struct td_context){.config = &cluster->config,
					       .loop = cluster->peer.loop,
					       .kube = cluster->peer.client,
					       .namespace_ = "ns",
					       .pod_name = "preflight",
					       .pod_uid = "p"};
	if (!cluster->dry_run_policy)
		cluster->dry_run_policy = "";
	cluster->drains = json_object();
	cluster->forgotten = json_object();
	cluster->template_ =
		json_pack("{s:{s:s, s:s, s:i, s:{s:s}}, s:{s:s, s:{s:s}, s:s, s:s, s:[], s:i, s:[], s:{s:s, s:s, s:[]}}}",
			  "metadata", "name", "ticdc-drain", "uid", "t", "generation", 1, "labels", "drain.ticdc.dev/from",
			  "release", "spec", "rollout", rollout, "podLabels", "app", "ticdc", "containerName", "ticdc",
			  "madeWith", made_with, "hook", "terminationGracePeriodSeconds", 600, "volumes", "sidecar", "name",
			  "ticdc-drain", "image", "drain:2", "args");
	assert_non_null(cluster->template_);
	for (size_t i = 0; i < PODS; i++) {
		cluster->pods[i] = (struct cluster_pod){
			.uid = ++cluster->uids, .image = "drain:1", .is_there = true, .was_ready = true};
		(void)snprintf(cluster->pods[i].mark, sizeof(cluster->pods[i].mark), "%s", pods_mark);
	}
	cluster->killer = td_timer_new(cluster->peer.loop, restart_rollout, cluster);
	cluster->tick = td_timer_new(cluster->peer.loop, on_tick, cluster);
	td_timer_arm(cluster->tick, 1000);
	start_rollout(cluster);
}

static inline void stop_cluster(struct cluster *cluster)
{
	stop_rollout(cluster);
	td_timer_free(cluster->killer);
	td_timer_free(cluster->tick);
	json_decref(cluster->template_);
	json_decref(cluster->drains);
	json_decref(cluster->forgotten);
	td_buf_done(&cluster->story);
	td_buf_done(&cluster->events);
	peer_stop(&cluster->peer);
}

/* What happens to the pods in this time, and what the status says then. */
static inline void assert_story(struct cluster *cluster, int64_t ms, const char *story, const char *reason)
{
	const char *says;

	td_buf_clear(&cluster->story);
	peer_run_for(&cluster->peer, ms);
	says = td_json_text(cluster->template_, "status.reason");
	if (strcmp(td_buf_text(&cluster->story), story) != 0 || strcmp(says ? says : "", reason) != 0)
		fail_msg("%s%s: %s, not %s%s", td_buf_text(&cluster->story), says ? says : "no status",
			 says ? td_json_text(cluster->template_, "status.message") : "", story, reason);
}

/* Another value in the spec. */
static inline void change_spec(struct cluster *cluster, const char *field, const char *value)
{
	int64_t generation = 0;

	(void)td_json_int(cluster->template_, "metadata.generation", &generation);
	json_object_set_new(json_object_get(cluster->template_, "spec"), field, json_string(value));
	json_object_set_new(json_object_get(cluster->template_, "metadata"), "generation", json_integer(generation + 1));
	send_event(cluster, 2, "MODIFIED", json_deep_copy(cluster->template_));
}

#endif
