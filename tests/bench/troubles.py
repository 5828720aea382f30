"""The ways in which compare_hooks.py stops pods. Each function returns when its pods have been replaced."""

import dataclasses
import time
from collections.abc import Callable

from claims import Stop, followers, holds, is_moving
from harness import NAMESPACE, Cluster, wait_for

# The times of the new architecture on a real TiKV (docs/internals/benchmarks.md).
# The tests keep the simulator's shorter times.
MEASURED_TIMES = ("--move-ms", "1500", "--maintainer-move-ms", "2000", "--scan-ms", "5", "--stop-ms", "100")
ERRORS_S = 10
DEATH_AFTER_S = 0.5  # a drain has begun by then, and has not ended


@dataclasses.dataclass(frozen=True)
class Trouble:
    title: str
    play: Callable[[Cluster], None]
    family: str = "N1"
    pods: int = 3
    changefeeds: int = 30
    tables: int = 600  # in all
    sim_args: tuple[str, ...] = ()
    sidecar_args: tuple[str, ...] = ()
    build: str = ""  # the folder of the sidecars' program, if it is not build/release
    tls: bool = False
    grace_s: int = 120
    reserve_s: int = 5  # of the grace period, for TiCDC's own shutdown


def wait_replaced(stop):
    stop.cluster.wait_replaced(stop.pod, stop.uid, stop.cluster.grace + 30)


def delete_follower(cluster):
    wait_replaced(Stop(cluster).delete())


def restart_in_turn(cluster):
    """As a StatefulSet does: from the highest ordinal, and each when the last one is Ready."""
    for pod in reversed(cluster.pods):
        wait_replaced(Stop(cluster, pod).delete())
        wait_for(f"{pod} is Ready", lambda: cluster.is_ready(pod), cluster.grace)


def delete_together(cluster, pods):
    stops = [Stop(cluster, pod) for pod in pods]
    for stop in stops:
        stop.delete()
    for stop in stops:
        wait_replaced(stop)


def delete_three(cluster):
    delete_together(cluster, [cluster.ticdc_owner_pod(), *followers(cluster)[:2]])


def delete_two_followers(cluster):
    delete_together(cluster, followers(cluster)[:2])


def delete_all(cluster):
    delete_together(cluster, cluster.pods)


def delete_and_lose_peer(cluster):
    peer = cluster.ticdc_owner_pod()
    stop = Stop(cluster).delete()
    wait_for("its drain has begun, or it has stopped", lambda: is_moving(stop) or not holds(stop.truth()))
    cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{peer}/node-lost")
    wait_replaced(stop)


def delete_during_errors(cluster):
    stop = Stop(cluster)
    cluster.fault("http", path_prefix="/api/", action="status", status=500)
    stop.delete()
    time.sleep(ERRORS_S)
    cluster.sim("DELETE", "/sim/fault")
    wait_replaced(stop)


def delete_and_kill_coordinator(cluster):
    coordinator = cluster.ticdc_owner_pod()
    stop = Stop(cluster).delete()
    time.sleep(DEATH_AFTER_S)
    cluster.kube_sim("POST", f"/sim/pods/{NAMESPACE}/{coordinator}/ticdc/kill")
    wait_replaced(stop)


def delete_undrainable(cluster):
    """The delays are those by which hand_off.py matches a real v8.5.6."""
    cluster.fault("http", path_prefix="/api/v2/changefeeds/", action="slow", delay_ms=40)
    cluster.fault("balance_together", ms=3000)
    delete_follower(cluster)


TROUBLES = {
    "restart": Trouble("a rolling restart of 3 pods", restart_in_turn),
    "several": Trouble("3 of 5 pods at once, with the coordinator", delete_three, pods=5),
    "all": Trouble("all 3 pods at once", delete_all),
    "peer": Trouble("the only other pod is lost in the drain", delete_and_lose_peer, pods=2),
    "classic": Trouble("2 of 4 classic pods at once", delete_two_followers, family="C", pods=4),
    "slow": Trouble("each move takes 5 s", delete_follower, sim_args=("--scan-ms", "3500")),
    "errors": Trouble(f"TiCDC's API fails for {ERRORS_S} s", delete_during_errors),
    "death": Trouble("the coordinator dies in the drain", delete_and_kill_coordinator),
    "undrainable": Trouble("a TiCDC that cannot be drained", delete_undrainable, family="N0"),
}
