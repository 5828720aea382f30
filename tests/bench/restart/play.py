"""Plays one run: a new cluster, the case's fault, the restart, the repair, and the comparison of all rows.

- The rows. writer.py makes the changes. At the end, all rows are compared, and the comparison must also find a planted
  missing, stale and extra row. A row that differs is lost once its changefeed's checkpoint has passed it. If that takes
  over seven minutes, the run is undecided.
- The delays. The worst delay covers the changefeeds that were healthy at the first stop, from 10 s before it. It is
  that of the old tables, and the single rows of new tables are reported apart.
- The restart. The next pod is deleted when the new pod passes a readiness probe, which comes once a second on every
  side. Without a sidecar, it passes if TiCDC's API responds. As in the chart, a sidecar that starts keeps the probe
  waiting for its response. The coordinator stops first, second and last in turn, and each round begins with another
  side.
- The end. A healthy run of classic TiCDC ends 10 s after the restart. In the new architecture, it ends 10 s after each
  pod has a third of each changefeed's tables again, on every side. If that return takes over five minutes, the run is
  undecided. The other cases do not wait for it.
- Hangs. In a case without a sick sink, a running changefeed is hung if its checkpoint stands still for 30 s after the
  last write. The run then ends undecided, and that changefeed's rows are not compared.
- The reports. The hook saves TiCDC's metrics right before SIGTERM, and a Drained pod must have no work in them.
  A HandedOff pod must have no table.
"""

import contextlib
import time

import pd
from cases import Case
from checker import Damage, find_damage, finds_planted_damage
from console import say
from figures import Observations
from hangs import Hangs
from pods import Pods
from proxy import Sickness
from replication import SYNC_POINT_INTERVAL_S, Replication, changefeed_name
from sql import run_sql
from waiting import BadResponse, sleep, until
from writer import Writer

_CATCH_UP_S = 420  # an automatic resume can wait for 150 s, and then need a second pause
_CLOCK_MARGIN_S = 5
_DDL_S = 60
_RETURN_S = 300  # after a drain, the balancer rests for 120 s


