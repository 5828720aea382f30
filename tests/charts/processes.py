"""Test programs, started once for each of their tests."""
import concurrent.futures
import os
import re
import subprocess
import sys


def in_processes(command, names):
    """As many at a time as there are processors: most of the time goes into kubectl's start. Returns the exit code for them all."""
    def run_one(name):
        env = {**os.environ, "GOGC": "off"}  # helm and kubectl end before their garbage matters
        return subprocess.run([sys.executable, *command, name], env=env, capture_output=True, text=True, check=False)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        done = dict(zip(names, pool.map(run_one, names)))
    passed = failed = 0
    for name, process in done.items():
        print(f"FAIL {name}\n{process.stdout}{process.stderr}" if process.returncode else f"ok   {name}")
        tests = sum(map(int, re.findall(r"(?m)^Ran (\d+) test", process.stderr)))
        failures = max(len(set(re.findall(r"(?m)^(?:FAIL|ERROR): (\w+)", process.stderr))), bool(process.returncode))
        passed += max(tests - failures, 0)
        failed += failures
    print(f"{passed} passed, {failed} failed")
    return int(failed > 0)
