/* See captures.h. All are asked side by side: a capture that nobody reaches must not hold up
 * everybody's drain. */
#include "ticdc/captures.h"

#include "base/memory.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define CAPTURES_MAX 1000 /* that are asked */

struct td_captures_probe {
	struct td_captures_probe_options options;
	struct td_ticdc_call *listing;
	struct td_probed_capture *seen;
	struct asked {
		struct td_captures_probe *survey;
		struct td_ticdc_call *call; /* NULL: answered, or never asked */
	} * asked;			    /* as many */
	size_t count, waiting;
	struct td_strv maintained;
	struct td_timer *patience;
	td_captures_probe_fn done;
	void *userdata;
};

struct td_captures_probe *td_captures_probe_cancel(struct td_captures_probe *survey)
{
	if (!survey)
		return NULL;
	td_ticdc_cancel(survey->listing);
	for (size_t i = 0; i < survey->count; i++)
		td_ticdc_cancel(survey->asked[i].call);
	td_strv_done(&survey->maintained);
	td_timer_free(survey->patience);
	free(survey->seen);
	free(survey->asked);
	free(survey);
	return NULL;
}

static void tell(struct td_captures_probe *survey, const struct td_error *err)
{
	bool is_whole = survey->options.loads;

	for (size_t i = 0; i < survey->count; i++)
		is_whole = is_whole && survey->seen[i].reachability == TD_PROBED_ALIVE;
	td_strv_sort(survey->maintained.at, survey->maintained.count);
	survey->done(survey->seen, survey->count, is_whole ? &survey->maintained : NULL, err,
		     survey->userdata);
	td_captures_probe_cancel(survey);
}

static void tell_whole(void *userdata)
{
	static const struct td_error none;

	tell(userdata, &none);
}

static void take_status(struct asked *asked, const struct td_capture_status *status,
			const struct td_error *err)
{
	struct td_captures_probe *survey = asked->survey;
	struct td_probed_capture *seen = &survey->seen[asked - survey->asked];

	asked->call = NULL;
	if (status && strcmp(status->id, seen->capture.id) == 0) {
		seen->reachability = TD_PROBED_ALIVE;
		seen->status = *status;
	} else if (status ||
		   err->sys_errno ==
			   ECONNREFUSED) { /* another process may have its address by now */
		seen->reachability = TD_PROBED_DOWN;
	}
	if (--survey->waiting == 0)
		tell_whole(survey);
}

static void on_load(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	struct asked *asked = userdata;
	struct td_captures_probe *survey = asked->survey;

	if (load) {
		survey->seen[asked - survey->asked].counts = load->counts;
		td_strv_add(&survey->maintained, load->changefeeds[TD_WORK_MAINTAINERS],
			    load->changefeed_counts[TD_WORK_MAINTAINERS]);
	}
	take_status(asked, load ? &load->status : NULL, err);
}

static void on_status(const struct td_response *answer, const struct td_error *err, void *userdata)
{
	take_status(userdata, answer->error ? NULL : &answer->status, err);
}

static void on_captures(const struct td_capture *captures, size_t count, const struct td_error *err,
			void *userdata)
{
	struct td_captures_probe *survey = userdata;
	const struct td_captures_probe_options *o = &survey->options;

	survey->listing = NULL;
	if (err->code != TD_OK) {
		tell(survey, err);
		return;
	}
	survey->seen = td_alloc(count * sizeof(*survey->seen));
	survey->asked = td_alloc(count * sizeof(*survey->asked));
	survey->count = count;
	for (size_t i = 0; i < count; i++) {
		const struct td_ticdc_endpoint peer = {.name = captures[i].address};
		struct asked *asked = &survey->asked[i];

		survey->seen[i].capture = captures[i];
		asked->survey = survey;
		if (i >= CAPTURES_MAX || strcmp(captures[i].id, o->except) == 0)
			continue;
		asked->call = o->loads ? td_ticdc_get_load(o->ticdc, &peer, captures[i].id, on_load,
							   asked)
				       : td_ticdc_get_status(o->ticdc, &peer, on_status, asked);
		survey->waiting++;
	}
	td_timer_arm(survey->patience, survey->waiting ? o->timeout_ms : 0);
}

struct td_captures_probe *td_captures_probe_start(const struct td_captures_probe_options *options,
						  td_captures_probe_fn done, void *userdata)
{
	struct td_captures_probe *survey = td_alloc(sizeof(*survey));

	*survey =
		(struct td_captures_probe){.options = *options, .done = done, .userdata = userdata};
	survey->patience = td_timer_new(options->loop, tell_whole, survey);
	survey->listing =
		td_ticdc_get_captures(options->ticdc, options->through, on_captures, survey);
	return survey;
}
