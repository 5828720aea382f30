/* TiCDC's metrics: cut anywhere they say the same. The first byte is the length of a piece. */
#include "fuzz.h"
#include "ticdc/metrics.h"

static const char *read_pieces(struct td_ticdc_metrics *metrics, const uint8_t *bytes, size_t len, size_t piece,
			       struct td_work_counts *ret)
{
	td_ticdc_metrics_init(metrics);
	for (size_t at = 0; at < len; at += piece) {
		size_t some = len - at < piece ? len - at : piece;
		char *copy = copy_of(bytes + at, some);

		td_ticdc_metrics_feed(metrics, copy, some);
		free(copy);
	}
	return td_ticdc_metrics_finish(metrics, len % 2, ret);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
	struct td_ticdc_metrics whole, cut;
	struct td_work_counts a = {0}, b = {0};
	const char *why, *why_cut;

	if (!len)
		return 0;
	why = read_pieces(&whole, bytes + 1, len - 1, len, &a);
	why_cut = read_pieces(&cut, bytes + 1, len - 1, bytes[0] + 1U, &b);
	must(strcmp(why ? why : "", why_cut ? why_cut : "") == 0);
	must(a.maintainers == b.maintainers && a.dispatchers == b.dispatchers && a.triggers == b.triggers &&
	     a.brokers == b.brokers && whole.name_counts[TD_WORK_DISPATCHERS] == cut.name_counts[TD_WORK_DISPATCHERS]);
	td_ticdc_metrics_done(&whole);
	td_ticdc_metrics_done(&cut);
	return 0;
}