class Play:
    """Its pods have been started, and its tables exist."""

    def __init__(self, case: Case, replication: Replication, pods: Pods) -> None:
        self._case, self._replication, self._pods = case, replication, pods
        self._writer = Writer(replication.database, case.layout, case.creates_tables, case.in_bursts)
        self._hangs = Hangs()
        self._uids: dict[str, str] = {}  # of the pods that were deleted, in that order

    def run(self, coordinators_place: int) -> Observations:
        case, proxy = self._case, self._replication.proxy
        self._start_replication()
        order = self._pods.in_order(coordinators_place)
        if case.sick_pod is not None:
            self._pods.give_a_table(order[case.sick_pod])
        awaits_return = case.awaits_return and self._replication.ticdc.target.newarch
        proxy.slowness = case.slowness
        with self._writer:
            self._sleep(case.lead_s - case.age_s)
            self._make_sick(order)
            sick_tables = proxy.struck_tables | frozenset(case.layout.sick_tables)
            ready_s = self._restart(order)
            return_s = self._await_return() if awaits_return else None
            if case.has_sync_points:
                # Otherwise only the side with the longer restart would meet another sync point in its tail.
                self._await_sync_point()
            self._sleep(case.tail_s)
            proxy.sickness = None
        self._writer.check()
        damage, late = self._await_rows()
        tables = [table for table in self._writer.tables
                  if changefeed_name(case.layout.changefeed_of(table)) not in late]
        damage = damage.within(set(tables))
        checker_works = finds_planted_damage(self._replication.database, tables, damage)
        stops = [self._pods.stop_of(pod, uid) for pod, uid in self._uids.items()]
        must_hold = case.fault or case.slowness
        return Observations(stops, ready_s, list(proxy.arrivals), sick_tables, self._writer.history, damage,
                            checker_works, late, proxy.has_held or not must_hold, self._pods.count_crashes(),
                            awaits_return=awaits_return, return_s=return_s,
                            hung=None if case.fault else frozenset(self._hangs.hung & late.keys()))

    def _sleep(self, seconds: float) -> None:
        """The case's own times pass here, while the writer writes."""
        sleep(seconds)
        self._writer.check()

    def _start_replication(self) -> None:
        for pod in self._pods.pods:
            self._pods.wait_until_ready(pod)
        self._replication.create_changefeeds(self._case)
        # This also proves that the metrics by which a Drained pod is judged count TiCDC's tables.
        self._replication.ticdc.wait_for_tables(len(self._case.layout.tables))
        self._replication.wait_until_caught_up()

    def _make_sick(self, order: list[str]) -> None:
        """Returns when the fault has its age."""
        case, database = self._case, self._replication.database
        if not case.fault:
            return
        say(f"  The fault begins, {case.age_s} s before the first stop.")
        pid = None if case.sick_pod is None else self._pods.pid_of(order[case.sick_pod])
        self._replication.proxy.sickness = Sickness(case.fault, frozenset(case.layout.sick_tables), pid)
        if case.fault.holds_ddls:
            run_sql(database.upstream, f"ALTER TABLE {database.table(0)} ADD INDEX by_mark (mark)", _DDL_S)
        self._sleep(case.age_s - case.crash_s)
        if case.crash_s:
            say(f"  The TiCDC of {order[-1]} is killed.")
            self._pods.kill_ticdc(order[-1])
            self._sleep(case.crash_s)

    def _restart(self, order: list[str]) -> float:
        """Returns when the last new pod was Ready."""
        for places in self._case.stops:
            if self._uids:
                self._sleep(self._case.gap_s)
            if self._case.has_sync_points:
                self._await_sync_point()
            pods, began_s = [order[place] for place in places], time.monotonic()
            for pod in pods:
                self._uids[pod] = self._pods.delete_pod(pod)["metadata"]["uid"]
            if self._case.in_bursts:
                self._writer.begin_burst()
            for pod in pods:
                self._pods.wait_until_ready(pod, self._uids[pod])
            say(f"  {' and '.join(pods)}: deleted, and Ready again after {time.monotonic() - began_s:.0f} s.")
        return time.time()

    def _await_sync_point(self) -> None:
        """Returns when the proxy has just begun to hold a sync point that it has not seen before."""
        proxy = self._replication.proxy
        before = proxy.sync_points
        until("TiCDC writes a sync point, for which DOWNSTREAM must be a TiDB", lambda: proxy.sync_points > before,
              3 * SYNC_POINT_INTERVAL_S)

    def _await_return(self) -> float | None:
        """Returns when all pods had their share of the tables again, or None if that takes too long."""
        say("  Waiting until TiCDC has returned tables to all pods. After a drain, that can take two minutes.")
        deadline = time.monotonic() + _RETURN_S
        while time.monotonic() < deadline:
            with contextlib.suppress(BadResponse):  # a maintainer that moves lists no tables
                if self._replication.is_balanced(self._case.layout.tables_each):
                    return time.time()
            self._sleep(1)
        return None

    def _await_rows(self) -> tuple[Damage, dict[str, str]]:
        """Returns the rows that differ, and the states of the changefeeds whose rows may still come.

        A row is lost only when its changefeed's checkpoint has passed the last write.
        """
        end_s = pd.clock_s(self._replication.ticdc.target.pd)
        deadline = time.monotonic() + _CATCH_UP_S
        while True:
            late = self._behind(end_s + _CLOCK_MARGIN_S)
            damage = find_damage(self._replication.database, self._writer.tables)
            # A maintainer can hang although all rows have arrived.
            if not damage.keys and (self._case.fault or not self._behind(end_s)):
                return damage, {}
            if late.keys() <= self._hangs.hung or time.monotonic() > deadline:
                return damage, late
            self._sleep(1)

    def _behind(self, time_s: float) -> dict[str, str]:
        """Also looks for hangs, except after a fault, from which a changefeed can need minutes to recover."""
        try:
            if not self._case.fault:
                self._hangs.note(self._replication.running_checkpoints(), time.monotonic())
            return self._replication.behind(time_s)
        except BadResponse as error:
            return dict.fromkeys(self._replication.ticdc.changefeeds, str(error))
