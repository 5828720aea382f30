/* With TLS, which requests go straight to the capture that serves them, and so keep their connection. Two servers stand for
 * the pod's own TiCDC and for another. They log each request as "SERVER how PATH". */
#include "net_certificates.h"
#include "ticdc_peer.h"

#include "ticdc/changefeed.h"

#include <event2/bufferevent_ssl.h>
#include <openssl/ssl.h>
#include <signal.h>

#define OTHER_ID "0c2f7a55-1d2e-4b7c-9a11-5f0e8d7c6b5a"

struct cluster;

struct capture {
	struct cluster *cluster;
	const char *name, *id;
	struct evhttp *server;
	char address[32];
	int handshakes;
};

struct cluster {
	struct peer *peer;
	struct certificates files;
	SSL_CTX *tls;
	struct capture own, other;
	const struct capture *coordinator;
	bool is_classic;
	/* The pod's own TiCDC, by another name than the listed one. */
	struct td_ticdc_endpoint process;
};

static struct bufferevent *accept_tls(struct event_base *base, void *userdata)
{
	struct capture *capture = userdata;

	capture->handshakes++;
	return bufferevent_openssl_socket_new(base, -1, SSL_new(capture->cluster->tls), BUFFEREVENT_SSL_ACCEPTING,
					      BEV_OPT_CLOSE_ON_FREE);
}

static void reply(struct evhttp_request *request, int status, char *text)
{
	struct evbuffer *output = evbuffer_new();
	char *body = with_quotes(text);

	evbuffer_add(output, body, strlen(body));
	evhttp_add_header(evhttp_request_get_output_headers(request), "Content-Type", JSON);
	evhttp_send_reply(request, status, "Scripted", output);
	evbuffer_free(output);
	free(body);
	free(text);
}

static const char *truth(bool value)
{
	return value ? "true" : "false";
}

/* The other capture has the maintainer. */
static void serve(struct evhttp_request *request, void *userdata)
{
	const struct capture *capture = userdata;
	const struct cluster *cluster = capture->cluster;
	struct evkeyvalq *headers = evhttp_request_get_input_headers(request);
	const char *path = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(request));
	const char *forwards = evhttp_find_header(headers, "TiCDC-ForwardTimes");
	bool is_about_tables = strstr(path, "table") != NULL;
	const struct capture *server = is_about_tables ? &cluster->other : cluster->coordinator;

	(void)td_buf_append_format(&cluster->peer->log, "%s %s %s\n", capture->name,
				   evhttp_find_header(headers, "Connection") ? "closes" : "keeps", strrchr(path, '/') + 1);
	if (strstr(path, "/status"))
		reply(request, 200,
		      td_asprintf("{'id':'%s','is_owner':%s%s}", capture->id, truth(capture == cluster->coordinator),
				  cluster->is_classic && strcmp(path, "/status") == 0 ? "" : ",'liveness':0"));
	else if (capture != server && forwards && strtol(forwards, NULL, 10) > 2)
		reply(request, 500, td_strdup(FAULT("", "TiCDC cluster is unavailable, please try again later")));
	else if (strcmp(path, "/api/v1/captures") == 0)
		reply(request, 200,
		      td_asprintf("[{'id':'" ID "','is_owner':%s,'address':'%s'},{'id':'" OTHER_ID
				  "','is_owner':%s,'address':'%s'}]",
				  truth(server == &cluster->own), cluster->own.address, truth(server == &cluster->other),
				  cluster->other.address));
	else
		reply(request, 200,
		      td_asprintf("{'id':'orders','maintainer_addr':'%s','items':[{'node_id':'" ID "','table_ids':[7]}]}",
				  cluster->other.address));
}

