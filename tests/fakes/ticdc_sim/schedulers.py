"""TiCDC's own schedulers: place what is absent (basic), empty the drain target (drain, N1). The balancers are in balancers.py.

Claims: they choose by belief, know nothing of dead processes whose key is still there, and in N0 and M nothing of draining. Dispatcher
schedulers run where the maintainer is, so they stand still while it is gone. Split and merge are not simulated.
"""

from collections import Counter
from math import ceil

from . import incidents


def place_maintainers(cluster):
    """Every 500 ms. Frozen in N1 while a draining node is seen and no session is known, as after a failover."""
    coordinator = cluster.coordinator()
    if not coordinator or not coordinator.bootstrapped:
        return
    nodes = cluster.members()
    if cluster.family.native_drain:
        if any(c.liveness_seen for c in nodes) and not coordinator.native.session:
            return
        nodes = [c for c in nodes if not c.liveness_seen]
    for changefeed in cluster.changefeeds.values():
        if nodes and changefeed.state == "normal" and not changefeed.maintainer and changefeed.id not in cluster.maintainer_operators:
            cluster.move_maintainer(changefeed, cluster.least_maintainers(nodes))


def place_spans(cluster):
    """Every 500 ms, by each maintainer: anywhere but on the drain target that its node knows of."""
    for changefeed, node in cluster.living_maintainers():
        absent = [s for s in changefeed.spans.values() if not s.node and s.key not in cluster.span_operators]
        nodes = [c for c in cluster.members() if not (node.drain_target and node.drain_target[0] == c.id)]
        if absent and nodes:
            load = _load(cluster, changefeed)
            for span in absent:
                _send(cluster, changefeed, span, nodes, load)


def drain_spans(cluster):
    """N1, every 200 ms, by each maintainer that is not itself on the target; excludes the target only."""
    for changefeed, node in cluster.living_maintainers():
        if not node.drain_target or changefeed.maintainer == node.drain_target[0] or incidents.is_forgotten(cluster, changefeed):
            continue
        target, epoch = node.drain_target
        nodes = [c for c in cluster.members() if c.id != target]
        if nodes and cluster.registered(target):
            load = _load(cluster, changefeed)
            for mode in changefeed.modes:
                _drain_mode(cluster, changefeed, mode, target, epoch, nodes, load)


def _drain_mode(cluster, changefeed, mode, target, epoch, nodes, load):
    """claim_requested_moves_use_the_slots_of_a_native_drain"""
    spans = [s for s in changefeed.spans.values() if s.node == target and s.mode == mode]
    if not changefeed.drain_limit or changefeed.drain_limit[0] != epoch:
        changefeed.drain_limit = (epoch, {})
    limit = changefeed.drain_limit[1].setdefault(mode, max(10, ceil(len(spans) / 100)))
    room = limit - sum(op.origin == target and op.span.mode == mode for op in cluster.span_operators_of(changefeed))
    for span in [s for s in spans if s.key not in cluster.span_operators][:max(room, 0)]:
        _send(cluster, changefeed, span, nodes, load)


def refill(cluster, capture):
    """A process that has restarted in the pod of a drained capture gets its share of the tables at once.

    TiCDC's balance may pause for two minutes after a drain, but new tables and retried changefeeds go to the emptiest capture
    at any time. The simulator assumes the worst, so that a test cannot take such a process for empty."""
    if not capture.up or capture.liveness or not capture.registered:
        return
    nodes = sum(c.up for c in cluster.members())
    for changefeed in cluster.movable():
        settled = [s for s in changefeed.spans.values() if s.node not in ("", capture.id) and s.key not in cluster.span_operators]
        for span in settled[:len(changefeed.spans) // nodes]:
            cluster.move_span(changefeed, span, capture).balances = True


def _load(cluster, changefeed):
    """Spans per node, those in flight counted where they go."""
    operators = cluster.span_operators
    return Counter(operators[s.key].destination if s.key in operators else s.node for s in changefeed.spans.values())


def _send(cluster, changefeed, span, nodes, load):
    destination = min(nodes, key=lambda c: (load[c.id], cluster.rng.random()))
    load[span.node] -= 1
    load[destination.id] += 1
    cluster.move_span(changefeed, span, destination)
