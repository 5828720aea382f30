"""A replacement gets its tables before maintainers return to it, so that none has to follow them."""

import time
from collections import Counter

from claims import ALL_AT_ONCE, Stop, cluster_of, followers
from harness import wait_for
from scenarios_move_race import RACY, set_version

SIZE = {"changefeeds": 6, "tables": 54, "grace": 600}
SHARE = 3
SICK = "changefeed-000"
# A healthy changefeed gets its moves well within this time.
REFILL_S = 8


def replace(cluster, stop: Stop) -> str:
    """Returns the ID of the replacement's capture."""
    cluster.wait_replaced(stop.pod, stop.uid)
    return cluster.capture_of(stop.pod)["id"]


def events_towards(cluster, capture: str, name: str) -> list[dict]:
    return [event for event in cluster.judge()["timeline"]
            if event["event"] == name and event["destination"] == capture]


def requests_towards(cluster, capture: str) -> Counter:
    return Counter(event["changefeed"] for event in events_towards(cluster, capture, "move_request"))


def assert_no_refill(cluster, capture: str) -> None:
    time.sleep(REFILL_S)  # nothing shows that the sidecar has refrained
    assert not requests_towards(cluster, capture), requests_towards(cluster, capture)


def scenario_refill_leaves_no_table_to_follow_a_returning_maintainer():
    with cluster_of("N1", **SIZE) as cluster:
        stop = Stop(cluster).delete()
        stop.drained()
        capture = replace(cluster, stop)
        wait_for("two maintainers have returned", lambda: cluster.truth_of(stop.pod)["maintainers"] == 2, 90)
        time.sleep(6)  # their balancers look every 5 s
        arrivals = [event["work"] for event in events_towards(cluster, capture, "move_start")]
        assert arrivals == ["dispatchers"] * 6 * SHARE + ["maintainers"] * 2, arrivals


def scenario_refill_spares_a_changefeed_that_has_just_hung():
    """A later version than v8.5 is refilled, too."""
    with cluster_of("N1", **SIZE) as cluster:
        set_version(cluster, "v26.9.0")
        stop = Stop(cluster).delete()
        stop.drained()
        cluster.fault("connection_hangs", changefeeds=[SICK])
        capture = replace(cluster, stop)
        wait_for("the others are refilled", lambda: requests_towards(cluster, capture).total() >= 5 * SHARE)
        time.sleep(2)  # several more looks
        assert SICK not in requests_towards(cluster, capture), requests_towards(cluster, capture)


def scenario_refill_is_not_made_beside_a_drained_pod():
    with cluster_of("N1", pods=4, **SIZE) as cluster:
        stop, kept = (Stop(cluster, pod) for pod in followers(cluster)[:2])
        cluster.apply("maintenance", podName=kept.pod)
        cluster.wait_phase("maintenance", "Drained")
        stop.delete().drained()
        assert_no_refill(cluster, replace(cluster, stop))


def scenario_refill_is_not_made_beside_a_version_whose_moves_can_race():
    with cluster_of("N1", sidecar_args=ALL_AT_ONCE, **SIZE) as cluster:
        set_version(cluster, RACY)
        stop = Stop(cluster).delete()
        stop.drained()
        assert_no_refill(cluster, replace(cluster, stop))


def scenario_refill_with_tls_stays_within_its_connections():
    """A quarter of the second pod's 133 connections pays for three lists and their nine moves."""
    with cluster_of("N1", tls=True, **SIZE) as cluster:
        stop = Stop(cluster).delete()
        stop.drained()
        capture = replace(cluster, stop)
        wait_for("the refill has begun", lambda: requests_towards(cluster, capture))
        time.sleep(REFILL_S)
        assert list(requests_towards(cluster, capture).values()) == [SHARE] * 3, requests_towards(cluster, capture)
