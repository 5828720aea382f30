"""What settles by itself: the first placement, bootstrap of maintainers, the loss of a node, a new coordinator; and the judge's look at it.

Claims: a maintainer or coordinator that starts believes what the registered processes tell it, and needs an answer of each of them, so a
dead process that still holds its key blocks both.
"""

from collections import Counter

from . import balancers, classic, closing, incidents, own_checkpoints, pauses, stalls

LOOK_MS = 200  # between two calls of look_at_homes
LAG_MS = 400  # of a healthy changefeed
_CATCH_UP_MS = 2000  # in each look, 200 ms apart: what was missed is replicated ten times as fast as time passes


def place_first(cluster):
    """All work at once, evenly, as soon as the expected captures are there.

    It begins at the coordinator, so that the layout does not depend on which process has started first."""
    coordinator = cluster.coordinator()
    nodes = sorted((c for c in cluster.members() if c.up), key=lambda c: c.address)
    if cluster.placed or len(nodes) < cluster.expect or not coordinator or not coordinator.bootstrapped:
        return
    nodes.sort(key=lambda node: node is not coordinator.capture)
    spans = 0
    for index, changefeed in enumerate(cluster.changefeeds.values()):
        node = nodes[index % len(nodes)]
        node.add_maintainer(changefeed)
        changefeed.maintainer = node.id
        for span in changefeed.spans.values():
            nodes[(spans + span.mode) % len(nodes)].add_dispatcher(span.key)
            spans += 1
        changefeed.adopt_truth(nodes)
    for node in nodes:  # as in processes that have run for a while; a new one tells it up to 5 s late
        node.broker_gauge = node.brokers(cluster.now())
    cluster.log_coordinator.catch_up()
    cluster.placed = True
    cluster.judge.event("placed", captures=len(nodes), changefeeds=len(cluster.changefeeds), spans=spans)


def bootstrap_maintainers(cluster, now):
    members = cluster.members()
    if not all(c.up for c in members):
        return
    for changefeed in cluster.changefeeds.values():
        node = cluster.registered(changefeed.maintainer)
        if node and not changefeed.bootstrapped and changefeed.id in node.maintainers and now >= changefeed.bootstrap_ms:
            changefeed.adopt_truth(members)
            balancers.note_start(changefeed, now)
            cluster.restarts.note_start(changefeed, cluster.removals.restore(changefeed))


def take_over(cluster):
    """A new coordinator has bootstrapped: it knows where maintainers are, and nothing of the moves of its predecessor."""
    for changefeed in cluster.changefeeds.values():
        cluster.cancel_maintainer_operator(changefeed)
        pauses.note_take_over(cluster, changefeed)
        home = next((c for c in cluster.members() if changefeed.id in c.maintainers), None)
        if home:
            changefeed.maintainer = home.id
        else:
            changefeed.lose_maintainer()


def notice_departures(cluster):
    """The coordinator marks maintainers of lost nodes absent, each living maintainer its spans."""
    coordinator = cluster.coordinator()
    for changefeed in cluster.changefeeds.values():
        if (coordinator and coordinator.bootstrapped and changefeed.maintainer and not cluster.registered(changefeed.maintainer)
                and changefeed.id not in cluster.maintainer_operators):
            changefeed.lose_maintainer()
    members = {capture.id for capture in cluster.members()}
    for changefeed, _ in cluster.living_maintainers():
        for span in changefeed.spans.values():
            if span.node and span.node not in members and span.key not in cluster.span_operators:
                span.node = ""


def look_at_homes(cluster):
    """What must run, and where it really runs: the judge is told, and checkpoints follow."""
    if not cluster.placed:
        _advance_checkpoints(cluster, cluster.changefeeds, float("inf"))  # as if they had run for a while
        return
    running = [cf for cf in cluster.changefeeds.values() if cf.running()]
    wanted = []
    if not cluster.family.classic:
        wanted = [(cf.id, "maintainer") for cf in running] + [(cf.id, "trigger", mode) for cf in running for mode in cf.modes]
    wanted += [span.key for cf in running for span in cf.spans.values()]
    homes = Counter()
    for capture in cluster.captures:
        homes.update((cf, "maintainer") for cf in capture.maintainers)
        homes.update((cf, "trigger", mode) for cf, mode in capture.triggers)
        homes.update(capture.dispatchers)
    cluster.judge.homes(wanted, homes)
    moving = _moving_tables(cluster)
    for changefeed in running:
        if changefeed.redo:
            changefeed.redo.step(cluster, moving)
    homeless = {key for key in wanted if not homes[key]}
    waiting = {key[0] for key in homeless - moving.keys()} | stalls.stalled(cluster)  # for a part of their work
    halted = cluster.faults.changefeeds("sink_hangs", "sink_fails") | closing.stalled(cluster) | pauses.stalled(cluster)
    if classic.is_halted(cluster):
        halted.update(cluster.changefeeds)
    before = {cf.id: cf.checkpoint_ms for cf in running}
    upstream_ms = cluster.unix_ms() - LAG_MS
    unhindered = before.keys() - waiting - halted
    _advance_checkpoints(cluster, unhindered, _CATCH_UP_MS, moving.values())
    cluster.holds.step(unhindered, halted, upstream_ms)
    advancing = {cf.id for cf in running if cf.checkpoint_ms > before[cf.id]}
    own_checkpoints.step(cluster, waiting.union(cluster.holds.limits()) - halted, advancing, upstream_ms)
    _advance_checkpoints(cluster, closing.creeping(cluster), most_ms=1)
    for name, rate in stalls.backlog_rates(cluster).items():
        if name in before.keys() - halted:
            _advance_checkpoints(cluster, [name], round(rate * LOOK_MS), moving.values())
    cluster.judge.replication([key for key in homeless | moving.keys() if key[1:] in cluster.changefeeds[key[0]].spans],
                              max((cluster.unix_ms() - cf.checkpoint_ms for cf in running), default=0))


def _moving_tables(cluster):
    """{span key: operator} of the tables that stand still for a move. A classic origin replicates until the destination is ready."""
    if cluster.family.classic:
        return {}
    return {key: operator for key, operator in cluster.span_operators.items() if not incidents.frozen(cluster, operator)}


def _advance_checkpoints(cluster, changefeeds, most_ms, operators=()):
    """That of a changefeed stands still while any part of it runs nowhere, does not pass the last report of a moving table,
    a held table or the redo log, and never goes back."""
    known_ms = {name: cluster.holds.delivered_ms(name) for name in cluster.changefeeds}
    for operator in operators:
        known_ms[operator.changefeed.id] = min(known_ms[operator.changefeed.id], operator.reported_ms)
    for name, limit_ms in cluster.holds.limits().items():
        known_ms[name] = min(known_ms[name], limit_ms + LAG_MS)
    for changefeed in map(cluster.changefeeds.get, changefeeds):
        changefeed.held_ms = 0 if changefeed.redo else cluster.holds.delivered_ms(changefeed.id) - known_ms[changefeed.id]
        if changefeed.redo and cluster.placed:
            known_ms[changefeed.id] = min(known_ms[changefeed.id], changefeed.redo.position_ms())
        changefeed.checkpoint_ms = max(changefeed.checkpoint_ms, min(known_ms[changefeed.id] - LAG_MS, changefeed.checkpoint_ms + most_ms))
