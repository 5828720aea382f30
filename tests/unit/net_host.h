/* For tests of td_http_server: a server at a free port of 127.0.0.1, and conversations with it. */
#ifndef NET_HOST_H
#define NET_HOST_H

#include "net/http_server.h"

#include "net_certificates.h"
#include "net_client.h"

struct host {
	struct rig rig;
	struct td_http_server *server;
	int port;
	struct td_http_exchange *waiting[4]; /* deferred or streaming */
	int deferred, gone, calls;
};

static inline void host_init_with(struct host *host, const struct td_http_server_options *options)
{
	struct td_error err;

	*host = (struct host){0};
	rig_init(&host->rig);
	host->server = td_http_server_new(host->rig.loop, options, &err);
	assert_non_null(host->server);
	assert_int_equal(err.code, TD_OK);
	host->port = td_http_server_port(host->server);
}

/* certificates NULL: plain HTTP. */
static inline void host_init(struct host *host, const struct certificates *certificates)
{
	const struct td_http_server_options options = {
		.listen = "127.0.0.1:0",
		.idle_timeout_s = 1,
		.certificate_file = certificates ? certificates->server.certificate_file : NULL,
		.key_file = certificates ? certificates->server.key_file : NULL,
	};

	host_init_with(host, &options);
}

static inline void host_done(struct host *host)
{
	assert_null(td_http_server_free(host->server));
	rig_done(&host->rig);
}

static inline void ask(struct host *host, struct raw_client *client, const char *text)
{
	raw_client_init_tcp(client, &host->rig, host->port);
	raw_client_send(client, text, strlen(text));
}

/* Sends text and returns all that comes until the server closes. */
static inline const char *converse(struct host *host, struct raw_client *client, const char *text)
{
	ask(host, client, text);
	rig_run(&host->rig);
	return td_buf_str(&client->got);
}

#endif
