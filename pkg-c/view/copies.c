/* Implements copies.h. */
#include "view/copies.h"

#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

void td_copies_done(struct td_copies *copies)
{
	for (size_t i = 0; i < copies->count; i++)
		free(copies->blocks[i]);
	free(copies->blocks);
}

void *td_copy(struct td_copies *copies, const void *value, size_t size)
{
	void *block = td_alloc(size);

	/* The array doubles whenever the count reaches a power of two. */
	if (!(copies->count & (copies->count - 1)))
		copies->blocks =
			td_realloc(copies->blocks, 2 * (copies->count + 1) * sizeof(block));
	copies->blocks[copies->count++] = block;
	return size ? memcpy(block, value, size) : block;
}

static const char *copy_name(struct td_copies *copies, const char *name)
{
	return td_copy(copies, name, strlen(name) + 1);
}

static const char *const *copy_names(struct td_copies *copies, const char *const *names,
				     size_t count)
{
	const char **copy = td_copy(copies, names, count * sizeof(*names));

	for (size_t i = 0; i < count; i++)
		copy[i] = copy_name(copies, names[i]);
	return copy;
}

const struct td_changefeed *
td_copy_changefeeds(struct td_copies *copies, const struct td_changefeed *changefeeds, size_t count)
{
	struct td_changefeed *copy = td_copy(copies, changefeeds, count * sizeof(*changefeeds));

	for (size_t i = 0; i < count; i++)
		copy[i].name = copy_name(copies, changefeeds[i].name);
	return copy;
}

#define COPY_ARRAY(copies, array, count) td_copy(copies, array, (count) * sizeof(*(array)))

const struct td_capture_load *td_copy_load(struct td_copies *copies,
					   const struct td_capture_load *load)
{
	struct td_capture_load *copy = td_copy(copies, load, sizeof(*load));
	const size_t *counts = load->changefeed_counts;

	for (int work = 0; work < TD_WORK_COUNT; work++)
		copy->changefeeds[work] = copy_names(copies, load->changefeeds[work], counts[work]);
	copy->ddl_changefeeds = copy_names(copies, load->ddl_changefeeds, load->ddl_count);
	copy->manager_changefeeds =
		copy_names(copies, load->manager_changefeeds, load->manager_count);
	copy->dispatchers = COPY_ARRAY(copies, load->dispatchers, counts[TD_WORK_DISPATCHERS]);
	copy->operators = COPY_ARRAY(copies, load->operators, load->operator_count);
	copy->slowest_tables = COPY_ARRAY(copies, load->slowest_tables, load->slowest_table_count);
	copy->resolved_times = COPY_ARRAY(copies, load->resolved_times, load->resolved_count);
	copy->maintainer_times =
		COPY_ARRAY(copies, load->maintainer_times, load->maintainer_time_count);
	copy->interventions = COPY_ARRAY(copies, load->interventions, load->intervention_count);
	return copy;
}
