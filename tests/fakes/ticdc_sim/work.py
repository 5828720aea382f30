"""Changefeeds and their spans as the coordinator and the maintainers believe them to be. The truth is in capture.py.

Claims: a changefeed is absent, bound to a node, or bootstrapped there; each span has a node or none. A maintainer that has just
bootstrapped believes what the nodes told it. Each part of a table is one span per mode; a table that is not split has one part.
States are normal, warning, stopped and finished.
"""

from collections import Counter

from .pauses import Pause
from .redo import RedoLog
from .sinks import DEFAULT_URI


class Span:
    def __init__(self, changefeed_id, table_id, mode, part):
        self.key = (changefeed_id, table_id, mode, part)
        self.node = ""

    @property
    def table_id(self):
        return self.key[1]

    @property
    def mode(self):
        return self.key[2]

    @property
    def part(self):
        return self.key[3]


class Changefeed:
    def __init__(self, name, parts, redo, rng, created):
        """parts: {table id: its number of parts}."""
        self.id = name
        self.keyspace = "default"
        self.sink_uri = DEFAULT_URI
        self.splits = False  # enable_table_across_nodes
        self.parts = parts
        self.redo = RedoLog(self, int(created * 1000)) if redo else None
        self.modes = (0, 1) if redo else (0,)
        self.state = "normal"
        self.pause = Pause()
        self.created = created
        self.gid = (rng.getrandbits(64), rng.getrandbits(64))
        self.maintainer = None  # the coordinator's belief: capture id
        self.previous_maintainer_addr = ""
        self.closed_on = None  # the capture whose closed maintainer still gets the requests, until its successor is created
        self.bootstrapped = False
        self.created_ms = 0.0  # when its maintainer was created by an operator
        self.bootstrap_ms = 0.0  # when a maintainer that exists may finish bootstrapping
        self.balance_ms = None  # when its maintainer's balance timer fires next
        self.moved_table_ms = float("-inf")  # when the last move of one of its tables began
        self.balance_paused_until_ms = 0.0  # by a drain that its present maintainer has seen
        self.spans = {(table, mode, part): Span(name, table, mode, part)
                      for mode in self.modes for table, count in parts.items() for part in range(count)}
        self.checkpoint_ms = int(created * 1000)  # all before is replicated
        self.held_ms = 0  # by how much its moving tables hold the checkpoint back, while its other tables replicate
        self.ahead_ms = 0  # how far its healthy tables are while the checkpoint is behind them, or 0: see own_checkpoints.py
        self.jumped_from_ms = 0  # how far its hung tables are after a jump of the checkpoint, or 0: the same file
        self.operator_kinds = Counter()  # by (mode, kind): the operators that its maintainer has had
        self.created_table_ms = 0.0  # see new_tables.py
        self.waiting_tables = 0  # created upstream, while table 0 has yet to run their DDLs: the same file
        self.abandoned_operators = Counter()  # by (mode, kind): those that a stop has left unfinished, until its maintainer has gone
        self.report = None  # (epoch, dispatchers on the target, moves off it): the maintainer's last status about a drain
        self.drain_limit = None  # (epoch, {mode: concurrent moves})

    def running(self):
        """One in warning waits for a retry, and holds nothing anywhere."""
        return self.state == "normal"

    def lose_maintainer(self):
        self.maintainer = None
        self.closed_on = None
        self.bootstrapped = False

    def known_spans(self, now):
        """A closed maintainer still knows all of them. A starting one learns them one by one."""
        spans = list(self.spans.values())
        if self.bootstrapped or self.closed_on:
            return spans
        if not self.created_ms <= now < self.bootstrap_ms:
            return []
        return spans[:int(len(spans) * (now - self.created_ms) / (self.bootstrap_ms - self.created_ms))]

    def adopt_truth(self, captures):
        """Bootstrap: every node told what it runs for this changefeed."""
        for span in self.spans.values():
            span.node = next((c.id for c in captures if span.key in c.dispatchers), "")
        self.operator_kinds.clear()
        self.bootstrapped = True
