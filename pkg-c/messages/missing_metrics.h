/* The sentence about metrics that TiCDC has renamed or removed, for reports and for the
 * SidecarTemplate. */
#ifndef TD_MESSAGES_MISSING_METRICS_H
#define TD_MESSAGES_MISSING_METRICS_H

#include <stddef.h>

/* Appends the sentence to `text`, unless `missing` is empty. That is a set of enum td_metric. */
void td_missing_metrics_append(const char *pod, unsigned missing, bool is_classic, char *text,
			       size_t size);

#endif
