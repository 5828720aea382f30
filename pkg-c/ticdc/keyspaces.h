/* A set of keyspaces (tenants) beside "default". This module does no I/O.
 *
 * In TiCDC's next-generation kernel, each changefeed belongs to a tenant's keyspace. A list covers
 * one keyspace, and no route names them all. So the client collects them from the metrics. */
#ifndef TD_TICDC_KEYSPACES_H
#define TD_TICDC_KEYSPACES_H

#include "core/types.h"

#define TD_DEFAULT_KEYSPACE "default"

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
