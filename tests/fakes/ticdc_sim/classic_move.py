"""How one table of the classic architecture gets to a capture: prepared there, stopped at its origin, started there.

The origin stays the table's primary until it has closed the table. Captures prepare and close by themselves, but each
next step is an order of the owner. So a move waits while there is no owner, and a new owner takes it up where it is.
A process that is dead but still listed does not respond, so a move waits for it, too.

See claim_a_classic_move_prepares_the_table_before_it_leaves, and replication_set.go in tiflow's scheduler v3.
"""

import enum

_DISPATCH_MS = 50  # until the destination's processor has the first order
_ORDER_MS = 100  # an order and its response


class Phase(enum.Enum):
    """What a move waits for."""

    DISPATCH = enum.auto()
    PREPARE = enum.auto()
    STOP = enum.auto()
    PROMOTE = enum.auto()
    START = enum.auto()


class TableMove:
    """An operator in Cluster.span_operators. A table without an origin is added in the same steps."""

    def __init__(self, cluster, changefeed, span, destination):
        self.cluster = cluster
        self.changefeed = changefeed
        self.span = span
        self.kind = "move" if span.node else "add"
        self.origin = span.node
        self.destination = destination.id
        self.finished = False
        self.unrelated = False
        self._phase = Phase.DISPATCH
        self._due_ms = cluster.now() + _DISPATCH_MS

    @property
    def stopped(self):
        """True if the origin has been told to stop the table."""
        return self._phase not in (Phase.DISPATCH, Phase.PREPARE)

    def touches(self, capture_id):
        """True if the capture is one end of this move."""
        return capture_id in (self.origin, self.destination)

    def step(self, now):
        """True when the move is over, however it ended."""
        destination = self.cluster.registered(self.destination)
        if self._phase is Phase.STOP:
            self._stop(now)
        elif not destination:
            return True
        elif now >= self._due_ms and destination.obeys():
            return self._advance(destination, now)
        return False

    def _advance(self, destination, now):
        if self._phase is Phase.DISPATCH:
            destination.prepare(self.span.key)
            scanned_ms = self.cluster.scans.book(self.span.table_id, now, self.span.part)
            rest_ms = self.cluster.durations.move_ms - _DISPATCH_MS - 2 * _ORDER_MS
            self._enter(Phase.PREPARE, scanned_ms + max(rest_ms, _ORDER_MS))
        elif not self._is_supervised():
            return False
        elif self._phase is Phase.PREPARE:
            if self.cluster.holds.is_held(self.span.key, destination):
                return False
            self._enter(Phase.STOP, now + _ORDER_MS)
        elif self._phase is Phase.PROMOTE:
            self.span.node = self.destination
            destination.add_dispatcher(self.span.key)
            self._enter(Phase.START, now + _ORDER_MS)
        else:
            return True
        return False

    def _stop(self, now):
        """The origin closes the table, even if the destination has left meanwhile."""
        origin = self.cluster.registered(self.origin)
        if origin:
            linger = self.cluster.faults.find("replica_linger", origin)
            closed_ms = self._due_ms + (linger.get("ms", 10000) if linger else 0)
            if now < closed_ms or not origin.obeys():
                return
            origin.drop_dispatcher(self.span.key, now)
        self.span.node = ""
        self._enter(Phase.PROMOTE, now)
        destination = self.cluster.registered(self.destination)
        if destination and destination.obeys():
            self._advance(destination, now)

    def _enter(self, phase, due_ms):
        self._phase, self._due_ms = phase, due_ms

    def _is_supervised(self):
        coordinator = self.cluster.coordinator()
        return bool(coordinator) and coordinator.classic.supervises(self.changefeed)

    def meet_new_owner(self):
        """A new owner takes no capture for the primary of a table that is being closed."""
        if self._phase is Phase.STOP:
            self.span.node = ""
