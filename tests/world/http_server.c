/* net/http_server.h without sockets. A request and the end of a connection reach the daemon through
 * timers of its own loop, so a frozen daemon accepts connections and serves them late. */
#include "world.h"

#include "base/memory.h"
#include "base/text.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define ROUTES_MAX 8

struct td_http_server {
	int port;
	struct route {
		const char *path;
		td_http_handler_fn handler;
		void *userdata;
	} routes[ROUTES_MAX];
	int route_count;
};

/* It is freed when both the client and the daemon have let go of it. */
struct td_http_exchange {
	LIST_ENTRY(td_http_exchange) entry;
	struct daemon *daemon;
	const struct route *route;
	struct td_timer *timer;
	enum exchange_state state;
	bool is_closed; /* by the client */
	int64_t heard_ms;
	int status;
	char line[512];
	int exit_within_s;
	void (*on_end)(struct pod *pod, const char *line);
	td_http_gone_fn gone; /* NULL until the daemon has deferred its response */
	void *userdata;
};

/* A daemon that has died never lets go. The list keeps the leak check from finding its exchanges. */
static LIST_HEAD(, td_http_exchange) exchanges;

/* ---- the client's side ---- */

static struct td_http_server *find_server(const struct daemon *daemon, int port)
{
	for (size_t i = 0; daemon && i < 2; i++)
		if (daemon->servers[i] && daemon->servers[i]->port == port)
			return daemon->servers[i];
	return NULL;
}

bool daemon_listens(const struct daemon *daemon, int port)
{
	return find_server(daemon, port) != NULL;
}

static const struct route *find_route(const struct td_http_server *server, const char *path)
{
	for (int i = 0; i < server->route_count; i++)
		if (strcmp(server->routes[i].path, path) == 0)
			return &server->routes[i];
	abort();
}

/* The values behind the metrics. To print and parse all metrics at each step would take too long. */
static struct td_endpoints_state read_state(const struct daemon *daemon)
{
	const struct td_endpoints *endpoints = find_route(find_server(daemon, METRICS_PORT), "/metrics")->userdata;
	struct td_endpoints_state state = {0};

	endpoints->get_state(&state, endpoints->userdata);
	return state;
}

int daemon_read_readiness(struct daemon *daemon, int port, char *into, size_t size)
{
	const struct td_http_server *server = find_server(daemon, port);
	struct td_http_exchange exchange = {.daemon = daemon};

	if (!server)
		return 0;
	exchange.route = find_route(server, "/readyz");
	exchange.route->handler(&exchange, exchange.route->userdata);
	(void)td_strlcpy_utf8(into, size, exchange.line);
	return exchange.status;
}

bool daemon_reports_ready(const struct daemon *daemon)
{
	return !read_state(daemon).not_drainable;
}

bool daemon_reports_protection_lost(const struct daemon *daemon)
{
	return read_state(daemon).protection_lost;
}

bool daemon_reports_lost_sidecar(const struct daemon *daemon, const char *pod)
{
	const struct td_endpoints_state state = read_state(daemon);

	for (int i = 0; i < TD_LOST_SERIES_MAX && state.lost_sidecars[i]; i++)
		if (strcmp(state.lost_sidecars[i], pod) == 0)
			return true;
	return false;
}

static void free_exchange(struct td_http_exchange *exchange)
{
	LIST_REMOVE(exchange, entry);
	td_timer_free(exchange->timer);
	free(exchange);
}

/* Tells the daemon of the request, or that the client has gone. */
static void notify_daemon(void *userdata)
{
	struct td_http_exchange *exchange = userdata;

	if (!exchange->is_closed) {
		exchange->route->handler(exchange, exchange->route->userdata);
		return;
	}
	if (exchange->gone && exchange->state == EXCHANGE_OPEN)
		exchange->gone(exchange->userdata);
	free_exchange(exchange);
}

struct td_http_exchange *exchange_open(struct daemon *daemon, int port, const char *path,
				       void (*on_end)(struct pod *pod, const char *line))
{
	const struct td_http_server *server = find_server(daemon, port);
	struct td_http_exchange *exchange;

	if (!server)
		return NULL;
	exchange = td_alloc(sizeof(*exchange));
	*exchange = (struct td_http_exchange){.daemon = daemon, .heard_ms = sim_now_ms(), .on_end = on_end};
	LIST_INSERT_HEAD(&exchanges, exchange, entry);
	exchange->route = find_route(server, path);
	exchange->timer = td_timer_new(daemon->loop, notify_daemon, exchange);
	td_timer_arm(exchange->timer, 1);
	return exchange;
}

