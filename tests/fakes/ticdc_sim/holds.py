"""Holds: tables whose resolved timestamp stands still, although their sink is healthy. Times are unix milliseconds.

- tikv_holds: a large transaction, or a TiKV that restarts, holds the tables with the ids `tables`, wherever they run.
  The default is all tables of `changefeeds`, whose default is all changefeeds. Several holds can be on at once.
- puller_hangs: the process `capture` gets nothing from TiKV for these tables. They are free in any other process, so
  a restart cures a hang that names its capture by the id.

With `ago_ms`, the hold began that much earlier. The checkpoint waits for a held table, and the other tables replicate.
Holds are independent of the faults of sinks, so a hung sink can hide behind a hold.

In the new architecture, a held table leaves its process at once, because its sink is empty. The destination creates
its dispatcher, but the move lasts until the hold ends. Meanwhile the checkpoint jumps 5 to 9 s past the table, and only
the destination's own checkpoint shows that. The inferred cause is the stale watermark of own_checkpoints.py. If the
table closes again before it has caught up, it restarts after its missing rows, and the judge records `rows_lost`.
TiCDC jumped only with instant scans, and when a drain took two batches. The simulator assumes the worst, and jumps
whenever no other table keeps the checkpoint back, unless the fault says `jumps: false`.

A classic destination cannot prepare a held table (updateReceivedSorterResolvedTs in table_sink_wrapper.go). So the
table stays at its origin, and a drain begins no further batch, while single moves of the other tables still work.

All of this was seen on release-8.5 and on tiflow's v8.5.7, with a stand-in for TiKV. It is no claim of tests/contract,
which cannot hold a table. Not simulated: that eight held tables stop their changefeed's other tables in a classic
process, because its sink manager serves only the eight slowest.
"""

import math

from . import stalls

FAULTS = ("tikv_holds", "puller_hangs")
_JUMP_MIN_MS = 5000
_JUMP_MAX_MS = 9000


def _applies(fault, key, capture):
    name, table_id = key[:2]
    if name not in fault.get("changefeeds", [name]) or table_id not in fault.get("tables", [table_id]):
        return False
    return "capture" not in fault or fault["capture"] in (capture.address, capture.id)


