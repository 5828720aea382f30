"""Tables that are created while maintainers move, in the new architecture.

The fault creates_tables gives each of its changefeeds a new table every `every_ms`. No metric shows such a quick DDL
run, but the sink counts it (RecordDDLExecution in statistics.go), and the maintainer counts the table's operator.

A table that a move starts where its maintainer has just arrived can lift the checkpoint over a waiting CREATE TABLE
(own_checkpoints.py has the cause). The model records a loss whenever the moves have that order beside a CREATE TABLE,
although TiCDC also needs the new maintainer to start between two heartbeats.

In a later version, a maintainer that moves stops table 0, but advances its checkpoint until it has closed
(calCheckpointTs in maintainer.go), and its successor starts from there. So that replicates a table that was created
meanwhile, although no sink has run its DDL: claim_a_maintainer_that_moves_can_skip_a_create_table. In TiCDC, the
checkpoint must also happen to advance in those 0.4 s. Here it always does, unless a table's move holds it back, and the
fault always creates a table just then.
"""

from collections import Counter

from .work import Span

_WINDOW_MS = 6000  # for so long after its maintainer's move, table 0 may be behind
_FIRST_ID = 1_000_000


def step(cluster, now: float) -> None:
    _run_waiting_ddls(cluster, now)
    fault = cluster.faults.find("creates_tables")
    if not fault:
        return
    for changefeed, node in cluster.living_maintainers():
        is_due = now - changefeed.created_table_ms >= fault.get("every_ms", 1000)
        if is_due and changefeed.id in cluster.faults.changefeeds("creates_tables"):
            _create_table(cluster, changefeed, node, now)


def create_upstream(cluster) -> None:
    """Creates one table that all changefeeds replicate."""
    for changefeed in cluster.changefeeds.values():
        changefeed.waiting_tables += 1


def _run_waiting_ddls(cluster, now: float) -> None:
    for changefeed in cluster.changefeeds.values():
        is_due = changefeed.waiting_tables and changefeed.running() and cluster.replicating(changefeed)
        if is_due and (node := cluster.maintainer_node(changefeed)):
            changefeed.waiting_tables -= 1
            _create_table(cluster, changefeed, node, now)


def _add_table(changefeed) -> list[Span]:
    """Returns the spans of a new table, which run nowhere yet."""
    table = max([_FIRST_ID, *changefeed.parts]) + 1
    changefeed.parts[table] = 1
    spans = [Span(changefeed.id, table, mode, 0) for mode in changefeed.modes]
    changefeed.spans.update((span.key, span) for span in spans)
    return spans


def _create_table(cluster, changefeed, node, now: float) -> None:
    """The table starts at once, on the capture with the fewest of its changefeed's tables that is not being drained."""
    loads = Counter(span.node for span in changefeed.spans.values())
    drained_id = node.drain_target[0] if node.drain_target else None
    candidates = [capture for capture in cluster.members() if capture.up and capture.id != drained_id]
    capture = min(candidates, key=lambda candidate: loads[candidate.id])
    changefeed.created_table_ms = now
    node.executed_ddls[changefeed.id] += 1
    for span in _add_table(changefeed):
        span.node = capture.id
        capture.add_dispatcher(span.key)
        changefeed.operator_kinds[span.mode, "add"] += 1


def note_closed_maintainer(cluster, changefeed, origin) -> None:
    """Skips the tables that were created while this maintainer closed for its move."""
    if not cluster.family.is_later or cluster.span_operators_of(changefeed):
        return
    skipped = changefeed.waiting_tables + (changefeed.id in cluster.faults.changefeeds("creates_tables"))
    changefeed.waiting_tables = 0
    for _ in range(skipped):
        _add_table(changefeed)
        cluster.judge.event("create_table_skipped", changefeed=changefeed.id, by_drain=origin.liveness > 0)


def note_arrival(cluster, operator, now: float) -> None:
    """Records the loss if this finished move of a table has followed its maintainer."""
    changefeed = operator.changefeed
    has_followed = operator.destination == changefeed.maintainer and now - changefeed.created_ms < _WINDOW_MS
    if operator.kind != "move" or not changefeed.created_ms or not has_followed:
        return
    if changefeed.created_table_ms >= changefeed.created_ms:
        cluster.judge.event("new_table_loses_rows", changefeed=changefeed.id, origin=operator.origin,
                            in_return=operator.balances)
