/* Implements types.h. */
#include "core/types.h"

#include "core/shared_timing.h"

#include <string.h>

const char *td_family_name(enum td_family family)
{
	static const char *const names[TD_FAMILY_COUNT] = {[TD_FAMILY_UNKNOWN] = "unknown",
							   [TD_FAMILY_NATIVE] = "native",
							   [TD_FAMILY_CLASSIC] = "classic",
							   [TD_FAMILY_MANAGED] = "managed",
							   [TD_FAMILY_UNDRAINABLE] = "undrainable"};

	return names[family];
}

void td_worst_lag_add(struct td_worst_lag *worst, const char *changefeed, int64_t lag_ms)
{
	if (lag_ms <= worst->lag_ms)
		return;
	worst->lag_ms = lag_ms;
	(void)td_strlcpy_utf8(worst->changefeed, sizeof(worst->changefeed), changefeed);
}

bool td_lag_deserves_warning(int64_t lag_ms, int64_t limit_ms)
{
	return lag_ms > (limit_ms ? TD_LAG_MS : TD_STALL_MS);
}

uint32_t td_work_total(const struct td_work_counts *counts)
{
	return counts->maintainers + counts->dispatchers;
}

bool td_work_counts_show_work(const struct td_work_counts *counts)
{
	return counts->maintainers || counts->dispatchers || counts->triggers;
}

bool td_work_counts_nonzero(const struct td_work_counts *counts)
{
	return td_work_counts_show_work(counts) || counts->may_hide_work;
}

bool td_work_counts_may_have_tables(const struct td_work_counts *counts)
{
	return counts->dispatchers || counts->may_hide_work;
}

uint32_t td_work_counts_tables(const struct td_work_counts *counts)
{
	return counts->dispatchers - counts->paired;
}

static uint32_t larger(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

void td_work_counts_raise(struct td_work_counts *most, const struct td_work_counts *counts)
{
	uint32_t tables = larger(td_work_counts_tables(most), td_work_counts_tables(counts));

	most->maintainers = larger(most->maintainers, counts->maintainers);
	most->dispatchers = larger(most->dispatchers, counts->dispatchers);
	most->paired = most->dispatchers - tables;
}
