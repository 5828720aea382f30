/* All captures at once: TiCDC's list, and what each of them says of itself. */
#ifndef TD_TICDC_CAPTURES_H
#define TD_TICDC_CAPTURES_H

#include "base/text.h"
#include "ticdc/client.h"

struct td_captures_probe;

struct td_probed_capture {
	struct td_capture capture;
	enum {
		TD_PROBED_SILENT,
		TD_PROBED_DOWN,
		TD_PROBED_ALIVE
	} reachability;			 /* DOWN: nobody listens at its port */
	struct td_capture_status status; /* ALIVE */
	struct td_work_counts counts;	 /* the same, with loads */
};

struct td_captures_probe_options {
	struct td_ticdc_client *ticdc;
	struct td_loop *loop;
	const struct td_ticdc_endpoint *through; /* whom to ask for the list */
	const char *except; /* the id of one that need not be asked itself; "". Borrowed until the
			       end */
	bool loads;	    /* what they hold is wanted, too */
	int64_t timeout_ms; /* so long all have time to answer */
};

/* maintained: the changefeeds that have a maintainer, sorted; NULL unless all captures have said
 * what they hold. err->code TD_OK: the list is whole. All live for the time of the call. Called
 * once, later; then the survey is over. */
typedef void (*td_captures_probe_fn)(struct td_probed_capture *seen, size_t count,
				     const struct td_strv *maintained, const struct td_error *err,
				     void *userdata);

struct td_captures_probe *td_captures_probe_start(const struct td_captures_probe_options *options,
						  td_captures_probe_fn done, void *userdata);
struct td_captures_probe *td_captures_probe_cancel(
	struct td_captures_probe *survey); /* no callback follows. NULL is fine; returns it */

#endif
