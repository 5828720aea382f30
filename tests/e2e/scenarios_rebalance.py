"""A replacement gets its tables before maintainers return to it, so that none has to follow them."""

import contextlib
import time
from collections import Counter

from claims import ALL_AT_ONCE, Stop, cluster_of, followers
from harness import wait_for
from scenarios_move_race import RACY, set_version

SIZE = {"changefeeds": 6, "tables": 54, "grace": 600}
SHARE = 3
HUNG, LAGGING = "changefeed-000", "changefeed-001"
# A healthy changefeed gets its moves well within this time.
REBALANCE_S = 8


def replace(cluster, stop: Stop) -> str:
    """Returns the ID of the replacement's capture."""
    cluster.wait_replaced(stop.pod, stop.uid)
    return cluster.capture_of(stop.pod)["id"]


def events_towards(cluster, capture: str, name: str) -> list[dict]:
    return [event for event in cluster.judge()["timeline"]
            if event["event"] == name and event["destination"] == capture]


def requests_towards(cluster, capture: str) -> Counter:
    return Counter(event["changefeed"] for event in events_towards(cluster, capture, "move_request"))


def assert_no_rebalance(cluster, capture: str) -> None:
    wait_for("the replacement is Ready", lambda: all(map(cluster.is_ready, cluster.pods)), 60)
    time.sleep(REBALANCE_S)  # nothing shows that the sidecar has refrained
    assert not requests_towards(cluster, capture), requests_towards(cluster, capture)


@contextlib.contextmanager
def cluster_without_returns(**options):
    """The coordinator's balancer has a free-running timer, and could otherwise come before the sidecar's first look."""
    with cluster_of("N1", **{**SIZE, **options}) as cluster:
        cluster.configure("maintainers_unbalanced")
        yield cluster


def drain_and_replace(cluster) -> str:
    stop = Stop(cluster).delete()
    stop.drained()
    return replace(cluster, stop)


def scenario_rebalance_leaves_no_table_to_follow_a_returning_maintainer():
    with cluster_without_returns() as cluster:
        capture = drain_and_replace(cluster)
        wait_for("the tables have returned", lambda: len(events_towards(cluster, capture, "move_start")) >= 6 * SHARE)
        cluster.configure("maintainers_unbalanced", enabled=False)
        wait_for("maintainers return", lambda: events_towards(cluster, capture, "move_start")[6 * SHARE:], 60)
        time.sleep(REBALANCE_S)  # their balancers look every 5 s
        arrivals = [event["work"] for event in events_towards(cluster, capture, "move_start")]
        assert arrivals == ["dispatchers"] * 6 * SHARE + ["maintainers"] * 2, arrivals


def scenario_rebalance_spares_changefeeds_that_hang_or_lag():
    """A later version than v8.5 is rebalanced, too."""
    with cluster_without_returns() as cluster:
        set_version(cluster, "v26.9.0")
        stop = Stop(cluster).delete()
        stop.drained()
        cluster.fault("connection_hangs", changefeeds=[HUNG])
        cluster.fault("tikv_lags", changefeeds=[LAGGING], ms=20000)
        capture = replace(cluster, stop)
        wait_for("the others have their share", lambda: requests_towards(cluster, capture).total() >= 4 * SHARE)
        time.sleep(3)  # several more looks
        assert not {HUNG, LAGGING} & set(requests_towards(cluster, capture)), requests_towards(cluster, capture)


def scenario_rebalance_is_slow_if_waves_are_off():
    with cluster_without_returns(changefeeds=1, tables=75, sidecar_args=("--all-at-once=false",)) as cluster:
        capture = drain_and_replace(cluster)
        wait_for("two turns", lambda: len(events_towards(cluster, capture, "move_request")) > 10)
        times = [event["t"] for event in events_towards(cluster, capture, "move_request")]
        assert times[10] - times[9] >= 5000, times


def scenario_rebalance_is_not_made_beside_a_drained_pod():
    with cluster_without_returns(pods=4) as cluster:
        stop, kept = (Stop(cluster, pod) for pod in followers(cluster)[:2])
        cluster.apply("maintenance", podName=kept.pod)
        cluster.wait_phase("maintenance", "Drained")
        stop.delete().drained()
        assert_no_rebalance(cluster, replace(cluster, stop))


def scenario_rebalance_is_not_made_beside_a_request_that_waits():
    """TiCDC shows nothing of that drain yet, which could begin at any moment."""
    with cluster_without_returns(pods=4) as cluster:
        stop, waiting = (Stop(cluster, pod) for pod in followers(cluster)[:2])
        stop.delete().drained()
        cluster.fault("connection_hangs", changefeeds=[HUNG], ago_ms=20000)
        cluster.apply("maintenance", podName=waiting.pod)
        wait_for("the request waits", lambda: HUNG in cluster.status("maintenance").get("message", ""))
        capture = replace(cluster, stop)
        earlier = requests_towards(cluster, capture)  # on a busy machine, the replacement can come first
        time.sleep(REBALANCE_S)  # nothing shows that the sidecar has refrained
        assert requests_towards(cluster, capture) == earlier, requests_towards(cluster, capture)


def scenario_rebalance_is_not_made_beside_a_version_whose_moves_can_race():
    with cluster_without_returns(sidecar_args=ALL_AT_ONCE) as cluster:
        set_version(cluster, RACY)
        assert_no_rebalance(cluster, drain_and_replace(cluster))


def scenario_rebalance_with_tls_stays_within_its_connections():
    """A quarter of the second pod's 133 connections pays for three lists and their nine moves."""
    with cluster_without_returns(tls=True) as cluster:
        capture = drain_and_replace(cluster)
        wait_for("the moves have begun", lambda: requests_towards(cluster, capture))
        time.sleep(REBALANCE_S)  # no further request may follow
        requests = requests_towards(cluster, capture)
        assert list(requests.values()) == [SHARE] * 3, requests
