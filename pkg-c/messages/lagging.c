/* Wherever a list is merged, the oldest checkpoint stays, because TiCDC's checkpoint can
 * jump past rows that it has not written. */
#include "messages/lagging.h"

#include "base/buf.h"
#include "base/hash.h"
#include "base/memory.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* The room that the checkpoints leave at the end of the Warning. */
#define ADVICE_MAX 250

void td_lagging_list_done(struct td_lagging_list *list)
{
	for (size_t i = 0; i < list->count; i++)
		free(list->at[i].name);
	free(list->at);
	*list = (struct td_lagging_list){0};
}

struct td_lagging_changefeed *td_lagging_list_add(struct td_lagging_list *list, const char *name,
						  uint64_t checkpoint_tso, bool is_at_risk)
{
	list->at = td_realloc(list->at, (list->count + 1) * sizeof(*list->at));
	list->at[list->count++] = (struct td_lagging_changefeed){.name = td_strdup(name),
								 .checkpoint_tso = checkpoint_tso,
								 .is_at_risk = is_at_risk};
	return &list->at[list->count - 1];
}

static int compare_age(const void *left, const void *right)
{
	const struct td_lagging_changefeed *a = left;
	const struct td_lagging_changefeed *b = right;

	if (a->checkpoint_tso != b->checkpoint_tso)
		return a->checkpoint_tso < b->checkpoint_tso ? -1 : 1;
	return strcmp(a->name, b->name);
}

enum verdict_rank { RANK_AT_RISK, RANK_UNDECIDED, RANK_NOT_AT_RISK };

static enum verdict_rank rank_of(const struct td_lagging_changefeed *changefeed)
{
	if (changefeed->is_undecided)
		return RANK_UNDECIDED;
	return changefeed->is_at_risk ? RANK_AT_RISK : RANK_NOT_AT_RISK;
}

static int compare_urgency(const void *left, const void *right)
{
	int order = (int)rank_of(left) - (int)rank_of(right);

	return order ? order : compare_age(left, right);
}

/* Later sidecars rely on an open jump, so only a writer that has seen its end replaces it. */
static bool replaces_reason(const struct td_lagging_changefeed *newer, enum td_risk before)
{
	if (before == TD_RISK_JUMP)
		return newer->risk == TD_RISK_EARLIER_JUMP;
	return before == TD_RISK_NONE || (newer->risk != TD_RISK_NONE && !newer->is_undecided);
}

/* The names of a list's entries, sorted, with their positions. The list may grow meanwhile. */
struct name_index {
	struct indexed_name {
		const char *name;
		size_t position;
	} *at;
	size_t count;
};

static int compare_names(const void *left, const void *right)
{
	return strcmp(((const struct indexed_name *)left)->name,
		      ((const struct indexed_name *)right)->name);
}

/* The caller frees the member `at`. */
static struct name_index index_names(const struct td_lagging_list *list)
{
	const struct name_index index = {.at = td_alloc(list->count * sizeof(*index.at)),
					 .count = list->count};

	for (size_t i = 0; i < list->count; i++)
		index.at[i] = (struct indexed_name){.name = list->at[i].name, .position = i};
	if (index.count)
		qsort(index.at, index.count, sizeof(*index.at), compare_names);
	return index;
}

/* Returns NULL if the list's index lacks the name. */
static struct td_lagging_changefeed *find(const struct td_lagging_list *list,
					  const struct name_index *index, const char *name)
{
	const struct indexed_name key = {.name = name};
	const struct indexed_name *found;

	if (!index->count)
		return NULL;
	found = bsearch(&key, index->at, index->count, sizeof(key), compare_names);
	return found ? &list->at[found->position] : NULL;
}

/* Appends a copy of the changefeed, unless the list's index has its name. That entry then takes the
 * changefeed's verdict, and the older of both checkpoints. */
static void put(struct td_lagging_list *list, const struct name_index *known,
		const struct td_lagging_changefeed *changefeed)
{
	struct td_lagging_changefeed *entry = find(list, known, changefeed->name);

	if (!entry)
		entry = td_lagging_list_add(list, changefeed->name, changefeed->checkpoint_tso,
					    false);
	if (changefeed->checkpoint_tso < entry->checkpoint_tso)
		entry->checkpoint_tso = changefeed->checkpoint_tso;
	if (replaces_reason(changefeed, entry->risk))
		entry->risk = changefeed->risk;
	entry->is_at_risk = changefeed->is_at_risk;
	entry->is_undecided = changefeed->is_undecided;
}

