/* The types that the client's interface (client.h) shares with its transport (call.h). */
#ifndef TD_TICDC_TYPES_H
#define TD_TICDC_TYPES_H

#include "core/checkpoint.h"
#include "core/requests.h"
#include "net/http_client.h"
#include "ticdc/login.h"

struct td_ticdc_client;
struct td_ticdc_call;

/* Each string may be NULL. The files are read for each request, so a Secret can be rotated. */
struct td_ticdc_options {
	/* With a ca_file, the client uses HTTPS. */
	struct td_http_tls tls;
	/* The user for basic authentication. */
	const char *user;
	/* A file that contains the user, in place of `user`. */
	const char *user_file;
	const char *password_file;
	/* Where the pause after a refused login is kept. With NULL, it ends with the client. */
	struct td_login_pause *pause;
};

struct td_capture {
	char id[TD_ID_MAX];
	char address[TD_ADDRESS_MAX];
	bool is_coordinator;
};

typedef void (*td_ticdc_response_fn)(const struct td_response *response, const struct td_error *err,
				     void *userdata);

#endif
