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
from lag_picture import Curve, draw, sampled_lag  # noqa: E402
from scenarios_reports import LAST_COMMIT, released_build  # noqa: E402
from troubles import LARGE_TROUBLES, TROUBLES  # noqa: E402

CURL_LOOP = pathlib.Path(__file__).resolve().with_name("curl_loop.sh")
COLORS = {"no hook": "#cf222e", "curl loop": "#57606a", "ticdc-drain": "#0969da"}
WAYS = tuple(COLORS)
LAST_RELEASE = "the last release"  # one more way for start_cluster
ALL_TROUBLES = TROUBLES | LARGE_TROUBLES
PICTURED = TROUBLES["restart"]
TIMERS_S = 5  # the period of TiCDC's balance and of its metrics
CAUGHT_UP_MS = 500  # the simulator's lag at rest is 400
PARALLEL_ROUNDS = 3


@dataclasses.dataclass(frozen=True)
class Result:
    tables: int  # on the deleted pods at their SIGTERM
    lag_s: float  # the worst checkpoint lag
    high_lag_s: float  # for so long the lag was above 5 s
    summed_stall_s: float  # of all tables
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
    options = {"pods": trouble.pods, "changefeeds": trouble.changefeeds, "tables": trouble.tables, "tls": trouble.tls,
               "grace": trouble.grace_s, "sim_args": ("--seed", str(seed), *trouble.sim_args)}
    hooks = {"no hook": ["true"], "curl loop": ["sh", str(CURL_LOOP), str(trouble.grace_s - trouble.reserve_s)]}
    if way in hooks:
        return Hooked(hooks[way], trouble.family, **options)
    if way == LAST_RELEASE:
        options["builds"] = {f"ticdc-{index}": released_build(LAST_COMMIT) for index in range(trouble.pods)}
    reserve = ("--shutdown-reserve-seconds", str(trouble.reserve_s))
    return Cluster(trouble.family, mode="release", sidecar_args=reserve + trouble.sidecar_args, **options)


def has_recovered(cluster):
    state = cluster.sim("GET", "/sim/state")
    lists_only_living = all(capture["up"] for capture in state["captures"])
    is_placed = not any(state["absent"].values())
    return lists_only_living and is_placed and cluster.sim("GET", "/sim/costs")["lag_ms"] < CAUGHT_UP_MS


def play(trouble, cluster):
    trouble.play(cluster)
    wait_for("replication has caught up", lambda: has_recovered(cluster), trouble.grace_s, 1)


def result_of(cluster, began, samples):
    judge = cluster.judge()
    sigterms = [stop for stop in judge["stops"] if stop["how"] == "sigterm"]
    return Result(tables=sum(stop["truth"]["dispatchers"] for stop in sigterms),
                  lag_s=judge["worst_lag_ms"] / 1000,
                  high_lag_s=judge["high_lag_ms"] / 1000,
                  summed_stall_s=judge["absent_table_ms"] / 1000,
                  took_s=max(stop["t"] for stop in sigterms) / 1000 - began,
                  samples=samples)


def play_round(trouble, number, rounds):
    """Returns {way: Result}."""
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(len(WAYS)) as pool:
        clusters = list(pool.map(lambda way: stack.enter_context(start_cluster(way, trouble, number + 1)), WAYS))
        time.sleep(TIMERS_S * number / rounds)  # the rounds begin at evenly spaced moments of TiCDC's timers
        began = time.time()
        samples = [stack.enter_context(sampled_lag(cluster)) if trouble is PICTURED else [] for cluster in clusters]

        def measure(cluster, lags):
            """The result is read at once, so that a quick way is not charged for what follows it."""
            play(trouble, cluster)
            return result_of(cluster, began, lags)

        return dict(zip(WAYS, pool.map(measure, clusters, samples)))


def spread(values, digits):
    """The median, and the range unless it is a single figure."""
    median, low, high = (f"{figure:,.{digits}f}" for figure in (statistics.median(values), min(values), max(values)))
    return median if low == high else f"{median} ({low}–{high})"


def cells_of(results):
    return [spread([each.tables for each in results], 0),
            spread([each.lag_s for each in results], 1),
            spread([each.high_lag_s for each in results], 0),
            spread([each.summed_stall_s for each in results], 0),
            spread([each.took_s for each in results], 0)]


def print_table(played):
    print("| | hook | tables left | worst lag, s | lag above 5 s, s | summed stall, s | last SIGTERM, s |")
    print("|---" * 7 + "|")
    for trouble, rounds in played.items():
        for way in WAYS:
            title = trouble.title if way == WAYS[0] else ""
            print(f"| {title} | {way} | {' | '.join(cells_of([results[way] for results in rounds]))} |")


def write_picture(path, rounds):
    """Draws the round whose lag without a hook is the median."""
    results = sorted(rounds, key=lambda results: results["no hook"].lag_s)[len(rounds) // 2]
    curves = [Curve(way, COLORS[way], each.samples, each.lag_s, each.took_s) for way, each in results.items()]
    title = f"Checkpoint lag in {PICTURED.title} (simulated TiCDC, 600 tables)"
    path.write_text(draw(title, curves), encoding="utf-8")


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("troubles", nargs="*", metavar="TROUBLE",
                        help=f"{', '.join(ALL_TROUBLES)}; default: all but {', '.join(LARGE_TROUBLES)}")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--picture", type=pathlib.Path, metavar="FILE", help="draw the restart into this SVG file")
    args = parser.parse_args()
    args.troubles = args.troubles or list(TROUBLES)
    for name in args.troubles:
        if name not in ALL_TROUBLES:
            parser.error(f"no trouble is called {name}; there are {', '.join(ALL_TROUBLES)}")
    if args.rounds < 1:
        parser.error(f"--rounds is {args.rounds}; it must be at least 1")
    if args.picture and "restart" not in args.troubles:
        parser.error("--picture needs the trouble restart")
    return args


def main():
    args = parse_arguments()
    troubles = [ALL_TROUBLES[name] for name in args.troubles]
    with concurrent.futures.ThreadPoolExecutor(PARALLEL_ROUNDS) as pool:
        # The troubles take turns, so that a busy minute of the machine does not fall on all rounds of the same row.
        rounds = [{trouble: pool.submit(play_round, trouble, number, args.rounds) for trouble in troubles}
                  for number in range(args.rounds)]
    played = {trouble: [futures[trouble].result() for futures in rounds] for trouble in troubles}
    print_table(played)
    print(f"\nMedian (range). Rounds: {args.rounds}; cores: {os.cpu_count()}; load average: {os.getloadavg()[1]:.1f}.")
    if args.picture:
        write_picture(args.picture, played[PICTURED])


if __name__ == "__main__":
    main()
