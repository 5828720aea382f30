/* The three words for a changefeed that does not keep up, in the code, the messages and the manual.
 * health/checkpoints.h applies them to TiCDC's lists.
 *
 * - The "lag" is the age of a checkpoint. A changefeed "lags" above a limit, and has "caught up"
 *   below it. It may well advance meanwhile.
 * - A checkpoint "stands still" while it does not advance, whatever its lag.
 * - It is "stalled" once it has stood still for TD_STALL_MS.
 *
 * Other subjects have other words. A drain from which no work leaves "makes no progress". A
 * maintainer, a move, a resume or a pod that does not finish is "stuck". The SidecarTemplate's
 * condition Stalled is Kubernetes' name for a rollout that needs attention.
 *
 * Work is "hopeless" if waiting for it is of no use: its changefeed is stalled, paused or failed.
 * For a terminating classic pod, it is enough that it has stood still since before the drain. A
 * changefeed "seems hung" if it has stalled, or if a lag without a harmless cause stands still.
 *
 * Stored names cover more than a stall: the ending work_stalled, the condition ChangefeedStalled,
 * the Events Stalled and RestartedForStall, and the identifiers that stand for them. */
#ifndef TD_CORE_LAG_H
#define TD_CORE_LAG_H

/* The limit for a lag, unless a setting names another. A healthy changefeed stays far below it. */
#define TD_LAG_MS 10000
/* A checkpoint counts as still after this time, unless the caller names another. */
#define TD_STILL_MS 10000
/* This is over a minute, because storage sinks often write once a minute. A terminating pod also
 * stops waiting when a lag has grown by this much, which costs as much as a stall. */
#define TD_STALL_MS 70000

/* The metric of a resolved time can be this much older than the list, because TiKV, the captures
 * and the log coordinator each pass it on once a second. */
#define TD_SAMPLING_MS 3000

#endif
