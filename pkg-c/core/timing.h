/* The poll intervals, timeouts and limits of the drain's state machine, and the relations between
 * them. Each constant serves one purpose, and its comment begins with the states in which it
 * applies. proof.c, peer_loss.c, hand_off.c and pace.c keep the constants that only they use. Only
 * core/ includes this file. */
#ifndef TD_CORE_TIMING_H
#define TD_CORE_TIMING_H

#include "core/shared_timing.h"

#include <stdint.h>

#define SECOND INT64_C(1000)

/* While a drain is under way, the core runs at least this often. So a test of a timeout needs no
 * wake-up, and can be a pure question. In all other states, a timeout needs td_core_wake_at(). */
#define DRAIN_TICK_MS 100

/* ---- responses ---- */

/* All states: a response that is this old is stale, and no decision is based on it. */
#define TD_STALE_MS (15 * SECOND)
/* All states: the timeout for the first attempt of a request. It is short, so that the request can
 * soon be retried through another capture. */
#define FIRST_TIMEOUT_MS (3 * SECOND)
/* All states: if the core runs this much later than scheduled, it assumes that the sidecar was
 * suspended, for example with its whole machine. */
#define SUSPENDED_MS (5 * SECOND)
/* Any state of a drain: how long an optional request, such as listing the captures, may keep
 * failing before the drain continues without its result. */
#define OPTIONAL_RESPONSE_MS (10 * SECOND)
/* Proving, Empty: a finding that the capture is empty expires after this long. */
#define TD_PROOF_VALID_MS 2000
/* Any state of a terminating pod: how long its report waits for the first checkpoints. */
#define REPORT_READ_MS (2 * SECOND)

static_assert(FIRST_TIMEOUT_MS < OPTIONAL_RESPONSE_MS, "an optional request gets a second route");
static_assert(SUSPENDED_MS < TD_STALE_MS, "a response that has waited in a socket is dropped");

/* ---- poll intervals ---- */

/* All states choose among these five rates. The first is for when every moment matters: the drain
 * is about to finish, or is next in line to begin. */
#define POLL_FAST_MS 250
/* The drain waits for a short step, such as a resignation. */
#define POLL_MEDIUM_MS 500
/* The sidecar follows the progress of a drain. */
#define POLL_SLOW_MS SECOND
/* A failed request is retried, or the poll is not urgent. */
#define RETRY_MS (2 * SECOND)
/* No change is expected, as after a finished drain. */
#define REMIND_MS (10 * SECOND)

/* Moving: how long a pass of single moves uses its lists of tables, in the new architecture. A
 * table that TiCDC has moved meanwhile moves twice. */
#define PASS_MS (5 * SECOND)
/* HandingOff: the interval between two bursts of moves in one round. */
#define BURST_MS (2 * SECOND)
/* From Asking on: how often the sidecar checks that TiCDC is alive. Its status is quick to read,
 * even when its metrics are slow. */
#define STATUS_POLL_MS (5 * SECOND)
/* Identifying to Moving, HandingOff: the poll of the captures, while a decision depends on them. */
#define CAPTURES_POLL_MS (5 * SECOND)
/* Moving: the poll of the captures that notices a new coordinator. */
#define COORDINATOR_POLL_MS (12 * SECOND)
/* Moving: how often a long drain checks again which kind of drain API TiCDC has. */
#define FAMILY_POLL_MS (60 * SECOND)
/* Any state of a drain: the poll of the pods, while an ending depends on them. */
#define PODS_POLL_MS (4 * SECOND)
/* Any state of a drain: the poll of the checkpoints, for the clock and the guard. */
#define CHECKPOINTS_POLL_MS (3 * SECOND)
/* Before a terminating pod's drain: how long the sinks get to show that they keep up. */
#define SINKS_WAIT_MS (30 * SECOND)

/* The response to the next poll arrives before the last response is stale. */
#define STAYS_FRESH(poll_ms) ((poll_ms) + FIRST_TIMEOUT_MS <= TD_STALE_MS)
static_assert(STAYS_FRESH(REMIND_MS), "the slowest rate");
static_assert(STAYS_FRESH(PASS_MS), "the passes");
static_assert(STAYS_FRESH(STATUS_POLL_MS), "the status");
static_assert(STAYS_FRESH(CAPTURES_POLL_MS), "the captures");
static_assert(STAYS_FRESH(COORDINATOR_POLL_MS), "the coordinator");
static_assert(STAYS_FRESH(PODS_POLL_MS), "the pods");
static_assert(STAYS_FRESH(CHECKPOINTS_POLL_MS), "the checkpoints");
static_assert(POLL_SLOW_MS < TD_PROOF_VALID_MS, "the last read is recent enough for a proof");
static_assert(REMIND_MS + FIRST_TIMEOUT_MS <= TD_DRAIN_REPEATED_MS, "an eviction awaits the drain");

