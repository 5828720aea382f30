/* Divides the connections among the pods, and keeps the account of a single drain. */
#include "moves/connections.h"

#include "api/drainrequest.h"
#include "api/pod.h"
#include "base/text.h"

#include <string.h>

/* The pod of rank k gets CONNECTIONS_MAX / (k * (k + 1)): 400, 133, 66 and so on. Any number of
 * shares adds up to less than this. The rest of TiCDC's 1,000 connections is for the requests in
 * flight, for polling, and for other clients. */
#define CONNECTIONS_MAX 800

bool td_connections_are_limited(const struct td_context *context, enum td_family family)
{
	const char *ca_file = context->config->ticdc_ca;

	return ca_file && ca_file[0] && family != TD_FAMILY_CLASSIC;
}

/* True if the drain that this DrainRequest shows may have left connections that are still open.
 * The unfinished report of a terminating pod does not count, because that pod may be behind this
 * pod in line. */
static bool may_have_spent(const struct td_context *context, const struct td_drainrequest *drain)
{
	int64_t age_ms = td_loop_wall_ms(context->loop) - drain->finished_wall_ms;

	if (drain->dry_run || !td_drainrequest_is_of_cluster(drain, context->config->pod_selector))
		return false;
	if (drain->finished_wall_ms)
		return age_ms < (int64_t)TD_CONNECTION_SECONDS * 1000;
	if (drain->report_of[0] || strcmp(drain->pod, context->pod_name) == 0)
		return false;
	return drain->is_moving || drain->is_drained;
}

/* True if `pod` was deleted before the local pod, which may be unknown. Deadlines do not count,
 * because a pod with a later deadline may have spent its share already. */
static bool stops_first(const struct td_kube_object *pod, const struct td_kube_object *local)
{
	int64_t lead_ms;

	if (pod == local || !td_pod_is_terminating(pod))
		return false;
	if (!local || !td_pod_is_terminating(local))
		return true;
	lead_ms = td_pod_deleted_wall_ms(td_pod_of(local)) - td_pod_deleted_wall_ms(td_pod_of(pod));
	return lead_ms ? lead_ms > 0 : td_pod_deadline_before(pod, local);
}

static unsigned count_distinct(struct td_strv *names)
{
	unsigned count = 0;

	td_strv_sort(names->at, names->count);
	for (size_t i = 0; i < names->count; i++)
		count += i == 0 || strcmp(names->at[i - 1], names->at[i]) != 0;
	return count;
}

unsigned td_connections_share(const struct td_context *context)
{
	const struct td_kube_object *local = td_informer_get(context->pods, context->pod_name);
	const struct td_kube_object *object;
	struct td_strv earlier_pods = {0};
	unsigned rank;

	for (size_t i = 0; (object = td_informer_at(context->pods, i)); i++)
		if (stops_first(object, local))
			td_strv_add(&earlier_pods, (const char *const[]){object->name}, 1);
	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);

		if (may_have_spent(context, drain))
			td_strv_add(&earlier_pods, (const char *const[]){drain->pod}, 1);
	}
	rank = 1 + count_distinct(&earlier_pods);
	td_strv_done(&earlier_pods);
	return CONNECTIONS_MAX / rank / (rank + 1);
}

unsigned td_connections_left(const struct td_connections *connections, int64_t now_ms)
{
	unsigned open = 0;

	for (size_t i = 0; i < TD_CONNECTION_SECONDS; i++)
		if (now_ms / 1000 - connections->spent[i].second < TD_CONNECTION_SECONDS)
			open += connections->spent[i].count;
	return connections->share > open ? connections->share - open : 0;
}

bool td_connections_suffice(const struct td_connections *connections, size_t cost, int64_t now_ms)
{
	return !connections || td_connections_left(connections, now_ms) >= cost;
}

void td_connections_spend(struct td_connections *connections, unsigned cost, int64_t now_ms)
{
	int64_t second = now_ms / 1000;
	struct td_spending *spending;

	if (!connections)
		return;
	spending = &connections->spent[second % TD_CONNECTION_SECONDS];
	if (spending->second != second)
		*spending = (struct td_spending){.second = second};
	spending->count += cost;
}

void td_connections_refund(struct td_connections *connections, unsigned cost, int64_t spent_ms)
{
	int64_t second = spent_ms / 1000;

	if (connections && connections->spent[second % TD_CONNECTION_SECONDS].second == second)
		connections->spent[second % TD_CONNECTION_SECONDS].count -= cost;
}

void td_connections_exhaust(struct td_connections *connections, int64_t now_ms)
{
	td_connections_spend(connections, CONNECTIONS_MAX, now_ms);
}
