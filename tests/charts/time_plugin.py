#!/usr/bin/env python3
"""Times the plugin's commands in a small and a large namespace, in turns with the plugin of an earlier commit.

It prints medians. The time of the processor includes kubectl's, but not that of the canned API server.

usage: time_plugin.py CACHE COMMIT [RUNS]    CACHE: what fetch_clients.sh has fetched
"""
import os
import pathlib
import resource
import statistics
import subprocess
import sys
import time

import rendering
from check_incidents import Stops, entry
from check_plugin import PLUGIN

# Pods and reports. Every tenth report has three lagging changefeeds, one of them at risk.
SIZES = (3, 3), (30, 1000)
COMMANDS = "status", "check", "explain", "explain ticdc-0", "report"
LOG = '{"level":"info","event":"request","url":"http://127.0.0.1:8300/api/v2/status","status":200}\n' * 500


def fill(case, pods, reports):
    for number in range(2, pods):
        case.add_pod(f"ticdc-{number}", sidecar=False)
    case.protect_pods()
    case.api.logs = {pod["metadata"]["name"]: LOG for pod in case.api.objects["pods"]}
    for number in range(reports):
        age = 60 + number * 590
        entries = [entry(age + 20, i == 0, f"default/c{i}") for i in range(3 if number % 10 == 0 else 0)]
        case.stop(age, *entries, pod=f"ticdc-{number % pods}", reason="ProvenEmpty", tables="40/40",
                  message="the pod was empty when TiCDC stopped, and all of its tables have moved to other pods",
                  conditions=[{"type": kind, "status": "True"} for kind in ("Progressing", "Drained")])


def cpu_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure(case, plugin, command):
    """Returns the seconds on the clock and of the processor, or None if the plugin lacks the command."""
    env = {"PATH": f"{case.path('dash')}:/usr/bin:/bin", "HOME": case.folder.name, "KUBECONFIG": case.path("config")}
    for old in pathlib.Path(case.folder.name).glob("ticdc-drain-report-*"):
        old.unlink()
    wall, cpu = time.monotonic(), cpu_seconds()
    done = subprocess.run(["dash", plugin, *command.split(), "-n", rendering.NAMESPACE], env=env, cwd=case.folder.name,
                          capture_output=True, text=True, check=False)
    if "unknown command" in done.stderr:
        return None
    assert done.stdout and not done.stderr, done
    return time.monotonic() - wall, cpu_seconds() - cpu


def describe(times):
    if None in times:
        return "-"
    wall, cpu = map(statistics.median, zip(*times))
    return f"{wall:.2f} s ({cpu:.2f} s)"


def compare(commit, runs, pods, reports):
    case = Stops()
    case.ways = (("dash", "kubectl-current"),)
    case.setUp()
    try:
        fill(case, pods, reports)
        archive = subprocess.check_output(["git", "archive", commit, "cmd"], cwd=rendering.ROOT)
        subprocess.run(["tar", "-x"], input=archive, cwd=case.folder.name, check=True)
        earlier = case.path("cmd/kubectl-ticdc_drain")
        measure(case, PLUGIN, "status")  # fills kubectl's cache
        for command in COMMANDS:
            turns = [[measure(case, plugin, command) for plugin in (earlier, PLUGIN)] for _ in range(runs)]
            print("", pods, reports, command, *map(describe, zip(*turns)), "", sep=" | ", flush=True)
    finally:
        case.doCleanups()


def main(cache, commit, runs="5"):
    rendering.BIN = os.path.join(cache, "bin")
    print(f" | pods | reports | command | {commit}: clock (processor) | now |")
    for size in SIZES:
        compare(commit, int(runs), *size)


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    main(*sys.argv[1:])
