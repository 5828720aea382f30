"""The pause and the resume of the new architecture, with their faults.

The order of the checks is that of PauseChangefeed and ResumeChangefeed, in api/v2/changefeed.go and in
coordinator/controller.go. Each fault applies to the changefeeds that it names:

- slow_pause: a process in which the changefeed's connection hangs (stalls.py) closes it only `ms` after the pause. An
  earlier resume succeeds, but starts nothing until then.
- pause_meets_resignation: the pause is stored, but stops nothing. A second pause stops the changefeed. A resume
  instead gives it a second maintainer, and leaves it in warning. The cure is to pause it, to end the process of the
  first maintainer, and to resume it.
- election_loses_checkpoint: a coordinator that takes over within 3 s of the end of the pause shows the checkpoint 1,
  and refuses each resume. The next coordinator reads the true value. But each minute, the coordinator of a later
  version also checks paused changefeeds against garbage collection (checkStaleCheckpoints in coordinator.go). It then
  fails the changefeed, and stores the checkpoint 1. Only a replay starts it again.
- resume_is_cut_off: the resume reaches etcd, but not the coordinator's memory, and its connection breaks. Further
  resumes are refused until the next pause.
- sink_is_unreachable: each resume fails, because TiCDC first connects to a MySQL sink.
- manager_stays: the pause leaves an empty dispatcher manager in the fault's capture. It does a resume no harm,
  unless the fault says `closed`. The checkpoint then stands still after the resume, until the next pause.
- table_does_not_start: after the resume the state is normal, but the checkpoint stands still until the next pause.
- sink_is_read_only: each start fails, and TiCDC shows a warning until it retries, 10 s later. Only the first start of
  a replay clears the sink's record of its last DDL, at `ddl_unix_ms`, so any other start begins no earlier than that.
  In TiCDC, that applies only to the tables that have had a DDL.

The faults were seen on release-8.5. They are no claims of tests/contract, which has only healthy clusters.
Not simulated: the DDLs of a replay, that six unfinished pauses keep other maintainers from starting, and that a
new coordinator reads a cut-off resume from etcd. The table that does not start is still counted as a dispatcher.
"""

import math

from . import errors, stalls

LOST_CHECKPOINT_TSO = 1
_SETTLE_MS = 3000
_HUNG_COMMIT_MS = 120000
_GC_LIFE_MS = 600000
_GC_CHECK_MS = 60000
_RETRY_MS = 10000
_RESUMABLE = ("stopped", "failed", "finished")


class Pause:
    """What the pauses and resumes of one changefeed have left behind."""

    def __init__(self):
        self.slow_until_ms = -math.inf
        self.closing_ms = -math.inf  # when the stopped changefeed last had a maintainer
        self.has_missed = False  # the changefeed is listed as stopped, but runs
        self.awaits_start = False  # the changefeed is listed as normal, but has yet to close
        self.is_cut_off = False
        self.has_lost_checkpoint = False
        self.has_stored_loss = False  # etcd has the checkpoint 1, too
        self.has_two_maintainers = False
        self.lacks_table = False
        self.stray_maintainer = None  # the capture with a maintainer that the coordinator does not know
        self.stray_managers = []  # the captures with a dispatcher manager that no pause closes
        self.has_closed_manager = False
        self.retry_ms = None  # when TiCDC retries a start that has failed
        self.replayed_tso = 0  # TiCDC shows all its digits until the checkpoint advances
        self.last_ddl_ms = 0  # as the sink has recorded it


def _take_fault(cluster, name, changefeed, capture=None):
    """Returns the fault if it names the changefeed, and counts it as having acted."""
    fault = cluster.faults.find(name, capture)
    if not fault or changefeed.id not in fault["changefeeds"]:
        return None
    return cluster.faults.take(name, capture)


# ---- what TiCDC shows


def shown_state(changefeed):
    """Returns the state in the coordinator's memory."""
    if changefeed.pause.has_missed:
        return "stopped"
    if changefeed.pause.has_two_maintainers or changefeed.pause.retry_ms:
        return "warning"
    return "normal" if changefeed.pause.awaits_start else changefeed.state


def maintainer_count(cluster, capture, name):
    changefeed = cluster.changefeeds.get(name)
    has_stray = bool(changefeed) and changefeed.pause.stray_maintainer is capture
    return (name in capture.maintainers) + has_stray


def with_manager(cluster, capture):
    """Returns the changefeeds that have a dispatcher manager in this process.

    claim_a_pause_responds_when_the_changefeed_has_closed"""
    with_dispatchers = {key[0] for key in capture.dispatchers | capture.triggers}
    has_opened = cluster.placed and cluster.now() >= capture.opened_ms

    def has_manager(changefeed):
        if capture is changefeed.pause.stray_maintainer or capture in changefeed.pause.stray_managers:
            return True
        return changefeed.id in with_dispatchers or (changefeed.running() and has_opened)
    return [changefeed for changefeed in cluster.changefeeds.values() if has_manager(changefeed)]


def is_closing(cluster, changefeed):
    """True if the changefeed is stopped, and still has its maintainer."""
    return not changefeed.running() and any(changefeed.id in capture.maintainers for capture in cluster.captures)


# ---- requests


