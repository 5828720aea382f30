/* A scripted TiCDC for the tests of pkg-c/ticdc: an HTTP server on loopback, in the loop of the test. It answers by the first rule that
 * fits; without one with gin's 404 page. ask() makes a call, waits for its end, and says as one line of text what came of it.
 *
 * Nothing sleeps: a server that takes its time sets the clock forward, for everybody in this process. So the real deadlines are tested. */
#ifndef TICDC_PEER_H
#define TICDC_PEER_H

#include "base_test.h"

#include "base/buf.h"
#include "base/memory.h"
#include "ticdc/client.h"

#include <event2/buffer.h>
#include <event2/event.h>
#include <event2/http.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <unistd.h>

#define JSON "application/json; charset=utf-8"
#define METRICS "text/plain; version=0.0.4; charset=utf-8"
#define FAULT(code, text) "{'error_msg':'" text "','error_code':'" code "'}"

#define ID "6bbc01c8-0605-4f86-a0f9-b3119109b225" /* the capture that calls are about */

extern int64_t skipped_ms; /* of virtual_time.c: a server that takes its time moves the clock */

/* ---- the server ---- */

struct rule {
	const char *request; /* "GET /status"; a trailing * fits any rest */
	int status;	     /* 0: never answers; -1: closes the connection */
	const char *type, *body;
};

struct peer {
	struct td_loop *loop;
	struct td_http_client *http;
	struct td_ticdc_client *client;
	struct evhttp *server;
	char address[64], host[64]; /* what is connected to, and what must be in the Host header */
	const struct rule *rules;
	int takes_s;	   /* until it answers */
	struct td_buf log; /* "METHOD URI[ BODY]\n" of each request */
	char authorization[128];
	char got[512]; /* by the last call */
	struct td_error err;
	int ended;
};

/* Texts are written with ' for ", for the reader's sake. */
static inline char *with_quotes(const char *text)
{
	char *copy = td_strdup(text);

	for (char *quote = copy; (quote = strchr(quote, '\'')); quote++)
		*quote = '"';
	return copy;
}

static inline const struct rule *find_rule(const struct peer *peer, const char *request)
{
	static const struct rule unknown = {"*", 404, "text/plain", "404 page not found"};

	for (const struct rule *rule = peer->rules; rule && rule->request; rule++) {
		size_t len = strlen(rule->request) - 1;

		if (rule->request[len] == '*' ? strncmp(rule->request, request, len) == 0
					      : strcmp(rule->request, request) == 0)
			return rule;
	}
	return &unknown;
}

static inline void on_request(struct evhttp_request *request, void *userdata)
{
	struct peer *peer = userdata;
	struct evkeyvalq *headers = evhttp_request_get_input_headers(request);
	struct evbuffer *input = evhttp_request_get_input_buffer(request), *output = evbuffer_new();
	enum evhttp_cmd_type method = evhttp_request_get_command(request);
	const char *authorization = evhttp_find_header(headers, "Authorization");
	const struct rule *rule;
	char line[1024];

	(void)snprintf(line, sizeof(line), "%s %s",
		       method == EVHTTP_REQ_GET	  ? "GET"
		       : method == EVHTTP_REQ_PUT ? "PUT"
						  : "POST",
		       evhttp_request_get_uri(request));
	(void)td_buf_append_format(&peer->log, "%s%s%.*s\n", line, evbuffer_get_length(input) ? " " : "",
				   (int)evbuffer_get_length(input), (char *)evbuffer_pullup(input, -1));
	(void)snprintf(peer->authorization, sizeof(peer->authorization), "%s", authorization ? authorization : "none");
	assert_string_equal(evhttp_find_header(headers, "Host"), peer->host);

	rule = find_rule(peer, line);
	skipped_ms += peer->takes_s * 1000;
	if (rule->status == -1) {
		evhttp_connection_free(evhttp_request_get_connection(request));
	} else if (rule->status != 0) {
		if (rule->type)
			evhttp_add_header(evhttp_request_get_output_headers(request), "Content-Type", rule->type);
		if (rule->body) {
			char *body = with_quotes(rule->body);

			evbuffer_add(output, body, strlen(body));
			free(body);
		}
		evhttp_send_reply(request, rule->status, "Scripted", output);
	}
	evbuffer_free(output);
}

