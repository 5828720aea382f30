/* A request to TiCDC on its way. ticdc_client.c carries it, also for changefeed_client.c. */
#ifndef TD_WORLD_TICDC_CALL_H
#define TD_WORLD_TICDC_CALL_H

#include "connections.h"

#include "ticdc/changefeed.h"

#define TIMEOUT_MS (5 * SECOND)
#define ARRAYS_MAX (TD_WORK_COUNT + 7) /* a read of the metrics has the most */

/* How far a request has to get. */
enum reach { REACH_PROCESS, REACH_COORDINATOR, REACH_COORDINATOR_WITH_PASSWORD };

/* The capture to which the client may send a request itself, with TLS. SERVER_ENDPOINT is the caller's choice. */
enum server { SERVER_ENDPOINT, SERVER_COORDINATOR, SERVER_MAINTAINER };

struct endpoint {
	enum reach reach;
	enum server server;
	void (*serve)(struct td_ticdc_call *call, int capture); /* capture: of the process that was dialled */
	void (*deliver)(struct td_ticdc_call *call);
};

/* The part of a list of tables that is about the other captures. A table that moves can be listed on two. */
struct other_captures {
	char maintainer[TD_ADDRESS_MAX];
	struct td_table_share *shares;
	size_t share_count;
	struct td_table *tables;
};

/* Where the caller has sent a call, and how its present request travels. */
struct route {
	char endpoint_address[TD_ADDRESS_MAX];
	uint64_t endpoint_key;
	enum td_ticdc_connection kind;
	bool reads_details; /* the request is the first of a list of tables */
	bool is_straight;   /* it forbids TiCDC to forward it, and keeps its connection */
};

struct td_ticdc_call {
	struct daemon *daemon;
	const struct endpoint *endpoint;
	char address[TD_ADDRESS_MAX];
	struct td_timer *timer; /* delivers the response or the timeout; NULL once the caller has let go */
	int64_t deadline_ms;
	int64_t wait_ms; /* TiCDC holds the response back for this long */
	bool has_arrived;
	struct route route;
	struct connection connection;
	union {
		td_ticdc_response_fn answer;
		td_ticdc_captures_fn captures;
		td_ticdc_load_fn load;
		td_ticdc_tables_fn tables;
		td_ticdc_changefeeds_fn running;
		td_ticdc_check_fn check;
		td_ticdc_changefeed_fn info;
		td_ticdc_done_fn result;
	} done;
	void *userdata;

	int capture, feed; /* arguments; NOBODY if TiCDC has never known the name */
	int64_t table;
	uint64_t from_tso; /* of a replay, or 0 */
	int64_t read_ms;   /* of a drain request: when its sender had last read the capture's metrics */

	struct td_error err;
	struct td_response answer;
	bool holds; /* the result of a check */
	size_t count;
	union {
		struct td_capture *captures;
		struct td_table *tables;
		const char **changefeeds[TD_WORK_COUNT];
		struct td_changefeed *running;
		struct td_changefeed_info info;
	} items;
	struct other_captures others;
	struct td_capture_load load;
	struct td_dispatcher_counts *dispatchers;
	const char **ddl_changefeeds;
	const char **manager_changefeeds;
	struct td_operator_counts *moves;
	struct td_changefeed_time *resolved_times, *maintainer_times, *interventions;

	void *arrays[ARRAYS_MAX]; /* of the members above, which the call owns */
	int array_count;
};

struct td_ticdc_call *send_request(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer,
				   const struct endpoint *endpoint, int64_t timeout_ms, void *userdata);
__attribute__((format(printf, 3, 4))) void record_request(const struct td_ticdc_client *client,
							  const struct td_ticdc_endpoint *peer, const char *format, ...);
void refuse(struct td_ticdc_call *call, int http_status, const char *text);
bool refuse_read_of_changefeeds(struct td_ticdc_call *call); /* true if it has refused the request */
bool refuse_while_starting(struct td_ticdc_call *call);	     /* true if it has refused the request */
void learn_keyspaces(const struct td_ticdc_call *call);	     /* from a read of the metrics */
void keep_listed_keyspaces(struct td_ticdc_call *call);	     /* drops the rest from a list of changefeeds */
int parse_changefeed(const char *name);
int64_t to_wall_ms(int64_t at_ms);
uint64_t to_tso(int64_t at_ms);
struct pod *find_host(const struct td_ticdc_call *call); /* NULL if packets to the address vanish */

/* ---- routes.c ---- */

void route_init(struct td_ticdc_call *call, const struct td_ticdc_endpoint *peer);
/* Sets the address of the call's next request, and opens its connection. Returns the time that the daemon's processor and
 * TiCDC add to its way, or NEVER if its handshake times out. */
int64_t route_connect(struct td_ticdc_call *call, int requests);
/* If the request has gone straight to a former coordinator, closes that shortcut and returns true. */
bool route_misses_coordinator(struct td_ticdc_call *call, const struct pod *host);
/* Lets the capture pass the request on. False if that has refused the request, or a capture has accepted no connection. */
bool route_pass_on(struct td_ticdc_call *call, int capture);
void route_note_process(const struct td_ticdc_call *call, const char *capture);
void route_note_captures(const struct td_ticdc_call *call);

#endif
