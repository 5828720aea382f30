/* A request to TiCDC on its way. ticdc_client.c carries it, also for changefeed_client.c. */
#ifndef TD_WORLD_TICDC_CALL_H
#define TD_WORLD_TICDC_CALL_H

#include "world.h"

#include "ticdc/changefeed.h"

#define TIMEOUT_MS (5 * SECOND)

/* How far a request has to get. */
enum reach { REACH_PROCESS, REACH_COORDINATOR, REACH_COORDINATOR_WITH_PASSWORD };

struct endpoint {
	enum reach reach;
	void (*serve)(struct td_ticdc_call *call, int capture); /* capture: of the process that was dialled */
	void (*deliver)(struct td_ticdc_call *call);
};

/* The part of a list of tables that is about the other captures. A table that moves can be listed on two. */
struct other_captures {
	char maintainer[TD_ADDRESS_MAX];
	struct td_table_share shares[2 * TABLES];
	size_t share_count;
	struct td_table tables[2 * TABLES];
};

struct td_ticdc_call {
	struct daemon *daemon;
	const struct endpoint *endpoint;
	char address[TD_ADDRESS_MAX];
	struct td_timer *timer; /* delivers the response or the timeout; NULL once the caller has let go */
	int64_t deadline_ms;
	int64_t wait_ms; /* TiCDC holds the response back for this long */
	bool has_arrived;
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
		struct td_table tables[TABLES];
		const char *changefeeds[TD_WORK_COUNT][FEEDS];
		struct td_changefeed running[FEEDS];
		struct td_changefeed_info info;
	} items;
	struct other_captures others;
	struct td_capture_load load;
	struct td_dispatcher_counts dispatchers[FEEDS];
	const char *ddl_changefeeds[FEEDS];
	const char *manager_changefeeds[FEEDS];
	struct td_operator_counts moves[FEEDS];
	struct td_changefeed_time resolved_times[FEEDS], interventions[FEEDS];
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

#endif