static inline void peer_client(struct peer *peer, const char *user, const char *password_file)
{
	KEEP_UNTIL_EXIT(peer->client);
	peer->client =
		td_ticdc_client_new(peer->http, &(struct td_ticdc_options){.user = user, .password_file = password_file});
	assert_non_null(peer->client);
}

static inline int peer_setup(void **state)
{
	struct peer *peer = td_alloc(sizeof(*peer));
	struct evhttp_bound_socket *bound;
	struct sockaddr_in name = {0};
	socklen_t len = sizeof(name);

	peer->loop = td_loop_new();
	peer->http = td_http_client_new(peer->loop);
	peer_client(peer, NULL, NULL);
	td_buf_init(&peer->log, 1 << 20);
	peer->server = evhttp_new(td_loop_event_base(peer->loop));
	bound = evhttp_bind_socket_with_handle(peer->server, "127.0.0.1", 0);
	assert_int_equal(getsockname(evhttp_bound_socket_get_fd(bound), (struct sockaddr *)&name, &len), 0);
	(void)snprintf(peer->address, sizeof(peer->address), "127.0.0.1:%d", ntohs(name.sin_port));
	memcpy(peer->host, peer->address, sizeof(peer->host));
	evhttp_set_gencb(peer->server, on_request, peer);
	*state = peer;
	return 0;
}

static inline int peer_teardown(void **state)
{
	struct peer *peer = *state;

	KEEP_UNTIL_EXIT(peer->client);
	td_http_client_free(peer->http);
	evhttp_free(peer->server);
	td_loop_free(peer->loop);
	td_buf_done(&peer->log);
	free(peer);
	return 0;
}

/* Until a callback stops the loop. */
static inline void peer_run(struct peer *peer)
{
	alarm(60); /* ends a test that hangs */
	td_loop_run(peer->loop);
	alarm(0);
}

/* ---- the calls, and what came of them ---- */

#define ADD(...) (used += (size_t)snprintf(peer->got + used, sizeof(peer->got) - used, __VA_ARGS__))

static inline void ended(struct peer *peer, const struct td_error *err)
{
	peer->err = *err;
	peer->ended++;
	td_loop_stop(peer->loop);
}

static inline void on_status(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	const struct td_capture_status *status = &answer->status;
	struct peer *peer = userdata;
	size_t used = 0;

	assert_int_equal(answer->error != NULL, err->code != TD_OK);
	if (!answer->error)
		ADD("%s%s %d", status->id, status->is_coordinator ? "*" : "", status->liveness);
	ended(peer, err);
}

static inline void on_captures(const struct td_capture *captures, size_t count, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;
	size_t used = 0;

	assert_true((captures == NULL && count == 0) == (err->code != TD_OK));
	for (size_t i = 0; i < count; i++)
		ADD("%s%s%s@%s", i ? " " : "", captures[i].id, captures[i].is_coordinator ? "*" : "", captures[i].address);
	ended(peer, err);
}

static inline void on_load(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;
	size_t used = 0;

	assert_int_equal(load == NULL, err->code != TD_OK);
	if (load)
		ADD("%s %d: %u %u %u %u", load->status.id, load->status.liveness, load->counts.maintainers,
		    load->counts.dispatchers, load->counts.triggers, load->counts.brokers);
	for (size_t i = 0; load && i < load->changefeed_counts[TD_WORK_DISPATCHERS] && used < sizeof(peer->got) - 100; i++)
		ADD(" %s", load->changefeeds[TD_WORK_DISPATCHERS][i]);
	ended(peer, err);
}

static inline void on_sharing(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;

	(void)snprintf(peer->got, sizeof(peer->got), "%s",
		       answer->error	     ? ""
		       : answer->shares_data ? "shared"
					     : "not shared");
	ended(peer, err);
}

