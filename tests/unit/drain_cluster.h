/* An API server with pods and DrainRequests that checks resourceVersions, and a TiCDC that only
 * says who it is. The watches never report a change, so each cache stays as it was listed. */
#ifndef DRAIN_CLUSTER_H
#define DRAIN_CLUSTER_H

#include "informers.h"
#include "json_text.h"
#include "kube_peer.h"

#include "base/json.h"
#include "view/view.h"

struct cluster {
	struct peer peer;
	bool prunes_counts; /* as a CRD that was not upgraded prunes a new field */
	bool prunes_lagging;
	struct td_config config;
	struct td_context context;
	struct informers informers;
	json_t *pods, *drains; /* by name */
	json_t *events;
	int version;

	int api_status;		 /* of all responses about a single object; 0: they succeed */
	const char *api_refusal; /* their message */
	const char *capture;	 /* TiCDC's ID; NULL: it refuses that request, too */
	int ticdc_requests;
	struct td_buf writes; /* as in "new; PHASE MESSAGE, over; mark PHASE; " */
};

/* Stores the object in cluster->pods or ->drains under a new resourceVersion. */
static inline void cluster_store(struct cluster *cluster, json_t *objects, json_t *object)
{
	json_object_set_new(json_object_get(object, "metadata"), "resourceVersion", json_sprintf("%d", ++cluster->version));
	json_object_set_new(objects, td_json_get_string(object, "metadata.name"), object);
}

/* texts: objects between commas. */
static inline void cluster_put(struct cluster *cluster, json_t *objects, const char *texts)
{
	char text[4096];
	json_t *list;

	(void)snprintf(text, sizeof(text), "[%s]", texts);
	list = parse(text);
	for (size_t i = 0; i < json_array_size(list); i++)
		cluster_store(cluster, objects, json_incref(json_array_get(list, i)));
	json_decref(list);
}

/* A field of a DrainRequest, or "". */
static inline const char *cluster_field(const struct cluster *cluster, const char *name, const char *path)
{
	return td_json_get_string_or(json_object_get(cluster->drains, name), path, "");
}

static inline void cluster_merge(json_t *into, json_t *patch)
{
	const char *key;
	json_t *value;

	json_object_foreach (patch, key, value) {
		if (json_is_null(value))
			json_object_del(into, key);
		else if (json_is_object(value) && json_object_get(into, key))
			cluster_merge(json_object_get(into, key), value);
		else
			json_object_set(into, key, value);
	}
}

static inline void cluster_list(struct cluster *cluster, const struct peer_request *request, json_t *objects)
{
	const char *name;
	json_t *object, *items;

	if (strstr(request->uri, "watch=1")) {
		peer_stream_begin(&cluster->peer, request);
		return;
	}
	items = json_array();
	json_object_foreach (objects, name, object) {
		json_array_append(items, object);
	}
	peer_reply_json(request, 200, json_pack("{s:{s:s}, s:o}", "metadata", "resourceVersion", "1", "items", items));
}

static inline void cluster_note_patch(struct cluster *cluster, const json_t *patch)
{
	const char *mark = td_json_get_map_value(patch, "metadata.annotations", "drain.ticdc.dev/ended");

	if (td_json_get_path(patch, "status"))
		(void)td_buf_append_format(&cluster->writes, "%s %s%s; ", td_json_get_string(patch, "status.phase"),
					   td_json_get_string(patch, "status.message"),
					   td_json_get_string(patch, "status.completionTime") ? ", over" : "");
	else
		(void)td_buf_append_format(&cluster->writes, "mark %s; ", mark ? mark : "removed");
}

/* Returns the HTTP status. */
static inline int cluster_write(struct cluster *cluster, const char *method, json_t *object, json_t *body)
{
	if (strcmp(method, "POST") == 0) {
		if (object)
			return 409;
		(void)td_buf_append_str(&cluster->writes, "new; ");
		cluster_store(cluster, cluster->drains, json_incref(body));
		return 200;
	}
	if (!object)
		return 404;
	if (strcmp(method, "GET") == 0)
		return 200;
	assert_non_null(td_json_get_string(body, "metadata.resourceVersion"));
	if (!td_json_string_equals(body, "metadata.resourceVersion", td_json_get_string(object, "metadata.resourceVersion")))
		return 409;
	cluster_note_patch(cluster, body);
	cluster_merge(object, body);
	if (cluster->prunes_lagging)
		(void)json_object_del(json_object_get(object, "status"), "laggingChangefeeds");
	if (cluster->prunes_counts) {
		(void)json_object_del(json_object_get(object, "status"), "changefeedsLeft");
		(void)json_object_del(json_object_get(object, "status"), "tablesLeft");
	}
	cluster_store(cluster, cluster->drains, json_incref(object));
	return 200;
}

