/* The cluster of drain_cluster.h, with a TiCDC of the new architecture that moves tables.
 *
 * Capture N runs in the pod ticdc-N, and capture 0 is the daemon's own. Capture 1 is the coordinator, and has all
 * maintainers. A table leaves its capture when its move begins, and that move is unfinished until its scan ends.
 * Not simulated: the second list of a redo log, balancers, and moves of maintainers. */
#ifndef MOVES_CLUSTER_H
#define MOVES_CLUSTER_H

#include "drain_cluster.h"

#include "base/memory.h"

#define CAPTURES 4
#define LOCAL 0
#define COORDINATOR 1
#define FEEDS_MAX 6
#define TABLES_MAX 2400
#define OWN_PACE 10	  /* TiCDC's drain keeps so many moves of a changefeed unfinished */
#define WAIT_STEP_MS 2000 /* claim_a_waiting_move_responds_in_steps_of_two_seconds */
#define STEP_MS 100
#define SCAN_SLOTS_MAX 20

struct table {
	int capture;
	bool is_split; /* it has a further part on the coordinator */
	int64_t scanned_ms;
	/* The request that waits for the table's move, or NULL, and when it gets its response. */
	struct evhttp_request *waiter;
	int64_t response_ms;
};

struct feed {
	struct table tables[TABLES_MAX];
	int count;
	int64_t lag_ms;
	bool hangs;	/* its checkpoint stands still */
	bool is_frozen; /* it accepts moves, but no table leaves */
	bool refuses_moves;
	bool has_storage_sink;
	bool lacks_local_manager;
	bool lists_nothing; /* a request for its tables gets no response */
	bool has_redo;	    /* the metrics count its tables as redo dispatchers */
	int requests;	    /* for moves, with those that were refused */
};

struct ticdc {
	struct cluster cluster;
	char addresses[CAPTURES][32];
	const char *version;
	int liveness[CAPTURES];
	struct feed feeds[FEEDS_MAX];
	int feed_count;
	int64_t scan_ms;
	/* What a move takes before its scan. */
	int64_t timers_ms;
	/* How many scans TiKV runs at a time, or 0 for any number, and when each of those slots is free. */
	int scan_slots;
	int64_t slot_free_ms[SCAN_SLOTS_MAX];
	bool moves_tables_in_drain; /* otherwise only the sidecar's requests move them */

	int64_t began_wall_ms;
	struct evhttp_request *pod_watch;
	int accepted_moves[CAPTURES]; /* by their destination */
	int listings;
	int most_unfinished;
	int64_t longest_move_ms;
};

static inline int64_t ticdc_now_ms(const struct ticdc *ticdc)
{
	return td_loop_now_ms(ticdc->cluster.peer.loop);
}

/* ---- tables ---- */

static inline int count_tables(const struct feed *feed, int capture)
{
	int count = 0;

	for (int id = 0; id < feed->count; id++)
		count += feed->tables[id].capture == capture;
	return count;
}

static inline int count_unfinished(const struct ticdc *ticdc, const struct feed *feed)
{
	int64_t now_ms = ticdc_now_ms(ticdc);
	int count = 0;

	for (int id = 0; id < feed->count; id++)
		count += feed->tables[id].scanned_ms > now_ms;
	return count;
}

/* Queues the scan of a move that begins now, and returns when it ends. */
static inline int64_t book_scan(struct ticdc *ticdc)
{
	int64_t due_ms = ticdc_now_ms(ticdc) + ticdc->timers_ms;
	int64_t *free_ms = ticdc->slot_free_ms;

	if (!ticdc->scan_slots)
		return due_ms + ticdc->scan_ms;
	for (int slot = 1; slot < ticdc->scan_slots; slot++)
		if (ticdc->slot_free_ms[slot] < *free_ms)
			free_ms = &ticdc->slot_free_ms[slot];
	*free_ms = td_max_ms(*free_ms, due_ms) + ticdc->scan_ms;
	return *free_ms;
}

static inline void begin_move(struct ticdc *ticdc, struct table *table, int destination)
{
	int unfinished = 0;

	table->capture = destination;
	table->scanned_ms = book_scan(ticdc);
	ticdc->longest_move_ms = td_max_ms(ticdc->longest_move_ms, table->scanned_ms - ticdc_now_ms(ticdc));
	for (int i = 0; i < ticdc->feed_count; i++)
		unfinished += count_unfinished(ticdc, &ticdc->feeds[i]);
	if (unfinished > ticdc->most_unfinished)
		ticdc->most_unfinished = unfinished;
}

