"""What becomes of a table's move if its maintainer ends before the table has closed. Only the new architecture.

The table's capture remembers the order, and goes on closing it. If the next maintainer starts before that is done, it
restores the move as a removal, after which the table is absent (handleCurrentWorkingRemove in
maintainer_controller_bootstrap.go). A removal does not hold the checkpoint back, so the table can restart beyond rows
that it never wrote.

In TiCDC that is a race, which begins when the capture exits or the sink recovers. The checkpoint, computed every
100 ms, can pass the table before the removal is finalized, every 200 ms or more. NewAddDispatcherMessage
(maintainer/replica/replication_span.go) then raises the table's start to that checkpoint, and logs that only at the
debug level. v8.5.7 and master (b813e76f9) have the same logic, and v8.5.6 lacks the raised start. An unfinished split
is restored in the same way. A pause before SIGTERM prevents the loss. A redo log, safe-mode=true and a balance
interval of ten hours do not.

To repeat it with a real TiCDC, write to all tables of a changefeed throughout these steps:

1. Hold the MySQL connections of the maintainer's capture in a proxy, and wait 8 s.
2. Move that capture's tables with POST /api/v2/changefeeds/ID/move_table. Their dispatchers cannot close.
3. Drain the capture with PUT /api/v1/captures/drain. The maintainer restarts on another capture.
4. Send SIGTERM 3 s after the maintainer has left, or let the connections go on. Compare the rows when the changefeed
   has caught up.

This was seen on release-8.5 with a hung MySQL connection. It is no claim of tests/contract, which cannot make a sink
hang. Not simulated: the race that decides whether rows are lost. restarts.py records each chance of it.
"""

from . import incidents, stalls


class Removals:
    """The tables that are closing while their changefeeds have no working maintainer."""

    def __init__(self, cluster):
        self._cluster = cluster
        self._closing = {}  # span key -> its removal

    def keep(self, operator):
        """The operator's maintainer has ended. Under the fault freeze, its order has not reached the origin."""
        is_ordered = stalls.keeps_table(self._cluster, operator) or not incidents.frozen(self._cluster, operator)
        if is_ordered and not operator.stopped:
            self._closing[operator.span.key] = operator.as_removal()

    def step(self, now):
        for key, removal in list(self._closing.items()):
            if not removal.changefeed.running():
                del self._closing[key]
            elif not incidents.frozen(self._cluster, removal) and removal.close(now):
                del self._closing[key]

    def of(self, changefeed):
        return [removal for removal in self._closing.values() if removal.changefeed is changefeed]

    def restore(self, changefeed):
        """Hands the changefeed's closing tables to its new maintainer. Returns their removals."""
        restored = []
        for removal in self.of(changefeed):
            del self._closing[removal.span.key]
            if removal.span.node == removal.origin:
                self._cluster.add_span_operator(removal)
                restored.append(removal)
        return restored
