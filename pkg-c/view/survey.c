/* Implements survey.h. */
#include "view/survey.h"

#include "api/pod.h"
#include "base/memory.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* At most this many captures are asked. Further captures are only listed. */
static constexpr size_t CAPTURES_MAX = 1000;

/* The reader of the capture at the same position. */
struct td_survey_member {
	struct td_survey *survey;
	struct td_reader reader;
	char pod_address[TD_ADDRESS_MAX];
};

void td_survey_done(struct td_survey *survey)
{
	td_reader_done(&survey->list);
	for (size_t i = 0; i < survey->count; i++)
		td_reader_done(&survey->members[i].reader);
	td_timer_free(survey->timeout);
	free(survey->members);
	free(survey->captures);
	*survey = (struct td_survey){.context = survey->context,
				     .done = survey->done,
				     .arrived = survey->arrived,
				     .userdata = survey->userdata};
}

bool td_survey_is_under_way(const struct td_survey *survey)
{
	return survey->timeout != NULL;
}

static void finish(void *userdata)
{
	struct td_survey *survey = userdata;

	for (size_t i = 0; i < survey->count; i++)
		td_reader_cancel(&survey->members[i].reader);
	survey->timeout = td_timer_free(survey->timeout);
	survey->done(survey, survey->userdata);
}

/* True if the capture's port is closed, or if its replacement responds there. A name that does not
 * resolve shows nothing, because a DNS outage looks the same. */
static bool shows_capture_down(const struct td_reading *reading, const char *id)
{
	const struct td_error *err = &reading->err;

	if (reading->status)
		return strcmp(reading->status->id, id) != 0;
	return err->sys_errno == ECONNREFUSED || err->cause == TD_ERROR_CAUSE_ID_CHANGED;
}

static void on_member(const struct td_reading *reading, void *userdata)
{
	struct td_survey_member *member = userdata;
	struct td_survey *survey = member->survey;
	struct td_probed_capture *probed = &survey->captures[member - survey->members];

	probed->has_no_connection = reading->err.code == TD_ERR_CONNECT;
	if (shows_capture_down(reading, probed->capture.id)) {
		probed->reachability = TD_PROBED_DOWN;
	} else if (reading->status) {
		probed->reachability = TD_PROBED_ALIVE;
		probed->status = *reading->status;
		probed->load = reading->load;
	}
	if (probed->load)
		probed->counts = probed->load->counts;
	if (probed->reachability == TD_PROBED_ALIVE && survey->arrived)
		survey->arrived(probed, survey->userdata);
	survey->pending--;
	if (!survey->pending)
		finish(survey);
}

/* Returns an endpoint that needs no lookup of the capture's name, if its pod is known. */
static struct td_ticdc_endpoint find_pod_endpoint(const struct td_context *context,
						  const char *address,
						  struct td_survey_member *member)
{
	const struct td_kube_object *pod = td_pod_for_address(context->pods, address, "");
	const struct td_ticdc_endpoint by_name = {.name = address};

	if (!pod || !td_pod_of(pod)->ip[0])
		return by_name;
	td_pod_address(td_pod_of(pod)->ip, address, member->pod_address);
	if (strcmp(member->pod_address, address) == 0)
		return by_name;
	if (pod == td_pod_find_by_uid(context->pods, context->pod_uid))
		return context->process;
	return (struct td_ticdc_endpoint){.name = address, .connect_to = member->pod_address};
}

static void ask_member(struct td_survey *survey, size_t index)
{
	const struct td_capture *capture = &survey->captures[index].capture;
	struct td_survey_member *member = &survey->members[index];
	struct td_ticdc_endpoint endpoint = {.name = capture->address};
	struct td_demand demand = {
		.part = TD_VIEW_STATUS, .since_ms = survey->demand.since_ms, .endpoint = &endpoint};

	if (survey->demand.dials_pods)
		endpoint = find_pod_endpoint(survey->context, capture->address, member);
	if (survey->demand.reads_metrics) {
		demand.part = TD_VIEW_METRICS;
		demand.capture = capture->id;
	}
	member->survey = survey;
	member->reader = (struct td_reader){
		.context = survey->context, .done = on_member, .userdata = member};
	td_view_demand(&member->reader, &demand);
	survey->pending++;
}

static void on_list(const struct td_reading *list, void *userdata)
{
	struct td_survey *survey = userdata;
	const char *except = survey->demand.except ? survey->demand.except : "";

	survey->err = list->err;
	if (list->err.code != TD_OK) {
		finish(survey);
		return;
	}
	survey->count = list->capture_count;
	survey->captures = td_alloc(survey->count * sizeof(*survey->captures));
	survey->members = td_alloc(survey->count * sizeof(*survey->members));
	for (size_t i = 0; i < survey->count; i++) {
		survey->captures[i].capture = list->captures[i];
		if (i < CAPTURES_MAX && strcmp(list->captures[i].id, except) != 0)
			ask_member(survey, i);
	}
	td_timer_arm(survey->timeout, survey->pending ? survey->demand.timeout_ms : 0);
}

void td_survey_start(struct td_survey *survey, const struct td_survey_demand *demand)
{
	const struct td_demand list = {.part = TD_VIEW_CAPTURES,
				       .since_ms = demand->since_ms,
				       .endpoint = demand->endpoint,
				       .relay = demand->relay};

	td_survey_done(survey);
	survey->demand = *demand;
	survey->timeout = td_timer_new(survey->context->loop, finish, survey);
	survey->list =
		(struct td_reader){.context = survey->context, .done = on_list, .userdata = survey};
	td_view_demand(&survey->list, &list);
}

bool td_survey_find_maintained(const struct td_survey *survey, struct td_strv *ret)
{
	for (size_t i = 0; i < survey->count; i++) {
		const struct td_capture_load *load = survey->captures[i].load;

		if (!load)
			return false;
		td_strv_add(ret, load->changefeeds[TD_WORK_MAINTAINERS],
			    load->changefeed_counts[TD_WORK_MAINTAINERS]);
	}
	td_strv_sort(ret->at, ret->count);
	return true;
}
