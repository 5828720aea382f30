/* The reading calls of ticdc/client.h. TiCDC is read when a request arrives, and the response may
 * come much later, so it can be outdated. */
#include "world.h"

#include "ticdc/client.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define TIMEOUT_MS SECONDS(5)

enum call_kind { CALL_STATUS, CALL_LOAD, CALL_CAPTURES, CALL_CHANGEFEEDS };

struct td_ticdc_client {
	struct td_loop *loop;
	LIST_HEAD(, td_ticdc_call) calls;
};

struct td_ticdc_call {
	LIST_ENTRY(td_ticdc_call) entry;
	enum call_kind kind;
	char address[TD_ADDRESS_MAX], expected_id[TD_ID_MAX];
	struct td_timer *timer;
	union {
		td_ticdc_response_fn status;
		td_ticdc_load_fn load;
		td_ticdc_captures_fn captures;
		td_ticdc_changefeeds_fn changefeeds;
	} done;
	void *userdata;

	bool has_arrived;
	struct td_error err;
	struct td_capture_load load;
	struct td_changefeed changefeeds[CHANGEFEEDS];
	struct td_capture *captures;
	size_t capture_count;
};

struct td_ticdc_client *ticdc_client_new(struct td_loop *loop)
{
	struct td_ticdc_client *client = calloc(1, sizeof(*client));

	client->loop = loop;
	return client;
}

struct td_ticdc_call *td_ticdc_cancel(struct td_ticdc_call *call)
{
	if (!call)
		return NULL;
	LIST_REMOVE(call, entry);
	td_timer_free(call->timer);
	free(call->captures);
	free(call);
	return NULL;
}

struct td_ticdc_client *td_ticdc_client_free(struct td_ticdc_client *client)
{
	while (!LIST_EMPTY(&client->calls))
		td_ticdc_cancel(LIST_FIRST(&client->calls));
	free(client);
	return NULL;
}

const struct td_capture *td_capture_find(const struct td_capture *captures, size_t count, const char *id)
{
	for (size_t i = 0; i < count; i++)
		if (is_equal(captures[i].id, id))
			return &captures[i];
	return NULL;
}

/* ---- TiCDC's side ---- */

static const struct capture *find_listener(const char *address)
{
	for (const struct capture *capture = world.ticdc.captures; capture < world.ticdc.captures + CAPTURES_MAX; capture++)
		if (capture->exists && capture->runs && is_equal(capture->address, address))
			return capture;
	return NULL;
}

/* True if a pod on a living node has the address, so that a connection is refused and does not
 * hang. */
static bool is_reachable(const char *address)
{
	FOR_EACH_POD (pod)
		if (strncmp(address, pod->ip, strlen(pod->ip)) == 0 && address[strlen(pod->ip)] == ':')
			return pod->node_died_ms == NEVER;
	return false;
}

static int compare_captures(const void *a, const void *b)
{
	return strcmp(((const struct td_capture *)a)->id, ((const struct td_capture *)b)->id);
}

static void read_captures(struct td_ticdc_call *call)
{
	call->captures = calloc(CAPTURES_MAX, sizeof(struct td_capture));
	for (const struct capture *capture = world.ticdc.captures; capture < world.ticdc.captures + CAPTURES_MAX;
	     capture++) {
		struct td_capture *item = &call->captures[call->capture_count];

		if (!capture->exists || !capture->is_registered)
			continue;
		(void)strcpy(item->id, capture->id);
		(void)strcpy(item->address, capture->address);
		item->is_coordinator = capture == world.ticdc.coordinator;
		call->capture_count++;
	}
	qsort(call->captures, call->capture_count, sizeof(struct td_capture), compare_captures);
}

static void read_process(struct td_ticdc_call *call, const struct capture *capture)
{
	(void)strcpy(call->load.status.id, capture->id);
	call->load.status.is_coordinator = capture == world.ticdc.coordinator;
	call->load.status.liveness = (int)capture->liveness;
	call->load.counts.dispatchers = (uint32_t)capture->tables;
	if (call->kind == CALL_LOAD && !is_equal(call->expected_id, capture->id))
		(void)td_error_set(&call->err, TD_ERR_PROTOCOL, "%s is another process now", call->address);
}

static void read_changefeeds(struct td_ticdc_call *call)
{
	static const char *const names[CHANGEFEEDS] = {"default/orders", "default/users"};

	for (int i = 0; i < CHANGEFEEDS; i++)
		call->changefeeds[i] = (struct td_changefeed){
			.name = names[i],
			.checkpoint_wall_ms = sim_wall_ms() - sim_now_ms() + world.ticdc.checkpoint_ms[i],
		};
}

