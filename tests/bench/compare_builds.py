"""Whether a change has made the ordinary drain of drain.py slower, or makes it ask TiCDC more often.

    python3 tests/bench/compare_builds.py [--rounds N] BEFORE AFTER

BEFORE and AFTER are folders with a ticdc-drain-sidecar. One drain takes 2 to 7 s, mostly by chance. So in a round both
builds play at the same time, with the same seed and the same pauses. The drains of one cluster depend on each other:
standard errors are those of the rounds' means.
"""

import argparse
import concurrent.futures
import math
import os
import random
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

from claims import cluster_of  # noqa: E402
from drain import SETTLE_S, drain  # noqa: E402

PODS = 3
DRAINS = 10  # in each round
PARALLEL_ROUNDS = 4
FIGURES = ("seconds from empty to SIGTERM", "seconds in all", "requests to TiCDC")  # as drain() returns them


def play_round(build, seed):
    """Returns the mean of each of FIGURES."""
    builds = {f"ticdc-{index}": os.path.abspath(build) for index in range(PODS)}
    pauses = random.Random(seed)
    with cluster_of("N1", pods=PODS, builds=builds, sim_args=("--seed", str(seed))) as cluster:
        time.sleep(SETTLE_S)
        drains = [drain(cluster, pauses) for _ in range(DRAINS)]
    return [statistics.mean(values) for values in zip(*drains)]


def mean_and_error(values):
    return f"{statistics.mean(values):.2f} ± {statistics.stdev(values) / math.sqrt(len(values)):.2f}"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", nargs=2, metavar="BUILD")
    parser.add_argument("--rounds", type=int, default=12)
    args = parser.parse_args()
    if args.rounds < 2:
        parser.error(f"--rounds is {args.rounds}; a standard error needs at least 2")
    with concurrent.futures.ThreadPoolExecutor(PARALLEL_ROUNDS * len(args.builds)) as pool:
        rounds = [[pool.submit(play_round, build, seed) for build in args.builds] for seed in range(1, args.rounds + 1)]
    print(f"| mean ± standard error of {args.rounds * DRAINS} drains | before | after | difference |\n{'|---' * 4}|")
    for index, figure in enumerate(FIGURES):
        before, after = ([future.result()[index] for future in futures] for futures in zip(*rounds))
        differences = [new - old for old, new in zip(before, after)]
        print(f"| {figure} | {' | '.join(map(mean_and_error, (before, after, differences)))} |")


if __name__ == "__main__":
    main()
