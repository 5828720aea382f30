/* All captures at once: TiCDC's list, and what each of them says of itself. */
#ifndef TD_TICDC_CAPTURES_H
#define TD_TICDC_CAPTURES_H

#include "base/text.h"
#include "ticdc/client.h"

struct td_survey;

struct td_seen {
	struct td_capture capture;
	enum { TD_SEEN_SILENT, TD_SEEN_DOWN, TD_SEEN_ALIVE } how; /* DOWN: nobody listens at its port */
	struct td_status status;				  /* ALIVE */
	struct td_counts counts;				  /* the same, with loads */
};

struct td_survey_options {
	struct td_ticdc_client *ticdc;
	struct td_loop *loop;
	const struct td_ticdc_peer *through; /* whom to ask for the list */
	const char *but;		     /* the id of one that need not be asked itself; "". Borrowed until the end */
	bool loads;			     /* what they hold is wanted, too */
	int64_t patience_ms;		     /* so long all have time to answer */
};

/* maintained: the changefeeds that have a maintainer, sorted; NULL unless all captures have said what they hold. err->code TD_OK: the list is
 * whole. All live for the time of the call. Called once, later; then the survey is over. */
typedef void (*td_survey_fn)(struct td_seen *seen, size_t count, const struct td_texts *maintained,
			     const struct td_error *err, void *userdata);

struct td_survey *td_survey_start(const struct td_survey_options *options, td_survey_fn done, void *userdata);
struct td_survey *td_survey_cancel(struct td_survey *survey); /* no callback follows. NULL is fine; returns it */

#endif