static void put_all(struct td_lagging_list *list, const struct td_lagging_list *added)
{
	const struct name_index known = index_names(list);

	for (size_t i = 0; i < added->count; i++)
		put(list, &known, &added->at[i]);
	free(known.at);
}

static size_t larger(size_t a, size_t b)
{
	return a > b ? a : b;
}

void td_lagging_list_sort_and_cut(struct td_lagging_list *list)
{
	size_t count = list->count;

	if (count)
		qsort(list->at, count, sizeof(*list->at), compare_urgency);
	while (list->count > TD_LAGGING_MAX)
		free(list->at[--list->count].name);
	/* The omitted changefeeds have no names, and may be the same, so they are not added up. */
	list->omitted = larger(list->omitted, count - list->count);
}

void td_lagging_list_add_risk(struct td_lagging_list *list, const char *name,
			      uint64_t checkpoint_tso, enum td_risk risk)
{
	struct td_lagging_list single = {0};

	td_lagging_list_add(&single, name, checkpoint_tso, true)->risk = risk;
	put_all(list, &single);
	td_lagging_list_sort_and_cut(list);
	td_lagging_list_done(&single);
}

void td_lagging_list_merge(const struct td_lagging_list *a, const struct td_lagging_list *b,
			   struct td_lagging_list *ret)
{
	put_all(ret, a);
	put_all(ret, b);
	ret->omitted = larger(a->omitted, b->omitted);
	td_lagging_list_sort_and_cut(ret);
}

uint64_t td_lagging_list_hash(const struct td_lagging_list *list)
{
	uint64_t hash = list->count;

	for (size_t i = 0; i < list->count && i < TD_LAGGING_MAX; i++) {
		hash = td_hash_add_text(hash, list->at[i].name);
		hash = td_hash_add(hash, list->at[i].checkpoint_tso);
		hash = td_hash_add(hash, rank_of(&list->at[i]));
		if (!list->at[i].is_undecided)
			hash = td_hash_add(hash, list->at[i].risk);
	}
	return hash;
}

void td_lagging_list_select_risks(const struct td_lagging_list *list,
				  const struct td_lagging_list *stored, struct td_lagging_list *ret)
{
	const struct name_index known = index_names(ret);
	const struct name_index stored_names = index_names(stored);

	for (size_t i = 0; i < list->count; i++) {
		struct td_lagging_changefeed risk = list->at[i];
		const struct td_lagging_changefeed *former = find(stored, &stored_names, risk.name);

		if (!risk.is_at_risk)
			continue;
		if (former && former->checkpoint_tso < risk.checkpoint_tso)
			risk.checkpoint_tso = former->checkpoint_tso;
		risk.is_undecided = false;
		risk.risk = TD_RISK_NONE;
		put(ret, &known, &risk);
	}
	free(known.at);
	free(stored_names.at);
	td_lagging_list_sort_and_cut(ret);
}

/* Returns false if the checkpoint does not fit. */
static bool append_checkpoint(struct td_buf *text, const char *separator,
			      const struct td_lagging_changefeed *changefeed)
{
	return td_buf_append_format(text, "%s%.*s at %" PRIu64, separator, TD_NAME_MAX - 1,
				    changefeed->name, changefeed->checkpoint_tso);
}

void td_lagging_list_describe_risks(const struct td_lagging_list *risks, const char *pod,
				    char into[TD_MESSAGE_MAX])
{
	struct td_buf text;
	size_t named = 0;
	char more[64] = "";

	td_buf_init(&text, TD_MESSAGE_MAX - ADVICE_MAX);
	(void)td_buf_append_format(&text,
				   "TiCDC may lose rows in the restart of %s. Checkpoints:", pod);
	while (named < risks->count &&
	       append_checkpoint(&text, named ? ", " : " ", &risks->at[named]))
		named++;
	if (named < risks->count + risks->omitted)
		td_snprintf_utf8(more, sizeof(more), ", and %zu more that are no older",
				 risks->count + risks->omitted - named);
	td_snprintf_utf8(
		into, TD_MESSAGE_MAX,
		"%s%s. Before you stop another pod or repair a sink, and before TiDB's garbage "
		"collection passes a checkpoint, see docs/operations.md#find-and-repair-lost-rows",
		td_buf_str(&text), more);
	td_buf_done(&text);
}
