"""make bench-restart: rolling restarts of a real TiCDC, side by side. docs/measure.md says how to run it.

The exit status is 1 if a run has failed, 2 if a run is undecided or none can begin, and 130 after an interrupt.
"""

import contextlib
import datetime
import os
import pathlib
import resource
import shutil
import signal
import subprocess
import sys
import time

import pd
from arguments import Arguments, read_arguments
from api_client import ApiError
from cases import CASES, CURL_LOOP, PLACES
from console import say
from draw import draw, pictured_runs
from figures import add_figures
from harness import ROOT
from mariadb import mariadb
from play import Play
from pods import Pods
from preflight import check_login, check_no_changefeeds, check_replication
from replication import SYNC_POINT_INTERVAL_S, Setup, new_replication
from results import FAILED, PASSED, UNDECIDED, Run, append_run, read_runs, span, table
from sql import SqlError
from targets import Unusable
from waiting import BadResponse, Interrupted, check_interrupt, interrupted

_DEFAULT_ROUNDS = 3
_DEFAULT_LIMIT_S = 15 * 60
_OVERHEAD_S = 25  # of a run: its tables, its cluster, the comparison and the clean-up
_RETURN_S = 120  # of the tables after a drain of the new architecture, unless a sidecar fetches them
_STOP_S = 4  # of a healthy pod, on average over the sides
# What the programs and servers around a run can cause. A wait that times out is an AssertionError.
_FAILURES = (AssertionError, OSError, RuntimeError, subprocess.SubprocessError, ApiError, BadResponse, SqlError)


def _awaits_return(arguments: Arguments) -> bool:
    return CASES[arguments.case].awaits_return and bool(arguments.program.newarch)


def count_rounds(arguments: Arguments) -> int:
    """Only one round fits into the default time if its runs wait for the tables' return."""
    return arguments.rounds or (1 if _awaits_return(arguments) else _DEFAULT_ROUNDS)


def _estimate_s(arguments: Arguments, side: str) -> int:
    case = CASES[arguments.case]
    restart_s = len(case.stops) * (_STOP_S + case.replacement_s + case.gap_s) - case.gap_s
    if case.has_sync_points:
        restart_s = (len(case.stops) + 1) * SYNC_POINT_INTERVAL_S
    if _awaits_return(arguments) and side == CURL_LOOP:
        restart_s += _RETURN_S
    return _OVERHEAD_S + case.lead_s + restart_s + case.tail_s


def _announce(arguments: Arguments) -> None:
    case, rounds = CASES[arguments.case], count_rounds(arguments)
    minutes = round(rounds * sum(_estimate_s(arguments, side) for side in arguments.sides) / 60 + 0.5)
    say(f"The case {arguments.case} plays {rounds} round{'s' * (rounds > 1)} of {', '.join(arguments.sides)}. "
        f"That takes about {minutes} minutes{', and longer if pods wait for the sick sink' if case.fault else ''}.")


def _measure(setup: Setup, run: Run, logs: pathlib.Path) -> None:
    """Fills in the run. If it cannot be played to its end, it stays undecided."""
    case = CASES[run.case]
    with contextlib.ExitStack() as stack:
        try:
            replication = stack.enter_context(new_replication(setup, case.layout.tables))
            replication.ticdc.keeps_logs_in = logs
            pods = stack.enter_context(contextlib.closing(Pods(replication.ticdc, case, run.side)))
            observations = Play(case, replication, pods).run(coordinators_place=(run.round - 1) % len(PLACES))
        except _FAILURES as error:
            check_interrupt()
            run.problem = str(error)
            return
        run.load = os.getloadavg()[0]
        add_figures(run, case, observations)
        if run.verdict == PASSED and not os.environ.get("KEEP"):
            replication.ticdc.keeps_logs_in = None


def _describe(run: Run) -> str:
    if run.verdict != PASSED:
        return f"  {run.verdict.upper()}: {run.problem}."
    delay = span([run.worst_delay_s], 1) or "?"
    if run.new_delay_s is not None:
        delay += f" s, and of new tables {run.new_delay_s:.1f}"
    return f"  Worst delay: {delay} s. Lost rows: {run.lost} of {run.rows}. The comparison has passed its self-test."


