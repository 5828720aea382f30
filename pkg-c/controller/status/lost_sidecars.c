/* The kubectl plugin's pod_has_lost_sidecar repeats has_lost_sidecar(), so that `check` needs no
 * running controller. */
#include "controller/status/lost_sidecars.h"

#include "base/hash.h"
#include "base/text.h"

#include <string.h>

/* An Event expires after an hour, and is dropped in an outage. So it is sent again at this period.
 * The API server refuses it while the first one exists. */
#define WARN_PERIOD_MS 600000
/* How long a pod's Warning is put off while another Event is being sent. */
#define WARN_DELAY_MS 500

/* ---- since when pods should get a sidecar ---- */

static uint64_t selection_key_of(const struct td_sidecartemplate *template)
{
	uint64_t key = td_hash_string(template->container);

	for (size_t i = 0; i < TD_LABELS_MAX; i++)
		key += template->labels[i];
	return key;
}

/* True if the template may not have asked for the sidecars of today's pods in all of the period: it
 * selects other pods now, or had a spec in between that this controller has not seen. */
static bool may_be_broken(const struct td_injection_period *period,
			  const struct td_sidecartemplate *template)
{
	return period->selection_key != selection_key_of(template) ||
	       template->generation > period->generation + 1;
}

static void follow_period(struct td_lost_sidecars *lost, const struct td_kube_object *object,
			  int64_t wall_ms)
{
	const struct td_sidecartemplate *template = td_sidecartemplate_of(object);
	struct td_injection_period *period = &lost->period;
	bool begins_anew;

	if (strcmp(period->uid, object->uid) != 0) {
		(void)td_strlcpy_utf8(period->uid, sizeof(period->uid), object->uid);
		period->since_wall_ms = template->injecting_since_wall_ms;
		period->generation = template->observed_generation;
		period->selection_key = selection_key_of(template);
	}
	/* Doubt about the period does not silence a loss that is known. */
	begins_anew = !period->since_wall_ms || (may_be_broken(period, template) && !lost->count);
	if (!td_sidecartemplate_injects(template))
		period->since_wall_ms = 0;
	else if (begins_anew)
		period->since_wall_ms = template->spec_wall_ms ? template->spec_wall_ms : wall_ms;
	period->generation = template->generation;
	period->selection_key = selection_key_of(template);
}

/* ---- the pods ---- */

/* True if the pod stays without the sidecar that it should have got. Both times have whole seconds,
 * so a pod from the period's first second may be older than the template's spec. */
static bool has_lost_sidecar(const struct td_lost_sidecars *lost,
			     const struct td_kube_object *object,
			     const struct td_sidecartemplate *template)
{
	const struct td_config *config = lost->context->config;
	int64_t since_wall_ms = lost->period.since_wall_ms;
	const struct td_pod_info *pod = td_pod_info_of(object);
	bool is_ending =
		pod->pod.is_terminal || pod->pod.is_meant_to_end || td_pod_is_terminating(object);
	bool is_selected = td_sidecartemplate_selects(template, pod) &&
			   td_pod_info_container(pod, template->container);
	bool is_skipped = pod->opted_out || td_pod_info_tls_differs(pod, config->ticdc_ca[0]);

	if (pod->pod.sidecar != TD_SIDECAR_NONE || is_skipped || is_ending || !is_selected)
		return false;
	return since_wall_ms && pod->pod.created_wall_ms > since_wall_ms;
}

static const struct td_lost_sidecar *find_entry(const struct td_lost_sidecars *lost,
						const char *uid)
{
	for (size_t i = 0; i < lost->count; i++)
		if (strcmp(lost->pods[i].uid, uid) == 0)
			return &lost->pods[i];
	return NULL;
}

static void find_pods(struct td_lost_sidecars *lost, const struct td_sidecartemplate *template,
		      int64_t confirmed_wall_ms)
{
	const struct td_informer *pods = lost->context->pods;
	struct td_lost_sidecar found[TD_LOST_SIDECARS_MAX] = {0};
	const struct td_kube_object *pod;
	size_t count = 0;

	for (size_t i = 0; count < TD_LOST_SIDECARS_MAX && (pod = td_informer_at(pods, i)); i++) {
		bool is_in_doubt = td_pod_info_of(pod)->pod.created_wall_ms > confirmed_wall_ms;
		const struct td_lost_sidecar *known;

		if (!has_lost_sidecar(lost, pod, template))
			continue;
		known = find_entry(lost, pod->uid);
		if (is_in_doubt && !known)
			continue;
		(void)td_strlcpy_utf8(found[count].pod, sizeof(found[count].pod), pod->name);
		(void)td_strlcpy_utf8(found[count].uid, sizeof(found[count].uid), pod->uid);
		found[count].warn_ms = known ? known->warn_ms : 0;
		count++;
	}
	memcpy(lost->pods, found, count * sizeof(found[0]));
	lost->count = count;
}

/* Many pods can lack a sidecar, so each of these Events waits until the sender has no other. */
static void warn_of_next_pod(struct td_lost_sidecars *lost, struct td_clock *clock)
{
	for (size_t i = 0; i < lost->count; i++) {
		struct td_lost_sidecar *entry = &lost->pods[i];
		const struct td_object_reference subject = {"v1", "Pod", entry->pod, entry->uid};
		char message[TD_MESSAGE_MAX];

		if (!td_clock_reached_or_wake(clock, entry->warn_ms))
			continue;
		if (td_event_sender_is_busy(lost->context->events)) {
			entry->warn_ms = clock->now_ms + WARN_DELAY_MS;
			(void)td_clock_reached_or_wake(clock, entry->warn_ms);
			continue;
		}
		entry->warn_ms = clock->now_ms + WARN_PERIOD_MS;
		td_snprintf_utf8(message, sizeof(message),
				 "%s was created without the sidecar that the SidecarTemplate asks "
				 "for, so it would stop undrained. To see the fix: kubectl "
				 "ticdc-drain check",
				 entry->pod);
		td_event_warn_once(lost->context, &subject, "NoSidecar", message);
	}
}

void td_lost_sidecars_reconcile(struct td_lost_sidecars *lost,
				const struct td_kube_object *template, int64_t confirmed_wall_ms,
				struct td_clock *clock)
{
	/* What is known about a former SidecarTemplate ends with it. */
	if (!template || strcmp(lost->period.uid, template->uid) != 0)
		lost->count = 0;
	if (!template)
		return;
	follow_period(lost, template, clock->wall_ms);
	find_pods(lost, td_sidecartemplate_of(template), confirmed_wall_ms);
	warn_of_next_pod(lost, clock);
}
