/* Tells how a rollout goes: in the status of its SidecarTemplate, by Events of that object, and in the log. */
#ifndef TD_CONTROLLER_STATUS_H
#define TD_CONTROLLER_STATUS_H

#include "controller/sidecartemplate.h"
#include "controller/queue.h"

/* Starts with errand alone. */
struct td_notice {
	struct td_errand *errand;
	char uid[TD_UID_MAX], name[TD_NAME_MAX]; /* of the object that all this is about */
	struct td_since since[TD_CONDITION_COUNT];
	char reason[24];       /* the last one that it was told */
	json_t *told, *tells;  /* the status that it has, and the one that is on its way; NULL: none */
	int64_t not_before_ms; /* the next attempt */
	unsigned failures;
	bool has_complained;
};

/* True: the object has this status. Else it is being written, or cannot be written just now, which is tried again. */
bool td_notice_tell(struct td_notice *notice, const struct td_kube_object *template,
		    const struct td_template_status *status);

/* Something keeps all rollouts from going on: logged, and an Event of this very pod. Told once, until a status can be written. */
void td_notice_complain(struct td_notice *notice, const struct td_error *err);

void td_notice_done(struct td_notice *notice);

#endif