enum exchange_state exchange_state(const struct td_http_exchange *exchange)
{
	return exchange->state == EXCHANGE_OPEN && exchange->daemon->is_dead ? EXCHANGE_FAILED : exchange->state;
}

int64_t exchange_exit_within_ms(const struct td_http_exchange *exchange)
{
	return SECONDS(exchange->exit_within_s);
}

int64_t exchange_silence_ms(const struct td_http_exchange *exchange)
{
	return sim_now_ms() - exchange->heard_ms;
}

struct td_http_exchange *exchange_close(struct td_http_exchange *exchange)
{
	if (!exchange)
		return NULL;
	exchange->is_closed = true;
	if (exchange_state(exchange) == EXCHANGE_OPEN)
		td_timer_arm(exchange->timer, 1);
	else if (exchange->state != EXCHANGE_OPEN)
		free_exchange(exchange);
	return NULL;
}

/* ---- the daemon's side ---- */

struct td_http_server *td_http_server_new(struct td_loop *loop, const struct td_http_server_options *options,
					  struct td_error *err)
{
	struct daemon *daemon = daemon_of_loop(loop);
	struct td_http_server *server = td_alloc(sizeof(*server));

	server->port = atoi(strrchr(options->listen, ':') + 1);
	daemon->servers[server->port == GATE_PORT] = server;
	td_error_clear(err);
	return server;
}

void td_http_server_route(struct td_http_server *server, const char *method, const char *path, td_http_handler_fn fn,
			  void *userdata)
{
	(void)method;
	assert(server->route_count < ROUTES_MAX);
	server->routes[server->route_count++] = (struct route){path, fn, userdata};
}

const char *td_http_header(const struct td_http_exchange *exchange, const char *name)
{
	(void)exchange;
	(void)name;
	return NULL;
}

void td_http_reply(struct td_http_exchange *exchange, int status, const char *content_type, const char *body, size_t len)
{
	transcript_add(sim_now_ms(), exchange->daemon->pod->name, "answers %s: %d %s %.*s", exchange->route->path, status,
		       content_type, (int)len, body);
	exchange->status = status;
	td_snprintf_utf8(exchange->line, sizeof(exchange->line), "%.*s", (int)len, body);
	exchange->state = status == 200 ? EXCHANGE_SUCCEEDED : EXCHANGE_FAILED;
}

void td_http_defer(struct td_http_exchange *exchange, td_http_gone_fn gone, void *userdata)
{
	exchange->gone = gone;
	exchange->userdata = userdata;
}

void td_http_stream_begin(struct td_http_exchange *exchange, int status, const char *content_type, td_http_gone_fn gone,
			  void *userdata)
{
	transcript_add(sim_now_ms(), exchange->daemon->pod->name, "begins to answer %s: %d %s", exchange->route->path,
		       status, content_type);
	td_http_defer(exchange, gone, userdata);
}

void td_http_stream_send(struct td_http_exchange *exchange, const char *text)
{
	const char *timer = strstr(text, EXIT_WITHIN);

	transcript_add(sim_now_ms(), exchange->daemon->pod->name, "tells %s: %s", exchange->route->path, text);
	exchange->heard_ms = sim_now_ms();
	exchange->exit_within_s = timer ? atoi(timer + strlen(EXIT_WITHIN)) : 0;
	if (timer != text)
		td_snprintf_utf8(exchange->line, sizeof(exchange->line), "%.*s", (int)strcspn(text, "\n"), text);
}

void td_http_stream_end(struct td_http_exchange *exchange)
{
	transcript_add(sim_now_ms(), exchange->daemon->pod->name, "ends its answer to %s", exchange->route->path);
	exchange->state = EXCHANGE_SUCCEEDED;
	if (exchange->on_end && !exchange->is_closed)
		exchange->on_end(exchange->daemon->pod, exchange->line);
}

/* ---- what only the drain API and the unit tests call ---- */

struct td_http_server *td_http_server_free(struct td_http_server *server)
{
	(void)server;
	abort();
}

const char *td_http_parameter(const struct td_http_exchange *exchange, size_t *ret_len)
{
	(void)exchange;
	(void)ret_len;
	abort();
}

void td_http_add_header(struct td_http_exchange *exchange, const char *name, const char *value)
{
	(void)exchange;
	(void)name;
	(void)value;
	abort();
}