/* ---- how long TiCDC takes ---- */

/* Idle: TiCDC acts on a drain request within this time. */
#define TAKE_EFFECT_MS (10 * SECOND)
/* Identifying to Moving: the longest delay between a capture's start or exit and the update of
 * TiCDC's list of captures. */
#define LIST_DELAY_MS (15 * SECOND)
/* Asking: TiCDC begins a drain within this time, unless it is draining another capture. */
#define BEGIN_MS 2500
/* Asking to Drained: a classic TiCDC marks a capture within this time after the drain request. */
#define MARK_MS SECOND
/* Asking, Moving: most drains finish within this time. */
#define USUAL_DRAIN_MS (2 * SECOND)
/* Any state of a drain: a healthy changefeed's checkpoint passes a moment within this time. */
#define PASSING_MS (4 * SECOND)
/* Moving: TiCDC's first batch of moves takes at least this long. */
#define BATCH_MS SECOND
/* Moving: beside a still checkpoint, a classic pod waits this long for its next table to leave. */
#define NEXT_BATCH_MS (3 * SECOND)
/* Moving: the balancer of a classic changefeed looks at the captures this often. */
#define BALANCE_MS (60 * SECOND)
/* Moving: TiCDC's drain pauses at most this long between two batches. */
#define BATCH_PAUSE_MS (5 * SECOND)
/* MovingOwnership to Moving: after a drained capture exits, TiCDC begins the next drain no sooner
 * than the first of these times, and no later than the second. */
#define SLOT_BUSY_MS (5 * SECOND)
#define SLOT_FREE_MS (10 * SECOND)

static_assert(BATCH_MS + POLL_SLOW_MS < NEXT_BATCH_MS, "a read shows the next batch in time");
static_assert(SLOT_BUSY_MS < SLOT_FREE_MS - POLL_SLOW_MS, "the fast polls for the slot take place");
static_assert(LIST_DELAY_MS < TD_ELECTION_MS, "an election waits until a dead capture is unlisted");

/* ---- taking turns ---- */

/* MovingOwnership to Drained: a pod delays its drain request by this time if another terminating
 * pod has an earlier deadline, so that TiCDC drains the more urgent pod first. */
#define HEAD_START_MS (2 * SECOND)
/* Asking: replaces HEAD_START_MS if all pods are terminating and no drain has begun, because the
 * most urgent pod may have to resign as TiCDC's coordinator first. */
#define FULL_STOP_HEAD_START_MS (6 * SECOND)
/* Asking, Moving: how long the most urgent pod spares the drain of another pod, before it frees the
 * slot. */
#define SPARE_MS (60 * SECOND)
/* Identifying to Moving: how long a deleted pod takes to stop if its sidecar is down. TiCDC's
 * preStop hook tries to reach the sidecar for 60 s, and the rest is a margin. */
#define HOOK_RETRIES_MS (75 * SECOND)
/* MovingOwnership to Moving: the time that the local drain is assumed to need. The wait for another
 * pod is extended to HOOK_RETRIES_MS only if this much time remains afterwards. */
#define OWN_DRAIN_MS (40 * SECOND)
/* MovingOwnership to Moving: how long the drain of another, terminating pod waits for its turn.
 * That pod's sidecar may be down, and then it stops after a minute, drained or not. */
#define REMOTE_WAIT_MS (10 * SECOND)
/* Proving: the sidecar delays the next pod's drain at most this long for its own proof. */
#define FIRST_PROOF_MS (8 * SECOND)
/* Identifying: how long a restart must have been first in line before it begins. Requests that are
 * applied together arrive one after the other, and the daemons see each change at different times.
 */
#define TURN_SETTLES_MS 1500

static_assert(TD_STALL_MS < TD_SICK_POD_STOPS_MS, "the wait for a sick pod outlasts its clock");
static_assert(MARK_MS < HEAD_START_MS, "the next classic pod sees the first pod's mark");
static_assert(MARK_MS < TURN_SETTLES_MS, "a restart sees a drain that has just begun");
static_assert(TURN_SETTLES_MS < RETRY_MS, "a single restart begins with the second list");
static_assert(HEAD_START_MS + BEGIN_MS < FULL_STOP_HEAD_START_MS, "the first pod can resign");
static_assert(REMOTE_WAIT_MS + OWN_DRAIN_MS < HOOK_RETRIES_MS, "a helped pod has time to drain");

