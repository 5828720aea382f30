/* Implements missing_metrics.h. */
#include "messages/missing_metrics.h"

#include "messages/message.h"
#include "ticdc/metrics.h"

#include <string.h>

void td_missing_metrics_append(const char *pod, unsigned missing, bool is_classic, char *text,
			       size_t size)
{
	const char *effect = missing & TD_METRICS_OF_WORK
				     ? "a drain goes by TiCDC's own count"
				     : "some checks against lost rows and stalls are incomplete";
	struct td_name_list names = {0};
	size_t len = strlen(text);

	for (unsigned metric = 1; metric <= TD_METRIC_LAST; metric <<= 1)
		if (missing & metric)
			td_name_list_add(&names,
					 td_ticdc_metric_name((enum td_metric)metric, is_classic));
	if (!names.count)
		return;
	td_snprintf_utf8(text + len, size - len,
			 ". Metrics are missing in %s (%s), so %s. Look for a newer ticdc-drain",
			 pod, names.text, effect);
}
