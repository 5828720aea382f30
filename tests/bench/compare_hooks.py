"""Stops simulated TiCDC pods with no hook, with curl_loop.sh and with ticdc-drain, and prints what replication lost.

    python3 tests/bench/compare_hooks.py [--rounds N] [--picture FILE] [TROUBLE ...]

In a round the three play at the same time and with the same seed, each in a cluster of its own, so they meet the same
machine. All figures are from the simulator's record of what happened. docs/internals/benchmarks.md explains them.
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
from picture import Bars, draw  # noqa: E402
from troubles import MEASURED_TIMES, TROUBLES  # noqa: E402

CURL_LOOP = pathlib.Path(__file__).resolve().with_name("curl_loop.sh")
COLORS = {"no hook": "#cf222e", "curl loop": "#57606a", "ticdc-drain": "#0969da"}
WAYS = tuple(COLORS)
PICTURED = ("restart", "all", "peer", "death")  # in the last two, ticdc-drain stalls longer than no hook
TIMERS_S = 5  # the period of TiCDC's balance and of its metrics
CAUGHT_UP_MS = 500  # the simulator's lag at rest is 400
PARALLEL_ROUNDS = 3  # more would starve a small machine, and a slow start of a pod prolongs the stall with no hook


@dataclasses.dataclass(frozen=True)
class Result:
    tables: int  # on the deleted pods at their SIGTERM
    stall_s: float  # the longest of any table
    lag_s: float  # the worst checkpoint lag
    took_s: float  # from the first deletion to the last SIGTERM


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
    times = () if trouble.family == "C" else MEASURED_TIMES  # classic moves were not measured
    options = {"pods": trouble.pods, "changefeeds": trouble.changefeeds, "tables": trouble.tables, "tls": trouble.tls,
               "grace": trouble.grace_s, "sim_args": ("--seed", str(seed), *times, *trouble.sim_args)}
    hooks = {"no hook": ["true"], "curl loop": ["sh", str(CURL_LOOP), str(trouble.grace_s - trouble.reserve_s)]}
    if way in hooks:
        return Hooked(hooks[way], trouble.family, **options)
    reserve = ("--shutdown-reserve-seconds", str(trouble.reserve_s))
    builds = {f"ticdc-{index}": trouble.build for index in range(trouble.pods) if trouble.build}
    return Cluster(trouble.family, mode="release", sidecar_args=reserve + trouble.sidecar_args, builds=builds,
                   **options)


def has_recovered(cluster, caught_up_ms=CAUGHT_UP_MS):
    state, costs = cluster.sim("GET", "/sim/state"), cluster.sim("GET", "/sim/costs")
    lists_only_living = all(capture["up"] for capture in state["captures"])
    is_placed = not any(state["absent"].values())
    return lists_only_living and is_placed and not costs["stall_ms"] and costs["lag_ms"] < caught_up_ms


def play(trouble, cluster):
    trouble.play(cluster)
    wait_for("replication has caught up", lambda: has_recovered(cluster), trouble.grace_s, 1)


def result_of(cluster, began):
    judge = cluster.judge()
    sigterms = [stop for stop in judge["stops"] if stop["how"] == "sigterm"]
    return Result(tables=sum(stop["truth"]["dispatchers"] for stop in sigterms),
                  stall_s=judge["longest_stall_ms"] / 1000,
                  lag_s=judge["worst_lag_ms"] / 1000,
                  took_s=max(stop["t"] for stop in sigterms) / 1000 - began)


def play_round(trouble, number, rounds):
    """Returns {way: Result}."""
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(len(WAYS)) as pool:
        clusters = list(pool.map(lambda way: stack.enter_context(start_cluster(way, trouble, number + 1)), WAYS))
        time.sleep(TIMERS_S * number / rounds)  # the rounds begin at evenly spaced moments of TiCDC's timers
        began = time.time()

        def measure(cluster):
            """The result is read at once, so that a quick way is not charged for what follows it."""
            play(trouble, cluster)
            return result_of(cluster, began)

        return dict(zip(WAYS, pool.map(measure, clusters)))


def spread(values, digits):
    """The median, and the range unless it is a single figure."""
    median, low, high = (f"{figure:,.{digits}f}" for figure in (statistics.median(values), min(values), max(values)))
    return median if low == high else f"{median} ({low}–{high})"


def cells_of(results):
    return [spread([each.stall_s for each in results], 1),
            spread([each.lag_s for each in results], 1),
            spread([each.tables for each in results], 0),
            spread([each.took_s for each in results], 0)]


def print_table(played):
    print("| | hook | longest interruption, s | worst lag, s | tables left | last SIGTERM, s |")
    print("|---" * 6 + "|")
    for trouble, rounds in played.items():
        for way in WAYS:
            title = trouble.title if way == WAYS[0] else ""
            print(f"| {title} | {way} | {' | '.join(cells_of([results[way] for results in rounds]))} |")


def bars_of(way, rounds):
    figures = ("stall_s", "took_s")
    medians = [statistics.median(getattr(results[way], figure) for results in rounds) for figure in figures]
    return Bars(way, COLORS[way], medians)


def write_picture(path, played):
    panels = [("Longest interruption", "its rows wait this long"),
              ("Time until the last pod stops", "the price of a drain")]
    groups = {trouble.title.capitalize(): [bars_of(way, played[trouble]) for way in WAYS]
              for trouble in map(TROUBLES.get, PICTURED)}
    title = "What a drain gains and costs (simulated TiCDC, 600 tables; shorter is better)"
    path.write_text(draw(title, panels, groups), encoding="utf-8")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("troubles", nargs="*", metavar="TROUBLE", help=f"{', '.join(TROUBLES)}; default: all")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--picture", type=pathlib.Path, metavar="FILE", help="draw a chart into this SVG file")
    args = parser.parse_args()
    args.troubles = args.troubles or list(TROUBLES)
    for name in args.troubles:
        if name not in TROUBLES:
            parser.error(f"no trouble is called {name}; there are {', '.join(TROUBLES)}")
    if args.rounds < 1:
        parser.error(f"--rounds is {args.rounds}; it must be at least 1")
    if args.picture and not set(PICTURED) <= set(args.troubles):
        parser.error(f"--picture needs the troubles {', '.join(PICTURED)}")
    return args


def main():
    args = parse_arguments()
    troubles = [TROUBLES[name] for name in args.troubles]
    with concurrent.futures.ThreadPoolExecutor(PARALLEL_ROUNDS) as pool:
        # The troubles take turns, so that a busy minute of the machine does not fall on all rounds of the same row.
        rounds = [{trouble: pool.submit(play_round, trouble, number, args.rounds) for trouble in troubles}
                  for number in range(args.rounds)]
    played = {trouble: [futures[trouble].result() for futures in rounds] for trouble in troubles}
    print_table(played)
    print(f"\nMedian (range). Rounds: {args.rounds}; cores: {os.cpu_count()}; load average: {os.getloadavg()[1]:.1f}.")
    if args.picture:
        write_picture(args.picture, played)


if __name__ == "__main__":
    main()
