/* Implements lookups.h. */
#include "view/lookups.h"

#include "base/text.h"

#include <stdlib.h>
#include <string.h>

static int compare_with_entry(const void *name, const void *entry)
{
	return strcmp(name, ((const struct td_changefeed *)entry)->name);
}

const struct td_changefeed *td_changefeed_find(const struct td_changefeed *changefeeds,
					       size_t count, const char *changefeed)
{
	if (!count)
		return NULL;
	return bsearch(changefeed, changefeeds, count, sizeof(*changefeeds), compare_with_entry);
}

static int compare_with_name(const void *name, const void *item)
{
	return strcmp(name, *(const char *const *)item);
}

const struct td_dispatcher_counts *td_load_find_tables(const struct td_capture_load *load,
						       const char *changefeed)
{
	const char *const *names = load->changefeeds[TD_WORK_DISPATCHERS];
	size_t count = load->changefeed_counts[TD_WORK_DISPATCHERS];
	const char *const *found =
		count ? bsearch(changefeed, names, count, sizeof(*names), compare_with_name) : NULL;

	return found ? &load->dispatchers[found - names] : NULL;
}

static int compare_with_counts(const void *name, const void *counts)
{
	return strcmp(name, ((const struct td_operator_counts *)counts)->changefeed);
}

const struct td_operator_counts *td_load_operators_of(const struct td_capture_load *load,
						      const char *changefeed)
{
	static const struct td_operator_counts none;
	const char *slash = strchr(changefeed, '/');
	const struct td_operator_counts *found = NULL;

	if (slash && load->operator_count)
		found = bsearch(slash + 1, load->operators, load->operator_count, sizeof(none),
				compare_with_counts);
	return found ? found : &none;
}

bool td_load_executes_ddl(const struct td_capture_load *load, const char *changefeed)
{
	return td_strv_contains(load->ddl_changefeeds, load->ddl_count, changefeed);
}
