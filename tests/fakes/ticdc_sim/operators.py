"""Operators: how a span or a maintainer gets from one capture to another, step by step, in belief and in truth.

A move: the origin stops, the belief changes to the destination, the destination is created later. For a maintainer, bootstrap comes
later still. Until then the closed maintainer lists its tables and refuses their moves (QuiesceExcept in maintainer_controller.go), and then
its successor lists only some. A maintainer can also stay when it is asked to leave (closing.py).
If the destination leaves, the work is absent once the origin has stopped (OnNodeRemove in operator_move.go). Only a maintainer that has not
stopped yet stays where it was.
A process that is dead but still holds its key does not answer, so an operator waits for it.

A table stands still for all of its move: the origin is told to stop first, and takes half of move_ms to close it. The move ends
when the destination has scanned the table (scans.py), and the redo log, if any, has passed that moment (redo.py).
A held table also waits for the end of its hold (holds.py).
Until then it holds the checkpoint at the origin's last report.
See claim_a_native_move_stops_the_table_before_it_arrives.

A capture that has just joined has no dispatcher manager until it has opened its sinks. It drops the order for a table meanwhile
(RecvMessages in heartbeat_collector.go), and the maintainer repeats that order after 10 s. A maintainer there waits for the sinks.
"""

import copy
import zlib

from . import closing, new_tables
from .redo import REDO_MODE

_REPORT_MS = 10000  # a capture reports the checkpoints of single tables this often (dispatchermanager/task.go)
_RESEND_MS = 10000  # minSendMessageInterval in maintainer/operator/helper.go


def _last_report_ms(cluster, changefeed, capture_id):
    """Unix time. Each capture has a timer for each changefeed."""
    now, phase_ms = cluster.unix_ms(), zlib.crc32(f"{changefeed.id} {capture_id}".encode())
    return now - (now + phase_ms) % _REPORT_MS


class SpanOperator:
    def __init__(self, cluster, changefeed, span, destination):
        self.cluster = cluster
        self.changefeed = changefeed
        self.span = span
        self.kind = "move" if span.node else "add"
        self.origin = span.node
        self.destination = destination.id
        self.began_ms = cluster.unix_ms()
        self.closed_ms = self.began_ms  # unix time; that of the origin's close, once the table has stopped
        now = cluster.now()
        self._stop_ms = now + cluster.durations.move_ms * 0.5
        self._create_ms = now + cluster.durations.move_ms
        self._scanned_ms = None  # known once the destination has the dispatcher
        self.reported_ms = _last_report_ms(cluster, changefeed, self.origin) if self.origin else 0
        self._redo_log = changefeed.redo if span.mode != REDO_MODE else None  # which this dispatcher cannot pass
        if self._redo_log:
            self.reported_ms = min(self.reported_ms, self._redo_log.position_ms(self.reported_ms))
        self.finished = False
        self.stopped = self.kind == "add"
        self.balances = False  # TiCDC has begun it to even the load
        self.goes_first = False  # a request sends it away from its maintainer's capture, before that capture's drain
        self.unrelated = False  # somebody else's, see incidents.py
        if self.stopped:
            span.node = self.destination

    def touches(self, capture_id):
        return capture_id in (self.origin, self.destination)

    def step(self, now):
        """True when over, however it ended."""
        if self.stopped:
            return self._create(now)
        if self.close(now):
            self.span.node = self.destination
        return False

    def is_scanning(self, now):
        """True if the destination has the dispatcher, and TiKV has not finished its scan."""
        return self._scanned_ms is not None and now < self._scanned_ms

    def as_removal(self):
        """Returns an operator that goes on closing the table, and then leaves it absent."""
        removal = copy.copy(self)
        removal.kind, removal.destination = "remove", ""
        return removal

    def close(self, now):
        """Does the origin's part, which needs no maintainer. True when the table has closed."""
        self._stop(now)
        return self.stopped

    def _stop(self, now):
        origin = self.cluster.registered(self.origin)
        if now < self._stop_ms or (origin and not origin.up):
            return
        if origin:
            origin.drop_dispatcher(self.span.key, self.cluster.broker_end_ms(origin))
        self.closed_ms = self.cluster.unix_ms()
        self.stopped = True

    def _create(self, now):
        destination = self.cluster.registered(self.destination)
        if not destination:
            self.span.node = ""
            return True
        if now < self._create_ms or not destination.obeys():
            return False
        if now < destination.opened_ms:
            self._create_ms = now + _RESEND_MS
            self.cluster.judge.event("order_dropped", capture_id=destination.id)
            return False
        if self._scanned_ms is None:
            destination.add_dispatcher(self.span.key)
            self._scanned_ms = self.cluster.scans.book(self.span.table_id, now, self.span.part)
        if self.cluster.holds.is_held(self.span.key, destination):
            return False
        if self._redo_log:
            redo_lag_ms = self.cluster.unix_ms() - self._redo_log.position_ms()
            return now - redo_lag_ms >= self._scanned_ms
        return now >= self._scanned_ms


class MaintainerOperator:
    def __init__(self, cluster, changefeed, destination):
        self.cluster = cluster
        self.changefeed = changefeed
        self.kind = "move" if changefeed.maintainer else "add"
        self.origin = changefeed.maintainer or ""
        self.destination = destination.id
        self._plan_from(cluster.now())
        self.finished = False
        self.stopped = self.kind == "add"
        self.balances = False  # TiCDC has begun it to even the load
        self._created = False
        if self.stopped:
            changefeed.maintainer = self.destination

    def _plan_from(self, now):
        move_ms = self.cluster.durations.maintainer_move_ms or self.cluster.durations.move_ms
        self._stop_ms = now + move_ms * 0.4
        slow = self.cluster.faults.find("slow_maintainer") or {}
        self._create_ms = self._stop_ms + slow.get("closed_ms", move_ms * 0.2)
        self._bootstrap_ms = self._create_ms + slow.get("start_ms", move_ms * 0.4)

    def touches(self, capture_id):
        return capture_id in (self.origin, self.destination)

    def step(self, now):
        """True when over, however it ended."""
        if not self.stopped:
            return self._stop(now)
        if not self.cluster.registered(self.destination):
            self.changefeed.lose_maintainer()
            return True
        if not self._created:
            return self._create(now)
        return self.changefeed.bootstrapped

    def _stop(self, now):
        origin, destination = self.cluster.registered(self.origin), self.cluster.registered(self.destination)
        if not destination:
            return True
        if now < self._stop_ms or (origin and not origin.up):
            return False
        if origin and closing.stays(self.cluster, self.changefeed, origin):
            self._plan_from(now)
            return False
        if origin:
            origin.drop_maintainer(self.changefeed, self.cluster.broker_end_ms(origin))
            self.changefeed.previous_maintainer_addr = origin.address
            self.changefeed.closed_on = origin
            new_tables.note_closed_maintainer(self.cluster, self.changefeed, origin)
        self.cluster.cancel_spans_of(self.changefeed)
        self.changefeed.bootstrapped = False
        self.changefeed.maintainer = self.destination
        self.stopped = True
        return False

    def _create(self, now):
        destination = self.cluster.registered(self.destination)
        if now >= self._create_ms:
            self.changefeed.closed_on = None
        if now < self._create_ms or not destination.up or destination.liveness == 2:  # a stopping node drops the request silently
            return False
        destination.add_maintainer(self.changefeed)
        self.changefeed.created_ms = now
        self.changefeed.bootstrap_ms = max(self._bootstrap_ms, destination.opened_ms)
        self._created = True
        return False
