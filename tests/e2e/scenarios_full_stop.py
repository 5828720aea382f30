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
