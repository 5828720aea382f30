/* An invocation is a command's run, with its clients, its time limit, and its reads.
 *
 * A command has nothing else to do while it waits, so these functions run the event loop until
 * they have their result. A read from TiCDC is retried through each pod in turn. If that does not
 * help, or if the time is up, the process ends with an error. */
#ifndef TD_INCIDENT_INVOCATION_H
#define TD_INCIDENT_INVOCATION_H

#include "health/inventory.h"

/* The interval between two rounds of reads. */
#define TD_ROUND_MS 1000
/* Metrics are costly for TiCDC, so a command that waits reads them less often. */
#define TD_INVENTORY_INTERVAL_MS 2000

/* The result of an asynchronous call. To initialize it, set `run`, and zero the rest. */
struct td_reply {
	struct td_invocation *run;
	bool has_arrived;
	struct td_error err;
};

struct td_invocation {
	struct td_context context;
	/* The result of the last td_invocation_take_inventory(). */
	struct td_inventory inventory;
	/* The beginning of the time limit. */
	int64_t began_ms;

	/* Only invocation.c uses the members from here on. */
	struct td_timer *timer;
	struct td_kube_config kube_config;
	char namespace_[TD_NAMESPACE_MAX];
	struct td_pod_endpoint local_endpoint;
	bool has_inventory;
	/* The readers of the view, and the reply to the demand that is under way. */
	struct td_reader list, changefeed;
	struct td_reply reply;
	/* Why the pods or the reports could not be listed. */
	struct td_error cache_error;
};

/* Is the callback of a call whose userdata is a struct td_reply. */
void td_reply_deliver(const struct td_error *err, void *userdata);

/* Waits for the reply. Returns true if the call has succeeded. */
bool td_reply_await(struct td_reply *reply);

/* Connects, and tries to fill the caches. The configuration is borrowed. */
void td_invocation_init(struct td_invocation *run, const struct td_config *config);

/* Returns why the caches of pods and reports are not filled, or NULL. */
const char *td_invocation_cache_error(const struct td_invocation *run);

int64_t td_invocation_now_ms(const struct td_invocation *run);
int64_t td_invocation_wall_ms(const struct td_invocation *run);

/* True if the command has to begin nothing new, and to report what is unfinished. */
bool td_invocation_is_late(const struct td_invocation *run);

/* Waits for span_ms, or until a callback has set *flag and stopped the loop. flag may be NULL. */
void td_invocation_wait(struct td_invocation *run, const bool *flag, int64_t span_ms);

/* Like td_ask(), but the time that the user takes does not count. */
bool td_invocation_ask(struct td_invocation *run, const char *question);

/* Returns the TiCDC that forwards the next request. */
const struct td_ticdc_endpoint *td_invocation_relay(struct td_invocation *run);

/* The reading has an error only if TiCDC does not accept the name. It lasts until the next call. */
const struct td_reading *td_invocation_read_changefeed(struct td_invocation *run,
						       const char *changefeed);

/* Lists the changefeeds in any state. The reading lasts until the next list. */
const struct td_reading *td_invocation_list_changefeeds(struct td_invocation *run);

/* Returns the last list, or a new one if an inventory has named further keyspaces since. Complains
 * of a changefeed in that inventory whose keyspace cannot be listed. */
const struct td_reading *td_invocation_complete_list(struct td_invocation *run);

/* True if the listed changefeed runs, and lags by so much that a restart could lose its rows. */
bool td_changefeed_lags(const struct td_reading *list, const struct td_changefeed *changefeed);

/* Reads the metrics of all captures. The inventory contains any error. */
void td_invocation_take_inventory(struct td_invocation *run);

/* Tries for at most TD_PAUSE_HAZARDS_MS to have a fresh inventory for td_inventory_find_hazards().
 */
void td_invocation_look_for_hazards(struct td_invocation *run);

/* Sends a request to the API server. Returns a new reference, or NULL with *err set. */
json_t *td_invocation_call_kube(struct td_invocation *run, const struct td_kube_request *request,
				struct td_error *err);

/* Ends the process with the cause and the cure of a failed request to TiCDC. */
[[noreturn]] void td_fail_with_advice(const struct td_error *err);

#endif
