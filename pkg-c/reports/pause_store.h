/* Loads the record of pauses from a report, and saves it. A save succeeds only if no other daemon
 * has changed the record meanwhile, so the API server decides between two daemons. */
#ifndef TD_REPORTS_PAUSE_STORE_H
#define TD_REPORTS_PAUSE_STORE_H

#include "api/context.h"
#include "messages/lagging.h"
#include "pause/record.h"

typedef void (*td_pause_store_fn)(const struct td_error *err, void *userdata);

/* To initialize the struct, set the first two members, and zero the rest. */
struct td_pause_store {
	const struct td_context *context;
	void *userdata;
	/* The caller edits the record between a load and a save. */
	struct td_pause_record record;
	/* A save also marks these changefeeds in status.laggingChangefeeds. */
	struct td_lagging_list risks;
	char report[TD_NAME_MAX];

	/* The report as it was last read, and the patch of the last load or save. */
	json_t *object;
	json_t *patch;
	struct td_kube_call *call;
	td_pause_store_fn done;
	unsigned retries;
	/* True if a patch of this save has failed in a way that leaves its effect open. */
	bool may_be_saved;
};

/* Cancels the request in flight, and frees the record. */
void td_pause_store_done(struct td_pause_store *store);

/* `done` runs from the event loop. After an error, only a load may follow. */
void td_pause_store_load(struct td_pause_store *store, const char *report, td_pause_store_fn done);
void td_pause_store_save(struct td_pause_store *store, td_pause_store_fn done);

/* True if a save has failed because of another writer, so that the record is outdated. */
bool td_pause_store_has_lost_race(const struct td_error *err);

/* True if a save would change the report. */
bool td_pause_store_has_changes(const struct td_pause_store *store);

/* True if the informer's cache has caught up with the last load or save. */
bool td_pause_store_is_cached(const struct td_pause_store *store);

#endif
