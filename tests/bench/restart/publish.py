#!/usr/bin/env python3
"""Writes the figures of this folder's runs.csv into the README, the manual and docs/restart.svg.

usage: tests/bench/restart/publish.py [--check]

With --check, it writes nothing, and fails if a file differs.
"""
import math
import pathlib
import re
import statistics
import sys
from collections.abc import Callable

from cases import CURL_LOOP, HEALTHY, NO_HOOK, NO_PAUSE, SIDES, TICDC_DRAIN, WITH_SIDECARS
from draw import ARCHITECTURES, draw, pictured_runs
from results import Run, count_runs, read_runs, span

_COMMAND = "tests/bench/restart/publish.py"
_RUNS = "tests/bench/restart/runs.csv"
_BEGIN, _END = f"<!-- {_COMMAND} writes these figures. -->", "<!-- The figures end here. -->"
_SIDES = {NO_HOOK: "no hook", CURL_LOOP: "curl loop", TICDC_DRAIN: "**ticdc-drain**"}
_CASE_SIDES = {**_SIDES, NO_PAUSE: "without the pause"}
# The benchmarks show these cases. Only runs.csv has the others.
_TIMED_CASES = ("first-pod-hangs-2s", "last-pod-hangs-2s", "held-first")
# Only the rows of these cases count, so their runs can share a machine.
_LOSS_CASES = ("backlogs-20s-two-pods", "crash", "hangs-3s-two-pods", "hangs-two-pods", "locks-3s-long", "locks-20s",
               "tables-at-joins", "tables-at-moves", "tables-throughout")
# The first cells of the README's rows whose figures come from these runs.
_README_ROWS = {"classic": "classic TiCDC", "new": "new architecture, v8.5.8"}
_QUIET_S = 5  # at the start of a series. Later writes can still be under way at the first stop.


def _select(runs: list[Run], architecture: str, side: str) -> list[Run]:
    return [run for run in runs if (run.architecture, run.side) == (architecture, side)]


def main_runs(runs: list[Run]) -> list[Run]:
    """Returns all healthy runs of the pictured commands, so also those that have not passed."""
    commands = {(run.architecture, run.began) for run in pictured_runs(runs)}
    selected = [run for run in runs
                if run.case == HEALTHY and run.side in _SIDES and (run.architecture, run.began) in commands]
    measured = [run for run in selected if run.worst_delay_s is not None]
    for architecture in ARCHITECTURES:
        for side in _SIDES:
            if not _select(measured, architecture, side):
                raise ValueError(f"the last healthy runs of the {architecture} architecture lack the side {side}. "
                                 "Play all sides with one command")
    for side in (NO_HOOK, TICDC_DRAIN):
        if all(run.return_s is None for run in _select(measured, "new", side)):
            raise ValueError(f"the last healthy runs of the new architecture's side {side} ended before TiCDC had "
                             "returned the tables, which flatters that side. Play them again")
    return selected


def _usual_delay_s(run: Run) -> float | None:
    delays = [delay for delay in run.delays_s[:_QUIET_S] if not math.isnan(delay)]
    return statistics.median(delays) if delays else None


def _waits_s(runs: list[Run]) -> list[float]:
    return [sigterm - deletion for run in runs for deletion, sigterm in zip(run.deletions_s, run.sigterms_s)]


def _count_undrained(runs: list[Run]) -> str:
    reports = [report for run in runs for report in run.reports]
    return f"{sum(report.startswith('Undrained') for report in reports)} of {len(reports)}" if reports else ""


def _count_runs_with(values: list[int | None]) -> str:
    """Returns how many runs have more than 0, or "" if none was measured."""
    return "" if set(values) == {None} else str(sum(map(bool, values)))


def _release(run: Run) -> str:
    """Returns the release of the run's sidecars, or "" if it had none."""
    return run.sidecar.partition("+")[0] if run.side in WITH_SIDECARS else ""


def _name_side(runs: list[Run]) -> str:
    return f"{_CASE_SIDES[runs[0].side]} {_release(runs[0])}".strip()


_Columns = dict[str, Callable[[list[Run]], str]]
_COLUMNS: _Columns = {
    "architecture": lambda runs: runs[0].architecture,
    "side": lambda runs: _SIDES[runs[0].side],
    "runs": count_runs,
    "usual delay": lambda runs: span(map(_usual_delay_s, runs), 1),
    "worst delay": lambda runs: span((run.worst_delay_s for run in runs), 1),
    "duplicates": lambda runs: span(run.duplicates for run in runs),
    "lost rows": lambda runs: span(run.lost for run in runs),
    "a pod waits for SIGTERM": lambda runs: span(_waits_s(runs)),
    "the restart takes": lambda runs: span(run.restart_s for run in runs),
}
_CASE_COLUMNS: _Columns = {
    "case": lambda runs: f"{runs[0].architecture}, `{runs[0].case}`",
    "side": _name_side,
    "runs": count_runs,
    "worst delay": _COLUMNS["worst delay"],
    "late tables": lambda runs: span(run.late_tables for run in runs),
    "the cure comes after": lambda runs: span(run.cure_s for run in runs),
    "the restart takes": _COLUMNS["the restart takes"],
    "undrained pods": _count_undrained,
    "lost rows": _COLUMNS["lost rows"],
}
_LOSS_COLUMNS: _Columns = {
    "case": _CASE_COLUMNS["case"],
    "side": _name_side,
    "runs": count_runs,
    "with lost rows": lambda runs: _count_runs_with([run.lost for run in runs]),
    "with a pause": lambda runs: _count_runs_with([run.paused for run in runs]),
    "with `RowsAtRisk`": lambda runs: _count_runs_with([run.at_risk for run in runs]),
}


