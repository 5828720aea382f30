"""Computes a run's figures and its verdict from what was observed. It does no I/O."""

import dataclasses
import math

from cases import WITH_SIDECARS, Case
from checker import Damage
from marks import Arrival, Mark
from pods import Stop
from replication import changefeed_name, time_of
from results import FAILED, FIRST_SECOND, LATE_S, PASSED, UNDECIDED, Run


@dataclasses.dataclass(frozen=True)
class Observations:
    """Times are of the wall clock."""

    stops: list[Stop]  # by the pods' places
    ready_s: float  # when the last new pod was Ready
    arrivals: list[Arrival]
    sick_tables: frozenset[int]  # those that the fault had struck before the first stop, or was aimed at
    history: dict[tuple[int, int], list[float]]  # the writer's
    damage: Damage  # of the changefeeds that have caught up
    checker_works: bool
    late: dict[str, str] = dataclasses.field(default_factory=dict)  # the states of the others
    fault_has_struck: bool = True
    crashes: int = 0
    awaits_return: bool = False
    return_s: float | None = None  # when all pods had their tables again
    hung: frozenset[str] | None = None  # those of the late changefeeds that stand still, if the run has looked


def first_delays(arrivals: list[Arrival]) -> dict[Mark, float]:
    """Returns the time from each mark's write to its first arrival."""
    delays: dict[Mark, float] = {}
    for mark, time_s in arrivals:
        delays.setdefault(mark, time_s - mark.written_s)
    return delays


def delays_by_second(delays: dict[Mark, float], zero_s: float) -> list[float]:
    """Returns the worst delay of the marks that were written in each second, from FIRST_SECOND on."""
    worst: dict[int, float] = {}
    for mark, delay in delays.items():
        second = math.floor(mark.written_s - zero_s)
        worst[second] = max(delay, worst.get(second, 0))
    return [worst.get(second, math.nan) for second in range(FIRST_SECOND, max(worst, default=FIRST_SECOND - 1) + 1)]


def _add_delays(run: Run, case: Case, seen: Observations, zero_s: float) -> None:
    delays = first_delays(seen.arrivals)
    sick = {case.layout.changefeed_of(table) for table in seen.sick_tables}
    recent = {mark: delay for mark, delay in delays.items() if mark.written_s >= zero_s + FIRST_SECOND}
    healthy = {mark: delay for mark, delay in recent.items() if case.layout.changefeed_of(mark.table) not in sick}
    old = {mark: delay for mark, delay in healthy.items() if mark.table in case.layout.tables}
    # A row that has not arrived has no delay, so these figures would be too low beside a late changefeed.
    if seen.late.keys() <= set(map(changefeed_name, sick)):
        run.worst_delay_s = max(old.values(), default=None)
        run.new_delay_s = max((delay for mark, delay in healthy.items() if mark not in old), default=None)
    if recent and not seen.late:
        late_tables = {mark.table for mark, delay in recent.items() if delay > LATE_S}
        run.late_tables = len(late_tables.intersection(case.layout.tables) - seen.sick_tables)
    run.sick_delay_s = max((delay for mark, delay in delays.items() if case.layout.changefeed_of(mark.table) in sick),
                           default=None)
    run.delays_s = delays_by_second(old, zero_s)
    run.duplicates = len(seen.arrivals) - len(delays)


def _first_losses(case: Case, seen: Observations) -> dict[str, float]:
    """Returns for each damaged changefeed when its first lost change was committed."""
    losses: dict[str, float] = {}
    for key in seen.damage.keys:
        # A missing row has lost its INSERT, and the others their last change. No replay mends a row without a write.
        commits = seen.history.get(key, [-math.inf])
        lost_s = commits[0] if key in seen.damage.missing else commits[-1]
        name = f"default/{changefeed_name(case.layout.changefeed_of(key[0]))}"
        losses[name] = min(lost_s, losses.get(name, math.inf))
    return losses


def _add_reports(run: Run, seen: Observations, losses: dict[str, float]) -> None:
    reports = [stop.report for stop in seen.stops]
    run.reports = [f"{report['phase']}/{report['reason']}" for report in reports]
    run.paused = len({entry["changefeed"] for report in reports
                      for entry in report.get("pause", {}).get("changefeeds", [])})
    marks = [(entry["changefeed"], time_of(int(entry["checkpointTs"])))
             for report in reports for entry in report.get("laggingChangefeeds", []) if entry.get("atRisk")]
    run.at_risk = len({name for name, _ in marks})
    repairable = {name for name, checkpoint_s in marks if name in losses and checkpoint_s < losses[name]}
    run.unmarked = len(losses.keys() - repairable)


def _judge(run: Run, seen: Observations) -> tuple[str, str]:
    emptied = [stop for stop in seen.stops if stop.report.get("phase") in ("Drained", "HandedOff")]
    if run.side in WITH_SIDECARS and run.lost:
        return FAILED, f"lost rows: {run.lost}, in {run.damaged} of the changefeeds"
    if any(stop.work for stop in emptied):
        return FAILED, "a pod that was reported as Drained or HandedOff had work at SIGTERM"
    if any(stop.work is None for stop in emptied):
        return UNDECIDED, "the metrics of an emptied pod could not be read at SIGTERM"
    if seen.late:
        late = seen.late | dict.fromkeys(seen.hung or (), "hung")
        states = ", ".join(f"{name} ({state})" for name, state in late.items())
        return UNDECIDED, f"these changefeeds have not caught up, so their rows were not compared: {states}"
    if seen.awaits_return and seen.return_s is None:
        return UNDECIDED, "TiCDC has not returned the tables to all pods"
    if not seen.fault_has_struck:
        return UNDECIDED, "the fault has held no statement"
    if not seen.checker_works:
        return UNDECIDED, "the comparison did not find exactly the three planted rows"
    if not seen.arrivals:
        return UNDECIDED, "the proxy saw no row"
    return PASSED, ""


def add_figures(run: Run, case: Case, seen: Observations) -> None:
    zero_s = min(stop.deletion_s for stop in seen.stops)
    run.deletions_s = [stop.deletion_s - zero_s for stop in seen.stops]
    run.sigterms_s = [stop.sigterm_s - zero_s for stop in seen.stops]
    run.restart_s = seen.ready_s - zero_s
    run.crashes = seen.crashes
    if seen.return_s is not None:
        run.return_s = seen.return_s - zero_s
    if seen.hung is not None:
        run.hung = len(seen.hung)
    if case.sick_pod is not None:
        run.cure_s = seen.stops[case.sick_pod].exit_s - zero_s
    _add_delays(run, case, seen, zero_s)

    losses = _first_losses(case, seen)
    run.rows, run.damaged = len(seen.history), len(losses)
    run.missing, run.stale, run.extra = map(len, (seen.damage.missing, seen.damage.stale, seen.damage.extra))
    if run.side in WITH_SIDECARS:
        _add_reports(run, seen, losses)
    run.verdict, run.problem = _judge(run, seen)