def _play_rounds(arguments: Arguments, setup: Setup, version: str, began_s: float, runs: list[Run]) -> None:
    """Adds each run to the list and to runs.csv. Each round begins with another side."""
    rounds, sides = count_rounds(arguments), arguments.sides
    began = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    architecture = "new" if setup.program.newarch else "classic"
    sidecar = subprocess.check_output([f"{ROOT}/build/release/ticdc-drain-sidecar", "--version"], text=True).split()[-1]
    has_limit = not arguments.rounds and not CASES[arguments.case].fault
    for number in range(1, rounds + 1):
        round_began_s = time.monotonic()
        first = (number - 1) % len(sides)
        for side in sides[first:] + sides[:first]:
            say(f"Run {len(runs) + 1} of {rounds * len(sides)}: {side}")
            run = Run(began, architecture, version, sidecar, arguments.case, side, number)
            try:
                _measure(setup, run, arguments.out / "logs" / f"{began}-{side}-{number}".replace(":", ""))
            finally:
                # A run counts even if its clean-up has failed.
                if run.verdict == PASSED or run.problem:
                    append_run(arguments.out / "runs.csv", run)
                    runs.append(run)
                    say(_describe(run))
        next_round_ends_s = time.monotonic() + 1.1 * (time.monotonic() - round_began_s)
        if has_limit and number < rounds and next_round_ends_s > began_s + _DEFAULT_LIMIT_S:
            say(f"Another round would end after {_DEFAULT_LIMIT_S // 60} minutes. To play all, give RUNS={rounds}.")
            return


def _summarize(runs: list[Run], out: pathlib.Path) -> None:
    say(f"\nTiCDC {runs[0].ticdc}, {runs[0].architecture} architecture, case {runs[0].case}:\n\n{table(runs)}\n")
    load, cores = max(run.load or 0 for run in runs), len(os.sched_getaffinity(0))
    if load > 2 * cores:
        say(f"WARNING: the load reached {load:.0f} on {cores} cores, so these delays and durations may be too high.")
    say(f"Each run is a line of {out / 'runs.csv'}.")
    if pictured := pictured_runs(read_runs(out / "runs.csv")):
        (out / "restart.svg").write_text(draw(pictured) + "\n", encoding="utf-8")
        say(f"The healthy restarts are drawn in {out / 'restart.svg'}.")


def _conclude(runs: list[Run]) -> int:
    for status, verdict in ((1, FAILED), (2, UNDECIDED)):
        if problems := [run for run in runs if run.verdict == verdict]:
            say(f"{verdict.upper()} {len(problems)} of {len(runs)} runs. In the first, {problems[0].problem}.")
            return status
    say("PASSED no run with sidecars lost a row, and no Drained pod had work.")
    return 0


def _run(words: list[str]) -> int:
    began_s = time.monotonic()
    arguments = read_arguments(words)
    pd.check_removal(arguments.program.pd)
    if not arguments.allows_other_changefeeds:
        check_no_changefeeds(arguments.program.pd)
    for login in filter(None, (arguments.upstream, arguments.downstream)):
        check_login(login)
    if not shutil.which("curl"):
        raise Unusable("The program curl is missing, and the pods' hooks need it. Install it.")
    runs: list[Run] = []
    with contextlib.nullcontext(arguments.downstream) if arguments.downstream else mariadb() as downstream:
        _announce(arguments)
        check_interrupt()
        setup = Setup(arguments.program, arguments.upstream, downstream)
        version = check_replication(setup, arguments.out / "logs" / "first-row")
        try:
            _play_rounds(arguments, setup, version, began_s, runs)
        finally:
            if runs:
                _summarize(runs, arguments.out)
    return _conclude(runs)


def _interrupt(*_: object) -> None:
    """A signal only sets a flag, so that it cannot cut a step of the clean-up in half."""
    interrupted.set()
    with contextlib.suppress(OSError):
        os.write(sys.stdout.fileno(), b"\nCleaning up. That usually takes a few seconds.\n")


def _messages(error: BaseException) -> list[str]:
    """Several steps of a clean-up can fail, and each names what it has left."""
    messages = [str(error)]
    while error.__context__:
        error = error.__context__
        if isinstance(error, Unusable):
            messages.insert(0, str(error))
    return messages


def main() -> int:
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT):
        signal.signal(number, _interrupt)
    # The proxy needs two files for each of several hundred connections.
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    try:
        return _run(sys.argv[1:])
    except Interrupted:
        say("Interrupted. The processes, changefeeds and databases of the measurement are gone.")
        return 130
    except (Unusable, *_FAILURES) as error:
        for message in _messages(error):
            print(f"bench-restart: {message}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
