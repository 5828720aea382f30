/* The status of a drain, which drain_status.c and the files that write its message share. */
#ifndef TD_MESSAGES_DRAIN_TYPES_H
#define TD_MESSAGES_DRAIN_TYPES_H

#include "core/types.h"

#include <stdint.h>

/* The size of a message in bytes. It fits into an Event. */
#define TD_MESSAGE_MAX 1000

/* What it means for the user that a pod has stopped undrained. */
#define TD_UNDRAINED_EFFECT                                                                        \
	"Other pods resume any work that was left, so check the changefeeds' lag"

/* The finding of health/election_probe.h, as a format that takes the winner's pod. */
#define TD_UNREGISTERED_WINNER                                                                     \
	"%s has won TiCDC's election, but has not joined the cluster, so nothing replicates. In "  \
	"an upgrade to the new architecture, it joins when all classic pods have stopped"

/* What must follow any advice to pause. After a jump, TiCDC's own commands would discard rows. */
#define TD_WITH_PLUGIN "with the plugin"

/* What must come before any advice that stops a pod whose hook will pause nothing. */
#define TD_SAFE_ORDER                                                                              \
	"To lose no rows, first pause any lagging changefeed " TD_WITH_PLUGIN                      \
	" (docs/operations.md#the-safe-order)"

/* The way out for a terminating pod whose TiCDC may outlive SIGTERM. A kubelet that has begun to
 * stop a pod does not kill it sooner for a shorter grace period. The manual and the plugin have the
 * command, because the plugin lets no shell syntax from a message through. */
#define TD_ABORT_TICDC                                                                             \
	"abort TiCDC with the command in docs/operations.md#ticdc-does-not-exit-after-sigterm"
#define TD_SLOW_EXIT_ADVICE "If the pod stays, " TD_ABORT_TICDC
/* A pod with an exit timer gets this in place of that advice. */
#define TD_EXIT_TIMER_FORMAT                                                                       \
	"The exit timer will abort TiCDC unless it has exited %lld s after SIGTERM"

/* The only reason of the phase HandedOff. */
#define TD_REASON_NO_TABLES "NoTables"

enum td_phase {
	TD_PHASE_PENDING,
	TD_PHASE_DRAINING,
	TD_PHASE_DRAINED,
	/* The pod stops without a table, and its maintainers fail over. */
	TD_PHASE_HANDED_OFF,
	TD_PHASE_UNDRAINED,
	TD_PHASE_DRY_RUN,
	TD_PHASE_FAILED,
	TD_PHASE_COUNT
};

/* What kept a drain from finishing, if the user can do something about it. reports/outcome.c
 * appends the matching advice to the status message. */
enum td_obstacle {
	TD_OBSTACLE_NONE,
	/* The drain ran out of time. */
	TD_OBSTACLE_TIME,
	/* Another pod was drained and keeps running. Until that pod restarts, it blocks this drain
	 * or cannot take this pod's work. */
	TD_OBSTACLE_SLOT_POD,
};

/* Why TiCDC's preStop hook has not kept the pod waiting. See messages/missing_hook.h. */
enum td_hook_fault {
	TD_HOOK_FAULT_NONE,
	TD_HOOK_FAULT_NEVER_CAME,
	TD_HOOK_FAULT_LEFT_EARLY,
};

struct td_drain_status {
	enum td_phase phase;
	/* The reason for the phase, as one word in CamelCase. */
	const char *reason;
	/* True if the result deserves a warning, for example because work was left behind that
	 * other captures could have taken. */
	bool is_fault;
	/* True if this sidecar's requests to TiCDC keep failing, so another pod should take over
	 * the drain. */
	bool wants_help;
	enum td_obstacle obstacle;
	/* The reason of the condition PlainStop (way_text.h), or NULL. It is set if the drain has
	 * ended with a plain stop, or if a dry run foresees that. */
	const char *plain_stop;
	/* True if the message ends with the command that deletes the drained pod. */
	bool advises_deletion;
	/* If a terminating pod is Drained: when it was last seen empty. Otherwise 0. */
	int64_t seen_empty_wall_ms;
	/* For a request with restartAfterSeconds: status.keptSince, or 0 to leave it as it is. */
	int64_t kept_since_wall_ms;
	/* True while such a request is open, and the pod's restart is not due yet. */
	bool is_kept;
	/* The changefeed for which the guard withholds the drain, or "". */
	char awaited_changefeed[TD_NAME_MAX];
	/* True if a dry run has seen only a lag of that changefeed, which may hold up no drain. */
	bool is_wait_uncertain;
	/* True while the pod waits for TiKV. */
	bool awaits_tikv;
	/* True if the drain has ended, and its pod gets no work until it restarts. */
	bool needs_restart;
	enum td_hook_fault hook_fault;
	uint32_t hook_checksum;
	/* What is happening, and what the user can do about it. */
	char message[TD_MESSAGE_MAX];
};

#endif