class Holds:
    """A key names a table's span, or a changefeed's table 0, and begins with the changefeed and the table's id."""

    def __init__(self, cluster):
        self._cluster = cluster
        self._racing = []  # the moves of held tables that have not yet made their checkpoint jump
        self._passed = {}  # (capture, key) -> how far that dispatcher is, which a jump has left behind

    def _faults(self):
        return [fault for fault in self._cluster.faults.list() if fault["name"] in FAULTS]

    def begin(self, fault):
        """Notes where the hold stands, and sets the checkpoints back to that."""
        fault["resolved_ms"] = self._cluster.unix_ms() - fault.get("ago_ms", 0)
        for capture in self._cluster.captures:
            for name in {key[0] for key in capture.dispatchers if _applies(fault, key, capture)}:
                changefeed = self._cluster.changefeeds[name]
                changefeed.checkpoint_ms = min(changefeed.checkpoint_ms, fault["resolved_ms"])

    # ---- questions

    def _resolved_ms(self, key, capture):
        """Returns infinity if the table is not held in this process."""
        positions = (fault["resolved_ms"] for fault in self._faults() if _applies(fault, key, capture))
        return min(positions, default=math.inf)

    def is_held(self, key, capture):
        """True if the table gets nothing from TiKV in this process."""
        return self._resolved_ms(key, capture) < math.inf

    def held_in(self, capture):
        """Returns {key: how far it can get} for the process' held dispatchers, and for those behind a jump."""
        found = {}
        triggers = {(name, 0, mode) for name, mode in capture.triggers}
        for key in capture.dispatchers | triggers if self._faults() else ():
            resolved_ms = self._resolved_ms(key, capture)
            if resolved_ms < math.inf:
                # A dispatcher that is created after a jump starts at the checkpoint.
                found[key] = max(resolved_ms, self._cluster.changefeeds[key[0]].checkpoint_ms)
        found.update((key, true_ms) for (home, key), true_ms in self._passed.items()
                     if home is capture and key in capture.dispatchers)
        return found

    def limits(self):
        """Returns {changefeed id: the time that its checkpoint cannot pass} for the changefeeds with a held table."""
        positions = [item for capture in self._cluster.captures for item in self.held_in(capture).items()]
        for key, operator in self._cluster.span_operators.items() if self._faults() else ():
            destination = self._cluster.registered(operator.destination)
            if destination and self.is_held(key, destination):
                positions.append((key, self._resolved_ms(key, destination)))
        limits = {}
        for (name, *_), position_ms in positions:
            limits[name] = min(position_ms, limits.get(name, position_ms))
        return limits

    # ---- the jump, in the new architecture

    def note_move(self, operator, destination):
        """A stale watermark is ahead of a held table only if the destination has other tables of its changefeed."""
        key = operator.span.key
        may_jump = any(fault.get("jumps", True) for fault in self._faults() if _applies(fault, key, destination))
        if may_jump and any(other[0] == key[0] for other in destination.dispatchers):
            self._racing.append((operator, destination))

    def note_jump(self, changefeed):
        """Call this before the checkpoint jumps. The changefeed's held tables stay where they are."""
        for capture in self._cluster.captures:
            for key, position_ms in self.held_in(capture).items():
                if key[0] == changefeed.id and key in capture.dispatchers:
                    self._passed[capture, key] = position_ms

    def step(self, unhindered, halted, upstream_ms):
        """Only holds and moves keep the `unhindered` changefeeds back. No table of the `halted` ones replicates."""
        self._follow_passed_tables(halted)
        for operator, destination in list(self._racing):
            key = operator.span.key
            is_under_way = self._cluster.span_operators.get(key) is operator
            if is_under_way and key not in destination.dispatchers:
                continue
            self._racing.remove((operator, destination))
            if is_under_way and key[0] in unhindered and self.is_held(key, destination):
                self._jump(operator.changefeed, upstream_ms)

    def _jump(self, changefeed, upstream_ms):
        held = {key: position_ms for capture in self._cluster.captures
                for key, position_ms in self.held_in(capture).items() if key[0] == changefeed.id}
        # A held table that does not move is in its process' watermark.
        if held.keys() - self._cluster.span_operators.keys():
            return
        target_ms = min(min(held.values()) + self._cluster.rng.randint(_JUMP_MIN_MS, _JUMP_MAX_MS), upstream_ms)
        if target_ms > max(changefeed.checkpoint_ms, *held.values()):
            self.note_jump(changefeed)
            changefeed.checkpoint_ms = target_ms
            self._cluster.judge.event("jump", changefeed=changefeed.id, unix_ms=target_ms)

    def _follow_passed_tables(self, halted):
        """A table behind a jump either closes, which loses its rows, or catches up."""
        for capture, key in list(self._passed):
            is_sick = key[0] in halted or key[0] in stalls.hung_in(self._cluster, capture)
            if key not in capture.dispatchers:
                self._record_loss(capture, key, self._passed.pop((capture, key)))
            elif not is_sick and not self.is_held(key, capture):
                del self._passed[capture, key]

    def _record_loss(self, capture, key, true_ms):
        changefeed = self._cluster.changefeeds[key[0]]
        if not capture.up:
            how = "stop"
        elif changefeed.running():
            how = "move"
        else:
            how = "pause"
        if changefeed.checkpoint_ms > true_ms:
            self._cluster.judge.event("rows_lost", changefeed=changefeed.id, table=key[1], how=how,
                                      capture_id=capture.id, from_ms=true_ms, to_ms=changefeed.checkpoint_ms)
