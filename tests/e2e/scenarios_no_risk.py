"""Stops that look dangerous for rows, and are not: beside another pod's slow scans, and beside a TiCDC that starts.

The unit tests have the rules. These scenarios add the other pod's deletion as Kubernetes shows it, and a TLS handshake.
"""

import pathlib
import sys

import alarms
from claims import PAUSE_OFF, Stop, cluster_of, followers
from harness import NAMESPACE, Cluster, wait_for
from scenarios_autopause import FIRST, accepted, let_lag, pausing_cluster
from scenarios_holds import RESOLVED
from scenarios_outages import assert_lag_is_harmless, lag_seconds

# A checkpoint counts as lagging after 10 s, and as hung after 10 s more. Each moved table holds it back for longer,
# and so the lag also outlasts the first pod.
SLOW_SCANS = {"changefeeds": 1, "tables": 6, "grace": 600, "sim_args": ("--scan-ms", "30000")}
LAGGING_S = 11
# This script stands for a TiCDC that has opened its port, and still waits for PD. It does so while a file exists.
SLOW_START = """
import os, socket, sys, time
flag, address, *command = sys.argv[1:]
if os.path.exists(flag):
    with socket.create_server((address, 8300)):
        print("The port is open.", flush=True)
        while os.path.exists(flag):
            time.sleep(0.1)
os.execv(command[0], command)
"""


def assert_are_drained_without_risk(*stops):
    for stop in stops:
        stop.drained(120)
        assert_lag_is_harmless(stop, FIRST)


def scenario_no_risk_for_two_pods_that_stop_together_beside_slow_scans():
    """The first drain holds the checkpoint back while the second pod waits for its turn."""
    with cluster_of("N1", **SLOW_SCANS) as cluster:
        stops = [Stop(cluster, pod) for pod in followers(cluster)]
        assert_are_drained_without_risk(*[stop.delete() for stop in stops])


def delete_two_pods_in_turn(cluster):
    """The deletions are over 10 s apart, so the changefeed already lags at the second pod's first look.

    The resolved times are absent, because they would explain the lag as a hold of TiKV. So only the first drain can.
    The automatic pause would take such a lag for the sink's, so it must be off.
    """
    cluster.configure("metrics_absent_series", names=[RESOLVED, f"{RESOLVED}_lag"])
    first, second = (Stop(cluster, pod) for pod in followers(cluster))
    first.delete()
    wait_for("the first drain has caused a lag", lambda: lag_seconds(cluster) > LAGGING_S)
    return first, second.delete()


def scenario_no_risk_for_a_pod_that_is_deleted_amid_another_pods_slow_scans():
    with cluster_of("N1", sidecar_args=PAUSE_OFF, **SLOW_SCANS) as cluster:
        assert_are_drained_without_risk(*delete_two_pods_in_turn(cluster))


@alarms.expect_risk()
def scenario_slow_scans_are_a_risk_if_the_other_pod_dies_in_its_drain():
    """This is the limit of the scenario above: a drain that has broken off explains no lag."""
    with cluster_of("N1", early_allowed=True, sidecar_args=PAUSE_OFF, **SLOW_SCANS) as cluster:
        first, second = delete_two_pods_in_turn(cluster)
        wait_for("the second pod has seen the lag", lambda: second.said(FIRST, "lags"))
        cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{first.pod}/ticdc/kill")
        wait_for("the report is finished", lambda: second.status().get("completionTime"), 120)
        verdicts = [(entry["changefeed"], entry["atRisk"]) for entry in second.status()["laggingChangefeeds"]]
        assert verdicts == [(f"default/{FIRST}", True)], second.status()


class StartsSlowly(Cluster):
    """A TiCDC that starts while its pod's flag exists opens its port, but serves it only once that file is removed."""

    def flag(self, pod):
        return pathlib.Path(self.dir, f"{pod}-starts-slowly")

    def containers(self, name, *args):
        ticdc, sidecar = super().containers(name, *args)
        ticdc["command"][:0] = [sys.executable, "-c", SLOW_START, str(self.flag(name)), "$(POD_IP)"]
        return ticdc, sidecar


def scenario_no_risk_for_a_pause_beside_a_replacement_that_does_not_respond_yet():
    """An empty TiCDC is killed, and its capture stays listed. The TLS handshake with its successor times out."""
    options = {"pods": 3, "tables": 18, "tls": True, "sim_args": ("--ttl-ms", "15000")}
    with pausing_cluster(kind=StartsSlowly, **options) as cluster:
        killed, stop = (Stop(cluster, pod) for pod in followers(cluster))
        cluster.apply("maintenance", podName=killed.pod)
        cluster.wait_phase("maintenance", "Drained")
        let_lag(cluster, FIRST)
        cluster.flag(killed.pod).touch()
        cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{killed.pod}/ticdc/kill")
        wait_for("the successor has opened its port", lambda: "The port is open" in cluster.log_of(killed.pod, "ticdc"))
        stop.delete()
        wait_for("the changefeed is paused", lambda: ("pause", FIRST) in accepted(cluster))
        cluster.flag(killed.pod).unlink()
        stop.drained()
        assert_lag_is_harmless(stop, FIRST)