static inline void drain_tables(struct ticdc *ticdc, struct feed *feed)
{
	int room = feed->is_frozen ? 0 : OWN_PACE - count_unfinished(ticdc, feed);

	for (int id = 0; id < feed->count && room > 0; id++) {
		if (feed->tables[id].capture != LOCAL)
			continue;
		begin_move(ticdc, &feed->tables[id], COORDINATOR);
		room--;
	}
}

static inline void respond_to_waiters(const struct ticdc *ticdc, struct feed *feed)
{
	for (struct table *table = feed->tables; table < feed->tables + feed->count; table++) {
		if (!table->waiter || table->response_ms > ticdc_now_ms(ticdc))
			continue;
		peer_reply(&(struct peer_request){.http = table->waiter}, 200, "{}");
		table->waiter = NULL;
	}
}

/* ---- TiCDC's API ---- */

static inline json_t *capture_id_new(int capture)
{
	return json_sprintf("capture-%d", capture);
}

/* Returns the number that follows these words in the URI. */
static inline int number_after(const struct peer_request *request, const char *words)
{
	const char *place = strstr(request->uri, words);

	assert_non_null(place);
	return (int)strtol(place + strlen(words), NULL, 10);
}

static inline json_t *status_new(const struct ticdc *ticdc, int capture)
{
	return json_pack("{s:o, s:s, s:b, s:i}", "id", capture_id_new(capture), "version", ticdc->version, "is_owner",
			 capture == COORDINATOR, "liveness", ticdc->liveness[capture]);
}

static inline json_t *captures_new(const struct ticdc *ticdc)
{
	json_t *captures = json_array();

	for (int capture = 0; capture < CAPTURES; capture++)
		json_array_append_new(captures, json_pack("{s:o, s:b, s:s}", "id", capture_id_new(capture), "is_owner",
							  capture == COORDINATOR, "address", ticdc->addresses[capture]));
	return captures;
}

static inline int64_t checkpoint_tso(const struct ticdc *ticdc, const struct feed *feed)
{
	int64_t wall_ms = feed->hangs ? ticdc->began_wall_ms : td_loop_wall_ms(ticdc->cluster.peer.loop);

	return (wall_ms - feed->lag_ms) << TD_TSO_LOGICAL_BITS;
}

static inline json_t *changefeeds_new(const struct ticdc *ticdc)
{
	json_t *items = json_array();

	for (int i = 0; i < ticdc->feed_count; i++) {
		json_int_t tso = checkpoint_tso(ticdc, &ticdc->feeds[i]);

		json_array_append_new(items, json_pack("{s:o, s:s, s:I}", "id", json_sprintf("feed-%d", i), "state",
						       "normal", "checkpoint_tso", tso));
	}
	return json_pack("{s:i, s:o}", "total", ticdc->feed_count, "items", items);
}

static inline json_t *tables_new(const struct feed *feed)
{
	json_t *items = json_array();

	for (int capture = 0; capture < CAPTURES; capture++) {
		json_t *ids = json_array();

		for (int id = 0; id < feed->count; id++)
			if (feed->tables[id].capture == capture || (feed->tables[id].is_split && capture == COORDINATOR))
				json_array_append_new(ids, json_integer(id + 1));
		json_array_append_new(items, json_pack("{s:o, s:o}", "node_id", capture_id_new(capture), "table_ids", ids));
	}
	return json_pack("{s:o}", "items", items);
}

static inline void add_series(struct td_buf *text, const char *name, int feed, int64_t value)
{
	assert_true(td_buf_append_format(text, "ticdc_%s{changefeed=\"feed-%d\",namespace=\"default\",type=\"move\"} %lld\n",
					 name, feed, (long long)value));
}

static inline void add_tables(struct td_buf *text, int number, const struct feed *feed, int capture)
{
	assert_true(td_buf_append_format(text,
					 "ticdc_dispatchermanager_table_dispatcher_count{changefeed=\"feed-%d\","
					 "namespace=\"default\",event_type=\"%s\"} %d\n",
					 number, feed->has_redo ? "redoDispatcher" : "eventDispatcher",
					 count_tables(feed, capture)));
}

