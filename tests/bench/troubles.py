"""The ways in which compare_hooks.py stops pods. Each function returns when its pods have been replaced."""

import dataclasses
import time
from collections.abc import Callable

from claims import Stop, followers
from harness import NAMESPACE, Cluster, wait_for

GRACE_S = 120
ERRORS_S = 10
DEATH_AFTER_S = 0.5  # a drain has begun by then, and has not ended


@dataclasses.dataclass(frozen=True)
class Trouble:
    title: str
    play: Callable[[Cluster], None]
    family: str = "N1"
    pods: int = 3
    sim_args: tuple[str, ...] = ()


def wait_replaced(stop):
    stop.cluster.wait_replaced(stop.pod, stop.uid, GRACE_S + 30)


def delete_follower(cluster):
    wait_replaced(Stop(cluster).delete())


def restart_in_turn(cluster):
    """As a StatefulSet does: from the highest ordinal, and each when the last one is Ready."""
    for pod in reversed(cluster.pods):
        wait_replaced(Stop(cluster, pod).delete())
        wait_for(f"{pod} is Ready", lambda: cluster.is_ready(pod), GRACE_S)


def delete_three(cluster):
    pods = [cluster.ticdc_owner_pod(), *followers(cluster)[:2]]
    stops = [Stop(cluster, pod) for pod in pods]
    for stop in stops:
        stop.delete()
    for stop in stops:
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
    "slow": Trouble("each move takes 5 s", delete_follower, sim_args=("--move-ms", "5000")),
    "errors": Trouble(f"TiCDC's API fails for {ERRORS_S} s", delete_during_errors),
    "death": Trouble("the coordinator dies in the drain", delete_and_kill_coordinator),
    "undrainable": Trouble("a TiCDC that cannot be drained", delete_undrainable, family="N0"),
}
