/* Deletes the sidecars' permanent token when a removal has finished. `helm uninstall` cannot do
 * that, because Helm decides what it keeps when the removal begins, and sidecars may still run.
 *
 * The token is deleted once for each generation of the SidecarTemplate. A later Secret of that name
 * may belong to an upgrade that adds the sidecars again, and whose SidecarTemplate comes last. */
#ifndef TD_CONTROLLER_TOKEN_DELETER_H
#define TD_CONTROLLER_TOKEN_DELETER_H

#include "controller/status/status.h"

/* To initialize the struct, set queue, and zero the other members. */
struct td_token_deleter {
	struct td_queue *queue;

	/* The SidecarTemplate and the generation that the members below are about. */
	char template_name[TD_NAME_MAX];
	char template_uid[TD_UID_MAX];
	int64_t generation;

	bool is_deleted;
	unsigned failures;
	/* The time of the next attempt, or 0 until the removal has finished. */
	int64_t due_ms;
	struct td_queue_call call;
};

/* Deletes the token if the report says that the removal has finished. Call it only while that
 * report is the stored status, for which a list of the pods has confirmed the watch. */
void td_token_deleter_run(struct td_token_deleter *deleter, const struct td_kube_object *template,
			  const struct td_status_report *report, struct td_clock *clock);

#endif