/* ---- the steps of a drain ---- */

/* Any state of a terminating pod: how long it waits for TiKV while no read shows a reason. */
#define RESOLVED_TIMES_MS (15 * SECOND)
/* Any state of a terminating pod: it waits for a hold, or a series of holds, up to this age. */
#define HOLD_AGE_MAX_MS (120 * SECOND)
/* Any state of a terminating pod: its own moves stop checkpoints, so a checkpoint must stand still
 * for at least this long to be paused for that. */
#define PAUSE_STILL_MIN_MS (30 * SECOND)
/* Any state of a terminating pod: a changefeed with a move that cannot close is paused when it has
 * lost the first of these times. The pod looks for such moves when its tables have lost the second.
 */
#define UNCLOSED_MS (3 * SECOND)
#define OWN_LAG_MS (2 * SECOND)
/* Asking: the wait for a maintainer that may have moved before the first read. Together with the
 * time of a table's move, that matches the wait for one that was seen to leave. */
#define UNSEEN_MOVE_MS (5 * SECOND)
/* Asking: once the sidecar has sent tables away, a drain begins only on a read that is this new. A
 * table that TiCDC's balancer returns after that read follows its maintainer. */
#define LAST_READ_MS 100
/* Proving: by this time after the last table has left, it has started, and any jump is listed. */
#define LAST_JUMP_MS (3 * SECOND)
/* Proving: an emptied pod's looks end after this time, even if its last inventory has not. */
#define LAST_LOOK_MS (TD_YOUNG_HOLD_MS + 2 * TD_INVENTORY_MS)
/* Identifying: how long a dry run waits for a still checkpoint, a move or a DDL to pass. */
#define DRY_RUN_WATCH_MS (10 * SECOND)
/* Identifying: how long a classic dry run waits for the lists to show or rule out a stall. */
#define DRY_RUN_STALL_WATCH_MS (15 * SECOND)
static_assert(DRY_RUN_STALL_WATCH_MS > TD_STILL_MS + POLL_SLOW_MS, "the lists show an old stall");
/* MovingOwnership: the first backoff between two requests that the local capture resign. */
#define FIRST_RESIGN_MS (2 * SECOND)
/* Asking to Proving, HandingOff: the same for any later resignation. */
#define RESIGN_MS (5 * SECOND)
/* MovingOwnership to Proving, HandingOff: how long a resignation is left to the daemon that writes
 * the drain's status. That daemon may have died. */
#define OTHER_WRITER_MS (10 * SECOND)
/* MovingOwnership: how long the sinks are watched before an owner moves its tables. At the first
 * look, a changefeed that merely lags seems blocked, too. */
#define SINK_WATCH_MS (3 * SECOND)
/* Identifying to Moving: by this time, a classic checkpoint that has stood still since the deletion
 * also lags, so the quick reads that look for that end. */
#define STILL_WATCH_MS (12 * SECOND)
/* Moving: how long an owner moves its tables before it considers a resignation again. */
#define OWNER_MOVES_MS (120 * SECOND)
/* Asking: if TiCDC ignores a drain request for this long, the hand-off begins. TiCDC ignores such
 * requests while any capture is too old for the drain API. */
#define OLDER_BUILD_MS (11 * SECOND)
/* Asking, HandingOff: how long the sidecar leaves a drain that makes no progress to its helper. */
#define HELPER_PATIENCE_MS (60 * SECOND)
/* Moving: after this long without progress, the sidecar lists the captures to find the cause. */
#define SLOW_MS (10 * SECOND)
/* Moving: tables are forgotten if TiCDC's count has stayed too low for this long. */
#define UNCOUNTED_MS (60 * SECOND)
/* Proving: how long an empty capture waits for its resignation (TD_FAMILY_MANAGED). */
#define LAST_RESIGN_MS (15 * SECOND)
/* HandingOff: how long the moves wait for the local capture's resignation. */
#define HAND_OFF_RESIGN_MS (5 * SECOND)
/* HandingOff: the longest time in this state, unless a stuck move awaits its pause. */
#define HAND_OFF_MS (60 * SECOND)

static_assert(TD_INVENTORY_MS + RETRY_MS < RESOLVED_TIMES_MS, "a slow read ends no wait");
static_assert(TAKE_EFFECT_MS < OLDER_BUILD_MS, "a slow TiCDC is not taken for an older build");
static_assert(OLDER_BUILD_MS <= LIST_DELAY_MS, "the wait is longer while a capture may exit");
static_assert(BATCH_PAUSE_MS < SLOW_MS, "a pause between batches is no lack of progress");
static_assert(SLOT_FREE_MS + TD_ELECTION_MS < UNCOUNTED_MS, "a blocked slot is freed first");
static_assert(RESIGN_MS < LAST_RESIGN_MS, "a lost resignation is repeated");
static_assert(CAPTURES_POLL_MS < OTHER_WRITER_MS, "the other daemon's election is noticed in time");

