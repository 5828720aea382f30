/* TiCDC over HTTP: what its captures say, and what they can be asked to do. One asynchronous call
 * for each, which ends once, in a value or an error. The source of every rule here is
 * docs/ticdc.md.
 *
 * Fail closed: there is a value only when status code, type and every field that is used are as
 * documented. A value that nobody reads cannot spoil an answer. An error is never a zero.
 *
 * The main road uses routes that every TiCDC since v6.3 has: /metrics and the v1 routes for status,
 * captures, resign and drain. */
#ifndef TD_TICDC_CLIENT_H
#define TD_TICDC_CLIENT_H

#include "coordinator/core.h"
#include "net/http_client.h"

#include <string.h>

struct td_ticdc_client;
struct td_ticdc_call;

struct td_ticdc_options {
	struct td_http_tls tls; /* ca_file set: https */
	const char *user; /* basic auth; NULL: none. Sent with every request that may need it */
	const char *user_file; /* or a file with it, read like that of the password; NULL: none */
	const char *password_file; /* read at each request, so that a rotated secret is used; NULL:
				      none */
};

/* The strings of options are borrowed, and outlive the client. */
struct td_ticdc_client *td_ticdc_client_new(struct td_http_client *http,
					    const struct td_ticdc_options *options);
struct td_ticdc_client *
td_ticdc_client_free(struct td_ticdc_client *client); /* cancels all without callbacks; NULL */
struct td_ticdc_call *
td_ticdc_cancel(struct td_ticdc_call *call); /* no callback follows. NULL is fine; returns NULL */

/* Which capture to ask. name: "host:port" for the Host header, SNI and the check of its
 * certificate, best its advertise address: TiCDC calls itself back by it. connect_to: "host:port"
 * to dial instead, or NULL. Both are copied. home: NULL, or for the capture of my own pod: see
 * td_http_request. */
struct td_ticdc_endpoint {
	const char *name, *connect_to, *require_local_ip;
};

/* Each done is called once, later, never from inside a start; by then the handle is gone, and done
 * may start and cancel calls and free the client. err->code TD_OK: the value is whole. Else there
 * is none (NULL, -1, UNKNOWN), and the text says what was asked, of whom, and what came. Starting
 * never fails. */

/* True if TiCDC has responded that it has no coordinator. Etcd's error for that has no code. */
static inline bool td_ticdc_is_no_leader(const struct td_error *err)
{
	return err->code == TD_ERR_HTTP && (strstr(err->text, "election: no leader") ||
					    strstr(err->text, "CDC:ErrOwnerNotFound"));
}

/* One value, in the words of the core. It is borrowed. */
typedef void (*td_ticdc_answer_fn)(const struct td_response *answer, const struct td_error *err,
				   void *userdata);

struct td_ticdc_call *td_ticdc_get_status(struct td_ticdc_client *client,
					  const struct td_ticdc_endpoint *peer,
					  td_ticdc_answer_fn done, void *userdata);

struct td_capture {
	char id[TD_ID_MAX], address[TD_ADDRESS_MAX];
	bool is_coordinator;
};

const struct td_capture *td_capture_find(const struct td_capture *captures, size_t count,
					 const char *id); /* NULL: it is not there */

/* Sorted by id. Never empty: whoever answers is itself a capture. */
typedef void (*td_ticdc_captures_fn)(const struct td_capture *captures, size_t count,
				     const struct td_error *err, void *userdata);
struct td_ticdc_call *td_ticdc_get_captures(struct td_ticdc_client *client,
					    const struct td_ticdc_endpoint *peer,
					    td_ticdc_captures_fn done, void *userdata);

/* What a process really holds, by its metrics. id: that it was known by before; there is a value
 * only if it says the same after them. There is no total deadline for the metrics, only one for
 * silence. */
typedef void (*td_ticdc_load_fn)(const struct td_capture_load *load, const struct td_error *err,
				 void *userdata);
struct td_ticdc_call *td_ticdc_get_load(struct td_ticdc_client *client,
					const struct td_ticdc_endpoint *peer, const char *id,
					td_ticdc_load_fn done, void *userdata);

/* Do other captures read through the event broker of this one? By its own settings. */
struct td_ticdc_call *td_ticdc_get_data_sharing(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *peer,
						td_ticdc_answer_fn done, void *userdata);

/* Asks TiCDC's coordinator, through peer, to drain a capture; to be repeated. left: what remains,
 * exactly as it says it. unknown_capture: with an error, that TiCDC knows none of that id
 * (CDC:ErrCaptureNotExist). */
struct td_ticdc_call *td_ticdc_put_drain(struct td_ticdc_client *client,
					 const struct td_ticdc_endpoint *peer, const char *capture,
					 td_ticdc_answer_fn done, void *userdata);

/* Asks TiCDC's coordinator, whoever it is, to give up its office; and a move of one table. "ok"
 * means accepted, never done. */
struct td_ticdc_call *td_ticdc_post_resign(struct td_ticdc_client *client,
					   const struct td_ticdc_endpoint *peer,
					   td_ticdc_answer_fn done, void *userdata);

struct td_ticdc_call *td_ticdc_post_move_table(struct td_ticdc_client *client,
					       enum td_family family,
					       const struct td_ticdc_endpoint *peer,
					       const char *changefeed, struct td_table table,
					       const char *to_capture, td_ticdc_answer_fn done,
					       void *userdata);

/* Managed family: the maintainer of a changefeed goes to another capture, with its trigger. */
struct td_ticdc_call *td_ticdc_post_move_maintainer(struct td_ticdc_client *client,
						    const struct td_ticdc_endpoint *peer,
						    const char *changefeed, const char *to_capture,
						    td_ticdc_answer_fn done, void *userdata);

/* The tables of one changefeed on one capture, in both modes, without triggers (table 0).
 * no_maintainer: with an error, that the changefeed has nobody who could list or move them, so
 * nobody can. */
typedef void (*td_ticdc_tables_fn)(const struct td_table *tables, size_t count, bool no_maintainer,
				   const struct td_error *err, void *userdata);
struct td_ticdc_call *td_ticdc_get_tables(struct td_ticdc_client *client, enum td_family family,
					  const struct td_ticdc_endpoint *peer,
					  const char *changefeed, const char *capture,
					  td_ticdc_tables_fn done, void *userdata);

/* All changefeeds that should have a maintainer, sorted by name. Live for the time of the call. */
struct td_changefeed {
	const char *name;	    /* "keyspace/name" */
	int64_t checkpoint_wall_ms; /* all before is replicated; by TiDB's clock, and it never goes
				       back */
};
typedef void (*td_ticdc_running_fn)(const struct td_changefeed *changefeeds, size_t count,
				    const struct td_error *err, void *userdata);
struct td_ticdc_call *td_ticdc_list_normal_changefeeds(struct td_ticdc_client *client,
						       const struct td_ticdc_endpoint *peer,
						       td_ticdc_running_fn done, void *userdata);

/* The same, with the changefeeds that wait for a retry or have failed: all that the user has not
 * stopped, and that have not finished. */
struct td_ticdc_call *td_ticdc_list_changefeeds(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *peer,
						td_ticdc_running_fn done, void *userdata);

/* By behaviour, never by version: a status without liveness at /status: classic; a move_maintainer
 * route: managed; a drain of a capture that cannot exist: accepted is undrainable,
 * CDC:ErrCaptureNotExist is native. Any unclear answer is an error, never a guess. */
struct td_ticdc_call *td_ticdc_detect_family(struct td_ticdc_client *client,
					     const struct td_ticdc_endpoint *peer,
					     td_ticdc_answer_fn done, void *userdata);

#endif
