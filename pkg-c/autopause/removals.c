/* Implements removals.h. */
#include "autopause/removals.h"

#include "api/pod.h"
#include "autopause/overview.h"

#include <string.h>

#define KEY_MAX (2 * (size_t)TD_NAME_MAX)

void td_removals_forget(struct td_removals *removals)
{
	json_decref(removals->denied_ms);
	removals->denied_ms = NULL;
}

/* ---- workloads ---- */

static bool has_workload_of(const struct td_strv *pods, const char *pod)
{
	for (size_t i = 0; i < pods->count; i++)
		if (td_share_workload(pods->at[i], pod))
			return true;
	return false;
}

static bool has_ordinal(const char *pod)
{
	const char *dash = strrchr(pod, '-');

	return dash && dash[1] && !dash[1 + strspn(dash + 1, "0123456789")];
}

/* ---- one visit ---- */

void td_removals_end_visit(struct td_removals *removals)
{
	td_strv_done(&removals->deniers);
	td_strv_done(&removals->asked);
}

void td_removals_add_denial(struct td_removals *removals, const char *pod)
{
	td_strv_add(&removals->deniers, &pod, 1);
}

/* A pod that is Pending or has lost its node counts, because it may be all that is left of the
 * pause's cluster. */
static bool may_run_ticdc(const struct td_pod *pod)
{
	return !pod->is_meant_to_end && !pod->is_terminal;
}

const char *td_removals_find_unheard_pod(const struct td_removals *removals, const char *report_pod)
{
	const struct td_kube_object *pod;

	for (size_t i = 0; (pod = td_informer_at(removals->context->pods, i)); i++)
		if (may_run_ticdc(td_pod_of(pod)) &&
		    !has_workload_of(&removals->deniers, pod->name))
			return pod->name;
	/* A StatefulSet without pods may be scaled up again. A Deployment's names do not return. */
	if (has_ordinal(report_pod) && !has_workload_of(&removals->deniers, report_pod))
		return report_pod;
	return NULL;
}

bool td_removals_turn_relay(struct td_removals *removals, struct td_relay *relay)
{
	unsigned running = td_pod_overview_take(removals->context).running;
	unsigned former_turns = relay->turns;
	const char *pod = relay->pod;

	td_strv_add(&removals->asked, &pod, 1);
	for (unsigned turns = 0; turns <= running; turns++) {
		td_relay_advance(relay);
		(void)td_relay_pick(relay, removals->context);
		if (has_workload_of(&removals->asked, pod))
			continue;
		td_strv_add(&removals->asked, &pod, 1);
		return true;
	}
	relay->turns = former_turns;
	(void)td_relay_pick(relay, removals->context);
	return false;
}

/* ---- successive visits ---- */

static void format_key(const char *report, const char *changefeed, char into[KEY_MAX])
{
	td_snprintf_utf8(into, KEY_MAX, "%s %s", report, changefeed);
}

void td_removals_observe(struct td_removals *removals, const char *report, const char *changefeed,
			 bool is_denied_by_all)
{
	int64_t now_ms = td_loop_now_ms(removals->context->loop);
	char key[KEY_MAX];

	format_key(report, changefeed, key);
	if (!removals->denied_ms)
		removals->denied_ms = json_object();
	if (!is_denied_by_all)
		(void)json_object_del(removals->denied_ms, key);
	else if (!json_object_get(removals->denied_ms, key))
		(void)json_object_set_new(removals->denied_ms, key, json_integer(now_ms));
}

bool td_removals_is_proven(const struct td_removals *removals, const char *report,
			   const char *changefeed)
{
	int64_t now_ms = td_loop_now_ms(removals->context->loop);
	const json_t *since_ms;
	char key[KEY_MAX];

	format_key(report, changefeed, key);
	since_ms = json_object_get(removals->denied_ms, key);
	return since_ms && now_ms - json_integer_value(since_ms) >= TD_REMOVAL_MS;
}
