/* TiCDC lists no captures in this situation, so the probe finds the processes by their pods. Each
 * pod goes through the four steps on its own, so a silent pod delays no finding. */
#include "health/election_probe.h"

#include "api/pod_endpoint.h"
#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

/* A round asks at most this many pods, and ends after this time. */
#define PODS_MAX 100
#define ROUND_MS 4000
/* The pause before the third step, in which a starting process registers. */
#define REGISTRATION_MS 1000

struct candidate {
	struct td_election_probe *probe;
	char pod[TD_NAME_MAX];
	struct td_pod_endpoint storage;
	struct td_ticdc_endpoint endpoint;
	struct td_ticdc_call *call;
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
		td_ticdc_cancel(probe->candidates[i]->call);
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

static void rule_out(const struct candidate *candidate)
{
	struct td_election_probe *probe = candidate->probe;

	probe->ruled_out++;
	if (probe->ruled_out == probe->count)
		finish_without_winner(probe);
}

bool td_election_is_open(const struct td_capture *captures, size_t count,
			 const struct td_error *err)
{
	if (err->code != TD_OK)
		return err->cause == TD_ERROR_CAUSE_NO_LEADER;
	for (size_t i = 0; i < count; i++)
		if (captures[i].is_coordinator)
			return false;
	return true;
}

static bool claims_office(const struct td_response *response, const struct td_error *err)
{
	return err->code == TD_OK && response->status.is_coordinator &&
	       response->status.liveness == TD_ALIVE;
}

static void on_last_status(const struct td_response *response, const struct td_error *err,
			   void *userdata)
{
	struct candidate *candidate = userdata;

	candidate->call = NULL;
	if (claims_office(response, err))
		finish(candidate->probe, candidate->pod);
	else
		rule_out(candidate);
}

static void on_captures(const struct td_capture *captures, size_t count, const struct td_error *err,
			void *userdata)
{
	struct candidate *candidate = userdata;

	candidate->call = NULL;
	if (td_election_is_open(captures, count, err))
		candidate->call =
			td_ticdc_get_status(candidate->probe->context->ticdc, &candidate->endpoint,
					    on_last_status, candidate);
	else
		rule_out(candidate);
}

static void list_captures(void *userdata)
{
	struct candidate *candidate = userdata;
	const struct td_context *context = candidate->probe->context;

	candidate->call =
		td_ticdc_get_captures(context->ticdc, &context->process, on_captures, candidate);
}

static void on_load(const struct td_capture_load *load, const struct td_error *err, void *userdata)
{
	struct candidate *candidate = userdata;

	candidate->call = NULL;
	if (err->code != TD_OK || load->has_processors || td_work_counts_nonzero(&load->counts))
		rule_out(candidate);
	else
		td_timer_arm(candidate->pause, REGISTRATION_MS);
}

static void on_status(const struct td_response *response, const struct td_error *err,
		      void *userdata)
{
	struct candidate *candidate = userdata;

	candidate->call = NULL;
	if (!claims_office(response, err)) {
		rule_out(candidate);
		return;
	}
	candidate->call = td_ticdc_get_load(candidate->probe->context->ticdc, &candidate->endpoint,
					    response->status.id, on_load, candidate);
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
	candidate->pause = td_timer_new(context->loop, list_captures, candidate);
	candidate->call =
		td_ticdc_get_status(context->ticdc, &candidate->endpoint, on_status, candidate);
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
