/* The Events are recorded whenever the set of waiting pods changes. Each has a name that follows
 * from its pod, so a pod gets only one, also after a restart of the controller. */
#include "controller/status/slot_warning.h"

#include "api/drainrequest.h"
#include "base/hash.h"
#include "base/text.h"
#include "controller/objects/pod_info.h"

#include <string.h>

/* True if the pod stops without a sidecar, and needs the drain slot that `drained` occupies. */
static bool waits_for_slot(const struct td_context *context, const struct td_kube_object *object,
			   const struct td_kube_object *drained)
{
	const struct td_pod_info *info = td_pod_info_of(object);
	const struct td_pod *pod = &info->pod;
	bool runs_ticdc = pod->ip[0] && !pod->is_down && !pod->is_meant_to_end;

	if (!drained || !td_pod_is_terminating(object) || pod->sidecar != TD_SIDECAR_NONE)
		return false;
	if (object == drained)
		return false;
	if (strcmp(info->origin.cluster, td_pod_info_of(drained)->origin.cluster) != 0)
		return false;
	return runs_ticdc && !td_drainrequest_has_drained(context->drains, object->name);
}

static void warn(const struct td_context *context, const struct td_kube_object *pod,
		 const struct td_kube_object *drained)
{
	const struct td_object_reference subject = {"v1", "Pod", pod->name, pod->uid};
	char message[TD_MESSAGE_MAX];

	td_snprintf_utf8(message, sizeof(message),
			 "%s is stopping without a sidecar, and may stop undrained, even with a "
			 "hook of your own: TiCDC drains one pod at a time, and is busy with %s. "
			 "Stop no other pod until the rollout is complete",
			 pod->name, drained->name);
	td_event_warn_once(context, &subject, "DrainSlotTaken", message);
}

void td_slot_warning_reconcile(struct td_slot_warning *warning,
			       const struct td_kube_object *drained)
{
	const struct td_context *context = warning->context;
	const struct td_kube_object *pod;
	uint64_t key = 0;

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++)
		if (waits_for_slot(context, pod, drained))
			key = td_hash_add_text(key, pod->uid);
	if (key == warning->pods_key)
		return;
	warning->pods_key = key;
	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++)
		if (waits_for_slot(context, pod, drained))
			warn(warning->context, pod, drained);
}
