#!/usr/bin/env python3
"""Runs the contract suite: against the simulator, or against a cdc program. See docs/internals/ticdc.md.

Each test has a TiCDC cluster of its own. The exit status is 0 if all tests hold, 1 if one fails, 2 if the suite
cannot run, and 130 after an interrupt.
"""

import argparse
import importlib
import pathlib
import re
import shutil
import signal
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "e2e"))

from capture import WRITE_GATE, samples  # noqa: E402
from registry import TESTS  # noqa: E402
from targets import FAMILIES, LATER_SIMULATED, SQL_FILE, TABLES, Program, Simulator, Unusable  # noqa: E402
from ticdc import CHANGEFEED, Ticdc, family_of  # noqa: E402
from waiting import BadResponse, Interrupted, interrupted, results_of, until  # noqa: E402

_JOBS_MAX = 32
_SIMULATOR_JOBS = 16  # the tests mostly wait
_PROGRAM_JOBS = 2
_LAST_DRAINED = (8, 5, 8)


def title_of(target, test) -> str:
    return f"{'later ' if target.is_later else ''}{target.family or 'cdc'}: {test.__name__}"


def is_later(capture, version: str) -> bool:
    """True after v8.5.8. A build of a branch can have an older number, but then its write leases show it."""
    numbers = re.match(r"v?(\d+)\.(\d+)\.(\d+)", version)
    has_later_number = bool(numbers) and tuple(map(int, numbers.groups())) > _LAST_DRAINED
    return has_later_number or bool(samples(capture.metrics(), [WRITE_GATE]))


def run_test(target, test):
    """Runs a test and its cleanup, and prints the result. True if it holds."""
    if interrupted.is_set():
        return False
    began = time.monotonic()
    ticdc = Ticdc(target)
    problems = []
    for step in (test, Ticdc.close):
        try:
            step(ticdc)
        except Interrupted:
            pass
        except (AssertionError, BadResponse, Unusable) as error:
            problems.append(str(error))
        except Exception:  # an unexpected shape of a response must fail only its own test
            problems.append(traceback.format_exc())
    title = f"{title_of(target, test)} ({time.monotonic() - began:.0f} s)"
    if problems:
        print("\n     ".join([f"FAIL {title}", *problems, f"logs: {ticdc.folder}"]) + "\n", end="", flush=True)
        return False
    shutil.rmtree(ticdc.folder)
    if interrupted.is_set():
        return False
    print(f"ok   {title}\n", end="", flush=True)
    return True


def check_the_setup(ticdc):
    """Finds out a program's family and version, and whether it sees the test tables."""
    ticdc.configure()
    capture = ticdc.start()
    ticdc.target.family = until("TiCDC tells its family", lambda: family_of(capture))
    version = capture.get("/status")["version"]
    release = re.match(r"v?(\d+)\.(\d+)", version)
    ticdc.target.version = tuple(map(int, release.groups())) if release else Simulator.version
    print(f"TiCDC {version}, family {ticdc.target.family}", flush=True)
    ticdc.create(CHANGEFEED, TABLES)
    ticdc.target.is_later = is_later(capture, version)
    try:
        ticdc.wait_for_tables(len(TABLES))
    except AssertionError:
        if not ticdc.running():
            raise
        raise Unusable(f"TiCDC replicates {capture.tables()} of the {len(TABLES)} test tables. "
                       f"If they do not exist, create them with {SQL_FILE}.") from None


def parse_arguments():
    """The messages use the names of make's variables."""
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("cdc", "pd", "tidb", "newarch", "claim", "jobs"):
        parser.add_argument(f"--{name}", default="", help=f"as {name.upper()} of make contract")
    arguments = parser.parse_args()
    if bool(arguments.cdc) != bool(arguments.pd) or ((arguments.newarch or arguments.tidb) and not arguments.cdc):
        raise Unusable("A real TiCDC needs both CDC=PATH and PD=HOST:PORT. For the simulator, give no such variable.")
    if arguments.newarch not in ("", "0", "1"):
        raise Unusable(f"NEWARCH={arguments.newarch} is not 0 or 1. Give 1 for the new architecture.")
    if arguments.jobs and arguments.jobs not in map(str, range(1, _JOBS_MAX + 1)):
        raise Unusable(f"JOBS={arguments.jobs} is not a number from 1 to {_JOBS_MAX}. Give the tests to run at a time.")
    return arguments


def select(targets, word):
    """Returns (target, test) for the tests whose family and name contain the word. The slowest kinds come first."""
    for path in [HERE / "claims_costs.py", HERE / "drains.py", *sorted(HERE.glob("claims_*.py"))]:
        importlib.import_module(path.stem)
    wanted = [(target, test) for test in TESTS for target in targets
              if test.is_about(target) and word in title_of(target, test.function)]
    if not wanted:
        raise Unusable(f"CLAIM={word} is in no test's name for this TiCDC. "
                       f"To list the claims: grep -h '^def claim_' {HERE}/*.py")
    selected = []
    for target, test in wanted:
        if test.needs_tidb and not target.has_tidb:
            print(f"not run, because it needs TIDB=HOST:PORT: {title_of(target, test.function)}", flush=True)
        else:
            selected.append((target, test.function))
    if not selected:
        raise Unusable("No test is left to run.")
    return selected


def run_suite(arguments):
    """Returns the exit status."""
    if arguments.cdc:
        targets = [Program(arguments.cdc, arguments.pd, arguments.newarch == "1", arguments.tidb)]
        if not run_test(targets[0], check_the_setup):
            return 2
    else:
        targets = [Simulator(family) for family in FAMILIES]
        targets += [Simulator(family, is_later=True) for family in LATER_SIMULATED]
    selected = select(targets, arguments.claim)
    jobs = int(arguments.jobs or (_PROGRAM_JOBS if arguments.cdc else _SIMULATOR_JOBS))
    with ThreadPoolExecutor(jobs) as pool:
        results = results_of([pool.submit(run_test, target, test) for target, test in selected])
    print(f"{sum(results)} of {len(results)} tests hold")
    return 0 if all(results) else 1


def main():
    """An interrupt only sets a flag, so that each running test still cleans up."""
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: interrupted.set())
    try:
        status = run_suite(parse_arguments())
    except Unusable as error:
        print(error, file=sys.stderr)
        return 2
    if interrupted.is_set():
        print("Interrupted.", file=sys.stderr)
        return 130
    return status


if __name__ == "__main__":
    sys.exit(main())
