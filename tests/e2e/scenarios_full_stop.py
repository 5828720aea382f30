"""All pods are deleted, and no successor comes."""

import time

from claims import Stop, cluster_of, is_moving
from harness import Cluster, wait_for

OVERDUE_S = 30


class WithoutSuccessors(Cluster):
    def create_pod(self, name, app="ticdc", recreate=False):
        return super().create_pod(name, app, recreate)


def scenario_full_stop_for_good():
    with cluster_of("N1", early_allowed=True, kind=WithoutSuccessors, changefeeds=6, tables=60, grace=600,
                    sim_args=("--move-ms", "3000")) as cluster:
        lowest, *others = [Stop(cluster, pod) for pod in cluster.pods]
        lowest.delete()
        wait_for("its drain is on", lambda: is_moving(lowest))
        for stop in others:
            stop.delete()
        lowest.drained()
        cluster.fault("freeze")  # the other drains would take all of the grace period
        wait_for("the lowest ordinal has gone", lambda: not cluster.pod(lowest.pod))
        gone = time.time()
        for stop in others:
            stop.undrained("NoOtherCapture", "all TiCDC pods are terminating", timeout=OVERDUE_S + 20)
        assert time.time() - gone > OVERDUE_S - 5


def scenario_full_stop_without_tidb():
    """TiDB Operator v1 stops TiDB first when it suspends a cluster, and TiCDC can then check no login."""
    with cluster_of("N1", early_allowed=True, kind=WithoutSuccessors, changefeeds=4, tables=60, grace=600,
                    password="right") as cluster:
        cluster.fault("auth_401", user="drainer", password="right")
        cluster.fault("tidb", state="absent")
        began = time.time()
        stops = [Stop(cluster, pod).delete() for pod in cluster.pods]
        wait_for("a drain ends", lambda: any(
            stop.said("all TiCDC pods are terminating", "cannot check", "TiDB runs") for stop in stops), 90)
        assert time.time() - began > 60
        wait_for("all pods have gone", lambda: not any(cluster.pod(stop.pod) for stop in stops), 60)
