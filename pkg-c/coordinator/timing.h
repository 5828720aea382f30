/* The poll intervals, timeouts and limits of the drain's state machine. Only coordinator/ includes
 * this file. */
#ifndef TD_COORDINATOR_TIMING_H
#define TD_COORDINATOR_TIMING_H

#define SECOND 1000

/* ---- poll intervals ---- */

/* The interval for retrying a failed request, and for polls that are not urgent. */
#define RETRY_MS (2 * SECOND)
/* The interval between two TD_REQUEST_MOVE requests. For each, the sidecar makes one call to TiCDC
 * per remaining table. */
#define MOVE_POLL_MS (2 * SECOND)
/* The poll interval for a terminating pod, which may stop at any moment. */
#define TERMINATING_POLL_MS (3 * SECOND)
/* How often the sidecar reads TiCDC's status during a drain. The status is quick to read, so it
 * shows that the process is alive even when reading its metrics is slow. */
#define STATUS_POLL_MS (5 * SECOND)
/* The poll interval of the list of captures, while the drain makes no progress. */
#define CAPTURES_POLL_MS (5 * SECOND)
/* How often the sidecar lists the pods while a successor is due. */
#define PODS_POLL_MS (4 * SECOND)
/* The initial backoff between two attempts to make TiCDC's coordinator resign. */
#define RESIGN_MS (5 * SECOND)
/* How often the sidecar polls TiCDC while no change is expected, for example after a finished
 * drain. */
#define REMIND_MS (10 * SECOND)
/* How often a long drain checks again which kind of drain API TiCDC has. */
#define FAMILY_POLL_MS (60 * SECOND)

/* ---- how long TiCDC takes ---- */

/* TiCDC's first batch of moves takes at least this long. */
#define BATCH_MS SECOND
/* Most drains finish within this time. */
#define USUAL_DRAIN_MS (2 * SECOND)
/* TiCDC begins a drain within this time, unless it is draining another capture. */
#define BEGIN_MS 2500
/* A classic TiCDC marks a capture as draining within this time after the drain request. */
#define MARK_MS SECOND
/* TiCDC's drain moves work in batches, and pauses at most this long between two of them. */
#define BATCH_PAUSE_MS (5 * SECOND)
/* TiCDC drains one capture at a time. After a drained capture exits, at least this much time passes
 * before TiCDC begins the next drain. */
#define SLOT_BUSY_MS (5 * SECOND)
/* TiCDC drains one capture at a time. It begins the next drain at most this long after the previous
 * capture exits. */
#define SLOT_FREE_MS (10 * SECOND)
/* TiCDC acts on a drain request within this time. */
#define TAKE_EFFECT_MS (10 * SECOND)
/* The longest delay between a capture's start or exit and the update of TiCDC's list of
 * captures. */
#define LIST_DELAY_MS (15 * SECOND)

/* ---- timeouts and limits of the sidecar ---- */

/* A pod delays its drain request by this time if another terminating pod has an earlier deadline,
 * so that TiCDC drains the more urgent pod first. */
#define HEAD_START_MS (2 * SECOND)
/* Replaces HEAD_START_MS if all pods are terminating and no drain has begun, because the most
 * urgent pod may have to resign as TiCDC's coordinator first. */
#define FULL_STOP_HEAD_START_MS (6 * SECOND)
/* With a TiCDC version that has no working drain, the sidecar moves the tables itself, once TiCDC's
 * preStop hook has connected. This is how long the sidecar waits for that hook. */
#define HOOK_WAIT_MS (10 * SECOND)
/* The sidecar delays the next pod's drain at most this long to verify that its own capture is
 * empty. That is just enough for TiCDC to refresh its metrics. */
#define FIRST_PROOF_MS (8 * SECOND)
/* How long an optional request, such as listing the captures, may keep failing before the drain
 * continues without its result. */
#define OPTIONAL_RESPONSE_MS (10 * SECOND)
/* How long to wait for the replacement of a deleted pod to appear. */
#define SUCCESSOR_MS (10 * SECOND)
/* If all pods are terminating and a successor has not been created for this long, none is expected.
 * That outlasts a change of the leader among the controllers that create pods. */
#define OVERDUE_MS (30 * SECOND)
/* After this long without progress, the sidecar lists TiCDC's captures to find the cause. */
#define SLOW_MS (10 * SECOND)
/* If TiCDC ignores a drain request for this long, the sidecar moves the tables itself. TiCDC
 * ignores such requests while any capture is too old for the drain API. */
#define OLDER_BUILD_MS (11 * SECOND)
/* How long the sidecar waits for something that should be quick, such as a response from TiCDC or a
 * resignation, before it gives up. */
#define GIVE_UP_MS (15 * SECOND)
/* How long the sidecar waits for a table move that it has requested to finish. */
#define OWN_MOVE_MS (20 * SECOND)
/* How long work must seem unmovable before the drain gives up on it. */
#define UNMOVABLE_MS (30 * SECOND)
/* How long to wait for a capture that is starting or restarting. */
#define NEWCOMER_MS (60 * SECOND)
/* How long TiCDC may refuse a drain for incompatible versions. Only an upgrade ends that, and an
 * upgrade needs the pod to stop. */
#define INCOMPATIBLE_MS (60 * SECOND)
/* A drain counts as stuck after this long without progress. */
#define STANDSTILL_MS (60 * SECOND)
/* If TiCDC has no working drain API, the sidecar moves the tables itself. It gives up after this
 * long. */
#define HAND_OFF_MS (60 * SECOND)
/* How long a deleted pod takes to stop if its sidecar is down. TiCDC's preStop hook tries to reach
 * the sidecar for 60 s, and the rest is a margin. */
#define HOOK_RETRIES_MS (75 * SECOND)
/* The time that the local drain is assumed to need. is_short_of_time() extends the wait for another
 * pod's exit only if this much time remains afterwards. */
#define OWN_DRAIN_MS (40 * SECOND)

/* The size of a batch in TiCDC's drain: this many changefeed maintainers, or this many tables per
 * changefeed. */
#define BATCH_SIZE 10
/* The backoff between resign requests grows to at most this multiple of its first pause. */
#define RESIGN_BACKOFF_FACTOR_MAX 64
/* If TiCDC cannot drain, the sidecar moves the tables itself. It moves each table at most this many
 * times. */
#define HAND_OFF_ROUNDS 2

#endif
