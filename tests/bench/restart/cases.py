"""What a run can play: the sides, and the named cases.

Compared with no hook:

    healthy                Four changefeeds replicate 120 tables. The curl loop plays too.
    sinks-open-slowly      The same, but each sink takes 3 to 4 s to open. TiCDC opens some of them in turn.
    first-pod-hangs-2s     The writes of that pod have hung for so long. Also with middle or last, and with 60s.
    changefeed-hangs       One of four changefeeds hangs.
    changefeed-backlog     Its sink is too slow.
    slow-flush             It writes once a minute.
    long-ddl               It waits for an ADD INDEX.
    bursts                 After each deletion, 20 tables are created in 5 s.
    bursts-slow            Each of them takes 0.3 s longer downstream.
    bursts-long-ddls       Each takes 3 s longer.
    sync-points            Each pod is deleted when a sync point of 6 s begins. Sync points need a TiDB as DOWNSTREAM.
    bursts-sync-points     The same beside bursts-slow, with sync points of 3 s.

Compared with no-pause, which is ticdc-drain with pauseLaggingSeconds=0:

    hangs-gap-1s           Nine of twelve changefeeds have a sick table, and so much time passes between pods. Also
                           with backlogs, and with 20s or 150s.
    hangs-two-pods         Beside those faults, two pods are deleted together. Also with backlogs.
    hangs-3s-gap-1s        Those hangs are 40 s old at the first stop, and those backlogs 60 s. These are younger than
                           the pause's limit. Also with hangs-22s or backlogs-20s, and with gap-150s or two-pods.
    late-replacement       Beside those hangs, a pod's replacement is 300 s late.
    crash                  Beside those hangs and new tables, a TiCDC is killed. A minute later, another pod is deleted.
    new-tables             Two tables a second are created during a healthy restart.

Slow scans and a steady lag come from TiKV, so they have no case: play healthy beside such a TiKV. A lag in the sink
does not stay steady when its table moves.
"""

import dataclasses

from faults import Backlog, Fault, Hang, LongDdl, SlowFlush, Slowness

NO_HOOK, CURL_LOOP, TICDC_DRAIN, NO_PAUSE = SIDES = ("no-hook", "curl-loop", "ticdc-drain", "no-pause")
WITH_SIDECARS = (TICDC_DRAIN, NO_PAUSE)
SETTINGS = {NO_PAUSE: ("--pause-lagging-seconds=0",)}  # in which a side's sidecars differ from the defaults

FIRST, MIDDLE, LAST = PLACES = range(3)  # the pods, in the order in which they stop
IN_TURN = ((FIRST,), (MIDDLE,), (LAST,))
LEAD_S = 10  # a run writes at least this long before the first stop


@dataclasses.dataclass(frozen=True)
class Layout:
    """Tables are numbered through all changefeeds. A table gets one write a second, except in a sick changefeed."""

    changefeeds: int
    tables_each: int
    sick: int = 0  # the first changefeeds are the sick ones
    busy: int = 0  # so many tables of a sick changefeed get four writes a second, and its others get none

    @property
    def tables(self) -> range:
        return range(self.changefeeds * self.tables_each)

    @property
    def sick_tables(self) -> range:
        return range(self.sick * self.tables_each)

    @property
    def later_tables(self) -> range:
        """The tables that a run may create while it restarts pods. They go to the changefeeds in turn."""
        return range(len(self.tables), len(self.tables) + 600)

    def changefeed_of(self, table: int) -> int:
        return table // self.tables_each if table in self.tables else table % self.changefeeds

    def writes_a_second(self, table: int) -> int:
        if table not in self.sick_tables:
            return 1
        return 4 if table % self.tables_each < self.busy else 0


MANY_TABLES = Layout(changefeeds=4, tables_each=30)
SINGLE_TABLES = Layout(changefeeds=9, tables_each=1)
ONE_SICK = Layout(changefeeds=4, tables_each=9, sick=1, busy=9)
# The new architecture loses the rows of a busy table among idle tables. Even writes hide that loss.
MOST_SICK = Layout(changefeeds=12, tables_each=6, sick=9, busy=1)