static void start_capture(struct cluster *cluster, struct capture *capture, const char *name, const char *id)
{
	struct sockaddr_in bound = {0};
	socklen_t len = sizeof(bound);
	struct evhttp_bound_socket *socket;

	*capture = (struct capture){.cluster = cluster, .name = name, .id = id};
	capture->server = evhttp_new(td_loop_event_base(cluster->peer->loop));
	socket = evhttp_bind_socket_with_handle(capture->server, "127.0.0.1", 0);
	assert_int_equal(getsockname(evhttp_bound_socket_get_fd(socket), (struct sockaddr *)&bound, &len), 0);
	(void)snprintf(capture->address, sizeof(capture->address), "127.0.0.1:%d", ntohs(bound.sin_port));
	evhttp_set_timeout(capture->server, 3600);
	evhttp_set_bevcb(capture->server, accept_tls, capture);
	evhttp_set_gencb(capture->server, serve, capture);
}

static int setup(void **state)
{
	struct cluster *cluster = td_alloc(sizeof(*cluster));
	struct peer *peer;

	(void)signal(SIGPIPE, SIG_IGN);
	(void)peer_setup(state);
	peer = cluster->peer = *state;
	certificates_init(&cluster->files);
	cluster->tls = SSL_CTX_new(TLS_server_method());
	assert_true(SSL_CTX_use_certificate(cluster->tls, cluster->files.server.certificate));
	assert_true(SSL_CTX_use_PrivateKey(cluster->tls, cluster->files.server.key));
	start_capture(cluster, &cluster->own, "own", ID);
	start_capture(cluster, &cluster->other, "other", OTHER_ID);
	cluster->coordinator = &cluster->other;
	cluster->process = (struct td_ticdc_endpoint){.name = "td.test:8300", .connect_to = cluster->own.address};
	KEEP_UNTIL_EXIT(peer->client);
	peer->client = td_ticdc_client_new(
		peer->http, &(struct td_ticdc_options){.tls.ca_file = cluster->files.authority.certificate_file});
	*state = cluster;
	return 0;
}

static int teardown(void **state)
{
	struct cluster *cluster = *state;
	void *peer = cluster->peer;

	evhttp_free(cluster->own.server);
	if (cluster->other.server)
		evhttp_free(cluster->other.server);
	(void)peer_teardown(&peer);
	SSL_CTX_free(cluster->tls);
	certificates_done(&cluster->files);
	free(cluster);
	return 0;
}

/* Waits for the call that has just been started, and returns the log of its requests. */
static const char *requests_of(struct cluster *cluster, const struct td_ticdc_call *)
{
	td_buf_clear(&cluster->peer->log);
	peer_run(cluster->peer);
	return td_buf_str(&cluster->peer->log);
}

static void ask_status(struct cluster *cluster, const struct td_ticdc_endpoint *endpoint)
{
	(void)requests_of(cluster, td_ticdc_get_status(cluster->peer->client, endpoint, on_status, cluster->peer));
}

static void list_captures(struct cluster *cluster)
{
	struct peer *peer = cluster->peer;

	(void)requests_of(cluster, td_ticdc_detect_family(peer->client, &cluster->process, on_family, peer));
	assert_string_equal(requests_of(cluster, td_ticdc_get_captures(peer->client, &cluster->process, on_captures, peer)),
			    "own closes captures\n");
}

static void survey(struct cluster *cluster)
{
	list_captures(cluster);
	ask_status(cluster, &(struct td_ticdc_endpoint){.name = cluster->other.address});
	ask_status(cluster, &cluster->process);
}

static void on_paused(const struct td_error *err, void *userdata)
{
	ended(userdata, err);
}

static const char *pause_through(struct cluster *cluster, const struct td_ticdc_endpoint *endpoint)
{
	struct peer *peer = cluster->peer;
	const char *log =
		requests_of(cluster, td_ticdc_post_pause(peer->client, endpoint, "default/orders", on_paused, peer));

	assert_int_equal(peer->err.code, TD_OK);
	return log;
}

static void pauses_go_to_the_coordinator_without_a_handshake(void **state)
{
	struct cluster *cluster = *state;

	survey(cluster);
	for (int i = 0; i < 5; i++) {
		skipped_ms += 20000;
		assert_string_equal(pause_through(cluster, &cluster->process), "other keeps pause\n");
	}
	assert_int_equal(cluster->other.handshakes, 1);
}