def pause(cluster, changefeed):
    """claim_a_second_pause_succeeds_and_a_second_resume_is_refused"""
    state = changefeed.pause
    cluster.judge.event("pause", changefeed=changefeed.id)
    state.has_missed = changefeed.running() and bool(_take_fault(cluster, "pause_meets_resignation", changefeed))
    if state.has_missed:
        return
    state.awaits_start = False
    state.retry_ms = None
    state.is_cut_off = False
    state.has_two_maintainers = False
    state.lacks_table = False
    slow = changefeed.running() and _take_fault(cluster, "slow_pause", changefeed)
    if slow:
        state.slow_until_ms = cluster.now() + slow.get("ms", _HUNG_COMMIT_MS)
    for capture in cluster.members():
        stray = _take_fault(cluster, "manager_stays", changefeed, capture)
        if stray:
            state.stray_managers.append(capture)
            state.has_closed_manager |= stray.get("closed", False)
    cluster.pause(changefeed)


def _check_resume(cluster, changefeed, start_tso):
    stored_state = "normal" if changefeed.pause.is_cut_off else shown_state(changefeed)
    if stored_state not in _RESUMABLE:
        raise errors.not_resumable(stored_state)
    if _take_fault(cluster, "sink_is_unreachable", changefeed):
        raise errors.sink_is_unreachable()
    if changefeed.pause.has_lost_checkpoint and not (start_tso and cluster.family.is_later):
        raise errors.start_ts_before_gc(LOST_CHECKPOINT_TSO, (changefeed.checkpoint_ms << 18) - 1)


def check_start(cluster, changefeed, start_tso):
    """Refuses an overwritten checkpoint that garbage collection has passed, in both architectures."""
    safepoint_tso = (int(min(changefeed.checkpoint_ms, cluster.unix_ms() - _GC_LIFE_MS)) << 18) - 1
    if 0 < start_tso <= safepoint_tso:
        raise errors.start_ts_before_gc(start_tso, safepoint_tso)


def note_resume(cluster, changefeed, start_tso):
    """Overwrites the checkpoint if the resume asks for that. The judge then records a replay, and no resume."""
    if not start_tso:
        cluster.judge.event("resume", changefeed=changefeed.id)
        return
    cluster.judge.event("replay", changefeed=changefeed.id, start_tso=start_tso)
    changefeed.checkpoint_ms = start_tso >> 18
    changefeed.pause.replayed_tso = start_tso


def resume(cluster, changefeed, start_tso=0):
    """Raises TiCDC's refusal, if there is one. claim_a_resume_starts_the_tables_again"""
    state = changefeed.pause
    _check_resume(cluster, changefeed, start_tso)
    check_start(cluster, changefeed, start_tso)
    state.is_cut_off = bool(_take_fault(cluster, "resume_is_cut_off", changefeed))
    if state.is_cut_off:
        return
    note_resume(cluster, changefeed, start_tso)
    state.has_lost_checkpoint = state.has_stored_loss = False
    if state.has_missed:
        state.has_missed = False
        state.stray_maintainer = cluster.maintainer_node(changefeed)
        cluster.pause(changefeed)
    state.has_two_maintainers = bool(state.stray_maintainer and state.stray_maintainer.up)
    state.lacks_table = bool(_take_fault(cluster, "table_does_not_start", changefeed))
    state.lacks_table |= state.has_closed_manager
    state.has_closed_manager = False
    state.stray_managers = []
    _start(cluster, changefeed, is_replay=bool(start_tso))


def _start(cluster, changefeed, is_replay):
    state = changefeed.pause
    read_only = _take_fault(cluster, "sink_is_read_only", changefeed)
    if read_only:
        state.last_ddl_ms = read_only["ddl_unix_ms"]
        state.retry_ms = cluster.now() + _RETRY_MS
        return
    if is_replay:
        state.last_ddl_ms = 0
    changefeed.checkpoint_ms = max(changefeed.checkpoint_ms, state.last_ddl_ms)
    cluster.judge.event("tables_start", changefeed=changefeed.id, unix_ms=changefeed.checkpoint_ms)
    state.retry_ms = None
    state.awaits_start = True


# ---- the model


def slow_to_close(cluster, changefeed):
    """Returns the processes in which the pause waits for a hung connection."""
    if cluster.now() >= changefeed.pause.slow_until_ms:
        return []
    return [capture for capture in cluster.captures if changefeed.id in stalls.hung_in(cluster, capture)]


def stalled(cluster):
    """Returns the changefeeds whose checkpoints stand still after a resume."""
    return {name for name, changefeed in cluster.changefeeds.items()
            if changefeed.pause.has_two_maintainers or changefeed.pause.lacks_table}


def note_take_over(cluster, changefeed):
    """A new coordinator has bootstrapped."""
    is_unsettled = not changefeed.running() and cluster.now() - changefeed.pause.closing_ms < _SETTLE_MS
    fault = is_unsettled and _take_fault(cluster, "election_loses_checkpoint", changefeed)
    changefeed.pause.has_lost_checkpoint = bool(fault) or changefeed.pause.has_stored_loss


def _check_against_gc(cluster, now):
    coordinator = cluster.coordinator()
    if not coordinator or now - coordinator.gc_checked_ms < _GC_CHECK_MS:
        return
    coordinator.gc_checked_ms = now
    for changefeed in cluster.changefeeds.values():
        if coordinator.bootstrapped and changefeed.pause.has_lost_checkpoint and changefeed.state != "failed":
            changefeed.state = "failed"
            changefeed.pause.has_stored_loss = True
            cluster.judge.event("failed_by_gc", changefeed=changefeed.id)


def step(cluster, now):
    if cluster.family.is_later:
        _check_against_gc(cluster, now)
    for changefeed in cluster.changefeeds.values():
        if changefeed.pause.retry_ms and now >= changefeed.pause.retry_ms:
            _start(cluster, changefeed, is_replay=False)
        if is_closing(cluster, changefeed):
            changefeed.pause.closing_ms = now
        elif changefeed.pause.awaits_start and cluster.try_restart(changefeed):
            changefeed.pause.awaits_start = False
