"""Stops simulated TiCDC pods with no hook, with curl_loop.sh and with ticdc-drain, and prints what replication lost.

    python3 tests/bench/compare_hooks.py [--rounds N] [--picture FILE] [TROUBLE ...]

In a round the three play at the same time and with the same seed, each in a cluster of its own, so they meet the same
machine. All figures are from the simulator's record of what happened. docs/benchmarks.md explains them.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

from harness import PODS, Cluster, wait_for  # noqa: E402
from lag_picture import Curve, draw, sampled_lag, stall_of  # noqa: E402
from troubles import GRACE_S, TROUBLES  # noqa: E402

RESERVE_S = 5  # of the grace period, for TiCDC's own shutdown; the harness gives the sidecars the same
CURL_LOOP = pathlib.Path(__file__).resolve().with_name("curl_loop.sh")
HOOKS = {"no hook": ["true"], "curl loop": ["sh", str(CURL_LOOP), str(GRACE_S - RESERVE_S)]}
COLORS = {"no hook": "#cf222e", "curl loop": "#57606a", "ticdc-drain": "#0969da"}
WAYS = tuple(COLORS)
PICTURED = TROUBLES["restart"]
TIMERS_S = 5  # the period of TiCDC's balance and of its metrics
PARALLEL_ROUNDS = 2


@dataclasses.dataclass(frozen=True)
class Result:
    tables: int  # on the deleted pods at their SIGTERM
    stall_s: float
    took_s: float  # from the first deletion to the last SIGTERM
    samples: list[tuple[float, float]]


class Hooked(Cluster):
    """Pods with another hook and no sidecar. They are Ready when their capture has registered."""

    def __init__(self, hook, family, **options):
        self.hook = hook
        super().__init__(family, **options)

    def kube(self, method, path, body=None):
        if (method, path) == ("POST", PODS):
            containers = body["spec"]["containers"]
            del containers[1:]
            containers[0]["lifecycle"]["preStop"]["exec"]["command"] = self.hook
        return super().kube(method, path, body)

    def is_ready(self, pod):
        return self.capture_of(pod) is not None


def start_cluster(way, trouble, seed):
    options = {"pods": trouble.pods, "grace": GRACE_S, "sim_args": ("--seed", str(seed), *trouble.sim_args)}
    if way in HOOKS:
        return Hooked(HOOKS[way], trouble.family, **options)
    return Cluster(trouble.family, mode="release", **options)


def has_recovered(cluster):
    state = cluster.sim("GET", "/sim/state")
    lists_only_living = all(capture["up"] for capture in state["captures"])
    return state["ready"] and lists_only_living and stall_of(cluster.judge()["lag_ms"]) < 0.1


def play(trouble, cluster):
    trouble.play(cluster)
    wait_for("replication has caught up", lambda: has_recovered(cluster), GRACE_S, 1)


def result_of(cluster, began, samples):
    judge = cluster.judge()
    sigterms = [stop for stop in judge["stops"] if stop["how"] == "sigterm"]
    return Result(tables=sum(stop["truth"]["dispatchers"] for stop in sigterms),
                  stall_s=stall_of(judge["worst_lag_ms"]),
                  took_s=max(stop["t"] for stop in sigterms) / 1000 - began,
                  samples=samples)


def play_round(trouble, number, rounds):
    """Returns {way: Result}."""
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(len(WAYS)) as pool:
        clusters = list(pool.map(lambda way: stack.enter_context(start_cluster(way, trouble, number + 1)), WAYS))
        time.sleep(TIMERS_S * number / rounds)  # the rounds begin at evenly spaced moments of TiCDC's timers
        began = time.time()
        samples = [stack.enter_context(sampled_lag(cluster)) if trouble is PICTURED else [] for cluster in clusters]
        list(pool.map(lambda cluster: play(trouble, cluster), clusters))
        return {way: result_of(cluster, began, lags) for way, cluster, lags in zip(WAYS, clusters, samples)}


def spread(values, digits):
    """The median, and the range unless it is a single figure."""
    median, low, high = (f"{figure:.{digits}f}" for figure in (statistics.median(values), min(values), max(values)))
    return median if low == high else f"{median} ({low}–{high})"


def loss_cell(results):
    return f"{spread([each.tables for each in results], 0)} / {spread([each.stall_s for each in results], 1)} s"


def time_cell(results):
    return f"{spread([each.took_s for each in results], 0)} s"


def print_table(heading, cell, played):
    print(f"\n| {heading} | {' | '.join(WAYS)} |\n{'|---' * (len(WAYS) + 1)}|")
    for trouble, rounds in played.items():
        cells = [cell([results[way] for results in rounds]) for way in WAYS]
        print(f"| {trouble.title} | {' | '.join(cells)} |")


def write_picture(path, rounds):
    """Draws the round whose stall without a hook is the median."""
    results = sorted(rounds, key=lambda results: results["no hook"].stall_s)[len(rounds) // 2]
    curves = [Curve(way, COLORS[way], each.samples, each.stall_s, each.took_s) for way, each in results.items()]
    title = f"Stalled replication in {PICTURED.title} (simulated TiCDC, 600 tables)"
    path.write_text(draw(title, curves), encoding="utf-8")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("troubles", nargs="*", metavar="TROUBLE", help=f"{', '.join(TROUBLES)}; default: all")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--picture", type=pathlib.Path, metavar="FILE", help="draw the restart into this SVG file")
    args = parser.parse_args()
    args.troubles = args.troubles or list(TROUBLES)
    for name in args.troubles:
        if name not in TROUBLES:
            parser.error(f"no trouble is called {name}; there are {', '.join(TROUBLES)}")
    if args.rounds < 1:
        parser.error(f"--rounds is {args.rounds}; it must be at least 1")
    if args.picture and "restart" not in args.troubles:
        parser.error("--picture needs the trouble restart")
    return args


def main():
    args = parse_arguments()
    troubles = [TROUBLES[name] for name in args.troubles]
    with concurrent.futures.ThreadPoolExecutor(PARALLEL_ROUNDS) as pool:
        # The troubles take turns, so that a busy minute of the machine does not fall on all rounds of the same row.
        rounds = [{trouble: pool.submit(play_round, trouble, number, args.rounds) for trouble in troubles}
                  for number in range(args.rounds)]
    played = {trouble: [futures[trouble].result() for futures in rounds] for trouble in troubles}
    print_table("tables at SIGTERM / longest stall", loss_cell, played)
    print_table("time until the last SIGTERM", time_cell, played)
    print(f"\nMedian (range) of {args.rounds} rounds; {os.cpu_count()} cores, load average {os.getloadavg()[1]:.1f}.")
    if args.picture:
        write_picture(args.picture, played[PICTURED])


if __name__ == "__main__":
    main()