static inline void serve_metrics(const struct ticdc *ticdc, const struct peer_request *request, int capture)
{
	struct td_buf text;
	int tables = 0;

	td_buf_init(&text, 10000);
	for (int i = 0; i < ticdc->feed_count; i++) {
		const struct feed *feed = &ticdc->feeds[i];

		if (feed->lacks_local_manager && capture == LOCAL)
			continue;
		tables += count_tables(feed, capture);
		add_series(&text, "changefeed_maintainer_counter", i, capture == COORDINATOR);
		add_series(&text, "ddl_exec_running", i, 0);
		add_series(&text, "dispatchermanager_checkpoint_ts", i, checkpoint_tso(ticdc, feed));
		add_tables(&text, i, feed, capture);
		add_series(&text, "dispatchermanager_table_trigger_dispatcher_count", i, capture == COORDINATOR);
		add_series(&text, "dispatchermanagermanager_event_dispatcher_manager_count", i, 1);
		if (capture == COORDINATOR)
			add_series(&text, "maintainer_created_count", i, count_unfinished(ticdc, feed));
	}
	assert_true(td_buf_append_format(&text,
					 "ticdc_dispatcher_event_collector_registered_dispatcher_count %d\n"
					 "ticdc_owner_ownership_counter 0\n",
					 tables));
	peer_set_header(request, "Content-Type", "text/plain");
	peer_reply(request, 200, td_buf_str(&text));
	td_buf_done(&text);
}

static inline void refuse(const struct peer_request *request, int status, const char *code)
{
	peer_reply_json(request, status, json_pack("{s:s, s:s}", "error_msg", code, "error_code", code));
}

/* TiCDC counts the larger of the tables that remain and the unfinished moves. */
static inline void serve_drain(struct ticdc *ticdc, const struct peer_request *request)
{
	int remaining = 0;

	if (!strstr(request->body, "capture-0")) {
		refuse(request, 400, "CDC:ErrCaptureNotExist");
		return;
	}
	for (int i = 0; i < ticdc->feed_count; i++)
		remaining += td_max_ms(count_tables(&ticdc->feeds[i], LOCAL), count_unfinished(ticdc, &ticdc->feeds[i]));
	ticdc->liveness[LOCAL] = remaining ? TD_DRAINING : TD_STOPPING;
	peer_reply_json(request, 202, json_pack("{s:i}", "current_table_count", remaining));
}

static inline void serve_move(struct ticdc *ticdc, const struct peer_request *request, struct feed *feed)
{
	struct table *table = &feed->tables[number_after(request, "tableID=") - 1];
	int destination = number_after(request, "targetNodeID=capture-");

	feed->requests++;
	if (feed->refuses_moves) {
		refuse(request, 500, "CDC:ErrOperatorIsNil");
		return;
	}
	ticdc->accepted_moves[destination]++;
	/* A request for a table that is moving joins that move. */
	if (!feed->is_frozen && table->scanned_ms <= ticdc_now_ms(ticdc))
		begin_move(ticdc, table, destination);
	if (strstr(request->uri, "wait=true")) {
		int64_t left_ms = td_max_ms(table->scanned_ms - ticdc_now_ms(ticdc), 0);

		table->waiter = request->http;
		table->response_ms = ticdc_now_ms(ticdc) + (left_ms / WAIT_STEP_MS + 1) * WAIT_STEP_MS;
		if (feed->is_frozen)
			table->response_ms = INT64_MAX;
	} else {
		peer_reply(request, 200, "{}");
	}
}

static inline void serve_changefeed(struct ticdc *ticdc, const struct peer_request *request)
{
	int number = number_after(request, "/changefeeds/feed-");
	struct feed *feed = &ticdc->feeds[number];

	if (strstr(request->uri, "/move_table?")) {
		serve_move(ticdc, request, feed);
	} else if (strstr(request->uri, "/tables?")) {
		ticdc->listings++;
		if (!feed->lists_nothing)
			peer_reply_json(request, 200, tables_new(feed));
	} else {
		peer_reply_json(request, 200,
				json_pack("{s:o, s:s, s:s, s:I, s:s, s:s, s:{}}", "id", json_sprintf("feed-%d", number),
					  "state", "normal", "create_time", "2026-01-01T00:00:00Z", "checkpoint_ts",
					  (json_int_t)checkpoint_tso(ticdc, feed), "maintainer_addr",
					  ticdc->addresses[COORDINATOR], "sink_uri",
					  feed->has_storage_sink ? "s3://bucket" : "mysql://downstream", "config"));
	}
}

static inline void serve_json(struct ticdc *ticdc, const struct peer_request *request, int capture)
{
	peer_set_header(request, "Content-Type", "application/json");
	if (strstr(request->uri, "/changefeeds/"))
		serve_changefeed(ticdc, request);
	else if (strstr(request->uri, "/changefeeds?"))
		peer_reply_json(request, 200, changefeeds_new(ticdc));
	else if (strstr(request->uri, "/captures/drain"))
		serve_drain(ticdc, request);
	else if (strstr(request->uri, "/captures"))
		peer_reply_json(request, 200, captures_new(ticdc));
	else if (strstr(request->uri, "/status"))
		peer_reply_json(request, 200, status_new(ticdc, capture));
	else
		peer_reply(request, 404, "");
}

