/* The way of a request to TiCDC. The client's part follows pkg-c/ticdc/call.c, with the real ticdc/shortcut.h.
 *
 * With TLS, the client closes the connection of each request that TiCDC may forward. It keeps that of a request which goes
 * straight to the coordinator or to a maintainer, and which forbids TiCDC to forward it. */
#include "ticdc_call.h"

#include "base/text.h"

#include <stdio.h>

static enum server server_of(const struct td_ticdc_call *call)
{
	if (world.ticdc.arch == CLASSIC)
		return SERVER_ENDPOINT;
	return call->route.reads_details ? SERVER_COORDINATOR : call->endpoint->server;
}

static int maintainer_of(const struct td_ticdc_call *call)
{
	return call->feed == NOBODY || is_paused(call->feed) ? NOBODY : piece_of(call->feed, 0)->at;
}

/* ---- the client ---- */

void route_init(struct td_ticdc_call *call, const struct td_ticdc_endpoint *peer)
{
	struct route *route = &call->route;

	*route = (struct route){.kind = peer->connection, .endpoint_key = world.traits.has_tls ? td_shortcut_key(peer) : 0};
	(void)td_strlcpy_utf8(route->endpoint_address, TD_ADDRESS_MAX, peer->connect_to ? peer->connect_to : peer->name);
}

static bool shares_connections(const struct route *route)
{
	return route->kind != TD_CONNECTION_NEW && route->kind != TD_CONNECTION_OTHER_SCHEME;
}

static void look_for_shortcut(struct td_ticdc_call *call)
{
	const struct td_shortcut *shortcut = &call->daemon->shortcut;
	enum td_shortcut_kind kind = td_shortcut_find(shortcut, call->route.endpoint_key, sim_now_ms());

	call->route.is_straight = kind != TD_SHORTCUT_NONE;
	if (kind == TD_SHORTCUT_AT_ADDRESS)
		(void)td_strlcpy_utf8(call->address, TD_ADDRESS_MAX, shortcut->coordinator.address);
}

static void look_for_maintainer(struct td_ticdc_call *call)
{
	call->route.is_straight = call->route.kind != TD_CONNECTION_SHARED;
	if (call->route.kind == TD_CONNECTION_TO_MAINTAINER && maintainer_of(call) != NOBODY)
		(void)snprintf(call->address, TD_ADDRESS_MAX, "%s:%d", world.capture_pods[maintainer_of(call)]->ip,
			       TICDC_PORT);
}

static void choose_server(struct td_ticdc_call *call)
{
	call->route.is_straight = false;
	(void)td_strlcpy_utf8(call->address, TD_ADDRESS_MAX, call->route.endpoint_address);
	if (!world.traits.has_tls || !shares_connections(&call->route))
		return;
	if (server_of(call) == SERVER_COORDINATOR)
		look_for_shortcut(call);
	else if (server_of(call) == SERVER_MAINTAINER)
		look_for_maintainer(call);
}

/* How many requests of its own TiCDC sends for this one. One about tables gets the usual number. */
static int count_forwards(const struct td_ticdc_call *call)
{
	if (server_of(call) == SERVER_MAINTAINER)
		return call->route.is_straight ? 2 : 4;
	return call->endpoint->reach != REACH_PROCESS && call->connection.capture != world.ticdc.coordinator;
}

static int64_t draw_time_in_ticdc_ms(const struct td_ticdc_call *call)
{
	int64_t mean_ms = server_of(call) == SERVER_MAINTAINER ? world.traits.table_request_ms : 0;

	if (world.traits.has_tls)
		mean_ms += count_forwards(call) * world.traits.forward_ms;
	return sim_range(mean_ms / 2, mean_ms * 3 / 2);
}

int64_t route_connect(struct td_ticdc_call *call, int requests)
{
	bool is_never_forwarded;
	const struct pod *host;
	int64_t wait_ms;

	choose_server(call);
	host = world.traits.has_tls ? find_host(call) : NULL;
	is_never_forwarded = call->route.is_straight || call->endpoint->reach == REACH_PROCESS;
	call->connection = (struct connection){.daemon = call->daemon,
					       .capture = host && is_serving(&host->ticdc) ? host->capture : NOBODY,
					       .is_kept = is_never_forwarded && shares_connections(&call->route)};
	wait_ms = connection_open(&call->connection, requests);
	return wait_ms == NEVER ? NEVER : wait_ms + draw_time_in_ticdc_ms(call);
}

bool route_misses_coordinator(struct td_ticdc_call *call, const struct pod *host)
{
	if (!call->route.is_straight || server_of(call) != SERVER_COORDINATOR)
		return false;
	if (host && is_serving(&host->ticdc) && host->capture == world.ticdc.coordinator)
		return false;
	td_shortcut_close(&call->daemon->shortcut);
	return true;
}

void route_note_process(const struct td_ticdc_call *call, const char *capture)
{
	if (!world.traits.has_tls)
		return;
	call->daemon->shortcut.is_new_architecture = world.ticdc.arch != CLASSIC;
	td_shortcut_note_process(&call->daemon->shortcut, call->route.endpoint_key, capture);
}

void route_note_captures(const struct td_ticdc_call *call)
{
	if (world.traits.has_tls)
		td_shortcut_note_captures(&call->daemon->shortcut, call->route.endpoint_key, call->items.captures,
					  call->count, sim_now_ms());
}

/* ---- TiCDC ---- */

static bool pass_to_maintainer(struct td_ticdc_call *call, int capture)
{
	int maintainer = maintainer_of(call);

	if (!connections_fetch_details(capture))
		return false;
	if (maintainer == capture || !capture_runs(maintainer))
		return true;
	if (call->route.is_straight) {
		refuse(call, 500, "TiCDC cluster is unavailable, please try again later");
		return false;
	}
	return connections_forward(capture, maintainer) && connections_fetch_details(maintainer);
}

bool route_pass_on(struct td_ticdc_call *call, int capture)
{
	if (server_of(call) == SERVER_MAINTAINER)
		return pass_to_maintainer(call, capture);
	if (call->route.is_straight)
		call->daemon->shortcut.confirmed_ms = sim_now_ms();
	return connections_forward(capture, world.ticdc.coordinator);
}
