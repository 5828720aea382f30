"""Family C, the classic architecture: the owner, which ticks a scheduler for each running changefeed.

classic_scheduler.py decides which tables move, classic_move.py moves them, and classic_endpoints.py is the API.
A new owner knows the changefeeds a moment after its election, and nothing of its predecessor's plans.
"""

from collections import defaultdict

from . import sinks
from .classic_scheduler import Scheduler

_LOAD_MS = 100
_TICK_MS = 50
_VERSIONS_MAX = 2


def state_of(cluster, changefeed):
    """The state in classic's words.

    A changefeed that waits for a retry is pending, and holds nothing. One whose sink fails is in warning, and holds its
    tables. So says tiflow's cdc/owner/feed_state_manager.go.
    """
    if changefeed.state == "warning":
        return "pending"
    failing = (cluster.faults.find("sink_fails") or {}).get("changefeeds", ())
    return "warning" if changefeed.running() and changefeed.id in failing else changefeed.state


class Owner:
    """What the owner object knows; nothing of it outlives the owner."""

    def __init__(self, cluster, coordinator):
        self._cluster = cluster
        self._coordinator = coordinator
        self._loaded = False
        self._tick_ms = coordinator.created_ms
        self.schedulers = {}  # by changefeed id
        self.is_closed = False  # it was asked to resign, and does so at the end of its next whole tick

    def ticks(self):
        """True unless a fault keeps the owner from running its changefeeds.

        With three versions among the listed captures, a tick ends after the API's jobs (Tick in cdc/owner/owner.go).
        The oldest and the newest version that an owner supports are not simulated.
        """
        if len({capture.version for capture in self._cluster.members()}) > _VERSIONS_MAX:
            return False
        if sinks.holds_owner(self._cluster, self._coordinator.capture):
            return False
        return not self._cluster.faults.find("owner_does_not_tick", self._coordinator.capture)

    def changefeeds(self):
        """Those in its memory: none until the first tick."""
        return list(self._cluster.changefeeds.values()) if self._loaded else []

    def initialized(self):
        """True if each listed capture has reported to the scheduler of each normal changefeed."""
        schedulers = [self.schedulers.get(changefeed.id) for changefeed in self._normal()]
        return self._loaded and all(scheduler and scheduler.initialized() for scheduler in schedulers)

    def supervises(self, changefeed):
        """True if the owner gives the orders that the changefeed's moves wait for."""
        scheduler = self.schedulers.get(changefeed.id)
        return bool(scheduler) and scheduler.knows_tables and self.ticks()

    def drain(self, target):
        """Returns the count of the drain call. It skips changefeeds in warning: only a mark moves their tables."""
        schedulers = [self.schedulers.get(changefeed.id) for changefeed in self._normal()]
        return sum(scheduler.request_drain(target.id) if scheduler else 1 for scheduler in schedulers)

    def _normal(self):
        return [changefeed for changefeed in self.changefeeds() if state_of(self._cluster, changefeed) == "normal"]

    def step(self, now):
        """Runs a tick, if one is due."""
        if now < self._tick_ms or not self.ticks():
            return
        if self.is_closed:
            self._coordinator.capture.closes_sinks = False
            self._cluster.election.resign(self._coordinator.capture)
            return
        self._tick_ms = max(self._tick_ms + _TICK_MS, now)
        self._loaded = self._loaded or now - self._coordinator.created_ms >= _LOAD_MS
        if not self._coordinator.bootstrapped:
            return
        members = {capture.id: capture for capture in self._cluster.members()}
        moves = defaultdict(list)
        for move in self._cluster.span_operators.values():
            moves[move.changefeed.id].append(move)
        self.schedulers = {
            changefeed.id: self.schedulers.get(changefeed.id) or Scheduler(self._cluster, changefeed)
            for changefeed in self.changefeeds() if changefeed.running()}
        for name, scheduler in self.schedulers.items():
            scheduler.tick(now, members, moves[name])


def is_halted(cluster):
    """True if there is an owner that does not run its changefeeds. Their checkpoints then stand still."""
    coordinator, leader = cluster.coordinator(), cluster.election.leader()
    if leader and not leader.registered:
        return True
    if leader and sinks.holds_owner(cluster, leader):  # also after SIGTERM, when it has no owner object here
        return True
    return cluster.family.classic and bool(coordinator) and not coordinator.classic.ticks()


def step(cluster, now):
    """Runs in every step of a cluster of this family."""
    if not cluster.placed:
        _place_first(cluster)
    coordinator = cluster.coordinator()
    if coordinator and cluster.placed:
        coordinator.classic.step(now)


def _place_first(cluster):
    """Places all tables at once, evenly, as soon as the expected captures are there."""
    coordinator = cluster.coordinator()
    nodes = sorted((capture for capture in cluster.members() if capture.up), key=lambda capture: capture.address)
    if len(nodes) < cluster.expect or not coordinator or not coordinator.bootstrapped:
        return
    spans = [span for changefeed in cluster.changefeeds.values() for span in changefeed.spans.values()]
    for index, span in enumerate(spans):
        span.node = nodes[index % len(nodes)].id
        nodes[index % len(nodes)].add_dispatcher(span.key)
    cluster.placed = True
    cluster.judge.event("placed", captures=len(nodes), changefeeds=len(cluster.changefeeds), spans=len(spans))
