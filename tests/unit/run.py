"""Runs the unit tests' programs, as many at a time as there are cores, and prints a line for each.

    python3 tests/unit/run.py program ...

What failed programs said follows at the end. The last line counts tests, not programs.
"""

import concurrent.futures
import os
import re
import subprocess
import sys

LIMIT_S = 300  # for a program that never stops working: in virtual time its own watchdog does not end it


def run(program):
    """Returns how many tests passed, how many failed, and what the program said about the failures."""
    done = subprocess.run(["timeout", "--verbose", str(LIMIT_S), program], env={**os.environ, "CMOCKA_MESSAGE_OUTPUT": "STDOUT"},
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
    passed = len(re.findall(r"^\[       OK \]", done.stdout, re.MULTILINE))
    listed = re.search(r"^\[  FAILED  \] (\d+) test", done.stdout, re.MULTILINE)
    failed = int(listed[1]) if listed else int(done.returncode != 0)  # a crash or a leak counts as one
    said = re.sub(r"(?m)^\[ RUN      \] (.*)\n\[       OK \] \1\n", "", done.stdout)
    if listed:  # a failed assertion skips its test's clean-up, so the leaks would mislead
        said = re.split(r"\n=+\n==\d+==ERROR: LeakSanitizer", said)[0]
    return passed, failed, f"{said}\nexit status {done.returncode}\n"


def main():
    programs = sys.argv[1:]
    all_passed, all_failed, logs = 0, 0, ""
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for program, (passed, failed, said) in zip(programs, pool.map(run, programs)):
            print(f"{'FAIL' if failed else 'ok  '} {program} ({passed + failed} tests)", flush=True)
            all_passed += passed
            all_failed += failed
            logs += f"\n---- {program}\n{said}" if failed else ""
    print(f"{logs}{all_passed} passed, {all_failed} failed")
    sys.exit(1 if all_failed else 0)


if __name__ == "__main__":
    main()
