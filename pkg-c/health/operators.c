/* Implements operators.h. */
#include "health/operators.h"

#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

static int compare_with_counts(const void *name, const void *counts)
{
	return strcmp(name, ((const struct td_operator_counts *)counts)->changefeed);
}

static int compare_counts(const void *a, const void *b)
{
	return compare_with_counts(((const struct td_operator_counts *)a)->changefeed, b);
}

static void add_counts(struct td_operator_counts *sum, const struct td_operator_counts *counts)
{
	sum->unfinished += counts->unfinished;
	sum->begun += counts->begun;
	sum->added += counts->added;
	sum->ddls += counts->ddls;
}

void td_operators_init(struct td_operators *operators, const struct td_capture_load *load)
{
	struct td_operator_counts *all = td_alloc(load->operator_count * sizeof(*all));

	*operators = (struct td_operators){.at = all};
	if (!load->operator_count)
		return;
	memcpy(all, load->operators, load->operator_count * sizeof(*all));
	qsort(all, load->operator_count, sizeof(*all), compare_counts);
	operators->count = 1;
	for (size_t i = 1; i < load->operator_count; i++) {
		struct td_operator_counts *last = &all[operators->count - 1];

		if (compare_counts(last, &all[i]) == 0)
			add_counts(last, &all[i]);
		else
			all[operators->count++] = all[i];
	}
}

void td_operators_done(struct td_operators *operators)
{
	free(operators->at);
	*operators = (struct td_operators){0};
}

const struct td_operator_counts *td_operators_of(const struct td_operators *operators,
						 const char *changefeed)
{
	static const struct td_operator_counts none;
	const char *slash = strchr(changefeed, '/');
	const struct td_operator_counts *found = NULL;

	if (slash && operators->count)
		found = bsearch(slash + 1, operators->at, operators->count, sizeof(*operators->at),
				compare_with_counts);
	return found ? found : &none;
}
