/* A "survey" demands the list of captures, and then the status or the metrics of each capture from
 * its own process. It asks them all at once, so a silent capture delays the end by timeout_ms at
 * most, and each capture's result can be used as soon as it has arrived.
 *
 * A service mesh's proxy can respond in place of a pod that has failed. The survey then sees no
 * refused connection, and so cannot tell that the capture is down. */
#ifndef TD_VIEW_SURVEY_H
#define TD_VIEW_SURVEY_H

#include "ticdc/captures.h"
#include "view/view.h"

struct td_survey_demand {
	/* As in struct td_demand. These two name the TiCDC that lists the captures. */
	const struct td_ticdc_endpoint *endpoint;
	struct td_relay *relay;
	/* Each read must begin after this time. With 0, each is new. */
	int64_t since_ms;
	/* True to read each capture's metrics, and not only its status. */
	bool reads_metrics;
	/* True to reach each capture at its pod's IP. A terminating pod's name may not resolve. */
	bool dials_pods;
	/* The ID of a capture that is not asked, or NULL. It is borrowed until the survey ends. */
	const char *except;
	/* The time that the captures have to respond, counted from the arrival of the list. */
	int64_t timeout_ms;
};

/* To initialize the struct, set the members up to `userdata`, and zero the rest. A survey must not
 * be copied or moved while it is under way. */
struct td_survey {
	const struct td_context *context;
	/* Runs from the event loop when the survey has ended. It may start or free the survey. */
	void (*done)(struct td_survey *survey, void *userdata);
	/* Optional. Gets each capture that has responded, and must not start or free the survey. */
	void (*arrived)(const struct td_probed_capture *capture, void *userdata);
	void *userdata;

	/* The result lasts until the next start, or until td_survey_done(). The error is that of
	 * the list. The captures are sorted by ID, and are silent until they have responded. */
	struct td_error err;
	struct td_probed_capture *captures;
	size_t count;

	/* Only survey.c uses the members from here on. */
	struct td_survey_demand demand;
	struct td_reader list;
	struct td_survey_member *members;
	size_t pending;
	struct td_timer *timeout;
};

/* Forgets any earlier survey, and starts a new one. */
void td_survey_start(struct td_survey *survey, const struct td_survey_demand *demand);

bool td_survey_is_under_way(const struct td_survey *survey);

/* Adds the sorted names of the changefeeds that have a maintainer to *ret. Returns false unless
 * each capture has shown its metrics, because a silent one may have any of them. */
[[nodiscard]] bool td_survey_find_maintained(const struct td_survey *survey, struct td_strv *ret);

/* Cancels the survey without its callback, and frees its result. It can be started again. */
void td_survey_done(struct td_survey *survey);

#endif