static inline void on_drain(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;
	size_t used = 0;

	assert_int_equal(answer->remaining == -1, err->code != TD_OK);
	if (err->code == TD_OK)
		ADD("%" PRId64, answer->remaining);
	else if (answer->unknown_capture)
		ADD(" unknown");
	else if (answer->cause == TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS)
		ADD(" incompatible");
	ended(peer, err);
}

static inline void on_tables(const struct td_table_list *list, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;
	size_t used = 0;

	assert_true(err->code == TD_OK || (!list->tables && !list->count));
	ADD("%s", err->code == TD_OK ? "tables" : list->no_maintainer ? " no maintainer" : "");
	for (size_t i = 0; i < list->count && used < sizeof(peer->got) - 40; i++)
		ADD(" %" PRId64 "%s", list->tables[i].id, list->tables[i].mode ? "r" : "");
	ended(peer, err);
}

static inline void on_family(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	static const char *const names[] = {"", "native", "classic", "managed", "undrainable"};
	struct peer *peer = userdata;

	assert_int_equal(answer->family == TD_FAMILY_UNKNOWN, err->code != TD_OK);
	(void)snprintf(peer->got, sizeof(peer->got), "%s", names[answer->family]);
	ended(peer, err);
}

static inline void on_accepted(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	struct peer *peer = userdata;

	(void)snprintf(peer->got, sizeof(peer->got), "%s", answer->error ? "" : "accepted");
	ended(peer, err);
}

enum what { STATUS, CAPTURES, LOAD, SHARING, DRAIN, RESIGN, MOVE, MOVE_CLASSIC, TABLES, TABLES_CLASSIC, FAMILY };

static inline struct td_ticdc_call *start(struct peer *peer, enum what what)
{
	const struct td_ticdc_endpoint to = {.name = peer->host, .connect_to = peer->address};
	struct td_ticdc_client *client = peer->client;

	switch (what) {
	case STATUS:
		return td_ticdc_get_status(client, &to, on_status, peer);
	case CAPTURES:
		return td_ticdc_get_captures(client, &to, on_captures, peer);
	case LOAD:
		return td_ticdc_get_load(client, &to, ID, on_load, peer);
	case SHARING:
		return td_ticdc_get_data_sharing(client, &to, on_sharing, peer);
	case DRAIN:
		return td_ticdc_put_drain(client, &to, ID, on_drain, peer);
	case RESIGN:
		return td_ticdc_post_resign(client, &to, on_accepted, peer);
	case MOVE:
	case MOVE_CLASSIC:
		return td_ticdc_post_move_table(client, what == MOVE ? TD_FAMILY_NATIVE : TD_FAMILY_CLASSIC, &to,
						"default/orders", (struct td_table){.id = 20, .mode = what == MOVE}, ID,
						on_accepted, peer);
	case TABLES:
	case TABLES_CLASSIC:
		return td_ticdc_get_tables(client, what == TABLES ? TD_FAMILY_NATIVE : TD_FAMILY_CLASSIC, &to,
					   "default/orders", ID, on_tables, peer);
	case FAMILY:
		return td_ticdc_detect_family(client, &to, on_family, peer);
	}
	return NULL;
}

/* The value as text; "ERR" and what is said beside it for an error, which is in peer->err. */
static inline const char *ask(struct peer *peer, enum what what, const struct rule *rules)
{
	int before = peer->ended;

	peer->rules = rules;
	td_buf_clear(&peer->log);
	peer->got[0] = '\0';
	assert_non_null(start(peer, what));
	assert_int_equal(peer->ended, before); /* never from inside a start */
	peer_run(peer);
	assert_int_equal(peer->ended, before + 1);
	if (peer->err.code != TD_OK) {
		memmove(peer->got + 3, peer->got, strlen(peer->got) + 1);
		memcpy(peer->got, "ERR", 3);
	}
	return peer->got;
}

#define peer_test(name) cmocka_unit_test_setup_teardown(name, peer_setup, peer_teardown)

#endif
