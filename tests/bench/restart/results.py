"""The result of a run, as a line of runs.csv, and the table of several runs."""

import csv
import dataclasses
import pathlib
from collections.abc import Callable, Iterable
from typing import Any

PASSED, FAILED, UNDECIDED = "passed", "failed", "undecided"
FIRST_SECOND = -10  # of delays_s
LATE_S = 4


@dataclasses.dataclass
class Run:
    """Times are in seconds, and moments count from the first pod's deletion. None stands for "not measured"."""

    began: str  # the same for all runs of one command
    architecture: str
    ticdc: str  # its version
    sidecar: str  # its version
    case: str
    side: str
    round: int
    verdict: str = UNDECIDED
    problem: str = ""  # why it has not passed
    worst_delay_s: float | None = None  # of the healthy changefeeds' old tables, which existed before the run
    sick_delay_s: float | None = None
    duplicates: int | None = None
    restart_s: float | None = None  # until the last new pod is Ready
    cure_s: float | None = None  # until the sick pod's TiCDC has ended
    rows: int | None = None  # that were inserted
    missing: int | None = None
    stale: int | None = None
    extra: int | None = None
    reports: list[str] = dataclasses.field(default_factory=list)  # PHASE/REASON of each stop
    paused: int | None = None  # changefeeds
    at_risk: int | None = None  # changefeeds that a report has marked
    damaged: int | None = None  # changefeeds
    unmarked: int | None = None  # damaged changefeeds that have no mark with an early enough checkpoint
    crashes: int | None = None  # how often a TiCDC has ended by itself
    load: float | None = None  # the machine's load average at the end
    deletions_s: list[float] = dataclasses.field(default_factory=list)
    sigterms_s: list[float] = dataclasses.field(default_factory=list)
    delays_s: list[float] = dataclasses.field(default_factory=list)  # the worst of each second's writes, or NaN
    new_delay_s: float | None = None  # the worst of the healthy changefeeds' tables that the run has created
    late_tables: int | None = None  # old tables that were not sick themselves, and were over LATE_S late
    return_s: float | None = None  # until TiCDC has returned the tables to all pods
    hung: int | None = None  # changefeeds that were left hung

    @property
    def lost(self) -> int | None:
        """The rows that differ."""
        if self.missing is None or self.stale is None or self.extra is None:
            return None
        return self.missing + self.stale + self.extra


# ---- runs.csv

_FIELDS = dataclasses.fields(Run)
_HEADER = [field.name for field in _FIELDS]
_HEADER_OF_0_14 = _HEADER[:_HEADER.index("new_delay_s")]
_PARSERS: dict[Any, Callable[[str], Any]] = {
    str: str,
    int: int,
    int | None: lambda text: int(text) if text else None,
    float | None: lambda text: float(text) if text else None,
    list[str]: str.split,
    list[float]: lambda text: [float(word) for word in text.split()],
}


def _format(value: object) -> str:
    if isinstance(value, list):
        return " ".join(map(_format, value))
    if isinstance(value, float):
        return f"{value:.1f}"
    return "" if value is None else str(value)


def _has_old_header(path: pathlib.Path) -> bool:
    return path.exists() and path.read_text(encoding="utf-8").startswith(",".join(_HEADER_OF_0_14) + "\n")


def _write(path: pathlib.Path, mode: str, runs: list[Run]) -> None:
    with path.open(mode, newline="", encoding="utf-8") as file:
        lines = csv.writer(file, lineterminator="\n")
        if file.tell() == 0:
            lines.writerow(_HEADER)
        lines.writerows([_format(getattr(run, name)) for name in _HEADER] for run in runs)


def append_run(path: pathlib.Path, run: Run) -> None:
    """A file of 0.14.0 first gets the newer columns, in a copy, so that a full disk cannot cost its runs."""
    if _has_old_header(path):
        copy = path.with_suffix(".new")
        _write(copy, "w", read_runs(path))
        copy.replace(path)
    _write(path, "a", [run])


def read_runs(path: pathlib.Path) -> list[Run]:
    """Raises ValueError if the file has another format."""
    with path.open(newline="", encoding="utf-8") as file:
        try:
            lines = list(csv.reader(file))
        except csv.Error as error:
            raise ValueError(str(error)) from None
    if lines and lines[0] not in (_HEADER, _HEADER_OF_0_14):
        raise ValueError("its columns differ")
    fields = _FIELDS[:len(lines[0])] if lines else ()
    return [Run(*(_PARSERS[field.type](text) for field, text in zip(fields, line, strict=True))) for line in lines[1:]]


# ---- the table

def span(values: Iterable[float | None], decimals: int = 0) -> str:
    """Returns the range of the measured values, or "" if there is none."""
    measured = [value for value in values if value is not None]
    if not measured:
        return ""
    low, high = (f"{value:.{decimals}f}" for value in (min(measured), max(measured)))
    return low if low == high else f"{low}–{high}"


def _count_reports(runs: list[Run]) -> str:
    phases = [report.partition("/")[0] for run in runs for report in run.reports]
    return ", ".join(f"{phases.count(phase)} {phase}" for phase in sorted(set(phases)))


def count_runs(runs: list[Run]) -> str:
    undecided = sum(run.verdict == UNDECIDED for run in runs)
    return f"{len(runs)}, {undecided} undecided" if undecided else str(len(runs))


_COLUMNS: dict[str, Callable[[list[Run]], str]] = {
    "side": lambda runs: runs[0].side,
    "runs": count_runs,
    "worst delay, s": lambda runs: span((run.worst_delay_s for run in runs), 1),
    "of new tables, s": lambda runs: span((run.new_delay_s for run in runs), 1),
    "late tables": lambda runs: span(run.late_tables for run in runs),
    "duplicates": lambda runs: span(run.duplicates for run in runs),
    "duration, s": lambda runs: span(run.restart_s for run in runs),
    "return, s": lambda runs: span(run.return_s for run in runs),
    "cure, s": lambda runs: span(run.cure_s for run in runs),
    "lost rows": lambda runs: span(run.lost for run in runs),
    "pauses": lambda runs: span(run.paused for run in runs) if any(run.paused for run in runs) else "",
    "at risk": lambda runs: span(run.at_risk for run in runs) if any(run.at_risk for run in runs) else "",
    "hung": lambda runs: span(run.hung for run in runs) if any(run.hung for run in runs) else "",
    "crashes": lambda runs: span(run.crashes for run in runs) if any(run.crashes for run in runs) else "",
    "reports": _count_reports,
}


def table(runs: list[Run]) -> str:
    """Returns a line for each side. A column that is empty for all sides is left out."""
    sides = [[run for run in runs if run.side == side] for side in dict.fromkeys(run.side for run in runs)]
    columns = [[title, *map(cell, sides)] for title, cell in _COLUMNS.items() if any(map(cell, sides))]
    padded = [[text.ljust(max(map(len, column))) for text in column] for column in columns]
    return "\n".join("   ".join(line).rstrip() for line in zip(*padded))
