/* Keeps the connections of the waiting preStop hooks open, and streams the drain's progress to
 * them. A hook returns only when the caller calls td_gate_release(). */
#include "sidecar/gate.h"

#include "base/memory.h"
#include "base/text.h"
#include "net/http_server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROGRESS_MS 2000
#define TEXT_MAX 1024

/* The connection of a waiting hook. */
struct waiter {
	struct waiter *next;
	struct td_gate *gate;
	enum td_hook hook;
	struct td_http_exchange *exchange;
};

struct td_gate {
	struct td_loop *loop;
	struct td_http_server *server;
	struct td_timer *timer;
	struct waiter *waiters;
	int64_t since_ms[TD_HOOK_COUNT];
	const char *namespace_, *pod_name;
	const enum td_network *network;
	char text[TEXT_MAX];
	void (*changed)(void *userdata);
	void *userdata;
};

static void remove_waiter(struct waiter *waiter)
{
	struct td_gate *gate = waiter->gate;
	struct waiter **link = &gate->waiters;
	bool is_last = true;

	while (*link != waiter)
		link = &(*link)->next;
	*link = waiter->next;
	for (const struct waiter *other = gate->waiters; other; other = other->next)
		is_last = is_last && other->hook != waiter->hook;
	if (is_last)
		gate->since_ms[waiter->hook] = INT64_MAX;
	free(waiter);
}

static void on_disconnected(void *userdata)
{
	struct waiter *waiter = userdata;
	struct td_gate *gate = waiter->gate;

	remove_waiter(waiter);
	gate->changed(gate->userdata);
}

static void send_line(struct waiter *waiter, const char *text)
{
	char line[TEXT_MAX + 1];

	(void)snprintf(line, sizeof(line), "%s\n", text);
	td_http_stream_send(waiter->exchange, line);
}

static void add_waiter(struct td_http_exchange *exchange, struct td_gate *gate, enum td_hook hook)
{
	struct waiter *waiter = td_alloc(sizeof(*waiter));

	/* Arm the progress timer only for the first waiting hook. Otherwise a hook that keeps
	 * reconnecting would keep postponing the progress lines of the other hooks. */
	if (!gate->waiters)
		td_timer_arm(gate->timer, PROGRESS_MS);
	*waiter = (struct waiter){
		.next = gate->waiters, .gate = gate, .hook = hook, .exchange = exchange};
	gate->waiters = waiter;
	td_http_stream_begin(exchange, 200, "text/plain; charset=utf-8", on_disconnected, waiter);
	send_line(waiter, gate->text);
	if (gate->since_ms[hook] == INT64_MAX)
		gate->since_ms[hook] = td_loop_now_ms(gate->loop);
	gate->changed(gate->userdata);
}

/* True if the preStop hook's HTTP header "Pod" names this pod, or names no pod. */
static bool names_this_pod(const struct td_http_exchange *exchange, const struct td_gate *gate)
{
	const char *pod = td_http_header(exchange, "Pod");
	size_t len = strlen(gate->namespace_);

	return !pod || (strncmp(pod, gate->namespace_, len) == 0 && pod[len] == '/' &&
			(pod[len + 1] == '\0' || strcmp(pod + len + 1, gate->pod_name) == 0));
}

/* Returns the pod's network mode. Until the pod has been read from the API server, the mode is
 * unknown, unless the host name equals the pod's name. That rules out the host network. */
static enum td_network find_network(const struct td_gate *gate)
{
	if (*gate->network != TD_NETWORK_UNKNOWN)
		return *gate->network;
	return td_pod_has_own_host_name(gate->pod_name) ? TD_NETWORK_POD : TD_NETWORK_UNKNOWN;
}

static void on_ticdc(struct td_http_exchange *exchange, void *userdata)
{
	static const char taken[] =
		"this preStop hook cannot drain its pod: it has reached another pod's sidecar, "
		"which uses the same port on the host network. Give each Helm release its own port "
		"with the Helm value ports.hook\n";
	static const char unknown[] =
		"the drain has not begun: the sidecar could not verify with the Kubernetes API "
		"that this request comes from its own pod. The preStop hook retries by itself. If "
		"this lasts, check the API server\n";
	enum td_network network =
		names_this_pod(exchange, userdata) ? TD_NETWORK_POD : find_network(userdata);

	if (network == TD_NETWORK_POD)
		add_waiter(exchange, userdata, TD_HOOK_TICDC);
	else if (network == TD_NETWORK_HOST)
		td_http_reply(exchange, 409, "text/plain", taken, strlen(taken));
	else
		td_http_reply(exchange, 503, "text/plain", unknown, strlen(unknown));
}

static void on_sidecar(struct td_http_exchange *exchange, void *userdata)
{
	add_waiter(exchange, userdata, TD_HOOK_SIDECAR);
}

static void send_progress(void *userdata)
{
	struct td_gate *gate = userdata;

	for (struct waiter *waiter = gate->waiters, *next; waiter; waiter = next) {
		next = waiter->next;
		send_line(waiter, gate->text);
	}
	if (gate->waiters)
		td_timer_arm(gate->timer, PROGRESS_MS);
}

struct td_gate *td_gate_new(struct td_loop *loop, const char *namespace_, const char *pod_name,
			    const enum td_network *network, void (*changed)(void *userdata),
			    void *userdata)
{
	struct td_gate *gate = td_alloc(sizeof(*gate));

	*gate = (struct td_gate){.loop = loop,
				 .namespace_ = namespace_,
				 .pod_name = pod_name,
				 .network = network,
				 .changed = changed,
				 .userdata = userdata,
				 .text = "the sidecar is checking whether this pod needs a drain"};
	gate->since_ms[TD_HOOK_TICDC] = gate->since_ms[TD_HOOK_SIDECAR] = INT64_MAX;
	gate->timer = td_timer_new(loop, send_progress, gate);
	return gate;
}

bool td_gate_listen(struct td_gate *gate, int port, struct td_error *err)
{
	char listen[64];

	(void)snprintf(listen, sizeof(listen), "127.0.0.1:%d,[::1]:%d", port, port);
	gate->server = td_http_server_new(
		gate->loop,
		&(struct td_http_server_options){.listen = listen, .idle_timeout_s = 10}, err);
	if (!gate->server) {
		td_error_wrap(err,
			      "the sidecar cannot open the port for the preStop hook. If the port "
			      "is in use, set the Helm value ports.hook to a free one. The error");
		return false;
	}
	td_http_server_route(gate->server, "GET", "/stop", on_ticdc, gate);
	td_http_server_route(gate->server, "GET", "/stop/sidecar", on_sidecar, gate);
	return true;
}

int64_t td_gate_waiting_since_ms(const struct td_gate *gate, enum td_hook hook)
{
	return gate->since_ms[hook];
}

void td_gate_set_progress(struct td_gate *gate, const char *text)
{
	if (strcmp(gate->text, text) == 0)
		return;
	(void)td_strlcpy_utf8(gate->text, sizeof(gate->text), text);
	send_progress(gate);
}

void td_gate_release(struct td_gate *gate, enum td_hook hook, const char *text)
{
	for (struct waiter *waiter = gate->waiters, *next; waiter; waiter = next) {
		next = waiter->next;
		if (waiter->hook != hook)
			continue;
		send_line(waiter, text);
		td_http_stream_end(waiter->exchange);
		remove_waiter(waiter);
	}
}