@dataclasses.dataclass(frozen=True)
class Case:
    """Times are in seconds. The fault lasts until tail_s after the restart."""

    layout: Layout
    fault: Fault | None = None  # of the sick changefeeds' sink, unless there is a sick pod
    sick_pod: int | None = None  # the place of the pod whose connections have the fault, until it stops
    age_s: int = 0  # of the fault, at the first stop
    stops: tuple[tuple[int, ...], ...] = IN_TURN  # the pods of an inner tuple are deleted together
    gap_s: int = 0  # from a Ready pod to the next stop
    replacement_s: int = 10  # for which a new pod is Pending
    tail_s: int = 10
    crash_s: int = 0  # if set, the last pod's TiCDC is killed so long before the first stop
    creates_tables: bool = False
    in_bursts: bool = False  # the tables are created just after each deletion, instead of all the time
    slowness: Slowness | None = None
    awaits_return: bool = False  # in the new architecture, the tail begins when all pods have their tables again
    sides: tuple[str, ...] = (NO_HOOK, TICDC_DRAIN)

    @property
    def has_sync_points(self) -> bool:
        return self.slowness is not None and self.slowness.sync_point_s > 0

    @property
    def lead_s(self) -> int:
        return max(LEAD_S, self.age_s + 5)


def _classic_cases() -> dict[str, Case]:
    """These cases show what the sidecars' waits cost beside a sick sink."""
    places = {"first": FIRST, "middle": MIDDLE, "last": LAST}
    return {
        **{f"{name}-pod-hangs-{age}s": Case(SINGLE_TABLES, Hang(), sick_pod=place, age_s=age)
           for name, place in places.items() for age in (2, 60)},
        "changefeed-hangs": Case(ONE_SICK, Hang(), age_s=2),
        "changefeed-backlog": Case(ONE_SICK, Backlog(), age_s=30),
        "slow-flush": Case(ONE_SICK, SlowFlush(), age_s=30),
        "long-ddl": Case(ONE_SICK, LongDdl(), age_s=30),
    }


def _pause_cases() -> dict[str, Case]:
    """These cases show whether the new architecture loses rows, with the automatic pause and without it."""
    hang = Case(MOST_SICK, Hang(), age_s=40, tail_s=30, sides=(NO_PAUSE, TICDC_DRAIN))
    faults = {"hangs": hang, "backlogs": dataclasses.replace(hang, fault=Backlog(), age_s=60)}
    young = {f"{name}-{age}s": dataclasses.replace(faults[name], age_s=age)
             for name, age in (("hangs", 3), ("hangs", 22), ("backlogs", 20))}
    return {
        **{f"{name}-gap-{gap}s": dataclasses.replace(case, gap_s=gap)
           for name, case in faults.items() for gap in (1, 20, 150)},
        **{f"{name}-gap-{gap}s": dataclasses.replace(case, gap_s=gap)
           for name, case in young.items() for gap in (1, 150)},
        **{f"{name}-two-pods": dataclasses.replace(case, stops=((FIRST, MIDDLE), (LAST,)))
           for name, case in (faults | young).items()},
        "late-replacement": dataclasses.replace(hang, stops=((FIRST,),), replacement_s=300),
        "crash": dataclasses.replace(hang, age_s=75, crash_s=60, stops=((FIRST,),), creates_tables=True),
        "new-tables": Case(MANY_TABLES, creates_tables=True, sides=hang.sides),
    }


def _ddl_cases() -> dict[str, Case]:
    """These cases show what a drain of the new architecture costs when it meets a DDL or a sync point."""
    bursts = Case(MANY_TABLES, creates_tables=True, in_bursts=True)
    return {
        "bursts": bursts,
        "bursts-slow": dataclasses.replace(bursts, slowness=Slowness(create_table_s=0.3)),
        "bursts-long-ddls": dataclasses.replace(bursts, slowness=Slowness(create_table_s=3)),
        "bursts-sync-points": dataclasses.replace(bursts, slowness=Slowness(create_table_s=0.3, sync_point_s=3)),
        "sync-points": Case(MANY_TABLES, slowness=Slowness(sync_point_s=6)),
    }


HEALTHY = "healthy"
CASES = {
    HEALTHY: Case(MANY_TABLES, awaits_return=True, sides=(NO_HOOK, CURL_LOOP, TICDC_DRAIN)),
    "sinks-open-slowly": Case(MANY_TABLES, slowness=Slowness(opening_s=(3, 4)),
                              sides=(NO_HOOK, CURL_LOOP, TICDC_DRAIN)),
    **_classic_cases(),
    **_pause_cases(),
    **_ddl_cases(),
}