/* rest: the URI behind the resource's name. */
static inline void cluster_serve(struct cluster *cluster, const struct peer_request *request, json_t *objects,
				 const char *rest)
{
	json_t *body = json_loads(request->body, 0, NULL);
	char name[TD_NAME_MAX] = "";
	int status = cluster->api_status;

	if (sscanf(rest, "/%253[^/]", name) != 1)
		(void)snprintf(name, sizeof(name), "%s", td_json_get_string_or(body, "metadata.name", ""));
	if (rest[0] == '?') {
		cluster_list(cluster, request, objects);
		return;
	}
	if (!status)
		status = cluster_write(cluster, request->method, json_object_get(objects, name), body);
	if (status == 200)
		peer_reply_json(request, 200, json_incref(json_object_get(objects, name)));
	else
		peer_refuse(request, status, "Reason", cluster->api_refusal ? cluster->api_refusal : "no");
	json_decref(body);
}

static inline void cluster_on_request(struct peer *peer, const struct peer_request *request)
{
	struct cluster *cluster = peer->test;
	const char *drains = strstr(request->uri, "/drainrequests");
	const char *pods = strstr(request->uri, "/pods");

	peer_set_header(request, "Content-Type", "application/json");
	if (drains) {
		cluster_serve(cluster, request, cluster->drains, drains + strlen("/drainrequests"));
	} else if (pods) {
		cluster_serve(cluster, request, cluster->pods, pods + strlen("/pods"));
	} else if (strstr(request->uri, "/events")) {
		json_array_append_new(cluster->events, json_loads(request->body, 0, NULL));
		peer_reply(request, 201, "{}");
	} else if (cluster->capture && strstr(request->uri, "/api/v1/status")) {
		cluster->ticdc_requests++;
		peer_reply_json(request, 200,
				json_pack("{s:s, s:b, s:i}", "id", cluster->capture, "is_owner", false, "liveness", 0));
	} else {
		peer_reply(request, cluster->ticdc_requests++ % 2 ? 503 : 403, ""); /* the error varies */
	}
}

/* The daemon runs in the pod ticdc-0 with the uid u-0. changed is called when a cache changes. */
static inline void cluster_start(struct cluster *cluster, const char *pods, const char *drains,
				 void (*changed)(void *userdata), void *userdata)
{
	struct td_context *context = &cluster->context;

	*cluster = (struct cluster){.pods = json_object(), .drains = json_object(), .events = json_array()};
	td_buf_init(&cluster->writes, 100000);
	cluster_put(cluster, cluster->pods, pods);
	cluster_put(cluster, cluster->drains, drains);
	peer_start(&cluster->peer, cluster_on_request, cluster);
	cluster->config = (struct td_config){.cluster = (char *)"c",
					     .pod_name = (char *)"ticdc-0",
					     .pod_selector = (char *)"app=ticdc",
					     .ticdc_address = cluster->peer.server + strlen("http://"),
					     .ticdc_server_name = (char *)"",
					     .on_timeout = (char *)"Release",
					     .grace_seconds = 600};
	*context = (struct td_context){.config = &cluster->config,
				       .loop = cluster->peer.loop,
				       .kube = cluster->peer.client,
				       .events = peer_event_sender(&cluster->peer),
				       .namespace_ = "ns",
				       .pod_name = "ticdc-0",
				       .pod_uid = "u-0",
				       .process.name = cluster->config.ticdc_address};
	context->ticdc = td_ticdc_client_new(cluster->peer.http, &(struct td_ticdc_options){0});
	context->view = td_view_new();
	context->process.connect_to = context->process.name;
	informers_start(&cluster->informers, context,
			(struct td_informer_options){.changed = changed, .userdata = userdata});
}

/* Runs for this time, and returns what was written meanwhile. */
static inline const char *cluster_run(struct cluster *cluster, int64_t ms)
{
	td_buf_clear(&cluster->writes);
	td_buf_clear(&cluster->peer.log);
	peer_run_for(&cluster->peer, ms);
	return td_buf_str(&cluster->writes);
}

static inline void cluster_stop(struct cluster *cluster)
{
	informers_stop(&cluster->informers);
	KEEP_UNTIL_EXIT(cluster->context.ticdc);
	KEEP_UNTIL_EXIT(cluster->context.view);
	peer_stop(&cluster->peer);
	td_buf_done(&cluster->writes);
	json_decref(cluster->pods);
	json_decref(cluster->drains);
	json_decref(cluster->events);
}

#endif
