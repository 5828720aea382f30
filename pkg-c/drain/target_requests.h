/* Chooses the DrainRequests that a target follows. A pod can have several. Users create them to ask
 * for a drain. When the pod terminates, ticdc-drain creates one more, the "report", to show how the
 * drain goes. */
#ifndef TD_DRAIN_TARGET_REQUESTS_H
#define TD_DRAIN_TARGET_REQUESTS_H

#include "api/drainrequest.h"
#include "drain/target_facts.h"
#include "reports/publisher.h"

/* The DrainRequest that is currently being carried out for the pod. */
struct td_active_request {
	/* The DrainRequest's name and uid, or "" if there is none. */
	char name[TD_NAME_MAX], uid[TD_UID_MAX];
	/* When the drain for this DrainRequest first began. Resuming the drain, even from another
	 * pod, does not reset this time. */
	int64_t since_ms;
	/* When the DrainRequest times out, or 0 if it has no timeout. */
	int64_t deadline_ms;
	/* The capture ID of the TiCDC process that was drained for this DrainRequest, or "" if
	 * there is none yet. */
	char drained_capture[TD_ID_MAX];
	/* See td_outcome_input. */
	int64_t kept_since_wall_ms;
};

/* To initialize the struct, set the first three members, and zero the rest. */
struct td_target_requests {
	const struct td_target_facts *facts;
	/* The publisher's writers of the report and of the active request. This module points them
	 * at their objects. */
	struct td_status_writer *report, *request;
	struct td_active_request active;
};

/* Points the writer `report` at the DrainRequest of the terminating pod. */
void td_target_requests_select_report(struct td_target_requests *requests);

/* Points the writer `request` at the user's DrainRequest that is to be carried out, and makes that
 * the active request. */
void td_target_requests_select_active(struct td_target_requests *requests);

/* Points a writer at `object`, whose status another pod has written so far. */
void td_target_requests_adopt(struct td_target_requests *requests,
			      const struct td_kube_object *object);

/* Keeps this time of the outcome until another request becomes the active one. */
void td_target_requests_set_kept_since(struct td_target_requests *requests, int64_t wall_ms);

/* Returns the DrainRequest that is being carried out, or NULL if there is none or it is
 * finished. */
const struct td_drainrequest *
td_target_requests_get_open(const struct td_target_requests *requests);

/* Describes the active request for the publisher. */
struct td_followed_request
td_target_requests_get_followed(const struct td_target_requests *requests);

/* True if the DrainRequest refers to a capture that no longer exists, because TiCDC has restarted
 * with a new capture ID. */
bool td_target_requests_capture_is_gone(const struct td_target_requests *requests,
					const struct td_drainrequest *request);

/* True if the status in the terminating pod's DrainRequest dates from before a restart of TiCDC.
 * Always false once the current drain has written to that DrainRequest. */
bool td_target_requests_is_report_outdated(const struct td_target_requests *requests);

/* Returns the DrainRequest that contains the last written status of this drain. Returns NULL if
 * there is none, or if the pod is terminating and TiCDC has restarted since that write. */
const struct td_drainrequest *
td_target_requests_previous_status(const struct td_target_requests *requests);

#endif