def _format_table(columns: _Columns, groups: list[list[Run]]) -> str:
    rows = [list(columns), *([cell(group) for cell in columns.values()] for group in groups if group)]
    lines = [f"| {' | '.join(row)} |" for row in rows]
    lines.insert(1, "|---" * len(columns) + "|")
    return "\n".join(lines)


def _describe_return(runs: list[Run]) -> str:
    plain, drained = (_select(runs, "new", side) for side in (NO_HOOK, TICDC_DRAIN))
    return ("After a restart, the new architecture moves tables back to the last pod. Its delays, duplicates and lost "
            "rows include that return, but for the curl loop's, and the restart's time does not. The return ended "
            f"{span(run.return_s for run in plain)} s after the first deletion without a hook, and "
            f"{span(run.return_s for run in drained)} s after it with ticdc-drain.")


def main_table(runs: list[Run]) -> str:
    groups = [_select(runs, architecture, side) for architecture in ARCHITECTURES for side in _SIDES]
    return f"{_format_table(_COLUMNS, groups)}\n\n{_describe_return(runs)}"


def _of_newest_release(runs: list[Run]) -> list[Run]:
    newest = max(map(_release, runs), key=lambda release: [int(number) for number in re.findall(r"\d+", release)])
    return [run for run in runs if _release(run) == newest]


def _group_by_case(runs: list[Run]) -> list[list[Run]]:
    """Returns the runs of each side of each case. Those of an earlier release served only for a comparison."""
    groups: dict[tuple[str, str, int], list[Run]] = {}
    for run in runs:
        groups.setdefault((run.architecture, run.case, SIDES.index(run.side)), []).append(run)
    return [_of_newest_release(groups[key]) for key in sorted(groups)]


def case_table(runs: list[Run]) -> str:
    """Returns the times of the cases with faults."""
    return _format_table(_CASE_COLUMNS, _group_by_case([run for run in runs if run.case in _TIMED_CASES]))


def loss_table(runs: list[Run]) -> str:
    return _format_table(_LOSS_COLUMNS, _group_by_case([run for run in runs if run.case in _LOSS_CASES]))


def _compare(runs: list[Run], architecture: str, column: str) -> str:
    plain, drained = (_COLUMNS[column](_select(runs, architecture, side)) for side in (NO_HOOK, TICDC_DRAIN))
    return f"{drained} s instead of {plain} s"


def gain(runs: list[Run], architecture: str) -> str:
    """Returns a cell of the README's table. The words claim no gain, so they stay true whatever the runs show."""
    run = _select(runs, architecture, TICDC_DRAIN)[0]
    return (f"The worst delay is **{_compare(runs, architecture, 'worst delay')}**. "
            f"A restart takes {_compare(runs, architecture, 'the restart takes')} "
            f"(TiCDC {run.ticdc}, ticdc-drain {_release(run)}).")


def _with_gains(path: pathlib.Path, runs: list[Run]) -> str:
    """Returns the README's text, with each architecture's figures in the third cell of its row."""
    text = path.read_text(encoding="utf-8")
    for architecture, title in _README_ROWS.items():
        pattern = rf"(?m)^(\| {re.escape(title)} \|[^|\n]*\|)[^|\n]*"
        text, count = re.subn(pattern, rf"\1 {gain(runs, architecture)} ", text)
        if count != 1:
            raise ValueError(f"{path.name} has {count} rows that begin with {title!r}. Give it exactly one")
    return text


def _with_figures(path: pathlib.Path, figures: str) -> str:
    """Returns the file's text, with these figures between its markers."""
    pattern = f"{re.escape(_BEGIN)}((?!{re.escape(_BEGIN)}).)*?{re.escape(_END)}"
    marked = f"{_BEGIN}\n\n{figures}\n\n{_END}"
    text, count = re.subn(pattern, lambda _: marked, path.read_text(encoding="utf-8"), flags=re.S)
    if count != 1:
        raise ValueError(f"{path.name} has {count} places between {_BEGIN!r} and {_END!r}. Give it exactly one")
    return text


def outdated_files(root: pathlib.Path) -> dict[pathlib.Path, str]:
    """Returns the right text of each file that differs from the runs."""
    all_runs = read_runs(root / _RUNS)
    runs = main_runs(all_runs)
    readme, manual, benchmarks = root / "README.md", root / "docs/evaluate.md", root / "docs/internals/benchmarks.md"
    texts = {
        readme: _with_gains(readme, runs),
        manual: _with_figures(manual, main_table(runs)),
        benchmarks: _with_figures(benchmarks, f"{case_table(all_runs)}\n\n{loss_table(all_runs)}"),
        root / "docs/restart.svg": draw(pictured_runs(runs)) + "\n",
    }
    return {path: text for path, text in texts.items() if path.read_text(encoding="utf-8") != text}


def main(words: list[str]) -> None:
    if words not in ([], ["--check"]):
        sys.exit(__doc__)
    try:
        outdated = outdated_files(pathlib.Path(__file__).resolve().parents[3])
    except (OSError, ValueError) as error:
        sys.exit(f"{_RUNS} cannot be published: {error}.")
    if words and outdated:
        sys.exit(f"These files differ from {_RUNS}: {', '.join(path.name for path in outdated)}. Run: {_COMMAND}")
    for path, text in outdated.items():
        path.write_text(text, encoding="utf-8")
        print(f"Wrote {path}.")


if __name__ == "__main__":
    main(sys.argv[1:])
