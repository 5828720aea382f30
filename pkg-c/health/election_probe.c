/* TiCDC lists no captures in this situation, so the probe finds the processes by their pods. Each
 * pod goes through the four steps on its own, so a silent pod delays no finding. */
#include "health/election_probe.h"

#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

/* A round asks at most this many pods, and ends after this time. */
static constexpr size_t PODS_MAX = 100;
static constexpr int64_t ROUND_MS = 4000;
/* The pause before the third step, in which a starting process registers. */
static constexpr int64_t REGISTRATION_MS = 1000;

struct candidate {
	struct td_election_probe *probe;
	char pod[TD_NAME_MAX];
	struct td_pod_endpoint storage;
	struct td_ticdc_endpoint endpoint;
	enum { CHECK_CLAIM, CHECK_WORK, CHECK_MEMBERS, CHECK_CLAIM_AGAIN, ALL_CHECKED } step;
	struct td_reader reader;
	struct td_timer *pause;
};

struct td_election_probe {
	const struct td_context *context;
	td_election_probe_fn done;
	void *userdata;
	struct td_timer *timeout;
	struct candidate *candidates[PODS_MAX];
	size_t count, ruled_out;
};

struct td_election_probe *td_election_probe_cancel(struct td_election_probe *probe)
{
	if (!probe)
		return NULL;
	for (size_t i = 0; i < probe->count; i++) {
		td_reader_done(&probe->candidates[i]->reader);
		td_timer_free(probe->candidates[i]->pause);
		free(probe->candidates[i]);
	}
	td_timer_free(probe->timeout);
	free(probe);
	return NULL;
}

static void finish(struct td_election_probe *probe, const char *winner)
{
	probe->done(winner, probe->userdata);
	td_election_probe_cancel(probe);
}

static void finish_without_winner(void *userdata)
{
	finish(userdata, "");
}

bool td_election_is_open(const struct td_reading *list)
{
	if (list->err.code != TD_OK)
		return list->err.cause == TD_ERROR_CAUSE_NO_LEADER;
	for (size_t i = 0; i < list->capture_count; i++)
		if (list->captures[i].is_coordinator)
			return false;
	return true;
}

static bool passes_step(const struct candidate *candidate, const struct td_reading *reading)
{
	const struct td_capture_status *status = reading->status;
	const struct td_capture_load *load = reading->load;

	if (candidate->step == CHECK_WORK)
		return load && !load->has_processors && !td_work_counts_nonzero(&load->counts);
	if (candidate->step == CHECK_MEMBERS)
		return td_election_is_open(reading);
	return status && status->is_coordinator && status->liveness == TD_ALIVE;
}

static void begin_step(void *userdata)
{
	struct candidate *candidate = userdata;
	struct td_demand demand = {.part = TD_VIEW_STATUS, .endpoint = &candidate->endpoint};

	if (candidate->step == CHECK_WORK) {
		demand.part = TD_VIEW_METRICS;
		demand.capture = candidate->reader.last->status->id;
	} else if (candidate->step == CHECK_MEMBERS) {
		demand = (struct td_demand){.part = TD_VIEW_CAPTURES};
	}
	td_view_demand(&candidate->reader, &demand);
}

static void on_reading(const struct td_reading *reading, void *userdata)
{
	struct candidate *candidate = userdata;
	struct td_election_probe *probe = candidate->probe;

	if (!passes_step(candidate, reading)) {
		probe->ruled_out++;
		if (probe->ruled_out == probe->count)
			finish_without_winner(probe);
		return;
	}
	candidate->step++;
	if (candidate->step == ALL_CHECKED)
		finish(probe, candidate->pod);
	else if (candidate->step == CHECK_MEMBERS)
		td_timer_arm(candidate->pause, REGISTRATION_MS);
	else
		begin_step(candidate);
}

static void add_candidate(struct td_election_probe *probe, const struct td_kube_object *pod)
{
	const struct td_context *context = probe->context;
	struct candidate *candidate = td_alloc(sizeof(*candidate));

	probe->candidates[probe->count++] = candidate;
	candidate->probe = probe;
	(void)td_strlcpy_utf8(candidate->pod, sizeof(candidate->pod), pod->name);
	if (strcmp(pod->name, context->pod_name) == 0)
		candidate->endpoint = context->process;
	else
		candidate->endpoint = td_remote_endpoint(context->config, pod, &candidate->storage);
	candidate->pause = td_timer_new(context->loop, begin_step, candidate);
	candidate->reader =
		(struct td_reader){.context = context, .done = on_reading, .userdata = candidate};
	candidate->step = CHECK_CLAIM;
	begin_step(candidate);
}

struct td_election_probe *td_election_probe_start(const struct td_context *context,
						  td_election_probe_fn done, void *userdata)
{
	struct td_election_probe *probe = td_alloc(sizeof(*probe));
	const struct td_kube_object *pod;

	*probe = (struct td_election_probe){.context = context, .done = done, .userdata = userdata};
	for (size_t i = 0; probe->count < PODS_MAX && (pod = td_informer_at(context->pods, i)); i++)
		if (td_pod_of(pod)->ip[0] && td_pod_may_serve(td_pod_of(pod)))
			add_candidate(probe, pod);
	probe->timeout = td_timer_new(context->loop, finish_without_winner, probe);
	td_timer_arm(probe->timeout, probe->count ? ROUND_MS : 0);
	return probe;
}
