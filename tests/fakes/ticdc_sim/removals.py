"""What becomes of a table's move if its maintainer ends before the table has closed. Only the new architecture.

The table's capture remembers the order, and goes on closing it. If the next maintainer starts before that is done, it
restores the move as a removal, after which the table is absent (handleCurrentWorkingRemove in
maintainer_controller_bootstrap.go). A removal does not hold the checkpoint back, so the table can restart beyond rows
that it never wrote.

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
