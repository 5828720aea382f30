/* A set of keyspaces (tenants) beside "default". This module does no I/O.
 *
 * In TiCDC's next-generation kernel, each changefeed belongs to a tenant's keyspace. A list covers
 * one keyspace, and no route names them all. So the client collects them from the metrics. */
#ifndef TD_TICDC_KEYSPACES_H
#define TD_TICDC_KEYSPACES_H

#include "core/types.h"

#define TD_DEFAULT_KEYSPACE "default"
/* Each keyspace costs a request in each list. */
#define TD_KEYSPACES_MAX 32
#define TD_KEYSPACE_MAX 65

struct td_keyspace {
	char name[TD_KEYSPACE_MAX];
	/* True if its last list had no changefeed. A full set gives its place to another. */
	bool is_empty;
};

/* The struct starts zeroed. */
struct td_keyspaces {
	struct td_keyspace at[TD_KEYSPACES_MAX];
	size_t count;
	/* How many keyspaces have ever entered the set. */
	unsigned additions;
	/* True if a keyspace has been left out. */
	bool is_partial;
	/* In the set that a list has covered: true if "default" had no changefeed in any state. */
	bool is_default_empty;
	/* Likewise: true if all changefeeds are paused or finished. An empty list does not show
	 * that, because they may run in a keyspace that no metrics have named yet. */
	bool are_all_paused;
};

/* Adds a keyspace, or that of a changefeed ("keyspace/name"). It is left out if the set is full, or
 * if no keyspace can have such a name. */
void td_keyspaces_add(struct td_keyspaces *keyspaces, const char *name);

/* Adds the keyspaces that have work in a process. Classic TiCDC's namespaces do not count. */
void td_keyspaces_add_load(struct td_keyspaces *keyspaces, const struct td_capture_load *load);

/* Records whether a keyspace's list was empty. */
void td_keyspaces_note_list(struct td_keyspaces *keyspaces, const char *name, bool is_empty);

/* True if the keyspace, or that of a changefeed, is "default" or in the set, which may be NULL. */
bool td_keyspaces_cover(const struct td_keyspaces *keyspaces, const char *name);

/* Returns a keyspace of the set that is not known to be empty, or NULL. */
const char *td_keyspaces_find_used(const struct td_keyspaces *keyspaces);

#endif