static void serve(struct td_ticdc_call *call)
{
	const struct capture *capture = find_listener(call->address), *coordinator = world.ticdc.coordinator;
	bool is_lost = world.link.is_silent || sim_chance(world.link.lost_response_permille);

	if (is_lost || (!capture && !is_reachable(call->address))) {
		(void)td_error_set(&call->err, TD_ERR_TIMEOUT, "%s: timed out", call->address);
	} else if (!capture) {
		(void)td_error_set(&call->err, TD_ERR_CONNECT, "%s: connection refused", call->address);
		call->err.sys_errno = ECONNREFUSED;
	} else if (!capture->is_registered) {
		(void)td_error_set(&call->err, TD_ERR_HTTP, "%s: 503: the server is not ready", call->address);
		call->err.http_status = 503;
	} else if (call->kind == CALL_STATUS || call->kind == CALL_LOAD) {
		read_process(call, capture);
	} else if (!coordinator) {
		(void)td_error_set(&call->err, TD_ERR_HTTP, "%s: 500: election: no leader", call->address);
		call->err.http_status = 500;
	} else if (!coordinator->runs) {
		(void)td_error_set(&call->err, TD_ERR_TIMEOUT, "%s: timed out", call->address);
	} else if (call->kind == CALL_CAPTURES) {
		read_captures(call);
	} else {
		read_changefeeds(call);
	}
}

/* ---- the caller's side ---- */

static void deliver(struct td_ticdc_call *pending)
{
	struct td_ticdc_call call = *pending;
	bool is_ok = call.err.code == TD_OK;
	const struct td_response answer = {
		.kind = TD_REQUEST_STATUS,
		.error = is_ok ? NULL : call.err.text,
		.refused = call.err.sys_errno == ECONNREFUSED,
		.status = call.load.status,
	};

	pending->captures = NULL;
	td_ticdc_cancel(pending);
	switch (call.kind) {
	case CALL_STATUS:
		call.done.status(&answer, &call.err, call.userdata);
		break;
	case CALL_LOAD:
		call.done.load(is_ok ? &call.load : NULL, &call.err, call.userdata);
		break;
	case CALL_CAPTURES:
		call.done.captures(call.captures, call.capture_count, &call.err, call.userdata);
		break;
	case CALL_CHANGEFEEDS:
		call.done.changefeeds(is_ok ? call.changefeeds : NULL, is_ok ? CHANGEFEEDS : 0, &call.err, call.userdata);
		break;
	}
	free(call.captures);
}

static void on_timer(void *userdata)
{
	static const char *const names[] = {"status", "load", "captures", "changefeeds"};
	struct td_ticdc_call *call = userdata;
	int64_t latency_ms;

	if (call->has_arrived) {
		deliver(call);
		return;
	}
	call->has_arrived = true;
	serve(call);
	sim_trace("ticdc", "is asked for %s at %s -> %s", names[call->kind], call->address,
		  call->err.code == TD_OK ? "ok" : call->err.text);
	latency_ms = sim_range(1, sim_chance(world.link.late_response_permille) ? TIMEOUT_MS : 50);
	td_timer_arm(call->timer, call->err.code == TD_ERR_TIMEOUT ? TIMEOUT_MS : latency_ms);
}

static struct td_ticdc_call *start(struct td_ticdc_client *client, enum call_kind kind, const struct td_ticdc_endpoint *peer,
				   void *userdata)
{
	struct td_ticdc_call *call = calloc(1, sizeof(*call));

	call->kind = kind;
	call->userdata = userdata;
	call->timer = td_timer_new(client->loop, on_timer, call);
	td_error_clear(&call->err);
	(void)snprintf(call->address, sizeof(call->address), "%s", peer->connect_to ? peer->connect_to : peer->name);
	LIST_INSERT_HEAD(&client->calls, call, entry);
	td_timer_arm(call->timer, sim_range(1, 20));
	return call;
}

struct td_ticdc_call *td_ticdc_get_status(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer,
					  td_ticdc_response_fn done, void *userdata)
{
	struct td_ticdc_call *call = start(client, CALL_STATUS, peer, userdata);

	call->done.status = done;
	return call;
}

struct td_ticdc_call *td_ticdc_get_load(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer, const char *id,
					td_ticdc_load_fn done, void *userdata)
{
	struct td_ticdc_call *call = start(client, CALL_LOAD, peer, userdata);

	(void)snprintf(call->expected_id, sizeof(call->expected_id), "%s", id);
	call->done.load = done;
	return call;
}

struct td_ticdc_call *td_ticdc_get_captures(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer,
					    td_ticdc_captures_fn done, void *userdata)
{
	struct td_ticdc_call *call = start(client, CALL_CAPTURES, peer, userdata);

	call->done.captures = done;
	return call;
}

struct td_ticdc_call *td_ticdc_list_changefeeds(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer,
						td_ticdc_changefeeds_fn done, void *userdata)
{
	struct td_ticdc_call *call = start(client, CALL_CHANGEFEEDS, peer, userdata);

	call->done.changefeeds = done;
	return call;
}
