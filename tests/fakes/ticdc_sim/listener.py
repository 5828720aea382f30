"""The connections to one capture's port: those in use, and those that other captures have left open.

TiCDC accepts at most 1,000 at a time (server/module_http.go). Further clients get no response until there is room.
With TLS a capture builds a new HTTP client for each request that it sends (pkg/httputil), so the connection is never
used again. It stays open until Go's idle timeout, or until the process that opened it exits.

See claim_a_capture_is_silent_at_a_thousand_connections.
"""

import contextlib

CONNECTIONS_MAX = 1000
IDLE_MS = 90000
_ACCEPT_POLL_SECONDS = 0.1


class Listener:
    """Counts the connections of a capture. Its methods take the cluster's lock."""

    def __init__(self, cluster, capture):
        self._cluster = cluster
        self._capture = capture
        self._in_use = 0
        self._idle = []  # (the time at which it is closed, the capture that opened it)

    def count(self):
        """The connections that are open now."""
        with self._cluster.lock:
            now = self._cluster.now()
            self._idle = [(end_ms, opener) for end_ms, opener in self._idle if now < end_ms and opener.serving()]
            return self._in_use + len(self._idle)

    @contextlib.contextmanager
    def connection(self, patience_ms=float("inf"), left_open_by=None):
        """Holds a connection for the block. Raises TimeoutError if the port has no room within patience_ms."""
        deadline_ms = self._cluster.now() + patience_ms
        while not self._accept():
            if self._cluster.now() >= deadline_ms:
                raise TimeoutError(self._capture.address)
            self._cluster.clock.sleep(_ACCEPT_POLL_SECONDS)
        try:
            yield
        finally:
            with self._cluster.lock:
                self._in_use -= 1
                if left_open_by:
                    self._idle.append((self._cluster.now() + IDLE_MS, left_open_by))

    def _accept(self):
        with self._cluster.lock:
            count = self.count()
            if count >= CONNECTIONS_MAX:
                return False
            self._in_use += 1
            self._cluster.judge.connections(self._capture.address, count + 1)
            return True
