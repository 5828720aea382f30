"""How many tables a pod still holds at SIGTERM after its hand-off, over 20 stops on the simulators.

    python3 tests/bench/hand_off.py [--stops N] [--tables N] [--spread-ms MS] [BUILD ...]

Each BUILD is a folder with a ticdc-drain-sidecar; the default is build/release. The builds take turns.

The simulator is calibrated to a real v8.5.6 on a busy machine. There, with 200 tables of 16 changefeeds in the pod,
an earlier hand-off left 60 to 132 tables in 3 of 4 stops.
"""

import argparse
import concurrent.futures
import os
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

from claims import Stop, cluster_of  # noqa: E402
from harness import ROOT, wait_for  # noqa: E402

PODS, CHANGEFEEDS = 3, 16
BALANCE_S = 5
PARALLEL = 4


def stop_pod(build, number, args):
    """Returns the fewest tables that the pod was seen with, its tables at SIGTERM, and the seconds until then."""
    builds = {f"ticdc-{index}": os.path.abspath(build) for index in range(PODS)}
    with cluster_of("N2", early_allowed=True, pods=PODS, changefeeds=CHANGEFEEDS, tables=PODS * args.tables,
                    grace=120, builds=builds,
                    sim_args=("--seed", str(number + 1))) as cluster:
        stop = Stop(cluster)
        cluster.fault("http", path_prefix="/api/v2/changefeeds/", action="slow", delay_ms=args.delay_ms)
        cluster.fault("balance_together", ms=args.spread_ms)
        time.sleep(BALANCE_S * number / args.stops)  # the stops begin at evenly spaced moments of TiCDC's timers
        began, seen = time.monotonic(), []

        def has_stopped():
            capture = next(capture for capture in cluster.captures() if capture["id"] == stop.id)
            if capture["up"]:
                seen.append(capture["truth"]["dispatchers"])
            return not capture["up"]

        stop.delete()
        wait_for("the pod stops", has_stopped, 100, 0.2)
        left = stop.stop()["truth"]["dispatchers"]
        return min(*seen, left), left, time.monotonic() - began


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("builds", nargs="*", default=[os.path.join(ROOT, "build", "release")], metavar="BUILD")
    parser.add_argument("--stops", type=int, default=20)
    parser.add_argument("--tables", type=int, default=200, help="in each pod")
    parser.add_argument("--spread-ms", type=int, default=3000, help="the maintainers balance within this span")
    parser.add_argument("--delay-ms", type=int, default=40, help="of each request about a changefeed")
    args = parser.parse_args()
    with concurrent.futures.ThreadPoolExecutor(PARALLEL) as pool:
        rounds = [[pool.submit(stop_pod, build, number, args) for build in args.builds] for number in range(args.stops)]
    for build, stops in zip(args.builds, zip(*rounds)):
        lowest, left, seconds = zip(*(stop.result() for stop in stops))
        print(f"{build}\n  tables at SIGTERM: median {statistics.median(left):.0f} of {sorted(left)}\n"
              f"  lowest point: median {statistics.median(lowest):.0f}\n"
              f"  seconds until SIGTERM: median {statistics.median(seconds):.1f}")


if __name__ == "__main__":
    main()
