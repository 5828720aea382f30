"""The captures that could take a pod's work are gone. The pod must stop within 30 s of their loss."""

import time

from claims import Stop, cluster_of
from harness import wait_for

BOUND_S = 30
OPTIONS = {"early_allowed": True, "grace": 120, "changefeeds": 6, "tables": 120, "sim_args": ("--move-ms", "6000")}


def lose_peers(cluster, stop, how):
    """Takes the TiCDC and the sidecar of every other pod off the network. Returns the time of the loss."""
    for pod in cluster.pods:
        if pod != stop.pod:
            cluster.fault("lose", capture=cluster.capture_of(pod)["address"], how=how)
            cluster.break_sidecar(pod)
    return time.time()


def assert_stops_in_time(stop, lost):
    stop.undrained("NoOtherCapture", timeout=BOUND_S + 5)
    took_s = wait_for("the judge has its stop", stop.stop, 10)["t"] / 1000 - lost
    assert took_s < BOUND_S, took_s


def lost_during_the_drain(family, how, **options):
    with cluster_of(family, **OPTIONS, **options) as cluster:
        stop = Stop(cluster).delete()
        wait_for("work is moving", stop.moved, 20)
        assert_stops_in_time(stop, lose_peers(cluster, stop, how))


def scenario_peers_freeze_classic():
    lost_during_the_drain("C", "freeze", tls=True, names=True)


def scenario_peers_refuse_managed():
    lost_during_the_drain("M", "refuse")
