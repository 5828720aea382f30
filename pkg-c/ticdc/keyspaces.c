/* Implements keyspaces.h. */
#include "ticdc/keyspaces.h"

#include <string.h>

static bool is_keyspace_of(const char *keyspace, const char *name)
{
	size_t len = strcspn(name, "/");

	return strlen(keyspace) == len && memcmp(keyspace, name, len) == 0;
}

/* A name enters requests, records and printed commands, so it must follow TiDB's rule. */
static bool is_valid(const char *name)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
	size_t len = strcspn(name, "/");

	return len > 0 && len < TD_KEYSPACE_MAX && strspn(name, allowed) == len;
}

/* Returns NULL if the set is full of keyspaces with changefeeds. */
static struct td_keyspace *take_place(struct td_keyspaces *keyspaces)
{
	if (keyspaces->count < TD_KEYSPACES_MAX)
		return &keyspaces->at[keyspaces->count++];
	for (size_t i = 0; i < keyspaces->count; i++)
		if (keyspaces->at[i].is_empty)
			return &keyspaces->at[i];
	return NULL;
}

void td_keyspaces_add(struct td_keyspaces *keyspaces, const char *name)
{
	struct td_keyspace *place;

	if (td_keyspaces_cover(keyspaces, name))
		return;
	place = is_valid(name) ? take_place(keyspaces) : NULL;
	if (!place) {
		keyspaces->is_partial = true;
		return;
	}
	*place = (struct td_keyspace){0};
	memcpy(place->name, name, strcspn(name, "/"));
	keyspaces->additions++;
}

static bool has_room(const struct td_keyspaces *keyspaces)
{
	for (size_t i = 0; i < keyspaces->count; i++)
		if (keyspaces->at[i].is_empty)
			return true;
	return keyspaces->count < TD_KEYSPACES_MAX;
}

void td_keyspaces_add_load(struct td_keyspaces *keyspaces, const struct td_capture_load *load)
{
	if (load->is_classic)
		return;
	/* A keyspace that was left out enters now, if it still has work. A new process names no
	 * keyspace at all, so the metrics alone do not show that a full set is complete. */
	if (has_room(keyspaces))
		keyspaces->is_partial = false;
	for (int work = 0; work < TD_WORK_COUNT; work++)
		for (size_t i = 0; i < load->changefeed_counts[work]; i++)
			td_keyspaces_add(keyspaces, load->changefeeds[work][i]);
	for (size_t i = 0; i < load->manager_count; i++)
		td_keyspaces_add(keyspaces, load->manager_changefeeds[i]);
}

void td_keyspaces_note_list(struct td_keyspaces *keyspaces, const char *name, bool is_empty)
{
	for (size_t i = 0; i < keyspaces->count; i++)
		if (is_keyspace_of(keyspaces->at[i].name, name))
			keyspaces->at[i].is_empty = is_empty;
}

bool td_keyspaces_cover(const struct td_keyspaces *keyspaces, const char *name)
{
	for (size_t i = 0; keyspaces && i < keyspaces->count; i++)
		if (is_keyspace_of(keyspaces->at[i].name, name))
			return true;
	return is_keyspace_of(TD_DEFAULT_KEYSPACE, name);
}

const char *td_keyspaces_find_used(const struct td_keyspaces *keyspaces)
{
	for (size_t i = 0; i < keyspaces->count; i++)
		if (!keyspaces->at[i].is_empty)
			return keyspaces->at[i].name;
	return NULL;
}
