"""The log coordinator of the new architecture, whose process alone exports ticdc_owner_resolved_ts.

It has an election of its own (campaignLogCoordinator in server/module_election.go), which a resignation of the
coordinator does not touch. A draining process keeps the office, but resigns if it wins it. A log coordinator does not
delete its key when it stops, so the metric is absent until its lease has ended, and its successor has the reports.

Once a second, each process reports how far TiKV has delivered the rows of its dispatchers, whatever their sinks do
(reportChangefeedStatesToLogCoordinator in pkg/eventservice/metrics_collector.go). On another timer, the log coordinator
exports each changefeed's minimum (logservice/coordinator/coordinator.go). So the value stands still during a hold or a
scan. It also does so after a process has ended with work, whose last report counts while that process is listed.

The fault resolved_ts_sticks keeps the value of `changefeeds`, by default of all, at `unix_ms`, while their checkpoints
advance. TiCDC's issues 2408 and 3311 report that. By its source, a late report of a removed capture stays for good.

See claim_one_process_exports_an_advancing_resolved_ts. Times are unix milliseconds, unless they are named `now`.
Not simulated: that a changefeed keeps its last value if all processes that reported it have gone.
"""

from .settling import LAG_MS

_PERIOD_MS = 1000


class LogCoordinator:
    def __init__(self, cluster):
        self._cluster = cluster
        self._queue = []  # the captures that campaign, oldest first
        self._lease_ends = {}  # capture -> when its key goes, once its process has ended
        self._due_ms = 0.0
        self._reports = {}  # capture -> {changefeed id: resolved timestamp}
        self.capture = None  # the process in office, which may have ended
        self.resolved_ms = {}  # by changefeed id, as exported
        self.exported_ms = 0

    def step(self, now):
        if not self._cluster.etcd_wait_ms():
            self._elect(now)
        if self.capture and self.capture.up and now >= self._due_ms:
            self._due_ms = now + _PERIOD_MS
            self._export()
            self._collect(now)

    def catch_up(self):
        """Exports the present state at once, as if it had lasted for a while."""
        if self.capture and self.capture.up:
            self._collect(self._cluster.now())
            self._export()

    def _elect(self, now):
        for capture in self._cluster.members():
            if capture.up and not capture.liveness and capture not in self._queue:
                self._queue.append(capture)
        for capture in list(self._queue):
            if self._has_lost_key(capture, now):
                self._queue.remove(capture)
        head = self._queue[0] if self._queue else None
        if head is self.capture:
            return
        self.capture = None
        self._reports = {}
        self.resolved_ms = {}
        if head and head.liveness:
            self._queue.remove(head)
        elif head:
            self.capture = head
            self._due_ms = now + _PERIOD_MS

    def _has_lost_key(self, capture, now):
        """True if the key has gone. A process that only waits in the queue deletes its key at SIGTERM."""
        if capture.up or capture.deadlocked:
            return False
        if capture.stopping and capture is not self.capture:
            return True
        return now >= self._lease_ends.setdefault(capture, now + self._cluster.durations.ttl_ms)

    def _collect(self, now):
        for capture in self._cluster.members():
            if capture.up:
                self._reports[capture] = self._report_of(capture, now)

    def _report_of(self, capture, now):
        cluster = self._cluster
        names = {key[0] for key in capture.dispatchers | capture.triggers}
        report = {name: cluster.holds.delivered_ms(name) - LAG_MS for name in names}
        positions = cluster.holds.held_in(capture)
        for key, operator in cluster.span_operators.items():
            if operator.destination == capture.id and key in capture.dispatchers and operator.is_scanning(now):
                positions.setdefault(key, max(operator.reported_ms, operator.changefeed.checkpoint_ms))
        for (name, *_), position_ms in positions.items():
            report[name] = min(report[name], position_ms)
        return report

    def _export(self):
        self._reports = {capture: report for capture, report in self._reports.items() if capture.registered}
        self.exported_ms = self._cluster.unix_ms()
        self.resolved_ms = {}
        for report in self._reports.values():
            for name, position_ms in report.items():
                self.resolved_ms[name] = min(position_ms, self.resolved_ms.get(name, position_ms))
        stuck = self._cluster.faults.find("resolved_ts_sticks")
        if stuck:
            for name in self.resolved_ms.keys() & stuck.get("changefeeds", self.resolved_ms):
                self.resolved_ms[name] = min(self.resolved_ms[name], stuck["unix_ms"])