static void an_address_that_has_not_responded_is_not_tried(void **state)
{
	struct cluster *cluster = *state;

	list_captures(cluster);
	assert_string_equal(pause_through(cluster, &cluster->process), "own closes pause\n");
}

static void the_own_coordinator_needs_no_listed_name(void **state)
{
	struct cluster *cluster = *state;

	cluster->coordinator = &cluster->own;
	survey(cluster);
	assert_string_equal(pause_through(cluster, &cluster->process), "own keeps pause\n");
}

static void a_former_coordinator_forwards_nothing(void **state)
{
	struct cluster *cluster = *state;

	survey(cluster);
	cluster->coordinator = &cluster->own;
	assert_string_equal(pause_through(cluster, &cluster->process), "other keeps pause\nown closes pause\n");
	assert_string_equal(pause_through(cluster, &cluster->process), "own closes pause\n");
}

static void a_coordinator_that_is_gone_fails_no_request(void **state)
{
	struct cluster *cluster = *state;

	survey(cluster);
	evhttp_free(cluster->other.server);
	cluster->other.server = NULL;
	assert_string_equal(pause_through(cluster, &cluster->process), "own closes pause\n");
}

static void an_endpoint_that_has_not_named_the_coordinator_may_be_in_another_cluster(void **state)
{
	struct cluster *cluster = *state;

	survey(cluster);
	assert_string_equal(pause_through(cluster, &(struct td_ticdc_endpoint){.name = cluster->own.address}),
			    "own closes pause\n");
}

static void an_old_list_is_not_trusted(void **state)
{
	struct cluster *cluster = *state;

	survey(cluster);
	skipped_ms += 31000;
	assert_string_equal(pause_through(cluster, &cluster->process), "own closes pause\n");
}

static void classic_ticdc_has_no_shortcut(void **state)
{
	struct cluster *cluster = *state;

	cluster->is_classic = true;
	survey(cluster);
	assert_string_equal(pause_through(cluster, &cluster->process), "own closes pause\n");
}

static const char *list_tables(struct cluster *cluster, enum td_ticdc_connection connection)
{
	struct peer *peer = cluster->peer;

	cluster->process.connection = connection;
	return requests_of(cluster, td_ticdc_get_tables(peer->client, TD_FAMILY_NATIVE, &cluster->process, "default/orders",
							ID, on_tables, peer));
}

static void a_request_about_tables_is_kept_only_if_it_cannot_be_forwarded(void **state)
{
	struct cluster *cluster = *state;

	survey(cluster);
	assert_string_equal(list_tables(cluster, TD_CONNECTION_SHARED), "other keeps orders\nown closes tables\n");
	assert_string_equal(list_tables(cluster, TD_CONNECTION_TO_MAINTAINER), "other keeps orders\nother keeps tables\n");
	assert_string_equal(cluster->peer->got, "tables 7");
	/* Its sender has paid for one capture's handling, so it is not sent again. */
	assert_string_equal(list_tables(cluster, TD_CONNECTION_DIRECT), "other keeps orders\nown keeps tables\n");
	assert_int_equal(cluster->peer->err.http_status, 500);
}

#define cluster_test(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cluster_test(pauses_go_to_the_coordinator_without_a_handshake),
		cluster_test(an_address_that_has_not_responded_is_not_tried),
		cluster_test(the_own_coordinator_needs_no_listed_name),
		cluster_test(a_former_coordinator_forwards_nothing),
		cluster_test(a_coordinator_that_is_gone_fails_no_request),
		cluster_test(an_endpoint_that_has_not_named_the_coordinator_may_be_in_another_cluster),
		cluster_test(an_old_list_is_not_trusted),
		cluster_test(classic_ticdc_has_no_shortcut),
		cluster_test(a_request_about_tables_is_kept_only_if_it_cannot_be_forwarded),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
