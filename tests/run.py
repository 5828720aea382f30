"""Runs make targets as the suites of `make test`, one after the other.

    run.py 'TARGET [VARIABLE=value]...' ...

Prints a line for each suite, then the output of those that failed, and last the sum of their tests. The whole output
of each suite stays in build/test-logs.
"""

import os
import pathlib
import re
import subprocess
import sys
import time
import typing

LOGS = pathlib.Path("build/test-logs")
SUMMARY = re.compile(r"^(\d+) passed, (\d+) failed$", re.MULTILINE)
NOISE = re.compile(r"(ok  |CC  |AR  |LD  ) |  \S.*   \d+$")  # progress, and the counts of a simulation


class Result(typing.NamedTuple):
    passed: int
    failed: int
    output: str


def count_tests(output, status):
    """(passed, failed). A suite without a summary is one test, and a suite that ends badly has a failure."""
    summaries = SUMMARY.findall(output)
    if not summaries:
        return (0, 1) if status else (1, 0)
    passed = sum(int(passed) for passed, _ in summaries)
    failed = sum(int(failed) for _, failed in summaries)
    return passed, max(failed, bool(status))


def run_suite(name, arguments):
    log = LOGS / f"{name}.log"
    command = [os.environ.get("MAKE", "make"), "--no-print-directory", *arguments]
    with log.open("w") as file:  # make's job server needs the descriptors that this process has inherited
        status = subprocess.run(command, stdout=file, stderr=subprocess.STDOUT, close_fds=False, check=False).returncode
    output = log.read_text(errors="replace")
    return Result(*count_tests(output, status), output)


def print_failure(suite, output):
    print(f"\n---- make {suite}")
    for line in output.splitlines():
        if not NOISE.match(line) and not SUMMARY.match(line):
            print(line)


def main():
    LOGS.mkdir(parents=True, exist_ok=True)
    results = {}
    for suite in sys.argv[1:]:
        arguments = suite.split()
        name = arguments[0]
        print(f"{name:<20}", end=" ", flush=True)
        began = time.monotonic()
        result = results[suite] = run_suite(name, arguments)
        verdict = f"{result.failed} FAILED" if result.failed else "ok"
        print(f"{result.passed:5} passed {time.monotonic() - began:5.0f} s  {verdict}", flush=True)

    for suite, result in results.items():
        if result.failed:
            print_failure(suite, result.output)
    failed = sum(result.failed for result in results.values())
    print(f"{sum(result.passed for result in results.values())} passed, {failed} failed")
    return bool(failed)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
