"""The write leases of a later version, and how soon it unlists a capture.

A capture may write for 5 s after the coordinator's last grant (pkg/writelease). A capture in Stopping gets no grant.
The coordinator's own capture gets one only if no other capture is listed, or if another capture confirms it that is
not in Stopping (coordinator/capture_write_lease.go). So beside a drained peer, the second of two captures writes
nothing: claim_a_drained_capture_stops_the_writes_of_its_only_peer. Its tables then behave as in stalls.py.

A capture that ends cleanly says in its key that it writes no more, and is unlisted with that key
(pkg/orchestrator/reactor_state.go): claim_a_later_version_unlists_a_stopped_capture_at_once.

Not simulated: the lease's second proof, from etcd, the gap of a heartbeat after each election, and that leases are off
while a capture of v8.5.8 is listed.
"""

from .capture import Capture

LEASE_MS = 5000
_STOPPING = 2
_REMOVE_MS = 10000


def _peers(cluster, capture: Capture) -> list[Capture]:
    return [peer for peer in cluster.members() if peer is not capture]


def _can_renew(capture: Capture) -> bool:
    return capture.up and capture.liveness != _STOPPING


def _is_granted(cluster, capture: Capture) -> bool:
    coordinator = cluster.coordinator()
    if not coordinator or not _can_renew(capture):
        return False
    peers = _peers(cluster, capture)
    return capture is not coordinator.capture or not peers or any(map(_can_renew, peers))


def _is_due_to_a_drain(cluster, capture: Capture) -> bool:
    """True if a drain has brought this capture to Stopping, or a peer that could otherwise confirm its lease."""
    witnesses = _peers(cluster, capture) if capture.coordinator else []
    return any(each.up and each.is_drained for each in [capture, *witnesses])


def step(cluster, now: float) -> None:
    """Renews the leases, and tells the judge when a capture with tables begins or ceases to be unable to write."""
    for capture in cluster.members():
        if capture.granted_ms is None or _is_granted(cluster, capture):
            capture.granted_ms = now
        capture.lacks_lease = capture.up and now - capture.granted_ms >= LEASE_MS
        is_blocked = capture.lacks_lease and bool(capture.dispatchers)
        if is_blocked and not capture.is_blocked:
            cluster.judge.event("writes_blocked", capture_id=capture.id, by_drain=_is_due_to_a_drain(cluster, capture))
        elif capture.is_blocked and not is_blocked:
            cluster.judge.event("writes_allowed", capture_id=capture.id)
        capture.is_blocked = is_blocked


def is_unlisted(cluster, capture: Capture, keyless_ms: float) -> bool:
    """True if a capture whose key went so long ago leaves the list. A successor at its address shortens the wait."""
    if capture.has_stopped_writes:
        return True
    has_successor = any(peer.address == capture.address and peer.up for peer in _peers(cluster, capture))
    return keyless_ms >= (LEASE_MS if has_successor else max(cluster.durations.ttl_ms / 2, _REMOVE_MS))
