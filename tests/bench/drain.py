"""What drains cost: real sidecars on the simulators, pods of a TiCDC that drains itself.

    python3 tests/bench/drain.py [--list]      --list: each function that ran

The functions of cmd/ and pkg-c/ that run for one pod's deletion are told by gcov, from the start of the sidecar to its end, with its hook. A
process writes them down when it exits, and until the cluster is closed only those of the deleted pod have. Needs the builds release and cover.
"""

import collections
import glob
import json
import os
import random
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

from claims import Stop, cluster_of, daemon_of, followers
from harness import ROOT, wait_for

DRAINS = 14
SETTLE_S, IDLE_S = 15, 60  # a sidecar that has started looks for 10 s whether its capture is already being drained
WRITES = ("create", "update", "patch", "delete")


def counts_of_gcov():
    return glob.glob(os.path.join(ROOT, "build", "cover", "**", "*.gcda"), recursive=True)


def functions_that_ran():
    """file -> names"""
    ran = collections.defaultdict(set)
    for counts in counts_of_gcov():
        out = subprocess.run(["gcov", "--json-format", "--stdout", counts], cwd=ROOT, stdout=subprocess.PIPE, check=True).stdout
        for file in json.loads(out)["files"]:
            names = {function["name"] for function in file["functions"] if function["execution_count"]}
            if names and file["file"].startswith(("cmd/", "pkg-c/")):
                ran[file["file"]] |= names
    return ran


def show_functions():
    for old in counts_of_gcov():
        os.remove(old)
    with cluster_of("N1", mode="cover") as cluster:
        stop = Stop(cluster).delete()
        stop.drained()
        wait_for("its sidecar has ended", lambda: stop.event("exited", "ticdc-drain"), 30)
        ran = functions_that_ran()
    print(f"code:     {sum(map(len, ran.values()))} functions in {len(ran)} files run for one pod's deletion", flush=True)
    if "--list" in sys.argv:
        for file, names in sorted(ran.items()):
            print(f"{len(names):12} {file}: {' '.join(sorted(names))}")


def kube_writes(cluster):
    return sum(kind["count"] for kind in cluster.kube_sim("GET", "/sim/requests")
               if kind["verb"] in WRITES and kind["userAgent"].startswith("ticdc-drain"))


def ticdc_requests(cluster):
    return sum(cluster.judge()["requests"]["total"].values())


def cost_of(cluster, pod):
    """Of the process that does the sidecar's work: (MiB of anonymous memory, seconds of CPU time until now)."""
    process = f"/proc/{daemon_of(cluster, pod)}"
    with open(f"{process}/status", encoding="ascii") as status, open(f"{process}/schedstat", encoding="ascii") as schedule:
        memory_kib = next(int(line.split()[1]) for line in status if line.startswith("RssAnon:"))
        return memory_kib / 1024, int(schedule.read().split()[0]) / 1e9


def show_idle(cluster):
    time.sleep(SETTLE_S)
    writes, requests, (_, cpu_s) = kube_writes(cluster), ticdc_requests(cluster), cost_of(cluster, cluster.pods[0])
    time.sleep(IDLE_S)
    memory_mib, cpu_until_s = cost_of(cluster, cluster.pods[0])
    print(f"idle:     {kube_writes(cluster) - writes} writes to Kubernetes, {ticdc_requests(cluster) - requests} requests to TiCDC "
          f"by three sidecars in {IDLE_S} s; {memory_mib:.1f} MiB anonymous and {(cpu_until_s - cpu_s) / IDLE_S:.3%} of a core for one",
          flush=True)


def drain(cluster, pauses=random):
    """The fuller one of TiCDC's followers: (seconds from truly empty to SIGTERM, seconds in all, requests to TiCDC)."""
    time.sleep(pauses.uniform(0, 5))  # TiCDC counts its brokers every 5 s: not in step with this
    pod = max(followers(cluster), key=lambda pod: cluster.truth_of(pod)["maintainers"])
    stop, before, began = Stop(cluster, pod), ticdc_requests(cluster), time.monotonic()
    late_s = stop.delete().drained()
    took_s, requests = time.monotonic() - began, ticdc_requests(cluster) - before
    cluster.wait_replaced(stop.pod, stop.uid)
    return late_s, took_s, requests


def show_drains():
    with cluster_of("N1") as cluster:
        show_idle(cluster)
        drains = [drain(cluster) for _ in range(DRAINS)]
    with cluster_of("M") as cluster:
        managed = drain(cluster)
    with cluster_of("N1", pods=5, changefeeds=1000, tables=1000, sim_args=("--move-ms", "10")) as cluster:
        time.sleep(SETTLE_S)
        large = drain(cluster)
    late_s, took_s, requests = zip(*drains)
    print(f"SIGTERM:  {statistics.median(late_s):.1f} s after the capture was truly empty, {max(late_s):.1f} s at worst of {DRAINS} drains")
    print(f"requests: {statistics.median(requests):.0f} to TiCDC for a drain of {statistics.median(took_s):.1f} s, with 30 changefeeds")
    for what, (_, took_s, requests) in (("30 changefeeds, managed", managed), ("1,000 changefeeds", large)):
        print(f"requests: {requests} to TiCDC for a drain of {took_s:.1f} s, with {what}")


if __name__ == "__main__":
    show_functions()
    show_drains()
