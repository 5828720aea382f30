"""The redo log of a changefeed in the new architecture: how far it is written, as the ordinary dispatchers know it.

An ordinary dispatcher holds each event back until the log has passed it (dispatcher/event_dispatcher.go). That includes
the first event of a new dispatcher, which ends its move. The log is as far as the slowest redo dispatcher, and a redo
dispatcher that moves counts with its origin's last report (calculateNewRedoCheckpointTs in maintainer.go).

See claim_only_the_move_of_an_ordinary_dispatcher_waits_for_the_redo_log. Times are unix milliseconds.
"""

from collections import deque

REDO_MODE = 1
_COMPUTE_MS = 1000  # the maintainer's periodRedoInterval
_FLUSH_ROUNDS = 2  # consistent.flush-interval, in those periods
_HEARTBEAT_MS = 400  # the age of what the maintainer knows of a running dispatcher
_HISTORY_MAX = 8  # flushes: they reach back beyond a capture's last report


class RedoLog:
    """The maintainer computes the log's position on one timer, and the dispatchers learn of it on another."""

    def __init__(self, changefeed, created_ms):
        self._changefeed = changefeed
        self._rounds = 0
        self._due_ms = created_ms
        self._computed_ms = created_ms
        self._flushes = deque([(created_ms, created_ms)], _HISTORY_MAX)  # (when, the position)

    def position_ms(self, at_ms=float("inf")):
        """Returns how far the dispatchers knew the log to be written at that time. The default is now."""
        return max((position for when, position in self._flushes if when <= at_ms), default=self._flushes[0][1])

    def step(self, cluster, moving):
        """moving: {span key: operator} of the tables that stand still for a move."""
        now_ms = cluster.unix_ms()
        if now_ms < self._due_ms:
            return
        self._due_ms = now_ms - now_ms % _COMPUTE_MS + _COMPUTE_MS
        self._rounds += 1
        if self._rounds % _FLUSH_ROUNDS == 0:
            self._flushes.append((now_ms, self._computed_ms))
        if cluster.maintainer_node(self._changefeed):
            self._computed_ms = max(self._computed_ms, self._slowest_ms(cluster, moving) - _HEARTBEAT_MS)

    def _slowest_ms(self, cluster, moving):
        """Returns 0 if a redo dispatcher neither moves nor runs."""
        keys = {span.key for span in self._changefeed.spans.values() if span.mode == REDO_MODE}
        running = (capture.dispatchers for capture in cluster.captures if capture.obeys())
        if keys.difference(moving, *running):
            return 0
        limit_ms = cluster.holds.limits().get(self._changefeed.id, cluster.unix_ms())
        return min([limit_ms, *(moving[key].reported_ms for key in keys & moving.keys())])