/* ---- endings, each in the states of its row in endings.c ---- */

/* process_silent: how long a process may be silent if it has never told its capture ID. Another pod
 * can take over the drain meanwhile. */
#define UNIDENTIFIED_MS (30 * SECOND)
/* process_silent: how long it may be silent while TiCDC's coordinator counts no work on it. */
#define SILENT_AND_DONE_MS (15 * SECOND)
/* process_silent, coordinator_stuck: how long it may be silent while no work leaves. */
#define SILENT_AND_STUCK_MS (60 * SECOND)
/* plain_stop: how long a read that a drain depends on may fail. */
#define UNREAD_MS (60 * SECOND)
/* process_silent: how long a move that the sidecar has requested may take. */
#define OWN_MOVE_MS (20 * SECOND)
/* all_pods_stop: a replacement that has not been created for this long is not expected. That
 * outlasts a change of the leader among the controllers that create pods. */
#define OVERDUE_MS (30 * SECOND)
/* tikv_version: how long TiCDC may refuse the drain. Only an upgrade ends that, and an upgrade
 * needs the pod to stop. */
#define INCOMPATIBLE_MS (60 * SECOND)
/* version_conflict: how long no work must have left. */
#define VERSION_CONFLICT_MS (60 * SECOND)
/* no_destination: how long to wait for the replacement of a deleted pod to appear, also if that pod
 * was itself new. */
#define POD_CREATION_MS (10 * SECOND)
/* no_destination: how long to wait for a capture that is starting or restarting. For a new pod
 * that time begins only when it crashes. */
#define NEWCOMER_MS (60 * SECOND)
/* work_stalled, tables_stalled, lag_grows: the time that replication and the drain get to
 * recover, once a destination has come or another pod has gone. */
#define RECOVERY_MS (20 * SECOND)
/* two_draining: how long the most urgent pod tries without gain. */
#define TWO_MARKS_MS (60 * SECOND)
/* two_draining: how much longer each further pod tries. A pod that stops takes its mark with it,
 * and the next pod must see that. */
#define TWO_MARKS_STEP_MS LIST_DELAY_MS
/* no_maintainer, maintainers_stay: how long the remaining work must seem unmovable. */
#define UNMOVABLE_MS (30 * SECOND)

static_assert(SLOT_FREE_MS + BATCH_PAUSE_MS < TD_LEAVE_MS, "stalled work gets a chance to leave");
static_assert(LIST_DELAY_MS < RECOVERY_MS, "the tables of a pod that has gone can start elsewhere");
static_assert(SILENT_AND_STUCK_MS < TD_STALL_MS, "an ending that knows the cause comes first");
static_assert(TD_ELECTION_MS < UNREAD_MS, "an election costs no drain");
static_assert(SILENT_AND_DONE_MS < SILENT_AND_STUCK_MS, "work that is left extends the wait");
static_assert(POD_CREATION_MS < OVERDUE_MS, "a replacement that is in time costs no drain");
static_assert(OVERDUE_MS + PODS_POLL_MS < NEWCOMER_MS, "a full stop does not wait for newcomers");
static_assert(NEWCOMER_MS <= HOOK_RETRIES_MS, "a terminating pod does not shorten that wait");
static_assert(LIST_DELAY_MS < VERSION_CONFLICT_MS, "a lasting conflict costs only that time");
static_assert(TD_ELECTION_MS < UNMOVABLE_MS, "work is not unmovable for an election");
static_assert(TD_ELECTION_MS < SILENT_AND_STUCK_MS, "a hung coordinator is replaced first");

/* ---- counts ---- */

/* The size of a batch in TiCDC's drain: this many changefeed maintainers, or this many tables per
 * changefeed. */
#define BATCH_SIZE 10
/* So many tables of a few changefeeds can be the last batch of a drain. */
#define LAST_TABLES (4 * BATCH_SIZE)
/* A capture's metrics grow with each changefeed. Those of all captures are read at the fastest rate
 * only up to this product of changefeeds and captures. */
#define QUICK_INVENTORY_SIZE_MAX 40
/* The backoff between resign requests grows to at most this multiple of its first pause. */
#define RESIGN_BACKOFF_FACTOR_MAX 64

#endif
