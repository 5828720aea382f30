/* Reads from the metrics of all captures which changefeeds they still run. TiCDC shows the state
 * "stopped" when a pause begins, so only a census shows that it has finished. */
#ifndef TD_AUTOPAUSE_CENSUS_H
#define TD_AUTOPAUSE_CENSUS_H

#include "autopause/relay.h"
#include "pause/steps.h"

struct td_census_capture {
	char id[TD_ID_MAX];
	/* The capture's pod, or its address if no pod is known to have it. */
	char pod[TD_ADDRESS_MAX];
	/* The sorted names of the changefeeds with a maintainer, and with a dispatcher manager. In
	 * the classic architecture, tables take the place of the manager, or the processor if the
	 * metric of tables is missing. */
	struct td_strv maintainers;
	struct td_strv managers;
	/* The wall time of the capture's own checkpoint, by the changefeed's name. */
	json_t *checkpoints;
};

/* To initialize the struct, set the first three members, and zero the rest. */
struct td_census {
	const struct td_context *context;
	/* Runs from the event loop when a census has ended. */
	void (*done)(void *userdata);
	void *userdata;
	struct td_relay relay;
	/* The census that is under way, or NULL. */
	struct td_captures_probe *probe;

	/* When the last census ended. The members below are its result. */
	int64_t ended_ms;
	/* The result of listing the captures. */
	struct td_error err;
	/* The captures that have responded. */
	struct td_census_capture *captures;
	size_t count;
	/* The pod of a capture that has not responded, or "". */
	char silent_pod[TD_ADDRESS_MAX];
	/* The number of this cluster's pods whose capture takes work. */
	unsigned joined_pods;
	bool is_classic;
	/* In the classic architecture: the ID of the slowest table, by the changefeed's name. */
	json_t *slowest_tables;
};

void td_census_start(struct td_census *census);

/* Cancels the census, and frees its result. It can be started again. */
void td_census_done(struct td_census *census);

/* Adds what the last census says of a changefeed to the view. The strings are borrowed. */
void td_census_describe(const struct td_census *census, const char *changefeed,
			struct td_pause_view *view);

#endif
