"""A StatefulSet's rolling restart: ticdc-drain beside a plain curl hook and no hook, each on simulators of its own, all at the same time, so that
they meet the same machine. Told is the mean of some rounds, each with chances of its own: TiCDC begins one drain in four a second late.

    python3 tests/bench/rollout.py [BUILD ...]      folders of build/, to compare a change; default: release

Table-seconds: how long tables ran on no capture, summed up. Without arguments the first round of the smallest cluster is drawn as
docs/lag.svg, the README's picture.
"""

import concurrent.futures
import os
import pathlib
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "e2e"))

from claims import Stop
from harness import PODS, Cluster, wait_for
from lag_picture import draw, sampled_lag

SIZES = (3, 5)
ROUNDS = 4
PICTURE = pathlib.Path(__file__).resolve().parents[2] / "docs" / "lag.svg"
CURVES = {"no hook": ("without a drain", "#cf222e"), "curl": ("a curl loop as hook", "#8c959f"), "release": ("with ticdc-drain", "#0969da")}
HOOKS = {
    "curl": """
        api=http://$POD_IP:8300
        status=$(curl -s $api/status | tr -d ' ",')
        id=$(echo "$status" | sed -n 's/^id://p')
        echo "$status" | grep -q is_owner:true && curl -s -X POST $api/api/v1/owner/resign
        until curl -s -X PUT -d "{\\"capture_id\\":\\"$id\\"}" $api/api/v1/captures/drain | grep -q '"current_table_count":0}'; do sleep 1; done""",
    "no hook": "true",
}


class Hooked(Cluster):
    """Pods with another hook, and without a sidecar: they are ready when TiCDC has joined."""

    def __init__(self, hook, **options):
        self.hook = hook
        super().__init__("N1", **options)

    def kube(self, method, path, body=None):
        if (method, path) == ("POST", PODS):
            containers = body["spec"]["containers"]
            del containers[1:]
            containers[0]["lifecycle"]["preStop"]["exec"]["command"] = ["sh", "-c", self.hook]
        return super().kube(method, path, body)

    def is_ready(self, pod):
        return self.capture_of(pod) is not None


def roll(way, pods, chance):
    """(seconds until the last new pod is ready, table-seconds, longest lag in seconds, pods that stopped with work), and the lag's samples"""
    options = {"pods": pods, "grace": 90, "sim_args": ("--seed", str(chance))}
    with Hooked(HOOKS[way], **options) if way in HOOKS else Cluster("N1", mode=way, **options) as cluster, sampled_lag(cluster) as lags:
        began = time.monotonic()
        for pod in reversed(cluster.pods):
            stop = Stop(cluster, pod).delete()
            cluster.wait_replaced(pod, stop.uid, 120)
            wait_for(f"{pod} is ready", lambda name=pod: cluster.is_ready(name), 60)
        took_s = time.monotonic() - began
        wait_for("replication runs as before", lambda: cluster.sim("GET", "/sim/state")["ready"] and cluster.judge()["lag_ms"] < 1500, 60, 0.5)
        judge = cluster.judge()
        return (took_s, judge["absent_table_ms"] / 1000, judge["worst_lag_ms"] / 1000, len(cluster.early_releases())), lags


def write_picture(pods, lags):
    title = f"Replication lag in a rolling restart of {pods} pods (simulated TiCDC, 30 changefeeds, 600 tables)"
    PICTURE.write_text(draw(title, [(name, color, lags[way]) for way, (name, color) in CURVES.items()]), encoding="utf-8")
    print(f"rollout:  drew {PICTURE}", flush=True)


def main():
    ways = [*(sys.argv[1:] or ["release"]), *HOOKS]
    for pods in SIZES:
        rounds = []
        for chance in range(ROUNDS):
            with concurrent.futures.ThreadPoolExecutor(len(ways)) as pool:
                figures, lags = zip(*pool.map(roll, ways, [pods] * len(ways), [chance] * len(ways)))
            rounds.append(figures)
            if not sys.argv[1:] and (pods, chance) == (SIZES[0], 0):
                write_picture(pods, dict(zip(ways, lags)))
        results = {way: [statistics.mean(values) for values in zip(*rows)] for way, rows in zip(ways, zip(*rounds))}
        print(f"rollout:  {pods} pods, 30 changefeeds, 600 tables, mean of {ROUNDS}", flush=True)
        for way, (took_s, absent_s, lag_s, early) in results.items():
            print(f"{way:>12}: {took_s:5.1f} s, {took_s / results['curl'][0]:.2f} of curl's; {absent_s:6.0f} table-seconds; "
                  f"lag up to {lag_s:4.1f} s; {early:.0f} pods stopped with work", flush=True)


if __name__ == "__main__":
    main()
