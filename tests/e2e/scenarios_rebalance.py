"""A replacement gets its tables before maintainers return to it. tests/unit/test_moves_rebalance.c has the rules."""

from collections import Counter

from claims import Stop, cluster_of
from harness import wait_for

SHARE = 3


def requests_towards(cluster, capture: str) -> Counter:
    return Counter(event["changefeed"] for event in cluster.judge()["timeline"]
                   if event["event"] == "move_request" and event["destination"] == capture)


def scenario_rebalance_works_with_tls():
    """The drain has left the connections for the pod's whole share."""
    with cluster_of("N1", changefeeds=6, tables=54, tls=True) as cluster:
        # The coordinator's balancer has a free-running timer, and could otherwise come before the sidecar's first look.
        cluster.configure("maintainers_unbalanced")
        stop = Stop(cluster).delete()
        stop.drained()
        capture = cluster.wait_replaced(stop.pod, stop.uid)["id"]
        wait_for("all moves were requested", lambda: requests_towards(cluster, capture).total() >= 6 * SHARE)
        requests = requests_towards(cluster, capture)
        assert list(requests.values()) == [SHARE] * 6, requests