static inline void ticdc_on_request(struct peer *peer, const struct peer_request *request)
{
	struct ticdc *ticdc = peer->test;
	int capture = CAPTURES - 1;

	while (capture != LOCAL && strcmp(peer_header(request, "Host"), ticdc->addresses[capture]) != 0)
		capture--;
	if (strstr(request->uri, "/pods?") && strstr(request->uri, "watch=1"))
		ticdc->pod_watch = request->http;
	if (strstr(request->uri, "/namespaces/"))
		cluster_on_request(peer, request);
	else if (strcmp(request->uri, "/metrics") == 0)
		serve_metrics(ticdc, request, capture);
	else
		serve_json(ticdc, request, capture);
}

/* ---- what a test does ---- */

/* Each capture listens at the address of its pod, by which the sidecar finds that pod. */
static inline void start_capture(struct ticdc *ticdc, int capture)
{
	struct evhttp_bound_socket *socket;
	struct sockaddr_in address = {0};
	socklen_t size = sizeof(address);
	char ip[16], pod[256];

	(void)snprintf(ip, sizeof(ip), "127.0.0.%d", capture + 1);
	socket = capture == LOCAL ? ticdc->cluster.peer.socket
				  : evhttp_bind_socket_with_handle(ticdc->cluster.peer.evhttp, ip, 0);
	assert_non_null(socket);
	assert_int_equal(getsockname(evhttp_bound_socket_get_fd(socket), (struct sockaddr *)&address, &size), 0);
	(void)snprintf(ticdc->addresses[capture], sizeof(ticdc->addresses[capture]), "%s:%d", ip, ntohs(address.sin_port));
	(void)snprintf(pod, sizeof(pod), "{'metadata':{'name':'ticdc-%d','uid':'u-%d'},'status':{'podIP':'%s'}}", capture,
		       capture, ip);
	cluster_put(&ticdc->cluster, ticdc->cluster.pods, pod);
}

/* The caches are filled in the first run, so a test may still add DrainRequests. changed is called when a cache changes. */
static inline struct ticdc *ticdc_start(void (*changed)(void *userdata), void *userdata)
{
	struct ticdc *ticdc = td_alloc(sizeof(*ticdc));

	cluster_start(&ticdc->cluster, "", "", changed, userdata);
	ticdc->cluster.peer.handler = ticdc_on_request;
	ticdc->version = "v8.5.8";
	ticdc->began_wall_ms = td_loop_wall_ms(ticdc->cluster.peer.loop);
	for (int capture = 0; capture < CAPTURES; capture++)
		start_capture(ticdc, capture);
	return ticdc;
}

/* Adds a changefeed with so many tables on the local capture, and so many on each of the others. */
static inline struct feed *ticdc_add_feed(struct ticdc *ticdc, int local_tables, int other_tables)
{
	struct feed *feed = &ticdc->feeds[ticdc->feed_count++];

	assert_true(local_tables + (CAPTURES - 1) * other_tables <= TABLES_MAX);
	for (int capture = 0; capture < CAPTURES; capture++)
		for (int i = 0; i < (capture == LOCAL ? local_tables : other_tables); i++)
			feed->tables[feed->count++].capture = capture;
	return feed;
}

static inline void ticdc_run(struct ticdc *ticdc, int64_t span_ms)
{
	for (int64_t ran_ms = 0; ran_ms < span_ms; ran_ms += STEP_MS) {
		for (struct feed *feed = ticdc->feeds; feed < ticdc->feeds + ticdc->feed_count; feed++) {
			if (ticdc->moves_tables_in_drain && ticdc->liveness[LOCAL] == TD_DRAINING)
				drain_tables(ticdc, feed);
			respond_to_waiters(ticdc, feed);
		}
		(void)cluster_run(&ticdc->cluster, STEP_MS);
	}
}

/* Lets the pod terminate, and shows that in the open watch of the pods. */
static inline void ticdc_delete_pod(struct ticdc *ticdc, const char *name)
{
	json_t *pod = json_incref(json_object_get(ticdc->cluster.pods, name));
	char *object, *event;

	json_object_set_new(json_object_get(pod, "metadata"), "deletionTimestamp", json_string("2099-01-01T00:00:00Z"));
	cluster_store(&ticdc->cluster, ticdc->cluster.pods, pod);
	object = json_dumps(pod, JSON_COMPACT);
	event = td_asprintf("{\"type\":\"MODIFIED\",\"object\":%s}\n", object);
	peer_stream_send(ticdc->pod_watch, event, strlen(event));
	free(object);
	free(event);
}

static inline void ticdc_stop(struct ticdc *ticdc)
{
	cluster_stop(&ticdc->cluster);
	free(ticdc);
}

#endif
