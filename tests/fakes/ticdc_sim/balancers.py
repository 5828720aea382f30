"""The two balancers of the new architecture. Neither knows whether a table can close.

Each maintainer balances its changefeed's tables (maintainer/scheduler/balance.go). A drain pauses that, but the pause
is in the maintainer's memory, so a maintainer that moves forgets it. The coordinator balances the maintainers
(coordinator/scheduler/balance.go), and waits only while it sees a draining or stopping capture.

So after an undrained stop, the replacement first gets tables, and then maintainers whose tables may still be moving.
That can lose rows (removals.py). After a drain, it first gets maintainers, and then the tables of only those.

After a capture has joined, tables move within 5 s, and maintainers within 15 s. v8.5.7 and master have the drain's
pause, too. To repeat the loss with a real TiCDC, give each changefeed one busy table among idle tables, because even
writes hide it. Let MySQL's commits hang, and restart three pods with 20 s between them.

Not simulated: splits, merges, and the balance of split tables by their traffic.
"""

_TABLES_PERIOD_MS = 5000
# A maintainer keeps 500 ms between a move's two orders, and sees its end in the next poll, 200 ms later
# (operator_controller.go). So a move's operator lasts at least this long, however quick the simulated move is.
_SHORTEST_OPERATOR_MS = 700
_TABLES_BATCH = 1024  # balance-move-batch-size
_DRAIN_COOLDOWN_MS = 120000  # balanceDrainCooldown in maintainer/scheduler/drain_common.go


def step(cluster, now):
    """Runs each balancer whose timer is due."""
    for changefeed in cluster.changefeeds.values():
        if changefeed.balance_ms is None:  # as if its maintainer had run for a while
            changefeed.balance_ms = now + changefeed.gid[0] % _TABLES_PERIOD_MS
        if now >= changefeed.balance_ms:
            changefeed.balance_ms = now + _TABLES_PERIOD_MS
            _balance_tables(cluster, changefeed, now)

    coordinator, period_ms = cluster.coordinator(), cluster.family.maintainer_balance_ms
    if coordinator and coordinator.bootstrapped and now >= coordinator.balanced_ms + period_ms:
        coordinator.balanced_ms = now
        _balance_maintainers(cluster)


def note_start(changefeed, now):
    """The changefeed has a new maintainer, which knows of no earlier drain, and looks at the balance at once."""
    changefeed.balance_ms = now
    changefeed.balance_paused_until_ms = now


def _balance_tables(cluster, changefeed, now):
    """See claim_an_undrainable_balance_takes_moves_back."""
    node, spans = cluster.maintainer_node(changefeed), changefeed.spans.values()
    if not node or not changefeed.running():
        return
    if node.drain_target:
        changefeed.balance_paused_until_ms = now + _DRAIN_COOLDOWN_MS
    if now < changefeed.balance_paused_until_ms or cluster.faults.find("tables_unbalanced"):
        return
    if any(not span.node for span in spans) or cluster.span_operators_of(changefeed):
        return
    if now - changefeed.moved_table_ms < _SHORTEST_OPERATOR_MS:
        return
    for mode in changefeed.modes:
        places = {span: span.node for span in spans if span.mode == mode}
        for span, destination in _plan(cluster, places)[:_TABLES_BATCH]:
            cluster.move_span(changefeed, span, destination).balances = True


def _balance_maintainers(cluster):
    if cluster.faults.find("maintainers_unbalanced"):
        return
    running = [changefeed for changefeed in cluster.changefeeds.values() if changefeed.running()]
    sees_drain = any(capture.liveness_seen for capture in cluster.members())
    has_operators = cluster.maintainer_operators or any(map(cluster.pending_stops, cluster.members()))
    if sees_drain or has_operators or any(not changefeed.maintainer for changefeed in running):
        return
    places = {changefeed: changefeed.maintainer for changefeed in running if cluster.replicating(changefeed)}
    for changefeed, destination in _plan(cluster, places)[:cluster.family.maintainer_balance_batch]:
        cluster.move_maintainer(changefeed, destination).balances = True


def _plan(cluster, places):
    """Returns the moves, as (task, capture), that fill each registered capture up to the average, rounded down.

    places is {task: capture id}. Each move takes a random task from the fullest capture (pkg/scheduler/balance.go).
    """
    members = cluster.members()
    tasks = {capture.id: [] for capture in members}
    for task, capture_id in places.items():
        tasks.setdefault(capture_id, []).append(task)

    moves = []
    while True:
        emptiest = min(members, key=lambda capture: len(tasks[capture.id]))
        if len(tasks[emptiest.id]) >= len(places) // len(tasks):
            return moves
        fullest = max(tasks.values(), key=lambda held: (len(held), cluster.rng.random()))
        task = fullest.pop(cluster.rng.randrange(len(fullest)))
        tasks[emptiest.id].append(task)
        moves.append((task, emptiest))
