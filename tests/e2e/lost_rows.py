"""Decides whether ticdc-drain has restarted a maintainer beside a table that cannot close, which can lose rows.

ticdc-sim records those restarts with their causes (restarts.py), and kube-sim the deletions and the hooks. Nothing
that the sidecar says counts. A request or a release is excused if the move began after the last read of the metrics.
A release is also excused at a deadline that ticdc-drain did not shorten, or if no other pod should have stopped first.

ticdc-sim also records the rows that a held table loses behind a jump of its checkpoint (holds.py).
Nothing excuses those, nor the rows that a drain costs a new table (new_tables.py), nor what a drain does to a later
version: a skipped CREATE TABLE, or writes that stop.
"""

import dataclasses
import math

STILL_MS = 10000
# A client that has not asked for the metrics within this time has not looked. It may wait 10 s for a response.
LOOK_MS = 15000
# Kubernetes has its times in whole seconds, and a sidecar learns of a deletion a moment after the kubelet.
PRECISION_MS = 1500


@dataclasses.dataclass
class Pods:
    """What Kubernetes and the user have done to the pods."""

    timeline: list  # of kube-sim
    grace_s: int
    chosen_graces: set  # (pod, seconds) of the user's own deletions
    reserve_s: float
    max_drain_s: float

    def _events(self, capture, name, until_ms):
        return [event for event in self.timeline
                if (event["uid"], event["event"]) == (capture["pod_uid"], name) and event["t"] <= until_ms]

    def was_released(self, capture, at_ms):
        ends = self._events(capture, "prestop-end", at_ms)
        return any(end["container"] == "ticdc" and end["code"] == 0 for end in ends)

    def deadline_ms(self, capture, at_ms):
        """Returns the deadline that the user had given the capture's pod by then, or infinity."""
        return min(map(self._deadline_after, self._events(capture, "delete-requested", at_ms)), default=math.inf)

    def _deadline_after(self, deletion):
        is_chosen = (deletion["pod"], deletion["grace"]) in self.chosen_graces
        grace_s = deletion["grace"] if is_chosen else self.grace_s
        drain_s = grace_s - min(self.reserve_s, grace_s / 4)
        return deletion["t"] + 1000 * min(drain_s, self.max_drain_s)


def _rank(capture, deadline_ms):
    """Draining pods stop first, then pods whose own checkpoint is still, then earlier deadlines."""
    return not capture["is_draining"], capture["own_lag_ms"] < STILL_MS, deadline_ms


def _is_ahead(peer, release, pods):
    """True if the peer should have stopped before the released pod."""
    # The end of a pod that has caught up would free no table, and that pod may be waiting for this pod's end.
    if peer["own_lag_ms"] < STILL_MS:
        return False
    deadline_ms = pods.deadline_ms(peer, release["t"] - PRECISION_MS)
    if not peer["is_draining"] and deadline_ms == math.inf:
        return False
    own = release["capture"]
    return _rank(peer, deadline_ms + PRECISION_MS) < _rank(own, pods.deadline_ms(own, release["t"]))


def is_to_blame(restart, cause, pods):
    """True if this cause of an unsafe restart is a request or a release that has no excuse."""
    has_looked = cause["t"] - cause["asked_ms"] <= LOOK_MS
    if has_looked and restart["move_began_ms"] >= cause["read_ms"]:
        return False
    if cause["how"] == "request":
        return True
    if cause["how"] != "sigterm" or not pods.was_released(cause["capture"], cause["t"]):
        return False
    if cause["t"] >= pods.deadline_ms(cause["capture"], cause["t"]) - PRECISION_MS:
        return False
    return any(_is_ahead(peer, cause, pods) for peer in cause["peers"])


def unsafe_restarts(cluster):
    """Returns those that have happened, and those that will unless the table's process ends first."""
    report = cluster.judge()
    happened = [event for event in report.get("timeline", ()) if event["event"] == "unsafe_restart"]
    return happened + report.get("impending_restarts", [])


def behind_jumps(cluster):
    """Returns the losses of the held tables that have closed while their checkpoint was ahead of them."""
    return [event for event in cluster.judge().get("timeline", ()) if event["event"] == "rows_lost"]


def harm_of_drains(cluster):
    """Returns each CREATE TABLE that a drain has skipped, and each time that a drain has cost a capture its lease."""
    return [event for event in cluster.judge().get("timeline", ())
            if event["event"] in ("create_table_skipped", "writes_blocked") and event.get("by_drain")]


def of_new_tables(cluster):
    """Returns the losses of new tables' rows that a table has caused by following its maintainer in a drain."""
    return [event for event in cluster.judge().get("timeline", ())
            if event["event"] == "new_table_loses_rows" and not event["in_return"]]


def provoked(cluster):
    """Returns the unsafe restarts for which ticdc-drain is to blame."""
    restarts = unsafe_restarts(cluster)
    if not restarts:
        return []
    pods = Pods(cluster.timeline(), cluster.grace, cluster.chosen_graces,
                reserve_s=float(cluster.setting("shutdown-reserve-seconds")),
                max_drain_s=float(cluster.setting("max-drain-seconds") or math.inf))
    return [restart for restart in restarts if any(is_to_blame(restart, cause, pods) for cause in restart["causes"])]
