/* See captures.h. All are asked side by side: a capture that nobody reaches must not hold up everybody's drain. */
#include "ticdc/captures.h"

#include "base/memory.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define CAPTURES_MAX 1000 /* that are asked */

struct td_survey {
	struct td_survey_options options;
	struct td_ticdc_call *listing;
	struct td_seen *seen;
	struct asked {
		struct td_survey *survey;
		struct td_ticdc_call *call; /* NULL: answered, or never asked */
	} * asked;			    /* as many */
	size_t count, waiting;
	struct td_texts maintained;
	struct td_timer *patience;
	td_survey_fn done;
	void *userdata;
};

struct td_survey *td_survey_cancel(struct td_survey *survey)
{
	if (!survey)
		return NULL;
	td_ticdc_cancel(survey->listing);
	for (size_t i = 0; i < survey->count; i++)
		td_ticdc_cancel(survey->asked[i].call);
	td_texts_done(&survey->maintained);
	td_timer_free(survey->patience);
	free(survey->seen);
	free(survey->asked);
	free(survey);
	return NULL;
}

static void tell(struct td_survey *survey, const struct td_error *err)
{
	bool is_whole = survey->options.loads;

	for (size_t i = 0; i < survey->count; i++)
		is_whole = is_whole && survey->seen[i].how == TD_SEEN_ALIVE;
	td_text_sort(survey->maintained.at, survey->maintained.count);
	survey->done(survey->seen, survey->count, is_whole ? &survey->maintained : NULL, err, survey->userdata);
	td_survey_cancel(survey);
}

static void tell_whole(void *userdata)
{
	static const struct td_error none;

	tell(userdata, &none);
}

static void take_status(struct asked *asked, const struct td_status *status, const struct td_error *err)
{
	struct td_survey *survey = asked->survey;
	struct td_seen *seen = &survey->seen[asked - survey->asked];

	asked->call = NULL;
	if (status && strcmp(status->id, seen->capture.id) == 0) {
		seen->how = TD_SEEN_ALIVE;
		seen->status = *status;
	} else if (status || err->sys_errno == ECONNREFUSED) { /* another process may have its address by now */
		seen->how = TD_SEEN_DOWN;
	}
	if (--survey->waiting == 0)
		tell_whole(survey);
}

static void on_load(const struct td_load *load, const struct td_error *err, void *userdata)
{
	struct asked *asked = userdata;
	struct td_survey *survey = asked->survey;

	if (load) {
		survey->seen[asked - survey->asked].counts = load->counts;
		td_texts_add(&survey->maintained, load->changefeeds[TD_WORK_MAINTAINERS],
			     load->changefeed_counts[TD_WORK_MAINTAINERS]);
	}
	take_status(asked, load ? &load->status : NULL, err);
}

static void on_status(const struct td_answer *answer, const struct td_error *err, void *userdata)
{
	take_status(userdata, answer->why ? NULL : &answer->status, err);
}

static void on_captures(const struct td_capture *captures, size_t count, const struct td_error *err, void *userdata)
{
	struct td_survey *survey = userdata;
	const struct td_survey_options *o = &survey->options;

	survey->listing = NULL;
	if (err->code != TD_OK) {
		tell(survey, err);
		return;
	}
	survey->seen = td_alloc(count * sizeof(*survey->seen));
	survey->asked = td_alloc(count * sizeof(*survey->asked));
	survey->count = count;
	for (size_t i = 0; i < count; i++) {
		const struct td_ticdc_peer peer = {.name = captures[i].address};
		struct asked *asked = &survey->asked[i];

		survey->seen[i].capture = captures[i];
		asked->survey = survey;
		if (i >= CAPTURES_MAX || strcmp(captures[i].id, o->but) == 0)
			continue;
		asked->call = o->loads ? td_ticdc_get_load(o->ticdc, &peer, captures[i].id, on_load, asked)
				       : td_ticdc_get_status(o->ticdc, &peer, on_status, asked);
		survey->waiting++;
	}
	td_timer_arm(survey->patience, survey->waiting ? o->patience_ms : 0);
}

struct td_survey *td_survey_start(const struct td_survey_options *options, td_survey_fn done, void *userdata)
{
	struct td_survey *survey = td_alloc(sizeof(*survey));

	*survey = (struct td_survey){.options = *options, .done = done, .userdata = userdata};
	survey->patience = td_timer_new(options->loop, tell_whole, survey);
	survey->listing = td_ticdc_get_captures(options->ticdc, options->through, on_captures, survey);
	return survey;
}
