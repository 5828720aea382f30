/* Decides when a paused changefeed counts as removed. A pause that ends by mistake leaves its
 * changefeed stopped in silence, and a single denial proves nothing: TiCDC can deny a changefeed
 * for a moment, and the pod selector can match a second TiCDC cluster.
 *
 * The pods of one workload belong to one cluster. So a pod of each selected workload must deny the
 * changefeed, in each visit for TD_REMOVAL_MS. This module does no I/O.
 *
 * The rule has two blind spots. While a selected workload has no pod that responds, the pause of a
 * removed changefeed stays open, unless a user erases its record. And a second selected cluster can
 * end a pause without a resume, if the changefeed's own cluster has no pod at all, and is no
 * StatefulSet. */
#ifndef TD_AUTOPAUSE_REMOVALS_H
#define TD_AUTOPAUSE_REMOVALS_H

#include "base/text.h"
#include "view/relay.h"

#define TD_REMOVAL_MS 30000

/* To initialize the struct, set the first member, and zero the rest. */
struct td_removals {
	const struct td_context *context;
	/* The pods that have denied the changefeed in this visit. */
	struct td_strv deniers;
	/* The pods that have been asked in this visit, with or without an answer. */
	struct td_strv asked;
	/* Since when all workloads have denied a changefeed, by its report and its name. */
	json_t *denied_ms;
};

/* Forgets the denials of earlier visits. Call it when the visits are interrupted. */
void td_removals_forget(struct td_removals *removals);

/* Forgets which pods have been asked about the last changefeed. */
void td_removals_end_visit(struct td_removals *removals);

void td_removals_add_denial(struct td_removals *removals, const char *pod);

/* Returns a pod whose workload has not denied the changefeed in this visit, or NULL. report_pod has
 * paused the changefeed, and may be gone. */
const char *td_removals_find_unheard_pod(const struct td_removals *removals,
					 const char *report_pod);

/* Notes that the relay's pod has been asked, and turns the relay to a running pod whose workload
 * has not been asked in this visit. If there is none, it returns false, and the relay stays. */
bool td_removals_turn_relay(struct td_removals *removals, struct td_relay *relay);

/* Records whether all workloads have denied the changefeed in this visit. */
void td_removals_observe(struct td_removals *removals, const char *report, const char *changefeed,
			 bool is_denied_by_all);

bool td_removals_is_proven(const struct td_removals *removals, const char *report,
			   const char *changefeed);

#endif
