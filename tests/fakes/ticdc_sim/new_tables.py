"""Tables that are created while maintainers move, in the new architecture.

The fault creates_tables gives each of its changefeeds a new table every `every_ms`. No metric shows such a quick DDL
run, but the sink counts it (RecordDDLExecution in statistics.go), and the maintainer counts the table's operator.

A table that a move starts where its maintainer has just arrived can lift the checkpoint over a waiting CREATE TABLE
(own_checkpoints.py has the cause). The model records a loss whenever the moves have that order beside a CREATE TABLE,
although TiCDC also needs the new maintainer to start between two heartbeats.
"""

from collections import Counter

from .work import Span

_WINDOW_MS = 6000  # for so long after its maintainer's move, table 0 may be behind
_FIRST_ID = 1_000_000


def step(cluster, now: float) -> None:
    fault = cluster.faults.find("creates_tables")
    if not fault:
        return
    for changefeed, node in cluster.living_maintainers():
        is_due = now - changefeed.created_table_ms >= fault.get("every_ms", 1000)
        if is_due and changefeed.id in cluster.faults.changefeeds("creates_tables"):
            _create_table(cluster, changefeed, node, now)


def _create_table(cluster, changefeed, node, now: float) -> None:
    """The table starts at once, on the capture with the fewest of its changefeed's tables that is not being drained."""
    table = max(_FIRST_ID, *changefeed.parts) + 1
    loads = Counter(span.node for span in changefeed.spans.values())
    drained_id = node.drain_target[0] if node.drain_target else None
    candidates = [capture for capture in cluster.members() if capture.up and capture.id != drained_id]
    capture = min(candidates, key=lambda candidate: loads[candidate.id])
    changefeed.parts[table] = 1
    changefeed.created_table_ms = now
    node.executed_ddls[changefeed.id] += 1
    for mode in changefeed.modes:
        span = changefeed.spans[table, mode, 0] = Span(changefeed.id, table, mode, 0)
        span.node = capture.id
        capture.add_dispatcher(span.key)
        changefeed.operator_kinds[mode, "add"] += 1


def note_arrival(cluster, operator, now: float) -> None:
    """Records the loss if this finished move of a table has followed its maintainer."""
    changefeed = operator.changefeed
    has_followed = operator.destination == changefeed.maintainer and now - changefeed.created_ms < _WINDOW_MS
    if operator.kind != "move" or not changefeed.created_ms or not has_followed:
        return
    if changefeed.created_table_ms >= changefeed.created_ms:
        cluster.judge.event("new_table_loses_rows", changefeed=changefeed.id, origin=operator.origin,
                            in_return=operator.balances)
