/* Computes the phase, reason and message of a drain from the drain's state machine (struct
 * td_core). The same message goes into the DrainRequest's status, the Events, the log and the
 * preStop hook's output. This module does no I/O. */
#ifndef TD_MESSAGES_DRAIN_STATUS_H
#define TD_MESSAGES_DRAIN_STATUS_H

#include "messages/drain_types.h"

struct td_core;

/* Returns the value of status.phase, such as "Drained". */
const char *td_phase_name(enum td_phase phase);

/* True if the drain has no result yet. */
bool td_phase_is_progressing(enum td_phase phase);

/* True for Drained and HandedOff. Each needs a proof that the pod has no table. */
bool td_phase_has_proof(enum td_phase phase);

/* Computes the status of the drain of this pod. changefeeds is the NULL-terminated list of the
 * changefeeds with tables in the pod. The message names them if they cannot be moved. */
void td_drain_status_compute(const struct td_core *core, const char *pod,
			     const char *const *changefeeds, int64_t now_ms,
			     struct td_drain_status *ret);

/* Turns the status in *ret into the final status of a pod that is gone. A status that already has a
 * result is not changed. */
void td_drain_status_for_deleted_pod(const struct td_core *core, const char *pod,
				     struct td_drain_status *ret);

/* Computes the status of a pod that was allowed to stop as empty, and has got work since. */
void td_drain_status_for_refilled_pod(const struct td_core *core, const char *pod,
				      struct td_drain_status *ret);

/* Computes the final status of a DrainRequest whose TiCDC process has restarted. */
void td_drain_status_for_restarted_capture(bool is_dry_run, bool was_drained,
					   struct td_drain_status *ret);

/* Writes the message for a TiCDC container that restarts without a drain. counts is the work that
 * it has, or NULL if that is not known. */
void td_drain_status_describe_restart(const char *pod, enum td_family family,
				      const struct td_work_counts *counts,
				      char into[TD_MESSAGE_MAX]);

#endif
