/* A streaming parser of Prometheus text that keeps only the series that count a process's work.
 * It is pure, and takes the body of /metrics in pieces that may be cut anywhere. It stores at most
 * a single line, and the names of the changefeeds that have work in the process. */
#ifndef TD_TICDC_METRICS_H
#define TD_TICDC_METRICS_H

#include "base/buf.h"
#include "coordinator/types.h"

#define TD_TICDC_LINE_MAX ((size_t)64 * 1024)
/* The limit for the names of changefeeds. Work beyond it is still counted, but not named. */
#define TD_TICDC_NAMES_MAX ((size_t)4 * 1024 * 1024)

/* The series that are parsed, in groups whose samples are added up. */
enum td_ticdc_series {
	TD_SERIES_MAINTAINERS,
	/* Ordinary and redo dispatchers, under the metric's old and new name. */
	TD_SERIES_DISPATCHERS,
	/* Ordinary and redo dispatchers for schema changes, under the metric's old and new name. */
	TD_SERIES_TRIGGERS,
	/* The event broker's entries, from the sample with status="total". */
	TD_SERIES_BROKERS,
	/* The tables of the classic family. */
	TD_SERIES_TABLES,
	/* A metric that every TiCDC process exports. A scrape without it is incomplete. */
	TD_SERIES_OWNERSHIP,
	/* A metric that every process of the new architecture exports. It counts the dispatchers
	 * that were ever registered. */
	TD_SERIES_REGISTERED,
	TD_SERIES_COUNT
};

struct td_ticdc_metrics {
	/* The start of a line whose end has not arrived yet. */
	struct td_buf line;
	/* True while the rest of a line is dropped, because it is longer than the limit. */
	bool skipping;
	/* The first error in a parsed series, or "". */
	char error[160];
	bool seen[TD_SERIES_COUNT];
	int64_t sum[TD_SERIES_COUNT];
	/* For each kind of work, the "keyspace/name" of the changefeeds that have it in the
	 * process. Each name ends with a 0 byte, and may occur twice. */
	struct td_buf names[TD_WORK_COUNT];
	size_t name_counts[TD_WORK_COUNT];
};

void td_ticdc_metrics_init(struct td_ticdc_metrics *metrics);
void td_ticdc_metrics_done(struct td_ticdc_metrics *metrics);

void td_ticdc_metrics_feed(struct td_ticdc_metrics *metrics, const char *bytes, size_t len);

/* Computes the counts after the last piece. Returns NULL on success, or the reason why the scrape
 * proves nothing: it is incomplete, malformed or of the other architecture. The tables of a classic
 * process are counted as dispatchers. */
const char *td_ticdc_metrics_finish(const struct td_ticdc_metrics *metrics, bool is_classic,
				    struct td_work_counts *ret);

#endif
