"""Measures the bounds that the sidecar's own moves must keep, on the simulators. Exits with 1 if a bound is missed.

    python3 tests/bench/single_moves.py [CASE ...]

Two cases play at a time, for about 5 minutes in all. Both sides of a ratio play together, with the same seed.
"""

import concurrent.futures
import dataclasses
import functools
import os
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

from compare_hooks import LAST_RELEASE, play, result_of, start_cluster  # noqa: E402
from large_drains import check_bounds, drain, outcome  # noqa: E402
from scenarios_reports import LAST_COMMIT, released_build  # noqa: E402
from troubles import LARGE_TROUBLES, TROUBLES  # noqa: E402

QUICK, SCARCE = LARGE_TROUBLES["quick"], LARGE_TROUBLES["scarce"]
UNEVEN_SCANS = ("--scan-ms", "4000,6000,8000,10000,12000")
SLOW_CLASSIC = dataclasses.replace(TROUBLES["classic"], changefeeds=3, tables=90, grace_s=150, sim_args=UNEVEN_SCANS)
PARALLEL_CASES = 2
SPLIT_RUNS = 5
NOISY_RUNS = 3  # for a figure that depends on the phases of TiCDC's timers
ORDINARY_RATIO_MAX = 1.2
QUICK_RATIO_MAX = 0.4
SCARCE_RATIO_MAX = 1.25


def measure(way, trouble, seed):
    """Returns the Result, once replication has caught up."""
    with start_cluster(way, trouble, seed) as cluster:
        began = time.time()
        play(trouble, cluster)
        return result_of(cluster, began, [])


def measure_together(*sides, runs=1):
    """sides: (way, trouble). Returns a list of Results for each side."""
    with concurrent.futures.ThreadPoolExecutor(len(sides) * runs) as pool:
        futures = [[pool.submit(measure, *side, seed) for seed in range(1, runs + 1)] for side in sides]
    return [[future.result() for future in side] for side in futures]


def compare(figure, ours, theirs):
    """Returns the ratio of the means of a Result's figure, and a text with all three."""
    ours_s, theirs_s = (statistics.mean(getattr(result, figure) for result in side) for side in (ours, theirs))
    return ours_s / theirs_s, f"{ours_s:.1f} s against {theirs_s:.1f} s, ratio {ours_s / theirs_s:.2f}"


def split():
    """Two of four classic pods are deleted together. Ten tables have ten parts each."""
    trouble = dataclasses.replace(SLOW_CLASSIC, changefeeds=1, tables=10,
                                  sim_args=(*UNEVEN_SCANS, "--split", "1", "--parts", "10"))
    results, = measure_together(("ticdc-drain", trouble), runs=SPLIT_RUNS)
    return (not any(result.tables for result in results),
            "; ".join(f"{result.tables} left after {result.took_s:.0f} s" for result in results))


def ordinary(trouble):
    released_build(LAST_COMMIT)  # it must not compile while the other side is measured
    ours, released = measure_together(("ticdc-drain", trouble), (LAST_RELEASE, trouble), runs=NOISY_RUNS)
    ratio, text = compare("took_s", ours, released)
    left = sum(result.tables for result in ours)
    return not left and ratio <= ORDINARY_RATIO_MAX, f"{left} left; last SIGTERM, beside {LAST_COMMIT}: {text}"


def redo():
    """The pod has 300 tables, and so 600 dispatchers."""
    trouble = dataclasses.replace(SCARCE, tables=3 * 300, grace_s=100, reserve_s=5,
                                  sim_args=("--redo", "1", "--scan-ms", "4000"))
    seen = drain("ticdc-drain", trouble)
    return not seen.tables_left, outcome(seen)


def quick():
    ours, loop = measure_together(("ticdc-drain", QUICK), ("curl loop", QUICK))
    time_ratio, time_text = compare("took_s", ours, loop)
    lag_ratio, lag_text = compare("high_lag_s", ours, loop)
    return (not ours[0].tables and max(time_ratio, lag_ratio) <= QUICK_RATIO_MAX,
            f"{ours[0].tables} left; beside the loop, SIGTERM: {time_text}; lag above 5 s: {lag_text}")


def quick_scarce():
    hurried = dataclasses.replace(SCARCE, sidecar_args=QUICK.sidecar_args)
    ours, plain = measure_together(("ticdc-drain", hurried), ("ticdc-drain", SCARCE), runs=NOISY_RUNS)
    ratio, lag_text = compare("lag_s", ours, plain)
    _, stall_text = compare("summed_stall_s", ours, plain)
    left = sum(result.tables for result in ours)
    return (not left and ratio <= SCARCE_RATIO_MAX,
            f"{left} left; beside a plain drain, worst lag: {lag_text}; summed stall: {stall_text}")


CASES = {  # each returns whether its bound holds, and what was measured
    "native-three": functools.partial(ordinary, TROUBLES["several"]),
    "classic-two": functools.partial(ordinary, TROUBLES["classic"]),
    "classic-two-slow": functools.partial(ordinary, SLOW_CLASSIC),
    "classic-three": functools.partial(ordinary, dataclasses.replace(TROUBLES["several"], family="C")),
    "classic-all": functools.partial(ordinary, dataclasses.replace(TROUBLES["all"], family="C")),
    "split": split,
    "redo": redo,
    "quick": quick,
    "quick-scarce": quick_scarce,
}

if __name__ == "__main__":
    check_bounds(CASES, __doc__, PARALLEL_CASES)
