/* The steps before a drain. steps.c has them in one ordered table, whose rows say what must wait
 * for each step. The first unfinished step is the reason for the wait (wait_reason.h).
 *
 * A state only says which requests are due, and each request then has to pass this table. So no
 * state, and no restarted process, can send a request too early. The steps that wait for the sake
 * of a changefeed's rows are also called "the guard". */
#ifndef TD_CORE_STEPS_H
#define TD_CORE_STEPS_H

#include "core/needs.h"

/* The rows of the table, in its order. */
enum td_step {
	TD_STEP_OWNER,
	TD_STEP_MARKS,
	TD_STEP_SAFE_VERSION,
	TD_STEP_READS,
	TD_STEP_WORKING_READS,
	TD_STEP_DETAILS,
	TD_STEP_TIKV,
	TD_STEP_RESUMES,
	TD_STEP_SINKS,
	TD_STEP_CHOICE,
	TD_STEP_PAUSES,
	TD_STEP_CLOSING,
	TD_STEP_OTHER_DRAIN,
	TD_STEP_HEALTH,
	TD_STEP_NEW_KEYSPACE,
	TD_STEP_COVERAGE,
	TD_STEP_VERSIONS,
	TD_STEP_WAY,
	TD_STEP_MAINTAINERS,
	TD_STEP_TABLES_FIRST,
	TD_STEP_GAP,
	TD_STEP_CAPTURES,
	TD_STEP_SLOT,
	TD_STEP_COUNT
};

/* What the status says of a drain that waits. If several apply, the first counts. */
enum td_wait_reason {
	TD_WAIT_REASON_NONE,
	/* A classic owner has stopped for the versions of its captures. */
	TD_WAIT_REASON_VERSIONS,
	/* The capture neither gives up its office as coordinator nor works in it. */
	TD_WAIT_REASON_RESIGNATION,
	/* The capture is the coordinator, and cannot list the captures. */
	TD_WAIT_REASON_CAPTURE_LIST,
	/* Only a pod that has yet to start can take the work. */
	TD_WAIT_REASON_NEW_POD,
	/* TiKV holds a changefeed back, or may do so. */
	TD_WAIT_REASON_TIKV,
	/* The requests that would begin the drain fail. */
	TD_WAIT_REASON_FAILING_CALLS,
	/* The automatic pause of lagging changefeeds comes first. */
	TD_WAIT_REASON_PAUSE,
	/* A drain could make TiCDC lose rows of a changefeed. Its row in needs.c says why. */
	TD_WAIT_REASON_GUARD,
	/* Another pod's drain or restart comes first. The status has the reason WaitingForSlot. */
	TD_WAIT_REASON_SLOT,
};

/* Works on the steps for which a due request waits, up to the first that is unfinished. */
void td_steps_run(struct td_core *core);

/* True if a request of this kind waits for no unfinished step. */
bool td_steps_allow(const struct td_core *core, enum td_request_kind kind);

/* True if the pod must cause no election yet. */
bool td_steps_forbid_election(const struct td_core *core);

/* True if the pod must not stop yet, even if it is empty. Its replacement would set off TiCDC's
 * balancers, and the stop of a coordinator is an election. */
bool td_steps_keep_pod(const struct td_core *core);

/* True if the way is a plain stop, and no wait that could protect rows is left. */
bool td_steps_lead_to_plain_stop(const struct td_core *core);

bool td_step_is_unfinished(const struct td_core *core, enum td_step step);

/* Returns TD_WAIT_REASON_NONE for a step that is part of every drain, and for TD_STEP_COUNT. */
enum td_wait_reason td_step_wait_reason(enum td_step step);

/* True if the drain must not begin, because TiCDC could lose rows of a changefeed. */
bool td_core_is_guarded(const struct td_core *core);

/* Returns what the first step that guards a changefeed waits for. */
struct td_finding td_steps_guarding_finding(const struct td_core *core);

/* Schedules the reads from which a dry run learns whether a drain would begin. */
void td_steps_watch_dry_run(struct td_core *core);

/* True while a dry run must wait for those reads, or for a risk that may pass within seconds. */
bool td_steps_delay_dry_run(const struct td_core *core);

#endif
