/* Implements connections.h. */
#include "connections.h"

#include "base/memory.h"

#include <stdlib.h>

#define IDLE_MS SECONDS(90) /* IdleConnTimeout of Go's default transport */
#define ACCEPTED_MAX 1000
#define ALLOWED_MAX 800

/* The connections that TiCDC has left open, the oldest first. */
static struct left_connection {
	int from, to;
	int64_t end_ms;
	struct left_connection *next;
} *oldest, *newest;

static int left_counts[CAPTURES_MAX][CAPTURES_MAX]; /* by `to`, and then by `from` */

/* ---- the count ---- */

static bool has_exited(int capture)
{
	const struct pod *pod = world.capture_pods[capture];

	return !capture_runs(capture) && !(pod->capture == capture && pod->ticdc.state == CONTAINER_STOPPING);
}

static int count_open(int capture)
{
	int count = 0;

	for (int from = 0; from < world.ticdc.capture_count; from++)
		if (!has_exited(from))
			count += left_counts[capture][from];
	FOR_EACH_POD (pod)
		if (pod->daemon)
			count += pod->daemon->connections[capture].idle + pod->daemon->connections[capture].in_use;
	return count;
}

/* Returns true if the capture accepts a further connection, and judges the count with it. */
static bool accept_connection(int capture)
{
	int count = count_open(capture) + 1;

	if (count > ACCEPTED_MAX)
		return false;
	if (count > world.most_connections)
		world.most_connections = count;
	if (count > ALLOWED_MAX)
		sim_fail("connections: %s has over %d open", world.capture_pods[capture]->name, ALLOWED_MAX);
	return true;
}

/* ---- TiCDC's own connections ---- */

static void leave_open(int from, int to)
{
	struct left_connection *left = td_alloc(sizeof(*left));

	*left = (struct left_connection){.from = from, .to = to, .end_ms = sim_now_ms() + IDLE_MS};
	if (oldest)
		newest->next = left;
	else
		oldest = left;
	newest = left;
	left_counts[to][from]++;
}

static bool send_own_request(int from, int to, bool leaves_connection)
{
	if (!world.traits.has_tls || !capture_runs(to))
		return true;
	if (!accept_connection(to))
		return false;
	if (leaves_connection)
		leave_open(from, to);
	return true;
}

bool connections_forward(int from, int to)
{
	return from == to || send_own_request(from, to, false);
}

bool connections_fetch_details(int capture)
{
	int coordinator = world.ticdc.coordinator;

	if (!send_own_request(capture, capture, true))
		return false;
	return capture == coordinator || send_own_request(capture, coordinator, true);
}

void connections_tick(void)
{
	while (oldest && oldest->end_ms <= sim_now_ms()) {
		struct left_connection *closed = oldest;

		oldest = closed->next;
		left_counts[closed->to][closed->from]--;
		free(closed);
	}
}

/* ---- a daemon's connections ---- */

static int count_handshakes(const struct connection *connection, int requests)
{
	if (!world.traits.has_tls || connection->capture == NOBODY)
		return 0;
	if (!connection->is_kept)
		return requests;
	return connection->daemon->connections[connection->capture].idle ? 0 : 1;
}

static void take_connection(struct connection *connection, bool is_new)
{
	struct daemon *daemon = connection->daemon;

	connection->is_unaccepted = is_new && !accept_connection(connection->capture);
	if (connection->is_unaccepted)
		return;
	daemon->connections[connection->capture].idle -= !is_new;
	daemon->connections[connection->capture].in_use++;
	connection->is_open = true;
}

int64_t connection_open(struct connection *connection, int requests)
{
	struct daemon *daemon = connection->daemon;
	int handshakes = count_handshakes(connection, requests);
	int64_t queue_ms = later(daemon->busy_until_ms - sim_now_ms(), 0);
	int64_t wait_ms = queue_ms + requests * world.traits.request_ms + handshakes * world.traits.handshake_ms;

	if (handshakes && queue_ms + world.traits.handshake_ms > CONNECT_TIMEOUT_MS) {
		sim_count("connections: a handshake timed out under the CPU limit");
		return NEVER;
	}
	daemon->busy_until_ms = sim_now_ms() + wait_ms;
	if (world.traits.has_tls && connection->capture != NOBODY)
		take_connection(connection, handshakes > 0);
	return wait_ms;
}

void connection_release(struct connection *connection, bool has_response)
{
	if (!connection->is_open)
		return;
	connection->is_open = false;
	connection->daemon->connections[connection->capture].in_use--;
	connection->daemon->connections[connection->capture].idle += connection->is_kept && has_response;
}
