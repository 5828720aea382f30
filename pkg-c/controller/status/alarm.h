/* Reports when new TiCDC pods would no longer get a sidecar (rule 4 in docs/ARCHITECTURE.md). It
 * maintains the condition NewPodsProtected and records the Event ProtectionLost. The Event is also
 * recorded if the SidecarTemplate has been deleted. */
#ifndef TD_CONTROLLER_ALARM_H
#define TD_CONTROLLER_ALARM_H

#include "controller/queue/queue.h"
#include "controller/plan/snapshot.h"

/* Tracks whether new pods would get a sidecar. To initialize the struct, set its first three
 * members and zero the others. */
struct td_alarm {
	struct td_queue *queue;
	const struct td_informer *templates;
	const char *template_name;

	/* The condition NewPodsProtected, and the SidecarTemplate's spec that it describes. */
	struct td_condition protection;
	uint64_t spec_key;
	/* Whether new pods would get no sidecar, and why, as of the last check. Both are kept when
	 * the SidecarTemplate is edited, so that an edit does not repeat the Event
	 * ProtectionLost. */
	bool is_lost;
	enum td_cause lost_cause;
	/* True if the checks have failed for so long that the controller cannot tell. */
	bool is_blind;
	struct td_streak checks_fail;

	struct td_streak template_absent;
	/* The last known spec.rollout of the SidecarTemplate. It is kept after the template is
	 * deleted. */
	enum td_rollout_mode last_mode;

	/* The number of pods that would lose their sidecar when recreated, from a LIST of the whole
	 * namespace. It is used only while podSelector matches no pod, as after `helm upgrade` has
	 * reset that value. */
	size_t stray_sidecars;
	size_t strays_so_far;
	struct td_queue_call call;
	int64_t search_ms;
};

/* Updates the condition NewPodsProtected. Records the Event ProtectionLost if the condition has
 * just become False, or is now False for another reason. template and snapshot are both NULL if the
 * SidecarTemplate does not exist. */
void td_alarm_assess(struct td_alarm *alarm, const struct td_kube_object *template,
		     const struct td_snapshot *snapshot, struct td_clock *clock);

#endif
