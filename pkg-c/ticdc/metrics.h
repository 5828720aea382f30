/* A streaming reader of Prometheus text that keeps only what tells how much work a process holds.
 * Pure. Give it the body of /metrics in pieces, cut anywhere; each byte is looked at once. Memory:
 * one line, and the names of the changefeeds that have tables here. */
#ifndef TD_TICDC_METRICS_H
#define TD_TICDC_METRICS_H

#include "base/buf.h"
#include "coordinator/types.h"

#define TD_TICDC_LINE_MAX ((size_t)64 * 1024)
#define TD_TICDC_NAMES_MAX                                                                         \
	((size_t)4 * 1024 * 1024) /* what does not fit is counted, and not named */

/* The series that matter, in groups whose values are added up. */
enum td_ticdc_series {
	TD_SERIES_MAINTAINERS,
	TD_SERIES_DISPATCHERS, /* both event types, old and new name */
	TD_SERIES_TRIGGERS,    /* the same */
	TD_SERIES_BROKERS,     /* status="total" only */
	TD_SERIES_TABLES,      /* classic family */
	TD_SERIES_OWNERSHIP,   /* sentinel */
	TD_SERIES_REGISTERED,  /* sentinel */
	TD_SERIES_COUNT
};

struct td_ticdc_metrics {
	struct td_buf line; /* the beginning of a line whose end has not come yet */
	bool skipping;	    /* it is longer than the limit, and does not matter */
	char why[160];	    /* a series that matters cannot be read; "": all is well */
	bool seen[TD_SERIES_COUNT];
	int64_t sum[TD_SERIES_COUNT];
	struct td_buf names[TD_WORK_COUNT]; /* "keyspace/name" of changefeeds with such work here,
					       each ended by 0; may repeat */
	size_t name_counts[TD_WORK_COUNT];
};

void td_ticdc_metrics_init(struct td_ticdc_metrics *metrics);
void td_ticdc_metrics_done(struct td_ticdc_metrics *metrics);

void td_ticdc_metrics_feed(struct td_ticdc_metrics *metrics, const char *bytes, size_t len);

/* After the last piece. NULL, or why the scrape tells nothing: it must be whole, good, and of the
 * right architecture. classic: its tables are counted as dispatchers. */
const char *td_ticdc_metrics_finish(const struct td_ticdc_metrics *metrics, bool classic,
				    struct td_work_counts *ret);

#endif
