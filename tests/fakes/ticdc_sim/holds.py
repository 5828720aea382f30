"""Holds: tables whose resolved timestamp stands still, although their sink is healthy. Times are unix milliseconds.

- tikv_holds: a large transaction, or a TiKV that restarts, holds the tables with the ids `tables`, wherever they run.
  The default is all tables of `changefeeds`, whose default is all changefeeds. Several holds can be on at once.
- puller_hangs: the process `capture` gets nothing from TiKV for these tables. They are free in any other process, so
  a restart cures a hang that names its capture by the id.

With `ago_ms`, the hold began that much earlier. The checkpoint waits for a held table, and the other tables replicate.
Holds are independent of the faults of sinks, so a hung sink can hide behind a hold.

The fault tikv_lags is no hold. TiKV delivers the rows of `changefeeds`, by default of all, `ms` late, and has always
done so. Their resolved times and checkpoints are that old, but they advance, and their tables can move.

In the new architecture, a held table leaves its process at once, because its sink is empty. The destination creates
its dispatcher, but the move lasts until the hold ends.

A moved table starts 0.5 to 1.7 s after it has closed, or after the fault's `start_ms`, so its origin may be empty by
then. Its start can make the checkpoint jump 5 to 9 s past a held table of its new process, but never past the moment
at which it has closed. Only that process' own checkpoint shows the jump. The inferred cause is the stale watermark of
own_checkpoints.py. If the held table closes before it has caught up, it restarts after its missing rows, and the judge
records `rows_lost`. TiCDC jumped only with instant scans, when a drain took two batches, and past a table that had
moved. The simulator assumes the worst, and jumps whenever no other table keeps the checkpoint back, unless the fault
says `jumps: false`.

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
_START_MIN_MS = 500
_START_MAX_MS = 1700


def _applies(fault, key, capture):
    name, table_id = key[:2]
    if name not in fault.get("changefeeds", [name]) or table_id not in fault.get("tables", [table_id]):
        return False
    return "capture" not in fault or fault["capture"] in (capture.address, capture.id)


class Holds:
    """A key names a table's span, or a changefeed's table 0, and begins with the changefeed and the table's id."""

    def __init__(self, cluster):
        self._cluster = cluster
        self._racing = []  # (operator, destination, time from close to start) of the moves that may carry a jump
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

    def begin_lag(self):
        """Sets the checkpoints back to what TiKV has delivered."""
        for name, changefeed in self._cluster.changefeeds.items():
            changefeed.checkpoint_ms = min(changefeed.checkpoint_ms, self.delivered_ms(name))

    # ---- questions

    def lag_ms(self, name):
        """Returns the changefeed's steady lag in TiKV."""
        return max((fault["ms"] for fault in self._cluster.faults.list()
                    if fault["name"] == "tikv_lags" and name in fault.get("changefeeds", [name])), default=0)

    def delivered_ms(self, name):
        """Returns how far TiKV has delivered the rows of the changefeed's tables that are not held."""
        return self._cluster.unix_ms() - self.lag_ms(name)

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
        """Notes a move whose table may carry a stale watermark when it starts."""
        key = operator.span.key
        neighbours = [other for other in destination.dispatchers if other[0] == key[0]]
        # A stale watermark is ahead of a held table only if the destination has other tables of its changefeed.
        if not neighbours:
            return
        for fault in self._faults():
            # A hung puller also holds the tables that were there before, so no watermark of its process is ahead.
            passes_neighbours = fault["name"] == "tikv_holds" and operator.kind == "move"
            omitted = [key, *neighbours] if passes_neighbours else [key]
            if fault.get("jumps", True) and any(_applies(fault, other, destination) for other in omitted):
                start_ms = fault.get("start_ms") or self._cluster.rng.randint(_START_MIN_MS, _START_MAX_MS)
                self._racing.append((operator, destination, start_ms))
                return

    def note_jump(self, changefeed):
        """Call this before the checkpoint jumps. The changefeed's held tables stay where they are."""
        for capture in self._cluster.captures:
            for key, position_ms in self.held_in(capture).items():
                if key[0] == changefeed.id and key in capture.dispatchers:
                    self._passed[capture, key] = position_ms

    def step(self, unhindered, halted, upstream_ms):
        """Only holds and moves keep the `unhindered` changefeeds back. No table of the `halted` ones replicates."""
        self._follow_passed_tables(halted)
        for race in list(self._racing):
            operator, destination, start_ms = race
            key = operator.span.key
            has_arrived = key in destination.dispatchers
            if not has_arrived and self._cluster.span_operators.get(key) is not operator:
                self._racing.remove(race)
            elif has_arrived and self._cluster.unix_ms() >= operator.closed_ms + start_ms:
                self._racing.remove(race)
                if key[0] in unhindered:
                    self._jump(operator.changefeed, destination, min(upstream_ms, operator.closed_ms))

    def _jump(self, changefeed, destination, limit_ms):
        held = {key: position_ms for capture in self._cluster.captures
                for key, position_ms in self.held_in(capture).items() if key[0] == changefeed.id}
        # The watermarks have each held table that does not move, except for a single one at the destination.
        staying = held.keys() - self._cluster.span_operators.keys()
        if len(staying) > 1 or staying - destination.dispatchers:
            return
        if not any(self.is_held(key, destination) for key in held.keys() & destination.dispatchers):
            return
        target_ms = min(min(held.values()) + self._cluster.rng.randint(_JUMP_MIN_MS, _JUMP_MAX_MS), limit_ms)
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
